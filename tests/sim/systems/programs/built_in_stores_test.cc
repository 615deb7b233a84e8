// The built-in PostgreSQL and etcd stores against scripted servers. The checks
// trust a store that says "no effect", so most tests are about that outcome.
#include "sim/systems/programs/clients/built_in_stores.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/scenario/file/scenario_file.h"
#include "tests/sim/linux/two_machines.h"

namespace wringer::sim::guest {
namespace {

constexpr Slice kNul("\0", 1);

// Runs `body` with a store whose server answers each request with the next of
// `replies`. `settings` are TOML, and begin inside the table [client].
void WithStore(Slice settings, std::vector<std::string> replies,
               const std::function<void(Store&, TwoMachines&)>& body) {
  const ParseResult parsed = ParseScenario(
      absl::StrCat("format = 1\nsystem = 'programs'\nname = 'test'\n"
                   "guests = [{nodes = ['n1'], run = 'server'}]\n"
                   "[client]\nport = 80\n",
                   settings),
      "test.toml");
  ASSERT_TRUE(parsed.scenario) << parsed.diagnostics.front().message;
  TwoMachines net;
  net.Script(std::move(replies));
  net.Run([&] {
    body(*NewBuiltInStore(*parsed.scenario, {kServer}, &*net.client), net);
  });
}

// ---- PostgreSQL; see "Message Formats" in its manual ----

constexpr Slice kPostgres = "protocol = 'postgres'\n";

std::string Int32(std::size_t n) {
  return {char(n >> 24), char(n >> 16), char(n >> 8), char(n)};
}
std::string Message(Slice type, Slice body) {
  return absl::StrCat(type, Int32(body.size() + 4), body);
}
std::string Query(Slice sql) { return Message("Q", absl::StrCat(sql, kNul)); }
std::string Idle() { return Message("Z", "I"); }
std::string InTransaction() { return Message("Z", "T"); }
std::string InFailedTransaction() { return Message("Z", "E"); }
std::string LoggedIn() { return Message("R", Int32(0)) + Idle(); }
std::string Row(Slice text) {
  return Message("D", absl::StrCat(kNul, "\1", Int32(text.size()), text));
}
std::string SqlError(Slice state) {
  return Message("E", absl::StrCat("C", state, kNul, "Mwhy", kNul, kNul));
}

TEST(PostgresStore, CompareAndSetSucceedsOnlyIfARowWasUpdated) {
  WithStore(kPostgres, {LoggedIn(), Row("k") + Idle(), Idle()},
            [](Store& store, TwoMachines& net) {
              EXPECT_TRUE(store.CompareAndSet("k", "old", "it's").value());
              EXPECT_EQ(net.requests.back(),
                        Query("UPDATE wringer SET value = 'it''s' WHERE key = "
                              "'k' AND value = 'old' RETURNING key"));
              EXPECT_FALSE(store.CompareAndSet("k", "old", "new").value());
            });
}

TEST(PostgresStore, OnlyErrorsThatGuaranteeARollbackHaveNoEffect) {
  const std::pair<std::string, absl::Status> cases[] = {
      {"40001", NoEffect(kConflictError)},     // serialization_failure
      {"40P01", NoEffect(kConflictError)},     // deadlock_detected
      {"25006", NoEffect("25006: why")},       // read_only_sql_transaction
      {"23505", NoEffect("23505: why")},       // unique_violation
      {"42P01", NoEffect("42P01: why")},       // undefined_table
      {"40003", UnknownEffect("40003: why")},  // statement_completion_unknown
      {"57P01", UnknownEffect("57P01: why")},  // admin_shutdown
      {"58030", UnknownEffect("58030: why")},  // io_error
  };
  for (const auto& [state, outcome] : cases) {
    WithStore(kPostgres, {LoggedIn(), SqlError(state) + Idle()},
              [&](Store& store, TwoMachines&) {
                EXPECT_EQ(store.Put("k", "v"), outcome);
              });
  }
}

TEST(PostgresStore, AWriteHasAnUnknownEffectWhereverItsResponseIsCutOff) {
  const std::string response = Row("k") + Idle();
  for (std::size_t length = 0; length < response.size(); ++length) {
    WithStore(kPostgres, {LoggedIn(), response.substr(0, length)},
              [&](Store& store, TwoMachines& net) {
                EXPECT_EQ(store.CompareAndSet("k", "a", "b").status(),
                          UnknownEffect("no response in time"))
                    << length;
                EXPECT_EQ(net.requests.size(), 2u);  // it is not repeated
              });
  }
}

TEST(PostgresStore, SendsNoWriteToAStandby) {
  const std::string standby =
      Message("S", absl::StrCat("in_hot_standby", kNul, "on", kNul));
  WithStore(kPostgres, {standby + LoggedIn()},
            [](Store& store, TwoMachines& net) {
              EXPECT_EQ(store.Put("k", "v"),
                        NoEffect("the server is a standby, or read-only"));
              EXPECT_EQ(net.requests.size(), 1u);
            });
}

TEST(PostgresStore, SendsAClearTextPasswordAndRejectsOtherMethods) {
  constexpr int kClearText = 3;
  constexpr int kMd5 = 5;
  WithStore(absl::StrCat(kPostgres, "password = 'secret'"),
            {Message("R", Int32(kMd5)), Message("R", Int32(kClearText)),
             LoggedIn(), Idle()},
            [](Store& store, TwoMachines& net) {
              EXPECT_TRUE(absl::StrContains(store.Put("k", "v").message(),
                                            "pg_hba.conf"));
              EXPECT_EQ(store.Put("k", "v"), absl::OkStatus());
              EXPECT_EQ(net.requests.at(2),
                        Message("p", absl::StrCat("secret", kNul)));
            });
}

TEST(PostgresStore, BeginsTransactionsAtTheIsolationLevelOfTheWorkload) {
  const std::pair<std::string, std::string> levels[] = {
      {"read-committed", "READ COMMITTED"},
      {"snapshot", "REPEATABLE READ"},
      {"serializable", "SERIALIZABLE"}};
  for (const auto& [ours, theirs] : levels) {
    WithStore(
        absl::StrCat(kPostgres, "[workload]\nmix = {transfer = 1}\n",
                     "levels.isolation = '", ours, "'"),
        {LoggedIn(), InTransaction(), Row("ab") + InTransaction(), Idle()},
        [&](Store& store, TwoMachines& net) {
          EXPECT_EQ(store.Begin(), absl::OkStatus());
          EXPECT_EQ(net.requests.back(),
                    Query("BEGIN ISOLATION LEVEL " + theirs));
          EXPECT_EQ(store.Append("k", "b").value(), "ab");
          EXPECT_EQ(store.Commit(), absl::OkStatus());
          EXPECT_EQ(net.requests.back(), Query("COMMIT"));
        });
  }
}

TEST(PostgresStore, RollsBackAfterAnErrorInATransaction) {
  WithStore(kPostgres,
            {LoggedIn(), InTransaction(),
             SqlError("40001") + InFailedTransaction(), Idle()},
            [](Store& store, TwoMachines& net) {
              EXPECT_EQ(store.Begin(), absl::OkStatus());
              EXPECT_EQ(store.Append("k", "b").status(),
                        NoEffect(kConflictError));
              EXPECT_EQ(net.requests.back(), Query("ROLLBACK"));
            });
}

// On a new connection, COMMIT would succeed and commit nothing.
TEST(PostgresStore, DoesNotContinueATransactionOnANewConnection) {
  WithStore(kPostgres, {LoggedIn(), InTransaction(), LoggedIn(), Idle()},
            [](Store& store, TwoMachines& net) {
              EXPECT_EQ(store.Begin(), absl::OkStatus());
              net.accepted.back()->Close();
              net.runtime.Sleep(kSecond);
              EXPECT_EQ(store.Commit(), NoEffect("the connection was closed"));
              EXPECT_EQ(store.Put("k", "v"), absl::OkStatus());
            });
}

// ---- etcd ----

constexpr Slice kEtcd = "protocol = 'etcd'\n";

// A deletion if `value` is empty.
std::string WatchEvent(int revision, Slice key, Slice value) {
  return absl::StrCat(R"({"result":{"events":[{"type":")",
                      value.empty() ? "DELETE" : "PUT", R"(","kv":{"key":")",
                      absl::Base64Escape(key), R"(","value":")",
                      absl::Base64Escape(value), R"(","mod_revision":")",
                      revision, "\"}}]}}\n");
}

TEST(EtcdStore, ReadsEachLogEntryAtTheOffsetThatItsAppendReturned) {
  WithStore(
      kEtcd,
      {Revision(2), Revision(3), Revision(4), Revision(5),
       Watch({WatchEvent(2, "log/1", "entry"),
              WatchEvent(3, "log/3", "to be deleted"),
              WatchEvent(4, "log/3", ""), WatchEvent(5, "other/2", "entry")})},
      [](Store& store, TwoMachines&) {
        EXPECT_EQ(store.AppendToLog("log", 1).value(), 2);
        EXPECT_EQ(store.AppendToLog("log", 3).value(), 4);
        const LogEntries log = store.ReadLog("log", 0).value();
        ASSERT_EQ(log.records.size(), 2u);
        EXPECT_EQ(log.records[0].offset, 2);
        EXPECT_EQ(log.records[0].value, 1);
        EXPECT_EQ(log.records[1].offset, 4);
        EXPECT_EQ(log.records[1].value, 3);
      });
}

// The entry 3 is the deletion of a key, and the put before it is no entry.
TEST(EtcdStore, AFailedAppendHasAnEffectOnlyIfItsEntryWasSent) {
  const std::string error = Http("timed out", "503 Service Unavailable");
  WithStore(kEtcd, {error, error, Revision(2), error},
            [](Store& store, TwoMachines&) {
              EXPECT_EQ(store.AppendToLog("log", 1).status(),
                        UnknownEffect("timed out"));
              EXPECT_EQ(store.AppendToLog("log", 3).status(),
                        NoEffect("timed out"));
              EXPECT_EQ(store.AppendToLog("log", 6).status(),
                        UnknownEffect("timed out"));
            });
}

}  // namespace
}  // namespace wringer::sim::guest
