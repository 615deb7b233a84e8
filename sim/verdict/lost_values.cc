#include "sim/verdict/lost_values.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace wringer::sim {
namespace {

using Fate = LostValue::Fate;
using reports::OpKind;
using reports::Tag;

// "v3" also occurs in version numbers, and by chance.
constexpr Tag kMinTraceableTag = 10;

struct Location {
  std::string file;
  std::uint64_t offset = 0;
  bool operator==(const Location&) const = default;
};
using Values = std::multimap<Tag, Location>;

// Finds the values of CallRecorder::ValueOf. The byte after a value may be a
// digit by chance, so a number is cut where it would exceed `max_tag`.
Values FindValues(const DurableImage& image, Tag max_tag) {
  Values values;
  for (const auto& [path, contents] : image.files()) {
    const PageTable& pages = image.contents()[contents];
    std::string bytes;
    pages.Read(0, pages.EndOfData(), &bytes);
    for (std::size_t at = bytes.find('v'); at != std::string::npos;
         at = bytes.find('v', at + 1)) {
      Tag tag = 0;
      for (std::size_t i = at + 1; absl::ascii_isdigit(std::uint8_t(bytes[i]));
           ++i) {
        const Tag longer = 10 * tag + Tag(bytes[i] - '0');
        if (longer == 0 || longer > max_tag) break;
        tag = longer;
      }
      if (tag >= kMinTraceableTag) values.emplace(tag, Location{path, at});
    }
  }
  return values;
}

// A write that was acknowledged and then lost.
struct Victim {
  Tag tag = 0;
  OpKind kind = OpKind::kPut;
  Nanos called = 0;
  Nanos acknowledged = 0;
  std::uint64_t return_seq = 0;
  Nanos missed = kNever;  // when a read showed the loss
  // From then on, a correct system may discard the value.
  Nanos overwritten = kNever;
};

// The values on a server's disk just before and just after it stopped.
class Stop {
 public:
  Stop(const DiskAtStop* disk, Tag max_tag) : disk_(disk), max_tag_(max_tag) {}

  const DiskAtStop& disk() const { return *disk_; }
  const Values& after() { return Cached(disk_->after, &after_); }
  const Values& before() {
    return disk_->before ? Cached(*disk_->before, &before_) : after();
  }

  LostValue Describe(Fate fate, const Victim& victim,
                     Location place = {}) const {
    return {fate,
            victim.tag,
            victim.kind,
            victim.called,
            victim.acknowledged,
            disk_->at,
            disk_->node,
            std::move(place.file),
            place.offset};
  }

  // All copies of the value, if the crash left none of them usable.
  std::vector<LostValue> DroppedCopies(const Victim& victim) {
    if (!disk_->before) return {};
    std::vector<LostValue> copies;
    const auto [first, end] = before().equal_range(victim.tag);
    for (auto it = first; it != end; ++it) {
      const Location& place = it->second;
      const bool unsynced =
          absl::c_linear_search(disk_->lost_writes, place.file);
      if (unsynced ? !HasGapUpTo(victim.tag, place)
                   : after().contains(victim.tag)) {
        return {};
      }
      copies.push_back(Describe(
          unsynced ? Fate::kUnsynced : Fate::kUnsyncedName, victim, place));
    }
    return copies;
  }

 private:
  const Values& Cached(const DurableImage& image,
                       std::optional<Values>* values) {
    if (!*values) *values = FindValues(image, max_tag_);
    return **values;
  }

  // True if the value or an earlier one is gone from the file. Recovery of a
  // log stops at the first gap. Other lost bytes prove nothing, because a write
  // that is not acknowledged yet may be dropped.
  bool HasGapUpTo(Tag tag, const Location& place) {
    return std::any_of(
        before().begin(), before().upper_bound(tag), [&](const auto& value) {
          const Location& was = value.second;
          const auto [first, end] = after().equal_range(value.first);
          return was.file == place.file && was.offset <= place.offset &&
                 std::none_of(first, end, [&](const auto& kept) {
                   return kept.second == was;
                 });
        });
  }

  const DiskAtStop* disk_;
  Tag max_tag_;
  std::optional<Values> before_;
  std::optional<Values> after_;
};

class ValueTracer {
 public:
  ValueTracer(const RunResult& result, std::size_t servers)
      : history_(result.history), servers_(servers) {
    for (const DiskAtStop& disk : result.disks_at_stops)
      stops_.emplace_back(&disk, history_.call_count());
  }

  // Returns several results if several copies were dropped, any of which would
  // have saved the write.
  std::vector<LostValue> Trace(const Victim& victim) {
    StopsByNode stops;
    std::vector<LostValue> dropped;
    for (Stop& stop : stops_) {
      const DiskAtStop& disk = stop.disk();
      if (disk.at < victim.called || disk.at > victim.missed) continue;
      if (dropped.empty()) dropped = stop.DroppedCopies(victim);
      stops[disk.node].push_back(&stop);
    }
    const bool all_stopped = stops.size() >= servers_;
    for (LostValue& copy : dropped) {
      copy.everywhere =
          all_stopped && absl::c_none_of(stops, [&](const auto& other) {
            return other.first != copy.node &&
                   other.second.back()->after().contains(victim.tag);
          });
    }
    if (!dropped.empty() || !all_stopped) return dropped;
    const std::optional<LostValue> value = NotDropped(victim, stops);
    if (!value || value->at >= victim.overwritten) return {};
    return {*value};
  }

 private:
  using StopsByNode = std::map<NodeId, std::vector<Stop*>>;

