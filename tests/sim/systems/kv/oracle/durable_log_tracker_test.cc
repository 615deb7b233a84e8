#include "sim/systems/kv/oracle/log/durable_log_tracker.h"

#include <optional>
#include <vector>

#include "gtest/gtest.h"
#include "tests/sim/systems/kv/oracle/oracle_testing.h"

namespace wringer::sim {
namespace {

constexpr NodeId kFirst{1};
constexpr NodeId kSecondNode{2};

LogPosition Entry(std::uint64_t term, std::uint64_t index) {
  return {Term(term), LogIndex(index)};
}

class HeldLogsTest : public testing::Test, public FakeProbe {
 protected:
  void Append(NodeId node, const std::vector<LogPosition>& positions) {
    std::vector<replication::LogEntry> entries;
    for (const LogPosition& at : positions) {
      entries.push_back({.term = at.term, .index = at.index, .payload = {}});
    }
    logs_.OnAppended({.node = node,
                      .incarnation = {},
                      .previous_term = {},
                      .entries = &entries});
  }

  DurableLogTracker logs_{{kFirst, kSecondNode}, this};
};

TEST_F(HeldLogsTest, CountsEntryAsACopyOnlyOnceDurable) {
  Append(kFirst, {Entry(1, 1), Entry(1, 2)});
  EXPECT_EQ(logs_.CountCopies(Entry(1, 1)), 0u);
  logs_.NoteDurable(kFirst, Entry(1, 1));
  EXPECT_EQ(logs_.CountCopies(Entry(1, 1)), 1u);
  EXPECT_EQ(logs_.CountCopies(Entry(1, 2)), 0u);
}

TEST_F(HeldLogsTest, EntryWithADifferentTermIsNotACopy) {
  Append(kFirst, {Entry(1, 1), Entry(1, 2)});
  logs_.NoteDurable(kFirst, Entry(1, 2));
  EXPECT_FALSE(logs_.Holds(kFirst, Entry(2, 2)));
  EXPECT_TRUE(logs_.Holds(kFirst, Entry(1, 2)));
}

TEST_F(HeldLogsTest, EntryAppendedAfterTruncationIsNotYetDurable) {
  Append(kFirst, {Entry(1, 1), Entry(1, 2), Entry(1, 3)});
  logs_.NoteDurable(kFirst, Entry(1, 3));
  Append(kFirst, {Entry(2, 2)});
  EXPECT_FALSE(logs_.Holds(kFirst, Entry(2, 2)));
  EXPECT_EQ(logs_.TermAt(kFirst, LogIndex(2)), Term(2));
  EXPECT_EQ(logs_.TermAt(kFirst, LogIndex(3)), Term());
  logs_.NoteDurable(kFirst, Entry(2, 2));
  EXPECT_TRUE(logs_.Holds(kFirst, Entry(2, 2)));
  // It was a copy when the leader of term 1 counted it.
  EXPECT_TRUE(logs_.Holds(kFirst, Entry(1, 3)));
}

TEST_F(HeldLogsTest, DurableEntryImpliesEarlierTermsAreDurable) {
  Append(kFirst, {Entry(1, 1), Entry(1, 2), Entry(3, 3), Entry(3, 4)});
  logs_.NoteDurable(kFirst, Entry(3, 3));
  EXPECT_TRUE(logs_.Holds(kFirst, Entry(1, 2)));
  EXPECT_FALSE(logs_.Holds(kFirst, Entry(3, 4)));
}

TEST_F(HeldLogsTest, SnapshotCoversAllEarlierEntries) {
  logs_.OnSnapshotInstalled(
      {.node = kSecondNode, .incarnation = {}, .position = Entry(4, 9)});
  EXPECT_TRUE(logs_.Holds(kSecondNode, Entry(2, 5)));
  EXPECT_TRUE(logs_.Holds(kSecondNode, Entry(4, 9)));
  EXPECT_FALSE(logs_.Holds(kSecondNode, Entry(4, 10)));
}

}  // namespace
}  // namespace wringer::sim
