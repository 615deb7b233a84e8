"""Named hosts, restart policies, health checks, test drivers and Antithesis assertions of `system = "programs"`.

    services_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import os
import pathlib
import sys
import tomllib
import unittest

import test_util

HEAD = """format = 1
system = "programs"
name = "services"
seed = 1
run = { length = "1s", settle = "1s" }
"""
IDLE = "exec sleep 999"
NO_ORPHAN = "! grep -qszx '7[7]' /proc/*/cmdline"


def table(kind, **keys):
    def text(value):
        if isinstance(value, dict):
            return "{ " + ", ".join(f"{key} = {text(one)}" for key, one in value.items()) + " }"
        return "[" + ", ".join(map(text, value)) + "]" if isinstance(value, list) else json.dumps(value)
    return kind + "\n" + "".join(f"{key} = {text(value)}\n" for key, value in keys.items())


def guests(*nodes, **keys):
    if "image" in keys and "/data" in keys.get("run", ""):
        keys.setdefault("volumes", ["/data"])
    return table("[[guests]]", nodes=list(nodes), **keys)


def command(run, at="end", node="test", name="check", **keys):
    return table("[[commands]]", name=name, at=at, node=node, run=run, **keys)


def faults(*timeline):
    return table("[faults]", timeline=list(timeline))


def file(name, text):
    return table("[[files]]", name=name, text=text)


STACK = guests("db", run=IDLE) + guests("test")
# A run without any check is inconclusive.
CHECK = command("true", node="any", name="end")


class WithScenarios(test_util.InScratch):
    def call(self, code, *words, cwd=None):
        done = test_util.wringer(*words, cwd=cwd or self.folder, env={"WRINGER_CACHE": self.path("cache")})
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return " ".join((done.stdout + done.stderr).split())

    def run_text(self, code, text, *more, keep=False):
        return self.call(code, "run", self.write("s.toml", HEAD + text), "--reruns", "0",
                         *(("--out", self.results) if keep else ("--no-keep",)), *more)

    def case(self, name):
        return os.path.join(test_util.SOURCE, "tests/testdata/cases/services", name + ".toml")


class NamedHosts(WithScenarios):
    def test_nodes_resolve_each_other_by_name_and_alias(self):
        self.call(0, "run", self.case("named-hosts"), "--seed", "1")
        self.run_text(0, guests("db", aliases=["postgres", "my_db"], run=IDLE) + guests("n1", "test") + command(
            'test "$(getent hosts postgres | tr -s " ")" = "10.0.0.2 db postgres my_db" && test {node}$(hostname) = testtest'))

    def test_faults_reports_and_replay_files_use_custom_node_names(self):
        page = self.path("page.html")
        said = self.run_text(1, guests("cache", "mail", run="test -e started && echo WRINGER always false once; >started; sync; " + IDLE) +
                             faults({"at": "100ms", "do": "crash", "node": "mail", "for": "100ms"}),
                             "--log", "mail", "--html", page, keep=True)
        self.assertIn("mail crash", said)
        self.assertNotRegex(said, r"\bn[12]\b")
        self.assertNotIn("NOT DETERMINISTIC", said)
        finding, = pathlib.Path(self.latest("findings")).iterdir()
        self.assertIn('node = "mail"', (finding / "capsule.toml").read_text())
        self.assertTrue((finding / "nodes/cache.log").exists())
        self.assertIn("matches its capsule", self.call(1, "replay", str(finding), "-v"))

    def test_sweep_does_not_mix_up_the_node_names_of_two_scenarios(self):
        paths = [self.write(f"{name}.toml", HEAD.replace("services", name) + guests(name, run=IDLE) + command("false", node=name))
                 for name in ("left", "right")]
        self.call(1, "sweep", *paths, "--seeds", "1..2", "-j", "1", "--out", self.results)
        for capsule in pathlib.Path(self.latest("findings")).glob("*/capsule.toml"):
            self.assertIn("matches its capsule", self.call(1, "replay", str(capsule), "-v"))

    def test_partitions_and_clients_accept_custom_node_names(self):
        server = "ln -s /usr/bin/redis-check-rdb redis-server; exec ./redis-server --protected-mode no --save ''"
        text = (guests("cache", run=server, ready={"port": 6379}) + guests("other", run=IDLE) +
                table("[client]", protocol="redis", port=6379, nodes=["cache"]) +
                table("[workload]", clients=1, pace="closed 50ms") +
                faults({"at": "200ms", "do": "partition", "sides": [["cache"], ["c1"]], "for": "200ms"}))
        history = self.path("history.jsonl")
        said = self.run_text(0, text, "-v", "--history", history)
        self.assertIn("cache | c1", said)
        self.assertIn("✓ linearizable", said)
        self.assertIn('"cache"', pathlib.Path(history).read_text())
        self.call(0, "check", history)

    def test_reserved_duplicate_and_unknown_node_names_are_rejected(self):
        for text, message in ((guests("leader", run=IDLE), '"leader" is reserved as a fault target'),
                              (guests("c1", run=IDLE), '"c1" is reserved'),
                              (guests("db", "db", run=IDLE), "duplicate node name"),
                              (guests("db", "n3", run=IDLE), "must be consecutive"),
                              (STACK + faults({"at": "0s", "do": "crash", "node": "bd"}), "a node (db, test)"),
                              (STACK + faults({"at": "0s", "do": "crash", "node": "n1"}), 'unknown target "n1"')):
            with self.subTest(message):
                self.assertIn(message, self.run_text(2, text))


class Restarts(WithScenarios):
    # The first start leaves a child behind, and exits with the given code.
    ONCE = "test -e /tmp/ran && exec sleep 999; >/tmp/ran; sleep 77 & sleep 0.3; exit {}"

    def test_restart_policy_and_exit_code_determine_whether_a_program_restarts(self):
        orphan = command(NO_ORPHAN, node="api")
        for policy, code, verdict in (("no", 3, 1), ("on-failure", 3, 0), ("on-failure", 0, 1), ("always", 0, 0)):
            with self.subTest(policy=policy, code=code):
                said = self.run_text(verdict, guests("api", run=self.ONCE.format(code), restart=policy) + orphan)
                self.assertIn("api halted" if verdict else "the program on api exited 1 time", said)

    def test_crash_loop_fails_the_run(self):
        said = self.run_text(1, guests("api", run="echo no database; exit 2", restart="always"))
        self.assertIn("exited with code 2 after printing: no database", said)

    def test_a_slow_crash_loop_fails_although_the_program_is_mostly_up(self):
        for timeline in ("", faults({"at": "100ms", "do": "crash", "node": "api", "for": "100ms"})):
            for uptime in (0.3, 1.5):
                with self.subTest(timeline=timeline, uptime=uptime):
                    text = guests("api", run=f"sleep {uptime}; echo panic; exit 2", restart="always") + CHECK + timeline
                    said = self.run_text(1, text, "--set", "run.length=2s")
                    self.assertIn("liveness/halt", said)
                    self.assertIn("crash loop", said)

    def test_late_crash_loop_is_detected_without_delaying_the_final_checks(self):
        loop = "test -e ran || { >ran; sync; exec sleep 999; }; sleep 1.2; exit 1"
        crash = faults({"at": "100ms", "do": "crash", "node": "api", "for": "100ms"})
        self.assertIn("crash loop", self.run_text(1, guests("api", run=loop, restart="always") + guests("test") + command("true") + crash))
        self.run_text(0, guests("api", run=self.ONCE.format(1), restart="always") + command("test $(date +%S) -lt 5", node="api"))

    def test_program_that_hangs_after_a_late_restart_fails_the_readiness_check(self):
        server = "test -e /tmp/ran && exec sleep 999; >/tmp/ran; echo ready; sleep 2.5; exit 1"
        self.assertIn("liveness/not-ready", self.run_text(
            1, guests("api", run=server, restart="always", ready={"log": "ready"}) + guests("test") + command("sleep 1")))

    def test_crash_loop_detection_depends_on_uptime_not_on_the_exit_code(self):
        def run(code, uptime):
            return self.run_text(code, STACK + guests("cron", run=f"sleep {uptime}", restart="always") + command("true"), "--set", "run.length=40s")
        self.assertIn("crash loop", run(1, 9))
        self.assertIn("the program on cron exited", run(0, 11))

    def test_exits_within_the_recovery_time_are_not_a_crash_loop(self):
        text = guests("api", run="echo >> tries; test $(wc -l < tries) -gt 4 && exec sleep 999; echo no database; exit 1",
                      restart="on-failure") + CHECK
        said = self.run_text(0, text, "--set", "run.settle=3s")
        self.assertIn("exited 4 times; most recently it exited with code 1 after printing: no database", said)

    def test_restart_policy_does_not_restart_a_node_during_a_power_loss(self):
        said = self.run_text(0, guests("api", run="echo starts; test -e ran && exec sleep 999; >ran; sync; sleep 0.2; exit 1", restart="always") +
                             CHECK + faults({"at": "250ms", "do": "power-loss", "node": "api", "for": "500ms"}), "--log", "node")
        self.assertEqual(said.count("node.log starts"), 2)

    def test_segfault_fails_the_run_despite_a_restart_policy(self):
        said = self.run_text(1, guests("api", run="test -e ran && exec sleep 999; >ran; sleep 0.2; kill -SEGV $$", restart="always"))
        self.assertIn("died of SIGSEGV", said)


class Readiness(WithScenarios):
    def test_dependents_wait_for_health_checks_and_jobs(self):
        self.run_text(0, guests("db", run="sleep 3; >/tmp/up; " + IDLE, ready={"command": "test -e /tmp/up"}) +
                      guests("migrate", role="job", depends_on=["db"], run="test $(date +%S) -ge 3 && sleep 2") +
                      guests("api", depends_on=["migrate"], run="test $(date +%S) -ge 5 && " + IDLE) + CHECK)

    def test_job_is_retried_until_it_succeeds_and_never_rerun(self):
        job = guests("migrate", role="job", restart="on-failure",
                     run="echo >> tries; test $(wc -l < tries) -ge 3")
        self.run_text(0, STACK + job +
                      command("test $(wc -l < tries) = 3", node="migrate") +
                      faults({"at": "100ms", "do": "power-loss", "node": "all", "for": "100ms"}))

    def test_passed_health_check_is_repeated_only_after_a_restart_and_at_the_end(self):
        server = "test -e /tmp/ran && exec sleep 999; >/tmp/ran; sleep 0.9; exit 1"
        self.run_text(0, guests("db", run=server, restart="always", ready={"command": "echo >> /tmp/checks"}) +
                      command("test $(wc -l < /tmp/checks) = 3", node="db"))

    def test_startup_failure_reports_the_failing_health_check_or_job(self):
        said = self.run_text(2, guests("db", run=IDLE, ready={"command": "echo refused; sleep 9; exit 7"}))
        self.assertIn("db fails its health check (exit code 7: refused)", said)
        self.assertIn("migrate did not start", self.run_text(2, STACK + guests("migrate", role="job", run="exit 4")))

    def test_health_is_checked_again_after_the_workload(self):
        text = guests("db", run="sleep 1.6; >/tmp/sick; " + IDLE, ready={"command": "! test -e /tmp/sick || { sleep 2; false; }"})
        self.assertIn("fails its health check", self.run_text(1, text + CHECK))

    def test_health_is_checked_again_after_a_fault(self):
        # Only a pause makes the sleep take that long.
        server = "while :; do a=$(date +%s); sleep 0.3; test $(($(date +%s) - a)) -lt 2 || >/tmp/sick; done"
        text = guests("db", run=server, ready={"command": "! test -e /tmp/sick || { sleep 2; false; }"}) + CHECK
        length = ("--set", "run.length=4s")
        self.run_text(0, text + faults({"at": "0s", "do": "pause", "node": "db", "for": "100ms"}), *length)
        said = self.run_text(1, text + faults({"at": "0s", "do": "pause", "node": "db", "for": "3s"}), *length)
        self.assertIn("liveness/not-ready", said)
        self.assertIn("fails its health check", said)


class Drivers(WithScenarios):
    def junit(self, *cases, code=0):
        return command(f"echo '<testsuite>{''.join(cases)}</testsuite>' > {{reports}}/a.xml; exit {code}")

    def test_fuzzer_injects_only_network_faults_into_the_test_driver(self):
        case = self.case("swarm-kills-the-driver")
        self.assertIn(" 0 failed", self.call(0, "fuzz", case, "--seeds", "1..8", "-j", "1", "--out", self.results))
        scenario = self.write("s.toml", HEAD + STACK)
        hits = set()
        for seed in range(1, 33):
            dump = test_util.wringer("fuzz", scenario, "--dump", "--seed", str(seed)).stdout
            self.assertNotIn("does not affect", self.call(0, "scenario", "check", self.write("drawn.toml", dump)))
            hits |= {fault["do"] for fault in tomllib.loads(dump)["faults"].get("timeline", []) if "'test'" in str(fault)}
        self.assertTrue(hits and hits <= {"partition", "link", "reset-connections"}, hits)

    def fuzz_output(self, code, text):
        return self.call(code, "fuzz", self.write("s.toml", HEAD + text), "--seeds", "1..6", "-j", "1",
                         "--out", self.results)

    def test_sweep_reports_excluded_faults_and_restarted_programs(self):
        once = "test -e ran && exec sleep 999; >ran; sync; sleep 0.05; exit 1"
        said = self.fuzz_output(0, guests("db", run=once, restart="always", exclude_faults=["pause"]) + guests("test") + CHECK)
        for note in ("db exited and was restarted", "in 6 runs: `exclude_faults` protects db from pause",
                     "in 6 runs: only network faults for test"):
            self.assertIn(note, said)

    def test_fuzzing_is_rejected_if_all_faults_are_excluded(self):
        self.assertIn("no fault can be generated", self.fuzz_output(2, guests("db", run=IDLE, exclude_faults=["*"]) + CHECK))

    def test_generated_packet_loss_is_a_temporary_fault_not_a_network_setting(self):
        scenario = self.write("s.toml", HEAD + STACK)
        drawn = [tomllib.loads(test_util.wringer("fuzz", scenario, "--dump", "--seed", str(seed)).stdout)
                 for seed in range(1, 17)]
        self.assertEqual({one["network"]["loss"] for one in drawn}, {"0%"})
        self.assertIn("packet-loss", str(drawn))

    def test_write_triggered_faults_are_not_generated_without_clients(self):
        scenario = self.write("s.toml", HEAD + STACK)
        for seed in range(1, 33):
            self.assertNotIn("write-acked", self.call(0, "fuzz", scenario, "--dump", "--seed", str(seed)))

    def test_fault_on_all_nodes_skips_the_test_driver(self):
        once = command("echo >> /data/starts; sync; sleep 0.9; test $(wc -l < /data/starts) = 1", at="0s") + CHECK
        crash = {"at": "300ms", "do": "crash", "for": "100ms"}
        self.run_text(0, STACK + once + faults(dict(crash, node="all")))
        self.assertIn("this fault does not affect test", self.run_text(0, STACK + once + faults(dict(crash, node=["db", "test"]))))
        self.run_text(1, guests("db", run=IDLE) + guests("test", role="server") + once + faults(dict(crash, node="all")))

    def test_junit_files_in_subdirectories_are_read_and_symlinks_are_rejected(self):
        bad = file("bad.xml", '<testsuite><testcase name="sum"><failure message="99"/></testcase></testsuite>')
        self.assertIn("sum", self.run_text(1, STACK + bad + command("mkdir {reports}/a; cp /files/bad.xml {reports}/a")))
        self.assertIn("symbolic link", self.run_text(1, STACK + bad + command("ln -s /files/bad.xml {reports}")))
        self.assertIn("the test sum failed: 99", self.run_text(2, STACK + bad + command("cp /files/bad.xml {reports}", at="start")))

    def test_workload_that_ends_early_gets_a_warning(self):
        self.assertIn("short load", self.run_text(0, STACK + command("true", at="0s") + CHECK))
        self.assertNotIn("short load", self.run_text(0, STACK + command("sleep 0.9", at="0s") + CHECK))

    def test_an_interrupted_command_runs_again_once_its_node_is_ready(self):
        db = guests("db", run="sleep 0.4; >/tmp/up; echo ready; " + IDLE, ready={"log": "ready"})
        for kind in "crash", "shutdown":
            self.run_text(0, db + command("test -e /tmp/up && sleep 0.3", at="0s", node="db", name="work") + CHECK +
                          faults({"at": "100ms", "do": kind, "node": "db", "for": "100ms"}))

    def test_setup_command_is_retried_after_a_fault_on_another_node(self):
        once = "test -e /tmp/tried && exit; >/tmp/tried; echo begins; sleep 0.1; false"
        crash = faults({"when": {"log": "begins"}, "do": "crash", "node": "db", "for": "10ms"})
        self.run_text(0, STACK + command(once, at="start", name="schema") + CHECK + crash)
        self.run_text(2, STACK + command(once, at="start", name="schema") + CHECK)

    def test_process_exit_is_reported_ahead_of_a_later_check_failure(self):
        said = self.run_text(1, guests("worker", run="sleep 0.5; exit 3") + guests("test") + command("false"))
        self.assertIn("FAIL liveness/halt", said)

    def test_copies_of_a_command_run_concurrently(self):
        self.run_text(0, STACK + command("copy=x; >/tmp/c{copy}${copy}; sleep 0.1; test -e /tmp/c1x -a -e /tmp/c3x", at="0s", copies=3) + CHECK)

    def test_command_that_exceeds_its_timeout_is_killed_and_fails_the_run(self):
        said = self.run_text(1, STACK + command("sleep 77 & sleep 5", timeout="2s") +
                             command(NO_ORPHAN, name="no orphan"))
        self.assertIn("timed out after 2s", said)
        self.assertRegex(said, r'FAIL liveness/in-the-end: Command "[^"]+" did not succeed in time')
        self.assertIn('held "no orphan" succeeds', said)
        self.assertIn("in-the-end", self.run_text(1, STACK + command("sleep 100")))
        self.run_text(0, STACK + "".join(command("sleep 100", at=at, name=at, timeout="2min") for at in ("start", "0s", "end")))

    def test_command_timeout_covers_all_retries_together(self):
        said = self.run_text(1, STACK + command("echo not yet; false", retry=True, timeout="3500ms"), "--log", "node")
        self.assertEqual(said.count('"check" begins'), 4)
        self.assertIn("exit code 1 after printing: not yet", said)

    def test_random_command_is_scheduled_again_after_a_timeout(self):
        hangs_once = command("test -e /tmp/ran || { >/tmp/ran; sleep 999; }", at="random", every="50ms", timeout="100ms")
        said = self.run_text(0, STACK + hangs_once + CHECK, "--log", "node")
        self.assertEqual(said.count("timed out after 100ms"), 1)
        self.assertRegex(said, "succeeded in [1-9]")

    def test_settle_period_starts_after_a_long_running_workload_command_ends(self):
        load = command("sleep 5; date +%s > /tmp/ended", at="0s", name="load")
        self.run_text(0, STACK + load + command("test $(date +%s) -gt $(cat /tmp/ended)"))

    def test_failed_junit_test_during_setup_is_a_scenario_error(self):
        failure = "echo '<testcase name=\"a\"><failure/></testcase>' > {reports}/a.xml"
        self.assertIn("did not succeed", self.run_text(2, STACK + command(failure, at="start")))

    def test_every_junit_file_is_read(self):
        many = """for name in a b; do echo "<testcase name='in-$name'/>" > {reports}/TEST-$name.xml; done
