#include "sim/systems/kv/record/message_reader.h"

#include <variant>

#include "engine/replication/primary_backup/messages.h"
#include "engine/replication/quorum/messages.h"
#include "engine/replication/raft/messages.h"
#include "engine/wire/messages.h"

namespace wringer::sim {
namespace {

using reports::SceneMessage;

void SetKind(SceneMessage* message, SceneMessage::Kind kind,
             std::uint64_t first = 0, std::size_t count = 0) {
  message->kind = kind;
  message->subject_id = first;
  message->count = static_cast<std::uint32_t>(count);
}

// Raft and primary-backup both send the entries after the position `prev`.
template <typename Append>
void SetAppendKind(SceneMessage* message, const Append& append) {
  if (append.entries.empty()) return SetKind(message, SceneMessage::kHeartbeat);
  SetKind(message, SceneMessage::kEntries, append.prev.index.value() + 1,
          append.entries.size());
}

struct RaftDecoder {
  SceneMessage* message;

  void operator()(const replication::raft::VoteRequest& vote) const {
    SetKind(message, SceneMessage::kVoteRequest, 0, vote.is_pre_vote ? 1 : 0);
  }
  void operator()(const replication::raft::VoteReply& vote) const {
    SetKind(message,
            vote.granted ? SceneMessage::kVote : SceneMessage::kVoteRejected, 0,
            vote.is_pre_vote ? 1 : 0);
  }
  void operator()(const replication::raft::Append& append) const {
    SetAppendKind(message, append);
  }
  void operator()(const replication::raft::AppendReply& reply) const {
    if (!reply.ok) return SetKind(message, SceneMessage::kLogMismatch);
    SetKind(message, SceneMessage::kAppendAck, reply.match.value());
  }
  void operator()(const replication::raft::SnapshotChunk&) const {
    SetKind(message, SceneMessage::kSnapshot);
  }
  template <typename Other>
  void operator()(const Other&) const {}
};

struct PrimaryBackupDecoder {
  SceneMessage* message;

  void operator()(const replication::primary_backup::Append& append) const {
    SetAppendKind(message, append);
  }
  void operator()(const replication::primary_backup::Ack& ack) const {
    SetKind(message, SceneMessage::kAppendAck, ack.written.value());
  }
  void operator()(const replication::primary_backup::Reject&) const {
    SetKind(message, SceneMessage::kLogMismatch);
  }
  void operator()(const replication::primary_backup::SnapshotChunk&) const {
    SetKind(message, SceneMessage::kSnapshot);
  }
  template <typename Other>
  void operator()(const Other&) const {}
};

struct QuorumDecoder {
  SceneMessage* message;

  void operator()(const replication::quorum::WriteRequest& write) const {
    SetKind(message, SceneMessage::kStore, write.value.version.op.value());
  }
  void operator()(const replication::quorum::WriteAck&) const {
    SetKind(message, SceneMessage::kStored);
  }
  void operator()(const replication::quorum::ReadRequest&) const {
    SetKind(message, SceneMessage::kValueRequest);
  }
  void operator()(const replication::quorum::ReadReply& reply) const {
    SetKind(message, SceneMessage::kValue,
            reply.stored_value ? reply.stored_value->version.op.value() : 0);
  }
  template <typename Other>
  void operator()(const Other&) const {}
};

// If a model has no Reader, its messages are shown without a description.
struct Reader {
  Slice model;
  void (*read)(Slice bytes, SceneMessage* message);
};
constexpr Reader kReaders[] = {
    {"raft",
     [](Slice bytes, SceneMessage* message) {
       replication::raft::Message decoded;
       if (!replication::raft::Decode(bytes, &decoded).ok()) return;
       std::visit(RaftDecoder{message}, decoded.body);
     }},
    {"primary_backup",
     [](Slice bytes, SceneMessage* message) {
       replication::primary_backup::Message decoded;
       if (!replication::primary_backup::Decode(bytes, &decoded).ok()) return;
       std::visit(PrimaryBackupDecoder{message}, decoded.body);
     }},
    {"quorum",
     [](Slice bytes, SceneMessage* message) {
       replication::quorum::Message decoded;
       if (!replication::quorum::Decode(bytes, &decoded).ok()) return;
       std::visit(QuorumDecoder{message}, decoded);
     }},
};

}  // namespace

MessageReader::MessageReader(Slice model) {
  for (const Reader& reader : kReaders) {
    if (reader.model == model) read_ = reader.read;
  }
}

void MessageReader::Read(Slice frame, GroupId group, SceneMessage* message) {
  wire::FrameHeader header;
  Slice body;
  if (!wire::DecodeFrame(frame, &header, &body).ok()) return;
  if (header.kind == wire::FrameKind::kReplication) {
    if (read_ != nullptr && header.group == group) read_(body, message);
  } else if (header.kind == wire::FrameKind::kClientRequest) {
    wire::ClientRequest request;
    if (!wire::DecodeRequest(body, &request).ok()) return;
    const wire::Command& command = request.command;
    if (command.seq == RequestSeq{}) return;  // a client's probe
    if (command.kind == wire::OpKind::kShard) {
      return SetKind(message, SceneMessage::kMove);
    }
    requests_[{command.client, command.seq}] = command.op;
    SetKind(message, SceneMessage::kRequest, command.op.value());
  } else if (header.kind == wire::FrameKind::kClientReply) {
    wire::ClientReply reply;
    if (!wire::DecodeReply(body, &reply).ok() || reply.seq == RequestSeq{})
      return;
    SetKind(message,
            reply.outcome == wire::Outcome::kOk ? SceneMessage::kResponse
                                                : SceneMessage::kRefusal,
            requests_[{reply.client, reply.seq}].value());
  } else if (header.kind == wire::FrameKind::kConfigRequest ||
             header.kind == wire::FrameKind::kConfigReply) {
    SetKind(message, SceneMessage::kConfig);
  }
}

}  // namespace wringer::sim
