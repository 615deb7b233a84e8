#include "engine/server/gateway/expiry.h"

#include <algorithm>
#include <limits>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"

namespace wringer::gateway {

using resp::CommandId;
using resp::CommandInfo;
using resp::Parser;
using txn::Op;
using txn::OpResult;

std::optional<TimeUnit> UnitOf(Slice word) {
  if (word == "EX") return TimeUnit{1000, true};
  if (word == "PX") return TimeUnit{1, true};
  if (word == "EXAT") return TimeUnit{1000, false};
  if (word == "PXAT") return TimeUnit{1, false};
  return {};
}

std::string ParseExpiryTime(const CommandInfo& command, Slice text,
                            TimeUnit unit, std::int64_t now, std::int64_t least,
                            Op* op) {
  const std::optional<std::int64_t> number = ParseInteger(text);
  if (!number) return kNotInteger;
  std::int64_t time = 0;
  std::int64_t end = 0;
  if (*number < least ||
      __builtin_mul_overflow(*number, unit.ms_per_unit, &time) ||
      __builtin_add_overflow(time, unit.from_now ? now : 0, &end)) {
    return absl::StrCat("ERR invalid expire time in '", command.name,
                        "' command");
  }
  // Avoid the absolute time 0, which would mean "never expires".
  if (time == 0 && !unit.from_now) time = -1;
  op->expiry.time = time;
  op->expiry.from_now = unit.from_now;
  return {};
}

namespace {

// EXPIRE key time [NX | XX | GT | LT], and its variants.
std::string ReadExpire(const CommandInfo& command, const Parser& arguments,
                       std::int64_t now, Op* op) {
  const bool from_now =
      command.id == CommandId::kExpire || command.id == CommandId::kPexpire;
  const bool seconds =
      command.id == CommandId::kExpire || command.id == CommandId::kExpireat;
  op->kind = Op::Kind::kExpire;
  std::string error =
      ParseExpiryTime(command, arguments[2], {seconds ? 1000 : 1, from_now},
                      now, std::numeric_limits<std::int64_t>::min(), op);
  if (!error.empty()) return error;
  Op::Expiry& end = op->expiry;
  for (std::size_t i = 3; i < arguments.size(); ++i) {
    const std::string word = absl::AsciiStrToUpper(arguments[i]);
    if (word != "NX" && word != "XX" && word != "GT" && word != "LT") {
      return absl::StrCat("ERR Unsupported option ",
                          arguments[i].substr(0, 128));
    }
    end.if_no_expiry |= word == "NX";
    end.if_has_expiry |= word == "XX";
    end.if_later |= word == "GT";
    end.if_earlier |= word == "LT";
  }
  if (end.if_no_expiry &&
      (end.if_has_expiry || end.if_later || end.if_earlier)) {
    return "ERR NX and XX, GT or LT options at the same time are not "
           "compatible";
  }
  if (end.if_later && end.if_earlier) {
    return "ERR GT and LT options at the same time are not compatible";
  }
  return {};
}

// GETEX key [EX time | PX time | EXAT time | PXAT time | PERSIST]
std::string ReadGetex(const CommandInfo& command, const Parser& arguments,
                      std::int64_t now, Op* op) {
  op->kind = Op::Kind::kGet;
  if (arguments.size() == 2) return {};
  op->kind = Op::Kind::kExpire;
  op->returns_old = true;
  const std::string word = absl::AsciiStrToUpper(arguments[2]);
  if (word == "PERSIST" && arguments.size() == 3) return {};
  const std::optional<TimeUnit> unit = UnitOf(word);
  if (!unit || arguments.size() != 4) return "ERR syntax error";
  return ParseExpiryTime(command, arguments[3], *unit, now, 1, op);
}

}  // namespace

std::optional<std::string> ParseExpiryCommand(const CommandInfo& command,
                                              const Parser& arguments,
                                              std::int64_t now, Op* op) {
  switch (command.id) {
    case CommandId::kExpire:
    case CommandId::kExpireat:
    case CommandId::kPexpire:
    case CommandId::kPexpireat:
      return ReadExpire(command, arguments, now, op);
    case CommandId::kPersist:
      op->kind = Op::Kind::kExpire;
      return "";
    case CommandId::kExpiretime:
    case CommandId::kPexpiretime:
    case CommandId::kPttl:
    case CommandId::kTtl:
      op->kind = Op::Kind::kGetExpiry;
      return "";
    case CommandId::kGetex:
      return ReadGetex(command, arguments, now, op);
    case CommandId::kSetex:
    case CommandId::kPsetex:
      op->kind = Op::Kind::kPutWithExpiry;
      op->value = std::string(arguments[3]);
      return ParseExpiryTime(command, arguments[2],
                             {command.id == CommandId::kSetex ? 1000 : 1, true},
                             now, 1, op);
    default:
      return std::nullopt;
  }
}

std::int64_t TtlReply(CommandId command, std::int64_t now,
                      const OpResult& result) {
  if (!result.found) return -2;
  if (result.number == 0) return -1;
  // The value may have expired since the replica read it.
  const std::int64_t left = std::max<std::int64_t>(result.number - now, 0);
  constexpr std::int64_t kSecondMs = 1000;
  switch (command) {
    case CommandId::kPttl:
      return left;
    case CommandId::kTtl:
      return (left + kSecondMs / 2) / kSecondMs;
    case CommandId::kExpiretime:  // rounds without an overflow
      return (result.number / (kSecondMs / 2) + 1) / 2;
    default:
      return result.number;
  }
}

}  // namespace wringer::gateway
