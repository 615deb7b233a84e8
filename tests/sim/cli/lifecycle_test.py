"""How containers start, stop and find each other, as under Docker Compose.

    lifecycle_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import glob
import json
import os
import sys
import tomllib
import unittest

import test_util
import images_test
from services_test import CHECK, HEAD, IDLE, command, faults, file, guests, table


def assertion(test, name):
    return f"if {test}; then echo WRINGER always true {name}; else echo WRINGER always false {name}; fi; "


class Starts(images_test.WithImages):
    def test_nodes_with_mutually_dependent_health_checks_start(self):
        def peer(name, other):
            return guests(name, run="exec python3 -S /files/listen.py", ready={"command": f"bash -c ': < /dev/tcp/{other}/80'"})
        listen = "import _socket, time\ns = _socket.socket(); s.bind(('', 80)); s.listen(); time.sleep(999)"
        self.run_text(0, peer("left", "right") + peer("right", "left") + file("listen.py", listen) + CHECK)

    def test_each_node_starts_as_soon_as_its_dependencies_are_ready(self):
        # The seconds that each node takes to become ready, and its dependencies.
        graph = {"last": (0, ["both", "slow"]), "slow": (6, []), "a": (1, []), "b": (2, []), "both": (1, ["pair"]), "next": (0, ["a"])}

        def start(name):
            return max((start(one) + graph[one][0] for dependency in graph[name][1]
                        for one in (("a", "b") if dependency == "pair" else (dependency,))), default=0)
        text = "".join(guests(name, depends_on=dependencies, aliases=["pair"] if name in ("a", "b") else [], ready={"says": "is up"},
                              run="sleep 0.1; " + assertion(f"test $(date +%S) -eq {start(name)}", name) + f"sleep {seconds}; echo is up; " + IDLE)
                       for name, (seconds, dependencies) in graph.items())
        self.run_text(0, text)

    def test_health_check_honors_per_attempt_and_overall_timeouts(self):
        self.run_text(0, guests("db", run=IDLE, ready={"command": "sleep 70", "timeout": "80s", "within": "90s"}) + CHECK)
        said = self.run_text(2, guests("db", run=IDLE, ready={"command": "sleep 2", "timeout": "1s", "within": "3s"}) + CHECK)
        self.assertIn("(no result within 1s) within 3s of simulated time (ready.within)", said)

    def test_unknown_and_cyclic_dependencies_are_rejected(self):
        self.assertIn('unknown node "bd"', self.run_text(2, guests("db", run=IDLE, depends_on=["bd"])))
        self.assertIn("a cycle", self.run_text(2, guests("a", run=IDLE, depends_on=["b"]) + guests("b", run=IDLE, depends_on=["a"])))


class HealthChecks(images_test.WithImages):
    UP = "test -e /tmp/up"

    def start(self, code, seconds, **ready):
        """db can pass its check after that many seconds."""
        return self.run_text(code, guests("db", run=f"sleep {seconds}; >/tmp/up; " + IDLE, ready={"command": self.UP} | ready) +
                             guests("api", depends_on=["db"], run='echo "<api starts at $(date +%M:%S)>"; ' + IDLE) + CHECK, "--log", "node")

    def test_health_check_attempt_is_killed_exactly_at_its_timeout(self):
        for schedule in {"within": "2s"}, {"interval": "1s"}:
            self.assertIn("no result within 100ms", self.start(2, 0, command="sleep 0.12", timeout="100ms", **schedule))
            self.start(0, 0, command="sleep 0.05", timeout="100ms", **schedule)

    def test_an_unhealthy_node_fails_the_start_and_its_dependents_do_not_start(self):
        self.assertIn("<api starts at 00:06>", self.start(0, 5, interval="2s"))
        said = self.start(2, 5, interval="2s", retries=2)
        self.assertIn("db is unhealthy: it fails its health check (exit code 1) 2 times in a row", said)
        self.assertNotIn("<api starts at 00", said)

    def test_the_start_period_has_its_own_interval_and_its_failures_do_not_count(self):
        schedule = {"interval": "70s", "retries": 1, "start_period": "5s", "start_interval": "2s"}
        self.assertIn("<api starts at 00:06>", self.start(0, 5, **schedule))
        self.assertIn("db is unhealthy", self.start(2, 7, **schedule))
        self.assertIn("<api starts at 01:10>", self.start(0, 0, interval="70s"))

    def test_first_successful_check_ends_the_start_period(self):
        once = {"command": "! test -e /tmp/ran && >/tmp/ran", "interval": "1s", "start_period": "1min", "start_interval": "1s"}
        self.assertIn("db is unhealthy", self.run_text(2, guests("db", run=IDLE, ready=once) + guests("slow", role="job", run="sleep 9") + CHECK))

    def test_restart_resets_the_health_check_retry_count(self):
        run = "test -e /tmp/ran || { >/tmp/ran; sleep 1.5; exit 1; }; sleep 1.5; >/tmp/up; " + IDLE
        self.run_text(0, guests("db", run=run, restart="always", ready={"command": self.UP, "interval": "1s", "retries": 2}) + CHECK)

    def test_health_checks_continue_during_the_workload(self):
        def run(code, then):
            ready = {"command": "! test -e /tmp/stuck || sleep 999", "interval": "500ms", "timeout": "200ms"}
            return self.run_text(code, guests("db", run=f"sleep 1.2; >/tmp/stuck; {then}; " + IDLE, ready=ready) + CHECK, "--set", "run.length=6s")
        self.assertNotIn("unhealthy", run(0, "sleep 0.6; rm /tmp/stuck"))
        self.assertIn("db became unhealthy without a fault", run(0, "sleep 3; rm /tmp/stuck"))
        self.assertIn("liveness/not-ready", run(1, "true"))

    def test_a_node_must_still_be_healthy_after_the_final_checks(self):
        db = guests("db", run=IDLE, ready={"command": "! test -e /tmp/sick", "interval": "500ms", "retries": 2})
        self.assertIn("liveness/not-ready", self.run_text(1, db + command(">/tmp/sick; sleep 3", node="db")))
        self.run_text(0, db + command(">/tmp/sick; sleep 3; rm /tmp/sick", node="db"))

    def test_recovery_check_after_a_fault_does_not_wait_for_the_check_interval(self):
        for code, check in (0, "true"), (1, "test $(wc -l < starts) = 1 || sleep 999"):
            self.run_text(code, guests("db", run="echo >> starts; " + IDLE, ready={"command": check, "interval": "30s", "timeout": "1s"}) + CHECK +
                          faults({"at": "200ms", "do": "crash", "node": "db", "for": "100ms"}))


class ImageHealthChecks(images_test.WithImages):
    SECOND = 10**9
    UP = {"Test": ["CMD-SHELL", "test -e /up || exit 1"], "Interval": 2 * SECOND}
    # It shows the second in which it starts.
    DEPENDENT = 'echo "<api starts at $(date +%M:%S)>"; ' + IDLE

    def start(self, code, check, run="sleep 5; >/up; " + IDLE, **keys):
        return self.run_text(code, guests("db", image=self.image(Healthcheck=check), run=run, **keys) +
                             guests("api", depends_on=["db"], run=self.DEPENDENT) + command("true", node="api"), "--log", "node")

    def test_scenario_settings_override_the_image_healthcheck_per_field(self):
        starting = self.UP | {"StartPeriod": 9 * self.SECOND, "StartInterval": 7 * self.SECOND}
        for check, ready, time in ((self.UP, {}, "00:06"), ({"Test": self.UP["Test"]}, {}, "00:30"), (starting, {}, "00:07"),
                                   (self.UP, {"interval": "4s"}, "00:08"), (self.UP, {"command": "true"}, "00:02"),
                                   (self.UP | {"Retries": 1}, {"retries": 3}, "00:06"),
                                   (self.UP, {"healthcheck": False}, "00:00"), (self.UP | {"Test": ["NONE"]}, {}, "00:00"),
                                   ({}, {"healthcheck": True, "command": "true"}, "00:30")):
            with self.subTest(check=check, ready=ready):
                # A clock may be a millisecond behind.
                self.assertIn(f"<api starts at {time}>", self.start(0, check, ready=ready).replace("59:59", "00:00"))

    def test_unhealthy_start_error_says_how_to_disable_the_image_healthcheck(self):
        said = self.start(2, self.UP | {"Test": ["CMD", "sleep", "2"], "Timeout": self.SECOND, "Retries": 2})
        self.assertIn("(no result within 1s) 2 times in a row", said)
        self.assertIn("ready.healthcheck = false", said)

    def test_placeholders_in_the_image_healthcheck_are_not_expanded(self):
        self.start(0, self.UP | {"Test": ["CMD", "test", "-e", "/{node} $A"]}, run=">'/{''node} $A'; " + IDLE)

    def test_a_node_that_stays_unhealthy_fails_the_run(self):
        self.assertIn("liveness/not-ready", self.start(1, self.UP, run=">/up; sleep 2.5; rm /up; " + IDLE))

    def test_requiring_a_health_check_that_the_image_lacks_is_an_error(self):
        for ready in {"healthcheck": True}, {"interval": "1s"}:
            self.assertIn("`ready` requires a health check for db", self.start(2, {}, ready=ready))

    def test_image_healthcheck_is_ignored_for_jobs_and_test_drivers(self):
        for keys in {"role": "job"}, {}:
            self.assertIn("<api starts at 00:03>", self.start(0, self.UP, run="sleep 3", **keys))
        self.run_text(0, guests("db", run=IDLE) + guests("test", image=self.image(Healthcheck=self.UP), role="driver") + command("true"))

    def test_service_healthy_dependency_waits_for_the_image_healthcheck(self):
        os.mkdir(self.path("images"))
        self.image("images/db.tar", Healthcheck=self.UP)

        def client(condition):
            return {"image": "db", "command": ["sh", "-c", f"echo '<{condition}>'; " + IDLE], "healthcheck": {"disable": True},
                    "depends_on": {"db": {"condition": condition}}}
        db = {"image": "db", "command": ["sh", "-c", "sleep 3; echo '<up>'; >/up; " + IDLE], "healthcheck": {"retries": 2}}
        self.write("config.json", json.dumps({"services": {"db": db, "a": client("service_healthy"), "b": client("service_started")}}))
        self.call(0, "init", "--from", "config.json")
        with open(self.path("first.toml"), "a", encoding="utf-8") as scenario:
            scenario.write(command("true", node="db"))
        self.assertRegex(self.call(0, "run", "first.toml", "--log", "node"), "<service_started>.*<up>.*<service_healthy>")


class Stops(images_test.WithImages):
    def stop(self, code, run, signal="TERM", flush="0", config=None, fault=None, **keys):
        server = f"trap 'sleep {flush}; >/data/flushed; exit 0' {signal}; while :; do sleep 0.2; done"
        return self.run_text(code, guests("app", image=self.image(**config or {}), run=run, volumes=["/data"], **keys) + file("server.sh", server) +
                             faults({"at": "500ms", "do": "shutdown", "node": "app", "for": "14s"} | (fault or {})) +
                             command("test -e /data/flushed", node="app"), "--set", "run.length=15s", "--log", "node")

    def test_stop_signal_is_sent_only_to_the_entrypoint_process(self):
        self.stop(0, "exec sh /files/server.sh")
        self.assertIn("killed after stop_grace_period", self.stop(1, "trap : TERM; sh /files/server.sh; echo stopped"))

    def test_child_processes_are_killed_when_the_entrypoint_exits(self):
        self.stop(1, "sh /files/server.sh & trap 'kill $!; exit' TERM; wait", flush="1")
        self.stop(0, "sh /files/server.sh & trap 'kill $!; wait; exit' TERM; wait", flush="1")

    def test_stop_signal_comes_from_the_scenario_or_the_image(self):
        self.stop(0, "exec sh /files/server.sh", "INT", config={"StopSignal": "SIGINT"})
        self.stop(0, "exec sh /files/server.sh", "USR1", config={"StopSignal": "SIGINT"}, stop_signal="SIGUSR1")
        self.assertIn("unknown signal", self.stop(2, IDLE, stop_signal="SIGNAL"))

    def test_short_shutdown_fault_does_not_shorten_the_stop_grace_period(self):
        for fault in {"for": "1s"}, {"do": "recreate", "for": "1s"}, {"at": "14s", "for": "500ms"}:
            self.stop(0, "exec sh /files/server.sh", flush="3", fault=fault)
            self.stop(1, "exec sh /files/server.sh", flush="11", fault=fault)

    def test_recovery_time_is_measured_from_the_end_of_the_shutdown(self):
        def run(code, start):
            server = f"test -e /ran && sleep {start}; >/ran; trap 'sleep 70; exit 0' TERM; echo is up; sleep 999 & wait"
            return self.run_text(code, guests("app", image=self.image(), run=server, ready={"log": "is up"}, stop_grace_period="2min") + CHECK +
                                 faults({"at": "500ms", "do": "shutdown", "node": "app", "for": "100ms"}))
        run(0, 0)
        self.assertIn("liveness/slow-start", run(1, 5))

    def test_exits_during_a_slow_peer_shutdown_are_not_a_crash_loop(self):
        app = guests("app", image=self.image(), run="trap 'sleep 8; exit 0' TERM; sleep 999 & wait")
        user = guests("user", run="sleep 1; test $(date +%S) -lt 8 && exit 1; " + IDLE, restart="always")
        self.run_text(0, app + user + CHECK + faults({"at": "500ms", "do": "shutdown", "node": "app", "for": "100ms"}))

    def test_program_awaiting_restart_is_also_killed_after_the_grace_period(self):
        app = guests("app", image=self.image(), run="test -e /ran && exec sleep 999; >/ran; sleep 0.45; exit 1", restart="always", stop_grace_period="1s")
        self.assertIn("killed after stop_grace_period",
                      self.run_text(0, app + CHECK + faults({"at": "500ms", "do": "shutdown", "node": "app", "for": "100ms"}), "--log", "node"))

    def test_container_is_killed_when_the_grace_period_expires(self):
        self.stop(1, "exec sh /files/server.sh", flush="11")
        self.stop(0, "exec sh /files/server.sh", flush="11", stop_grace_period="12s")

    def test_container_may_exit_with_code_0_unless_it_is_marked_as_a_server(self):
        def run(code, exit_code, **keys):
            once = guests("seed", image=self.image(), run=f"echo once; echo run >> /data/runs; sleep 0.2; exit {exit_code}", **keys)
            return self.run_text(code, guests("db", run=IDLE) + once + command('test "$(cat /data/runs)" = run', node="seed") +
                                 faults({"at": "500ms", "do": "crash", "node": "all", "for": "100ms"}))
        self.assertIn("seed exited with code 0, and counts as a job", run(0, 0))
        for exit_code, keys in (1, {}), (0, {"role": "server"}), (0, {"ready": {"says": "once"}}):
            self.assertIn("seed halted", run(1, exit_code, **keys))

    def test_clean_exit_after_a_fault_fails_unless_it_also_happens_without_faults(self):
        def run(code, first_start):
            worker = guests("worker", image=self.image(), run=f"test -e /ran && exit 0; >/ran; {first_start}")
            return self.run_text(code, guests("db", run=IDLE) + worker + command("sleep 3", node="db") +
                                 faults({"at": "200ms", "do": "crash", "node": "worker", "for": "100ms"}))
        self.assertIn("worker halted", run(1, IDLE))
        for seconds in 0.5, 4:
            self.assertNotIn("halted", run(0, f"sleep {seconds}"))


class LateRecovery(images_test.WithImages):
    def report(self, after_restart, *words):
        db = guests("db", run=f"rm -f /tmp/up; test -e ran && {after_restart}; >ran; >/tmp/up; " + IDLE)
        text = HEAD + db + command("test -e /tmp/up", node="db") + faults({"at": "200ms", "do": "crash", "node": "db", "for": "100ms"})
        return self.call(1, "run", self.write("s.toml", text), "--out", self.results, *words)

    def test_final_check_that_runs_before_recovery_suggests_a_longer_settle_time(self):
        said = self.report("sleep 60")
        self.assertIn("a recovery that takes longer than run.settle", said)
        self.assertIn("Prevented by --set run.settle=91s", said)
        self.assertNotIn("run.settle", self.report("sleep 999"))

    def test_shrinking_does_not_shorten_the_wait_before_a_final_check(self):
        self.report("sleep 60")
        self.call(0, "shrink", *glob.glob(self.results + "/2*/findings/always-*"), "-o", self.path("small.toml"))
        self.assertEqual(tomllib.loads(test_util.wringer("scenario", "dump", self.path("small.toml")).stdout)["run"]["settle"], "1s")


class InitProcess(images_test.WithImages):
    def test_entrypoint_adopts_orphaned_processes(self):
        orphan = "sleep 0.1; read -r _ _ _ parent _ < /proc/$$/stat; " + assertion('test $parent = $1', "adopted")
        self.run_text(0, guests("app", image=self.image(), run="(sh /files/orphan.sh $$ &); " + IDLE) + file("orphan.sh", orphan))

    def test_entrypoint_that_requires_pid_1_gets_an_explanatory_error(self):
        def start(run):
            return self.run_text(2, guests("app", image=self.image(), run=run, ready={"port": 80}) + CHECK)
        self.assertIn("help: the entry point is not process 1, because", start("test $$ = 1 || echo can only run as pid 1; exit 100"))
        self.assertNotIn("process 1", start("echo the PID file exists; exit 1"))
        self.assertIn("help: the image lacks server", start("server"))


class Names(images_test.WithImages):
    def test_a_listener_on_the_ipv6_wildcard_accepts_other_nodes(self):
        server = """import _socket, os
