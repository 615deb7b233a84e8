// Checks that the TOML keys of one fault are complete and fit together.
#include "absl/strings/str_cat.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

bool HasKey(const DocValue& row, Slice key) { return row.Find(key) != nullptr; }

// Where to report a missing key: at the kind of the fault.
Span KindSpan(const DocValue& row) { return Locate(row, "do").span; }

void FinishPartition(const DocValue& row, FaultSpec* fault,
                     DiagnosticLog* log) {
  PartitionParams& p = fault->partition;
  const bool one_way = HasKey(row, "from") || HasKey(row, "to");
  const int shapes = (HasKey(row, "isolate") ? 1 : 0) + (one_way ? 1 : 0) +
                     (HasKey(row, "bridge") ? 1 : 0) +
                     (HasKey(row, "sides") && !HasKey(row, "bridge") ? 1 : 0);
  if (shapes != 1) {
    log->Error(KindSpan(row),
               shapes == 0 ? "partition does not specify which links to cut"
                           : "partition specifies more than one shape",
               "specify one of: sides = [[\"leader\"], [\"others\"]]; isolate "
               "= \"leader\"; from = \"n1\", to = \"n2\"; bridge = \"n3\" "
               "(with two sides, or none)");
    return;
  }
  if (HasKey(row, "except") && !HasKey(row, "isolate")) {
    log->Error(Locate(row, "except").span, "`except` requires `isolate`",
               "`sides`, `from` and `to` affect only the nodes that they list");
  }
  if (HasKey(row, "isolate")) {
    p.shape = PartitionShape::kIsolate;
  } else if (one_way) {
    p.shape = PartitionShape::kOneWay;
    if (!HasKey(row, "from") || !HasKey(row, "to")) {
      log->Error(KindSpan(row),
                 "a one-way partition requires both `from` and `to`",
                 "add the missing key");
    }
  } else if (HasKey(row, "bridge")) {
    p.shape = PartitionShape::kBridge;
    if (!p.sides.empty() && p.sides.size() != 2) {
      log->Error(Locate(row, "sides").span,
                 "`bridge` requires exactly two sides",
                 "specify two sides, or omit `sides` to choose them at random");
    }
  } else {
    p.shape = PartitionShape::kSides;
  }
}

void FinishLinkFault(const DocValue& row, const FaultSpec& fault,
                     DiagnosticLog* log) {
  const LinkParams& link = fault.link;
  const bool one_way = HasKey(row, "from") && HasKey(row, "to");
  if (HasKey(row, "between") == one_way ||
      (HasKey(row, "between") && (HasKey(row, "from") || HasKey(row, "to")))) {
    log->Error(
        KindSpan(row),
        "a link fault needs either `between`, or `from` and `to`",
        "write `between = [a, b]` for both directions, or `from = a, to = b`");
  } else if (HasKey(row, "between") && link.between.size() != 2) {
    log->Error(Locate(row, "between").span,
               "`between` takes exactly two targets",
               "write between = [\"n1\", \"n2\"]");
  }
  if (link == LinkParams{.between = link.between,
                         .from = link.from,
                         .to = link.to,
                         .delay = {},
                         .stragglers = link.stragglers,
                         .loss = 0,
                         .duplicate = 0,
                         .reorder = 0,
                         .bandwidth = 0,
                         .hold = false}) {
    log->Error(KindSpan(row), "this link fault has no effect",
               "add delay, loss, duplicate, reorder, bandwidth or hold = true");
  }
}

void RequireKey(const DocValue& row, const FaultSpec& fault, Slice key,
                Slice example, DiagnosticLog* log) {
  if (!HasKey(row, key)) {
    log->Error(
        KindSpan(row),
        absl::StrCat("this ", NameOf(fault.kind), " fault needs `", key, "`"),
        absl::StrCat("add ", key, " = ", example));
  }
}

void CheckFaultTiming(const DocValue& row, const FaultSpec& fault,
                      DiagnosticLog* log) {
  if (HasKey(row, "at") == HasKey(row, "when")) {
    const bool both = HasKey(row, "at");
    log->Error(
        both ? row.Find("when")->span : KindSpan(row),
        both ? absl::StrCat("fault \"", fault.id, "\" has both `at` and `when`")
             : absl::StrCat("fault \"", fault.id, "\" never fires"),
        both ? "keep one; `when = { ..., after = \"1s\" }` adds a delay"
             : "add at = \"2s\", or when = { event = \"leader-changed\" }");
  }
  if (fault.duration && fault.duration->low == 0) {
    log->Error(Locate(row, "for").span, "`for` must be greater than 0s",
               "omit `for` to keep the fault active until the settle phase");
  }
}

}  // namespace

void FinishFault(const DocValue& row, void* object, DiagnosticLog* log) {
  auto* fault = static_cast<FaultSpec*>(object);
  const DocEntry* id = row.Find("id");
  if (id != nullptr && id->value.is_string() && !IsIdentifier(fault->id)) {
    log->Error(id->value.span,
               absl::StrCat("invalid fault ID \"", fault->id, "\""),
               "use letters, digits, '-', '_' and '.', without spaces");
  }
  if (!HasKey(row, "do") || !row.Find("do")->value.is_string() ||
      !FindName<FaultKind>(row.Find("do")->value.text)) {
    return;  // already reported; the other checks need the kind
  }
  CheckFaultTiming(row, *fault, log);
  switch (fault->kind) {
    case FaultKind::kPartition:
      return FinishPartition(row, fault, log);
    case FaultKind::kLink:
      return FinishLinkFault(row, *fault, log);
    case FaultKind::kHeal:
      return;
    case FaultKind::kMoveShard:
      RequireKey(row, *fault, "group", "3", log);
      [[fallthrough]];
    case FaultKind::kSplitShard:
    case FaultKind::kMergeShard:
      return RequireKey(row, *fault, "key", "\"k500\"", log);
    case FaultKind::kClockStep:
      RequireKey(row, *fault, "by", "\"-400ms\"", log);
      break;
    case FaultKind::kClockDrift:
      RequireKey(row, *fault, "rate", "\"500ppm\"", log);
      break;
    case FaultKind::kIoError:
    case FaultKind::kIoHang:
      RequireKey(row, *fault, "on", "[\"read\", \"write\", \"sync\"]", log);
      break;
    case FaultKind::kConfig:
    case FaultKind::kMembership:
      RequireKey(row, *fault, "action",
                 fault->kind == FaultKind::kConfig ? "\"grant\"" : "\"add\"",
                 log);
      break;
    default:
      break;
  }
  RequireKey(row, *fault, "node", "\"leader\"", log);
}

}  // namespace wringer::sim
