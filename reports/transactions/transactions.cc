#include "reports/transactions/transactions.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/describe.h"
#include "reports/transactions/dependency_graph.h"
#include "reports/transactions/explain_cycle.h"
#include "reports/transactions/fencing.h"

namespace wringer::reports {
namespace {

constexpr std::uint32_t kNoTxn = ~std::uint32_t{0};
constexpr std::uint64_t kMostSteps = 50'000'000;

std::string SpanText(const Transaction& txn) {
  return absl::StrCat(
      MomentText(txn.call_ns), " to ",
      txn.return_ns == kNeverNs ? "the end" : MomentText(txn.return_ns));
}

// "client 3 read x = v5, y = v9, and wrote y, 1.204 s to 1.215 s". If there are
// many keys, only those in `about` are shown.
std::string TransactionText(const History& history, const Transaction& txn,
                            const std::vector<KeyId>& about) {
  constexpr std::size_t kShown = 6;
  const bool all = txn.accesses.size() <= kShown;
  std::vector<std::string> reads;
  std::vector<std::string> writes;
  for (const TxnAccess& access : txn.accesses) {
    const bool meant = absl::c_linear_search(about, access.key);
    if (!all && !meant) continue;
    const std::string key = KeyText(history, access.key);
    if (access.reads) {
      reads.push_back(absl::StrCat(key, " = ", VersionText(access.seen),
                                   access.expired ? " (expired)" : ""));
    }
    if (access.writes) writes.push_back(key);
  }
  std::string text = absl::StrCat("client ", txn.client);
  if (!all) {
    absl::StrAppend(&text, " used ", txn.accesses.size(), " keys:");
  }
  if (!reads.empty()) {
    absl::StrAppend(&text, " read ", absl::StrJoin(reads, ", "));
  }
  if (!writes.empty()) {
    absl::StrAppend(&text, reads.empty() ? " wrote " : ", and wrote ",
                    absl::StrJoin(writes, ", "));
  }
  return absl::StrCat(text, ", ", SpanText(txn));
}

class TransactionChecker {
 public:
  TransactionChecker(const History& history, TxnLevel level)
      : history_(history), txns_(history.transactions()), level_(level) {
    result_.name = absl::StrCat("isolation level ", TxnLevelName(level));
    result_.id = "transactions";
    result_.method = "versions";
  }

  CheckResult Run() {
    FindWriters();
    Number();
    if (numbers_.empty()) {
      SetUntested("no transaction was committed", &result_);
      return std::move(result_);
    }
    DependencyGraph graph(std::move(times_));
    AddEdges(&graph);
    bool all_tried = true;
    for (const Cycle& cycle : graph.FindCycles(kMostSteps, &all_tried)) {
      Add(cycle);
    }
    result_.steps = graph.edges();
    result_.coverage = numbers_.size();
    if (!all_tried && result_.holds()) {
      result_.status = CheckStatus::kInconclusive;
      result_.notes.push_back(
          "there are cycles, and the search for the simplest ones ended early");
    }
    Summarise();
    if (!dependent_) {
      SetUntested("no transaction saw or replaced what another wrote",
                  &result_);
    }
    Finish(&result_);
    return std::move(result_);
  }

 private:
  using KeyTag = std::pair<KeyId, Tag>;

  void FindWriters() {
    writers_.reserve(txns_.size());
    for (std::uint32_t i = 0; i < txns_.size(); ++i) {
      const Transaction& txn = txns_[i];
      // For a transaction that was still running, the history lists no keys.
      if (txn.outcome != Outcome::kUnknown || !txn.accesses.empty()) {
        recorded_.insert(txn.op_id);
      } else if (txn.return_ns == kNeverNs) {
        running_.insert(txn.op_id);
      }
      if (!txn.Writes()) continue;
      for (const TxnAccess& access : txn.accesses) {
        if (access.writes) writers_.emplace(KeyTag{access.key, txn.op_id}, i);
      }
    }
  }

