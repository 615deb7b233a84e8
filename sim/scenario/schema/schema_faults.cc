// The keys of [faults]: the timeline and its triggers. Which keys a fault takes
// depends on its kind.

#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

template <typename... Kinds>
constexpr std::uint32_t Of(Kinds... kinds) {
  return ((std::uint32_t{1} << static_cast<unsigned>(kinds)) | ...);
}

// A bit mask of the kinds for which `is` returns true.
constexpr std::uint32_t Where(bool (*is)(const FaultKindInfo&)) {
  std::uint32_t kinds = 0;
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    if (is(kFaultKinds[i])) kinds |= Of(FaultKind(i));
  }
  return kinds;
}

using K = FaultKind;
constexpr std::uint32_t kPartitions = Of(K::kPartition);
constexpr std::uint32_t kLinks = Of(K::kLink);
constexpr std::uint32_t kShards = Where([](const FaultKindInfo& kind) {
  return kind.hits == FaultTargets::kShard;
});
constexpr std::uint32_t kOnNodes = Where([](const FaultKindInfo& kind) {
  return kind.hits == FaultTargets::kNodes;
});
constexpr std::uint32_t kLasting =
    Where([](const FaultKindInfo& kind) { return !kind.instant; });

std::uint32_t KindsOfRow(const DocValue& row) {
  const DocEntry* kind = row.Find("do");
  if (kind != nullptr && kind->value.is_string()) {
    if (auto known = FindName<FaultKind>(kind->value.text)) {
      return Of(*known);
    }
  }
  return ~std::uint32_t{0};
}

std::uint32_t KindsOfFault(const void* fault) {
  return Of(static_cast<const FaultSpec*>(fault)->kind);
}

// The keys that say what a trigger waits for.
constexpr Slice kMilestones[] = {"mark",  "event", "role", "fault",
                                 "ended", "log",   "call", "function"};

void FinishTrigger(const DocValue& table, void*, DiagnosticLog* log) {
  int found = 0;
  for (Slice key : kMilestones) {
    found += table.Find(key) != nullptr ? 1 : 0;
  }
  if (found != 1) {
    log->Error(
        table.span,
        found == 0 ? "this trigger waits for nothing"
                   : "this trigger waits for several things",
        "name one of mark, event, role, fault, ended, log, call, "
        "function: when = { event = \"disk-sync\", node = \"n1\", count = 3 }");
  }
}

const Table& TriggerTable() {
  using S = FaultTrigger;
  static const Table kTable = InlineTable<S>(
      "What makes a fault fire, instead of a time. Takes one of the first "
      "eight keys.",
      {Whole<OnMarkCodec>(
           "mark",
           "a coverage probe (a mark in the code) is reached; for your own "
           "system, a `sometimes` assertion of this name holds",
           "\"wal.torn_tail\""),
       Whole<OnEventCodec>("event", "an event happens", "\"disk-sync\""),
       Whole<OnRoleCodec>("role", "a node becomes leader or follower",
                          "\"leader\""),
       Whole<OnFaultCodec>("fault", "the fault with this id fires", "\"cut\""),
       Whole<OnEndCodec>("ended", "the fault with this id ends", "\"cut\""),
       Whole<OnLogCodec>("log", "your own system: a node prints this text",
                         "\"sending snapshot\""),
       Whole<OnCallCodec>("call",
                          "programs: a thread is about to make this syscall, "
                          "and waits until the fault has fired",
                          "\"rename\""),
       Whole<OnFunctionCodec>(
           "function",
           "programs: a thread enters a function with this name, where * "
           "matches anything, and waits until the fault has fired",
           "\"*.applySnapshot\""),
       Value<OptionalTextCodec, &S::file>(
           "file",
           "call: only on this path below /data, where * matches anything; or "
           "\"socket\"",
           "\"wal/*.log\""),
       Value<Maybe<TargetCodec>, &S::node>(
           "node", "only on this node; unset: on any node", "\"old-leader\""),
       Value<Maybe<DurationCodec>, &S::from>(
           "from",
           "count only from this time of the load; unset: from the boot",
           "\"2s\""),
       Value<Count64, &S::count>("count", "the n-th time").AtLeast(1),
       Value<DurationCodec, &S::after>("after",
                                       "how much later the fault fires")},
      FinishTrigger);
  return kTable;
}

