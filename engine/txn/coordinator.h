// Coordinates one transaction over several groups: decides what to send next,
// and processes the responses. Does no I/O; engine/client/txn_client.h sends
// the steps.
//
//   Coordinator transaction(txn, parts);
//   for (auto& request : transaction.TakeRequests()) Send(request);
//   ... transaction.OnResponse(group, outcome, result);  // then take again
//
// Each group has a "part": the batch with its share of the transaction. All
// groups are asked at once. As soon as all have voted yes, the transaction is
// committed, and the client can be answered; the groups get the decision
// afterwards. If a group votes no, or has certainly not received its part, the
// transaction is aborted.
//
// No state of this class needs to survive a crash. If the coordinator dies, the
// leaders of the groups notice that keys stay locked, and one of the leaders
// commits or aborts the transaction (see `ForRecovery`). So a coordinator that
// is missing a vote must not guess: it reports the outcome as unknown. If the
// group still responds, the client then ends the transaction in the same way.
#ifndef WR_ENGINE_TXN_COORDINATOR_H_
#define WR_ENGINE_TXN_COORDINATOR_H_

#include <cstdint>
#include <map>
#include <vector>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/txn/step.h"

namespace wringer::txn {

class Coordinator {
 public:
  using Parts = std::map<GroupId, Batch>;
  enum class Outcome : std::uint8_t { kOpen, kCommitted, kAborted, kUnknown };
  // Why the transaction was aborted.
  enum class AbortReason : std::uint8_t {
    kNone,
    kRefused,  // a group has not executed its part, and never will
    kVotedNo,  // an expectation failed, or another coordinator aborted it
    kLocked,
  };
  // The outcome of a `StepRequest`. kRefused: the group did not execute the
  // step. kUnknown: the group may have executed it.
  enum class OpOutcome : std::uint8_t { kAnswered, kRefused, kUnknown };
  // A step to send to one group.
  struct StepRequest {
    GroupId group;
    Step step;
  };

  Coordinator(OpId txn, Parts parts);
  // Finishes a transaction that another coordinator has begun. If `committed`
  // is true, the outcome is already known and is only sent to the groups.
  static Coordinator ForRecovery(OpId txn, const std::vector<GroupId>& groups,
                                 bool committed);

  OpId txn() const { return txn_; }
  Outcome outcome() const { return outcome_; }
  AbortReason abort_reason() const { return abort_reason_; }
  std::vector<GroupId> groups() const;
  // The results from the groups that have executed their part, and from the
  // group whose expectation failed.
  const std::map<GroupId, BatchResult>& results() const { return results_; }
  // True if nothing is left to send: every group that needs the outcome has
  // received it, or the outcome is kUnknown.
  bool done() const;

  // Returns the requests to send now. An unanswered kVote or kDecide step is
  // returned again; the caller should wait before it retries.
  std::vector<StepRequest> TakeRequests();
  void OnResponse(GroupId group, OpOutcome op_outcome, StepResult result);
  // Returns the groups that may now delete their record of the transaction.
  // Each group is returned only once.
  std::vector<GroupId> TakeGroupsToForget();

 private:
  enum class Mode : std::uint8_t { kPrepare, kVote, kAnnounce };
  enum class Stage : std::uint8_t {
    kNotSent,
    kSent,
    kVotedYes,
    kNo,          // voted no, or never received its part
    kNoResponse,  // no response; it may have received its part
    kSendingDecision,
    kDecisionAcked,
  };
  struct Group {
    Batch part{};
    Stage stage = Stage::kNotSent;
    bool missed_response = false;
    bool may_forget = false;
  };

  Coordinator(OpId txn, Mode mode) : txn_(txn), mode_(mode) {}
  StepRequest MakeRequest(GroupId id, Group* group) const;
  void OnVote(GroupId id, Group* group, OpOutcome op_outcome,
              StepResult result);
  void Decide();
  std::size_t Count(Stage stage) const;

  OpId txn_;
  Mode mode_;
  Outcome outcome_ = Outcome::kOpen;
  AbortReason abort_reason_ = AbortReason::kNone;
  std::map<GroupId, Group> groups_;
  std::map<GroupId, BatchResult> results_;
};

}  // namespace wringer::txn

#endif  // WR_ENGINE_TXN_COORDINATOR_H_
