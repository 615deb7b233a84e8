#include "reports/report/raft/explain.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"
#include "reports/report/raft/messages.h"
#include "reports/report/raft/replay.h"

namespace wringer::reports::raft {
namespace {

constexpr std::size_t kMaxLogRanges = 4;
constexpr std::size_t kMaxSteps = 8;
constexpr std::size_t kMaxLaterDeviations = 2;
// A message that took longer than this is shown with its age.
constexpr std::int64_t kSlowMessageNs = 30'000'000;

// "1-4:t1 5:t3": ranges of indexes, each with its term.
std::string LogText(const std::map<Index, Term>& log) {
  std::vector<std::string> runs;
  for (auto it = log.begin(); it != log.end();) {
    const auto [first, term] = *it;
    Index last = first;
    while (++it != log.end() && it->first == last + 1 && it->second == term)
      ++last;
    runs.push_back(absl::StrCat(
        first, first == last ? "" : absl::StrCat("-", last), ":t", term));
  }
  if (runs.size() > kMaxLogRanges) {
    runs.erase(runs.begin() + 1, runs.end() - kMaxLogRanges);
    runs[0] = "...";
  }
  return runs.empty() ? "empty" : absl::StrJoin(runs, " ");
}

ReportSection StateSection(std::string title, const ClusterState& nodes) {
  ReportSection section{.title = std::move(title),
                        .table = {{"node", "role", "term", "voted for",
                                   "commit", "log (indexes:term)"}}};
  for (const auto& [name, node] : nodes) {
    const auto vote = node.voted_for_by_term.find(node.term);
    section.table.push_back(
        {name, node.down ? "down" : node.role, absl::StrCat(node.term),
         vote == node.voted_for_by_term.end() ? "-" : vote->second,
         absl::StrCat(node.commit_index), LogText(node.log)});
  }
  return section;
}

std::vector<bool> RoutineMessages(const std::vector<Message>& messages,
                                  const Protocol& protocol) {
  std::vector<bool> routine(messages.size());
  std::map<std::tuple<Slice, Slice, Rpc::Kind>, MessageIndex> previous;
  std::map<std::pair<Slice, std::optional<std::int64_t>>, MessageIndex> calls;
  for (MessageIndex i = 0; i < messages.size(); ++i) {
    const Rpc& rpc = protocol.rpcs[i];
    const Message& message = messages[i];
    if (rpc.kind == Rpc::kClientRequest) {
      calls[{message.from, rpc.msg_id}] = i;
    } else if (rpc.kind == Rpc::kClientResponse && !rpc.ok) {
      const auto call = calls.find({message.to, rpc.in_reply_to});
      routine[i] = true;
      if (call != calls.end()) routine[call->second] = true;
    } else if (rpc.kind == Rpc::kAppendRequest ||
               rpc.kind == Rpc::kAppendResponse) {
      const auto [known, is_first] =
          previous.try_emplace({message.from, message.to, rpc.kind}, i);
      const MessageIndex before = std::exchange(known->second, i);
      const Rpc& last = protocol.rpcs[before];
      const bool replaces_lost_one =
          messages[before].arrivals_ns.empty() && !message.arrivals_ns.empty();
      routine[i] = !is_first && !replaces_lost_one && last.term == rpc.term &&
                   last.last_index() == rpc.last_index() && last.ok == rpc.ok &&
                   last.match_index == rpc.match_index &&
                   last.entry_terms.size() >= rpc.entry_terms.size();
    }
  }
  return routine;
}

class RaftExplainer {
 public:
  RaftExplainer(const History& history, Protocol protocol)
      : history_(history),
        messages_(history.message_log().messages),
        protocol_(std::move(protocol)) {}

  Explanation Explain(MessageIndex end) && {
    const Replay replay = ReplayRaft(history_, protocol_, end);
    result_.is_routine_message = RoutineMessages(messages_, protocol_);
    std::vector<ReportSection>& sections = result_.sections;
    if (replay.deviations.empty()) {
      sections.push_back(
          {.title = "Raft: no incorrect step found",
           .paragraphs = {
               "The messages violate none of the rules that this report checks "
               "for terms, votes, logs and commits. They do not show timers, "
               "how entries are applied, or which client gets which result."}});
    } else {
      const Deviation& first = replay.deviations[0];
      if (first.cause) result_.marked_messages.push_back(*first.cause);
      result_.marked_messages.push_back(first.evidence);
      sections.push_back(DeviationSection(replay.deviations));
      sections.push_back(StateSection("Raft: node states before that step",
                                      first.state_before));
      sections.push_back(StepsSection(first));
    }
    sections.push_back(StateSection(
        "Raft: node states at " + TimestampText(messages_[end - 1].ns),
        replay.final_state));
    if (!replay.deviations.empty()) {
      sections.back().paragraphs = {
          "These are the entries that each node has acknowledged or sent. "
          "After an incorrect step, its actual log may differ."};
    }
    sections.push_back(InferenceSection());
    return std::move(result_);
  }

 private:
  std::string ArrivalText(MessageIndex i, std::int64_t ns) const {
    const Message& message = messages_[i];
    return absl::StrCat(Describe(protocol_.rpcs[i]), " from ", message.from,
                        ns - message.ns > kSlowMessageNs
                            ? ", sent at " + TimestampText(message.ns)
                            : "",
                        ns > message.arrivals_ns[0] ? ", a duplicate" : "");
  }

  std::string DeviationText(const Deviation& one) const {
    return absl::StrCat(TimestampText(messages_[one.evidence].ns), " ",
                        one.node, " ", one.text);
  }