listener = _socket.socket(_socket.AF_INET6); listener.bind(("::", 80)); listener.listen()
while True: connection, peer = listener._accept(); os.write(connection, peer[0].encode() + b"\\n")"""
        self.run_text(0, guests("web", run="exec python3 -S /files/web.py", ready={"port": 80}) + guests("test") + file("web.py", server) +
                      command("bash -c 'read -r peer < /dev/tcp/web/80; test $peer = ::ffff:{ip}'"))

    def test_container_name_resolves_only_while_the_container_runs(self):
        lookups = "for i in 1 2 3 4 5; do sleep 0.4; getent ahostsv4 api >/dev/null && printf y || printf n; done > /tmp/found"
        api = guests("api", image=self.image(), run="test -e /data/ran && { sleep 0.4; exit 0; }; >/data/ran; sleep 1.4")
        self.run_text(0, api + guests("test") + command(lookups, at="0s", name="lookups") + command('grep -x ynynn /tmp/found') +
                      faults({"at": "600ms", "do": "crash", "node": "api", "for": "400ms"}), "--set", "run.length=2s")

    def test_dns_server_resolves_names_and_aliases_and_rejects_malformed_queries(self):
        queries = r"""import socket, struct
socket.socket(type=socket.SOCK_DGRAM).bind(("", 53))
def send(query):
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.sendto(query, ("127.0.0.11", 53))
        response = server.recv(512)
    return response[3] & 15, response[7], response[len(query):]
