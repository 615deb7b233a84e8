// Reports where the logs of the replicas of the first data group differ at a
// given time.
#ifndef WR_SIM_SYSTEMS_KV_RECORD_LOG_DIFFERENCES_H_
#define WR_SIM_SYSTEMS_KV_RECORD_LOG_DIFFERENCES_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/systems/kv/oracle/cluster_observer.h"
#include "sim/systems/kv/oracle/log/term_runs.h"

namespace wringer::sim {

class LogDifferences final : public RunObserver, public ClusterObserver {
 public:
  // Compares the logs at scenario time `at`, or after event number `last` if
  // the run ends earlier.
  LogDifferences(Nanos at, std::uint64_t last)
      : compare_at_(at), last_event_number_(last) {}

  // Returns a sentence for each replica whose log differs from the longest log
  // of the newest term. A log that is a prefix of that log does not count as
  // different.
  const std::vector<std::string>& texts() const { return texts_; }

  void Attach(const World* world, const NodeAccess&) override {
    world_ = world;
  }
  void AttachReplicas(ReplicaInspector inspect) override {
    inspect_ = std::move(inspect);
  }
  void AfterEvent(const EventRecord& event) override;
  void OnAppended(const replica::EntriesAppended& appended) override;
  void OnSnapshotInstalled(
      const replica::SnapshotInstallFinished& installed) override;

 private:
  void Compare();

  const Nanos compare_at_;
  const std::uint64_t last_event_number_;
  const World* world_ = nullptr;
  ReplicaInspector inspect_;
  bool done_ = false;
  Nanos last_event_time_ = 0;  // time of the last event
  std::map<NodeId, TermRuns> logs_;
  std::vector<std::string> texts_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RECORD_LOG_DIFFERENCES_H_
