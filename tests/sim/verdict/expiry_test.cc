#include "sim/verdict/expiry.h"

#include <string>

#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

// All transactions use one key. The first one writes it at time 0.
class Expiry : public testing::Test {
 protected:
  Expiry() { run_.ended = 10 * kSecond; }

  void Write(Nanos ttl, reports::Outcome outcome = reports::Outcome::kOk) {
    Add({.accesses = {{.key = key_, .writes = true}}, .ttl_ns = ttl}, 0,
        outcome);
  }
  void Read(Nanos at, bool expired) {
    Add({.accesses =
             {{.key = key_, .reads = true, .expired = expired, .seen = 1}}},
        at, reports::Outcome::kOk);
  }
  // The kind of the first finding; empty if there is none.
  std::string Found(bool linearizable = true) {
    const auto check = CheckExpiry(scenario_, run_, linearizable);
    return check.findings.empty() ? "" : check.findings[0].kind;
  }

  Scenario scenario_;
  RunResult run_;
  const reports::KeyId key_ = run_.history.InternKey("x");

 private:
  void Add(reports::Transaction txn, Nanos at, reports::Outcome outcome) {
    txn.op_id = ++count_;
    reports::History& history = run_.history;
    history.CompleteTxn(history.CallTxn(txn, {2 * count_, at}), outcome,
                        {2 * count_ + 1, at});
  }

  std::uint64_t count_ = 0;
};

TEST_F(Expiry, AValueWithoutATimeToLiveStays) {
  Write(0);
  Read(kSecond, /*expired=*/true);
  EXPECT_EQ(Found(), "early-expiry");
}

TEST_F(Expiry, AValueExpiresEarlyOnlyByTheErrorOfTheClocks) {
  Write(kSecond);
  Read(900 * kMillisecond, /*expired=*/true);
  EXPECT_EQ(Found(), "early-expiry");
  scenario_.clocks.offset = {-50 * kMillisecond, 50 * kMillisecond};
  EXPECT_EQ(Found(), "");
}

TEST_F(Expiry, OnlyStaleReadsSeeAnExpiredValueAgain) {
  Write(kSecond);
  Read(2 * kSecond, /*expired=*/true);
  Read(3 * kSecond, /*expired=*/false);
  EXPECT_EQ(Found(), "revived-value");
  EXPECT_EQ(Found(/*linearizable=*/false), "");
}

TEST_F(Expiry, AValueHasExpiredAtTheEnd) {
  Write(kSecond);
  run_.txn_versions[key_] = 1;
  EXPECT_EQ(Found(), "no-expiry");
  run_.txn_expired.insert(key_);
  EXPECT_EQ(Found(), "");
}

TEST_F(Expiry, AWriteWithoutAnAnswerMayHaveBeenExecutedLate) {
  Write(kSecond, reports::Outcome::kUnknown);
  run_.txn_versions[key_] = 1;
  EXPECT_EQ(Found(), "");
}

}  // namespace
}  // namespace wringer::sim
