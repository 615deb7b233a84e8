// All data that any output shows about one run, as plain data. The command that
// ran the scenario fills it in; text, JSON and the HTML page only format it.
//
// RunReport has two halves. The first needs only the run and its verdict. The
// second needs a rerun, and has what the nodes did and the data for the charts.
//
// This code does not depend on the simulator. Indexes refer to vectors of the
// same RunReport; -1 is "none". Times are nanoseconds of simulated time since
// the load began; times in texts have the same zero.
#ifndef WR_REPORTS_REPORT_RUN_REPORT_H_
#define WR_REPORTS_REPORT_RUN_REPORT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/report/sequence.h"
#include "reports/scene/scene.h"

namespace wringer::reports {

inline constexpr std::int32_t kNoIndex = -1;

enum class ReportVerdict : std::uint8_t { kPass, kFail, kInconclusive };

enum class LineSign : std::uint8_t { kHolds, kViolated, kWarning, kNeutral };

// A result line that does not come from a checker, such as "settles" or
// "latency".
struct VerdictLine {
  // Decides how the short output shows the line; -v shows each one in full.
  enum Kind : std::uint8_t {
    kPlain,       // if it holds, only its label; otherwise in full
    kOracle,      // only its label, because the story has its text
    kLimit,       // always in full
    kAllowed,     // a violation that does not fail the run
    kNotChecked,  // only its name
    kDetail,      // not at all
  };
  LineSign sign = LineSign::kHolds;
  std::string name;  // the property, in neutral terms: "readiness"
  std::string text;
  // "LIVENESS" or "INCONCLUSIVE", for example; may be empty.
  std::string verdict_label;
  Kind kind = kPlain;
  // What happened: "nodes are ready" or "node not ready". May be empty.
  std::string outcome{};

  // For the terminal. A violation is never labeled with the bare property.
  std::string label() const {
    if (!outcome.empty()) return outcome;
    return sign == LineSign::kViolated ? name + " violated" : name;
  }
};

// The result of one rule, for programs: the ids of sim/scenario/rules.
struct ReportRule {
  std::string id;      // "liveness/unserved"
  std::string status;  // held, violated, untested or undecided
  std::string waiver;  // may be empty
  // If violated: the name of its first violation, as `expect.violation` takes
  // it.
  std::string violation{};
};

// A key that the scenario has written in [expect].
struct ReportExpectation {
  std::string key;
  std::string status;  // held, violated or unjudged
  std::string reason;  // empty only if it held
};

struct Violation {
  std::string id;       // "safety/lost-ack"
  std::string summary;  // one line for a person
  // True if it does not fail the run: the design does not guarantee this
  // guarantee, or the scenario allows the violation.
  bool waived = false;
};

// An operation that proves a finding of a check.
struct ReportProofOp {
  std::uint64_t id = 0;
  std::uint32_t client = 0;
  std::string text{};  // "put k17 = v902"
  std::string outcome{};
  std::string node{};
  std::int64_t call_ns = 0;
  std::optional<std::int64_t> return_ns{};
  std::optional<std::pair<std::uint64_t, std::uint64_t>> term_and_index{};
};

// The results of the checkers, with the parts of the history that they refer
// to.
struct ReportResults {
  std::vector<CheckResult> checks{};
  std::map<OpIndex, ReportProofOp> operations{};  // for Finding::ops
  std::vector<std::string> fault_ids{};           // for Finding::faults
};

// A time in which clients waited for reads or for writes, and none succeeded.
struct ReportOutage {
  bool is_read_outage = false;
  std::string calls{};  // "writes", "reads in group 2"
  std::int64_t from_ns = 0;
  std::int64_t to_ns = 0;
  // False if it is only the longest of the usual waits; see
  // ServiceAvailability::outage_threshold.
  bool is_unusually_long = true;

  std::int64_t length_ns() const { return to_ns - from_ns; }
};

struct ReportLeader {
  std::string node;
  std::uint32_t group = 0;  // 0: the cluster has one group
  std::uint64_t term = 0;
  std::int64_t from_ns = 0;
  std::int64_t to_ns = 0;
};

// The violation that all outputs are about, or the absence of an expected one.
struct ReportFailure {
  struct ShrunkFrom {
    std::string seed;
    std::uint64_t operations = 0;
    std::uint64_t faults = 0;
    bool complete = false;  // false: the budget ran out
  };

