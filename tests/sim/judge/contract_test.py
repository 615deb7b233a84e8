"""Property tests of the rules by which Wringer does what a scenario says.

    contract_test.py PROGRAM SYSTEM

PROGRAM is `wringer`, or for the system "library" a program that uses the library. The keys
come from the program's own dumps and schema, so a new key is covered without a new test.
"""
import json
import os
import pathlib
import random
import re
import subprocess
import sys
import tempfile
import tomllib
import unittest

HERE = pathlib.Path(__file__).resolve().parent
PROGRAM, SYSTEM = sys.argv[1:3]

# A correct and cheap system of each kind, as dotted keys.
BASES = {
    "kv": {"name": "sound", "run.length": "3s", "replication.model": "raft"},
    "library": {"name": "sound", "run.length": "3s", "run.settle": "1s"},
    "programs": {
        "system": "programs", "name": "sound", "run.length": "3s", "run.settle": "1s",
        "guests": [{"nodes": ["n1", "n2", "n3"], "folders": [str(HERE)], "ready": {"port": 7000},
                    "run": f"exec python3 -S {HERE}/store.py sound {{node}}"}],
        "client.protocol": "command", "client.run": f"exec python3 -S {HERE}/client.py {{servers}}",
        "workload.pace": "closed 100ms", "workload.clients": 2},
    "maelstrom": {
        "system": "maelstrom", "name": "sound", "run.length": "3s", "run.settle": "1s", "cluster.nodes": 3,
        "maelstrom.workload": "lin-kv", "maelstrom.gap": "50ms", "maelstrom.folders": [str(HERE)],
        "maelstrom.run": f"exec python3 -S {HERE}/node.py sound", "workload.timeout": "250ms"},
}
BASE = BASES[SYSTEM]
HAS_GUESTS = SYSTEM in ("programs", "maelstrom")
# The dump of a later seed needs probes, which are expensive with guests.
SAMPLES = 2 if HAS_GUESTS else 24
LIGHT_LOAD = {} if HAS_GUESTS else {"workload.clients": 2, "workload.pace": "closed 20ms"}
ENVIRONMENT = ("network.", "disk.", "clocks.", "workload.")
# These have rules of their own, or only describe the run.
NO_SETTINGS = ("faults.", "expect.", "fuzz.", "seed", "tags")
PAUSE = {"id": "written", "at": "1s", "do": "pause", "node": "n2", "for": "300ms"}
UNREACHABLE = {"id": "never", "when": {"event": "node-up", "count": 9999}, "do": "crash", "node": "n1", "for": "1ms"}
# The parameters of each fault type that needs others than ON_NODE, and the design that it needs.
ON_NODE = {"node": "n2", "for": "300ms"}
PARAMETERS = {
    "partition": {"isolate": "n2", "for": "300ms"}, "link": {"between": ["n1", "n2"], "delay": "20ms", "for": "300ms"},
    "clock-step": {"node": "n2", "by": "1s"}, "clock-drift": ON_NODE | {"rate": "100ppm"},
    "io-error": ON_NODE | {"on": ["write"]}, "io-hang": ON_NODE | {"on": ["write"]},
    "membership": {"node": "n2", "action": "remove"}, "config": {"node": "n2", "action": "grant"}, "heal": {},
    "split-shard": {"key": "k2"}, "move-shard": {"key": "k2", "group": 3}, "merge-shard": {"key": "k2"},
    "stall": {"when": {"log": "never printed"}, "node": "same", "for": "1ms"}, "recreate": ON_NODE | {"node": "any"},
} | dict.fromkeys(["bit-rot", "bad-sector", "reset-connections", "kill-process"], {"node": "n2"})
DESIGNS = {"config": {"replication.model": "primary_backup"}} | dict.fromkeys(
    ["split-shard", "move-shard", "merge-shard"], {"cluster.groups": 2})
# Other steps without which a type has no effect.
REBOOT = {"at": "1100ms", "do": "power-loss", "node": "n2", "for": "10ms"}
OTHER_STEPS = {"misdirected-read": [REBOOT], "lost-write": [REBOOT], "heal": [PAUSE | {"at": "900ms"}],
               "merge-shard": [{"at": "500ms", "do": "split-shard", "key": "k2"}]}
