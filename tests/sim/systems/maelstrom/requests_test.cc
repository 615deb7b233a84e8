// What the clients ask: the generated load and its requests.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "sim/systems/maelstrom/protocol/workloads.h"

namespace wringer::sim::maelstrom {
namespace {

// The requests use four keys.
Scenario LoadOf(Workload workload) {
  Scenario scenario;
  scenario.cluster.nodes = 3;
  scenario.workload.clients = 6;
  scenario.workload.keys.count = 4;
  scenario.system_data.As<Exercise>().workload = workload;
  return scenario;
}

Json Made(const RequestBuilder& maker, const ScriptedOp& op) {
  return JsonOf("{" + maker.BodyMembers(op) + "}");
}

constexpr std::size_t kLoadRequests = 1000;

// The requests of the load, and then `after_load` more.
std::vector<Json> AllRequests(const Scenario& scenario,
                              std::size_t after_load = 0) {
  RequestBuilder maker(&scenario);
  OperationGenerator generator({MixOf(ExerciseOf(scenario).workload)},
                               scenario.workload.keys.count);
  RandomStream random(1);
  std::vector<Json> requests;
  for (std::size_t id = 1; id <= kLoadRequests + after_load; ++id) {
    ScriptedOp op = maker.DrawOperation(
        generator.Next(&random).kind, id > kLoadRequests, &generator, &random);
    op.id = id;
    requests.push_back(Made(maker, op));
  }
  return requests;
}

TEST(MaelstromRequests, EachWorkloadSendsAllItsRequestTypes) {
  using Types = std::set<std::string>;
  const std::map<Workload, Types> wanted = {
      {Workload::kEcho, {"echo"}},
      {Workload::kUniqueIds, {"generate"}},
      {Workload::kBroadcast, {"broadcast", "read"}},
      {Workload::kGSet, {"add", "read"}},
      {Workload::kGCounter, {"add", "read"}},
      {Workload::kPnCounter, {"add", "read"}},
      {Workload::kKafka,
       {"send", "poll", "commit_offsets", "list_committed_offsets"}},
      {Workload::kLinKv, {"read", "write", "cas"}},
      {Workload::kTxnRwRegister, {"txn"}},
      {Workload::kTxnListAppend, {"txn"}}};
  for (const auto& [workload, types] : wanted) {
    Types used;
    for (const Json& request : AllRequests(LoadOf(workload))) {
      used.emplace(TextMember(request, "type"));
    }
    EXPECT_EQ(used, types);
  }
}

TEST(MaelstromRequests, OnlyPnCounterGetsNegativeDeltas) {
  for (const Workload workload : {Workload::kGCounter, Workload::kPnCounter}) {
    bool shrinks = false;
    for (const Json& request : AllRequests(LoadOf(workload))) {
      shrinks |= IntegerMember(request, "delta").value_or(0) < 0;
    }
    EXPECT_EQ(shrinks, workload == Workload::kPnCounter);
  }
}

TEST(MaelstromRequests, AppendsAreUniqueAndListsStayShort) {
  std::set<std::int64_t> values;
  std::map<std::int64_t, int> lengths;
  for (const Json& request : AllRequests(LoadOf(Workload::kTxnListAppend))) {
    const std::vector<Json>& steps = Member(request, "txn").items;
    EXPECT_LE(steps.size(), 4u);
    for (const Json& step : steps) {
      if (step.items[0].text == "r") continue;
      EXPECT_TRUE(values.insert(*IntegerOf(step.items[2])).second);
      EXPECT_LE(++lengths[*IntegerOf(step.items[1])], 32);
    }
  }
  EXPECT_GT(values.size(), 500u);
}

// The keys that a request overwrites without reading them.
std::vector<std::int64_t> BlindWrites(const Json& request) {
  std::vector<std::int64_t> keys;
  if (TextMember(request, "type") == "write")
    keys.push_back(*IntegerMember(request, "key"));
  for (const Json& step : Member(request, "txn").items) {
    if (step.items[0].text == "w") keys.push_back(*IntegerOf(step.items[1]));
  }
  return keys;
}

TEST(MaelstromRequests, FinalPhaseDoesNotOverwriteWorkloadKeys) {
  for (const Workload workload : {Workload::kLinKv, Workload::kTxnRwRegister}) {
    const std::vector<Json> requests =
        AllRequests(LoadOf(workload), /*after_load=*/kLoadRequests);
    std::map<std::int64_t, int> writes_of_load;
    for (std::size_t i = 0; i < requests.size(); ++i) {
      for (const std::int64_t key : BlindWrites(requests[i])) {
        if (i < kLoadRequests) {
          ++writes_of_load[key];
        } else {
          EXPECT_FALSE(writes_of_load.contains(key)) << key;
        }
      }
    }
    int left_alone = 0;
    for (const auto& [key, writes] : writes_of_load) left_alone += writes <= 2;
    EXPECT_GT(left_alone, 30);
  }
}

TEST(MaelstromRequests, ACasExpectsTheLastValueSeen) {
  const Scenario scenario = LoadOf(Workload::kLinKv);
  RequestBuilder maker(&scenario);
  const ScriptedOp read{.id = 1, .kind = ScriptKind::kGet};
  const ScriptedOp cas{.id = 2, .kind = ScriptKind::kCas};
  maker.OnReply(read, Made(maker, read), JsonOf(R"({"value":7})"));
  EXPECT_EQ(maker.BodyMembers(cas), R"("type":"cas","key":0,"from":7,"to":2)");
  maker.OnReply(cas, Made(maker, cas), JsonOf("{}"));
  EXPECT_EQ(IntegerMember(Made(maker, cas), "from"), 2);
}

TEST(MaelstromRequests, KafkaConsumerResumesFromItsLastOffset) {
  const Scenario scenario = LoadOf(Workload::kKafka);
  RequestBuilder maker(&scenario);
  const auto offsets = [&maker](ScriptKind kind, std::uint32_t client) {
    return JsonText(
        Member(Made(maker, {.client = client, .kind = kind}), "offsets"));
  };
  const auto learn = [&maker](ScriptKind kind, Slice reply) {
    const ScriptedOp op{.kind = kind};
    return maker.OnReply(op, Made(maker, op), JsonOf(reply));
  };
  EXPECT_EQ(offsets(ScriptKind::kCas, 1), "{}");
  EXPECT_TRUE(learn(ScriptKind::kGet, R"({"msgs":{"0":[[3,1],[8,2]]}})"));
  EXPECT_EQ(offsets(ScriptKind::kGet, 1), R"({"0":9})");
  EXPECT_EQ(offsets(ScriptKind::kCas, 1), R"({"0":8})");
  EXPECT_EQ(offsets(ScriptKind::kGet, 2), R"({"0":0})");
  EXPECT_FALSE(learn(ScriptKind::kGet, R"({"msgs":{}})"));
  learn(ScriptKind::kScan, R"({"offsets":{"0":3}})");
  EXPECT_EQ(offsets(ScriptKind::kGet, 1), R"({"0":3})");
  maker.RewindConsumers();
  EXPECT_EQ(offsets(ScriptKind::kGet, 1), R"({"0":0})");
}

}  // namespace
}  // namespace wringer::sim::maelstrom
