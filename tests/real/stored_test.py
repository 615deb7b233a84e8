"""Today's programs open what each release has stored, and find all of it.

    stored_test.py [CASE...] WRINGER WRINGERD

The samples are in tests/testdata/stored. Nodes listen on free ports of 127.0.0.1.
"""
import json
import pathlib
import platform
import re
import shutil
import signal
import sys
import tarfile
import tempfile
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent.parent / "scripts" / "lib"))
import stored_samples as stored

WRINGERD = pathlib.Path(sys.argv.pop()).resolve()
WRINGER = pathlib.Path(sys.argv.pop()).resolve()
RELEASES = {}  # by name: the directory of its samples, and what was recorded about them

CHANGED_MEANING = """
A saved file has another meaning than in the release that wrote it. To change a default, raise
kScenarioFormat, and let sim/scenario/file/migration.cc add the old value to files of the old format."""

# Today's paths of the keys that 0.3.0 spelled differently.
RENAMED = {r"balancer\.rest$": "balancer.cooldown", r"^cpu\.kib$": "cpu.per_kib", r"\.leader_says$": ".leader_log",
           r"\.ready\.says$": ".ready.log", r"\.spare_from$": ".exclude_faults", r"\.ship$": ".topology",
           r"^workload\.through$": "workload.protocol"}
RENAMED_METRICS = {"can_read": "read_availability", "can_write": "write_availability", "settles": "convergence_time"}


def setUpModule():
    top = tempfile.TemporaryDirectory()
    unittest.addModuleCleanup(top.cleanup)
    for archive in sorted(stored.ARCHIVES.glob("*.tar.xz")):
        directory = pathlib.Path(top.name, archive.name.removesuffix(".tar.xz")).resolve()
        with tarfile.open(archive) as tar:
            tar.extraction_filter = getattr(tarfile, "tar_filter", None)
            tar.extractall(directory)
        RELEASES[directory.name] = directory, json.loads((directory / stored.CONTENTS).read_text(encoding="utf-8"))


def wringer_json(*words, cwd, codes):
    return json.loads(stored.call(WRINGER, *words, "--json", cwd=cwd, codes=codes))


class StoredTest(unittest.TestCase):
    maxDiff = None

    def for_each(self, kind, check):
        """Calls check(path, what was recorded, the contents of its release) for each sample of this kind."""
        self.assertTrue(any(contents[kind] for _, contents in RELEASES.values()))
        for release, (directory, contents) in RELEASES.items():
            for name, recorded in contents[kind].items():
                with self.subTest(f"{release}/{name}"):
                    check(directory / name, recorded, contents)


class Database(StoredTest):
    def assert_reads(self, port, reads):
        replies = stored.read_back(port, [command for command, _ in reads])
        self.assertEqual([(command, then, now) for (command, then), now in zip(reads, replies, strict=True)
                          if now != then][:5], [])

    def assert_nothing_set_aside(self, directory):
        """Otherwise a node could have got from its peers what it could not read."""
        self.assertEqual(list(directory.rglob("*.damaged*")), [])

    def pretend_in_place(self, directory):
        """Removes the files by which the nodes notice that they were restored from a copy."""
        for file in *directory.glob("n*/origin"), *directory.glob("n*/stamp"):
            file.unlink()

    def test_data_directories_have_all_their_data_and_accept_writes(self):
        def check(directory, recorded, contents):
            stored.move_to_free_ports(directory, contents["first_port"])
            if recorded["killed"]:  # the others are opened as restored copies
                self.pretend_in_place(directory)
            with stored.running_nodes(WRINGERD, directory, signal.SIGTERM) as ports:
                for port in ports:
                    self.assert_reads(port, recorded["reads"])
                if "expires" in recorded and time.time() * 1000 > recorded["expires"]["at_ms"]:
                    self.assert_reads(ports[0], [(("GET", recorded["expires"]["key"]), None)])
                self.assert_reads(ports[0], [(("SET", "new", "value"), "OK"), (("GET", "new"), "value")])
            self.assert_nothing_set_aside(directory)

        self.for_each("databases", check)

    def test_deployments_start_and_their_backups_restore(self):
        def check(directory, recorded, contents):
            def deploy(verb, *words):
                return stored.call(WRINGER, "deploy", verb, "cluster.toml", *words, "--binary", str(WRINGERD),
                                   "--set", f"deployment.folder={directory}/nodes", cwd=directory)

            stored.move_to_free_ports(directory, contents["first_port"])
            self.pretend_in_place(directory / "nodes")
            try:
                deploy("up")
                for node in recorded["nodes"]:
                    self.assert_reads(stored.client_port(directory / node), recorded["reads"])
                self.assert_nothing_set_aside(directory)
                for backup in recorded["backups"]:
                    deploy("down")
                    deploy("restore", *backup["directories"])
                    self.assert_reads(stored.first_port(), backup["reads"])
            finally:
                stored.kill_deployed_nodes(directory)

        self.for_each("deployments", check)


