#include "reports/report/raft/replay.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <limits>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/describe.h"

namespace wringer::reports::raft {
namespace {

using enum RaftRule;

// A running node has handled a message after this time, even with a slow disk.
constexpr std::int64_t kMaxHandlingNs = 200'000'000;

// One arrival of a message.
struct Delivery {
  MessageIndex message = 0;
  std::int64_t ns = 0;
  Term term = 0;  // of the receiver at that time
};
using MaybeDelivery = std::optional<Delivery>;
constexpr MaybeDelivery kNoCause;

// A log entry that a node has acknowledged.
struct AckedEntry {
  Delivery by;
  std::int64_t ns = 0;
};

// What a node has been told in its current term.
struct TermInputs {
  std::map<std::string, Delivery> votes;
  std::map<std::string, Index> match;
  std::map<std::string, std::int64_t> last_response_ns;
  MaybeDelivery last_vote, last_ack, outdated_ack;
};

// What the replay tracks of a node, besides its NodeState.
struct NodeTracker {
  // The unanswered requests, by their sender and kind.
  std::map<std::pair<std::string, Rpc::Kind>, std::deque<Delivery>> pending;
  std::map<std::pair<std::string, std::int64_t>, Delivery> client_requests;
  TermInputs inputs;
  std::map<Index, AckedEntry> stored;
  // Accepted requests that ended before the end of the log.
  std::vector<Delivery> short_appends;
  // The highest index that it may have.
  std::map<Term, Index> max_offered_index;
  Index durable = 0;       // entries up to here must survive a restart
  Index known_commit = 0;  // the highest that it has been told or set
  MaybeDelivery last_arrival, last_append, newer_term;
  std::optional<std::int64_t> crash_ns;
  std::int64_t resume_ns = 0;
  Term term_at_crash = 0;
  Term last_led_term = 0;  // the last term in which it was leader
};

Term TermAt(const std::map<Index, Term>& log, Index index) {
  const auto found = log.find(index);
  return found == log.end() ? 0 : found->second;
}

std::string LogEndText(Position last) {
  return last.term < 1 ? "an empty log"
                       : "a log that ends with " + Describe(last);
}

Position LastLogPosition(const NodeState& node) {
  if (node.log.empty()) return {};
  return {node.log.rbegin()->second, node.log.rbegin()->first};
}

// True if a log that ends at `last` is less up to date than that of `node`.
bool IsBehind(Position last, const NodeState& node) {
  return !node.log.empty() && last < LastLogPosition(node);
}

class Replayer {
 public:
  Replayer(const History& history, const Protocol& protocol)
      : history_(history),
        messages_(history.message_log().messages),
        protocol_(protocol),
        has_snapshots_(absl::c_any_of(protocol.rpcs, [](const Rpc& rpc) {
          return rpc.kind == Rpc::kSnapshot;
        })) {
    for (const Message& message : messages_) {
      if (IsNode(message.from)) nodes_[message.from];
      if (IsNode(message.to)) nodes_[message.to];
    }
  }

  Replay Run(MessageIndex end) && {
    // At equal times, a message arrives after it is sent.
    enum Step { kNodeEvent, kSend, kArrival };
    std::vector<std::tuple<std::int64_t, bool, std::size_t, Step>> steps;
    for (MessageIndex i = 0; i < end; ++i) {
      steps.emplace_back(messages_[i].ns, false, i, kSend);
      for (const std::int64_t ns : messages_[i].arrivals_ns) {
        steps.emplace_back(ns, false, i, kArrival);
      }
    }
    // A fault that a message triggers has the time of that message.
    for (std::size_t i = 0; i < history_.node_events().size(); ++i) {
      const NodeEvent& event = history_.node_events()[i];
      steps.emplace_back(event.ns, event.kind == NodeEventKind::kDown, i,
                         kNodeEvent);
    }
    absl::c_sort(steps);
    for (const auto& [ns, late, i, step] : steps) {
      if (end == 0 || ns > messages_[end - 1].ns) break;
      now_ = ns;
      current_ = i;
      if (step == kNodeEvent) {
        if (SelectNode(history_.name(history_.node_events()[i].node)))
          OnNodeEvent(history_.node_events()[i].kind);
      } else if (SelectNode(step == kSend ? messages_[i].from
                                          : messages_[i].to)) {
        step == kSend ? OnSend(RpcOf(i)) : OnArrival(RpcOf(i));
      }
    }
    return {std::move(deviations_), std::move(nodes_)};
  }