echo 'no XML' > {reports}/summary.txt"""
        said = self.run_text(0, STACK + command(many))
        self.assertIn("in-a", said)
        self.assertIn("in-b", said)

    def test_each_junit_test_case_is_reported_as_a_separate_check(self):
        passes = '<testcase classname="shop" name="ships"/>'
        fails = '<testcase classname="shop" name="charges_once"><failure message="2 &gt; 1"/></testcase>'
        self.assertIn("shop.ships", self.run_text(0, STACK + self.junit(passes)))
        for code in (0, 1):
            said = self.run_text(1, STACK + self.junit(passes, fails, code=code))
            self.assertIn("shop.charges_once", said)
            self.assertIn("2 > 1", said)
            self.assertNotIn("succeeds", said)
        self.assertIn("exit code 3", self.run_text(1, STACK + self.junit(passes, code=3)))
        self.assertIn("no test ran", self.run_text(1, STACK + self.junit()))
        self.assertIn("a.xml is malformed", self.run_text(1, STACK + self.junit("<testcase>")))

    def test_only_the_last_attempt_of_a_retried_command_is_evaluated(self):
        flaky = ("test -e /tmp/again || f='<failure/>'; >/tmp/again; "
                 "echo \"<testcase name='settles'>$f</testcase>\" > {reports}/a.xml")
        self.assertIn("settles", self.run_text(0, STACK + command(flaky, retry=True)))


class Operations(WithScenarios):
    def log(self, code, load, final="pass"):
        head = "from wringer_client import NoEffect, operation as op\n"
        return self.run_text(code, STACK + file("load.py", head + load) + file("final.py", head + final) +
                             command("python3 -S /files/load.py", at="0s", name="load") + command("python3 -S /files/final.py"), "-v")

    def test_queue_check_detects_lost_and_duplicated_elements(self):
        load = "for i in 1, 2:\n with op('enqueue', value=i): pass\n"
        drain = "for i in {}:\n with op('dequeue') as o: o.value = i\n".format
        self.assertIn("✓ queue", self.log(0, load, drain((1, 2, None))))
        self.assertIn("FAIL safety/lost", self.log(1, load, drain((1, None))))
        self.assertIn("FAIL safety/dupl", self.log(1, load, drain((1, 2, 2, None))))
        self.assertIn("the queue was never drained", self.log(4, load, drain((1,))))

    def test_set_check_allows_indeterminate_adds_but_not_failed_ones(self):
        load = ("with op('set-add', value=1): pass\n"
                "for i, error in (2, NoEffect), (3, OSError):\n try:\n  with op('set-add', value=i): raise error\n except error: pass\n")
        read = "with op('set-read') as o: o.value = {}\n".format
        self.assertIn("✓ final sets", self.log(0, load, read([1, 3])))
        self.log(1, load, read([3]))
        self.log(1, load, read([1, 2]))

    def test_register_check_detects_stale_and_phantom_reads(self):
        load = "with op('put', key='k', value='a'): pass\nwith op('cas', key='k', expected='a', value=[2]): pass\n"
        read = "with op('get', key='k') as o: o.value = {!r}\n".format
        self.assertIn("✓ linearizable", self.log(0, load, read([2])))
        self.log(1, load, read("a"))
        self.assertIn("could not be completed", self.log(4, load, "pass\n"))
        self.log(0, load + "with op('cas', key='k', expected='x', value='y') as o: o.value = False\n", read([2]))
        self.assertIn("phantom", self.log(1, load, read("b")))

    def test_lock_check_detects_mutual_exclusion_violations(self):
        take = "with op('acquire', key='l', owner={}) as o: o.value = True\n".format
        free = "with op('release', key='l', owner=1): pass\n"
        refused = take(3).replace("True", "False")
        self.assertIn("1 not checked (never released)", self.log(0, take(1) + refused + free + take(2)))
        self.assertIn("not checked: no lock was released", self.log(0, take(1) + refused + take(2)))
        self.assertIn("safety/mutual-exclusion", self.log(1, take(1) + take(2) + free))

    def test_counter_check_detects_a_wrong_sum(self):
        load = "for delta in 2, 2, -1:\n with op('counter-add', value=delta): pass\n"
        read = "with op('counter-read') as o: o.value = {}\n".format
        self.assertIn("✓ final sums", self.log(0, load, read(3)))
        self.assertIn("safety/wrong-sum", self.log(1, load, read(5)))

    def echo(self, *lines):
        return "; ".join(f"echo 'WRINGER {json.dumps(line)}'" for line in lines)

    def test_an_operation_of_a_killed_server_has_an_unknown_outcome(self):
        server = "test -e ran || { >ran; sync; " + self.echo({"type": "invoke", "op": "set-add", "value": 1}) + "; }; " + IDLE
        text = (guests("db", run=server) + guests("test") +
                command(self.echo({"type": "invoke", "op": "set-add", "value": 2}, {"type": "ok"}), at="0s", name="load") +
                faults({"at": "100ms", "do": "crash", "node": "db", "for": "100ms"}))
        for elements in [2], [1, 2]:
            read = self.echo({"type": "invoke", "op": "set-read"}, {"type": "ok", "value": elements})
            self.assertIn("1 outcome unknown", self.run_text(0, text + command(read), "-v"))

    def test_duplicate_delivery_is_allowed_only_with_eventual_consistency(self):
        lines = [{"type": "invoke", "op": "enqueue", "value": 1}, {"type": "ok"}]
        for element in 1, 1, None:
            lines += [{"type": "invoke", "op": "dequeue"}, {"type": "ok", "value": element}]
        text = STACK + command(self.echo(*lines))
        self.run_text(1, text)
        self.assertIn("1 duplicate", self.run_text(0, text, "--set", "expect.consistency=eventual", "-v"))

    def test_set_add_after_the_final_read_is_not_reported_as_lost(self):
        def add(value):
            return self.echo({"type": "invoke", "op": "set-add", "value": value}, {"type": "ok"})
        read = self.echo({"type": "invoke", "op": "set-read"}, {"type": "ok", "value": [1]})
        for late, verdict in ("2.5", 0), ("1.5", 1):
            self.run_text(verdict, guests("db", run=f"{add(1)}; sleep {late}; {add(2)}; {IDLE}") + guests("test") +
                          command(read + "; sleep 1"))

    def test_enqueuing_duplicate_values_is_a_usage_error(self):
        self.assertIn("unique values", self.log(2, "with op('enqueue', value=1): pass\n" * 2))


class Antithesis(WithScenarios):
    def test_false_assertion_fails_the_run(self):
        said = self.call(1, "run", self.case("antithesis-assertion"), "--seed", "1", "--no-keep", "--reruns", "0")
        for words in ("safety/always", "money is conserved", '{"sum":99} at audit.py:3'):
            self.assertIn(words, said)

    def record(self, name, kind="always", hit=True, condition=True):
        return json.dumps({"antithesis_assert": {"message": name, "assert_type": kind, "hit": hit, "must_hit": True,
                                                 "condition": condition, "details": {"text": '}"{'}}})

    def test_assertions_are_read_from_recreated_files_and_may_contain_nan(self):
        line = self.record("sums", condition=False).replace('"text"', '"mean": NaN, "text"')
        for prepare, name in (("true", "sdk"), ("rm $ANTITHESIS_SDK_LOCAL_OUTPUT", "sdk"), ("true", "other")):
            said = self.run_text(1, STACK + file("line", line + "\n") +
                                 command(f"{prepare}; cat /files/line >> $ANTITHESIS_OUTPUT_DIR/{name}.jsonl"))
            self.assertIn('"mean":"NaN"', said)

    def test_concurrent_processes_do_not_overwrite_each_others_assertions(self):
        # Each truncates the file, as the SDKs do, and the child interrupts its parent's record.
        writer = f"""import os