def in_todays_keys(settings):
    """Settings that a release has resolved, as today's program spells them."""
    result = {}
    for path, value in settings.items():
        for old, new in RENAMED.items():
            path = re.sub(old, new, path)
        if path == "seed" and int(str(value), 0) < 2**63:
            value = int(str(value), 0)
        if path in ("matrix.where", "matrix.best"):
            value = [re.sub(r"\w+", lambda word: RENAMED_METRICS.get(word[0], word[0]), text) for text in value]
        result |= {path + "s": [value]} if path.endswith(":.volume") else {path: value}
    return result


def without_options_of_unset_limits(settings):
    """They have no effect."""
    options = re.compile(r"(expect\.\w+\.)(window|outside_faults|catch_up)")
    limits = [path for path in settings if not options.fullmatch(path)]
    return {path: value for path, value in settings.items()
            if not (option := options.fullmatch(path)) or any(limit.startswith(option[1]) for limit in limits)}


class Simulator(StoredTest):
    def test_this_version_has_samples(self):
        self.assertIn(stored.current_version(), RELEASES, "run scripts/dist/samples, and commit its archive")

    def test_scenarios_mean_what_they_meant(self):
        def check(file, recorded, contents):
            then = without_options_of_unset_limits(in_todays_keys(recorded))
            now = without_options_of_unset_limits(stored.resolved_settings(WRINGER, file))
            # A key that was unset must not have got a default. New keys may have one.
            known = set(contents["keys"])
            paths = then.keys() | {path for path in now if stored.key_of(now, path) in known}
            self.assertEqual({path: (then.get(path), now.get(path)) for path in paths
                              if then.get(path) != now.get(path)}, {}, CHANGED_MEANING)

        self.for_each("scenarios", check)

    def test_guests_of_0_3_start_in_the_order_of_their_groups(self):
        settings = stored.resolved_settings(WRINGER, RELEASES["0.3.0"][0] / "bundle" / "capsule.toml")
        self.assertEqual([settings[f"guests.{group}:.depends_on"] for group in (0, 1)], [[], ["db"]])

    def test_saved_failures_show_their_violation(self):
        def check(file, violation, _):
            with tempfile.TemporaryDirectory() as results:
                report = wringer_json("replay", file.name, "--force", "--reruns", "0", "--out", results,
                                      cwd=file.parent, codes=[1])
            self.assertIn(violation, [found["id"] for found in report["verdict"]["violations"]])

        self.for_each("failures", check)

    def test_known_failures_still_match(self):
        def check(directory, file, _):
            sweep = wringer_json("sweep", "scenario.toml", "--seeds", "5..6", "--jobs", "1", "--reruns", "0",
                                 cwd=directory, codes=[0])
            self.assertGreater(sweep["known_runs"], 0)
            self.assertIn(file, json.dumps(sweep["known"]))

        self.for_each("known", check)

    def test_sweeps_keep_their_runs_and_can_be_completed(self):
        def check(original, recorded, _):
            directory = original.with_name(original.name + "-resumed")  # other cases read its findings
            shutil.copytree(original, directory, symlinks=True)

            def resume(*flags):
                return wringer_json("sweep", "--resume", "results/latest", "--force", "--jobs", "1", "--reruns", "0",
                                    *flags, cwd=directory, codes=[1])

            totals = recorded["totals"]
            collected = resume("--for", "0s")
            self.assertEqual({name: collected[name] for name in totals}, totals)
            self.assertEqual(sorted({bucket["violation"] for bucket in collected["buckets"]}), recorded["violations"])
            completed = resume()
            self.assertEqual((completed["resumed"], completed["runs"]), (totals["runs"], recorded["planned_runs"]))

        self.for_each("sweeps", check)

    def test_histories_have_their_operations_and_violations(self):
        def check(file, recorded, _):
            now = stored.history_facts(wringer_json("check", file.name, "--level", "all", cwd=file.parent, codes=[0, 1]))
            self.assertEqual({name: now.get(name) for name in recorded}, recorded)

        self.for_each("histories", check)


class Bundles(StoredTest):
    def test_bundles_show_their_failure_without_the_original_files(self):
        def check(file, recorded, _):
            if recorded["machine"] != platform.machine():
                self.skipTest(f"SKIPPED: the bundle has programs for {recorded['machine']}; use such a machine")
            report = wringer_json("replay", file.name, "--force", "--reruns", "0", cwd=file.parent, codes=[1])
            self.assertEqual(report["verdict"]["violation"], recorded["violation"])
            self.assertIn(f"code {recorded['exit']}", json.dumps(report["halts"]))

        self.for_each("bundles", check)


if __name__ == "__main__":
    unittest.main()
