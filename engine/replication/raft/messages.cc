#include "engine/replication/raft/messages.h"

#include <type_traits>

#include "engine/base/coding.h"
#include "engine/replication/entry_codec.h"

namespace wringer::replication::raft {
namespace {

// A message is: term varint · tag u8 · body. The tag is the index of the
// body's type in Message::Body, plus 1.
constexpr std::uint8_t kAppendTag = 3;
static_assert(
    std::is_same_v<Append,
                   std::variant_alternative_t<kAppendTag - 1, Message::Body>>);

void EncodeHead(const Append& m, Writer& w) {
  EncodePosition(m.prev, w);
  w.Id(m.commit);
  w.Varint(m.read_round);
}

struct Encoder {
  Writer& w;

  void operator()(const VoteRequest& m) const {
    w.Bool(m.is_pre_vote);
    w.Bool(m.is_transfer);
    EncodePosition(m.last_log, w);
  }
  void operator()(const VoteReply& m) const {
    w.Bool(m.is_pre_vote);
    w.Bool(m.granted);
    if (m.encoded_loss != 0) w.Varint(m.encoded_loss);
  }
  void operator()(const Append& m) const {
    EncodeHead(m, w);
    EncodeEntries(m.entries, w);
  }
  void operator()(const AppendReply& m) const {
    w.Bool(m.ok);
    w.Id(m.ok ? m.match : m.rejected_index);
    EncodePosition(m.hint, w);
    w.Varint(m.read_round);
    w.Varint(m.encoded_loss);
  }
  void operator()(const SnapshotChunk& m) const {
    EncodePosition(m.position, w);
    w.Bytes(m.membership);
    w.Varint(m.offset);
    w.Bool(m.last);
    w.Bytes(m.bytes);
  }
  void operator()(const SnapshotReply& m) const {
    EncodePosition(m.position, w);
    w.Varint(m.next_offset);
    w.Bool(m.installed);
  }
  void operator()(const TimeoutNow&) const {}
  void operator()(const ReadIndexRequest& m) const { w.Varint(m.id); }
  void operator()(const ReadIndexReply& m) const {
    w.Varint(m.id);
    w.Bool(m.ok);
    w.Id(m.index);
  }
  void operator()(const RestoreVote& m) const { w.Varint(m.encoded_loss); }
};

struct Decoder {
  Reader& r;

  void operator()(VoteRequest& m) const {
    m.is_pre_vote = r.Bool();
    m.is_transfer = r.Bool();
    m.last_log = DecodePosition(r);
  }
  void operator()(VoteReply& m) const {
    m.is_pre_vote = r.Bool();
    m.granted = r.Bool();
    if (r.remaining() == 0) return;
    m.encoded_loss = r.Varint();
    if (m.encoded_loss == 0) r.Fail();  // 0 is never encoded
  }
  void operator()(Append& m) const {
    m.prev = DecodePosition(r);
    m.commit = r.ReadId<LogIndex>();
    m.read_round = r.Varint();
    m.entries = DecodeEntries(r, m.prev);
  }
  void operator()(AppendReply& m) const {
    m.ok = r.Bool();
    (m.ok ? m.match : m.rejected_index) = r.ReadId<LogIndex>();
    m.hint = DecodePosition(r);
    m.read_round = r.Varint();
    m.encoded_loss = r.Varint();
  }
  void operator()(SnapshotChunk& m) const {
    m.position = DecodePosition(r);
    m.membership = r.String();
    m.offset = r.Varint();
    m.last = r.Bool();
    m.bytes = r.String();
  }
  void operator()(SnapshotReply& m) const {
    m.position = DecodePosition(r);
    m.next_offset = r.Varint();
    m.installed = r.Bool();
  }
  void operator()(TimeoutNow&) const {}
  void operator()(ReadIndexRequest& m) const { m.id = r.Varint(); }
  void operator()(ReadIndexReply& m) const {
    m.id = r.Varint();
    m.ok = r.Bool();
    m.index = r.ReadId<LogIndex>();
  }
  void operator()(RestoreVote& m) const { m.encoded_loss = r.Varint(); }
};

}  // namespace

void Encode(const Message& message, std::string* out) {
  Writer w(out);
  w.Id(message.term);
  w.U8(static_cast<std::uint8_t>(message.body.index() + 1));
  std::visit(Encoder{w}, message.body);
}

void EncodeAppend(Term term, const Append& head, const LogView& log,
                  LogIndex to, std::string* out) {
  Writer w(out);
  w.Id(term);
  w.U8(kAppendTag);
  EncodeHead(head, w);
  EncodeEntries(log, head.prev.index.next(), to, w);
}

absl::Status Decode(Slice bytes, Message* message) {
  Reader r(bytes);
  message->term = r.ReadId<Term>();
  if (!EmplaceByIndex(r.U8() - 1u, &message->body)) r.Fail();
  if (r.ok()) std::visit(Decoder{r}, message->body);
  return r.Finish("raft message");
}

}  // namespace wringer::replication::raft
