// LEVELS, READONLY, READWRITE: the consistency levels of a connection's reads
// and writes.
//
//   LEVELS                          shows the levels: read strong, write quorum
//   LEVELS READ session WRITE all   changes them; either may be left out
//   READONLY                        same as LEVELS READ session: any node may
//                                   answer, but never with older data than the
//                                   connection has seen. It has no effect in a
//                                   leaderless cluster
//   READWRITE                       restores the default read level
#include <charconv>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/server/gateway/connection.h"

namespace wringer::gateway {
namespace {

using wire::ReadLevel;
using wire::ReadLevelKind;
using wire::WriteLevel;
using wire::WriteLevelKind;

// Reads the number in "k(2)" or "bounded(50ms)". Returns nullopt if `text` has
// another form.
std::optional<std::uint32_t> ParseNumberBetween(Slice text, Slice begin,
                                                Slice end) {
  std::uint32_t number = 0;
  if (!absl::ConsumePrefix(&text, begin) || !absl::ConsumeSuffix(&text, end)) {
    return {};
  }
  const char* const stop = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), stop, number);
  if (parsed.ec != std::errc() || parsed.ptr != stop || number == 0) return {};
  return number;
}

std::optional<ReadLevel> ParseRead(Slice text, ReadLevelKind kind) {
  if (kind != ReadLevelKind::kBounded) {
    const ReadLevel level{.kind = kind};
    return LevelName(level) == text ? std::optional(level) : std::nullopt;
  }
  const std::optional<std::uint32_t> bound =
      ParseNumberBetween(text, "bounded(", "ms)");
  if (!bound) return {};
  return ReadLevel{.kind = kind, .max_staleness = *bound * kMillisecond};
}

std::optional<WriteLevel> ParseWrite(Slice text, WriteLevelKind kind) {
  if (kind != WriteLevelKind::kCopies) {
    const WriteLevel level{.kind = kind};
    return LevelName(level) == text ? std::optional(level) : std::nullopt;
  }
  const std::optional<std::uint32_t> copies =
      ParseNumberBetween(text, "k(", ")");
  if (!copies) return {};
  return WriteLevel{.kind = kind, .copies = *copies};
}

Slice ExampleSyntax(ReadLevelKind kind) {
  return kind == ReadLevelKind::kBounded ? "bounded(50ms)" : Slice();
}
Slice ExampleSyntax(WriteLevelKind kind) {
  return kind == WriteLevelKind::kCopies ? "k(2)" : Slice();
}

// Sets `*level` to the level that `text` names. Returns an error if that level
// is not in `offered`, else an empty string.
template <typename Level, typename Kind, typename Parse>
std::string SelectLevel(Slice text, const std::vector<Kind>& offered,
                        Parse parse, Level* level) {
  std::string names;
  for (const Kind kind : offered) {
    if (const std::optional<Level> found = parse(text, kind)) {
      *level = *found;
      return {};
    }
    const Slice pattern = ExampleSyntax(kind);
    absl::StrAppend(&names, " ",
                    pattern.empty() ? LevelName(Level{.kind = kind})
                                    : std::string(pattern));
  }
  return absl::StrCat("ERR level '", text.substr(0, 128),
                      "' is not supported; the levels are:", names);
}

}  // namespace

bool Connection::ChangesLevels(resp::CommandId id) {
  return id == resp::CommandId::kLevels || id == resp::CommandId::kReadonly ||
         id == resp::CommandId::kReadwrite || id == resp::CommandId::kReset;
}

std::string Connection::SetReadLevel(Slice level) {
  return SelectLevel(level, gateway_->options.read_levels, ParseRead,
                     &read_level_);
}

void Connection::HandleLevels(resp::Writer& out) {
  const ReadLevel read = read_level_;
  const WriteLevel write = write_level_;
  for (std::size_t i = 1; i < parser_.size(); i += 2) {
    const std::string word = absl::AsciiStrToUpper(parser_[i]);
    std::string error = "ERR syntax error";
    if (i + 1 < parser_.size()) {
      const std::string level = absl::AsciiStrToLower(parser_[i + 1]);
      if (word == "READ") error = SetReadLevel(level);
      if (word == "WRITE") {
        error = SelectLevel(level, gateway_->options.write_levels, ParseWrite,
                            &write_level_);
      }
    }
    if (error.empty()) continue;
    read_level_ = read;
    write_level_ = write;
    return out.Error(error);
  }
  if (parser_.size() > 1) return out.Simple("OK");
  out.Map(2);
  out.Bulk("read");
  out.Bulk(LevelName(read_level_));
  out.Bulk("write");
  out.Bulk(LevelName(write_level_));
}

void Connection::SetReadonly(bool readonly, resp::Writer& out) {
  std::string error;
  if (readonly && !gateway_->options.leaderless) {
    error = SetReadLevel("session");
  } else if (!readonly) {
    read_level_ = gateway_->options.read_level;
  }
  error.empty() ? out.Simple("OK") : out.Error(error);
}

}  // namespace wringer::gateway