 private:
  // Makes `name` the node that the other functions work on.
  bool SelectNode(Slice name) {
    const auto found = nodes_.find(std::string(name));
    if (found == nodes_.end()) return false;
    name_ = found->first;
    node_ = &found->second;
    tracker_ = &trackers_[name_];
    return true;
  }

  const Rpc& RpcOf(MessageIndex i) const { return protocol_.rpcs[i]; }
  const Rpc& RpcOf(const Delivery& one) const { return RpcOf(one.message); }
  bool IsMajority(std::size_t peers) const {
    return peers + 1 > nodes_.size() / 2;
  }
  bool IsOverdue(const Delivery& one) const {
    return now_ - std::max(one.ns, tracker_->resume_ns) > kMaxHandlingNs;
  }

  template <typename... Parts>
  void Report(RaftRule rule, const MaybeDelivery& cause, const Parts&... text) {
    if (absl::c_any_of(deviations_, [rule](const Deviation& one) {
          return one.rule == rule;
        })) {
      return;
    }
    deviations_.push_back({.rule = rule,
                           .node = name_,
                           .evidence = current_,
                           .text = absl::StrCat(text...),
                           .state_before = nodes_});
    if (!cause) return;
    deviations_.back().cause = cause->message;
    deviations_.back().cause_ns = cause->ns;
  }

  // Mentions a crash of the node, if `since_crash`.
  std::string CrashText(bool since_crash, Slice what) const {
    if (!tracker_->crash_ns || !since_crash) return "";
    return absl::StrCat(
        " It went down at ", TimestampText(*tracker_->crash_ns), ": was ", what,
        " synced before it was announced, and is it recovered?");
  }

  // ---- the log ----

  void Truncate(Index from) {
    node_->log.erase(node_->log.lower_bound(from), node_->log.end());
    tracker_->stored.erase(tracker_->stored.lower_bound(from),
                           tracker_->stored.end());
    tracker_->durable = std::min(tracker_->durable, from - 1);
  }

  // Returns true if the entry is new.
  bool Store(Position entry) {
    if (entry.term < 1 || TermAt(node_->log, entry.index) == entry.term)
      return false;
    Truncate(entry.index);
    node_->log[entry.index] = entry.term;
    return true;
  }

  // The entry before the new ones, and the new ones.
  static std::vector<Position> EntriesOf(const Rpc& append) {
    std::vector<Position> all = {append.position};
    for (const Term term : append.entry_terms) {
      all.push_back({term, all.back().index + 1});
    }
    return all;
  }

  // The node may or may not have carried out this request.
  void MarkOutcomeUnknown(const Delivery& request) {
    const Rpc& rpc = RpcOf(request);
    if (rpc.kind != Rpc::kAppendRequest || rpc.term < request.term) return;
    for (const Position entry : EntriesOf(rpc)) {
      if (TermAt(node_->log, entry.index) == entry.term) continue;
      if (entry.index > rpc.position.index) return Truncate(entry.index);
    }
  }

  // The node has shown that it lacks the entry at `index`. Finds out why.
  void ReportLoss(Index index, const std::string& what) {
    const auto found = tracker_->stored.find(index);
    if (found == tracker_->stored.end()) {
      return Report(kKeepEntries, kNoCause, what, CrashText(true, "the entry"));
    }
    const AckedEntry& stored = found->second;
    const std::string text =
        absl::StrCat(what, " It had acknowledged that entry at ",
                     TimestampText(stored.ns), ".");
    const auto& appends = tracker_->short_appends;
    const auto cut = std::find_if(
        appends.rbegin(), appends.rend(), [&](const Delivery& one) {
          return one.message != stored.by.message && one.ns >= stored.by.ns &&
                 RpcOf(one).last_index() < index;
        });
    const std::string crash =
        CrashText(tracker_->crash_ns >= stored.ns, "the entry");
    if (cut == appends.rend() || !crash.empty()) {
      return Report(kKeepEntries, stored.by, text, crash);
    }
    Report(kKeepEntries, *cut, text,
           " Then it accepted a request that ends at index ",
           RpcOf(*cut).last_index(),
           " and conflicts with nothing: did it delete the later entries?");
  }

