#include "reports/transactions/check_foreign_txns.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"
#include "reports/transactions/decide_levels.h"
#include "reports/transactions/dependency_graph.h"
#include "reports/transactions/foreign_describer.h"
#include "reports/transactions/foreign_versions.h"

namespace wringer::reports {
namespace {

// Adds the dependencies that a history shows without any search.
class KnownDependencies {
 public:
  KnownDependencies(const ForeignVersions& versions, DependencyGraph* graph)
      : versions_(versions),
        history_(versions.history()),
        graph_(*graph),
        writes_(history_.keys.size()),
        spare_edges_(kSpareEdges + kFewEdges * versions.reads().size()) {
    FindWrites();
    FindUpdates();
    history_.is_list_append ? LinkLists() : LinkRegisters();
    LinkStaleReadsOfSessions();
    if (history_.real_time_source != RealTimeSource::kUnknown) LinkStaleReads();
  }

  // Two transactions read the same version and then wrote the key. The graph
  // alone may show this as a write skew, which violates fewer levels.
  std::optional<Cycle> lost_update;
  bool complete = true;  // false: some edges were left out

 private:
  // If the order of a key's versions is not known, one read gets an edge to
  // each of many writes. The budget for these edges is kSpareEdges, plus
  // kFewEdges for each read. When it is spent, a read gets only kFewEdges.
  static constexpr std::size_t kSpareEdges = 1'000'000;
  static constexpr std::size_t kFewEdges = 16;

  using Read = ForeignVersions::Read;
  using Write = ForeignVersions::Write;

  void FindWrites() {
    for (std::uint32_t i = 0; i < history_.txns.size(); ++i) {
      const ForeignTxn& txn = history_.txns[i];
      for (std::uint32_t j = 0; versions_.Committed(i) && j < txn.step_count;
           ++j) {
        const TxnStep& step = history_.steps[txn.first_step + j];
        if (step.kind == TxnStep::Kind::kRead) continue;
        const Write write = versions_.WriteOf(step.key, step.value);
        if (write.is_final_write) writes_[step.key].push_back(write);
      }
    }
  }

  // The last write of `key` by a committed transaction; null if it has none.
  const Write* WriteBy(std::uint32_t txn, std::uint32_t key) const {
    const auto found =
        std::ranges::lower_bound(writes_[key], txn, {}, &Write::txn);
    return found != writes_[key].end() && found->txn == txn ? &*found : nullptr;
  }

  void FindUpdates() {
    absl::flat_hash_map<std::uint64_t, const Read*> first;  // by key and value
    for (const Read& read : versions_.reads()) {
      if (read.is_invalid || WriteBy(read.txn, read.key) == nullptr) continue;
      const std::uint64_t version = PackPair(read.key, read.value);
      updated_[PackPair(read.txn, read.key)] = &read;
      const auto [other, is_first] = first.try_emplace(version, &read);
      if (is_first || other->second->element_count != read.element_count)
        continue;
      if (lost_update) {
        ++lost_update->count;
        continue;
      }
      const std::uint32_t a = other->second->txn;
      lost_update = {Anomaly::kLostUpdate,
                     {{a, read.txn, EdgeKind::kRw, TxnOrder::kNone, read.key},
                      {read.txn, a, EdgeKind::kRw, TxnOrder::kNone, read.key}},
                     1,
                     /*counted_all=*/true};
    }
  }

  void Link(std::uint32_t from, std::uint32_t to, EdgeKind kind,
            std::uint32_t key) {
    if (from == kNoTxn || to == kNoTxn) return;
    graph_.Add({from, to, kind, TxnOrder::kNone, key});
  }

  // `writers` wrote newer versions than the one that `read` saw. A lost update
  // violates all levels that need these edges, so it saves the budget.
  void LinkMissed(const Read& read, absl::Span<const std::uint32_t> writers) {
    if (!lost_update && writers.size() <= spare_edges_) {
      spare_edges_ -= writers.size();
    } else {
      complete &= writers.size() <= kFewEdges;
      writers = writers.subspan(0, kFewEdges);
    }
    for (const std::uint32_t txn : writers) {
      if (txn != read.writer_txn) Link(read.txn, txn, EdgeKind::kRw, read.key);
    }
  }

