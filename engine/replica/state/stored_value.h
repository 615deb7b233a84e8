// The bytes stored under a user key.
//
// Replication models with a log ("log models"): flags u8 · tag varint · term
// varint · index varint · value (all remaining bytes). A deletion stores a
// tombstone with its tag, so that a read that finds nothing can still name the
// operation that removed the value. Tombstones of log models stay until the
// leader purges them (../purger.h).
//
// Leaderless models: flags u8 · time varint · node varint · op varint · dots
// bytes (engine/replication/dotted.h) · expiry time varint · value. Their flags
// are bits: 1 tombstone, 2 the dots are present, 8 the expiry time is present.
// The model decides when tombstones are removed.
//
// Flags of log models are bits: 1 tombstone, 2 an expiry time follows the index
// (varint, ms since 1970), 4 the value is a record of fields
// (engine/txn/record.h). A value with another flag is corrupt or from a newer
// version, and is not read.
//
// Beside the data a replica stores a summary of it, so that a boot need not
// read all data:
//
//   log models: term varint · index varint · digest u64      (AppliedCursor)
//               The digest is missing if a replica did not keep it.
//   leaderless: newest time varint · digest u64              (StoreSummary)
#ifndef WR_ENGINE_REPLICA_STATE_STORED_VALUE_H_
#define WR_ENGINE_REPLICA_STATE_STORED_VALUE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/hash.h"
#include "engine/base/random.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/replication/replicator.h"
#include "engine/wire/messages.h"

namespace wringer::replica {

struct StoredValue {
  bool tombstone = false;
  OpId tag;
  LogPosition position;
  Slice value;  // a view into what was decoded
  bool is_record = false;
  std::int64_t expires = 0;  // txn::Version::expires_at_ms
};

void EncodeStored(const StoredValue& stored, std::string* out);
bool DecodeStored(Slice bytes, StoredValue* stored);
// True if the encoded value is a tombstone.
bool IsTombstone(Slice bytes);

// Maps stored values to the values that a command sees. Every command of a
// client must read through a `ReadContext`, because an expired value stays
// stored for a while.
class ReadContext {
 public:
  // Shows values as they are stored.
  ReadContext() = default;
  // `now` is in ms since 1970. `purged`: see wire::AbsentTag.
  ReadContext(std::int64_t now, LogIndex purged)
      : now_(now), purge_mark_(purged) {}

  // Decodes `bytes`, where nullopt means that nothing is stored for the key.
  // A missing key and an expired value become tombstones. Returns false if the
  // bytes are corrupt.
  bool Decode(std::optional<Slice> bytes, StoredValue* seen) {
    if (!bytes.has_value()) {
      *seen = StoredValue();
      seen->tombstone = true;
      seen->tag = wire::AbsentTag(purge_mark_);
      return true;
    }
    if (!DecodeStored(*bytes, seen)) return false;
    if (seen->expires != 0 && seen->expires <= now_) ConvertToTombstone(seen);
    return true;
  }

  std::int64_t now() const { return now_; }
  // True if Decode has hidden an expired value.
  bool saw_expired() const { return saw_expired_; }

 private:
  // Makes `expired` the tombstone that its deletion will store, so that no
  // client can tell whether the deletion has happened yet.
  void ConvertToTombstone(StoredValue* expired);

  std::int64_t now_ = 0;
  LogIndex purge_mark_;
  bool saw_expired_ = false;
};

void EncodeVersioned(const replication::VersionedValue& v, std::string* out);
bool DecodeVersioned(Slice bytes, replication::VersionedValue* v);

// A digest of a set of (key, stored bytes) pairs. It does not depend on their
// order, so it can be updated with each change.
class StateDigest {
 public:
  void Add(Slice key, Slice stored) { sum_ += HashItem(key, stored); }
  void Remove(Slice key, Slice stored) { sum_ -= HashItem(key, stored); }
  // Removes `former` and adds `stored`.
  void Replace(Slice key, Slice former, Slice stored) {
    const std::uint64_t hash = Hash64(key);
    sum_ += HashItem(hash, stored) - HashItem(hash, former);
  }
  // Adds the changes that another digest has collected.
  void Merge(const StateDigest& changes) { sum_ += changes.sum_; }
  void Clear() { sum_ = 0; }
  void Set(std::uint64_t value) { sum_ = value; }
  std::uint64_t value() const { return sum_; }
  bool operator==(const StateDigest&) const = default;

 private:
  static std::uint64_t HashItem(Slice key, Slice stored) {
    return HashItem(Hash64(key), stored);
  }
  static std::uint64_t HashItem(std::uint64_t key_hash, Slice stored) {
    return Mix64(Hash64(stored, key_hash));
  }
  std::uint64_t sum_ = 0;
};

// Entries up to `applied` were executed; the user data then has this digest.
struct AppliedCursor {
  LogPosition applied;
  std::optional<StateDigest> digest = StateDigest();  // unset: it was not kept
};
void EncodeCursor(const AppliedCursor& cursor, std::string* out);
bool DecodeCursor(Slice bytes, AppliedCursor* cursor);

struct StoreSummary {
  // The greatest time of any version that was ever stored, hints included.
  std::uint64_t max_version_time = 0;
  StateDigest digest;  // of the user data
};
void EncodeSummary(const StoreSummary& summary, std::string* out);
bool DecodeSummary(Slice bytes, StoreSummary* summary);

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_STORED_VALUE_H_
