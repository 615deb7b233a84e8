#include "sim/scenario/source.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/settings/binder.h"
#include "engine/settings/diagnostic.h"
#include "engine/settings/document.h"

namespace wringer::sim {

struct ScenarioSource::Text {
  settings::DocValue document;
  std::string text;
  std::string name;
  std::vector<std::string> settings;
  bool is_file = false;
};

ScenarioSource::ScenarioSource(settings::DocValue document, Slice text,
                               Slice name, std::vector<std::string> settings,
                               bool is_file)
    : text_(std::make_shared<const Text>(
          Text{std::move(document), std::string(text), std::string(name),
               std::move(settings), is_file})) {}

bool ScenarioSource::has_file() const { return text_ && text_->is_file; }

bool ScenarioSource::IsWritten(Slice path) const {
  return text_ && settings::IsWritten(text_->document, path);
}

bool ScenarioSource::IsSetOnCommandLine(Slice path) const {
  return IsWritten(path) && Locate(text_->document, path).span.source != 0;
}

std::string ScenarioSource::TextOf(Slice path) const {
  if (!IsWritten(path)) return "";
  const settings::Span span = Locate(text_->document, path).span;
  const std::vector<Slice> lines = absl::StrSplit(
      span.source == 0 ? text_->text : text_->settings[span.source - 1], '\n');
  if (span.line > lines.size()) return "";
  return std::string(
      absl::ClippedSubstr(lines[span.line - 1], span.column - 1, span.length));
}

settings::Diagnostic ScenarioSource::ErrorAt(Slice path, std::string message,
                                             std::string help) const {
  const Text none;
  const Text& text = text_ ? *text_ : none;
  settings::DiagnosticLog log;
  log.Error(Locate(text.document, path).span, std::move(message),
            std::move(help));
  settings::Diagnostic error =
      DiagnosticsOf(log, text.text, text.name, text.settings)[0];
  if (!text.is_file && !IsSetOnCommandLine(path)) error.line = 0;
  return error;
}

namespace {
bool seeds_in_hex = false;
}  // namespace

std::string SeedText(std::uint64_t seed) {
  return seeds_in_hex ? absl::StrCat("0x", absl::Hex(seed))
                      : absl::StrCat(seed);
}

void UseSeedNotationOf(Slice typed) {
  seeds_in_hex = typed.find_first_of("xX") != Slice::npos;
}

}  // namespace wringer::sim