  // ---- events of the machine, and arrivals ----

  void OnNodeEvent(NodeEventKind kind) {
    if (kind == NodeEventKind::kResumed) tracker_->resume_ns = now_;
    if (kind == NodeEventKind::kUp) node_->down = false;
    if (kind != NodeEventKind::kDown) return;
    for (const auto& [peer, requests] : std::exchange(tracker_->pending, {})) {
      for (const Delivery& request : requests) MarkOutcomeUnknown(request);
    }
    // A leader may send entries before it has synced them.
    Truncate(tracker_->durable + 1);
    node_->down = true;
    node_->role = "follower";
    tracker_->crash_ns = now_;
    tracker_->term_at_crash = node_->term;
    tracker_->newer_term.reset();
  }

  void OnArrival(const Rpc& rpc) {
    const Delivery delivery{current_, now_, node_->term};
    const std::string& peer = messages_[current_].from;
    tracker_->last_arrival = delivery;
    if (rpc.kind == Rpc::kClientRequest && rpc.msg_id) {
      tracker_->client_requests[{peer, *rpc.msg_id}] = delivery;
    } else if (rpc.kind == Rpc::kSnapshot) {
      Truncate(0);
    } else if (rpc.kind == Rpc::kVoteRequest) {
      tracker_->pending[{peer, rpc.kind}].push_back(delivery);
    } else if (rpc.kind == Rpc::kAppendRequest) {
      tracker_->pending[{peer, rpc.kind}].push_back(delivery);
      tracker_->last_append = delivery;
      tracker_->known_commit =
          std::max(tracker_->known_commit, rpc.commit_index.value_or(0));
      for (const Position entry : EntriesOf(rpc)) {
        if (entry == rpc.position) continue;
        Index& max_offered_index = tracker_->max_offered_index[entry.term];
        max_offered_index = std::max(max_offered_index, entry.index);
      }
    } else if (rpc.kind == Rpc::kVoteResponse ||
               rpc.kind == Rpc::kAppendResponse) {
      OnResponseArrival(rpc, peer, delivery);
    }
    // A leader may ignore a candidate, but no other newer term.
    if (rpc.kind != Rpc::kVoteRequest && rpc.kind != Rpc::kOther &&
        rpc.term > node_->term && !tracker_->newer_term) {
      tracker_->newer_term = delivery;
    }
  }

  void OnResponseArrival(const Rpc& rpc, const std::string& peer,
                         const Delivery& delivery) {
    const auto paired = request_of_.find(current_);
    const Rpc* request =
        paired == request_of_.end() ? nullptr : &RpcOf(paired->second);
    const bool current =
        (request ? request->term : rpc.term).value_or(node_->term) ==
        node_->term;
    TermInputs& inputs = tracker_->inputs;
    if (rpc.kind == Rpc::kVoteResponse) {
      inputs.last_vote = delivery;
      if (rpc.ok && current) inputs.votes.emplace(peer, delivery);
      return;
    }
    inputs.last_ack = delivery;
    if (current) inputs.last_response_ns[peer] = now_;
    if (!rpc.ok) return;
    if (!current) {
      if (node_->role == "leader") inputs.outdated_ack = delivery;
      return;
    }
    // If it is unknown what the peer has acknowledged, accuse nobody.
    const Index end =
        request ? request->last_index()
                : rpc.match_index.value_or(LastLogPosition(*node_).index);
    inputs.match[peer] = std::max(inputs.match[peer], end);
  }

  // ---- what a node sends ----

  void OnSend(const Rpc& rpc) {
    switch (rpc.kind) {
      case Rpc::kVoteRequest:
        return OnCandidacy(rpc);
      case Rpc::kAppendRequest:
        return OnAppendSent(rpc);
      case Rpc::kVoteResponse:
      case Rpc::kAppendResponse:
        return OnResponseSent(rpc);
      case Rpc::kClientResponse:
        return OnClientResponse(rpc);
      case Rpc::kRoleLine:
        if (rpc.type == "leader") BecomeLeader();
        // A candidate's term is known only from its request.
        if (rpc.type != "candidate") node_->role = rpc.type;
        return;
      case Rpc::kCommitLine:
        return node_->role == "leader" ? OnLeaderCommit(rpc.position.index)
                                       : OnFollowerCommit(rpc.position);
      case Rpc::kExitLine:
        return OnExit();
      default:
        return;
    }
  }

