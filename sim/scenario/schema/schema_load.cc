// The top-level keys, and the keys of [run], [workload], [expect],
// [deployment], [regression], [matrix] and [capsule].
#include "sim/scenario/scenario.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

// The largest value that a replica accepts (engine/replica/contract/options.h).
// A scenario that writes only larger values would test nothing.
constexpr std::int64_t kLargestValue = 1 << 20;

constexpr std::int64_t kLongest = std::int64_t{30 * 86'400} * kSecond;

const Table& LimitsTable() {
  using S = RunLimits;
  static const Table kTable = InlineTable<S>(
      "A run that exceeds a limit is inconclusive.",
      {Value<Count64, &S::events>("events", "events in the world").AtLeast(1),
       Value<DurationCodec, &S::wall>(
           "wall", "real time; a sweep reports a longer run as a hang")
           .AtLeast(1)});
  return kTable;
}

const Table& KeysTable() {
  using S = KeysSpec;
  static const Table kTable = InlineTable<S>(
      "The keys.",
      {Value<Count64, &S::count>("count", "how many").Between(1, 10'000'000),
       Value<KeyPickCodec, &S::pick>("pick", "how operations choose their keys",
                                     "\"zipf 0.9\"")});
  return kTable;
}

const Table& MixTable() {
  using S = MixSpec;
  static const Table kTable = InlineTable<S>(
      "Relative weights of the operations.",
      {Value<Count32, &S::get>("get", "reads").Between(0, 1'000'000),
       Value<Count32, &S::put>("put", "writes").Between(0, 1'000'000),
       Value<Count32, &S::del>("delete", "deletions").Between(0, 1'000'000),
       Value<Count32, &S::cas>("cas",
                               "compare-and-set; not with the quorum model")
           .Between(0, 1'000'000),
       Value<Count32, &S::scan>(
           "scan", "reads of many keys at once; not with the quorum model")
           .Between(0, 1'000'000),
       Value<Count32, &S::merge>("merge",
                                 "changes of counters and sets; needs "
                                 "several regions that accept writes")
           .Between(0, 1'000'000),
       Value<Count32, &S::transfer>(
           "transfer",
           "transactions that move money between two accounts, or add "
           "up all accounts; this and the next ones need a replicated "
           "log")
           .Between(0, 1'000'000),
       Value<Count32, &S::multi>(
           "multi", "transactions that read some keys and write some of them")
           .Between(0, 1'000'000),
       Value<Count32, &S::pair>(
           "pair",
           "transactions that take from one of two registers, if both "
           "together have enough")
           .Between(0, 1'000'000),
       Value<Count32, &S::lock>("lock",
                                "transactions that take a lock for 20 "
                                "ms, and then write to what it protects")
           .Between(0, 1'000'000)});
  return kTable;
}

const Table& LevelsTable() {
  using S = LevelsSpec;
  static const Table kTable = InlineTable<S>(
      "The consistency levels that clients ask for. Transactions use only "
      "`isolation`; they write at the default level.",
      {Value<ReadLevelCodec, &S::read>(
           "read", "local, session, bounded(D), leader, lease, quorum, strong",
           "\"bounded(100ms)\""),
       Value<WriteLevelCodec, &S::write>(
           "write",
           "default, mem, os, local, k(N), quorum, all, any; default: "
           "as the model is configured",
           "\"k(2)\""),
       Value<ChoiceCodec<txn::Isolation>, &S::isolation>(
           "isolation", "isolation level of transactions")});
  return kTable;
}

const Table& AvailabilityTable() {
  using S = AvailabilitySpec;
  static const Table kTable = InlineTable<S>(
      "Fraction of operations that succeed, in every window.",
      {Value<Maybe<ShareCodec>, &S::min>("min", "min percentage", "\"99%\""),
       Value<DurationCodec, &S::window>("window", "length of a window")
           .AtLeast(kMillisecond),
       Value<FlagCodec, &S::outside_faults>(
           "outside_faults", "ignore windows that overlap a fault")});
  return kTable;
}

const Table& LatencyTable() {
  using S = LatencySpec;
  static const Table kTable = InlineTable<S>(
      "Max latency. Failed operations count if they raise a figure.",
      {Value<Maybe<DurationCodec>, &S::p50>("p50", "median", "\"2ms\""),
       Value<Maybe<DurationCodec>, &S::p99>("p99", "99th percentile",
                                            "\"60ms\""),
       Value<Maybe<DurationCodec>, &S::max>("max", "slowest", "\"1s\""),
       Value<FlagCodec, &S::outside_faults>(
           "outside_faults", "ignore operations during faults")});
  return kTable;
}

const Table& ThroughputTable() {
  using S = ThroughputSpec;
  static const Table kTable = InlineTable<S>(
      "Successful operations per second, in every window.",
      {Value<Maybe<Count64>, &S::min>("min", "min operations per second", "500")
           .AtLeast(1),
       Value<DurationCodec, &S::window>("window", "length of a window")
           .AtLeast(kMillisecond),
       Value<FlagCodec, &S::outside_faults>(
           "outside_faults", "ignore windows that overlap a fault")});
  return kTable;
}

const Table& LagTable() {
  using S = LagSpec;
  static const Table kTable = InlineTable<S>(
      "How far replicas may be behind the newest one under load.",
      {Value<Maybe<Count64>, &S::max>("max", "log entries; without a log: keys",
                                      "1_000"),
       Value<DurationCodec, &S::catch_up>(
           "catch_up", "how long a replica may be further behind, at a time")
           .AtLeast(0),
       Value<FlagCodec, &S::outside_faults>("outside_faults",
                                            "ignore the time during faults")});
  return kTable;
}

const Table& LoadChangeTable() {
  using S = LoadChange;
  static const Table kTable = InlineTable<S>(
      "A step or a burst of the load.",
      {Value<DurationCodec, &S::at>("at", "when it begins", "\"10s\"")
           .Between(0, kLongest)
           .Required(),
       Value<ShareCodec, &S::load>("load",
                                   "percentage of the usual pace (with `for`: "
                                   "of the pace at that time); "
                                   "0%: no requests",
                                   "\"300%\"")
           .Between(0, 1000 * std::int64_t{kAlways})
           .Required(),
       Value<Maybe<DurationCodec>, &S::duration>(
           "for", "how long it lasts; unset: until the end", "\"2s\"")
           .AtLeast(1),
       Value<Maybe<DurationCodec>, &S::every>(
           "every", "it begins again after this time", "\"20s\"")
           .AtLeast(kMillisecond),
       Value<Maybe<Count32>, &S::times>(
           "times", "how often it happens; unset: until the end", "3")
           .AtLeast(1)});
  return kTable;
}

const Table& DayTable() {
  using S = DaySpec;
  static const Table kTable = InlineTable<S>(
      "A daily curve: the full pace at noon, less at night.",
      {Value<DurationCodec, &S::length>(
           "length", "of a day in the run; 0s: no daily curve", "\"24s\"")
           .Between(0, kLongest),
       Value<ShareCodec, &S::low>(
           "low", "percentage of the pace at midnight, when the run begins")});
  return kTable;
}

const Table& ScriptTable() {
  using S = ScriptedOp;
  static const Table kTable = InlineTable<S>(
      "One operation of a fixed list. Shrinking writes such lists.",
      {Value<Count64, &S::id>("id",
                              "unique; the value that it writes begins with it")
           .Between(1, std::int64_t{1} << 40)
           .Required(),
       Value<Count32, &S::client>("client", "number of the client: 3 is c3")
           .Between(1, 10'000)
           .Required(),
       Value<DurationCodec, &S::at>(
           "at",
           "when it is called; later if the client's previous operation "
           "has not returned",
           "\"118ms\"")
           .Required(),
       Value<ChoiceCodec<ScriptKind>, &S::kind>("do", "the operation",
                                                "\"put\"")
           .Required(),
       Value<Count64, &S::key>("key", "number of the key: 4 is k4")
           .Between(0, 9'999'999)
           .Required(),
       Value<SizeCodec, &S::value>("value", "size written by put, cas")
           .Between(8, kLargestValue)});
  return kTable;
}

}  // namespace

const Table& RunTable() {
  using S = RunSpec;
  static const Table kTable = Section<S>(
      "Length and limits of the run.",
      {Value<DurationCodec, &S::length>(
           "length",
           "simulated time during which clients and faults are active")
           .Between(kMillisecond, kLongest),
       Value<DurationCodec, &S::settle>(
           "settle",
           "time after the load, when all faults are healed and "
           "liveness is judged; repeated up to ten times while the "
           "cluster makes progress")
           .Between(0, kLongest),
       Value<ChoiceCodec<CoreRule>, &S::core>(
           "core",
           "which nodes are healed after the load; only these must "
           "agree and serve"),
       SubTable<&S::limits>("limits", LimitsTable)});
  return kTable;
}

const Table& WorkloadTable() {
  using S = WorkloadSpec;
  static const Table kTable = Section<S>(
      "What the clients do.",
      {Value<Count32, &S::clients>("clients", "how many, c1 .. cN")
           .Between(1, 10'000),
       SubTable<&S::keys>("keys", KeysTable),
       Value<SizeRangeCodec, &S::values>("values", "size of the values written",
                                         "\"16B..4KiB\"")
           .Between(8, kLargestValue),
       Value<FlagCodec, &S::records>(
           "records",
           "puts write records with the fields color, id, n and text; "
           "not with the quorum model"),
       SubTable<&S::mix>("mix", MixTable),
       Value<DurationCodec, &S::index_at>(
           "index_at",
           "when a client creates an index of the records by color; "
           "scans for one color then use it; 0s: never"),
       Value<Count32, &S::accounts>("accounts",
                                    "how many accounts the transfers use")
           .Between(2, 1'000),
       Value<FlagCodec, &S::fencing>(
           "fencing", "what a lock protects refuses writes of earlier holders"),
       Value<FlagCodec, &S::newest>(
           "newest", "transactions use operations of the newest format"),
       Value<DurationCodec, &S::ttl>(
           "ttl",
           "the values of half of the multi transactions expire after this "
           "time; a leaderless cluster gets extra puts that do; 0s: never"),
       Value<PaceCodec, &S::pace>("pace",
                                  "closed: next operation after a think "
                                  "time; open: arrivals at a rate",
                                  "\"open 500/s\""),
       Rows<&S::changes>("changes", LoadChangeTable,
                         "steps and bursts of the pace"),
       SubTable<&S::day>("day", DayTable),
       SubTable<&S::levels>("levels", LevelsTable),
       Value<ChoiceCodec<ClientRoute>, &S::route>("route",
                                                  "where a client tries first"),
       Value<ChoiceCodec<ClientPath>, &S::through>(
           "through",
           "how the clients reach the cluster (resp sends about 3 operations "
           "at once, so a closed loop makes more load)"),
       Value<DurationCodec, &S::timeout>("timeout", "timeout of one attempt")
           .AtLeast(kMicrosecond),
       Value<Count32, &S::retries>(
           "retries",
           "retries with the same request id, apart "
           "from early repeats and returns to the leader")
           .Between(0, 1'000),
       Value<DurationRangeCodec, &S::backoff>("backoff",
                                              "delay before a retry"),
       Value<FlagCodec, &S::preload>("preload",
                                     "write every key before the start"),
       Value<FlagCodec, &S::final_reads>("final_reads",
                                         "read every key after settling"),
       Value<Maybe<Count64>, &S::operations>(
           "operations", "stop after this many; unset: at run.length", "10_000")
           .AtLeast(1),
       Rows<&S::script>("script", ScriptTable,
                        "the operations one by one, instead of generating them "
                        "from mix, values and think time"),
       Value<Count32, &S::script_of>(
           "script_of",
           "if the script lists the operations of a run: its number of "
           "clients. The values then have the letters of that run")
           .Between(0, 10'000)});
  return kTable;
}

const Table& ExpectTable() {
  using S = ExpectSpec;
  static const Table kTable = Section<S>(
      "What the run must satisfy. Where a key is unset, the run must keep "
      "what the chosen design guarantees.",
      {Value<Maybe<ChoiceCodec<Consistency>>, &S::consistency>(
           "consistency", "consistency of the whole history",
           "\"linearizable\""),
       Value<Maybe<Count64>, &S::lost_acks>(
           "lost_acks", "acknowledged writes that may be lost", "0"),
       Value<FlagSetCodec<SessionGuarantees>, &S::sessions>(
           "sessions", "session guarantees",
           "[\"read-your-writes\", \"monotonic-reads\"]"),
       Value<Maybe<ChoiceCodec<txn::Isolation>>, &S::isolation>(
           "isolation",
           "required isolation level; unset: as "
           "workload.levels.isolation says",
           "\"serializable\""),
       Value<Maybe<DurationCodec>, &S::staleness>(
           "staleness", "max staleness of a read", "\"500ms\""),
       Value<Maybe<ViolationCodec>, &S::violation>(
           "violation",
           "a violation that this run must show: exit 0 if it does, 1 "
           "if not",
           "\"safety/lost-ack\""),
       Value<ViolationListCodec, &S::also>(
           "also",
           "other violations that may accompany `violation`; anything else "
           "still fails "
           "the run",
           "[\"safety/promise\"]"),
       Value<Maybe<DurationCodec>, &S::converges>(
           "converges",
           "time after the load within which all replicas must be equal",
           "\"5s\""),
       Value<FlagCodec, &S::survives>(
           "survives",
           "the cluster serves again after the faults; false: it may "
           "stay unavailable if they exceeded what the design "
           "withstands"),
       SubTable<&S::availability>("availability", AvailabilityTable),
       SubTable<&S::latency>("latency", LatencyTable),
       SubTable<&S::throughput>("throughput", ThroughputTable),
       SubTable<&S::lag>("lag", LagTable),
       Value<Maybe<ShareCodec>, &S::disk_free>(
           "disk_free", "percentage of each disk that must stay free",
           "\"20%\""),
       Value<MarkListCodec, &S::marks>(
           "marks", "coverage probes (marks in the code) that must be reached",
           "[\"wal.torn_tail\"]")});
  return kTable;
}

const Table& RegressionTable() {
  using S = RegressionSpec;
  static const Table kTable = Section<S>(
      "A fixed bug that this file checks: it must not come back.",
      {Value<ViolationCodec, &S::violation>("violation", "what it showed",
                                            "\"safety/lost-ack\"")
           .Required(),
       Value<TextCodec, &S::found>("found", "seed and commit",
                                   "\"seed 0x5eed11, 1a2b3c4\""),
       Value<TextCodec, &S::fixed_in>("fixed_in", "commit", "\"5d6e7f8\"")});
  return kTable;
}

const Table& MatrixTable() {
  using S = MatrixSpec;
  static const Table kTable = Section<S>(
      "What `wringer compare` varies; nothing else reads it.",
      {Value<AxesCodec, &S::axes>("axes", "keys and the values each takes",
                                  "{ \"wal.sync\" = [\"every\", \"group\"] }"),
       Value<Count64, &S::seeds>("seeds",
                                 "seeds for each combination of values")
           .Between(1, 1'000'000),
       Value<BaselineCodec, &S::baseline>(
           "baseline", "the combination that the others are compared with",
           "{ \"wal.sync\" = \"group\" }"),
       Value<ConditionListCodec, &S::where>(
           "where", "conditions that a design must meet, as `--where`",
           "[\"linearizable\", \"write_p99<10ms\"]"),
       Value<TextListCodec, &S::best>(
           "best", "measures that decide which design is best",
           "[\"throughput\", \"write_p99\"]")});
  return kTable;
}

const Table& CapsuleTable() {
  using S = CapsuleSpec;
  static const Table kTable = Section<S>(
      "The record of a failed run, which `wringer replay` checks. Written "
      "by the tool; it does not change the run.",
      {Value<Count32, &S::format>("format", "version of this table")
           .Between(1, 1)
           .Required(),
       Value<TextCodec, &S::build>("build", "the build that ran it"),
       Value<Maybe<Count64>, &S::faults>("faults",
                                         "rows that faults.timeline had", "3"),
       Value<Maybe<Count64>, &S::operations>(
           "operations", "rows that workload.script had", "12"),
       Value<TextCodec, &S::digest>("digest", "digest of the whole run"),
       Value<Count64, &S::events>("events",
                                  "number of events in the whole run"),
       Value<TextCodec, &S::violation>("violation", "what it showed",
                                       "\"safety/lost-ack\""),
       Value<TextCodec, &S::fingerprint>("fingerprint", "the failure bucket"),
       Value<TextCodec, &S::summary>("summary", "the failure in one line"),
       Value<DurationCodec, &S::at>("at", "when it was seen; 0s: at the end"),
       Value<TextListCodec, &S::checkpoints>(
           "checkpoints",
           "the digest chain: event number, simulated ns, digest",
           "[\"4096.1204500000.9f3c5b0271aae410\"]")});
  return kTable;
}

const Table& CommonTable() {
  using S = Scenario;
  static const Table kTable = Section<S>(
      "Top-level keys.",
      {Value<FormatCodec, &S::format>("format", "version of the format"),
       Value<Maybe<TextCodec>, &S::system>(
           "system", "the system under test; unset: that of the program",
           "\"kv\""),
       Value<TextCodec, &S::name>("name", "one line for reports",
                                  "\"A leader loses power\"")
           .Required(),
       Value<BlockTextCodec, &S::about>("about",
                                        "a description, of one or more lines"),
       Value<TextListCodec, &S::tags>("tags", "words to select scenarios by",
                                      "[\"raft\", \"durability\"]"),
       Value<Maybe<SeedCodec>, &S::seed>(
           "seed", "unset: a fresh one per run; --seed overrides it",
           "\"0x2f9c41d7\""),
       Value<MutantListCodec, &S::mutants>("mutants", "planted bugs to enable",
                                           "[\"wal_ack_before_sync\"]"),
       SubTable<&S::run>("run", RunTable),
       SubTable<&S::cluster>("cluster", ClusterTable),
       SubTable<&S::network>("network", NetworkTable),
       SubTable<&S::disk>("disk", DiskTable),
       SubTable<&S::clocks>("clocks", ClocksTable),
       SubTable<&S::cpu>("cpu", CpuTable),
       SubTable<&S::workload>("workload", WorkloadTable),
       SubTable<&S::faults>("faults", FaultsTable),
       SubTable<&S::expect>("expect", ExpectTable),
       SubTable<&S::regression>("regression", RegressionTable),
       SubTable<&S::matrix>("matrix", MatrixTable),
       SubTable<&S::capsule>("capsule", CapsuleTable)});
  return kTable;
}

}  // namespace wringer::sim
