// The client's side of one query: decides which page to request from which
// group, and combines the responses.
//
// All groups are read in parallel, each page by page. All pages of one group
// show its state at one point in time, but this point differs between groups.
// If a group no longer has that state, its earlier pages are dropped and it is
// read again from the beginning. This class does no I/O: the caller sends the
// requests, and restarts the query with a new shard table if a shard has moved.
#ifndef WR_ENGINE_QUERY_RUN_H_
#define WR_ENGINE_QUERY_RUN_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/query/page.h"
#include "engine/query/plan.h"
#include "engine/query/query.h"
#include "engine/query/top_rows.h"
#include "engine/shard/table.h"

namespace wringer::query {

// Limit of the bytes of all rows that a query returns. The first row is
// returned even if it is larger.
inline constexpr std::size_t kMaxResponseBytes = 4 << 20;

struct GroupResult {
  GroupId group;
  std::vector<shard::Row> shards{};  // the ranges of keys or slots read
  NodeId node{};                     // the node that answered the first page
  LogPosition read_position{};  // the log position of the state that was read
  std::string index_name{};     // the index used; empty: full scan
};

struct QueryResult {
  Verb verb = Verb::kScan;
  std::vector<Row> rows{};  // kScan, in the requested order
  // The key of the last row, if there may be more rows. A query with this key
  // as `after` continues the scan.
  std::optional<std::string> continue_after{};
  std::vector<Aggregate> aggregates{};  // all other verbs
  std::vector<std::string> plan{};  // only for `explain`, which reads no keys
  std::vector<GroupResult> groups{};
  ShardEpoch epoch{};          // the epoch that the client sent
  std::uint64_t examined = 0;  // keys that the groups read
  std::uint64_t pages = 0;
  shard::Placement placement = shard::Placement::kRange;  // of the shards
};

struct PageRequest {
  GroupId group;
  NodeId node{};     // the node to ask first; 0: the leader
  ShardEpoch epoch;  // of the shard table that chose the group
  Page page;
};

class Execution {
 public:
  // Each page reads at most `examine` keys.
  Execution(const Query& query, const shard::Table& table,
            std::uint32_t examine = kMaxExamined);
  Execution(const Execution&) = delete;
  Execution& operator=(const Execution&) = delete;

  // Returns the requests to send now. Returns each request only once.
  std::vector<PageRequest> TakeRequests();
  // Handles the response to a request. `at`: log position of the state that was
  // read. REQUIRES: a request to this group is open.
  void OnPage(GroupId group, NodeId node, LogPosition at, PageResult result);

  // True if all requests were answered, or the query has failed.
  bool done() const {
    return !failure_.ok() || finished_groups() == group_progress_.size();
  }
  // True if a query with Query::snapshot over several groups must start again,
  // because a group no longer has the state that the query was reading.
  bool snapshot_lost() const { return snapshot_lost_; }
  std::vector<GroupId> PendingGroups() const;
  std::size_t group_count() const { return group_progress_.size(); }
  std::size_t finished_groups() const;
  // Returns kInvalidArgument if there are too many totals
  // (Aggregator::exceeds_limits) or a sum does not fit into 64 bits, and
  // kDeadlineExceeded if a page was kTimedOut. REQUIRES: done().
  absl::StatusOr<QueryResult> Finish();

 private:
  struct GroupProgress {
    explicit GroupProgress(bool descending) : rows(descending) {}

    GroupResult result;
    std::vector<shard::KeyRange> remaining_ranges;  // not read yet
    bool needs_request = true;
    bool done = false;
    TopRows rows;
    std::vector<Aggregate> aggregates;
  };

  bool InOrder() const { return ReadsInOrder(placement_); }
  void Begin(GroupProgress* part);
  void AddRows(PageResult* result, GroupProgress* part);
  void Advance(const PageResult& result, GroupProgress* part);
  void MergeRows(QueryResult* answer);
  // Adds lines to `plan` that name the index each group uses.
  void AddIndexesToPlan(std::vector<std::string>* plan) const;
  absl::Status MergeAggregates(QueryResult* answer);

  const Query query_;
  std::uint32_t max_examined_;
  const ShardEpoch epoch_;
  const shard::Placement placement_;
  std::vector<GroupProgress> group_progress_;
  std::vector<std::string> plan_;
  absl::Status failure_;
  bool snapshot_lost_ = false;
  std::uint64_t keys_examined_ = 0;
  std::uint64_t pages_ = 0;
};

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_RUN_H_
