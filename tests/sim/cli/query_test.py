"""wringer query: what it prints about the data of a simulated cluster.

Usage: query_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import sys
import unittest

import test_util
from test_util import wringer

SCENARIO = "scenarios/smoke/three_nodes.toml"
SHORT = ("--set", "run.length=2s", "--set", "workload.preload=true")


def ask(query, *words):
    return wringer("query", SCENARIO, query, "--seed", "1", *SHORT, *words)


class Query(unittest.TestCase):
    def test_count_query_matches_the_number_of_keys_returned_by_a_scan(self):
        done = ask("count k1* where key != 'k1'")
        self.assertEqual(done.returncode, 0, done.stderr)
        rows = json.loads(ask("scan k1* where key != 'k1'", "--json").stdout)
        keys = [row["key"] for row in rows["rows"]]
        self.assertGreater(len(keys), 1)
        self.assertTrue(all(key.startswith("k1") for key in keys), keys)
        self.assertEqual(done.stdout.split()[0], str(len(keys)))

    def test_a_scan_with_a_limit_says_how_to_continue(self):
        done = ask("scan * limit 2")
        self.assertIn("continue with \"after 'k1'\" in the query", done.stdout)
        more = ask("scan * after 'k1' limit 2").stdout.splitlines()
        self.assertEqual(more[1].split()[0], "k10")

    def test_grouped_sum_prints_column_headers(self):
        done = ask("sum n * by color", "--set", "workload.records=true")
        self.assertEqual(done.stdout.splitlines()[0].split(),
                         ["color", "sum", "n"])

    def test_json_totals_equal_those_computed_from_the_records(self):
        def answer(query):
            return json.loads(ask(query, "--set", "workload.records=true", "--json").stdout)
        records = [row["fields"] for row in answer("scan *")["rows"] if "fields" in row]
        sums = {color: sum(int(one["n"]) for one in records if one["color"] == color)
                for color in {one["color"] for one in records}}
        self.assertEqual({total["by"]: total["result"] for total in answer("sum n * by color")["totals"] if "by" in total}, sums)
        columns = ask("scan *", "--set", "workload.records=true").stdout.splitlines()[0].split()
        self.assertLessEqual({"color", "n"}, set(columns))

    def test_unsupported_read_level_error_lists_the_supported_levels(self):
        done = ask("count * at lease")
        self.assertEqual(done.returncode, 2)
        self.assertIn("supported levels: local, session, bounded, leader, strong",
                      done.stderr)

    def test_explain_plan_reflects_moved_shards(self):
        plan = wringer("query", "scenarios/gallery/shard-move-leader-crash.toml",
                       "explain count *").stdout
        self.assertIn("of group 3\n", plan)

    def test_syntax_error_highlights_its_position(self):
        done = ask("scan * wehre value = ''")
        self.assertEqual(done.returncode, 2)
        self.assertIn(">wehre<", done.stderr)
        self.assertIn("where", done.stderr)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
