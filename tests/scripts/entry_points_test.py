"""scripts/wringer and scripts/test on machines where things are missing.

The machine is a directory that replaces PATH. dpkg-query, apt-get, sudo, id,
getconf, uname, micromamba, g++, cmake, ninja and ctest are fakes that log how they were called; all other tools
are links to the real ones. The scripts are the real ones, copied into a
checkout of their own.
"""
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

SOURCE = pathlib.Path(__file__).resolve().parent.parent.parent
REAL_TOOLS = ("sh bash env dirname readlink mkdir tail sed flock touch "
              "grep rm cat sleep date sort chmod").split()
BOOST = ("libboost-context1.81-dev"
         if "=bookworm" in pathlib.Path("/etc/os-release").read_text()
         else "libboost-context-dev")
BUILD = ("g++ cmake ninja-build pkgconf ccache libabsl-dev libcli11-dev "
         f"libtomlplusplus-dev {BOOST} libxxhash-dev "
         "libisal-dev libmimalloc-dev libzstd-dev libsqlite3-dev libssl-dev "
         "libdw-dev libexpat1-dev libarchive-dev "
         "zlib1g-dev libgtest-dev").split()

SHIMS = {
    # Knows the packages listed in $STATE/installed.
    "dpkg-query": """
status=0
for word; do
  case $word in -*) continue ;; esac
  if grep -qxF "$word" "$STATE/installed"; then
    printf '|%s installed|' "$word"
  else
    status=1
  fi
done
exit $status""",
    "apt-get": """
if [ -e "$STATE/apt-breaks" ]; then echo "E: no such mirror"; exit 100; fi
case "$*" in *install*)
  for word; do case $word in -*|install|DPkg*) ;;
    *) echo "$word" >> "$STATE/installed" ;; esac; done ;;
esac""",
    "sudo": """
if [ -e "$STATE/sudo-breaks" ]; then exit 1; fi
case $1 in -*) ;; *) exec "$@" ;; esac""",
    "getconf": """
if [ "$1" = GNU_LIBC_VERSION ]; then cat "$STATE/libc"; else echo 2; fi""",
    "uname": "echo Linux x86_64",
    "g++": "",
    # Its environment has a g++ and a cmake of its own.
    "micromamba": """
while [ "$1" != --prefix ]; do shift; done
if [ -e "$STATE/conda-breaks" ]; then mkdir -p "$2"; echo "nothing provides gxx"; exit 1; fi
mkdir -p "$2/bin"
for tool in g++ cmake; do
  sed 's/echo "'$tool'/echo "conda-'$tool/ "${0%/*}/$tool" > "$2/bin/$tool"
  chmod +x "$2/bin/$tool"
done""",
    "id": 'cat "$STATE/uid"',
    "cmake": """
g++ -c test.cc
if [ -e "$STATE/cmake-breaks" ]; then echo "no such compiler"; exit 1; fi
while [ $# -gt 0 ]; do case $1 in -B) dir=$2 ;; esac; shift; done
mkdir -p "$dir"
echo "CMAKE_HOME_DIRECTORY:INTERNAL=$PWD" > "$dir/CMakeCache.txt"
touch "$dir/build.ninja" """,
    "ninja": """
dir=$2
if [ "$3" = -n ]; then
  if [ -e "$dir/built" ]; then echo "ninja: no work to do."
  else echo "[1/1] CXX"; fi
  exit 0
fi
echo "[1/1] CXX"
if [ -e "$STATE/ninja-breaks" ]; then echo "error: no semicolon"; exit 1; fi
mkdir -p "$dir/sim/cli"
printf '#!/bin/sh\\necho "tool $WRINGER_ARGV0: $*"\\necho "$PATH" > "$STATE/path"\\nexit 3\\n' \\
  > "$dir/sim/cli/wringer"
/bin/chmod +x "$dir/sim/cli/wringer"
touch "$dir/built" """,
    "ctest": """
if [ -e "$STATE/ctest.log" ]; then
  mkdir -p "$2/Testing/Temporary"
  cat "$STATE/ctest.log" > "$2/Testing/Temporary/LastTest.log"
fi
echo "100% tests passed: $*"
exit 8""",
}
# These calls are answered, and not logged.
VERSION_QUERIES = {
    "g++": 'case $* in *-dumpfullversion) exec cat "$STATE/g++-version" ;; esac',
    "cmake": 'case $* in --version) exec sed "s/^/cmake version /" "$STATE/cmake-version" ;; esac',
}


