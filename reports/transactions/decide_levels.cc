#include "reports/transactions/decide_levels.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "reports/transactions/forced_order.h"
#include "reports/transactions/serial_order.h"
#include "reports/transactions/visibility.h"

namespace wringer::reports {
namespace {

class LevelDecider {
 public:
  LevelDecider(const ForeignVersions& versions, const DependencyGraph& graph,
               const TxnDescriber& words, const DecideOptions& options,
               LevelVerdicts* verdicts)
      : versions_(versions),
        history_(versions.history()),
        graph_(graph),
        describer_(words),
        options_(options),
        verdicts_(*verdicts),
        budget_(options.step_budget > 0
                    ? options.step_budget
                    : 5'000'000 + 200 * history_.txns.size()) {}

  std::vector<FoundAnomaly> Run() {
    constexpr TxnOrder kStrongestFirst[] = {
        TxnOrder::kRealTime, TxnOrder::kSession, TxnOrder::kNone};
    for (const TxnOrder order : kStrongestFirst) {
      const TxnLevel serial = LevelOf(TxnIsolation::kSerializable, order);
      const TxnLevel snapshot = LevelOf(TxnIsolation::kSnapshot, order);
      TryNearRealTime(serial);
      TryNearRealTime(snapshot);
      // Snapshot isolation comes first, so that a cycle gets its worst name.
      DeriveAndSearch(snapshot);
      DeriveAndSearch(serial);
    }
    for (const TxnOrder order : kStrongestFirst) {
      DecideVisibility(LevelOf(TxnIsolation::kCausal, order));
      DecideVisibility(LevelOf(TxnIsolation::kReadAtomic, order));
    }
    return std::move(found_);
  }

 private:
  bool Open(TxnLevel level) const {
    return OrderOf(level) <= options_.known_order &&
           verdicts_.IsUndecided(level);
  }

  // Transactions that were not committed get no reads and writes, but stay, so
  // that indexes do not change.
  const std::vector<RegisterTxn>& Txns() {
    if (!txns_.empty()) return txns_;
    for (std::uint32_t i = 0; i < history_.txns.size(); ++i) {
      txns_.push_back({.times = graph_.times(i)});
      const ForeignTxn& txn = history_.txns[i];
      for (std::uint32_t j = 0; versions_.Committed(i) && j < txn.step_count;
           ++j) {
        const TxnStep& step = history_.steps[txn.first_step + j];
        if (step.kind == TxnStep::Kind::kRead) continue;
        const auto write = versions_.WriteOf(step.key, step.value);
        if (!write.is_final_write) continue;
        txns_[i].writes.push_back(step.key);
        if (history_.is_list_append)
          places_[PackPair(i, step.key)] = write.list_position;
      }
    }
    for (const ForeignVersions::Read& read : versions_.reads()) {
      txns_[read.txn].reads.push_back({read.key, read.writer_txn});
    }
    for (std::uint32_t key = 0; key < history_.keys.size(); ++key) {
      std::uint32_t before = kNoTxn;
      for (const std::uint32_t value : versions_.LongestList(key)) {
        const std::uint32_t writer = versions_.WriteOf(key, value).txn;
        if (writer != before)
          txns_[writer].reads.push_back({key, before, true});
        before = writer;
      }
    }
    return txns_;
  }

  void TryNearRealTime(TxnLevel level) {
    if (Open(level) &&
        HasOrderNearRealTime(Txns(), history_.keys.size(), level, budget_)) {
      verdicts_.Prove(level);
    }
  }

  void DeriveAndSearch(TxnLevel level) {
    if (!Open(level)) return;
    const bool snapshot = IsolationOf(level) == TxnIsolation::kSnapshot;
    const std::size_t keys = history_.keys.size();
    DependencyGraph graph = graph_;
    const ForcedOrder forced =
        DeriveForcedOrder(Txns(), keys, level, 10 * budget_, &graph);
    const Anomaly widest = AnomalyVariant(
        snapshot ? Anomaly::kGNonadjacent : Anomaly::kG2, OrderOf(level));
    if (forced.cyclic) {
      std::optional<Cycle> cycle = graph.FindCycle(level, forced.round);
      if (!cycle) return;
      // The name must not claim more than the level at which it was derived.
      const auto missed = absl::c_count_if(cycle->edges, [](const auto& edge) {
        return edge.kind == EdgeKind::kRw;
      });
      cycle->anomaly = snapshot && missed <= 1
                           ? AnomalyVariant(Anomaly::kGSingle, OrderOf(level))
                           : widest;
      return Refute(cycle->anomaly, ExplainCycle(*cycle, describer_, &graph));
    }
    const SerialOrder order =
        FindSerialOrder(Txns(), keys, level, forced.hints, budget_);
    if (order.result == SerialOrder::Result::kFound) verdicts_.Prove(level);
    if (order.result == SerialOrder::Result::kNone) {
      Refute(widest, ExplainNoOrder(widest, order.dead_end_txns));
    }
  }

