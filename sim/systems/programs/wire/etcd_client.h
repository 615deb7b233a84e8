// An etcd client that runs in the simulator. It uses the JSON gateway of the v3
// API, which etcd 3.4 and later serve on the client port.
//
// Every call sends one request, never repeats it, and may yield. Errors are as
// in outcome.h.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_WIRE_ETCD_CLIENT_H_
#define WR_SIM_SYSTEMS_PROGRAMS_WIRE_ETCD_CLIENT_H_

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "reports/history/json_reader.h"
#include "sim/harness/workloads/outcome.h"
#include "sim/linux/net/tcp_stream.h"

namespace wringer::sim::guest {

struct EtcdClientOptions {
  // After a failure, the next one is tried. REQUIRES: not empty.
  std::vector<Endpoint> servers{};
  Nanos timeout = kSecond;  // of one call
};

class EtcdClient {
 public:
  EtcdClient(NetworkStack* stack, EtcdClientOptions options)
      : runtime_(*stack->runtime()),
        options_(std::move(options)),
        stream_(stack) {}

  // Nothing if the key does not exist. With `serializable`, the server answers
  // from its own copy, which may be stale.
  absl::StatusOr<std::optional<std::string>> Get(Slice key,
                                                 bool serializable = false);
  absl::Status Put(Slice key, Slice value);
  // Returns false if the key does not have the value `expected`.
  absl::StatusOr<bool> CompareAndSet(Slice key, Slice expected, Slice value);
  // Whether the server that answers believes that it is the leader.
  absl::StatusOr<bool> IsLeader();
  Endpoint server() const { return stream_.remote(); }

 private:
  absl::StatusOr<reports::Json> Post(Slice path, Slice body);

  NodeRuntime& runtime_;
  const EtcdClientOptions options_;
  TcpStream stream_;
  std::size_t next_server_ = 0;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_SYSTEMS_PROGRAMS_WIRE_ETCD_CLIENT_H_