  // A node that dies sends no response that could show its mistake.
  void OnExit() {
    for (const auto& [sender, requests] : tracker_->pending) {
      if (sender.second != Rpc::kAppendRequest || requests.empty()) continue;
      const Delivery& oldest = requests.front();
      const Rpc& request = RpcOf(oldest);
      if (IsOverdue(oldest) || request.term < oldest.term ||
          !LacksPreviousEntry(request)) {
        continue;
      }
      return Report(kCheckPrevious, oldest,
                    "exits instead of refusing a request that follows ",
                    PreviousText(request));
    }
    const MaybeDelivery& last = tracker_->last_arrival;
    if (!last || IsOverdue(*last) || RpcOf(*last).kind == Rpc::kOther) return;
    Report(kHandleAnyMessage, last, "exits as a ", node_->role, " of term ",
           node_->term, ", just after a message has arrived.");
  }

  void AdvanceTerm(Term term) {
    if (term <= node_->term) return;
    node_->term = term;
    node_->role = "follower";
    tracker_->inputs = {};
    tracker_->newer_term.reset();
  }

  void Vote(Term term, const std::string& candidate,
            const MaybeDelivery& request) {
    const std::string& first =
        node_->voted_for_by_term.try_emplace(term, candidate).first->second;
    if (first == candidate) return;
    Report(kVoteOnce, request, "votes for ", candidate, " in term ", term,
           ", although it has already voted for ", first, " in that term.",
           CrashText(tracker_->term_at_crash >= term, "the vote"));
  }

  void OnCandidacy(const Rpc& rpc) {
    if (rpc.term <= tracker_->term_at_crash) {
      Report(kPersistTerm, kNoCause, "starts an election for term ", *rpc.term,
             ", although it had already reached term ", tracker_->term_at_crash,
             ".", CrashText(true, "the term"));
    }
    if (rpc.term < node_->term) return;
    const bool is_new = rpc.term > node_->term;
    if (is_new && IsBehind(rpc.position, *node_) && !has_snapshots_) {
      ReportLoss(LastLogPosition(*node_).index,
                 absl::StrCat("starts an election with ",
                              LogEndText(rpc.position), ", but it should have ",
                              Describe(LastLogPosition(*node_)), "."));
    }
    AdvanceTerm(*rpc.term);
    Vote(*rpc.term, name_, kNoCause);
    if (!is_new) return;
    node_->role = "candidate";
    Store(rpc.position);
    Truncate(rpc.position.index + 1);
  }

  // `trigger` is the cause if the node has received no vote in its term.
  void BecomeLeader(const MaybeDelivery& trigger = kNoCause) {
    const TermInputs& inputs = tracker_->inputs;
    if (tracker_->last_led_term != node_->term &&
        !IsMajority(inputs.votes.size()) && protocol_.Has(Rpc::kVoteResponse)) {
      std::string voters = "itself";
      for (const auto& [peer, vote] : inputs.votes) voters += " and " + peer;
      Report(kElectByMajority, inputs.last_vote ? inputs.last_vote : trigger,
             "acts as the leader of term ", node_->term, ", but of ",
             nodes_.size(), " nodes only ", voters,
             " granted it a vote in that term.");
    }
    node_->role = "leader";
    tracker_->last_led_term = node_->term;
    tracker_->max_offered_index[node_->term] =
        std::numeric_limits<Index>::max();
    newest_leader_ = std::max(newest_leader_, {node_->term, name_});
  }

