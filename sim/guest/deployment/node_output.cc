#include "sim/guest/deployment/node_output.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "sim/world/core/event.h"

namespace wringer::sim {

std::optional<Assertion> FindAssertion(Slice line) {
  constexpr Slice kMarker = "WRINGER ";
  const std::size_t at = line.find(kMarker);
  if (at == Slice::npos) return std::nullopt;
  line.remove_prefix(at + kMarker.size());
  const bool always = absl::ConsumePrefix(&line, "always ");
  if (!always && !absl::ConsumePrefix(&line, "sometimes ")) return std::nullopt;
  // Python writes "True", and C writes "1".
  const std::pair<Slice, Slice> words =
      absl::StrSplit(line, absl::MaxSplits(' ', 1));
  const std::string truth = absl::AsciiStrToLower(words.first);
  const std::pair<Slice, Slice> texts =
      absl::StrSplit(words.second, absl::MaxSplits(": ", 1));
  // Any other word counts as false, so that a mistake cannot hide a failure.
  return Assertion{.rule = always ? Rule::kAlways : Rule::kSometimes,
                   .holds = truth == "true" || truth == "1",
                   .name = texts.first.empty() ? line : texts.first,
                   .detail = texts.second};
}

void NodeOutput::Add(Nanos at, Slice line, bool keep) {
  constexpr std::size_t kLastLines = 8;
  constexpr std::size_t kLastLineBytes = 300;
  if (keep) kept_.emplace_back(at, line);
  if (line.empty()) return;
  if (last_.size() == kLastLines) last_.pop_front();
  last_.emplace_back(line.substr(0, kLastLineBytes));
}

std::string NodeOutput::Tail() const {
  if (last_.empty()) return "\n    (it has printed nothing)";
  std::string text;
  for (const std::string& line : last_) absl::StrAppend(&text, "\n    ", line);
  return text;
}

std::string NodeOutput::Text(Nanos zero) const {
  std::string text;
  for (const auto& [at, line] : kept_) {
    absl::StrAppend(&text, TimeText(at - zero), "  ", line, "\n");
  }
  return text;
}

}  // namespace wringer::sim
