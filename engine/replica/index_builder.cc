#include "engine/replica/index_builder.h"

#include <algorithm>

#include "engine/base/format.h"
#include "engine/base/planted.h"

namespace wringer::replica {
namespace {

// If the build of an index makes no progress for this long, the leader takes it
// over from the client. A working client makes progress every few milliseconds.
constexpr Nanos kClientTimeout = 1 * kSecond;

}  // namespace

const query::Index* IndexBuilder::FindIncompleteIndex() const {
  const auto& indexes = applier_->indexes();
  if (indexes.empty() || stopped_ || applier_->format() == kFirstFormat ||
      replicator_->status().role != replication::Role::kLeader) {
    return nullptr;
  }
  const auto index = std::find_if(
      indexes.begin(), indexes.end(),
      [](const query::Index& one) { return one.completed_at == LogIndex{}; });
  return index == indexes.end() ? nullptr : &*index;
}

void IndexBuilder::RecordProgress(const query::Index& index) {
  last_index_name_ = index.spec.name;
  last_build_cursor_ = index.build_cursor;
}

void IndexBuilder::MaybeSchedule() {
  const query::Index* const index = FindIncompleteIndex();
  if (index == nullptr) return;
  if (timer_.value() == 0) {
    RecordProgress(*index);
    timer_ = env_->fibers->ArmTimer(kClientTimeout, this, /*cookie=*/0);
  } else if (took_over_ && HasProgressed(*index)) {
    RecordProgress(*index);
    propose_(last_index_name_);
  }
}

void IndexBuilder::OnTimer(std::uint64_t) {
  timer_ = {};
  const query::Index* const index = FindIncompleteIndex();
  took_over_ = index != nullptr && !HasProgressed(*index) &&
               !WR_PLANTED(kIndexNeverBuilt);
  if (took_over_) propose_(last_index_name_);
  MaybeSchedule();
}

}  // namespace wringer::replica
