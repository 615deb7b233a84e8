#include "sim/maelstrom/protocol/workloads.h"

#include <algorithm>
#include <limits>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/random.h"

namespace wringer::sim::maelstrom {
namespace {

using enum ScriptKind;

// The values that one transaction writes are id * 100 + 0, 1, 2 ...
constexpr std::uint64_t kValuesPerTxn = 100;

std::string QuotedNames(const Scenario& scenario,
                        const std::vector<std::uint32_t>& places) {
  const std::uint32_t nodes = scenario.cluster.nodes;
  const std::uint32_t first = ExerciseOf(scenario).first_node;
  return absl::StrJoin(places, ",", [&](std::string* out, std::uint32_t place) {
    absl::StrAppend(out, "\"n", place % nodes + first, "\"");
  });
}

// `a` < `b` are places in node_ids.
bool AreNeighbours(Topology topology, std::uint32_t nodes, std::uint32_t a,
                   std::uint32_t b) {
  if (topology == Topology::kTotal) return true;
  if (topology == Topology::kLine) return b == a + 1;
  if (topology != Topology::kGrid) {
    const auto children =
        std::uint32_t(topology) - std::uint32_t(Topology::kTree2) + 2;
    return (b - 1) / children == a;
  }
  std::uint32_t side = 1;
  while (side * side < nodes) ++side;
  return b == a + side || (b == a + 1 && b % side != 0);
}

bool IsInteger(const Json& value) { return IntegerOf(value).has_value(); }
bool IsList(const Json& value) { return value.type == Json::Type::kArray; }
bool IsAnything(const Json&) { return true; }

bool IsOffsets(const Json& value) {
  return value.type == Json::Type::kObject &&
         absl::c_all_of(value.items, IsInteger);
}

bool IsPolled(const Json& value) {
  const auto is_entry = [](const Json& pair) {
    return IsList(pair) && pair.items.size() == 2 && IsInteger(pair.items[0]);
  };
  return value.type == Json::Type::kObject &&
         absl::c_all_of(value.items, [&](const Json& log) {
           return IsList(log) && absl::c_all_of(log.items, is_entry);
         });
}

struct ReplyField {
  Slice name{};  // empty: the reply needs none
  bool (*fits)(const Json&) = nullptr;
  Slice form{};
};

ReplyField FieldOfReply(Workload workload, Slice type) {
  if (type == "echo") return {"echo", IsAnything, "the payload"};
  if (type == "generate") return {"id", IsAnything, "any value"};
  if (type == "send") return {"offset", IsInteger, "an integer"};
  if (type == "txn") return {"txn", IsList, "a list"};
  if (type == "poll") {
    return {"msgs", IsPolled, "an object with lists of [offset, message]"};
  }
  if (type == "list_committed_offsets") {
    return {"offsets", IsOffsets, "an object with integers"};
  }
  if (type != "read") return {};
  if (workload == Workload::kBroadcast) return {"messages", IsList, "a list"};
  if (workload == Workload::kGSet) return {"value", IsList, "a list"};
  if (IsCounter(workload)) return {"value", IsInteger, "an integer"};
  return {"value", IsAnything, "the value of the key"};
}

std::string ProblemOfSteps(bool lists, const Json& asked, const Json& done) {
  if (asked.items.size() != done.items.size()) {
    return absl::StrCat("\"txn\" must have the ", asked.items.size(),
                        " steps of the request");
  }
  for (std::size_t i = 0; i < asked.items.size(); ++i) {
    const bool reads = asked.items[i].items[0].text == "r";
    Json step = done.items[i];
    if (reads && IsList(step) && step.items.size() == 3) {
      const Json& value = step.items[2];
      const bool fits =
          lists ? IsList(value) && absl::c_all_of(value.items, IsInteger)
                : IsInteger(value);
      if (fits) step.items[2] = {};
    }
    if (JsonText(step) == JsonText(asked.items[i])) continue;
    return absl::StrCat(
        "step ", i + 1, " of \"txn\" must be ", JsonText(asked.items[i]),
        !reads  ? ""
        : lists ? ", with a list of integers or null as its value"
                : ", with an integer or null as its value");
  }
  return "";
}

}  // namespace

std::vector<ScriptKind> KindsOf(Workload workload) {
  if (workload <= Workload::kUniqueIds) return {kPut};
  if (workload == Workload::kKafka) return {kPut, kGet, kCas, kScan};
  if (workload == Workload::kLinKv) return {kPut, kGet, kCas};
  if (HasTransactions(workload)) return {kMulti};
  return {kPut, kGet};
}

std::vector<ScriptedOp> PlanLoad(const Scenario& scenario, std::uint64_t seed) {
  std::vector<ScriptedOp> ops = scenario.workload.script;
  absl::c_stable_sort(ops,
                      [](const auto& a, const auto& b) { return a.at < b.at; });
  if (!ops.empty()) return ops;
  const Exercise& exercise = ExerciseOf(scenario);
  const Workload workload = exercise.workload;
  std::vector<ScriptKind> kinds = KindsOf(workload);
  if (workload == Workload::kKafka) kinds.insert(kinds.end(), 3, kPut);
  if (workload >= Workload::kKafka && kinds.size() > 1) kinds.push_back(kGet);
  // Lists and logs grow, so new keys replace them after a while.
  const bool grows = workload == Workload::kKafka || HasTransactions(workload);
  const std::uint64_t keys = scenario.workload.keys.count;
  std::uint64_t writes = 0;
  RandomStream random(seed, Purpose("maelstrom.load"));
  for (Nanos at = random.Between(0, exercise.gap); at < scenario.run.length;
       at += random.Between(0, 2 * exercise.gap)) {
    ScriptedOp& op = ops.emplace_back();
    op.id = ops.size();
    op.client = std::uint32_t(random.Below(scenario.workload.clients)) + 1;
    op.at = at / kMicrosecond * kMicrosecond;
    op.kind = kinds[random.Below(kinds.size())];
    if (workload >= Workload::kKafka) op.key = random.Below(keys);
    if (grows) op.key += writes / (keys * exercise.writes_per_key) * keys;
    if (IsCounter(workload) || op.kind == kMulti) op.value = random.Below(9999);
    writes +=
        op.kind == kMulti ? exercise.max_txn_length / 4 + 1 : op.kind == kPut;
  }
  return ops;
}

std::vector<FinalRequest> PlanFinalRequests(
    const Scenario& scenario, const std::vector<ScriptedOp>& load) {
  const Workload workload = ExerciseOf(scenario).workload;
  std::vector<FinalRequest> requests;
  if (workload < Workload::kKafka) {
    for (std::uint32_t i = 1; i <= scenario.cluster.nodes; ++i) {
      requests.push_back({KindsOf(workload).back(), 0, NodeId(i)});
    }
  } else {
    const std::uint64_t count = scenario.workload.keys.count;
    std::set<std::uint64_t> keys;
    for (const ScriptedOp& op : load) {
      for (std::uint64_t i = 0; i < (op.kind == kMulti ? count : 1); ++i) {
        keys.insert(op.key / count * count + (op.key + i) % count);
      }
    }
    for (const std::uint64_t key : keys) requests.push_back({kGet, key});
  }
  if (workload <= Workload::kUniqueIds) return requests;
  for (const ScriptKind kind : KindsOf(workload)) {
    if (kind != kGet) requests.push_back({kind});
  }
  return requests;
}

std::string WireName(const Scenario& scenario, NodeId node) {
  const bool is_n0 = ExerciseOf(scenario).first_node == 0 &&
                     node.value() == scenario.cluster.nodes;
  return is_n0 ? "n0" : NodeName(node);
}

std::string InitMembers(const Scenario& scenario, NodeId node) {
  std::vector<std::uint32_t> all(scenario.cluster.nodes);
  absl::c_iota(all, 0);
  return absl::StrCat(R"("type":"init","node_id":")", WireName(scenario, node),
                      R"(","node_ids":[)", QuotedNames(scenario, all), "]");
}

