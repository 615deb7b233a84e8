"""Skips a test whose tool is missing, or fails it if WRINGER_REQUIRE_ALL_TOOLS is set, as in .ci/run."""
import os
import shutil
import unittest


def all_required():
    return bool(os.environ.get("WRINGER_REQUIRE_ALL_TOOLS"))


def missing(what, package):
    """Ends the calling test. `package` is the one of packages.txt that has `what`."""
    reason = f"needs {what}: apt-get install {package}"
    raise AssertionError(reason) if all_required() else unittest.SkipTest(reason)


def needs(program, package):
    """Decorates a test or a class of tests that runs `program`."""
    def end(*_):
        missing(program, package)

    def decorate(test):
        if shutil.which(program):
            return test
        if not isinstance(test, type):
            return end
        test.setUpClass = classmethod(end)
        return test
    return decorate
