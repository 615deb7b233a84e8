// The table of all kinds of faults keeps its own rules.
#include "sim/scenario/fault_kind.h"

#include <gtest/gtest.h>

#include <set>

#include "absl/strings/match.h"
#include "absl/strings/substitute.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/schema.h"
#include "sim/systems/kv/scenario/schema.h"

namespace wringer::sim {
namespace {

TEST(FaultKinds, HaveUniqueNames) {
  std::set<Slice> names;
  for (const FaultKindInfo& kind : kFaultKinds) {
    EXPECT_TRUE(names.insert(kind.name).second) << kind.name;
    EXPECT_EQ(InfoOf(*FindName<FaultKind>(kind.name)).name, kind.name);
  }
}

TEST(FaultKinds, MilderVariantIsNeverMoreDestructive) {
  for (const FaultKindInfo& kind : kFaultKinds) {
    if (!kind.milder_kind) continue;
    const FaultKindInfo& milder = InfoOf(*kind.milder_kind);
    EXPECT_LE(milder.resulting_state, kind.resulting_state) << kind.name;
    // The shrinker follows these links, so they must not form a cycle.
    if (milder.resulting_state == kind.resulting_state) {
      EXPECT_LT(*kind.milder_kind, *FindName<FaultKind>(kind.name))
          << kind.name;
    }
    EXPECT_EQ(milder.targets, kind.targets) << kind.name;
  }
}

TEST(FaultKinds, DescriptionsMentionTheirTarget) {
  for (const FaultKindInfo& kind : kFaultKinds) {
    const bool on_nodes = kind.targets == FaultTargets::kNodes;
    const std::string now =
        absl::Substitute(kind.phrases.present, "NODES", "TARGET");
    EXPECT_TRUE(absl::StrContains(now, "NODES") ||
                absl::StrContains(now, "TARGET"))
        << now;
    EXPECT_TRUE(on_nodes || !absl::StrContains(now, "NODES")) << now;
  }
}

TEST(FaultKinds, AcceptDurationAndNodeKeysOnlyWhereApplicable) {
  const Table& rows = FindField("faults.timeline")->table();
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    const std::uint64_t bit = std::uint64_t{1} << i;
    const FaultKindInfo& kind = kFaultKinds[i];
    EXPECT_EQ(rows.Find("for", bit) != nullptr, !kind.is_instant) << kind.name;
    EXPECT_EQ(rows.Find("node", bit) != nullptr,
              kind.targets == FaultTargets::kNodes)
        << kind.name;
  }
}

TEST(FaultKinds, AffectOnlyNodeStateThatSurvivedEarlierFaults) {
  const auto hits = [](FaultKind kind, FaultKind outage) {
    return InfoOf(kind).worst_affected_state >= InfoOf(outage).resulting_state;
  };
  EXPECT_TRUE(hits(FaultKind::kPowerLoss, FaultKind::kCrash));  // page cache
  EXPECT_FALSE(hits(FaultKind::kCrash, FaultKind::kPowerLoss));
  EXPECT_FALSE(hits(FaultKind::kPause, FaultKind::kPause));
  EXPECT_TRUE(hits(FaultKind::kBitRot, FaultKind::kPowerLoss));
  EXPECT_FALSE(hits(FaultKind::kBitRot, FaultKind::kWipe));
  EXPECT_TRUE(hits(FaultKind::kPartition, FaultKind::kWipe));
}

}  // namespace
}  // namespace wringer::sim
