// The keys of [network], [disk], [clocks] and [cpu].
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/scenario/regions.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

void FinishLink(const DocValue& table, void* object, DiagnosticLog* log) {
  const auto& link = *static_cast<const LinkSpec*>(object);
  const bool one_way = !link.from.empty() && !link.to.empty();
  if (!link.between.empty() && link.between.size() != 2) {
    log->Error(Locate(table, "between").span,
               "`between` takes exactly two targets",
               "write between = [\"zone:east\", \"zone:west\"]");
  } else if (link.between.empty() ? !one_way
                                  : !link.from.empty() || !link.to.empty()) {
    log->Error(
        table.span, "a link needs either `between`, or `from` and `to`",
        "write `between = [a, b]` for both directions, or `from = a, to = b`");
  }
  if (!link.latency && !link.loss && !link.duplicate && !link.reorder &&
      !link.bandwidth) {
    log->Error(table.span, "this link override has no effect",
               "add latency, loss, duplicate, reorder or bandwidth");
  }
}

// `regions` is a shorthand for zones and links; a resolved dump prints only the
// zones and links. They depend on the number of nodes and clients, so
// SetRegions adds them after the whole file is read.
struct RegionsCodec {
  using Type = NetworkSpec;
  static constexpr Slice kType = "choice";
  static constexpr bool kTextual = true;
  static std::vector<Slice> Names() {
    std::vector<Slice> names;
    for (const Topology& topology : Topologies())
      names.push_back(topology.name);
    return names;
  }
  static void Read(const DocValue& value, const Field& field, NetworkSpec*,
                   DiagnosticLog* log) {
    if (value.is_string() && FindTopology(value.text) != nullptr) return;
    ReportWrongType(
        value, field, "a topology",
        absl::StrCat("write \"", absl::StrJoin(Names(), "\" or \""), "\""),
        log);
  }
  static std::optional<std::string> Write(const NetworkSpec&) { return {}; }
  static std::string Json(const Field&) { return ChoiceSchema(Names()); }
};

Field ProfileField() {
  Field field = WholeObjectField<NetworkProfileCodec>(
      "profile", "preset for the values below");
  field.assign = settings::AssignMember<NetworkSpec, &NetworkSpec::profile>;
  return field;
}

const Table& LinkTable() {
  using S = LinkSpec;
  static const Table kTable = InlineTable<S>(
      "Per-link overrides. Later entries take precedence.",
      {Value<TargetListCodec, &S::between>(
           "between",
           "two targets; applies to all links between them, in both directions",
           "[\"zone:east\", \"zone:west\"]"),
       Value<TargetListCodec, &S::from>(
           "from", "senders, to override only one direction", "\"n5\""),
       Value<TargetListCodec, &S::to>(
           "to", "receivers, to override only one direction", "\"n1\""),
       Value<OptionalCodec<DelayCodec>, &S::latency>(
           "latency", "overrides network.latency", "\"28ms..34ms\""),
       Value<OptionalCodec<ShareCodec>, &S::loss>(
           "loss", "overrides network.loss", "\"1%\""),
       Value<OptionalCodec<ShareCodec>, &S::duplicate>(
           "duplicate", "overrides network.duplicate", "\"1%\""),
       Value<OptionalCodec<ShareCodec>, &S::reorder>(
           "reorder", "overrides network.reorder", "\"1%\""),
       Value<OptionalCodec<BandwidthCodec>, &S::bandwidth>(
           "bandwidth", "overrides network.bandwidth", "\"10Mbit/s\"")},
      FinishLink);
  return kTable;
}

}  // namespace

const Table& ClusterTable() {
  using S = ClusterSpec;
  static const Table kTable = Section<S>(
      "The nodes, n1 to nN.",
      {Value<Count32, &S::nodes>("nodes", "number of nodes", "5")
           .Between(1, 999),
       Value<ZonesCodec, &S::zones>(
           "zones", "named groups of nodes, for use in links and faults",
           "{ east = [\"n1\", \"n2\"], west = [\"n3\"] }")});
  return kTable;
}

const Table& NetworkTable() {
  using S = NetworkSpec;
  using Q = LinkQuality;
  static const Table kTable = Section<S>(
      "The simulated network. `profile` sets the defaults, and explicit keys "
      "override them.",
      {ProfileField(),
       WholeObjectField<RegionsCodec>(
           "regions",
           "assign nodes and clients round-robin to three "
           "regions, with published inter-region latencies",
           "\"three-continents\""),
       Value<ChoiceCodec<MessageOrder>, &S::order>(
           "order", "message ordering on each link"),
       Value<DelayCodec, &S::quality, &Q::latency>(
           "latency",
           "one-way latency: a uniform range plus an exponential tail",
           "\"1ms..3ms + exp 500us\""),
       Value<ShareCodec, &S::quality, &Q::loss>(
           "loss", "percentage of messages dropped"),
       Value<ShareCodec, &S::quality, &Q::duplicate>(
           "duplicate", "percentage of messages duplicated"),
       Value<ShareCodec, &S::quality, &Q::reorder>(
           "reorder",
           "percentage of messages reordered; requires order = \"any\""),
       Value<DurationCodec, &S::quality, &Q::reorder_by>(
           "reorder_by", "max additional delay of a reordered message"),
       Value<BandwidthCodec, &S::quality, &Q::bandwidth>(
           "bandwidth", "bandwidth per link and direction", "\"1Gbit/s\""),
       Value<OptionalCodec<BandwidthCodec>, &S::port>(
           "port", "total outgoing bandwidth per node (default: unlimited)",
           "\"1Gbit/s\""),
       Rows<&S::links>("links", LinkTable,
                       "per-link overrides; later entries take precedence")});
  return kTable;
}