ONLY_FOR_GUESTS = {"stall", "shutdown", "reset-connections", "kill-process", "recreate"}


def toml(value):
    if isinstance(value, dict):
        return "{ " + ", ".join(f"{json.dumps(key)} = {toml(item)}" for key, item in value.items()) + " }"
    if isinstance(value, list):
        return "[" + ", ".join(map(toml, value)) + "]"
    return json.dumps(value)


def flatten(table, prefix=""):
    keys = {}
    for key, value in table.items():
        if isinstance(value, dict) and value:
            keys |= flatten(value, f"{prefix}{key}.")
        else:
            keys[prefix + key] = value
    return keys


def settings_of(keys):
    return {key: value for key, value in keys.items() if not key.startswith(NO_SETTINGS)}


def step_of(kind):
    return {"id": kind, "at": "1s", "do": kind} | PARAMETERS.get(kind, ON_NODE)


class ContractTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = directory.name

    def call(self, command, keys, *flags):
        """Runs the command on a scenario of BASE and `keys`, which may also be its whole text."""
        text = keys if isinstance(keys, str) else "".join(
            f"{key} = {toml(value)}\n" for key, value in (BASE | keys).items())
        pathlib.Path(self.directory, "s.toml").write_text(text, encoding="utf-8")
        if not command.startswith("scenario"):
            flags += ("--reruns", 0)  # only the verdict matters here
        return subprocess.run([PROGRAM, *command.split(), "s.toml", *map(str, flags)], cwd=self.directory,
                              env=os.environ | {"NO_COLOR": "1"}, capture_output=True, text=True, check=False)

    def dump(self, keys, seed=None, *flags):
        """The keys of the scenario as written, or of the generated run of `seed`. None if it is invalid."""
        done = self.call("scenario dump", keys) if seed is None else self.call("fuzz", keys, "--seed", seed, "--dump", *flags)
        self.assertIn(done.returncode, (0, 2), done.stderr)
        return flatten(tomllib.loads(done.stdout)) if done.returncode == 0 else None

    def schema(self, *path):
        """A part of the JSON Schema, which describes only the program's default system."""
        node = json.loads(subprocess.run([PROGRAM, "scenario", "schema"], capture_output=True, check=True).stdout)
        for key in path:
            node = node.get("items", node)["properties"][key]
        return node

    def run_json(self, keys, *flags, command="run", seed=1):
        done = self.call(command, keys, "--seed", seed, "--json", "--no-keep", *flags)
        return done.returncode, json.loads(done.stdout)


