#include "reports/transactions/explanation.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kEdgesShown = 16;
constexpr std::size_t kReasonsShown = 4;
constexpr std::size_t kMaxEdgesPerReason = 5;

class CycleExplainer {
 public:
  CycleExplainer(const TxnDescriber& words, DependencyGraph* graph)
      : describer_(words), graph_(graph), text_(&words) {}

  Finding Explain(const Cycle& cycle) {
    std::vector<Dependency> edges = cycle.edges;
    // Two transactions are easiest to follow in time order.
    const bool sequential = edges.size() == 2 && edges[1].IsSessionOrRealTime();
    if (sequential) std::swap(edges[0], edges[1]);
    const auto shown = absl::MakeConstSpan(edges).subspan(0, kEdgesShown);
    for (const Dependency& edge : shown) text_.TxnName(edge.from);
    for (const Dependency& edge : shown) {
      const std::string why = ExplainEdge(edge, /*supports=*/false);
      text_.AddSentence(text_.TxnName(edge.from), " comes before ",
                        text_.TxnName(edge.to), ": ", why, ".");
    }
    if (edges.size() > shown.size()) {
      text_.AddSentence(edges.size() - shown.size(),
                        edges.size() - shown.size() == 1
                            ? " more dependency leads from "
                            : " more dependencies lead from ",
                        text_.TxnName(shown.back().to), " back to T1.");
    }
    ExplainReasons();
    const Slice name = AnomalyName(cycle.anomaly);
    const bool stale = IsStaleRead(cycle);
    if (stale) {
      text_.AddSentence(
          "So T2 made a stale read (", name,
          "): it misses a write that was acknowledged before it began.");
    } else {
      text_.AddSentence("So T1 would have to come before itself. Anomaly: ",
                        name, ", ", AnomalyText(cycle.anomaly), ".");
    }
    Finding finding = text_.Finish(cycle.anomaly, cycle.edges[0].key);
    if (stale) finding.title = "a stale read";
    finding.count = cycle.count;
    finding.counted_all = cycle.count_is_complete;
    return finding;
  }

 private:
  std::string ExplainEdge(const Dependency& edge, bool supports) {
    if (edge.reason_id != 0 &&
        !absl::c_linear_search(reasons_, edge.reason_id)) {
      reasons_.push_back(edge.reason_id);
    }
    return text_.DrawEdge(edge, supports);
  }

  // Telling a reason may add others to `reasons_`.
  void ExplainReasons() {
    for (std::size_t i = 0; i < reasons_.size() && i < kReasonsShown; ++i) {
      ExplainReason(graph_->reason(reasons_[i]));
    }
    if (reasons_.size() > kReasonsShown) {
      text_.AddSentence(
          "The order of the other writes follows in the same way.");
    }
  }

  void ExplainReason(WriteOrder reason) {
    const std::vector<Dependency> path = graph_->PathOf(reason);
    const std::string older = text_.TxnName(reason.older);
    const std::string newer = text_.TxnName(reason.newer);
    const TxnDescriber::Link writes =
        describer_.LinkOf({reason.older, reason.newer, EdgeKind::kWw,
                           TxnOrder::kNone, reason.key},
                          older, newer);
    text_.ShowStep(reason.older, writes.from_step);
    text_.ShowStep(reason.newer, writes.to_step);
    std::string because = absl::StrCat(older, " comes before ", newer);
    if (reason.reader != kNoTxn) {
      because = absl::StrCat(
          text_.DrawEdge({reason.newer, reason.reader, EdgeKind::kWr,
                          TxnOrder::kNone, reason.key},
                         /*supports=*/true),
          ", and ", older, " comes before ", text_.TxnName(reason.reader));
    } else if (IsolationOf(reason.level) == TxnIsolation::kSnapshot &&
               !path.empty() &&
               (path.front().kind == EdgeKind::kRw ||
                path.back().kind == EdgeKind::kRw)) {
      because = absl::StrCat("two writers of a key cannot overlap, and ", older,
                             " took its snapshot before ", newer, " committed");
    }
    std::vector<std::string> links;
    if (path.size() > kMaxEdgesPerReason) {
      links.push_back(absl::StrCat("a chain of ", path.size(),
                                   " dependencies connects them"));
    } else {
      for (const Dependency& edge : path)
        links.push_back(ExplainEdge(edge, true));
    }
    text_.AddSentence(older, "'s write of ", describer_.KeyName(reason.key),
                      " is older than ", newer, "'s, because ", because,
                      links.empty() ? "" : ": ", absl::StrJoin(links, "; "),
                      ".");
  }

  const TxnDescriber& describer_;
  DependencyGraph* const graph_;
  Explanation text_;
  std::vector<std::uint32_t> reasons_;
};

}  // namespace

