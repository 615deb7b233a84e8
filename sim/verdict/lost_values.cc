#include "sim/verdict/lost_values.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "reports/history/describe.h"

namespace wringer::sim {
namespace {

using Fate = LostValue::Fate;
using reports::OpKind;
using reports::Tag;

constexpr Slice kStillOnDiskText =
    "VALUE was at byte OFFSET of FILE, and was still there afterwards";
// Indexed by Fate.
constexpr Slice kFateTexts[] = {
    "VALUE was at byte OFFSET of FILE. The crash discarded unsynced data at or "
    "before that offset",
    "VALUE was at byte OFFSET of FILE. The crash undid the creation or rename "
    "of that file, whose directory was not synced",
    "VALUE had not been written to any file yet, nor had any later value",
    "VALUE had not been written to any file, although later values had",
    "VALUE had been written to FILE, but was no longer in any persistent file, "
    "although later values were",
    "VALUE had been written to FILE, but was no longer in any persistent file, "
    "nor was any later value",
    kStillOnDiskText,
    kStillOnDiskText,
    kStillOnDiskText,
    "VALUE was at byte OFFSET of FILE at an earlier crash, but was no longer "
    "in any persistent file"};
static_assert(std::size(kFateTexts) == std::size_t(Fate::kRemovedLater) + 1);

// The fate, and the name of the file without its numbers.
using LossCause = std::pair<Fate, std::string>;
LossCause CauseIn(const LostValue& value, Slice file) {
  return {value.fate, LogTemplate(absl::StripPrefix(file, "/"))};
}

struct Location {
  std::string file;
  std::uint64_t offset = 0;
  bool operator==(const Location&) const = default;
};
using Values = std::multimap<Tag, Location>;

// Recovery ignores an unfinished snapshot, such as "snap.tmp" or "temp-7.rdb".
// A copy there would only hide what happened to the log.
bool IsTemporary(Slice path) {
  const Slice name = path.substr(path.rfind('/') + 1);
  for (const Slice word : absl::StrSplit(name, absl::ByAnyChar(".-_"))) {
    if (word == "tmp" || word == "temp") return true;
  }
  return absl::EndsWith(name, ".new") || absl::EndsWith(name, ".part");
}

Values FindValues(const DurableImage& image, Tag max_tag) {
  Values values;
  for (const auto& file : image.files()) {
    if (IsTemporary(file.first)) continue;
    const PageTable& pages = image.contents()[file.second];
    std::string bytes;
    pages.Read(0, pages.EndOfData(), &bytes);
    ForEachValue(bytes, max_tag, [&](Tag tag, std::size_t at) {
      values.emplace(tag, Location{file.first, at});
    });
  }
  return values;
}

bool HasNoValue(const reports::Operation& op) {
  return op.kind == OpKind::kGet;
}
bool HasNoValue(const reports::Transaction& txn) { return txn.ReadsOnly(); }

// False if the system encodes its values. Its files then have a tag only by
// chance, and the tag of a read as often as that of a write.
bool StoresPlainValues(const RunResult& result) {
  constexpr std::uint64_t kMinOdds = 4;
  struct {
    std::uint64_t all = 0;
    std::uint64_t stored = 0;
  } writes, reads;
  const auto add = [&](const auto& calls) {
    for (const auto& call : calls) {
      if (call.op_id < kMinTraceableTag) continue;
      auto& count = HasNoValue(call) ? reads : writes;
      ++count.all;
      count.stored += result.stored_values.WrittenByAnyNode(call.op_id);
    }
  };
  add(result.history.ops());
  add(result.history.transactions());
  return writes.stored > 0 &&
         writes.stored * reads.all >= kMinOdds * reads.stored * writes.all;
}

// A write that was acknowledged and then lost.
struct LostWriteInfo {
  Tag tag = 0;
  OpKind kind = OpKind::kPut;
  Nanos called = 0;
  Nanos acknowledged = 0;
  std::uint64_t return_seq = 0;
  Nanos missed = kNever;  // when a read showed the loss
  // From then on, a correct system may discard the value.
  Nanos overwritten = kNever;
};

// `proof` may be kNoOp. Returns nullopt if the write has no value to look for.
std::optional<LostWriteInfo> LostWriteInfoOf(const reports::History& history,
                                             reports::OpIndex write,
                                             reports::OpIndex proof) {
  const reports::Operation& op = history.op(write);
  if (op.kind == OpKind::kDelete || op.op_id < kMinTraceableTag) return {};
  LostWriteInfo victim{op.op_id, op.kind, op.call_ns, op.return_ns,
                       op.return_seq};
  if (proof != reports::kNoOp) victim.missed = history.op(proof).return_ns;
  for (const reports::Operation& other : history.ops()) {
    // A write in flight may have replaced it, and so may a concurrent one.
    const bool later =
        other.call_seq > op.call_seq ||
        (other.WriteAcknowledged() && other.return_seq > op.call_seq);
    if (other.key == op.key && &other != &op && other.Writes() && later)
      victim.overwritten = std::min(victim.overwritten, other.call_ns);
  }
  return victim;
}

std::optional<LostWriteInfo> LostWriteInfoOf(const reports::History& history,
                                             const reports::Finding& finding) {
  if (finding.kind != reports::FindingKind::kLostAck) return {};
  if (finding.missed_write != reports::kNoOp)
    return LostWriteInfoOf(history, finding.missed_write, finding.proof_op);
  for (const reports::Transaction& txn : history.transactions()) {
    if (absl::c_linear_search(finding.proof_op_ids, txn.op_id))
      return LostWriteInfo{txn.op_id, OpKind::kPut, txn.call_ns, txn.return_ns,
                           txn.return_seq};
  }
  return {};
}

// The values on a server's disk just before and just after it stopped.
class DiskValuesAtStop {
 public:
  explicit DiskValuesAtStop(const DiskAtStop* disk) : disk_(disk) {}

