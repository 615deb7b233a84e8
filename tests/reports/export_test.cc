// Files for other tools: a Jepsen history keeps the verdict, and a Perfetto
// trace has the run's tracks with slices that begin and end.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/match.h"
#include "reports/check/check_foreign.h"
#include "reports/check/check_result.h"
#include "reports/history/import.h"
#include "reports/history/jepsen_writer.h"
#include "reports/render/perfetto.h"
#include "tests/reports/history_builder.h"
#include "tests/reports/page_sample.h"

namespace wringer::reports {
namespace {

CheckStatus VerdictOfExport(const History& history) {
  const absl::StatusOr<ForeignHistory> read =
      ImportJepsenEdn(WriteJepsenEdn(history), {});
  EXPECT_TRUE(read.ok()) << read.status();
  return read.ok() ? CheckForeign(*read).status : CheckStatus::kInconclusive;
}

TEST(JepsenExport, LinearizableHistoryStillPassesAfterExport) {
  HistoryBuilder s;
  s.Get("k", kInitialTag, 1, 2);
  const OpIndex put = s.Put("k", 3, 4);
  const OpIndex cas = s.Cas("k", s.TagOf(put), 5, 6);
  s.Refused("k", s.TagOf(put), s.TagOf(cas), 7, 8);
  const OpIndex deleted = s.Delete("k", 9, 10);
  s.Get("k", s.TagOf(deleted), 11, 12);
  s.Cas("k", s.TagOf(deleted), 13, 14);
  s.Put("other \"key\"\n", 15, 0);
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kHolds);
}

TEST(JepsenExport, StaleReadIsStillAViolationAfterExport) {
  HistoryBuilder s;
  const OpIndex first = s.Put("k", 1, 2);
  s.Put("k", 3, 4);
  s.Get("k", s.TagOf(first), 5, 6);
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kViolated);
}

TEST(JepsenExport, MissedWriteIsStillAViolationAfterExport) {
  HistoryBuilder s;
  s.Get("k", kInitialTag, 1, 2);
  s.Put("k", 3, 4);
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kHolds);
  s.Get("k", kInitialTag, 5, 6);
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kViolated);
}

// Jepsen's checkers ignore failed operations. But a refused compare-and-set
// shows which version the key had, so it is exported as a read.
TEST(JepsenExport, FailedCompareAndSetIsExportedAsARead) {
  HistoryBuilder s;
  const OpIndex first = s.Put("k", 1, 2);
  s.Put("k", 3, 4);
  s.Refused("k", 99, s.TagOf(first), 5, 6);
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kViolated);
}

TEST(JepsenExport, ValuesIdentifyWritesIfVersionsAreUnknown) {
  HistoryBuilder s;
  const OpIndex first = s.Put("k", 1, 2);
  s.Put("k", 3, 4);
  s.Get("k", s.TagOf(first), 5, 6);
  for (OpIndex i = 0; i < s.history.size(); ++i) s[i].tag_known = false;
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kViolated);
}

// One client with an operation that never ends, and another one after it.
TEST(JepsenExport, ClientGetsANewProcessIdAfterAnUnknownOutcome) {
  HistoryBuilder s;
  s.client = 1;
  s.Put("k", 1, 0);
  const OpIndex put = s.Put("k", 2, 3);
  s.Get("k", s.TagOf(put), 4, 5);
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kHolds);
}

TEST(JepsenExport, FaultsAreExportedAsNemesisEvents) {
  HistoryBuilder s;
  s.Put("k", 1, 2);
  s.history.AddFault({.id = "cut",
                      .kind = "partition",
                      .target = "n1",
                      .start_ns = 1,
                      .stop_ns = 2});
  const std::string text = WriteJepsenEdn(s.history);
  EXPECT_TRUE(absl::StrContains(
      text,
      ":process :nemesis, :type :info, :f :start-partition, :value "
      "\"n1\"}"));
  EXPECT_TRUE(absl::StrContains(text, ":f :stop-partition"));
}

struct PerfettoTrack {
  std::string name;
  std::uint64_t parent = 0;
  int depth = 0;  // of open slices
  int slices = 0;
  int counts = 0;
};

// A field of a message of Protocol Buffers.
struct ProtoField {
  std::uint64_t number = 0;
  std::uint64_t integer = 0;
  std::string_view bytes;
};

