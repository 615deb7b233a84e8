// The keys of [faults.random]: the faults that the nemesis may draw.
#include "sim/scenario/scenario.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

// One kind of random fault: `weight`, `for`, and its own parameters `more`.
template <typename S>
Table RandomFaultTable(Slice about, std::vector<Field> more) {
  std::vector<Field> out = {
      ValueIn<S, Count32, &RandomFault::weight>("weight", "relative frequency",
                                                "3")
          .Between(0, 1'000'000)
          .Required(),
      ValueIn<S, DurationRangeCodec, &RandomFault::duration>("for", "duration",
                                                             "\"100ms..5s\""),
  };
  out.insert(out.end(), more.begin(), more.end());
  return InlineTable<S>(about, std::move(out));
}

template <FaultKind kKind>
const Table& BasicRandomFaultTable() {
  static const Table kTable =
      RandomFaultTable<RandomFault>(InfoOf(kKind).about, {});
  return kTable;
}

template <FaultKind kKind>
const Table& PowerLossTable() {
  using S = RandomPowerLoss;
  static const Table kTable = RandomFaultTable<S>(
      InfoOf(kKind).about,
      {Value<ShareCodec, &S::keep>(
          "keep", "probability that each unsynced change survives")});
  return kTable;
}

const Table& PartitionTable() {
  using S = RandomPartition;
  static const Table kTable =
      RandomFaultTable<S>(InfoOf(FaultKind::kPartition).about,
                          {Value<FlagSetCodec<PartitionShapes>, &S::shapes>(
                              "shapes", "partition shapes to choose from")});
  return kTable;
}

const Table& LinkFaultTable() {
  using S = RandomLink;
  static const Table kTable = RandomFaultTable<S>(
      InfoOf(FaultKind::kLink).about,
      {Value<DelayCodec, &S::delay>("delay", "additional latency"),
       Value<ShareCodec, &S::loss>("loss", "percentage of messages dropped"),
       Value<ShareCodec, &S::duplicate>("duplicate",
                                        "percentage of messages duplicated"),
       Value<ShareCodec, &S::hold>("hold",
                                   "percentage of link faults that instead "
                                   "queue messages until the fault ends")});
  return kTable;
}

