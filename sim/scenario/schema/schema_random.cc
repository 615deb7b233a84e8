// The keys of [faults.random]: the faults that the nemesis may draw.
#include "sim/scenario/scenario.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

// One kind of random fault: `weight`, `for`, and its own parameters `more`.
template <typename S>
Table KindTable(Slice about, std::vector<Field> more) {
  std::vector<Field> out = {
      ValueIn<S, Count32, &RandomFault::weight>(
          "weight", "how often, relative to the other kinds", "3")
          .Between(0, 1'000'000)
          .Required(),
      ValueIn<S, DurationRangeCodec, &RandomFault::duration>("for", "how long",
                                                             "\"100ms..5s\""),
  };
  out.insert(out.end(), more.begin(), more.end());
  return InlineTable<S>(about, std::move(out));
}

const Table& PlainTable() {
  static const Table kTable =
      KindTable<RandomFault>("A kind without parameters of its own.", {});
  return kTable;
}

const Table& PowerLossTable() {
  using S = RandomPowerLoss;
  static const Table kTable =
      KindTable<S>("Faults that lose the page cache.",
                   {Value<ShareCodec, &S::keep>(
                       "keep", "probability that an unsynced piece survives")});
  return kTable;
}

const Table& PartitionTable() {
  using S = RandomPartition;
  static const Table kTable = KindTable<S>(
      "Partitions.", {Value<FlagSetCodec<PartitionShapes>, &S::shapes>(
                         "shapes", "which shapes")});
  return kTable;
}

const Table& LinkFaultTable() {
  using S = RandomLink;
  static const Table kTable = KindTable<S>(
      "Bad links.",
      {Value<DelayCodec, &S::delay>("delay", "added to the latency"),
       Value<ShareCodec, &S::loss>("loss", "messages lost"),
       Value<ShareCodec, &S::duplicate>("duplicate",
                                        "messages that arrive twice"),
       Value<ShareCodec, &S::hold>(
           "hold", "percentage of link faults that hold messages instead")});
  return kTable;
}

const Table& ClockStepTable() {
  using S = RandomClockStep;
  constexpr std::int64_t kDay = std::int64_t{86'400} * kSecond;
  static const Table kTable =
      KindTable<S>("Jumps of the wall clock.",
                   {Value<DurationRangeCodec, &S::by>("by", "how far")
                        .Between(-kDay, kDay)});
  return kTable;
}

const Table& ClockDriftTable() {
  using S = RandomClockDrift;
  static const Table kTable =
      KindTable<S>("Clocks that run fast or slow.",
                   {Value<RateErrorRangeCodec, &S::rate>("rate", "how fast")
                        .Between(-500'000, 500'000)});
  return kTable;
}

const Table& IoErrorTable() {
  using S = RandomIoError;
  static const Table kTable = KindTable<S>(
      "Failing file operations.",
      {Value<FlagSetCodec<IoCalls>, &S::on>("on", "which calls"),
       Value<CountRangeCodec, &S::errors>("errors", "how many fail")
           .Between(1, 1'000'000)});
  return kTable;
}

const Table& IoHangTable() {
  using S = RandomIoHang;
  static const Table kTable =
      KindTable<S>("File operations that never return.",
                   {Value<FlagSetCodec<IoCalls>, &S::on>("on", "which calls")});
  return kTable;
}

const Table& SlowDiskTable() {
  using S = RandomSlowDisk;
  static const Table kTable = KindTable<S>(
      "Slow disks.", {Value<CountRangeCodec, &S::factor>(
                          "factor", "how many times longer the disk takes")
                          .Between(2, 100'000)});
  return kTable;
}

const Table& BitRotTable() {
  using S = RandomBitRot;
  static const Table kTable = KindTable<S>(
      "Stored bits that flip.",
      {Value<CountRangeCodec, &S::bits>("bits", "how many").Between(1, 4096)});
  return kTable;
}

const Table& LostWriteTable() {
  using S = RandomLostWrite;
  static const Table kTable = KindTable<S>(
      "Writes that a disk reports as synced, and loses.",
      {Value<CountRangeCodec, &S::writes>("writes", "how many")
           .Between(1, 1'000'000),
       Value<ShareCodec, &S::misdirected>(
           "misdirected",
           "percentage of faults whose bytes overwrite another page")});
  return kTable;
}

const Table& MisdirectedReadTable() {
  using S = RandomMisdirectedRead;
  static const Table kTable = KindTable<S>(
      "Reads that return data from the wrong offset.",
      {Value<CountRangeCodec, &S::reads>("reads", "how many")
           .Between(1, 1'000'000),
       Value<ShareCodec, &S::sticky>("sticky",
                                     "percentage of faults after which these "
                                     "places stay wrong until they are "
                                     "rewritten")});
  return kTable;
}

const Table& AtMostTable() {
  using S = FaultLimits;
  static const Table kTable = InlineTable<S>(
      "What may be wrong at the same time.",
      {Value<NodeLimitCodec, &S::down>(
           "down", "nodes crashed, without power, paused or wiped")
           .Between(0, 999),
       Value<Count32, &S::partitions>("partitions", "at one time")
           .Between(0, 100),
       Value<Count32, &S::wiped>("wiped", "in the whole run").Between(0, 999),
       Value<FlagCodec, &S::with_timeline>(
           "with_timeline",
           "random faults leave room for those of the timeline")});
  return kTable;
}

}  // namespace

const Table& RandomFaultsTable() {
  using S = RandomFaultsSpec;
  static const Table kTable = Section<S>(
      "Random faults, generated from the seed before the run starts. A kind "
      "that is not named never happens.",
      {Value<DurationCodec, &S::from>(
           "from", "no fault begins before this time", "\"5s\""),
       Value<Maybe<DurationCodec>, &S::until>(
           "until", "no fault begins after this time; unset: run.length",
           "\"28s\""),
       Value<DurationRangeCodec, &S::gap>("gap", "between two faults")
           .AtLeast(1),
       SubTable<&S::at_most>("at_most", AtMostTable),
       Value<ShareCodec, &S::config>(
           "config",
           "percentage of node faults that hit a member of a raft config "
           "service"),
       SubTable<&S::crash>("crash", PlainTable),
       SubTable<&S::power_loss>("power-loss", PowerLossTable),
       SubTable<&S::pause>("pause", PlainTable),
       SubTable<&S::wipe>("wipe", PlainTable),
       SubTable<&S::partition>("partition", PartitionTable),
       SubTable<&S::link>("link", LinkFaultTable),
       SubTable<&S::clock_step>("clock-step", ClockStepTable),
       SubTable<&S::clock_drift>("clock-drift", ClockDriftTable),
       SubTable<&S::clock_freeze>("clock-freeze", PlainTable),
       SubTable<&S::disk_full>("disk-full", PlainTable),
       SubTable<&S::io_error>("io-error", IoErrorTable),
       SubTable<&S::slow_disk>("slow-disk", SlowDiskTable),
       SubTable<&S::bit_rot>("bit-rot", BitRotTable),
       SubTable<&S::io_hang>("io-hang", IoHangTable),
       SubTable<&S::lost_write>("lost-write", LostWriteTable),
       SubTable<&S::os_crash>("os-crash", PowerLossTable),
       SubTable<&S::bad_sector>("bad-sector", PlainTable),
       SubTable<&S::ignored_sync>("ignored-sync", PlainTable),
       SubTable<&S::old_disk>("old-disk", PlainTable),
       SubTable<&S::misdirected_read>("misdirected-read",
                                      MisdirectedReadTable)});
  return kTable;
}

}  // namespace wringer::sim
