// A client that the user has written: a guest that reads one operation as a
// line of JSON, and prints one line with the result. sim/programs/README.md has
// the format.
//
// If it exits, or does not answer within workload.timeout, the outcome is
// unknown, and the program is started anew for the next operation.
#ifndef WR_SIM_PROGRAMS_CLIENTS_CLIENT_PROGRAM_H_
#define WR_SIM_PROGRAMS_CLIENTS_CLIENT_PROGRAM_H_

#include <initializer_list>
#include <optional>
#include <string>
#include <utility>

#include "reports/history/json_reader.h"
#include "sim/guest/guests.h"
#include "sim/harness/black_box/later.h"
#include "sim/harness/workloads/store.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

class ClientProgram final : public Store {
 public:
  // Powers on the node of `runtime`, which is a node of `guests`, and starts
  // the shell `command` there. `mistake` gets an error if the program cannot
  // start or breaks the format. All pointers must outlive this object. Power
  // the node off before destroying it.
  ClientProgram(const Scenario* scenario, std::string command,
                NodeRuntime* runtime, guest::Guests* guests, Later* later,
                absl::Status* mistake);

  // Returns false for a line of the program's log.
  bool TakeAnswer(const guest::OutputLine& line);
  void OnExit(const guest::CommandExit& exit);

  absl::Status Prepare() override;
  absl::StatusOr<std::string> Get(Slice key, bool local) override;
  absl::Status Put(Slice key, Slice value) override;
  absl::StatusOr<bool> CompareAndSet(Slice key, Slice expected,
                                     Slice value) override;
  absl::Status Begin() override;
  absl::StatusOr<std::string> Append(Slice key, Slice text) override;
  absl::Status Commit() override;
  NodeId server() const override { return server_; }

 private:
  using Fields = std::initializer_list<std::pair<Slice, Slice>>;

  // Returns the answer if its type is "ok".
  absl::StatusOr<reports::Json> Ask(Fields request);
  absl::StatusOr<std::string> AskForValue(Fields request);
  absl::StatusOr<std::string> Exchange(const std::string& request);
  void Launch();
  void Restart();
  absl::Status Mistake(Slice what);
  bool IsCurrent(const guest::Command& command) const;

  const Scenario& scenario_;
  const std::string command_;
  NodeRuntime& runtime_;
  guest::Guests& guests_;
  Later& later_;
  absl::Status& mistake_;
  guest::CommandId running_{};
  std::optional<env::FiberId> waiter_;
  std::optional<std::string> answer_;
  std::string broken_;  // why the program must be started anew
  bool in_transaction_ = false;
  NodeId server_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_PROGRAMS_CLIENTS_CLIENT_PROGRAM_H_
