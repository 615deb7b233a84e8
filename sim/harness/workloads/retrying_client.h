// A client before or after the load, which retries its requests.
#ifndef WR_SIM_HARNESS_WORKLOADS_RETRYING_CLIENT_H_
#define WR_SIM_HARNESS_WORKLOADS_RETRYING_CLIENT_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "sim/harness/workloads/client.h"
#include "sim/world/core/node_runtime.h"

namespace wringer::sim {

// A request is given up when it reaches one of these limits.
struct RetryLimit {
  int attempts = 0;
  Nanos time = 60 * kSecond;
};

using RequestList = std::function<std::vector<FinalRequest>(Client*)>;

// How far the clients that share a RequestList have got. One client makes all
// consecutive requests with the same key.
struct SharedRequestQueue {
  std::size_t next_unclaimed = 0;  // no client has begun this request
  std::vector<bool> done{};        // by request
};

// Every function may yield, and must run on a fiber of `runtime`.
class RetryingClient {
 public:
  // A request that failed in every attempt.
  struct Failure {
    UnservedRequest request;
    bool refused = false;      // the last attempt certainly had no effect
    bool failed_fast = false;  // every attempt failed too quickly for a timeout
  };

  // Both must outlive this object.
  RetryingClient(NodeRuntime* runtime, Client* client)
      : runtime_(*runtime), client_(*client) {}

  // Pauses, prepares the store, and tries a first request.
  absl::Status Prepare(RequestKind request);
  // Makes the request of `kind` `calls` times, for at most 60 s.
  NodeSample Sample(const NodeSample& kind, int calls, Nanos pause);

  // These retry each request, and return the first that never succeeds.
  std::optional<Failure> Ping(RequestKind request, RetryLimit limit);
  std::optional<Failure> WriteMarkerKeys(NodeId node, RetryLimit limit);
  // Takes requests from `backlog`. Leaves the rest to others if more than half
  // of them remain after `time`.
  std::optional<Failure> ProcessRequests(const RequestList& list,
                                         RetryLimit limit, Nanos time,
                                         SharedRequestQueue* backlog);

  const Client& client() const { return client_; }
  // How many requests have returned, recorded or not.
  std::uint64_t completed_requests() const { return completed_requests_; }

 private:
  std::optional<Failure> Retry(const FinalRequest& request, RetryLimit limit);
  Nanos now() const { return runtime_.world()->now(); }

  NodeRuntime& runtime_;
  Client& client_;
  std::uint64_t completed_requests_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WORKLOADS_RETRYING_CLIENT_H_