  void LinkLists() {
    // By key, the transactions with an append that the longest list lacks.
    std::vector<std::vector<std::uint32_t>> unread(writes_.size());
    for (std::uint32_t key = 0; key < writes_.size(); ++key) {
      std::uint32_t before = kNoTxn;
      for (const std::uint32_t value : versions_.LongestList(key)) {
        const std::uint32_t writer = versions_.WriteOf(key, value).txn;
        Link(before, writer, EdgeKind::kWw, key);
        if (writer != kNoTxn) before = writer;
      }
      for (const Write& write : writes_[key]) {
        if (write.list_position != ForeignVersions::kNeverRead) continue;
        unread[key].push_back(write.txn);
        Link(before, write.txn, EdgeKind::kWw, key);
      }
    }
    for (const Read& read : versions_.reads()) {
      if (!read.is_prefix_of_longest) continue;
      Link(read.writer_txn, read.txn, EdgeKind::kWr, read.key);
      if (read.is_invalid) continue;
      const auto longest = versions_.LongestList(read.key);
      if (read.element_count == longest.size()) {
        LinkMissed(read, unread[read.key]);
        continue;
      }
      // If `next` is the source, the read saw only some of its appends (G1b).
      const auto next =
          versions_.WriteOf(read.key, longest[read.element_count]).txn;
      if (next != read.writer_txn)
        Link(read.txn, next, EdgeKind::kRw, read.key);
    }
  }

  // If a transaction did not read the key, its write is only known to be newer
  // than the initial value.
  void LinkRegisters() {
    // By key and value, the transactions that wrote a newer version.
    absl::flat_hash_map<std::uint64_t, std::vector<std::uint32_t>> after;
    for (std::uint32_t key = 0; key < writes_.size(); ++key) {
      for (const Write& write : writes_[key]) {
        const auto update = updated_.find(PackPair(write.txn, key));
        const Read read = update == updated_.end() ? Read() : *update->second;
        after[PackPair(key, read.value)].push_back(write.txn);
        Link(read.writer_txn, write.txn, EdgeKind::kWw, key);
      }
    }
    for (const Read& read : versions_.reads()) {
      Link(read.writer_txn, read.txn, EdgeKind::kWr, read.key);
      const auto next = after.find(PackPair(read.key, read.value));
      if (!read.is_invalid && next != after.end())
        LinkMissed(read, next->second);
    }
  }

  // The next three functions link a stale read directly to the write that it
  // had to see. Other edges imply that too, but by a longer cycle.
  void LinkStale(const Read& read, std::uint32_t writer, TxnOrder order) {
    if (writer == read.writer_txn) return;
    if (history_.is_list_append || read.writer_txn == kNoTxn) {
      return Link(read.txn, writer, EdgeKind::kRw, read.key);
    }
    graph_.Add({read.txn, writer, EdgeKind::kRw, order, read.key,
                graph_.AddReason({read.writer_txn, writer, read.key, kNoTxn,
                                  LevelOf(TxnIsolation::kCausal, order)})});
  }

  void LinkStaleReadsOfSessions() {
    absl::flat_hash_map<std::uint64_t, std::vector<const Write*>> of_process;
    for (std::uint32_t key = 0; key < writes_.size(); ++key) {
      for (const Write& write : writes_[key]) {
        const TxnTimes& times = graph_.times(write.txn);
        if (times.return_seq == kNeverSeq) continue;
        of_process[PackPair(times.process, key)].push_back(&write);
      }
    }
    for (const Read& read : versions_.reads()) {
      const std::uint32_t process = graph_.times(read.txn).process;
      const auto own = of_process.find(PackPair(process, read.key));
      if (read.is_invalid || !read.is_prefix_of_longest ||
          own == of_process.end())
        continue;
      const auto later =
          std::ranges::lower_bound(own->second, read.txn, {}, &Write::txn);
      if (later == own->second.begin()) continue;
      const Write& last = **(later - 1);
      const bool missed =
          history_.is_list_append
              ? last.list_position >= read.element_count
              : read.writer_txn == kNoTxn ||
                    (read.writer_txn < last.txn &&
                     graph_.times(read.writer_txn).process == process &&
                     graph_.times(read.writer_txn).return_seq != kNeverSeq);
      if (missed) LinkStale(read, last.txn, TxnOrder::kSession);
    }
  }

