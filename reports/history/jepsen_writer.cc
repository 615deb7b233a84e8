#include "reports/history/jepsen_writer.h"

#include <limits>
#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

constexpr std::uint64_t kMaxJepsenNumber =
    std::numeric_limits<std::int64_t>::max();

enum class Phase : std::uint8_t { kFaultStart, kFaultStop, kCall, kReturn };

struct Event {
  std::int64_t ns = 0;
  // Orders events with equal `ns`. A client that gives up has no return_seq, so
  // that event comes last.
  std::uint64_t seq = kNeverSeq;
  Phase phase = Phase::kCall;
  std::uint32_t index = 0;  // index of the operation, transaction or fault
};

std::string Quoted(Slice text) {
  if (!IsUtf8(text)) {
    return absl::StrCat("\"0x", absl::BytesToHexString(text), "\"");
  }
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out.push_back('\\');
    if (c == '\n') {
      out += "\\n";
    } else {
      out.push_back(c);
    }
  }
  return out + "\"";
}

class Writer {
 public:
  explicit Writer(const History& history) : history_(history) {
    for (const Operation& op : history.ops()) {
      has_version_tags_ = has_version_tags_ && op.tag_known;
    }
    for (const Operation& op : history.ops()) {
      if (op.kind != OpKind::kGet) written_[op.op_id] = WrittenVersion(op);
    }
  }

  // `calls` are the operations or the transactions of the history.
  template <typename Call>
  std::string Write(const std::vector<Call>& calls) {
    processes_.resize(calls.size());
    for (const Event& event : Events(calls)) {
      if (event.phase == Phase::kFaultStart ||
          event.phase == Phase::kFaultStop) {
        WriteFault(event);
      } else {
        WriteOp(event, calls[event.index]);
      }
    }
    return std::move(text_);
  }

 private:
  template <typename Call>
  std::vector<Event> Events(const std::vector<Call>& calls) const {
    std::vector<Event> events;
    for (std::uint32_t i = 0; i < calls.size(); ++i) {
      const Call& op = calls[i];
      events.push_back({op.call_ns, op.call_seq, Phase::kCall, i});
      if (op.return_ns == kNeverNs) continue;
      events.push_back({op.return_ns, op.return_seq, Phase::kReturn, i});
    }
    for (std::uint32_t i = 0; i < history_.faults().size(); ++i) {
      const FaultWindow& fault = history_.faults()[i];
      events.push_back({fault.start_ns, 0, Phase::kFaultStart, i});
      if (fault.stop_ns == kNeverNs) continue;
      events.push_back({fault.stop_ns, 0, Phase::kFaultStop, i});
    }
    SortBy(events, [](const Event& a) {
      return std::tie(a.ns, a.seq, a.phase, a.index);
    });
    return events;
  }

  // The number of a version is its tag. If any answer lacks a tag, all numbers
  // are digests of the values instead. Their highest bit is cleared, because
  // Jepsen's numbers are signed.
  std::string Version(Tag tag, bool found, std::uint64_t digest) const {
    if (!found) return "nil";
    return absl::StrCat(has_version_tags_ ? tag : digest & kMaxJepsenNumber);
  }
  std::string WrittenVersion(const Operation& op) const {
    return Version(op.op_id, op.kind != OpKind::kDelete, op.written_digest);
  }
  std::string ExpectedVersion(const Operation& op) const {
    if (op.expected_tag == kInitialTag) return "nil";
    const auto written = written_.find(op.expected_tag);
    return written == written_.end() ? absl::StrCat(op.expected_tag)
                                     : written->second;
  }

  // A Jepsen process has at most one open operation, and cannot be used again
  // after an unknown outcome. So one client may need several processes.
  std::uint32_t ProcessOf(std::uint32_t client) {
    std::vector<std::uint32_t>& idle = idle_[client];
    if (idle.empty()) return next_process_++;
    const std::uint32_t process = idle.back();
    idle.pop_back();
    return process;
  }

  void Begin(std::int64_t ns, const std::string& process, Slice type) {
    absl::StrAppend(&text_, "{:index ", index_++, ", :time ", ns, ", :process ",
                    process, ", :type :", type);
  }

