#include "engine/node/txn_resolver.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"

namespace wringer::node {
namespace {

using State = txn::TxnRecord::State;

constexpr Nanos kResolveInterval = 250 * kMillisecond;
// After this time, a prepared transaction is ended without its client, which
// normally decides within milliseconds. A slower client is not harmed: if all
// groups have voted yes, the transaction is committed anyway.
constexpr Nanos kClientTimeout = 1 * kSecond;
// The same while a shard move waits for the locks. Its range takes no new
// transactions meanwhile.
constexpr Nanos kTimeoutDuringMove = 250 * kMillisecond;
// How long the record of a committed transaction is kept. Normally the client
// tells the groups much earlier to forget it.
constexpr Nanos kCommittedRetention = 10 * kSecond;
// How long the record of an aborted transaction is kept. During this time a
// late part of the transaction may still arrive, and must be refused.
constexpr Nanos kAbortedRetention = 600 * kSecond;
// At most this many transactions over the same groups are ended at once. More
// would only add load to a group that is already overloaded.
constexpr std::size_t kMaxConcurrentResolves = 6;

bool BlocksMove(const replica::Replica& replica) {
  return absl::c_any_of(
      replica.owned_ranges()->intervals(), [](const auto& one) {
        return one.second.interval_state == shard::IntervalState::kClosing;
      });
}

Nanos TimeoutFor(State state, bool move_waits) {
  switch (state) {
    case State::kPrepared:
      return move_waits ? kTimeoutDuringMove : kClientTimeout;
    case State::kCommitted:
      return kCommittedRetention;
    case State::kAborted:
      break;
  }
  return kAbortedRetention;
}

}  // namespace

TxnResolver::TxnResolver(const TxnResolverOptions& options, env::Env* env,
                         const ReplicaSet* replicas)
    : options_(options), bus_(env->bus), env_(*env), replicas_(replicas) {
  env_.bus = &bus_;
}

bool TxnResolver::HasRecords() const {
  return std::any_of(replicas_->all().begin(), replicas_->all().end(),
                     [](const auto& replica) {
                       const auto* const records = replica->transactions();
                       return records != nullptr && !records->empty();
                     });
}

void TxnResolver::ArmPollTimer() {
  timer_ = env_.fibers->ArmTimer(kResolveInterval, this, 0);
}

void TxnResolver::OnTimer(std::uint64_t) {
  timer_ = env::TimerId{};
  const Nanos now = env_.clock->Monotonic();
  for (auto& [key, seen] : observed_) seen.seen_in_last_poll = false;
  for (const auto& replica : replicas_->all()) {
    if (replica->transactions() != nullptr) Poll(*replica, now);
  }
  std::erase_if(observed_,
                [](const auto& one) { return !one.second.seen_in_last_poll; });
  if (HasRecords()) ArmPollTimer();
}

// A follower notes the age of locks too, so that it need not begin to wait when
// it becomes the leader.
void TxnResolver::Poll(const replica::Replica& replica, Nanos now) {
  const bool leads = replica.is_leader();
  const bool move_waits = BlocksMove(replica);
  for (const auto& [txn, record] : *replica.transactions()) {
    if (!leads && record.state != State::kPrepared) continue;
    const auto [at, is_new] = observed_.try_emplace({replica.group(), txn});
    ObservedTxn& seen = at->second;
    seen.seen_in_last_poll = true;
    if (is_new || seen.state != record.state) {
      seen = {.since = now, .state = record.state};
    }
    if (leads && !seen.resolving &&
        now >= seen.since + TimeoutFor(seen.state, move_waits)) {
      Resolve(at->first, record, now);
    }
  }
}

void TxnResolver::Resolve(Key key, const txn::TxnRecord& record, Nanos now) {
  ObservedTxn& seen = observed_.at(key);
  if (seen.state == State::kPrepared && WR_PLANTED(kTxnKeepsLocks)) return;
  if (seen.state == State::kAborted) {
    seen.since = now;  // to repeat the request if it gets lost
    return EnsureTxnClient().Forget(key.first, key.second);
  }
  // `reads_all_keys` means a pin. It writes nothing, so each group may end it
  // alone. Otherwise one group that is down would block writes in all pinned
  // groups.
  const std::vector<GroupId> groups =
      record.reads_all_keys ? std::vector<GroupId>{key.first} : record.groups;
  std::size_t& ending = resolving_count_[groups];
  if (ending >= kMaxConcurrentResolves) return;
  ++ending;
  seen.resolving = true;
  EnsureTxnClient().ResolveOrphan(key.second, groups,
                                  /*committed=*/seen.state == State::kCommitted,
                                  [this, key, groups] {
                                    --resolving_count_[groups];
                                    // If the record stays, `Poll` begins to
                                    // wait again.
                                    observed_.erase(key);
                                    WR_MARK(kTxnResolved);
                                  });
}

client::TxnClient& TxnResolver::EnsureTxnClient() {
  if (txn_client_ == nullptr) {
    client::CompletionSink* const sink = this;
    client::GroupAccess* const groups = this;
    client_ =
        std::make_unique<client::ShardedClient>(options_.client, &env_, sink);
    if (!nodes_.empty()) client_->SetNodes(nodes_);
    client_->Start();
    txn_client_ = std::make_unique<client::TxnClient>(
        client::TxnOptions{
            .write_level = options_.client.client.session_open_level,
            .vote_level = options_.client.client.session_open_level,
            .txn_id_base = options_.first_op},
        &env_, groups);
  }
  return *txn_client_;
}

}  // namespace wringer::node