class Machine(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        top = pathlib.Path(folder.name)
        self.state, self.bin = top / "state", top / "bin"
        self.checkout = top / "checkout"
        self.state.mkdir()
        self.bin.mkdir()
        for tool in REAL_TOOLS:
            (self.bin / tool).symlink_to(shutil.which(tool))
        for name, body in SHIMS.items():
            shim = self.bin / name
            shim.write_text(f'#!/bin/sh\n{VERSION_QUERIES.get(name, "")}\n'
                            f'echo "{name} $*" >> "$STATE/calls"\n{body}\n')
            shim.chmod(0o755)
        for folder in ("scripts", ".ci"):
            shutil.copytree(SOURCE / folder, self.checkout / folder)
        (self.checkout / "CMakePresets.json").write_text("{}")
        self.install()
        self.become_root()
        (self.state / "libc").write_text("glibc 2.36\n")
        self.set_versions("16.2.0", "4.4.4")

    def set_versions(self, gxx, cmake):
        (self.state / "g++-version").write_text(gxx + "\n")
        (self.state / "cmake-version").write_text(cmake + "\n")

    def install(self, *packages):
        (self.state / "installed").write_text("\n".join(packages) + "\n")

    def become_root(self, root=True):
        (self.state / "uid").write_text("0" if root else "1000")

    def break_tool(self, name):
        (self.state / f"{name}-breaks").touch()

    def run_script(self, script, *arguments, **environment):
        """Runs it; keeps its outputs and the calls of the shims."""
        calls = self.state / "calls"
        calls.write_text("")
        done = subprocess.run(
            [self.checkout / script, *arguments],
            capture_output=True, text=True, check=False, cwd=self.state,
            env={"PATH": str(self.bin), "STATE": str(self.state),
                 **environment})
        self.out, self.err = done.stdout, done.stderr
        self.calls = calls.read_text()
        return done.returncode

    def count(self, call):
        return sum(line.startswith(call) for line in self.calls.splitlines())


class Wringer(Machine):
    def test_first_run_installs_packages_builds_and_runs_the_binary(self):
        self.assertEqual(self.run_script("scripts/wringer", "run", "a b.toml"), 3)
        tool = self.checkout / "scripts/wringer"
        self.assertEqual(self.out, f"tool {tool}: run a b.toml\n")
        self.assertIn("apt-get -q update", self.calls)
        installed = (self.state / "installed").read_text().split()
        self.assertEqual(sorted(installed), sorted(BUILD))
        self.assertIn("cmake --preset release -B", self.calls)
        self.assertIn(f"installing {len(BUILD)} missing Debian packages", self.err)

    def test_second_run_does_not_reinstall_or_reconfigure(self):
        self.install(*BUILD)
        self.run_script("scripts/wringer")
        self.assertEqual(self.run_script("scripts/wringer"), 3)
        self.assertEqual(self.err, "")
        self.assertEqual(self.calls.count("\n"), 3, self.calls)
        self.assertEqual(self.count("dpkg-query"), 1)
        self.assertEqual(self.count("ninja"), 1)

    def test_only_missing_packages_are_installed_and_none_are_removed(self):
        self.install(*(p for p in BUILD if p != "libzstd-dev"))
        self.run_script("scripts/wringer")
        line = [c for c in self.calls.splitlines() if " install " in c][0]
        self.assertTrue(line.endswith(
            "--no-install-recommends --no-remove libzstd-dev"), line)

    def test_installing_a_package_reruns_cmake(self):
        self.install(*BUILD)
        self.run_script("scripts/wringer")
        self.install(*(p for p in BUILD if p != "ccache"))
        self.run_script("scripts/wringer")
        self.assertEqual(self.count("cmake"), 1)

    def test_non_root_user_installs_packages_with_sudo(self):
        self.become_root(False)
        self.assertEqual(self.run_script("scripts/wringer"), 3)
        self.assertEqual(self.count("sudo env"), 1)
        self.assertEqual(self.count("micromamba"), 0)

    def test_no_install_variable_prevents_package_installation(self):
        self.assertEqual(
            self.run_script("scripts/wringer", WRINGER_NO_INSTALL="1"), 5)
        self.assertEqual(self.count("apt-get"), 0)

    def test_apt_failure_is_reported_with_its_error_output(self):
        self.break_tool("apt")
        self.assertEqual(self.run_script("scripts/wringer"), 5)
        self.assertIn("E: no such mirror", self.err)
        self.assertIn("apt could not install everything", self.err)

    def test_changed_presets_rerun_cmake(self):
        self.install(*BUILD)
        self.run_script("scripts/wringer")
        presets = self.checkout / "CMakePresets.json"
        os.utime(presets, (time.time() + 5, time.time() + 5))
        self.run_script("scripts/wringer")
        self.assertEqual(self.count("cmake"), 1)

    def test_moved_checkout_is_reconfigured(self):
        self.install(*BUILD)
        self.run_script("scripts/wringer")
        moved = self.checkout.with_name("moved")
        self.checkout.rename(moved)
        self.checkout = moved
        self.assertEqual(self.run_script("scripts/wringer"), 3)
        self.assertIn("another checkout", self.err)
        self.assertEqual(self.count("cmake"), 1)

    def test_cmake_failure_is_reported_and_retried_on_the_next_run(self):
        self.install(*BUILD)
        self.break_tool("cmake")
        self.assertEqual(self.run_script("scripts/wringer"), 5)
        self.assertIn("no such compiler", self.err)
        (self.state / "cmake-breaks").unlink()
        self.assertEqual(self.run_script("scripts/wringer"), 3)

    def test_failed_build_does_not_run_a_stale_binary(self):
        self.install(*BUILD)
        self.run_script("scripts/wringer")
        (self.checkout / "build/release/built").unlink()
        self.break_tool("ninja")
        self.assertEqual(self.run_script("scripts/wringer"), 5)
        self.assertEqual(self.out, "")
        self.assertIn("no semicolon", self.err)
        self.assertIn("ninja -C build/release wringer", self.err)

    def test_script_works_through_a_symlink_from_another_directory(self):
        self.install(*BUILD)
        link = self.bin / "wr"
        link.symlink_to(self.checkout / "scripts/wringer")
        done = subprocess.run(
            ["wr", "list"], capture_output=True, text=True, check=False,
            cwd="/", env={"PATH": str(self.bin), "STATE": str(self.state)})
        self.assertEqual(done.returncode, 3, done.stderr)
        self.assertTrue(done.stdout.endswith(": list\n"), done.stdout)


class Toolchain(Machine):
    def test_only_a_compiler_or_cmake_that_is_too_old_is_replaced(self):
        compilers = {"9.5.0": True, "15.3.0": True, "16.0.1": False, "17.1.0": False}
        cmakes = {"3.31.6": True, "4.3.4": True, "4.4.0": False, "4.10.1": False}
        for (gxx, old_gxx), (cmake, old_cmake) in itertools.product(compilers.items(), cmakes.items()):
            with self.subTest(gxx=gxx, cmake=cmake):
                self.setUp()
                self.set_versions(gxx, cmake)
                self.assertEqual(self.run_script("scripts/wringer"), 3, self.err)
                self.assertEqual(self.count("micromamba"), old_gxx + old_cmake)
                self.assertEqual(self.count("conda-g++ --sysroot=/ -c"), old_gxx)
                self.assertEqual(self.count("conda-cmake"), old_cmake)
                # The libraries still come from apt, and the user's programs get the user's PATH.
                self.assertNotIn("conda.cmake", self.calls)
                self.assertEqual((self.state / "path").read_text(), f"{self.bin}\n")
                self.assertEqual(self.run_script("scripts/wringer"), 3)
                self.assertEqual(self.err, "")

    def test_old_compiler_without_conda_is_reported_with_both_remedies(self):
        self.set_versions("14.2.0", "4.4.4")
        (self.bin / "micromamba").unlink()
        self.assertEqual(self.run_script("scripts/wringer"), 5)
        self.assertIn("needs g++ 16 or later, or micromamba", self.err)
        self.assertEqual(self.count("cmake"), 0)

    def test_build_directory_of_another_compiler_is_started_afresh(self):
        self.run_script("scripts/wringer")
        self.set_versions("17.1.0", "4.4.4")
        self.assertEqual(self.run_script("scripts/wringer"), 3)
        self.assertIn("another compiler", self.err)
        self.assertIn("building wringer", self.err)


class Env(Machine):
    def test_command_gets_the_compiler_and_cmake_of_the_build(self):
        for has_dpkg, is_old in itertools.product((True, False), repeat=2):
            with self.subTest(has_dpkg=has_dpkg, is_old=is_old):
                self.setUp()
                if is_old:
                    self.set_versions("12.2.0", "3.25.1")
                if not has_dpkg:
                    (self.bin / "dpkg-query").unlink()
                self.assertEqual(self.run_script("scripts/env", "cmake", "-B", "my build"), 0, self.err)
                replaced = is_old or not has_dpkg
                self.assertEqual(self.count("conda-cmake -B my build"), replaced)
                self.assertEqual(self.count("conda-g++"), replaced)
                self.assertEqual(self.count("ninja"), 0)

    def test_libraries_of_the_conda_environment_come_before_those_of_the_user(self):
        show = ("scripts/env", "sh", "-c", 'echo "$CMAKE_PREFIX_PATH"; exit 7')
        self.assertEqual(self.run_script(*show, CMAKE_PREFIX_PATH="/mine"), 7)
        self.assertEqual(self.out, "/mine\n")
        (self.bin / "dpkg-query").unlink()
        self.assertEqual(self.run_script(*show, CMAKE_PREFIX_PATH="/mine"), 7)
        self.assertEqual(self.out, f"{self.checkout}/build/env:/mine\n")


class Conda(Machine):
    def test_conda_is_used_when_apt_is_unavailable_or_not_permitted(self):
        for has_dpkg, glibc, user, installed in itertools.product(
                (True, False), (34, 36), ("root", "sudoer", "refused", "no sudo"), (True, False)):
            with self.subTest(has_dpkg=has_dpkg, glibc=glibc, user=user, installed=installed):
                self.setUp()
                (self.state / "libc").write_text(f"glibc 2.{glibc}\n")
                self.become_root(user == "root")
                self.install(*(BUILD if installed else []))
                if user == "refused":
                    self.break_tool("sudo")
                for name, stays in ("dpkg-query", has_dpkg), ("sudo", user != "no sudo"):
                    if not stays:
                        (self.bin / name).unlink()
                with_apt = has_dpkg and glibc >= 36 and (installed or user in ("root", "sudoer"))
                self.assertEqual(self.run_script("scripts/wringer"), 3, self.err)
                self.assertEqual((self.state / "path").read_text(), f"{self.bin}\n")
                self.assertEqual(self.count("micromamba"), not with_apt)
                self.assertEqual(self.count("conda-cmake"), not with_apt)
                self.assertEqual("conda.cmake" in self.calls, not with_apt)
                self.assertEqual(self.count("apt-get") > 0, with_apt and not installed)
                # The second command of the README keeps the compiler and the build.
                self.assertEqual(self.run_script("scripts/test"), 8, self.err)
                self.assertEqual(self.count("micromamba") + self.count("conda-cmake"), 0)

    def test_packages_are_pinned_and_changed_pins_recreate_the_environment(self):
        (self.bin / "dpkg-query").unlink()
        self.run_script("scripts/wringer")
        self.assertRegex(self.calls, r"--override-channels --channel conda-forge( [\w-]+=[\d.]+){20,}\n")
        pins = self.checkout / "scripts/lib/conda-packages.txt"
        pins.write_text(pins.read_text().replace("gxx=", "gxx=1"))
        self.assertEqual(self.run_script("scripts/wringer"), 3)
        self.assertEqual((self.count("micromamba"), self.count("conda-cmake")), (1, 1))

    def test_conda_executable_is_used_if_micromamba_is_missing(self):
        (self.bin / "dpkg-query").unlink()
        (self.bin / "micromamba").rename(self.bin / "activated")
        self.assertEqual(self.run_script("scripts/wringer"), 5)
        self.assertIn("micromamba-installation", self.err)
        self.assertEqual(self.run_script("scripts/wringer", CONDA_EXE=str(self.bin / "activated")), 3)

    def test_unsupported_libc_is_rejected_before_any_download(self):
        for libc in "glibc 2.31", "glibc 2.4", "":
            (self.state / "libc").write_text(libc)
            self.assertEqual(self.run_script("scripts/wringer"), 5)
            self.assertIn("glibc 2.34 or later", self.err)
            self.assertEqual(self.count("micromamba"), 0)

    def test_failed_environment_creation_is_reported_and_retried_on_the_next_run(self):
        (self.bin / "dpkg-query").unlink()
        self.break_tool("conda")
        self.assertEqual(self.run_script("scripts/wringer"), 5)
        self.assertIn("nothing provides gxx", self.err)
        (self.state / "conda-breaks").unlink()
        self.assertEqual(self.run_script("scripts/wringer"), 3)

    def test_optional_package_groups_require_apt(self):
        self.become_root(False)
        self.break_tool("sudo")
        self.install(*BUILD)
        self.assertEqual(self.run_script("scripts/checks/fuzz"), 5)
        self.assertIn("apt-get install --no-install-recommends clang-22", self.err)


class Test(Machine):
    def test_script_builds_all_targets_and_forwards_ctest_options_and_exit_code(self):
        self.install(*BUILD)
        self.assertEqual(self.run_script("scripts/test", "-L", "unit"), 8)
        self.assertIn("install --no-install-recommends --no-remove python3",
                      self.calls)
        self.assertIn(" all\n", self.calls)
        self.assertIn("--no-tests=error", self.out)
        self.assertTrue(self.out.endswith("-L unit\n"), self.out)

    def test_long_tests_run_only_on_request(self):
        for words, quick in (([], True), (["-V"], True), (["--all"], False),
                             (["-V", "--all"], False), (["-R", "wal"], False)):
            self.run_script("scripts/test", *words)
            self.assertIn(" quick_tier\n" if quick else " all\n", self.calls)
            self.assertEqual("-LE ^long$" in self.out, quick, words)
            self.assertNotIn("--all", self.out)

    def test_reasons_for_skipped_tests_are_printed(self):
        (self.bin / "python3").symlink_to(sys.executable)
        (self.state / "ctest.log").write_text(
            "1/3 Test: one\nSKIPPED: no namespaces\n2/3 Test: two\nSKIPPED: no namespaces\n"
            "3/3 Test: three\ntest_a (A.test_a) ... skipped 'needs gdb'\n")
        self.assertEqual(self.run_script("scripts/test"), 8)
        self.assertIn("  three\n      needs gdb\n  one, two\n      no namespaces\n", self.err)

    def test_tests_are_not_run_after_a_failed_build(self):
        self.install(*BUILD, "python3")
        self.break_tool("ninja")
        self.assertEqual(self.run_script("scripts/test"), 5)
        self.assertEqual(self.count("ctest"), 0)


class Nightly(Machine):
    def test_sanitizer_job_excludes_long_tests(self):
        self.assertEqual(self.run_script("scripts/checks/nightly", "sanitizers"), 8)
        self.assertIn("cmake --preset asan", self.calls)
        self.assertIn("-LE ^long$", self.out)

    def test_determinism_job_builds_the_clang_debug_and_asan_presets(self):
        self.run_script("scripts/checks/nightly", "determinism")
        for preset in "clang", "debug", "asan":
            self.assertIn(f"cmake --preset {preset}", self.calls)

    def test_fuzz_job_derives_its_seed_range_from_the_date(self):
        self.run_script("scripts/checks/nightly", "swarm", "--runs", "5")
        self.assertRegex(self.out, r"fuzz --seeds (\d{8})000000\.\.(\1)049999 --runs 5")

    def test_non_unity_job_builds_the_given_directories_and_continues_after_errors(self):
        self.assertEqual(self.run_script("scripts/checks/nightly", "non-unity", "engine", "sim/"), 0)
        self.assertIn("cmake --preset non-unity", self.calls)
        self.assertIn("-k 0 engine/all sim/all\n", self.calls)

    def test_ruff_gets_its_own_conda_environment_and_the_build_keeps_its_compiler(self):
        self.run_script("scripts/checks/new-code")
        self.assertRegex(self.calls, r"--prefix \S+/build/tools/ruff-[\d.]+ .* conda-forge ruff=[\d.]+\n")
        self.assertFalse((self.checkout / "build/env").exists())

    def test_unknown_job_name_is_rejected_before_anything_is_built(self):
        self.assertEqual(self.run_script("scripts/checks/nightly", "all"), 2)
        self.assertEqual(self.count("ninja"), 0)


class Fuzz(Machine):
    def test_script_builds_fuzzers_and_runs_only_the_selected_ones(self):
        self.install(*BUILD)
        self.assertEqual(
            self.run_script("scripts/checks/fuzz", "--seconds", "3", "wal"), 8)
        self.assertIn("clang-22", self.calls)
        self.assertIn(" fuzzers", self.calls)
        self.assertTrue(self.out.endswith("-L fuzz -R wal\n"), self.out)

    def test_a_wrong_argument_is_refused_before_anything_is_built(self):
        for words in (["--seconds", "0"], ["--seconds", "ten"], ["--seconds"],
                      ["--minutes", "3"]):
            self.assertEqual(self.run_script("scripts/checks/fuzz", *words), 2)
        self.assertEqual(self.count("ninja"), 0)


class Bench(Machine):
    def test_regression_gates_do_not_install_third_party_simulators(self):
        self.install(*BUILD)
        self.assertEqual(self.run_script("scripts/benchmarks/bench", "--gates"), 8)
        self.assertIn("valgrind", self.calls)
        self.assertNotIn("ns3", self.calls)
        self.assertIn("-L bench-gate", self.out)


class DeterminismMatrix(Machine):
    """scripts/checks/determinism-matrix; the arguments for its Python program are
    logged."""

    def setUp(self):
        super().setUp()
        shim = self.bin / "python3"
        shim.write_text('#!/bin/sh\necho "python3 $*" >> "$STATE/calls"\n')
        shim.chmod(0o755)
        (self.checkout / "scenarios/gallery").mkdir(parents=True)
        for name in "ab":
            (self.checkout / f"scenarios/gallery/{name}.toml").touch()

    def builds(self):
        return re.findall(r"--build ([^=]*)=", self.calls)

    def test_all_four_compiler_configurations_are_built_and_compared(self):
        self.assertEqual(self.run_script("scripts/checks/determinism-matrix"), 0,
                         self.err)
        names = ["g++ -O2", "clang++ -O2", "g++ -O0", "clang++ ASan+UBSan"]
        self.assertEqual(self.builds(), names)
        for number, name in enumerate(names, 1):
            self.assertIn(f"build {number} of 4, {name}\n", self.err)
        self.assertEqual(self.count("cmake --preset"), 4)
        self.assertIn("scenarios/gallery/a.toml scenarios/gallery/b.toml",
                      self.calls)

    def test_arguments_select_the_presets_and_scenario_files(self):
        self.assertEqual(self.run_script("scripts/checks/determinism-matrix",
                                         "--presets", "debug", "x.toml"), 0)
        self.assertEqual(self.builds(), ["g++ -O2", "g++ -O0"])
        self.assertIn("wringer x.toml\n", self.calls)
        self.run_script("scripts/checks/determinism-matrix", "--presets", "")
        self.assertEqual(self.builds(), ["g++ -O2"])

    def test_unsupported_preset_is_rejected_before_anything_is_built(self):
        self.assertEqual(self.run_script("scripts/checks/determinism-matrix",
                                         "--presets", "clang tsan"), 5)
        self.assertIn("preset tsan has no place", self.err)
        self.assertEqual(self.count("ninja"), 0)

    def test_build_failure_exits_with_the_infrastructure_error_code(self):
        self.break_tool("ninja")
        self.assertEqual(self.run_script("scripts/checks/determinism-matrix"), 5)


class Ci(Machine):
    def test_all_tests_and_checks_run_once_and_their_exit_code_is_kept(self):
        self.assertEqual(self.run_script(".ci/run"), 8)
        self.assertIn("clang-22", self.calls)
        self.assertIn(" all ci_programs\n", self.calls)
        self.assertEqual(self.count("ctest"), 1)
        self.assertTrue(self.out.endswith(" -C ci\n"), self.out)
        self.assertNotIn("-LE", self.out)
        self.assertRegex(self.err, r"packages took \d+ s, the build \d+ s, and the tests \d+ s")

    def test_missing_tools_are_failures_only_in_ci(self):
        (self.bin / "ctest").write_text('#!/bin/sh\necho "required: $WRINGER_REQUIRE_ALL_TOOLS."\n')
        self.assertEqual(self.run_script(".ci/run"), 0)
        self.assertEqual(self.out, "required: 1.\n")
        self.run_script("scripts/test", "--all")
        self.assertEqual(self.out, "required: .\n")

    def test_failed_package_installation_fails_the_pipeline(self):
        self.install(*BUILD, "python3")
        self.break_tool("apt")
        self.assertEqual(self.run_script(".ci/run"), 5)
        self.assertEqual(self.count("ctest"), 0)


if __name__ == "__main__":
    unittest.main()
