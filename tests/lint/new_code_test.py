"""check_new_code.py reports mistakes in new files, and only there."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
UNTYPED = "def double(number):\n    return 2 * number\n"
TYPED = "def double(number: int) -> int:\n    return 2 * number\n"


def implicit_constructor(name):
    return f"struct {name} {{\n  {name}(int);\n}};\n"


class NewCode(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name).resolve()
        shutil.copy(HERE.parents[1] / ".clang-tidy", self.root)
        self.write(".gitignore", "build\n")
        self.write("scripts/old.py", UNTYPED)
        self.write("sim/old.h", implicit_constructor("OldHeader"))
        self.write("sim/old.cc", implicit_constructor("OldSource"))
        self.git("init")
        self.commit()
        self.git("tag", "release")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def run_here(self, *words, check):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        return subprocess.run(words, cwd=self.root, env=environment, capture_output=True, text=True, check=check)

    def git(self, *words):
        self.run_here("git", "-c", "user.name=test", "-c", "user.email=test@example.org", *words, check=True)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "-m", "files")

    def check(self, since="release"):
        unit = self.root / "build/Unity/unit.cxx"
        self.write(unit, "".join(f'#include "{path}"\n' for path in sorted(self.root.rglob("*.cc"))))
        self.write("build/compile_commands.json", json.dumps(
            [{"directory": str(self.root), "file": str(unit), "command": f"c++ -std=c++23 -o unit.o -c {unit}"}]))
        done = self.run_here(sys.executable, HERE / "check_new_code.py", "--root", self.root, "--since", since,
                             self.root / "build", check=False)
        return done.returncode, done.stdout + done.stderr

    def test_old_and_moved_files_and_untyped_tests_are_not_reported(self):
        self.git("mv", "sim/old.cc", "sim/moved.cc")
        self.write("sim/new.cc", '#include "sim/old.h"\n')
        self.write("scripts/new.py", "import old\n\nold.double(1)\n" + TYPED)
        self.write("tests/new_test.py", UNTYPED)
        code, said = self.check()
        self.assertEqual(code, 0, said)
        self.assertIn("on 1 new files", said)

    def test_each_kind_of_new_file_is_reported(self):
        self.write("sim/new.cc", implicit_constructor("NewSource"))
        self.write("scripts/new.py", UNTYPED)
        self.commit()
        self.write("sim/included_by_nobody.h", implicit_constructor("NewHeader"))
        self.write("tests/new_test.cc", implicit_constructor("NewTest"))
        self.write("scripts/command", "#!/usr/bin/env python3\n" + TYPED + 'double("one")\n')
        code, said = self.check()
        self.assertEqual(code, 1, said)
        self.assertEqual({line.partition(":")[0] for line in said.splitlines()},
                         {"sim/new.cc", "scripts/new.py", "sim/included_by_nobody.h", "tests/new_test.cc",
                          "scripts/command", "FAIL"})

    def test_missing_history_is_an_error(self):
        code, said = self.check(since="0123456789")
        self.assertEqual(code, 1)
        self.assertIn("git fetch --unshallow", said)


if __name__ == "__main__":
    unittest.main()
