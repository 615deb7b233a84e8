"""How containers start, stop and find each other, as under Docker Compose.

    lifecycle_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import sys
import unittest

import house
import images_test
from services_test import CHECK, HEAD, IDLE, command, faults, file, guests


def assertion(test, name):
    return f"if {test}; then echo WRINGER always true {name}; else echo WRINGER always false {name}; fi; "


class Starts(images_test.WithImages):
    def test_health_checks_may_need_each_other(self):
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

    def test_the_time_limits_of_a_health_check(self):
        self.run_text(0, guests("db", run=IDLE, ready={"command": "sleep 70", "timeout": "80s", "within": "90s"}) + CHECK)
        said = self.run_text(2, guests("db", run=IDLE, ready={"command": "sleep 2", "timeout": "1s", "within": "3s"}) + CHECK)
        self.assertIn("(no result within 1s) within 3s of simulated time (ready.within)", said)

    def test_bad_dependencies(self):
        self.assertIn('unknown node "bd"', self.run_text(2, guests("db", run=IDLE, depends_on=["bd"])))
        self.assertIn("a cycle", self.run_text(2, guests("a", run=IDLE, depends_on=["b"]) + guests("b", run=IDLE, depends_on=["a"])))


if __name__ == "__main__":
    unittest.main(argv=house.set_up(sys.argv))
