// The story of transactions over several groups: how each group voted, which
// keys it locked, and what it decided. It explains groups that decide
// differently, reads of half a transaction, and clients that wait for locks.
#ifndef WR_SIM_KV_RECORD_TXN_STORY_H_
#define WR_SIM_KV_RECORD_TXN_STORY_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "engine/replica/contract/introspection.h"
#include "engine/txn/step.h"
#include "sim/run/record/story_recorder.h"

namespace wringer::sim {

class TxnStory {
 public:
  // `question` must outlive this object.
  explicit TxnStory(const StoryQuestion* question) : question_(*question) {}

  // Call it when the first replica of `group` applies an entry with a step.
  void OnStep(Nanos now, GroupId group, const replica::EntryApplied& applied,
              const txn::Step& step, const txn::StepResult& result);
  void AddTo(const reports::History& history, NodeAccount* account) const;

 private:
  // One step of two-phase commit in one group.
  struct Event {
    Nanos at = 0;
    NodeId node;
    GroupId group;
    txn::Step::Kind kind = txn::Step::Kind::kPrepare;
    bool yes = false;  // the vote, or the decision to commit
    std::set<std::string> keys{};
  };
  // A transaction that restarts has several attempts, each with its own number.
  struct Attempt {
    reports::Tag tag = 0;   // of its writes; 0 if it only reads
    bool at_entry = false;  // one of its steps is the entry of the question
    std::vector<Event> events;
    std::map<GroupId, Nanos> locked_since;  // the groups that hold locks now
    Nanos longest_lock = 0;                 // of those that have ended
  };

  Nanos LockTime(const Attempt& attempt) const;
  std::vector<OpId> Chosen() const;
  static std::string WhyOf(const Attempt& attempt, const std::string& name);

  const StoryQuestion& question_;
  std::map<OpId, Attempt> attempts_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_KV_RECORD_TXN_STORY_H_
