#include "sim/triage/signature.h"

#include <algorithm>
#include <csignal>
#include <functional>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/hash.h"
#include "engine/base/marks.h"
#include "engine/settings/codecs.h"
#include "reports/history/utf8.h"
#include "sim/harness/logs/log_summary.h"
#include "sim/verdict/safety_rules.h"

namespace wringer::sim {
namespace {

using TextField = std::optional<std::string> Signature::*;
constexpr std::pair<Slice, TextField> kTextFields[] = {
    {"signal", &Signature::signal},
    {"stack", &Signature::stack},
    {"log", &Signature::log},
    {"fate", &Signature::fate},
    {"name", &Signature::name}};

std::optional<std::string> UnlessEmpty(std::string text) {
  return text.empty() ? std::nullopt : std::optional(std::move(text));
}

constexpr Slice kFrameSeparator = " < ";

// "db.c:120" if `text` has a file name with a line number; otherwise empty.
Slice SourceLocation(Slice text) {
  for (const Slice word : absl::StrSplit(text, absl::ByAnyChar(" /("))) {
    const std::size_t colon = word.find(':');
    const std::size_t end = word.find_first_not_of("0123456789", colon + 1);
    if (colon != Slice::npos && word.find('.') < colon &&
        absl::ascii_isalpha(static_cast<unsigned char>(word[colon - 1])) &&
        std::min(end, word.size()) > colon + 1) {
      return word.substr(0, end);
    }
  }
  return {};
}

// A long message arrives truncated, at a point that depends on its numbers.
constexpr std::size_t kMaxPatternBytes = 200;

std::string CrashTemplate(Slice message) {
  std::string pattern = LogTemplate(message).substr(0, kMaxPatternBytes);
  // Line numbers change with unrelated edits. So they count only if the message
  // is the same for every place: it has no text, or it is Rust's.
  const Slice location = SourceLocation(message);
  if (!location.empty() && absl::ConsumeSuffix(&message, location)) {
    pattern = absl::StrCat(LogTemplate(message), " ", location);
  } else if (!location.empty() && absl::StrContains(message, " panicked at ")) {
    absl::StrAppend(&pattern, " at ", location);
  }
  // In "KeyError: 'alice' (in get)", the whole text is data.
  const std::size_t open = pattern.find("Error: '");
  const std::size_t close = pattern.find("' (in ");
  if (open != std::string::npos && close != std::string::npos &&
      pattern.find('\'', open + 8) == close) {
    pattern.replace(open + 7, close - open - 6, "#");
  }
  return pattern;
}

void AddHaltFields(const Halt& halt, Signature* signature) {
  if (halt.exit) {
    const auto& status = halt.exit->status;
    if (const auto* const code = std::get_if<ProcessExit::Code>(&status)) {
      signature->exit = std::uint32_t(code->value);
    } else {
      signature->signal = std::get<ProcessExit::Signal>(status).name;
    }
  }
  signature->stack =
      UnlessEmpty(absl::StrJoin(halt.own_frames, kFrameSeparator));
  // The last line before a signal may be about anything. It counts only for an
  // abort, which is deliberate, and only if there is no stack.
  if (signature->signal && halt.message_is_last_output &&
      (halt.crashed || signature->stack))
    return;
  const std::string message = CrashTemplate(halt.message);
  // A program may end every failure with the same line, such as "exiting".
  std::vector<std::string> lines;
  const std::string whole = LogTemplate(halt.message);
  bool has_message = false;
  for (const std::string& line : halt.last_words) {
    if (signature->stack) break;
    if (!whole.contains(line.substr(0, kMaxPatternBytes))) {
      lines.push_back(line.substr(0, kMaxPatternBytes));
    } else if (!std::exchange(has_message, true)) {
      lines.push_back(message);
    }
  }
  if (!has_message && !message.empty())
    lines.insert(halt.message_is_last_output ? lines.end() : lines.begin(),
                 message);
  signature->log = UnlessEmpty(absl::StrJoin(lines, " / "));
}

void AddCheckFields(const CheckEvidence& evidence, Signature* signature) {
  constexpr const char* kOrigins[] = {"other-key", "failed-write", "no-write"};
  if (evidence.lost_value)
    signature->fate = std::string(FateName(evidence.lost_value->fate));
  if (evidence.origin)
    signature->fate = kOrigins[std::size_t(*evidence.origin)];
  signature->name = UnlessEmpty(evidence.workload_check);
}

bool HasText(Slice line_template, Slice text) {
  const std::string pattern = LogTemplate(text);
  return absl::StrContains(line_template, text) ||
         (!pattern.empty() && absl::StrContains(line_template, pattern));
}

bool WasPrinted(Slice text, const Violation& violation) {
  if (const Halt* const halt = violation.Get<Halt>()) {
    return absl::c_any_of(halt->log_templates,
                          [text](Slice line) { return HasText(line, text); });
  }
  return absl::c_any_of(violation.output, [text](const PrintedLine& line) {
    return HasText(line.pattern, text);
  });
}

// The line of the worker's stderr that explains why it died; may be empty.
Slice WorkerCrashMessage(const JobResult& result) {
  for (const Slice line : absl::StrSplit(result.output, '\n')) {
    if (absl::StrContains(line, "check failed") ||
        absl::StrContains(line, "ERROR: ") ||
        absl::StrContains(line, "runtime error: ")) {
      return line;
    }
  }
  return {};
}

// An abort is deliberate, so the last line explains it: "Assertion `a' failed".
Slice LastWordsOfAbort(const JobResult& result) {
  if (result.signal != SIGABRT) return {};
  const Slice output = absl::StripTrailingAsciiWhitespace(result.output);
  return output.substr(output.rfind('\n') + 1);
}

// The part of a worker's last words that all runs with the same bug share: for
// a failed check its file and condition.
//   "engine/wal/writer.cc:88: check failed: a <= b: 7 > 5 at n2"
//   -> "engine/wal/writer.cc a <= b"
std::string CrashSignatureText(Slice last_words) {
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

}  // namespace

Signature SignatureOf(const Violation& violation) {
  Signature signature{violation.id};
  if (const Halt* const halt = violation.Get<Halt>()) {
    AddHaltFields(*halt, &signature);
  } else if (const CheckEvidence* const found =
                 violation.Get<CheckEvidence>()) {
    AddCheckFields(*found, &signature);
  } else if (const Invariant* const assertion = violation.Get<Invariant>()) {
    signature.name = assertion->name;
    if (violation.rule == Rule::kNoException && assertion->failure)
      signature.log = UnlessEmpty(CrashTemplate(assertion->failure->detail));
  } else if (!violation.limit.empty()) {
    signature.name = violation.limit;
  } else if (const Mark* const mark = violation.Get<Mark>()) {
    signature.name = std::string(Info(*mark).name);
  }
  const auto line = absl::c_find_if(
      violation.output, [](const PrintedLine& one) { return one.is_new; });
  if (line != violation.output.end())
    signature.log = reports::PrintableText(line->pattern);
  return signature;
}

std::optional<Signature> SignatureOf(const Verdict& verdict) {
  if (verdict.failed() && verdict.failing_violation() == nullptr)
    return Signature{.rule = std::string(kViolationNotSeen),
                     .name = verdict.expected};
  const Violation* const principal = verdict.principal_violation();
  if (principal == nullptr) return std::nullopt;
  return SignatureOf(*principal);
}

Signature SignatureOf(const JobResult& death) {
  if (death.outcome == JobOutcome::kHung) return {std::string(kEngineHang)};
  if (death.outcome == JobOutcome::kOutOfMemory)
    return {std::string(kEngineMemory)};
  Signature signature{std::string(kEngineCrash)};
  if (const Slice cause = WorkerCrashMessage(death); !cause.empty()) {
    signature.log = reports::PrintableText(CrashSignatureText(cause));
  } else if (death.signal != 0) {
    signature.signal = absl::StrCat(death.signal);
    // The line begins with the paths of the program and of its source.
    const Slice words = LastWordsOfAbort(death);
    const Slice place = SourceLocation(words);
    const std::string pattern =
        LogTemplate(place.empty() ? words : words.substr(words.find(place)));
    signature.log = UnlessEmpty(reports::PrintableText(pattern));
  } else {
    signature.exit = std::uint32_t(death.exit_code);
  }
  return signature;
}

std::vector<Signature> FailingSignatures(const Verdict& verdict) {
  if (!verdict.failed()) return {};
  std::vector<Signature> all = {*SignatureOf(verdict)};
  for (const Violation& violation : verdict.violations) {
    if (violation.waived) continue;
    Signature signature = SignatureOf(violation);
    if (!absl::c_linear_search(all, signature))
      all.push_back(std::move(signature));
  }
  return all;
}

Signature ExactPattern(Signature signature) {
  const auto state = [](std::optional<std::string>* field) {
    if (!*field) field->emplace();
  };
  if (signature.rule == kLostAckId) state(&signature.fate);
  if (signature.rule.starts_with("liveness/") ||
      signature.rule == Info(Rule::kNoException).id)
    state(&signature.log);
  if (signature.signal) state(&signature.stack);
  return signature;
}

bool Matches(const Signature& pattern, const Signature& signature) {
  const auto fits = [&](TextField field, auto has) {
    const std::optional<std::string>& wanted = pattern.*field;
    const std::optional<std::string>& found = signature.*field;
    if (!wanted) return true;
    return wanted->empty() ? !found : found && has(*found, *wanted);
  };
  // A crash in a function that the known one calls is another crash.
  const auto begins_with = [](Slice stack, Slice frames) {
    return absl::ConsumePrefix(&stack, frames) &&
           (stack.empty() || absl::StartsWith(stack, kFrameSeparator));
  };
  return pattern.rule == signature.rule &&
         (!pattern.exit || pattern.exit == signature.exit) &&
         fits(&Signature::signal, std::equal_to()) &&
         fits(&Signature::fate, std::equal_to()) &&
         fits(&Signature::name, std::equal_to()) &&
         fits(&Signature::stack, begins_with) && fits(&Signature::log, HasText);
}

bool Matches(const Signature& pattern, const Violation& violation) {
  if (pattern.rule != violation.id) return false;
  Signature rest = pattern;
  if (rest.log && !rest.log->empty() && WasPrinted(*rest.log, violation))
    rest.log.reset();
  return Matches(rest, SignatureOf(violation));
}

const Violation* FindMatch(const Signature& pattern, const Verdict& verdict) {
  for (const Violation& violation : verdict.violations) {
    if (Matches(pattern, violation)) return &violation;
  }
  const std::optional<Violation>& loss = verdict.permitted_loss;
  return loss && Matches(pattern, *loss) ? &*loss : nullptr;
}

void MakePrincipal(const Signature& pattern, Verdict* verdict) {
  std::vector<Violation>& all = verdict->violations;
  auto found = absl::c_find_if(all, [&](const Violation& one) {
    return !one.waived && SignatureOf(one) == pattern;
  });
  if (found == all.end()) {
    found = absl::c_find_if(all, [&](const Violation& one) {
      return !one.waived && Matches(pattern, one);
    });
  }
  if (found != all.end()) std::rotate(all.begin(), found, found + 1);
}

std::string FingerprintOf(const Signature& signature) {
  std::string fields;
  for (const auto& [key, value] : FieldsOf(signature))
    absl::StrAppend(&fields, key, "=", value, "\n");
  return absl::StrFormat("%06x", Hash64(fields) & 0xffffff);
}

std::string FailureName(const Signature& signature) {
  return absl::StrCat(signature.rule.substr(signature.rule.rfind('/') + 1), "-",
                      FingerprintOf(signature));
}

std::vector<std::pair<Slice, std::string>> FieldsOf(
    const Signature& signature) {
  std::vector<std::pair<Slice, std::string>> fields = {
      {"rule", *settings::TextCodec::Write(signature.rule)}};
  if (signature.exit)
    fields.emplace_back("exit", absl::StrCat(*signature.exit));
  for (const auto& [key, field] : kTextFields) {
    if (signature.*field)
      fields.emplace_back(key,
                          *settings::TextCodec::Write(*(signature.*field)));
  }
  return fields;
}

std::string SignatureText(const Signature& signature) {
  return absl::StrCat(
      "{ ",
      absl::StrJoin(FieldsOf(signature), ", ", absl::PairFormatter(" = ")),
      " }");
}

void WriteSignature(const Signature& signature, reports::JsonWriter* json) {
  json->Object().Field("rule", signature.rule);
  if (signature.exit) json->Field("exit", std::uint64_t{*signature.exit});
  for (const auto& [key, field] : kTextFields) {
    if (signature.*field) json->Field(key, *(signature.*field));
  }
  json->End();
}

Signature ReadSignature(const reports::Json& object) {
  Signature signature;
  if (const reports::Json* rule = object.Find("rule"))
    signature.rule = rule->text;
  if (const reports::Json* code = object.Find("exit"))
    signature.exit = std::uint32_t(code->magnitude);
  for (const auto& [key, field] : kTextFields) {
    if (const reports::Json* value = object.Find(key))
      signature.*field = value->text;
  }
  return signature;
}

std::string WorkerFailureText(const JobResult& death) {
  if (death.outcome == JobOutcome::kOutOfMemory) return "used too much memory";
  if (death.outcome != JobOutcome::kHung) {
    const Slice cause = WorkerCrashMessage(death);
    if (!cause.empty()) return std::string(cause);
    if (const Slice words = LastWordsOfAbort(death); !words.empty())
      return "aborted: " + reports::PrintableText(words);
    return death.signal != 0
               ? absl::StrCat("died of signal ", death.signal)
               : absl::StrCat("exited unexpectedly with ", death.exit_code);
  }
  const std::string why = HangExplanation(death);
  return absl::StrCat("no response after ", death.real_ns / 1'000'000,
                      " ms of real time", why.empty() ? "" : "; ", why);
}

}  // namespace wringer::sim
