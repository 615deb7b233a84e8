// All that happened in a run, as plain data: messages, log lines and the calls
// of the clients. Checks and the page read only this.
#ifndef WR_SIM_MAELSTROM_PROTOCOL_TRANSCRIPT_H_
#define WR_SIM_MAELSTROM_PROTOCOL_TRANSCRIPT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/types.h"
#include "reports/history/history.h"
#include "sim/scenario/workload_spec.h"

namespace wringer::sim::maelstrom {

using EventIndex = std::size_t;  // into Transcript::events

// A message or a log line. Parties have the names of our reports: "n1", "c2",
// "lin-kv". Times count from the start of the load.
struct Event {
  Nanos at = 0;
  std::string from{};
  std::string to{};    // empty for a log line
  std::string text{};  // the body of a message, as JSON
  std::vector<Nanos> arrivals{};
};

// A request of a client, and its reply.
struct Call {
  ScriptedOp op{};  // as it was really called
  NodeId node{};
  bool final = false;  // it was sent after the faults and the recovery
  EventIndex request = 0;
  std::optional<EventIndex> reply{};  // unset: none came in time
  // A read of a missing key is kOk. A refused compare-and-set is kFail.
  reports::Outcome outcome = reports::Outcome::kUnknown;
  bool served = false;  // it is kOk, or a refused compare-and-set
};

// A node has broken the protocol.
struct Offence {
  EventIndex event = 0;
  bool silent = false;  // it did not answer this message, `init` or `topology`
  std::string line{};   // otherwise it wrote this
  std::string problem{};
};

struct Transcript {
  std::vector<Event> events;  // by time
  std::vector<Call> calls;    // by the time of their requests
  std::optional<Offence> offence;
  bool exited = false;                // a program has ended by itself
  std::uint64_t server_messages = 0;  // between nodes and services
};

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_MAELSTROM_PROTOCOL_TRANSCRIPT_H_
