"""The checks of docs/concepts/accuracy.md: what each expects, and how it is simulated."""
import bisect
import collections
import csv
import dataclasses
import functools
import json
import math
import pathlib
import statistics
import subprocess
import tempfile
import typing

HERE = pathlib.Path(__file__).resolve().parent
ONE_NODE = HERE / "one-node.toml"
TWIN = HERE / "server-twin.toml"
RECORDED = HERE / "real_nodes.json"
WRINGER = PARTS = ""  # paths of the programs

MS = 1e6  # in ns
ENGINES = "storage.engine=btree,lsm"
GETS = ["workload.mix.get=100", "workload.mix.put=0"]
# The mean round trip of the default network: twice (80..160 us + exp 20 us).
ROUND_TRIP_MS = 0.28


@dataclasses.dataclass
class Row:
    title: str
    source: str  # of the expected values
    # Numbers or (low, high) ranges. A string names values of real_nodes.py.
    expected: typing.Any
    simulate: typing.Callable[[], list]
    tolerance: float = 0.15
    miss: str = ""  # why the row is not within its tolerance

    def expectation(self, real):
        return real[self.expected] if isinstance(self.expected, str) else self.expected


def ratio(expected, value):
    """`value` divided by the expected number, or by the nearest one of a range."""
    if isinstance(expected, tuple):
        expected = min(max(value, expected[0]), expected[1])
    if value == expected:
        return 1.0
    return value / expected if expected else math.inf


def error(expected, values):
    """The largest relative error."""
    return max(abs(ratio(*pair) - 1) for pair in zip(expected, values, strict=True))


# ---- running the simulator ----

