// Small random histories of transactions get the same verdict at every level as
// by trying all orders, and no sentence about them contradicts the history.
#include <algorithm>
#include <array>
#include <cstdio>
#include <map>
#include <numeric>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gtest/gtest.h"
#include "reports/transactions/check_foreign_txns.h"
#include "tests/reports/random_input.h"

namespace wringer::reports {
namespace {

// A register is a list of at most one element. No value is written twice.
using Values = std::vector<int>;
using Store = std::array<Values, 3>;

struct SmallStep {
  bool writes = false;
  std::size_t key = 0;
  Values values{};  // that it writes, or that it read
};

struct SmallTxn {
  std::uint64_t process = 0;
  std::uint64_t call = 0;
  std::uint64_t ret = 0;
  std::uint64_t effect = 0;
  Outcome outcome = Outcome::kOk;
  std::vector<SmallStep> steps{};
  std::size_t line = 0;

  bool Has(bool writes, int value) const {
    return absl::c_any_of(steps, [&](const SmallStep& step) {
      return step.writes == writes && absl::c_linear_search(step.values, value);
    });
  }
  bool Uses(bool writes, std::size_t key) const {
    return absl::c_any_of(steps, [&](const SmallStep& step) {
      return step.writes == writes && step.key == key;
    });
  }
  bool Saw(const SmallTxn& other) const {
    return absl::c_any_of(other.steps, [this](const SmallStep& step) {
      return step.writes && Has(false, step.values[0]);
    });
  }
  bool ConflictsWith(const SmallTxn& other) const {
    return absl::c_any_of(steps, [&](const SmallStep& step) {
      return step.writes && other.Uses(true, step.key);
    });
  }
  bool Precedes(const SmallTxn& other, TxnOrder order) const {
    return outcome == Outcome::kOk && ret < other.call &&
           order != TxnOrder::kNone &&
           (order == TxnOrder::kRealTime || process == other.process);
  }
};

class SmallHistory {
 public:
  SmallHistory(Rng* rng, bool of_lists) : lists(of_lists) {
    Plan(rng);
    Execute(rng);
    if (Below(rng, 3) == 0) Spoil(rng);
    Print();
  }

  // By trying all orders of the transactions that took effect.
  bool Holds(TxnLevel level) const {
    std::vector<const SmallTxn*> order;
    for (const SmallTxn& txn : txns) {
      const auto saw = [&](const SmallTxn& other) { return other.Saw(txn); };
      if (txn.outcome == Outcome::kOk ||
          (txn.outcome == Outcome::kUnknown && absl::c_any_of(txns, saw))) {
        order.push_back(&txn);
      }
    }
    std::vector<Store> states(1);
    return Extend(level, &order, &states);
  }

  const bool lists;
  std::vector<SmallTxn> txns;
  std::string text;

 private:
  using Order = std::vector<const SmallTxn*>;

  void Write(const SmallStep& step, Store* store) const {
    if (!lists) (*store)[step.key].clear();
    (*store)[step.key].push_back(step.values[0]);
  }
  Store After(Store store, const SmallTxn& txn) const {
    for (const SmallStep& step : txn.steps) {
      if (step.writes) Write(step, &store);
    }
    return store;
  }
  // What step `i` returns if its transaction works on `store`.
  Values ReadOn(Store store, const SmallTxn& txn, std::size_t i) const {
    for (std::size_t j = 0; j < i; ++j) {
      if (txn.steps[j].writes) Write(txn.steps[j], &store);
    }
    return store[txn.steps[i].key];
  }
  bool Fits(const Store& store, const SmallTxn& txn, std::size_t i) const {
    return txn.steps[i].writes || txn.outcome != Outcome::kOk ||
           ReadOn(store, txn, i) == txn.steps[i].values;
  }

  // The transactions before states->size() - 1 are placed.
  bool Extend(TxnLevel level, Order* order, std::vector<Store>* states) const {
    const std::size_t next = states->size() - 1;
    if (next == order->size()) return true;
    for (std::size_t i = next; i < order->size(); ++i) {
      std::swap((*order)[next], (*order)[i]);
      bool found = MayCome(level, *order, *states);
      if (found) {
        states->push_back(After(states->back(), *(*order)[next]));
        found = Extend(level, order, states);
        states->pop_back();
      }
      std::swap((*order)[next], (*order)[i]);
      if (found) return true;
    }
    return false;
  }

