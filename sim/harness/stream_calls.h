// Determines from a history whether clients were served. It does not depend on
// the system under test.
#ifndef WR_SIM_HARNESS_STREAM_CALLS_H_
#define WR_SIM_HARNESS_STREAM_CALLS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "reports/history/history.h"
#include "reports/stats/availability.h"
#include "sim/harness/liveness_facts.h"

namespace wringer::sim {

// The calls of one stream. A call counts as answered if it succeeded, or if it
// failed because of a conflict or a lock, which also shows that the group
// works.
class StreamCalls {
 public:
  // REQUIRES: no other function has been called yet.
  void Add(Nanos called, Nanos returned, bool answered);
  // Call it after the last Add.
  void Sort();
  // From now on, a few unanswered calls are no outage, however long they wait.
  void TolerateMessageLoss() { tolerates_loss_ = true; }
  // From now on, a single call that waits is no outage, because it may wait for
  // something that does not belong to this stream.
  void IgnoreSingleCalls() { min_waiting_calls_ = 2; }

  bool AllSucceeded() const {
    return response_times_.size() == call_times_.size();
  }
  // True if more than half of the calls made in `time` have been answered.
  bool MostCallsAnswered(const reports::Interval& time) const;
  // True if `time` has enough calls to tell, and more than a fifth of them
  // were not answered. A network that loses some messages causes fewer
  // failures.
  bool HasHighFailureRate(const reports::Interval& time) const;
  // The calls that were pending in `time`, and those answered in it.
  reports::Tally TallyPending(const reports::Interval& time) const;
  // The calls made in `time` that have returned, and how many were answered.
  reports::Tally TallyCompleted(const reports::Interval& time) const;
  // The streaks of consecutive unanswered calls among those.
  FailureStreaks FailureStreaksIn(const reports::Interval& time) const;
  // The length of the longest part of `time` without a response.
  Nanos LongestSilence(const reports::Interval& time) const;
  // When the `count`-th latest call that has returned was made; unset if there
  // are fewer.
  std::optional<Nanos> StartOfNthLatestCall(std::size_t count) const;
  // When the first answered call from `since` on was made.
  std::optional<Nanos> FirstSuccessSince(Nanos since) const;
  // When the last response before `time` came; 0 if none did.
  Nanos LastResponseBefore(Nanos time) const;
  // The parts of `span`, each at least `length` long, in which clients kept
  // asking and at most a tenth of their calls were answered. The latest first.
  std::vector<reports::Interval> Outages(const reports::Interval& span,
                                         Nanos length) const;

 private:
  bool IsOutage(const reports::Interval& time) const;

  bool tolerates_loss_ = false;
  std::uint64_t min_waiting_calls_ = 1;
  // Times, ascending.
  std::vector<Nanos> call_times_;
  std::vector<Nanos> completed_call_times_;
  std::vector<Nanos> successful_call_times_;
  std::vector<Nanos> return_times_;
  std::vector<Nanos> response_times_;
};

using CallsByStream = std::map<Stream, StreamCalls>;

// A view of the calls in a history, from a time on.
struct CallsView {
  const reports::History& history;
  reports::GroupOfKeyFn group_of;  // empty: there is one group
  std::uint32_t clients = 0;       // the workload's clients are 1 to `clients`
  // The network loses messages without a fault, and one lost message keeps a
  // write waiting until its deadline.
  bool network_loses_writes = false;
  // Calls with this error do not count, because the scenario asks for it.
  Slice expected_error{};

  // The workload's calls that had not returned before `since`. All writes of
  // one key count as RequestKind::kPut.
  CallsByStream ByStreamSince(Nanos since) const;
  // Like ByStreamSince, but with a stream for each kind of write.
  CallsByStream ByKindSince(Nanos since) const;
  // The error of the last failed call of this stream of ByStreamSince; may be
  // empty.
  std::string LastError(const Stream& stream) const;
  // The streams in which a call of any client, made from `since` on, succeeded.
  std::set<Stream> SucceededSince(Nanos since) const;
  // The kinds of request that the workload has made.
  std::set<RequestKind> RequestsMade() const;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_STREAM_CALLS_H_
