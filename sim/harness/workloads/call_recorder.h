// Records the operations of clients on registers in a history, for a system
// that stores values and knows no version tags. Each write stores a value that
// names it, so a read shows which write it saw.
#ifndef WR_SIM_HARNESS_WORKLOADS_CALL_RECORDER_H_
#define WR_SIM_HARNESS_WORKLOADS_CALL_RECORDER_H_

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "reports/history/history.h"
#include "sim/harness/run.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

class CallRecorder {
 public:
  CallRecorder(const World* world, reports::History* history,
               std::uint64_t max_value_size)
      : world_(world), history_(history), max_value_size_(max_value_size) {}

  // Records a call of the client. `expected` is for a compare-and-set. Here and
  // below, an empty value means that the key has none.
  reports::OpIndex Begin(NodeId client, reports::OpKind kind, Slice key,
                         Slice expected = {});
  // The value that this put or compare-and-set must write: "v17". With a
  // max_value_size, most values are padded with letters: "v17-qzhe".
  std::string ValueOf(reports::OpIndex op) const;

  // Exactly one of these ends an operation. `server` may be kNoNode.
  void EndWrite(reports::OpIndex op, NodeId server);
  // For a get, or for a compare-and-set that found another value. A missing
  // value counts as the result of the key's latest delete. REQUIRES: a key that
  // is deleted never has two operations in flight.
  void EndRead(reports::OpIndex op, NodeId server, Slice value);
  // The operation certainly has no effect.
  void EndAsFailed(reports::OpIndex op, NodeId server, Slice error);
  // The client gave up. The operation may still take effect.
  void EndAsAbandoned(reports::OpIndex op, Slice error = {});

  // Call it after Begin if the get may return an old value.
  void NoteLocalRead(reports::OpIndex op);

  // ---- transactions ----
  // Returns the index in History::transactions(). The caller adds the accesses.
  std::size_t BeginTxn(NodeId client);
  reports::Transaction& txn(std::size_t index) {
    return history_->transaction(index);
  }
  // The access of the transaction to `key`; a new one if it had none.
  reports::TxnAccess& AccessOf(std::size_t index, Slice key);
  // A transaction that fails without an `error` has met a conflict.
  void EndTxn(std::size_t index, NodeId server, reports::Outcome outcome,
              Slice error = {});
  // ---- exchanges ----
  // Fills in the id, client and call time. Returns the index in
  // History::exchanges().
  std::size_t BeginExchange(NodeId client, reports::Exchange exchange);
  // `response` is a JSON object, or an error as in outcome.h.
  void EndExchange(std::size_t index, NodeId server,
                   const absl::StatusOr<std::string>& response);

  // The id of the write that stored `value`.
  static reports::Tag TagOf(Slice value);

  // `callback` gets the server that acknowledged a write; kNoNode if unknown.
  void set_on_write_acked(std::function<void(NodeId server)> callback) {
    on_write_acked_ = std::move(callback);
  }
  // For a workload that records its calls elsewhere.
  void NoteWriteAcked(NodeId server) { on_write_acked_(server); }
  WorkloadCounts Counts() const;
  const reports::History& history() const { return *history_; }

 private:
  void End(reports::OpIndex op, NodeId server, reports::Outcome outcome);
  std::string ValueWithTag(reports::Tag tag) const;
  reports::Tag NextId() const { return history_->call_count() + 1; }
  // A call that follows a return in the same event must be ordered after it.
  reports::Moment Now() { return {++last_seq_, world_->scenario_now()}; }

  const World* const world_;
  reports::History* const history_;
  const std::uint64_t max_value_size_;
  std::function<void(NodeId)> on_write_acked_;
  // Those that have not failed, in the order of their calls. A delete that has
  // not returned may have taken effect, too.
  std::map<reports::KeyId, std::vector<reports::Tag>> delete_tags_by_key_;
  std::uint64_t last_seq_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WORKLOADS_CALL_RECORDER_H_
