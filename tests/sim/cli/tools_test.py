"""wringer doctor, passwords in scenarios, and the debugger.

Usage: tools_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import os
import re
import subprocess
import sys
import unittest

import test_util
from test_util import TINY, InScratch, wringer

ONCE = '[regression]\nviolation = "safety/lost-ack"\n'


class Doctor(InScratch):
    def test_all_self_checks_pass_on_this_build(self):
        done = wringer("doctor", "--json")
        doc = json.loads(done.stdout)
        sick = [c for c in doc["checks"] if c["health"] == "bad"]
        self.assertEqual(sick, [])
        self.assertEqual(done.returncode, 0, done.stderr)
        good = {c["name"] for c in doc["checks"] if c["health"] == "good"}
        for name in ("repeat", "digests", "canary", "workers", "programs as nodes", "fault crash",
                     "fault partition", "fault bit-rot", "fault membership"):
            self.assertIn(name, good)
        self.assertEqual(
            sum(c["name"].startswith("fault ") for c in doc["checks"]), 28)

    def test_golden_digests_are_checked_outside_a_source_checkout(self):
        done = wringer("doctor", cwd=self.folder)
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn("3 match the stored digests", done.stdout)


class Passwords(InScratch):
    REAL = ('[cluster]\nconfig_service = "none"\n[replication]\nmodel = "raft"\n'
            '[deployment]\nfolder = "/nosuch"\n')
    SECRETS = 'password = "SESAME"\nusers = "ann:read:SESAME"\n'

    def test_dumped_and_saved_scenarios_contain_no_passwords(self):
        real = self.write("real.toml", TINY + self.REAL + self.SECRETS + ONCE)
        for command in (["scenario", "dump"], ["fuzz", "--dump", "--seed", "1"]):
            done = wringer(*command, real)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertNotIn("SESAME", done.stdout)
        done = self.sweep(real, "--seeds", "1..2", *test_util.MUTANT)
        self.assertEqual(done.returncode, 1, done.stderr)
        done = self.sweep(real, "--seeds", "1..2", "--set", "deployment.password=SESAME")
        self.assertEqual(done.returncode, 2, done.stderr)
        done = wringer("keep", real, "--seed", "1", "--set", "expect.latency.p99=1us", "-o", self.latest("kept.toml"))
        self.assertEqual(done.returncode, 0, done.stderr)
        found = subprocess.run(["grep", "-rl", "SESAME", self.results],
                               capture_output=True, text=True, check=False)
        self.assertEqual(found.stdout, "")

    def test_error_messages_contain_no_passwords(self):
        for line in ('users = "ann:read:SESAME', "password = SESAME"):
            real = self.write("real.toml", TINY + self.REAL + line + "\n")
            for verb in ("check", "fmt"):
                done = wringer("scenario", verb, real)
                self.assertEqual(done.returncode, 2)
                self.assertNotIn("SESAME", done.stderr)
        done = wringer("deploy", "backup", self.write("real.toml", TINY + self.REAL),
                       "--binary", "/bin/true", "--set", "deployment.password=SESAME")
        self.assertIn("--set deployment.password=<HIDDEN> ", done.stderr)

    def test_fmt_preserves_passwords_and_private_file_permissions(self):
        real = self.write("real.toml", TINY + self.REAL + self.SECRETS)
        os.chmod(real, 0o600)
        self.assertIn("formatted", wringer("scenario", "fmt", real).stdout)
        self.assertEqual(os.stat(real).st_mode & 0o777, 0o600)
        with open(real, encoding="utf-8") as file:
            self.assertEqual(file.read().count("SESAME"), 2)


@test_util.needs("gdb", "gdb")
class Debugger(InScratch):
    def test_gdb_commands_list_the_fibers_of_a_node_and_the_checkpoints(self):
        done = subprocess.run(
            [test_util.WRINGER, "replay", self.tiny, "--seed", "1", "--gdb", "--stop-at", "100"],
            input="wr fibers n2\nwr next 10\nwr places\n", capture_output=True,
            text=True, timeout=600, check=False)
        if "stopped: event" not in done.stdout:
            self.skipTest("gdb cannot run the program here")
        self.assertEqual(set(re.findall(r"#\d+  (n\d)  ", done.stdout)), {"n2"})
        self.assertIn("#110  checkpoint", done.stdout)

    def test_gdb_continue_runs_to_the_final_verdict(self):
        done = subprocess.run(
            [test_util.WRINGER, "replay", self.tiny, "--seed", "1", "--gdb", "--stop-at", "100"],
            input="help wr\ncontinue\n", capture_output=True, text=True, timeout=600,
            cwd=self.folder, check=False)
        if "stopped: event" not in done.stdout:
            self.skipTest("gdb cannot run the program here")
        self.assertIn("wr goto EVENT", done.stdout)
        self.assertIn("PASS", done.stdout)

    def test_stop_at_time_is_relative_to_the_end_of_the_preload_phase(self):
        done = subprocess.run(
            [test_util.WRINGER, "replay", self.tiny, "--seed", "1", "--gdb", "--stop-at", "1ns",
             "--set", "workload.preload=true"],
            input="", capture_output=True, text=True, timeout=600, check=False)
        stopped = re.search(r"stopped: event #(\d+)", done.stdout)
        if not stopped:
            self.skipTest("gdb cannot run the program here")
        self.assertGreater(int(stopped.group(1)), 100)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv, shrinks=True), verbosity=1)
