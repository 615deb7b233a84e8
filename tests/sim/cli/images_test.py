"""Images as the roots of nodes, replay in another place, bundles and `init --from`.

    images_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import gzip
import hashlib
import io
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tarfile
import tomllib
import unittest
from unittest import mock

import test_util
from services_test import HEAD, IDLE, WithScenarios, command, faults, guests

TOOLS = "sh cat chown id ls mv rm setpriv sleep stat sync test touch".split()
USERS = {"etc/passwd": "root:x:0:0::/root:/bin/sh\napp:x:70:71::/srv:/bin/sh\n", "etc/group": "app:x:71:\n"}


def tar_of(files):
    """`files` maps names to texts, or to paths of this machine."""
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        for name, source in files.items():
            data = source.read_bytes() if isinstance(source, pathlib.Path) else source.encode() if isinstance(source, str) else source
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode, entry.mtime = len(data), 0o755, 1_500_000_000
            tar.addfile(entry, io.BytesIO(data))
    return archive.getvalue()


def programs(*names):
    """Some programs of this machine, with their libraries."""
    paths = [shutil.which(name) for name in names]
    libraries = re.findall(r"\s(/\S+) \(", subprocess.run(["ldd", *paths], capture_output=True, text=True, check=True).stdout)
    return {**{"bin/" + name: pathlib.Path(path) for name, path in zip(names, paths, strict=True)},
            **{path[1:]: pathlib.Path(path) for path in libraries}}


class WithImages(WithScenarios):
    @classmethod
    def setUpClass(cls):
        cls.base = tar_of({**programs(*TOOLS), **USERS})

    def image(self, name="image.tar", files=None, base=None, **config):
        layers = [base or self.base, tar_of(files or {})]
        digests = ["sha256:" + hashlib.sha256(layer).hexdigest() for layer in layers]
        pathlib.Path(self.path(name)).write_bytes(tar_of({
            "config": json.dumps({"config": config, "rootfs": {"diff_ids": digests}}), "0": layers[0], "1": gzip.compress(layers[1]),
            "manifest.json": json.dumps([{"Config": "config", "Layers": ["0", "1"]}])}))
        return name

    def output(self, text, code=0):
        return self.run_text(code, text + command("sleep 0", node="any", name="end"), "--log", "node")


class Containers(WithImages):
    SHOW = '#!/bin/sh\necho "<$(id -u):$(id -g) $PWD $HOME $A $B $*>"; exec sleep 999'

    def test_image_entrypoint_env_user_and_workdir_apply_and_can_be_overridden(self):
        image = self.image(files={"bin/show": self.SHOW}, Entrypoint=["show", "first"], Cmd=["second"],
                           Env=["A=image", "B=image"], User="app", WorkingDir="/new/directory")
        said = self.output(guests("plain", image=image) +
                           guests("other", image=image, command=["{node}", "a  b"], environment=["B=mine"], user="0", workdir="/") +
                           guests("entry", image=image, entrypoint=["/bin/show"], user="5:6") +
                           guests("shell", image=image, run="exec show $B"))
        for line in ("<70:71 /new/directory /srv image image first second>", "<0:0 / /root image mine first other a b>",
                     "<5:6 /new/directory / image image >", "<70:71 /new/directory /srv image image image>"):
            self.assertIn(line, said)

    def test_root_filesystem_and_synced_volumes_survive_a_crash_but_tmpfs_does_not(self):
        start = """cd /db; echo "<"$(cat synced /log/synced /etc/motd /run/pid 2>/dev/null)">"; test -e synced && exec sleep 999
