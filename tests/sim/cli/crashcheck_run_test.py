"""wringer crashcheck --run: crash tests of real programs.

Usage: crashcheck_run_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import ctypes
import errno
import json
import os
import shlex
import shutil
import subprocess
import sys
import unittest

import test_util
from test_util import wringer

PYTHON = test_util.HOST_PYTHON + " -S "


SAVE_IN_C = """
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>
static void save_state(int n) {
  int file = open("new", O_CREAT | O_TRUNC | O_WRONLY, 0644);
  dprintf(file, "%d", n);
  fsync(file);
  close(file);
  rename("new", "state");
}
int main(void) {
  save_state(1);
  return 0;
}
"""


SAVE_IN_PYTHON = """import os, pathlib
def save():
    with open("new", "w") as file:
        file.write("1")
        file.flush()
        os.fsync(file.fileno())
    pathlib.Path("new").rename("state")
save()
print("saved 1")
"""

SAVE_AND_RETRY = """import os
file = os.open("state", os.O_CREAT | os.O_WRONLY)
os.write(file, b"1")
while True:
    try:
        os.fsync(file)
        break
    except OSError:
        pass
os.fsync(os.open(".", os.O_RDONLY))
"""

PRINT_BEFORE_SYNC = """import os
file = os.open("log", os.O_WRONLY)
for n in range(3):
    os.write(file, b"line\\n")
    print("saved", n)
os.fsync(file)
"""

SYNC_A_PART = """import mmap, os, sys
file = os.open("db", os.O_RDWR)
how = sys.argv[1]
os.pwrite(file, b"x" * 4096 + b"DATA", 16384 if how == "append" else 4096)
if how in ("dsync", "append"):
    os.pwrite(os.open("db", os.O_RDWR | os.O_DSYNC), b"HEAD", 0)
elif how == "private":
    mmap.mmap(file, 0, flags=mmap.MAP_PRIVATE).flush()
else:
    mmap.mmap(file, 0, offset=4096).flush(int(how), 4096)
"""

SAVE_FROM_OUTSIDE = """import os, sys
file = os.open("../new", os.O_CREAT | os.O_TRUNC | os.O_WRONLY)
for step in sys.argv[1:]:
    if step == "write":
        os.write(file, b"new")
    else:
        os.fsync(file)
os.rename("../new", "state")
os.fsync(os.open(".", os.O_RDONLY))
"""

SAVE_IN_NODE = """const fs = require("fs").promises;
async function save() {
  const file = await fs.open("new", "w");
  await file.writeFile("1");
  await file.sync();
  await file.close();
  await fs.rename("new", "state");
}
save().then(() => console.log("saved 1"));
"""

ACKNOWLEDGE_EARLY_IN_PYTHON = """import os
with open(os.environ["WRINGER_ACKS"], "a") as acks:
    file = os.open("log", os.O_WRONLY)
    os.write(file, b"1")
    acks.write("1\\n")
    os.fsync(file)
"""

WRITE_AND_PROTECT = """
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
int main(void) {
  char* page = mmap(0, 4096, PROT_READ, MAP_SHARED, open("db", O_RDWR), 0);
  mprotect(page, 4096, PROT_READ | PROT_WRITE);
  memcpy(page, "DATA", 4);
  mprotect(page, 4096, PROT_READ);
  return msync(page, 4096, MS_SYNC);
}
"""

MAP_AND_RENAME = """import mmap, os
file = os.open("new", os.O_RDWR | os.O_CREAT)
os.ftruncate(file, 2000000)
with mmap.mmap(file, 0) as mapped:
    mapped[:4] = b"DATA"
os.rename("new", "db")
"""

IGNORE_THE_SECOND_SYNC = """import os
a, b = (os.open(name, os.O_WRONLY | os.O_APPEND) for name in "ab")
for n in range(32):
    os.write(a, b"x\\n")
    os.fsync(a)
    os.write(b, b"x\\n")
    try:
        os.fsync(b)
    except OSError:
        pass
    print("saved", flush=True)
"""

SAVE_IN_ONE_WRITE = """import os, sys
file = os.open("new", os.O_CREAT | os.O_WRONLY)
rest = b"y" * 5000
rest = rest[os.write(file, rest):]
while rest and sys.argv[1] == "repeat":
    rest = rest[os.write(file, rest):]
