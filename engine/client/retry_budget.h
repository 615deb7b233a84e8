// Limits what a client sends to a node that is overloaded or does not respond.
// Without a limit, retries multiply the load of a node that is already
// overloaded, and can keep it overloaded after the cause is gone (Bronson et
// al., "Metastable Failures in Distributed Systems", 2021).
//
// Attempts at a healthy node are free, so the search for a new leader is not
// slowed down. Each attempt at an overloaded or silent node costs a token. This
// holds for first attempts too, because a refusal costs the node CPU time as
// well. Each success earns a little more than one token, so the client sends a
// little more than the node serves (Beyer et al., "Site Reliability
// Engineering", chapter 21). A few tokens come with time, to find out whether
// the node is back.
#ifndef WR_ENGINE_CLIENT_RETRY_BUDGET_H_
#define WR_ENGINE_CLIENT_RETRY_BUDGET_H_

#include <compare>
#include <cstdint>
#include <map>

#include "engine/base/types.h"
#include "engine/wire/messages.h"

namespace wringer::client {

// In all calls, `now` is the client's monotonic clock.
class RetryBudget {
 public:
  enum class NodeCondition : std::uint8_t {
    kNone,
    kSilent,      // an attempt has timed out, and no reply has come since
    kOverloaded,  // the node has recently refused a request as overloaded
  };

  // Reads and writes have separate budgets: a disk that is too slow for the
  // writes need not delay the reads.
  struct BucketKey {
    NodeId node;
    bool for_reads = false;
    auto operator<=>(const BucketKey&) const = default;
  };

  NodeCondition ConditionOf(BucketKey service, Nanos now) const;
  // Takes a token for one attempt. Returns false if the attempt must not be
  // sent.
  bool TrySpend(BucketKey service, Nanos now);
  void OnTimeout(BucketKey service, Nanos now);
  // Call for every reply, and then OnOutcome if its request is still known.
  void OnMessageFrom(NodeId node);
  void OnOutcome(BucketKey service, wire::Outcome outcome, Nanos now);

 private:
  struct TokenBucket {
    Nanos balance = 0;  // measured as the time to refill that many tokens
    Nanos refilled_at = 0;
    bool silent = false;
    Nanos overloaded_until = 0;
  };

  TokenBucket& BucketOf(BucketKey service, Nanos now);

  // Only those that ever had a problem.
  std::map<BucketKey, TokenBucket> buckets_;
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_RETRY_BUDGET_H_
