// Carries out pages of queries (engine/query/page.h) on the state of a replica.
//
// A page is read from one read view, on its own fiber. The fiber yields
// regularly, so a query over a million keys does not delay other requests.
//
// If more pages follow, the replica keeps the view, keyed by its log position,
// until the query ends, its deadline passes, or there are too many views. A
// page whose view was dropped is answered with kViewExpired, unless nothing was
// written since the view was made. Views are dropped early because an engine
// cannot free old data while a view is open.
//
// All pages of a view hide the values that had expired when its first page was
// read. A later time would hide values that clients have renewed since.
#ifndef WR_ENGINE_REPLICA_STATE_QUERY_READER_H_
#define WR_ENGINE_REPLICA_STATE_QUERY_READER_H_

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/query/page.h"
#include "engine/query/page_scan.h"
#include "engine/replica/contract/host.h"
#include "engine/replica/contract/options.h"
#include "engine/replica/state/applier.h"
#include "engine/replica/state/stored_value.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

struct QueryJob {
  replication::Ticket ticket;
  std::string page;                 // encoded query::Page
  ShardEpoch epoch;                 // epoch of the client's shard table
  bool refuses_locked_keys = true;  // see ReadJob
};

// The status for a read of a key that a transaction has locked.
absl::Status LockedError();
// The response to a read during which a replica snapshot was installed.
absl::Status StateReplacedError();

class QueryReader final : private env::TimerTarget {
 public:
  QueryReader(const ReplicaOptions& options, env::Env* env,
              storage::StorageEngine* engine, const Applier* applier,
              Host* host);

  // Does not yield. The response comes through Host::OnRead, never during this
  // call. For the first page of a query, it is kOutOfRange if the group does
  // not own the keys, and kAborted if `refuses_locked_keys` is set and a
  // transaction has locked one of them. Later pages are not checked.
  void Submit(QueryJob job);
  // Drops all views.
  void Stop();
  std::size_t retained_view_count() const { return views_.size(); }

 private:
  using View = std::shared_ptr<const storage::ReadView>;
  struct RetainedView {
    View view;
    std::int64_t newest_at_ms = 0;  // at which it was the newest; ms since 1970
    Nanos expires_at = 0;
    // Queries that have not read their last page.
    std::size_t active_queries = 0;
  };

  void OnTimer(std::uint64_t cookie) override;
  void Run();
  absl::StatusOr<ReadResult> ExecutePage(const QueryJob& job);
  // The view of the state that the page asks for; sets `at` to its position in
  // the log. Null if that state is neither kept nor the newest. Sets `time`
  // to RetainedView::newest_at_ms, or to the present.
  View OpenView(const query::Page& page, LogPosition* at,
                std::int64_t* time) const;
  struct ScanProgress {
    query::PageScan* scan = nullptr;
    ReadContext read_context;
    Nanos deadline = 0;  // deadline of the read
    // Keys read but not yet charged as CPU time.
    std::size_t uncharged_keys = 0;
    std::size_t keys_per_yield = 0;  // the reader yields after this many keys
    bool timed_out = false;
    bool corrupt = false;
    StoredValue last_value{};  // the last value that was read
  };
  absl::Status Read(const query::Page& page, LogIndex at, std::int64_t time,
                    const storage::ReadView& view, query::PageResult* result);
  // Reads all keys of the page.
  absl::Status ScanRanges(const query::Page& page,
                          const storage::ReadView& view,
                          ScanProgress* progress);
  // Reads only these keys.
  absl::Status LookUp(const std::vector<std::string>& keys, bool backward,
                      const storage::ReadView& view, ScanProgress* progress);
  // Passes one key to the scan. Returns false if the page is full, or if
  // `ScanProgress::timed_out` or `ScanProgress::corrupt` was set.
  bool ScanKey(Slice key, Slice stored, ScanProgress* progress);
  void ChargeCpu(ScanProgress* progress) const {
    env_->cpu->Charge(options_.cpu.per_scanned *
                      Nanos(std::exchange(progress->uncharged_keys, 0)));
  }
  void RetainView(LogPosition at, View view, std::int64_t time, Nanos until,
                  bool first);
  // Call after the last page of a query.
  void ReleaseView(LogPosition at);
  // Drops the views whose time has passed, and arms the timer for the next one.
  void DropExpiredViews();

  const ReplicaOptions& options_;
  env::Env* const env_;
  storage::StorageEngine* const engine_;
  const Applier* const applier_;
  Host* const host_;
  bool stopped_ = false;
  std::deque<QueryJob> waiting_;
  std::size_t running_fibers_ = 0;  // running fibers
  std::map<LogPosition, RetainedView> views_;
  env::TimerId timer_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_QUERY_READER_H_