echo kept > new; mv new synced; echo also > /log/synced; sync; echo changed > /etc/motd; echo lost > /run/pid; exec sleep 999"""
        text = guests("db", image=self.image(files={"etc/motd": "image"}, Volumes={"/db": {}, "/log": {}}), tmpfs=["/run"], run=start)
        for kind in "crash", "power-loss":
            self.assertIn("<kept also changed>", self.output(text + faults({"at": "500ms", "do": kind, "node": "db", "for": "100ms"})))

    def test_a_write_updates_the_modification_time_of_any_file(self):
        paths = "/etc/motd /new /run/new /data/new"
        run = f"for f in {paths}; do echo >> $f; done; sleep 2.5; for f in {paths}; do echo >> $f; done; echo '<'$(stat -c %Y {paths})'>'; "
        said = self.output(guests("db", image=self.image(files={"etc/motd": "image"}), tmpfs=["/run"], run=run + "echo up; " + IDLE, ready={"log": "up"}))
        self.assertIn("<" + " ".join(["1704067202"] * 4) + ">", said)

    def test_writes_to_bind_mounts_do_not_reach_the_host(self):
        os.mkdir(self.path("state"))
        self.write("state/old", "old\n")
        self.write("db.conf", "conf\n")
        run = 'for f in /s/old /etc/c /n/f; do echo new >> $f; done; echo "<"$(cat /s/old /etc/c /n/f /s/in/c)">"; ' + IDLE
        self.assertIn("<old new conf new new conf>", self.output(guests(
            "db", image=self.image(), volumes=["./state:/s", "./db.conf:/etc/c", "./absent:/n"], mounts=["db.conf:/s/in/c"], run=run)))
        self.assertEqual(os.listdir(self.path("state")), ["old"])
        self.assertEqual(pathlib.Path(self.path("db.conf")).read_text(), "conf\n")
        self.assertFalse(os.path.exists(self.path("absent")))

    def test_power_loss_restarts_all_nodes_that_share_a_volume_but_a_crash_only_one(self):
        image = self.image()
        text = (guests("job", image=image, role="job", volumes=["v:/v"], run="echo job >> /v/log; sync") +
                guests("a", "b", image=image, volumes=["v:/shared", "/own"], depends_on=["job"],
                       run="echo {node} >> /shared/log; sync; " + IDLE) +
                command('echo "<"$(cat /shared/log)">"', node="a"))
        for kind, starts in ("crash", ["a", "b", "b", "job"]), ("power-loss", ["a", "a", "b", "b", "job"]):
            said = self.run_text(0, text + faults({"at": "500ms", "do": kind, "node": "b", "for": "100ms"}), "--log", "node")
            self.assertEqual(sorted(re.search("<(job.*?)>", said)[1].split()), starts)

    def test_nested_bind_mounts_share_their_files(self):
        os.makedirs(self.path("data/sub"))
        self.write("data/sub/log", "host\n")
        self.write("data/conf", "conf\n")
        inner = guests("inner", image=self.image(), volumes=["./data/sub:/in", "./data/new/deep:/deep", "./data/conf:/etc/conf"],
                       run="echo inner | cat - /etc/conf >> /in/log; echo deep > /deep/file; sync; echo up; " + IDLE, ready={"log": "up"})
        power = faults({"at": "500ms", "do": "power-loss", "node": "inner", "for": "100ms"})
        for more in [], ["/other"]:
            outer = guests("outer", image=self.image(), volumes=["./data:/d"] + more, depends_on=["inner"], run=IDLE)
            text = inner + outer + command('echo "<"$(cat /d/sub/log /d/new/deep/file)">"', node="outer")
            self.assertIn("<host inner conf inner conf deep>", self.run_text(0, text + power, "--log", "node"))
        self.assertEqual(sorted(os.listdir(self.path("data"))), ["conf", "sub"])

    def test_nested_bind_mount_cannot_escape_to_the_host_through_a_symlink(self):
        os.makedirs(self.path("data/a/b"))
        image = self.image(base=tar_of(programs("ln", *TOOLS)))

        def run(code, change):
            return self.output(guests("outer", image=image, role="job", volumes=["./data:/d"], run=f"rm -r /d/a; {change}") +
                               guests("inner", image=image, volumes=["./data/a/b:/in"], depends_on=["outer"], run=">/in/new && " + IDLE), code)
        run(0, "true")
        self.assertIn("symbolic link", run(2, "ln -s / /d/a"))

    def test_exit_caused_by_a_disk_fault_is_tolerated_on_all_nodes_sharing_the_disk(self):
        image = self.image()
        writer = "while echo more > /v/$((i+=1)); do sleep 0.1; done; exit 1"
        for kind in {"do": "io-error", "on": ["write"]}, {"do": "disk-full"}:
            self.output(guests("idle", image=image, volumes=["v:/v"], run=IDLE) +
                        guests("writer", image=image, volumes=["v:/v"], run=writer) +
                        faults({"at": "300ms", "node": "idle", "for": "300ms"} | kind))
        # An exit that does not depend on the fault still counts.
        self.output(guests("idle", image=image, volumes=["v:/v"], run=IDLE) +
                    guests("writer", image=image, volumes=["v:/v"], run="test -e /ran && " + IDLE + "; >/ran; sleep 0.4; echo > /v/x; exit 1") +
                    faults({"at": "300ms", "do": "disk-full", "node": "idle", "for": "300ms"}), code=1)

    def test_volume_is_mounted_even_if_a_parent_directory_is_a_dangling_symlink(self):
        image = self.image(base=tar_of(programs("ln", *TOOLS)))
        for target in "/not/there", "../also/not/there":
            run = f"test -e /old || {{ echo kept > /a/b/v/file; mv /a /old; ln -s {target} /a; }}; " + IDLE
            self.run_text(0, guests("db", image=image, volumes=["/a/b/v"], run=run) + command("test -s /a/b/v/file", node="db") +
                          faults({"at": "500ms", "do": "crash", "node": "db", "for": "100ms"}))

    def test_syscall_triggered_faults_match_files_on_a_volume(self):
        text = guests("db", image=self.image(Volumes={"/var/db": {}}), run="sleep 0.2; cd /var/db; >new; mv new old; " + IDLE)
        crash = {"when": {"call": "renameat2", "file": "new"}, "do": "crash", "node": "same", "for": "100ms"}
        self.assertIn("db crashes", self.output(text + faults(crash)))

    def test_entrypoint_script_can_drop_privileges(self):
        drop = """chown app /data && exec setpriv --reuid=app --regid=app --clear-groups sh -c '