  bool MayCome(TxnLevel level, const Order& order,
               const std::vector<Store>& states) const {
    const std::size_t next = states.size() - 1;
    const SmallTxn& txn = *order[next];
    for (std::size_t i = next + 1; i < order.size(); ++i) {
      if (order[i]->Precedes(txn, OrderOf(level))) return false;
    }
    if (IsolationOf(level) < TxnIsolation::kSnapshot) {
      return ReadsFit(level, order, states);
    }
    for (std::size_t start = next;; --start) {
      bool fits = true;
      for (std::size_t i = 0; i < txn.steps.size(); ++i) {
        fits &= Fits(states[start], txn, i);
      }
      if (fits) return true;
      if (start == 0 || IsolationOf(level) != TxnIsolation::kSnapshot ||
          order[start - 1]->ConflictsWith(txn) ||
          order[start - 1]->Precedes(txn, OrderOf(level))) {
        return false;
      }
    }
  }

  // Whether the transaction at place `to` must see the one at place `from`.
  bool Sees(TxnLevel level, const Order& order, std::size_t from,
            std::size_t to) const {
    const auto directly = [&](std::size_t i) {
      return order[to]->Saw(*order[i]) ||
             order[i]->Precedes(*order[to], OrderOf(level));
    };
    for (std::size_t i = from + 1; i < to; ++i) {
      if (IsolationOf(level) == TxnIsolation::kCausal && directly(i) &&
          Sees(level, order, from, i)) {
        return true;
      }
    }
    return IsolationOf(level) > TxnIsolation::kReadCommitted && directly(from);
  }

  // Each read needs a committed state that has what it must see.
  bool ReadsFit(TxnLevel level, const Order& order,
                const std::vector<Store>& states) const {
    const std::size_t next = states.size() - 1;
    const SmallTxn& txn = *order[next];
    Store first;  // by key: what others had written, as the first read saw it
    std::array<bool, 3> read{};
    std::array<bool, 3> wrote{};
    for (std::size_t i = 0; i < txn.steps.size(); ++i) {
      const std::size_t key = txn.steps[i].key;
      wrote[key] |= txn.steps[i].writes;
      if (txn.steps[i].writes || txn.outcome != Outcome::kOk) continue;
      std::size_t at = next;
      for (; !Fits(states[at], txn, i); --at) {
        if (at == 0 || wrote[key] ||
            (order[at - 1]->Uses(true, key) &&
             Sees(level, order, at - 1, next))) {
          return false;
        }
      }
      if (IsolationOf(level) == TxnIsolation::kReadCommitted ||
          (wrote[key] && !lists)) {
        continue;
      }
      if (read[key] && first[key] != states[at][key]) return false;
      read[key] = true;
      first[key] = states[at][key];
    }
    return true;
  }

  void Plan(Rng* rng) {
    const std::uint64_t keys = 1 + Below(rng, 3);
    const std::uint64_t clients = 1 + Below(rng, 4);
    std::array<std::uint64_t, 4> free_at{};
    std::array<std::uint64_t, 4> names = {0, 1, 2, 3};
    int value = 0;
    txns.resize(2 + Below(rng, 5));
    for (std::size_t i = 0; i < txns.size(); ++i) {
      SmallTxn& txn = txns[i];
      const std::uint64_t client = Below(rng, clients);
      txn.process = names[client];
      // The last digit makes all times differ.
      txn.call = (free_at[client] / 10 + 1 + Below(rng, 10)) * 10 + i;
      txn.ret = free_at[client] = txn.call + 10 * (1 + Below(rng, 20));
      txn.effect = Below(rng, 7) == 0
                       ? Below(rng, 600)
                       : txn.call + Below(rng, txn.ret - txn.call);
      if (Below(rng, 6) == 0) {
        txn.outcome = Below(rng, 3) == 0 ? Outcome::kFail : Outcome::kUnknown;
        if (txn.outcome == Outcome::kUnknown) names[client] += 10;
      }
      txn.steps.resize(1 + Below(rng, 4));
      for (SmallStep& step : txn.steps) {
        step = {.writes = Below(rng, 2) == 0, .key = Below(rng, keys)};
        if (step.writes) step.values = {++value};
      }
    }
    std::ranges::stable_sort(txns, {}, &SmallTxn::effect);
  }

