#include "engine/replication/primary_backup/messages.h"

#include <type_traits>

#include "engine/base/coding.h"
#include "engine/replication/entry_codec.h"

namespace wringer::replication::primary_backup {
namespace {

// A message is: epoch varint · tag u8 · body. The tag is the index of the
// body's type in Message::Body, plus 1.
constexpr std::uint8_t kAppendTag = 1;
static_assert(
    std::is_same_v<Append,
                   std::variant_alternative_t<kAppendTag - 1, Message::Body>>);

void EncodeHead(const Append& m, Writer& w) {
  EncodePosition(m.prev, w);
  w.Id(m.safe_index);
  w.Varint(m.read_round);
}

struct Encoder {
  Writer& w;

  void operator()(const Append& m) const {
    EncodeHead(m, w);
    EncodeEntries(m.entries, w);
  }
  void operator()(const Ack& m) const {
    w.Id(m.written);
    w.Id(m.durable);
    w.Id(m.applied);
    w.Varint(m.read_round);
  }
  void operator()(const Reject& m) const {
    w.Id(m.rejected_index);
    EncodePosition(m.hint, w);
    w.Bool(m.hint_is_log_base);
    w.Bool(m.needs_snapshot);
    w.Bool(m.lost_data);
  }
  void operator()(const StaleEpoch&) const {}
  void operator()(const SnapshotChunk& m) const {
    EncodePosition(m.position, w);
    w.Varint(m.offset);
    w.Bool(m.last);
    w.Bool(m.diverged);
    w.Bytes(m.bytes);
  }
  void operator()(const SnapshotAck& m) const {
    EncodePosition(m.position, w);
    w.Varint(m.next_offset);
    w.Bool(m.installed);
  }
  void operator()(const ReadIndexRequest& m) const { w.Varint(m.id); }
  void operator()(const ReadIndexReply& m) const {
    w.Varint(m.id);
    w.Id(m.index);
  }
  void operator()(const Relay& m) const {
    w.Id(m.origin);
    EncodeNodes(m.next_hops, w);
    w.Bytes(m.encoded_append);
    EncodeNodes(m.holders, w);
    w.Varint(m.required_holders);
  }
  void operator()(const ChainAck& m) const {
    w.Id(m.upto);
    EncodeNodes(m.holders, w);
  }
  void operator()(const ChainReadIndexReply& m) const {
    w.Varint(m.id);
    w.Id(m.index);
    w.Id(m.committed);
  }
};

struct Decoder {
  Reader& r;

  void operator()(Append& m) const {
    m.prev = DecodePosition(r);
    m.safe_index = r.ReadId<LogIndex>();
    m.read_round = r.Varint();
    m.entries = DecodeEntries(r, m.prev);
  }
  void operator()(Ack& m) const {
    m.written = r.ReadId<LogIndex>();
    m.durable = r.ReadId<LogIndex>();
    m.applied = r.ReadId<LogIndex>();
    m.read_round = r.Varint();
  }
  void operator()(Reject& m) const {
    m.rejected_index = r.ReadId<LogIndex>();
    m.hint = DecodePosition(r);
    m.hint_is_log_base = r.Bool();
    m.needs_snapshot = r.Bool();
    m.lost_data = r.Bool();
  }
  void operator()(StaleEpoch&) const {}
  void operator()(SnapshotChunk& m) const {
    m.position = DecodePosition(r);
    m.offset = r.Varint();
    m.last = r.Bool();
    m.diverged = r.Bool();
    m.bytes = r.String();
  }
  void operator()(SnapshotAck& m) const {
    m.position = DecodePosition(r);
    m.next_offset = r.Varint();
    m.installed = r.Bool();
  }
  void operator()(ReadIndexRequest& m) const { m.id = r.Varint(); }
  void operator()(ReadIndexReply& m) const {
    m.id = r.Varint();
    m.index = r.ReadId<LogIndex>();
  }
  void operator()(Relay& m) const {
    m.origin = r.ReadId<NodeId>();
    m.next_hops = DecodeNodes(r);
    m.encoded_append = r.String();
    m.holders = DecodeNodes(r);
    m.required_holders = r.Varint();
  }
  void operator()(ChainAck& m) const {
    m.upto = r.ReadId<LogIndex>();
    m.holders = DecodeNodes(r);
  }
  void operator()(ChainReadIndexReply& m) const {
    m.id = r.Varint();
    m.index = r.ReadId<LogIndex>();
    m.committed = r.ReadId<LogIndex>();
  }
};

}  // namespace

void Encode(const Message& message, std::string* out) {
  Writer w(out);
  w.Id(message.epoch);
  w.U8(static_cast<std::uint8_t>(message.body.index() + 1));
  std::visit(Encoder{w}, message.body);
}

void EncodeAppend(Term epoch, const Append& head, const LogView& log,
                  LogIndex to, std::string* out) {
  Writer w(out);
  w.Id(epoch);
  w.U8(kAppendTag);
  EncodeHead(head, w);
  EncodeEntries(log, head.prev.index.next(), to, w);
}

absl::Status Decode(Slice bytes, Message* message) {
  Reader r(bytes);
  message->epoch = r.ReadId<Term>();
  if (!EmplaceByIndex(r.U8() - 1u, &message->body)) r.Fail();
  if (r.ok()) std::visit(Decoder{r}, message->body);
  return r.Finish("primary-backup message");
}

}  // namespace wringer::replication::primary_backup