const Table& ClockStepTable() {
  using S = RandomClockStep;
  constexpr std::int64_t kDay = std::int64_t{86'400} * kSecond;
  static const Table kTable = RandomFaultTable<S>(
      InfoOf(FaultKind::kClockStep).about,
      {Value<DurationRangeCodec, &S::by>("by", "size of the clock jump")
           .Between(-kDay, kDay)});
  return kTable;
}

const Table& ClockDriftTable() {
  using S = RandomClockDrift;
  static const Table kTable = RandomFaultTable<S>(
      InfoOf(FaultKind::kClockDrift).about,
      {Value<RateErrorRangeCodec, &S::rate>("rate", "clock drift rate")
           .Between(-500'000, 500'000)});
  return kTable;
}

const Table& IoErrorTable() {
  using S = RandomIoError;
  static const Table kTable = RandomFaultTable<S>(
      InfoOf(FaultKind::kIoError).about,
      {Value<FlagSetCodec<IoCalls>, &S::on>("on", "I/O operations that fail"),
       Value<CountRangeCodec, &S::errors>("errors", "number of failures")
           .Between(1, 1'000'000)});
  return kTable;
}

const Table& IoHangTable() {
  using S = RandomIoHang;
  static const Table kTable = RandomFaultTable<S>(
      InfoOf(FaultKind::kIoHang).about,
      {Value<FlagSetCodec<IoCalls>, &S::on>("on", "I/O operations that hang")});
  return kTable;
}

const Table& SlowDiskTable() {
  using S = RandomSlowDisk;
  static const Table kTable = RandomFaultTable<S>(
      InfoOf(FaultKind::kSlowDisk).about,
      {Value<CountRangeCodec, &S::factor>("factor", "slowdown factor")
           .Between(2, 100'000)});
  return kTable;
}

const Table& BitRotTable() {
  using S = RandomBitRot;
  static const Table kTable = RandomFaultTable<S>(
      InfoOf(FaultKind::kBitRot).about,
      {Value<CountRangeCodec, &S::bits>("bits", "number of bits to flip")
           .Between(1, 4096)});
  return kTable;
}

const Table& LostWriteTable() {
  using S = RandomLostWrite;
  static const Table kTable = RandomFaultTable<S>(
      InfoOf(FaultKind::kLostWrite).about,
      {Value<CountRangeCodec, &S::writes>("writes", "number of lost writes")
           .Between(1, 1'000'000),
       Value<ShareCodec, &S::misdirected>(
           "misdirected",
           "percentage of faults that write the lost data to another page")});
  return kTable;
}

const Table& MisdirectedReadTable() {
  using S = RandomMisdirectedRead;
  static const Table kTable = RandomFaultTable<S>(
      InfoOf(FaultKind::kMisdirectedRead).about,
      {Value<CountRangeCodec, &S::reads>("reads", "number of misdirected reads")
           .Between(1, 1'000'000),
       Value<ShareCodec, &S::sticky>(
           "sticky",
           "percentage of faults that keep returning wrong data for a location "
           "until it is rewritten")});
  return kTable;
}

const Table& FaultLimitsTable() {
  using S = FaultLimits;
  static const Table kTable = InlineTable<S>(
      "Limits on faults. A random fault that would exceed a limit is dropped.",
      {Value<NodeLimitCodec, &S::down>(
           "down",
           "max number of nodes that are crashed, powered off, paused or wiped "
           "at the same time")
           .Between(0, 999),
       Value<Count32, &S::partitions>("partitions",
                                      "max number of concurrent partitions")
           .Between(0, 100),
       Value<Count32, &S::wiped>(
           "wiped", "max number of wipe and old-disk faults per run")
           .Between(0, 999),
       Value<FlagCodec, &S::with_timeline>(
           "with_timeline", "count timeline faults toward these limits")});
  return kTable;
}

}  // namespace

const Table& RandomFaultsTable() {
  using S = RandomFaultsSpec;
  static const Table kTable = Section<S>(
      "Random faults, generated from the seed before the run starts. Only the "
      "fault types that you list are injected.",
      {Value<DurationCodec, &S::from>("from", "earliest start time of a fault",
                                      "\"5s\""),
       Value<OptionalCodec<DurationCodec>, &S::until>(
           "until", "latest start time of a fault (default: run.length)",
           "\"28s\""),
       Value<DurationRangeCodec, &S::gap>("gap", "time between faults")
           .AtLeast(1),
       SubTable<&S::at_most>("at_most", FaultLimitsTable),
       Value<ShareCodec, &S::config>("config",
                                     "percentage of node faults that target a "
                                     "member of a Raft config service"),
       SubTable<&S::crash>("crash", BasicRandomFaultTable<FaultKind::kCrash>),
       SubTable<&S::power_loss>("power-loss",
                                PowerLossTable<FaultKind::kPowerLoss>),
       SubTable<&S::pause>("pause", BasicRandomFaultTable<FaultKind::kPause>),
       SubTable<&S::wipe>("wipe", BasicRandomFaultTable<FaultKind::kWipe>),
       SubTable<&S::partition>("partition", PartitionTable),
       SubTable<&S::link>("link", LinkFaultTable),
       SubTable<&S::clock_step>("clock-step", ClockStepTable),
       SubTable<&S::clock_drift>("clock-drift", ClockDriftTable),
       SubTable<&S::clock_freeze>(
           "clock-freeze", BasicRandomFaultTable<FaultKind::kClockFreeze>),
       SubTable<&S::disk_full>("disk-full",
                               BasicRandomFaultTable<FaultKind::kDiskFull>),
       SubTable<&S::io_error>("io-error", IoErrorTable),
       SubTable<&S::slow_disk>("slow-disk", SlowDiskTable),
       SubTable<&S::bit_rot>("bit-rot", BitRotTable),
       SubTable<&S::io_hang>("io-hang", IoHangTable),
       SubTable<&S::lost_write>("lost-write", LostWriteTable),
       SubTable<&S::os_crash>("os-crash", PowerLossTable<FaultKind::kOsCrash>),
       SubTable<&S::bad_sector>("bad-sector",
                                BasicRandomFaultTable<FaultKind::kBadSector>),
       SubTable<&S::ignored_sync>(
           "ignored-sync", BasicRandomFaultTable<FaultKind::kIgnoredSync>),
       SubTable<&S::old_disk>("old-disk",
                              BasicRandomFaultTable<FaultKind::kOldDisk>),
       SubTable<&S::misdirected_read>("misdirected-read",
                                      MisdirectedReadTable)});
  return kTable;
}

}  // namespace wringer::sim
