// The rights of users, and the names of clients.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "tests/engine/server/gateway/fake_cluster.h"

namespace wringer::gateway {
namespace {

TEST(Users, CanRunOnlyCommandsThatTheirAclAllows) {
  GatewayOptions options;
  options.users = UsersWith({{"default", "~* +@all"},
                             {"ann", "~* +@read"},
                             {"bob", "~* +@read +@write"}});
  FakeClient client(options);
  EXPECT_EQ(client.Ask({"GET", "k"}), "-NOAUTH Authentication required.\r\n");
  EXPECT_TRUE(
      absl::StartsWith(client.Ask({"AUTH", "ann", "bob"}), "-WRONGPASS"));
  EXPECT_EQ(client.Ask({"AUTH", "ann", "ann"}), "+OK\r\n");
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
  EXPECT_TRUE(absl::StrContains(
      client.Ask({"HELLO", "2", "AUTH", "bob", "bob"}), "server"));
  EXPECT_EQ(client.Ask({"SET", "k", "v"}), "+OK\r\n");
}

TEST(Users, AdminCommandsRequireTheAdminCategory) {
  GatewayOptions options;
  options.users = UsersWith({{"bob", "~* +@all -@admin"}, {"ops", "+@admin"}});
  FakeClient client(options);
  client.Ask({"AUTH", "bob", "bob"});
  for (const Slice line :
       {"FLUSHALL", "flushdb", "CONFIG|SET|a|b", "SLOWLOG|GET", "CLIENT|LIST",
        "client|kill|id|1", "ACL|LIST", "ACL|LOG", "ACL|GETUSER|bob",
        "ACL|SETUSER|bob|+@all", "ACL|DELUSER|ops", "QUERY|drop index i"}) {
    EXPECT_TRUE(absl::EndsWith(client.Ask(absl::StrSplit(line, '|')),
                               "it needs @admin\r\n"))
        << line;
  }
  client.Ask({"AUTH", "ops", "ops"});
  EXPECT_TRUE(absl::StrContains(client.Ask({"FLUSHALL"}), "needs @write"));
  EXPECT_TRUE(absl::StrContains(client.Ask({"GET", "k"}), "needs @read"));
  EXPECT_TRUE(absl::StrContains(client.Ask({"ACL", "LOG", "1"}), "$3\r\nget"));
  EXPECT_TRUE(
      absl::StrContains(client.Ask({"ACL", "LIST"}),
                        "user bob on #bob ~* -@all +@read +@write\r\n"));
}

TEST(Users, AclGetuserListsThePermissions) {
  GatewayOptions options;
  options.users = UsersWith({{"ann", "~a* +@read"}, {"ops", "+@admin"}});
  FakeClient client(options);
  client.Ask({"AUTH", "ops", "ops"});
  EXPECT_TRUE(absl::StrContains(
      client.Ask({"ACL", "GETUSER", "ann"}),
      "commands\r\n$12\r\n-@all +@read\r\n$4\r\nkeys\r\n$3\r\n~a*\r\n"));
  EXPECT_EQ(client.Ask({"ACL", "GETUSER", "nobody"}), "$-1\r\n");
}

TEST(Users, UnsupportedAclRulesAreRejected) {
  for (const Slice rule :
       {"-get", "+flushall", "-@connection", "+@hash", "~key", "~a*b*", "~a\\*",
        "~a b*", "%R~a*", "(", "", "#short", "!short"}) {
    User user;
    EXPECT_NE(ApplyRule(rule, &user), "") << rule;
  }
}

TEST(Users, PipelinedCommandsWaitForThePasswordCheck) {
  GatewayOptions options;
  options.users = UsersWith({{"default", "+@all"}, {"bob", "+@read"}});
  for (const bool deleted : {false, true}) {
    FakeClient client(options);
    client.accounts.slow = true;
    client.connection.Feed("AUTH bob bob\r\nACL WHOAMI\r\n");
    EXPECT_EQ(client.replies, "");
    if (deleted) client.options().users.erase("bob");
    client.accounts.waiting->Finish("");
    EXPECT_TRUE(absl::EndsWith(
        client.replies, deleted ? "required.\r\n" : "+OK\r\n$3\r\nbob\r\n"));
  }
}

TEST(Users, MustAuthenticateOnAPublicPortOrOnceAPasswordIsSet) {
  GatewayOptions options;
  options.is_public = true;
  FakeClient stranger(options);
  EXPECT_TRUE(
      absl::StartsWith(stranger.Ask({"AUTH", "default", "x"}), "-WRONGPASS"));
  EXPECT_TRUE(absl::StartsWith(stranger.Ask({"PING"}), "-NOAUTH"));
  FakeClient client;
  client.options().users = UsersWith({{"default", "+@all"}});
  client.connection.OnUsersChanged();
  EXPECT_TRUE(absl::StartsWith(client.Ask({"PING"}), "-NOAUTH"));
}

TEST(Users, MayUseOnlyKeysWithTheirPrefixes) {
  GatewayOptions options;
  options.users = UsersWith({{"bob", "~stock:* ~order:* +@all"}});
  FakeClient client(options);
  EXPECT_EQ(client.Ask({"SET", "secret", "x"}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"AUTH", "bob", "bob"}), "+OK\r\n");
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
        "WATCH secret"}) {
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

TEST(Users, RevokingPermissionsAbortsAnOpenTransaction) {
  GatewayOptions options;
  options.users = UsersWith({{"bob", "~* +@write"}});
  FakeClient client(options);
  client.Ask({"AUTH", "bob", "bob"});
  for (const bool writes : {true, false}) {
    client.Ask({"MULTI"});
    client.Ask({"SET", "k", "v"});
    client.options().users["bob"].permissions.can_write = writes;
    client.connection.OnUsersChanged();
    EXPECT_TRUE(
        absl::StartsWith(client.Ask({"EXEC"}), writes ? "*1" : "-EXECABORT"));
  }
}

TEST(ClientList, ClientNameLengthIsLimited) {
  FakeClient client;
  const std::string name(1025, 'x');
  for (const std::string& reply :
       {client.Ask({"CLIENT", "SETNAME", name}),
        client.Ask({"HELLO", "2", "SETNAME", name}),
        client.Ask({"CLIENT", "SETINFO", "LIB-NAME", name})}) {
    EXPECT_TRUE(absl::StrContains(reply, "at most 1024 bytes")) << reply;
  }
}

TEST(ClientList, NewlinesInClientNamesAreRejected) {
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
