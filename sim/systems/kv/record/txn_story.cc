#include "sim/systems/kv/record/txn_story.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/txn/participant.h"
#include "reports/history/describe.h"

namespace wringer::sim {
namespace {

using StepKind = txn::Step::Kind;

constexpr std::size_t kTxnsShown = 2;
// A lock explains a wait if it is held this long, and for a third of the story.
constexpr Nanos kLongLockThreshold = 100 * kMillisecond;

// "transaction v362 of client 2".
std::string TxnName(const reports::History& history, reports::Tag tag) {
  for (const reports::Transaction& txn : history.transactions()) {
    if (txn.op_id != tag) continue;
    return absl::StrCat("transaction ", reports::VersionText(tag),
                        " of client ", txn.client);
  }
  return tag == 0 ? "a read-only transaction"
                  : "transaction " + reports::VersionText(tag);
}

// "the query of client 4".
std::string QueryName(const reports::History& history, reports::Tag tag) {
  for (const reports::Transaction& txn : history.transactions()) {
    if (txn.op_id == tag)
      return absl::StrCat("the query of client ", txn.client);
  }
  return absl::StrCat("scan ", tag);
}

}  // namespace

void TxnStory::OnEntry(Nanos now, GroupId group, LogIndex index) {
  applied_at_[group].resize(index.value() + 1, now);
}

void TxnStory::OnServed(const KeysServed& served) {
  if (absl::c_linear_search(question_.writes, served.query.value())) {
    query_read_indexes_[{served.query.value(), served.group}] = served.at;
  }
}

void TxnStory::OnStep(Nanos now, GroupId group,
                      const replica::EntryApplied& applied, OpId op,
                      const txn::Step& step, const txn::StepResult& result) {
  if (step.kind == StepKind::kIndex) return;
  const bool yes = result.vote == txn::StepResult::Vote::kYes;
  for (const OpId number : step.txns) {
    // An attempt that has begun in time is followed to its end.
    if (now > question_.until && !attempts_.contains(number)) continue;
    Attempt& attempt = attempts_[number];
    Event event{now,       applied.node, group,
                step.kind, yes,          applied.position.index};
    attempt.has_queried_entry |=
        group == question_.group && applied.position.index == question_.entry;
    if (step.kind == StepKind::kDecide) {
      if (!yes) continue;  // the group had nothing prepared
      event.favors_commit = step.commit;
      const auto locked = attempt.locked_since.extract(group);
      if (locked && now >= question_.from) {
        attempt.longest_lock =
            std::max(attempt.longest_lock, now - locked.mapped());
      }
    }
    const auto is_same = [&](const Event& other) {
      return other.group == group && other.kind == event.kind &&
             other.favors_commit == event.favors_commit;
    };
    if (absl::c_any_of(attempt.events, is_same)) continue;  // a retry
    for (const txn::Op& one : step.part.ops) {
      event.keys.insert(one.key);
      if (!txn::OnlyReads(one)) attempt.tag = one.op.value();
    }
    for (const txn::Expect& expect : step.part.expects) {
      event.keys.insert(expect.key.empty() ? "all keys" : expect.key);
      if (expect.kind != txn::Expect::Kind::kNoWriter) continue;
      attempt.is_pin = true;
      attempt.tag = op.value();
    }
    if (step.kind == StepKind::kPrepare && yes) {
      attempt.locked_since[group] = now;
    }
    attempt.events.push_back(std::move(event));
  }
}

bool TxnStory::Attempt::taken_over() const {
  return std::ranges::count(events, StepKind::kVote, &Event::kind) > 0;
}

Nanos TxnStory::LockTime(const Attempt& attempt) const {
  Nanos longest = attempt.longest_lock;
  for (const auto& [group, since] : attempt.locked_since) {
    longest = std::max(longest, question_.until - since);
  }
  return longest;
}

// Prefers the attempts that an oracle names, then the last attempt of each
// transaction of the story. If clients waited, it is the longest lock holder.
std::vector<OpId> TxnStory::AttemptsToReport() const {
  std::vector<OpId> named;
  std::map<reports::Tag, OpId> last;
  OpId blocker;
  Nanos longest =
      std::max(kLongLockThreshold, (question_.until - question_.from) / 3);
  for (const auto& [number, attempt] : attempts_) {
    if (attempt.has_queried_entry ||
        absl::c_linear_search(question_.transactions, number.value())) {
      named.push_back(number);
    }
    if (attempt.tag != 0 &&
        absl::c_linear_search(question_.writes, attempt.tag)) {
      last[attempt.tag] = number;
    }
    if (question_.about_missing_progress && LockTime(attempt) > longest) {
      longest = LockTime(attempt);
      blocker = number;
    }
  }
  if (blocker != OpId()) return {blocker};
  if (named.empty()) {
    for (const auto& [tag, number] : last) named.push_back(number);
  }
  named.resize(std::min(named.size(), kTxnsShown));
  return named;
}

std::string TxnStory::ExplainAttempt(const Attempt& attempt,
                                     const std::string& name) {
  std::map<bool, GroupId> decided;
  for (const Event& event : attempt.events) {
    if (event.kind == StepKind::kDecide)
      decided.emplace(event.favors_commit, event.group);
  }
  if (!decided.contains(true)) return "";
  for (const Event& event : attempt.events) {
    if (event.kind != StepKind::kPrepare || event.favors_commit) continue;
    return absl::StrCat("Group ", event.group.value(), " voted no on ", name,
                        ", but group ", decided[true].value(),
                        " committed it.");
  }
  if (!decided.contains(false)) return "";
  return absl::StrCat("Group ", decided[true].value(), " committed ", name,
                      ", and group ", decided[false].value(), " aborted it.");
}

void TxnStory::AddVotes(const Attempt& attempt, const std::string& name,
                        NodeNarrative* account) {
  for (const Event& event : attempt.events) {
    const char* const vote = event.favors_commit ? "yes" : "no";
    std::string text;
    if (event.kind == StepKind::kPrepare) {
      text = absl::StrCat("votes ", vote, " on ", name);
      if (!event.keys.empty()) {
        absl::StrAppend(&text,
                        event.favors_commit ? " and locks " : ", which uses ",
                        absl::StrJoin(event.keys, ", "));
      }
    } else if (event.kind == StepKind::kVote) {
      text = absl::StrCat("is asked for its vote on ", name, ": ", vote);
    } else if (event.kind == StepKind::kDecide) {
      text = absl::StrCat(event.favors_commit ? "commits " : "aborts ", name);
    } else if (attempt.taken_over()) {
      text = absl::StrCat("deletes its record of ", name);
    } else {
      continue;
    }
    account->steps.push_back(
        {event.at, event.node,
         absl::StrCat("Group ", event.group.value(), " (", NodeName(event.node),
                      ") ", text, ".")});
  }
}

void TxnStory::AddPin(const Attempt& pin, const std::string& name,
                      NodeNarrative* account) const {
  for (const Event& event : pin.events) {
    const std::string group = absl::StrCat("Group ", event.group.value());
    const auto add = [&](Slice text) {
      account->steps.push_back(
          {event.at, event.node,
           absl::StrCat(group, " (", NodeName(event.node), ")", text, name,
                        ", at entry ", event.entry.value(), ".")});
    };
    if (event.kind == StepKind::kPrepare && event.favors_commit)
      add(" blocks writes for ");
    if (event.kind != StepKind::kDecide) continue;
    add(" resumes the writes that it had blocked for ");
    const auto read = query_read_indexes_.find({pin.tag, event.group});
    if (read == query_read_indexes_.end() || read->second < event.entry)
      continue;
    const std::uint64_t entry = read->second.value();
    account->steps.push_back(
        {applied_at_.at(event.group).at(entry), kNoNode,
         absl::StrCat(group, " reaches entry ", entry, ", the state that ",
                      name, " reads.")});
    absl::StrAppend(
        &account->explanation, account->explanation.empty() ? "" : " ", group,
        " resumed writes at entry ", event.entry.value(), ", but ", name,
        " read the group only afterwards, as of entry ", entry, ".");
  }
}

void TxnStory::AddTo(const reports::History& history,
                     NodeNarrative* account) const {
  for (const OpId number : AttemptsToReport()) {
    const Attempt& attempt = attempts_.at(number);
    const std::string name =
        (attempt.is_pin ? QueryName : TxnName)(history, attempt.tag);
    attempt.is_pin ? AddPin(attempt, name, account)
                   : AddVotes(attempt, name, account);
    if (account->explanation.empty() && !attempt.is_pin)
      account->explanation = ExplainAttempt(attempt, name);
    if (!account->explanation.empty() || !question_.about_missing_progress)
      continue;
    account->explanation = absl::StrCat(
        "The locks of ", name, " were held for ",
        reports::DurationText(LockTime(attempt)),
        !attempt.locked_since.empty()
            ? (attempt.taken_over()
                   ? ", and it was still undecided."
                   : ", and it was still undecided: no decision arrived from "
                     "its client, and no leader collected the votes.")
        : attempt.taken_over()
            ? ", until a leader collected the votes and resolved it."
            : ".");
  }
}

}  // namespace wringer::sim