def wringer(command, scenario, settings, *words, directory):
    line = [WRINGER, command, str(scenario), "--out", directory, *words]
    for setting in settings:
        line += ["--set", setting]
    done = subprocess.run(line, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{line}:\n{done.stdout[:2000]}{done.stderr}")
    return done.stdout


def run(*settings, scenario=ONE_NODE, seed=1):
    """Returns the JSON summary of a run, and the lines of its history."""
    with tempfile.TemporaryDirectory() as directory:
        history = pathlib.Path(directory, "history.jsonl")
        summary = wringer("run", scenario, settings, "--seed", str(seed), "--json", "--no-keep",
                          "--history", str(history), directory=directory)
        return json.loads(summary), [json.loads(line) for line in history.read_text().splitlines()]


@functools.cache
def compare(axes, *settings, scenario=ONE_NODE):
    """Returns the row of `compare --format csv` for each design, with one seed."""
    words = [word for axis in axes.split() for word in ("--axis", axis)]
    with tempfile.TemporaryDirectory() as directory:
        return list(csv.DictReader(wringer(
            "compare", scenario, settings, *words, "--seeds", "1", "-j", "1", "--format", "csv",
            directory=directory).splitlines()))


def metric(designs, name, unit=1):
    return [int(design[name]) / unit for design in designs]


@functools.cache
def parts():
    return json.loads(subprocess.run([PARTS], capture_output=True, check=True).stdout)


def operations(history, kind):
    """(call, return, line) of the successful operations, in ms."""
    return [(line["call"][1] / MS, line["return"][1] / MS, line) for line in history
            if "op" in line and line["kind"] == kind and line["outcome"] == "ok"]


def latencies(history, kind):
    return [end - begin for begin, end, _ in operations(history, kind)]


def per_second(history, kind):
    """The rate in the steady state, without the first and last tenth of the responses."""
    ends = sorted(end for _, end, _ in operations(history, kind))
    ends = ends[len(ends) // 10:-len(ends) // 10]
    return 1000 * (len(ends) - 1) / (ends[-1] - ends[0])


# ---- the twin of the real nodes ----

def twin_puts():
    return compare("cluster.nodes=1,3 " + ENGINES, scenario=TWIN)


def twin_gets():
    # With direct I/O, each read call reaches the device, which counts its bytes.
    return compare(ENGINES, *GETS, "run.length=1s", "storage.btree.direct_io=true",
                   "storage.lsm.direct_io=true", scenario=TWIN)


def peer_messages():
    """Without the client's request and its response."""
    return [count - 2 for count in metric(twin_puts()[2:] + twin_gets(), "messages", 1000)]


def read_calls():
    # A B-tree page is aligned. An LSM block overlaps two pages.
    btree, lsm = metric(twin_gets(), "device_read")
    return [btree / 4096, lsm / 8192]


def device_bytes(design):
    designs = compare("wal.prefill=0B,256KiB", "cluster.nodes=1", "storage.lsm.memtable=64MiB",
                      "workload.preload=false", "workload.operations=2000", scenario=TWIN)
    return [500 * metric(designs, "write_amplification", 1000)[design]]


# ---- elections ----

@functools.cache
def crashes(nodes, election, *settings, times=40, every_ms=1507):
    """Kills the leader repeatedly. Returns the lost writes, and the ms from each crash to the
    next leader and to the first write that this leader acknowledged."""
    timeline = (f'faults.timeline=[{{at="{every_ms}ms", every="{every_ms}ms", times={times}, '
                'do="crash", node="leader", for="1s", optional=true}]')
    summary, history = run(
        f"cluster.nodes={nodes}", "replication.model=raft", f"replication.raft.election={election}",
        f"run.length={(times + 1) * every_ms}ms", "workload.pace=closed 10ms", timeline, *settings)
    leaders = [line["ns"] / MS for line in history if line.get("node_event") == "leader"]
    writes = sorted(end for _, end, _ in operations(history, "put"))
    elections, outages = [], []
    for crash in (line["start"] / MS for line in history if line.get("kind") == "crash"):
        elected = leaders[bisect.bisect(leaders, crash)]
        elections.append(elected - crash)
        outages.append(writes[bisect.bisect(writes, elected)] - crash)
    return summary["lost_writes"], elections, outages


def twin_crashes():
    return crashes(3, "300ms..600ms")


def first_timeout(followers, low, high):
    """The median of the smallest of several uniform timeouts. They began 5 ms before the crash
    on average, with the last write."""
    return low + (high - low) * (1 - 2 ** (-1 / followers)) - 5


def figure_16():
    """Five nodes, 15 ms for a broadcast, no pre-vote, and heartbeats at half the timeout."""
    settings = ("network.latency=5ms..10ms", "replication.raft.pre_vote=false",
                "replication.raft.heartbeat=75ms", "workload.pace=closed 1s")
    _, wide, _ = crashes(5, "150ms..200ms", *settings, times=100, every_ms=2007)
    _, narrow, _ = crashes(5, "150ms..155ms", *settings, times=15, every_ms=15007)
    return [max(wide), statistics.median(narrow)]


# ---- replication ----

def async_loss():
    settings = ("cluster.nodes=3", "cluster.config_service=scripted", "run.length=1500ms",
                "replication.model=primary_backup", "replication.primary_backup.ack=async",
                "workload.clients=8", "workload.pace=open 1000/s", "workload.final_reads=true",
                'faults.timeline=[{at="200ms", do="link", from="n1", to=["n2", "n3"], hold=true, '
                'for="1200ms"}, {at="300ms", do="power-loss", node="n1", for="1100ms"}]')
    return [statistics.mean(run(*settings, seed=seed)[0]["lost_writes"] for seed in range(1, 5))]


STALE_AFTER_MS = (2, 10, 20)


def stale_reads():
    """Percent of the reads that miss a write, by the time since its acknowledgement. The node
    that a client asks responds from its own copy."""
    _, history = run(
        "cluster.nodes=3", "replication.model=quorum", "replication.quorum.w=1",
        "replication.quorum.r=1", "replication.quorum.repair=none", "workload.levels.read=quorum",
        "workload.route=random", "workload.clients=8", "workload.keys.count=16", "run.length=10s",
        "workload.mix.get=92", "workload.mix.put=8", "workload.pace=open 2000/s",
        "clocks.offset=0s..0s", "clocks.drift=0ppm..0ppm", "network.order=any",
        'cluster.zones={a=["n1", "n2", "n3"]}',
        'network.links=[{between=["zone:a", "zone:a"], latency="1us..1us + exp 10ms"}]')
    puts = collections.defaultdict(list)
    for put in sorted(operations(history, "put"), key=lambda put: put[0]):
        puts[put[2]["key"]].append(put)
    stale = {after: [] for after in STALE_AFTER_MS}
    for begin, end, get in operations(history, "get"):
        earlier = bisect.bisect(puts[get["key"]], end, key=lambda put: put[0])
        if earlier == 0:
            continue
        _, acknowledged, put = puts[get["key"]][earlier - 1]
        for after, found in stale.items():
            if abs(begin - acknowledged - after) < 2:
                found.append(get["saw"]["tag"] != put["op"])
    return [100 * statistics.mean(found) for found in stale.values()]


def craq_speedup(nodes):
    def reads(topology):
        return per_second(run(
            f"cluster.nodes={nodes}", "cluster.config_service=scripted", "run.length=500ms",
            "replication.model=primary_backup", f"replication.primary_backup.topology={topology}",
            "workload.levels.read=lease", "workload.route=random", "workload.clients=128", *GETS,
            "workload.preload=true", "cpu.message=200us", "overload.protection=false")[1], "get")
    return reads("craq") / reads("chain")


# ---- queues and storage ----

# A round trip, a write of 55 us, and a flush of 1..5 ms with 10% of jitter.
SATA_COMMIT_MS = ROUND_TRIP_MS + 0.055 + 3.3


def group_commit(clients):
    return per_second(run("disk.device=sata-ssd", f"workload.clients={clients}")[1], "put")


def queue_latency(load):
    """A write takes 1 ms of the only core, and waits for nothing else."""
    _, history = run("cpu.apply=1ms", "cpu.message=0s", "wal.sync=none", "wal.gather=false",
                     "network.profile=perfect", "overload.protection=false", "workload.clients=64",
                     f"workload.pace=open {round(1000 * load)}/s",
                     f"run.length={round(5 / (1 - load))}s")
    # At first, the writes also wait for the sessions to be opened.
    return statistics.mean(end - begin for begin, end, _ in operations(history, "put") if begin > 1000)


def amplification_per_level():
    """Each size has one level more than the one before."""
    written = [metric(compare(
        "storage.lsm.level_ratio=4", "storage.engine=lsm", "storage.lsm.memtable=32KiB",
        "storage.lsm.table=32KiB", "storage.lsm.level=128KiB", "workload.values=500B",
        "workload.clients=16", "workload.preload=true", f"workload.keys.count={keys}",
        "workload.operations=5000", "run.length=2s"), "disk_written", 500)[0]
        for keys in (1000, 4000)]
    return [written[1] - written[0]]


def copy_seconds(design):
    """The time to send 10 MB from uncached tables to a replica with a new disk."""
    designs = compare(
        "storage.lsm.read_ahead=0B,256KiB", "cluster.nodes=2", "replication.model=primary_backup",
        "replication.primary_backup.ack=async", "replication.primary_backup.failover=none",
        "storage.engine=lsm", "storage.lsm.direct_io=true", "storage.lsm.memtable=256KiB",
        "storage.lsm.table=1MiB", "storage.lsm.cache=256KiB", "disk.device=cloud-volume",
        "workload.clients=16", "workload.keys.count=10000", "workload.values=1000B",
        "workload.preload=true", "workload.pace=closed 100ms",
        'faults.timeline=[{at="900ms", do="wipe", node="n2", for="100ms"}]')
    return [metric(designs, "catch_up_time", 1e9)[design]]


def uncached_reads():
    return [per_second(run(
        *GETS, "storage.engine=btree", "storage.btree.cache=128KiB", "disk.device=cloud-volume",
        "disk.page_cache=256KiB", "workload.clients=16", "workload.keys.count=4000",
        "workload.values=500B", "workload.preload=true", "run.length=300ms")[1], "get")]


def extra_cpu_of_sqlite():
    memory, sqlite = (per_second(run(
        *GETS, f"storage.engine={engine}", "workload.clients=128", "workload.preload=true",
        "run.length=30ms")[1], "get") for engine in ("memory", "sqlite"))
    return [1e6 / sqlite - 1e6 / memory]


def interval_latency():
    _, history = run("wal.sync=interval", "wal.delay=500us", "wal.gather=false",
                     "disk.device=sata-ssd", "workload.clients=8", "run.length=100ms")
    return [statistics.median(latencies(history, "put"))]


def throughput_of_a_fixed_load():
    return metric(compare("disk.device=sata-ssd", "workload.operations=500", "run.length=10s"),
                  "throughput")


REAL = "Real nodes"
BY_HAND = "The device's counters under a real node, read once"
ROWS = [
    Row("Syncs per put: B-tree and LSM on 1 node, then on 3", REAL, "syncs",
        lambda: metric(twin_puts(), "syncs", 1000), 0.10),
    Row("File bytes per put, in the same order", REAL, "file_bytes",
        lambda: metric(twin_puts(), "disk_written"), 0.10),
    Row("Peer messages on 3 nodes: B-tree and LSM per put, then per get",
        "Real nodes, as TCP segments with data", "peer_messages", peer_messages, 0.10),
    Row("Read calls per get: B-tree, LSM", REAL, "read_calls", read_calls, 0.10),
    Row("Device bytes per put, for the log only", BY_HAND, [9338], lambda: device_bytes(0)),
    Row("The same with `wal.prefill`", BY_HAND, [7987], lambda: device_bytes(1),
        miss="The cause is unknown. The real disk was shared, and its file system had no journal"),
    Row("Acknowledged writes lost to `kill -9`", REAL, "lost_writes",
        lambda: [twin_crashes()[0]], 0),
    Row("Median election in ms, with timeouts of 300 to 600 ms", REAL, "election_ms",
        lambda: [statistics.median(twin_crashes()[1])], 0.25),
    Row("Median write outage in ms after the leader crashes", REAL, "outage_ms",
        lambda: [statistics.median(twin_crashes()[2])], 0.25),
    Row("Median election in ms on 5 nodes, with timeouts of 150 to 200 and 150 to 300 ms",
        "The smallest of 4 uniform timeouts", [first_timeout(4, 150, high) for high in (200, 300)],
        lambda: [statistics.median(crashes(5, f"150ms..{high}ms", times=20, every_ms=1207)[1])
                 for high in (200, 300)]),
    Row("Writes that asynchronous replication loses", "1,000 writes/s × 100 ms of lag", [100],
        async_loss),
    Row("Election in ms: the worst at 150 to 200 ms, and the median at 150 to 155 ms",
        "Ongaro and Ousterhout (2014), figure 16", [513, 287], figure_16,
        miss="Here all logs are equally long, so more votes are split than in the paper"),
    Row("Percent of stale reads 2, 10 and 20 ms after a write, with N = 3 and R = W = 1",
        "⅔ exp(−t / 10 ms), for exponential delays",
        [100 * 2 / 3 * math.exp(-after / 10) for after in STALE_AFTER_MS], stale_reads),
    Row("Reads of CRAQ ÷ reads of a chain, on 3, 5 and 7 nodes", "The number of nodes", [3, 5, 7],
        lambda: [craq_speedup(nodes) for nodes in (3, 5, 7)]),
    Row("Writes/s with group commit, for 1, 16 and 64 clients", "Clients ÷ time of one commit",
        [1000 * clients / SATA_COMMIT_MS for clients in (1, 16, 64)],
        lambda: [group_commit(clients) for clients in (1, 16, 64)],
        miss="The formula leaves out the CPU time of the node, which grows with the group"),
    Row("Mean latency in ms at 30, 60 and 85% load", "The M/D/1 queue",
        [1 + load / (2 * (1 - load)) for load in (0.3, 0.6, 0.85)],
        lambda: [queue_latency(load) for load in (0.3, 0.6, 0.85)]),
    Row("Write amplification of one more LSM level, with a size ratio T = 4",
        "(T + 1) / 2 to T + 1", [(2.5, 5)], amplification_per_level, 0),
    Row("Percent of false positives of a Bloom filter, with 4 and 10 bits per key",
        "0.6185 to the power of the bits; 1% in LevelDB's manual",
        [100 * 0.6185 ** 4, (100 * 0.6185 ** 10, 1)], lambda: parts()["bloom"]),
    Row("Seconds to copy 10 MB with direct I/O", "2,500 requests of 0.6 to 0.8 ms", [(1.5, 2)],
        lambda: copy_seconds(0)),
    Row("The same with 256 KiB of read-ahead", "40 requests of 2.2 ms", [0.09],
        lambda: copy_seconds(1),
        miss="The read-ahead grows gradually in each table, and the time includes reconnecting and the receiver's work"),
    Row("Uncached reads/s of 16 clients, on a disk with 16 channels",
        "16 ÷ (0.8 ms + a round trip)", [16_000 / (0.8 + ROUND_TRIP_MS)], uncached_reads),
    Row("CPU time in µs of a read in SQLite, beyond the memory engine",
        "Our benchmarks, to which the model is fitted", [13.3], extra_cpu_of_sqlite),
    Row("Random writes/s of 4 KiB on a hard disk", "Data sheets, to which the model is fitted",
        [(350, 550)], lambda: parts()["scattered_writes"]),
    Row("MB/s of parallel reads: SATA SSD, cloud volume, NVMe SSD", "The bandwidth of the presets",
        [550, 250, 7000], lambda: parts()["parallel_reads"]),
    Row('Median write in ms with `wal.sync = "interval"`', "One round trip", [ROUND_TRIP_MS],
        interval_latency),
    Row("Writes/s that `compare` reports for 500 writes in a longer run", "1 ÷ time of one commit",
        [1000 / SATA_COMMIT_MS], throughput_of_a_fixed_load),
]
