// Finds out what became of the lost writes of a black box, by looking for their
// values in what the servers wrote and in the files that they had when they
// stopped (sim/harness/stored_values.h). This tells a missing fsync from a
// missing directory sync, a buffer that was not flushed, or a faulty recovery,
// although none of them leaves a log line.
//
// Deletes get no result, nor does a system that compresses or encodes values.
#ifndef WR_SIM_VERDICT_LOST_VALUES_H_
#define WR_SIM_VERDICT_LOST_VALUES_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "reports/check/check_result.h"
#include "sim/harness/run.h"

namespace wringer::sim {

struct LostValue {
  // In the order of how much they say about the cause.
  enum class Fate : std::uint8_t {
    kUnsynced,      // a crash dropped it, or an earlier value, from `file`
    kUnsyncedName,  // a crash undid the creation or rename of `file`
    kNotWritten,    // the server had not written it yet, nor any later value
    kSkipped,       // the server had not written it, but later values
    kOmitted,       // it was gone from `file`, and later values were on disk
    kRemoved,       // it was gone from `file`, and so were all later values
    kKept,          // it was still in `file` after the crash
    kKeptFirst,     // likewise, as the first value in that file
    kKeptLast,      // likewise, as the last one
    kRemovedLater,  // it was in `file` at one stop, and in no file at the last
  };
  Fate fate = Fate::kKept;
  reports::Tag write = 0;
  reports::OpKind kind = reports::OpKind::kPut;
  // All times are since the load began.
  Nanos called_at = 0;
  Nanos acknowledged_at = 0;
  Nanos detected_at = kNever;  // when a read showed the loss
  Nanos node_stopped_at = 0;   // when `node` stopped
  NodeId node;
  std::string file{};
  std::uint64_t offset = 0;  // of the value in `file`
  // When the server deleted `file`, if that is why the value was gone.
  std::optional<Nanos> file_deleted_at{};
  // The other files from which the crash dropped a copy.
  std::vector<std::string> other_files{};
  // False if another server kept running, or still had the value on its disk.
  bool on_all_servers = true;

  bool dropped_by_crash() const { return fate <= Fate::kUnsyncedName; }
  // For a report: "v17 was at byte 80 of /wal/3.log. The crash dropped ...".
  std::string Text() const;
};

// The name in a signature: "unsynced", "not-written". The three kinds of kKept
// share one, because one bug in recovery causes all of them.
Slice FateName(LostValue::Fate fate);

// Returns one example of each cause, sorted by fate. `servers` is the number of
// servers in the run: if some of them kept running, only dropped values can be
// traced.
std::vector<LostValue> TraceLostValues(
    const RunResult& result, std::span<const reports::CheckResult> checks,
    std::size_t servers);

// The same for the write of one finding; nullopt if it cannot be traced.
std::optional<LostValue> TraceLostValue(const RunResult& result,
                                        const reports::Finding& finding,
                                        std::size_t servers);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_LOST_VALUES_H_
