"""Tests the judge by generation: every broken server must fail, and every correct one
must pass, whatever the workload, the time of the fault and the kind of system.

    matrix_test.py WRINGER BROKEN_STORE SYSTEM [--all]

Without --all, each server runs with two of the combinations, which rotate so that all
workloads and fault times occur. scripts/checks/judge-test runs everything.
"""
import concurrent.futures
import itertools
import json
import os
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent

CORRECT = {
    "sound": "has no bug",
    "leader-only": "followers always refuse, and clients move on",
    "noisy": "refuses every third write, with or without faults",
    "collects-garbage": "refuses everything for 0.8 of every 3 seconds, with or without faults",
}
# Each bug begins when the servers restart.
BROKEN = {
    "forgets": "loses all data",
    "loses-tail": "loses the last eight writes",
    "most-writes-fail": "refuses 99 % of the writes",
    "some-writes-fail": "refuses every third write",
    "few-writes-fail": "refuses every seventh write",
    "rolls-back": "restores the first value of each key",
    "reads-fail": "refuses all reads",
    "slow": "takes 300 ms for each request",
    "stalls": "stalls for 2.4 of every 3 seconds",
    "slow-start": "needs 8 s to start",
    "long-outage": "refuses everything for 8 s",
    "relapses": "serves for 1.5 s, and then refuses everything",
    "old-keys-frozen": "refuses writes to existing keys",
    "old-keys-ignored": "acknowledges writes to existing keys without making them",
    "followers-hang": "two of three nodes never respond again",
    "follower-flaky": "one node refuses every second request",
    "follower-lacks-keys": "one node refuses to read the keys of the load",
    "follower-is-full": "one node refuses all writes but the harness's first one",
    "follower-slow": "one node takes 300 ms for each request",
    "follower-refuses": "one node refuses everything",
    "follower-is-empty": "one node responds that no key has a value",
    "follower-drops-writes": "one node acknowledges writes without forwarding them",
}
WORKLOADS = {
    "few keys": "clients = 3\nkeys.count = 2",
    "many keys": "clients = 3\nkeys.count = 2000",
    "write-only": "clients = 2\nkeys.count = 8\nmix = { get = 0, put = 1 }",
    "one client": "clients = 1\nkeys.count = 8",
}
FAULTS = {
    "early": 'at = "700ms", for = "200ms"',
    "middle": 'at = "2s", for = "200ms"',
    "late": 'at = "3900ms", for = "50ms"',
    "until healing": 'at = "3s"',
}


def common(workload, fault):
    return f"""seed = 1
run = {{ length = "4s", settle = "2s" }}
faults.timeline = [{{ id = "kill", do = "crash", node = "all", {FAULTS[fault]} }}]
[workload]
pace = "closed 50ms"
{WORKLOADS[workload]}
"""


def library(bug, workload, fault):
    return f'name = "{bug}"\n' + common(workload, fault)


def programs(bug, workload, fault):
    return f"""system = "programs"
name = "{bug}"
{common(workload, fault)}
[[guests]]
nodes = ["n1", "n2", "n3"]
folders = ["{HERE}"]
run = "exec python3 -S {HERE}/store.py {bug} {{node}}"
ready = {{ port = 7000 }}
[client]
protocol = "command"
run = "exec python3 -S {HERE}/client.py {{servers}}"
"""


def maelstrom(bug, workload, fault):
    """Each client is tied to a node, and there is no mix. Slowness shows only as timeouts."""
    clients, keys = {"few keys": (3, 2), "many keys": (3, 2000), "write-only": (6, 8), "one client": (3, 8)}[workload]
    return f"""system = "maelstrom"
name = "{bug}"
{common(workload, fault).partition("[workload]")[0]}
cluster.nodes = 3
workload = {{ clients = {clients}, keys.count = {keys}, timeout = "250ms" }}
[maelstrom]
workload = "lin-kv"
gap = "15ms"
folders = ["{HERE}"]
run = "exec python3 -S {HERE}/node.py {bug}"
"""


SYSTEMS = {"library": library, "programs": programs, "maelstrom": maelstrom}


def cells(everything):
    combinations = list(itertools.product(WORKLOADS, FAULTS))
    for i, bug in enumerate([*CORRECT, *BROKEN]):
        chosen = combinations if everything else [combinations[(5 * i + j) % len(combinations)] for j in (0, 7)]
        for workload, fault in chosen:
            yield bug, workload, fault


def judge(program, system, cell):
    """Returns a line about the cell, and whether its verdict is right."""
    bug = cell[0]
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
        print(SYSTEMS[system](*cell), file=file, flush=True)
        done = subprocess.run([program, "run", file.name, "--json", "--no-keep", "--reruns", "0"], check=False,
                              capture_output=True, text=True, env=dict(os.environ, BUG=bug))
    right = done.returncode == (0 if bug in CORRECT else 1)
    violations = json.loads(done.stdout).get("verdict", {}).get("violations", []) if done.stdout else []
    result = violations[0]["id"] if violations else f"exit code {done.returncode} {done.stderr.strip()}"
    return f"{'ok   ' if right else 'WRONG'} {system}, {', '.join(cell)}: {result}", right


def notices_nondeterminism(broken_store):
    """A sweep replays some passing seeds, so code that keeps state in a global must not pass."""
    with tempfile.TemporaryDirectory() as directory:
        done = subprocess.run([broken_store, "fuzz", "--seeds", "1..4"], check=False, cwd=directory,
                              capture_output=True, text=True, env=dict(os.environ, BUG="uses-global"))
    right = done.returncode != 0 and "determin" in done.stdout + done.stderr
    print("ok    library, uses-global" if right else f"WRONG library, uses-global: {done.stdout}{done.stderr}")
    return right


def traces_lost_values(broken_store):
    """The files of C++ code are searched for lost values, like those of programs."""
    with tempfile.TemporaryDirectory() as directory:
        pathlib.Path(directory, "s.toml").write_text(library("forgets", "many keys", "middle"), encoding="utf-8")
        done = subprocess.run([broken_store, "sweep", "s.toml", "--seeds", "1..1", "--jsonl"], check=False, cwd=directory,
                              capture_output=True, text=True, env=dict(os.environ, BUG="forgets"))
    right = '"fate":"kept"' in done.stdout
    print("ok    library, traces lost values" if right else f"WRONG library, traces lost values: {done.stdout}{done.stderr}")
    return right


def main(wringer, broken_store, system, *flags):
    program = broken_store if system == "library" else wringer
    everything = "--all" in flags
    count = wrong = 0
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count() if everything else 1) as pool:
        for line, right in pool.map(lambda cell: judge(program, system, cell), cells(everything)):
            print(line, flush=True)
            count += 1
            wrong += not right
    print(f"{system}: {count - wrong} of {count} cells have the right verdict")
    if system == "library":
        wrong += not notices_nondeterminism(broken_store)
        wrong += not traces_lost_values(broken_store)
    return 1 if wrong or not count else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