  const DiskAtStop& disk() const { return *disk_; }
  const Values& after() { return Cached(disk_->image_after_stop, &after_); }
  const Values& before() {
    return disk_->image_before_stop
               ? Cached(*disk_->image_before_stop, &before_)
               : after();
  }

  LostValue Describe(Fate fate, const LostWriteInfo& victim,
                     Location place = {}) const {
    return {fate,          victim.tag,          victim.kind,
            victim.called, victim.acknowledged, victim.missed,
            disk_->at,     disk_->node,         std::move(place.file),
            place.offset};
  }

  // Set if the crash left no usable copy of the value. `first_file` is the one
  // to which the server wrote it first, which is usually its log; may be null.
  std::optional<LostValue> Dropped(const LostWriteInfo& victim,
                                   const std::string* first_file) {
    if (!disk_->image_before_stop) return {};
    std::vector<LostValue> copies;
    const auto [first, end] = before().equal_range(victim.tag);
    for (auto it = first; it != end; ++it) {
      const Location& place = it->second;
      const bool unsynced =
          absl::c_linear_search(disk_->files_with_lost_writes, place.file);
      if (unsynced ? !HasGapUpTo(victim.tag, place)
                   : after().contains(victim.tag)) {
        return {};
      }
      copies.push_back(Describe(
          unsynced ? Fate::kUnsynced : Fate::kUnsyncedName, victim, place));
    }
    if (copies.empty()) return {};
    LostValue value = std::ranges::min(copies, {}, [&](const LostValue& copy) {
      return std::pair(first_file == nullptr || copy.file != *first_file,
                       copy.fate);
    });
    for (const LostValue& copy : copies) {
      if (copy.file != value.file &&
          !absl::c_linear_search(value.other_files, copy.file))
        value.other_files.push_back(copy.file);
    }
    return value;
  }

  // Set if the value is on the disk after the stop.
  std::optional<LostValue> Kept(const LostWriteInfo& victim) {
    const auto kept = after().lower_bound(victim.tag);
    if (kept == after().end() || kept->first != victim.tag) return {};
    const Location& place = kept->second;
    bool first = true;
    bool last = true;
    for (const auto& [tag, other] : after()) {
      if (tag == victim.tag || other.file != place.file) continue;
      (other.offset < place.offset ? first : last) = false;
    }
    return Describe(last    ? Fate::kKeptLast
                    : first ? Fate::kKeptFirst
                            : Fate::kKept,
                    victim, place);
  }

