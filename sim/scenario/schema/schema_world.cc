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
    log->Error(table.span, "a link needs either `between`, or `from` and `to`",
               "write `between = [a, b]` for both ways, or `from = a, to = b`");
  }
  if (!link.latency && !link.loss && !link.duplicate && !link.reorder &&
      !link.bandwidth) {
    log->Error(table.span, "this link changes nothing",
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
    WrongType(
        value, field, "a topology",
        absl::StrCat("write \"", absl::StrJoin(Names(), "\" or \""), "\""),
        log);
  }
  static std::optional<std::string> Write(const NetworkSpec&) { return {}; }
  static std::string Json(const Field&) { return JsonChoice(Names()); }
};

const Table& LinkTable() {
  using S = LinkSpec;
  static const Table kTable = InlineTable<S>(
      "Overrides of single links; later entries take precedence.",
      {Value<TargetListCodec, &S::between>(
           "between", "two targets: every pair across them, both ways",
           "[\"zone:east\", \"zone:west\"]"),
       Value<TargetListCodec, &S::from>("from", "one way: the senders",
                                        "\"n5\""),
       Value<TargetListCodec, &S::to>("to", "one way: the receivers", "\"n1\""),
       Value<Maybe<DelayCodec>, &S::latency>("latency", "as above",
                                             "\"28ms..34ms\""),
       Value<Maybe<ShareCodec>, &S::loss>("loss", "as above", "\"1%\""),
       Value<Maybe<ShareCodec>, &S::duplicate>("duplicate", "as above",
                                               "\"1%\""),
       Value<Maybe<ShareCodec>, &S::reorder>("reorder", "as above", "\"1%\""),
       Value<Maybe<BandwidthCodec>, &S::bandwidth>("bandwidth", "as above",
                                                   "\"10Mbit/s\"")},
      FinishLink);
  return kTable;
}

}  // namespace

const Table& ClusterTable() {
  using S = ClusterSpec;
  static const Table kTable =
      Section<S>("The nodes, n1 to nN.",
                 {Value<Count32, &S::nodes>("nodes", "how many: n1 .. nN", "5")
                      .Between(1, 999),
                  Value<ZonesCodec, &S::zones>(
                      "zones", "groups of nodes, for links and faults",
                      "{ east = [\"n1\", \"n2\"], west = [\"n3\"] }")});
  return kTable;
}

const Table& NetworkTable() {
  using S = NetworkSpec;
  using Q = LinkQuality;
  static const Table kTable = Section<S>(
      "The message bus. `profile` sets every value below it; explicit keys "
      "override it.",
      {Whole<NetworkProfileCodec>("profile", "preset for the values below"),
       Whole<RegionsCodec>("regions",
                           "where nodes and clients are, in turn: three "
                           "regions, with published delays between them",
                           "\"three-continents\""),
       Value<ChoiceCodec<MessageOrder>, &S::order>(
           "order", "whether messages on one link may overtake each other"),
       Value<DelayCodec, &S::quality, &Q::latency>(
           "latency", "time on the wire: uniform, plus an exponential tail",
           "\"1ms..3ms + exp 500us\""),
       Value<ShareCodec, &S::quality, &Q::loss>("loss", "messages lost"),
       Value<ShareCodec, &S::quality, &Q::duplicate>(
           "duplicate", "messages that arrive twice"),
       Value<ShareCodec, &S::quality, &Q::reorder>(
           "reorder", "messages that are reordered (order = \"any\")"),
       Value<DurationCodec, &S::quality, &Q::reorder_by>("reorder_by",
                                                         "longest detour"),
       Value<BandwidthCodec, &S::quality, &Q::bandwidth>(
           "bandwidth", "of each directed link", "\"1Gbit/s\""),
       Value<Maybe<BandwidthCodec>, &S::port>(
           "port",
           "what a node can send in a second, to all others together; "
           "unset: unlimited",
           "\"1Gbit/s\""),
       Rows<&S::links>(
           "links", LinkTable,
           "overrides of single links; later ones take precedence")});
  return kTable;
}

