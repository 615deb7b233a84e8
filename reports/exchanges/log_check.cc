// The check of logs with offsets, as in Kafka. It first learns from sends and
// polls which message each offset has, and then compares each call with that.
#include <algorithm>
#include <map>
#include <optional>

#include "absl/strings/str_cat.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"

namespace wringer::reports {
namespace {

class LogChecker {
 public:
  explicit LogChecker(const CallsOfType& calls) : calls_(calls) {}

  CheckResult Run() {
    ForEach(ExchangeKind::kWrite, &LogChecker::RecordSend);
    ForEach(ExchangeKind::kRead, &LogChecker::RecordPoll);
    ForEach(ExchangeKind::kRead, &LogChecker::CheckPoll);
    ForEach(ExchangeKind::kCommitOffsets, &LogChecker::RecordCommit);
    ForEach(ExchangeKind::kListOffsets, &LogChecker::CheckListedOffsets);
    for (const auto& [key, log] : logs_) {
      if (result_.holds()) CheckAllPolled(key, log);
      if (result_.holds()) CheckNodesCaughtUp(key, log);
      if (result_.holds()) CheckCommitsKept(key, log);
    }
    std::uint64_t unseen = 0;
    bool unverified = false;
    for (const auto& [key, log] : logs_) {
      for (const auto& [offset, entry] : log.entries) {
        ++(entry.polled ? result_.coverage : unseen);
        unverified |= !entry.polled && log.ends.empty() &&
                      entry.source->phase != Phase::kFinal;
      }
    }
    if (!result_.holds()) return std::move(result_);
    result_.summary = absl::StrCat(
        PluralizedCount(result_.coverage, "message"), " polled",
        unseen == 0 ? "" : absl::StrCat(", ", unseen, " never polled"));
    if (unverified) {
      NoteMissingFinalRead(calls_, "no final poll followed a send", &result_);
    }
    if (result_.coverage == 0) SetUntested("no message was polled", &result_);
    return std::move(result_);
  }

 private:
  struct Entry {
    std::int64_t message = 0;
    const Exchange* source = nullptr;  // the call that first showed it
    bool polled = false;
  };
  struct Log {
    std::map<std::int64_t, const Exchange*> sends;  // by message
    std::map<std::int64_t, Entry> entries;          // by offset
    std::map<std::int64_t, std::int64_t> offsets;   // by message
    std::map<std::uint32_t, std::int64_t> last_of;  // each client's last offset
    std::vector<std::pair<const Exchange*, std::int64_t>> commits;
    // The last final poll that returned nothing, and the offset it asked for.
    std::pair<const Exchange*, std::int64_t> end{};
    std::map<NameId, std::pair<const Exchange*, std::int64_t>> ends;  // by node
    // The final call that lists the highest offset, and that offset.
    std::pair<const Exchange*, std::optional<std::int64_t>> listed{};
  };

  using Visit = void (LogChecker::*)(const Exchange&, const Json&, const Json&);
  void ForEach(ExchangeKind kind, Visit visit) {
    for (const Exchange& call : calls_) {
      if (call.kind != kind) continue;
      (this->*visit)(call, RequestOf(call),
                     call.ok() ? ResponseOf(call) : Json());
    }
  }

  FindingBuilder StartFinding(Finding finding, const std::string& key) {
    finding.title += key == "log" ? " in the log" : " in log " + Excerpt(key);
    return FindingBuilder(&calls_.history(), std::move(finding));
  }

  Entry& RecordEntry(const std::string& key, std::int64_t offset,
                     std::int64_t message, const Exchange& call) {
    Log& log = logs_[key];
    Entry& entry =
        log.entries.try_emplace(offset, Entry{message, &call}).first->second;
    if (entry.message != message) {
      StartFinding({.kind = FindingKind::kOffsetConflict,
                    .title = "an offset has two messages"},
                   key)
          .DescribeCall(*entry.source)
          .DescribeCall(call)
          .AddSentence("So offset ", offset, " has both ", entry.message,
                       " and ", message, ".")
          .FinishWithRule("each offset of a log has one message", &result_);
    }
    const std::int64_t first =
        log.offsets.try_emplace(message, offset).first->second;
    if (first != offset) {
      StartFinding({.kind = FindingKind::kDuplicateApply,
                    .title = "a message has two offsets"},
                   key)
          .DescribeCall(*log.entries[first].source)
          .DescribeCall(call)
          .AddSentence("So ", message, " is at both ", first, " and ", offset,
                       ".")
          .FinishWithRule(
              "a message that was sent once appears in the log once", &result_);
    }
    return entry;
  }

