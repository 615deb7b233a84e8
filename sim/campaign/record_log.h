// Record files: append-only files of run records, with one writer each.
//
// The worker that executes a run writes its record before it reports the
// result. So killing any process at any moment loses no completed run. At most
// the last line of a file is incomplete, and then its checksum does not
// match. The next writer terminates such a line and appends after it; written
// bytes never change.
//
// Protects against killed processes, not against power failures of the host:
// Append does not sync.
#ifndef WR_SIM_CAMPAIGN_RECORD_LOG_H_
#define WR_SIM_CAMPAIGN_RECORD_LOG_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/campaign/run_record.h"

namespace wringer::sim {

class RecordWriter {
 public:
  // Opens a file for appending; creates it if it does not exist. Returns
  // kUnavailable on an I/O error.
  static absl::StatusOr<RecordWriter> Open(const std::string& path);
  ~RecordWriter();
  RecordWriter(RecordWriter&& other) noexcept;
  RecordWriter& operator=(RecordWriter&&) = delete;
  RecordWriter(const RecordWriter&) = delete;
  RecordWriter& operator=(const RecordWriter&) = delete;

  // On success, the record survives the death of any process. On kUnavailable
  // (for example, a full disk), nothing or an incomplete line was written.
  absl::Status Append(const RunRecord& record);

 private:
  explicit RecordWriter(int fd) : fd_(fd) {}
  int fd_;
};

struct LogScan {
  // Skipped lines: incomplete or in another format.
  std::uint64_t corrupt_lines = 0;
  // The end of the last complete line. To read only what is appended later,
  // start here.
  std::uint64_t end_offset = 0;
};

// Calls `visit` for every valid record at offset `from` or later, in order.
// Returns kNotFound if the file cannot be opened, kUnavailable on a read error.
absl::StatusOr<LogScan> ReadRecords(
    const std::string& path, const std::function<void(const RunRecord&)>& visit,
    std::uint64_t from = 0);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_RECORD_LOG_H_
