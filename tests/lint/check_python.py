"""All Python files pass ruff, with the rules of ruff.toml.

Debian has no ruff, so scripts/checks/new-code installs it and calls this.
"""
import subprocess

import lint_util


def main():
    root = lint_util.parse_root(__doc__).root
    files = lint_util.scripts(root, ".py", "python3")
    return subprocess.run(["ruff", "check", "--output-format=concise", *files],
                          cwd=root, check=False).returncode


if __name__ == "__main__":
    lint_util.run(main)
