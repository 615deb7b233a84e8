// The cases of Elle's own tests, with the verdicts that Elle gives them
// (jepsen-io/elle, list_append_test and rw_register_test), and files of its
// users. A verdict is which levels a history breaks.
//
// "ax1ry12" appends 1 to x and reads y = [1 2]; "ry" reads the empty list.
// "wx1ry2" writes the register x and reads 2 from y; "ry" reads nil.
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "reports/transactions/check_foreign_txns.h"
#include "tests/source_path.h"

namespace wringer::reports {
namespace {

struct Txn {
  const char* steps;
  const char* type = "ok";  // or "fail", "info"
  int process = -1;         // -1: a process of its own
};

std::string StepsOf(const std::string& text, bool registers) {
  std::string steps;
  for (std::size_t i = 0; i < text.size();) {
    const char kind = text[i];
    const char key = text[i + 1];
    std::string digits;
    for (i += 2; i < text.size() && std::isdigit(text[i]) != 0; ++i) {
      absl::StrAppend(&digits, digits.empty() ? "" : " ", text.substr(i, 1));
    }
    if (registers && digits.empty()) digits = "nil";
    const char* const name = kind == 'a' ? "append" : kind == 'w' ? "w" : "r";
    const bool list = kind == 'r' && !registers;
    absl::StrAppend(&steps, "[:", name, " :", std::string(1, key),
                    list ? " [" : " ", digits, list ? "]] " : "] ");
  }
  return steps;
}

// `in_turn`: each is answered before the next is called. Else all are called
// first.
std::string Events(const std::vector<Txn>& txns, bool in_turn,
                   bool registers = false) {
  std::string first;
  std::string second;
  for (std::size_t i = 0; i < txns.size(); ++i) {
    const int process = txns[i].process < 0 ? int(i) : txns[i].process;
    const auto event = [&](const char* type) {
      return absl::StrCat("{:process ", process, " :type :", type,
                          " :f :txn :value [",
                          StepsOf(txns[i].steps, registers), "]}\n");
    };
    absl::StrAppend(&first, event("invoke"));
    absl::StrAppend(in_turn ? &first : &second, event(txns[i].type));
  }
  return first + second;
}

bool Breaks(const std::string& text, bool lists, TxnLevel level) {
  const auto history = ImportTxns(text, EdnDialect::kEdn, lists);
  EXPECT_TRUE(history.ok()) << history.status();
  const auto result = CheckForeignTxns(*history, level);
  EXPECT_TRUE(result.ok()) << result.status();
  return result->status == CheckStatus::kViolated;
}

struct Case {
  const char* name;
  std::vector<Txn> txns;
  std::vector<TxnLevel> broken;
  std::vector<TxnLevel> kept{};
  bool in_turn = false;
};

using enum TxnLevel;

const std::vector<Case>& Cases() {
  static const std::vector<Case> kCases = {
      {"G0", {{"ax1ay1"}, {"ax2ay2"}, {"rx12ry21"}}, {kReadUncommitted}},
      {"G1a",
       {{"ax1", "fail"}, {"rx1"}},
       {kReadCommitted, kRepeatableRead},
       {kReadUncommitted}},
      {"G1b", {{"ax1ax2"}, {"rx1"}}, {kReadCommitted, kStrict}},
      {"G1c", {{"ax1ry1"}, {"ax2ay1"}, {"rx12ry1"}}, {kReadCommitted}},
      {"G-single",
       {{"ax1ay1"}, {"ax2ry"}, {"rx12"}},
       {kRepeatableRead, kSnapshot},
       {kReadCommitted}},
      {"G2",
       {{"ax1ry"}, {"ay1rx"}},
       {kRepeatableRead, kSerializable},
       {kReadCommitted}},
      {"strong snapshot isolation",
       {{"ax1"}, {"ax2"}, {"rx1"}, {"rx12"}},
       {kStrict},
       {kSerializable},
       true},
      {"strong session",
       {{"ax1", "ok", 0},
        {"ax2", "ok", 1},
        {"rx1", "ok", 1},
        {"rx12", "ok", 2}},
       {kStrongSession},
       {kSerializable},
       true},
      {"G-nonadjacent-process",
       {{"rxrz1", "ok", 0},
        {"ax1", "ok", 1},
        {"rz", "ok", 1},
        {"az1", "ok", 2}},
       {kStrongSession},
       {kSerializable},
       true},
      {"contradictory reads",
       {{"ax1ry1"}, {"ax2"}, {"ax3ay1"}, {"rx13"}, {"rx123"}},
       {kReadCommitted}},
      {"dirty update", {{"ax1", "fail"}, {"ax2"}, {"rx12"}}, {kReadCommitted}},
      {"duplicates", {{"ax1ry1"}, {"ax2ay1"}, {"rx121"}}, {kReadUncommitted}},
      {"internal", {{"ax1ax2ax4"}, {"ax3rx1234"}}, {kReadUncommitted}},
      {"a write that the longest read lacks",
       {{"ax1ay1"}, {"ax2ay2"}, {"ax3ay3"}, {"rx12"}, {"ry2"}},
       {kReadUncommitted, kSerializable}},
      {"G-nonadjacent",
       {{"ax1"}, {"rx1ry"}, {"ay1"}, {"ry1rx"}},
       {kSnapshot, kRepeatableRead}},
      {"two missed writes in a row",
       {{"rx5ay1"}, {"ryaz2"}, {"rzat3"}, {"rt3au4"}, {"ruax5"}},
       {},
       {kSnapshot}},
      {"lost update",
       {{"ax0"}, {"rx0ax1"}, {"rx0ax2"}},
       {kSnapshot, kRepeatableRead}},
      {"one transaction writes twice",
       {{"rxax1ax2"}, {"rx12"}},
       {},
       {kStrict},
       true},
      {"G1c-process",
       {{"rx1ay1", "ok", 1}, {"ry1", "ok", 2}, {"ax1", "ok", 2}},
       {kStrongSession},
       {},
       true},
  };
  return kCases;
}

TEST(ElleCases, ListAppendHistoriesViolateTheSameLevelsAsInElle) {
  for (const Case& one : Cases()) {
    SCOPED_TRACE(one.name);
    const std::string text = Events(one.txns, one.in_turn);
    for (const TxnLevel level : one.broken) {
      EXPECT_TRUE(Breaks(text, true, level)) << TxnLevelName(level);
    }
    for (const TxnLevel level : one.kept) {
      EXPECT_FALSE(Breaks(text, true, level)) << TxnLevelName(level);
    }
  }
}

// Elle is told in these cases that the order in real time, or that of a client,
// is the order of versions. Here that counts for strict serializability.
TEST(ElleCases, RegisterHistoriesViolateTheExpectedIsolationLevels) {
  const Case cases[] = {
      // Elle accepts this one. But 2 can only be the initial value, and the
      // write had replaced that before the read began.
      {"nothing has written 2",
       {{"wx1"}, {"rx2"}},
       {kStrict},
       {kSerializable},
       true},
      {"and then the one before it",
       {{"wx1"}, {"rx2"}, {"rx1"}},
       {kStrict},
       {kSerializable},
       true},
      {"G0",
       {{"wx1wy2"}, {"wx2wy1"}, {"rx2"}, {"ry2"}},
       {kStrict},
       {kSerializable},
       true},
      {"G1a", {{"rx1"}, {"wx1", "fail"}}, {kReadCommitted}, {kReadUncommitted}},
      {"G1b", {{"wx1wx2"}, {"rx1"}}, {kReadCommitted}, {kReadUncommitted}},
      {"G1c", {{"wx1ry1"}, {"wy1rx1"}}, {kReadCommitted}, {kReadUncommitted}},
      {"internal", {{"rx1rx2"}}, {kSnapshot}, {kReadCommitted}},
      {"initial state", {{"rxry1"}, {"wy1wx2"}}, {kSnapshot}, {kReadCommitted}},
      {"a write follows a read",
       {{"ry1wx1wy2"}, {"rx1ry1"}},
       {kSerializable},
       {kReadCommitted}},
      {"cyclic version order",
       {{"wx1"}, {"wx2"}, {"rx1"}},
       {kStrict},
       {kSerializable},
       true},
      {"lost update", {{"rx0wx1"}, {"rx0wx2"}}, {kSnapshot}, {kReadCommitted}},
  };
  for (const Case& one : cases) {
    SCOPED_TRACE(one.name);
    const std::string text = Events(one.txns, one.in_turn, /*registers=*/true);
    for (const TxnLevel level : one.broken) {
      EXPECT_TRUE(Breaks(text, false, level)) << TxnLevelName(level);
    }
    for (const TxnLevel level : one.kept) {
      EXPECT_FALSE(Breaks(text, false, level)) << TxnLevelName(level);
    }
  }
}

// Both transactions read the old versions, which the first one had shown.
TEST(ElleCases, RealTimeOrderRevealsWriteSkewOnRegisters) {
  const std::string first = Events({{"rx1ry1"}}, true, true);
  EXPECT_TRUE(Breaks(
      first + Events({{"rx1wy2", "ok", 1}, {"ry1wx2", "ok", 2}}, false, true),
      false, kStrict));
}

// A write that is still on its way was seen, and then no longer.
TEST(ElleCases, RealTimeOrderRevealsANonMonotonicRead) {
  const std::string text =
      "{:process 0 :type :invoke :f :txn :value [[:w :x 2]]}\n" +
      Events({{"wx1", "ok", 1}, {"rx2", "ok", 2}, {"rx1", "ok", 3}}, true,
             true);
  EXPECT_TRUE(Breaks(text, false, kStrict));
  EXPECT_FALSE(Breaks(text, false, kSerializable));
}

// The file has only reads, and no process.
TEST(ElleCases, LongForkIsReportedFirst) {
  const char* const text =
      "{:type :ok, :value [[:r 0 1] [:r 1 1] [:r 2 nil]]}\n"
      "{:type :ok, :value [[:r 2 1] [:r 0 1] [:r 1 nil]]}\n";
  const auto history = ImportTxns(text, EdnDialect::kEdn, /*lists=*/false);
  ASSERT_TRUE(history.ok()) << history.status();
  const auto result = CheckForeignTxns(*history, kStrict);
  ASSERT_TRUE(result.ok()) << result.status();
  ASSERT_FALSE(result->findings.empty());
  const Finding& first = result->findings.front();
  EXPECT_EQ(first.kind, FindingKind::kGNonadjacent);
  EXPECT_EQ(first.explanation[0],
            "T1: line 1: read 1 = 1, read 2 = nil (2 of 3 steps).");
}

// Their licence does not allow copies here: see judged_histories_test.cc.
TEST(ElleCases, ExampleHistoriesGetTheSameVerdictAsInElle) {
  const char* const named = std::getenv("WRINGER_HISTORIES");
  const std::filesystem::path folder =
      (named != nullptr ? std::filesystem::path(named)
                        : std::filesystem::path(SourcePath("")) / ".." /
                              "shared" / "histories") /
      "elle";
  if (!std::filesystem::is_directory(folder)) {
    std::cout << "SKIPPED: no histories in " << folder
              << ". Set WRINGER_HISTORIES to a directory that has the example "
                 "histories of elle-cli in elle/\n";
    return;
  }
  const auto breaks = [&folder](const char* name, TxnLevel level) {
    std::stringstream text;
    text << std::ifstream(folder / name).rdbuf();
    return Breaks(text.str(), /*lists=*/true, level);
  };
  EXPECT_TRUE(breaks("paper-example.edn", kStrict));
  EXPECT_TRUE(breaks("list-append-gh-30.edn", kSerializable));
}

}  // namespace
}  // namespace wringer::reports