// The keys `when` and `at` both set FaultSpec::trigger. `when` is absent if the
// trigger is a time.
Field WhenField() {
  Field f = SubTable<&FaultSpec::trigger>("when", TriggerTable);
  f.find = [](const void* object) -> const void* {
    const FaultTrigger& trigger =
        static_cast<const FaultSpec*>(object)->trigger;
    return trigger.kind == FaultTrigger::Kind::kAt ? nullptr : &trigger;
  };
  return f;
}

// What other tools call our faults, and how to write that here.
constexpr std::pair<Slice, Slice> kUsualWords[] = {
    {"kill",
     "write do = \"crash\" to kill the process, or \"power-loss\" for the "
     "machine"},
    {"restart",
     "write do = \"crash\", for = \"1s\": the node starts again after that "
     "time"},
    {"reboot",
     "write do = \"power-loss\", for = \"1s\": the node starts again after "
     "that time"},
    {"stop",
     "write do = \"crash\" to kill the process, or \"pause\" to suspend it"},
    {"start", "give the crash a `for`, or end it with do = \"heal\""},
    {"isolate", "write do = \"partition\", isolate = \"n1\""},
    {"delay", "write do = \"link\", with `delay`"},
    {"drop", "write do = \"link\", with `loss`"},
    {"skew", "write do = \"clock-step\", or \"clock-drift\""},
    {"corrupt", "write do = \"bit-rot\", or \"bad-sector\""},
};

struct FaultKindCodec : ChoiceCodec<FaultKind> {
  static void Read(const DocValue& value, const Field& field, FaultKind* out,
                   DiagnosticLog* log) {
    for (const auto& [word, help] : kUsualWords) {
      if (!value.is_string() || value.text != word) continue;
      log->Error(value.span, absl::StrCat("unknown fault \"", word, "\""),
                 std::string(help));
      return;
    }
    ChoiceCodec::Read(value, field, out, log);
  }
};

const std::vector<Field>& CommonFields() {
  using S = FaultSpec;
  static const std::vector<Field> kFields = {
      Value<TextCodec, &S::id>(
          "id", "a unique name; unset: its kind, as crash, crash-2", "\"cut\""),
      Value<AtCodec, &S::trigger>("at", "when, in simulated time", "\"2s\""),
      WhenField(),
      Value<FaultKindCodec, &S::kind>("do", "the kind of fault",
                                      "\"partition\"")
          .Required(),
      Value<TargetListCodec, &S::nodes>("node", "the nodes to hit",
                                        "\"leader\"")
          .For(kOnNodes),
      Value<Maybe<DurationRangeCodec>, &S::duration>(
          "for", "how long; unset: until a heal, or settling", "\"1s..3s\"")
          .For(kLasting),
      Value<Maybe<DurationCodec>, &S::every>(
          "every", "the fault strikes again after this time", "\"10s\"")
          .AtLeast(kMillisecond),
      Value<Maybe<Count32>, &S::times>(
          "times", "how often it strikes; unset: until the load ends", "5")
          .Between(1, kMaxRepeats),
  };
  return kFields;
}