def sdk():
    file = os.open(os.environ["ANTITHESIS_OUTPUT_DIR"] + "/sdk.jsonl", os.O_RDWR | os.O_CREAT | os.O_TRUNC)
    os.ftruncate(file, 0); os.fchmod(file, 0o644); return file
parent, record = sdk(), {self.record("of the parent", condition=False)!r}.encode()
os.write(parent, record[:40])
if os.fork() == 0:
    os.write(sdk(), {self.record("of the child")!r}.encode() + b"\\n"); os._exit(0)
os.wait(); os.write(parent, record[40:])
"""
        said = self.run_text(1, STACK + file("w.py", writer) + command("python3 -S /files/w.py"))
        self.assertIn("of the parent", said)
        self.assertIn("of the child", said)

    def test_a_sweep_reports_a_declared_assertion_that_is_never_hit(self):
        scenario = self.write("s.toml", HEAD + STACK + file("r", self.record("a retry happens", "sometimes", False, False)) +
                              command("cat /files/r > $ANTITHESIS_SDK_LOCAL_OUTPUT"))
        self.assertIn("INCONCLUSIVE never true in 2 runs: a retry happens", self.call(4, "sweep", scenario, "--seeds", "1..2", "-j", "1", "--out", self.results))

    def test_fault_can_be_triggered_by_a_sometimes_assertion(self):
        server = "sleep 0.2; cat /files/r > $ANTITHESIS_SDK_LOCAL_OUTPUT; " + IDLE
        said = self.run_text(0, guests("db", run=server) + CHECK + file("r", self.record("committed", "sometimes")) +
                             faults({"when": {"mark": "committed"}, "do": "crash", "node": "same", "for": "100ms"}))
        self.assertIn("db crashes", said)

    def test_assertions_in_a_cached_setup_step_are_still_reported(self):
        setup = "for i in $(seq 3000); do echo >> file; done; cat /files/r > $ANTITHESIS_SDK_LOCAL_OUTPUT"
        said = self.run_text(1, guests("db", setup=setup, run=IDLE) + file("r", self.record("in the setup", condition=False)))
        self.assertIn("in the setup", said)

    def test_malformed_assertion_is_a_usage_error(self):
        said = self.run_text(2, STACK + command("""echo '{"antithesis_assert": {"hit": 1}}' > $ANTITHESIS_SDK_LOCAL_OUTPUT"""))
        self.assertIn('"hit" must be true or false', said)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
