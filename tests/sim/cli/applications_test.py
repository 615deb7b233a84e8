"""Applications with their own operations, models and stand-in services.

    applications_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import glob
import json
import os
import pathlib
import re
import sys
import tomllib
import unittest

import test_util
from services_test import IDLE, WithScenarios, command, faults, file, guests, table

STACK = guests("db", run=IDLE) + guests("test")
REGISTER = """from wringer_client import serve_model
def step(value, op):
    if op["op"] == "read":
        return value, value
    if op["op"] == "cas":
        return (op["value"][1], op["value"]) if value == op["value"][0] else (value, "refused")
    return op["value"], op["value"]
serve_model(None, step, read_only=["read"])
"""


def logged(*operations, at="0s", name="load"):
    """A command in which one process logs these (arguments, result) pairs."""
    lines = [line for arguments, result in operations for line in ({"type": "invoke", **arguments}, {"type": "ok", "value": result})]
    return command("".join(f"echo 'WRINGER {json.dumps(line)}'; sleep 0.01\n" for line in lines), at=at, name=name)


def model(text):
    return file("model.py", text) + table("[model]", run="python3 -S /files/model.py")


def payments():
    return os.path.join(test_util.SOURCE, "tests/testdata/applications/payments.toml")


class Models(WithScenarios):
    WRITE = ({"op": "write", "value": 1}, 1)

    def test_the_model_of_the_guide_judges_its_operations(self):
        guide = pathlib.Path(test_util.SOURCE, "docs/how-to/containers.md").read_text()
        written = re.search(r"```toml\n(\[model\].*?)```", guide, re.DOTALL)[1]
        transfer = ({"op": "transfer", "source": "a", "target": "b", "amount": 5}, "done")
        balance = {"op": "balance", "account": "a", "read_only": True}
        self.run_text(0, STACK + logged(transfer, (balance, 95)) + written)
        said = self.run_text(1, STACK + logged(transfer, (balance, 100)) + written, "--history", self.path("h.jsonl"))
        self.assertIn('the state {"a": 95, "b": 105}, in which it returns 95', said)
        self.write("model.py", tomllib.loads(written)["files"][0]["text"])
        self.assertIn("in which it returns 95", self.call(1, "check", "h.jsonl", "--model-command", "python3 model.py"))
        self.assertIn("--model-command", self.call(2, "check", "h.jsonl"))

    def test_operations_without_a_model_are_counted_but_not_called_checked(self):
        said = self.run_text(0, STACK + logged(self.WRITE) + command("true"))
        self.assertRegex(said, "1 operation.*not checked .*results of the operations")
        self.run_text(4, STACK + logged(self.WRITE))

    def test_a_model_that_had_nothing_to_check_gives_no_pass(self):
        self.assertIn("the model checked nothing", self.run_text(4, STACK + command("true") + model(REGISTER)))

    def test_a_broken_model_is_an_error_of_the_scenario(self):
        for text, error in (("import sys; sys.exit('no way')", "exited with code 1.*no way"),
                            ("import time; time.sleep(999)", "printed no response"),
                            ("input(); print('{}'); input()", '"state" is missing'),
                            (REGISTER.replace('["read"]', '["write"]'), "read-only")):
            self.assertRegex(self.run_text(2, STACK + logged(self.WRITE) + model(text)), error)

    def test_a_model_agrees_with_the_built_in_one_on_a_jepsen_history(self):
        self.write("model.py", REGISTER)
        for read, code in (2, 0), (1, 1):
            events = [(0, "invoke", "write", 1), (0, "ok", "write", 1), (1, "invoke", "cas", "[1 2]"), (1, "ok", "cas", "[1 2]"),
                      (2, "invoke", "write", 3), (2, "info", "write", 3), (0, "invoke", "read", "nil"), (0, "ok", "read", read)]
            self.write("h.edn", "".join("{{:process {} :type :{} :f :{} :value {}}}\n".format(*event) for event in events))
            self.call(code, "check", "h.edn", "--model", "cas-register")
            said = self.call(code, "check", "h.edn", "--model-command", "python3 model.py")
        self.assertIn("Line 8: process 0 called read", said)


class Drivers(WithScenarios):
    def test_a_queue_can_require_its_order(self):
        text = STACK + logged(*(({"op": "enqueue", "value": n}, None) for n in (1, 2)))
        text += logged(*(({"op": "dequeue"}, n) for n in (2, 1, None)), at="end", name="drain")
        self.assertNotIn("final reads", self.run_text(0, text))
        self.assertIn("safety/queue-order", self.run_text(1, text, "--set", "expect.queue_order=true"))

    def test_a_quiet_period_ends_faults_and_postpones_others(self):
        text = STACK + command("sleep 0.2; echo WRINGER quiet 500ms", at="0s", name="rest") + command("true")
        text += faults({"at": "100ms", "do": "pause", "node": "db", "for": "800ms"}, {"at": "300ms", "do": "crash", "node": "db", "for": "100ms"})
        self.run_text(0, text, "--history", self.path("h.jsonl"))
        lines = map(json.loads, pathlib.Path(self.path("h.jsonl")).read_text().splitlines())
        tenths = {line["kind"]: (line["start"] // 10**8, line["stop"] // 10**8) for line in lines if "fault" in line}
        self.assertEqual(tenths, {"pause": (1, 2), "crash": (7, 8)})
        self.assertIn("WRINGER quiet 2s", self.run_text(2, STACK + command("echo WRINGER quiet long", at="0s")))

    def test_a_driver_can_wait_for_the_end_of_the_faults_and_for_the_settling(self):
        script = """import time, wringer_client as w
start = time.monotonic()
while not w.faults_have_ended(): time.sleep(0.05)
ended = time.monotonic()
w.wait_until_settled()
print("WRINGER always", 2.9 < ended - start and 1.9 < time.monotonic() - ended < 2.1, "it has waited")
"""
        self.run_text(0, STACK + file("wait.py", script) + command("python3 -S /files/wait.py", at="0s"),
                      "--set", "run.length=3s", "--set", "run.settle=2s")


class Payments(test_util.InScratch):
    def test_the_correct_shop_passes(self):
        done = self.fuzz(payments(), "--seeds", "1..12")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_fuzzing_finds_each_mistake_and_never_stops_the_bank(self):
        for variant, words in ("no-key", "each order is charged once"), ("no-sync", "non-linearizable"):
            done = self.fuzz(payments(), "--seeds", "1..24", "--fail-fast", "--set", "variant=" + variant)
            self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
            self.assertIn(words, done.stdout)
            for path in glob.glob(self.latest("findings/*/capsule.toml")):
                for fault in tomllib.loads(pathlib.Path(path).read_text())["faults"]["timeline"]:
                    self.assertNotEqual(fault.get("node"), "bank", fault)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
