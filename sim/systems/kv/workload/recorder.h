// Writes the clients' history: every call and return, in the order in which
// the world ran them.
//
// `seq` orders them for the checkers: it is the number of the world's event
// times 1024 plus a counter within the event, strictly increasing over all
// calls and returns.
#ifndef WR_SIM_SYSTEMS_KV_WORKLOAD_RECORDER_H_
#define WR_SIM_SYSTEMS_KV_WORKLOAD_RECORDER_H_

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/client/operation.h"
#include "engine/client/update_runner.h"
#include "engine/query/run.h"
#include "reports/history/history.h"
#include "sim/harness/workload_counts.h"
#include "sim/systems/kv/workload/expiry_read.h"
#include "sim/systems/kv/workload/key_positions.h"
#include "sim/systems/kv/workload/op_source.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

// True if `tag` is a result of wire::AbsentTag. The ids of operations are below
// 2^62, so no other tag has both of the highest bits.
inline bool IsAbsentTag(OpId tag) {
  return tag == OpId{} || tag.value() >> 62 == 3;
}

// The state that a reply comes from. RespClient clears `position` if it cannot
// order the operations of the key, but leaves the token.
inline LogPosition PositionOf(const wire::ClientReply& reply) {
  if (reply.position.index != LogIndex{}) return reply.position;
  return {Term(reply.token.version), reply.token.index};
}

// Is notified of replies to clients, within the event of the client that got
// the reply.
class WorkloadListener {
 public:
  virtual ~WorkloadListener() = default;
  virtual void OnWriteAcked(NodeId by) = 0;
  // Called only for successful operations.
  virtual void OnSucceeded(const client::Completion& /*completion*/) {}
  virtual void OnScanned(OpId /*query*/, const query::QueryResult& /*answer*/) {
  }
};

class Recorder {
 public:
  // `world` and `history` must outlive the recorder; `listener` may be null.
  // `tombstone_lifetime`: how long replicas keep a tombstone; 0: for ever.
  Recorder(const World* world, reports::History* history,
           WorkloadListener* listener, Nanos tombstone_lifetime = 0)
      : world_(world),
        history_(history),
        listener_(listener),
        tombstone_lifetime_(tombstone_lifetime) {}

  // See PurgeLedger::LastPurged. If it is set, the history has this tag in
  // place of each wire::AbsentTag.
  using PurgedVersionLookup =
      std::function<OpId(GroupId, LogPosition, Slice key)>;
  void set_purged_version(PurgedVersionLookup purged) {
    purged_version_ = std::move(purged);
  }

  // A new moment, later than all calls and returns so far.
  reports::Moment Now();

  void RecordCall(std::uint32_t client, const PlannedOp& op,
                  const client::Operation& operation);
  void RecordReturn(const client::Completion& completion);
  // Like RecordCall and RecordReturn, for a scan. REQUIRES: PlannedOp::kind is
  // kQuery.
  void RecordScanCall(std::uint32_t client, const PlannedOp& op,
                      const query::Query& query, wire::ReadLevel level);
  void RecordScanReturn(const PlannedOp& op,
                        const absl::StatusOr<query::QueryResult>& answer,
                        wire::ReadLevel given);

  // Like RecordCall and RecordReturn, for a transaction. REQUIRES: `op.kind` is
  // kTxn.
  void RecordTxnCall(std::uint32_t client, const PlannedOp& op);
  void RecordTxnReturn(const PlannedOp& op, txn::Isolation isolation,
                       const client::UpdateResult& result);
  // Call it for each request of a transaction, before its client handles it.
  void RecordTxnStep(const client::Completion& completion,
                     shard::Placement placement);
  // Call it for a transaction that has read its keys with a query.
  void RecordTxnQuery(const PlannedOp& op, const query::QueryResult& answer) {
    if (listener_ != nullptr) listener_->OnScanned(op.id, answer);
  }

  void AddExpiryRead(ExpiryRead read) {
    expiry_reads_.push_back(std::move(read));
  }
  const std::vector<ExpiryRead>& expiry_reads() const { return expiry_reads_; }

  // The number of the event in which an operation was called or returned.
  static std::uint64_t EventOf(std::uint64_t seq) {
    return seq / kSeqsPerEvent;
  }

  const WorkloadCounts& counts() const { return counts_; }
  std::uint64_t open_call_count() const {
    return open_calls_.size() + open_scans_.size() + open_txns_.size();
  }

 private:
  static constexpr std::uint64_t kSeqsPerEvent = 1024;

  // Returns `tag`, or the purged tombstone for which it stands.
  OpId VersionAt(OpId txn, KeyPositions::Access use, Slice key, OpId tag) const;
  void ResolvePurgedVersion(const client::Completion& completion,
                            reports::Operation* op);
  static void FillReply(const client::Completion& completion,
                        reports::Operation* op);
  // True if the read may have found nothing because a tombstone was removed.
  bool MayHaveMissedTombstone(const reports::Operation& op) const;
  void FillScanResult(const query::QueryResult& answer, reports::Scan* scan);
  void ListKeys(const query::GroupResult& group, const shard::KeyRange& wanted,
                reports::ScanPart* part);

  const World* world_;
  reports::History* history_;
  WorkloadListener* listener_;
  const Nanos tombstone_lifetime_;
  // When each key was first deleted, if tombstones are removed. Never iterated.
  absl::flat_hash_map<reports::KeyId, Nanos> first_delete_times_;
  WorkloadCounts counts_;
  std::uint64_t last_seq_ = 0;
  struct OpenCall {
    reports::OpIndex index = 0;
    std::uint64_t value_bytes = 0;  // size of the value that it writes
  };
  // By op id. Never iterated, because the order of a hash table is undefined.
  absl::flat_hash_map<std::uint64_t, OpenCall> open_calls_;
  // Indexes into the history, by op id; also never iterated.
  absl::flat_hash_map<std::uint64_t, std::size_t> open_scans_;
  absl::flat_hash_map<std::uint64_t, std::size_t> open_txns_;
  PurgedVersionLookup purged_version_;
  KeyPositions txn_positions_;  // only with `purged_version_`
  // The version for which the last AbsentTag of each key stood. Never iterated.
  absl::flat_hash_map<reports::KeyId, reports::Tag> last_absent_versions_;
  std::vector<ExpiryRead> expiry_reads_;
  // Maps each key to its routing key: its hash slot, followed by the key. Used
  // only for scans when keys are assigned to shards by their hash.
  StringMap<std::string> routing_keys_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_WORKLOAD_RECORDER_H_
