// The SQLite index of a campaign's runs, for queries:
//
//   sqlite3 results/latest/index.sqlite 'select * from kinds'
//
// The index is derived from the record files. The collector fills it while the
// campaign runs, and rebuilds it completely when the campaign is resumed. So
// losing it does no harm, and it is written without syncs.
#ifndef WR_SIM_CAMPAIGN_RUN_INDEX_H_
#define WR_SIM_CAMPAIGN_RUN_INDEX_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/campaign/run_record.h"

struct sqlite3;
struct sqlite3_stmt;

namespace wringer::sim {

class RunIndex {
 public:
  // Creates an empty index and replaces any file at `path`. All methods of this
  // class return kUnavailable if SQLite fails.
  static absl::StatusOr<std::unique_ptr<RunIndex>> Create(
      const std::string& path);
  ~RunIndex();
  RunIndex(const RunIndex&) = delete;
  RunIndex& operator=(const RunIndex&) = delete;

  // Adds a run. If the run is in the index already, the first record is kept.
  // Other processes see the run after Commit.
  absl::Status Add(const RunRecord& record);
  absl::Status Commit();

 private:
  RunIndex() = default;
  absl::Status Open(const std::string& path);
  absl::Status Execute(const char* sql);
  absl::Status Prepare(const char* sql, sqlite3_stmt** out);
  absl::Status Step(sqlite3_stmt* statement);
  absl::Status AddDetails(std::int64_t run, const RunRecord& record);
  absl::Status Failure(const char* what) const;

  sqlite3* db_ = nullptr;
  sqlite3_stmt* add_run_ = nullptr;
  sqlite3_stmt* add_fault_ = nullptr;
  sqlite3_stmt* add_mark_ = nullptr;
  bool in_transaction_ = false;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_RUN_INDEX_H_
