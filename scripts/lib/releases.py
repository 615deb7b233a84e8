"""Fetches the releases in releases.toml through the machine's configured mirrors, and sweeps them.

A release is unpacked into a directory of its own, which has the layout of /usr. Nothing is installed, and no root is needed.
"""
import contextlib
import json
import math
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tomllib

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
WRINGER = os.environ.get("WRINGER", str(ROOT / "scripts" / "wringer"))
SCENARIOS = ROOT / "scenarios/programs/search"
CATALOG = tomllib.loads((ROOT / "scripts/lib/releases.toml").read_text(encoding="utf-8"))
LIBRARIES = "lib/x86_64-linux-gnu"


class Unavailable(Exception):
    """A release cannot be fetched on this machine."""


def output_of(*command, cwd=None):
    try:
        done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
    except FileNotFoundError as error:
        raise Unavailable(f"{command[0]} is not installed") from error
    if done.returncode != 0:
        raise Unavailable(f"{command[0]} failed: {(done.stderr.strip().splitlines() or [''])[-1]}")
    return done.stdout


def apt_options(suite, cache):
    """Returns the options for a private apt state that knows only `suite`, on the machine's Debian mirror."""
    state = cache / f"apt-{suite}"
    options = [f"-oDir::State={state}", f"-oDir::State::status={state}/status", f"-oDir::Cache={state}",
               "-oDir::Cache::pkgcache=pkgcache.bin",  # container images disable it, and each command then parses the index
               f"-oDir::Etc::sourcelist={state}/sources.list", "-oDir::Etc::sourceparts=-", "-oAcquire::Languages=none"]
    if not (state / "updated").exists():
        mirrors = output_of("apt-get", "indextargets", "--no-release-info", "--format", "$(REPO_URI)").split()
        mirror = next((uri for uri in mirrors if uri.rstrip("/").endswith("/debian")), None)
        if mirror is None:
            raise Unavailable("apt has no Debian mirror")
        (state / "lists/partial").mkdir(parents=True, exist_ok=True)
        (state / "status").touch()
        (state / "sources.list").write_text(f"deb {mirror} {suite} main\n", encoding="utf-8")
        output_of("apt-get", *options, "update", "--error-on=any")
        (state / "updated").touch()
    return options


def wrap_programs(prefix):
    """Makes the programs of a Debian release use its own libraries, and its own loader if they need a newer libc."""
    libraries, own_libc = prefix / LIBRARIES, prefix / "libc"
    own_libc.mkdir()
    for path in libraries.glob("*"):
        if re.match(r"ld-|lib(c|m|dl|rt|pthread|resolv|util|nss_.*)[.-]", path.name):
            path.rename(own_libc / path.name)
    (prefix / "libexec").mkdir()
    programs = [*prefix.glob("bin/*"), *prefix.glob("sbin/*")]
    for path in programs:
        shutil.copy(path, prefix / "libexec" / path.name)
    for path in programs:
        program = prefix / "libexec" / path.name
        check = subprocess.run(["ldd", program], env={**os.environ, "LD_LIBRARY_PATH": str(libraries)},
                               capture_output=True, text=True, check=False)
        command = f"LD_LIBRARY_PATH={libraries} exec {program}"
        if "not found" in check.stdout + check.stderr:
            command = f"exec {own_libc}/ld-linux-x86-64.so.2 --library-path {own_libc}:{libraries} {program}"
        path.unlink()
        path.write_text(f'#!/bin/sh\n{command} "$@"\n', encoding="utf-8")
        path.chmod(0o755)


def fetch_debian(release, prefix, cache):
    options = apt_options(release["suite"], cache)
    packages = release["packages"]
    version = re.search(r"^Version: (.*)", output_of("apt-cache", *options, "show", packages[0]), re.M)[1]
    if not version.startswith(release["version"]):
        raise Unavailable(f"Debian {release['suite']} now has {packages[0]} {version}")
    plan = output_of("apt-get", *options, "install", "--simulate", "--no-install-recommends", *packages)
    libraries = re.findall(r"^Inst ((?:lib|lua-|zlib)\S*)", plan, re.M)
    unpacked = prefix.with_name(prefix.name + ".unpacked")
    shutil.rmtree(unpacked, ignore_errors=True)
    unpacked.mkdir()
    output_of("apt-get", *options, "download", *packages, *libraries, cwd=unpacked)
    for package in sorted(unpacked.glob("*.deb")):
        tree = unpacked / package.stem
        output_of("dpkg-deb", "--extract", package, tree)
        parts = ["lib", "bin", "sbin"] if package.name.split("_")[0] in packages else [LIBRARIES]
        for source, part in ((root / part, part) for root in (tree, tree / "usr") for part in parts):
            if source.is_dir():
                shutil.copytree(source, prefix / part, symlinks=True, dirs_exist_ok=True)
    shutil.rmtree(unpacked)
    add_links(release, prefix)
    wrap_programs(prefix)
    if (prefix / "lib/python3").is_dir():  # as an installation does; otherwise each start of a node compiles them
        output_of("/usr/bin/python3", "-m", "compileall", "-q", prefix / "lib/python3")