  std::string id{};    // "safety/lost-ack"
  std::string name{};  // "lost-ack-7f3a9c"
  std::vector<std::pair<std::string, std::variant<std::string, std::uint64_t>>>
      signature{};
  std::string guarantee{};  // "an acknowledged write persists until ..."
  std::string summary{};    // as in Violation
  // Equal, unless it is an outage or a window of a limit.
  std::int64_t from_ns = 0;
  std::int64_t to_ns = 0;
  std::string node{};                // may be empty
  std::vector<std::string> stack{};  // of a crash, the innermost frame first
  // Set for a loss that the scenario does not expect, and that does not fail
  // the run: "expect.lost_acks = 5 permits this".
  std::string permitted_by{};
  std::optional<ShrunkFrom> shrunk_from{};
  std::string directory{};  // where it is saved; may be empty
  std::string replay{};     // the command that replays it from there
};

// An operation of a client. Keep it small, because a run has hundreds of
// thousands of them.
struct ReportOperation {
  enum Kind : std::uint8_t { kGet, kPut, kDelete, kCas };
  enum Outcome : std::uint8_t { kOk, kFailed, kUnknown };

  std::int64_t call_ns = 0;
  // When it was answered, or when the client gave up. The end of the run if
  // neither happened.
  std::int64_t end_ns = 0;
  std::uint64_t id = 0;  // identifies the version that it writes
  // The version that was read; 0: not found.
  std::uint64_t observed_version = 0;
  std::uint32_t client = 0;
  std::uint32_t key = 0;  // index in RunReport::keys
  std::int16_t node = 0;  // 1 + index in RunReport::nodes; 0: no node
  Kind kind = kGet;
  Outcome outcome = kOk;
  bool retried = false;
  // A cas that found `observed_version` and wrote nothing.
  bool cas_refused = false;
  // True for a scan or a transaction. Then `kind` is kGet or kPut, and `key` is
  // an index in RunReport::call_texts.
  bool multi_key = false;
};

// Describes a scan or a transaction.
struct ReportCallText {
  std::string label;   // "scan k1..k9: 2 rows"
  std::string detail;  // "k1 = v7, k4 = v12"; may be empty
};

struct ReportRole {
  std::int32_t node = 0;  // index in RunReport::nodes
  std::int64_t from_ns = 0;
  std::int64_t to_ns = 0;
  // leader, follower, candidate, learner, peer, paused, halted, down or
  // starting
  std::string role;
  std::uint64_t term = 0;  // 0: not shown; only leaders and candidates have one
  // The groups that the node leads, such as "2, 3". Only set in a cluster with
  // several groups.
  std::string groups{};
};

// Background work of a node that may have slowed down client requests.
struct ReportBackgroundJob {
  // Do not renumber: the HTML page depends on these numbers.
  enum Kind : std::uint8_t {
    kFlush = 0,       // flushes a memtable
    kMerge = 1,       // runs a compaction
    kCheckpoint = 2,  // copies its data into a checkpoint
    kStall = 3,       // writes wait, because compaction is too slow
    kInstall = 4,     // replaces its data by a snapshot of another node
  };
  std::int32_t node = 0;  // index in RunReport::nodes
  std::int64_t from_ns = 0;
  std::int64_t to_ns = 0;
  Kind kind = kFlush;
  std::string detail{};
};

// A range of keys that one group owned during a time interval.
struct ReportShard {
  std::string begin;  // the first key, or a name of the first slot
  std::string end;    // excluded; empty: no upper bound
  std::string keys;   // in words: "k1" .. "k5", or slots 0..5460
  std::uint32_t group = 0;
  std::int64_t from_ns = 0;
  std::int64_t to_ns = 0;  // the end of the run if the group still owns it
};

struct ReportMembersChange {
  std::int64_t at_ns = 0;
  std::uint32_t group = 0;
  std::string text;  // "n4 replaced n2 in group 3"
};

// A planned fault and what it did.
struct ReportFault {
  enum Result : std::uint8_t {
    kPlanned,    // it never fired
    kEffective,  // it changed something
    kMasked,     // it had nothing to change, for the reason in `masked`
    kIdle,       // it changed nothing, for no known reason
  };
  // What experiments have shown about the fault and the run's violation.
  enum Necessity : std::uint8_t {
    kNotTested,
    kNeeded,
    kSuspected,  // the budget of runs ended before it was tested
    kNotNeeded,
  };
  std::string id;      // as the scenario names it
  std::string kind;    // "power-loss"
  std::string target;  // "n3 | the rest"
  Result result = kPlanned;
  std::int64_t from_ns = 0;  // if it fired; negative during the first start
  std::int64_t to_ns = 0;
  std::string effect;  // counted by the simulator: "214 messages stopped"
  std::string masked;  // why the fault, or a part of it, hit nothing

