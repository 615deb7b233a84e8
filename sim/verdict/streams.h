// A stream is all reads, or all writes, of one group. This class measures how
// well each stream was served during the load.
//
// With several groups, all transactions and scans are in two shared streams,
// which have the group number 0. There, the successes of healthy groups would
// hide a dead group. So each group has two "spanning" streams: the writing
// transactions that use the group, and the scans and read-only transactions
// that use it. Another group that they use can also cause an outage in them.
#ifndef WR_SIM_VERDICT_STREAMS_H_
#define WR_SIM_VERDICT_STREAMS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "reports/stats/availability.h"
#include "sim/harness/run.h"

namespace wringer::sim {

// True if the requests of the workload neither read nor write, as in "echo".
bool HasPlainRequests(const RunResult& result);

class Streams {
 public:
  // Measures the calls before `end`, by default the end of the load.
  Streams(const RunResult& result, Nanos end);
  explicit Streams(const RunResult& result)
      : Streams(result, result.load_ended) {}

  Nanos end() const { return end_; }
  const std::vector<reports::StreamAvailability>& all() const { return all_; }
  // Returns the group that owned `key` at time `ns`; 0 if the cluster had only
  // one group.
  std::uint32_t GroupOf(reports::KeyId key, Nanos ns) const;
  bool BelongsToStream(const reports::Operation& op,
                       const reports::StreamAvailability& stream) const;
  bool BelongsToStream(const reports::History& history,
                       const reports::Transaction& txn,
                       const reports::StreamAvailability& stream) const;
  bool BelongsToStream(const reports::Scan& scan,
                       const reports::StreamAvailability& stream) const;
  // "writes", "writes in group 2", "writes across groups", "transactions
  // that use group 2".
  std::string NameOf(const reports::StreamAvailability& stream) const;

 private:
  // The groups in whose streams of transactions `txn` counts.
  std::set<std::uint32_t> GroupsUsedBy(const reports::History& history,
                                       const reports::Transaction& txn) const;
  // The group at which a scan begins; 0 if every scan uses all groups.
  std::uint32_t FirstGroupOf(const reports::Scan& scan) const;
  // The index of the shard table that was valid at `ns`.
  std::size_t TableAt(Nanos ns) const;

  Nanos end_;
  bool has_plain_requests_;
  // Empty if there is one group.
  std::vector<TimestampedShardMap> shard_tables_;
  // By table, then by key.
  std::vector<std::vector<std::uint32_t>> group_by_table_and_key_;
  std::vector<reports::StreamAvailability> all_;
};

// An operation, a scan or a transaction of the load.
struct StreamCall {
  reports::Interval time;  // never empty; ends with the load at the latest
  bool ok = false;
  reports::NameId error = 0;
  std::uint32_t attempts = 1;
};
std::vector<StreamCall> CallsOf(const RunResult& result, const Streams& streams,
                                const reports::StreamAvailability& stream);

// The times before `end` in which the workload plans more than its usual load,
// and those in which it plans no load. Each list is sorted, and no intervals
// overlap.
struct PlannedLoad {
  std::vector<reports::Interval> bursts;
  std::vector<reports::Interval> pauses;
};
PlannedLoad PlannedLoadOf(const WorkloadSpec& workload, Nanos end);

// The longest wait for a successful write, or read, during the load. Like all
// figures, it ends with the load, even if clients and faults go on.
struct LongestOutage {
  reports::Interval time;
  std::size_t stream = 0;  // in Streams::all()
  // The load ended during an outage, so a longer one is possible.
  bool ongoing = false;
  // The longest time without a successful call of this kind while clients were
  // waiting for the other kind. Whether it was available then is unknown.
  Nanos longest_blocked_time = 0;
};
// The one definition for limits, reports and comparisons. `streams` measures
// the load, and time before `from` is left out. Nullopt if the load has no such
// calls.
std::optional<LongestOutage> LongestOutageOf(const RunResult& result,
                                             const Streams& streams, bool reads,
                                             Nanos from = 0);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_STREAMS_H_
