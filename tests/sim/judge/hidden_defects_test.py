"""Defects of one node that the other nodes, a later fault or a wrapper script hide from the
clients. Each must fail, and its harmless twin must pass.

    hidden_defects_test.py WRINGER
"""
import pathlib
import subprocess
import sys
import tempfile
import unittest

import matrix_test

WRINGER = sys.argv.pop(1)


def run(bug, fault_at, wrapped=False):
    text = matrix_test.programs(bug, "few keys", "early").replace(
        'node = "all", at = "700ms"', f'node = "n3", at = "{fault_at}"')
    if wrapped:
        text = text.replace('run = "exec python3', 'run = "while :; do python3', 1).replace('{node}"', '{node}; done"')
    with tempfile.TemporaryDirectory() as directory:
        pathlib.Path(directory, "s.toml").write_text(text, encoding="utf-8")
        done = subprocess.run([WRINGER, "run", "s.toml", "--no-keep", "--reruns", "0"], cwd=directory, check=False,
                              capture_output=True, text=True)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


class HiddenDefects(unittest.TestCase):
    def check(self, broken, harmless, message, **options):
        code, output = run(broken, **options)
        self.assertEqual(code, 1, output)
        self.assertIn(message, output)
        code, output = run(harmless, **options)
        self.assertEqual(code, 0, output)

    def test_node_that_a_fault_breaks_before_it_has_served(self):
        self.check("follower-warms-up-once", "follower-warms-up", "n3 ", fault_at="700ms")

    def test_node_that_hangs_until_a_fault_restarts_it(self):
        self.check("follower-hangs-once", "follower-stalls-once", "n3 served nothing from", fault_at="3s")

    def test_server_that_keeps_exiting_behind_a_wrapper(self):
        self.check("follower-keeps-exiting", "follower-exits-once", "n3 is in a crash loop", fault_at="700ms",
                   wrapped=True)


if __name__ == "__main__":
    unittest.main()