  // A store whose reads may be stale: not at all, as snapshot isolation allows,
  // by one snapshot of any age, or each by itself.
  void Execute(Rng* rng) {
    const std::uint64_t mode = Below(rng, 5);
    std::vector<Store> states(1);
    Order order;
    for (SmallTxn& txn : txns) {
      std::size_t oldest = mode < 3 ? order.size() : 0;
      while (mode > 0 && oldest > 0 && !order[oldest - 1]->ConflictsWith(txn)) {
        --oldest;
      }
      const auto draw = [&] {
        return oldest + Below(rng, states.size() - oldest);
      };
      const std::size_t snapshot = draw();
      for (std::size_t i = 0; i < txn.steps.size(); ++i) {
        if (txn.steps[i].writes || txn.outcome != Outcome::kOk) continue;
        txn.steps[i].values =
            ReadOn(states[mode == 4 ? draw() : snapshot], txn, i);
      }
      const std::uint64_t odds = txn.outcome == Outcome::kFail ? 8 : 2;
      if (txn.outcome != Outcome::kOk && Below(rng, odds) != 0) continue;
      order.push_back(&txn);
      states.push_back(After(states.back(), txn));
    }
  }

  // Lets one read return other values of its key.
  void Spoil(Rng* rng) {
    SmallTxn& reader = txns[Below(rng, txns.size())];
    SmallStep& read = reader.steps[Below(rng, reader.steps.size())];
    if (read.writes || reader.outcome != Outcome::kOk) return;
    Store store;
    for (const SmallTxn& txn : txns) {
      for (const SmallStep& step : txn.steps) {
        if (step.writes && Below(rng, 2) == 0) Write(step, &store);
      }
    }
    read.values = store[read.key];
  }

  std::string EventText(const SmallTxn& txn, Slice type) const {
    std::string steps;
    for (const SmallStep& step : txn.steps) {
      std::string value = absl::StrJoin(step.values, " ");
      if (!step.writes && lists) value = absl::StrCat("[", value, "]");
      if (value.empty() || (!step.writes && type != "ok")) value = "nil";
      absl::StrAppend(&steps,
                      !step.writes ? "[:r "
                      : lists      ? "[:append "
                                   : "[:w ",
                      step.key, " ", value, "]");
    }
    return absl::StrCat("{:process ", txn.process, " :type :", type,
                        " :value [", steps, "]}\n");
  }

  void Print() {
    std::map<std::uint64_t, SmallTxn*> events;
    for (SmallTxn& txn : txns) events[txn.call] = events[txn.ret] = &txn;
    std::size_t line = 0;
    for (const auto& [time, txn] : events) {
      constexpr Slice kTypes[] = {"info", "ok", "fail"};
      txn->line = ++line;
      text += EventText(*txn, time == txn->call
                                  ? "invoke"
                                  : kTypes[std::size_t(txn->outcome)]);
    }
  }
};

// Compares the claims of a finding's sentences with the history.
class Claims {
 public:
  Claims(const SmallHistory& history, const Finding& finding) {
    for (const TxnDiagram::Row& row : finding.diagram.rows) {
      const std::size_t line =
          std::stoul(row.description.substr(row.description.find("line ") + 5));
      txns_.push_back(&*std::ranges::find(history.txns, line, &SmallTxn::line));
    }
  }

  // Returns how many claims `sentence` has.
  int Check(const std::string& sentence) {
    int claims = 0;
    for (std::size_t i = 0; i < sentence.size(); ++i) {
      if (sentence[i] == 'T' || sentence[i] == 't') claims += At(&sentence[i]);
    }
    return claims;
  }

