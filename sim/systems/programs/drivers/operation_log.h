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
  explicit OperationLog(CallRecorder* calls) : calls_(*calls) {}

  // Records an invocation or a completion. Equal values of "process" are the
  // same client only if they have the same `source`. Fails if `text` breaks the
  // format.
  absl::Status Add(std::uint64_t source, Slice text, reports::Phase phase);

  // True if registers were written, but none was read afterwards.
  bool HasUnreadWrites() const { return wrote_ && !read_after_write_; }

 private:
  struct Pending {
    std::string op;
    std::string key;
    std::size_t index = 0;  // of an operation or of an exchange
  };
  struct Client {
    NodeId id{};
    std::optional<Pending> pending{};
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
  absl::Status Succeed(const Pending& call, const reports::Json& line);
  void Fail(const Pending& call, const absl::Status& error);
  // The name that CallRecorder has for a value of a register.
  std::string RecordedValue(const std::string& key,
                            const reports::Json& value) const;

  CallRecorder& calls_;
  std::map<std::pair<std::uint64_t, std::string>, Client> clients_;
  std::map<std::pair<std::string, std::string>, std::string> written_;
  std::set<std::pair<reports::DataType, std::int64_t>> elements_;
  std::map<reports::DataType, std::string> keys_;  // of the only set, and so on
  bool wrote_ = false;
  bool read_after_write_ = false;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_DRIVERS_OPERATION_LOG_H_
