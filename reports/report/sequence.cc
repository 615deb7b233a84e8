#include "reports/report/sequence.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/check/check_result.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"
#include "reports/report/raft/explain.h"

namespace wringer::reports {
namespace {

class SequenceBuilder {
 public:
  SequenceBuilder(const History& history, const Finding* finding,
                  std::optional<std::int64_t> until_ns)
      : history_(history), messages_(history.message_log().messages) {
    if (finding != nullptr) {
      proof_ = finding->messages;
      sequence_.proof = finding->explanation;
    }
    end_ = !proof_.empty() ? proof_.back() + 1
           : until_ns      ? CountUntil(*until_ns)
                           : std::min(messages_.size(), kLastMessages);
    raft_ = raft::Explain(
        history, proof_.empty() && !until_ns ? messages_.size() : end_);
    // Without a proof, the diagram must still reach the first wrong step.
    if (!raft_.marked_messages.empty())
      end_ = std::max(end_, raft_.marked_messages.back() + 1);
    proof_.insert(proof_.end(), raft_.marked_messages.begin(),
                  raft_.marked_messages.end());
    SortUnique(proof_);
  }

  ReportSequence Build() && {
    sequence_.sections = std::move(raft_.sections);
    if (end_ > 0 && end_ < messages_.size())
      sequence_.until_ns = messages_[end_ - 1].ns;
    const std::set<MessageIndex> shown = ShownMessages();
    NameLanes(shown);
    AddRows(shown);
    AddFaults();
    AddLogs();
    return std::move(sequence_);
  }

 private:
  // These keep the HTML report below a few megabytes.
  static constexpr std::size_t kLastMessages = 1500;
  // Messages before and after.
  static constexpr std::size_t kProofContextMessages = 60;
  static constexpr std::size_t kMaxProofMessages = 16;
  static constexpr std::size_t kMaxRowBytes = 600;
  static constexpr std::size_t kMaxLogLines = 400;

  static SequenceRow RowOf(const Message& message) {
    const bool clipped = message.text.size() > kMaxRowBytes;
    return {
        .kind = message.to.empty() ? SequenceRow::kLog : SequenceRow::kMessage,
        .at_ns = message.ns,
        .arrivals_ns = message.arrivals_ns,
        .text = PrintableText(Slice(message.text).substr(0, kMaxRowBytes)) +
                (clipped ? "..." : "")};
  }

  std::size_t CountUntil(std::int64_t ns) const {
    const auto is_earlier = [ns](const Message& one) { return one.ns <= ns; };
    return std::size_t(absl::c_partition_point(messages_, is_earlier) -
                       messages_.begin());
  }

  std::set<MessageIndex> ShownMessages() const {
    std::set<MessageIndex> shown;
    const auto add = [&](MessageIndex last, std::size_t count) {
      for (MessageIndex i = last - std::min(last, count);
           i < std::min(last, end_); ++i) {
        shown.insert(i);
      }
    };
    add(end_, kLastMessages);
    for (std::size_t i = 0; i < proof_.size() && i < kMaxProofMessages; ++i) {
      add(proof_[i] + kProofContextMessages, 2 * kProofContextMessages);
    }
    return shown;
  }

  // Clients, then nodes, then services.
  void NameLanes(const std::set<MessageIndex>& shown) {
    std::set<std::tuple<bool, char, std::size_t, std::string>> names;
    for (const MessageIndex i : shown) {
      for (const std::string& name : {messages_[i].from, messages_[i].to}) {
        if (name.empty()) continue;
        names.emplace(name.find('-') != name.npos, name[0], name.size(), name);
      }
    }
    for (const auto& [service, letter, size, name] : names) {
      lane_of_[name] = sequence_.lanes.size();
      sequence_.lanes.push_back(name);
    }
  }

  void AddRows(const std::set<MessageIndex>& shown) {
    MessageIndex next = 0;
    for (const MessageIndex i : shown) {
      const Message& message = messages_[i];
      if (i > next) {
        sequence_.rows.push_back(
            {.kind = SequenceRow::kGap,
             .at_ns = message.ns,
             .text =
                 absl::StrCat("(", i - next, i - next == 1 ? " row" : " rows",
                              " omitted)")});
      }
      next = i + 1;
      SequenceRow& row = sequence_.rows.emplace_back(RowOf(message));
      row.from = lane_of_[message.from];
      row.to = lane_of_[message.to];
      row.in_proof = absl::c_binary_search(proof_, i);
      row.is_routine = !row.in_proof && !raft_.is_routine_message.empty() &&
                       raft_.is_routine_message[i];
    }
  }

  // At equal times, the end of a fault comes first and the start of one last.
  void AddFaults() {
    std::vector<SequenceRow>& rows = sequence_.rows;
    if (rows.empty()) return;
    const std::int64_t last = rows.back().at_ns;
    std::vector<SequenceRow> ends;
    for (const FaultWindow& fault : history_.faults()) {
      if (fault.kind == "heal") continue;  // the other fault shows its end
      const std::string what = fault.kind + " on " + fault.target;
      if (fault.stop_ns <= last && fault.stop_ns > fault.start_ns) {
        ends.push_back({.kind = SequenceRow::kFault,
                        .at_ns = fault.stop_ns,
                        .text = "end of " + what});
      }
      if (fault.start_ns > last) continue;
      rows.push_back({.kind = SequenceRow::kFault,
                      .at_ns = fault.start_ns,
                      .text = "fault: " + what});
    }
    rows.insert(rows.begin(), ends.begin(), ends.end());
    StableSortBy(rows, &SequenceRow::at_ns);
  }

  void AddLogs() {
    std::map<std::string, std::vector<MessageIndex>> logs;
    for (MessageIndex i = 0; i < end_; ++i) {
      if (messages_[i].to.empty()) logs[messages_[i].from].push_back(i);
    }
    for (const auto& [node, lines] : logs) {
      ReportSequence::NodeLog log{node, lines.size()};
      for (std::size_t i = lines.size() - std::min(lines.size(), kMaxLogLines);
           i < lines.size(); ++i) {
        log.last_lines.push_back(RowOf(messages_[lines[i]]));
      }
      sequence_.logs.push_back(std::move(log));
    }
  }

  const History& history_;
  const std::vector<Message>& messages_;
  std::size_t end_ = 0;  // later messages are not shown
  std::vector<MessageIndex> proof_;
  raft::Explanation raft_;
  std::map<std::string, std::size_t> lane_of_;
  ReportSequence sequence_;
};

}  // namespace

ReportSequence BuildMessageSequence(const History& history,
                                    const Finding* finding,
                                    std::optional<std::int64_t> until_ns) {
  if (history.message_log().messages.empty()) return {};
  return SequenceBuilder(history, finding, until_ns).Build();
}

}  // namespace wringer::reports
