#include "sim/triage/signature.h"

#include <set>
#include <string>

#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

Violation Broken(Rule rule, Evidence evidence = {}) {
  return {{rule, RuleStatus::kViolated, {}, std::move(evidence)},
          std::string(Info(rule).id)};
}

Violation Ended(std::variant<ProcessExit::Code, ProcessExit::Signal> status,
                std::string last_line, std::vector<std::string> stack = {}) {
  return Broken(Rule::kNoHalt, Halt{.node = NodeId(1),
                                    .exit = ProcessExit{"db", status},
                                    .message = last_line,
                                    .message_is_last_output = true,
                                    .own_frames = stack,
                                    .log_templates = {"opened # files"}});
}

Violation Lost(LostValue::Fate fate, std::string file = "/log") {
  LostValue value;
  value.fate = fate;
  value.file = std::move(file);
  return Broken(Rule::kLostAcks, CheckEvidence{.lost_value = value});
}

std::string TextOf(const Violation& violation) {
  return SignatureText(SignatureOf(violation));
}

TEST(FailureSignature, ProcessExitUsesStatusAndStackOrLastLogLine) {
  EXPECT_EQ(
      TextOf(Ended(ProcessExit::Signal{"SIGABRT"}, "tick 5", {"a", "b", "c"})),
      R"({ rule = "liveness/halt", signal = "SIGABRT", stack = "a < b < c" })");
  EXPECT_EQ(SignatureOf(Ended(ProcessExit::Signal{"SIGABRT"}, "no term")).log,
            "no term");
  EXPECT_EQ(TextOf(Ended(ProcessExit::Code{2}, "gap at 17")),
            R"({ rule = "liveness/halt", exit = 2, log = "gap at #" })");
}

TEST(FailureSignature, LostWriteUsesCauseButNotFileOrOffset) {
  EXPECT_EQ(TextOf(Lost(LostValue::Fate::kKeptFirst)),
            TextOf(Lost(LostValue::Fate::kKeptLast, "/snapshot")));
  EXPECT_NE(TextOf(Lost(LostValue::Fate::kKept)),
            TextOf(Lost(LostValue::Fate::kUnsynced)));
}

TEST(FailureSignature, ExactPatternMatchesOnlyItsOwnFailure) {
  Violation untraced = Broken(Rule::kLostAcks, CheckEvidence{});
  Violation unsynced = Lost(LostValue::Fate::kUnsynced);
  untraced.id = unsynced.id = "safety/lost-ack";
  Violation logged = Broken(Rule::kServes);
  logged.output = {{NodeId(1), "bad header", true}};
  const Violation all[] = {
      untraced,
      unsynced,
      Broken(Rule::kServes),
      logged,
      Ended(ProcessExit::Code{1}, ""),
      Ended(ProcessExit::Code{1}, "gap"),
      Ended(ProcessExit::Signal{"SIGSEGV"}, ""),
      Ended(ProcessExit::Signal{"SIGSEGV"}, "", {"append"})};
  for (const Violation& kept : all) {
    for (const Violation& found : all) {
      EXPECT_EQ(Matches(ExactPattern(SignatureOf(kept)), found),
                &kept == &found)
          << TextOf(kept) << TextOf(found);
    }
  }
}

TEST(FailureSignature, OutageUsesFirstPreviouslyUnseenLogLine) {
  Violation outage = Broken(Rule::kServes);
  outage.output = {{NodeId(1), "starting", false},
                   {NodeId(2), "bad header", true},
                   {NodeId(1), "giving up", true}};
  EXPECT_EQ(SignatureOf(outage).log, "bad header");
  EXPECT_TRUE(Matches({.rule = outage.id, .log = "giving up"}, outage));
  EXPECT_FALSE(Matches({.rule = outage.id, .log = "bad footer"}, outage));
}

TEST(FailureSignature, IgnoresMessageWordingTimesAndNodeIds) {
  const auto signatures = [](const std::string& words, NodeId node, Nanos at) {
    reports::Finding anomaly{.kind = reports::FindingKind::kStaleRead};
    anomaly.explanation = {words};
    anomaly.key_text = words;
    OracleViolation oracle;
    oracle.text = words;
    std::vector<Violation> all = {
        Broken(Rule::kLinearizable, CheckEvidence{.finding = anomaly}),
        Broken(Rule::kPromise, oracle),
        Broken(Rule::kNoDefect, Defect{words}),
        Broken(Rule::kAlways,
               Invariant{Rule::kAlways, "it holds", 0,
                         Invariant::Failure{at, node, words, words}}),
        Broken(Rule::kNoHalt,
               Halt{node, at, ProcessExit{words, ProcessExit::Code{1}}}),
        Broken(Rule::kServes,
               UnservedRequest{.stream = {}, .waited = at, .error = words}),
        Broken(Rule::kNodesRecover, UnreadyNode{node, words, at})};
    std::vector<std::string> texts;
    for (Violation& one : all) {
      one.node = node;
      one.time = {0, at};
      texts.push_back(TextOf(one));
    }
    return texts;
  };
  EXPECT_EQ(signatures("one wording", NodeId(1), 5),
            signatures("another", NodeId(2), 7));
}

TEST(FailureSignature, EveryFieldAffectsFingerprintAndMatching) {
  const Signature whole{"liveness/halt", 1, "a", "a", "a", "a", "a"};
  std::vector<Signature> others(7, whole);
  others[0].rule = "liveness/stuck";
  others[1].exit = 2;
  others[2].signal = others[3].stack = others[4].log = others[5].fate =
      others[6].name = "b";
  std::set<std::string> fingerprints = {FingerprintOf(whole)};
  for (const Signature& other : others) {
    EXPECT_TRUE(fingerprints.insert(FingerprintOf(other)).second);
    EXPECT_FALSE(Matches(other, whole)) << SignatureText(other);
    EXPECT_TRUE(Matches(other, other));
  }
  EXPECT_TRUE(Matches({whole.rule}, whole));
  EXPECT_FALSE(Matches(whole, Signature{whole.rule}));
}

TEST(FailureSignature, PatternMatchesStackAndLogIgnoringNumbers) {
  const Violation halt =
      Ended(ProcessExit::Code{1}, "gap at 17 in wal", {"a", "b", "c"});
  for (const char* text : {"gap at 99", "gap at #", "in wal", "opened 3 files"})
    EXPECT_TRUE(Matches({.rule = halt.id, .log = text}, halt)) << text;
  // The template of a number is empty, which must not match every line.
  for (const char* text : {"gap in", "17"})
    EXPECT_FALSE(Matches({.rule = halt.id, .log = text}, halt)) << text;
  for (const char* frames : {"a", "a < b", "a < b < c"})
    EXPECT_TRUE(Matches({.rule = halt.id, .stack = frames}, halt)) << frames;
  for (const char* frames : {"b < c", "a <", "a < b < c < d"})
    EXPECT_FALSE(Matches({.rule = halt.id, .stack = frames}, halt)) << frames;
  EXPECT_FALSE(Matches({.rule = halt.id, .exit = 2, .log = "opened"}, halt));
}

TEST(FailureSignature, PrefersUnexpectedOverExpectedViolations) {
  Verdict verdict;
  EXPECT_EQ(SignatureOf(verdict), std::nullopt);
  verdict.violations = {Broken(Rule::kPromise)};
  verdict.violations[0].waived = true;
  verdict.expected = "liveness/halt";
  EXPECT_EQ(SignatureOf(verdict)->rule, kViolationNotSeen);
  verdict.violations.push_back(Broken(Rule::kNoHalt));
  verdict.violations[1].waived = verdict.expected_seen = true;
  EXPECT_EQ(SignatureOf(verdict)->rule, "liveness/halt");
  EXPECT_TRUE(verdict.passed());
  verdict.inconclusive = true;
  EXPECT_TRUE(verdict.undecided());
  verdict.violations[0].waived = false;
  EXPECT_EQ(SignatureOf(verdict)->rule, "safety/promise");
  EXPECT_TRUE(verdict.failed());
}

JobResult DeathWith(const std::string& output, int signal = 6) {
  JobResult death;
  death.outcome = JobOutcome::kCrashed;
  death.signal = signal;
  death.output = output;
  return death;
}

TEST(FailureSignature, ExceptionsDifferByTheirMessagesWithoutNumbers) {
  const auto thrown = [](const char* message) {
    return Broken(Rule::kNoException,
                  Invariant{.rule = Rule::kNoException,
                            .name = "no exception",
                            .failure = Invariant::Failure{.detail = message}});
  };
  const Signature known = ExactPattern(SignatureOf(thrown("gap at 17")));
  EXPECT_TRUE(Matches(known, thrown("gap at 4")));
  EXPECT_FALSE(Matches(known, thrown("the manifest is empty")));
  EXPECT_FALSE(Matches(ExactPattern(SignatureOf(thrown(""))), thrown("gap")));
}

TEST(FailureSignature, FailedAssertsDifferByTheirConditions) {
  const JobResult first =
      DeathWith("noise\ntest: /a/db.cc:8: f(): Assertion `a < b' failed.\n");
  EXPECT_EQ(SignatureOf(first),
            SignatureOf(DeathWith(
                "other: /b/db.cc:9: f(): Assertion `a < b' failed.\n")));
  EXPECT_NE(SignatureOf(first),
            SignatureOf(DeathWith(
                "test: /a/db.cc:8: f(): Assertion `done' failed.\n")));
  EXPECT_TRUE(WorkerFailureText(first).contains("a < b"));
}

TEST(FailureSignature, WorkerCrashUsesAssertionTextWithoutNumbers) {
  const std::string check =
      "wal/writer.cc:88: check failed: std::size_t(a) <= b: 7 > 5 at 3";
  EXPECT_EQ(
      SignatureText(SignatureOf(DeathWith("noise\n" + check))),
      R"({ rule = "engine/crash", log = "wal/writer.cc std::size_t(a) <= b" })");
  EXPECT_EQ(SignatureOf(DeathWith("==17==ERROR: address 0x60")),
            SignatureOf(DeathWith("==99==ERROR: address 3x11")));
  EXPECT_NE(SignatureOf(DeathWith("", 6)), SignatureOf(DeathWith("", 11)));
  for (const std::string& line :
       {check, std::string("a.cc:8:3: runtime error: division by zero")})
    EXPECT_EQ(WorkerFailureText(DeathWith(line)), line);
  EXPECT_EQ(WorkerFailureText(DeathWith("")), "died of signal 6");
}

}  // namespace
}  // namespace wringer::sim