  void RecordSend(const Exchange& call, const Json& request,
                  const Json& reply) {
    const std::string key(TextMember(request, "key"));
    const std::int64_t message = *IntegerMember(request, "msg");
    Log& log = logs_[key];
    log.sends[message] = &call;
    if (!call.ok()) return;
    const std::int64_t offset = *IntegerMember(reply, "offset");
    RecordEntry(key, offset, message, call);
    // After the load, a client may switch to another node.
    if (call.phase != Phase::kLoad) return;
    std::int64_t& last =
        log.last_of.try_emplace(call.client, offset).first->second;
    if (offset < last) {
      StartFinding({.kind = FindingKind::kReorderedWrites,
                    .title = "a later send got a lower offset"},
                   key)
          .DescribeCall(*log.entries[last].source)
          .DescribeCall(call)
          .FinishWithRule("a client's sends get increasing offsets", &result_);
    }
    last = offset;
  }

  void RecordPoll(const Exchange& call, const Json&, const Json& reply) {
    const Json& polled = Member(reply, "msgs");
    for (std::size_t i = 0; i < polled.names.size(); ++i) {
      const std::string& key = polled.names[i];
      const auto& sends = logs_[key].sends;
      for (const Json& pair : polled.items[i].items) {
        const auto send = sends.find(IntegerOf(pair.items[1]).value_or(-1));
        if (send == sends.end() || send->second->call_seq > call.return_seq) {
          StartFinding({.kind = FindingKind::kPhantom,
                        .title = "a message that was never sent appears"},
                       key)
              .DescribeCall(call)
              .AddSentence("No client had sent ",
                           Excerpt(JsonText(pair.items[1])), " to this log.")
              .FinishWithRule(
                  "a log contains only messages that were sent to it",
                  &result_);
          continue;
        }
        if (send->second->outcome == Outcome::kFail) {
          StartFinding({.kind = FindingKind::kDirtyRead,
                        .title = "a refused message appears"},
                       key)
              .DescribeCall(*send->second)
              .DescribeCall(call)
              .FinishWithRule("a request with a definite error has no effect",
                              &result_);
        }
        RecordEntry(key, *IntegerOf(pair.items[0]), send->first, call).polled =
            true;
      }
    }
  }

  void CheckPoll(const Exchange& call, const Json& request, const Json& reply) {
    const Json& asked = Member(request, "offsets");
    for (const std::string& key : asked.names) {
      const auto& entries = logs_[key].entries;
      std::int64_t last = *IntegerMember(asked, key);
      last = std::max(
          last, IntegerMember(Member(reply, "starts"), key).value_or(last));
      auto next = entries.lower_bound(last);
      bool first = true;
      for (const Json& pair : Member(Member(reply, "msgs"), key).items) {
        const std::int64_t offset = *IntegerOf(pair.items[0]);
        if (first ? offset < last : offset <= last) {
          StartFinding({.kind = FindingKind::kNonMonotonicRead,
                        .title = "a poll returns offsets out of order"},
                       key)
              .DescribeCall(call)
              .FinishWithRule(
                  "a poll returns increasing offsets, starting at the "
                  "requested offset",
                  &result_);
        } else if (next != entries.end() && next->first < offset) {
          ReportSkippedOffset(key, next->first, next->second, call);
        }
        first = false;
        last = offset;
        next = entries.upper_bound(offset);
      }
      if (call.ok() && call.phase == Phase::kFinal && first) {
        logs_[key].end = {&call, last};
      }
      if (call.ok() && call.phase == Phase::kFinal) {
        logs_[key].ends[call.node] = {first ? &call : nullptr, last};
      }
      if (!MustReachEnd(call, request)) continue;
      for (; next != entries.end(); ++next) {
        if (next->second.source->return_seq >= call.call_seq) continue;
        ReportTruncatedPoll(key, next->first, next->second, call);
        break;
      }
    }
  }

  bool MustReachEnd(const Exchange& poll, const Json& request) const {
    return poll.ok() && Member(request, "to_end").boolean &&
           (poll.phase == Phase::kFinal ||
            calls_.history().requirements().fresh_reads);
  }

  void ReportTruncatedPoll(const std::string& key, std::int64_t offset,
                           const Entry& entry, const Exchange& poll) {
    const Finding stale{.kind = FindingKind::kStaleRead,
                        .title = "a poll misses a recent message"};
    const Finding lost{.kind = FindingKind::kLostAck,
                       .title = "an acknowledged message is missing"};
    StartFinding(poll.phase == Phase::kFinal ? lost : stale, key)
        .DescribeCall(*entry.source)
        .DescribeCall(poll)
        .AddSentence("That poll ends before offset ", offset, ", which has ",
                     entry.message, ".")
        .FinishWithRule(
            "a poll to the end of a log returns every earlier message",
            &result_);
  }