  // A write of a register is newer than a version if it was called after that
  // version was acknowledged or read.
  void LinkStaleReads() {
    std::vector<std::uint64_t> done;
    for (const ForeignTxn& txn : history_.txns) done.push_back(txn.return_seq);
    for (const Read& read : versions_.reads()) {
      if (read.writer_txn == kNoTxn) continue;
      done[read.writer_txn] = std::min(done[read.writer_txn], Return(read.txn));
    }
    // By key, sorted: where a write is in that order, and who of it and the
    // later ones returned first.
    std::vector<std::vector<std::pair<std::uint64_t, std::uint32_t>>> newer(
        writes_.size());
    for (std::uint32_t key = 0; key < writes_.size(); ++key) {
      auto& sorted = newer[key];
      for (const Write& write : writes_[key]) {
        sorted.emplace_back(history_.is_list_append
                                ? write.list_position
                                : history_.txns[write.txn].call_seq,
                            write.txn);
      }
      absl::c_sort(sorted);
      for (std::size_t i = sorted.size(); i-- > 1;) {
        if (Return(sorted[i].second) < Return(sorted[i - 1].second)) {
          sorted[i - 1].second = sorted[i].second;
        }
      }
    }
    for (const Read& read : versions_.reads()) {
      if (read.is_invalid || !read.is_prefix_of_longest) continue;
      const std::uint64_t from = history_.is_list_append ? read.element_count
                                 : read.writer_txn == kNoTxn
                                     ? 0
                                     : done[read.writer_txn] + 1;
      const auto first = absl::c_partition_point(
          newer[read.key],
          [from](const auto& one) { return one.first < from; });
      if (first != newer[read.key].end() &&
          Return(first->second) < history_.txns[read.txn].call_seq) {
        LinkStale(read, first->second, TxnOrder::kRealTime);
      }
    }
  }

  std::uint64_t Return(std::uint32_t txn) const {
    return history_.txns[txn].return_seq;
  }

  const ForeignVersions& versions_;
  const ForeignTxns& history_;
  DependencyGraph& graph_;
  // By key, and then by transaction: the last write of each committed one.
  std::vector<std::vector<Write>> writes_;
  // By transaction and key: the read of a key that it also wrote.
  absl::flat_hash_map<std::uint64_t, const Read*> updated_;
  std::size_t spare_edges_;
};

class ForeignTxnChecker {
 public:
  ForeignTxnChecker(const ForeignTxns& history, TxnLevel level,
                    std::uint64_t budget)
      : history_(history),
        options_{level,
                 history.real_time_source == RealTimeSource::kUnknown
                     ? TxnOrder::kSession
                     : TxnOrder::kRealTime,
                 budget},
        versions_(&history),
        describer_(&versions_) {
    result_.name = TxnLevelName(level);
    result_.id = "transactions";
    result_.method = history.is_list_append ? "lists" : "registers";
  }

  absl::StatusOr<CheckResult> Run() {
    if (absl::Status status = versions_.InferVersions(); !status.ok())
      return status;
    for (const auto& [anomaly, wrong] : versions_.anomalous_reads()) {
      Add({anomaly, describer_.Explain(wrong)},
          anomaly == Anomaly::kLostWrite ? kLostWrite : kOneRead);
    }
    DependencyGraph graph(Times(), options_.known_order);
    const std::size_t order_edges = graph.edges().size();
    const KnownDependencies known(versions_, &graph);
    result_.steps = graph.edges().size();
    const bool all_tried = AddCycles(known.lost_update, &graph);
    // Without a cycle, these levels hold for some order of the other writes.
    // Lists leave open only the order of appends that no read has seen.
    verdicts_.Prove(
        LevelOf(TxnIsolation::kReadCommitted, options_.known_order));
    for (const TxnOrder order : kTxnOrders) {
      const TxnLevel serial = LevelOf(TxnIsolation::kSerializable, order);
      if (history_.is_list_append && known.complete && all_tried &&
          order <= options_.known_order && verdicts_.IsUndecided(serial)) {
        verdicts_.Prove(serial);
      }
    }
    for (FoundAnomaly& one :
         DecideLevels(versions_, graph, describer_, options_, &verdicts_)) {
      Add(std::move(one), kCycle);
    }
    Summarize();
    if (result_.steps == order_edges) {
      SetUntested("no transaction depends on another", &result_);
    }
    if (const Slice gap = result_.holds() ? MissingEvidence() : "";
        !gap.empty()) {
      result_.status = CheckStatus::kInconclusive;
      result_.notes.emplace(result_.notes.begin(), gap);
    }
    return std::move(result_);
  }