echo "<$(id -un) $(stat -c %U /data)>"; setpriv --reuid=0 id || echo "<stays app>"; exec sleep 999'"""
        said = self.output(guests("db", image=self.image(), run=drop))
        self.assertIn("<app app>", said)
        self.assertIn("<stays app>", said)

    def test_image_without_a_shell_can_run_only_simple_commands(self):
        image = self.image(base=tar_of(programs("sleep", "test")), Cmd=["sleep", "999"])
        text = guests("db", image=image, ready={"command": "test 'a b' = \"a\"\\ b"})
        self.output(text)
        self.assertIn('cannot execute "/bin/sh"', self.output(text + command("test a && test b", node="db"), code=1))

    def test_mounted_host_files_and_directories_are_read_only(self):
        os.mkdir(self.path("app"))
        self.write("app/code", "from a directory\n")
        self.write("db.conf", "from a file\n")
        said = self.output(guests("db", image=self.image(files={"etc/db.conf": "image"}), folders=["app"],
                                  mounts=["app:/srv/app", "{node}.conf:/etc/db.conf"],
                                  run="echo $(cat /srv/app/code /etc/db.conf {here}/app/code); touch /srv/app/new; " + IDLE))
        self.assertIn("from a directory from a file from a directory", said)
        self.assertIn("Read-only file system", said)

    def test_mount_overrides_generated_hosts_and_resolv_conf_files(self):
        self.write("own", "own\n")
        text = guests("db", image=self.image(), volumes=["./own:/etc/hosts"], mounts=["own:/etc/resolv.conf"],
                      run='echo "<"$(cat /etc/hosts /etc/resolv.conf /etc/hostname)">"; ' + IDLE)
        said = self.output(text + faults({"at": "500ms", "do": "crash", "node": "db", "for": "100ms"}))
        self.assertGreaterEqual(said.count("<own own db>"), 2)

    def test_missing_mount_points_are_created_in_read_only_mounts(self):
        os.makedirs(self.path("app/src"))
        self.write("app/src/main", "main\n")
        os.symlink("src/main", self.path("app/link"))
        run = ('echo new > /code/node_modules/new; >/code/src/a/b/new; touch /code/no /code/src/no /code/src/main || echo "<read-only>"; '
               'echo "<"$PWD $(cat /code/link /code/node_modules/* /code/src/conf) $(ls /code /code/src)">"; ' + IDLE)
        keys = {"image": self.image(files={"code/node_modules/lib": "lib\n"}), "tmpfs": ["/code/src/a/b"], "workdir": "/code/work", "run": run}
        conf = self.write("conf", "conf\n") + ":/code/src/conf"
        for mounts, volumes in (["app:/code"], ["/code/node_modules"]), ([], ["./app:/code:ro", "modules:/code/node_modules"]):
            said = self.output(guests("db", mounts=mounts + [conf], volumes=volumes, **keys))
            self.assertIn("<read-only>", said)
            self.assertIn("</code/work main lib new conf /code: link node_modules src work /code/src: a conf main>", said)
        self.assertEqual(sorted(os.listdir(self.path("app"))), ["link", "src"])

    def test_a_tag_selects_the_image_with_exactly_that_name(self):
        files, manifest = {"base": self.base}, []
        for number, tag in enumerate(("vendor/store:7", "store:7")):
            files[f"layer{number}"] = tar_of({"which": f"<{tag}>\n"})
            digests = ["sha256:" + hashlib.sha256(files[name]).hexdigest() for name in ("base", f"layer{number}")]
            files[f"config{number}"] = json.dumps({"rootfs": {"diff_ids": digests}})
            manifest.append({"Config": f"config{number}", "RepoTags": [tag], "Layers": ["base", f"layer{number}"]})
        pathlib.Path(self.path("two.tar")).write_bytes(tar_of({**files, "manifest.json": json.dumps(manifest)}))
        for asked, tag in ("store:7", "store:7"), ("docker.io/library/store:7", "store:7"), ("vendor/store:7", "vendor/store:7"):
            self.assertIn(f"<{tag}>", self.output(guests("db", image="two.tar:" + asked, run="cat /which; " + IDLE)))

    def test_directory_can_be_used_as_an_image(self):
        with tarfile.open(fileobj=io.BytesIO(self.base)) as tar:
            tar.extractall(self.path("root"))
        self.assertIn("<app>", self.output(guests("db", image="root", user="app", run='echo "<$(id -un)>"; >/etc/new; ' + IDLE)))
        self.assertFalse(os.path.exists(self.path("root/etc/new")))

    def test_a_volume_starts_with_the_files_of_the_image(self):
        image = self.image(files={"data/seed": "seed"})
        show = 'echo "<$(cat /data/seed)>"; ' + IDLE
        self.assertIn("<seed>", self.output(guests("db", image=image, run=show)))
        self.assertIn("<seed>", self.output(guests("db", image=image, run=show, volumes=["name:/data", "/other"])))

    def test_writable_layer_survives_an_automatic_restart(self):
        once = 'test -e /ran && echo "<again>" && exec sleep 999; >/ran; exit 1'
        self.assertIn("<again>", self.output(guests("db", image=self.image(), run=once, restart="always")))

    def test_sweep_workers_share_one_unpacked_copy_of_the_image(self):
        scenario = self.write("s.toml", HEAD + guests("db", image=self.image(Cmd=["sleep", "999"])) + command("sleep 0", node="db"))
        self.assertIn("4 passed", self.call(0, "sweep", scenario, "--seeds", "1..4", "-j", "2", "--out", self.results))
        self.assertEqual(len(os.listdir(self.path("cache/trees"))), 1)
        self.assertEqual(len(os.listdir(self.path("cache/sources"))), 1)

    def test_variant_setting_can_select_the_image(self):
        for version in "old", "new":
            self.image(version + ".tar", files={"version": version})
        text = guests("db", image="{variant}.tar", run='echo "<$(cat /version)>"; ' + IDLE)
        for version in "old", "new":
            self.assertIn(f"<{version}>", self.output(f'variant = "{version}"\n' + text))

    def test_unwritable_image_cache_error_suggests_a_fix(self):
        self.write("cache", "a file")
        self.assertIn("Set WRINGER_CACHE", self.run_text(2, guests("db", image=self.image(), run=IDLE)))

    def test_invalid_image_and_mount_settings_are_rejected_with_a_hint(self):
        image = self.image(Cmd=["sleep", "999"])
        for keys, message in (({"image": "postgres:17"}, "docker save"),
                              ({"image": self.write("cut.tar", "x" * 600)}, "not a tar archive"),
                              ({"image": self.image("empty.tar")}, "no ENTRYPOINT or CMD"),
                              ({"image": image, "volumes": ["a/b:/c"]}, "invalid volume"),
                              ({"image": image, "volumes": [".:/app"]}, "contains the current directory"),
                              ({"image": image, "command": ["absent"], "ready": {"port": 1}}, 'cannot execute "absent"'),
                              ({"image": image, "user": "absent"}, 'no user "absent"'),
                              ({"image": image, "mounts": ["absent:/a"]}, "file or directory not found"),
                              ({"image": image, "mounts": ["tiny.toml:/a"], "volumes": ["/a"]}, "two mounts at /a"),
                              ({"image": image, "mounts": ["a:/b:ro"]}, "invalid mount"),
                              ({"image": image, "volumes": ["/proc/1"]}, "invalid mount point"),
                              ({"run": IDLE, "user": "app"}, "`user` requires an image")):
            with self.subTest(message):
                self.assertIn(message, self.run_text(2, guests("db", **keys)))

    def test_syscall_trace_is_identical_for_separately_unpacked_images(self):
        look = "echo 1 > /etc/new; touch /etc/group; rm /bin/id; ls -Ufils /etc /bin; stat /etc /etc/* /bin/sh; " + IDLE
        scenario = self.write("s.toml", HEAD + guests("db", image=self.image(), run=look) + command("sleep 0", node="db"))
        traces = []
        for cache in "first", "second/cache":
            done = test_util.wringer("run", scenario, "--syscalls", self.path("trace"), cwd=self.folder, env={"WRINGER_CACHE": self.path(cache)})
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            traces.append(pathlib.Path(self.path("trace")).read_text())
        self.assertEqual(*traces)


