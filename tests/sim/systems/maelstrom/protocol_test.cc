// Messages, replies, topologies, and the guarantees of the services.
#include <gtest/gtest.h>

#include <set>

#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "engine/base/node_names.h"
#include "engine/settings/names.h"
#include "reports/history/exchanges.h"
#include "sim/systems/maelstrom/protocol/services.h"
#include "sim/systems/maelstrom/protocol/storm.h"
#include "sim/systems/maelstrom/protocol/workloads.h"

namespace wringer::sim::maelstrom {
namespace {

// Bodies are written with ' for ".
Json Body(Slice members) {
  return JsonOf("{" + absl::StrReplaceAll(members, {{"'", "\""}}) + "}");
}

TEST(MaelstromProtocol, MessageStormThresholdScalesWithRequests) {
  const auto is_storm = [](int requests, int per_second) {
    StormDetector watch(/*nodes=*/5);
    for (int i = 0; i < requests; ++i) watch.NoteRequest(0);
    bool storm = false;
    for (Nanos i = 0; i < 3 * per_second; ++i) {
      storm |= watch.NoteMessage(i * kSecond / per_second);
    }
    return storm;
  };
  EXPECT_FALSE(is_storm(0, 50'000));
  EXPECT_TRUE(is_storm(10, 100'000));
  EXPECT_FALSE(is_storm(100, 100'000));
}

// Returns how many messages n1 and n2 exchange before that counts as a storm.
int MessagesUntilStorm(Nanos gap, absl::FunctionRef<std::string(int)> members,
                       bool both_ways = true) {
  StormDetector watch(/*nodes=*/2);
  int count = 0;
  for (; count < 3000; ++count) {
    const bool back = both_ways && count % 2 == 1;
    watch.NoteBody(count * gap, NodeId(back ? 2 : 1), NodeId(back ? 1 : 2),
                   Body(members(count)));
    if (watch.NoteMessage(count * gap)) break;
  }
  return count;
}

TEST(MaelstromProtocol, DetectsPingPongMessageStormEarly) {
  const auto same = [](int i) {
    return absl::StrCat("'type':'gossip','message':7,'msg_id':", i);
  };
  const auto acknowledged = [](int i) {
    return std::string(i % 4 < 2 ? "'type':'gossip'" : "'type':'gossip_ok'");
  };
  const auto many_values = [](int i) {
    return absl::StrCat("'type':'gossip','message':", i / 2 % 100);
  };
  constexpr Nanos kLan = 100 * kMicrosecond;
  EXPECT_EQ(MessagesUntilStorm(kLan, same), 500);
  EXPECT_EQ(MessagesUntilStorm(5 * kMillisecond, same), 3000);
  EXPECT_EQ(MessagesUntilStorm(kLan, same, /*both_ways=*/false), 3000);
  EXPECT_EQ(MessagesUntilStorm(kLan, acknowledged), 3000);
  EXPECT_EQ(MessagesUntilStorm(kLan, many_values), 3000);
}

TEST(MaelstromProtocol, MessageStormReportNamesTypeAndNodes) {
  const std::string gossip = R"({"type":"gossip"})";
  const std::string text = DescribeStorm({{0, "n1", "n2", R"({"type":"old"})"},
                                          {0, "n2", "n3", gossip},
                                          {0, "c1", "n1", R"({"type":"read"})"},
                                          {0, "n1", "", "a log line"},
                                          {0, "n3", "n2", gossip},
                                          {0, "n1", "n2", gossip}},
                                         3);
  EXPECT_TRUE(absl::StrContains(
      text, "3 were `gossip`, most of them between n2 and n3"))
      << text;
}

TEST(MaelstromProtocol, AddingAnIdPreservesTheMessageText) {
  const std::string line =
      WithId(7, R"( {"src":"n1","dest":"n2","body":{"x":1.50}})");
  EXPECT_EQ(line, R"({"id":7,"src":"n1","dest":"n2","body":{"x":1.50}})");
  EXPECT_TRUE(ParseEnvelope(line)->has_id);
}

TEST(MaelstromProtocol, ParseErrorsNameTheInvalidField) {
  const std::pair<Slice, Slice> kLines[] = {
      {"starting up", "not JSON"},
      {"17", "not a JSON object"},
      {R"({"src":"n1","body":{}})", "\"dest\" must be"},
      {R"({"src":null,"dest":"c1","body":{}})", "\"src\" must be"},
      {R"({"src":"n1","dest":"c1","body":[]})", "\"body\" must be"}};
  for (const auto& [line, words] : kLines) {
    EXPECT_TRUE(
        absl::StrContains(ParseEnvelope(line).status().message(), words))
        << line;
  }
}

TEST(MaelstromProtocol, ValidatesResponseShapeForEachWorkload) {
  const Json read = Body("'type':'read'");
  const auto fits = [](Workload workload, const Json& request, Slice reply) {
    return reports::ResponseFormatError(DataTypeOf(workload), request,
                                        Body(reply))
        .empty();
  };
  EXPECT_TRUE(
      fits(Workload::kBroadcast, read, "'type':'read_ok','messages':[]"));
  EXPECT_FALSE(
      fits(Workload::kBroadcast, read, "'type':'read_ok','messages':7"));
  EXPECT_FALSE(fits(Workload::kBroadcast, read, "'type':'read','messages':[]"));
  EXPECT_FALSE(fits(Workload::kGCounter, read, "'type':'read_ok','value':'1'"));
  EXPECT_TRUE(fits(Workload::kLinKv, read, "'type':'error','code':1000"));
  EXPECT_FALSE(fits(Workload::kLinKv, read, "'type':'error'"));
  EXPECT_FALSE(fits(Workload::kKafka, Body("'type':'poll'"),
                    "'type':'poll_ok','msgs':{'k':[1]}"));
  const Json txn = Body("'type':'txn','txn':[['r',1,null],['append',1,2]]");
  const auto steps = [&](Slice done) {
    return fits(Workload::kTxnListAppend, txn,
                absl::StrCat("'type':'txn_ok','txn':", done));
  };
  EXPECT_TRUE(steps("[['r',1,[5]],['append',1,2]]"));
  EXPECT_TRUE(steps("[['r',1,null],['append',1,2]]"));
  EXPECT_FALSE(steps("[['r',1,5],['append',1,2]]"));
  EXPECT_FALSE(steps("[['r',1,[5]],['append',1,3]]"));
  EXPECT_FALSE(steps("[['r',1,[5]]]"));
}

TEST(MaelstromProtocol, BuildsTopologiesAndMapsNodeNames) {
  Scenario scenario;
  scenario.cluster.nodes = 5;
  Exercise& exercise = scenario.system_data.As<Exercise>();
  SetNodeNames({"n0", "n1", "n2", "n3", "n4"});
  const auto neighbours = [&](Topology topology, Slice node) {
    exercise.topology = topology;
    return JsonText(
        Member(Member(Body(TopologyMembers(scenario)), "topology"), node));
  };
  EXPECT_EQ(neighbours(Topology::kGrid, "n1"), R"(["n0","n2","n4"])");
  EXPECT_EQ(neighbours(Topology::kGrid, "n2"), R"(["n1"])");
  EXPECT_EQ(neighbours(Topology::kLine, "n3"), R"(["n2","n4"])");
  EXPECT_EQ(neighbours(Topology::kTree2, "n1"), R"(["n0","n3","n4"])");
  EXPECT_EQ(neighbours(Topology::kTree4, "n4"), R"(["n0"])");
  EXPECT_EQ(TextMember(Body(InitMembers(scenario, NodeId(1))), "node_id"),
            "n0");
  EXPECT_EQ(settings::ParseNodeName("n0"), NodeId(1));
  EXPECT_EQ(settings::ParseNodeName("c0"), kNoNode);
  EXPECT_EQ(NodeName(settings::ParseNodeName("c1")), "c1");
  SetNodeNames({});
  EXPECT_EQ(neighbours(Topology::kLine, "n1"), R"(["n2"])");
}

class MaelstromServices : public testing::Test {
 protected:
  Json Ask(const char* node, const char* service, Slice members) {
    return JsonOf(services_.HandleRequest({node, service, Body(members)}));
  }
  std::int64_t Read(const char* node, const char* service) {
    return IntegerMember(Ask(node, service, "'type':'read','key':'k'"), "value")
        .value_or(0);
  }
  void Write(const char* node, const char* service, int value) {
    Ask(node, service,
        absl::StrCat("'type':'write','key':'k','value':", value));
  }

 private:
  Services services_{1};
};

TEST_F(MaelstromServices, LinKvComparesJsonValues) {
  const auto code = [this](Slice members) {
    return IntegerMember(Ask("n1", "lin-kv", members), "code").value_or(-1);
  };
  EXPECT_EQ(code("'type':'read','key':[1]"), kKeyDoesNotExist);
  EXPECT_EQ(code("'type':'cas','key':[1],'from':0,'to':1"), kKeyDoesNotExist);
  EXPECT_EQ(code("'type':'cas','key':[1],'to':{'a':1,'b':2},'create_if_not_"
                 "exists':true"),
            -1);
  EXPECT_EQ(
      code(
          "'type':'cas','key':[1],'from':0,'to':1,'create_if_not_exists':true"),
      kPreconditionFailed);
  EXPECT_EQ(code("'type':'cas','key':[1],'from':{'b':2,'a':1},'to':1"), -1);
  EXPECT_EQ(code("'type':'write','key':[1]"), kMalformedRequest);
  EXPECT_EQ(code("'type':'ts'"), kNotSupported);
  EXPECT_EQ(JsonText(Ask("n2", "lin-kv", "'type':'read','key':[1],'msg_id':9")),
            R"({"type":"read_ok","value":1,"in_reply_to":9})");
}

TEST_F(MaelstromServices, SeqKvReadsMayBeStaleButAreMonotonic) {
  int stale = 0;
  std::int64_t last = 0;
  for (int value = 1; value <= 100; ++value) {
    Write("n1", "seq-kv", value);
    EXPECT_EQ(Read("n1", "seq-kv"), value);
    const std::int64_t read = Read("n2", "seq-kv");
    EXPECT_GE(read, std::exchange(last, read));
    stale += read < value;
  }
  EXPECT_GT(stale, 0);
  // A change of any key brings a node up to date.
  Ask("n3", "seq-kv", "'type':'write','key':'other','value':1");
  EXPECT_EQ(Read("n3", "seq-kv"), 100);
}

TEST_F(MaelstromServices, LwwKvReadsMayRegressButConverge) {
  int back = 0;
  for (int value = 1; value <= 100; ++value) {
    Write("n1", "lww-kv", value);
    back += Read("n1", "lww-kv") != value;
  }
  EXPECT_GT(back, 0);
  std::set<std::int64_t> late;
  for (int i = 0; i < 300; ++i) {
    const std::int64_t read = Read("n1", "lww-kv");
    if (i >= 250) late.insert(read);
  }
  EXPECT_EQ(late.size(), 1u);
}

TEST_F(MaelstromServices, TimestampsIncrease) {
  const auto first = IntegerMember(Ask("n1", "lin-tso", "'type':'ts'"), "ts");
  EXPECT_LT(*first, *IntegerMember(Ask("n2", "lin-tso", "'type':'ts'"), "ts"));
}

}  // namespace
}  // namespace wringer::sim::maelstrom
