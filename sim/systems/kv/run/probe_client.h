// One client that sends one request at a time, without other load, and retries
// until it is answered or the design's time is up. If it is served, the cluster
// is alive, whatever happens to the workload.
//
// Until the final reads are done, it writes only keys of its own, and its calls
// are no part of the history. So it cannot hide a lost write from the checkers.
#ifndef WR_SIM_SYSTEMS_KV_RUN_PROBE_CLIENT_H_
#define WR_SIM_SYSTEMS_KV_RUN_PROBE_CLIENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/harness/liveness_facts.h"
#include "sim/harness/run_loop.h"
#include "sim/harness/stream_calls.h"
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/run/recoverability.h"

namespace wringer::sim {

class ProbeClient {
 public:
  // `world` and `loop` must outlive this object, and it must outlive `cluster`.
  ProbeClient(const Scenario* scenario, World* world, RunLoop* loop)
      : scenario_(*scenario),
        world_(world),
        loop_(loop),
        recorder_(world, &history_, nullptr) {}

  // Sends a request of the stream to each shard of its group. Returns the first
  // one that got no response, without a waiver.
  std::optional<UnservedRequest> SendRequest(Cluster* cluster,
                                             const Stream& stream);

  struct ProbeContext {
    Cluster* cluster;
    const Recoverability* recoverability;
    CallsView calls;
    std::vector<std::uint64_t> unread_keys;  // the keys whose final read failed
    // Nodes may disagree about terms or owners, because a disk lost data
    // unnoticed.
    bool silent_loss;
  };
  // Sends the requests that were not shown to work since the core was healed.
  // Sets `probed` and adds to `unanswered`.
  void ProbeAll(const ProbeContext& situation, LivenessFacts* facts);
  // Overwrites every key of the workload, which spares half of them after the
  // load (op_source.h). Adds the first key that takes no write to `unanswered`.
  // REQUIRES: no check reads the data afterwards.
  void WriteEveryKey(const ProbeContext& situation, LivenessFacts* facts);

 private:
  // Like SendRequest, for one key of the workload at the level of the final
  // reads.
  std::optional<UnservedRequest> ReadAgain(Cluster* cluster,
                                           std::uint32_t group,
                                           std::uint64_t key);

  std::optional<UnservedRequest> RetryUntilServed(Cluster* cluster,
                                                  const Stream& stream,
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

#endif  // WR_SIM_SYSTEMS_KV_RUN_PROBE_CLIENT_H_
