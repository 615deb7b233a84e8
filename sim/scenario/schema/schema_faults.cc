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
constexpr std::uint64_t KindMask(Kinds... kinds) {
  return ((std::uint64_t{1} << static_cast<unsigned>(kinds)) | ...);
}

// A bit mask of the kinds for which `is` returns true.
constexpr std::uint64_t KindsWhere(bool (*is)(const FaultKindInfo&)) {
  std::uint64_t kinds = 0;
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    if (is(kFaultKinds[i])) kinds |= KindMask(FaultKind(i));
  }
  return kinds;
}

using K = FaultKind;
constexpr std::uint64_t kPartitionKinds = KindMask(K::kPartition);
constexpr std::uint64_t kLinkKinds = KindMask(K::kLink);
constexpr std::uint64_t kShardKinds = KindsWhere([](const FaultKindInfo& kind) {
  return kind.targets == FaultTargets::kShard;
});
constexpr std::uint64_t kNodeFaultKinds =
    KindsWhere([](const FaultKindInfo& kind) {
      return kind.targets == FaultTargets::kNodes;
    });
constexpr std::uint64_t kKindsWithDuration =
    KindsWhere([](const FaultKindInfo& kind) { return !kind.is_instant; });

std::uint64_t KindsOfRow(const DocValue& row) {
  const DocEntry* kind = row.Find("do");
  if (kind != nullptr && kind->value.is_string()) {
    if (auto known = FindName<FaultKind>(kind->value.text)) {
      return KindMask(*known);
    }
  }
  return ~std::uint64_t{0};
}

std::uint64_t KindsOfFault(const void* fault) {
  return KindMask(static_cast<const FaultSpec*>(fault)->kind);
}

// The keys that say what a trigger waits for.
constexpr Slice kTriggerKeys[] = {"mark",  "event", "role", "fault",
                                  "ended", "log",   "call", "function"};

void FinishTrigger(const DocValue& table, void*, DiagnosticLog* log) {
  int found = 0;
  for (Slice key : kTriggerKeys) {
    found += table.Find(key) != nullptr ? 1 : 0;
  }
  if (found != 1) {
    log->Error(
        table.span,
        found == 0 ? "trigger has no condition"
                   : "trigger has more than one condition",
        "specify one of mark, event, role, fault, ended, log, call, function: "
        "when = { event = \"disk-sync\", node = \"n1\", count = 3 }");
  }
}