  std::string title{};                // "n2 loses power"
  std::string past_tense_title{};     // "n2 lost power": to name it as a cause
  std::vector<std::int32_t> nodes{};  // only if RunReport::nodes is set
  std::string outcome{};  // the effect in words, or why there was none
  Necessity necessity = kNotTested;

  bool is_heal() const { return kind == "heal"; }  // it only ends faults
  bool fired() const { return result != kPlanned; }
  bool effective() const { return result == kEffective; }
};

// How long the disk of one node held the write that a ReportStory explains.
struct ReportWriteCopy {
  std::int32_t node = 0;
  std::int64_t from_ns = -1;  // -1: the write was never synced on this node
  std::int64_t to_ns = -1;
  // How the disk lost the write: "erased" with the whole disk, "discarded" for
  // other log entries, "replaced" by a snapshot, or "lost" in a crash. Empty if
  // the disk held the write until the end. If `from_ns` is -1: "unsynced" if
  // the node received the write, else empty.
  std::string loss_reason;
};

// One sentence of a story (the explanation of a finding, step by step). At most
// one of `operation`, `fault` and `role` is set. That field identifies the
// subject of the sentence, so that text and chart can label it with the same
// number.
struct ReportStep {
  enum Weight : std::uint8_t {
    kPlain,
    kSubject,  // the write that the story is about
    kWrong,    // the step that shows the error
  };
  enum Source : std::uint8_t {
    kMainEvent,   // an operation, a fault, a new leader, or a broken rule
    kNodeDetail,  // what a node did with the data of the story
    kBackground,  // what else a node did or logged at that time
  };
  std::int64_t at_ns = 0;
  std::string text{};
  std::string detail{};
  std::int32_t operation = kNoIndex;
  std::int32_t fault = kNoIndex;
  std::int32_t role = kNoIndex;
  Weight weight = kPlain;
  bool triggered = false;  // a fault that an event of the same moment triggered
  Source source = kMainEvent;
  // Two short columns for a terminal: "client 4  put k0 = v1" and "acknowledged
  // by n1". If `action` is empty, the terminal shows `text`.
  std::string action{};
  std::string result{};
};

struct ReportStory {
  std::string title;  // "What happened to k2"
  std::string kind;   // "lost-ack"
  std::string rule;   // "Violated property: ..."
  std::int64_t from_ns = 0;
  std::int64_t to_ns = 0;
  std::int32_t subject = kNoIndex;  // the write that the story is about
  std::string error_label;  // label of the wrong response: "stale value"
  std::vector<ReportStep> steps;
  std::vector<ReportWriteCopy> copies;
  TxnDiagram diagram{};  // of an anomaly of transactions
  // Faults of that time that are not known to be causes; may be empty.
  std::string other_faults{};
  // Earlier faults that may be causes too, but have no step.
  std::uint64_t omitted_suspects = 0;
  std::vector<std::string> proof{};  // the checker's sentences, without `rule`
};

struct ReportCheck {
  // kInformational: the check does not apply, or it only gives information.
  enum Result : std::uint8_t { kHolds, kViolated, kUndecided, kInformational };
  std::string name{};
  Result result = kHolds;
  // If false, the check is only informative and cannot fail the run.
  bool guaranteed = true;
  // True if the check is violated and the scenario expects this violation.
  bool expected = false;
  std::string summary{};
  std::uint64_t coverage = 0;        // operations checked; 0: not reported
  std::vector<std::string> proof{};  // sentences
};

// One reason to trust a run that passed.
struct ReportEvidence {
  std::string text{};
  std::string detail{};
  // The interval of the run that shows the evidence. Equal times mean that
  // there is no such interval.
  std::int64_t from_ns = 0;
  std::int64_t to_ns = 0;
  std::string command{};  // may be empty
};

// Alternative settings with which the same faults cause no violation.
struct ReportRemedy {
  std::string text;
  std::string detail;    // the cost of these settings
  std::string settings;  // "--set wal.sync=group"
  // The failed runs that were repeated with them, and those that then passed.
  std::uint64_t runs_tried = 1;
  std::uint64_t runs_repaired = 1;
};

// Something that was seen during the run, such as an excerpt of a log.
struct ReportObservation {
  std::string title;
  std::vector<std::string> lines{};  // to be shown verbatim
};

// What more runs, with fewer faults and other settings, have shown.
// ReportFault::necessity has the result for each fault.
struct ReportCauses {
  std::uint64_t reruns = 0;
  bool budget_ended = false;
  // "2 of the 5 faults", "no fault"; empty if no experiments were made.
  std::string needed_faults_text{};
  std::vector<std::string> needed_settings{};  // `wal.sync = "none"`
  std::string method{};  // which runs show that; may be empty
  std::vector<ReportRemedy> remedies{};
  std::vector<ReportObservation> observations{};
};

struct ReportSetting {
  std::string key;
  std::string value;
  std::string default_value;  // the default
  bool is_table = false;      // `value` only counts its rows
};

// Latency and throughput of one interval, for the operations that ended in it.
struct ReportBucket {
  std::uint32_t reads = 0;
  std::uint32_t writes = 0;
  std::uint32_t failed = 0;
  std::uint32_t unknown = 0;
  std::uint32_t failed_reads = 0;   // counted in `failed`, too
  std::uint32_t unknown_reads = 0;  // counted in `unknown`, too
  std::int64_t p50_ns = 0;          // latency of ok operations; 0: none
  std::int64_t p99_ns = 0;
};

// Time series of one node: one value per RunReport::node_bucket_ns, from the
// start of the load to the end of the run.
struct ReportNodeCurve {
  std::string node;
  // How far the node was behind the most up-to-date replica, in
  // RunReport::lag_unit.
  std::vector<std::int64_t> lag;
  // The mean number of queued or running disk requests, in thousandths.
  std::vector<std::int64_t> disk_queue;
};

// A line that a node has logged, or that describes its network traffic.
struct ReportLogLine {
  enum Kind : std::uint8_t {
    kOutput,
    kConnection,  // the simulator says that one begins or ends
    kMessage,     // the first bytes that the node sent in a packet
  };
  std::int64_t at_ns = 0;  // negative before the load
  std::string node{};
  std::string text{};
  Kind kind = kOutput;
  bool is_problem = false;  // it looks like a warning or an error
  bool is_new = false;  // no node printed such a line before the first fault
  std::uint64_t count = 1;  // in an excerpt: the lines of this node like it
};

inline constexpr std::size_t kLoadBuckets = 240;

struct RunReport {
  // ==== From the run and its verdict ====

