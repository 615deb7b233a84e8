// A campaign executes many runs. It saves the result of each run as a
// RunRecord, which is written as one line of JSON:
//
//   {"format":"wringer-record-2","scenario":...,"seed":"0x5eed", ...
//   ,"crc":"9f3c5b02"}
//
// The field "crc" is a checksum (CRC-32C) of all bytes before it. With it, a
// reader can detect and skip a line that is incomplete or damaged.
//
// Some values depend on the computer, for example how long the run took. They
// are in the JSON object "environment". All other values are the same whenever
// the same build runs the same scenario with the same seed, unless the run
// hangs or uses too much memory.
#ifndef WR_SIM_CAMPAIGN_RUN_RECORD_H_
#define WR_SIM_CAMPAIGN_RUN_RECORD_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "sim/harness/nemesis/sites.h"
#include "sim/scenario/signature.h"

namespace wringer::sim {

enum class RunVerdict : std::uint8_t {
  kPassed,
  kFailed,
  kInconclusive,
  // It has failed, but committed files match all of its violations.
  kKnownFailure,
};
Slice RunVerdictName(RunVerdict verdict);  // "passed", ...

// The effects of faults of one kind, in one run or summed over a campaign.
struct FaultCounts {
  std::uint64_t planned = 0;
  std::uint64_t fired = 0;
  std::uint64_t effective = 0;
  std::uint64_t masked = 0;
  void Add(const FaultCounts& more);
  // A fault that fired (was started) is effective if it changed something. It
  // is masked if there was nothing to change, such as a crash of a node that
  // was already down. All other fired faults are idle: they changed nothing,
  // for no known reason.
  std::uint64_t idle() const { return fired - effective - masked; }
  bool operator==(const FaultCounts&) const = default;
};

using NamedCounts = std::vector<std::pair<std::string, std::uint64_t>>;

// How many responses of a run were checked; see
// sim/systems/kv/verdict/waived_responses.h.
struct RunCoverage {
  std::uint64_t responses = 0;
  std::uint64_t judged = 0;
  bool operator==(const RunCoverage&) const = default;
};

// Functions of one package of a program that a run has reached.
struct ReachedFunctions {
  std::string program;  // the path of the executable
  std::string package;
  std::uint64_t function_count = 0;    // in the package
  std::vector<std::uint32_t> reached;  // numbers below `function_count`
  bool operator==(const ReachedFunctions&) const = default;
};

struct RunRecord {
  std::string scenario;  // path, as given to the campaign
  std::string identity;  // hash of the resolved scenario, settings included
  std::uint64_t seed = 0;
  std::string build;  // "0.1.0 1a2b3c4"

  RunVerdict verdict = RunVerdict::kPassed;
  // If the run has failed: the signature of its first violation that is not
  // known.
  Signature signature;
  std::vector<Signature> also;     // of its other violations that are not known
  std::vector<std::string> known;  // if kKnownFailure: the files that match it
  // The violation that the scenario expects, if the run shows it and no other
  // violation fails the run. The verdict is then kPassed, which the JSON
  // shows as "expected-violation".
  std::string expected;
  // Ranks the examples of a bucket; 0 unless failed.
  std::uint64_t severity = 0;
  std::string summary;

  // Why the run tested nothing although it did not fail, for example "none of 2
  // planned faults fired". Other runs of the campaign may still test the
  // scenario.
  std::string untested;
  // The run had an outage that was no violation, because it ends in a fair
  // world (sim/harness/liveness/fair_world.h).
  bool slow = false;
  // The rules that applied to the run, by id (sim/scenario/rules). The count is
  // 1 if the run really tested the rule, and 0 otherwise.
  NamedCounts checks;
  NamedCounts assertions;  // the same for the system's other assertions
  std::vector<std::string> violated;  // those of both lists that failed the run
  // Those that were violated without failing it: expected, or not guaranteed.
  std::vector<std::string> allowed;
  NamedCounts waivers;  // those that the verdict used, each with the count 1
  std::vector<std::string> caveats;  // see RunResult::caveats

  std::string model;  // replication model: "raft"
  // How many responses the clients got, and how many of them were checked. Both
  // are 0 if the scenario sets expect.violation, expect.consistency or
  // expect.lost_acks, or if no check had anything to test.
  RunCoverage coverage;

  std::uint64_t digest = 0;
  std::uint64_t events = 0;
  std::uint64_t operations = 0;
  std::uint64_t operations_ok = 0;
  std::int64_t simulated_ns = 0;
  std::vector<std::pair<std::string, FaultCounts>> faults;  // by kind
  // The ids of the required steps that happened.
  std::vector<std::string> steps;
  // The required steps of the timeline that did not happen: the id, and why.
  std::vector<std::pair<std::string, std::string>> missed_steps;
  // The triggers of planned faults that wait for a syscall ("rename db/*.tmp"),
  // with how many of these faults fired.
  NamedCounts sites;
  // The sites that the run has reached, if it was generated for a black box.
  std::vector<swarm::Site> reached;
  NamedCounts marks;    // marks that were reached
  NamedCounts mutants;  // active mutants, with their number of executions

  std::int64_t real_ns = 0;       // environment: depends on the host
  std::int64_t cpu_ns = 0;        // including that of guests
  std::int64_t probe_cpu_ns = 0;  // the part of it for generating the run
  // Only those that no earlier run of the same worker has reported.
  std::vector<ReachedFunctions> new_functions;
  // The number of the worker process that executed the run and wrote this
  // record. -1 if the parent process (the "collector") wrote the record, for
  // example because the run crashed its worker.
  std::int64_t worker = -1;

  bool operator==(const RunRecord&) const = default;
};

// One line, without the line break.
std::string EncodeRecord(const RunRecord& record);
// kDataLoss if the line is incomplete or damaged, kInvalidArgument if it is
// valid but in another format.
absl::StatusOr<RunRecord> DecodeRecord(Slice line);

// The form of seeds in records: "0x5eed".
std::string SeedName(std::uint64_t seed);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_RUN_RECORD_H_
