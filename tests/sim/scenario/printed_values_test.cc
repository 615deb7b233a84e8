// A quantity or a name that a report prints can be pasted into a scenario.
#include <cstdint>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "engine/base/node_names.h"
#include "engine/base/random.h"
#include "engine/settings/units.h"
#include "gtest/gtest.h"
#include "reports/history/describe.h"
#include "reports/report/format_numbers.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/scenario/testing.h"

namespace wringer::sim {
namespace {

// Reports round, so the value that is read may differ by `precision`.
void ExpectReadBack(const std::string& printed, Dimension dimension,
                    std::int64_t value, std::int64_t precision) {
  Range<std::int64_t> read;
  const InputError bad =
      ParseRange(absl::StrCat(printed, " .. ", printed), dimension, &read);
  ASSERT_TRUE(bad.ok()) << printed << ": " << bad.message;
  EXPECT_EQ(read.low, read.high);
  EXPECT_LE(std::abs(read.low - value), precision) << printed;
}

TEST(PrintedValues, QuantitiesAreReadBack) {
  RandomStream random(1, PurposeId("test.printed"));
  for (int i = 0; i < 5'000 && !HasFailure(); ++i) {
    const auto n =
        std::int64_t(random.Below(std::uint64_t{2} << random.Below(50)));
    ExpectReadBack(reports::ShortDuration(n), Dimension::kDuration, n, n / 10);
    ExpectReadBack(reports::DurationText(n), Dimension::kDuration, n, n / 100);
    ExpectReadBack(reports::TimestampText(n), Dimension::kDuration, n,
                   kMillisecond);
    ExpectReadBack(reports::SizeText(std::uint64_t(n)), Dimension::kSize, n,
                   std::max<std::int64_t>(n / 10, 1024));
    const std::int64_t share = n % 1'000'001;
    ExpectReadBack(reports::ShareText(std::uint64_t(share)), Dimension::kShare,
                   share, 1'000);
  }
  ExpectReadBack("12 µs", Dimension::kDuration, 12 * kMicrosecond, 0);
}

TEST(PrintedValues, ADecimalCommaIsNotReadAsThousands) {
  std::int64_t value = 0;
  EXPECT_FALSE(ParseQuantity("1,500 s", Dimension::kDuration, &value).ok());
  for (const Slice size : {"1,5 MiB", "1,5000 MiB", "0,500 MiB", "1 500 MiB"}) {
    EXPECT_FALSE(ParseQuantity(size, Dimension::kSize, &value).ok()) << size;
  }
}

template <typename... Enums>
void ExpectNamesInAnyStyle() {
  for (const settings::EnumNames* names : {&NamesOf<Enums>()...}) {
    for (const Slice name : names->All()) {
      const std::string styled = absl::StrReplaceAll(
          absl::AsciiStrToUpper(name), {{"-", " "}, {"_", "-"}});
      ASSERT_TRUE(names->Find(styled)) << styled;
      EXPECT_EQ(names->at(*names->Find(styled)).name, name);
    }
  }
}

TEST(PrintedValues, CaseAndSeparatorsOfANameDoNotMatter) {
  ExpectNamesInAnyStyle<FaultKind, FaultEvent, Role, Consistency, DiskDevice,
                        FileSystemProfile, NetworkProfile, ReplicationModel>();
}

TEST(PrintedValues, AScenarioMeansTheSameInTheWordsOfAReport) {
  const auto dump = [](const std::string& body) {
    const ParseResult parsed = Parse(body);
    EXPECT_TRUE(parsed.ok()) << Render(parsed.diagnostics);
    return parsed.ok() ? DumpScenario(*parsed.scenario) : body;
  };
  EXPECT_EQ(dump(R"(
replication.model = "Raft"
storage.engine = "B-tree"
network.latency = "1 ms .. 3 ms + exp 500 us"
workload.pace = "open 1,079/s"
expect = { write_outage = "1.5 s", availability.min = "99.90 %", sessions = ["monotonic reads"] }
faults.timeline = [{ id = "a", at = "500 ms", do = "power loss", node = "primary", for = "100ms .. 300ms" }]
)"),
            dump(R"(
replication.model = "raft"
storage.engine = "btree"
network.latency = "1ms..3ms + exp 500us"
workload.pace = "open 1079/s"
expect = { write_outage = "1500ms", availability.min = "99.9%", sessions = ["monotonic-reads"] }
faults.timeline = [{ id = "a", at = "500ms", do = "power-loss", node = "leader", for = "100ms..300ms" }]
)"));
}

TEST(PrintedValues, AHostNamedLikeARoleIsStillThatHost) {
  SetNodeNames({"primary", "Leader"});
  EXPECT_EQ(ParseTarget("primary"), Target::Node(NodeId(1)));
  EXPECT_EQ(ParseTarget("Leader"), Target::Node(NodeId(2)));
  EXPECT_EQ(ParseTarget("leader"), Target::Of(Role::kLeader));
  SetNodeNames({});
  EXPECT_EQ(ParseTarget("primary"), Target::Of(Role::kLeader));
  EXPECT_EQ(ParseTarget("backups"), Target::Of(Role::kFollowers));
}

}  // namespace
}  // namespace wringer::sim