class ExplicitSettings(ContractTest):
    def scenarios(self):
        """Valid sets of keys. Their values are the defaults, or those of a generated run."""
        draw = random.Random(1)
        defaults = settings_of(self.dump({}))
        everything = ["network", "disk", "clocks", "workload"] + (
            ["cluster", "storage", "wal", "replication", "workload.levels"] if SYSTEM == "kv" else [])
        for seed in range(1, SAMPLES + 1):
            values = defaults if seed % 2 else settings_of(self.dump({"fuzz.vary": everything}, seed))
            chosen = {key: values[key] for key in sorted(values)
                      if key == "replication.model" or key not in BASE and draw.random() < 0.4}
            # Without one key, the others may not fit together.
            keys = chosen if self.dump(chosen) else values
            self.assertIsNotNone(self.dump(keys), keys)
            yield seed, keys

    def test_fuzzer_varies_only_environment_settings_that_the_scenario_omits(self):
        varied, models = set(), set()
        for seed, keys in self.scenarios():
            plain, generated = self.dump(keys), self.dump(keys, seed)
            self.assertIsNotNone(generated, keys)
            changed = {key for key in settings_of(plain | generated) if generated.get(key) != plain.get(key)}
            free = {key for key in changed if key.startswith((*ENVIRONMENT, "sync_before_load", "run.ending", "run.park_go_monitor"))
                    and key not in BASE | keys and not key.startswith("workload.levels.")}
            self.assertEqual(changed, free, keys)
            varied |= changed
            models.add(plain.get("replication.model"))
        self.assertTrue(varied or HAS_GUESTS)
        self.assertTrue(SYSTEM != "kv" or models >= {"raft", "primary_backup", "quorum"}, models)

    def test_setting_has_the_same_effect_in_the_file_and_on_the_command_line(self):
        for seed, keys in self.scenarios():
            # A mix in the file also writes the weights that it omits.
            moved = {key: value for key, value in keys.items() if key not in BASE and ".mix." not in key}
            flags = [word for key, value in moved.items() for word in ("--set", f"{key}={toml(value)}")]
            rest = {key: value for key, value in keys.items() if key not in moved}
            self.assertEqual(self.dump(rest, seed, *flags), self.dump(keys, seed))

    def test_fuzz_vary_lets_the_fuzzer_override_explicit_settings(self):
        keys = {"network.order": "fifo", "network.latency": "7ms"}
        latencies = {self.dump(keys | {"fuzz.vary": ["network"]}, seed)["network.latency"] for seed in (1, 2)}
        self.assertNotIn("7ms", latencies)
        self.assertEqual(self.call("fuzz", {"fuzz.vary": ["netwrok"]}).returncode, 2)

    @unittest.skipIf(SYSTEM != "kv", "only the database has features")
    def test_fuzzer_feature_that_conflicts_with_explicit_settings_is_an_error(self):
        for feature, keys in ("expiry", {"workload.mix": {"get": 1, "put": 1}}), ("long-fault", {"faults.random.crash.weight": 1}):
            self.assertIsNone(self.dump(keys, 1, "--feature", feature), feature)
        self.assertIsNotNone(self.dump({}, 1, "--feature", "expiry"))

    @unittest.skipIf(SYSTEM == "kv", "the feature is its own")
    def test_fuzzer_feature_unsupported_by_the_system_is_an_error(self):
        self.assertIsNone(self.dump({}, 1, "--feature", "long-fault"))


