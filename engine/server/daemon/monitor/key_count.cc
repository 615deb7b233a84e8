#include "engine/server/daemon/monitor/key_count.h"

#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"

namespace wringer::daemon {
namespace {

constexpr int kIntervalToDurationRatio = 100;
// Keys after which other fibers run.
constexpr std::uint64_t kKeysPerYield = 1024;

}  // namespace

KeyCounter::Count KeyCounter::Latest() {
  if (counting_ || loop_->Monotonic() < next_count_at_) return latest_;
  counting_ = true;
  loop_->Spawn("count keys", [this] {
    const Nanos began = loop_->Monotonic();
    Count count;
    bool complete = true;
    for (const auto& replica : node_->replicas()) {
      if (replica->group() != kClusterGroup)
        complete &= CountReplicaKeys(*replica, &count);
    }
    if (complete) latest_ = count;
    next_count_at_ =
        began + kIntervalToDurationRatio * (loop_->Monotonic() - began);
    counting_ = false;
  });
  return latest_;
}

bool KeyCounter::CountReplicaKeys(const replica::Replica& replica,
                                  Count* count) const {
  if (replica.status() == nullptr) return false;
  const std::int64_t now = loop_->Wall() / kMillisecond;
  std::string next(1, replica::kDataPrefix);
  // Each slice has its own view, which would otherwise keep old data for long.
  for (;; loop_->Sleep(0)) {
    const auto view = replica.engine()->NewReadView();
    const auto it = replica.engine()->NewIterator(view.get());
    it->Seek(next);
    for (std::uint64_t seen = 0; seen < kKeysPerYield; ++seen, it->Next()) {
      if (!it->Valid() || !replica::IsDataKey(it->key()))
        return it->status().ok();
      next.assign(it->key().data(), it->key().size()).push_back('\0');
      replica::StoredValue stored;
      if (!replica::DecodeStored(it->value(), &stored)) return false;
      if (stored.tombstone || (stored.expires != 0 && stored.expires < now))
        continue;
      ++count->keys;
      if (stored.expires == 0) continue;
      ++count->expiring;
      count->total_ttl_seconds += std::uint64_t(stored.expires - now) / 1000;
    }
  }
}

}  // namespace wringer::daemon
