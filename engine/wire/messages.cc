#include "engine/wire/messages.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <limits>

#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/base/presence.h"

namespace wringer::wire {
namespace {

constexpr std::uint32_t kFrameMagic = 0x31465257;  // "WRF1", little-endian
constexpr std::uint8_t kFrameVersion = 2;
constexpr std::size_t kHeaderBytes = 4 + 1 + 1 + 8 + 4 + 4;
constexpr std::size_t kTrailerBytes = 4;
// Set in the field for the incarnation if it holds a timeout (README.md).
constexpr std::uint32_t kIsTimeoutFlag = 1u << 31;

absl::Status Malformed(Slice what) {
  return absl::InvalidArgumentError(absl::StrCat("malformed ", what));
}

void Encode(const WriteLevel& level, Writer& out) {
  out.U8(std::uint8_t(level.kind));
  if (level.kind == WriteLevelKind::kCopies) out.Varint(level.copies);
}

WriteLevel DecodeWriteLevel(Reader& in) {
  WriteLevel level;
  level.kind = in.Enum(WriteLevelKind::kAny);
  if (level.kind == WriteLevelKind::kCopies) {
    level.copies = in.Varint32();
  }
  return level;
}

void Encode(const ReadLevel& level, Writer& out) {
  out.U8(std::uint8_t(level.kind));
  if (level.kind == ReadLevelKind::kBounded) {
    out.Varint(static_cast<std::uint64_t>(level.max_staleness));
  }
}

ReadLevel DecodeReadLevel(Reader& in) {
  ReadLevel level;
  level.kind = in.Enum(ReadLevelKind::kStrong);
  if (level.kind == ReadLevelKind::kBounded) {
    const std::uint64_t bound = in.Varint();
    if (bound > std::uint64_t(std::numeric_limits<Nanos>::max())) in.Fail();
    level.max_staleness = static_cast<Nanos>(bound);
  }
  return level;
}

void Encode(const SessionToken& token, Writer& out) {
  out.Id(token.index);
  out.Varint(token.version);
}

SessionToken DecodeToken(Reader& in) {
  SessionToken token;
  token.index = in.ReadId<LogIndex>();
  token.version = in.Varint();
  return token;
}

// Packs `attempt` and `boot` into one varint, so that `boot` needs no extra
// byte if it is 0.
void EncodeAttempt(std::uint32_t attempt, std::uint32_t boot, Writer& writer) {
  writer.Varint(std::uint64_t{boot} << 32 | attempt);
}
void DecodeAttempt(Reader& in, std::uint32_t* attempt, std::uint32_t* boot) {
  const std::uint64_t both = in.Varint();
  *attempt = static_cast<std::uint32_t>(both);
  *boot = static_cast<std::uint32_t>(both >> 32);
}

std::uint64_t IncarnationOrTimeout(const FrameHeader& header) {
  if (header.timeout <= 0) return header.incarnation.value();
  const auto micros = std::uint64_t((header.timeout - 1) / kMicrosecond + 1);
  return kIsTimeoutFlag | std::min<std::uint64_t>(micros, kIsTimeoutFlag - 1);
}

}  // namespace

void EncodeFrame(const FrameHeader& header, Slice body, std::string* out) {
  // Build the header from whole words. The checksum reads words, and the
  // processor would stall on words that were just written byte by byte.
  const std::uint64_t incarnation = IncarnationOrTimeout(header);
  const std::uint64_t group = header.group.value();
  const std::uint64_t words[] = {
      kFrameMagic | std::uint64_t{kFrameVersion} << 32 |
          std::uint64_t(header.kind) << 40 | header.cluster << 48,
      header.cluster >> 16 | incarnation << 48,
      incarnation >> 16 | group << 16};
  static_assert(std::endian::native == std::endian::little);
  const Slice fields(reinterpret_cast<const char*>(words), kHeaderBytes);
  const std::uint32_t crc = Crc32c(body, Crc32c(fields));
  const std::size_t start = out->size();
  out->resize(start + kHeaderBytes + body.size() + kTrailerBytes);
  char* const at = out->data() + start;
  std::memcpy(at, words, kHeaderBytes);
  body.copy(at + kHeaderBytes, body.size());
  static_assert(sizeof crc == kTrailerBytes);
  std::memcpy(at + kHeaderBytes + body.size(), &crc, kTrailerBytes);
}

absl::Status DecodeFrame(Slice bytes, FrameHeader* header, Slice* body) {
  if (bytes.size() < kHeaderBytes + kTrailerBytes) {
    return absl::DataLossError("frame shorter than its header");
  }
  const Slice covered = bytes.substr(0, bytes.size() - kTrailerBytes);
  Reader trailer(bytes.substr(covered.size()));
  if (trailer.U32() != Crc32c(covered)) {
    return absl::DataLossError("frame checksum differs");
  }
  Reader in(covered);
  if (in.U32() != kFrameMagic) return Malformed("frame: magic");
  if (in.U8() != kFrameVersion) return Malformed("frame: version");
  header->kind = in.Enum(FrameKind::kFormat);
  if (header->kind < FrameKind::kClientRequest) return Malformed("frame: kind");
  header->cluster = in.U64();
  const std::uint32_t field = in.U32();
  const bool timed =
      header->kind == FrameKind::kClientRequest && field > kIsTimeoutFlag;
  header->incarnation = Incarnation{timed ? 0 : field};
  header->timeout = timed ? Nanos{field - kIsTimeoutFlag} * kMicrosecond : 0;
  header->group = GroupId{in.U32()};
  *body = covered.substr(kHeaderBytes);
  return absl::OkStatus();
}

void EncodeCommand(const Command& command, std::string* out) {
  Writer writer(out);
  writer.U8(std::uint8_t(command.kind));
  writer.Id(command.client);
  writer.Id(command.seq);
  writer.Id(command.op);
  writer.Id(command.expected_tag);
  writer.Id(command.acknowledged_seq);
  writer.Id(command.epoch);
  writer.Bytes(command.key);
  writer.Bytes(command.value);
  if (command.time) writer.U64(std::uint64_t(*command.time));
}

std::string WithTime(Slice command, bool has_time, std::int64_t time) {
  if (has_time) command.remove_suffix(sizeof time);
  std::string changed;
  changed.reserve(command.size() + sizeof time);
  changed.append(command.data(), command.size());
  static_assert(std::endian::native == std::endian::little);
  changed.append(reinterpret_cast<const char*>(&time), sizeof time);
  return changed;
}

absl::Status DecodeCommand(Slice bytes, CommandView* command) {
  Reader in(bytes);
  command->kind = in.Enum(OpKind::kUsers);
  command->client = in.ReadId<ClientId>();
  command->seq = in.ReadId<RequestSeq>();
  command->op = in.ReadId<OpId>();
  command->expected_tag = in.ReadId<OpId>();
  command->acknowledged = in.ReadId<RequestSeq>();
  command->epoch = in.ReadId<ShardEpoch>();
  command->key = in.Bytes();
  command->value = in.Bytes();
  command->time.reset();
  if (in.ok() && in.remaining() > 0) command->time = std::int64_t(in.U64());
  return in.Finish("command");
}

absl::Status DecodeCommand(Slice bytes, Command* command) {
  CommandView view;
  absl::Status status = DecodeCommand(bytes, &view);
  if (!status.ok()) return status;
  command->client = view.client;
  command->seq = view.seq;
  command->op = view.op;
  command->kind = view.kind;
  command->key.assign(view.key.data(), view.key.size());
  command->value.assign(view.value.data(), view.value.size());
  command->expected_tag = view.expected_tag;
  command->acknowledged_seq = view.acknowledged;
  command->epoch = view.epoch;
  command->time = view.time;
  return status;
}

void EncodeRequest(const ClientRequest& request, std::string* out) {
  Writer writer(out);
  Encode(request.write_level, writer);
  Encode(request.read_level, writer);
  Encode(request.token, writer);
  EncodeAttempt(request.attempt, request.boot_id, writer);
  writer.Flush();
  // The command comes last and without a length, because the node proposes
  // these bytes unchanged as the payload of a log entry.
  EncodeCommand(request.command, out);
}

absl::Status DecodeRequest(Slice body, ClientRequest* request,
                           Slice* command_bytes) {
  Reader in(body);
  request->write_level = DecodeWriteLevel(in);
  request->read_level = DecodeReadLevel(in);
  request->token = DecodeToken(in);
  DecodeAttempt(in, &request->attempt, &request->boot_id);
  if (!in.ok()) return Malformed("request");
  *command_bytes = in.Raw(in.remaining());
  return DecodeCommand(*command_bytes, &request->command);
}

absl::Status DecodeRequest(Slice body, ClientRequest* request) {
  Slice ignored;
  return DecodeRequest(body, request, &ignored);
}

void EncodeReply(const ClientReply& reply, std::string* out) {
  Writer writer(out);
  writer.U8(std::uint8_t(reply.outcome));
  writer.Id(reply.client);
  writer.Id(reply.seq);
  EncodeAttempt(reply.attempt, reply.boot_id, writer);
  writer.Id(reply.leader_hint);
  WritePresence(reply.found, reply.is_record, writer);
  writer.Bool(reply.cas_applied);
  writer.Id(reply.tag);
  writer.Id(reply.position.term);
  writer.Id(reply.position.index);
  Encode(reply.write_level, writer);
  Encode(reply.read_level, writer);
  Encode(reply.token, writer);
  writer.Id(reply.owned_since_epoch);
  writer.Bytes(reply.value);
  for (const std::string& other : reply.sibling_values) writer.Bytes(other);
}

absl::Status DecodeReply(Slice body, ClientReply* reply) {
  Reader in(body);
  reply->outcome = in.Enum(Outcome::kOverloaded);
  reply->client = in.ReadId<ClientId>();
  reply->seq = in.ReadId<RequestSeq>();
  DecodeAttempt(in, &reply->attempt, &reply->boot_id);
  reply->leader_hint = in.ReadId<NodeId>();
  ReadPresence(in, &reply->found, &reply->is_record);
  reply->cas_applied = in.Bool();
  reply->tag = in.ReadId<OpId>();
  reply->position.term = in.ReadId<Term>();
  reply->position.index = in.ReadId<LogIndex>();
  reply->write_level = DecodeWriteLevel(in);
  reply->read_level = DecodeReadLevel(in);
  reply->token = DecodeToken(in);
  reply->owned_since_epoch = in.ReadId<ShardEpoch>();
  const Slice value = in.Bytes();
  reply->sibling_values.clear();
  while (in.ok() && !in.done()) reply->sibling_values.push_back(in.String());
  if (!in.done()) return Malformed("reply");
  reply->value = std::string(value);
  return absl::OkStatus();
}

const char* OutcomeName(Outcome outcome) {
  switch (outcome) {
    case Outcome::kOk:
      return "ok";
    case Outcome::kNotLeader:
      return "not_leader";
    case Outcome::kUnavailable:
      return "unavailable";
    case Outcome::kUnknown:
      return "unknown";
    case Outcome::kUnsupported:
      return "unsupported";
    case Outcome::kSessionUnknown:
      return "session_unknown";
    case Outcome::kNoSpace:
      return "no_space";
    case Outcome::kWrongShard:
      return "wrong_shard";
    case Outcome::kLocked:
      return "locked";
    case Outcome::kWrongBootId:
      return "other_boot";
    case Outcome::kOverloaded:
      return "overloaded";
  }
  return "?";
}

}  // namespace wringer::wire
