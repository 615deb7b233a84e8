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
#include "reports/transactions/explanation.h"
#include "reports/transactions/fencing.h"
#include "reports/transactions/visibility.h"

namespace wringer::reports {
namespace {

constexpr std::uint64_t kMaxSteps = 50'000'000;

std::string TimeRangeText(const Transaction& txn) {
  return absl::StrCat(
      TimestampText(txn.call_ns), " to ",
      txn.return_ns == kNeverNs ? "the end" : TimestampText(txn.return_ns));
}

// Step i is the read of access i, and the writes follow the reads.
class NativeTxnDescriber final : public TxnDescriber {
 public:
  // `numbers` gives the index in the history of each transaction.
  NativeTxnDescriber(const History* history,
                     const std::vector<std::uint32_t>* numbers)
      : history_(*history), txn_indexes_(*numbers) {}

  std::string OriginText(std::uint32_t txn) const override {
    const Transaction& one = Txn(txn);
    std::string text =
        absl::StrCat("client ", one.client, ", ", TimeRangeText(one));
    if (one.outcome != Outcome::kOk) return text + ", outcome unknown";
    if (one.node == 0) return text;
    return absl::StrCat(text, one.Writes() ? ", acknowledged" : ", served",
                        " by ", history_.name(one.node));
  }

  std::vector<std::size_t> Steps(std::uint32_t txn) const override {
    const std::vector<TxnAccess>& accesses = Txn(txn).accesses;
    std::vector<std::size_t> steps;
    for (std::size_t i = 0; i < 2 * accesses.size(); ++i) {
      const TxnAccess& access = accesses[i % accesses.size()];
      if (i < accesses.size() ? access.reads : access.writes)
        steps.push_back(i);
    }
    return steps;
  }

  std::string StepText(std::uint32_t txn, std::size_t step) const override {
    const TxnAccess& access = AccessOf(txn, step);
    const std::string key = KeyName(access.key);
    if (step < Txn(txn).accesses.size()) {
      return absl::StrCat("read ", key, " = ", VersionText(access.observed_tag),
                          access.expired ? " (expired)" : "");
    }
    return absl::StrCat("write ", key, " = ", VersionText(Txn(txn).op_id));
  }

  std::string KeyName(std::uint32_t key) const override {
    return KeyText(history_, key);
  }

  Link LinkOf(const Dependency& edge, Slice from, Slice to) const override {
    const bool wrote = edge.kind != EdgeKind::kRw;
    Link link{StepOn(edge.from, edge.key, wrote),
              StepOn(edge.to, edge.key, edge.kind != EdgeKind::kWr)};
    const Tag old = wrote ? Txn(edge.from).op_id
                          : AccessOf(edge.from, link.from_step).observed_tag;
    const std::string version =
        absl::StrCat(KeyName(edge.key), " = ", VersionText(old));
    if (edge.kind == EdgeKind::kWr) {
      link.why =
          absl::StrCat(to, " read ", version, ", which ", from, " wrote");
      return link;
    }
    const bool replaced = Txn(edge.to).outcome == Outcome::kOk &&
                          AccessOf(edge.to, link.to_step).replaced == old;
    link.why = absl::StrCat(
        from, wrote ? " wrote " : " read ", version, ", which ",
        replaced ? absl::StrCat(to, " replaced with ")
                 : absl::StrCat("is older than ", to, "'s "),
        VersionText(Txn(edge.to).op_id),
        edge.required_order == TxnOrder::kRealTime && edge.reason_id == 0
            ? " in real-time order"
            : "");
    return link;
  }

  void AddLocation(std::uint32_t txn, Finding* finding) const override {
    finding->proof_op_ids.push_back(Txn(txn).op_id);
    if (Txn(txn).return_ns == kNeverNs) return;
    finding->at_ns = std::max(finding->at_ns, Txn(txn).return_ns);
  }

  // REQUIRES: the transaction has an access of `key`.
  std::size_t StepOn(std::uint32_t txn, KeyId key, bool write) const {
    const std::vector<TxnAccess>& accesses = Txn(txn).accesses;
    const auto found =
        std::ranges::find_if(accesses, [&](const TxnAccess& one) {
          return one.key == key && (write ? one.writes : one.reads);
        });
    return std::size_t(found - accesses.begin()) +
           (write ? accesses.size() : 0);
  }

