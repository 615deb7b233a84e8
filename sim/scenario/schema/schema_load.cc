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

constexpr std::int64_t kMaxDuration = std::int64_t{30 * 86'400} * kSecond;

const Table& LimitsTable() {
  using S = RunLimits;
  static const Table kTable = InlineTable<S>(
      "A run that exceeds a limit is inconclusive.",
      {Value<Count64, &S::events>("events", "max number of simulation events")
           .AtLeast(1),
       Value<DurationCodec, &S::wall>(
           "wall", "max wall-clock time; a longer run is inconclusive")
           .AtLeast(1)});
  return kTable;
}

const Table& KeysTable() {
  using S = KeysSpec;
  static const Table kTable =
      InlineTable<S>("The key space.",
                     {Value<Count64, &S::count>("count", "number of keys")
                          .Between(1, 10'000'000),
                      Value<KeyPickCodec, &S::pick>(
                          "pick", "key access distribution", "\"zipf 0.9\"")});
  return kTable;
}

const Table& MixTable() {
  using S = MixSpec;
  static const Table kTable = InlineTable<S>(
      "Relative weights of the operations. If a file has this table, the "
      "weights that it omits are 0.",
      {Value<Count32, &S::get>("get", "reads").Between(0, 1'000'000),
       Value<Count32, &S::put>("put", "writes").Between(0, 1'000'000),
       Value<Count32, &S::del>("delete", "deletes").Between(0, 1'000'000),
       Value<Count32, &S::cas>(
           "cas",
           "compare-and-set operations; not supported by the quorum model")
           .Between(0, 1'000'000),
       Value<Count32, &S::scan>(
           "scan", "range scans; not supported by the quorum model")
           .Between(0, 1'000'000),
       Value<Count32, &S::merge>("merge",
                                 "counter and set updates; requires multiple "
                                 "regions that accept writes")
           .Between(0, 1'000'000),
       Value<Count32, &S::transfer>(
           "transfer",
           "transactions that transfer money between two accounts or sum all "
           "accounts; all transactions require a replicated log")
           .Between(0, 1'000'000),
       Value<Count32, &S::multi>(
           "multi",
           "transactions that read several keys and write some of them")
           .Between(0, 1'000'000),
       Value<Count32, &S::pair>(
           "pair",
           "transactions that add to one of two registers, or subtract from it "
           "if their sum stays non-negative (tests for write skew)")
           .Between(0, 1'000'000),
       Value<Count32, &S::lock>("lock",
                                "transactions that acquire a lock for 20 ms "
                                "and then write to the protected resource")
           .Between(0, 1'000'000)});
  return kTable;
}

const Table& LevelsTable() {
  using S = LevelsSpec;
  static const Table kTable = InlineTable<S>(
      "The consistency levels that clients request. Transactions use only "
      "`isolation`; they write at the default level.",
      {Value<ReadLevelCodec, &S::read>(
           "read",
           "read consistency (the default depends on the design); one of: "
           "local, session, bounded(D), leader, lease, quorum, strong",
           "\"bounded(100ms)\""),
       Value<WriteLevelCodec, &S::write>(
           "write",
           "write durability; one of: default (as configured for the model), "
           "mem, os, local, k(N), quorum, all, any",
           "\"k(2)\""),
       Value<ChoiceCodec<txn::Isolation>, &S::isolation>(
           "isolation", "transaction isolation level")});
  return kTable;
}

const Table& AvailabilityTable() {
  using S = AvailabilitySpec;
  static const Table kTable = InlineTable<S>(
      "Required share of the operations, and of the time, with successful "
      "responses within workload.timeout.",
      {Value<OptionalCodec<ShareCodec>, &S::min>("min", "min success rate",
                                                 "\"99%\""),
       Value<OptionalCodec<DurationCodec>, &S::window>(
           "window", "window length (default: the whole load)", "\"1s\"")
           .AtLeast(kMillisecond),
       Value<FlagCodec, &S::outside_faults>(
           "outside_faults", "ignore windows that overlap a fault")});
  return kTable;
}

const Table& LatencyTable() {
  using S = LatencySpec;
  static const Table kTable = InlineTable<S>(
      "Latency limits. Failed operations are included only if they increase "
      "the measured value.",
      {Value<OptionalCodec<DurationCodec>, &S::p50>("p50", "max median latency",
                                                    "\"2ms\""),
       Value<OptionalCodec<DurationCodec>, &S::p99>(
           "p99", "max 99th percentile latency", "\"60ms\""),
       Value<OptionalCodec<DurationCodec>, &S::max>(
           "max", "max latency of any operation", "\"1s\""),
       Value<FlagCodec, &S::outside_faults>(
           "outside_faults", "ignore operations during faults")});
  return kTable;
}

const Table& ThroughputTable() {
  using S = ThroughputSpec;
  static const Table kTable = InlineTable<S>(
      "Required rate of successful operations in each time window.",
      {Value<OptionalCodec<Count64>, &S::min>(
           "min", "min operations per second", "500")
           .AtLeast(1),
       Value<DurationCodec, &S::window>("window", "window length")
           .AtLeast(kMillisecond),
       Value<FlagCodec, &S::outside_faults>(
           "outside_faults", "ignore windows that overlap a fault")});
  return kTable;
}

const Table& LagTable() {
  using S = LagSpec;
  static const Table kTable = InlineTable<S>(
      "Limit on replication lag under load, relative to the most up-to-date "
      "replica.",
      {Value<OptionalCodec<Count64>, &S::max>(
           "max", "max lag in log entries, or in keys if the model has no log",
           "1_000"),
       Value<DurationCodec, &S::catch_up>(
           "catch_up", "how long a replica may continuously exceed `max`")
           .AtLeast(0),
       Value<FlagCodec, &S::outside_faults>("outside_faults",
                                            "ignore lag during faults")});
  return kTable;
}

const Table& LoadChangeTable() {
  using S = LoadChange;
  static const Table kTable = InlineTable<S>(
      "Each entry is a step change or a burst in the load.",
      {Value<DurationCodec, &S::at>("at", "start time", "\"10s\"")
           .Between(0, kMaxDuration)
           .Required(),
       Value<ShareCodec, &S::load>(
           "load",
           "request rate as a percentage of the base rate (with `for`, of the "
           "current rate); 0% stops requests",
           "\"300%\"")
           .Between(0, 1000 * std::int64_t{kAlwaysPpm})
           .Required(),
       Value<OptionalCodec<DurationCodec>, &S::duration>(
           "for", "duration (default: until the load ends)", "\"2s\"")
           .AtLeast(1),
       Value<OptionalCodec<DurationCodec>, &S::every>(
           "every", "interval at which the change repeats", "\"20s\"")
           .AtLeast(kMillisecond),
       Value<OptionalCodec<Count32>, &S::times>(
           "times",
           "number of occurrences (default: repeat until the load ends)", "3")
           .AtLeast(1)});
  return kTable;
}

const Table& DayTable() {
  using S = DailyLoadSpec;
  static const Table kTable = InlineTable<S>(
      "A daily load cycle that peaks at noon and is lowest at midnight.",
      {Value<DurationCodec, &S::length>(
           "length", "simulated length of one day; 0s disables the cycle",
           "\"24s\"")
           .Between(0, kMaxDuration),
       Value<ShareCodec, &S::low>("low",
                                  "load at midnight, when the run starts, as a "
                                  "percentage of the peak")});
  return kTable;
}

const Table& ScriptTable() {
  using S = ScriptedOp;
  static const Table kTable = InlineTable<S>(
      "Each entry is one operation of a fixed script. The shrinker generates "
      "such scripts.",
      {Value<Count64, &S::id>(
           "id", "unique ID, which is also the prefix of the value written")
           .Between(1, std::int64_t{1} << 40)
           .Required(),
       Value<Count32, &S::client>("client", "client number, such as 3 for c3")
           .Between(1, 10'000)
           .Required(),
       Value<DurationCodec, &S::at>("at",
                                    "start time; delayed until the client's "
                                    "previous operation has returned",
                                    "\"118ms\"")
           .Required(),
       Value<ChoiceCodec<ScriptKind>, &S::kind>("do", "operation type",
                                                "\"put\"")
           .Required(),
       Value<Count64, &S::key>("key", "key number, such as 4 for k4")
           .Between(0, 9'999'999)
           .Required(),
       Value<SizeCodec, &S::value>("value", "value size for put and cas")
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
           .Between(kMillisecond, kMaxDuration),
       Value<DurationCodec, &S::settle>(
           "settle",
           "length of the settle phase after the load, in which faults are "
           "healed and liveness is checked; repeated up to ten times while the "
           "cluster makes progress")
           .Between(0, kMaxDuration),
       Value<ChoiceCodec<HealedCore>, &S::core>(
           "core",
           "nodes that are healed after the load; only these must converge and "
           "serve requests"),
       SubTable<&S::limits>("limits", LimitsTable)});
  return kTable;
}

namespace {

// The keys of [workload] that say what the clients read and write.
std::vector<Field> OperationFields() {
  using S = WorkloadSpec;
  return {
      Value<Count32, &S::clients>("clients",
                                  "number of clients, named c1 to cN")
          .Between(1, 10'000),
      SubTable<&S::keys>("keys", KeysTable),
      Value<SizeRangeCodec, &S::values>("values", "size of the values written",
                                        "\"16B..4KiB\"")
          .Between(8, kLargestValue),
      Value<OptionalCodec<SizeCodec>, &S::max_value_size>(
          "max_value_size",
          "make one value in 256 larger than `values`, up to this size",
          "\"1MiB\"")
          .Between(0, kLargestValue),
      Value<FlagCodec, &S::edge_cases>(
          "edge_cases",
          "also use empty and binary keys and values, keys of the max length, "
          "and keys that are prefixes of each other"),
      Value<FlagCodec, &S::records>(
          "records",
          "write records with the fields color, id, n and text instead of "
          "strings; not supported by the quorum model"),
      SubTable<&S::mix>("mix", MixTable),
      Value<DurationCodec, &S::index_at>(
          "index_at",
          "time at which a client creates an index on color, which scans by "
          "color then use; 0s creates no index"),
      Value<Count32, &S::accounts>("accounts",
                                   "number of accounts for transfers")
          .Between(2, 1'000),
      Value<FlagCodec, &S::fencing>(
          "fencing",
          "use fencing tokens, so that a locked resource rejects writes from "
          "previous lock holders"),
      Value<FlagCodec, &S::newest>("newest",
                                   "in transactions, use operations that "
                                   "require the newest log format"),
      Value<DurationCodec, &S::ttl>(
          "ttl",
          "TTL of the values written by half of the multi transactions (in a "
          "leaderless cluster, by additional puts); 0s disables expiry")};
}

// Those that say when and how they send it.
std::vector<Field> ClientFields() {
  using S = WorkloadSpec;
  return {
      Value<PaceCodec, &S::pace>(
          "pace",
          "closed loop with a think time, or open loop with an arrival rate",
          "\"open 500/s\""),
      Rows<&S::changes>("changes", LoadChangeTable,
                        "step changes and bursts in the load"),
      SubTable<&S::day>("day", DayTable),
      SubTable<&S::levels>("levels", LevelsTable),
      Value<ChoiceCodec<ClientRoute>, &S::route>(
          "route", "node that a client tries first"),
      Value<ChoiceCodec<ClientPath>, &S::through>(
          "protocol",
          "client interface (resp pipelines about 3 operations, so a closed "
          "loop generates more load)"),
      Value<DurationCodec, &S::timeout>("timeout", "timeout per attempt")
          .AtLeast(kMicrosecond),
      Value<Count32, &S::retries>(
          "retries",
          "max retries with the same request ID, not counting early resends "
          "and prompt refusals")
          .Between(0, 1'000),
      Value<DurationRangeCodec, &S::backoff>("backoff", "delay before a retry"),
      Value<FlagCodec, &S::preload>("preload",
                                    "write every key before the load starts"),
      Value<FlagCodec, &S::final_reads>(
          "final_reads", "read every key after the settle phase"),
      Value<OptionalCodec<Count64>, &S::operations>(
          "operations",
          "stop after this many operations (default: continue until "
          "run.length)",
          "10_000")
          .AtLeast(1),
      Rows<&S::script>("script", ScriptTable,
                       "explicit operations, instead of generating them from "
                       "mix, values and think time"),
      Value<Count32, &S::script_of>(
          "script_of",
          "number of clients in the run that the script was recorded from; "
          "used to generate the same values as that run")
          .Between(0, 10'000)};
}

}  // namespace

const Table& WorkloadTable() {
  static const Table kTable = [] {
    Table table =
        Section<WorkloadSpec>("The client workload.", OperationFields());
    for (const Field& field : ClientFields()) table.fields.push_back(field);
    return table;
  }();
  return kTable;
}

const Table& ExpectTable() {
  using S = ExpectSpec;
  static const Table kTable = Section<S>(
      "Requirements for the run. Keys that are not set default to the "
      "guarantees of the selected design.",
      {Value<OptionalCodec<ChoiceCodec<Consistency>>, &S::consistency>(
           "consistency", "required consistency model", "\"linearizable\""),
       Value<OptionalCodec<Count64>, &S::lost_acks>(
           "lost_acks", "max number of lost acknowledged writes", "0"),
       Value<FlagSetCodec<SessionGuarantees>, &S::sessions>(
           "sessions", "required session guarantees",
           "[\"read-your-writes\", \"monotonic-reads\"]"),
       Value<OptionalCodec<ChoiceCodec<txn::Isolation>>, &S::isolation>(
           "isolation",
           "required isolation level (default: workload.levels.isolation)",
           "\"serializable\""),
       Value<OptionalCodec<DurationCodec>, &S::staleness>(
           "staleness", "max staleness of a read", "\"500ms\""),
       Value<OptionalCodec<ViolationCodec>, &S::violation>(
           "violation",
           "expected violation; the exit code is 0 if it occurs and 1 "
           "otherwise",
           "\"safety/lost-ack\""),
       Value<ViolationListCodec, &S::also>(
           "also", "violations that are permitted, but not required",
           "[\"safety/promise\"]"),
       Value<OptionalCodec<DurationCodec>, &S::converges>(
           "converges", "max time for replicas to converge after the load",
           "\"5s\""),
       Value<FlagCodec, &S::survives>(
           "survives",
           "require the cluster to recover after the faults; if false, it may "
           "stay unavailable after more faults than the design tolerates"),
       Value<FlagCodec, &S::recovers_under_load>(
           "recovers_under_load",
           "require recovery under this load, network and disks; if false, as "
           "in `fuzz`, an outage fails only if it continues in a fair world"),
       SubTable<&S::availability>("availability", AvailabilityTable),
       Value<OptionalCodec<DurationCodec>, &S::write_outage>(
           "write_outage", "max time without a successful write", "\"2s\""),
       Value<OptionalCodec<DurationCodec>, &S::read_outage>(
           "read_outage", "max time without a successful read", "\"2s\""),
       SubTable<&S::latency>("latency", LatencyTable),
       SubTable<&S::throughput>("throughput", ThroughputTable),
       SubTable<&S::lag>("lag", LagTable),
       Value<OptionalCodec<ShareCodec>, &S::disk_free>(
           "disk_free", "percentage of each disk that must stay free",
           "\"20%\""),
       Value<MarkListCodec, &S::marks>(
           "marks", "coverage probes (marks in the code) that must be reached",
           "[\"wal.torn_tail\"]")});
  return kTable;
}

const Table& FoundByTable() {
  using S = FoundBy;
  static const Table kTable = Section<S>(
      "How the failure was found, for `wringer verify`.",
      {Value<FlagCodec, &S::fuzzed>("fuzzed",
                                    "true if its faults were generated"),
       Value<FlagCodec, &S::beyond>("beyond", "true with `--beyond`"),
       Value<TextCodec, &S::feature>("feature", "the value of `--feature`"),
       Value<StringListCodec, &S::settings>("settings", "the values of `--set`",
                                            "[\"variant=old\"]"),
       Value<StringListCodec, &S::unfired_faults>(
           "unfired_faults", "faults that did not fire in the failing run",
           "[\"crash-2\"]")});
  return kTable;
}

const Table& RegressionTable() {
  using S = RegressionSpec;
  static const Table kTable = Section<S>(
      "Marks the scenario as a regression test for a fixed bug.",
      {Value<ViolationCodec, &S::violation>(
           "violation", "violation that the bug caused", "\"safety/lost-ack\"")
           .Required(),
       Value<TextCodec, &S::found>("found",
                                   "seed and commit at which the bug was found",
                                   "\"seed 0x5eed11, 1a2b3c4\""),
       Value<TextCodec, &S::fixed_in>("fixed_in", "commit that fixed the bug",
                                      "\"5d6e7f8\""),
       Value<StringListCodec, &S::scenarios>(
           "scenarios",
           "scenarios that found the bug; if this file is in `kept/` next to "
           "them, their sweeps run it first",
           "[\"first.toml\"]"),
       Value<Count64, &S::runs>("runs", "runs of the sweep that found the bug"),
       Value<Count64, &S::failed_runs>("failed_runs",
                                       "how many of them showed it"),
       SubTable<&S::found_by>("found_by", FoundByTable)});
  return kTable;
}

const Table& SignatureTable() {
  using S = Signature;
  static const Table kTable = Section<S>(
      "The symptom of a failure. In `known.match`, an omitted key matches "
      "anything.",
      {Value<TextCodec, &S::rule>("rule", "the violation", "\"liveness/halt\"")
           .Required(),
       Value<OptionalCodec<Count32>, &S::exit>("exit",
                                               "exit code of the process", "1"),
       Value<OptionalCodec<TextCodec>, &S::signal>(
           "signal", "signal that killed the process", "\"SIGSEGV\""),
       Value<OptionalCodec<TextCodec>, &S::stack>(
           "stack", "the innermost frames of the program, at most three",
           "\"append < commit\""),
       Value<OptionalCodec<TextCodec>, &S::log>(
           "log",
           "text in the node's output since its "
           "last start; numbers are ignored",
           "\"log has a gap\""),
       Value<OptionalCodec<TextCodec>, &S::fate>(
           "fate",
           "what became of a lost write, or where a phantom value came from",
           "\"unsynced\""),
       Value<OptionalCodec<TextCodec>, &S::name>(
           "name", "name of the assertion or workload",
           "\"the files match\"")});
  return kTable;
}

const Table& KnownFailuresTable() {
  using S = KnownFailuresSpec;
  static const Table kTable = Section<S>(
      "Marks a kept failure as known: runs that match it do not fail a sweep. "
      "Written by `wringer keep --known`.",
      {Value<TextCodec, &S::reason>("reason", "why the failure is accepted",
                                    "\"issue 123\""),
       Value<OptionalCodec<ShareCodec>, &S::max_rate>(
           "max_rate",
           "a sweep fails if significantly more of a scenario's runs match",
           "\"15%\""),
       Rows<&S::match>("match", SignatureTable,
                       "the known failure, and then the violations that may "
                       "accompany it")});
  return kTable;
}

const Table& ShrunkFromTable() {
  using S = ShrunkFrom;
  static const Table kTable = Section<S>(
      "The run from which this one was shrunk.",
      {Value<SeedCodec, &S::seed>("seed", "its seed"),
       Value<Count64, &S::faults>("faults", "number of faults"),
       Value<Count64, &S::operations>("operations", "number of operations"),
       Value<FlagCodec, &S::complete>(
           "complete", "false if the budget for shrinking ran out")});
  return kTable;
}

const Table& MatrixTable() {
  using S = MatrixSpec;
  static const Table kTable = Section<S>(
      "Settings that `wringer compare` varies. Other commands ignore this "
      "table.",
      {Value<AxesCodec, &S::axes>("axes",
                                  "keys to vary, each with a list of values",
                                  "{ \"wal.sync\" = [\"every\", \"group\"] }"),
       Value<DesignsCodec, &S::designs>(
           "designs",
           "named groups of settings, which are the values of the axis "
           "`design`",
           "{ raft = { \"replication.model\" = \"raft\" } }"),
       Value<Count64, &S::seeds>("seeds", "number of seeds per combination")
           .Between(1, 1'000'000),
       Value<BaselineCodec, &S::baseline>(
           "baseline", "the combination that the others are compared with",
           "{ \"wal.sync\" = \"group\" }"),
       Value<ConditionListCodec, &S::where>(
           "where", "conditions that a design must meet, as in `--where`",
           "[\"linearizable\", \"write_p99<10ms\"]"),
       Value<TextListCodec, &S::best>(
           "best", "metrics by which to recommend a design, as in `--best`",
           "[\"throughput\", \"write_p99\"]")});
  return kTable;
}

const Table& CapsuleTable() {
  using S = CapsuleSpec;
  static const Table kTable = Section<S>(
      "The record of a failed run, which `wringer replay` verifies. Written by "
      "Wringer; it does not affect the run.",
      {Value<Count32, &S::format>("format", "capsule format version")
           .Between(1, 1)
           .Required(),
       Value<TextCodec, &S::build>("build",
                                   "Wringer build that produced the capsule"),
       Value<OptionalCodec<Count64>, &S::faults>(
           "faults",
           "number of faults.timeline entries when the capsule was written",
           "3"),
       Value<OptionalCodec<Count64>, &S::operations>(
           "operations",
           "number of workload.script entries when the capsule was written",
           "12"),
       Value<TextCodec, &S::digest>("digest", "digest of the whole run"),
       Value<Count64, &S::events>("events",
                                  "number of events in the whole run"),
       Value<TextCodec, &S::violation>("violation", "violation that occurred",
                                       "\"safety/lost-ack\""),
       Value<TextCodec, &S::fingerprint>("fingerprint",
                                         "fingerprint of the failure bucket"),
       SubTable<&S::signature>("signature", SignatureTable),
       SubTable<&S::shrunk_from>("shrunk_from", ShrunkFromTable),
       SubTable<&S::found_by>("found_by", FoundByTable),
       Value<StringListCodec, &S::scenarios>(
           "scenarios", "scenario files that showed the failure",
           "[\"first.toml\"]"),
       Value<Count64, &S::runs>(
           "runs", "runs of the scenario in the sweep that found the failure"),
       Value<Count64, &S::failed_runs>("failed_runs",
                                       "how many of them showed the failure"),
       Value<TextCodec, &S::summary>("summary",
                                     "one-line summary of the failure"),
       Value<DurationCodec, &S::at>("at",
                                    "time at which the failure was detected; "
                                    "0s means the end of the run"),
       Value<TextListCodec, &S::checkpoints>(
           "checkpoints",
           "intermediate digests: event number, simulated time in ns, digest",
           "[\"4096.1204500000.9f3c5b0271aae410\"]")});
  return kTable;
}

const Table& CommonTable() {
  using S = Scenario;
  static const Table kTable = Section<S>(
      "Top-level keys.",
      {Value<FormatCodec, &S::format>("format", "file format version"),
       Value<OptionalCodec<TextCodec>, &S::system>(
           "system",
           "system under test (default: the executable's default system)",
           "\"kv\""),
       Value<TextCodec, &S::name>("name", "one-line title for reports",
                                  "\"A leader loses power\"")
           .Required(),
       Value<BlockTextCodec, &S::about>("about",
                                        "description; may span multiple lines"),
       Value<TextListCodec, &S::tags>("tags", "tags for selecting scenarios",
                                      "[\"raft\", \"durability\"]"),
       Value<OptionalCodec<SeedCodec>, &S::seed>(
           "seed",
           "random seed; --seed overrides it (default: a new seed per run)",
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
       SubTable<&S::fuzz>("fuzz", FuzzTable),
       SubTable<&S::regression>("regression", RegressionTable),
       SubTable<&S::known>("known", KnownFailuresTable),
       SubTable<&S::matrix>("matrix", MatrixTable),
       SubTable<&S::capsule>("capsule", CapsuleTable)});
  return kTable;
}

}  // namespace wringer::sim
