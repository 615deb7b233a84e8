#include "engine/server/gateway/request.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/server/gateway/expiry.h"
#include "engine/server/gateway/glob.h"
#include "engine/txn/decimal.h"
#include "engine/txn/record.h"

namespace wringer::gateway {

using resp::CommandId;
using resp::CommandInfo;
using resp::Parser;
using txn::Op;
using txn::OpResult;

namespace {

// Size of an operation's kind, id and condition, in a message and in the log.
constexpr std::size_t kOpOverheadBytes = 24;

constexpr char kNotFloatError[] = "ERR value is not a valid float";

// Returns the comparison for IFEQ, IFNE, IFDEQ or IFDNE; else kAny.
Op::Match::Kind MatchOf(Slice word) {
  using Kind = Op::Match::Kind;
  if (absl::EqualsIgnoreCase(word, "IFEQ")) return Kind::kEqual;
  if (absl::EqualsIgnoreCase(word, "IFNE")) return Kind::kDifferent;
  if (absl::EqualsIgnoreCase(word, "IFDEQ")) return Kind::kDigestEqual;
  if (absl::EqualsIgnoreCase(word, "IFDNE")) return Kind::kDigestDifferent;
  return Kind::kAny;
}

std::string ReadMatch(Op::Match::Kind kind, Slice operand, Op* op) {
  op->match = {.kind = kind, .value = std::string(operand)};
  if (kind < Op::Match::Kind::kDigestEqual) return {};
  absl::AsciiStrToLower(&op->match.value);
  constexpr std::size_t kDigestDigits = 16;
  if (operand.size() == kDigestDigits) return {};
  return "ERR must be exactly 16 hexadecimal characters";
}

// DEL, UNLINK, GETDEL, DELIFEQ key value, and DELEX key [condition operand].
std::string ReadDelete(const CommandInfo& command, const Parser& arguments,
                       Op* op) {
  // Delete only keys that have a value, to avoid useless tombstones.
  op->kind = Op::Kind::kDelete;
  op->when = Op::When::kPresent;
  op->returns_old = command.id == CommandId::kGetdel;
  if (command.id == CommandId::kDelifeq) {
    return ReadMatch(Op::Match::Kind::kEqual, arguments[2], op);
  }
  if (command.id != CommandId::kDelex || arguments.size() == 2) return {};
  if (arguments.size() != 4) {
    return "ERR wrong number of arguments for 'delex' command";
  }
  const Op::Match::Kind kind = MatchOf(arguments[2]);
  if (kind != Op::Match::Kind::kAny) return ReadMatch(kind, arguments[3], op);
  return "ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE";
}

// Parses the options of SET, from its fourth argument on.
std::string ReadSetOptions(const CommandInfo& command, const Parser& arguments,
                           std::int64_t now, Op* op) {
  for (std::size_t i = 3; i < arguments.size(); ++i) {
    const std::string word = absl::AsciiStrToUpper(arguments[i]);
    const bool free =
        op->when == Op::When::kAlways && !op->has_match_condition();
    const bool has_expiry = op->kind == Op::Kind::kPutWithExpiry;
    const Op::Match::Kind match = MatchOf(word);
    if (word == "NX" && free) {
      op->when = Op::When::kAbsent;
    } else if (word == "XX" && free) {
      op->when = Op::When::kPresent;
    } else if (match != Op::Match::Kind::kAny && free &&
               i + 1 < arguments.size()) {
      std::string error = ReadMatch(match, arguments[++i], op);
      if (!error.empty()) return error;
    } else if (word == "GET") {
      op->returns_old = true;
    } else if (word == "KEEPTTL" && !has_expiry) {
      op->kind = Op::Kind::kPutWithExpiry;
    } else if (const auto unit = UnitOf(word);
               unit && !has_expiry && i + 1 < arguments.size()) {
      op->kind = Op::Kind::kPutWithExpiry;
      std::string error =
          ParseExpiryTime(command, arguments[++i], *unit, now, 1, op);
      if (!error.empty()) return error;
    } else {
      return "ERR syntax error";
    }
  }
  return {};
}

std::string ReadIncrement(const CommandInfo& command, const Parser& arguments,
                          Op* op) {
  const bool down =
      command.id == CommandId::kDecr || command.id == CommandId::kDecrby;
  std::optional<std::int64_t> by = 1;
  if (arguments.size() == 3) by = ParseInteger(arguments[2]);
  if (!by) return kNotInteger;
  if (down && *by == std::numeric_limits<std::int64_t>::min()) {
    return "ERR decrement would overflow";
  }
  op->number = down ? -*by : *by;
  return {};
}

// Parses the fields of a command on a record, from its third argument on.
std::string ReadFields(const CommandInfo& command, const Parser& arguments,
                       Op* op) {
  const bool sets = op->kind == Op::Kind::kSetFields;
  if (sets && arguments.size() % 2 == 1) {
    return absl::StrCat("ERR wrong number of arguments for '", command.name,
                        "' command");
  }
  for (std::size_t i = 2; i < arguments.size(); i += sets ? 2 : 1) {
    txn::Field& field = op->fields.emplace_back();
    field.name = std::string(arguments[i]);
    if (sets) field.value = std::string(arguments[i + 1]);
  }
  return {};
}

std::string ReadFieldIncrement(const Parser& arguments, Op* op) {
  const std::optional<std::int64_t> by = ParseInteger(arguments[3]);
  if (!by) return kNotInteger;
  op->number = *by;
  op->fields = {{.name = std::string(arguments[2])}};
  return {};
}

std::string ReadUpdate(const CommandInfo& command, const Parser& arguments,
                       Op* op) {
  if (command.id == CommandId::kHsetnx) {
    op->kind = Op::Kind::kSetNewFields;
    op->fields = {{.name = std::string(arguments[2]),
                   .value = std::string(arguments[3])}};
    return {};
  }
  if (command.id == CommandId::kIncrbyfloat) {
    op->kind = Op::Kind::kAddDecimal;
    op->value = std::string(arguments[2]);
    if (txn::SumOfDecimals("0", op->value)) return {};
    return absl::StrContains(absl::AsciiStrToLower(op->value), "inf")
               ? "ERR increment would produce NaN or Infinity"
               : kNotFloatError;
  }
  op->kind = Op::Kind::kPutPart;
  op->value = std::string(arguments[3]);
  const std::optional<std::int64_t> offset = ParseInteger(arguments[2]);
  if (!offset) return kNotInteger;
  if (*offset < 0) return "ERR offset is out of range";
  op->number = *offset;
  return {};
}

std::string CheckRange(const Parser& arguments) {
  const bool valid = ParseInteger(arguments[2]) && ParseInteger(arguments[3]);
  return valid ? "" : kNotInteger;
}

// Sets `*op` to the operation that the command applies to each of its keys. The
// caller adds the values of MSET.
std::string ReadOp(const CommandInfo& command, const Parser& arguments,
                   std::int64_t now, Op* op) {
  switch (command.id) {
    case CommandId::kGetrange:
    case CommandId::kSubstr:
      op->kind = Op::Kind::kGet;
      return CheckRange(arguments);
    case CommandId::kHscan:
    case CommandId::kHstrlen:
    case CommandId::kMemory:
    case CommandId::kObject:
    case CommandId::kDigest:
    case CommandId::kGet:
    case CommandId::kMget:
    case CommandId::kHexists:
    case CommandId::kHget:
    case CommandId::kHgetall:
    case CommandId::kHkeys:
    case CommandId::kHlen:
    case CommandId::kHmget:
    case CommandId::kHvals:
    case CommandId::kVersions:
      op->kind = Op::Kind::kGet;
      return {};
    case CommandId::kHset:
    case CommandId::kHmset:
      op->kind = Op::Kind::kSetFields;
      return ReadFields(command, arguments, op);
    case CommandId::kHdel:
      op->kind = Op::Kind::kDropFields;
      return ReadFields(command, arguments, op);
    case CommandId::kHincrby:
      op->kind = Op::Kind::kAddField;
      return ReadFieldIncrement(arguments, op);
    case CommandId::kExists:
    case CommandId::kStrlen:
    case CommandId::kTouch:
    case CommandId::kType:
      op->kind = Op::Kind::kLength;
      return {};
    case CommandId::kMset:
    case CommandId::kMsetnx:
      op->kind = Op::Kind::kPut;
      if (arguments.size() % 2 == 1) return {};
      return absl::StrCat("ERR wrong number of arguments for '", command.name,
                          "' command");
    case CommandId::kSet:
    case CommandId::kSetnx:
    case CommandId::kGetset:
      op->kind = Op::Kind::kPut;
      op->value = std::string(arguments[2]);
      op->returns_old = command.id == CommandId::kGetset;
      if (command.id == CommandId::kSetnx) op->when = Op::When::kAbsent;
      return ReadSetOptions(command, arguments, now, op);
    case CommandId::kDel:
    case CommandId::kUnlink:
    case CommandId::kGetdel:
    case CommandId::kDelex:
    case CommandId::kDelifeq:
      return ReadDelete(command, arguments, op);
    case CommandId::kAppend:
      op->kind = Op::Kind::kAppend;
      op->value = std::string(arguments[2]);
      return {};
    default:
      op->kind = Op::Kind::kAdd;
      return ReadIncrement(command, arguments, op);
  }
}

bool ReadsRecord(CommandId id) {
  switch (id) {
    case CommandId::kHexists:
    case CommandId::kHget:
    case CommandId::kHgetall:
    case CommandId::kHkeys:
    case CommandId::kHlen:
    case CommandId::kHmget:
    case CommandId::kHscan:
    case CommandId::kHstrlen:
    case CommandId::kHvals:
      return true;
    default:
      return false;
  }
}

// True if a read found a value of a type on which the command does not work.
bool HasWrongType(CommandId id, const OpResult& result) {
  const bool needs_string =
      id == CommandId::kGet || id == CommandId::kGetex ||
      id == CommandId::kStrlen || id == CommandId::kGetrange ||
      id == CommandId::kSubstr || id == CommandId::kVersions ||
      id == CommandId::kDigest;
  return result.found && (result.is_record ? needs_string : ReadsRecord(id));
}

// Returns the error if the operation was not executed, else an empty string.
Slice RefusalError(const Request& request, OpResult::Status status) {
  switch (status) {
    case OpResult::Status::kDone:
      return {};
    case OpResult::Status::kNotANumber:
      return request.command->id == CommandId::kHincrby
                 ? "ERR hash value is not an integer"
             : request.command->id == CommandId::kIncrbyfloat ? kNotFloatError
                                                              : kNotInteger;
    case OpResult::Status::kOverflow:
      return "ERR increment or decrement would overflow";
    case OpResult::Status::kWrongType:
      return request.command->id == CommandId::kDelex
                 ? "ERR Key should be of string type if conditions are "
                   "specified"
                 : kWrongType;
    case OpResult::Status::kTooLong:
      if (request.command->id == CommandId::kAppend ||
          request.command->id == CommandId::kSetrange) {
        return "ERR string exceeds maximum allowed size (1 MiB)";
      }
      if (!request.ops.front().fields.empty()) {
        return "ERR a hash has at most 1000 fields, and 1 MiB in all";
      }
      return kReplyTooLargeError;
  }
  return {};
}

void WriteField(Slice record, Slice name, resp::Writer& out) {
  const std::optional<Slice> value = txn::FindField(record, name);
  value ? out.Bulk(*value) : out.Null();
}

void WriteFields(Slice record, const std::vector<std::string>& names,
                 resp::Writer& out) {
  std::map<Slice, std::optional<Slice>> values;
  for (txn::FieldReader in(record); in.Next();) values[in.name()] = in.value();
  // Limit the size of the reply, because a request can name one large field
  // thousands of times. The limit is relative to the record's size, which the
  // read has already limited.
  std::size_t bytes = 0;
  for (const Slice name : names) bytes += values[name].value_or("").size();
  if (bytes > 4 * record.size() + 4096) {
    return out.Error("ERR the reply is too large: name each field once");
  }
  out.Array(names.size());
  for (const Slice name : names) {
    const std::optional<Slice> value = values[name];
    value ? out.Bulk(*value) : out.Null();
  }
}

std::size_t CountFields(Slice record) {
  std::size_t count = 0;
  for (txn::FieldReader in(record); in.Next();) ++count;
  return count;
}

// HSCAN key cursor [MATCH pattern] [COUNT n]. All fields come in one answer, as
// for small hashes in Redis.
void ScanRecord(const std::vector<std::string>& words, Slice record,
                resp::Writer& out) {
  std::string pattern = "*";
  for (std::size_t i = 1; i < words.size(); i += 2) {
    const std::string option = absl::AsciiStrToUpper(words[i]);
    if (i + 1 == words.size() || (option != "MATCH" && option != "COUNT")) {
      return out.Error("ERR syntax error");
    }
    if (option == "MATCH") pattern = words[i + 1];
  }
  if (IsTooLong(pattern)) return out.Error(kPatternTooLong);
  Glob glob(pattern);
  std::vector<Slice> found;
  for (txn::FieldReader in(record); in.Next();) {
    if (!glob.Matches(in.name())) continue;
    found.push_back(in.name());
    found.push_back(in.value());
  }
  out.Array(2);
  out.Bulk("0");
  out.Array(found.size());
  for (const Slice text : found) out.Bulk(text);
}

// The reply to a command that reads a record. A missing key is treated as a
// record without fields.
void WriteRecord(const Request& request, Slice record, resp::Writer& out) {
  const CommandId id = request.command->id;
  const std::vector<std::string>& asked = request.fields;
  if (id == CommandId::kHget) return WriteField(record, asked[0], out);
  if (id == CommandId::kHexists) {
    return out.Integer(txn::FindField(record, asked[0]) ? 1 : 0);
  }
  if (id == CommandId::kHmget) return WriteFields(record, asked, out);
  if (id == CommandId::kHstrlen) {
    const std::optional<Slice> value = txn::FindField(record, asked[0]);
    return out.Integer(value ? std::int64_t(value->size()) : 0);
  }
  if (id == CommandId::kHscan) return ScanRecord(asked, record, out);
  const std::size_t count = CountFields(record);
  if (id == CommandId::kHlen) return out.Integer(std::int64_t(count));
  id == CommandId::kHgetall ? out.Map(count) : out.Array(count);
  for (txn::FieldReader in(record); in.Next();) {
    if (id != CommandId::kHvals) out.Bulk(in.name());
    if (id != CommandId::kHkeys) out.Bulk(in.value());
  }
}

// For GETRANGE. Both indexes are inclusive; negative ones count from the end.
Slice SubstringInRange(Slice value, const std::vector<std::string>& range) {
  const auto size = std::int64_t(value.size());
  std::int64_t first = *ParseInteger(range[0]);
  std::int64_t last = *ParseInteger(range[1]);
  if (first < 0 && last < 0 && first > last) return {};
  if (first < 0) first = std::max<std::int64_t>(first + size, 0);
  if (last < 0) last = std::max<std::int64_t>(last + size, 0);
  last = std::min(last, size - 1);
  if (size == 0 || first > last) return {};
  return value.substr(std::size_t(first), std::size_t(last - first + 1));
}

// MEMORY USAGE, OBJECT ENCODING and OBJECT REFCOUNT. The encodings have the
// names that Redis gives to such values.
void WriteObject(const Request& request, const OpResult& result,
                 resp::Writer& out) {
  const std::string& what = request.fields[0];
  if (!result.found) return out.Null();
  if (what == "USAGE") {
    constexpr std::size_t kBeside = 16;  // tag and position in the log
    return out.Integer(std::int64_t(request.ops[0].key.size() +
                                    result.value.size() + kBeside));
  }
  if (what == "REFCOUNT") return out.Integer(1);
  constexpr std::size_t kEmbedded = 44;  // the longest embstr
  out.Bulk(result.is_record                   ? "listpack"
           : ParseInteger(result.value)       ? "int"
           : result.value.size() <= kEmbedded ? "embstr"
                                              : "raw");
}

// Parses the subcommand of OBJECT or MEMORY, as in OBJECT ENCODING key.
std::string ReadObjectSubcommand(const CommandInfo& command,
                                 const Parser& arguments, Request* request) {
  const std::string what = absl::AsciiStrToUpper(arguments[1]);
  const bool memory = command.id == CommandId::kMemory;
  const bool known =
      memory ? what == "USAGE" : what == "ENCODING" || what == "REFCOUNT";
  request->fields = {what};
  if (known) return {};
  return absl::StrCat("ERR unknown ", command.name, " subcommand '",
                      arguments[1].substr(0, 128), "'; supported: ",
                      memory ? "USAGE" : "ENCODING and REFCOUNT");
}

Slice TypeOf(const OpResult& result) {
  return !result.found ? "none" : result.is_record ? "hash" : "string";
}

bool ConditionHeld(const Op& op, const OpResult& result) {
  if (op.has_match_condition()) return result.number == 1;
  return op.when == Op::When::kAlways ||
         result.found == (op.when == Op::When::kPresent);
}

std::int64_t CountFound(absl::Span<const OpResult> results) {
  return std::count_if(results.begin(), results.end(),
                       [](const OpResult& result) { return result.found; });
}

// The reply to a command that has succeeded, and returns no value or record.
void WriteResult(const Request& request, absl::Span<const OpResult> results,
                 const env::Clock& clock, resp::Writer& out) {
  const CommandId id = request.command->id;
  const Op& op = request.ops.front();
  const OpResult& first = results.front();
  switch (id) {
    case CommandId::kDigest:
      first.found ? out.Bulk(txn::DigestOf(first.value)) : out.Null();
      break;
    case CommandId::kExpiretime:
    case CommandId::kPexpiretime:
    case CommandId::kPttl:
    case CommandId::kTtl:
      out.Integer(TtlReply(id, clock.Wall() / kMillisecond, first));
      break;
    case CommandId::kGetrange:
    case CommandId::kSubstr:
      out.Bulk(SubstringInRange(first.value, request.fields));
      break;
    case CommandId::kIncrbyfloat:
      out.Bulk(first.value);
      break;
    case CommandId::kMemory:
    case CommandId::kObject:
      WriteObject(request, first, out);
      break;
    case CommandId::kHmset:
    case CommandId::kMset:
    case CommandId::kPsetex:
    case CommandId::kRename:
    case CommandId::kSetex:
      out.Simple("OK");
      break;
    case CommandId::kSet:
      ConditionHeld(op, first) ? out.Simple("OK") : out.Null();
      break;
    case CommandId::kDelex:
    case CommandId::kDelifeq:
    case CommandId::kSetnx:
      out.Integer(ConditionHeld(op, first) ? 1 : 0);
      break;
    case CommandId::kRenamenx:
      out.Integer(1);
      break;
    case CommandId::kType:
      out.Simple(TypeOf(first));
      break;
    case CommandId::kVersions:
      out.Array(first.found ? 1 : 0);
      if (first.found) out.Bulk(first.value);
      break;
    case CommandId::kExists:
    case CommandId::kDel:
    case CommandId::kTouch:
    case CommandId::kUnlink:
      out.Integer(CountFound(results));
      break;
    default:
      out.Integer(first.number);
  }
}

}  // namespace

std::string CheckSizes(const CommandInfo& command, const Parser& arguments,
                       const RequestLimits& limits, Request* request) {
  const std::size_t last = command.last_key < 0 ? arguments.size() - 1
                                                : std::size_t(command.last_key);
  const auto first = std::size_t(command.first_key);
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    const std::size_t size = arguments[i].size();
    const bool key = i >= first && i <= last &&
                     (i - first) % std::size_t(command.key_step) == 0;
    const std::size_t most = key ? limits.key_bytes : limits.value_bytes;
    if (size > most) {
      return absl::StrCat("ERR ", key ? "key" : "value", " of ", size,
                          " bytes: at most ", most);
    }
    request->bytes += size + kOpOverheadBytes;
  }
  // Only writes have a limit on their total size. A large read is split into
  // steps: see run.cc.
  const bool writes =
      command.access == resp::Access::kWrite || IsUpdate(command.id);
  if (!writes || request->bytes <= limits.command_bytes) return {};
  return absl::StrCat("ERR command of ", request->bytes, " bytes: at most ",
                      limits.command_bytes);
}

