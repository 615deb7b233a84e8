// A client that uses the keys of a guest as registers, over the protocol that
// the scenario names, and records what it sees.
#ifndef WR_SIM_PROGRAMS_REGISTER_CLIENT_H_
#define WR_SIM_PROGRAMS_REGISTER_CLIENT_H_

#include <optional>
#include <string>

#include "engine/base/random.h"
#include "sim/black_box/call_recorder.h"
#include "sim/guest/client/etcd_client.h"
#include "sim/guest/client/redis_client.h"

namespace wringer::sim {

// Every function may yield, and must run on a fiber of the stack's node.
class RegisterClient {
 public:
  // All arguments must outlive the client.
  RegisterClient(const Scenario* scenario, guest::NetworkStack* stack,
                 CallRecorder* calls);

  // After a pause: whether a write succeeds now. It is not recorded.
  bool Answers();
  // Waits as workload.pace says, and makes one operation of workload.mix.
  void CallNext();
  // Reads every key that an operation has used. Gives up after a few failures
  // in a row.
  void ReadAll();

 private:
  // Errors are as in sim/guest/client/outcome.h. No value is "".
  absl::StatusOr<std::string> Get(const std::string& key);
  absl::Status Put(const std::string& key, const std::string& value);
  std::optional<std::string> RecordedGet(const std::string& key);
  void RecordedCompareAndSet(const std::string& key);
  // Returns false after it has recorded the error.
  bool Succeeded(reports::OpIndex op, const absl::Status& status);

  const Scenario& scenario_;
  NodeRuntime& runtime_;
  CallRecorder& calls_;
  RandomStream random_;
  std::optional<guest::RedisClient> redis_;
  std::optional<guest::EtcdClient> etcd_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_PROGRAMS_REGISTER_CLIENT_H_
