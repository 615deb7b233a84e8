// Converts TOML text to a DocValue. This is the only part that uses toml++.
#ifndef WR_ENGINE_SETTINGS_PARSE_TOML_H_
#define WR_ENGINE_SETTINGS_PARSE_TOML_H_

#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/slice.h"
#include "engine/settings/document.h"

namespace wringer::settings {

struct SyntaxError {
  Span span;
  std::string message;
  std::string help;  // never empty
};

// Parses `text` into `*document`, or returns the first syntax error. `source`
// is copied into every span.
std::optional<SyntaxError> ParseToml(Slice text, std::uint32_t source,
                                     DocValue* document);

// Derives the help text from the parser's message and the text around the
// error. May widen `error->span` to the whole word.
void ExplainSyntax(Slice text, SyntaxError* error);

// Line number `line` (from 1) of `text`, without the line ending; "" if there
// is no such line.
Slice LineOf(Slice text, std::uint32_t line);

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_PARSE_TOML_H_
