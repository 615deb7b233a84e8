// A cluster at rest whose keys can be read in two ways: by one query, which the
// groups carry out, or by a client that gets every key. Counts the messages of
// each way.
#ifndef WR_TESTS_BENCH_QUERY_COST_H_
#define WR_TESTS_BENCH_QUERY_COST_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/check.h"
#include "engine/query/parser.h"
#include "reports/history/history.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/world/core/trace.h"
#include "sim/world/core/world.h"

namespace wringer::bench {

// An eighth of the records match.
inline constexpr Slice kFilteredScan =
    "scan * where color = 'red' and n < 50 fields n";

// Three groups on six nodes, each with a third of the records.
inline sim::Scenario ThreeGroups(std::uint64_t keys) {
  sim::Scenario scenario;
  scenario.cluster.nodes = 6;
  sim::Kv(scenario.cluster).groups = 3;
  scenario.cluster.config_service = sim::ConfigServiceKind::kNone;
  sim::Kv(scenario).replication.model = sim::ReplicationModel::kRaft;
  scenario.workload.clients = 1;
  scenario.workload.keys.count = keys;
  scenario.workload.records = true;
  return scenario;
}

class QueriedCluster {
 public:
  explicit QueriedCluster(std::uint64_t keys)
      : scenario_(ThreeGroups(keys)), world_({.seed = 1}), trace_(&world_) {
    auto cluster =
        sim::Cluster::Create(scenario_, {}, &world_, &trace_, &history_);
    WR_CHECK(cluster.ok());
    cluster_ = std::move(*cluster);
    cluster_->BootAll();
    Await([this] { return cluster_->Ready(); });
    std::vector<sim::PlannedOp> puts;
    for (std::uint64_t key = 0; key < keys; ++key) {
      puts.push_back(cluster_->op_source().MakePut(key, NextOp()));
    }
    Call(std::move(puts));
  }

  // Both return how many messages were sent meanwhile, by whomever. Each uses a
  // new client, which first opens its sessions.
  std::uint64_t Query(Slice text) {
    const std::uint64_t before = messages();
    sim::SimClient& client = cluster_->NewScriptClient();
    client.StartScript({}, 1, nullptr);
    answer_.reset();
    client.SendRequest(
        *query::Parse(text), NextOp(),
        [this](absl::StatusOr<query::QueryResult> answer, wire::ReadLevel) {
          answer_ = std::move(answer);
        });
    Await([this] { return answer_.has_value(); });
    WR_CHECK(answer_->ok());
    return messages() - before;
  }
  std::uint64_t GetEveryKey() {
    const std::uint64_t before = messages();
    std::vector<sim::PlannedOp> gets;
    for (std::uint64_t key = 0; key < scenario_.workload.keys.count; ++key) {
      gets.push_back(cluster_->op_source().MakeGet(key, NextOp()));
    }
    Call(std::move(gets));
    return messages() - before;
  }

  // To the last query.
  const query::QueryResult& answer() const { return **answer_; }

 private:
  template <typename Done>
  void Await(Done done) {
    while (!done()) world_.RunUntil(world_.now() + 100 * kMicrosecond);
  }
  // Sixteen at a time.
  void Call(std::vector<sim::PlannedOp> ops) {
    const std::uint64_t wanted = ok() + ops.size();
    bool returned = false;
    cluster_->NewScriptClient().StartScript(std::move(ops), 16,
                                            [&returned] { returned = true; });
    Await([&returned] { return returned; });
    WR_CHECK(ok() == wanted);
  }
  std::uint64_t ok() const { return cluster_->recorder().counts().ok; }
  std::uint64_t messages() const {
    return cluster_->network().stats().messages;
  }
  OpId NextOp() { return OpId{(std::uint64_t{1} << 40) + ++last_op_}; }

  const sim::Scenario scenario_;
  reports::History history_;
  sim::World world_;
  sim::TraceHub trace_;
  std::unique_ptr<sim::Cluster> cluster_;
  std::uint64_t last_op_ = 0;
  std::optional<absl::StatusOr<query::QueryResult>> answer_;
};

}  // namespace wringer::bench

#endif  // WR_TESTS_BENCH_QUERY_COST_H_