const Table& TriggerTable() {
  using S = FaultTrigger;
  static const Table kTable = InlineTable<S>(
      "A trigger that fires the fault, as an alternative to `at`. Exactly one "
      "of the first eight keys is required.",
      {WholeObjectField<OnMarkCodec>(
           "mark",
           "fire when this coverage probe is reached or, in your own system, "
           "when this `sometimes` assertion holds",
           "\"wal.torn_tail\""),
       WholeObjectField<OnEventCodec>("event", "fire when this event occurs",
                                      "\"disk-sync\""),
       WholeObjectField<OnRoleCodec>("role", "fire when a node takes this role",
                                     "\"leader\""),
       WholeObjectField<OnFaultCodec>(
           "fault", "fire when the fault with this ID fires", "\"cut\""),
       WholeObjectField<OnEndCodec>(
           "ended", "fire when the fault with this ID ends", "\"cut\""),
       WholeObjectField<OnLogCodec>(
           "log", "your own system only: fire when a node prints this text",
           "\"sending snapshot\""),
       WholeObjectField<OnCallCodec>(
           "call",
           "programs only: fire just before this syscall; the "
           "calling thread waits until the fault has fired",
           "\"rename\""),
       WholeObjectField<OnFunctionCodec>(
           "function",
           "programs only: fire on entry to this function (* is a wildcard); "
           "the thread waits until the fault has fired",
           "\"*.applySnapshot\""),
       Value<OptionalTextCodec, &S::file>(
           "file",
           "restrict `call` to this path under /data (* is a wildcard), or to "
           "sockets with \"socket\", \"socket on 80\" or \"socket to 5432\"",
           "\"wal/*.log\""),
       Value<OptionalCodec<TargetCodec>, &S::node>(
           "node", "restrict the trigger to this node (default: any node)",
           "\"old-leader\""),
       Value<OptionalCodec<DurationCodec>, &S::from>(
           "from",
           "ignore occurrences before this time, measured from the start of "
           "the load (default: count from boot)",
           "\"2s\""),
       Value<Count64, &S::count>("count", "fire on the nth occurrence")
           .AtLeast(1),
       Value<DurationCodec, &S::after>(
           "after", "delay between the trigger and the fault")},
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
constexpr std::pair<Slice, Slice> kFaultSynonyms[] = {
    {"kill",
     "write do = \"crash\" to kill the process, or \"power-loss\" for the "
     "machine"},
    {"restart",
     "write do = \"crash\", for = \"1s\": the node restarts after that time"},
    {"reboot",
     "write do = \"power-loss\", for = \"1s\": the node restarts after that "
     "time"},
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
    for (const auto& [word, help] : kFaultSynonyms) {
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
          "id",
          "unique ID; defaults to the fault type, as in crash and crash-2",
          "\"cut\""),
      Value<AtTimeCodec, &S::trigger>(
          "at", "simulated time at which the fault fires", "\"2s\""),
      WhenField(),
      Value<FaultKindCodec, &S::kind>("do", "fault type", "\"partition\"")
          .Required(),
      Value<TargetListCodec, &S::nodes>("node", "target nodes", "\"leader\"")
          .OnlyForKinds(kNodeFaultKinds),
      Value<OptionalCodec<DurationRangeCodec>, &S::duration>(
          "for",
          "duration; if unset, the fault lasts until a heal or the settle "
          "phase",
          "\"1s..3s\"")
          .OnlyForKinds(kKindsWithDuration),
      Value<OptionalCodec<DurationCodec>, &S::every>(
          "every", "interval at which the fault repeats", "\"10s\"")
          .AtLeast(kMillisecond),
      Value<OptionalCodec<Count32>, &S::times>(
          "times",
          "number of times the fault fires; if "
          "unset, it repeats until the load ends",
          "5")
          .Between(1, kMaxRepeats),
      Value<FlagCodec, &S::optional>(
          "optional",
          "let the run pass even if this step does not happen; a refused "
          "operator command is then not retried",
          "true"),
      Value<FlagCodec, &S::trigger, &FaultTrigger::service_clock>(
          "service_clock",
          "do not count the time from the death of a node until the next "
          "acknowledged write in `at` and `when.from`",
          "true"),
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
          .OnlyForKinds(kPartitionKinds),
      Value<TargetListCodec, &S::partition, &P::isolate>(
          "isolate",
          "nodes to isolate from all other replicas and the config service",
          "\"leader\"")
          .OnlyForKinds(kPartitionKinds),
      Value<TargetListCodec, &S::partition, &P::except>(
          "except", "nodes that remain reachable from the isolated nodes",
          "\"config\"")
          .OnlyForKinds(kPartitionKinds),
      Value<TargetListCodec, &S::partition, &P::from>(
          "from", "senders whose messages are dropped in a one-way partition",
          "\"n1\"")
          .OnlyForKinds(kPartitionKinds),
      Value<TargetListCodec, &S::partition, &P::to>(
          "to", "receivers in a one-way partition", "\"n2\"")
          .OnlyForKinds(kPartitionKinds),
      Value<OptionalCodec<TargetCodec>, &S::partition, &P::bridge>(
          "bridge", "node that stays connected to both sides", "\"n3\"")
          .OnlyForKinds(kPartitionKinds),
      Value<TargetListCodec, &S::link, &L::between>(
          "between", "two targets whose links are affected in both directions",
          "[\"n1\", \"n2\"]")
          .OnlyForKinds(kLinkKinds),
      Value<TargetListCodec, &S::link, &L::from>(
          "from", "senders, to affect only one direction", "\"n1\"")
          .OnlyForKinds(kLinkKinds),
      Value<TargetListCodec, &S::link, &L::to>(
          "to", "receivers, to affect only one direction", "\"n2\"")
          .OnlyForKinds(kLinkKinds),
      Value<DelayCodec, &S::link, &L::delay>("delay", "additional latency",
                                             "\"10ms..50ms\"")
          .OnlyForKinds(kLinkKinds),
      Value<OptionalCodec<ShareCodec>, &S::link, &L::stragglers>(
          "stragglers", "apply `delay` to only this percentage of messages",
          "\"10%\"")
          .OnlyForKinds(kLinkKinds),
      Value<ShareCodec, &S::link, &L::loss>(
          "loss", "percentage of messages dropped", "\"20%\"")
          .OnlyForKinds(kLinkKinds),
      Value<ShareCodec, &S::link, &L::duplicate>(
          "duplicate", "percentage of messages duplicated", "\"5%\"")
          .OnlyForKinds(kLinkKinds),
      Value<ShareCodec, &S::link, &L::reorder>(
          "reorder",
          "percentage of messages reordered; requires network.order = \"any\"",
          "\"5%\"")
          .OnlyForKinds(kLinkKinds),
      Value<BandwidthOverrideCodec, &S::link, &L::bandwidth>(
          "bandwidth", "bandwidth limit of the link", "\"1Mbit/s\"")
          .AtLeast(1)
          .OnlyForKinds(kLinkKinds),
      Value<FlagCodec, &S::link, &L::hold>(
          "hold", "queue all messages until the fault ends", "true")
          .OnlyForKinds(kLinkKinds),
  };
  return kFields;
}

const std::vector<Field>& NodeFields() {
  using S = FaultSpec;
  constexpr std::int64_t kDay = std::int64_t{86'400} * kSecond;
  static const std::vector<Field> kFields = {
      Value<ShareCodec, &S::keep>(
          "keep", "probability that each unsynced change survives", "\"50%\"")
          .OnlyForKinds(KindMask(K::kPowerLoss, K::kOsCrash)),
      Value<Count64, &S::state>(
          "state",
          "if not 0, select the nth of up to 64 possible crash states instead "
          "of using `keep`; higher numbers lose more data",
          "3")
          .OnlyForKinds(KindMask(K::kPowerLoss)),
      Value<OptionalTextCodec, &S::process>(
          "process",
          "choose only among the processes with this name (* is a wildcard)",
          "\"postgres\"")
          .OnlyForKinds(KindMask(K::kKillProcess)),
      Value<FlagCodec, &S::keep_root>(
          "keep_root",
          "keep the files outside the volumes, and change only the address",
          "true")
          .OnlyForKinds(KindMask(K::kRecreate)),
      Value<DurationCodec, &S::by>("by", "size of the clock jump", "\"-400ms\"")
          .Between(-kDay, kDay)
          .OnlyForKinds(KindMask(K::kClockStep)),
      Value<RateErrorCodec, &S::rate>("rate", "clock drift rate", "\"500ppm\"")
          .Between(-500'000, 500'000)
          .OnlyForKinds(KindMask(K::kClockDrift)),
  };
  return kFields;
}

const std::vector<Field>& DiskFields() {
  using S = FaultSpec;
  static const std::vector<Field> kFields = {
      Value<SizeCodec, &S::spare>("spare", "free space that remains",
                                  "\"4KiB\"")
          .OnlyForKinds(KindMask(K::kDiskFull)),
      Value<FlagSetCodec<IoCalls>, &S::on>(
          "on",
          "I/O operations that fail or hang: read, write, sync, names (name "
          "changes and directory syncs), journal (file system commits; the "
          "file system is read-only until remounted), write-back (background "
          "writes; the next sync reports the error), lookup (opening an "
          "existing file, stat and listing a directory; not for programs)",
          "[\"write\", \"sync\"]")
          .OnlyForKinds(KindMask(K::kIoError, K::kIoHang)),
      Value<Count64, &S::errors>(
          "errors", "number of failures per operation type; 0 means unlimited",
          "3")
          .OnlyForKinds(KindMask(K::kIoError)),
      Value<Count64, &S::writes>(
          "writes", "number of lost writes; 0 means unlimited", "3")
          .OnlyForKinds(KindMask(K::kLostWrite)),
      Value<FlagCodec, &S::misdirected>(
          "misdirected", "write the lost data to another page", "true")
          .OnlyForKinds(KindMask(K::kLostWrite)),
      Value<Count64, &S::reads>(
          "reads", "number of misdirected reads; 0 means unlimited", "3")
          .OnlyForKinds(KindMask(K::kMisdirectedRead)),
      Value<FlagCodec, &S::sticky>(
          "sticky",
          "keep returning wrong data for a location until it is rewritten",
          "true")
          .OnlyForKinds(KindMask(K::kMisdirectedRead)),
      Value<FlagCodec, &S::snapshot>(
          "snapshot",
          "roll back the whole disk, like a VM snapshot; otherwise files are "
          "restored from a backup, which a node can detect",
          "true")
          .OnlyForKinds(KindMask(K::kOldDisk)),
      Value<ChoiceCodec<FileClass>, &S::files>(
          "files", "class of files to affect", "\"wal\"")
          .OnlyForKinds(KindMask(K::kIoError, K::kIoHang, K::kBitRot,
                                 K::kBadSector, K::kLostWrite,
                                 K::kMisdirectedRead)),
      Value<OptionalTextCodec, &S::path>(
          "path",
          "affect only files whose path contains this text, or matches it if "
          "it has a * wildcard",
          "\"wal/*.log\"")
          .OnlyForKinds(KindMask(K::kIoError, K::kIoHang, K::kBitRot,
                                 K::kBadSector, K::kLostWrite,
                                 K::kMisdirectedRead)),
      Value<NodeCodec, &S::disk_of>(
          "from", "node whose disk is copied to the target", "\"n1\"")
          .OnlyForKinds(KindMask(K::kForeignDisk)),
      Value<Count32, &S::factor>("factor", "slowdown factor", "50")
          .Between(2, 100'000)
          .OnlyForKinds(KindMask(K::kSlowDisk, K::kSlowCpu)),
      Value<CountRangeCodec, &S::bits>("bits", "number of bits to flip",
                                       "\"1..8\"")
          .Between(1, 4096)
          .OnlyForKinds(KindMask(K::kBitRot)),
  };
  return kFields;
}

const std::vector<Field>& CommandFields() {
  using S = FaultSpec;
  static const std::vector<Field> kFields = {
      Value<ChoiceCodec<ConfigAction>, &S::config_action>(
          "action", "action to perform on the node", "\"grant\"")
          .OnlyForKinds(KindMask(K::kConfig)),
      Value<NodeListCodec, &S::in_sync>(
          "in_sync",
          "new in-sync set for `grant`; if empty, the config service decides",
          "[\"n2\", \"n3\"]")
          .OnlyForKinds(KindMask(K::kConfig)),
      Value<ChoiceCodec<MembershipAction>, &S::membership_action>(
          "action", "action to perform on the node", "\"add\"")
          .OnlyForKinds(KindMask(K::kMembership)),
      Value<TextCodec, &S::key>("key",
                                "for a split, the first key of the new shard; "
                                "for a move or merge, any key in the shard",
                                "\"k500\"")
          .OnlyForKinds(kShardKinds),
      Value<Count32, &S::group>(
          "group",
          "destination group of the shard, or group whose membership changes",
          "3")
          .Between(0, 1000)
          .OnlyForKinds(KindMask(K::kMoveShard, K::kMembership)),
      Value<TextListCodec, &S::faults>(
          "faults", "IDs of the faults to end; if empty, all faults end",
          "[\"cut\"]")
          .OnlyForKinds(KindMask(K::kHeal)),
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
  static const Table kTable{.description =
                                "Each entry is one fault. Keys apply to the "
                                "fault types in parentheses.",
                            .style = TableStyle::kInline,
                            .fields = FaultFields(),
                            .defaults = DefaultOf<FaultSpec>,
                            .kinds_of = KindsOfRow,
                            .kinds_of_object = KindsOfFault,
                            .kind_names = NamesOf<FaultKind>,
                            .validate = FinishFault};
  return kTable;
}

}  // namespace

const Table& FuzzTable() {
  using S = FuzzSpec;
  static const Table kTable = Section<S>(
      "Settings of `wringer fuzz`. Other commands ignore this table.",
      {Value<TextListCodec, &S::vary>(
           "vary",
           "tables that fuzzing may vary although they are written, or belong "
           "to the design",
           "[\"workload\"]"),
       Value<FaultKindListCodec, &S::exclude>(
           "exclude", "fault types that fuzzing must not generate",
           "[\"power-loss\"]")});
  return kTable;
}

const Table& FaultsTable() {
  using S = FaultsSpec;
  static const Table kTable = Section<S>(
      "Faults to inject: an explicit timeline, random faults, or both.",
      {Rows<&S::timeline>("timeline", FaultTable,
                          "explicit faults, one per line"),
       SubTable<&S::random>("random", RandomFaultsTable)});
  return kTable;
}

}  // namespace wringer::sim