def query(name, kind):
    return struct.pack(">6H", 7, 0x100, 1, 0, 0, 0) + bytes([len(name)]) + name + struct.pack(">BHH", 0, kind, 1)
assert send(query(b"API", 1))[:2] == (0, 2) and send(query(b"api", 28))[:2] == (0, 0) and send(query(b"other", 1))[:2] == (3, 0)
assert {send(query(b"api", 1))[2][12:16] for _ in range(20)} == {bytes([10, 0, 0, 1]), bytes([10, 0, 0, 2])}
assert all(send(query(b"api", 1)[:size])[0] == 1 for size in range(12, 21))
assert sorted(socket.gethostbyname_ex("api")[2]) == ["10.0.0.1", "10.0.0.2"] and socket.gethostbyaddr("10.0.0.2")[0] == "api-2"
"""
        self.run_text(0, guests("api-1", "api-2", aliases=["api"], image=self.image(), run=IDLE) + guests("test") +
                      file("queries.py", queries) + command("python3 -S /files/queries.py") +
                      command('case "$(cat /etc/resolv.conf)" in "nameserver 127.0.0.11"*) ;; *) false; esac', node="api-1", name="resolver"))


class KillProcess(images_test.WithImages):
    # It waits forever for the result of a worker that was killed.
    POOL = "while :; do sleep 0.3 || exec cat; >/tmp/progress; done"
    PROGRESS = command("rm -f /tmp/progress; sleep 2; test -e /tmp/progress", node="worker")

    def kill(self, code, run, process, **keys):
        return self.run_text(code, guests("worker", run=run, **keys) + self.PROGRESS +
                             faults({"at": "500ms", "do": "kill-process", "node": "worker", "process": process}), "-v")

    def test_fault_kills_only_the_matching_process(self):
        self.assertIn("killed sleep (process", self.kill(1, self.POOL, "sl*"))
        self.kill(0, self.POOL.replace(" || exec cat", ""), "sleep")
        self.assertIn("worker had no such process", self.kill(4, self.POOL, "other"))

    def test_restart_policy_applies_when_the_main_process_is_killed(self):
        self.assertIn("exited with code 137", self.kill(0, self.POOL, "sh", restart="on-failure"))
        self.assertIn("worker halted", self.kill(1, self.POOL, "sh"))

    def test_fuzzing_finds_a_worker_pool_hang_and_passes_a_correct_pool(self):
        for code, run in (1, self.POOL), (0, self.POOL.replace(" || exec cat", "")):
            scenario = self.write("s.toml", HEAD + guests("worker", run=run, restart="always") + self.PROGRESS)
            self.call(code, "fuzz", scenario, "--seeds", "1..40", "-j", "1", "--out", self.results)

    def test_fuzzer_kills_processes_only_on_servers_with_a_restart_policy(self):
        scenario = self.write("s.toml", HEAD + guests("plain", run=IDLE) + guests("worker", run=IDLE, restart="always") +
                              guests("job", role="job", run="true", restart="on-failure") +
                              guests("spared", run=IDLE, restart="always", exclude_faults=["crash"]))
        dumps = [tomllib.loads(test_util.wringer("fuzz", scenario, "--dump", "--seed", str(seed)).stdout) for seed in range(9, 41)]
        self.assertEqual({fault["node"] for dump in dumps for fault in dump["faults"].get("timeline", []) if fault["do"] == "kill-process"},
                         {"worker"})


class Recreate(images_test.WithImages):
    SERVER = "import _socket, os\ns = _socket.socket(); s.bind(('', 80)); s.listen()\nwhile True: os.close(s._accept()[0])"
    RECREATE = {"at": "300ms", "do": "recreate", "node": "api", "for": "200ms"}
    # It resolves the name once, or for each connection.
    PROXY = "exec bash -c 'to={}; while :; do : < /dev/tcp/$to/80 && >/tmp/progress; sleep 0.3; done'"
    CACHED = PROXY.format('$(getent ahostsv4 api | head -1 | cut -d" " -f1)')
    PROGRESS = command("rm -f /tmp/progress; sleep 2; test -e /tmp/progress", node="proxy")

    def api(self, **keys):
        # The image has no Python, so it gets the host's.
        host = [path for path in ("/usr", "/lib", "/lib64") if os.path.exists(path)]
        return (guests("api", image=self.image(), folders=host, run="exec /usr/bin/python3 -S /files/server.py", ready={"port": 80}, **keys) +
                file("server.py", self.SERVER))

    def stack(self, proxy, **keys):
        return self.api() + guests("proxy", run=proxy, depends_on=["api"], **keys) + self.PROGRESS

    def test_recreate_stops_the_container_gracefully_and_keeps_only_its_volumes(self):
        run = "echo run >> /root-file; echo run >> /v/file; trap 'echo stop >> /v/file; exit' TERM; while :; do sleep 0.05; done"
        text = guests("api", image=self.image(), volumes=["/v"], run=run) + command("echo '<'$(cat /root-file) / $(cat /v/file)'>'", node="api")
        for keep_root, files in (False, "<run / run stop run>"), (True, "<run run / run stop run>"):
            self.assertIn(files, self.run_text(0, text + faults(self.RECREATE | {"keep_root": keep_root}), "--log", "node"))

    def test_connection_to_the_old_ip_address_is_refused_after_recreate(self):
        said = self.run_text(1, self.stack(self.CACHED) + faults(self.RECREATE), "-v", "--log", "node")
        self.assertIn("api got a fresh root and the new address 10.0.128.1", said)
        self.assertIn("/dev/tcp/10.0.0.1/80: Connection refused", said)
        self.assertIn("FAIL safety/always", said)

    def test_hostname_resolves_to_the_new_address_after_further_faults(self):
        power = {"do": "power-loss", "node": "api", "for": "100ms"}
        again = self.RECREATE | {"at": "700ms"}
        for others, address in ([again], "10.0.132.1"), ([power | {"at": "250ms"}], "10.0.128.1"), ([power | {"at": "800ms"}], "10.0.128.1"):
            said = self.run_text(0, self.stack(self.PROXY.format("api")) + command("cat /etc/hosts", node="api", name="hosts") +
                                 faults(self.RECREATE, *others), "--log", "node")
            self.assertIn(address + " api", said)

    def test_container_keeps_its_ip_address_if_it_is_used_without_a_dns_lookup(self):
        self.write("address", "10.0.0.1")
        uses = [self.stack(self.PROXY.format("$(cat {here}/address)"), folders=["{here}"]),
                self.api() + guests("test") + command("bash -c ': < /dev/tcp/10.0.0.1/80'"),
                self.api(environment=["ADVERTISE={ip}"]) + CHECK]
        for text in uses:
            self.assertIn("its old address", self.run_text(0, text + faults(self.RECREATE), "-v"))
        self.assertIn("the new address", self.run_text(0, self.api(environment=["OTHERS=10.0.0.12 110.0.0.1"]) + CHECK + faults(self.RECREATE), "-v"))

    def test_restarted_container_can_rebind_its_port_without_so_reuseaddr(self):
        # The server closes first, and sets no SO_REUSEADDR.
        proxy = "exec bash -c 'while :; do cat < /dev/tcp/api/80 && >/tmp/progress; sleep 0.3; done'"
        self.run_text(0, self.stack(proxy) + faults(self.RECREATE | {"do": "crash"}))

    def test_recreate_fault_requires_a_node_with_an_image(self):
        self.assertIn("api has no image", self.run_text(2, guests("api", run=IDLE) + CHECK + faults(self.RECREATE)))
        self.assertIn("api is not a container", self.run_text(4, guests("api", run=IDLE) + CHECK + faults(self.RECREATE | {"node": "any"})))

    def test_fuzzing_finds_a_stale_cached_address_and_passes_a_correct_client(self):
        for code, proxy in (1, self.CACHED), (0, self.PROXY.format("api")):
            text = self.stack(proxy, exclude_faults=["*"])
            self.call(code, "fuzz", self.write("s.toml", HEAD + text), "--seeds", "1..40", "-j", "1", "--out", self.results)

    def generated(self, text):
        scenario = self.write("s.toml", HEAD + text)
        dumps = [test_util.wringer("fuzz", scenario, "--dump", "--seed", str(seed), cwd=self.folder, env={"WRINGER_CACHE": self.path("cache")}).stdout
                 for seed in range(9, 69)]  # the seeds after the probes
        return [fault for dump in dumps for fault in tomllib.loads(dump)["faults"].get("timeline", [])]

    def test_power_loss_exclusion_extends_to_nodes_that_share_a_disk(self):
        def container(name, *volumes, **keys):
            return guests(name, image=self.image(), run=IDLE, volumes=list(volumes), **keys)
        text = (container("a", "x:/x", exclude_faults=["power-loss"]) + container("b", "x:/x", "y:/y") + container("c", "y:/y", "./d:/d") +
                container("nested", "./d/{node}:/d") + container("apart", "z:/z") + command("true", node="a"))
        hit = {str(fault["node"]) for fault in self.generated(text) if fault["do"] == "power-loss"}
        self.assertEqual(hit - {"same"}, {"apart"})

    def test_data_directory_survives_recreate_only_if_declared_as_a_volume(self):
        text = command("mkdir -p /data; echo >/data/file", at="start", node="api", name="write") + command("test -e /data/file", node="api")
        image = self.image(base=images_test.tar_of(images_test.programs("sh", "sleep", "mkdir")))
        for code, volumes in (1, []), (0, ["/data"]):
            self.run_text(code, guests("api", image=image, run=IDLE, volumes=volumes) + text + faults(self.RECREATE))

    def test_fuzzer_recreates_only_containers_that_can_tolerate_it(self):
        def container(name, **keys):
            return guests(name, image=self.image(), run=IDLE, **keys)
        text = (container("store", volumes=["data:/v"]) + container("rooted", volumes=["./conf:/v"]) + container("visited", volumes=["/v"]) +
                container("spared", exclude_faults=["crash"]) + guests("test", image=self.image(), role="driver") + guests("host", run=IDLE, restart="always") +
                command("true", node="store") + command("true", at="start", node="visited", name="setup"))
        self.assertEqual({(fault["node"], fault.get("keep_root", False)) for fault in self.generated(text) if fault["do"] == "recreate"},
                         {("store", False), ("rooted", True), ("visited", True)})
        kinds = {fault["do"] for fault in self.generated(text + table("[fuzz]", exclude=["crash"]))}
        self.assertFalse(kinds & {"recreate", "kill-process"})


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
