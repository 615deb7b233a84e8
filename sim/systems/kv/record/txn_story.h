// The story of transactions over several groups: how each group voted, which
// keys it locked, and what it decided. It explains groups that decide
// differently, reads of half a transaction, and clients that wait for locks.
// The pin of a query (engine/txn/pin.h) is such a transaction, too.
#ifndef WR_SIM_SYSTEMS_KV_RECORD_TXN_STORY_H_
#define WR_SIM_SYSTEMS_KV_RECORD_TXN_STORY_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/replica/contract/introspection.h"
#include "engine/txn/step.h"
#include "sim/harness/record/story_recorder.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class TxnStory {
 public:
  // `question` must outlive this object.
  explicit TxnStory(const StoryQuery* question) : question_(*question) {}

  // Call it when the first replica of `group` applies an entry, and then OnStep
  // if the entry has a step of the operation `op`.
  void OnEntry(Nanos now, GroupId group, LogIndex index);
  void OnStep(Nanos now, GroupId group, const replica::EntryApplied& applied,
              OpId op, const txn::Step& step, const txn::StepResult& result);
  void OnServed(const KeysServed& served);
  void AddTo(const reports::History& history, NodeNarrative* account) const;

 private:
  // One step of two-phase commit in one group.
  struct Event {
    Nanos at = 0;
    NodeId node;
    GroupId group;
    txn::Step::Kind kind = txn::Step::Kind::kPrepare;
    bool favors_commit = false;  // the vote, or the decision to commit
    LogIndex entry{};
    std::set<std::string> keys{};
  };
  // A transaction that restarts has several attempts, each with its own number.
  struct Attempt {
    reports::Tag tag = 0;  // of its writes, or of the query; else 0
    bool is_pin = false;
    // One of its steps is the entry of the question.
    bool has_queried_entry = false;
    std::vector<Event> events;
    std::map<GroupId, Nanos> locked_since;  // the groups that hold locks now
    Nanos longest_lock = 0;                 // of those that have ended

    // True if a leader has asked for the votes, in place of the client.
    bool taken_over() const;
  };

  Nanos LockTime(const Attempt& attempt) const;
  std::vector<OpId> AttemptsToReport() const;
  static std::string ExplainAttempt(const Attempt& attempt,
                                    const std::string& name);
  static void AddVotes(const Attempt& attempt, const std::string& name,
                       NodeNarrative* account);
  void AddPin(const Attempt& pin, const std::string& name,
              NodeNarrative* account) const;

  const StoryQuery& question_;
  std::map<OpId, Attempt> attempts_;
  std::map<GroupId, std::vector<Nanos>> applied_at_;  // by index
  // The states that the queries of the question have read.
  std::map<std::pair<reports::Tag, GroupId>, LogIndex> query_read_indexes_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RECORD_TXN_STORY_H_