 private:
  const Transaction& Txn(std::uint32_t txn) const {
    return history_.transactions()[txn_indexes_[txn]];
  }
  const TxnAccess& AccessOf(std::uint32_t txn, std::size_t step) const {
    return Txn(txn).accesses[step % Txn(txn).accesses.size()];
  }

  const History& history_;
  const std::vector<std::uint32_t>& txn_indexes_;
};

class TransactionChecker {
 public:
  TransactionChecker(const History& history, TxnLevel level)
      : history_(history), txns_(history.transactions()), level_(level) {
    result_.name = TxnLevelName(level);
    result_.id = "transactions";
    result_.method = "versions";
  }

  CheckResult Run() {
    FindWriters();
    NumberCommittedTxns();
    if (txn_indexes_.empty()) {
      SetUntested("no transaction was committed", &result_);
      return std::move(result_);
    }
    DependencyGraph graph(std::move(times_));
    AddEdges(&graph);
    bool all_tried = true;
    std::vector<Cycle> cycles = graph.FindCycles(kMaxSteps, &all_tried);
    // After a fork, every use of one branch is out of order with the other.
    if (absl::c_linear_search(found_, Anomaly::kForkedVersions)) {
      std::erase_if(cycles, [](const Cycle& cycle) {
        return OrderOf(WeakestLevelForbidding(cycle.anomaly)) !=
               TxnOrder::kNone;
      });
    }
    if (absl::c_any_of(cycles, [this](const Cycle& cycle) {
          return Forbids(level_, cycle.anomaly);
        })) {
      graph.CountAnomalies(level_, /*add_kinds=*/false, &cycles);
    }
    for (const Cycle& cycle : cycles) Add(cycle, &graph);
    all_tried &= CheckWeakLevels(&graph);
    result_.steps = graph.edges().size();
    result_.coverage = txn_indexes_.size();
    if (!all_tried && result_.holds()) {
      result_.status = CheckStatus::kInconclusive;
      result_.notes.push_back(
          "cycles exist, but the search for the shortest ones ended early");
    }
    Summarize();
    if (!dependent_) {
      SetUntested("no transaction read or overwrote another's write", &result_);
    }
    SortAndTrimFindings(&result_);
    // Nobody can follow a long cycle, so a simpler anomaly is shown first.
    constexpr std::size_t kMaxReadableCycle = 6;
    std::ranges::stable_partition(result_.findings, [](const Finding& one) {
      return one.diagram.rows.size() <= kMaxReadableCycle;
    });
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
  void NumberCommittedTxns() {
    std::vector<bool> seen(txns_.size(), false);
    const auto see = [&](KeyId key, Tag tag) {
      const auto writer = writers_.find({key, tag});
      if (writer != writers_.end()) seen[writer->second] = true;
    };
    for (const Transaction& txn : txns_) {
      if (txn.outcome != Outcome::kOk) continue;
      for (const TxnAccess& access : txn.accesses) {
        if (access.reads) see(access.key, access.observed_tag);
        if (access.writes) see(access.key, access.replaced);
      }
    }
    number_of_.assign(txns_.size(), kNoTxn);
    for (std::uint32_t i = 0; i < txns_.size(); ++i) {
      const Transaction& txn = txns_[i];
      const bool committed = txn.outcome == Outcome::kOk ||
                             (txn.outcome == Outcome::kUnknown && seen[i]);
      if (!committed) continue;
      number_of_[i] = static_cast<std::uint32_t>(txn_indexes_.size());
      txn_indexes_.push_back(i);
      times_.push_back({txn.client, txn.call_seq, txn.return_seq});
    }
  }

  std::uint32_t WriterOf(KeyId key, Tag tag) const {
    const auto writer = writers_.find({key, tag});
    return writer == writers_.end() ? kNoTxn : number_of_[writer->second];
  }

  void AddEdges(DependencyGraph* graph) {
    LinkVersions(graph);
    for (const std::uint32_t i : txn_indexes_) {
      const Transaction& txn = txns_[i];
      if (txn.outcome != Outcome::kOk) continue;
      const std::uint32_t self = number_of_[i];
      for (const TxnAccess& access : txn.accesses) {
        if (access.writes) CheckReplaced(self, access);
        if (!access.reads) continue;
        const std::uint32_t writer = WriterOf(access.key, access.observed_tag);
        if (writer != kNoTxn) {
          graph->Add(
              {writer, self, EdgeKind::kWr, TxnOrder::kNone, access.key});
          dependent_ |= writer != self;
        } else if (access.observed_tag != kInitialTag &&
                   !running_.contains(access.observed_tag)) {
          ReportAbortedRead(self, access.key, access.observed_tag,
                            /*replaced=*/false);
        }
        const auto next = next_.find({access.key, access.observed_tag});
        if (next != next_.end()) {
          graph->Add(
              {self, next->second, EdgeKind::kRw, TxnOrder::kNone, access.key});
        }
      }
    }
  }

  // Finds which transaction replaced each version.
  void LinkVersions(DependencyGraph* graph) {
    // By key, the writers whose previous version is not known.
    std::map<KeyId, std::vector<std::uint32_t>> unlinked;
    for (const std::uint32_t i : txn_indexes_) {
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
        readers_[{access.key, access.observed_tag}].push_back(&txn);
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
    for (std::size_t length = 0; length <= txn_indexes_.size(); ++length) {
      if (writer != kNoTxn) {
        chain.last = txns_[txn_indexes_[writer]].op_id;
        include(txns_[txn_indexes_[writer]]);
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
    constexpr std::size_t kMaxSuccessors = 16;
    std::vector<Chain> chains;
    for (const std::uint32_t by : writers) chains.push_back(ChainFrom(key, by));
    std::ranges::stable_sort(chains, {}, &Chain::earliest_return);
    chains.insert(chains.begin(), ChainFrom(key, kNoTxn));
    for (auto a = chains.begin(); a != chains.end(); ++a) {
      const bool by_time = a != chains.begin();
      const TxnOrder needs = by_time ? TxnOrder::kRealTime : TxnOrder::kNone;
      const std::uint32_t writer = WriterOf(key, a->last);
      std::size_t left = kMaxSuccessors;
      for (auto b = a + 1; b != chains.end() && left > 0; ++b) {
        if (by_time && a->earliest_return >= b->latest_call) continue;
        --left;
        if (writer != kNoTxn) {
          graph->Add({writer, b->first, EdgeKind::kWw, needs, key});
        }
        for (const Transaction* txn : readers_[{key, a->last}]) {
          graph->Add({number_of_[std::size_t(txn - txns_.data())], b->first,
                      EdgeKind::kRw, needs, key});
        }
      }
    }
  }

  void Link(DependencyGraph* graph, KeyId key, Tag replaced, std::uint32_t by) {
    const auto [next, is_first] = next_.try_emplace(KeyTag{key, replaced}, by);
    const std::uint32_t writer = WriterOf(key, replaced);
    if (writer != kNoTxn) {
      graph->Add({writer, by, EdgeKind::kWw, TxnOrder::kNone, key});
      dependent_ |= writer != by;
    }
    if (!is_first && next->second != by) {
      ReportForkedVersions(key, replaced, next->second, by);
    }
  }

  // Counts a case of `anomaly`. Returns true if it needs an explanation.
  bool IsFirstForbidden(Anomaly anomaly) {
    const bool first = !absl::c_linear_search(found_, anomaly);
    if (first) found_.push_back(anomaly);
    if (!Forbids(level_, anomaly)) return false;
    if (!first) result_.AddExample({.kind = FindingKindOf(anomaly)});
    return first;
  }

  // The versions of the key have forked, so one branch was lost.
  void ReportForkedVersions(KeyId key, Tag replaced, std::uint32_t a,
                            std::uint32_t b) {
    if (!IsFirstForbidden(Anomaly::kForkedVersions)) return;
    const Transaction* first = &txns_[txn_indexes_[a]];
    const Transaction* second = &txns_[txn_indexes_[b]];
    if (second->return_seq < first->return_seq) {
      std::swap(a, b);
      std::swap(first, second);
    }
    Explanation text(&describer_);
    text.TxnName(a);
    text.AddArrow(b, describer_.StepOn(b, key, true), a,
                  describer_.StepOn(a, key, true),
                  absl::StrCat("also replaced ", VersionText(replaced)));
    text.AddSentence("T1 and T2 both replaced ", KeyText(history_, key), " = ",
                     VersionText(replaced), ", and both were acknowledged.");
    if (first->return_seq < second->call_seq) {
      text.AddSentence(text.DrawEdge({a, b, EdgeKind::kRealtime}), ".");
      text.AddSentence(
          "So T1's acknowledged write was missing on the replica that executed "
          "T2. This is a lost update.");
    } else {
      text.AddSentence(
          "So one of them did not see the other's write. This is a lost "
          "update.");
    }
    Finding finding = text.Finish(Anomaly::kForkedVersions, key);
    finding.AddSentence(
        "Violated property: a write replaces the newest committed version.");
    result_.AddExample(std::move(finding));
  }

  // Reports a write that replaced a version of an uncommitted transaction.
  // Ignores tags that belong to no recorded transaction, because they may come
  // from writes outside transactions.
  void CheckReplaced(std::uint32_t txn, const TxnAccess& access) {
    // A transaction that replaced its own version was executed twice.
    if (access.replaced == txns_[txn_indexes_[txn]].op_id) {
      return ReportAbortedRead(txn, access.key, access.replaced, true);
    }
    // AddEdges checks a version that was also read.
    if (access.reads && access.observed_tag == access.replaced) return;
    if (WriterOf(access.key, access.replaced) == kNoTxn &&
        recorded_.contains(access.replaced)) {
      ReportAbortedRead(txn, access.key, access.replaced, true);
    }
  }

  void ReportAbortedRead(std::uint32_t txn, KeyId key, Tag tag, bool replaced) {
    if (!IsFirstForbidden(Anomaly::kG1a)) return;
    Explanation text(&describer_);
    text.ShowStep(txn, describer_.StepOn(txn, key, replaced));
    text.AddSentence(
        tag == txns_[txn_indexes_[txn]].op_id ? "No earlier" : "No committed",
        " transaction wrote ", VersionText(tag), " to ", KeyText(history_, key),
        ", which T1 ", replaced ? "replaced." : "read.");
    Finding finding = text.Finish(Anomaly::kG1a, key);
    finding.AddSentence(
        "Violated property: a transaction sees only committed writes.");
    result_.AddExample(std::move(finding));
  }

  void Add(const Cycle& cycle, DependencyGraph* graph) {
    found_.push_back(cycle.anomaly);
    if (!Forbids(level_, cycle.anomaly)) return;
    Finding finding = ExplainCycle(cycle, describer_, graph);
    finding.AddSentence("Violated property: isolation level ",
                        TxnLevelName(level_), ".");
    result_.AddExample(std::move(finding));
  }

  // Read atomic and causal allow some cycles of each kind, so they need a check
  // of their own. Returns false if it ran out of its budget.
  bool CheckWeakLevels(DependencyGraph* graph) {
    const TxnIsolation isolation = IsolationOf(level_);
    if (!result_.holds() || (isolation != TxnIsolation::kReadAtomic &&
                             isolation != TxnIsolation::kCausal)) {
      return true;
    }
    std::vector<RegisterTxn> txns(txn_indexes_.size());
    for (std::size_t i = 0; i < txns.size(); ++i) {
      const Transaction& txn = txns_[txn_indexes_[i]];
      for (const TxnAccess& access : txn.accesses) {
        if (access.writes) txns[i].writes.push_back(access.key);
        const std::uint32_t writer = WriterOf(access.key, access.observed_tag);
        if (access.reads && txn.outcome == Outcome::kOk &&
            (writer != kNoTxn || access.observed_tag == kInitialTag)) {
          txns[i].reads.push_back({access.key, writer});
        }
      }
    }
    const Visibility seen =
        CheckVisibility(txns, {}, level_, 50 * kMaxSteps, graph);
    if (seen.cycle) Add(*seen.cycle, graph);
    return seen.status != CheckStatus::kInconclusive;
  }

  // Names only a common level, because the others were not all checked.
  void Summarize() {
    result_.summary = PluralizedCount(result_.coverage, "transaction");
    if (found_.empty()) return;
    const bool violated = result_.status == CheckStatus::kViolated;
    std::string holds = violated ? "; no level holds" : "";
    for (const TxnLevel level : kCommonTxnLevels) {
      const auto breaks = [level](Anomaly one) { return Forbids(level, one); };
      if (absl::c_none_of(found_, breaks) &&
          (violated || !Implies(level_, level))) {
        holds = absl::StrCat("; ", TxnLevelName(level), " holds");
      }
    }
    absl::StrAppend(&result_.summary,
                    violated ? "; anomalies: " : "; allowed anomalies: ",
                    AnomalyNames(found_), holds);
  }

  const History& history_;
  const std::vector<Transaction>& txns_;
  const TxnLevel level_;
  // Hash tables are never iterated, so their order cannot change the output.
  absl::flat_hash_map<KeyTag, std::uint32_t> writers_;  // index in txns_
  absl::flat_hash_set<Tag> recorded_;  // transactions whose writes are known
  absl::flat_hash_set<Tag> running_;   // unfinished; may have written any key
  std::vector<std::uint32_t> number_of_;    // graph node, by index in txns_
  std::vector<std::uint32_t> txn_indexes_;  // index in txns_, by graph node
  const NativeTxnDescriber describer_{&history_, &txn_indexes_};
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
  CheckResult result{.name = "total balance is constant", .id = "sums"};
  result.method = "sums";
  std::string first;
  for (const Transaction& txn : history.transactions()) {
    if (!txn.expected_sum || txn.outcome != Outcome::kOk) continue;
    ++result.coverage;
    std::int64_t sum = 0;
    for (const TxnAccess& access : txn.accesses) sum += access.number;
    if (sum == *txn.expected_sum) continue;
    if (first.empty())
      first = absl::StrCat(", first ", sum, " instead of ", *txn.expected_sum);
    Finding finding{.kind = FindingKind::kChangedSum,
                    .proof_op_ids = {txn.op_id}};
    if (!txn.accesses.empty()) {
      finding.key = txn.accesses[0].key;
      CompleteFinding(history, &finding);
    }
    finding.at_ns = txn.return_ns;
    finding.explanation = {
        absl::StrCat("client ", txn.client, " read all ", txn.accesses.size(),
                     " accounts, ", TimeRangeText(txn), "."),
        absl::StrCat("The balances sum to ", sum, ". The initial sum was ",
                     *txn.expected_sum, ", and transfers do not change it."),
        "Violated property: the sum of all accounts never changes."};
    result.Add(std::move(finding));
  }
  result.steps = result.coverage;
  result.summary =
      PluralizedCount(result.coverage, "read") + " of all accounts";
  if (!result.holds()) {
    result.summary = absl::StrCat(result.violations, " of ", result.summary,
                                  " had a wrong sum", first);
  }
  if (result.coverage == 0) SetUntested("no client read all accounts", &result);
  SortAndTrimFindings(&result);
  return result;
}

void AddTransactionChecks(const History& history, std::optional<TxnLevel> level,
                          std::vector<CheckResult>* results) {
  if (history.transactions().empty()) return;
  results->push_back(
      CheckTransactions(history, level.value_or(TxnLevel::kStrict)));
  results->back().guaranteed = level.has_value();
  const std::size_t first = results->size();
  results->push_back(CheckSums(history));
  if (UsesLocks(history)) results->push_back(CheckFencing(history));
  // At levels below kSnapshot, a transaction may overwrite a change that it has
  // not seen. So these checks can fail a run only from kSnapshot on.
  for (std::size_t i = first; i < results->size(); ++i) {
    (*results)[i].guaranteed = level && Implies(*level, TxnLevel::kSnapshot);
  }
}

}  // namespace wringer::reports