 private:
  // How hard an anomaly is to understand.
  enum Complexity : std::size_t { kLostWrite, kStaleRead, kOneRead, kCycle };

  // Says why the absence of anomalies proves too little; empty if it suffices.
  Slice MissingEvidence() const {
    if (versions_.reads_without_writer() > 0) {
      return "the history has no writes, so it cannot show that one was lost "
             "or made up; record the writes too";
    }
    if (WritesAreNeverRead())
      return "no transaction read another transaction's write";
    const bool lacks_process =
        absl::c_any_of(history_.txns, [this](const ForeignTxn& txn) {
          return history_.processes.Text(txn.process).empty();
        });
    return lacks_process &&
                   OrderOf(options_.requested_level) == TxnOrder::kSession
               ? "the session order is unknown; give every event a :process"
               : "";
  }

  // The weakest levels allow a database to drop every write. A short example
  // of an anomaly may have no such read either.
  bool WritesAreNeverRead() const {
    constexpr std::size_t kMinWrites = 10;
    std::size_t writes = 0;
    for (const ForeignTxn& txn : history_.txns) {
      if (txn.outcome != Outcome::kOk) continue;
      for (std::uint32_t i = 0; i < txn.step_count; ++i) {
        writes +=
            history_.steps[txn.first_step + i].kind != TxnStep::Kind::kRead;
      }
    }
    return writes >= kMinWrites &&
           absl::c_all_of(versions_.reads(), [](const auto& read) {
             return read.writer_txn == kNoTxn;
           });
  }

  // A transaction that is not committed, or has no process, is in no order.
  std::vector<TxnTimes> Times() {
    std::vector<TxnTimes> times;
    for (std::uint32_t i = 0; i < history_.txns.size(); ++i) {
      const ForeignTxn& txn = history_.txns[i];
      const auto alone =
          static_cast<std::uint32_t>(history_.processes.size() + i);
      const bool named = !history_.processes.Text(txn.process).empty();
      times.push_back(versions_.Committed(i)
                          ? TxnTimes{named ? txn.process : alone, txn.call_seq,
                                     txn.return_seq, /*in_turn=*/true}
                          : TxnTimes{alone, 0, kNeverSeq});
      result_.coverage += txn.outcome == Outcome::kOk;
    }
    return times;
  }

  // Returns false if the search for a kind of cycle ended early.
  bool AddCycles(const std::optional<Cycle>& lost_update,
                 DependencyGraph* graph) {
    constexpr std::uint64_t kMaxSteps = 5'000'000;
    bool all_tried = true;
    std::vector<Cycle> cycles = graph->FindCycles(kMaxSteps, &all_tried);
    if (!cycles.empty())
      graph->CountAnomalies(options_.requested_level, true, &cycles);
    if (lost_update) {
      std::erase_if(cycles, [](const Cycle& cycle) {
        return cycle.anomaly == Anomaly::kLostUpdate;
      });
      cycles.push_back(*lost_update);
    }
    for (const Cycle& cycle : cycles) {
      Add({cycle.anomaly, ExplainCycle(cycle, describer_, graph)},
          IsStaleRead(cycle) ? kStaleRead : kCycle);
    }
    return all_tried;
  }

  // Of two cycles, the one with fewer transactions is simpler. But one that
  // needs an order says less about the database, so it counts as two more.
  void Add(FoundAnomaly one, Complexity kind) {
    const TxnLevel weakest = WeakestLevelForbidding(one.anomaly);
    verdicts_.Refute(weakest);
    std::size_t effort = kind;
    if (kind == kCycle) {
      effort += one.finding.diagram.rows.size() +
                (OrderOf(weakest) == TxnOrder::kNone ? 0 : 2);
    }
    found_.emplace_back(effort, std::move(one));
  }

