"""Faults that wait for a program, and the swarm that aims them at the sites that its probes discover.

    search_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import pathlib
import re
import sys
import tomllib
import unittest

import test_util

# Replaces `data` and then `sum`. A crash in between leaves files that do not match.
TWO_FILES = """
[ "$(cat data)" = "$(cat sum)" ] || echo WRINGER always false the files match >&2
echo WRINGER always true the files match >&2
trap 'echo stopping; touch stopped; exit 0' TERM
for i in $(seq 1000); do
  sleep 0.3
  [ {rewrite} = yes ] || continue
  echo $i > data.tmp; echo $i > sum.tmp; sync data.tmp sum.tmp
  mv data.tmp data
  echo WRINGER sometimes true half done >&2
  mv sum.tmp sum
  echo rewritten
done
"""
SCENARIO = f"""format = 1
system = "programs"
name = "two files"
run = {{ length = "2s", settle = "200ms" }}
%s
[[options]]
name = "rewrite"
values = ["yes", "no"]

[[guests]]
nodes = ["n1", "n2"]
setup = "echo 0 > data; echo 0 > sum"
run = '''{TWO_FILES}'''
%s
"""
TALKS = """format = 1
system = "programs"
name = "talks"
run = { length = "2s", settle = "200ms" }
[[files]]
name = "run.sh"
text = '''
if [ -e changed ]; then sync constant changed; fi
while sleep 0.3; do echo "process $$ begins a compaction"; echo x > changed; echo merged; echo "info $$"; echo "info $$ and more"; done
'''
[[guests]]
nodes = ["n1"]
setup = "touch constant"
run = "sh /files/run.sh"
"""
# A client that sends to two ports of a server.
CONNECTIONS = """format = 1
system = "programs"
name = "connections"
run = { length = "1s", settle = "200ms" }
[[files]]
name = "server.py"
text = '''
import _socket, os
listener = _socket.socket()
listener.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
listener.bind(("", 50051)), listener.listen()
while True:
    connection = listener._accept()[0]
    try: os.write(connection, b"hello")
    except OSError: pass
    os.close(connection)
'''
[[guests]]
nodes = ["db"]
run = "exec python3 -S /files/server.py"
ready = { port = 50051 }
[[guests]]
nodes = ["api"]
run = "while sleep 0.2; do bash -c 'echo hello > /dev/tcp/db/50051'; echo WRINGER always true it runs; done"
"""
# With written random faults, a generated run needs no probes.
NO_PROBES = ("--set", "faults.random.clock-step.weight=1")
# The probes have the seeds before these.
LATER = range(9, 33)
BETWEEN = 'when = { call = "rename", file = "sum.*" }'


class Scenarios(test_util.InScratch):
    def scenario(self, faults="", more=""):
        timeline = f"faults.timeline = [{faults}]" if faults else ""
        return self.write("files.toml", SCENARIO % (timeline, more))

    def call(self, code, *words):
        done = test_util.wringer(*words)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return " ".join((done.stdout + done.stderr).split())

    def run_with(self, code, faults, *words, more=""):
        return self.call(code, "run", self.scenario(faults, more), "--seed", "1", "--no-keep", "--reruns", "0",
                         "-v", *words)

    def drawn(self, scenario, seed, *words):
        done = test_util.wringer("fuzz", scenario, "--dump", "--seed", str(seed), *words,
                                 env={"WRINGER_CACHE": self.path("cache")})
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def faults(self, scenario, seeds, *words):
        return [fault for seed in seeds for fault in tomllib.loads(self.drawn(scenario, seed, *words))["faults"].get("timeline", [])]


class Triggers(Scenarios):
    def test_syscall_triggered_crash_happens_before_the_syscall_executes(self):
        output = self.run_with(1, f'{{ {BETWEEN}, do = "crash", node = "same", for = "10ms" }}')
        self.assertIn("the next syscall was renameat2 sum.tmp", output)
        self.assertIn('FAIL safety/always: The cluster violated its invariant "the files match"', output)
        self.run_with(0, '{ when = { call = "renameat2", file = "data.*" }, do = "crash", node = "same", for = "10ms" }')

    def test_triggering_thread_is_blocked_until_the_delayed_fault_fires(self):
        late = 'when = { call = "renameat2", file = "sum.*", after = "100ms" }'
        self.run_with(1, f'{{ {late}, do = "crash", node = "same", for = "10ms" }}')

    def test_stall_blocks_the_thread_only_for_its_duration(self):
        stall = f'{{ id = "s", {BETWEEN}, do = "stall", node = "same", for = "100ms" }}'
        crash = '{ when = { fault = "s", after = "%s" }, do = "crash", node = "same", for = "10ms" }'
        self.run_with(1, f"{stall}, {crash % '90ms'}")
        self.run_with(0, f"{stall}, {crash % '150ms'}")

    def test_overlapping_triggers_each_count_every_matching_syscall(self):
        stalls = ", ".join(f'{{ id = "s{count}", when = {{ call = "rename", file = "sum.*", node = "n1", count = {count} }}, '
                           'do = "stall", node = "same", for = "1ms" }' for count in (1, 2))
        self.assertRegex(self.run_with(4, stalls), r"s1 stall n1 .* renameat2 sum.tmp s2 stall n1 0\.3\d+ s .* renameat sum.tmp")

    def test_log_triggered_stall_blocks_the_thread_that_printed_the_line(self):
        stall = '{ id = "s", when = { log = "half done" }, do = "stall", node = "same", for = "100ms" }'
        crash = '{ when = { fault = "s", after = "%s" }, do = "crash", node = "same", for = "10ms" }'
        self.run_with(1, f"{stall}, {crash % '90ms'}")
        self.run_with(0, f"{stall}, {crash % '150ms'}")

    def test_io_error_fails_the_syscall_that_triggers_it(self):
        error = '{ when = { call = "%s", file = "%s" }, do = "io-error", node = "same", on = ["%s"], path = "%s", for = "1ms" }'
        self.assertIn("1 syscall failed; the next syscall was renameat2 sum.tmp",
                      self.run_with(4, error % ("rename", "sum.tmp", "names", "sum.tmp")))
        crash = '{ at = "1s", do = "crash", node = "n1", for = "10ms" }, '
        late_read = (error % ("read", "sum", "read", "sum")).replace(" }, do", ', from = "1s" }, do').replace("1ms", "100ms")
        self.assertIn("cat: sum: Input/output error", self.run_with(1, crash + late_read, "--log", "node"))

    def test_server_that_exits_on_a_disk_error_during_first_start_is_restarted(self):
        error = '{ when = { call = "fsync" }, do = "io-error", node = "n1", on = ["sync"], for = "1ms" }'
        text = (f'system = "programs"\nname = "exits"\nrun.length = "1s"\nfaults.timeline = [{error}]\n'
                '[[guests]]\nnodes = ["n1"]\nready = { log = "ready" }\n'
                'run = "echo x > f; sync f || exit 1; echo ready; sleep 0.1; echo WRINGER always true up; exec sleep 999"')
        self.assertIn("exited with code 1", self.call(0, "run", self.write("exits.toml", text), "--seed", "1", "--no-keep"))

    def test_faults_can_be_triggered_by_markers_and_log_lines(self):
        self.run_with(1, '{ when = { mark = "half done" }, do = "crash", node = "same", for = "10ms" }')
        output = self.run_with(0, '{ when = { log = "rewritten", node = "n2" }, do = "crash", node = "same", for = "10ms" }')
        self.assertIn("crash n2", output)

    def test_shutdown_fault_lets_the_program_handle_the_signal_but_crash_does_not(self):
        check = '[[commands]]\nname = "it saw the signal"\nat = "end"\nnode = "n1"\nrun = "test -e stopped"'
        self.run_with(0, '{ at = "100ms", do = "shutdown", node = "n1", for = "500ms" }', more=check)
        self.run_with(1, '{ at = "100ms", do = "crash", node = "n1", for = "500ms" }', more=check)

    def test_io_error_affects_only_files_that_match_its_path(self):
        error = '{ at = "1ms", do = "io-error", node = "n1", on = ["sync"], path = "%s", for = "1s" }'
        self.assertIn("error syncing 'sum.tmp'", self.run_with(4, error % "sum.*", "--log", "node"))
        self.assertNotIn("error syncing", self.run_with(4, error % "other*", "--log", "node"))

    def test_invalid_triggers_are_rejected_with_a_hint(self):
        for fault, words in [
            ('{ at = "1s", do = "crash", node = "same" }', "requires a `when` trigger"),
            ('{ at = "1s", do = "stall", node = "n1" }', "a stall applies only to the thread"),
            ('{ when = { call = "getpid" }, do = "crash", node = "n1" }', "use one of read, readv"),
            ('{ when = { log = "x" }, do = "crash", node = "n1", service_clock = true }', "`service_clock` needs a time"),
            ('{ when = { log = "" }, do = "crash", node = "n1" }', "specify part of the log message"),
            ('{ when = { log = "x", file = "y" }, do = "crash", node = "n1" }', "`file` needs `call`"),
            ('{ when = { call = "write", file = "/data/wal" }, do = "crash", node = "n1" }', 'write "wal"'),
        ]:
            with self.subTest(fault):
                self.assertIn(words, self.run_with(2, fault))
        self.assertIn('unknown fault "fire"', self.run_with(2, "", more='exclude_faults = ["fire"]'))


class Swarm(Scenarios):
    def records(self, code, scenario, *words):
        done = test_util.wringer("fuzz", scenario, "--out", self.results, "--jsonl", *words)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        records = [json.loads(line) for line in done.stdout.splitlines() if '"wringer-record-2"' in line]
        return sorted(records, key=lambda record: int(record["seed"], 16))

    def test_fuzzer_finds_a_narrow_crash_window_with_any_number_of_workers(self):
        scenario = self.scenario()
        records = self.records(1, scenario, "--seeds", "1..32", "-j", "2")
        self.assertTrue(any(record["verdict"] == "failed" and record.get("sites") for record in records))
        alone = self.records(1, scenario, "--seeds", "1..32", "-j", "1")
        self.assertEqual([record["digest"] for record in alone], [record["digest"] for record in records])

    def summary(self, scenario, seeds):
        return self.fuzz_json(scenario, "--seeds", seeds, "--reruns", "0", env={"WRINGER_CACHE": self.path("cache")})[1]

    def case(self, name, violation="safety/always"):
        """Returns the sites of a sweep that has found the bug of this scenario."""
        for seeds in "1..40", "41..120", "121..400":
            summary = self.summary(str(pathlib.Path(test_util.SOURCE, "tests/testdata/search", name + ".toml")), seeds)
            if violation in [bucket["violation"] for bucket in summary["buckets"]]:
                return summary["sites"]
        self.fail(f"400 seeds did not show {violation}")

    def test_command_runs_even_if_its_interval_is_longer_than_the_workload(self):
        self.case("rare-command")

    def test_random_file_names_collapse_into_one_injection_site_per_syscall(self):
        self.assertEqual({site.split()[1] for site, faults in self.case("random-file-names").items()
                          if " tmp-" in site and (faults or "*" in site)}, {"tmp-*"})

    def test_injection_sites_are_discovered_in_code_that_runs_only_after_a_fault(self):
        self.assertTrue([site for site in self.case("catch-up", "liveness/halt") if re.fullmatch(r"rename\w* state.new", site)])

    def test_site_discovery_seeds_run_before_the_requested_seed_range(self):
        done = test_util.wringer("fuzz", self.write("talks.toml", TALKS), "--seeds", "100..101", "-j", "1", "--jsonl", "--out", self.results)
        seeds = [int(json.loads(line)["seed"], 16) for line in done.stdout.splitlines()]
        self.assertEqual(seeds, [*range(1, 9), 100, 101])

    def test_site_discovery_cache_is_transparent_and_invalidated_by_program_changes(self):
        pathlib.Path(self.path("program")).mkdir()
        self.write("program/run.sh", "while sleep 0.2; do echo x > first; done")
        scenario = self.write("s.toml", f'system = "programs"\nname = "s"\nrun.length = "1s"\n[[guests]]\nnodes = ["n1"]\n'
                              f'folders = ["{self.folder}/program"]\nrun = "sh {self.folder}/program/run.sh"')
        def entries():
            return {entry: entry.stat().st_mtime_ns for entry in pathlib.Path(self.path("cache"), "probes").iterdir()}
        cold, written = self.drawn(scenario, 9), entries()
        self.assertEqual(len(written), 8)
        self.assertEqual((self.drawn(scenario, 9), entries()), (cold, written))
        self.assertIn('"first"', cold)
        self.write("program/run.sh", "while sleep 0.2; do echo x > second; done")
        changed = self.drawn(scenario, 9)
        self.assertIn('"second"', changed)
        self.assertNotIn('"first"', changed)

    def test_socket_injection_sites_are_identified_by_service_and_port(self):
        scenario = self.write("connections.toml", CONNECTIONS)
        self.assertLessEqual({"db: write socket on 50051", "api: write socket to 50051"}, set(self.summary(scenario, "1..8")["sites"]))
        watched = {(when["node"], when["file"]) for fault in self.faults(scenario, LATER, "--feature", "narrow")
                   if (when := fault.get("when", {})).get("file", "").endswith("50051")}
        self.assertEqual(watched, {("db", "socket on 50051"), ("api", "socket to 50051")})

    def test_log_messages_become_injection_sites_but_common_prefixes_do_not(self):
        messages = {fault.get("when", {}).get("log") for fault in self.faults(self.write("talks.toml", TALKS), LATER)}
        self.assertLessEqual({"begins a compaction", "merged"}, messages)
        self.assertNotIn("info", messages)

    def test_fuzzer_targets_reads_during_recovery_and_reports_site_coverage(self):
        scenario = self.scenario()
        # The program reads its files only when it starts.
        self.assertIn("read", {fault.get("when", {}).get("call") for fault in self.faults(scenario, range(9, 49))})
        done = test_util.wringer("fuzz", scenario, "--out", self.results, "--seeds", "1..2", "-v")
        self.assertRegex(done.stdout, r" 0 of \d+ fault injection sites covered; not covered: (?!log )")

    def test_overriding_the_disk_device_does_not_change_generated_faults(self):
        for seed in range(1, 5):
            usual, changed = (tomllib.loads(self.drawn(self.scenario(), seed, *words))["faults"] for words in
                              ([], ["--set", "disk.device=hdd-7200"]))
            self.assertEqual(changed, usual)

    def test_non_default_file_system_semantics_are_generated_only_with_beyond_flag(self):
        def disks(*words):
            drawn = (tomllib.loads(self.drawn(self.scenario(), seed, *NO_PROBES, *words))["disk"] for seed in range(8, 200, 8))
            return {(disk["file_system"], disk["after_fsync_error"]) for disk in drawn}
        self.assertEqual(disks(), {("ext4-ordered", "clean-but-lost"), ("xfs-like", "clean-but-lost"), ("btrfs", "reverts")})
        self.assertIn(("posix-strict", "clean-but-lost"), disks("--beyond"))
        self.assertEqual(disks("--set", "disk.file_system=btrfs"), {("btrfs", "clean-but-lost")})

    def test_read_errors_are_not_injected_during_the_first_start(self):
        scenario = self.write("reads.toml", 'system = "programs"\nname = "reads"\nrun.length = "1s"\n[[guests]]\n'
                              'nodes = ["n1"]\nready = { log = "ready" }\n'
                              'run = "echo x > f; cat f; echo ready; exec sleep 999"')
        faults = self.faults(scenario, range(5, 49))
        reads = [fault["when"] for fault in faults if fault.get("when", {}).get("call") == "read"]
        self.assertTrue(reads and all("from" in when for when in reads), reads)

    def test_excluded_power_loss_is_replaced_by_a_crash(self):
        spared = self.scenario(more='exclude_faults = ["power-loss", "io-error"]')
        for scenario, words in [(spared, []), (self.write("any.toml", SCENARIO % ("", "")),
                                               ["--set", 'fuzz.exclude=["power-loss"]'])]:
            kinds = [fault["do"] for fault in tomllib.loads(self.drawn(scenario, 2, *words))["faults"]["timeline"]]
            self.assertIn("crash", kinds)
            self.assertNotIn("power-loss", kinds)

    def test_fuzzer_varies_program_options_unless_they_are_set_explicitly(self):
        def values(seeds, *words):
            return {tomllib.loads(self.drawn(self.scenario(), seed, *NO_PROBES, *words))["options"][0]["value"] for seed in seeds}
        for seeds in (1, 2), (3, 4), (5, 6), LATER:
            self.assertEqual(values(seeds), {"yes", "no"})
        self.assertEqual(values(LATER, "--set", "options.rewrite.value=no"), {"no"})

    def test_command_interval_is_shortened_only_if_fuzz_vary_allows_it(self):
        command = RandomCommands.COMMAND.replace("200ms", "9s") % "true"
        for more, every in (command, "9s"), (command + '\n[fuzz]\nvary = ["commands"]', "1s"):
            drawn = self.drawn(self.scenario(more=more), 1, "--set", "run.length=3s")
            self.assertEqual(tomllib.loads(drawn)["commands"][0]["every"], every)

    def with_clients(self, *words):
        scenario = self.scenario(more=RandomCommands.COMMAND % "true" + '\n[client]\nprotocol = "redis"\nport = 1\n'
                                 '[workload]\nclients = 3\npace = "closed 10ms"\n[fuzz]\nvary = ["workload", "commands"]')
        return [tomllib.loads(self.drawn(scenario, seed, *NO_PROBES, *words)) for seed in range(8, 328, 8)]

    def test_some_seeds_disable_a_command_unless_it_is_the_only_workload(self):
        def copies(drawn):
            return {scenario["commands"][0]["copies"] for scenario in drawn}
        self.assertEqual(copies(self.with_clients()), {0, 1})
        self.assertEqual(copies(self.with_clients("--set", "commands.tidy.copies=1")), {1})
        load = self.scenario(more=RandomCommands.COMMAND % "true" + '\n[fuzz]\nvary = ["commands"]')
        self.assertEqual(copies(tomllib.loads(self.drawn(load, seed, *NO_PROBES)) for seed in range(8, 328, 8)), {1})

    def test_fuzzer_varies_client_count_and_rate_unless_either_is_set_explicitly(self):
        def loads(*words):
            drawn = self.with_clients("--set", "workload.pinned_clients=0", *words)
            return {(scenario["workload"]["clients"], scenario["workload"]["pace"]) for scenario in drawn}
        self.assertEqual(loads(), {(3, "closed 10ms"), (24, "closed 0s..160ms")})
        self.assertEqual(loads("--set", "workload.clients=4"), {(4, "closed 10ms")})
        self.assertEqual(loads("--set", "workload.pace=closed 7ms"), {(3, "closed 7ms")})

    def test_overriding_the_value_size_does_not_change_other_workload_settings(self):
        usual, fixed = ([scenario["workload"] | {"max_value_size": 0} for scenario in self.with_clients(*words)]
                        for words in ([], ["--set", "workload.max_value_size=10B"]))
        self.assertEqual(fixed, usual)

    def test_nodes_that_exclude_all_faults_are_never_targeted(self):
        spared = '[[guests]]\nnodes = ["n3"]\nrun = "exec sleep 999"\nexclude_faults = ["*"]'
        scenario = self.scenario(more=spared)
        for seed in range(1, 25):
            for fault in tomllib.loads(self.drawn(scenario, seed)).get("faults", {}).get("timeline", []):
                fault.pop("files", None)  # "any" file, not any node
                self.assertNotRegex(json.dumps(fault), '"(n3|all|any|minority)"', seed)


class RandomCommands(Scenarios):
    COMMAND = '[[commands]]\nname = "tidy"\nat = "random"\nevery = "200ms"\nnode = "any"\nrun = "%s"'

    def test_random_commands_repeat_and_may_fail_without_failing_the_run(self):
        output = self.run_with(0, "", more=self.COMMAND % "test {node} = n1")
        self.assertRegex(output, r"tidy succeeded in \d+ of \d+ attempts")

    def test_only_random_commands_can_be_disabled_with_zero_copies(self):
        disabled = self.COMMAND % "echo WRINGER always false it ran >&2" + "\ncopies = 0"
        self.run_with(0, "", more=disabled)
        timed = disabled.replace('"random"\nevery = "200ms"', '"1s"')
        self.assertIn('copies = 0 requires at = "random"', self.run_with(2, "", more=timed))

    def test_sweep_is_inconclusive_if_a_random_command_never_succeeds(self):
        done = test_util.wringer("sweep", self.scenario(more=self.COMMAND % "typo"), "--seeds", "1..2", "--out", self.results)
        self.assertIn('INCONCLUSIVE   never true in 2 runs: "tidy" succeeds', done.stdout)
        self.assertNotEqual(done.returncode, 0, done.stdout)


# The setup makes many syscalls, and stores a random number, which `run` reports.
SETUP = """format = 1
system = "programs"
name = "setup"
run = {{ length = "100ms", settle = "100ms" }}
faults.timeline = [{{ at = "20ms", do = "{fault}", node = "n1", for = "10ms" }}]
[[guests]]
nodes = ["n1", "n2"]
setup = "dd if=/dev/zero of=/dev/null bs=1 count={calls}; od -An -N8 -tx8 /dev/urandom > id; echo {{node}} > name; {more}"
run = '''[ $(cat name) = {{node}} ] && ok=true || ok=false
echo "WRINGER always $ok the disk is complete" >&2; echo "my id is" $(cat id); sleep 1000'''
"""


class SetupCache(Scenarios):
    def file(self, calls=4000, more="", fault="power-loss"):
        return self.write("setup.toml", SETUP.format(calls=calls, more=more, fault=fault))

    def ids(self, scenario):
        return {re.search(r"n1 .{0,30}my id is (\w+)", self.call(0, "run", scenario, "--seed", seed, "--log", "node"))[1]
                for seed in ("1", "2")}

    def test_only_an_expensive_setup_without_network_use_is_shared_across_seeds(self):
        self.assertEqual(len(self.ids(self.file())), 1)
        self.assertEqual(len(self.ids(self.file(calls=3))), 2)
        self.assertEqual(len(self.ids(self.file(more="bash -c 'echo > /dev/udp/n2/9'"))), 2)

    def test_digest_is_the_same_with_and_without_a_cached_setup(self):
        scenario = self.file()
        records = test_util.wringer("sweep", scenario, "--seeds", "1..3", "-j", "1", "--jsonl", "--out", self.results).stdout
        alone = test_util.wringer("run", scenario, "--seed", "3", "--json").stdout
        self.assertEqual(int(json.loads(records.splitlines()[2])["digest"], 16), int(json.loads(alone)["digest"], 16))

    def test_a_wiped_node_is_set_up_again(self):
        self.assertIn("held the disk is complete", self.call(0, "run", self.file(fault="wipe"), "--seed", "1"))

    def test_a_failing_setup_is_reported(self):
        self.assertIn("`setup` exited with code 3", self.call(1, "run", self.file(more="exit 3"), "--no-keep"))


class Gallery(Scenarios):
    def test_benchmark_scenarios_are_valid_and_have_no_scripted_faults(self):
        paths = sorted(pathlib.Path(test_util.SOURCE, "scenarios/programs/search").glob("*.toml"))
        self.assertGreater(len(paths), 5)
        for path in paths:
            self.call(0, "scenario", "dump", str(path))
            self.assertNotIn("faults", tomllib.loads(path.read_text(encoding="utf-8")), path)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
