"""Options, environment variables, stdout and stderr work as documented.

Usage: options_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import fcntl
import json
import os
import pathlib
import pty
import re
import resource
import shlex
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import termios
import time
import unittest
import urllib.request

import test_util
from test_util import MUTANT, InScratch, wringer

SMOKE = "scenarios/smoke/three_nodes.toml"
ASYNC = "scenarios/gallery/async-failover.toml"


class Streams(InScratch):
    """stdout has the complete result, or the exit code reports the failure."""

    def run_to(self, stdout, *args, **more):
        return subprocess.run([test_util.WRINGER, *args], stdout=stdout,
                              stderr=subprocess.PIPE, text=True,
                              cwd=test_util.SOURCE, env=test_util.environment(),
                              timeout=1200, check=False, **more)

    def test_failure_to_write_stdout_is_an_error(self):
        for args in (["run", self.tiny, "--json"], ["--help"],
                     ["scenario", "dump", self.tiny]):
            with open("/dev/full", "w", encoding="utf-8") as full:
                done = self.run_to(full, *args)
            self.assertEqual(done.returncode, 5, args)
            self.assertIn("cannot write to stdout: No space", done.stderr)

    def test_closed_stdout_pipe_prints_no_error(self):
        for restore in (True, False):  # killed by SIGPIPE, or told EPIPE
            read, write = os.pipe()
            os.close(read)
            done = self.run_to(write, "scenario", "dump", self.tiny,
                               restore_signals=restore)
            os.close(write)
            self.assertEqual(done.stderr, "")

    def test_output_file_can_be_stdout_and_does_not_clobber_other_files(self):
        mine = self.write("history.jsonl.tmp", "mine")
        done = wringer("run", self.tiny, "--history", self.path("history.jsonl"))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue(os.path.exists(mine))
        done = wringer("run", self.tiny, "--html", "/proc/self/fd/1")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("</html>", done.stdout)

    def test_json_mode_writes_only_json_to_stdout(self):
        done = wringer("run", self.tiny, "--json", "--log", "n2,replication")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(json.loads(done.stdout)["format"], "wringer-run-1")
        self.assertIn("node.role", done.stderr)

    def test_replay_and_scenario_commands_support_json_output(self):
        broken = self.write("broken.toml", "format = 1\nname = 3\n")
        for code, key, args in (
                (0, "digests", ["replay", "--twice", self.tiny]),
                (0, "files", ["scenario", "check", self.tiny]),
                (2, "files", ["scenario", "check", self.tiny, broken]),
                (0, "scenarios", ["scenario", "list", "scenarios/smoke"])):
            done = wringer(*args, "--json")
            self.assertEqual(done.returncode, code, args)
            self.assertTrue(json.loads(done.stdout)[key], args)
            self.assertEqual(done.stderr, "")
        files = json.loads(wringer("scenario", "check", broken,
                                   "--json").stdout)["files"]
        self.assertEqual(files[0]["diagnostics"][0]["line"], 2)

    def test_errors_are_printed_as_json_in_json_mode(self):
        broken = self.write("broken.toml", "format = 1\nname = 3\n")
        for args, message in (
                (["run", broken], "name"),
                (["run"], "run requires a scenario"),
                (["run", self.tiny, "--sed", "1"], 'unknown option "--sed"'),
                (["run", self.tiny, "--seed", "x"], "invalid seed"),
                (["scenario", "dump", self.tiny], "does not support --json"),
                (["compare", self.tiny, "--format", "csv"], "be combined"),
                (["score", "--mutant", "x"], 'unknown mutant "x"')):
            with self.subTest(args):
                done = wringer(*args, "--json")
                self.assertEqual(done.returncode, 2, done.stderr)
                document = json.loads(done.stdout)
                self.assertEqual(document["format"], "wringer-error-1")
                self.assertEqual(document["exit_code"], 2)
                self.assertIn(message, document["errors"][0]["message"])
                self.assertIn(message, done.stderr)
        place = json.loads(wringer("run", broken, "--json").stdout)["errors"]
        self.assertEqual((place[0]["file"], place[0]["line"]), (broken, 2))
        # After a warning only, the JSON document is that of the result.
        done = wringer("run", self.tiny, "--json", "--set",
                       "replication.raft.heartbeat=40ms")
        self.assertIn("these options have no effect", done.stderr)
        self.assertEqual(json.loads(done.stdout)["format"], "wringer-run-1")

    def test_output_adapts_to_the_terminal_width(self):
        def widest(columns):
            main, side = pty.openpty()
            fcntl.ioctl(side, termios.TIOCSWINSZ,
                        struct.pack("HHHH", 50, columns, 0, 0))
            child = subprocess.Popen(
                [test_util.WRINGER, "run", ASYNC], stdout=side,
                cwd=test_util.SOURCE, env=test_util.environment({"COLUMNS": "", "LC_ALL": "C"}))
            os.close(side)
            text = b""
            try:
                while part := os.read(main, 1 << 16):
                    text += part
            except OSError:  # the other side is closed
                pass
            os.close(main)
            self.assertEqual(child.wait(), 0)
            # The first line and the commands at the end are never wrapped.
            drawing = text.decode().partition("\n")[2].partition("Repeat")[0]
            return max(len(line) for line in drawing.splitlines())

        self.assertLessEqual(widest(80), 80)
        self.assertGreater(widest(90), 80)
        self.assertGreater(widest(300), 90)
        self.assertLessEqual(widest(300), 100)

    def test_expected_violation_is_not_printed_as_pass(self):
        for words in ["run", ASYNC, "--reruns", "0"], ["sweep", ASYNC, "--seeds", "2", "--out", self.path("out")]:
            done = wringer(*words)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertRegex(done.stdout, "(?m)^EXPECTED VIOLATION .*safety/lost-ack")
            self.assertNotIn("PASS", done.stdout)


class Help(unittest.TestCase):
    def commands(self):
        top = wringer("--help").stdout.partition("To get started:")[0]
        commands = re.findall(r"(?m)^  ([a-z]+) ", top)
        self.assertGreater(len(commands), 12)
        return commands

    @staticmethod
    def flags_in(text):
        """The long flags that a help text defines, including their aliases."""
        names = " ".join(re.findall(r"(?m)^ {2,10}(?:-\w, *)?(--[a-z-]+(?:, *--[a-z-]+)*)", text))
        return set(re.findall(r"--[a-z-]+", names))

    def test_there_are_at_most_104_distinct_flags(self):
        flags = self.flags_in(wringer("--help").stdout)
        for command in self.commands():
            flags |= self.flags_in(wringer(command, "--help").stdout)
        self.assertLessEqual({"--version", "--jobs", "--test-count"}, flags)
        self.assertLessEqual(len(flags), 104, sorted(flags))

    def test_each_command_lists_a_few_everyday_flags_first(self):
        for command in self.commands():
            with self.subTest(command):
                sections = wringer(command, "--help").stdout.split("\n\n")
                first = next(flags for flags in map(self.flags_in, sections) if flags)
                self.assertIn("--help", first)
                self.assertLessEqual(len(first), 12, first)

    def test_every_command_has_examples_with_its_own_options(self):
        for command in self.commands():
            with self.subTest(command):
                text = wringer(command, "--help").stdout
                options, _, examples = text.partition("Examples:\n")
                lines = examples.strip().splitlines()
                self.assertTrue(lines)
                for line in lines:
                    self.assertIn(f"wringer {command} ", line)
                    for option in re.findall(r" (-[a-z]|--[a-z-]+)\b", line):
                        self.assertIn(option, options)


    def test_help_completion_and_man_page_come_from_the_same_options(self):
        self.assertEqual(wringer("help", "run").stdout,
                         wringer("run", "--help").stdout)
        self.assertEqual(wringer("help").stdout, wringer("--help").stdout)
        self.assertIn("unknown command", wringer("help", "rum").stderr)
        script = wringer("help", "--format", "bash").stdout + """
            COMP_WORDS=(wringer run --se) COMP_CWORD=2; _wringer
            echo "${COMPREPLY[@]}"
            COMP_WORDS=(wringer deploy res) COMP_CWORD=2; _wringer
            echo "${COMPREPLY[@]}"
            COMP_WORDS=(wringer sw) COMP_CWORD=1; _wringer
            echo "${COMPREPLY[@]}" """
        done = subprocess.run(["bash", "-c", script], capture_output=True,
                              text=True, timeout=100, check=True)
        self.assertEqual(done.stdout, "--seed --set\nrestart rescue restore\nsweep\n")
        self.assertIn("-l seed ", wringer("help", "--format", "fish").stdout)
        page = wringer("help", "--format", "man").stdout
        for heading in (".SH NAME", ".SS sweep", r".B \-\-seed",
                        "wringer keep [OPTIONS]", ".SH EXIT STATUS"):
            self.assertIn(heading, page)


class Documents(unittest.TestCase):
    def test_documented_commands_use_existing_scenarios_and_settings(self):
        text = ""
        for page in ("README.md", "docs/reference/reports.md", "docs/how-to/sweeps.md",
                     "docs/reference/crashcheck.md", "docs/how-to/compare.md", "docs/concepts/swarm.md",
                     "docs/database/queries.md", "docs/database/clusters.md", "docs/database/backup.md",
                     "docs/database/transactions.md"):
            with open(os.path.join(test_util.SOURCE, page), encoding="utf-8") as file:
                text += file.read().replace("\\\n", " ")
        lines = re.findall(r"(?m)^(?:\$ )?(?:scripts/)?(wringer .*)$", text)
        for command in ("run", "replay", "crashcheck", "compare", "sweep"):
            lines += re.findall(r"(?m)^  (wringer .*)$",
                                wringer(command, "--help").stdout)
        checked = 0
        for line in lines:
            words = shlex.split(line, comments=True)
            paths = [w for w in words if re.match(r"scenarios/.*\.toml$", w)
                     and "FILE" not in w]
            if not paths:
                continue
            settings = [words[i + 1] for i, w in enumerate(words) if w == "--set"]
            with self.subTest(line):
                done = wringer("scenario", "check", paths[0],
                               *(w for s in settings for w in ("--set", s)))
                self.assertEqual(done.returncode, 0, done.stderr)
            checked += 1
        self.assertGreater(checked, 20)


class Progress(InScratch):
    def test_long_run_shows_progress_only_on_a_terminal(self):
        main, side = pty.openpty()
        long = ["run", self.tiny, "--seed", "1", "--set", "run.length=10h",
                "--set", 'run.limits.wall="2500ms"']
        with subprocess.Popen([test_util.WRINGER, *long], stdout=subprocess.PIPE,
                              stderr=side, cwd=test_util.SOURCE,
                              env=test_util.environment()) as child:
            child.stdout.read()
        os.close(side)
        shown = os.read(main, 1 << 16).decode()
        os.close(main)
        self.assertRegex(shown, r" s of 10 h simulated|s of 36,?000 s simul")
        # On a busy machine, a warning follows.
        self.assertRegex(shown, "\r\033\\[K(warning: the machine was busy.*)?\\s*$")
        # Nothing of that is in a file.
        self.assertNotIn("simulated", wringer(*long).stderr)

    def test_sweep_on_a_terminal_shows_its_progress_against_the_budget(self):
        main, side = pty.openpty()
        with subprocess.Popen([test_util.WRINGER, "sweep", self.tiny, "--for", "1h", "--jobs", "1", "--out", self.results],
                              stdout=subprocess.DEVNULL, stderr=side, env=test_util.environment()) as child:
            os.close(side)
            shown = b""
            while b"real time" not in shown:
                shown += os.read(main, 1 << 16)
            child.terminate()
        os.close(main)
        self.assertRegex(shown.decode(), r"\d:\d\d / (1:00|60):00 +[\d,]+ runs +\d+/s")


class LogComponents(InScratch):
    """Every part that --log offers writes trace lines."""

    def test_disk_and_storage_logging_produce_output_without_changing_the_digest(self):
        plain = json.loads(wringer("run", "scenarios/swarm/raft.toml", "--seed",
                                   "5", "--json").stdout)
        for part, words in (
                ("storage", ["storage.open", "storage.apply",
                             "storage.checkpoint"]),
                ("disk", ["disk.write", "disk.sync", "disk.power_loss",
                          "failed: UNAVAILABLE"])):
            done = wringer("run", "scenarios/swarm/raft.toml", "--seed", "5",
                           "--json", "--log", part)
            for word in words:
                self.assertIn(word, done.stderr)
            self.assertEqual(json.loads(done.stdout)["digest"],
                             plain["digest"])

    def test_every_log_component_produces_output(self):
        refusal = wringer("run", self.tiny, "--log", "nothing").stderr
        parts = refusal.partition("components are ")[2].strip().split(", ")
        self.assertIn("storage", parts)
        for part in parts:
            done = wringer("run", ASYNC, "--json", "--log", part)
            self.assertTrue(done.stderr, part)


class Options(InScratch):
    def test_option_does_not_consume_the_positional_scenario_argument(self):
        for args in (["run", "--set", "run.length=100ms", self.tiny],
                     ["run", "--log", "n2,replication", self.tiny],
                     ["run", "--log", "n2", "--log", "replication", self.tiny],
                     ["replay", "--twice", "--set", "run.length=100ms", self.tiny],
                     ["sweep", "--runs", "1", "--out", self.results, "--set",
                      "run.length=100ms", self.tiny],
                     ["scenario", "check", "--set", "run.length=1s",
                      self.tiny]):
            done = wringer(*args)
            self.assertEqual(done.returncode, 0, (args, done.stderr))

    def test_log_filter_for_an_unknown_node_is_rejected(self):
        done = wringer("run", self.tiny, "--log", "n9")
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("this scenario has n1 to n3, m1, c1 to c5", done.stderr)

    def test_command_line_option_overrides_the_environment_variable(self):
        elsewhere = self.path("elsewhere")
        run = ["run", self.tiny, "--seed", "1", *MUTANT]
        done = wringer(*run, "--out", self.results,
                       env={"WRINGER_OUT": elsewhere})
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertTrue(os.path.exists(self.latest()))
        self.assertFalse(os.path.exists(elsewhere))
        wringer(*run, env={"WRINGER_OUT": elsewhere})
        self.assertTrue(os.path.exists(elsewhere))

    def test_seed_environment_variable_is_validated_and_applied(self):
        done = wringer("run", self.tiny, env={"WRINGER_SEED": "zzz"})
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn('WRINGER_SEED: invalid seed "zzz"', done.stderr)
        done = wringer("run", self.tiny, env={"WRINGER_SEED": "0x1f"})
        self.assertIn("seed 0x1f", done.stdout)

    def test_help_shows_negative_flags_without_parser_syntax(self):
        for command, flag in (("run", "--no-keep"), ("shrink", "--no-probe")):
            done = wringer(command, "--help")
            self.assertIn(flag + " ", done.stdout)
            self.assertNotIn("{false}", done.stdout)

    def test_checking_a_jepsen_history_requires_the_model_option(self):
        done = wringer("check", self.tiny, "--format", "jepsen-log")
        self.assertEqual(done.returncode, 2)
        self.assertIn("add --model: cas-register", done.stderr)

    def test_unwritable_history_path_is_rejected_before_the_run(self):
        for place in (self.path("no/such/folder/h"), self.folder):
            done = wringer("run", self.tiny, "--history", place)
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertIn("--history", done.stderr)

    def test_verdict_is_printed_even_if_writing_the_history_fails(self):
        def no_room():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (4096, 4096))

        done = subprocess.run(
            [test_util.WRINGER, "run", self.tiny, "--history", self.path("h")],
            capture_output=True, text=True, cwd=test_util.SOURCE, check=False,
            env=test_util.environment(), preexec_fn=no_room)
        self.assertEqual(done.returncode, 5, done.stderr)
        self.assertIn("PASS", done.stdout)
        self.assertIn("cannot write", done.stderr)


class WallLimit(InScratch):
    """A run that reaches its real-time limit is inconclusive."""

    LONG = ["--set", "run.length=1000s", "--set", 'run.limits.wall="300ms"']

    def test_a_run_that_takes_too_long_is_inconclusive(self):
        for command in ("run", "replay"):
            done = wringer(command, self.tiny, "--seed", "1", *self.LONG)
            self.assertEqual(done.returncode, 4, done.stdout + done.stderr)
            self.assertIn("run.limits.wall", done.stdout)
            self.assertIn("INCONCLUSIVE", done.stdout)

    def test_time_blocked_on_stdout_does_not_count_toward_the_wall_clock_limit(self):
        with subprocess.Popen(
                [test_util.WRINGER, "run", self.tiny, "--log", "all", "--set",
                 'run.limits.wall="5s"'], stdout=subprocess.PIPE,
                cwd=test_util.SOURCE, env=test_util.environment()) as child:
            child.stdout.read(1)
            time.sleep(6)
            self.assertIn(b"PASS", child.stdout.read()[-2000:])
            self.assertEqual(child.wait(), 0)

    def test_timeout_before_an_expected_violation_is_inconclusive_not_a_failure(self):
        for scenario in (ASYNC, "scenarios/gallery/figure-8.toml"):
            done = wringer("run", scenario, "--set", 'run.limits.wall="1ms"')
            self.assertEqual(done.returncode, 4, done.stdout + done.stderr)


class Labs(unittest.TestCase):
    """What students need: topics, and designs that they have repaired."""

    def test_fixed_design_passes_with_no_expect(self):
        repaired = ["run", ASYNC, "--no-keep", "--set",
                    "replication.primary_backup.ack=sync"]
        self.assertEqual(wringer(*repaired).returncode, 1)
        done = wringer(*repaired, "--no-expect")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_replay_supports_no_expect(self):
        repaired = ["replay", ASYNC, "--seed", "7", "--set", "replication.primary_backup.ack=sync"]
        self.assertEqual(wringer(*repaired).returncode, 1)
        done = wringer(*repaired, "--no-expect")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_example_scenarios_can_be_listed_by_tag(self):
        every = wringer("scenario", "list", "scenarios/gallery").stdout
        self.assertIn("shards (", every)
        done = wringer("scenario", "list", "scenarios/gallery", "--tag",
                       "shards", "--json")
        found = json.loads(done.stdout)["scenarios"]
        self.assertGreater(len(found), 5)
        self.assertLess(len(found), every.count(".toml"))
        for entry in found:
            self.assertIn("shards", entry["tags"])
        done = wringer("scenario", "list", "scenarios/gallery", "--tag", "no")
        self.assertEqual(done.returncode, 2)
        self.assertIn("known: ", done.stderr)

    def test_run_rejects_a_directory_as_the_scenario(self):
        done = wringer("run", "scenarios/gallery")
        self.assertEqual(done.returncode, 2)
        self.assertIn("is a directory, not a scenario", done.stderr)

    def test_playground_executes_no_code_from_the_working_directory(self):
        with tempfile.TemporaryDirectory() as folder:
            place = pathlib.Path(folder)
            (place / "site").mkdir()
            (place / "site/index.html").write_text("page", encoding="utf-8")
            (place / "html.py").write_text("raise SystemExit(7)", encoding="utf-8")
            (place / "python3").write_text("#!/bin/sh\nexit 7", encoding="utf-8")
            (place / "python3").chmod(0o755)
            with socket.create_server(("127.0.0.1", 0)) as free:
                port = free.getsockname()[1]
            with subprocess.Popen(
                    [test_util.WRINGER, "playground", "site",
                     "--port", str(port)], cwd=folder,
                    env={**os.environ, "PATH": ".:" + os.environ["PATH"]},
                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
                page = None
                while page is None and server.poll() is None:
                    try:
                        with urllib.request.urlopen(f"http://127.0.0.1:{port}/") as answer:
                            page = answer.read()
                    except OSError:
                        time.sleep(0.1)
                server.kill()
        self.assertEqual(page, b"page")

    def test_playground_rejects_a_missing_directory(self):
        done = wringer("playground", "/no/such/directory")
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("directory not found: /no/such/directory", done.stderr)

    def test_missing_subcommand_or_unknown_engine_error_lists_the_choices(self):
        for args, says in ((["scenario"], "scenario requires a subcommand"),
                           (["scenario"], "one of: check, dump"),
                           (["crashcheck", "--engine", "foo"], "known: btree, lsm")):
            done = wringer(*args)
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertIn(says, done.stderr)

    def test_unknown_failure_name_error_says_how_to_list_saved_failures(self):
        with tempfile.TemporaryDirectory() as folder:
            done = wringer("replay", "nope", "--out", "saved", cwd=folder)
        self.assertEqual(done.returncode, 2)
        self.assertIn('"nope" is neither a file nor a saved failure', done.stderr)
        self.assertIn("ls saved/*/findings", done.stderr)
        self.assertNotIn("init", done.stderr)

    def test_missing_playground_build_error_says_how_to_build_it(self):
        with tempfile.TemporaryDirectory() as folder:
            binary = os.path.join(folder, "wringer")
            shutil.copy(test_util.WRINGER, binary)
            done = subprocess.run([binary, "playground"],
                                  capture_output=True, text=True, timeout=600,
                                  check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("scripts/wringer playground", done.stderr)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
