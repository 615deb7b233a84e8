// Log templates and crash messages, from which failure buckets are made.
#include <string>

#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "sim/harness/logs/crash_message.h"
#include "sim/harness/logs/log_summary.h"

namespace wringer::sim {
namespace {

TEST(LogTemplate, StripsTimestampsNumbersAndIds) {
  EXPECT_EQ(LogTemplate("[8] 2024/01/01 00:00:01.129 [WRN] bad file 7.log"),
            "[WRN] bad file #.log");
  EXPECT_EQ(LogTemplate("2:M 31 Dec 2023 23:59:59.9 * ready"),
            LogTemplate("11:M 01 Jan 2024 00:00:00.1 * ready"));
  const std::string advice(500, 'x');
  EXPECT_EQ(LogTemplate("bad offset 7: " + advice),
            LogTemplate("bad offset 1234: " + advice));
  EXPECT_EQ(LogTemplate("n1, n2, n3 lag by 5 ms"),
            LogTemplate("n2 lag by 1.5 s"));
  EXPECT_EQ(LogTemplate("peer 8e9e05c5 is at 0xc000"), "peer # is at #");
  EXPECT_EQ(LogTemplate("adding v17-qzkx to log-file"), "adding # to log-file");
  EXPECT_NE(LogTemplate("panic: nil map"), LogTemplate("panic: log gap"));
  EXPECT_EQ(LogTemplate("offset   -7"), LogTemplate("offset 1234"));
  EXPECT_EQ(LogTemplate(""), "");
  EXPECT_EQ(LogTemplate("12:00 17"), "");
}

TEST(LogLevel, MatchesWholeWordsCaseInsensitively) {
  EXPECT_EQ(LevelOf("[ERR] no"), LogLevel::kError);
  EXPECT_EQ(LevelOf("[WRN] checksums do not match"), LogLevel::kError);
  EXPECT_EQ(LevelOf("2024 W | slow disk"), LogLevel::kWarning);
  EXPECT_EQ(LevelOf("transferred to stderr"), LogLevel::kInfo);
}

TEST(LogSummary, CountsSimilarLinesPerNode) {
  LogSummary log;
  log.Add(NodeId(1), 10, "wrote 5 keys");
  log.Add(NodeId(2), 20, "wrote 6 keys");
  log.Add(NodeId(1), 30, "wrote 7 keys");
  ASSERT_EQ(log.entries().size(), 2u);
  EXPECT_EQ(log.entries()[0].first_line, "wrote 5 keys");
  EXPECT_EQ(log.entries()[0].count, 2u);
  EXPECT_EQ(log.entries()[0].last_at, 30);
}

std::string MessageIn(Slice output, Nanos now = 0) {
  CrashMessage crash;
  for (const Slice line : absl::StrSplit(output, '\n')) crash.Add(0, line);
  return crash.Text(now);
}

TEST(CrashMessage, IsFoundAboveTheStackTrace) {
  EXPECT_EQ(MessageIn("started\npanic: nil map\n\ngoroutine 1 [running]:\n"
                      "runtime.mapassign(0x1)\n\t/go/map.go:5 +0x1\n"
                      "example.com/db.(*Log).Append(0xc0)\n\t/db/log.go:9\n"
                      "main.main()\n"),
            "panic: nil map (in db.(*Log).Append)");
  EXPECT_EQ(MessageIn("Traceback (most recent call last):\n"
                      "  File \"s.py\", line 9, in <module>\n    load()\n"
                      "  File \"s.py\", line 3, in load\n    d[k]\n"
                      "KeyError: 'a'\nbye"),
            "KeyError: 'a' (in load)");
  EXPECT_EQ(MessageIn("thread 'main' panicked at src/a.rs:2:5:\nno leader\n"
                      "note: run with `RUST_BACKTRACE=1`"),
            "thread 'main' panicked at src/a.rs:2:5: no leader");
  EXPECT_EQ(
      MessageIn("Exception in thread \"main\" java.io.IOException\n"
                "\tat db.Log.read(Log.java:3)\n\tat db.Main.main(M:1)"),
      "Exception in thread \"main\" java.io.IOException (in db.Log.read)");
}

TEST(CrashMessage, IncludesTheReasonFromTheNextLine) {
  EXPECT_EQ(MessageIn("terminate called after throwing an instance of 'E'\n"
                      "  what():  bad index\nAborted"),
            "terminate called after throwing an instance of 'E' "
            "what():  bad index");
  EXPECT_EQ(MessageIn("# === ASSERTION FAILED ===\n"
                      "# ==> db.c:7 'n > 0' is not true\n--- STACK TRACE ---"),
            "# === ASSERTION FAILED === # ==> db.c:7 'n > 0' is not true");
}

TEST(CrashMessage, RecognizesFatalLinesOfCommonLoggers) {
  for (const std::string line : {
           "db: log.c:7: replay: Assertion `n > 0' failed.",
           "F0101 00:00:01 log.cc:7] Check failed: n > 0",
           "{\"level\":\"fatal\",\"msg\":\"open wal\"}",
           "2024-01-01 00:00:01 C | etcdserver: open wal",
           "2024-01-01 UTC [7] PANIC:  could not locate a checkpoint",
           "fatal error: concurrent map writes",
       }) {
    EXPECT_EQ(MessageIn("starting\n" + line + "\nshutting down"), line);
  }
}

TEST(CrashMessage, SkipsStackFramesOfLoggingLibraries) {
  EXPECT_EQ(MessageIn("panic: index is out of range\n"
                      "go.uber.org/zap.(*SugaredLogger).Panicf(0x1)\n"
                      "go.etcd.io/raft.(*raftLog).commitTo(0x2)"),
            "panic: index is out of range (in raft.(*raftLog).commitTo)");
}

TEST(CrashMessage, UsesTheLastOfSeveralPanics) {
  EXPECT_EQ(MessageIn("panic: first\nmain.a()\nrecovered\npanic: second"),
            "panic: second");
}

TEST(LogSummary, NumberOfEntriesIsBounded) {
  LogSummary log;
  for (std::uint32_t node = 1; node <= 100; ++node) {
    for (std::size_t length = 1; length <= 100; ++length) {
      log.Add(NodeId(node), 0, std::string(length, 'x'));
    }
  }
  EXPECT_LT(log.entries().size(), 5'000u);
  log.Add(NodeId(1), 1, "x");
  EXPECT_EQ(log.entries()[0].count, 2u);
}

TEST(CrashMessage, IsOnlyTakenFromTheLastBurstOfOutput) {
  for (const Nanos pause : {kMillisecond, 800 * kMillisecond}) {
    CrashMessage crash;
    crash.Add(kSecond, "panic: no term");
    crash.Add(kSecond + pause, "goodbye");
    EXPECT_EQ(crash.Text(kSecond + pause),
              pause == kMillisecond ? "panic: no term" : "");
  }
}

TEST(CrashMessage, IsEmptyIfTheProgramKeptRunning) {
  EXPECT_EQ(MessageIn("serving"), "");
  EXPECT_EQ(MessageIn("FATAL: no such user", 5 * kSecond), "");
}

}  // namespace
}  // namespace wringer::sim
