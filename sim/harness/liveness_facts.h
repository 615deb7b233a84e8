// What the liveness experiments of a run have observed, as plain data.
// sim/verdict judges it. Times count from the start of the load.
#ifndef WR_SIM_HARNESS_LIVENESS_FACTS_H_
#define WR_SIM_HARNESS_LIVENESS_FACTS_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/types.h"
#include "reports/stats/availability.h"
#include "sim/verdict/rules/rules.h"

namespace wringer::sim {

enum class Request : std::uint8_t {
  kPut,
  kDelete,
  kCas,
  kGet,
  kScan,
  kTransaction,
};

// The requests of one kind to one group. The group is 0 if the cluster has only
// one, and for requests that may go to any group.
struct Stream {
  std::uint32_t group = 0;
  Request request = Request::kPut;
  auto operator<=>(const Stream&) const = default;
};

// A time, at least as long as the recovery time, in which clients kept asking
// and at most a tenth of their calls succeeded. Here kPut stands for all writes
// of one key.
struct Outage {
  Stream stream;
  reports::Interval time;
  reports::Tally calls;
  Nanos recovery_time = 0;
  std::optional<Waiver> waiver{};  // unset: the design had to serve
  // It lasted until the liveness phase gave up waiting for it.
  bool open = false;
};

// A request that one patient client could not get answered, without other load.
struct Unanswered {
  Stream stream;
  Nanos waited = 0;
  std::string error{};             // of its last attempt; may be empty
  std::optional<Waived> waived{};  // unset: the design had to answer
  bool under_faults = false;       // permanent faults were still in force
};

// Work that the cluster does by itself. `rule` demands that it ends.
struct BackgroundWork {
  Rule rule;
  std::uint32_t group = 0;
  NodeId node{};  // a node on which it is unfinished; may be kNoNode
  std::optional<Waiver> waiver{};
};

struct LivenessFacts {
  // When the last faults were healed. It is after the end of the load if some
  // were permanent.
  Nanos healed = 0;
  Nanos clients_stopped = 0;
  // The longest time in which the faults did not change, and the design had to
  // serve. If it is below `recovery_time`, availability was not tested.
  Nanos longest_required = 0;
  Nanos recovery_time = 0;  // when no node is silent
  std::vector<Outage> outages;
  // True if every kind of request was answered after the faults, or is in
  // `unanswered`.
  bool probed = false;
  std::vector<Unanswered> unanswered;
  // The result of the control run. Set only if an outage has no waiver, and the
  // patient client was served.
  std::optional<bool> served_without_faults;
  std::vector<Rule> work_seen;  // the kinds of background work that occurred
  std::vector<BackgroundWork> unfinished;
  // The keys that undecided transactions still lock at the end, ascending.
  std::vector<std::string> locked_keys;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LIVENESS_FACTS_H_