const Table& DiskTable() {
  using S = DiskSpec;
  static const Table kTable{
      .about = "The disk of every node.",
      .fields =
          {
              Value<ChoiceCodec<DiskDevice>, &S::device>("device",
                                                         "service times"),
              Value<Maybe<DurationRangeCodec>, &S::flush>(
                  "flush",
                  "how long the device takes to make its cache durable; unset: "
                  "as `device` says",
                  "\"3ms..5ms\"")
                  .Between(0, 60 * kSecond),
              Value<ChoiceCodec<FileSystemProfile>, &S::file_system>(
                  "file_system",
                  "which unsynced changes may survive a power loss"),
              Value<SizeCodec, &S::capacity>("capacity", "size of the disk")
                  .Between(1 << 20, std::int64_t{1} << 42),
              Value<SizeCodec, &S::sector>("sector",
                                           "logical sector: 512B or 4KiB")
                  .Between(512, 4096),
              Value<SizeCodec, &S::torn_writes>(
                  "torn_writes",
                  "unit in which a power loss can lose parts of a write; 0B: "
                  "never")
                  .Between(0, 4096),
              Value<ShareCodec, &S::torn_garbage>(
                  "torn_garbage",
                  "sectors being written at a power loss that become garbage",
                  "\"10%\""),
              Value<FlagCodec, &S::neighbour_damage>(
                  "neighbour_damage",
                  "a power loss during a write may also corrupt adjacent "
                  "bytes, in the same physical sector",
                  "true"),
              Value<ChoiceCodec<AfterFsyncError>, &S::after_fsync_error>(
                  "after_fsync_error",
                  "what happens to pages whose sync failed"),
              Value<SizeCodec, &S::page_cache>("page_cache",
                                               "memory for file pages")
                  .Between(64 * 1024, std::int64_t{1} << 40),
          },
      .defaults = DefaultOf<S>,
      .finish = [](const DocValue& table, void* object, DiagnosticLog* log) {
        const auto& disk = *static_cast<const DiskSpec*>(object);
        if (disk.sector != 512 && disk.sector != 4096) {
          log->Error(Locate(table, "sector").span,
                     "a sector is 512 bytes or 4 KiB",
                     "write \"512B\" or \"4KiB\"");
        }
        if (disk.torn_writes % 512 != 0) {
          log->Error(Locate(table, "torn_writes").span,
                     "writes tear at multiples of 512 bytes",
                     "write \"512B\", \"4KiB\", or \"0B\" for never");
        }
        const bool ruins = disk.torn_garbage > 0 || disk.neighbour_damage;
        if (disk.torn_writes == 0 && ruins) {
          log->Error(
              Locate(table, "torn_writes").span,
              "a disk that writes everything whole corrupts no sector",
              "leave out torn_garbage and neighbour_damage, or torn_writes");
        }
      }};
  return kTable;
}

const Table& ClocksTable() {
  using S = ClockSpec;
  constexpr std::int64_t kDay = std::int64_t{86'400} * kSecond;
  static const Table kTable =
      Section<S>("The nodes' clocks; values are chosen once per node.",
                 {Value<DurationRangeCodec, &S::offset>(
                      "offset", "of the wall clock", "\"-5ms..5ms\"")
                      .Between(-kDay, kDay),
                  Value<RateErrorRangeCodec, &S::drift>(
                      "drift", "rate error of both clocks", "\"-80ppm..80ppm\"")
                      .Between(-500'000, 500'000)});
  return kTable;
}

const Table& CpuTable() {
  using S = CpuSpec;
  static const Table kTable = Section<S>(
      "CPU time of a node's work. Every node has one core.",
      {Value<DurationCodec, &S::message>("message",
                                         "per message sent or handled")
           .Between(0, kSecond),
       Value<DurationCodec, &S::apply>("apply", "per command executed")
           .Between(0, kSecond),
       Value<DurationCodec, &S::kib>("kib",
                                     "per KiB encoded, decoded or checksummed")
           .Between(0, kSecond)});
  return kTable;
}

}  // namespace wringer::sim
