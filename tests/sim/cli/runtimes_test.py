"""What language runtimes, sanitizers and TLS libraries need from a node.

    runtimes_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import sys
import unittest

import house
from services_test import CHECK, IDLE, WithScenarios, command, faults, file, guests


class Clocks(WithScenarios):
    def test_a_calibration_loop_ends_in_every_phase(self):
        # .NET measures the cost of getcpu in this way.
        loop = """import os, time
for earlier_readings in range(15):
    os.getppid()
    last = max([time.monotonic_ns() for _ in range(earlier_readings)], default=0)
    for power in range(12):
        start = time.monotonic_ns()
        sum(range(1 << power))
        if time.monotonic_ns() - start > 1000: break
    else: exit("the loop would go on")
    last = time.monotonic_ns()
    os.getppid()
    assert 0 < time.monotonic_ns() - last < 2000, "the supervisor disagrees with the vDSO"
"""
        self.run_text(0, guests("app", run=IDLE) + file("loop.py", loop) + command("python3 -S /files/loop.py", node="app"))


if __name__ == "__main__":
    unittest.main(argv=house.set_up(sys.argv))