std::string ReadRequest(const CommandInfo& command, const Parser& arguments,
                        std::int64_t now, Request* request) {
  request->command = &command;
  Op op;
  if (IsRename(command.id)) {
    op.key = std::string(arguments[1]);
    request->ops.push_back(op);
    op.key = std::string(arguments[2]);
    request->ops.push_back(std::move(op));
    return {};
  }
  const auto timed = ParseExpiryCommand(command, arguments, now, &op);
  std::string error = timed ? *timed
                      : IsUpdate(command.id)
                          ? ReadUpdate(command, arguments, &op)
                          : ReadOp(command, arguments, now, &op);
  if (!error.empty()) return error;
  if (command.first_key == 2) {
    error = ReadObjectSubcommand(command, arguments, request);
    if (!error.empty()) return error;
  }
  if (ReadsRecord(command.id) || command.id == CommandId::kGetrange ||
      command.id == CommandId::kSubstr) {
    for (std::size_t i = 2; i < arguments.size(); ++i) {
      request->fields.emplace_back(arguments[i]);
    }
  }
  if (command.last_key > 0) {  // one key
    op.key = std::string(arguments[std::size_t(command.first_key)]);
    request->ops.push_back(std::move(op));
    return {};
  }
  const auto step = std::size_t(command.key_step);
  request->ops.reserve(arguments.size() / step);
  for (std::size_t i = 1; i < arguments.size(); i += step) {
    op.key = std::string(arguments[i]);
    if (step == 2) op.value = std::string(arguments[i + 1]);
    request->ops.push_back(op);
  }
  return {};
}

void WriteValue(const OpResult& result, resp::Writer& out) {
  if (result.status == OpResult::Status::kTooLong) {
    return out.Error(kReplyTooLargeError);
  }
  const bool is_string = result.found && !result.is_record;
  is_string ? out.Bulk(result.value) : out.Null();
}

void WriteReply(const Request& request, absl::Span<const OpResult> results,
                const env::Clock& clock, resp::Writer& out) {
  const CommandId id = request.command->id;
  if (id == CommandId::kMsetnx) return out.Integer(results.empty() ? 0 : 1);
  WR_CHECK(results.size() == request.ops.size());
  for (const OpResult& result : results) {
    const Slice refusal = RefusalError(request, result.status);
    if (!refusal.empty()) return out.Error(refusal);
  }
  const Op& op = request.ops.front();
  const OpResult& first = results.front();
  if (HasWrongType(id, first)) return out.Error(kWrongType);
  if (ReadsRecord(id)) return WriteRecord(request, first.value, out);
  if (op.returns_old || id == CommandId::kGet || id == CommandId::kGetex) {
    return WriteValue(first, out);
  }
  WriteResult(request, results, clock, out);
}

}  // namespace wringer::gateway