os.fsync(file)
os.rename("new", "state")
"""

MAP_AFTER_UNLINK = """import mmap, os
file = os.open("old", os.O_RDWR)
os.unlink("old")
mapped = mmap.mmap(file, 0)
mapped[:4] = b"DATA"
mapped.flush()
"""

# Fails if the file "state" has a smaller number than the last acknowledgement.
HAS_LAST = 'n=$(tail -n 1 $WRINGER_ACKS); test "0$(cat state)" -ge "0$n"'


def program_path(name):
    """The path of a program of the test data, quoted for the shell."""
    return shlex.quote(f"{test_util.SOURCE}/tests/testdata/programs/{name}")


class Programs(test_util.InScratch):
    def check(self, run, verify, *words, setup=None, env=None):
        more = ("--setup", setup) if setup else ()
        words += ("--out", self.results, "--for", "0")
        done = wringer("crashcheck", *more, "--run", run, "--verify", verify,
                       *words, env=env)
        return done, done.stdout + done.stderr

    def assert_only_blind(self, done, text):
        """All went well, except that the check cannot fail."""
        self.assertEqual(done.returncode, 4, text)
        self.assertEqual(text.count("inconclusive: "), 1, text)
        self.assertIn("the check also passes on an empty directory", text)

    def check_save(self, how, *words):
        save, load = program_path("save.py"), program_path("load.py")
        return self.check(f"{PYTHON}{save} {how}", PYTHON + load, *words,
                          setup=f"{PYTHON}{save} setup")

    def compiled(self, text):
        source, program = self.write("save.c", text), self.path("save")
        subprocess.run(["gcc", "-g", "-o", program, source], check=True)
        return program

    def test_rename_without_a_directory_fsync_is_reported_as_data_loss(self):
        done, text = self.check_save("sync", "--json")
        self.assertEqual(done.returncode, 1, text)
        doc = json.loads(done.stdout)
        self.assertEqual(len(doc["findings"]), 1, text)
        found = doc["findings"][0]
        self.assertIn("the last save is lost", found["message"])
        self.assertTrue(found["needs_power_loss"])
        self.assertIn("rename of state.new to state.json", found["lost"][0])
        for count in found["by_file_system"].values():
            self.assertGreater(count, 0)

    def test_crash_state_with_a_directory_cycle_is_handled(self):
        done, text = self.check("mv b a/b; mv a/b c; mv a c/a; mv c d", "ls -R",
                                "--file-system", "posix-strict", setup="mkdir a b")
        self.assert_only_blind(done, text)

    def test_disk_full_injection_does_not_fail_fsync_of_the_acknowledgement_file(self):
        done, text = self.check(
            "echo a > f; sync f .; echo ok >> $WRINGER_ACKS; sync $WRINGER_ACKS",
            "true", "--also", "full")
        self.assert_only_blind(done, text)

    def test_rename_followed_by_a_directory_fsync_loses_nothing(self):
        done, text = self.check_save("directory")
        self.assertEqual(done.returncode, 0, text)
        self.assertIn("no acknowledged write was lost", done.stdout)

    def test_truncate_and_rewrite_is_reported_as_unsafe_even_under_sigkill(self):
        done, text = self.check_save("rewrite", "--file-system", "ext4")
        self.assertEqual(done.returncode, 1, text)
        self.assertIn("state.json is damaged", done.stdout)
        self.assertIn("kill -9 at this point is enough", done.stdout)

    def test_report_suggests_the_missing_fsync_and_the_failure_replays(self):
        page, junit = self.path("page.html"), self.path("junit.xml")
        done, text = self.check_save("sync", "--html", page, "--junit", junit)
        self.assertEqual(done.returncode, 1, text)
        self.assertRegex(done.stdout, r"fix: +sync the directory \$WRINGER_DIR "
                         r"after the rename .* 0 of \d+ fail")
        for path in (page, junit):
            with open(path, encoding="utf-8") as file:
                self.assertIn("the last save is lost", file.read())
        finding = self.latest("findings/1")
        again = wringer("replay", finding)
        self.assertEqual(again.returncode, 1, again.stdout + again.stderr)
        self.assertIn("the last save is lost", again.stdout)
        shell = wringer("replay", finding, "--shell",
                        env={"SHELL": "/bin/ls"})
        self.assertIn("state.json", shell.stdout, shell.stderr)
        for command in "shrink", "keep":
            refused = wringer(command, finding)
            self.assertEqual(refused.returncode, 2, refused.stdout)
            self.assertIn("is a crashcheck finding", refused.stderr)

    def test_a_copied_finding_runs_its_check_only_with_force(self):
        done, text = self.check_save("sync")
        self.assertEqual(done.returncode, 1, text)
        copy = shutil.copytree(self.latest("findings/1"), self.path("copy"))
        for more in [], ["--shell"]:
            refused = wringer("replay", copy, *more)
            self.assertEqual(refused.returncode, 2, refused.stdout)
            self.assertIn("--force", refused.stderr)
        self.assertIn("the last save is lost", wringer("replay", copy, "--force").stdout)

    def test_replay_keeps_the_network_and_timeout_options_of_the_original_test(self):
        # The check hangs if the file is lost and the network is the host's.
        verify = ('test ! -s "$WRINGER_ACKS" || test -s f || '
                  f'test "$(readlink /proc/self/ns/net)" != '
                  f'"{os.readlink("/proc/self/ns/net")}" || sleep 600')
        done, text = self.check("echo x > f", verify, "--network",
                                "--verify-limit", "1", "--file-system", "xfs")
        self.assertEqual(done.returncode, 1, text)
        again = wringer("replay", self.latest("findings/1"))
        self.assertRegex(again.stdout, r"timed out after \d+ s")

    def test_shell_metacharacters_in_tmpdir_are_not_executed(self):
        folder = self.path("a;touch $PLANTED;b")
        os.mkdir(folder)
        # Without root and loop devices the command fails, which is fine here.
        self.check("echo x > f", "true", "--real", "ext4",
                   env={"TMPDIR": folder, "PLANTED": self.path("planted")})
        self.assertFalse(os.path.exists(self.path("planted")))

    def test_report_shows_the_c_source_line_of_the_lost_operation(self):
        program = self.compiled(SAVE_IN_C)
        done, text = self.check(
            program, 'test ! -s "$WRINGER_ACKS" || test -s state')
        self.assertEqual(done.returncode, 1, text)
        self.assertRegex(done.stdout, r"rename of new to state  "
                         r"\(save.c:\d+ in save_state\)")

    def test_report_shows_the_python_or_javascript_line_of_the_lost_operation(self):
        verify = 'test "$(tail -n 1 $WRINGER_ACKS)" != 1 || test -s state'
        for program, name, text, line in (
                (test_util.HOST_PYTHON, "save.py", SAVE_IN_PYTHON, 7),
                ("/usr/bin/node", "save.js", SAVE_IN_NODE, 7)):
            with self.subTest(name):
                done, text = self.check(
                    f"{program} {self.write(name, text)}", verify, "--ack",
                    "^saved (.*)", "--file-system", "ext4")
                self.assertEqual(done.returncode, 1, text)
                self.assertIn("1 acknowledgement", done.stdout)
                self.assertIn("rename of new to state  "
                              f"({name}:{line} in save)", done.stdout)

    def test_program_that_ignores_a_disk_full_error_is_detected(self):
        run = "echo 1 > f 2> /dev/null; sync; true"
        verify = 'test ! -s "$WRINGER_ACKS" || grep -qs 1 f'
        done, text = self.check(run, verify)
        self.assertEqual(done.returncode, 0, text)
        done, text = self.check(run, verify, "--also", "full")
        self.assertEqual(done.returncode, 1, text)
        self.assertIn("if the disk fills up at the creation of f",
                      done.stdout)
        # sync() also hides that the bytes were lost.
        self.assertIn("if only sync number 1 fails (sync)", done.stdout)
        self.assertIn("use fsync or syncfs, and check the result", done.stdout)

    def test_data_loss_from_a_second_power_loss_during_recovery_is_detected(self):
        # The recovery truncates the file before it writes it again.
        run = "echo good > f.new; sync; mv f.new f; sync"
        verify = 'test ! -s f && echo "f is empty" && exit 1; echo good > f'
        done, text = self.check(run, verify, "--also", "recovery",
                                setup="echo good > f")
        self.assertEqual(done.returncode, 1, text)
        self.assertIn("during recovery from an earlier power loss",
                      done.stdout)

    def test_stale_lock_file_that_blocks_a_second_run_is_detected(self):
        # A lock file stays behind if the power fails.
        run = ("test ! -e lock || { echo locked; exit 1; }; echo 1 > lock; "
               "echo 1 > f; sync; rm lock")
        done, text = self.check(run, "true", "--also", "again")
        self.assertEqual(done.returncode, 1, text)
        self.assertIn("the second --run failed: locked", done.stdout)
        done, text = self.check("mkdir d", "true", "--also", "again")
        self.assert_only_blind(done, text)
        self.assertIn("not tested: a second run", done.stdout)

    def test_failing_or_no_op_run_and_verify_commands_are_inconclusive(self):
        for run, verify, why in (
                ("exit 3", "true", "--run failed with exit code 3"),
                ("true", "true", "--run changed nothing"),
                ("echo 1 > f", "echo no; false",
                 "fails even without a power loss: no"),
                ("echo 1 > f", "cat f", "as it was before --run")):
            with self.subTest(run):
                done, text = self.check(run, verify)
                self.assertEqual(done.returncode, 4, text)
                self.assertIn(why, done.stderr)

    def test_recorded_syscalls_reproduce_the_directory_contents(self):
        script = program_path("calls.py")
        for name in ("appends", "offsets", "sizes", "names", "exchange",
                     "unnamed", "mapping", "copies", "attributes", "moves",
                     "threads", "shared_offset", "overlapping", "protected",
                     "direct", "special", "killed", "many_renames",
                     "asynchronous"):
            with self.subTest(name):
                done, text = self.check(f"{PYTHON}{script} {name}", "true",
                                        "--json")
                self.assertEqual(done.returncode, 4, text)
                doc = json.loads(done.stdout)
                self.assertGreater(doc["operations"], 1)
                self.assertEqual(doc["not_followed"], [])

    def test_syscalls_of_killed_processes_are_recorded(self):
        done, text = self.check(f"{PYTHON}{program_path('calls.py')} killed_often",
                                "true", "--runs", "1")
        self.assert_only_blind(done, text)

    def test_processes_killed_at_the_end_of_the_run_are_reported(self):
        daemon = "setsid -f sleep 1000"
        note = "1 process was still running and was killed"
        done, text = self.check(f"echo 1 > pid; sync; {daemon}", "test -s f",
                                setup="echo old > f")
        self.assertEqual(done.returncode, 0, text)
        self.assertIn(note, done.stdout)
        done, text = self.check(daemon, "true")
        self.assertRegex(text, "--run changed nothing.*" + note)
        done, text = self.check("echo 1 > pid & wait", "test -s f", setup="echo old > f")
        self.assertNotIn("still running", text)

    def test_io_uring_and_aio_syscalls_are_denied_and_reported(self):
        # If a seccomp filter denies io_uring_setup, the tracer never sees the call.
        ctypes.CDLL(None, use_errno=True).syscall(425, 0, None)
        if ctypes.get_errno() == errno.EPERM:
            self.skipTest("this machine forbids io_uring: in Docker, add "
                          "--security-opt seccomp=unconfined")
        script = program_path("calls.py")
        done, text = self.check(f"{PYTHON}{script} asynchronous", "true")
        self.assert_only_blind(done, text)
        self.assertIn("io_uring and io_submit were refused", done.stdout)
        done, text = self.check(f"{PYTHON}{script} only_asynchronous", "true")
        self.assertEqual(done.returncode, 4, text)
        self.assertIn("It requested asynchronous I/O (io_uring", done.stderr)

    def test_data_loss_from_retrying_a_failed_fsync_is_detected(self):
        # The second sync succeeds, but the kernel has dropped the bytes.
        run = self.write("save.py", SAVE_AND_RETRY)
        verify = 'test ! -s "$WRINGER_ACKS" || test "$(cat state)" = 1'
        done, text = self.check(PYTHON + run, verify, "--also", "full")
        self.assertEqual(done.returncode, 1, text)
        self.assertIn("if only sync number 1 fails (fsync of state)",
                      done.stdout)
        self.assertIn("written, but the sync failed", done.stdout)

    def test_disk_full_failure_is_not_attributed_to_sigkill(self):
        done, text = self.check("echo new > t; sync t; mv t f; sync .", "test -s f",
                                "--also", "full", setup="echo old > f")
        self.assertEqual(done.returncode, 1, text)
        self.assertIn("this happens without a power loss", text)
        self.assertNotIn("kill -9", text)

    def test_writes_outside_the_test_directory_are_reported_as_untested(self):
        elsewhere = self.path("elsewhere")
        done, text = self.check(f"echo 1 > {elsewhere}", "true")
        self.assertEqual(done.returncode, 4, text)
        self.assertIn(f"but it wrote {elsewhere}", done.stderr)
        done, text = self.check(f"echo 1 > {elsewhere}; echo 1 > f", "true")
        self.assert_only_blind(done, text)
        self.assertIn("not tested: files outside $WRINGER_DIR, such as " +
                      elsewhere, done.stdout)

    def test_script_is_found_in_the_working_directory_without_modifying_its_files(self):
        os.mkdir(self.path("my app"))
        self.write("my app/save.py",
                   "import sys\nopen(sys.argv[1], 'w').write('new')\n")
        self.write("my app/save.sh", "echo new > $1\n")
        for run in (PYTHON + "save.py state",
                    PYTHON + "-W ignore  save.py state",
                    PYTHON + "-Bm save state",
                    PYTHON + '"$WRINGER_FROM/save.py" state',
                    "sh -e save.sh state",
                    "sh -ec 'rm state ; echo new > state'",
                    "perl -i -pe s/old/new/ state"):
            with self.subTest(run):
                precious = self.write("my app/state", "old")
                done = wringer(
                    "crashcheck", "--setup", "echo old > state", "--run", run,
                    "--verify", "true", "--for", "0", cwd=self.path("my app"))
                self.assert_only_blind(done, done.stdout + done.stderr)
                with open(precious, encoding="utf-8") as file:
                    self.assertEqual(file.read(), "old")

    def test_writes_acknowledged_during_recovery_are_checked(self):
        put = "echo x >> log; sync log .; echo 1 >> $WRINGER_ACKS"
        verify = ("test $(wc -l < log) -ge $(wc -l < $WRINGER_ACKS) || exit 1;"
                  + put)
        done, text = self.check(put, verify, "--also", "recovery",
                                setup="touch log")
        self.assertEqual(done.returncode, 0, text)
        done, text = self.check(put, verify.replace("sync log .;", ""),
                                "--also", "recovery", setup="touch log")
        self.assertEqual(done.returncode, 1, text)
        self.assertIn("during recovery from", done.stdout)

    def test_program_that_hangs_when_rerun_after_a_crash_is_detected(self):
        run = ("until mkdir lock 2> /dev/null; do sleep 0.2; done; "
               "echo 1 > f; rmdir lock")
        done, text = self.check(run, "true", "--also", "again", "--verify-limit", "1")
        self.assertEqual(done.returncode, 1, text)
        self.assertIn("the second --run failed: timed out after",
                      done.stdout)

    def test_timed_out_verify_is_killed_with_its_children_without_namespaces(self):
        # A user namespace without a map of users cannot create others. Where
        # it cannot be created, there are no namespaces anyway.
        unshare = ["unshare", "-U"]
        if subprocess.run(unshare + ["true"], capture_output=True).returncode:
            unshare = []
        child = self.path("child")
        subprocess.run(
            unshare + [test_util.WRINGER, "crashcheck", "--run", "echo a > f",
                       "--verify", "test -s f || test ! -e f || "
                       f"{{ sleep 600 & echo $! > {child}; wait; }}",
                       "--verify-limit", "1", "--for", "0", "--runs", "4"],
            cwd=self.path(""), capture_output=True, timeout=1200)
        with open(child) as file:
            process = int(file.read())
        try:
            with open(f"/proc/{process}/cmdline") as file:
                self.assertEqual(file.read(), "")  # It has ended.
        except (FileNotFoundError, ProcessLookupError):
            pass

    def test_buffered_acknowledgement_output_is_inconclusive(self):
        verify = "test $(wc -l < log) -ge $(wc -l < $WRINGER_ACKS)"
        script = self.write("save.py", PRINT_BEFORE_SYNC)
        # One acknowledgement, and then a part of a line, as in a full buffer.
        block = self.write("block.py", "import os\n"
                           "os.write(1, b'saved\\n' + b'.' * 4090)\n")
        buffered = "output is probably buffered"
        for run, code, said in (
                (PYTHON + script, 1, "not synced yet"),
                (f"{PYTHON}-E {script}", 4, buffered),
                (f"{PYTHON}-E {script}; touch later", 4, buffered),
                (f"echo 1 > log; sync log; {PYTHON}{block}", 4, buffered)):
            with self.subTest(run):
                done, text = self.check(run, verify,
                                        "--ack", "^saved", setup="touch log",
                                        env={"PYTHONUNBUFFERED": ""})
                self.assertEqual(done.returncode, code, text)
                self.assertIn(said, done.stdout)

    def test_multiple_acknowledgements_in_one_write_are_inconclusive(self):
        done, text = self.check(
            "seq 2 > log; sync log .; seq 2 >> $WRINGER_ACKS", "true")
        self.assertEqual(done.returncode, 4, text)
        self.assertIn("file is probably buffered", done.stdout)

    def test_the_last_line_is_a_verdict_that_matches_the_exit_code(self):
        safe = "echo new > t; sync t; mv t f"
        for code, run, verify, words, line in (
                (0, safe, "test -s f", (), r"PASS   no failure in \d+ crash states"),
                (1, "echo new > f", "test -s f", (), "FAIL   the check failed after a crash: "),
                (4, safe, "true", (), "INCONCLUSIVE   .* unreliable"),
                (4, "true", "true", (), "INCONCLUSIVE   nothing was tested"),
                (7, safe, "test -s f", ("--runs", "1"), "INCONCLUSIVE   .* cut the test short")):
            with self.subTest(line):
                done, text = self.check(run, verify, *words, setup="echo old > f")
                self.assertEqual(done.returncode, code, text)
                self.assertRegex(done.stdout.splitlines()[-1], "^" + line)

    def test_report_states_when_crash_states_were_only_sampled(self):
        run = "for f in a b c d; do echo 1 > $f; done"
        words = (run, "cat old ?; test -s old", "--states", "2")
        done, text = self.check(*words, setup="echo 1 > old")
        self.assertEqual(done.returncode, 0, text)
        self.assertIn("only a sample of 2", done.stdout)
        self.assertIn("succeeded in these", done.stdout)
        done, text = self.check(*words, "--json", setup="echo 1 > old")
        self.assertGreater(json.loads(done.stdout)["moments_sampled"], 0)

    def test_unix_sockets_and_fifos_are_preserved_in_crash_states(self):
        bind = "import socket; socket.socket(socket.AF_UNIX).bind('left')"
        # The writer of the pipe waits while its reader writes a file.
        pipe = "mkfifo left; seq 50000 > left & cat left > f; wait"
        for make, flag in ((f'{PYTHON}-c "{bind}"', "-S"), (pipe, "-p")):
            with self.subTest(flag):
                done, text = self.check(make + "; rm left; sync .",
                                        f"test ! {flag} left")
                self.assertEqual(done.returncode, 1, text)
                again = wringer("replay", self.latest("findings/1"))
                self.assertEqual(again.returncode, 1, again.stderr)

    def test_syncing_part_of_a_file_does_not_persist_its_other_pages(self):
        run = PYTHON + self.write("save.py", SYNC_A_PART)
        verify = 'test ! -s "$WRINGER_ACKS" || grep -q DATA db'
        for how, code, *words in (("0", 1), ("4096", 0), ("dsync", 1), ("private", 1),
                                  ("append", 1, "--file-system", "ext4"),
                                  ("append", 4, "--file-system", "xfs")):
            with self.subTest(how):
                done, text = self.check(f"{run} {how}", verify, *words,
                                        setup="truncate -s 16K db")
                self.assertEqual(done.returncode, code, text)
                self.assertEqual("not traced" in text, code == 4, text)

    def test_fdatasync_can_persist_overwritten_data_without_the_new_mtime(self):
        verify = 'test ! -s "$WRINGER_ACKS" || test db -nt cache'
        for options, system, code in (
                ("conv=notrunc,fdatasync", "ext4", 1),
                ("conv=notrunc,fdatasync", "btrfs", 0),
                ("conv=notrunc,fsync", "ext4", 0),
                ("conv=notrunc,fdatasync oflag=append", "ext4", 0)):
            with self.subTest(options=options, system=system):
                done, text = self.check(
                    f"echo new | dd of=db {options}", verify, "--file-system", system,
                    setup="echo old > db; touch -d 2020-01-01 db cache")
                self.assertEqual(done.returncode, code, text)
                self.assertEqual("which fdatasync does not persist" in text, code == 1)

    def test_new_mtime_can_be_persisted_before_the_new_data(self):
        setup = ("echo old > out; touch -d 2020-01-01 out stamp; "
                 "echo new > src; touch -d 2021-01-01 src")
        safe = "cp src t; sync t; mv t out; sync ."
        for run, marker, code in (("dd if=src of=out conv=notrunc,fsync", "out", 1),
                                  (safe, "out", 0),
                                  (f": > stamp; {safe}", "stamp", 1),
                                  (f"{safe}; : > stamp", "stamp", 0)):
            with self.subTest(run):
                done, text = self.check(run, f"test src -nt {marker} || cmp src out",
                                        setup=setup)
                self.assertEqual(done.returncode, code, text)

    def test_disk_full_test_is_inconclusive_for_a_file_moved_in_from_outside(self):
        done, text = self.check(
            "echo new > ../t; sync ../t; mv ../t f && sync .", "test -s f",
            "--also", "full", setup="echo old > f")
        self.assertEqual(done.returncode, 4, text)
        self.assertIn("a file that was moved in", text)

    def test_rewrite_of_identical_bytes_to_an_mmapped_file_is_recorded(self):
        run = PYTHON + self.write("save.py", """import mmap, os
