// Measures when clients were served. This is the only definition of
// availability: `run`, [expect], `sweep` and `compare` all use it.
//
//   for (const StreamAvailability& one : MeasureAvailability(history, load)) {
//     one.service.longest_wait().length();    // the worst outage
//     one.service.AvailabilityPpm(load);
//   }
//
// A call is *served* if it succeeds within the clients' timeout. Availability
// is the share of served calls, or the share of time without downtime if that
// is lower. Only a call that is not served causes downtime, so slow calls lower
// no availability.
//
// Time counts because a client that waits for a response sends no other
// request: in ten seconds without writes, perhaps only eight operations fail.
// A client has downtime during its unserved calls. All clients have downtime
// while such calls go on during an outage.
//
// An outage is an interval longer than ServiceAvailability::outage_threshold()
// in which clients waited and none got a successful response, however their
// calls end. A successful response ends an outage, but the next outage may
// begin at the same moment. The usual pauses between failing calls do not end
// it.
//
// Reads and writes are measured separately, for each group of replicas. So a
// cluster is not available if it answers reads but no writes, or if it serves
// only half of its keys.
//
// If all clients wait for reads, no write is pending. So an outage of the reads
// also counts for the writes of the group, unless a write succeeded in it. An
// outage of the writes does not count for the reads, because many designs
// answer reads while writes wait.
#ifndef WR_REPORTS_STATS_AVAILABILITY_H_
#define WR_REPORTS_STATS_AVAILABILITY_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "reports/history/history.h"
#include "reports/stats/histogram.h"

namespace wringer::reports {

// The half-open interval [from_ns, to_ns).
struct Interval {
  std::int64_t from_ns = 0;
  std::int64_t to_ns = 0;
  std::int64_t length() const { return to_ns - from_ns; }
};

// True if `interval` overlaps one of `times` or begins exactly at its end.
// REQUIRES: `times` are disjoint and sorted.
bool OverlapsAny(const std::vector<Interval>& times, const Interval& interval);

// Operations called in this interval count as load.
struct LoadSpan {
  std::int64_t from = 0;
  std::int64_t to = kNeverNs;
  // For availability: a call that takes longer is not served.
  std::int64_t timeout_ns = kNeverNs;
  bool Contains(std::int64_t call_ns) const {
    return call_ns >= from && call_ns < to;
  }
};

struct Tally {
  std::uint64_t ok = 0;
  std::uint64_t all = 0;
  // Returns ok / all in parts per million, rounded down; 1000000 if all is 0.
  std::uint32_t OkPerMillion() const;
};

// An operation, a scan or a transaction, as its client saw it.
struct ClientCall {
  std::int64_t call_ns = 0;
  std::int64_t return_ns = 0;  // kNeverNs: the client still waits
  Outcome outcome = Outcome::kOk;
  std::uint32_t client = 0;
};

// The availability of one kind of operation. Shares are in parts per million.
class ServiceAvailability {
 public:
  // `calls` is everything that was called during the load. `load.to` may be
  // kNeverNs: then the load ends with the last call or response.
  ServiceAvailability(std::vector<ClientCall> calls, const LoadSpan& load,
                      const std::vector<FaultWindow>& faults = {});

  // Call this on the writes of a group. Adds the outages of the group's `reads`
  // in which no write succeeded.
  void AddOutagesOf(const ServiceAvailability& reads);

  // The intervals longer than outage_threshold() in which clients waited or
  // were refused, and none was answered ok. Sorted by time.
  const std::vector<Interval>& outages() const { return outages_.all; }
  // The longest interval in which clients waited and none was answered ok, even
  // if it is too short to count as an outage.
  const Interval& longest_wait() const { return longest_wait_; }
  // A longer wait is an outage. The limit is three times the median latency of
  // the slowest client before the first fault, at least 50 ms and at most 1 s.
  // It depends on latency because a distant client waits long for every
  // response. If a client has few responses before the first fault, its fastest
  // one counts, unless faults may have delayed them all.
  std::int64_t outage_threshold() const { return outage_threshold_; }
  // The interval from the first call to the end of the load.
  const Interval& load_interval() const { return load_interval_; }

