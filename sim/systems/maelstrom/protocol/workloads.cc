#include "sim/systems/maelstrom/protocol/workloads.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/random.h"

namespace wringer::sim::maelstrom {
namespace {

using enum ScriptKind;

// The values that one transaction writes are id * 100 + 0, 1, 2 ...
constexpr std::uint64_t kValuesPerTxn = 100;
constexpr std::uint64_t kStaleCasOneIn = 3;
constexpr std::uint64_t kFirstKeptKey = 1'000'000;

// `places` are indexes into node_ids.
std::string QuotedNames(const std::vector<std::uint32_t>& places) {
  return absl::StrJoin(places, ",", [](std::string* out, std::uint32_t place) {
    absl::StrAppend(out, "\"", NodeName(NodeId(place + 1)), "\"");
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

}  // namespace

std::vector<ScriptKind> KindsOf(Workload workload) {
  if (workload <= Workload::kUniqueIds) return {kPut};
  if (workload == Workload::kKafka) return {kPut, kGet, kCas, kScan};
  if (workload == Workload::kLinKv) return {kPut, kGet, kCas};
  if (HasTransactions(workload)) return {kMulti};
  return {kPut, kGet};
}

reports::DataType DataTypeOf(Workload workload) {
  using Type = reports::DataType;
  constexpr Type kByWorkload[] = {
      Type::kEcho,         Type::kUniqueIds, Type::kBroadcast, Type::kSet,
      Type::kCounter,      Type::kCounter,   Type::kLog,       Type::kRegister,
      Type::kRegisterTxns, Type::kListTxns};
  static_assert(std::size(kByWorkload) ==
                std::size_t(Workload::kTxnListAppend) + 1);
  return kByWorkload[std::size_t(workload)];
}

reports::ExchangeKind ExchangeKindOf(Workload workload, ScriptKind kind) {
  using Kind = reports::ExchangeKind;
  if (HasTransactions(workload)) return Kind::kTxn;
  if (kind == kGet) return Kind::kRead;
  if (kind == kScan) return Kind::kListOffsets;
  if (kind != kCas) return Kind::kWrite;
  return workload == Workload::kKafka ? Kind::kCommitOffsets : Kind::kCas;
}

MixEntry MixOf(Workload workload) {
  std::vector<ScriptKind> kinds = KindsOf(workload);
  if (workload == Workload::kKafka) kinds.insert(kinds.end(), 3, kPut);
  if (HasKeys(workload) && kinds.size() > 1) kinds.push_back(kGet);
  return {DataTypeOf(workload), std::move(kinds)};
}

std::string InitMembers(const Scenario& scenario, NodeId node) {
  std::vector<std::uint32_t> all(scenario.cluster.nodes);
  absl::c_iota(all, 0);
  return absl::StrCat(R"("type":"init","node_id":")", NodeName(node),
                      R"(","node_ids":[)", QuotedNames(all), "]");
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
    rows.push_back(
        absl::StrCat(QuotedNames({a}), ":[", QuotedNames(neighbours), "]"));
  }
  return absl::StrCat(R"("type":"topology","topology":{)",
                      absl::StrJoin(rows, ","), "}");
}

ScriptedOp RequestBuilder::DrawOperation(ScriptKind kind, bool after_load,
                                         OperationGenerator* generator,
                                         RandomStream* random) {
  const Exercise& exercise = ExerciseOf(scenario_);
  const Workload workload = exercise.workload;
  const std::uint64_t keys = scenario_.workload.keys.count;
  ScriptedOp op{.kind = kind};
  if (workload == Workload::kLinKv) {
    const std::uint64_t first[] = {0, kFirstKeptKey, keys};  // by kind of key
    const RegisterKey key = generator->NextRegister(kind, after_load, random);
    op.key = first[std::size_t(key.kind)] + key.number;
  } else if (HasKeys(workload)) {
    // Lists and logs grow, so new keys replace them after a while.
    const std::uint64_t generation = writes_ / (keys * exercise.writes_per_key);
    const bool fresh = after_load && workload == Workload::kTxnRwRegister;
    op.key = random->Below(keys) + (generation + fresh) * keys;
  }
  if (IsCounterWorkload(workload) || kind == kMulti)
    op.value = random->Below(9999);
  writes_ += kind == kMulti ? exercise.max_txn_length / 4 + 1 : kind == kPut;
  return op;
}

std::string RequestBuilder::BodyMembers(const ScriptedOp& op) const {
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

std::string RequestBuilder::RegisterMembers(const ScriptedOp& op) const {
  if (op.kind == kGet) return absl::StrCat(R"("type":"read","key":)", op.key);
  if (op.kind == kPut) {
    return absl::StrCat(R"("type":"write","key":)", op.key,
                        ",\"value\":", op.id);
  }
  const auto last = last_values_.find(op.key);
  // A wrong value is an older one, or a higher one that nobody has written.
  const std::string from = last == last_values_.end()    ? ""
                           : op.id % kStaleCasOneIn != 0 ? last->second.first
                           : op.id % 4 != 0              ? last->second.second
                                                         : absl::StrCat(op.id);
  return absl::StrCat(R"("type":"cas","key":)", op.key,
                      ",\"from\":", from.empty() ? "0" : from,
                      ",\"to\":", op.id);
}

std::string RequestBuilder::KafkaMembers(const ScriptedOp& op) const {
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
    const auto known = poll_offsets_.find({op.client, absl::StrCat(i)});
    const std::int64_t next = known == poll_offsets_.end() ? 0 : known->second;
    if (op.kind == kCas && next <= 0) continue;
    offsets.push_back(
        absl::StrCat("\"", i, "\":", op.kind == kCas ? next - 1 : next));
  }
  return absl::StrCat("\"type\":\"",
                      op.kind == kCas ? "commit_offsets" : "poll",
                      "\",\"offsets\":{", absl::StrJoin(offsets, ","), "}");
}

std::string RequestBuilder::TxnMembers(const ScriptedOp& op) const {
  const Exercise& exercise = ExerciseOf(scenario_);
  const Slice write =
      exercise.workload == Workload::kTxnListAppend ? "append" : "w";
  const std::uint64_t keys = scenario_.workload.keys.count;
  RandomStream random(op.value);
  const std::uint64_t length =
      op.kind != kMulti ? 1 : random.Below(exercise.max_txn_length) + 1;
  std::vector<std::string> steps;
  for (std::uint64_t i = 0; i < length; ++i) {
    std::uint64_t key =
        i == 0 ? op.key : op.key / keys * keys + random.Below(keys);
    const bool reads =
        op.kind == kMulti ? random.Below(2) == 0 : op.kind == kGet;
    if (!reads && op.kind == kMulti && i + 1 == length &&
        op.id % OperationGenerator::kKeptKeyInterval == 0 &&
        exercise.workload == Workload::kTxnRwRegister) {
      key = kFirstKeptKey + op.id;
    }
    steps.push_back(reads ? absl::StrCat("[\"r\",", key, ",null]")
                          : absl::StrCat("[\"", write, "\",", key, ",",
                                         op.id * kValuesPerTxn + i, "]"));
  }
  return absl::StrCat(R"("type":"txn","txn":[)", absl::StrJoin(steps, ","),
                      "]");
}

bool RequestBuilder::LagsBehind(std::uint32_t client, std::uint64_t key) const {
  const auto last = last_offsets_.find(key);
  const auto next = poll_offsets_.find({client, absl::StrCat(key)});
  return last != last_offsets_.end() &&
         (next == poll_offsets_.end() || next->second <= last->second);
}

bool RequestBuilder::OnReply(const ScriptedOp& op, const Json& request,
                             const Json& reply) {
  const Workload workload = ExerciseOf(scenario_).workload;
  if (workload == Workload::kLinKv) {
    auto& [latest, before] = last_values_[op.key];
    std::string value = op.kind == kGet ? JsonText(Member(reply, "value"))
                                        : absl::StrCat(op.id);
    if (value != latest) before = std::exchange(latest, std::move(value));
  }
  if (workload != Workload::kKafka) return false;
  if (op.kind == kPut) {
    std::int64_t& last = last_offsets_[op.key];
    last = std::max(last, *IntegerMember(reply, "offset"));
  }
  if (op.kind == kScan) {
    const std::string& key = Member(request, "keys").items[0].text;
    poll_offsets_[{op.client, key}] =
        IntegerMember(Member(reply, "offsets"), key).value_or(0);
  }
  if (op.kind != kGet) return false;
  bool moved = false;
  for (const std::string& key : Member(request, "offsets").names) {
    const Json& log = Member(Member(reply, "msgs"), key);
    if (log.items.empty()) continue;
    const std::int64_t last = *IntegerOf(log.items.back().items[0]);
    std::int64_t& next = poll_offsets_[{op.client, key}];
    if (last < next || last == std::numeric_limits<std::int64_t>::max())
      continue;
    next = last + 1;
    moved = true;
  }
  return moved;
}

}  // namespace wringer::sim::maelstrom