  void DecideVisibility(TxnLevel level) {
    if (!Open(level)) return;
    const bool wanted =
        IsolationOf(options_.requested_level) <= TxnIsolation::kCausal &&
        Implies(options_.requested_level, level);
    const std::uint64_t budget = wanted ? 100 * budget_ : budget_ / 4;
    const std::uint64_t edges =
        graph_.edges().size() + history_.elements.size();
    if (!wanted && edges * (history_.txns.size() / 512 + 1) > budget) return;
    DependencyGraph graph = graph_;
    // A read of a list has seen the writers of all its elements.
    for (const ForeignVersions::Read& read : versions_.reads()) {
      for (const std::uint32_t value : versions_.ListOf(read.step)) {
        graph.Add({versions_.WriteOf(read.key, value).txn, read.txn,
                   EdgeKind::kWr, TxnOrder::kNone, read.key});
      }
    }
    const std::vector<RegisterTxn>& txns = Txns();
    const Visibility result =
        CheckVisibility(txns, places_, level, budget, &graph);
    if (result.status == CheckStatus::kHolds) verdicts_.Prove(level);
    if (!result.cycle) return;
    // Above causal, another anomaly has refuted the wanted level already, or it
    // is this one under its usual name.
    if (!wanted && !verdicts_.IsUndecided(options_.requested_level)) {
      return verdicts_.Refute(level);
    }
    Refute(result.cycle->anomaly,
           ExplainCycle(*result.cycle, describer_, &graph));
  }

  // Shows the steps on the keys that these transactions share.
  Finding ExplainNoOrder(Anomaly anomaly,
                         absl::Span<const std::uint32_t> stuck) const {
    constexpr std::size_t kShown = 8;
    const auto shown = stuck.subspan(0, kShown);
    std::map<std::uint32_t, std::size_t> uses;  // by key
    for (const std::uint32_t txn : shown) {
      for (const auto step : describer_.Steps(txn))
        ++uses[history_.steps[step].key];
    }
    Explanation text(&describer_);
    std::uint32_t key = 0;
    for (const std::uint32_t txn : shown) {
      text.TxnName(txn);
      for (const std::size_t step : describer_.Steps(txn)) {
        if (uses[history_.steps[step].key] < 2) continue;
        key = history_.steps[step].key;
        text.ShowStep(txn, step);
      }
    }
    text.AddSentence(
        "The search found no valid order. In its last attempt, these "
        "transactions",
        stuck.size() > kShown
            ? absl::StrCat(" and ", stuck.size() - kShown, " more")
            : "",
        " blocked each other.");
    text.AddSentence("So every order of the writes produces a cycle: ",
                     AnomalyName(anomaly), " or a more severe anomaly.");
    Finding finding = text.Finish(anomaly, key);
    finding.counted_all = false;
    return finding;
  }

  // Drops the anomalies of stronger levels, because this one says more.
  void Refute(Anomaly anomaly, Finding finding) {
    verdicts_.Refute(WeakestLevelForbidding(anomaly));
    std::erase_if(found_, [anomaly](const FoundAnomaly& other) {
      return Forbids(WeakestLevelForbidding(other.anomaly), anomaly);
    });
    found_.push_back({anomaly, std::move(finding)});
  }

  const ForeignVersions& versions_;
  const ForeignTxns& history_;
  const DependencyGraph& graph_;
  const TxnDescriber& describer_;
  const DecideOptions options_;
  LevelVerdicts& verdicts_;
  const std::uint64_t budget_;
  std::vector<RegisterTxn> txns_;
  VersionRanks places_;
  std::vector<FoundAnomaly> found_;
};

}  // namespace

std::vector<FoundAnomaly> DecideLevels(const ForeignVersions& versions,
                                       const DependencyGraph& graph,
                                       const TxnDescriber& words,
                                       const DecideOptions& options,
                                       LevelVerdicts* verdicts) {
  return LevelDecider(versions, graph, words, options, verdicts).Run();
}

}  // namespace wringer::reports