const Table& NetworkTableWithTcp() {
  static const Table kTable = [] {
    Table table = NetworkTable();
    table.fields.insert(
        table.fields.end() - 1,
        {Value<ShareCodec, &NetworkSpec::split>(
             "split",
             "percentage of TCP segments that arrive in two pieces, so that "
             "one read returns a part of a write; the second piece may be "
             "split again, or joined with later writes"),
         Value<FlagCodec, &NetworkSpec::unreachable>(
             "unreachable",
             "a machine that does not respond gives `EHOSTUNREACH`, after 3 s "
             "of a `connect`, instead of only a timeout")});
    return table;
  }();
  return kTable;
}

const Table& DiskTable() {
  using S = DiskSpec;
  static const Table kTable{
      .description = "The disk of every node.",
      .fields =
          {
              Value<ChoiceCodec<DiskDevice>, &S::device>(
                  "device", "device model, which determines I/O latency"),
              Value<OptionalCodec<DurationRangeCodec>, &S::flush>(
                  "flush",
                  "time to flush the device's write cache (default: depends on "
                  "`device`)",
                  "\"3ms..5ms\"")
                  .Between(0, 60 * kSecond),
              Value<ChoiceCodec<FileSystemProfile>, &S::file_system>(
                  "file_system",
                  "file system model, which determines which unsynced changes "
                  "may survive a power loss"),
              Value<SizeCodec, &S::capacity>("capacity", "size of the disk")
                  .Between(1 << 20, std::int64_t{1} << 42),
              Value<SizeCodec, &S::sector>("sector",
                                           "logical sector size: 512B or 4KiB")
                  .Between(512, 4096),
              Value<SizeCodec, &S::torn_writes>(
                  "torn_writes",
                  "granularity of torn writes on power loss; 0B disables torn "
                  "writes")
                  .Between(0, 4096),
              Value<ShareCodec, &S::torn_garbage>(
                  "torn_garbage",
                  "percentage of in-flight sectors that a power loss fills "
                  "with garbage",
                  "\"10%\""),
              Value<FlagCodec, &S::neighbour_damage>(
                  "neighbour_damage",
                  "let a power loss during a write corrupt adjacent bytes in "
                  "the same physical sector",
                  "true"),
              Value<ChoiceCodec<AfterFsyncError>, &S::after_fsync_error>(
                  "after_fsync_error",
                  "state of dirty pages after a failed sync"),
              Value<SizeCodec, &S::page_cache>("page_cache",
                                               "size of the page cache")
                  .Between(64 * 1024, std::int64_t{1} << 40),
          },
      .defaults = DefaultOf<S>,
      .validate = [](const DocValue& table, void* object, DiagnosticLog* log) {
        const auto& disk = *static_cast<const DiskSpec*>(object);
        if (disk.sector != 512 && disk.sector != 4096) {
          log->Error(Locate(table, "sector").span,
                     "`sector` must be 512 bytes or 4 KiB",
                     "write \"512B\" or \"4KiB\"");
        }
        if (disk.torn_writes % 512 != 0) {
          log->Error(
              Locate(table, "torn_writes").span,
              "`torn_writes` must be a multiple of 512 bytes",
              "write \"512B\", \"4KiB\", or \"0B\" to disable torn writes");
        }
        const bool ruins = disk.torn_garbage > 0 || disk.neighbour_damage;
        if (disk.torn_writes == 0 && ruins) {
          log->Error(
              Locate(table, "torn_writes").span,
              "`torn_garbage` and `neighbour_damage` require torn writes",
              "remove those keys, or remove `torn_writes`");
        }
      }};
  return kTable;
}

const Table& ClocksTable() {
  using S = ClockSpec;
  constexpr std::int64_t kDay = std::int64_t{86'400} * kSecond;
  static const Table kTable = Section<S>(
      "Clock skew and drift. Values are chosen at random, once per node.",
      {Value<DurationRangeCodec, &S::offset>(
           "offset", "offset of the wall clock", "\"-5ms..5ms\"")
           .Between(-kDay, kDay),
       Value<RateErrorRangeCodec, &S::drift>(
           "drift", "drift rate of the wall clock and the monotonic clock",
           "\"-80ppm..80ppm\"")
           .Between(-500'000, 500'000)});
  return kTable;
}

const Table& CpuTable() {
  using S = CpuSpec;
  static const Table kTable = Section<S>(
      "Simulated CPU costs. Each node has one core.",
      {Value<DurationCodec, &S::message>("message",
                                         "CPU time per message sent or handled")
           .Between(0, kSecond),
       Value<DurationCodec, &S::apply>("apply", "CPU time per command applied")
           .Between(0, kSecond),
       Value<DurationCodec, &S::kib>(
           "per_kib", "CPU time per KiB encoded, decoded or checksummed")
           .Between(0, kSecond)});
  return kTable;
}

}  // namespace wringer::sim