  // ---- what ran ----
  std::string version;
  std::string commit;
  std::string compiler;
  std::string program;   // "wringer", without a directory
  std::string path;      // path of the scenario file
  std::string scenario;  // name of the scenario; may be empty
  std::string about;     // first paragraph of the scenario
  std::string design;    // "3 nodes, raft, wal synced every record, 8 clients"
  // The settings that determine the guarantees: "raft, lease reads".
  std::string design_class;
  std::string may_violate;   // guarantees that end under the actual faults
  std::string seed;          // "0x1f"
  std::uint64_t digest = 0;  // hash of all events
  std::uint64_t events = 0;
  // Duration of the boot and of the preload, which writes the initial data. All
  // other times count from the end of the preload.
  std::int64_t boot_ns = 0;
  std::int64_t load_to_ns = 0;  // clients were active until here
  std::int64_t end_ns = 0;
  std::int64_t real_ns = 0;  // 0: not shown, because it differs from run to run
  std::uint64_t called_in_load = 0;  // operations
  std::uint64_t called = 0;          // in all phases
  std::uint64_t answered = 0;
  std::uint64_t failed = 0;
  std::uint64_t unknown = 0;
  std::uint32_t clients = 0;  // workload clients are 1 to `clients`
  // The load in kLoadBuckets intervals.
  std::int64_t load_bucket_ns = 0;
  std::vector<ReportBucket> load_buckets;
  std::vector<ReportLeader> leaders;  // of the load; by group, then by time
  // Unset if the load has no such calls.
  std::optional<ReportOutage> longest_write_outage;
  std::optional<ReportOutage> longest_read_outage;
  // The longest unusual ones, by time. Two of one kind never overlap.
  std::vector<ReportOutage> outages;
  std::vector<ReportFault> faults;
  // Sorted by time, then by key. Empty if the run had only one shard.
  std::vector<ReportShard> shards;
  std::vector<ReportMembersChange> members_changes;  // by time
  std::int64_t node_bucket_ns = 0;
  std::vector<ReportNodeCurve> node_curves;
  std::string lag_unit;  // "entries" of the log, or "keys"
  std::vector<std::pair<std::string, std::uint64_t>> marks;
  // Planted bugs, and how often their lines were reached.
  std::vector<std::pair<std::string, std::uint64_t>> planted;