  void Summarize() {
    result_.summary = PluralizedCount(result_.coverage, "transaction");
    StableSortBy(found_, [](const auto& one) {
      return std::pair(one.first, one.second.anomaly);
    });
    std::vector<std::string> allowed;
    for (auto& [effort, one] : found_) {
      if (Forbids(options_.requested_level, one.anomaly)) {
        one.finding.AddSentence("Violated property: isolation level ",
                                TxnLevelName(options_.requested_level), ".");
        result_.AddExample(std::move(one.finding));
      } else {
        allowed.push_back(absl::StrCat(FindingKindName(one.finding.kind), " (",
                                       LinesText(one.finding), ")"));
      }
    }
    NoteLevels();
    std::vector<std::string>& notes = result_.notes;
    if (!allowed.empty()) {
      notes.push_back(absl::StrCat("found, but allowed at this level: ",
                                   absl::StrJoin(allowed, ", ")));
    }
    if (const std::uint64_t count = versions_.reads_without_writer();
        count > 0) {
      notes.push_back(absl::StrCat(
          "reads of a value that no transaction in the history wrote: ",
          count));
    }
    absl::c_copy(history_.notes, std::back_inserter(notes));
  }

  void NoteLevels() {
    // A guessed initial value can refute a level, because the read is garbage
    // if the guess is wrong. But it proves nothing.
    LevelVerdicts sure;
    for (std::size_t i = 0; i < kTxnLevelCount; ++i) {
      const auto level = TxnLevel(i);
      if (verdicts_.StatusOf(level) == CheckStatus::kViolated)
        sure.Refute(level);
      if (verdicts_.StatusOf(level) == CheckStatus::kHolds &&
          !versions_.guessed_initial()) {
        sure.Prove(level);
      }
    }
    for (std::size_t i = 0; i < kTxnLevelCount; ++i) {
      result_.levels.push_back(
          {TxnLevelName(TxnLevel(i)), sure.StatusOf(TxnLevel(i))});
    }
    const auto names = [&sure](CheckStatus status) {
      return absl::StrJoin(sure.LevelsToReport(status), ", ",
                           [](std::string* out, TxnLevel level) {
                             out->append(TxnLevelName(level));
                           });
    };
    std::vector<std::string>& notes = result_.notes;
    // The first note is shown as the reason for an inconclusive check.
    if (sure.IsUndecided(options_.requested_level)) {
      result_.status = CheckStatus::kInconclusive;
      notes.push_back(UndecidedReason());
    }
    const std::string hold = names(CheckStatus::kHolds);
    const std::string open = names(CheckStatus::kInconclusive);
    if (hold.empty() && open.empty()) notes.push_back("no level holds");
    if (!hold.empty()) notes.push_back("levels that hold: " + hold);
    if (!open.empty() && !versions_.guessed_initial())
      notes.push_back("levels not decided: " + open);
  }

  std::string UndecidedReason() const {
    if (const auto value = versions_.guessed_initial()) {
      const std::string text = PrintableText(history_.values.Text(*value));
      return absl::StrCat(text,
                          " was read but never written; if that is the initial "
                          "value, pass --initial ",
                          text);
    }
    if (OrderOf(options_.requested_level) > options_.known_order) {
      return "the history has no real-time order; use --order session";
    }
    return "not proven: the search for an order of the writes ended early; try "
           "a larger --budget";
  }

  const ForeignTxns& history_;
  const DecideOptions options_;
  ForeignVersions versions_;
  const ForeignTxnDescriber describer_;
  LevelVerdicts verdicts_;
  std::vector<std::pair<std::size_t, FoundAnomaly>> found_;  // with its effort
  CheckResult result_;
};

}  // namespace

absl::StatusOr<CheckResult> CheckForeignTxns(const ForeignTxns& history,
                                             TxnLevel level,
                                             std::uint64_t budget) {
  return ForeignTxnChecker(history, level, budget).Run();
}

}  // namespace wringer::reports