  void OnAppendSent(const Rpc& rpc) {
    if (rpc.term < node_->term) return;  // another thread may have sent it late
    const MaybeDelivery newer_term = tracker_->newer_term;
    AdvanceTerm(*rpc.term);
    if (tracker_->newer_term && IsOverdue(*tracker_->newer_term)) {
      Report(kStepDown, tracker_->newer_term,
             "still acts as the leader of term ", *rpc.term,
             ", although it has seen term ", *RpcOf(*tracker_->newer_term).term,
             ".");
    }
    BecomeLeader(newer_term);
    for (const Position entry : EntriesOf(rpc)) {
      const Term known = TermAt(node_->log, entry.index);
      if (known > 0 && entry.term > 0 && known != entry.term) {
        ReportLoss(
            entry.index,
            absl::StrCat("sends ", Describe(entry), ", but it should have ",
                         Describe({known, entry.index}), "."));
        Truncate(entry.index);
      }
      if (entry.term > 0) node_->log[entry.index] = entry.term;
    }
    // A log may begin with a placeholder, which counts as committed.
    if (rpc.position.term < 1 && !initial_commit_) {
      initial_commit_ = rpc.position.index;
    }
    if (rpc.commit_index) OnLeaderCommit(*rpc.commit_index);
  }

  // Returns the request that `response` answers, and drops those that the node
  // has passed over. Without ids, a node answers each peer in order.
  MaybeDelivery TakeRequest(const Rpc& response) {
    std::deque<Delivery>& pending = tracker_->pending[{
        messages_[current_].to, response.kind == Rpc::kVoteResponse
                                    ? Rpc::kVoteRequest
                                    : Rpc::kAppendRequest}];
    if (pending.empty()) return std::nullopt;
    const auto fits = [&](const Delivery& one) {
      const Rpc& request = RpcOf(one);
      if (response.in_reply_to) return request.msg_id == response.in_reply_to;
      if (!response.ok) return !IsOverdue(one);
      return response.term.value_or(*request.term) == request.term &&
             (response.match_index
                  ? response.match_index == request.last_index()
                  : !IsOverdue(one));
    };
    auto found = absl::c_find_if(pending, fits);
    if (found == pending.end()) {
      if (response.in_reply_to) return std::nullopt;
      found = absl::c_find_if(
          pending, [this](const Delivery& one) { return !IsOverdue(one); });
      if (found == pending.end()) --found;
    }
    const Delivery request = *found;
    for (auto it = pending.begin(); it != found; ++it) MarkOutcomeUnknown(*it);
    pending.erase(response.in_reply_to ? found : pending.begin(), found + 1);
    return request;
  }

  void OnResponseSent(const Rpc& response) {
    const MaybeDelivery delivery = TakeRequest(response);
    if (!delivery) return;
    request_of_[current_] = delivery->message;
    const Rpc& request = RpcOf(*delivery);
    if (response.ok && request.term < delivery->term) {
      Report(kRejectOldTerm, delivery, "accepts a request of term ",
             *request.term, ", although it had already reached term ",
             delivery->term, ".",
             CrashText(tracker_->term_at_crash > request.term, "the term"));
    }
    if (response.kind == Rpc::kVoteResponse) {
      if (response.ok) OnVoteGranted(request, *delivery);
    } else if (response.ok) {
      OnAppendAccepted(request, *delivery);
    } else if (response.term == request.term && request.term >= node_->term &&
               !has_snapshots_ && request.position.term > 0 &&
               TermAt(node_->log, request.position.index) ==
                   request.position.term) {
      ReportLoss(request.position.index,
                 absl::StrCat("refuses a request that follows ",
                              Describe(request.position),
                              ", although it should have that entry."));
      Truncate(request.position.index);
    }
    AdvanceTerm(response.term.value_or(*request.term));
  }

  void OnVoteGranted(const Rpc& request, const Delivery& delivery) {
    const std::string& candidate = messages_[current_].to;
    if (IsBehind(request.position, *node_)) {
      const auto stored = tracker_->stored.find(LastLogPosition(*node_).index);
      Report(kVoteUpToDate, delivery, "votes for ", candidate, ", which has ",
             LogEndText(request.position), ", although its own log has ",
             Describe(LastLogPosition(*node_)), ".",
             CrashText(stored != tracker_->stored.end() &&
                           tracker_->crash_ns >= stored->second.ns,
                       "that entry"));
    }
    Vote(*request.term, candidate, delivery);
  }

