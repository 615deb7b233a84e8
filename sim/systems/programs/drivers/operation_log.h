// Turns the operations that programs log into a history for the checkers:
//
//   WRINGER {"type": "invoke", "process": 1, "op": "enqueue", "value": 7}
//   WRINGER {"type": "ok", "process": 1}
//
// A process has one operation in flight. Its times are those of the two lines.
// docs/how-to/containers.md describes the format.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_DRIVERS_OPERATION_LOG_H_
#define WR_SIM_SYSTEMS_PROGRAMS_DRIVERS_OPERATION_LOG_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "reports/history/json_reader.h"
#include "sim/harness/workloads/call_recorder.h"

namespace wringer::sim {

// Returns the JSON object of a line that logs an operation, or nothing.
std::optional<Slice> FindLoggedOperation(Slice line);

class OperationLog {
 public:
  // `calls` must outlive this object, and have no other clients.
  explicit OperationLog(CallRecorder* calls) : call_recorder_(*calls) {}

  // Records an invocation or a completion. Equal values of "process" are the
  // same client only if they have the same `source`. Fails if `text` breaks the
  // format.
  absl::Status Add(std::uint64_t source, Slice text, reports::Phase phase);

  // True if registers were written, but none was read afterwards.
  bool HasUnreadWrites() const {
    return has_register_write_ && !read_after_write_;
  }

 private:
  struct PendingCall {
    std::string op;
    std::string key;
    std::size_t index = 0;  // of an operation or of an exchange
  };
  struct Client {
    NodeId id{};
    std::optional<PendingCall> pending{};
  };

  absl::Status Invoke(Client* client, const reports::Json& line,
                      reports::Phase phase);
  absl::StatusOr<std::size_t> InvokeOnRegister(NodeId client, Slice op,
                                               const std::string& key,
                                               const reports::Json& line);
  absl::StatusOr<std::size_t> InvokeExchange(NodeId client, Slice op,
                                             const std::string& key,
                                             const reports::Json& line,
                                             reports::Phase phase);
  absl::Status Succeed(const PendingCall& call, const reports::Json& line);
  void Fail(const PendingCall& call, const absl::Status& error);
  // The name that CallRecorder has for a value of a register.
  std::string RecordedValue(const std::string& key,
                            const reports::Json& value) const;

  CallRecorder& call_recorder_;
  std::map<std::pair<std::uint64_t, std::string>, Client> clients_;
  std::map<std::pair<std::string, std::string>, std::string> recorded_values_;
  std::set<std::pair<reports::DataType, std::int64_t>> elements_;
  // Of the only set, and so on.
  std::map<reports::DataType, std::string> key_by_data_type_;
  bool has_register_write_ = false;
  bool read_after_write_ = false;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_DRIVERS_OPERATION_LOG_H_