std::size_t Explanation::RowOf(std::uint32_t txn) {
  const auto row = std::size_t(absl::c_find(txns_, txn) - txns_.begin());
  if (row == txns_.size()) {
    txns_.push_back(txn);
    shown_steps_.emplace_back();
  }
  return row;
}

std::string Explanation::TxnName(std::uint32_t txn) {
  return absl::StrCat("T", RowOf(txn) + 1);
}

void Explanation::ShowStep(std::uint32_t txn, std::size_t step) {
  const std::size_t row = RowOf(txn);
  if (step != kWholeTxn) shown_steps_[row].insert(step);
}

void Explanation::AddArrow(std::uint32_t from, std::size_t from_step,
                           std::uint32_t to, std::size_t to_step,
                           std::string label, TxnDiagram::Arrow::Kind kind) {
  ShowStep(from, from_step);
  ShowStep(to, to_step);
  const TxnDiagram::Arrow arrow{
      {RowOf(from), from_step}, {RowOf(to), to_step}, std::move(label), kind};
  const bool drawn = absl::c_any_of(arrows_, [&](const auto& other) {
    return other.from == arrow.from && other.to == arrow.to;
  });
  if (!drawn) arrows_.push_back(arrow);
}

std::string Explanation::DrawEdge(const Dependency& edge, bool supports) {
  constexpr const char* kLabels[] = {"is older than (ww)", "was read by (wr)",
                                     "missed (rw)", "same client, before",
                                     "ended before"};
  const std::string from = TxnName(edge.from);
  const std::string to = TxnName(edge.to);
  TxnDescriber::Link link{kWholeTxn, kWholeTxn};
  if (edge.kind == EdgeKind::kProcess) {
    link.why = absl::StrCat("the same client began ", to, " after ", from,
                            " had returned");
  } else if (edge.kind == EdgeKind::kRealtime) {
    link.why = absl::StrCat(to, " began after ", from, " had returned");
  } else {
    link = describer_.LinkOf(edge, from, to);
  }
  using Kind = TxnDiagram::Arrow::Kind;
  AddArrow(edge.from, link.from_step, edge.to, link.to_step,
           kLabels[std::size_t(edge.kind)],
           supports                     ? Kind::kEvidence
           : edge.kind == EdgeKind::kRw ? Kind::kWrong
                                        : Kind::kBefore);
  return link.why;
}

Finding Explanation::Finish(Anomaly anomaly, std::uint32_t key) {
  Finding finding{.kind = FindingKindOf(anomaly),
                  .key = key,
                  .key_text = describer_.KeyName(key),
                  .title = std::string(AnomalyText(anomaly))};
  for (std::size_t i = 0; i < txns_.size(); ++i) {
    const std::vector<std::size_t> steps = describer_.Steps(txns_[i]);
    if (shown_steps_[i].empty() && !steps.empty())
      shown_steps_[i].insert(steps[0]);
    TxnDiagram::Row row{
        .name = TxnName(txns_[i]),
        .description = describer_.OriginText(txns_[i]),
        .omitted_step_count = steps.size() - shown_steps_[i].size()};
    for (const std::size_t step : shown_steps_[i]) {
      row.steps.push_back(describer_.StepText(txns_[i], step));
    }
    finding.AddSentence(row.name, ": ", row.description,
                        row.steps.empty() ? "" : ": ",
                        absl::StrJoin(row.steps, ", "),
                        row.omitted_step_count == 0
                            ? ""
                            : absl::StrCat(" (", row.steps.size(), " of ",
                                           steps.size(), " steps)"),
                        ".");
    finding.diagram.rows.push_back(std::move(row));
    describer_.AddLocation(txns_[i], &finding);
  }
  for (TxnDiagram::Arrow arrow : arrows_) {
    for (TxnDiagram::ArrowEndpoint* end : {&arrow.from, &arrow.to}) {
      if (end->step == kWholeTxn) continue;
      const std::set<std::size_t>& shown = shown_steps_[end->row];
      end->step =
          std::size_t(std::distance(shown.begin(), shown.find(end->step)));
    }
    finding.diagram.arrows.push_back(std::move(arrow));
  }
  absl::c_copy(sentences_, std::back_inserter(finding.explanation));
  SortUnique(finding.lines);
  return finding;
}

Finding ExplainCycle(const Cycle& cycle, const TxnDescriber& words,
                     DependencyGraph* graph) {
  return CycleExplainer(words, graph).Explain(cycle);
}

bool IsStaleRead(const Cycle& cycle) {
  return cycle.edges.size() == 2 && cycle.edges[0].kind == EdgeKind::kRw &&
         cycle.edges[1].IsSessionOrRealTime();
}

}  // namespace wringer::reports