 private:
  // A claim counts only if all of its pattern fits, which sets `end`.
  bool At(const char* text) {
    std::size_t a = 0, b = 0, key = 0;
    int value = 0, other = 0, end = 0;
    char word[16] = "";
    const auto is = [&end](int) { return end > 0; };
    if (is(std::sscanf(text, "T%zu began after T%zu had returned%n", &b, &a,
                       &end))) {
      EXPECT_TRUE(T(a).Precedes(T(b), TxnOrder::kRealTime)) << text;
    } else if (is(std::sscanf(text, "the same client began T%zu after T%zu%n",
                              &b, &a, &end))) {
      EXPECT_TRUE(T(a).Precedes(T(b), TxnOrder::kSession)) << text;
    } else if (is(std::sscanf(text, "T%zu read %zu = %d, which T%zu wrote%n",
                              &b, &key, &value, &a, &end)) ||
               is(std::sscanf(
                   text,
                   "T%zu's read of %zu contains %d, which T%zu appended%n", &b,
                   &key, &value, &a, &end))) {
      EXPECT_TRUE(T(b).Has(false, value) && T(a).Has(true, value)) << text;
    } else if (is(std::sscanf(
                   text,
                   "T%zu's read of %zu is missing %d, which T%zu appended%n",
                   &a, &key, &value, &b, &end))) {
      const auto lacks = [&](const SmallStep& step) {
        return !step.writes && step.key == key &&
               !absl::c_linear_search(step.values, value);
      };
      EXPECT_TRUE(absl::c_any_of(T(a).steps, lacks) && T(b).Has(true, value))
          << text;
    } else if (is(std::sscanf(
                   text, "T%zu %15s %zu = %d, which is older than T%zu's %d%n",
                   &a, word, &key, &value, &b, &other, &end))) {
      EXPECT_TRUE(T(a).Has(word[0] == 'w', value) && T(b).Has(true, other))
          << text;
      EXPECT_NE(value, other) << text;
    } else if (is(std::sscanf(
                   text, "T%zu read %zu = nil, which is older than T%zu's %d%n",
                   &a, &key, &b, &other, &end))) {
      EXPECT_TRUE(T(a).Uses(false, key) && T(b).Has(true, other)) << text;
    } else if (is(std::sscanf(text,
                              "the read of %zu at line %*d contains T%zu's %d "
                              "%15[a-z ]T%zu's %d%n",
                              &key, &a, &value, word, &b, &other, &end))) {
      EXPECT_TRUE(T(a).Has(true, value) && T(b).Has(true, other)) << text;
    } else if (is(std::sscanf(text, "T%zu's append to %zu came later%n", &b,
                              &key, &end))) {
      EXPECT_TRUE(T(b).Uses(true, key)) << text;
    }
    return end > 0;
  }

  const SmallTxn& T(std::size_t number) const { return *txns_.at(number - 1); }

  std::vector<const SmallTxn*> txns_;
};

void ExpectTrueExplanations(const SmallHistory& history,
                            const CheckResult& result) {
  for (const Finding& finding : result.findings) {
    SCOPED_TRACE(absl::StrJoin(finding.explanation, "\n"));
    Claims claims(history, finding);
    for (const std::string& sentence : finding.explanation) {
      const int count = claims.Check(sentence);
      if (absl::StrContains(sentence, " comes before ")) {
        EXPECT_GT(count, absl::StrContains(sentence, "wrote, and T") ? 1 : 0)
            << "no reason in: " << sentence;
      }
    }
  }
}

// With --gtest_repeat, each repetition draws other histories.
TEST(TxnProperty, EveryLevelAgreesWithBruteForce) {
  static Rng rng(70);
  std::array<std::array<int, 2>, kTxnLevelCount> seen{};
  for (int round = 0; round < 3000 && !HasFailure(); ++round) {
    const SmallHistory small(&rng, /*of_lists=*/round % 2 == 0);
    const auto wanted = TxnLevel(Below(&rng, kTxnLevelCount));
    SCOPED_TRACE(absl::StrCat(TxnLevelName(wanted), "\n", small.text));
    const auto history = ImportTxns(small.text, EdnDialect::kEdn, small.lists);
    ASSERT_TRUE(history.ok()) << history.status();
    const auto result = CheckForeignTxns(*history, wanted);
    ASSERT_TRUE(result.ok()) << result.status();
    EXPECT_EQ(
        result->levels[std::size_t(wanted)].status == CheckStatus::kViolated,
        !result->findings.empty());
    ExpectTrueExplanations(small, *result);
    for (std::size_t i = 0; i < kTxnLevelCount; ++i) {
      // Read uncommitted has no definition by committed states.
      if (IsolationOf(TxnLevel(i)) == TxnIsolation::kReadUncommitted) continue;
      const bool holds = small.Holds(TxnLevel(i));
      EXPECT_EQ(CheckStatusName(result->levels[i].status),
                holds ? "holds" : "violated")
          << result->levels[i].name;
      ++seen[i][holds];
    }
  }
  for (std::size_t i = 0; i < kTxnLevelCount && !HasFailure(); ++i) {
    if (IsolationOf(TxnLevel(i)) == TxnIsolation::kReadUncommitted) continue;
    EXPECT_GT(std::min(seen[i][0], seen[i][1]), 100)
        << TxnLevelName(TxnLevel(i));
  }
}

}  // namespace
}  // namespace wringer::reports