f = os.open("f", os.O_RDWR)
unused = mmap.mmap(f, 0)
while True:
    os.pwrite(f, b"new", 0)
    try:
        os.fsync(f)
        break
    except OSError:
        pass
""")
        done, text = self.check(run, 'test ! -s "$WRINGER_ACKS" || grep -q new f',
                                "--also", "full", setup="echo old > f")
        self.assertEqual(done.returncode, 0, text)

    def test_file_moved_in_from_outside_is_durable_only_if_it_was_fsynced(self):
        run = PYTHON + self.write("save.py", SAVE_FROM_OUTSIDE)
        for steps, code, said in (
                ("write", 1, r"before it is moved to state\. .* 0 of"),
                ("write sync", 0, "the check succeeded"),
                ("write sync write", 4, "which bytes of state are synced")):
            with self.subTest(steps):
                done, text = self.check(f"{run} {steps}", "test -s state",
                                        setup="echo old > state")
                self.assertEqual(done.returncode, code, text)
                self.assertRegex(done.stdout, said)

    def test_moving_a_file_in_from_outside_does_not_persist_other_directory_entries(self):
        done, text = self.check(
            "mkdir d; mv ../old f", 'test ! -s "$WRINGER_ACKS" || test -d d',
            "--file-system", "ext4", setup="echo 1 > ../old")
        self.assertEqual(done.returncode, 1, text)

    def test_fsync_of_an_unrelated_unchanged_file_does_not_persist_a_rename(self):
        save = "echo 1 > a/b/new; sync a/b/new; mv a/b/new a/b/state; "
        verify = 'test ! -s "$WRINGER_ACKS" || grep -q 1 ?/b/state'
        for then, on_ext4, on_xfs in (
                ("sync other", 1, 1), ("sync .", 0, 1), ("sync -f ..", 0, 0),
                ("sync other a/b", 0, 0), ("sync other a/b/state", 0, 0),
                ("mv a c; sync other c/b", 0, 0)):
            for name, code in (("ext4", on_ext4), ("xfs", on_xfs)):
                with self.subTest(then=then, file_system=name):
                    done, text = self.check(
                        save + then, verify, "--file-system", name,
                        setup="mkdir -p a/b; echo 0 > a/b/state; touch other")
                    self.assertEqual(done.returncode, code, text)

    def test_acknowledgements_are_all_counted_or_their_misuse_is_reported(self):
        # Only the first save is synced.
        run = ("for n in 1 2; do echo $n > new; sync new; mv new state; "
               "test $n = 2 || sync .; %s; done")
        ack = ("--ack", "^saved ([0-9]+)")
        for acknowledgement, words, code, said in (
                ("echo $n > $WRINGER_ACKS", (), 1, "2 acknowledgements"),
                ("echo saved $n > /dev/stdout", ack, 1, "2 acknowledgements"),
                ("echo saved $n; echo > /dev/stderr", ack, 1, "2 acknowl"),
                ("echo $n 1<> $WRINGER_ACKS", (), 4, "overwritten"),
                ("echo 0 >> $WRINGER_ACKS; rm $WRINGER_ACKS", (), 4, "replaced"),
                ("printf 0 >> $WRINGER_ACKS", (), 4, "with a newline"),
                ("printf '\\nsaved %s' $n", ack, 4, "with a newline"),
                ("echo stored $n", ack, 4, "--ack matches no"),
                ("echo saved $n", ("--ack", r"saved (\d+)"), 2, "write [0-9]")):
            with self.subTest(acknowledgement):
                done, text = self.check(
                    run % acknowledgement, HAS_LAST if code == 1 else "true", *words,
                    setup="echo 0 > state")
                self.assertEqual(done.returncode, code, text)
                self.assertIn(said, text)

    def test_early_acknowledgement_from_python_is_not_hidden_by_buffering(self):
        done, text = self.check(
            test_util.HOST_PYTHON + " " + self.write("save.py", ACKNOWLEDGE_EARLY_IN_PYTHON),
            'test ! -s "$WRINGER_ACKS" || test -s log', setup="touch log")
        self.assertEqual(done.returncode, 1, text)

    def test_disk_full_and_rerun_modes_cover_each_distinct_syscall_and_state(self):
        done, text = self.check(
            PYTHON + self.write("save.py", IGNORE_THE_SECOND_SYNC),
            "test $(grep -ac x b) -ge $(wc -l < $WRINGER_ACKS)",
            "--ack", "saved", "--also", "full", "--file-system", "xfs",
            "--runs", "4", setup="touch a b")
        self.assertIn("fails (fsync of b)", done.stdout, text)
        done, text = self.check(
            "set -Ce; for n in $(seq 10); do echo $n > new; sync new; "
            "mv new state; sync .; echo $n >> $WRINGER_ACKS; done", "true",
            "--also", "again", setup="touch state")
        self.assertIn("the second --run failed", done.stdout, text)

    def test_untraced_write_during_recovery_makes_the_result_inconclusive(self):
        recover = ("test -e db || exec test ! -s $WRINGER_ACKS; " + PYTHON +
                   self.write("save.py", SYNC_A_PART))
        for how, code, said in (("append", 4, r"not traced: .*\(during recovery"),
                                ("dsync", 0, "succeeded in these")):
            with self.subTest(how):
                done, text = self.check("truncate -s 16K new; mv new db; sync",
                                        f"{recover} {how}", "--also",
                                        "recovery", "--file-system", "xfs")
                self.assertEqual(done.returncode, code, text)
                self.assertRegex(done.stdout, said)

    def test_mmap_writes_are_ordered_correctly_relative_to_syscalls(self):
        done, text = self.check(
            self.compiled(WRITE_AND_PROTECT),
            'test ! -s "$WRINGER_ACKS" || grep -q DATA db',
            setup="truncate -s 4096 db")
        self.assertEqual(done.returncode, 0, text)
        self.assertIn("not tested: a power loss between two writes", text)
        done, text = self.check(PYTHON + self.write("save.py", MAP_AND_RENAME),
                                "test ! -e db || grep -q DATA db")
        self.assertEqual(done.returncode, 1, text)
        self.assertNotIn("kill -9", done.stdout)

    def test_report_lists_persisted_operations_and_failures_left_after_the_fix(self):
        run = "echo 1 > new; mv new state; echo 1 >> $WRINGER_ACKS"
        empty = "test -s state || { echo empty; exit 1; }"
        for verify, said in (
                ('test ! -s "$WRINGER_ACKS" || ' + empty,
                 "kept: +rename of new to state"),
                (f"{empty}; {HAS_LAST}", r"but \d+ for another reason")):
            with self.subTest(said):
                done, text = self.check(run, verify, "--file-system", "xfs",
                                        setup="echo 0 > state")
                self.assertRegex(done.stdout, said, text)

    def test_full_disk_causes_a_short_write(self):
        run = PYTHON + self.write("save.py", SAVE_IN_ONE_WRITE)
        for how, code in (("once", 1), ("repeat", 0)):
            with self.subTest(how):
                done, text = self.check(
                    f"{run} {how}", "test $(wc -c < state) = 5000", "--also",
                    "full", setup="truncate -s 5000 state")
                self.assertEqual(done.returncode, code, text)

    def test_fd_of_a_removed_directory_does_not_affect_a_new_one_of_the_same_name(self):
        run = "exec 3< d; rmdir d; mkdir d; sync .; touch d/f; "
        for then, verify, code in (
                ("sync /dev/fd/3", 'test ! -s "$WRINGER_ACKS" || ls d/f', 1),
                ("chmod 1700 /dev/fd/3", "test ! -k d && test -e old", 0)):
            with self.subTest(then):
                done, text = self.check(run + then, verify, "--file-system",
                                        "xfs", setup="mkdir d old")
                self.assertEqual(done.returncode, code, text)

    def test_msync_is_tracked_without_root_after_the_mapped_path_is_unlinked(self):
        unshare = ["unshare", "-Ur"]  # gives up the rights of the real root
        if subprocess.run(unshare + ["true"], capture_output=True).returncode:
            unshare = []
        done = subprocess.run(
            unshare + [test_util.WRINGER, "crashcheck", "--setup",
                       "truncate -s 4096 old; ln old db", "--run",
                       PYTHON + self.write("save.py", MAP_AFTER_UNLINK),
                       "--verify", 'test ! -s "$WRINGER_ACKS" || grep DATA db',
                       "--for", "0"],
            cwd=self.path(""), capture_output=True, text=True, timeout=1200)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_modified_file_can_keep_its_old_mtime_after_a_crash(self):
        setup = "echo old > f; touch -d @1000 f"
        verify = 'test $(stat -c %Y f) != 1000 || test "$(cat f)" = old'
        # Before the sync, ext4 and XFS may write the bytes without the time.
        overwrite = "echo new 1<> f; sync f; chmod 444 f"
        for run, code, *words in (("echo new 1<> f; touch -d @1000 f; echo 1 >> f", 1),
                                  (overwrite, 1),
                                  (overwrite, 0, "--file-system", "btrfs"),
                                  ("truncate -s 1 f", 0)):
            with self.subTest(run):
                done, text = self.check(run, verify, *words, setup=setup)
                self.assertEqual(done.returncode, code, text)

    def test_invalid_options_are_rejected(self):
        for words in (("--run", "true"), ("--verify", "true"),
                      ("--run", "true", "--verify", "true", "--ops", "3"),
                      ("--run", "true", "--verify", "true", "--file-system",
                       "ext5")):
            with self.subTest(words):
                done = wringer("crashcheck", *words)
                self.assertEqual(done.returncode, 2, done.stderr)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