def add_links(release, prefix):
    for name, target in release.get("links", {}).items():
        if not (prefix / "bin" / name).exists():
            (prefix / "bin" / name).symlink_to(target)


def fetch(name, cache):
    """Returns the directory of a release below `cache`, which must be absolute. Raises Unavailable."""
    release, prefix = CATALOG["releases"][name], cache / name
    if (prefix / "fetched").exists():
        return prefix
    shutil.rmtree(prefix, ignore_errors=True)
    cache.mkdir(parents=True, exist_ok=True)
    if "conda" in release:
        output_of("micromamba", "create", "-y", "-p", prefix, "-c", "conda-forge", release["conda"])
        add_links(release, prefix)
    else:
        fetch_debian(release, prefix, cache)
    (prefix / "fetched").touch()
    return prefix


def records(command, max_cpu_seconds, first_seed, environment=None):
    """Yields the record of each run of this `fuzz` or `sweep` command, and the CPU seconds of all runs so far.

    The probes come first, and then the seeds in their order. The sweep ends when it has used `max_cpu_seconds`, or when the generator is closed.
    """
    command = [*command, "--jsonl", "-j", "1", "--quiet", "--reruns", "0", "--seeds", f"{first_seed}..{first_seed + 999_999}"]
    cpu_seconds = 0.0
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment) as process:
        try:
            for line in process.stdout:
                record = json.loads(line)
                cpu_seconds += record["environment"]["cpu_ns"] / 1e9
                yield record, cpu_seconds
                if cpu_seconds >= max_cpu_seconds:
                    return
            raise Unavailable(f"the sweep of {pathlib.Path(command[2]).stem} ended with exit code {process.wait()}")
        finally:
            with contextlib.suppress(ProcessLookupError):
                process.send_signal(signal.SIGINT)  # the sweep then writes its findings
            process.communicate()


def command_for(scenario, prefix, results, written=(), wringer=WRINGER):
    """The command that fuzzes a scenario of the benchmark on the release in `prefix`, or sweeps it with the `written` settings.

    A directory `search` next to `wringer` replaces the scenarios.
    """
    own = pathlib.Path(wringer).with_name(SCENARIOS.name)
    path = (own if own.is_dir() else SCENARIOS) / f"{scenario}.toml"
    return [wringer, "sweep" if written else "fuzz", path, "--out", results, *set_flags([f"variant={prefix}", *written])]


def set_flags(settings):
    return [word for setting in settings for word in ("--set", setting)]


def shows(bug, record):
    effective = {kind for kind, (_, _, effects, *_) in record["faults"].items() if effects > 0}
    text = " ".join(map(str, [record["violation"], record["summary"], *record.get("signature", {}).values()]))
    return (record["verdict"] == "failed" and re.match(bug["symptom"], text, re.S) is not None
            and ("needs" not in bug or not effective.isdisjoint(bug["needs"]))
            and effective.isdisjoint(bug.get("without", [])))


def is_sighting(bug, record, command):
    """True if this run of `command` shows the bug. It is repeated if the bug has `confirm` or `prints`."""
    if not shows(bug, record) or not {"confirm", "prints"} & bug.keys():
        return shows(bug, record)
    seed = int(record["seed"], 16)
    if "prints" in bug:
        once = [command[0], "run" if command[1] == "sweep" else "fuzz", *command[2:], "--seed", str(seed), "--reruns", "0", "--no-keep", "-v"]
        return bug["prints"] in " ".join(subprocess.run(once, capture_output=True, text=True, check=False).stdout.split())
    runs = records(command + set_flags(bug["confirm"]), math.inf, seed)
    with contextlib.closing(runs):
        return shows(bug, next(again for again, _ in runs if again["seed"] == record["seed"]))


def grouped(bugs, release_key):
    groups = {}
    for bug in bugs:
        groups.setdefault((bug["scenario"], bug[release_key]), []).append(bug)
    return [(release, group) for (_, release), group in groups.items()]