std::string TopologyMembers(const Scenario& scenario) {
  const std::uint32_t nodes = scenario.cluster.nodes;
  std::vector<std::string> rows;
  for (std::uint32_t a = 0; a < nodes; ++a) {
    std::vector<std::uint32_t> neighbours;
    for (std::uint32_t b = 0; b < nodes; ++b) {
      if (a != b && AreNeighbours(ExerciseOf(scenario).topology, nodes,
                                  std::min(a, b), std::max(a, b))) {
        neighbours.push_back(b);
      }
    }
    rows.push_back(absl::StrCat(QuotedNames(scenario, {a}), ":[",
                                QuotedNames(scenario, neighbours), "]"));
  }
  return absl::StrCat(R"("type":"topology","topology":{)",
                      absl::StrJoin(rows, ","), "}");
}

std::string ProblemOfReply(Workload workload, const Json& request,
                           const Json& reply) {
  const Slice asked = TextMember(request, "type");
  const Slice type = TextMember(reply, "type");
  if (type == "error") {
    return IntegerMember(reply, "code") ? ""
                                        : "an error needs an integer \"code\"";
  }
  if (type != absl::StrCat(asked, "_ok")) {
    return absl::StrCat("the reply to \"", asked, "\" must have the type \"",
                        asked, "_ok\" or \"error\"");
  }
  const ReplyField field = FieldOfReply(workload, asked);
  if (field.name.empty()) return "";
  const Json* const value = reply.Find(field.name);
  if (value == nullptr || !field.fits(*value)) {
    return absl::StrCat("\"", type, "\" needs \"", field.name,
                        "\": ", field.form);
  }
  if (asked != "txn") return "";
  return ProblemOfSteps(workload == Workload::kTxnListAppend,
                        Member(request, "txn"), *value);
}

