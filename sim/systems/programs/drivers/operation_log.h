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
  // `calls` must outlive this object, and have no other clients. With
  // `has_model`, even the names of built-in operations are the application's.
  explicit OperationLog(CallRecorder* calls, bool has_model = false)
      : call_recorder_(*calls), has_model_(has_model) {}

  // Records an invocation or a completion. Equal values of "process" are the
  // same client only if they have the same `source`. Fails if `text` breaks the
  // format.
  absl::Status Add(std::uint64_t source, Slice text, reports::Phase phase,
                   Nanos now = 0);

  // One JSON object for each operation so far, in the order of the calls, with
  // the values that the program has logged.
  std::string AsJsonLines() const;

  // True if registers were written, but none was read afterwards.
  bool HasUnreadWrites() const {
    return has_register_write_ && !read_after_write_;
  }

 private:
  struct PendingCall {
    std::string op;
    std::string key;
    std::size_t index = 0;  // of an operation or of an exchange
    bool is_application = false;
  };
  struct Client {
    NodeId id{};
    std::optional<PendingCall> pending{};
    std::size_t last_record = 0;
  };
  // JSON members, each followed by a comma.
  struct Record {
    std::string invocation;
    std::string completion = R"("outcome":"unknown",)";
    std::uint32_t client = 0;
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
  absl::StatusOr<std::size_t> InvokeApplication(NodeId client, Slice op,
                                                const reports::Json& line,
                                                reports::Phase phase);
  absl::Status Succeed(const PendingCall& call, const reports::Json& line);
  void Fail(const PendingCall& call, const absl::Status& error);
  // The name that CallRecorder has for a value of a register.
  std::string RecordedValue(const std::string& key,
                            const reports::Json& value) const;

  CallRecorder& call_recorder_;
  const bool has_model_;
  std::vector<Record> records_;
  // The last operation of each of these kinds.
  std::string built_in_op_;
  std::string application_op_;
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