 private:
  const Values& Cached(const DurableImage& image,
                       std::optional<Values>* values) {
    if (!*values) *values = FindValues(image, disk_->max_tag);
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
  std::optional<Values> before_;
  std::optional<Values> after_;
};

class ValueTracer {
 public:
  ValueTracer(const RunResult& result, std::size_t servers)
      : history_(result.history),
        stored_(result.stored_values),
        servers_(servers),
        plain_(StoresPlainValues(result)) {
    for (const DiskAtStop& disk : stored_.stops()) stops_.emplace_back(&disk);
  }

  std::optional<LostValue> Trace(const LostWriteInfo& victim) {
    StopsByNode stops;
    std::optional<LostValue> value;
    for (DiskValuesAtStop& stop : stops_) {
      const DiskAtStop& disk = stop.disk();
      if (disk.at < victim.called || disk.at > victim.missed) continue;
      if (!value) value = stop.Dropped(victim, FirstFile(stop, victim.tag));
      stops[disk.node].push_back(&stop);
    }
    const bool all_stopped = stops.size() >= servers_;
    if (value) {
      value->on_all_servers =
          all_stopped && absl::c_none_of(stops, [&](const auto& other) {
            return other.first != value->node &&
                   other.second.back()->after().contains(victim.tag);
          });
      return value;
    }
    if (!all_stopped) return {};
    value = Kept(victim, stops);
    if (!value) value = Absent(victim, stops);
    return value && value->node_stopped_at < victim.overwritten ? value
                                                                : std::nullopt;
  }

 private:
  using StopsByNode = std::map<NodeId, std::vector<DiskValuesAtStop*>>;

  const std::string* FirstFile(const DiskValuesAtStop& stop, Tag tag) const {
    return stored_.FirstFileWithValue(stop.disk().node, tag, stop.disk().at);
  }

  // Any of the restarts may have lost the value, so an unusual position at one
  // of them counts.
  static std::optional<LostValue> Kept(const LostWriteInfo& victim,
                                       const StopsByNode& stops) {
    for (const auto& [node, its] : stops) {
      std::optional<LostValue> value = its.back()->Kept(victim);
      if (!value) continue;
      for (DiskValuesAtStop* stop : its) {
        auto then = stop->Kept(victim);
        if (then && then->fate != Fate::kKept) return then;
      }
      return value;
    }
    return {};
  }

  // Prefers the node that got furthest with the value.
  std::optional<LostValue> Absent(const LostWriteInfo& victim,
                                  const StopsByNode& stops) const {
    std::optional<LostValue> best;
    for (const auto& [node, its] : stops) {
      std::optional<LostValue> value = AbsentFromNode(victim, its);
      if (value) AddDeletion(&*value);
      if (value && (!best || value->fate > best->fate)) best = std::move(value);
    }
    return best;
  }

  void AddDeletion(LostValue* value) const {
    const std::string* const first = stored_.FirstFileWithValue(
        value->node, value->write, value->node_stopped_at);
    if (first == nullptr || *first != value->file) return;
    value->file_deleted_at = stored_.RemovalOfFirstFile(
        value->node, value->write, value->node_stopped_at);
  }

  std::optional<LostValue> AbsentFromNode(
      const LostWriteInfo& victim,
      const std::vector<DiskValuesAtStop*>& stops) const {
    // The last stop at which the node had the value, and the one after it.
    DiskValuesAtStop* had = nullptr;
    for (DiskValuesAtStop* stop : stops) {
      if (stop->before().contains(victim.tag)) {
        had = stop;
      } else if (had != nullptr) {
        return stop->Describe(Fate::kRemovedLater, victim,
                              had->before().lower_bound(victim.tag)->second);
      }
    }
    if (had != nullptr || !plain_) return {};
    DiskValuesAtStop& stop = *stops.front();
    if (const std::string* file = FirstFile(stop, victim.tag)) {
      const bool later = AnyLaterWrite(
          victim, [&](Tag tag) { return stop.before().contains(tag); });
      return stop.Describe(later ? Fate::kOmitted : Fate::kRemoved, victim,
                           {*file});
    }
    const bool later = AnyLaterWrite(
        victim, [&](Tag tag) { return FirstFile(stop, tag) != nullptr; });
    return stop.Describe(later ? Fate::kSkipped : Fate::kNotWritten, victim);
  }

