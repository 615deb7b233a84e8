// Files for other tools: a Jepsen history keeps the verdict, and a Perfetto
// trace has the run's tracks with slices that begin and end.
#include <gtest/gtest.h>

#include <map>
#include <protozero/pbf_reader.hpp>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "reports/check/check_foreign.h"
#include "reports/check/check_result.h"
#include "reports/history/import.h"
#include "reports/history/jepsen_writer.h"
#include "reports/render/perfetto.h"
#include "tests/reports/page_sample.h"
#include "tests/reports/sketch.h"

namespace wringer::reports {
namespace {

CheckStatus VerdictOfExport(const History& history) {
  const absl::StatusOr<ForeignHistory> read =
      ImportJepsenEdn(WriteJepsenEdn(history), {});
  EXPECT_TRUE(read.ok()) << read.status();
  return read.ok() ? CheckForeign(*read).status : CheckStatus::kInconclusive;
}

TEST(JepsenExport, ALinearizableHistoryStaysOne) {
  Sketch s;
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

TEST(JepsenExport, AStaleReadStaysOne) {
  Sketch s;
  const OpIndex first = s.Put("k", 1, 2);
  s.Put("k", 3, 4);
  s.Get("k", s.TagOf(first), 5, 6);
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kViolated);
}

TEST(JepsenExport, AReadThatMissesAWriteStaysOne) {
  Sketch s;
  s.Get("k", kInitialTag, 1, 2);
  s.Put("k", 3, 4);
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kHolds);
  s.Get("k", kInitialTag, 5, 6);
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kViolated);
}

// Jepsen's checkers ignore failed operations. But a refused compare-and-set
// shows which version the key had, so it is exported as a read.
TEST(JepsenExport, ARefusedCompareAndSetIsARead) {
  Sketch s;
  const OpIndex first = s.Put("k", 1, 2);
  s.Put("k", 3, 4);
  s.Refused("k", 99, s.TagOf(first), 5, 6);
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kViolated);
}

TEST(JepsenExport, WithoutTagsValuesTellVersionsApart) {
  Sketch s;
  const OpIndex first = s.Put("k", 1, 2);
  s.Put("k", 3, 4);
  s.Get("k", s.TagOf(first), 5, 6);
  for (OpIndex i = 0; i < s.history.size(); ++i) s[i].tag_known = false;
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kViolated);
}

// One client with an operation that never ends, and another one after it.
TEST(JepsenExport, AClientGoesOnAsANewProcess) {
  Sketch s;
  s.client = 1;
  s.Put("k", 1, 0);
  const OpIndex put = s.Put("k", 2, 3);
  s.Get("k", s.TagOf(put), 4, 5);
  EXPECT_EQ(VerdictOfExport(s.history), CheckStatus::kHolds);
}

TEST(JepsenExport, FaultsAreOfTheNemesis) {
  Sketch s;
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

void ReadTrack(protozero::pbf_reader track,
               std::map<std::uint64_t, PerfettoTrack>* tracks) {
  std::uint64_t uuid = 0;
  PerfettoTrack read;
  while (track.next()) {
    if (track.tag() == 1) {
      uuid = track.get_uint64();
    } else if (track.tag() == 2) {
      read.name = track.get_string();
    } else if (track.tag() == 5) {
      read.parent = track.get_uint64();
    } else {
      track.skip();
    }
  }
  (*tracks)[uuid] = read;
}

void ReadEvent(protozero::pbf_reader event,
               std::map<std::uint64_t, PerfettoTrack>* tracks) {
  std::int32_t type = 0;
  std::uint64_t uuid = 0;
  while (event.next()) {
    if (event.tag() == 9) {
      type = event.get_enum();
    } else if (event.tag() == 11) {
      uuid = event.get_uint64();
    } else {
      event.skip();
    }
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
  protozero::pbf_reader trace(bytes);
  while (trace.next(1)) {
    protozero::pbf_reader packet = trace.get_message();
    while (packet.next()) {
      if (packet.tag() == 60) {
        ReadTrack(packet.get_message(), &tracks);
      } else if (packet.tag() == 11) {
        ReadEvent(packet.get_message(), &tracks);
      } else if (packet.tag() == 8) {
        EXPECT_GE(packet.get_int64(), 0) << "a time before the start";
      } else {
        packet.skip();
      }
    }
  }
  return tracks;
}

TEST(PerfettoTrace, HasATrackForEachPartOfTheRun) {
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

TEST(PerfettoTrace, BeginsAtZeroAndNamesRefusalsAndGaps) {
  RunReport report = SampleReport(20);
  report.roles[0].from_ns = -1000;
  report.operations[0].refused = true;
  report.left_out = "No scans.";
  report.operations[1].many_keys = true;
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