  void ReportSkippedOffset(const std::string& key, std::int64_t offset,
                           const Entry& entry, const Exchange& poll) {
    const Finding skipped{.kind = FindingKind::kSkippedOffset,
                          .title = "a poll skips a message"};
    const Finding lost{.kind = FindingKind::kLostAck,
                       .title = "an acknowledged message is missing"};
    StartFinding(entry.polled ? skipped : lost, key)
        .DescribeCall(*entry.source)
        .DescribeCall(poll)
        .AddSentence("That poll skips offset ", offset, ", which has ",
                     entry.message,
                     entry.polled ? "." : ". No other poll returned it.")
        .FinishWithRule("a poll skips no message", &result_);
  }

  void RecordCommit(const Exchange& call, const Json& request, const Json&) {
    if (call.outcome == Outcome::kFail) return;
    const Json& offsets = Member(request, "offsets");
    for (const std::string& key : offsets.names) {
      logs_[key].commits.emplace_back(&call, *IntegerMember(offsets, key));
    }
  }

  // A consumer begins at the listed offset. So that may be too low, but all
  // messages before it must have been committed.
  void CheckListedOffsets(const Exchange& call, const Json& request,
                          const Json& reply) {
    const Json& offsets = Member(reply, "offsets");
    for (const Json& key : Member(request, "keys").items) {
      auto& listed = logs_[key.text].listed;
      const auto offset = IntegerMember(offsets, key.text);
      if (call.ok() && call.phase == Phase::kFinal && offset >= listed.second) {
        listed = {&call, offset};
      }
    }
    for (const std::string& key : offsets.names) {
      const Log& log = logs_[key];
      auto open = log.entries.begin();
      for (const auto& [commit, offset] : log.commits) {
        while (commit->call_seq < call.return_seq &&
               open != log.entries.end() && open->first <= offset) {
          ++open;
        }
      }
      if (open == log.entries.end()) continue;
      if (open->first >= *IntegerMember(offsets, key)) continue;
      StartFinding({.kind = FindingKind::kSkippedOffset,
                    .title = "a listed offset is too high"},
                   key)
          .DescribeCall(*open->second.source)
          .DescribeCall(call)
          .AddSentence("No client had committed offset ", open->first, ".")
          .FinishWithRule(
              "a consumer that begins at the committed offset misses no "
              "message",
              &result_);
    }
  }

  void CheckAllPolled(const std::string& key, const Log& log) {
    const auto& [poll, from] = log.end;
    if (poll == nullptr) return;
    for (auto it = log.entries.lower_bound(from); it != log.entries.end();
         ++it) {
      const auto& [offset, entry] = *it;
      if (entry.polled || entry.source->phase == Phase::kFinal) continue;
      return StartFinding({.kind = FindingKind::kLostAck,
                           .title = "an acknowledged message is missing"},
                          key)
          .DescribeCall(*entry.source)
          .DescribeCall(*poll)
          .AddSentence(
              "That was the last of the final polls. No poll returned offset ",
              offset, ".")
          .FinishWithRule("every acknowledged message can eventually be polled",
                          &result_);
    }
  }

  // The final client has waited for nodes that lag.
  void CheckNodesCaughtUp(const std::string& key, const Log& log) {
    for (const auto& [node, end] : log.ends) {
      const auto& [poll, from] = end;
      const auto missing = log.entries.lower_bound(from);
      if (poll == nullptr || missing == log.entries.end() ||
          missing->second.source->phase == Phase::kFinal) {
        continue;
      }
      return StartFinding({.kind = FindingKind::kStaleRead,
                           .title = "a node never returns a message"},
                          key)
          .DescribeCall(*missing->second.source)
          .DescribeCall(*poll)
          .AddSentence(
              "That was the last of the final polls on this node. It is "
              "missing offset ",
              missing->first, ".")
          .FinishWithRule(
              "every node that serves polls eventually has every message",
              &result_);
    }
  }

  // A system may keep the highest commit, or the latest one.
  void CheckCommitsKept(const std::string& key, const Log& log) {
    const auto& [list, listed] = log.listed;
    if (list == nullptr) return;
    const Exchange* latest = nullptr;
    for (const auto& [commit, offset] : log.commits) {
      if (commit->ok() && commit->return_seq < list->call_seq) latest = commit;
    }
    if (latest == nullptr) return;
    for (const auto& [commit, offset] : log.commits) {
      if (commit->return_seq > latest->call_seq && listed >= offset) return;
    }
    StartFinding({.kind = FindingKind::kLostAck,
                  .title = "a committed offset is missing"},
                 key)
        .DescribeCall(*latest)
        .DescribeCall(*list)
        .AddSentence("No node lists a higher offset after the faults.")
        .NoteStricterThanMaelstrom()
        .FinishWithRule("each committed offset persists on at least one node",
                        &result_);
  }

  const CallsOfType& calls_;
  std::map<std::string, Log> logs_;
  CheckResult result_{.name = "logs and offsets", .id = "workload"};
};

}  // namespace

CheckResult CheckLog(const CallsOfType& calls) {
  return LogChecker(calls).Run();
}

}  // namespace wringer::reports