  // True if the node cannot have the entry that precedes those of `append`.
  bool LacksPreviousEntry(const Rpc& append) const {
    const Position previous = append.position;
    const Term known = TermAt(node_->log, previous.index);
    return previous.term > 0 && known != previous.term && !has_snapshots_ &&
           (known > 0 ||
            tracker_->max_offered_index[previous.term] < previous.index);
  }

  std::string PreviousText(const Rpc& append) const {
    const Index index = append.position.index;
    return absl::StrCat(Describe(append.position), ", but its log has ",
                        Describe({TermAt(node_->log, index), index}),
                        " there.");
  }

  void OnAppendAccepted(const Rpc& request, const Delivery& delivery) {
    const Position previous = request.position;
    const Term known = TermAt(node_->log, previous.index);
    if (LacksPreviousEntry(request)) {
      Report(kCheckPrevious, delivery, "accepts a request that follows ",
             PreviousText(request));
    }
    for (const Position entry : EntriesOf(request)) {
      if (Store(entry)) tracker_->stored[entry.index] = {delivery, now_};
    }
    // The logs agree up to the previous entry, which fills gaps.
    const auto& leader_log = nodes_[messages_[current_].to].log;
    if (known == 0 && previous.term > 0 &&
        TermAt(leader_log, previous.index) == previous.term) {
      node_->log.insert(leader_log.begin(), leader_log.find(previous.index));
    }
    if (request.last_index() < LastLogPosition(*node_).index) {
      tracker_->short_appends.push_back(delivery);
    }
    tracker_->durable = std::max(tracker_->durable, request.last_index());
    node_->commit_index = std::max(
        node_->commit_index,
        std::min(request.commit_index.value_or(0), request.last_index()));
    if (request.term >= node_->term) node_->role = "follower";
  }

  // ---- commitment ----

  // The highest index that the leader knows to be on a majority.
  Index MajorityIndex() const {
    std::vector<Index> copies = {std::numeric_limits<Index>::max()};
    for (const auto& [peer, index] : tracker_->inputs.match) {
      copies.push_back(index);
    }
    copies.resize(std::max(copies.size(), nodes_.size()), 0);
    absl::c_sort(copies, std::greater<>());
    return copies[nodes_.size() / 2];
  }

  std::string AcknowledgedText() const {
    if (tracker_->inputs.match.empty())
      return "no node has acknowledged entries";
    return "the acknowledgements are: " +
           absl::StrJoin(tracker_->inputs.match, ", ",
                         absl::PairFormatter(" up to index "));
  }

  void OnLeaderCommit(Index index) {
    const TermInputs& inputs = tracker_->inputs;
    const Index known =
        std::max(tracker_->known_commit, initial_commit_.value_or(0));
    if (index > known && protocol_.Has(Rpc::kAppendResponse) &&
        !has_snapshots_) {
      const Index safe = MajorityIndex();
      const Position newest{TermAt(node_->log, safe), safe};
      if (index > safe) {
        Report(kCommitByMajority,
               inputs.outdated_ack ? inputs.outdated_ack : inputs.last_ack,
               "commits index ", index, " as the leader of term ", node_->term,
               " without a majority. In that term, ", AcknowledgedText(), ".");
      } else if (newest.term > 0 && newest.term < node_->term) {
        Report(kCommitOwnTerm, inputs.last_ack, "commits index ", index,
               " as the leader of term ", node_->term,
               ", but the newest entry on a majority is ", Describe(newest),
               ". Another leader can still replace it.");
      }
    }
    for (auto it = node_->log.upper_bound(known);
         it != node_->log.end() && it->first <= index; ++it) {
      committed_.insert(*it);
    }
    tracker_->known_commit = std::max(known, index);
    tracker_->durable = std::max(tracker_->durable, index);
    node_->commit_index = std::max(node_->commit_index, index);
  }

  void OnFollowerCommit(Position entry) {
    const Position right{TermAt(committed_, entry.index), entry.index};
    const auto stored = tracker_->stored.find(entry.index);
    if (entry.term > 0 && right.term > 0 && entry != right) {
      const bool acknowledged = stored != tracker_->stored.end() &&
                                TermAt(node_->log, entry.index) == right.term;
      Report(kApplyCommitted,
             acknowledged ? stored->second.by : tracker_->last_append,
             "applies ", Describe(entry), ", but the leader has committed ",
             Describe(right), ".",
             acknowledged ? " It had acknowledged the leader's entry: did it "
                            "replace its own?"
                          : "");
    }
    node_->commit_index = std::max(node_->commit_index, entry.index);
  }

