#include "sim/triage/capsule.h"

#include <iterator>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "sim/harness/system/host_system.h"
#include "sim/triage/materialise.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

std::string Hex(std::uint64_t digest) {
  return absl::StrFormat("%016x", digest);
}

bool ParseHex(const std::string& text, std::uint64_t* digest) {
  return text.size() == 16 && absl::SimpleHexAtoi(text, digest);
}

std::vector<std::string> EncodeCheckpoints(
    const std::vector<DigestCheckpoint>& marks) {
  const std::size_t every =
      (marks.size() + kMaxCheckpoints - 1) / kMaxCheckpoints;
  std::vector<std::string> out;
  for (std::size_t i = 0; i < marks.size(); ++i) {
    if ((i + 1) % every != 0) continue;
    out.push_back(absl::StrCat(marks[i].event_number, ".", marks[i].at, ".",
                               Hex(marks[i].digest)));
  }
  return out;
}

}  // namespace

Scenario MakeCapsule(const Scenario& scenario, std::uint64_t seed,
                     const Signature& signature, CapsuleSpec about) {
  Scenario capsule = WithPlannedFaults(scenario, seed);
  capsule.matrix.reset();
  capsule.known.reset();
  about.faults = capsule.faults.timeline.size();
  about.operations = capsule.workload.script.size();
  about.violation = signature.rule;
  about.fingerprint = FingerprintOf(signature);
  about.signature = signature;
  capsule.capsule = std::move(about);
  return capsule;
}

Scenario MakeCapsule(const JudgedRun& run, CapsuleSpec about) {
  const RunResult& result = run.result;
  about.digest = Hex(result.digest);
  about.events = result.events;
  about.checkpoints = EncodeCheckpoints(result.digest_marks);
  const Violation* const principal = run.verdict.principal_violation();
  about.at =
      principal == nullptr ? 0 : std::max<Nanos>(0, principal->time.to_ns);
  if (about.found_by) {
    std::vector<std::string>& unfired = about.found_by->unfired_faults;
    unfired.clear();
    for (const LedgerEntry& entry : result.ledger.entries()) {
      if (!entry.fired) unfired.push_back(entry.fault.id);
    }
  }
  const Signature signature = about.signature.value_or(SignatureToSave(run));
  Scenario capsule =
      MakeCapsule(run.scenario, result.seed, signature, std::move(about));
  if (const HostSystem* host = HostSystemOf(run.scenario))
    host->RecordHostInfo(result, &capsule);
  return capsule;
}

CapsuleSpec OriginOfRun(const Scenario& scenario, FoundBy command) {
  CapsuleSpec origin;
  const auto inherit = [&](const auto& saved) {
    origin.runs = saved.runs;
    origin.failed_runs = saved.failed_runs;
    origin.found_by = saved.found_by;
    if (!origin.found_by) return;
    absl::c_copy(command.settings,
                 std::back_inserter(origin.found_by->settings));
  };
  std::erase_if(command.settings, [](const std::string& setting) {
    return setting.starts_with("deployment");  // it may be a password
  });
  if (scenario.capsule) {
    inherit(*scenario.capsule);
  } else if (scenario.regression && !scenario.regression->scenarios.empty()) {
    inherit(*scenario.regression);
  } else {
    origin.found_by = std::move(command);
  }
  return origin;
}

Signature SignatureToSave(const JudgedRun& run) {
  const std::optional<CapsuleSpec>& saved = run.scenario.capsule;
  const Violation* const principal = run.verdict.principal_violation();
  const bool stays = saved && saved->signature && principal != nullptr &&
                     Matches(*saved->signature, *principal);
  return stays ? *saved->signature : *SignatureOf(run.verdict);
}

absl::Status CheckCapsuleIsComplete(const Scenario& scenario) {
  const CapsuleSpec& capsule = *scenario.capsule;
  const auto check = [](Slice what, const std::optional<std::uint64_t>& had,
                        std::size_t has) {
    if (!had || *had == has) return absl::OkStatus();
    return absl::DataLossError(
        absl::StrCat("the capsule is incomplete: it had ", *had, " ", what,
                     ", and the file has ", has));
  };
  const absl::Status faults =
      check("faults", capsule.faults, scenario.faults.timeline.size());
  return faults.ok() ? check("operations", capsule.operations,
                             scenario.workload.script.size())
                     : faults;
}

absl::StatusOr<DigestTrail> DigestTrailOf(const CapsuleSpec& capsule) {
  DigestTrail trail;
  trail.events_run = capsule.events;
  if (!ParseHex(capsule.digest, &trail.digest)) {
    return absl::InvalidArgumentError("capsule.digest is not 16 hex digits");
  }
  for (const std::string& text : capsule.checkpoints) {
    const std::vector<std::string> fields = absl::StrSplit(text, '.');
    DigestCheckpoint mark;
    if (fields.size() != 3 ||
        !absl::SimpleAtoi(fields[0], &mark.event_number) ||
        !absl::SimpleAtoi(fields[1], &mark.at) ||
        !ParseHex(fields[2], &mark.digest)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "invalid checkpoint \"", text, "\" in capsule.checkpoints"));
    }
    trail.checkpoints.push_back(mark);
  }
  return trail;
}

std::optional<EventWindow> FirstDifference(const DigestTrail& capsule,
                                           const RunResult& run, bool partial) {
  std::uint64_t agreed = 0;
  std::size_t i = 0;
  for (const DigestCheckpoint& mark : capsule.checkpoints) {
    while (i < run.digest_marks.size() &&
           run.digest_marks[i].event_number < mark.event_number) {
      ++i;
    }
    if (i == run.digest_marks.size()) break;
    const DigestCheckpoint& own = run.digest_marks[i];
    if (own.event_number != mark.event_number || own.digest != mark.digest) {
      return EventWindow{agreed, mark.event_number};
    }
    agreed = mark.event_number;
  }
  if (partial) return std::nullopt;
  if (run.events == capsule.events_run && run.digest == capsule.digest) {
    return std::nullopt;
  }
  return EventWindow{agreed, std::max(run.events, capsule.events_run)};
}

}  // namespace wringer::sim
