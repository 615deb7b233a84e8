// Adds to a causal path, for every log entry in the question and every replica:
// when the replica received the entry and from which node, and when the entry
// became durable, was promised, was executed and was lost again.
#ifndef WR_SIM_SYSTEMS_KV_RECORD_ENTRY_PATH_H_
#define WR_SIM_SYSTEMS_KV_RECORD_ENTRY_PATH_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/harness/record/causal_path.h"
#include "sim/systems/kv/oracle/cluster_observer.h"
#include "sim/systems/kv/record/log_differences.h"

namespace wringer::sim {

class EntryPath final : public CausalPath, public ClusterObserver {
 public:
  explicit EntryPath(const CausalPathQuery& question)
      : CausalPath(question),
        log_differences_(question.compare_logs_at, question.last_event) {}

  std::vector<NodeId> ReplicasWithoutEntry(std::uint64_t index,
                                           Nanos by) const override;
  std::vector<std::string> DescribeLogDifferences() const override {
    return log_differences_.texts();
  }
  std::vector<RunObserver*> observers() override {
    return {this, &log_differences_};
  }

  void AttachReplicas(ReplicaInspector inspect) override {
    inspect_ = std::move(inspect);
  }
  Oracle* AttachGroup(const InitialGroup& group) override;
  void AfterEvent(const EventRecord& event) override;

 private:
  // Receives the reports of the group that the question is about.
  struct GroupObserver final : Oracle {
    explicit GroupObserver(EntryPath* to) : path(to) {}
    void OnPromise(const replica::PromiseSent& promise) override;
    void OnApplied(const replica::EntryApplied& applied) override;
    EntryPath* const path;
  };
  // The state of one entry on one replica.
  struct Copy {
    bool held = false;
    bool durable = false;
    bool promised = false;
    Nanos first_held = -1;  // -1: never
  };

  void InspectNode(const EventRecord& event);

  GroupObserver group_observer_{this};
  LogDifferences log_differences_;
  ReplicaInspector inspect_;
  // The first group of each node. `inspect_` shows only the replica of this
  // group.
  std::map<NodeId, GroupId> first_group_;
  std::map<std::pair<NodeId, std::uint64_t>, Copy> copies_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RECORD_ENTRY_PATH_H_
