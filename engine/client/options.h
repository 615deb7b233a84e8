// Options of a client: the nodes to use, timeouts, and retries.
#ifndef WR_ENGINE_CLIENT_OPTIONS_H_
#define WR_ENGINE_CLIENT_OPTIONS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/wire/levels.h"
#include "engine/wire/messages.h"

namespace wringer::client {

// Where to send reads that any replica may answer (local, session, bounded).
enum class ReadRouting : std::uint8_t {
  kLeader,      // to the leader, like writes
  kHomeNode,    // first to the same node every time; on failure, to others
  kRandomNode,  // to a random node for each operation
};

// For each group: the newest state that a set of clients has seen. See rule 5
// in client.h.
using SessionTokens = std::map<GroupId, wire::SessionToken>;

struct ClientOptions {
  std::uint64_t cluster = 0;
  GroupId group = kFirstDataGroup;  // the group that holds the data
  std::vector<NodeId> nodes;        // the replicas, ascending
  NodeId home_node;  // for kHomeNode; 0: chosen by the client's own id
  ReadRouting read_routing = ReadRouting::kLeader;
  // For leaderless models, in which any node coordinates. The client sends all
  // operations to its home node, and to others while that one is unusable.
  bool leaderless = false;
  wire::LeaseReader lease_reader = wire::LeaseReader::kLeader;
  // Whether the model keeps sessions. If not, a write that may have been
  // executed is not sent again.
  bool uses_sessions = true;
  // If true, the session is opened for the first operation instead of at the
  // start. A short-lived client of many groups then loads only those it uses.
  bool session_on_demand = false;
  // If true, reads that any replica may answer do not wait for the session. So
  // they work even if no majority is reachable to open a session. This needs a
  // `read_routing` other than kLeader.
  bool reads_before_session = false;
  // If not null, the client keeps its token here. Clients that share this map
  // count as one for the read level `session`. It must outlive them.
  SessionTokens* shared_tokens = nullptr;
  // Write level for opening a session. The model must support it.
  wire::WriteLevel session_open_level;
  // Counts the starts of this client, from 1, so that session ids never repeat.
  Incarnation incarnation{1};
  // Distinguishes the clients of one node; less than 16.
  std::uint32_t lane = 0;
  // Whether the network may deliver a message twice. Then a refusal does not
  // prove that the second copy was not executed, so a refused write usually has
  // an unknown outcome.
  bool network_may_duplicate = false;
  // Whether requests carry their deadline and the client has a retry budget
  // (rules 6 and 7 in client.h).
  bool overload_protection = true;

  Nanos attempt_timeout = 300 * kMillisecond;
  Nanos deadline = 3 * kSecond;  // of an operation, including all its attempts
  // Waits for a lock and prompt refusals do not count (rule 11 in client.h).
  std::uint32_t max_attempts = 100;
  // The pause before the n-th retry is random in [b / 4, b], where b =
  // min(backoff_max, backoff_min << (n - 1)). There is no pause after a
  // timeout.
  Nanos backoff_min = 5 * kMillisecond;
  Nanos backoff_max = 200 * kMillisecond;
  // How many redirects of one request are followed immediately. Later ones wait
  // like any retry.
  std::uint32_t immediate_redirects = 3;
  // Limit of operations sent and not yet answered. Further operations wait in
  // the client's queue; with overload_protection, for at most half of
  // `deadline`. Transaction steps and queries may exceed the limit while most
  // of these operations wait for locks.
  std::size_t max_outstanding = 256;
};

// Doubles `first` min(`times`, 10) times. The result is at most `most`.
constexpr Nanos ExponentialBackoff(Nanos first, std::uint32_t times,
                                   Nanos most) {
  return std::min(most, first << std::min<std::uint32_t>(times, 10));
}

// The pause before the shard table is read again, after an operation was
// refused `attempts` times because its range is being moved. A move usually
// takes milliseconds. If it waits for a failed group it takes seconds, so the
// pause grows to keep the retries from overloading the other groups.
constexpr Nanos PauseForMove(std::uint32_t attempts) {
  constexpr std::uint32_t kFastRetries = 12;
  const Nanos late = attempts > kFastRetries ? attempts - kFastRetries : 0;
  return 5 * kMillisecond * std::min<Nanos>(1 + late, 20);
}

// Returns kInvalidArgument, naming the first invalid field.
absl::Status Validate(const ClientOptions& options);

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_OPTIONS_H_
