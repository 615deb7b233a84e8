"""A missing tool skips a test, unless all tools are required."""
import os
import pathlib
import re
import sys
import unittest
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "scripts/lib"))
from required_tools import needs  # noqa: E402


def outcome(program, required):
    """Runs a decorated class and a decorated method. Returns how many were skipped, and how many failed."""
    @needs(program, "package")
    class Whole(unittest.TestCase):
        def test(self):
            pass

    class Part(unittest.TestCase):
        @needs(program, "package")
        def test(self):
            pass
    result = unittest.TestResult()
    with mock.patch.dict(os.environ, WRINGER_REQUIRE_ALL_TOOLS=required):
        unittest.TestSuite([Whole("test"), Part("test")]).run(result)
    return len(result.skipped), len(result.failures + result.errors)


class RequiredTools(unittest.TestCase):
    def test_missing_tool_skips_the_test_or_fails_it_if_all_tools_are_required(self):
        self.assertEqual(outcome("sh", "1"), (0, 0))
        self.assertEqual(outcome("no-such-program", ""), (2, 0))
        self.assertEqual(outcome("no-such-program", "1"), (0, 2))

    def test_ci_installs_each_tool_that_a_test_needs(self):
        groups = " ".join(re.findall('groups="(.*)"', (ROOT / "scripts/test").read_text())).split()
        rows = re.findall(r"(?m)^(\w+) +([^\s,]+)", (ROOT / "scripts/lib/packages.txt").read_text())
        installed = {package for group, package in rows if group in groups}
        for path in (ROOT / "tests").rglob("*_test.py"):
            text = "" if path.samefile(__file__) else path.read_text(encoding="utf-8")
            for package in re.findall(r'(?m)^ *@(?:test_util\.)?needs\(.*"([^"]+)"\)$', text):
                self.assertIn(package, installed, path)
            self.assertFalse("skipUnless(shutil.which" in text, path)


if __name__ == "__main__":
    unittest.main()
