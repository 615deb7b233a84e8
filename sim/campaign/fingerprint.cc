#include "sim/campaign/fingerprint.h"

#include <cctype>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "engine/base/hash.h"

namespace wringer::sim {
namespace {

// Returns the line of the worker's stderr that explains why it died.
std::string CauseOfDeath(const JobResult& result) {
  for (const Slice line : absl::StrSplit(result.output, '\n')) {
    if (absl::StrContains(line, "check failed") ||
        absl::StrContains(line, "ERROR: ") ||
        absl::StrContains(line, "runtime error: ")) {
      return std::string(line);
    }
  }
  return result.signal != 0
             ? absl::StrCat("died of signal ", result.signal)
             : absl::StrCat("exited unexpectedly with ", result.exit_code);
}

}  // namespace

std::string FingerprintOf(const FailureSignature& s) {
  // Several checks can prove the same anomaly, and any node can print the same
  // message.
  const Slice rule = s.rule.starts_with("check ") ? "check" : Slice(s.rule);
  std::string text = absl::StrCat(s.violation, "|", rule, "|");
  if (s.message.empty()) absl::StrAppend(&text, s.role, "|", s.phase);
  absl::StrAppend(&text, s.message, s.circumstance);
  return absl::StrFormat("%06x", Hash64(text) & 0xffffff);
}

std::string CrashRule(Slice last_words) {
  constexpr Slice kFailed = ": check failed: ";
  const std::size_t at = last_words.find(kFailed);
  if (at == Slice::npos) {
    // The message does not come from a failed check. Remove its digits, because
    // addresses and process ids differ between runs.
    std::string rule;
    for (const char c : last_words.substr(0, 80)) {
      const bool digit = std::isdigit(static_cast<unsigned char>(c)) != 0;
      if (!digit) rule.push_back(c);
    }
    return rule;
  }
  const Slice place = last_words.substr(0, at);
  const Slice file = place.substr(0, place.rfind(':'));
  const Slice words = last_words.substr(at + kFailed.size());
  return absl::StrCat(file, " ", words.substr(0, words.find(": ")));
}

WorkerFailure DeathOf(const JobResult& result) {
  WorkerFailure death;
  if (result.fate == JobFate::kHung) {
    death.signature.violation = "engine/hang";
    death.summary = absl::StrCat(
        "no response after ", result.real_ns / 1'000'000, " ms of real time");
    // The explanation depends on the host, so it is not part of the signature.
    if (const std::string why = HangExplanation(result); !why.empty()) {
      absl::StrAppend(&death.summary, "; ", why);
    }
  } else if (result.fate == JobFate::kOutOfMemory) {
    death.signature.violation = "engine/memory";
    death.summary = "used too much memory";
  } else {
    death.signature.violation = "engine/crash";
    death.summary = CauseOfDeath(result);
    death.signature.rule = CrashRule(death.summary);
  }
  return death;
}

}  // namespace wringer::sim