  std::optional<LostValue> NotDropped(const Victim& victim,
                                      const StopsByNode& stops) const {
    for (const auto& [node, its] : stops) {
      const Values& last = its.back()->after();
      if (const auto kept = last.find(victim.tag); kept != last.end())
        return its.back()->Describe(Fate::kKept, victim, kept->second);
    }
    std::optional<LostValue> not_written;
    for (const auto& [node, its] : stops) {
      Stop& first = *its.front();
      const Values& values = first.before();
      if (const auto had = values.find(victim.tag); had != values.end())
        return its.back()->Describe(Fate::kRemoved, victim, had->second);
      if (HasLaterWrite(values, victim, first.disk().at))
        return first.Describe(Fate::kMissing, victim);
      if (!values.empty())
        not_written = first.Describe(Fate::kNotWritten, victim);
    }
    return not_written;
  }

  bool HasLaterWrite(const Values& values, const Victim& victim,
                     Nanos until) const {
    return absl::c_any_of(history_.ops(), [&](const auto& op) {
      return op.call_seq > victim.return_seq && op.call_ns <= until &&
             op.Writes() && values.contains(op.op_id);
    });
  }

  const reports::History& history_;
  const std::size_t servers_;
  std::vector<Stop> stops_;
};

std::vector<Victim> VictimsOf(const reports::History& history,
                              std::span<const reports::CheckResult> checks) {
  std::map<reports::OpIndex, reports::OpIndex> proofs;  // by lost write
  std::vector<Victim> victims;
  for (const reports::CheckResult& check : checks) {
    for (const auto& [write, proof] : check.lost_writes)
      proofs.emplace(write, proof);
    for (const reports::Finding& finding : check.findings) {
      if (finding.kind != "lost-ack") continue;
      if (finding.victim_op != reports::kNoOp)
        proofs.emplace(finding.victim_op, finding.proof_op);
      for (const reports::Transaction& txn : history.transactions()) {
        if (!absl::c_linear_search(finding.calls, txn.op_id)) continue;
        victims.push_back({txn.op_id, OpKind::kPut, txn.call_ns, txn.return_ns,
                           txn.return_seq});
      }
    }
  }
  for (const auto& [write, proof] : proofs) {
    const reports::Operation& op = history.op(write);
    if (op.kind == OpKind::kDelete) continue;
    Victim victim{op.op_id, op.kind, op.call_ns, op.return_ns, op.return_seq};
    if (proof != reports::kNoOp) victim.missed = history.op(proof).return_ns;
    for (const reports::Operation& other : history.ops()) {
      if (other.key == op.key && other.call_seq > op.call_seq &&
          other.WriteAcknowledged())
        victim.overwritten = std::min(victim.overwritten, other.call_ns);
    }
    victims.push_back(victim);
  }
  std::erase_if(victims, [](const Victim& victim) {
    return victim.tag < kMinTraceableTag;
  });
  return victims;
}

std::string FateText(const LostValue& value) {
  const std::string path(absl::StripPrefix(value.file, "/"));
  switch (value.fate) {
    case Fate::kUnsynced:
      return "a crash dropped unsynced writes to " + path;
    case Fate::kUnsyncedName:
      return "a crash undid the creation or rename of " + path;
    case Fate::kNotWritten:
      return "the value had not been written to a file yet";
    case Fate::kMissing:
      return absl::StrCat(
          "the files had later values, but not that of the ",
          value.kind == OpKind::kCas ? "compare-and-set" : "write");
    case Fate::kRemoved:
      return absl::StrCat("the value was removed from ", path,
                          " between two crashes");
    case Fate::kKept:
      break;
  }
  return absl::StrCat("the value was still in ", path, " after the crash");
}

std::string FateWithoutNumbers(const LostValue& value) {
  return LogTemplate(FateText(value));
}

}  // namespace

std::string LostValue::Cause() const {
  return FateWithoutNumbers(*this) +
         (everywhere ? "" : ", but not on every server");
}

std::vector<LostValue> TraceLostValues(
    const RunResult& result, std::span<const reports::CheckResult> checks,
    std::size_t servers) {
  if (result.disks_at_stops.empty()) return {};
  ValueTracer tracer(result, servers);
  std::vector<std::vector<LostValue>> traces;
  for (const Victim& victim : VictimsOf(result.history, checks)) {
    if (auto trace = tracer.Trace(victim); !trace.empty()) {
      std::ranges::stable_sort(trace, {}, &LostValue::fate);
      traces.push_back(std::move(trace));
    }
  }
  std::ranges::stable_sort(traces, {}, [](const auto& trace) {
    const LostValue& value = trace.front();
    return std::tuple(value.fate, !value.everywhere, trace.size() > 1,
                      value.kind != OpKind::kPut);
  });
  // One bug gives the values of one crash different fates: a buffer holds the
  // newest ones, and recovery ignores those behind a gap. So a further fate
  // counts only if it is about another file that was not synced.
  std::set<std::string> known;
  std::set<Nanos> crashes;
  std::vector<LostValue> examples;
  for (std::vector<LostValue>& trace : traces) {
    const auto is_known = [&](const LostValue& copy) {
      return known.contains(FateWithoutNumbers(copy));
    };
    LostValue& value = trace.front();
    const bool first = crashes.insert(value.at).second;
    if ((first || value.dropped()) && absl::c_none_of(trace, is_known)) {
      known.insert(FateWithoutNumbers(value));
      examples.push_back(std::move(value));
    }
  }
  return examples;
}

}  // namespace wringer::sim
