#include "sim/workload/merge_plan.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/random.h"

namespace wringer::sim {
namespace {

constexpr char kCounter[] = "counter/";
constexpr char kSet[] = "set/";

enum class Kind : std::uint8_t { kCount, kInsert, kRemove };

std::uint64_t BitsOf(std::uint64_t id) {
  return Mix64(id ^ Purpose("workload.merge"));
}
Kind KindOf(std::uint64_t id) {
  const std::uint64_t bits = BitsOf(id);
  if (bits % 2 == 0) return Kind::kCount;
  return (bits >> 8) % 4 == 0 ? Kind::kRemove : Kind::kInsert;
}
std::string KeyOf(Slice type, std::uint64_t id) {
  return absl::StrCat(type, (BitsOf(id) >> 16) % 2);
}

std::set<std::string> ElementsOf(Slice value) {
  if (value.size() < 2) return {};
  return absl::StrSplit(value.substr(1, value.size() - 2), ',',
                        absl::SkipEmpty());
}

std::uint64_t NumberIn(const std::string& value) {
  std::uint64_t number = 0;
  return absl::SimpleAtoi(value, &number) ? number : 0;
}

}  // namespace

MergePlan PlanMerge(OpId id) {
  std::uint64_t of = id.value();
  const Kind kind = KindOf(of);
  if (kind == Kind::kCount) return {.key = KeyOf(kCounter, of)};
  if (kind == Kind::kRemove) {
    while (of > 1 && KindOf(of) != Kind::kInsert) --of;
  }
  return {.key = KeyOf(kSet, of),
          .element = absl::StrCat("v", of),
          .removes = kind == Kind::kRemove};
}

txn::Op ChangeOf(const MergePlan& plan, OpId id) {
  txn::Op op{.kind = txn::Op::Kind::kAdd, .op = id, .key = plan.key};
  op.number = 1;
  if (plan.element.empty()) return op;
  op.kind =
      plan.removes ? txn::Op::Kind::kDropFields : txn::Op::Kind::kSetFields;
  op.fields = {{.name = plan.element}};
  return op;
}

std::string ValueAfter(const MergePlan& plan, const std::string& value) {
  if (plan.element.empty()) return absl::StrCat(NumberIn(value) + 1);
  std::set<std::string> elements = ElementsOf(value);
  plan.removes ? void(elements.erase(plan.element))
               : void(elements.insert(plan.element));
  return absl::StrCat("{", absl::StrJoin(elements, ","), "}");
}

MergeLosses CompareMerges(const reports::History& history,
                          const std::map<std::string, std::string>& values) {
  struct Asked {
    std::uint64_t called = 0;
    std::uint64_t answered = 0;
    std::vector<std::string> inserted{};
    std::set<std::string> removed{};
  };
  std::map<std::string, Asked> keys;
  MergeLosses losses;
  for (const reports::Operation& op : history.ops()) {
    const Slice key = history.key_name(op.key);
    if (!absl::StartsWith(key, kCounter) && !absl::StartsWith(key, kSet)) {
      continue;
    }
    const MergePlan plan = PlanMerge(OpId(op.op_id));
    Asked& asked = keys[plan.key];
    ++asked.called;
    if (plan.removes) asked.removed.insert(plan.element);
    if (plan.removes || !op.WriteAcknowledged()) continue;
    ++losses.answered;
    ++asked.answered;
    if (!plan.element.empty()) asked.inserted.push_back(plan.element);
  }
  for (const auto& [key, asked] : keys) {
    const auto at = values.find(key);
    const std::string value = at == values.end() ? std::string() : at->second;
    if (absl::StartsWith(key, kCounter)) {
      const std::uint64_t sum = NumberIn(value);
      losses.missing += asked.answered - std::min(asked.answered, sum);
      losses.doubled += sum - std::min(sum, asked.called);
      continue;
    }
    const std::set<std::string> elements = ElementsOf(value);
    losses.missing += std::uint64_t(
        absl::c_count_if(asked.inserted, [&](const std::string& element) {
          return !asked.removed.contains(element) &&
                 !elements.contains(element);
        }));
  }
  return losses;
}

}  // namespace wringer::sim
