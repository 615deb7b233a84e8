// One client that sends one request at a time, without other load, and retries
// until it is answered or the design's time is up. If it is served, the cluster
// is alive, whatever happens to the workload.
//
// It writes only keys of its own, and its calls are no part of the history, so
// it cannot hide a lost write from the checkers.
#ifndef WR_SIM_KV_RUN_PATIENT_CLIENT_H_
#define WR_SIM_KV_RUN_PATIENT_CLIENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/harness/liveness_facts.h"
#include "sim/harness/run_loop.h"
#include "sim/kv/cluster/cluster.h"

namespace wringer::sim {

class PatientClient {
 public:
  // `world` and `loop` must outlive this object, and it must outlive `cluster`.
  PatientClient(const Scenario* scenario, World* world, RunLoop* loop)
      : scenario_(*scenario),
        world_(world),
        loop_(loop),
        recorder_(world, &history_, nullptr) {}

  // Sends a request of the stream to each shard of its group. Returns the first
  // one that got no answer, without a waiver.
  std::optional<Unanswered> Ask(Cluster* cluster, const Stream& stream);
  // Like Ask, for one key of the workload at the level of the final reads.
  std::optional<Unanswered> ReadAgain(Cluster* cluster, std::uint32_t group,
                                      std::uint64_t key);

 private:
  std::optional<Unanswered> Insist(Cluster* cluster, const Stream& stream,
                                   PlannedOp op, bool strong);
  std::string LastError() const;

  const Scenario& scenario_;
  World* const world_;
  RunLoop* const loop_;
  reports::History history_;
  Recorder recorder_;
  std::uint32_t attempts_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_KV_RUN_PATIENT_CLIENT_H_
