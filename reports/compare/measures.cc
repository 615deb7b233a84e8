#include "reports/compare/measures.h"

#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "reports/report/format_numbers.h"

namespace wringer::reports {
namespace {

using enum RowVisibility;

constexpr bool kMoreIsBetter = true;
constexpr bool kLessIsBetter = false;
constexpr bool kRelative = true;
constexpr bool kAbsolute = false;
constexpr bool kUseWorstRun = true;
constexpr bool kUseMedianRun = false;

// Values for MeasureInfo::noise_margin, in per mille. Two results that differ
// by no more than this count as equal, because the simulator is not exact. The
// throughput of three real nodes differed from the prediction by 6 to 19 %, and
// their 99th percentile latency was up to three times as high (see
// scripts/benchmarks/bench-servers). Most of this error is the same for all
// designs. Counts are exact, but depend a little on timing, because timing
// determines the batch sizes.
constexpr std::int64_t kModelMargin = 100;
constexpr std::int64_t kTailMargin = 250;
constexpr std::int64_t kCountMargin = 30;
constexpr std::int64_t kNarrowMargin = 10;

// In the order of enum Measure.
constexpr MeasureInfo kMeasures[] = {
    {"lost_acks", "lost writes",
     "acknowledged writes that the checks found to be lost", Unit::kCount,
     kLessIsBetter, kAbsolute, kUseWorstRun, 0, kIfNonZero},
    {"conflicts", "writes lost to conflicts",
     "acknowledged, and overwritten by a concurrent write", Unit::kCount,
     kLessIsBetter, kAbsolute, kUseWorstRun, 0, kIfNonZero},
    {"write_availability", "write availability",
     "share of time without an outage, of client time, or of successful "
     "operations, whichever is lowest, in the worst group",
     Unit::kShare, kMoreIsBetter, kAbsolute, kUseWorstRun, kNarrowMargin,
     kIfItDiffers},
    {"read_availability", "read availability",
     "share of time without an outage, of client time, or of successful "
     "operations, whichever is lowest, in the worst group",
     Unit::kShare, kMoreIsBetter, kAbsolute, kUseWorstRun, kNarrowMargin,
     kIfItDiffers},
    {"write_outage", "longest write outage",
     "longest time in which clients wait and no write succeeds", Unit::kTime,
     kLessIsBetter, kAbsolute, kUseWorstRun, kModelMargin, kIfNonZero},
    {"read_outage", "longest read outage",
     "longest time in which clients wait and no read succeeds", Unit::kTime,
     kLessIsBetter, kAbsolute, kUseWorstRun, kModelMargin, kIfItDiffers},
    {"election_time", "election time",
     "from a fault that hits a leader until its group has the next one",
     Unit::kTime, kLessIsBetter, kRelative, kUseMedianRun, kModelMargin,
     kIfNonZero},
    {"catch_up_time", "catch-up time",
     "from a restart until the replica has executed the log entries that it "
     "missed",
     Unit::kTime, kLessIsBetter, kAbsolute, kUseWorstRun, kModelMargin,
     kIfItDiffers},
    {"convergence_time", "convergence time",
     "from the end of load and faults until all replicas agree", Unit::kTime,
     kLessIsBetter, kAbsolute, kUseWorstRun, kModelMargin, kIfItDiffers},
    {"throughput", "throughput",
     "successful operations per second during the load", Unit::kRate,
     kMoreIsBetter, kRelative, kUseMedianRun, kModelMargin, kAlways},
    {"write_p50", "write, median", "from call to successful response",
     Unit::kTime, kLessIsBetter, kRelative, kUseMedianRun, kModelMargin,
     kAlways},
    {"write_mean", "write, mean", "from call to response or timeout",
     Unit::kTime, kLessIsBetter, kRelative, kUseMedianRun, kModelMargin,
     kNever},
    {"write_p99", "write, p99", "from call to response or timeout", Unit::kTime,
     kLessIsBetter, kRelative, kUseMedianRun, kTailMargin, kIfItDiffers},
    {"write_p999", "write, p99.9", "from call to response or timeout",
     Unit::kTime, kLessIsBetter, kRelative, kUseMedianRun, kTailMargin, kNever},
    {"read_p50", "read, median", "from call to successful response",
     Unit::kTime, kLessIsBetter, kRelative, kUseMedianRun, kModelMargin,
     kAlways},
    {"read_mean", "read, mean", "from call to response or timeout", Unit::kTime,
     kLessIsBetter, kRelative, kUseMedianRun, kModelMargin, kNever},
    {"read_p99", "read, p99", "from call to response or timeout", Unit::kTime,
     kLessIsBetter, kRelative, kUseMedianRun, kTailMargin, kIfItDiffers},
    {"read_p999", "read, p99.9", "from call to response or timeout",
     Unit::kTime, kLessIsBetter, kRelative, kUseMedianRun, kTailMargin, kNever},
    {"slowest_region", "write, slowest region",
     "median latency for clients in the slowest region", Unit::kTime,
     kLessIsBetter, kRelative, kUseMedianRun, kModelMargin, kNever},
    {"write_region1", "write, region 1",
     "median latency for clients in this region", Unit::kTime, kLessIsBetter,
     kRelative, kUseMedianRun, kModelMargin, kIfItDiffers},
    {"write_region2", "write, region 2",
     "median latency for clients in this region", Unit::kTime, kLessIsBetter,
     kRelative, kUseMedianRun, kModelMargin, kIfItDiffers},
    {"write_region3", "write, region 3",
     "median latency for clients in this region", Unit::kTime, kLessIsBetter,
     kRelative, kUseMedianRun, kModelMargin, kIfItDiffers},
    {"read_region1", "read, region 1",
     "median latency for clients in this region", Unit::kTime, kLessIsBetter,
     kRelative, kUseMedianRun, kModelMargin, kNever},
    {"read_region2", "read, region 2",
     "median latency for clients in this region", Unit::kTime, kLessIsBetter,
     kRelative, kUseMedianRun, kModelMargin, kNever},
    {"read_region3", "read, region 3",
     "median latency for clients in this region", Unit::kTime, kLessIsBetter,
     kRelative, kUseMedianRun, kModelMargin, kNever},
    {"scan_p50", "scan, median", "from call to successful response",
     Unit::kTime, kLessIsBetter, kRelative, kUseMedianRun, kModelMargin,
     kAlways},
    {"scan_p99", "scan, p99", "from call to response or timeout", Unit::kTime,
     kLessIsBetter, kRelative, kUseMedianRun, kTailMargin, kNever},
    {"stale_reads", "stale reads",
     "percentage of reads and scans that missed a write acknowledged before "
     "them",
     Unit::kShare, kLessIsBetter, kAbsolute, kUseWorstRun, 0, kIfNonZero},
    {"stale_age", "oldest stale read",
     "time since the first write that a read should have seen", Unit::kTime,
     kLessIsBetter, kAbsolute, kUseWorstRun, 0, kNever},
    {"messages", "messages per op", "sent by clients and nodes during the load",
     Unit::kThousandths, kLessIsBetter, kRelative, kUseMedianRun, kCountMargin,
     kIfItDiffers},
    {"network", "network per op", "bytes of all messages", Unit::kBytes,
     kLessIsBetter, kRelative, kUseMedianRun, kCountMargin, kIfItDiffers},
    {"syncs", "syncs per write", "fsync calls of all nodes during the load",
     Unit::kThousandths, kLessIsBetter, kRelative, kUseMedianRun, kCountMargin,
     kIfItDiffers},
    {"disk_written", "file bytes per write",
     "bytes that all nodes wrote to files, logs included", Unit::kBytes,
     kLessIsBetter, kRelative, kUseMedianRun, kCountMargin, kNever},
    {"write_amplification", "disk write amplification",
     "bytes that reached the disks of all nodes, per byte of value written",
     Unit::kThousandths, kLessIsBetter, kRelative, kUseMedianRun, kCountMargin,
     kIfItDiffers},
    {"engine_amplification", "engine write amplification",
     "bytes that the storage engines of all nodes wrote to files, per byte of "
     "value written",
     Unit::kThousandths, kLessIsBetter, kRelative, kUseMedianRun, kCountMargin,
     kIfItDiffers},
    {"log_amplification", "log write amplification",
     "bytes that all nodes wrote to their replicated logs, per byte of value "
     "written",
     Unit::kThousandths, kLessIsBetter, kRelative, kUseMedianRun, kCountMargin,
     kNever},
    {"disk_requests", "disk requests per op",
     "reads, writes and flushes that reached the disks of all nodes",
     Unit::kThousandths, kLessIsBetter, kRelative, kUseMedianRun, kCountMargin,
     kIfItDiffers},
    {"device_read", "read from disk per op",
     "bytes read on page cache misses, on all nodes", Unit::kBytes,
     kLessIsBetter, kRelative, kUseMedianRun, kCountMargin, kIfItDiffers},
    {"disk_read_speed", "disk read speed",
     "bytes that a disk delivered per second in which it was reading",
     Unit::kSpeed, kMoreIsBetter, kRelative, kUseMedianRun, kModelMargin,
     kIfItDiffers},
    {"cache_hits", "cache hits",
     "share of the blocks or pages that the storage engines found in their own "
     "caches",
     Unit::kShare, kMoreIsBetter, kAbsolute, kUseMedianRun, kModelMargin,
     kNever},
    {"disk_used", "disk space",
     "used by the files of all nodes when the load ends", Unit::kBytes,
     kLessIsBetter, kRelative, kUseMedianRun, kCountMargin, kIfItDiffers},
    {"cpu_busy", "CPU busy", "share of the time, on the busiest node",
     Unit::kShare, kLessIsBetter, kAbsolute, kUseMedianRun, kModelMargin,
     kNever},
    {"disk_busy", "disk busy",
     "share of its channels or of its bandwidth, whichever is higher, on the "
     "busiest node",
     Unit::kShare, kLessIsBetter, kAbsolute, kUseMedianRun, kModelMargin,
     kNever},
    {"network_busy", "network busy",
     "share of its bandwidth, on the busiest port or link", Unit::kShare,
     kLessIsBetter, kAbsolute, kUseMedianRun, kModelMargin, kNever},
    {"engine_reads_busy", "engine reads busy",
     "share of the reads that a replica can run at once, on the busiest "
     "replica",
     Unit::kShare, kLessIsBetter, kAbsolute, kUseMedianRun, kModelMargin,
     kNever},
    {"engine_writes_busy", "engine writes busy",
     "share of the time in which a replica executes a write, one at a time, on "
     "the busiest replica",
     Unit::kShare, kLessIsBetter, kAbsolute, kUseMedianRun, kModelMargin,
     kNever},
    {"syncs_busy", "syncs busy",
     "share of the time with a sync in progress, on the busiest node, if "
     "writes wait for syncs",
     Unit::kShare, kLessIsBetter, kAbsolute, kUseMedianRun, kModelMargin,
     kNever},
};
static_assert(sizeof(kMeasures) / sizeof(kMeasures[0]) == kMeasureCount);

// Shows one decimal below ten units, and a whole number otherwise.
std::string ScaledText(std::int64_t value, std::int64_t unit,
                       const char* name) {
  const std::int64_t tenths = (value * 10 + unit / 2) / unit;
  if (tenths < 100 && unit > 1) {
    return absl::StrFormat("%d.%d %s", tenths / 10, tenths % 10, name);
  }
  return absl::StrFormat("%d %s", (value + unit / 2) / unit, name);
}

std::string TimeText(std::int64_t ns) {
  if (ns == 0) return "0 ms";
  if (ns < 1'000) return ScaledText(ns, 1, "ns");
  if (ns < 999'500) return ScaledText(ns, 1'000, "us");
  if (ns < 999'500'000) return ScaledText(ns, 1'000'000, "ms");
  return ScaledText(ns, 1'000'000'000, "s");
}

// Rounds like valueText in reports/viewer, because a page shows both texts.
std::string ThousandthsText(std::int64_t value) {
  const std::int64_t hundredths = (value + 5) / 10;
  if (hundredths < 1'000) {
    return absl::StrFormat("%d.%02d", hundredths / 100, hundredths % 100);
  }
  const std::int64_t tenths = (value + 50) / 100;
  return absl::StrCat(CountText(std::uint64_t(tenths / 10)), ".", tenths % 10);
}

std::string BytesText(std::int64_t bytes) {
  if (bytes < 1'024) return ScaledText(bytes, 1, "B");
  if (bytes < (1'023 << 10)) return ScaledText(bytes, 1 << 10, "KiB");
  if (bytes < (std::int64_t{1'023} << 20))
    return ScaledText(bytes, 1 << 20, "MiB");
  return ScaledText(bytes, 1 << 30, "GiB");
}

}  // namespace

const MeasureInfo& GetMeasureInfo(Measure measure) {
  return kMeasures[std::size_t(measure)];
}

std::optional<Measure> FindMeasure(Slice id) {
  for (std::size_t i = 0; i < kMeasureCount; ++i) {
    if (id == Slice(kMeasures[i].id) || id == Slice(kMeasures[i].title))
      return Measure(i);
  }
  return std::nullopt;
}

std::string ValueText(Unit unit, std::int64_t value) {
  if (value == kNoValue) return "-";
  if (value < 0) return absl::StrCat("-", ValueText(unit, -value));
  switch (unit) {
    case Unit::kTime:
      return TimeText(value);
    case Unit::kShare:
      // Round down, so that "100 %" is shown only for exactly 100 %.
      if (value % 10'000 == 0) return absl::StrCat(value / 10'000, " %");
      return absl::StrFormat("%d.%d %%", value / 10'000, value / 1'000 % 10);
    case Unit::kCount:
      return CountText(std::uint64_t(value));
    case Unit::kRate:
      return absl::StrCat(CountText(std::uint64_t(value)), "/s");
    case Unit::kBytes:
      return BytesText(value);
    case Unit::kSpeed:
      return ScaledText(value, 1'000'000, "MB/s");
    case Unit::kThousandths:
      return ThousandthsText(value);
  }
  return "";
}

std::string DifferenceText(const MeasureInfo& info, std::int64_t value) {
  // In per mille. From this difference on, write "4x" instead of "+300 %".
  constexpr std::int64_t kManyTimes = 3'000;
  const char* sign = value > 0 ? "+" : value < 0 ? "-" : "";
  const std::int64_t size = std::abs(value);
  if (info.relative_difference) {
    if (value >= kManyTimes) {
      return absl::StrCat(CountText(std::uint64_t(value + 1'500) / 1'000), "x");
    }
    if (size < 100) {
      return absl::StrFormat("%s%d.%d %%", sign, size / 10, size % 10);
    }
    return absl::StrFormat("%s%d %%", sign, (size + 5) / 10);
  }
  if (info.unit == Unit::kShare) {
    return absl::StrFormat("%s%d.%d points", sign, size / 10'000,
                           size / 1'000 % 10);
  }
  return absl::StrCat(sign, ValueText(info.unit, size));
}

const std::array<GuaranteeInfo, kGuaranteeCount>& Guarantees() {
  static constexpr std::array<GuaranteeInfo, kGuaranteeCount> kGuarantees = {{
      {"lost-acks", "durability"},
      {"linearizable", "linearizability"},
      {"read-your-writes", "read-your-writes"},
      {"monotonic-reads", "monotonic reads"},
      {"monotonic-writes", "monotonic writes"},
      {"writes-follow-reads", "writes-follow-reads"},
      {"phantoms", "data integrity"},
      {"at-most-once", "at-most-once execution"},
      {"convergence", "convergence"},
      {"scans", "scan consistency"},
      {"transactions", "serializability"},
      {"sums", "total balance"},
      {"fencing", "lock fencing"},
  }};
  return kGuarantees;
}

std::optional<std::size_t> FindGuarantee(Slice id) {
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
    if (id == Slice(Guarantees()[i].id)) return i;
  }
  return std::nullopt;
}

}  // namespace wringer::reports
