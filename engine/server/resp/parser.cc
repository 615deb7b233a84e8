#include "engine/server/resp/parser.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"

namespace wringer::resp {
namespace {

// A buffer that is larger than this is freed once it is mostly unused.
constexpr std::size_t kMaxRetainedBytes = 256 << 10;

int HexDigit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  const char lower = absl::ascii_tolower(static_cast<unsigned char>(c));
  return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

char Unescape(char c) {
  switch (c) {
    case 'n':
      return '\n';
    case 'r':
      return '\r';
    case 't':
      return '\t';
    case 'b':
      return '\b';
    case 'a':
      return '\a';
    default:
      return c;
  }
}

bool IsSpace(char c) {
  return absl::ascii_isspace(static_cast<unsigned char>(c));
}

// Appends a quoted word to `*out`. `*at` starts after the opening quote, and is
// moved past the closing quote. False if the closing quote is missing, or is
// not followed by a space or the line end.
bool TakeQuoted(Slice line, char quote, std::size_t* at, std::string* out) {
  std::size_t i = *at;
  for (; i < line.size() && line[i] != quote; ++i) {
    if (line[i] != '\\' || i + 1 == line.size()) {
      out->push_back(line[i]);
      continue;
    }
    const bool hex = quote == '"' && line[i + 1] == 'x' &&
                     i + 3 < line.size() && HexDigit(line[i + 2]) >= 0 &&
                     HexDigit(line[i + 3]) >= 0;
    if (hex) {
      out->push_back(char(HexDigit(line[i + 2]) * 16 + HexDigit(line[i + 3])));
      i += 3;
    } else if (quote == '"') {
      out->push_back(Unescape(line[++i]));
    } else if (line[i + 1] == '\'') {
      out->push_back(line[++i]);
    } else {
      out->push_back('\\');
    }
  }
  *at = i + 1;
  return i < line.size() && (i + 1 == line.size() || IsSpace(line[i + 1]));
}

}  // namespace

void Parser::Feed(Slice bytes) {
  if (command_start_ > buffer_.size() / 2) {
    buffer_.erase(0, command_start_);
    parse_offset_ -= std::exchange(command_start_, 0);
  }
  buffer_.append(bytes.data(), bytes.size());
}

Slice Parser::operator[](std::size_t i) const {
  const Span& span = arguments_[i];
  const Slice all =
      inline_ ? Slice(inline_words_) : Slice(buffer_).substr(command_start_);
  return all.substr(span.begin, span.size);
}

void Parser::DiscardCommand() {
  command_start_ = parse_offset_;
  command_returned_ = false;
  remaining_arguments_ = -1;
  bulk_length_ = -1;
  total_argument_bytes_ = 0;
  skip_reason_.clear();
  inline_ = false;
  arguments_.clear();
  if (arguments_.capacity() * sizeof(Span) > kMaxRetainedBytes) {
    std::vector<Span>().swap(arguments_);
  }
}

Parser::Result Parser::Fail(Slice what) {
  error_ = absl::StrCat("Protocol error: ", what);
  return Result::kError;
}

bool Parser::TrySkipCommand(std::string why) {
  if (!limits_.skip_oversized) return false;
  if (skip_reason_.empty()) skip_reason_ = std::move(why);
  std::vector<Span>().swap(arguments_);
  return true;
}

bool Parser::AcceptArgumentCount(std::size_t count) {
  return count <= limits_.arguments ||
         TrySkipCommand(absl::StrCat(
             "command of ", count, " arguments: at most ", limits_.arguments));
}

Parser::Result Parser::Next() {
  if (!error_.empty()) return Result::kError;
  if (command_returned_) DiscardCommand();
  Result result = Result::kCommand;
  while (result == Result::kCommand && remaining_arguments_ < 0 && !inline_) {
    result = ParseHeader();  // skips empty commands
  }
  while (result == Result::kCommand &&
         (remaining_arguments_ > 0 || bytes_to_skip_ > 0)) {
    result = ParseArgument();
  }
  // The server counts only buffered_bytes(), and the client may never send
  // again.
  if (buffer_.capacity() > kMaxRetainedBytes &&
      buffered_bytes() < buffer_.capacity() / 4) {
    buffer_.substr(command_start_).swap(buffer_);
    parse_offset_ -= std::exchange(command_start_, 0);
  }
  if (result != Result::kCommand) return result;
  command_returned_ = true;
  return skip_reason_.empty() ? Result::kCommand : Result::kTooLarge;
}

bool Parser::TakeLine(Slice* line) {
  const std::size_t end = buffer_.find('\r', parse_offset_);
  if (end == std::string::npos || end + 1 >= buffer_.size()) return false;
  *line = Slice(buffer_).substr(parse_offset_, end - parse_offset_);
  parse_offset_ = end + 2;
  return true;
}

// Reads "*2\r\n", the line with the number of arguments, or a whole inline
// command (a plain line such as "GET a"). kCommand means only that the caller
// may go on.
Parser::Result Parser::ParseHeader() {
  if (parse_offset_ == buffer_.size()) return Result::kIncomplete;
  if (buffer_[parse_offset_] != '*') return ParseInline();
  Slice line;
  if (!TakeLine(&line)) {
    return buffer_.size() - parse_offset_ > limits_.line_bytes
               ? Fail("too big mbulk count string")
               : Result::kIncomplete;
  }
  const std::optional<std::int64_t> count = ParseInteger(line.substr(1));
  if (!count || *count > kMaxArguments ||
      (*count > 0 && !AcceptArgumentCount(std::size_t(*count)))) {
    return Fail("invalid multibulk length");
  }
  if (*count <= 0) {
    DiscardCommand();
  } else {
    remaining_arguments_ = *count;
  }
  return Result::kCommand;
}

// Reads "$3\r\n", the line before an argument.
Parser::Result Parser::ParseBulkLength() {
  Slice line;
  if (parse_offset_ < buffer_.size() && buffer_[parse_offset_] != '$') {
    return Fail(absl::StrCat("expected '$', got '",
                             Slice(buffer_).substr(parse_offset_, 1), "'"));
  }
  if (!TakeLine(&line)) {
    return buffer_.size() - parse_offset_ > limits_.line_bytes
               ? Fail("too big bulk count string")
               : Result::kIncomplete;
  }
  const std::optional<std::int64_t> size = ParseInteger(line.substr(1));
  if (!size || *size < 0 || *size > kMaxArgumentBytes) {
    return Fail("invalid bulk length");
  }
  if (*size > std::int64_t(limits_.argument_bytes) &&
      !TrySkipCommand(absl::StrCat("value of ", *size, " bytes: at most ",
                                   limits_.argument_bytes))) {
    return Fail("invalid bulk length");
  }
  bulk_length_ = *size;
  total_argument_bytes_ += std::size_t(*size);
  if (total_argument_bytes_ > limits_.command_bytes &&
      !TrySkipCommand(absl::StrCat("command too large: at most ",
                                   limits_.command_bytes, " bytes"))) {
    return Fail("too big request");
  }
  return Result::kCommand;
}

Parser::Result Parser::ParseArgument() {
  if (bytes_to_skip_ > 0) {
    const std::size_t some =
        std::min(bytes_to_skip_, buffer_.size() - parse_offset_);
    bytes_to_skip_ -= some;
    parse_offset_ += some;
    command_start_ = parse_offset_;  // Feed may drop the bytes
    return bytes_to_skip_ == 0 ? Result::kCommand : Result::kIncomplete;
  }
  if (bulk_length_ < 0) {
    const Result result = ParseBulkLength();
    if (result != Result::kCommand) return result;
  }
  // With the end of the line.
  const std::size_t size = std::size_t(bulk_length_) + 2;
  if (!skip_reason_.empty()) {
    bytes_to_skip_ = size;
  } else if (buffer_.size() - parse_offset_ < size) {
    return Result::kIncomplete;
  } else {
    arguments_.push_back(
        {parse_offset_ - command_start_, std::size_t(bulk_length_)});
    parse_offset_ += size;
  }
  bulk_length_ = -1;
  --remaining_arguments_;
  return Result::kCommand;
}

Parser::Result Parser::ParseInline() {
  for (;;) {
    const std::size_t end = buffer_.find('\n', parse_offset_);
    if (std::min(end, buffer_.size()) - parse_offset_ > limits_.line_bytes) {
      return Fail("too big inline request");
    }
    if (end == std::string::npos) return Result::kIncomplete;
    Slice line = Slice(buffer_).substr(parse_offset_, end - parse_offset_);
    if (!line.empty() && line.back() == '\r') line.remove_suffix(1);
    parse_offset_ = end + 1;
    if (!SplitWords(line)) return Fail("unbalanced quotes in request");
    if (!arguments_.empty()) break;
    DiscardCommand();
    if (parse_offset_ == buffer_.size()) return Result::kIncomplete;
    if (buffer_[parse_offset_] == '*')
      return Result::kCommand;  // read its header next
  }
  if (!AcceptArgumentCount(arguments_.size()))
    return Fail("too big inline request");
  inline_ = true;
  command_returned_ = true;
  return skip_reason_.empty() ? Result::kCommand : Result::kTooLarge;
}

bool Parser::SplitWords(Slice line) {
  inline_words_.clear();
  std::size_t i = 0;
  for (;;) {
    while (i < line.size() && IsSpace(line[i])) ++i;
    if (i == line.size()) return true;
    const std::size_t begin = inline_words_.size();
    while (i < line.size() && !IsSpace(line[i])) {
      const char c = line[i++];
      if (c != '"' && c != '\'') {
        inline_words_.push_back(c);
      } else if (!TakeQuoted(line, c, &i, &inline_words_)) {
        return false;
      }
    }
    arguments_.push_back({begin, inline_words_.size() - begin});
  }
}

}  // namespace wringer::resp
