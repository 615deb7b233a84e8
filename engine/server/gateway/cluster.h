// The interface through which the gateway uses the cluster.
#ifndef WR_ENGINE_SERVER_GATEWAY_CLUSTER_H_
#define WR_ENGINE_SERVER_GATEWAY_CLUSTER_H_

#include <cstddef>
#include <cstdint>
#include <utility>

#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/client/operation.h"
#include "engine/shard/table.h"

namespace wringer::gateway {

// Gets the result of one operation.
class OperationSink {
 public:
  virtual ~OperationSink() = default;
  // Must not yield. May move the contents out of `completion`.
  virtual void OnOperationDone(client::Completion& completion) = 0;
};

// The newest version of a key.
struct LocalValue {
  bool found = false;
  bool is_record = false;  // `value` is an encoded record (a Redis hash)
  Slice value{};
};

class Cluster {
 public:
  virtual ~Cluster() = default;
  // Reads a key immediately, with the guarantees of the read level `strong`.
  // Returns false if that is not possible; the caller must then submit a read.
  // `found->value` is valid until the next call.
  virtual bool TryReadLocally(Slice /*key*/, LocalValue* /*found*/) {
    return false;
  }
  // Assigns the operation an id and starts it. `sink` gets the result later,
  // never during this call, and must live until then. `lane_hint` is any
  // number; it selects the lane (lanes.h); callers pass the id of their
  // connection.
  virtual void Submit(std::uint64_t lane_hint, client::Operation operation,
                      OperationSink* sink) = 0;
  // Reserves `count` consecutive operation ids and returns the first. They are
  // used as version tags for the writes of a batch.
  virtual OpId ReserveOpIds(std::size_t count) = 0;
  // Returns which group owns which keys. Queries need it to ask each group for
  // its part. Valid until the next event.
  virtual const shard::Table& Table(std::uint64_t /*spread*/) {
    return single_group_table_;
  }
  // See client::GroupAccess::Groups.
  virtual std::vector<GroupId> Groups() { return {}; }
  // Like Submit, but for one group: see client::ShardedClient::SubmitTo.
  virtual void SubmitTo(std::uint64_t lane_hint, GroupId /*group*/,
                        client::Operation operation, OperationSink* sink) {
    Submit(lane_hint, std::move(operation), sink);
  }

 private:
  const shard::Table single_group_table_;
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_CLUSTER_H_
