// Finds where UTF-8 characters end, and whether they are well-formed.
#ifndef WR_REPORTS_HISTORY_UTF8_H_
#define WR_REPORTS_HISTORY_UTF8_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "reports/history/slice.h"

namespace wringer::reports {

// Returns the length in bytes of the first character of `text`, or 0 if `text`
// is empty or the character is invalid (malformed, overlong, surrogate, beyond
// U+10FFFF).
std::size_t Utf8Length(Slice text);
// True if every character of `text` is well-formed.
bool IsUtf8(Slice text);
// Appends `code` (a scalar value below 0x110000) to `*out`.
void AppendUtf8(std::uint32_t code, std::string* out);
// Escapes (\x1b, \u202e) everything in `text` that a terminal would interpret
// instead of display: control characters, changes of direction, malformed
// bytes.
std::string PrintableText(Slice text);
// The same, but newlines and tabs stay.
std::string PrintableLines(Slice text);
// Escapes `text`, so that it cannot form a tag or entity, or end an attribute
// value in double quotes. Control characters are escaped as by PrintableLines.
std::string HtmlEscaped(Slice text);
// The number of columns that `text` takes on a terminal: one for each
// character, because our reports use no wide characters. A malformed byte
// counts as one.
std::size_t Utf8Columns(Slice text);

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_UTF8_H_