  template <typename Call>
  void WriteOp(const Event& event, const Call& op) {
    std::uint32_t& process = processes_[event.index];
    if (event.phase == Phase::kCall) {
      process = ProcessOf(op.client);
      Begin(op.call_ns, absl::StrCat(process), "invoke");
      WriteFunction(op, false);
    } else {
      static constexpr const char* kTypes[] = {"info", "ok", "fail"};
      Begin(op.return_ns, absl::StrCat(process),
            kTypes[static_cast<int>(op.outcome)]);
      WriteFunction(op, op.outcome == Outcome::kOk);
      if (op.outcome != Outcome::kUnknown) idle_[op.client].push_back(process);
      if (op.node != 0) WriteDetail("node", op.node);
      if (op.error != 0) WriteDetail("error", op.error);
    }
    text_ += "}\n";
  }

  // A compare-and-set that was refused is written as a read of the version that
  // it found, because checkers ignore failed operations.
  void WriteFunction(const Operation& op, bool answered) {
    const bool reads = op.kind == OpKind::kGet || op.ObservesVersion();
    const std::string key = Quoted(history_.key_name(op.key));
    absl::StrAppend(&text_, ", :f :",
                    reads                     ? "read"
                    : op.kind == OpKind::kCas ? "cas"
                                              : "write",
                    ", :value [", key, " ");
    if (reads && !answered) {
      text_ += "nil]";
    } else if (reads) {
      absl::StrAppend(&text_,
                      Version(op.observed_tag, op.found, op.observed_digest),
                      op.found ? "]" : "], :found false");
    } else if (op.kind == OpKind::kCas) {
      absl::StrAppend(&text_, "[", ExpectedVersion(op), " ", WrittenVersion(op),
                      "]]");
    } else {
      absl::StrAppend(&text_, WrittenVersion(op), "]");
    }
  }

  void WriteFunction(const Transaction& txn, bool answered) {
    std::vector<std::string> steps;
    const auto add = [&](Slice f, KeyId key, Tag tag) {
      steps.push_back(
          absl::StrCat("[", f, " ", Quoted(history_.key_name(key)), " ",
                       tag == kInitialTag ? "nil" : absl::StrCat(tag), "]"));
    };
    for (const TxnAccess& access : txn.accesses) {
      if (access.reads) {
        add(":r", access.key, answered ? access.observed_tag : kInitialTag);
      }
    }
    for (const TxnAccess& access : txn.accesses) {
      if (access.writes) add(":w", access.key, txn.op_id);
    }
    absl::StrAppend(&text_, ", :f :txn, :value [", absl::StrJoin(steps, " "),
                    "]");
  }

  void WriteDetail(Slice name, NameId text) {
    absl::StrAppend(&text_, ", :", name, " ", Quoted(history_.name(text)));
  }

  void WriteFault(const Event& event) {
    const FaultWindow& fault = history_.faults()[event.index];
    Begin(event.ns, ":nemesis", "info");
    absl::StrAppend(&text_, ", :f :",
                    event.phase == Phase::kFaultStart ? "start-" : "stop-",
                    fault.kind, ", :value ", Quoted(fault.target), "}\n");
  }

  const History& history_;
  // Every answer has the tag of the version it saw.
  bool has_version_tags_ = true;
  absl::flat_hash_map<Tag, std::string> written_;
  std::string text_;
  std::uint64_t index_ = 0;
  std::uint32_t next_process_ = 0;
  std::vector<std::uint32_t> processes_;  // by operation
  absl::flat_hash_map<std::uint32_t, std::vector<std::uint32_t>> idle_;
};

}  // namespace

std::string WriteJepsenEdn(const History& history) {
  return Writer(history).Write(history.ops());
}

// The history lists no keys for a transaction that was still running at the
// end. It wrote at least the keys in which others saw its version.
std::string WriteElleEdn(const History& history) {
  std::vector<Transaction> txns = history.transactions();
  std::map<Tag, std::set<KeyId>> seen;
  for (const Transaction& txn : txns) {
    for (const TxnAccess& access : txn.accesses) {
      if (access.reads) seen[access.observed_tag].insert(access.key);
    }
  }
  for (Transaction& txn : txns) {
    if (txn.outcome != Outcome::kUnknown || !txn.accesses.empty()) continue;
    for (const KeyId key : seen[txn.op_id]) {
      txn.accesses.push_back({.key = key, .writes = true});
    }
  }
  return Writer(history).Write(txns);
}

}  // namespace wringer::reports
