#include "sim/systems/kv/workload/merge_plan.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/random.h"

namespace wringer::sim {
namespace {

constexpr char kCounterPrefix[] = "counter/";
constexpr char kSetPrefix[] = "set/";

// An element is shared by this many consecutive ids. Only some of these ids are
// merges, so there are several widths: whatever the mix is, some elements are
// changed two or three times.
constexpr std::uint64_t kIdsPerElement[] = {32, 64, 256, 1024};

std::uint64_t HashOfId(std::uint64_t id) {
  return Mix64(id ^ PurposeId("workload.merge"));
}
std::string KeyOf(Slice type, std::uint64_t id) {
  return absl::StrCat(type, (HashOfId(id) >> 16) % 2);
}

std::set<std::string> ElementsOf(Slice value) {
  if (value.size() < 2) return {};
  return absl::StrSplit(value.substr(1, value.size() - 2), ',',
                        absl::SkipEmpty());
}

std::uint64_t ParseCounter(const std::string& value) {
  std::uint64_t number = 0;
  return absl::SimpleAtoi(value, &number) ? number : 0;
}

// The changes of one element of a set that may have taken effect.
class ElementChanges {
 public:
  void Add(const reports::Operation& op, bool removes) {
    const bool acknowledged = op.WriteAcknowledged();
    const bool had_effect = acknowledged && op.found == removes;
    if (acknowledged && !removes) inserted_ = true;
    if (acknowledged && !had_effect) return;
    if (removes) {
      removed_ |= had_effect;
      last_removal_ = std::max(last_removal_, op.return_seq);
    } else {
      ++insertions_;
      if (had_effect) last_insertion_ = std::max(last_insertion_, op.call_seq);
    }
  }
  bool MustBePresent() const {
    return last_removal_ == 0 ? inserted_ : last_insertion_ > last_removal_;
  }
  bool MustBeAbsent() const { return removed_ && insertions_ == 1; }

 private:
  bool inserted_ = false;
  bool removed_ = false;
  std::uint64_t insertions_ = 0;
  std::uint64_t last_insertion_ = 0;  // when it was called
  std::uint64_t last_removal_ = 0;    // when it ended; kNeverSeq if unknown
};

}  // namespace

MergePlan PlanMerge(OpId op) {
  const std::uint64_t id = op.value();
  const std::uint64_t bits = HashOfId(id);
  if (bits % 2 == 0) return {.key = KeyOf(kCounterPrefix, id)};
  const std::uint64_t kind = (bits >> 8) % 4;
  if (kind >= 2) {
    return {.key = KeyOf(kSetPrefix, id), .element = absl::StrCat("v", id)};
  }
  const std::uint64_t width =
      kIdsPerElement[(bits >> 24) % std::size(kIdsPerElement)];
  const std::uint64_t first = id - id % width;
  return {.key = KeyOf(kSetPrefix, first + width),
          .element = absl::StrCat("v", first, "+", width),
          .removes = kind == 0};
}

txn::Op MergeOpOf(const MergePlan& plan, OpId id) {
  txn::Op op{.kind = txn::Op::Kind::kAdd, .op = id, .key = plan.key};
  op.number = 1;
  if (plan.element.empty()) return op;
  op.kind =
      plan.removes ? txn::Op::Kind::kDropFields : txn::Op::Kind::kSetFields;
  op.fields = {{.name = plan.element}};
  return op;
}

std::string ApplyMergePlan(const MergePlan& plan, const std::string& value) {
  if (plan.element.empty()) return absl::StrCat(ParseCounter(value) + 1);
  std::set<std::string> elements = ElementsOf(value);
  plan.removes ? void(elements.erase(plan.element))
               : void(elements.insert(plan.element));
  return absl::StrCat("{", absl::StrJoin(elements, ","), "}");
}

bool IsSetKey(Slice key) { return absl::StartsWith(key, kSetPrefix); }

bool HasElement(const MergePlan& plan, const std::string& value) {
  return ElementsOf(value).contains(plan.element);
}

MergeLosses CompareMerges(const reports::History& history,
                          const std::map<std::string, std::string>& values) {
  struct Asked {
    std::uint64_t called = 0;
    std::uint64_t answered = 0;
    std::map<std::string, ElementChanges> elements{};
  };
  std::map<std::string, Asked> keys;
  MergeLosses losses;
  for (const reports::Operation& op : history.ops()) {
    const Slice key = history.key_name(op.key);
    if (!absl::StartsWith(key, kCounterPrefix) && !IsSetKey(key)) continue;
    const MergePlan plan = PlanMerge(OpId(op.op_id));
    Asked& asked = keys[plan.key];
    ++asked.called;
    if (IsSetKey(key) && op.Writes()) {
      asked.elements[plan.element].Add(op, plan.removes);
    }
    if (!op.WriteAcknowledged()) continue;
    ++losses.acknowledged;
    ++asked.answered;
  }
  for (const auto& [key, asked] : keys) {
    const auto at = values.find(key);
    const std::string value = at == values.end() ? std::string() : at->second;
    if (absl::StartsWith(key, kCounterPrefix)) {
      const std::uint64_t sum = ParseCounter(value);
      losses.missing += asked.answered - std::min(asked.answered, sum);
      losses.applied_twice += sum - std::min(sum, asked.called);
      continue;
    }
    const std::set<std::string> elements = ElementsOf(value);
    for (const auto& [element, changes] : asked.elements) {
      const bool wrong = elements.contains(element) ? changes.MustBeAbsent()
                                                    : changes.MustBePresent();
      if (wrong) ++losses.missing;
    }
  }
  return losses;
}

}  // namespace wringer::sim