  bool AnyLaterWrite(const LostWriteInfo& victim,
                     absl::FunctionRef<bool(Tag)> matches) const {
    return absl::c_any_of(history_.ops(), [&](const auto& op) {
      return op.call_seq > victim.return_seq && op.Writes() &&
             matches(op.op_id);
    });
  }

  const reports::History& history_;
  const StoredValues& stored_;
  const std::size_t servers_;
  const bool plain_;
  std::vector<DiskValuesAtStop> stops_;
};

std::vector<LostWriteInfo> LostWriteInfosOf(
    const reports::History& history,
    std::span<const reports::CheckResult> checks) {
  std::map<Tag, LostWriteInfo> by_tag;
  const auto add = [&](const std::optional<LostWriteInfo>& victim) {
    if (victim) by_tag.emplace(victim->tag, *victim);
  };
  for (const reports::CheckResult& check : checks) {
    for (const auto& [write, proof] : check.lost_writes)
      add(LostWriteInfoOf(history, write, proof));
    for (const reports::Finding& finding : check.findings)
      add(LostWriteInfoOf(history, finding));
  }
  std::vector<LostWriteInfo> victims;
  for (const auto& [tag, victim] : by_tag) victims.push_back(victim);
  return victims;
}

}  // namespace

Slice FateName(LostValue::Fate fate) {
  constexpr Slice kNames[] = {
      "unsynced", "unsynced-name", "not-written", "skipped", "omitted",
      "removed",  "kept",          "kept",        "kept",    "removed-later"};
  static_assert(std::size(kNames) ==
                std::size_t(LostValue::Fate::kRemovedLater) + 1);
  return kNames[std::size_t(fate)];
}

std::string LostValue::Text() const {
  std::string text = absl::StrReplaceAll(
      kFateTexts[std::size_t(fate)], {{"VALUE", reports::VersionText(write)},
                                      {"OFFSET", absl::StrCat(offset)},
                                      {"FILE", file}});
  if (file_deleted_at) {
    absl::StrAppend(&text, ". The server deleted ", file, " at ",
                    reports::TimestampText(*file_deleted_at));
  }
  if (!other_files.empty()) {
    absl::StrAppend(&text, ". The crash also dropped the value from ",
                    absl::StrJoin(other_files, " and "));
  }
  if (!on_all_servers)
    text += ". Another server kept running, or kept its copy";
  return text;
}

std::optional<LostValue> TraceLostValue(const RunResult& result,
                                        const reports::Finding& finding,
                                        std::size_t servers) {
  if (result.stored_values.stops().empty()) return {};
  const std::optional<LostWriteInfo> victim =
      LostWriteInfoOf(result.history, finding);
  return victim ? ValueTracer(result, servers).Trace(*victim) : std::nullopt;
}

std::vector<LostValue> TraceLostValues(
    const RunResult& result, std::span<const reports::CheckResult> checks,
    std::size_t servers) {
  if (result.stored_values.stops().empty()) return {};
  const std::vector<LostWriteInfo> victims =
      LostWriteInfosOf(result.history, checks);
  if (victims.empty()) return {};
  ValueTracer tracer(result, servers);
  std::vector<LostValue> values;
  for (const LostWriteInfo& victim : victims) {
    if (auto value = tracer.Trace(victim)) values.push_back(*std::move(value));
  }
  std::ranges::stable_sort(values, {}, [](const LostValue& value) {
    return std::tuple(value.fate, !value.on_all_servers,
                      value.other_files.size(), value.kind != OpKind::kPut);
  });
  // One bug gives the values of one crash different fates: a buffer holds the
  // newest ones, and recovery ignores those behind a gap. So a further fate
  // counts only if it is about another file that was not synced.
  std::set<LossCause> known;
  std::set<Nanos> crashes;
  std::vector<LostValue> examples;
  for (LostValue& value : values) {
    const auto is_known = [&](Slice file) {
      return known.contains(CauseIn(value, file));
    };
    const bool first = crashes.insert(value.node_stopped_at).second;
    if ((first || value.dropped_by_crash()) && !is_known(value.file) &&
        absl::c_none_of(value.other_files, is_known)) {
      known.insert(CauseIn(value, value.file));
      examples.push_back(std::move(value));
    }
  }
  return examples;
}

}  // namespace wringer::sim