  void OnClientResponse(const Rpc& response) {
    const auto pending = tracker_->client_requests.extract(
        {messages_[current_].to, response.in_reply_to.value_or(-1)});
    if (pending.empty() || !response.ok || node_->role != "leader" ||
        !protocol_.Has(Rpc::kAppendResponse)) {
      return;
    }
    const Delivery& request = pending.mapped();
    const auto peers = absl::c_count_if(
        tracker_->inputs.last_response_ns,
        [&](const auto& one) { return one.second >= request.ns; });
    // A lease may allow a read without a majority, until another node leads.
    const bool is_read = RpcOf(request).type == "read" ||
                         absl::StartsWith(response.type, "error");
    const bool deposed = newest_leader_.first > node_->term;
    if (IsMajority(std::size_t(peers)) || (is_read && !deposed)) return;
    Report(kRespondAfterCommit, request, "responds with `", response.type,
           "` as the leader of term ", node_->term,
           ", but has not heard from a majority since the request arrived.",
           deposed ? absl::StrCat(" ", newest_leader_.second,
                                  " is already the leader of term ",
                                  newest_leader_.first, ".")
                   : "");
  }

  const History& history_;
  const std::vector<Message>& messages_;
  const Protocol& protocol_;
  const bool has_snapshots_;  // then logs change in ways that are not modeled

  ClusterState nodes_;
  std::map<std::string, NodeTracker> trackers_;
  std::map<MessageIndex, MessageIndex> request_of_;  // by response
  std::map<Index, Term> committed_;
  std::pair<Term, std::string> newest_leader_;
  std::optional<Index> initial_commit_;
  std::vector<Deviation> deviations_;

  // The step that is being replayed.
  std::int64_t now_ = 0;
  MessageIndex current_ = 0;
  std::string name_;
  NodeState* node_ = nullptr;
  NodeTracker* tracker_ = nullptr;
};

}  // namespace

Slice RuleText(RaftRule rule) {
  switch (rule) {
    case kPersistTerm:
      return "the term and the vote are on stable storage before a message "
             "relies on them (figure 2)";
    case kRejectOldTerm:
      return "a node refuses a request with an older term than its own "
             "(section 5.1)";
    case kStepDown:
      return "a request or response with a newer term makes a node a follower "
             "(section 5.1)";
    case kVoteOnce:
      return "a node votes for at most one candidate in each term (section "
             "5.2)";
    case kVoteUpToDate:
      return "a node votes only for a log that is at least as up to date as "
             "its own: compare the last terms, then the lengths (section "
             "5.4.1)";
    case kElectByMajority:
      return "a leader needs granted votes of its own term from a majority of "
             "different nodes (section 5.2)";
    case kCheckPrevious:
      return "a follower refuses every AppendEntries, even a heartbeat, unless "
             "it has the previous entry with the same term (section 5.3)";
    case kKeepEntries:
      return "a node keeps the entries that it has acknowledged, also across "
             "restarts, unless a new entry conflicts with them (section 5.3)";
    case kCommitByMajority:
      return "a leader commits an entry once a majority has acknowledged it in "
             "the current term; a response covers only the entries of its "
             "request (section 5.3)";
    case kCommitOwnTerm:
      return "a leader counts replicas only for entries of its own term "
             "(section 5.4.2, figure 8)";
    case kApplyCommitted:
      return "a follower replaces conflicting entries, and commits only up to "
             "the last entry of the request that it has accepted (figure 2)";
    case kHandleAnyMessage:
      return "messages can be late, duplicated or reordered, so a node must "
             "handle any message in any role (section 5.5)";
    case kRespondAfterCommit:
      break;
  }
  return "a leader responds to a write or a read only after a majority has "
         "confirmed it (sections 5.3 and 8)";
}

Replay ReplayRaft(const History& history, const Protocol& protocol,
                  MessageIndex end) {
  return Replayer(history, protocol).Run(end);
}

}  // namespace wringer::reports::raft