class Expectations(ContractTest):
    def examples(self):
        """One value for each key of [expect], from the reference."""
        names = [SYSTEM] if HAS_GUESTS else []
        text = subprocess.run([PROGRAM, "scenario", "reference", *names], capture_output=True, text=True, check=True).stdout
        found = {}
        for table, body in re.findall(r"(?ms)^### `\[(expect[.\w]*)\]`(.*?)(?=^#|\Z)", text):
            rows = re.findall(r"(?m)^\| `(\w+)` \|[^|]*\| ([^|]*) \|.*\| (.*) \|$", body)
            for key, default, example in rows if table == "expect" else rows[:1]:
                found[f"{table}.{key}"] = tomllib.loads("x = " + (example or default).strip("`"))["x"]
        return found

    def test_every_expectation_key_is_evaluated_as_documented(self):
        manual = (HERE.parents[2] / "docs/reference/scenarios.md").read_text(encoding="utf-8")
        classes = {key: name for name, keys in re.findall(r"(?m)^\| (Guarantees|Outcomes|Coverage)[^|]*\|([^|]*)", manual)
                   for key in re.findall(r"`(\w+)`", keys)}
        needs = {"sessions": {"workload.keys.count": 1}, "isolation": {"workload.mix": {"multi": 1}} if SYSTEM == "kv" else {}}
        # These loads have no transactions or queues, and only programs have a readiness check.
        unmeasurable = {"kv": [], "programs": ["isolation", "queue_order"]}.get(SYSTEM, ["isolation", "queue_order", "nodes_recover"])
        examples = self.examples()
        self.assertGreater(len(examples), 3)
        if not HAS_GUESTS:
            self.assertEqual({key.split(".")[1] for key in examples}, set(self.schema("expect")["properties"]))
        for path, value in examples.items():
            key = path.split(".")[1]
            for command in ["run"] if HAS_GUESTS else ["run", "fuzz", "fuzz --beyond"]:
                with self.subTest(key=key, command=command):
                    keys = LIGHT_LOAD | {path: value, "faults.timeline": [PAUSE]} | needs.get(key, {})
                    code, run = self.run_json(keys, command=command)
                    self.assertNotEqual(code, 2, run)
                    result, = (one for one in run["verdict"]["expectations"] if one["key"] == key)
                    if command == "run":
                        self.assertEqual(result["status"] == "unjudged", key in unmeasurable, result)
                    else:
                        dropped = (result["status"], result["reason"]) == ("unjudged", "generated runs judge only guarantees")
                        self.assertEqual(dropped, classes[key] != "Guarantees", result)
                    self.assertTrue(result["status"] == "held" or result["reason"], result)
                    self.assertTrue(result["status"] != "violated" or code == 1, result)

    @unittest.skipIf(SYSTEM == "maelstrom", "its workloads have their own limits")
    def test_measured_availability_and_outage_match_the_injected_pauses(self):
        # Without elections, the service resumes when the pause ends.
        design = {"replication.model": "single", "cluster.nodes": 1} if SYSTEM == "kv" else {}
        for pace in ["closed 20ms"] + (["open 200/s"] if SYSTEM == "kv" else []):
            for pauses, length in [(1, 1.5), (3, 0.25), (4, 0.5)][:1 if HAS_GUESTS else None]:
                timeline = [{"at": "500ms", "do": "pause", "node": "all", "for": f"{length}s",
                             "every": f"{round(1000 * length) + 100}ms", "times": pauses}]
                # Only the first calls of a pause time out, so retries hardly prolong the outage.
                # The clients of the library's store give up after 1 s by themselves.
                timeout = "100ms" if SYSTEM == "library" else f"{round(1000 * length) - 60}ms"
                keys = {"workload.pace": pace, "workload.clients": 2, "workload.timeout": timeout, "faults.timeline": timeline,
                        "expect": {"availability": {"min": "100%"}, "write_outage": "100ms", "read_outage": "100ms"}}
                with self.subTest(pace=pace, pauses=pauses, length=length):
                    code, run = self.run_json(design | keys)
                    self.assertEqual(code, 1)
                    results = {one["key"]: one for one in run["verdict"]["expectations"]}
                    available = float(re.search(r"was ([\d.]+) %", results["availability"]["reason"])[1]) / 100
                    # A client notices a pause only at its next call.
                    self.assertAlmostEqual(available, 1 - pauses * length / 3, delta=0.04)
                    # In a closed loop, all clients may be waiting for writes.
                    for key in ["write_outage"] + (["read_outage"] if "open" in pace else []):
                        number, unit = re.match(r"([\d.]+) (m?s)", results[key]["reason"]).groups()
                        self.assertAlmostEqual(float(number) / (1000 if unit == "ms" else 1), length, delta=0.11)

    @unittest.skipIf(SYSTEM != "kv", "the measurement does not depend on the system")
    def test_only_permanent_faults_affect_the_baseline_latency(self):
        keys = {"replication.model": "single", "cluster.nodes": 1, "run.length": "4s",
                "workload": {"clients": 1, "pace": "closed 500ms", "timeout": "5s", "mix": {"put": 1}}}
        pauses = {"at": "0s", "do": "pause", "node": "n1", "for": "400ms", "every": "900ms"}
        slow = {"at": "0s", "do": "link", "between": ["n1", "clients"], "delay": "200ms"}
        said = [self.call("run", keys | {"faults.timeline": [step]}, "--seed", 1).stdout for step in (pauses, slow)]
        self.assertEqual(["longest outage" in text for text in said], [True, False], said)

    @unittest.skipIf(SYSTEM != "kv", "it needs an open loop")
    def test_read_outage_is_inconclusive_while_all_clients_wait_for_writes(self):
        split = {"at": "1s", "do": "partition", "sides": [["n1"], ["n2"], ["n3"]], "for": "500ms"}
        keys = {"workload.clients": 2, "workload.timeout": "2s", "workload.levels.read": "local",
                "faults.timeline": [split], "expect.read_outage": "200ms"}
        self.assertEqual([self.run_json(keys | {"workload.pace": pace})[0] for pace in ("open 200/s", "closed 10ms")], [0, 4])

    @unittest.skipIf(SYSTEM != "kv", "it needs reads that wait for every backup")
    def test_write_outage_limit_does_not_pass_while_all_clients_wait_for_reads(self):
        cut = {"at": "1s", "do": "partition", "from": "n1", "to": "n3", "for": "1500ms"}
        keys = {"replication.model": "primary_backup", "replication.primary_backup": {"ack": "semi-sync", "failover": "none"},
                "workload.levels.read": "strong", "workload.timeout": "5s", "faults.timeline": [cut], "expect.write_outage": "100ms"}
        self.assertIn(self.run_json(keys)[0], (1, 4))
        self.assertEqual(self.run_json(keys | {"workload.pace": "open 200/s"})[0], 0)

    @unittest.skipIf(SYSTEM == "maelstrom", "its workloads have their own limits")
    def test_outage_truncated_by_the_end_of_the_run_does_not_pass_its_limit(self):
        timeline = [{"at": "2500ms", "do": "pause", "node": "all", "for": "1min"}]
        code, _ = self.run_json(LIGHT_LOAD | {"faults.timeline": timeline, "expect.write_outage": "2s"})
        self.assertIn(code, (1, 4))

    @unittest.skipIf(SYSTEM == "maelstrom", "its workloads have their own limits")
    def test_fuzz_checks_outage_limits_only_against_the_unmodified_scenario(self):
        keys = LIGHT_LOAD | {"faults.timeline": [PAUSE | {"node": "all"}]}
        self.assertEqual(self.call("fuzz", keys | {"expect.write_outage": "100ms"}, "--seeds", 1).returncode, 1)
        done = self.call("fuzz", keys | {"expect.write_outage": "2500ms"}, "--seeds", 2)
        self.assertIn("expect.write_outage held in 2 runs as written; not judged under generated faults", done.stdout)

    @unittest.skipIf(SYSTEM != "kv", "it needs elections")
    def test_fuzz_is_inconclusive_if_a_scripted_fault_misses_in_the_unmodified_run(self):
        late = {"id": "late", "when": {"event": "leader-changed", "count": 2}, "do": "crash", "node": "all", "for": "1500ms"}
        done = self.call("fuzz", LIGHT_LOAD | {"faults.timeline": [PAUSE | {"for": "20ms"}, late], "expect.write_outage": "1s"}, "--seeds", 6)
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertNotIn("write_outage held", done.stdout)

    @unittest.skipIf(SYSTEM != "kv", "it needs an open loop")
    def test_limits_and_figures_end_with_the_load_although_a_fault_outlasts_it(self):
        timeline = [{"at": "2500ms", "do": "crash", "node": ["n1", "n2"]}]
        for limit, expected in ("1s", 4), ("400ms", 1):
            code, run = self.run_json({"workload.pace": "open 100/s", "faults.timeline": timeline, "expect.write_outage": limit})
            self.assertEqual(code, expected)
            self.assertAlmostEqual(run["longest_outage"]["writes"]["length_ns"], 0.5e9, delta=0.05e9)

    @unittest.skipIf(SYSTEM != "kv", "it needs an open loop")
    def test_request_interrupted_by_a_fault_is_excluded_from_fault_free_availability(self):
        for window in {}, {"window": "500ms"}:
            keys = {"workload.pace": "open 1000/s", "faults.timeline": [{"at": "1s", "do": "crash", "node": "all"}],
                    "expect.availability": {"min": "100%", "outside_faults": True} | window}
            self.assertEqual({self.run_json(keys, seed=seed)[0] for seed in range(1, 4)}, {0})

    @unittest.skipIf(HAS_GUESTS, "it takes many runs")
    def test_fuzz_checks_limits_with_every_seed_if_the_scenario_has_random_faults(self):
        keys = LIGHT_LOAD | {"faults.random.pause": {"weight": 1, "for": "1s"}, "faults.random.gap": "500ms", "expect.latency.max": "500ms"}
        codes = [self.run_json(keys, seed=seed)[0] for seed in range(1, 13)]
        self.assertGreaterEqual(set(codes), {0, 1})
        lucky = {"seed": codes.index(0) + 1}
        self.assertEqual(self.call("fuzz", keys | lucky, "--seeds", 12).returncode, 1)

    @unittest.skipIf(HAS_GUESTS, "it takes many runs")
    def test_fuzz_checks_limits_with_every_seed_if_the_scenario_has_a_timeline(self):
        keys = LIGHT_LOAD | {"faults.timeline": [PAUSE | {"node": "all", "for": "100ms..900ms"}], "expect.write_outage": "500ms"}
        codes = [self.run_json(keys, seed=seed)[0] for seed in range(1, 7)]
        self.assertGreaterEqual(set(codes), {0, 1})
        done = self.call("fuzz", keys | {"seed": codes.index(0) + 1}, "--seeds", 6, "--json")
        missed = [one["count"] for one in json.loads(done.stdout)["buckets"] if one["violation"] == "expectation/write-outage"]
        self.assertEqual((done.returncode, sum(missed)), (1, codes.count(1)))

    @unittest.skipIf(HAS_GUESTS, "the rule does not depend on the system")
    def test_run_and_sweep_are_inconclusive_if_no_operation_of_the_load_succeeds(self):
        keys = LIGHT_LOAD | {"run.length": "1s", "workload.timeout": "100ms",
                             "faults.timeline": [{"at": "0s", "do": "partition", "sides": [["clients"], ["all"]]}]}
        for command, flags in ("run", ["--seed", 1]), ("sweep", ["--seeds", 2]):
            done = self.call(command, keys, *flags)
            self.assertEqual(done.returncode, 4, done.stdout + done.stderr)
            self.assertIn("succeeded during the load", " ".join(done.stdout.split()))

    @unittest.skipIf(SYSTEM != "programs", "the rule does not depend on the system")
    def test_run_is_inconclusive_if_an_expected_guarantee_is_never_tested(self):
        keys = LIGHT_LOAD | {"expect.serves": "with-majority", "expect.tolerates_loss_of": [], "run.length": "800ms"}
        done = self.call("run", keys, "--seed", 1)
        self.assertEqual(done.returncode, 4, done.stdout + done.stderr)
        self.assertIn("expect.serves", done.stdout.splitlines()[-1])

    @unittest.skipIf(SYSTEM != "kv", "the rule does not depend on the system")
    def test_expected_violation_is_allowed_but_not_required_in_fuzzed_runs(self):
        keys = LIGHT_LOAD | {"faults.timeline": [PAUSE | {"node": "all"}, UNREACHABLE], "expect.write_outage": "100ms",
                             "expect.violation": "expectation/write-outage"}
        done = self.call("fuzz", keys, "--seeds", 2)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("is expected as written, and permitted under generated faults", done.stdout)
        self.assertNotIn("write_outage held", done.stdout)

    @unittest.skipIf(SYSTEM != "kv", "other clients do not retry")
    def test_short_client_timeout_does_not_make_a_latency_limit_pass(self):
        keys = {"faults.timeline": [PAUSE | {"node": "all"}], "workload.pace": "open 100/s", "workload.retries": 0, "expect.latency.p99": "100ms"}
        self.assertEqual([self.run_json(keys | {"workload.timeout": timeout})[0] for timeout in ("1s", "20ms")], [1, 4])

    @unittest.skipIf(SYSTEM != "kv", "the rule does not depend on the system")
    def test_requiring_a_guarantee_and_allowing_its_violation_is_rejected(self):
        self.assertIsNone(self.dump({"expect.lost_acks": 0, "expect.also": ["safety/lost-ack"]}))