const std::vector<Field>& NetworkFields() {
  using S = FaultSpec;
  using P = PartitionParams;
  using L = LinkParams;
  static const std::vector<Field> kFields = {
      Value<SidesCodec, &S::partition, &P::sides>(
          "sides",
          "groups of nodes; the links between different groups are cut",
          "[[\"leader\"], [\"others\"]]")
          .For(kPartitions),
      Value<TargetListCodec, &S::partition, &P::isolate>(
          "isolate",
          "nodes cut off from every other replica and from the config service",
          "\"leader\"")
          .For(kPartitions),
      Value<TargetListCodec, &S::partition, &P::except>(
          "except", "isolate: nodes that they still reach", "\"config\"")
          .For(kPartitions),
      Value<TargetListCodec, &S::partition, &P::from>(
          "from", "one way: the senders whose messages are lost", "\"n1\"")
          .For(kPartitions),
      Value<TargetListCodec, &S::partition, &P::to>(
          "to", "one way: the receivers", "\"n2\"")
          .For(kPartitions),
      Value<Maybe<TargetCodec>, &S::partition, &P::bridge>(
          "bridge", "reaches both halves, which do not reach each other",
          "\"n3\"")
          .For(kPartitions),
      Value<TargetListCodec, &S::link, &L::between>(
          "between", "two targets, both ways", "[\"n1\", \"n2\"]")
          .For(kLinks),
      Value<TargetListCodec, &S::link, &L::from>("from", "one way: senders",
                                                 "\"n1\"")
          .For(kLinks),
      Value<TargetListCodec, &S::link, &L::to>("to", "one way: receivers",
                                               "\"n2\"")
          .For(kLinks),
      Value<DelayCodec, &S::link, &L::delay>("delay", "added to the latency",
                                             "\"10ms..50ms\"")
          .For(kLinks),
      Value<Maybe<ShareCodec>, &S::link, &L::stragglers>(
          "stragglers", "only this share of the messages gets `delay`",
          "\"10%\"")
          .For(kLinks),
      Value<ShareCodec, &S::link, &L::loss>("loss", "messages lost", "\"20%\"")
          .For(kLinks),
      Value<ShareCodec, &S::link, &L::duplicate>(
          "duplicate", "messages that arrive twice", "\"5%\"")
          .For(kLinks),
      Value<ShareCodec, &S::link, &L::reorder>(
          "reorder", "messages that are reordered (network.order = \"any\")",
          "\"5%\"")
          .For(kLinks),
      Value<NewBandwidthCodec, &S::link, &L::bandwidth>(
          "bandwidth", "limits the bandwidth of the link", "\"1Mbit/s\"")
          .AtLeast(1)
          .For(kLinks),
      Value<FlagCodec, &S::link, &L::hold>(
          "hold", "hold every message until the fault ends", "true")
          .For(kLinks),
  };
  return kFields;
}