class PortableReplay(WithImages):
    MAIN = 'import os, settings\nprint("WRINGER always false the limit holds:", __file__, os.listdir(os.path.dirname(__file__)))\n'

    def fail_in_project(self):
        os.makedirs(self.path("ci/app"))
        for name, text in {"main.py": self.MAIN, "settings.py": "", "unread": "a secret", "a": "", "b": ""}.items():
            self.write("ci/app/" + name, text)
        self.write("ci/s.toml", HEAD + guests("api", folders=["{here}/app"], run="python3 -S {here}/app/main.py; " + IDLE))
        self.assertIn("/project/app/main.py", self.call(1, "run", "s.toml", "--reruns", "0", "--out", self.results, cwd=self.path("ci")))

    def test_failure_replays_from_a_copy_of_the_project_at_another_path(self):
        self.fail_in_project()
        os.makedirs(self.path("colleague/src/app"))
        for name in sorted(os.listdir(self.path("ci/app")), reverse=True):
            shutil.copy(self.path("ci/app/" + name), self.path("colleague/src/app"))
        said = self.call(1, "replay", self.latest(), "-v", cwd=self.path("colleague/src"))
        self.assertIn("matches its capsule", said)
        self.assertNotIn("warning", said)

    def test_diverging_replay_lists_the_changed_files_and_cpu_features(self):
        self.fail_in_project()
        os.mkdir(self.path("ci/app/__pycache__"))
        self.write("ci/app/settings.py", "print(1)")
        capsule, = pathlib.Path(self.latest()).glob("findings/*/capsule.toml")
        capsule.write_text(capsule.read_text().replace("sse4_2", "sse4_2 sse9"))
        said = self.call(3, "replay", self.latest(), cwd=self.path("ci"))
        for words in ("app/__pycache__ did not exist", "app/ had different entries", "app/settings.py has changed since", "features: sse9"):
            self.assertIn(words, said)
        self.assertIn("does not replay here", self.call(3, "bundle", self.latest(), cwd=self.path("ci")))

    def test_exposed_host_directories_are_reachable_by_absolute_path(self):
        os.makedirs(self.path("top/env"))
        self.write("top/env/file", "")
        for folder, path in (("{here}/env", self.path("top/env/file")), ("env", "/project/env/file"), ("{here}/../top/env", "{here}/env/file")):
            scenario = self.write("s.toml", HEAD + guests("api", folders=[folder], run=IDLE) + command("cat " + path, node="api"))
            self.call(0, "run", scenario, cwd=self.path("top"))

    def test_bundle_replays_without_the_original_project_or_host_binaries(self):
        self.fail_in_project()
        said = self.call(0, "bundle", self.latest(), "-o", self.path("b.tar.zst"), cwd=self.path("ci"))
        self.assertIn("/project/app/settings.py", said)
        self.assertNotIn("unread", said)
        shutil.rmtree(self.path("ci"))
        shutil.rmtree(self.path("cache"))
        said = self.call(1, "replay", "b.tar.zst", "-v", "--reruns", "0")
        self.assertIn("matches its capsule", said)
        self.assertNotIn("warning", said)
        root, = pathlib.Path(self.path("cache")).glob("trees/*/root")
        self.assertEqual((root / "project/app/unread").read_bytes(), bytes(8))
        self.assertIn("needs the files of its bundle", self.call(2, "replay", str(root.parent / "capsule.toml")))
        # The guests do use the bundle's shell, and not this machine's.
        os.remove((root / "bin/sh").resolve())
        self.assertIn("/bin/sh", self.call(2, "replay", "b.tar.zst"))

    def test_saved_regression_scenario_can_be_bundled(self):
        self.fail_in_project()
        self.call(0, "keep", self.latest(), "-o", "kept.toml", cwd=self.path("ci"))
        self.assertIn("Verified", self.call(0, "bundle", "kept.toml", cwd=self.path("ci")))

    def test_bundle_includes_the_image_and_replay_detects_a_changed_image(self):
        self.write("db.conf", "false")
        self.run_text(1, guests("db", image=self.image(), mounts=["db.conf:/etc/db.conf"], setup="ls /etc > /data/list",
                                run="echo WRINGER always $(cat /etc/db.conf) it holds; " + IDLE), keep=True)
        self.assertIn("the image image.tar (sha256:", self.call(0, "bundle", self.latest(), "-o", "b.tar.zst"))
        self.image(files={"etc/more": ""})
        self.assertIn("the image image.tar is sha256:", self.call(1, "replay", self.latest(), "--no-keep"))
        os.remove(self.path("image.tar"))
        os.remove(self.path("db.conf"))
        self.assertIn("matches its capsule", self.call(1, "replay", "b.tar.zst", "-v", "--reruns", "0"))
        pathlib.Path(self.path("cut")).write_bytes(pathlib.Path(self.path("b.tar.zst")).read_bytes()[:50_000])
        self.assertIn("truncated", self.call(2, "replay", "cut"))

    def test_bundle_replays_with_the_same_nested_mount_points(self):
        os.makedirs(self.path("app/present"))
        self.write("app/unread", "")
        self.run_text(1, guests("db", image=self.image(), mounts=["app:/a", "app:/b"], volumes=["/a/present", "/b/absent"],
                                run="echo WRINGER always false it holds: $(stat -c %d /a; ls /b); " + IDLE), keep=True)
        self.assertIn("Verified", self.call(0, "bundle", self.latest(), "-o", "b.tar.zst"))

    def test_only_saved_failures_of_external_programs_can_be_bundled(self):
        self.assertIn("can be bundled", self.call(2, "bundle", self.tiny))
        self.call(1, "run", os.path.join(test_util.SOURCE, "scenarios/first.toml"), "--seed", "1", *test_util.MUTANT, "--reruns", "0", "--out", self.results)
        self.assertIn("itself", self.call(2, "bundle", self.latest()))