class Steps(ContractTest):
    def test_fault_that_never_fires_makes_the_run_inconclusive_unless_optional(self):
        self.assertEqual(self.run_json(LIGHT_LOAD | {"faults.timeline": [PAUSE]})[0], 0)
        self.assertEqual(self.run_json(LIGHT_LOAD | {"faults.timeline": [PAUSE, UNREACHABLE | {"optional": True}]})[0], 0)
        keys = LIGHT_LOAD | {"faults.timeline": [PAUSE, UNREACHABLE]}
        for command, flags in ("run", ["--seed", 1]), ("sweep", ["--seeds", 2]):
            done = self.call(command, keys, *flags)
            self.assertEqual(done.returncode, 4, done.stdout)
            self.assertIn('step "never"', done.stdout)
        done = self.call("fuzz", keys, "--seeds", 2)
        self.assertIn('step "never" happened in 0 of 3 runs', done.stdout)
        # The store of the programs does not survive a torn write.
        self.assertIn(done.returncode, (1, 4) if SYSTEM == "programs" else (4,), done.stdout)

    @unittest.skipIf(SYSTEM != "kv", "it needs roles")
    def test_run_is_inconclusive_if_a_fault_targets_a_role_that_no_node_has(self):
        down = {"at": "900ms", "do": "crash", "node": "follower", "for": "600ms"}
        for roles, code in (["leader", "follower"], 0), (["follower", "follower"], 4):
            timeline = [down, step_of("crash") | {"node": roles}]
            self.assertEqual(self.run_json(LIGHT_LOAD | {"faults.timeline": timeline})[0], code, roles)

    def test_run_is_inconclusive_if_a_fault_cannot_apply_to_a_down_node(self):
        down = {"at": "900ms", "do": "crash", "node": "n2", "for": "600ms"}
        kinds = {"kv": ["lost-write", "misdirected-read", "ignored-sync"], "programs": ["reset-connections"]}.get(SYSTEM, [])
        cases = [(down, kind, 4) for kind in ["pause", *kinds]]
        if SYSTEM == "kv":
            cases += [(down, "crash", 0), (down | {"do": "foreign-disk"}, "wipe", 4)]
        for first, kind, code in cases:
            self.assertEqual(self.run_json(LIGHT_LOAD | {"faults.timeline": [first, step_of(kind)]})[0], code, kind)

    def test_run_is_inconclusive_if_the_workload_ends_before_a_fault_does(self):
        done = self.call("run", LIGHT_LOAD | {"faults.timeline": [PAUSE | {"at": "2800ms", "for": "1s"}]}, "--seed", 1)
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertIn("of its 1 s", " ".join(done.stdout.split()))

    def test_fault_repetitions_that_exceed_the_run_length_are_rejected(self):
        valid = [self.dump({"faults.timeline": [PAUSE | {"every": "500ms", "times": times}]}) is not None for times in (4, 5)]
        self.assertEqual(valid, [True, False])

    @unittest.skipIf(SYSTEM != "kv", "it needs shards")
    def test_membership_change_is_retried_in_the_group_that_rejected_it(self):
        busy = {"at": "1s", "do": "membership", "action": "add-learner", "group": 1, "node": "n3"}
        timeline = [busy, step_of("membership") | {"at": "1000100us"}]
        self.assertEqual(self.run_json(LIGHT_LOAD | {"cluster.groups": 2, "faults.timeline": timeline})[0], 0)

    @unittest.skipIf(SYSTEM not in ("kv", "programs"), "these two have all fault types")
    def test_every_scripted_fault_type_must_fire_and_is_preserved_by_fuzzing(self):
        kinds = set(self.schema("faults", "timeline", "do")["enum"])
        for kind in sorted(ONLY_FOR_GUESTS if HAS_GUESTS else kinds - ONLY_FOR_GUESTS):
            with self.subTest(kind):
                step, design = step_of(kind), LIGHT_LOAD | DESIGNS.get(kind, {})
                never = {"when": UNREACHABLE["when"]} | {key: value for key, value in step.items() if key != "at"}
                done = self.call("run", design | {"faults.timeline": [PAUSE, never]}, "--seed", 1)
                self.assertEqual(done.returncode, 4, done.stdout + done.stderr)
                self.assertIn(f'step "{kind}"', done.stdout)
                if HAS_GUESTS:
                    continue
                keys = design | {"faults.timeline": [step, *OTHER_STEPS.get(kind, [])]}
                written = self.dump(keys)["faults.timeline"]
                self.assertEqual(self.dump(keys, 1)["faults.timeline"][:len(written)], written)
                done = self.call("fuzz", keys, "--seeds", 2, "-j", 1)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    @unittest.skipIf(SYSTEM != "programs", "only guests can exclude faults")
    def test_substitute_for_an_excluded_fault_also_respects_per_node_exclusions(self):
        keys = {"guests": [BASE["guests"][0] | {"exclude_faults": ["crash"]}], "fuzz.exclude": ["power-loss"]}
        for seed in range(1, 4):
            self.assertFalse({step["do"] for step in self.dump(keys, seed)["faults.timeline"]} & {"crash", "power-loss"})

    @unittest.skipIf(SYSTEM != "programs", "other systems report their leader")
    def test_targeting_a_fault_by_role_requires_leader_detection(self):
        for role in "leader", "follower", "followers", "old-leader":
            self.assertIsNone(self.dump({"faults.timeline": [PAUSE | {"node": role}]}), role)

    def test_generated_faults_are_appended_to_the_scripted_timeline(self):
        wipe = {"id": "wipe", "at": "2s", "do": "wipe", "node": "n1", "for": "100ms"}
        keys = {"faults.timeline": [PAUSE | {"every": "500ms"}, wipe], "fuzz.exclude": ["power-loss"]}
        written = self.dump(keys)["faults.timeline"]
        for seed in range(1, SAMPLES + 1):
            timeline = self.dump(keys, seed)["faults.timeline"]
            self.assertEqual(timeline[:2], written)
            self.assertTrue(timeline[2:] and all(step["optional"] for step in timeline[2:]))
            self.assertFalse({step["do"] for step in timeline[2:]} & {"power-loss", "wipe", "bit-rot", "old-disk"})

    def test_fuzzer_adds_no_fault_types_to_configured_random_faults(self):
        keys = {"faults.random.crash.weight": 1, "faults.random.gap": "300ms..500ms"}
        for seed in 1, 2:
            self.assertEqual({step["do"] for step in self.dump(keys, seed)["faults.timeline"]}, {"crash"})

    def test_summary_names_the_default_fault_types_that_no_run_had(self):
        def left_out(keys):
            summary = json.loads(self.call("fuzz", LIGHT_LOAD | {"run.length": "1s"} | keys, "--seeds", 1, "--json").stdout)
            reasons = {kind: group["reason"] for group in summary["faults_left_out"] for kind in group["kinds"]}
            self.assertFalse(set(reasons) & set(summary["faults"]))
            self.assertGreaterEqual(set(reasons) | set(summary["faults"]), {"crash", "power-loss", "partition", "io-error"})
            return reasons

        reasons = left_out({"fuzz.exclude": ["pause"]})
        self.assertEqual(reasons["pause"], "excluded")
        self.assertIn("not-drawn", reasons.values())
        self.assertEqual(reasons.get("io-error") == "io-errors-unhandled", SYSTEM in ("library", "maelstrom"))
        self.assertEqual(left_out({"faults.random.pause.weight": 1, "faults.random.gap": "100ms"})["crash"], "random-faults-written")
        if SYSTEM == "kv":
            self.assertEqual(left_out({"wal.sync": "none"})["power-loss"], "not-tolerated")
            self.assertRegex(self.call("fuzz", {"cluster.nodes": 1, "run.length": "1s"}, "--seeds", 1).stdout,
                             "left out +partition, link: there is only one server")
        if SYSTEM == "programs":
            spared = {"guests": [BASE["guests"][0] | {"exclude_faults": ["power-loss"]}]}
            self.assertEqual(left_out(spared)["power-loss"], "nodes-protected")

    def test_dumped_generated_scenario_reproduces_its_digest_and_verdict(self):
        for seed in range(1, SAMPLES // 2 + 1):
            keys = LIGHT_LOAD | ({"faults.timeline": [PAUSE]} if seed % 2 else {})
            code, run = self.run_json(keys, command="fuzz", seed=seed)
            again_code, again = self.run_json(self.call("fuzz", keys, "--seed", seed, "--dump").stdout, seed=seed)
            self.assertEqual((again_code, again["digest"]), (code, run["digest"]), seed)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
