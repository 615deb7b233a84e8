#include "sim/systems/kv/verdict/expiry.h"

#include <string>

#include "gtest/gtest.h"
#include "sim/systems/kv/run/kv_result.h"

namespace wringer::sim {
namespace {

// All transactions use one key. The first one writes it at time 0.
class Expiry : public testing::Test {
 protected:
  Expiry() { run_.ended_at = 10 * kSecond; }

  void Write(Nanos ttl, reports::Outcome outcome = reports::Outcome::kOk) {
    Add({.accesses = {{.key = key_, .writes = true}}, .ttl_ns = ttl}, 0,
        outcome);
  }
  void Read(Nanos at, bool expired) {
    Add({.accesses = {{.key = key_,
                       .reads = true,
                       .expired = expired,
                       .observed_tag = 1}}},
        at, reports::Outcome::kOk);
  }
  // A read outside of a transaction, before the next transaction.
  void ReadAlone(Nanos at, ExpiryRead::Observed saw, bool strong = true) {
    ++count_;
    Kv(run_).expiry_reads.push_back({.path = ReadPath::kQuery,
                                     .key = "x",
                                     .called = {2 * count_, at},
                                     .returned = {2 * count_ + 1, at},
                                     .observed = saw,
                                     .version = 1,
                                     .strong = strong});
  }
  // The kind of the first finding; empty if there is none.
  std::string Found(bool linearizable = true) {
    const auto check = CheckExpiry(scenario_, run_, linearizable);
    return check.findings.empty()
               ? ""
               : reports::FindingKindName(check.findings[0].kind);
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

TEST_F(Expiry, FlagsExpiryOfAValueWithoutTtl) {
  Write(0);
  Read(kSecond, /*expired=*/true);
  EXPECT_EQ(Found(), "early-expiry");
}

TEST_F(Expiry, AllowsEarlyExpiryOnlyWithinClockSkew) {
  Write(kSecond);
  Read(900 * kMillisecond, /*expired=*/true);
  EXPECT_EQ(Found(), "early-expiry");
  scenario_.clocks.offset = {-50 * kMillisecond, 50 * kMillisecond};
  EXPECT_EQ(Found(), "");
}

TEST_F(Expiry, OnlyStaleReadsMaySeeAnExpiredValueAgain) {
  Write(kSecond, reports::Outcome::kUnknown);
  Read(2 * kSecond, /*expired=*/true);
  Read(2010 * kMillisecond, /*expired=*/false);
  EXPECT_EQ(Found(), "revived-value");
  EXPECT_EQ(Found(/*linearizable=*/false), "");
}

TEST_F(Expiry, FlagsReadOfAValueAfterItsTtl) {
  Write(kSecond);
  Read(kSecond, /*expired=*/false);
  EXPECT_EQ(Found(), "");
  Read(1010 * kMillisecond, /*expired=*/false);
  EXPECT_EQ(Found(), "late-expiry");
  EXPECT_EQ(Found(/*linearizable=*/false), "late-expiry");
  scenario_.clocks.offset = {0, 10 * kMillisecond};
  EXPECT_EQ(Found(), "");
}

TEST_F(Expiry, TtlOfUnacknowledgedWriteStartsByItsFirstRead) {
  Write(kSecond, reports::Outcome::kUnknown);
  Read(5 * kSecond, /*expired=*/false);
  EXPECT_EQ(Found(), "");
  Read(7 * kSecond, /*expired=*/false);
  EXPECT_EQ(Found(), "late-expiry");
}

TEST_F(Expiry, ClockStepExcusesEarlyExpiryUpToItsSize) {
  Write(5 * kSecond);
  Read(2 * kSecond, /*expired=*/true);
  LedgerEntry& step = run_.ledger.entries().emplace_back();
  step.fault.kind = FaultKind::kClockStep;
  step.fault.by = 2 * kSecond;
  step.target = "n1";
  step.fired = true;
  step.fired_at = kSecond;
  EXPECT_EQ(Found(), "early-expiry");
  step.fault.by = 3 * kSecond;
  const auto check = CheckExpiry(scenario_, run_, /*linearizable=*/true);
  EXPECT_FALSE(check.guaranteed);
  EXPECT_FALSE(check.holds());
  EXPECT_EQ(check.summary, "1 value up to 3 s early: the clock of n1 jumped");
  step.fired_at = 3 * kSecond;  // too late to explain it
  EXPECT_EQ(Found(), "early-expiry");
}

TEST_F(Expiry, FlagsTombstonesThatAreNeverPurged) {
  Kv(run_).purge = {.tombstones = 2, .unpurged_keys = {"x"}};
  EXPECT_EQ(Found(), "no-purge");
}

TEST_F(Expiry, FlagsValueThatNeverExpires) {
  Write(kSecond);
  run_.txn_versions[key_] = 1;
  EXPECT_EQ(Found(), "no-expiry");
  Kv(run_).expired_txn_keys.insert(key_);
  EXPECT_EQ(Found(), "");
}

TEST_F(Expiry, UnacknowledgedWriteMayStillBeLiveAtTheEnd) {
  Write(kSecond, reports::Outcome::kUnknown);
  run_.txn_versions[key_] = 1;
  EXPECT_EQ(Found(), "");
}

TEST_F(Expiry, FlagsExpiredValueOnAnyReadPath) {
  Write(kSecond);
  ReadAlone(kSecond, ExpiryRead::Observed::kValue);
  EXPECT_EQ(Found(), "");
  ReadAlone(2 * kSecond, ExpiryRead::Observed::kValue, /*strong=*/false);
  EXPECT_EQ(Found(), "late-expiry");
}

TEST_F(Expiry, FlagsEarlyExpiryOnAnyReadPath) {
  Write(kSecond);
  ReadAlone(kSecond / 2, ExpiryRead::Observed::kExpired);
  EXPECT_EQ(Found(), "early-expiry");
}

TEST_F(Expiry, FlagsMissingRowOnlyIfItsVersionIsSeenLater) {
  Write(kSecond);
  ReadAlone(kSecond / 2, ExpiryRead::Observed::kNothing);
  EXPECT_EQ(Found(), "");  // a newer version may have replaced it
  Read(2 * kSecond, /*expired=*/true);
  EXPECT_EQ(Found(), "early-expiry");
  EXPECT_EQ(Found(/*linearizable=*/false), "");
}

TEST_F(Expiry, AllowsStaleReadToMissALiveValue) {
  Write(kSecond);
  ReadAlone(kSecond / 2, ExpiryRead::Observed::kNothing, /*strong=*/false);
  Read(2 * kSecond, /*expired=*/true);
  EXPECT_EQ(Found(), "");
}

TEST_F(Expiry, ChecksOnlyTombstonePurgeIfNoTtlIsUsed) {
  Kv(run_).purge.tombstones = 2;
  const reports::CheckResult check = CheckExpiry(scenario_, run_, true);
  EXPECT_EQ(check.name, "deleted keys are purged");
  EXPECT_EQ(check.status, reports::CheckStatus::kHolds);
}

}  // namespace
}  // namespace wringer::sim
