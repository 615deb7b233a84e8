#include "engine/server/resp/reply.h"

#include <cstddef>
#include <optional>

#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/base/status_macros.h"

namespace wringer::resp {
namespace {

constexpr Slice kLineEnd = "\r\n";
// Limits against invalid input.
constexpr int kMaxNestingDepth = 8;
constexpr std::int64_t kMaxBytes = 512 << 20;

absl::Status InvalidReplyError(Slice what) {
  return absl::InvalidArgumentError(absl::StrCat("not a RESP reply: ", what));
}

absl::StatusOr<std::int64_t> ParseLength(Slice line) {
  const std::optional<std::int64_t> size = ParseInteger(line);
  if (!size || *size < -1 || *size > kMaxBytes)
    return InvalidReplyError("bad length");
  return *size;
}

absl::StatusOr<bool> TakeBulk(Slice line, Slice* rest, Reply* reply) {
  WR_ASSIGN_OR_RETURN(const std::int64_t size, ParseLength(line));
  if (size < 0) return true;  // in version 2, length -1 means "no value"
  const auto bytes = std::size_t(size);
  if (rest->size() < bytes + kLineEnd.size()) return false;
  if (rest->substr(bytes, kLineEnd.size()) != kLineEnd) {
    return InvalidReplyError("a string is longer than its length");
  }
  reply->kind = Reply::Kind::kBulk;
  reply->text = std::string(rest->substr(0, bytes));
  rest->remove_prefix(bytes + kLineEnd.size());
  return true;
}

absl::StatusOr<bool> TakeNestedReply(Slice* bytes, int depth, Reply* reply);

absl::StatusOr<bool> TakeItems(std::int64_t count, Slice* rest, int depth,
                               Reply* reply) {
  if (depth >= kMaxNestingDepth) return InvalidReplyError("nested too deep");
  reply->kind = Reply::Kind::kArray;
  for (std::int64_t i = 0; i < count; ++i) {
    Reply item;
    WR_ASSIGN_OR_RETURN(const bool whole,
                        TakeNestedReply(rest, depth + 1, &item));
    if (!whole) return false;
    reply->items.push_back(std::move(item));
  }
  return true;
}

// Parses what follows the line that begins a reply.
absl::StatusOr<bool> TakeBody(char kind, Slice line, Slice* rest, int depth,
                              Reply* reply) {
  switch (kind) {
    case '+':
    case '-':
      reply->kind = kind == '+' ? Reply::Kind::kSimple : Reply::Kind::kError;
      reply->text = std::string(line);
      return true;
    case ':': {
      const std::optional<std::int64_t> number = ParseInteger(line);
      if (!number) return InvalidReplyError("not an integer");
      reply->kind = Reply::Kind::kInteger;
      reply->number = *number;
      return true;
    }
    case '_':
      return true;
    case '$':
    case '=':
      return TakeBulk(line, rest, reply);
    case '*':
    case '~':
    case '%': {
      WR_ASSIGN_OR_RETURN(const std::int64_t count, ParseLength(line));
      if (count < 0) return true;
      return TakeItems(kind == '%' ? 2 * count : count, rest, depth, reply);
    }
    default:
      return InvalidReplyError("unknown type");
  }
}

absl::StatusOr<bool> TakeNestedReply(Slice* bytes, int depth, Reply* reply) {
  const std::size_t end = bytes->find(kLineEnd);
  if (end == Slice::npos) return false;
  if (end == 0) return InvalidReplyError("an empty line");
  const Slice line = bytes->substr(0, end);
  bytes->remove_prefix(end + kLineEnd.size());
  return TakeBody(line[0], line.substr(1), bytes, depth, reply);
}

}  // namespace

absl::StatusOr<bool> TakeReply(Slice* bytes, Reply* reply) {
  Slice rest = *bytes;
  *reply = Reply();
  WR_ASSIGN_OR_RETURN(const bool whole, TakeNestedReply(&rest, 0, reply));
  if (whole) *bytes = rest;
  return whole;
}

void AppendCommand(absl::Span<const Slice> words, std::string* out) {
  absl::StrAppend(out, "*", words.size(), kLineEnd);
  for (const Slice word : words) {
    absl::StrAppend(out, "$", word.size(), kLineEnd, word, kLineEnd);
  }
}

}  // namespace wringer::resp
