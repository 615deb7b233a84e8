// The rights of users, and the names of clients.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "tests/engine/gateway/fake_cluster.h"

namespace wringer::gateway {
namespace {

TEST(Users, MayOnlyDoWhatTheirRightsAllow) {
  GatewayOptions options;
  options.password = "root";
  options.users = {{"ann", "a", false}, {"bob", "b", true}};
  FakeClient client(options);
  EXPECT_EQ(client.Ask({"GET", "k"}), "-NOAUTH Authentication required.\r\n");
  EXPECT_TRUE(absl::StartsWith(client.Ask({"AUTH", "ann", "b"}), "-WRONGPASS"));
  EXPECT_EQ(client.Ask({"AUTH", "ann", "a"}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"ACL", "WHOAMI"}), "$3\r\nann\r\n");
  EXPECT_EQ(client.Ask({"GET", "k"}), "$-1\r\n");
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"SET", "k", "v"},
                                             {"RENAME", "k", "l"},
                                             {"FLUSHALL"},
                                             {"QUERY", "drop index by_city"},
                                             {"CONFIG", "SET", "a", "b"}}) {
    EXPECT_TRUE(absl::StartsWith(client.Ask(words), "-NOPERM User ann"));
  }
  EXPECT_TRUE(absl::StrContains(client.Ask({"HELLO", "2", "AUTH", "bob", "b"}),
                                "server"));
  EXPECT_EQ(client.Ask({"SET", "k", "v"}), "+OK\r\n");
}

TEST(Users, MayUseOnlyKeysWithTheirPrefixes) {
  GatewayOptions options;
  options.users = {{"bob", "b", true, {"stock:", "order:"}}};
  FakeClient client(options);
  EXPECT_EQ(client.Ask({"SET", "secret", "x"}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"AUTH", "bob", "b"}), "+OK\r\n");
  for (const Slice line :
       {"SET stock:1 7", "MGET stock:1 order:1", "RENAME stock:1 order:1",
        "SCAN 0 MATCH order:*", "KEYS order:1*", "QUERY count\\order:*", "PING",
        "MULTI", "DISCARD", "OBJECT ENCODING order:1"}) {
    std::vector<std::string> words = absl::StrSplit(line, ' ');
    for (std::string& word : words) {
      std::replace(word.begin(), word.end(), '\\', ' ');
    }
    EXPECT_FALSE(absl::StartsWith(client.Ask(words), "-")) << line;
  }
  for (const Slice line :
       {"GET secret", "MSET stock:1 7 secret 8", "RENAME order:1 secret",
        "MEMORY USAGE secret", "SCAN 0", "SCAN 0 MATCH *", "KEYS o*",
        "QUERY count\\*", "QUERY scan\\order*",
        "QUERY create\\index\\i\\on\\order:*\\field\\f", "FLUSHALL", "DBSIZE",
        "SLOWLOG GET", "CONFIG SET a b", "WATCH secret"}) {
    std::vector<std::string> words = absl::StrSplit(line, ' ');
    for (std::string& word : words) {
      std::replace(word.begin(), word.end(), '\\', ' ');
    }
    EXPECT_TRUE(absl::StartsWith(client.Ask(words), "-NOPERM User bob may use"))
        << line;
  }
  // The last WATCH was refused, so a transaction would have no condition.
  client.Ask({"MULTI"});
  EXPECT_EQ(client.Ask({"SET", "stock:1", "8"}), "+QUEUED\r\n");
  EXPECT_TRUE(absl::StartsWith(client.Ask({"EXEC"}), "-EXECABORT"));
}

TEST(Users, LoseTheirOpenTransactionWithTheirRights) {
  GatewayOptions options;
  options.users = {{"bob", "b", true}};
  FakeClient client(options);
  client.Ask({"AUTH", "bob", "b"});
  for (const bool writes : {true, false}) {
    client.Ask({"MULTI"});
    client.Ask({"SET", "k", "v"});
    client.options().users[0].writes = writes;
    client.connection.OnUsersChanged();
    EXPECT_TRUE(
        absl::StartsWith(client.Ask({"EXEC"}), writes ? "*1" : "-EXECABORT"));
  }
}

TEST(ClientList, NamesAreShort) {
  FakeClient client;
  const std::string name(1025, 'x');
  for (const std::string& reply :
       {client.Ask({"CLIENT", "SETNAME", name}),
        client.Ask({"HELLO", "2", "SETNAME", name}),
        client.Ask({"CLIENT", "SETINFO", "LIB-NAME", name})}) {
    EXPECT_TRUE(absl::StrContains(reply, "at most 1024 bytes")) << reply;
  }
}

TEST(ClientList, ClientsCannotForgeLines) {
  FakeClient client;
  const std::string name = "a\nid=7";
  for (const std::string& reply :
       {client.Ask({"CLIENT", "SETNAME", name}),
        client.Ask({"HELLO", "2", "SETNAME", name}),
        client.Ask({"CLIENT", "SETINFO", "LIB-NAME", name}),
        client.Ask({"CLIENT", "SETINFO", "LIB-VER", name})}) {
    EXPECT_TRUE(absl::StartsWith(reply, "-ERR Client names cannot")) << reply;
  }
  EXPECT_FALSE(absl::StrContains(client.Ask({"CLIENT", "LIST"}), "id=7"));
}

}  // namespace
}  // namespace wringer::gateway