class FromCompose(WithImages):
    CONFIG = {"name": "app", "services": {"db": {"image": "db:1", "command": ["sleep", "999"], "privileged": True,
                                                 "environment": {"DB_PASSWORD": "hunter2"}}}}

    def test_scenario_imported_from_resolved_compose_json_runs_and_passes(self):
        self.write("config.json", json.dumps(self.CONFIG))
        said = self.call(0, "init", "--from", "config.json")
        self.assertIn("db: privileged: not supported", said)
        self.assertIn("docker save -o images/db-1.tar db:1", said)
        self.assertIn("already exists", self.call(2, "init", "--from", "config.json"))
        os.mkdir(self.path("images"))
        self.image("images/db-1.tar")
        with open(self.path("first.toml"), "a", encoding="utf-8") as scenario:
            scenario.write(command("test $DB_PASSWORD = hunter2", node="db"))
        self.call(0, "run", "first.toml")

    def test_secrets_from_the_environment_are_written_only_with_keep_secrets(self):
        self.write("compose.yaml", "services: {db: {image: db, environment: [DB_PASSWORD]}}")
        self.write("config.json", json.dumps(self.CONFIG))
        self.write("docker", f'#!/bin/sh\ncase "$*" in *json*) cat {self.path("config.json")} ;; esac\n')
        os.chmod(self.path("docker"), 0o755)
        with mock.patch.dict(os.environ, DB_PASSWORD="hunter2", PATH=self.path("") + ":" + os.environ["PATH"]):
            said = self.call(2, "init", "--from", "compose.yaml")
            self.assertIn("db: DB_PASSWORD", said)
            self.assertNotIn("hunter2", said)
            self.assertFalse(os.path.exists(self.path("first.toml")))
            self.call(0, "init", "--from", "compose.yaml", "--keep-secrets")

    def test_init_warns_about_a_missing_read_only_mount_source(self):
        mount = {"type": "bind", "source": self.path("absent"), "target": "/a", "read_only": True}
        self.write("config.json", json.dumps({"services": {"db": {"image": "db", "volumes": [mount]}}}))
        self.assertIn("absent is not a file or directory: create it", self.call(0, "init", "--from", "config.json"))

    def init_with_binds(self, *sources, read_only=False):
        binds = [{"type": "bind", "source": source, "target": f"/m{i}", "read_only": read_only} for i, source in enumerate(sources)]
        self.write("config.json", json.dumps({"services": {"db": {"image": "db", "volumes": binds}}}))
        os.makedirs(self.path("project"), exist_ok=True)
        said = self.call(0, "init", "--from", "../config.json", cwd=self.path("project"))
        group, = tomllib.loads(pathlib.Path(self.path("project/first.toml")).read_text(encoding="utf-8"))["guests"]
        os.remove(self.path("project/first.toml"))
        return said, group.get("volumes", []) + group.get("mounts", [])

    def test_special_files_of_the_host_are_not_imported(self):
        for directory in "run", "project/data":
            os.makedirs(self.path(directory))
            with socket.socket(socket.AF_UNIX) as server:
                server.bind(self.path(directory + "/daemon"))
        os.symlink("/proc", self.path("link"))
        special = ["/", "/proc", "/proc/cpuinfo", "/dev", "/dev/null", self.path("link"), self.path("run"), self.path("run/daemon")]
        for read_only, kept in (False, "./data:/m0"), (True, "data:/m0"):
            said, imported = self.init_with_binds(self.path("project/data"), *special, read_only=read_only)
            self.assertEqual(imported, [kept])
            for source in special:
                self.assertIn(f"skipped, because {source} shows the kernel, devices or sockets of the host", said)

    def test_init_warns_about_missing_or_oversized_bind_mount_sources(self):
        self.assertIn("does not exist here", self.init_with_binds(self.path("absent.sock"))[0])
        self.assertNotIn("does not exist", self.init_with_binds(self.path("project/new"))[0])
        os.truncate(self.write("project/large", ""), 2 << 30)
        self.assertIn("with large, the volumes are larger than a disk", self.init_with_binds(self.path("project/large"))[0])

    def test_invalid_input_is_rejected_without_writing_a_scenario(self):
        self.write("empty.json", "{}")
        for words, message in ((["--from", "absent.yaml"], "cannot read"),
                               (["--from", "empty.json"], "no services"),
                               (["programs", "--from", "empty.json"], "--from"),
                               (["--keep-secrets"], "--from")):
            with self.subTest(words):
                self.assertIn(message, self.call(2, "init", *words))
                self.assertFalse(os.path.exists(self.path("first.toml")))

    def test_example_scenario_from_the_guide_is_valid(self):
        scenario = os.path.join(test_util.SOURCE, "scenarios/programs/shop/shop.toml")
        self.assertNotIn("warning", self.call(0, "scenario", "check", scenario))

    def test_yaml_file_is_resolved_by_calling_docker_compose(self):
        self.write("my compose.yaml", "DB_PASSWORD: hunter2, command: sleep 999")
        os.mkdir(self.path("bin"))
        os.symlink(shutil.which("sh"), self.path("bin/sh"))

        def init():
            return test_util.wringer("init", "--from", "my compose.yaml", cwd=self.folder, env={"PATH": self.path("bin")})
        self.assertIn("nor `docker-compose` is installed", init().stderr)
        os.chmod(self.write("bin/docker-compose", f"""#!/bin/sh
test "$1" = version || test "$*" = "-f my compose.yaml config --format json" && echo '{json.dumps(self.CONFIG)}'"""), 0o755)
        self.assertEqual(init().returncode, 0)

    def test_override_file_is_applied_and_services_skipped_by_profile_are_reported(self):
        self.write("compose.yaml", "sleep 999")
        self.write("compose.override.yaml", "DB_PASSWORD: hunter2")
        os.mkdir(self.path("bin"))
        os.symlink(shutil.which("sh"), self.path("bin/sh"))
        os.chmod(self.write("bin/docker-compose", f"""#!/bin/sh
case "$*" in
  version) ;;
  "-f compose.yaml -f compose.override.yaml config --format json") echo '{json.dumps(self.CONFIG)}' ;;
  *--services) echo db; echo tests ;;
  *) exit 1 ;;
esac"""), 0o755)
        done = test_util.wringer("init", "--from", "compose.yaml", cwd=self.folder, env={"PATH": self.path("bin")})
        self.assertIn("tests: skipped, because its profile", done.stdout, done.stderr)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
