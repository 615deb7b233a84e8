// Foreign histories: files with known verdicts, random histories compared with
// trying every order, and explanations that must name the operation that was
// made wrong.
#include <algorithm>
#include <fstream>
#include <random>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "reports/check/check_foreign.h"
#include "reports/check/search/register_model.h"
#include "reports/history/import.h"
#include "reports/history/unpack.h"
#include "tests/reports/brute_force.h"
#include "tests/source_path.h"

namespace wringer::reports {
namespace {

using Rng = std::mt19937_64;

std::uint64_t Draw(Rng* rng, std::uint64_t n) { return (*rng)() % n; }

ForeignHistory Load(const std::string& name, ForeignModel model) {
  std::ifstream file(
      SourcePath(absl::StrCat("tests/testdata/histories/", name)),
      std::ios::binary);
  EXPECT_TRUE(file.good()) << name;
  std::stringstream bytes;
  bytes << file.rdbuf();
  const auto text = UnpackHistory(bytes.str());
  EXPECT_TRUE(text.ok()) << text.status();
  const auto history = ImportJepsenEdn(*text, {.model = model});
  EXPECT_TRUE(history.ok()) << history.status();
  return *history;
}

TEST(ImportedHistories, SampleFilesGetTheirKnownVerdicts) {
  struct Case {
    const char* file;
    ForeignModel model;
    CheckStatus status;
  };
  constexpr Case kCases[] = {
      {"starts-at-nil.edn", ForeignModel::kCasRegister, CheckStatus::kHolds},
      {"process-by-name.edn", ForeignModel::kCasRegister, CheckStatus::kHolds},
      {"ten-appends.edn", ForeignModel::kKv, CheckStatus::kHolds},
      {"twenty-writes-two-old-reads.edn", ForeignModel::kCasRegister,
       CheckStatus::kViolated},
      {"busy-stale-read.edn.gz", ForeignModel::kCasRegister,
       CheckStatus::kViolated},
  };
  for (const Case& c : kCases) {
    SCOPED_TRACE(c.file);
    const CheckResult result = CheckForeign(Load(c.file, c.model));
    EXPECT_EQ(result.status, c.status);
    EXPECT_LT(result.steps, 100'000u);
  }
}

TEST(ImportedHistories, StaleReadIsPinpointedAmongManyClients) {
  const ForeignHistory history =
      Load("busy-stale-read.edn.gz", ForeignModel::kCasRegister);
  const CheckResult result = CheckForeign(history);
  ASSERT_EQ(result.findings.size(), 1u);
  const std::vector<OpIndex>& ops = result.findings[0].ops;
  EXPECT_LE(ops.size(), 6u);
  EXPECT_TRUE(std::any_of(ops.begin(), ops.end(), [&history](OpIndex i) {
    return history.ops[i].call_line == 1794;
  }));
}

// What a register does while clients are busy; one read may be made wrong.
struct Recorded {
  ForeignHistory history;
  OpIndex guilty = kNoOp;
};

struct Recipe {
  std::size_t operations = 100;
  std::size_t clients = 5;
  std::uint64_t values = 0;  // 0: every value is written once
  bool cas = false;
  bool unknown = false;  // some answers get lost
  bool stale = false;    // one read returns a much older value
};

class Recorder {
 public:
  Recorder(const Recipe& recipe, Rng* rng) : recipe_(recipe), rng_(*rng) {
    ForeignHistory& history = out_.history;
    history.values.Intern("nil");
    history.keys.Intern("");
    for (std::size_t i = 0; i < recipe.clients; ++i) {
      history.processes.Intern(absl::StrCat(i));
      clients_.push_back({});
    }
  }

  Recorded Run() {
    std::size_t open = 0;
    while (out_.history.ops.size() < recipe_.operations || open > 0) {
      Client& client = clients_[Draw(&rng_, clients_.size())];
      ++time_;
      if (client.stage == 0) {
        if (out_.history.ops.size() == recipe_.operations) continue;
        Call(&client);
        ++open;
      } else if (client.stage == 1) {
        TakeEffect(&client);
      } else {
        Return(&client);
        --open;
      }
    }
    std::erase_if(out_.history.ops, [](const ForeignOp& op) {
      return op.outcome_unknown && op.kind == ForeignKind::kRead;
    });
    return std::move(out_);
  }

 private:
  struct Client {
    int stage = 0;  // idle, called, took effect
    OpIndex op = 0;
  };

  ValueId NewValue() {
    const std::uint64_t value =
        recipe_.values == 0 ? ++written_ : 1 + Draw(&rng_, recipe_.values);
    return out_.history.values.Intern(absl::StrCat(value));
  }

  void Call(Client* client) {
    ForeignOp op;
    const std::uint64_t kind = Draw(&rng_, recipe_.cas ? 3 : 2);
    op.kind = kind == 0   ? ForeignKind::kRead
              : kind == 1 ? ForeignKind::kWrite
                          : ForeignKind::kCas;
    if (op.kind != ForeignKind::kRead) op.value = NewValue();
    op.process = static_cast<std::uint32_t>(client - clients_.data());
    op.call_seq = time_;
    op.call_line = static_cast<std::uint32_t>(time_);
    client->op = static_cast<OpIndex>(out_.history.ops.size());
    client->stage = 1;
    out_.history.ops.push_back(op);
  }

  void TakeEffect(Client* client) {
    ForeignOp& op = out_.history.ops[client->op];
    client->stage = 2;
    if (op.kind == ForeignKind::kCas) op.expected = past_.back();
    if (op.kind != ForeignKind::kRead) {
      past_.push_back(op.value);
      return;
    }
    op.value = past_.back();
    const bool late = out_.history.ops.size() * 2 > recipe_.operations;
    if (!recipe_.stale || out_.guilty != kNoOp || !late) return;
    const std::size_t back = recipe_.clients * 2 + 2;
    if (past_.size() <= back) return;
    op.value = past_[past_.size() - back];
    out_.guilty = client->op;
  }

  void Return(Client* client) {
    ForeignOp& op = out_.history.ops[client->op];
    client->stage = 0;
    op.outcome_unknown = recipe_.unknown && client->op != out_.guilty &&
                         op.kind != ForeignKind::kRead && Draw(&rng_, 8) == 0;
    op.return_seq = op.outcome_unknown ? ForeignOp::kNever : time_;
    op.ret_line = static_cast<std::uint32_t>(time_);
  }

  const Recipe recipe_;
  Rng& rng_;
  std::vector<Client> clients_;
  std::vector<ValueId> past_ = {kNilValue};
  std::uint64_t time_ = 0;
  std::uint64_t written_ = 0;
  Recorded out_;
};

bool LegalInSomeOrder(const ForeignHistory& history) {
  RegisterModel model(history.initial_value, "");
  std::vector<SearchOp> ops;
  for (const ForeignOp& op : history.ops) {
    const ActionId action = op.kind == ForeignKind::kRead ? model.Read(op.value)
                            : op.kind == ForeignKind::kWrite
                                ? model.Write(op.value)
                                : model.Cas(op.expected, op.value);
    ops.push_back({.action = action,
                   .call = op.call_seq,
                   .ret = op.return_seq,
                   .outcome_unknown = op.outcome_unknown});
  }
  return BruteForceLegal(&model, ops, kInitialState);
}

TEST(ImportedHistories, SmallHistoriesAgreeWithBruteForce) {
  Rng rng(11);
  int legal = 0;
  constexpr int kRounds = 6000;
  for (int round = 0; round < kRounds; ++round) {
    SCOPED_TRACE(round);
    ForeignHistory history = Recorder({.operations = 2 + Draw(&rng, 6),
                                       .clients = 1 + Draw(&rng, 4),
                                       .values = Draw(&rng, 3),
                                       .cas = Draw(&rng, 2) == 0,
                                       .unknown = Draw(&rng, 2) == 0},
                                      &rng)
                                 .Run()
                                 .history;
    // Replace one or two answers by others, which may be right or wrong.
    for (std::uint64_t n = Draw(&rng, 3); n > 0 && !history.ops.empty(); --n) {
      ForeignOp& op = history.ops[Draw(&rng, history.ops.size())];
      const auto other =
          static_cast<ValueId>(Draw(&rng, history.values.size()));
      if (op.kind == ForeignKind::kRead) op.value = other;
      if (op.kind == ForeignKind::kCas) op.expected = other;
    }
    const bool expected = LegalInSomeOrder(history);
    legal += expected ? 1 : 0;
    // A legal history that tests nothing does not hold either.
    const CheckStatus status = CheckForeign(history).status;
    ASSERT_EQ(status == CheckStatus::kViolated, !expected);
    ASSERT_NE(status, CheckStatus::kInconclusive);
  }
  EXPECT_GT(legal, kRounds / 5);
  EXPECT_LT(legal, kRounds * 9 / 10);
}

// Stale reads with many concurrent clients: the explanation must always name
// the stale read, and half of the explanations must be short.
void ExpectGuiltyShown(const Recipe& recipe, std::uint64_t seed) {
  Rng rng(seed);
  int violations = 0;
  int small = 0;
  for (int round = 0; round < 60; ++round) {
    SCOPED_TRACE(round);
    const Recorded recorded = Recorder(recipe, &rng).Run();
    if (recorded.guilty == kNoOp) continue;
    const CheckResult result = CheckForeign(recorded.history);
    if (result.holds()) continue;  // still legal
    ASSERT_EQ(result.status, CheckStatus::kViolated);
    ++violations;
    const std::vector<OpIndex>& ops = result.findings[0].ops;
    EXPECT_EQ(std::count(ops.begin(), ops.end(), recorded.guilty), 1);
    small += ops.size() <= 6 ? 1 : 0;
  }
  EXPECT_GT(violations, 0);
  EXPECT_GE(small * 2, violations);
}

TEST(ImportedHistories, FindingIncludesTheStaleReadIfValuesAreUnique) {
  ExpectGuiltyShown({.operations = 1000, .clients = 20, .stale = true}, 21);
  ExpectGuiltyShown(
      {.operations = 300, .clients = 5, .cas = true, .stale = true}, 22);
}

TEST(ImportedHistories, FindingIncludesTheStaleReadIfValuesRepeat) {
  ExpectGuiltyShown(
      {.operations = 200, .clients = 4, .values = 8, .stale = true}, 23);
  ExpectGuiltyShown({.operations = 200,
                     .clients = 3,
                     .values = 8,
                     .cas = true,
                     .stale = true},
                    24);
}

TEST(ImportedHistories, LinearizableHistoriesOfThirtyClientsPass) {
  Rng rng(31);
  for (const std::uint64_t values : {0u, 3u, 20u}) {
    SCOPED_TRACE(values);
    const Recorded recorded =
        Recorder({.operations = 1000, .clients = 30, .values = values}, &rng)
            .Run();
    EXPECT_EQ(CheckForeign(recorded.history).status, CheckStatus::kHolds);
  }
}

}  // namespace
}  // namespace wringer::reports
