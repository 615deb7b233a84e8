"""All outputs about one run agree on its verdict, its violation, its longest outage and its lost writes.

Usage: agreement_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import pathlib
import re
import sys
import unittest
import xml.etree.ElementTree

import test_util
from page_test import data_of

LOAD = 'name = "x"\nrun.length = "2s"\nworkload = { clients = 2, pace = "closed 10ms" }\n'
RAFT = LOAD + 'replication.model = "raft"\n'
ASYNC = LOAD + 'replication.primary_backup.ack = "async"\n'
# Each has a violation within SEEDS generated runs.
FAILING = (ASYNC + "expect.lost_acks = 0\n",
           RAFT + 'mutants = ["wal_ack_before_sync"]\n',
           RAFT + 'mutants = ["client_not_leader_is_failure"]\n')
SEEDS = 20


def duration(ns):
    """As ShortDuration prints it."""
    size, unit = next(pair for pair in ((10**9, "s"), (10**6, "ms"), (10**3, "us"), (1, "ns")) if ns >= pair[0])
    whole, tenth = divmod(ns * 10 // size, 10)
    return f"{whole} {unit}" if whole >= 100 or tenth == 0 else f"{whole}.{tenth} {unit}"


class Agreement(test_util.InScratch):
    def setUp(self):
        super().setUp()
        self.outages = self.losses = 0

    def assert_page_agrees(self, doc, html):
        page = data_of(html)
        for key in "result", "lost_writes", "longest_outage":
            self.assertEqual(page[key], doc[key], key)
        self.assertEqual(page["violation"], doc["failure"]["violation"] if doc["failure"] else "")
        self.assertTrue(page["head"].startswith(doc["headline"]))
        for kind, longest in doc["longest_outage"].items():
            drawn = [one for one in page["outages"] if one["reads"] == (kind == "reads")]
            if drawn:
                self.assertEqual(max(drawn, key=lambda one: one["to"] - one["from"])["length"], duration(longest["length_ns"]))

    def assert_text_agrees(self, doc, text, page):
        """`page` says which outages are long enough to be named."""
        text = " ".join(text.split())
        self.assertIn(doc["result"], text)
        self.assertIn(doc["headline"], text)
        for kind, longest in doc["longest_outage"].items():
            if any(one["reads"] == (kind == "reads") for one in data_of(page)["outages"]):
                self.outages += 1
                self.assertIn(f"{duration(longest['length_ns'])} without {longest['calls']}", text)
        counts = {int(n.replace(",", "")) for n in re.findall(r"([\d,]+) of [\d,]+ acknowledged write", text)}
        self.assertLessEqual(counts, {doc["lost_writes"]})
        self.assertTrue(counts or not doc["lost_writes"])
        self.losses += bool(doc["lost_writes"])

    def test_all_report_formats_agree_on_a_saved_failure(self):
        for text in FAILING:
            code, summary = self.fuzz_json(self.write("s.toml", text), "--seeds", str(SEEDS), "--reruns", "8",
                                           "--junit", self.path("junit.xml"))
            self.assertEqual(code, 1, text)
            junit = "".join(xml.etree.ElementTree.tostring(node, encoding="unicode")
                            for node in xml.etree.ElementTree.parse(self.path("junit.xml")).iter("failure"))
            folders = sorted(pathlib.Path(self.latest("findings")).iterdir())
            self.assertIn(re.search(r'type="(.*?)"', junit)[1],
                          [json.loads((folder / "report.json").read_bytes())["verdict"]["violation"] for folder in folders])
            for folder in folders:
                saved, page, markdown = ((folder / name).read_text(encoding="utf-8")
                                         for name in ("report.json", "report.html", "bug-report.md"))
                doc = json.loads(saved)
                failure = doc["failure"]
                self.assertEqual((doc["result"], failure["name"], failure["violation"]),
                                 ("FAIL", folder.name, doc["verdict"]["violation"]))
                self.assert_page_agrees(doc, page)
                terminal = test_util.wringer("replay", str(folder), "--reruns", "0", "--out", self.results).stdout
                for output in terminal, markdown.replace("\\", ""):
                    self.assert_text_agrees(doc, output, page)
                    self.assertIn(failure["violation"], output)
                self.assertLessEqual(markdown.count("\n"), 80)
                self.assertIn(failure["name"], junit)
            for bucket in summary["buckets"]:
                self.assertIn(bucket["headline"], junit)
        self.assertTrue(self.outages and self.losses)

    def test_final_verdict_describes_the_original_run_not_the_shrunk_one(self):
        scenario = self.write("s.toml", FAILING[0])
        _, sweep = self.fuzz_json(scenario, "--seeds", str(SEEDS), "--reruns", "0")
        words = ["fuzz", scenario, "--seed", sweep["buckets"][0]["seed"], "--out", self.results]
        doc = json.loads(test_util.wringer(*words, "--json").stdout)
        self.assertNotEqual(doc["headline"], doc["failure"]["headline"])
        self.assertIn(doc["headline"], test_util.wringer(*words).stdout.splitlines()[-1])

    def test_all_report_formats_agree_on_data_loss_that_the_design_permits(self):
        for seed in range(1, SEEDS + 1):
            words = ["fuzz", self.write("s.toml", ASYNC), "--seed", str(seed), "--no-keep", "--reruns", "0"]
            done = test_util.wringer(*words, "--html", self.path("page.html"))
            doc = json.loads(test_util.wringer(*words, "--json").stdout)
            page = pathlib.Path(self.path("page.html")).read_text(encoding="utf-8")
            self.assert_page_agrees(doc, page)
            self.assertEqual(doc["result"] == "DATA LOST", bool(doc["lost_writes"]))
            if doc["lost_writes"]:
                self.assertEqual(done.returncode, 0)
                self.assert_text_agrees(doc, done.stdout, page)
        self.assertTrue(self.outages and self.losses)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