std::vector<ProtoField> FieldsOf(std::string_view message) {
  std::size_t at = 0;
  const auto varint = [&] {
    std::uint64_t value = 0;
    for (int shift = 0;; shift += 7) {
      const auto byte = std::uint8_t(message.at(at++));
      value |= std::uint64_t{byte & 0x7fu} << shift;
      if (byte < 0x80) return value;
    }
  };
  std::vector<ProtoField> fields;
  while (at < message.size()) {
    const std::uint64_t key = varint();
    ProtoField& field = fields.emplace_back();
    field.number = key >> 3;
    EXPECT_LE(key & 7, 2u) << "an unknown wire type";
    if ((key & 7) == 0) {
      field.integer = varint();
    } else {
      const std::size_t size = (key & 7) == 1 ? 8 : varint();
      field.bytes = message.substr(at, size);
      at += size;
    }
  }
  EXPECT_EQ(at, message.size()) << "a truncated field";
  return fields;
}

void ReadTrack(std::string_view track,
               std::map<std::uint64_t, PerfettoTrack>* tracks) {
  std::uint64_t uuid = 0;
  PerfettoTrack read;
  for (const ProtoField& field : FieldsOf(track)) {
    if (field.number == 1) uuid = field.integer;
    if (field.number == 2) read.name = field.bytes;
    if (field.number == 5) read.parent = field.integer;
  }
  (*tracks)[uuid] = read;
}

void ReadEvent(std::string_view event,
               std::map<std::uint64_t, PerfettoTrack>* tracks) {
  std::uint64_t type = 0;
  std::uint64_t uuid = 0;
  for (const ProtoField& field : FieldsOf(event)) {
    if (field.number == 9) type = field.integer;
    if (field.number == 11) uuid = field.integer;
  }
  ASSERT_TRUE(tracks->contains(uuid)) << "an event before its track";
  PerfettoTrack& track = (*tracks)[uuid];
  track.slices += type == 1;
  track.depth += type == 1 ? 1 : (type == 2 ? -1 : 0);
  track.counts += type == 4;
  EXPECT_TRUE(track.depth == 0 || track.depth == 1) << "slices overlap";
}

std::map<std::uint64_t, PerfettoTrack> ReadTrace(const std::string& bytes) {
  std::map<std::uint64_t, PerfettoTrack> tracks;
  for (const ProtoField& packet : FieldsOf(bytes)) {
    EXPECT_EQ(packet.number, 1u);
    for (const ProtoField& field : FieldsOf(packet.bytes)) {
      if (field.number == 60) ReadTrack(field.bytes, &tracks);
      if (field.number == 11) ReadEvent(field.bytes, &tracks);
      if (field.number == 8) {
        EXPECT_GE(std::int64_t(field.integer), 0) << "a time before the start";
      }
    }
  }
  return tracks;
}

TEST(PerfettoTrace, HasTracksForFaultsNodesClientsAndLoad) {
  const RunReport report = SampleReport(200);
  int operations = 0;
  int counts = 0;
  std::vector<std::string> groups;
  for (const auto& [uuid, track] : ReadTrace(PerfettoTrace(report))) {
    EXPECT_EQ(track.depth, 0) << track.name << " has a slice without an end";
    if (track.parent == 0) groups.push_back(track.name);
    if (absl::StartsWith(track.name, "client ")) operations += track.slices;
    counts += track.counts;
  }
  EXPECT_EQ(groups,
            (std::vector<std::string>{"faults", "nodes", "clients", "load"}));
  EXPECT_EQ(operations, 200);
  EXPECT_EQ(counts, 4 * 240);
}

TEST(PerfettoTrace, HandlesNegativeTimesRejectionsAndOmissionNotes) {
  RunReport report = SampleReport(20);
  report.roles[0].from_ns = -1000;
  report.operations[0].cas_refused = true;
  report.omitted_data_note = "No scans.";
  report.operations[1].multi_key = true;
  report.operations[1].key = 0;
  report.call_texts = {{"transaction reads k1", "read k1 = v7"}};
  const std::string trace = PerfettoTrace(report);
  ReadTrace(trace);
  EXPECT_TRUE(absl::StrContains(trace, ": refused"));
  EXPECT_TRUE(absl::StrContains(trace, "No scans."));
  EXPECT_TRUE(absl::StrContains(trace, "transaction reads k1"));
  EXPECT_TRUE(absl::StrContains(trace, "read k1 = v7"));
}

}  // namespace
}  // namespace wringer::reports