const std::vector<Field>& NodeFields() {
  using S = FaultSpec;
  constexpr std::int64_t kDay = std::int64_t{86'400} * kSecond;
  static const std::vector<Field> kFields = {
      Value<ShareCodec, &S::keep>(
          "keep", "probability that an unsynced piece survives", "\"50%\"")
          .For(Of(K::kPowerLoss, K::kOsCrash)),
      Value<Count64, &S::state>(
          "state",
          "not 0: replaces `keep` by the n-th of the states that the power "
          "loss may leave, at most 64; higher numbers lose more",
          "3")
          .For(Of(K::kPowerLoss)),
      Value<DurationCodec, &S::by>("by", "how far the clock jumps",
                                   "\"-400ms\"")
          .Between(-kDay, kDay)
          .For(Of(K::kClockStep)),
      Value<RateErrorCodec, &S::rate>("rate", "rate error of the clocks",
                                      "\"500ppm\"")
          .Between(-500'000, 500'000)
          .For(Of(K::kClockDrift)),
  };
  return kFields;
}

const std::vector<Field>& DiskFields() {
  using S = FaultSpec;
  static const std::vector<Field> kFields = {
      Value<SizeCodec, &S::spare>("spare", "bytes that may still be written",
                                  "\"4KiB\"")
          .For(Of(K::kDiskFull)),
      Value<FlagSetCodec<IoCalls>, &S::on>(
          "on",
          "which calls fail or hang; names: changes of names, and syncs of "
          "directories; journal: commits of the file system, which turns "
          "read-only until it is mounted again; write-back: of the page "
          "cache, which the next sync reports",
          "[\"write\", \"sync\"]")
          .For(Of(K::kIoError, K::kIoHang)),
      Value<Count64, &S::errors>(
          "errors", "how many of each kind of call fail; 0: all until the end",
          "3")
          .For(Of(K::kIoError)),
      Value<Count64, &S::writes>("writes",
                                 "how many are lost; 0: all until the end", "3")
          .For(Of(K::kLostWrite)),
      Value<FlagCodec, &S::misdirected>(
          "misdirected", "the lost bytes overwrite another page", "true")
          .For(Of(K::kLostWrite)),
      Value<Count64, &S::reads>("reads",
                                "how many are wrong; 0: all until the end", "3")
          .For(Of(K::kMisdirectedRead)),
      Value<FlagCodec, &S::sticky>(
          "sticky", "these places stay wrong until they are rewritten", "true")
          .For(Of(K::kMisdirectedRead)),
      Value<FlagCodec, &S::snapshot>(
          "snapshot",
          "the disk as a whole goes back, like that of a virtual machine; else "
          "files are copied back, which a node can notice",
          "true")
          .For(Of(K::kOldDisk)),
      Value<ChoiceCodec<FileClass>, &S::files>("files", "only these files",
                                               "\"wal\"")
          .For(Of(K::kIoError, K::kIoHang, K::kBitRot, K::kBadSector,
                  K::kLostWrite, K::kMisdirectedRead)),
      Value<OptionalTextCodec, &S::path>("path",
                                         "only files whose path contains this "
                                         "text, or matches it if it has a *",
                                         "\"wal/*.log\"")
          .For(Of(K::kIoError, K::kIoHang, K::kBitRot, K::kBadSector,
                  K::kLostWrite, K::kMisdirectedRead)),
      Value<NodeCodec, &S::disk_of>("from", "whose disk the node gets",
                                    "\"n1\"")
          .For(Of(K::kForeignDisk)),
      Value<Count32, &S::factor>(
          "factor", "how many times longer the disk, or the CPU, takes", "50")
          .Between(2, 100'000)
          .For(Of(K::kSlowDisk, K::kSlowCpu)),
      Value<CountRangeCodec, &S::bits>("bits", "how many flip", "\"1..8\"")
          .Between(1, 4096)
          .For(Of(K::kBitRot)),
  };
  return kFields;
}

const std::vector<Field>& CommandFields() {
  using S = FaultSpec;
  static const std::vector<Field> kFields = {
      Value<ChoiceCodec<ConfigAction>, &S::config>(
          "action", "what is done with the node", "\"grant\"")
          .For(Of(K::kConfig)),
      Value<NodeListCodec, &S::in_sync>(
          "in_sync",
          "grant: the new in-sync set; empty: the config service decides",
          "[\"n2\", \"n3\"]")
          .For(Of(K::kConfig)),
      Value<ChoiceCodec<MembershipAction>, &S::membership>(
          "action", "what is done with the node", "\"add\"")
          .For(Of(K::kMembership)),
      Value<TextCodec, &S::key>(
          "key",
          "split: first key of the new shard; move, merge: any key of it",
          "\"k500\"")
          .For(kShards),
      Value<Count32, &S::group>(
          "group", "group that gets the shard, or whose members change", "3")
          .Between(0, 1000)
          .For(Of(K::kMoveShard, K::kMembership)),
      Value<TextListCodec, &S::faults>("faults", "ids to end; empty: all",
                                       "[\"cut\"]")
          .For(Of(K::kHeal)),
  };
  return kFields;
}

std::vector<Field> FaultFields() {
  std::vector<Field> out = CommonFields();
  for (const auto* more :
       {&NetworkFields(), &NodeFields(), &DiskFields(), &CommandFields()}) {
    out.insert(out.end(), more->begin(), more->end());
  }
  return out;
}

const Table& FaultTable() {
  static const Table kTable{.about = "One fault of the timeline.",
                            .style = TableStyle::kInline,
                            .fields = FaultFields(),
                            .defaults = DefaultOf<FaultSpec>,
                            .kinds_of = KindsOfRow,
                            .kinds_of_object = KindsOfFault,
                            .kind_names = NamesOf<FaultKind>,
                            .finish = FinishFault};
  return kTable;
}

}  // namespace

const Table& FaultsTable() {
  using S = FaultsSpec;
  static const Table kTable =
      Section<S>("The faults of the run.",
                 {Rows<&S::timeline>("timeline", FaultTable,
                                     "explicit faults, one per line"),
                  SubTable<&S::random>("random", RandomFaultsTable)});
  return kTable;
}

}  // namespace wringer::sim
