// A client that the user has written: a guest that reads one operation as a
// line of JSON, and prints one line with the result.
// docs/reference/clients.md has the format.
//
// If it exits, or does not answer within workload.timeout, the outcome is
// unknown, and the program is restarted for the next operation.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_CLIENTS_CLIENT_PROGRAM_H_
#define WR_SIM_SYSTEMS_PROGRAMS_CLIENTS_CLIENT_PROGRAM_H_

#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "reports/history/json_reader.h"
#include "sim/harness/black_box/deferred_calls.h"
#include "sim/harness/workloads/store.h"
#include "sim/linux/guests.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

class ClientProgram final : public Store {
 public:
  // Powers on the node of `runtime`, which is a node of `guests`, and starts
  // the shell `command` there. `protocol_error` gets an error if the program
  // cannot start or breaks the format. All pointers must outlive this object.
  // Power the node off before destroying it.
  ClientProgram(const Scenario* scenario, std::string command,
                NodeRuntime* runtime, guest::Guests* guests,
                DeferredCalls* deferred, absl::Status* protocol_error);

  // Returns false for a line of the program's log.
  bool TakeResponse(const guest::OutputLine& line);
  void OnExit(const guest::CommandExit& exit);

  absl::Status Prepare() override;
  absl::StatusOr<std::string> Get(Slice key, bool local) override;
  absl::Status Put(Slice key, Slice value) override;
  absl::Status Delete(Slice key) override;
  absl::StatusOr<bool> CompareAndSet(Slice key, Slice expected,
                                     Slice value) override;
  absl::Status Begin() override;
  absl::StatusOr<std::string> Append(Slice key, Slice text) override;
  absl::Status Commit() override;
  absl::Status AddToSet(Slice key, std::int64_t element) override;
  absl::StatusOr<std::vector<std::int64_t>> ReadSet(Slice key) override;
  absl::Status Increment(Slice key, std::int64_t delta) override;
  absl::StatusOr<std::int64_t> ReadCounter(Slice key) override;
  absl::StatusOr<std::int64_t> AppendToLog(Slice key,
                                           std::int64_t value) override;
  absl::StatusOr<LogEntries> ReadLog(Slice key, std::int64_t from) override;
  absl::Status Enqueue(Slice key, std::int64_t element) override;
  absl::StatusOr<std::optional<std::int64_t>> Dequeue(Slice key) override;
  absl::StatusOr<bool> Acquire(Slice key, std::int64_t owner) override;
  absl::Status Release(Slice key, std::int64_t owner) override;
  NodeId server() const override { return server_; }

 private:
  using Fields = std::initializer_list<
      std::pair<Slice, std::variant<Slice, std::int64_t>>>;

  // Returns the response if its type is "ok".
  absl::StatusOr<reports::Json> SendRequest(Fields request);
  absl::StatusOr<std::string> RequestValue(Fields request);
  absl::StatusOr<std::int64_t> RequestInteger(Fields request);
  absl::Status ReportWrongValue(Fields request, Slice form);
  absl::StatusOr<std::string> Exchange(const std::string& request);
  void Launch();
  void Restart();
  absl::Status ReportProtocolError(Slice what);
  bool IsCurrent(const guest::Command& command) const;

  const Scenario& scenario_;
  const std::string command_;
  NodeRuntime& runtime_;
  guest::Guests& guests_;
  DeferredCalls& deferred_;
  absl::Status& protocol_error_;
  guest::CommandId running_command_{};
  std::optional<env::FiberId> waiter_;
  std::optional<std::string> response_;
  std::string restart_reason_;  // why the program must be restarted
  bool in_transaction_ = false;
  NodeId server_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_CLIENTS_CLIENT_PROGRAM_H_