  // Numbers the committed transactions, which are the nodes of the graph.
  void Number() {
    std::vector<bool> seen(txns_.size(), false);
    const auto see = [&](KeyId key, Tag tag) {
      const auto writer = writers_.find({key, tag});
      if (writer != writers_.end()) seen[writer->second] = true;
    };
    for (const Transaction& txn : txns_) {
      if (txn.outcome != Outcome::kOk) continue;
      for (const TxnAccess& access : txn.accesses) {
        if (access.reads) see(access.key, access.seen);
        if (access.writes) see(access.key, access.replaced);
      }
    }
    number_of_.assign(txns_.size(), kNoTxn);
    for (std::uint32_t i = 0; i < txns_.size(); ++i) {
      const Transaction& txn = txns_[i];
      const bool committed = txn.outcome == Outcome::kOk ||
                             (txn.outcome == Outcome::kUnknown && seen[i]);
      if (!committed) continue;
      number_of_[i] = static_cast<std::uint32_t>(numbers_.size());
      numbers_.push_back(i);
      times_.push_back({txn.client, txn.call_seq, txn.return_seq});
    }
  }

  std::uint32_t WriterOf(KeyId key, Tag tag) const {
    const auto writer = writers_.find({key, tag});
    return writer == writers_.end() ? kNoTxn : number_of_[writer->second];
  }

  void AddEdges(DependencyGraph* graph) {
    LinkVersions(graph);
    for (const std::uint32_t i : numbers_) {
      const Transaction& txn = txns_[i];
      if (txn.outcome != Outcome::kOk) continue;
      const std::uint32_t self = number_of_[i];
      for (const TxnAccess& access : txn.accesses) {
        if (access.writes) CheckReplaced(txn, access);
        if (!access.reads) continue;
        const std::uint32_t writer = WriterOf(access.key, access.seen);
        if (writer != kNoTxn) {
          graph->Add(writer, self, EdgeKind::kWr, access.key);
          dependent_ |= writer != self;
        } else if (access.seen != kInitialTag &&
                   !running_.contains(access.seen)) {
          NeverCommitted(txn, access.key, access.seen, "read");
        }
        const auto next = next_.find({access.key, access.seen});
        if (next != next_.end()) {
          graph->Add(self, next->second, EdgeKind::kRw, access.key);
        }
      }
    }
  }

  // Finds which transaction replaced each version.
  void LinkVersions(DependencyGraph* graph) {
    // By key, the writers whose previous version is not known.
    std::map<KeyId, std::vector<std::uint32_t>> unlinked;
    for (const std::uint32_t i : numbers_) {
      const bool ok = txns_[i].outcome == Outcome::kOk;
      for (const TxnAccess& access : txns_[i].accesses) {
        if (!access.writes) continue;
        if (ok) Link(graph, access.key, access.replaced, number_of_[i]);
        if (!ok || running_.contains(access.replaced)) {
          unlinked[access.key].push_back(number_of_[i]);
        }
      }
    }
    for (const Transaction& txn : txns_) {
      if (txn.outcome != Outcome::kOk) continue;
      for (const TxnAccess& access : txn.accesses) {
        if (!access.reads || !unlinked.contains(access.key)) continue;
        readers_[{access.key, access.seen}].push_back(&txn);
      }
    }
    for (const auto& [key, writers] : unlinked) LinkChains(graph, key, writers);
  }

  // Versions of one key, each of which replaced the one before it.
  struct Chain {
    std::uint32_t first = kNoTxn;  // its first writer; none if initial
    Tag last = kInitialTag;
    // Over all transactions that wrote or read one of the versions.
    std::uint64_t earliest_return = kNeverSeq;
    std::uint64_t latest_call = 0;
  };

  Chain ChainFrom(KeyId key, std::uint32_t writer) {
    Chain chain{.first = writer};
    const auto include = [&chain](const Transaction& txn) {
      chain.earliest_return = std::min(chain.earliest_return, txn.return_seq);
      chain.latest_call = std::max(chain.latest_call, txn.call_seq);
    };
    // The loop has a bound, because the versions of a file may form a circle.
    for (std::size_t length = 0; length <= numbers_.size(); ++length) {
      if (writer != kNoTxn) {
        chain.last = txns_[numbers_[writer]].op_id;
        include(txns_[numbers_[writer]]);
      }
      for (const Transaction* txn : readers_[{key, chain.last}]) include(*txn);
      const auto next = next_.find({key, chain.last});
      if (next == next_.end()) break;
      writer = next->second;
    }
    return chain;
  }

