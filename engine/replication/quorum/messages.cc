#include "engine/replication/quorum/messages.h"

#include "engine/base/coding.h"
#include "engine/replication/entry_codec.h"

namespace wringer::replication::quorum {
namespace {

// Flags of a value.
constexpr std::uint8_t kTombstone = 1;
constexpr std::uint8_t kDots = 2;
constexpr std::uint8_t kHasExpiry = 4;

std::uint8_t FlagsOf(const VersionedValue& v) {
  const bool ends = v.expires_at_ms != 0 && !v.tombstone;
  return std::uint8_t((v.tombstone ? kTombstone : 0) |
                      (v.dots.empty() ? 0 : kDots) | (ends ? kHasExpiry : 0));
}

void Put(const VersionedValue& v, Writer& w) {
  w.Varint(v.version.time);
  w.Id(v.version.node);
  w.Id(v.version.op);
  const std::uint8_t flags = FlagsOf(v);
  w.U8(flags);
  w.Bytes(v.value);
  if (!v.dots.empty()) w.Bytes(v.dots);
  if ((flags & kHasExpiry) != 0) w.Varint(std::uint64_t(v.expires_at_ms));
}

VersionedValue GetVersioned(Reader& r) {
  VersionedValue v;
  v.version.time = r.Varint();
  v.version.node = r.ReadId<NodeId>();
  v.version.op = r.ReadId<OpId>();
  const std::uint8_t flags = r.U8();
  v.tombstone = (flags & kTombstone) != 0;
  v.value = r.String();
  if ((flags & kDots) != 0) v.dots = r.String();
  if ((flags & kHasExpiry) != 0) v.expires_at_ms = std::int64_t(r.Varint());
  if (flags != FlagsOf(v)) r.Fail();
  return v;
}

void Put(const std::vector<Item>& items, Writer& w) {
  w.Varint(items.size());
  for (const Item& item : items) {
    w.Bytes(item.first);
    Put(item.second, w);
  }
}

std::vector<Item> GetItems(Reader& r) {
  constexpr std::size_t kMinItemBytes = 6;
  std::vector<Item> items(r.Count(kMinItemBytes));
  for (Item& item : items) {
    item.first = r.String();
    item.second = GetVersioned(r);
    if (!r.ok()) return {};
  }
  return items;
}

struct Encoder {
  Writer& w;

  void operator()(const WriteRequest& m) const {
    w.Varint(m.id);
    w.Bytes(m.key);
    Put(m.value, w);
  }
  void operator()(const WriteAck& m) const { w.Varint(m.id); }
  void operator()(const ReadRequest& m) const {
    w.Varint(m.id);
    w.Bytes(m.key);
  }
  void operator()(const ReadReply& m) const {
    w.Varint(m.id);
    w.Bool(m.stored_value.has_value());
    if (m.stored_value) Put(*m.stored_value, w);
  }
  void operator()(const TreeOffer& m) const {
    w.Varint(m.id);
    w.Varint(m.leaves.size());
    for (std::uint64_t leaf : m.leaves) w.U64(leaf);
  }
  void operator()(const TreeDiff& m) const {
    w.Varint(m.id);
    w.Varint(m.leaves.size());
    for (std::uint32_t leaf : m.leaves) w.Varint(leaf);
  }
  void operator()(const Items& m) const { Put(m.items, w); }
  void operator()(const RebuildRequest& m) const {
    w.U64(m.rebuild_id);
    w.Bytes(m.start_key);
  }
  void operator()(const RebuildReply& m) const {
    w.U64(m.rebuild_id);
    Put(m.items, w);
    w.Bool(m.more);
    if (m.from_old_copy) w.Bool(true);
  }
};

struct Decoder {
  Reader& r;

  void operator()(WriteRequest& m) const {
    m.id = r.Varint();
    m.key = r.String();
    m.value = GetVersioned(r);
  }
  void operator()(WriteAck& m) const { m.id = r.Varint(); }
  void operator()(ReadRequest& m) const {
    m.id = r.Varint();
    m.key = r.String();
  }
  void operator()(ReadReply& m) const {
    m.id = r.Varint();
    if (r.Bool()) m.stored_value = GetVersioned(r);
  }
  void operator()(TreeOffer& m) const {
    m.id = r.Varint();
    m.leaves.resize(r.Count(8));
    for (std::uint64_t& leaf : m.leaves) leaf = r.U64();
  }
  void operator()(TreeDiff& m) const {
    m.id = r.Varint();
    m.leaves.resize(r.Count(1));
    for (std::uint32_t& leaf : m.leaves) {
      const std::uint64_t wide = r.Varint();
      leaf = static_cast<std::uint32_t>(wide);
      if (leaf != wide) r.Fail();
    }
  }
  void operator()(Items& m) const { m.items = GetItems(r); }
  void operator()(RebuildRequest& m) const {
    m.rebuild_id = r.U64();
    m.start_key = r.String();
  }
  void operator()(RebuildReply& m) const {
    m.rebuild_id = r.U64();
    m.items = GetItems(r);
    m.more = r.Bool();
    if (r.remaining() == 0) return;
    m.from_old_copy = r.Bool();
    if (!m.from_old_copy) r.Fail();  // false is never encoded
  }
};

}  // namespace

void Encode(const Message& message, std::string* out) {
  Writer w(out);
  w.U8(static_cast<std::uint8_t>(message.index()));
  std::visit(Encoder{w}, message);
}

absl::Status Decode(Slice bytes, Message* message) {
  Reader r(bytes);
  if (!EmplaceByIndex(r.U8(), message)) r.Fail();
  if (r.ok()) std::visit(Decoder{r}, *message);
  return r.Finish("quorum message");
}

}  // namespace wringer::replication::quorum