  // Operations called in the interval. Tally::ok counts the served ones.
  Tally CountCalls(const Interval& interval) const;
  // Counts the operations that were pending in the interval. Tally::ok counts
  // those that were answered ok in the interval.
  Tally CountPendingCalls(const Interval& interval) const;
  // Share of the time outside the downtime that all clients share.
  std::uint32_t TimeServedPpm(const Interval& interval) const;
  // The availability. Unless `by_client`, the downtime of single clients does
  // not count. Nullopt if there was no call and no downtime.
  std::optional<std::uint32_t> AvailabilityPpm(const Interval& interval,
                                               bool by_client = true) const;
  // Worst returns the time window of `length` with the lowest availability
  // during the load. The window may begin at any time, but must not overlap an
  // interval of `without` (disjoint, sorted). A `length` longer than
  // load_interval() is reduced to it. Returns nullopt if no such window had a
  // call or downtime.
  struct Window {
    std::int64_t from_ns = 0;
    std::uint32_t availability_ppm = 0;
  };
  std::optional<Window> WorstWindow(std::int64_t length,
                                    const std::vector<Interval>& without,
                                    bool by_client = true) const;

 private:
  // Disjoint intervals, sorted by time.
  struct Periods {
    std::vector<Interval> all;
    std::vector<std::int64_t> prefix_sums;  // length of the first n

    void Append(const Interval& time);
    std::int64_t LengthBefore(std::int64_t ns) const;
    std::int64_t LengthIn(const Interval& time) const {
      return LengthBefore(time.to_ns) - LengthBefore(time.from_ns);
    }
  };

  bool IsServed(const ClientCall& call) const;
  void FindOutages(const std::vector<ClientCall>& calls);
  void RecordWait(const Interval& wait);
  // `unserved` counts in addition to the times of the unserved calls.
  void FindDowntime(std::vector<Interval> unserved);
  void FindUnservedClients();
  // The time before `ns` in which a client was not served, on average.
  std::int64_t ClientUnservedUntil(std::int64_t ns) const;

  // From `ns` until the next step, `unserved_clients` clients were not served.
  struct Step {
    std::int64_t ns = 0;
    std::int64_t unserved_clients = 0;
    // The unserved time of all clients before `ns`.
    std::int64_t unserved_ns_before = 0;
  };
  std::vector<Step> unserved_steps_;
  std::int64_t client_count_ = 0;

  std::vector<ClientCall> calls_;  // sorted by call time
  // Served calls among the first n calls.
  std::vector<std::uint32_t> ok_prefix_sums_;
  Periods outages_;
  Periods downtime_;  // of all clients; at most one part of each outage
  Interval longest_wait_;
  Interval load_interval_;
  std::int64_t outage_threshold_ = 0;
  std::int64_t timeout_ns_ = kNeverNs;
};

struct StreamAvailability {
  std::uint32_t group = 0;      // replica group; for 0, see MeasureAvailability
  bool is_read_stream = false;  // false: writes
  ServiceAvailability service;
  // True for the transactions and scans that use `group`, and may span others.
  // MeasureAvailability does not return such streams; sim/verdict/streams.h
  // does.
  bool may_span_groups = false;
};

// The group that owns a key at a time.
using GroupOfKeyFn = std::function<std::uint32_t(KeyId key, std::int64_t ns)>;

// Returns one stream for the reads and one for the writes of each group, but no
// stream without calls. Without `group_of`, all calls count in group 0. Scans
// and transactions always count in group 0, because they may span several
// groups. A scan or a read-only transaction is a read.
std::vector<StreamAvailability> MeasureAvailability(
    const History& history, const LoadSpan& load = {},
    const GroupOfKeyFn& group_of = nullptr);

// Returns the intervals in which an effective fault was active, disjoint and
// sorted.
std::vector<Interval> FaultIntervals(const History& history);

// How long clients waited. Calls that did not succeed can only raise a figure.
// So timeouts count as slow calls, but quick refusals do not count as fast
// ones.
class Latency {
 public:
  // A call that never returned has waited until `end_ns`.
  void Add(const ClientCall& call, std::int64_t end_ns);

  // The number of calls that succeeded.
  std::uint64_t count() const { return ok_.count(); }
  std::int64_t max() const { return all_.max(); }
  // See Histogram::Quantile.
  std::int64_t Quantile(std::uint32_t per_million) const;

 private:
  Histogram ok_;
  Histogram all_;
};

// `outside_faults` leaves out the calls that overlapped an effective fault.
// For an upper bound, pass the clients' `timeout_ns`: a call that waited that
// long without success then counts as if it had taken a day.
Latency MeasureLatency(const History& history, bool outside_faults,
                       const LoadSpan& load = {},
                       std::int64_t timeout_ns = kNeverNs);

}  // namespace wringer::reports

#endif  // WR_REPORTS_STATS_AVAILABILITY_H_
