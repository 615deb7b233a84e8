#include "reports/history/utf8.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace wringer::reports {
namespace {

std::uint32_t Byte(Slice text, std::size_t i) {
  return static_cast<unsigned char>(text[i]);
}

}  // namespace

std::size_t Utf8Length(Slice text) {
  if (text.empty()) return 0;
  const std::uint32_t lead = Byte(text, 0);
  if (lead < 0x80) return 1;
  const std::size_t length = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  if (lead < 0xc2 || lead > 0xf4 || text.size() < length) return 0;
  std::uint32_t code = lead & (0x7fu >> length);
  for (std::size_t i = 1; i < length; ++i) {
    if ((Byte(text, i) & 0xc0) != 0x80) return 0;
    code = (code << 6) | (Byte(text, i) & 0x3f);
  }
  const bool surrogate = code >= 0xd800 && code < 0xe000;
  const bool overlong =
      (length == 3 && code < 0x800) || (length == 4 && code < 0x10000);
  return surrogate || overlong || code > 0x10ffff ? 0 : length;
}

bool IsUtf8(Slice text) {
  while (!text.empty()) {
    const std::size_t length = Utf8Length(text);
    if (length == 0) return false;
    text.remove_prefix(length);
  }
  return true;
}

void AppendUtf8(std::uint32_t code, std::string* out) {
  const auto put = [out](std::uint32_t byte) {
    out->push_back(static_cast<char>(static_cast<unsigned char>(byte)));
  };
  if (code < 0x80) return put(code);
  if (code < 0x800) {
    put(0xc0 | (code >> 6));
    return put(0x80 | (code & 0x3f));
  }
  if (code < 0x10000) {
    put(0xe0 | (code >> 12));
  } else {
    put(0xf0 | (code >> 18));
    put(0x80 | ((code >> 12) & 0x3f));
  }
  put(0x80 | ((code >> 6) & 0x3f));
  put(0x80 | (code & 0x3f));
}

std::string PrintableText(Slice text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const std::size_t length = Utf8Length(text);
    std::uint32_t code = Byte(text, 0);
    if (length == 2) code = ((code & 0x1f) << 6) | (Byte(text, 1) & 0x3f);
    if (length == 3) {
      code = ((code & 0x0f) << 12) | ((Byte(text, 1) & 0x3f) << 6) |
             (Byte(text, 2) & 0x3f);
    }
    const bool control =
        length < 2 ? code < 0x20 || code >= 0x7f : length == 2 && code < 0xa0;
    // Characters that change the direction of text, and line separators.
    const bool steers = length == 3 && ((code >= 0x200e && code <= 0x200f) ||
                                        (code >= 0x2028 && code <= 0x202e) ||
                                        (code >= 0x2066 && code <= 0x2069));
    const std::size_t taken = length == 0 ? 1 : length;
    if (steers) {
      absl::StrAppend(&out, "\\u", absl::Hex(code, absl::kZeroPad4));
    } else if (control) {
      absl::StrAppend(&out, "\\x", absl::Hex(code, absl::kZeroPad2));
    } else {
      out.append(text.data(), taken);
    }
    text.remove_prefix(taken);
  }
  return out;
}

std::string PrintableLines(Slice text) {
  std::string out;
  for (std::size_t end = 0; (end = text.find_first_of("\n\t")) != Slice::npos;
       text.remove_prefix(end + 1)) {
    out.append(PrintableText(text.substr(0, end))).push_back(text[end]);
  }
  return out + PrintableText(text);
}

std::string HtmlEscaped(Slice text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const std::size_t length = Utf8Length(text);
    const char c = text.front();
    if (length == 0) {
      absl::StrAppend(&out, "\ufffd");
    } else if (c == '&') {
      absl::StrAppend(&out, "&amp;");
    } else if (c == '<') {
      absl::StrAppend(&out, "&lt;");
    } else if (c == '>') {
      absl::StrAppend(&out, "&gt;");
    } else if (c == '"') {
      absl::StrAppend(&out, "&quot;");
    } else {
      out.append(text.data(), length);
    }
    text.remove_prefix(std::max<std::size_t>(1, length));
  }
  return PrintableLines(out);
}

std::size_t Utf8Columns(Slice text) {
  std::size_t columns = 0;
  while (!text.empty()) {
    const std::size_t length = Utf8Length(text);
    text.remove_prefix(length == 0 ? 1 : length);
    ++columns;
  }
  return columns;
}

}  // namespace wringer::reports
