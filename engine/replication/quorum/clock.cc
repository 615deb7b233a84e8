// The hybrid logical clock for last-writer-wins versions. It never returns less
// than a time that this node has seen or issued; otherwise it stays as close to
// the wall clock as possible.
#include <algorithm>
#include <utility>

#include "engine/base/coding.h"
#include "engine/base/marks.h"
#include "engine/replication/quorum/quorum_replicator.h"

namespace wringer::replication::quorum {

namespace {
// The node stores an upper bound of the clock on disk, so that the clock does
// not go back after a restart. The bound is set this far ahead of the clock. A
// write stores a new bound if the clock is within half a step of the old one.
constexpr std::uint64_t kBoundStep = 1 * kSecond;
}  // namespace

std::uint64_t QuorumReplicator::NextTimestamp(Ready& ready) {
  const auto wall = static_cast<std::uint64_t>(std::max<Nanos>(now_.wall, 1));
  if (WR_MUTANT(kQuorumRawWallClock)) {
    return status_.last_issued_time = wall;
  }
  const std::uint64_t next = std::max(last_timestamp_ + 1, wall);
  if (next + kBoundStep / 2 > clock_bound_) {
    clock_bound_ = next + kBoundStep;
    ExtendBound(ready);
  }
  if (next > durable_clock_bound_) return 0;
  last_timestamp_ = next;
  return status_.last_issued_time = next;
}

void QuorumReplicator::AdvanceClockTo(const Version& version) {
  if (!abd()) last_timestamp_ = std::max(last_timestamp_, version.time);
}

void QuorumReplicator::ExtendBound(Ready& ready) {
  const auto wall = static_cast<std::uint64_t>(std::max<Nanos>(now_.wall, 0));
  clock_bound_ =
      std::max(clock_bound_, std::max(last_timestamp_, wall) + kBoundStep);
  std::string bytes;
  Writer w(&bytes);
  w.U64(clock_bound_);
  w.U64(rebuilding() ? rebuild_->rebuild_id : 0);
  w.Flush();
  ++meta_version_;
  pending_clock_bounds_[meta_version_] = clock_bound_;
  ready.meta = Meta{meta_version_, std::move(bytes)};
}

void QuorumReplicator::WakeClockWaiters(Ready& ready) {
  std::deque<std::uint64_t> waiters;
  waiters.swap(clock_waiters_);
  for (std::uint64_t id : waiters) {
    const auto it = operations_.find(id);
    if (it == operations_.end()) continue;
    Operation& op = it->second;
    const std::uint64_t time = NextTimestamp(ready);
    if (time == 0) {
      clock_waiters_.push_back(id);
      continue;
    }
    op.value.version = {time, options_.self, op.command.op};
    if (keeps_dots() && !BuildDottedValue(op)) {
      op.value = {};  // nothing was written
      op.required_responses = 0;
      Respond(id, ready);
      continue;
    }
    StartWritePhase(id, RequiredAcks(op.write_level), ready);
  }
}

}  // namespace wringer::replication::quorum
