"""Every header compiles alone: it includes what it needs.

The release preset compiles several sources as one, which hides a missing
include, so this looks at the headers themselves. To save time, clang only
parses them, with the standard library and Abseil in a precompiled header. So
this finds missing includes of our own headers; the presets that compile each
source by itself find the others. Needs clang-22, so the nightly checks call
it, not ctest.
"""
import concurrent.futures
import os
import pathlib
import platform
import subprocess
import tempfile

import lint_util

COMPILE = ["clang++-22", "-std=c++23", "-fsyntax-only", "-x", "c++", "-I.",
           "-isystem", "scripts/cmake/abseil", "-DWR_MUTANTS_ENABLED=1", "-DTOML_HEADER_ONLY=0",
           "-DTOML_SHARED_LIB=1"]
THEIRS = """
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/container/inlined_vector.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
"""


def precompile(root, folder):
    source = pathlib.Path(folder) / "theirs.h"
    source.write_text(THEIRS, encoding="utf-8")
    # Its templates are instantiated here, not again for each header.
    subprocess.run([*COMPILE[:2], "-x", "c++-header", *COMPILE[5:],
                    "-fpch-instantiate-templates", source, "-o",
                    f"{source}.pch"], cwd=root, check=True)
    return f"{source}.pch"


def complaint(root, precompiled, header):
    done = subprocess.run([*COMPILE, "-include-pch", precompiled, str(header)],
                          cwd=root,
                          capture_output=True, text=True, check=False)
    return done.stderr[-2000:] if done.returncode != 0 else None


def is_for_another_cpu(path):
    """sim/linux/cpu has a directory per CPU, whose files need that CPU's system headers."""
    return path.parent.parent.name == "cpu" and path.parent.name != platform.machine()


def main():
    root = lint_util.parse_root(__doc__).root
    findings = lint_util.Findings(root)
    headers = [path.relative_to(root) for room in ("engine", "sim", "reports")
               for path in sorted((root / room).rglob("*.h"))
               if not is_for_another_cpu(path)]
    with (tempfile.TemporaryDirectory() as folder,
          concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool):
        theirs = precompile(root, folder)
        said = pool.map(lambda header: complaint(root, theirs, header), headers)
        for header, text in zip(headers, said, strict=True):
            if text is not None:
                findings.add(root / header, 0, "does not compile alone:\n" + text)
    return findings.finish(f"{len(headers)} headers compiled alone")


if __name__ == "__main__":
    lint_util.run(main)
