// An etcd client that runs in the simulator. It uses the JSON gateway of the v3
// API, which etcd 3.4 and later serve on the client port.
//
// No call repeats a write, and every call may yield. Errors are as
// in outcome.h.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_WIRE_ETCD_CLIENT_H_
#define WR_SIM_SYSTEMS_PROGRAMS_WIRE_ETCD_CLIENT_H_

#include <cstddef>
#include <cstdint>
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

struct EtcdEvent {
  std::int64_t revision = 0;
  std::string key{};
  std::string value{};
  bool deleted = false;
};

struct EtcdChanges {
  std::vector<EtcdEvent> events{};  // in the order in which they arrived
  // The events before this revision are gone.
  std::int64_t compact_revision = 0;
};

class EtcdClient {
 public:
  EtcdClient(NetworkStack* stack, EtcdClientOptions options)
      : runtime_(*stack->runtime()),
        options_(std::move(options)),
        stream_(stack),
        watch_stream_(stack) {}

  // Nothing if the key does not exist. With `serializable`, the server answers
  // from its own copy, which may be stale.
  absl::StatusOr<std::optional<std::string>> Get(Slice key,
                                                 bool serializable = false);
  // These two return the revision of the change.
  absl::StatusOr<std::int64_t> Put(Slice key, Slice value);
  absl::StatusOr<std::int64_t> Delete(Slice key);
  // Returns the events of all keys from the revision `from` on, up to at least
  // the revision that a linearizable read reports. They come from a watch that
  // stays open for the next call, which is for a later `from`.
  absl::StatusOr<EtcdChanges> ChangesSince(std::int64_t from);
  // Returns false if the key does not have the value `expected`.
  absl::StatusOr<bool> CompareAndSet(Slice key, Slice expected, Slice value);
  // Whether the server that answers believes that it is the leader.
  absl::StatusOr<bool> IsLeader();
  Endpoint server() const { return stream_.remote(); }

 private:
  absl::StatusOr<reports::Json> Post(Slice path, Slice body);
  absl::Status OpenWatch(std::int64_t from, Nanos deadline);
  // Adds the next response of the watch to pending_changes_.
  absl::Status ReadWatch(Nanos deadline);

  NodeRuntime& runtime_;
  const EtcdClientOptions options_;
  TcpStream stream_;
  TcpStream watch_stream_;
  std::string watch_buffer_;         // received, but not yet a whole line
  EtcdChanges pending_changes_;      // not yet returned
  std::int64_t watch_from_ = 0;      // of the latest call of ChangesSince
  std::int64_t watch_revision_ = 0;  // the highest revision received
  std::size_t next_server_ = 0;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_SYSTEMS_PROGRAMS_WIRE_ETCD_CLIENT_H_
