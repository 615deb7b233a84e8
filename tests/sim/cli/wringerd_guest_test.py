"""Our own daemon and `wringer deploy` as guests, under simulated faults.

    wringerd_guest_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import pathlib
import sys
import unittest

import test_util


class WringerdAsGuest(test_util.InScratch):
    def passes(self, name, *words, command="run"):
        build = pathlib.Path(test_util.WRINGER).resolve().parents[2]
        done = test_util.wringer(command, f"tests/sim/systems/programs/{name}.toml", "--set", f"variant={build}",
                             "--out", self.results, "-v", *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_three_node_cluster_loses_no_acknowledged_writes_under_faults(self):
        for seed in "2", "3":
            self.assertIn("✓ no acknowledged write lost", self.passes("wringerd-cluster", "--seed", seed, command="fuzz"))

    def test_backup_restore_and_rescue_survive_power_losses(self):
        said = self.passes("wringerd-operator", "--seed", "1")
        self.assertIn("✓ a restore brings back the backup", said)
        self.assertIn("✓ a rescue keeps what the last node had", said)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
