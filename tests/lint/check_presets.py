"""Every visible preset can be configured. Uses a temporary directory.

CI does not build the preset `wasm`. So this also compiles the sources that no
other preset has, and checks that no source of the program is left out.

Needs all packages of scripts/lib/packages.txt, so only `scripts/test --ci` runs it.
CMake must not find python3: scripts/wringer does not install it, but
configures the tests, too.
"""
import json
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import lint_util

DATABASE = ("engine/client", "engine/replica", "engine/replication", "engine/server", "engine/shard",
            "engine/storage", "engine/wal", "engine/wire", "sim/systems/kv")


def visible_presets(root):
    presets = json.loads(lint_util.read(root / "CMakePresets.json"))
    return [p["name"] for p in presets["configurePresets"]
            if not p.get("hidden")]


def commands(build):
    """The compiler's command for each source of a configured build."""
    entries = json.loads(lint_util.read(build / "compile_commands.json"))
    return {Path(entry["file"]): entry for entry in entries}


def check_wasm(root, folder, findings):
    native, wasm = commands(folder / "dev"), commands(folder / "wasm")
    for part in ("engine", "sim", "reports"):
        for source in sorted((root / part).rglob("*.[cs]*")):
            if source.suffix not in (".cc", ".s") or source in native:
                continue
            if source.parent.name == "aarch64":
                continue  # scripts/checks/arm64 has the compiler for it
            if source not in wasm:
                findings.add(source, 0, "no preset compiles this file")
                continue
            done = subprocess.run(
                wasm[source]["command"], shell=True, cwd=folder / "wasm",
                capture_output=True, text=True, check=False)
            if done.returncode != 0:
                findings.add(source, 0, done.stderr[-2000:])


def check_default(root, folder, findings):
    """`cmake -B DIRECTORY` gives the commands of the preset `release`."""
    found = []
    for name, words in ("plain", ["-G", "Ninja"]), ("preset", ["--preset", "release"]):
        build = folder / name
        subprocess.run(["cmake", *words, "-B", build], cwd=root, capture_output=True, check=True)
        # Without the name of the compiler, which is c++ or g++.
        found.append({entry["command"].replace(str(build), "").split(None, 1)[1]
                      for entry in commands(build).values()})
    for command in sorted(found[0] ^ found[1])[:1]:
        findings.add(root / "CMakeLists.txt", 0,
                     "a build without a preset differs from `release`: " + command)


def check_included(root, folder, findings):
    """With add_subdirectory, a project gets our sources, and needs none of the database.

    `scripts/checks/nightly included` builds and runs that project.
    """
    project, build = folder / "included", folder / "included" / "build"
    shutil.copytree(root / "scenarios/library", project)
    shutil.copy(root / "tests/sim/systems/library/outside.cmake", project / "CMakeLists.txt")
    subprocess.run(["cmake", "-S", project, "-B", build, "-G", "Ninja", f"-DWRINGER_SOURCE={root}"],
                   capture_output=True, check=True)

    def ours(sources):
        return {source for source in sources for part in ("engine", "reports", "sim")
                if source.is_relative_to(root / part)}

    for source in sorted(ours(commands(build)) ^ ours(commands(folder / "dev"))):
        findings.add(source, 0, "only one of the preset `dev` and add_subdirectory compiles it")
    inputs = subprocess.run(["ninja", "-C", build, "-t", "inputs", "register"],
                            capture_output=True, text=True, check=True).stdout.splitlines()
    needed = ours(source for source, entry in commands(build).items()
                  if os.path.relpath(build / entry["output"], build) in inputs)
    if root / "sim/systems/library/simulated.cc" not in needed:
        findings.add(project, 0, "the example does not need the library; is `ninja -t inputs` read correctly?")
    for source in sorted(needed):
        if any(source.is_relative_to(root / part) for part in DATABASE):
            findings.add(source, 0, "a user of sim_library must compile this part of the database")


def main():
    root = lint_util.parse_root(__doc__).root
    findings = lint_util.Findings(root)
    names = visible_presets(root)
    with tempfile.TemporaryDirectory() as folder:
        for name in names:
            done = subprocess.run(
                ["cmake", "--preset", name, "-B", f"{folder}/{name}",
                 "-DCMAKE_DISABLE_FIND_PACKAGE_Python3=ON",
                 "-DCMAKE_UNITY_BUILD=OFF", "-DWR_PCH=OFF"],
                cwd=root, capture_output=True, text=True, check=False)
            if done.returncode != 0:
                findings.add(root / "CMakePresets.json", 0,
                             f"preset {name} does not configure:\n"
                             + done.stderr[-2000:])
                return findings.finish("presets")
        check_wasm(root, Path(folder), findings)
        check_default(root, Path(folder), findings)
        check_included(root, Path(folder), findings)
    return findings.finish(f"presets {', '.join(names)}")


if __name__ == "__main__":
    lint_util.run(main)
