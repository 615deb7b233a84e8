// What is measured in every run of a comparison: one table with names, units
// and whether more is better. Text, JSON, CSV and the HTML page all use it.
//
// Every value is an integer in the smallest unit of its measure, so that equal
// runs give equal bytes on every machine.
#ifndef WR_REPORTS_COMPARE_MEASURES_H_
#define WR_REPORTS_COMPARE_MEASURES_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "reports/history/slice.h"

namespace wringer::reports {

enum class Measure : std::uint8_t {
  kLostAcks,
  kConflicts,
  kWriteAvailability,
  kReadAvailability,
  kWriteOutage,
  kReadOutage,
  kElectionTime,
  kCatchUpTime,
  kConvergenceTime,
  kThroughput,
  kWriteP50,
  kWriteMean,
  kWriteP99,
  kWriteP999,
  kReadP50,
  kReadMean,
  kReadP99,
  kReadP999,
  kSlowestRegion,
  kWriteRegion1,
  kWriteRegion2,
  kWriteRegion3,
  kReadRegion1,
  kReadRegion2,
  kReadRegion3,
  kScanP50,
  kScanP99,
  kStaleReads,
  kStaleAge,
  kMessages,
  kNetwork,
  kSyncs,
  kDiskWritten,
  kWriteAmplification,
  kEngineAmplification,
  kLogAmplification,
  kDeviceRequests,
  kDeviceRead,
  kReadSpeed,
  kCacheHits,
  kDiskUsed,
  kCpuBusy,
  kDiskBusy,
  kNetworkBusy,
  kEngineReadsBusy,
  kEngineWritesBusy,
  kSyncsBusy,
};
inline constexpr std::size_t kMeasureCount =
    std::size_t(Measure::kSyncsBusy) + 1;

enum class Unit : std::uint8_t {
  kTime,   // ns
  kShare,  // per million
  kCount,
  kRate,  // per second
  kBytes,
  kSpeed,        // bytes per second
  kThousandths,  // of a count or a ratio
};

// When the short table has a row for a measure that the user has not named.
enum class RowVisibility : std::uint8_t {
  kAlways,
  kIfNonZero,  // unless it is negligible in every design
  kIfItDiffers,
  kNever,  // it says little that other rows do not
};

struct MeasureInfo {
  const char* id;     // "write_p99": in --where, --best, JSON and CSV
  const char* title;  // "write, 99th percentile"
  const char* about;  // how it is measured
  Unit unit;
  bool more_is_better;
  // If true, differences are shown in per cent of the baseline; otherwise in
  // the measure's unit.
  bool relative_difference;
  // True if the design is judged by its worst run, not by the median: an outage
  // of a minute matters even if only one failover in ten has it.
  bool worst;
  // Differences up to this many per mille are within the error of the
  // simulator's model of processors and disks. They are ignored; 0: no such
  // margin. For outages and the time to settle, a difference is also ignored if
  // both values are below 50 ms.
  std::int64_t noise_margin;
  RowVisibility visibility;
};

const MeasureInfo& GetMeasureInfo(Measure measure);
std::optional<Measure> FindMeasure(Slice id);

// The run has no value of this measure: for example, there were no reads.
inline constexpr std::int64_t kNoValue =
    std::numeric_limits<std::int64_t>::min();
using MeasuredValues = std::array<std::int64_t, kMeasureCount>;

// "1.8 ms", "99.1 %", "3.1 KiB"; "-" for kNoValue.
std::string ValueText(Unit unit, std::int64_t value);
// A difference with its sign: "-38 %", "+0.6 s", "-35 points". `value` is in
// per mille for a relative measure.
std::string DifferenceText(const MeasureInfo& info, std::int64_t value);

// Guarantees, by the ids of the checks in reports/check.
struct GuaranteeInfo {
  const char* id;
  const char* title;
};
inline constexpr std::size_t kGuaranteeCount = 13;
// The number of guarantees, at the end of the list, that are about scans or
// transactions. Most workloads have neither.
inline constexpr std::size_t kScanAndTxnGuaranteeCount = 4;
const std::array<GuaranteeInfo, kGuaranteeCount>& Guarantees();
// The index in Guarantees().
std::optional<std::size_t> FindGuarantee(Slice id);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_MEASURES_H_
