// Remembers where in which log an operation over several groups has read and
// written each key. Its result does not say that, but the recorder needs it to
// name a purged tombstone.
#ifndef WR_SIM_SYSTEMS_KV_WORKLOAD_KEY_POSITIONS_H_
#define WR_SIM_SYSTEMS_KV_WORKLOAD_KEY_POSITIONS_H_

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

#include "engine/client/operation.h"
#include "engine/shard/placement.h"

namespace wringer::sim {

class KeyPositions {
 public:
  // Any part of a batch counts as a write.
  enum class Access : std::uint8_t { kRead, kWrite };
  struct RequestPosition {
    GroupId group{};  // 0: unknown, because the last request has failed
    LogPosition position{};
    ShardEpoch routing_epoch{};
    std::uint64_t cookie = 0;  // orders the requests of one operation
  };

  // Call it for each request that the operation has sent to a group.
  void RecordCompletion(const client::Completion& completion,
                        shard::Placement placement);
  // The place of the last request for the user key `key`. `op` is the id of the
  // read, or txn::Op::op of the write.
  RequestPosition Find(OpId op, Access use, Slice key) const;

 private:
  std::map<std::tuple<OpId, Access, std::string>, RequestPosition> positions_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_WORKLOAD_KEY_POSITIONS_H_
