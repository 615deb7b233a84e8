#include "reports/history/history.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "reports/check/check_history.h"
#include "reports/history/describe.h"
#include "reports/history/jsonl.h"
#include "reports/history/utf8.h"
#include "reports/render/result_json.h"
#include "tests/reports/failover.h"
#include "tests/reports/history_builder.h"

namespace wringer::reports {
namespace {

std::string VerdictText(const History& history) {
  std::string text;
  JsonWriter json(&text);
  WriteResults(history, CheckHistory(history), &json);
  return text;
}

// All members that an operation can have, and keys that are no valid JSON
// strings.
History Everything() {
  HistoryBuilder s;
  const OpIndex put = s.Put(Slice("\xff\x00key", 5), 1, 2);
  s[put].write_requested = WriteLevel::kCopies;
  s[put].copies_requested = 2;
  s[put].write_delivered = WriteLevel::kLocal;
  s[put].attempts = 3;
  s[put].node = s.history.InternName("n1");
  s[put].log_position = {.index = 9, .index_in_entry = 1, .term = 2};
  const OpIndex get = s.Get(Slice("\xff\x00key", 5), s.TagOf(put), 3, 4);
  s[get].read_requested = ReadLevel::kStrong;
  s[get].read_delivered = ReadLevel::kLease;
  s[get].log_position = {.index = 9,
                         .index_in_entry = ReportedLogPosition::kEndOfEntry,
                         .term = 2};
  s.Delete("quote\"\n\\", 5, 0);
  const OpIndex failed = s.Cas("k", s.TagOf(put), 6, 7);
  s[failed].outcome = Outcome::kFail;
  s[failed].cas_succeeded = false;
  s[failed].error = s.history.InternName("not leader");
  s.Refused("k", 1, kInitialTag, 8, 9);
  const OpIndex untagged = s.Get("k", kInitialTag, 10, 11);
  s[untagged].tag_known = false;
  s.history.Complete(s.Put("k", 12, 0), Outcome::kUnknown, {0, 99});
  s.history.Seal();
  return s.history;
}

TEST(History, JsonlRoundTripsByteForByte) {
  for (const History& history : {Everything(), AsyncFailover(), History()}) {
    const std::string text = WriteJsonl(history);
    const absl::StatusOr<History> back = ReadJsonl(text);
    ASSERT_TRUE(back.ok()) << back.status();
    EXPECT_EQ(WriteJsonl(*back), text);
    EXPECT_EQ(VerdictText(*back), VerdictText(history));
  }
}

TEST(History, TerminalControlCodesInAFileAreEscaped) {
  const std::string clear = "\x1b[2J";
  HistoryBuilder s;
  const OpIndex put = s.Put("k\u009b\u202e", 1, 2);
  s[put].node = s[put].error = s.history.InternName(clear);
  FaultWindow fault;
  fault.id = fault.kind = fault.target = fault.effect = clear;
  s.history.AddFault(fault);
  NodeEvent event;
  event.node = s[put].node;
  event.note = clear;
  s.history.AddNodeEvent(event);
  s.history.Seal();
  const History back = ReadJsonl(WriteJsonl(s.history)).value();
  const FaultWindow& read = back.faults()[0];
  const std::string texts = absl::StrCat(
      ActionText(back, back.op(put)), OutcomeText(back, back.op(put)),
      back.name(back.op(put).error), read.id, read.kind, read.target,
      read.effect, back.node_events()[0].note);
  EXPECT_EQ(texts, PrintableText(texts));
}

TEST(History, DeleteOfAMissingKeyRoundTripsWithItsWriteLevel) {
  HistoryBuilder s;
  const OpIndex deletion = s.Get("k", kInitialTag, 1, 2);
  s[deletion].write_requested = WriteLevel::kCopies;
  s[deletion].copies_requested = 2;
  s.history.Seal();
  const absl::StatusOr<History> back = ReadJsonl(WriteJsonl(s.history));
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_TRUE(back->op(deletion).WasRefused());
  EXPECT_EQ(back->op(deletion).copies_requested, 2);
}

TEST(History, KeyOwnerRecordsRequireFormatVersion2) {
  History history = Everything();
  history.final_state().recorded = true;
  history.final_state().owners.push_back(
      {.key = 0, .nodes = {history.InternName("n1")}});
  const std::string text = WriteJsonl(history);
  EXPECT_EQ(text.rfind("{\"format\":\"wringer-history-2\",", 0), 0u);
  const absl::StatusOr<History> back = ReadJsonl(text);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(WriteJsonl(*back), text);
  const auto error = [](const std::string& line) {
    return std::string(ReadJsonl(line).status().message());
  };
  const std::string owners = "{\"owners\":[\"n1\"],\"key\":\"k\"}\n";
  EXPECT_NE(error("{\"format\":\"wringer-history-1\"}\n" + owners), "");
  EXPECT_EQ(error("{\"format\":\"wringer-history-2\"}\n" + owners), "");
  EXPECT_EQ(error("{\"format\":\"wringer-history-2\"}\n"
                  "{\"owners\":[],\"key\":\"k\"}\n"),
            "line 2: \"owners\" must be a list of nodes");
}

// With several groups, a read by lease may come from a replaced leader. So it
// does not prove that a write was lost.
TEST(History, ReplicaGroupRolesRoundTripAndAffectChecks) {
  for (const bool grouped : {false, true}) {
    HistoryBuilder s;
    s.Put("k", 1, 2);
    const OpIndex get = s.Get("k", kInitialTag, 3, 4);
    s[get].read_delivered = ReadLevel::kLease;
    const NameId node = s.history.InternName("n1");
    if (grouped) s.history.AddGroupRole({.ns = -5, .node = node, .group = 3});
    s.history.Seal();
    const std::string text = WriteJsonl(s.history);
    const History back = ReadJsonl(text).value();
    EXPECT_EQ(WriteJsonl(back), text);
    EXPECT_EQ(CheckHistory(back, {.checks = {Check::kLostAcks}})[0].violations,
              grouped ? 0u : 1u);
  }
}

TEST(History, FileTruncatedAtALineBoundaryIsRejected) {
  const std::string text = WriteJsonl(Everything());
  const std::size_t header = text.find('\n') + 1;
  const std::size_t last = text.rfind('\n', text.size() - 2) + 1;
  ASSERT_LT(header, last);
  const std::string cut = text.substr(0, last);
  const std::string more = text + text.substr(last);
  EXPECT_TRUE(ReadJsonl(text).ok());
  EXPECT_NE(ReadJsonl(cut).status().message().find("the file is truncated"),
            std::string::npos);
  EXPECT_FALSE(ReadJsonl(text.substr(0, header)).ok());
  EXPECT_FALSE(ReadJsonl(more).ok());
  // Files of earlier builds do not say how long they are.
  EXPECT_TRUE(
      ReadJsonl("{\"format\":\"wringer-history-1\"}\n" + cut.substr(header))
          .ok());
}

TEST(History, JsonlErrorsIncludeTheLineNumber) {
  const std::string header = "{\"format\":\"wringer-history-1\"}\n";
  const std::string op =
      "{\"op\":1,\"client\":1,\"kind\":\"put\",\"key\":\"k\",\"call\":[5,1],"
      "\"outcome\":\"ok\",\"return\":[6,2],\"value\":\"00000000000000ff\"}\n";
  const auto error = [](const std::string& text) {
    const absl::StatusOr<History> history = ReadJsonl(text);
    return history.ok() ? "" : std::string(history.status().message());
  };
  EXPECT_EQ(error(header + op), "");
  EXPECT_EQ(error(""), "line 1: missing header");
  EXPECT_EQ(error("{}"), "line 1: missing \"format\"");
  EXPECT_EQ(error(header + op + op),
            "line 3: \"op\" must be a unique nonzero number");
  const auto with = [&](const std::string& from, const std::string& to) {
    std::string text = op;
    text.replace(text.find(from), from.size(), to);
    return error(header + text);
  };
  EXPECT_EQ(with("put", "pot"),
            "line 2: \"kind\" must be get, put, delete or cas");
  EXPECT_EQ(with("[6,2]", "[4,2]"),
            "line 2: the operation returns before its call");
  EXPECT_EQ(with("\"client\":1,", ""), "line 2: missing \"client\"");
  EXPECT_EQ(with("\"client\"", "\"klient\":1,\"client\""),
            "line 2: unknown member \"klient\"");
  EXPECT_EQ(with("00ff", "0ff"), "line 2: \"value\" must be 16 hex digits");
  EXPECT_EQ(error(header + "{\"holds\":\"n1\",\"key\":\"k\",\"tag\":1,"
                           "\"found\":false}"),
            "line 2: this line must follow the line of its replica");
  EXPECT_EQ(error(R"({"format":"wringer-history-5"})"
                  "\n"
                  R"({"txn":1,"client":1,"call":[5,1],)"
                  R"("return":[6,2],"outcome":"ok","groups":1,)"
                  R"("attempts":1,"keys":[{"key":"k"},{"key":"k"}]})"),
            "line 2: in \"keys\": duplicate key");
}

TEST(History, SealSortsFaultsAndNodeEventsByTime) {
  History history;
  history.AddFault({.id = "b", .start_ns = 2});
  history.AddFault({.id = "a", .start_ns = 1});
  const NameId n = history.InternName("n1");
  history.AddNodeEvent({.ns = 5, .node = n, .kind = NodeEventKind::kDown});
  history.AddNodeEvent({.ns = 3, .node = n, .kind = NodeEventKind::kLeader});
  history.AddNodeEvent({.ns = 3, .node = n, .kind = NodeEventKind::kFollower});
  history.Seal();
  EXPECT_EQ(history.faults()[0].id, "a");
  EXPECT_EQ(history.node_events()[0].kind, NodeEventKind::kLeader);
  EXPECT_EQ(history.node_events()[1].kind, NodeEventKind::kFollower);
  EXPECT_EQ(history.node_events()[2].kind, NodeEventKind::kDown);
}

TEST(History, CopyKeepsInternedNamesAfterTheOriginalIsDestroyed) {
  History copy;
  {
    const History history = AsyncFailover();
    copy = history;
  }
  EXPECT_EQ(copy.key_name(0), "k17");
  EXPECT_EQ(copy.InternKey("k17"), 0u);
}

TEST(History, TruncationDropsLaterCallsAndMakesPendingOnesUnknown) {
  HistoryBuilder s;
  const OpIndex early = s.Put("x", 1, 2);
  const OpIndex open = s.Put("x", 3, 9);
  const OpIndex read = s.Get("x", s.TagOf(open), 4, 5);
  s.Get("x", kInitialTag, 8, 10);
  s.history.final_state().recorded = true;
  s.history.TruncateAt(6 * HistoryBuilder::kMs);
  ASSERT_EQ(s.history.size(), 3u);
  EXPECT_EQ(s[early].outcome, Outcome::kOk);
  EXPECT_EQ(s[read].observed_tag, s.TagOf(open));
  EXPECT_EQ(s[open].outcome, Outcome::kUnknown);
  EXPECT_EQ(s[open].return_seq, kNeverSeq);
  EXPECT_NE(s[open].written_digest, 0u);
  EXPECT_FALSE(s.history.final_state().recorded);
  EXPECT_EQ(OverallStatus(CheckHistory(s.history)), CheckStatus::kHolds);
}

TEST(DurationFormatting, DurationsHaveThreeDigitsAndAUnit) {
  EXPECT_EQ(DurationText(13), "13 ns");
  EXPECT_EQ(DurationText(40200), "40.2 us");
  EXPECT_EQ(DurationText(255000000), "255 ms");
  EXPECT_EQ(DurationText(1800000000), "1.8 s");
  EXPECT_EQ(DurationText(5000000000), "5 s");
  EXPECT_EQ(DurationText(100000000000), "100 s");
  EXPECT_EQ(DurationText(-1500), "-1.5 us");
  EXPECT_EQ(TimestampText(7412000000), "7.412 s");
}

TEST(History, DeletePendingAtTruncationMayHaveTakenEffect) {
  HistoryBuilder s;
  const OpIndex del = s.Delete("x", 3, 9);
  s[del].kind = OpKind::kGet;
  s[del].write_requested = WriteLevel::kLocal;
  s.history.TruncateAt(6 * HistoryBuilder::kMs);
  EXPECT_EQ(s[del].kind, OpKind::kDelete);
}

}  // namespace
}  // namespace wringer::reports