  ReportSection DeviationSection(const std::vector<Deviation>& all) const {
    const Deviation& first = all[0];
    ReportSection section{.title = "Raft: first incorrect step",
                          .paragraphs = {"At " + DeviationText(first)}};
    if (first.cause) {
      section.paragraphs.push_back(
          absl::StrCat("Triggering message: at ", TimestampText(first.cause_ns),
                       " ", first.node, " received ",
                       ArrivalText(*first.cause, first.cause_ns), "."));
    }
    section.paragraphs.push_back(
        absl::StrCat("Rule: ", RuleText(first.rule), "."));
    for (std::size_t i = 1; i < all.size() && i <= kMaxLaterDeviations; ++i) {
      section.paragraphs.push_back("Later, possibly as a consequence: at " +
                                   DeviationText(all[i]));
    }
    return section;
  }

  std::string SendText(MessageIndex i) const {
    const Rpc& rpc = protocol_.rpcs[i];
    if (rpc.kind == Rpc::kRoleLine) return "becomes " + rpc.type;
    if (rpc.kind == Rpc::kExitLine) return "exits";
    if (rpc.kind == Rpc::kCommitLine) {
      return absl::StrCat("applies entry ", rpc.position.index);
    }
    return absl::StrCat("sends ", Describe(rpc), " to ", messages_[i].to);
  }

  struct Step {
    std::int64_t ns;
    std::string mark;  // "cause", "wrong" or ""
    std::string text;
  };

  // What the node did and received, up to its wrong step.
  std::vector<Step> StepsUntil(const Deviation& wrong) const {
    const std::int64_t until = messages_[wrong.evidence].ns;
    std::vector<Step> steps;
    for (MessageIndex i = 0; i <= wrong.evidence; ++i) {
      const Message& message = messages_[i];
      const Rpc::Kind kind = protocol_.rpcs[i].kind;
      const bool shown = !result_.is_routine_message[i] &&
                         kind != Rpc::kOther && kind != Rpc::kCommitLine &&
                         kind != Rpc::kClientRequest &&
                         kind != Rpc::kClientResponse;
      const bool is_wrong = i == wrong.evidence;
      if (message.from == wrong.node && (shown || is_wrong)) {
        steps.push_back({message.ns, is_wrong ? "wrong" : "", SendText(i)});
      }
      for (const std::int64_t ns : message.arrivals_ns) {
        const bool is_cause = i == wrong.cause && ns == wrong.cause_ns;
        if (message.to == wrong.node && ns <= until && (shown || is_cause)) {
          steps.push_back(
              {ns, is_cause ? "cause" : "", "receives " + ArrivalText(i, ns)});
        }
      }
    }
    for (const NodeEvent& event : history_.node_events()) {
      if (event.kind == NodeEventKind::kDown && event.ns < until &&
          history_.name(event.node) == wrong.node) {
        steps.push_back({event.ns, "", "goes down"});
      }
    }
    StableSortBy(steps, &Step::ns);
    return steps;
  }

  // The last steps, and the cause even if it is earlier.
  ReportSection StepsSection(const Deviation& wrong) const {
    ReportSection section{.title = "Raft: last steps of " + wrong.node,
                          .paragraphs = {absl::StrCat(
                              "Clients, heartbeats and repeats are omitted. "
                              "`wringer run` prints all with `--log client,",
                              wrong.node, "`.")},
                          .table = {{"time", "", "step"}}};
    const std::vector<Step> steps = StepsUntil(wrong);
    bool skipped = false;
    for (std::size_t i = 0; i < steps.size(); ++i) {
      const Step& step = steps[i];
      if (step.mark.empty() && i + kMaxSteps < steps.size()) {
        skipped = section.table.size() > 1;
        continue;
      }
      if (std::exchange(skipped, false)) {
        section.table.push_back({"", "", "..."});
      }
      section.table.push_back({TimestampText(step.ns), step.mark, step.text});
    }
    return section;
  }

  ReportSection InferenceSection() const {
    constexpr std::pair<Rpc::Kind, Slice> kNames[] = {
        {Rpc::kVoteRequest, "RequestVote"},
        {Rpc::kVoteResponse, "its response"},
        {Rpc::kAppendRequest, "AppendEntries"},
        {Rpc::kAppendResponse, "its response"}};
    ReportSection section{
        .title = "Raft: how this was inferred",
        .paragraphs = {"The states are reconstructed from messages and "
                       "`wringer-` log lines, and never affect the verdict. "
                       "They show the highest term that a node has sent, and "
                       "the entries that it has acknowledged or sent. Ignore "
                       "the Raft sections if the following table is wrong."},
        .table = {{"RPC", "message type and fields"}}};
    for (const auto& [kind, name] : kNames) {
      section.table.push_back(
          {std::string(name), protocol_.Has(kind)
                                  ? protocol_.inferred_formats.at(kind)
                                  : "not found; its rules are not checked"});
    }
    return section;
  }

  const History& history_;
  const std::vector<Message>& messages_;
  const Protocol protocol_;
  Explanation result_;
};

}  // namespace

Explanation Explain(const History& history, MessageIndex end) {
  Protocol protocol = InferProtocol(history.message_log().messages);
  const bool is_raft =
      protocol.Has(Rpc::kAppendRequest) || protocol.Has(Rpc::kVoteRequest);
  if (end == 0 || !is_raft) return {};
  // A node states a fact just before it sends the message that relies on it.
  constexpr std::int64_t kSameStepNs = 1'000'000;
  const std::vector<Message>& messages = history.message_log().messages;
  const std::int64_t until = messages[end - 1].ns + kSameStepNs;
  while (end < messages.size() && messages[end].ns < until) ++end;
  return RaftExplainer(history, std::move(protocol)).Explain(end);
}

}  // namespace wringer::reports::raft
