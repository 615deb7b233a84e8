"""scripts/lib/test_times.py, and the wrapper whose line it reads."""
import pathlib
import random
import subprocess
import sys
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "scripts/lib"))
import test_times  # noqa: E402


class Times(unittest.TestCase):
    def test_wrapper_keeps_the_exit_code_and_prints_a_line_that_is_read(self):
        done = subprocess.run([SOURCE / "tests/tiers/timed", "sh", "-c", "printf 'no newline' >&2; exit 77"],
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 77)
        self.assertEqual(list(test_times.times_of("1/2 Test: one\n" + done.stderr)), ["one"])

    def test_user_and_system_time_are_added_in_any_locale(self):
        log = "1/2 Test: a\nCPU time: 1.50 s user, 0.25 s system\n2/2 Test: b\nCPU time: 2,00 s user, 0,50 s system\n"
        self.assertEqual(test_times.times_of(log), {"a": 1.75, "b": 2.5})

    def test_growth_ignores_the_speed_of_the_machine_but_not_a_new_test(self):
        for seed in range(50):
            draw = random.Random(seed)
            tiers = {tier: {f"{tier}{i}": draw.uniform(0, 40) for i in range(30)} for tier in ("quick", "long")}
            recorded = {tier: test_times.condensed(times) for tier, times in tiers.items()}
            slowness = draw.uniform(0.3, 4)
            tiers["long"]["new"] = sum(tiers["long"].values()) * 0.3
            now = {tier: {name: seconds * slowness for name, seconds in times.items()} for tier, times in tiers.items()}
            factors = test_times.growth(now, recorded)
            self.assertAlmostEqual(factors["quick"], 1, delta=0.01)
            self.assertAlmostEqual(factors["long"], 1.3, delta=0.01)


if __name__ == "__main__":
    unittest.main()