  // Orders the chains that begin with `writers`. All come after the chain of
  // the initial version. Chain A comes before chain B if a transaction of A
  // returned before one of B was called (Gibbons and Korach, "Testing Shared
  // Memories").
  void LinkChains(DependencyGraph* graph, KeyId key,
                  const std::vector<std::uint32_t>& writers) {
    // Keeps the number of edges linear. One is enough to show a stale read.
    constexpr std::size_t kMostSuccessors = 16;
    std::vector<Chain> chains;
    for (const std::uint32_t by : writers) chains.push_back(ChainFrom(key, by));
    std::ranges::stable_sort(chains, {}, &Chain::earliest_return);
    chains.insert(chains.begin(), ChainFrom(key, kNoTxn));
    for (auto a = chains.begin(); a != chains.end(); ++a) {
      const bool by_time = a != chains.begin();
      const std::uint32_t writer = WriterOf(key, a->last);
      std::size_t left = kMostSuccessors;
      for (auto b = a + 1; b != chains.end() && left > 0; ++b) {
        if (by_time && a->earliest_return >= b->latest_call) continue;
        --left;
        if (writer != kNoTxn) {
          graph->Add(writer, b->first, EdgeKind::kWw, key, by_time);
        }
        for (const Transaction* txn : readers_[{key, a->last}]) {
          graph->Add(number_of_[std::size_t(txn - txns_.data())], b->first,
                     EdgeKind::kRw, key, by_time);
        }
      }
    }
  }

  void Link(DependencyGraph* graph, KeyId key, Tag replaced, std::uint32_t by) {
    const auto [next, is_first] = next_.try_emplace(KeyTag{key, replaced}, by);
    const std::uint32_t writer = WriterOf(key, replaced);
    if (writer != kNoTxn) {
      graph->Add(writer, by, EdgeKind::kWw, key);
      dependent_ |= writer != by;
    }
    if (is_first || next->second == by) return;
    // Two transactions replaced the same version. Record that each of them
    // overwrote the other (ww: write-write), which makes a cycle.
    graph->Add(next->second, by, EdgeKind::kWw, key);
    graph->Add(by, next->second, EdgeKind::kWw, key);
  }

  // Reports a write that replaced a version of an uncommitted transaction.
  // Ignores tags that belong to no recorded transaction, because they may come
  // from writes outside transactions.
  void CheckReplaced(const Transaction& txn, const TxnAccess& access) {
    // A transaction that replaced its own version was executed twice.
    if (access.replaced == txn.op_id) {
      return NeverCommitted(txn, access.key, access.replaced, "replaced");
    }
    // AddEdges checks a version that was also read.
    if (access.reads && access.seen == access.replaced) return;
    if (WriterOf(access.key, access.replaced) == kNoTxn &&
        recorded_.contains(access.replaced)) {
      NeverCommitted(txn, access.key, access.replaced, "replaced");
    }
  }

  void NeverCommitted(const Transaction& txn, KeyId key, Tag tag, Slice verb) {
    found_.push_back(Anomaly::kG1a);
    if (!Forbids(level_, Anomaly::kG1a)) return;
    Finding finding{.kind = std::string(AnomalyName(Anomaly::kG1a)),
                    .key = key,
                    .calls = {txn.op_id}};
    Complete(history_, &finding);
    finding.at_ns = txn.return_ns;
    finding.explanation = {
        absl::StrCat("T1: ", TransactionText(history_, txn, {key}), "."),
        absl::StrCat(tag == txn.op_id ? "No earlier" : "No committed",
                     " transaction wrote ", VersionText(tag), " to ",
                     finding.key_text, ", which T1 ", verb, "."),
        "Rule broken: a transaction sees only what was committed."};
    result_.AddOfMany(std::move(finding));
  }

  void Add(const Cycle& cycle) {
    found_.push_back(cycle.anomaly);
    if (!Forbids(level_, cycle.anomaly)) return;
    Finding finding{.kind = std::string(AnomalyName(cycle.anomaly)),
                    .key = cycle.steps.front().key};
    Complete(history_, &finding);
    std::vector<KeyId> keys;
    for (const CycleStep& step : cycle.steps) {
      if (step.kind < EdgeKind::kProcess) keys.push_back(step.key);
      const Transaction& txn = txns_[numbers_[step.txn]];
      if (txn.return_ns != kNeverNs) {
        finding.at_ns = std::max(finding.at_ns, txn.return_ns);
      }
    }
    // The explanation begins with one sentence for each transaction shown, and
    // ExplainCycle calls `describe` for each. So `calls[i]` matches sentence i.
    const auto describe = [&](std::uint32_t number) {
      const Transaction& txn = txns_[numbers_[number]];
      finding.calls.push_back(txn.op_id);
      return TransactionText(history_, txn, keys);
    };
    finding.explanation = ExplainCycle(
        cycle, {.transaction = describe,
                .key = [this](KeyId key) { return KeyText(history_, key); }});
    finding.Say("Rule broken: transactions are ", TxnLevelName(level_), ".");
    result_.AddOfMany(std::move(finding));
  }

