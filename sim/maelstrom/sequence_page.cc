#include "sim/maelstrom/sequence_page.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"
#include "reports/render/figures/sequence_figure.h"
#include "reports/render/html_text.h"
#include "reports/render/style.h"
#include "sim/maelstrom/maelstrom_deployment.h"
#include "sim/maelstrom/protocol/workloads.h"
#include "sim/scenario/names.h"

namespace wringer::sim::maelstrom {
namespace {

using reports::InTag;
using reports::SequenceRow;

// These keep the page below a few megabytes.
constexpr std::size_t kLastEvents = 1500;
constexpr std::size_t kAroundProof = 60;  // events before and after
constexpr std::size_t kProofEventsMost = 16;
constexpr std::size_t kRowColumns = 600;
constexpr std::size_t kLogLines = 400;

std::string RowText(Slice text) {
  return reports::Clip(reports::PrintableText(text.substr(0, 4 * kRowColumns)),
                       kRowColumns);
}

class SequencePage {
 public:
  SequencePage(const Scenario& scenario, const RunResult& result,
               const reports::Finding* finding)
      : scenario_(scenario),
        result_(result),
        finding_(finding),
        events_(ExerciseResultOf(result).transcript.events),
        end_(events_.size()) {
    if (finding != nullptr) {
      proof_ = ExerciseResultOf(result).judgement.proofs.at(finding->kind);
    }
    if (!proof_.empty()) {
      end_ = proof_.back() + 1;
    } else if (!result.halts.empty()) {
      end_ = EventsUntil(result.halts[0].at);
    } else if (result.liveness.unanswered.empty()) {
      end_ = std::min(end_, kLastEvents);  // of a pass, show the beginning
    }
  }

  std::string Html() {
    const std::set<EventIndex> shown = Shown();
    NameLanes(shown);
    return absl::StrCat(
        ProofHtml(), "<section style=\"margin:16px 0\"><h2>Messages and logs",
        end_ < events_.size() && end_ > 0
            ? " until " + reports::MomentText(events_[end_ - 1].at)
            : "",
        "</h2>\n", reports::SequenceFigure(lanes_, Rows(shown)), LogsHtml(),
        "</section>\n");
  }

 private:
  std::size_t EventsUntil(Nanos at) const {
    return std::size_t(
        absl::c_partition_point(
            events_, [at](const Event& event) { return event.at <= at; }) -
        events_.begin());
  }

  std::set<EventIndex> Shown() const {
    std::set<EventIndex> shown;
    const auto add = [&](EventIndex last, std::size_t count) {
      for (EventIndex i = last - std::min(last, count);
           i < std::min(last, end_); ++i) {
        shown.insert(i);
      }
    };
    add(end_, kLastEvents);
    for (std::size_t i = 0; i < proof_.size() && i < kProofEventsMost; ++i) {
      add(proof_[i] + kAroundProof, 2 * kAroundProof);
    }
    return shown;
  }

  // Clients, then nodes, then services.
  void NameLanes(const std::set<EventIndex>& shown) {
    std::set<std::tuple<bool, char, std::size_t, std::string>> names;
    for (const EventIndex i : shown) {
      for (const std::string& name : {events_[i].from, events_[i].to}) {
        if (name.empty()) continue;
        names.emplace(name.find('-') != name.npos, name[0], name.size(), name);
      }
    }
    for (const auto& [service, letter, size, name] : names) {
      lane_of_[name] = lanes_.size();
      lanes_.push_back(letter == 'n' ? Title(ParseNodeName(name)) : name);
    }
  }

  std::string Title(NodeId node) const {
    const std::string name = WireName(scenario_, node);
    return name == NodeName(node) ? name : NodeName(node) + "=" + name;
  }

  std::vector<SequenceRow> Rows(const std::set<EventIndex>& shown) const {
    std::vector<SequenceRow> rows;
    EventIndex next = 0;
    for (const EventIndex i : shown) {
      const Event& event = events_[i];
      if (i > next) {
        rows.push_back({.kind = SequenceRow::kGap,
                        .at_ns = event.at,
                        .text = "(" + Counted(i - next, "row") + " left out)"});
      }
      next = i + 1;
      const bool log = event.to.empty();
      rows.push_back({log ? SequenceRow::kLog : SequenceRow::kMessage, event.at,
                      lane_of_.at(event.from), log ? 0 : lane_of_.at(event.to),
                      event.arrivals, RowText(event.text),
                      absl::c_binary_search(proof_, i)});
    }
    const Nanos last = rows.empty() ? 0 : rows.back().at_ns;
    std::vector<SequenceRow>
        all;  // an end comes before the start that it causes
    for (const reports::FaultWindow& fault : result_.history.faults()) {
      if (fault.kind == "heal") continue;  // the other fault shows its end
      const std::string what = fault.kind + " on " + fault.target;
      if (fault.stop_ns <= last && fault.stop_ns > fault.start_ns) {
        all.push_back({.kind = SequenceRow::kFault,
                       .at_ns = fault.stop_ns,
                       .text = "end of the " + what});
      }
      if (fault.start_ns > last) continue;
      rows.push_back({.kind = SequenceRow::kFault,
                      .at_ns = fault.start_ns,
                      .text = absl::StrCat("fault: ", what)});
    }
    all.insert(all.end(), rows.begin(), rows.end());
    reports::StableSortBy(all, &SequenceRow::at_ns);
    return all;
  }

  std::string ProofHtml() const {
    if (finding_ == nullptr) return "";
    std::string out =
        "<section style=\"margin-top:16px\"><h2>Why that is wrong</h2>\n<ol>\n";
    for (const std::string& sentence : finding_->explanation) {
      absl::StrAppend(&out, InTag("li", sentence), "\n");
    }
    return out + "</ol></section>\n";
  }

  std::string LogsHtml() const {
    std::map<std::string, std::vector<EventIndex>> logs;
    for (EventIndex i = 0; i < end_; ++i) {
      if (events_[i].to.empty()) logs[events_[i].from].push_back(i);
    }
    std::string out;
    for (const auto& [node, lines] : logs) {
      const std::size_t first =
          lines.size() - std::min(lines.size(), kLogLines);
      std::string text =
          first == 0 ? ""
                     : "(" + Counted(first, "earlier line") + " left out)\n";
      for (std::size_t i = first; i < lines.size(); ++i) {
        const Event& line = events_[lines[i]];
        absl::StrAppend(&text,
                        reports::PadLeft(reports::MomentText(line.at), 10),
                        "  ", RowText(line.text), "\n");
      }
      absl::StrAppend(
          &out, "<details class=\"text\">",
          InTag("summary",
                absl::StrCat("The log of ", Title(ParseNodeName(node)), ": ",
                             Counted(lines.size(), "line"))),
          InTag("pre", text), "</details>\n");
    }
    return out;
  }

  const Scenario& scenario_;
  const RunResult& result_;
  const reports::Finding* const finding_;
  const std::vector<Event>& events_;
  std::size_t end_;  // later events are not shown
  std::vector<EventIndex> proof_;
  std::vector<std::string> lanes_;
  std::map<std::string, std::size_t> lane_of_;
};

}  // namespace

std::string SequenceSection(const Scenario& scenario, const RunResult& result,
                            const reports::Finding* finding) {
  return SequencePage(scenario, result, finding).Html();
}

}  // namespace wringer::sim::maelstrom
