"""Property tests of the rules by which Wringer does what a scenario says.

    contract_test.py PROGRAM SYSTEM

PROGRAM is `wringer`, or for the system "library" a program that uses the library. The keys
come from the program's own schema, so a new key is covered without a new test.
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
# Each dump of a system with guests costs a probe run.
SAMPLES = 2 if HAS_GUESTS else 24
LIGHT_LOAD = {} if HAS_GUESTS else {"workload.clients": 2, "workload.pace": "closed 20ms"}
ENVIRONMENT = ("network.", "disk.", "clocks.", "workload.")
# These have rules of their own, or only describe the run.
NO_SETTINGS = ("faults.", "expect.", "fuzz.", "seed", "tags")
PAUSE = {"id": "written", "at": "1s", "do": "pause", "node": "n2", "for": "300ms"}
UNREACHABLE = {"id": "never", "when": {"event": "node-up", "count": 9999}, "do": "crash", "node": "n1", "for": "1ms"}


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
        return subprocess.run([PROGRAM, *command.split(), "s.toml", *map(str, flags)], cwd=self.directory,
                              env=os.environ | {"NO_COLOR": "1"}, capture_output=True, text=True, check=False)

    def dump(self, keys, seed=None, *flags):
        """The keys of the scenario as written, or of the generated run of `seed`. None if it is invalid."""
        done = self.call("scenario dump", keys) if seed is None else self.call("fuzz", keys, "--seed", seed, "--dump", *flags)
        self.assertIn(done.returncode, (0, 2), done.stderr)
        return flatten(tomllib.loads(done.stdout)) if done.returncode == 0 else None

    def run_json(self, keys, *flags, command="run", seed=1):
        done = self.call(command, keys, "--seed", seed, "--json", "--no-keep", *flags)
        return done.returncode, json.loads(done.stdout)


class WrittenKeys(ContractTest):
    def scenarios(self):
        """Valid sets of keys. Their values are the defaults, or those of a generated run."""
        draw = random.Random(1)
        defaults = settings_of(self.dump({}))
        everything = ["network", "disk", "clocks", "workload"] + (["cluster", "storage", "wal"] if SYSTEM == "kv" else [])
        for seed in range(1, SAMPLES + 1):
            values = defaults if seed % 2 else settings_of(self.dump({"fuzz.vary": everything}, seed))
            chosen = sorted(key for key in values if key not in BASE and draw.random() < 0.4)
            # Without one key, the others may not fit together.
            for keys in {key: values[key] for key in chosen}, values:
                if self.dump(keys):
                    yield seed, keys
                    break

    def test_only_unwritten_keys_of_the_environment_vary(self):
        varied = set()
        for seed, keys in self.scenarios():
            plain, generated = settings_of(self.dump(keys)), self.dump(keys, seed)
            self.assertIsNotNone(generated, keys)
            changed = {key for key in plain if generated.get(key) != plain[key]}
            free = {key for key in plain if key.startswith(ENVIRONMENT) and key not in BASE | keys
                    and not key.startswith("workload.levels.")}
            self.assertLessEqual(changed, free | {"sync_before_load"}, keys)
            varied |= changed
        self.assertTrue(varied or HAS_GUESTS)

    def test_a_key_means_the_same_in_the_file_and_in_set(self):
        for seed, keys in self.scenarios():
            # A mix in the file also writes the weights that it omits.
            moved = {key: value for key, value in keys.items() if key not in BASE and ".mix." not in key}
            flags = [word for key, value in moved.items() for word in ("--set", f"{key}={toml(value)}")]
            rest = {key: value for key, value in keys.items() if key not in moved}
            self.assertEqual(self.dump(rest, seed, *flags), self.dump(keys, seed))

    def test_vary_releases_a_written_table(self):
        keys = {"network.order": "fifo", "network.latency": "7ms"}
        latencies = {self.dump(keys | {"fuzz.vary": ["network"]}, seed)["network.latency"] for seed in (1, 2)}
        self.assertNotIn("7ms", latencies)
        self.assertEqual(self.call("fuzz", {"fuzz.vary": ["netwrok"]}).returncode, 2)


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

    def test_every_written_expectation_has_a_result(self):
        examples = self.examples()
        self.assertGreater(len(examples), 3)
        for key, value in examples.items():
            for command in ["run"] if HAS_GUESTS else ["run", "fuzz"]:
                with self.subTest(key=key, command=command):
                    code, run = self.run_json(LIGHT_LOAD | {key: value, "faults.timeline": [PAUSE]}, command=command)
                    self.assertNotEqual(code, 2, run)
                    results = {one["key"]: one for one in run["verdict"]["expectations"]}
                    result = results[key.split(".")[1]]
                    self.assertIn(result["status"], ("held", "violated", "unjudged"))
                    self.assertTrue(result["status"] == "held" or result["reason"], result)
                    self.assertTrue(result["status"] != "violated" or code == 1, result)

    @unittest.skipIf(SYSTEM == "maelstrom", "its workloads have their own limits")
    def test_pauses_of_known_length_give_that_availability_and_outage(self):
        paces = ["closed 20ms"] + (["open 200/s"] if SYSTEM == "kv" else [])
        for pace in paces:
            for pauses, length in [(1, 1.5), (3, 0.25), (4, 0.5)][:1 if HAS_GUESTS else None]:
                timeline = [{"at": "500ms", "do": "pause", "node": "all", "for": f"{length}s",
                             "every": f"{round(1000 * length) + 100}ms", "times": pauses}]
                keys = {"workload.pace": pace, "workload.clients": 2, "workload.timeout": "5s", "faults.timeline": timeline,
                        "expect.availability.min": "100%", "expect.write_outage": "100ms"}
                with self.subTest(pace=pace, pauses=pauses, length=length):
                    code, run = self.run_json(keys)
                    self.assertEqual(code, 1)
                    reasons = {one["key"]: one["reason"] for one in run["verdict"]["expectations"]}
                    available = float(re.search(r"was ([\d.]+) %", reasons["availability"])[1]) / 100
                    served = 1 - pauses * length / 3
                    # A client notices a pause only at its next call, and Raft may hold an election after it.
                    self.assertLess(available, served + 0.04)
                    self.assertGreater(available, served - 0.34)
                    number, unit = re.match(r"([\d.]+) (m?s)", reasons["write_outage"]).groups()
                    self.assertGreater(float(number) / (1000 if unit == "ms" else 1), length - 0.11)

    @unittest.skipIf(SYSTEM == "maelstrom", "its workloads have their own limits")
    def test_an_outage_that_the_run_cuts_short_does_not_pass(self):
        timeline = [{"at": "2500ms", "do": "pause", "node": "all", "for": "1min"}]
        code, _ = self.run_json(LIGHT_LOAD | {"faults.timeline": timeline, "expect.write_outage": "2s"})
        self.assertIn(code, (1, 4))

    @unittest.skipIf(SYSTEM == "maelstrom", "its workloads have their own limits")
    def test_fuzzing_judges_outcomes_as_written(self):
        keys = LIGHT_LOAD | {"faults.timeline": [PAUSE | {"node": "all"}]}
        self.assertEqual(self.call("fuzz", keys | {"expect.write_outage": "100ms"}, "--seeds", 1).returncode, 1)
        done = self.call("fuzz", keys | {"expect.write_outage": "2500ms"}, "--seeds", 1)
        self.assertIn("expect.write_outage held as written; not judged under generated faults", done.stdout)

    @unittest.skipIf(SYSTEM != "kv", "it needs elections")
    def test_generated_runs_cannot_make_up_for_a_step_that_a_limit_depends_on(self):
        late = {"id": "late", "when": {"event": "leader-changed", "count": 2}, "do": "crash", "node": "all", "for": "1500ms"}
        done = self.call("fuzz", LIGHT_LOAD | {"faults.timeline": [PAUSE, late], "expect.write_outage": "1s"}, "--seeds", 6)
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertNotIn("held as written", done.stdout)

    @unittest.skipIf(SYSTEM != "kv", "it needs an open loop")
    def test_an_outage_counts_for_as_long_as_clients_saw_it(self):
        timeline = [{"at": "2500ms", "do": "crash", "node": ["n1", "n2"]}]
        self.assertEqual(self.run_json({"workload.pace": "open 100/s", "faults.timeline": timeline, "expect.write_outage": "1s"})[0], 1)

    @unittest.skipIf(SYSTEM != "kv", "it needs an open loop")
    def test_a_call_that_a_fault_interrupts_is_not_outside_faults(self):
        keys = {"workload.pace": "open 1000/s", "faults.timeline": [{"at": "1s", "do": "crash", "node": "all"}],
                "expect.availability": {"min": "100%", "outside_faults": True}}
        self.assertEqual({self.run_json(keys, seed=seed)[0] for seed in range(1, 5)}, {0})

    @unittest.skipIf(HAS_GUESTS, "it takes many runs")
    def test_fuzzing_judges_limits_on_random_faults_with_every_seed(self):
        keys = LIGHT_LOAD | {"faults.random.pause": {"weight": 1, "for": "1s"}, "faults.random.gap": "500ms", "expect.latency.max": "500ms"}
        codes = [self.run_json(keys, seed=seed)[0] for seed in range(1, 13)]
        lucky = {"seed": codes.index(0) + 1} if 0 in codes else {}
        self.assertIn(1, codes)
        self.assertEqual(self.call("fuzz", keys | lucky, "--seeds", 12).returncode, 1)

    @unittest.skipIf(SYSTEM != "kv", "other clients do not retry")
    def test_a_short_timeout_does_not_hide_slow_calls(self):
        keys = {"faults.timeline": [PAUSE | {"node": "all"}], "workload.pace": "open 100/s", "workload.retries": 0, "expect.latency.p99": "100ms"}
        self.assertEqual([self.run_json(keys | {"workload.timeout": timeout})[0] for timeout in ("1s", "20ms")], [1, 4])

    @unittest.skipIf(SYSTEM != "kv", "the rule does not depend on the system")
    def test_a_guarantee_cannot_also_be_permitted_to_fail(self):
        self.assertIsNone(self.dump({"expect.lost_acks": 0, "expect.also": ["safety/lost-ack"]}))


class Steps(ContractTest):
    def test_a_missed_step_makes_a_pass_inconclusive_unless_it_is_optional(self):
        self.assertEqual(self.run_json(LIGHT_LOAD | {"faults.timeline": [PAUSE]})[0], 0)
        self.assertEqual(self.run_json(LIGHT_LOAD | {"faults.timeline": [PAUSE, UNREACHABLE | {"optional": True}]})[0], 0)
        keys = LIGHT_LOAD | {"faults.timeline": [PAUSE, UNREACHABLE]}
        for command, flags in ("run", ["--seed", 1]), ("sweep", ["--seeds", 2]):
            done = self.call(command, keys, *flags)
            self.assertEqual(done.returncode, 4, done.stdout)
            self.assertIn('step "never"', done.stdout)
        self.assertIn('step "never" happened in 0 of 3 runs', self.call("fuzz", keys, "--seeds", 2).stdout)

    def test_a_node_that_is_down_cannot_be_paused(self):
        crash = {"at": "900ms", "do": "crash", "node": "n2", "for": "200ms"}
        done = self.call("run", LIGHT_LOAD | {"faults.timeline": [crash, PAUSE]}, "--seed", 1)
        self.assertEqual(done.returncode, 4, done.stdout)

    @unittest.skipIf(SYSTEM != "programs", "other systems report their leader")
    def test_a_role_requires_a_known_leader(self):
        for role in "leader", "follower", "followers", "old-leader":
            self.assertIsNone(self.dump({"faults.timeline": [PAUSE | {"node": role}]}), role)

    def test_a_generated_timeline_begins_with_the_written_one(self):
        wipe = {"id": "wipe", "at": "2s", "do": "wipe", "node": "n1", "for": "100ms"}
        keys = {"faults.timeline": [PAUSE | {"every": "500ms"}, wipe], "fuzz.exclude": ["power-loss"]}
        written = self.dump(keys)["faults.timeline"]
        for seed in range(1, SAMPLES + 1):
            timeline = self.dump(keys, seed)["faults.timeline"]
            self.assertEqual(timeline[:2], written)
            self.assertTrue(timeline[2:] and all(step["optional"] for step in timeline[2:]))
            self.assertFalse({step["do"] for step in timeline[2:]} & {"power-loss", "wipe", "bit-rot", "old-disk"})

    def test_nothing_is_added_to_written_random_faults(self):
        keys = {"faults.random.crash.weight": 1, "faults.random.gap": "300ms..500ms"}
        for seed in 1, 2:
            self.assertEqual({step["do"] for step in self.dump(keys, seed)["faults.timeline"]}, {"crash"})

    def test_the_dump_of_a_generated_run_has_its_digest_and_verdict(self):
        for seed in range(1, SAMPLES // 2 + 1):
            keys = LIGHT_LOAD | ({"faults.timeline": [PAUSE]} if seed % 2 else {})
            code, run = self.run_json(keys, command="fuzz", seed=seed)
            again_code, again = self.run_json(self.call("fuzz", keys, "--seed", seed, "--dump").stdout, seed=seed)
            self.assertEqual((again_code, again["digest"]), (code, run["digest"]), seed)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