  void Summarise() {
    result_.summary = absl::StrCat(result_.coverage, " transactions");
    if (found_.empty()) return;
    const std::vector<TxnLevel> hold = LevelsThatHold(found_);
    absl::StrAppend(
        &result_.summary, "; ", AnomalyNames(found_), "; ",
        hold.empty() ? "no level holds"
                     : absl::StrCat("they keep ", TxnLevelName(hold.back())));
  }

  const History& history_;
  const std::vector<Transaction>& txns_;
  const TxnLevel level_;
  // Hash tables are never iterated, so their order cannot change the output.
  absl::flat_hash_map<KeyTag, std::uint32_t> writers_;  // index in txns_
  absl::flat_hash_set<Tag> recorded_;  // transactions whose writes are known
  absl::flat_hash_set<Tag> running_;   // unfinished; may have written any key
  std::vector<std::uint32_t> number_of_;  // graph node, by index in txns_
  std::vector<std::uint32_t> numbers_;    // index in txns_, by graph node
  std::vector<TxnTimes> times_;
  absl::flat_hash_map<KeyTag, std::uint32_t> next_;  // replacer of each version
  // The readers of each version, only for the keys that LinkChains gets.
  absl::flat_hash_map<KeyTag, std::vector<const Transaction*>> readers_;
  std::vector<Anomaly> found_;
  bool dependent_ = false;
  CheckResult result_;
};

}  // namespace

CheckResult CheckTransactions(const History& history, TxnLevel level) {
  return TransactionChecker(history, level).Run();
}

std::optional<KeyId> FindSharedKey(const History& history) {
  std::vector<bool> plain(history.key_count());
  for (const Operation& op : history.ops()) plain[op.key] = true;
  for (const Transaction& txn : history.transactions()) {
    for (const TxnAccess& access : txn.accesses) {
      if (plain[access.key]) return access.key;
    }
  }
  return std::nullopt;
}

CheckResult CheckSums(const History& history) {
  CheckResult result{.name = "no money appears or disappears", .id = "sums"};
  result.method = "sums";
  for (const Transaction& txn : history.transactions()) {
    if (!txn.expected_sum || txn.outcome != Outcome::kOk) continue;
    ++result.coverage;
    std::int64_t sum = 0;
    for (const TxnAccess& access : txn.accesses) sum += access.number;
    if (sum == *txn.expected_sum) continue;
    Finding finding{.kind = "changed-sum", .calls = {txn.op_id}};
    if (!txn.accesses.empty()) {
      finding.key = txn.accesses[0].key;
      Complete(history, &finding);
    }
    finding.at_ns = txn.return_ns;
    finding.explanation = {
        absl::StrCat("client ", txn.client, " read all ", txn.accesses.size(),
                     " accounts, ", SpanText(txn), "."),
        absl::StrCat("Together they had ", sum, ". They began with ",
                     *txn.expected_sum,
                     ", and transfers only move money between them."),
        "Rule broken: the sum of all accounts never changes."};
    result.Add(std::move(finding));
  }
  result.steps = result.coverage;
  result.summary = absl::StrCat(result.coverage, " times all accounts");
  if (!result.holds()) {
    result.summary = absl::StrCat(result.violations, " of ", result.summary,
                                  " had another sum");
  }
  if (result.coverage == 0) SetUntested("nobody read all accounts", &result);
  Finish(&result);
  return result;
}

void AddTransactionChecks(const History& history, std::optional<TxnLevel> level,
                          std::vector<CheckResult>* results) {
  if (history.transactions().empty()) return;
  results->push_back(
      CheckTransactions(history, level.value_or(TxnLevel::kStrict)));
  results->back().promised = level.has_value();
  results->push_back(CheckSums(history));
  results->push_back(CheckFencing(history));
  // At levels below kSnapshot, a transaction may overwrite a change that it has
  // not seen. So the last two checks can fail a run only from kSnapshot on.
  for (std::size_t i = results->size() - 2; i < results->size(); ++i) {
    (*results)[i].promised = level >= TxnLevel::kSnapshot;
  }
}

}  // namespace wringer::reports
