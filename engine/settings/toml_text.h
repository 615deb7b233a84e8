// Formats strings, lists and values as TOML.
#ifndef WR_ENGINE_SETTINGS_TOML_TEXT_H_
#define WR_ENGINE_SETTINGS_TOML_TEXT_H_

#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/settings/document.h"

namespace wringer::settings {

// A basic string, with escapes: "say \"hi\"".
std::string Quoted(Slice text);
// As Quoted, but text of several lines becomes a """ string.
std::string QuotedText(Slice text);
// Returns a key, with quotes only if TOML requires them.
std::string KeyText(Slice key);
// ["a", "b"]
std::string QuotedList(const std::vector<std::string>& words);
// Joins parts such as "a = 1" into an inline table: { a = 1, b = 2 }.
std::string InlineTableText(const std::vector<std::string>& parts);
// Formats any value on one line.
std::string ValueText(const DocValue& value);

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_TOML_TEXT_H_