  // ---- the verdict ----
  ReportVerdict verdict = ReportVerdict::kPass;
  // `with_guarantee` counts the responses that gave the client a guarantee.
  // `judged` counts those of them that no fault waives: for these, a lost write
  // or a wrong read would have failed the run. Both are 0 if the scenario
  // itself lists the guarantees that must hold.
  std::uint64_t with_guarantee = 0;
  std::uint64_t judged = 0;
  // Why the other responses are not checked: "the others are waived because of
  // faults".
  std::string not_judged;
  // True if a part of the run could not be checked. The run may still fail for
  // another reason.
  bool partly_checked = false;
  bool stopped_early = false;  // the run was told to stop early
  // The violation that the scenario says must appear; empty if none must.
  std::string expected;
  bool expected_violation_seen = false;
  std::string fingerprint;  // identifies the kind of failure
  // Violations that fail the run come first, waived violations last.
  std::vector<Violation> violations;
  std::optional<ReportFailure> failure;
  // One line about `failure`, or else about the run, without a final period.
  std::string headline;
  // Why the run is inconclusive; empty if it is not.
  std::string inconclusive_reason;
  // Unset if the run did not count the lost writes.
  std::optional<std::uint64_t> lost_writes;
  std::uint64_t acknowledged_writes = 0;  // set with `lost_writes`
  ReportResults results;
  std::vector<VerdictLine> verdict_lines;
  std::vector<ReportRule> rules;
  std::vector<ReportExpectation> expectations;
  std::string recovery;            // the result of the liveness phase
  std::vector<std::string> halts;  // nodes that stopped permanently, and why
  // If the cluster did not recover: why its design does not have to recover
  // from these faults. Empty if it recovered, or should have.
  std::string stuck_reason;
  std::string replay;  // the command that repeats the run
  // The same for a file that is read later. `replay` may use the name of the
  // failure, which passes to the next failure with the same symptom.
  const std::string& stable_replay_command() const {
    return failure && !failure->replay.empty() ? failure->replay : replay;
  }

  // ---- what led to the failure; a rerun adds to it ----
  std::string what;  // what a client saw; it does not repeat the headline
  std::string why;   // what was observed of the cause; may be empty
  std::vector<ReportStory> stories;  // the most important one first
  ReportCauses causes;
  // Unusual log lines since the first needed fault, the most telling first.
  std::vector<ReportLogLine> log_excerpt;
  ReportSequence sequence;  // if it has rows, it replaces the charts

  // ==== Only in a complete report ====

  // What the nodes did, in more detail than a story has.
  std::vector<ReportObservation> details;
  std::vector<std::string> environment;  // "Host: ...", "Program: ..."
  std::vector<ReportEvidence> evidence;
  std::string limitations;  // what the run does not show
  std::vector<ReportCheck> checks;
  std::vector<ReportRole> roles;                     // by node, then by time
  std::vector<ReportBackgroundJob> background_jobs;  // sorted by end time
  std::vector<ReportLogLine> log;                    // by time
  std::uint64_t log_lines_left_out = 0;
  std::vector<ReportSetting> settings;
  std::string scenario_text;  // a file that repeats the run; may be empty

  // ---- data for the charts; also set whenever there are stories ----
  std::vector<std::string> nodes;
  std::vector<std::string> keys;
  std::vector<ReportOperation> operations;  // sorted by call time
  std::vector<ReportCallText> call_texts;
  // Says what the charts do not show; may be empty.
  std::string omitted_data_note;
  std::int64_t bucket_ns = 0;
  std::vector<ReportBucket> buckets;
  // The load in each bucket, in percent of the usual pace. Empty if the load
  // does not change.
  std::vector<std::int64_t> pace;
  std::uint64_t messages_sent = 0;
  // The part of the run that the page plays back: its messages, and the log of
  // each node's first group.
  std::int64_t scene_from_ns = 0;
  std::int64_t scene_to_ns = 0;
  Scene scene;

  const std::string& scenario_or_path() const {
    return scenario.empty() ? path : scenario;
  }
  // The first violation that fails the run; null if none does.
  const Violation* first_failing_violation() const {
    for (const Violation& violation : violations) {
      if (!violation.waived) return &violation;
    }
    return nullptr;
  }
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_REPORT_RUN_REPORT_H_