std::string RequestMaker::Members(const ScriptedOp& op) const {
  const Workload workload = ExerciseOf(scenario_).workload;
  if (workload == Workload::kKafka) return KafkaMembers(op);
  if (workload == Workload::kLinKv) return RegisterMembers(op);
  if (HasTransactions(workload)) return TxnMembers(op);
  if (op.kind == kGet) return R"("type":"read")";
  switch (workload) {
    case Workload::kEcho:
      return absl::StrCat(R"("type":"echo","echo":"Please echo )", op.id, "\"");
    case Workload::kUniqueIds:
      return R"("type":"generate")";
    case Workload::kBroadcast:
      return absl::StrCat(R"("type":"broadcast","message":)", op.id);
    case Workload::kGSet:
      return absl::StrCat(R"("type":"add","element":)", op.id);
    default:
      break;
  }
  const int delta = workload == Workload::kGCounter ? int(op.value % 5)
                                                    : int(op.value % 11) - 4;
  return absl::StrCat(R"("type":"add","delta":)", delta);
}

std::string RequestMaker::RegisterMembers(const ScriptedOp& op) const {
  if (op.kind == kGet) return absl::StrCat(R"("type":"read","key":)", op.key);
  if (op.kind == kPut) {
    return absl::StrCat(R"("type":"write","key":)", op.key,
                        ",\"value\":", op.id);
  }
  const auto last = last_values_.find(op.key);
  return absl::StrCat(R"("type":"cas","key":)", op.key, ",\"from\":",
                      last == last_values_.end() ? "0" : last->second,
                      ",\"to\":", op.id);
}

std::string RequestMaker::KafkaMembers(const ScriptedOp& op) const {
  const std::string key = absl::StrCat("\"", op.key, "\"");
  if (op.kind == kPut) {
    return absl::StrCat(R"("type":"send","key":)", key, ",\"msg\":", op.id);
  }
  if (op.kind == kScan) {
    return absl::StrCat(R"("type":"list_committed_offsets","keys":[)", key,
                        "]");
  }
  // A consumer reads the key and the one before it.
  std::vector<std::string> offsets;
  for (std::uint64_t i = op.key - std::min<std::uint64_t>(op.key, 1);
       i <= op.key; ++i) {
    const auto known = positions_.find({op.client, absl::StrCat(i)});
    const std::int64_t next = known == positions_.end() ? 0 : known->second;
    if (op.kind == kCas && next <= 0) continue;
    offsets.push_back(
        absl::StrCat("\"", i, "\":", op.kind == kCas ? next - 1 : next));
  }
  return absl::StrCat("\"type\":\"",
                      op.kind == kCas ? "commit_offsets" : "poll",
                      "\",\"offsets\":{", absl::StrJoin(offsets, ","), "}");
}

std::string RequestMaker::TxnMembers(const ScriptedOp& op) const {
  const Exercise& exercise = ExerciseOf(scenario_);
  const Slice write =
      exercise.workload == Workload::kTxnListAppend ? "append" : "w";
  const std::uint64_t keys = scenario_.workload.keys.count;
  RandomStream random(op.value);
  const std::uint64_t length =
      op.kind == kGet ? 1 : random.Below(exercise.max_txn_length) + 1;
  std::vector<std::string> steps;
  for (std::uint64_t i = 0; i < length; ++i) {
    const std::uint64_t key =
        i == 0 ? op.key : op.key / keys * keys + random.Below(keys);
    const bool reads = op.kind == kGet || random.Below(2) == 0;
    steps.push_back(reads ? absl::StrCat("[\"r\",", key, ",null]")
                          : absl::StrCat("[\"", write, "\",", key, ",",
                                         op.id * kValuesPerTxn + i, "]"));
  }
  return absl::StrCat(R"("type":"txn","txn":[)", absl::StrJoin(steps, ","),
                      "]");
}

bool RequestMaker::Learn(const ScriptedOp& op, const Json& request,
                         const Json& reply) {
  const Workload workload = ExerciseOf(scenario_).workload;
  if (workload == Workload::kLinKv) {
    last_values_[op.key] = op.kind == kGet ? JsonText(Member(reply, "value"))
                                           : absl::StrCat(op.id);
  }
  if (workload != Workload::kKafka) return false;
  if (op.kind == kScan) {
    const std::string& key = Member(request, "keys").items[0].text;
    positions_[{op.client, key}] =
        IntegerMember(Member(reply, "offsets"), key).value_or(0);
  }
  if (op.kind != kGet) return false;
  bool moved = false;
  for (const std::string& key : Member(request, "offsets").names) {
    const Json& log = Member(Member(reply, "msgs"), key);
    if (log.items.empty()) continue;
    const std::int64_t last = *IntegerOf(log.items.back().items[0]);
    std::int64_t& next = positions_[{op.client, key}];
    if (last < next || last == std::numeric_limits<std::int64_t>::max())
      continue;
    next = last + 1;
    moved = true;
  }
  return moved;
}

}  // namespace wringer::sim::maelstrom
