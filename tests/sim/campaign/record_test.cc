// Tests that records and parts survive a kill at any byte.
#include <fstream>

#include "tests/sim/campaign/campaign_fixture.h"

namespace wringer::sim {
namespace {

std::vector<RunRecord> ReadAll(const std::string& path, std::uint64_t* torn) {
  std::vector<RunRecord> records;
  const auto scan = ReadRecords(
      path, [&](const RunRecord& record) { records.push_back(record); });
  EXPECT_TRUE(scan.ok()) << scan.status();
  *torn = scan.ok() ? scan->corrupt_lines : 0;
  return records;
}

TEST(RunRecord, RoundTripsThroughEncoding) {
  const RunRecord record = SampleRecord(0xffff'ffff'ffff'ffff);
  const std::string line = EncodeRecord(record);
  EXPECT_EQ(line.find('\n'), std::string::npos);
  const auto again = DecodeRecord(line);
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(*again, record);
}

// Each worker reports a function only once, so the records overlap by chance.
TEST(RunRecord, FunctionCoverageMergesInAnyOrder) {
  std::vector<RunRecord> records = {SampleRecord(5), SampleRecord(9)};
  records[0].new_functions = {{"/bin/db", "log", 10, {1, 2}},
                              {"/bin/db", "", 3, {}}};
  records[1].new_functions = {{"/bin/db", "log", 10, {2, 7}}};
  EXPECT_EQ(DecodeRecord(EncodeRecord(records[0])).value(), records[0]);
  const std::map<std::uint32_t, std::uint64_t> first_seeds = {
      {1, 5}, {2, 5}, {7, 9}};
  for (const std::size_t first : {0u, 1u}) {
    Tally tally;
    tally.Add(records[first]);
    tally.Add(records[1 - first]);
    EXPECT_EQ(tally.functions_reached, 3u);
    EXPECT_EQ(tally.programs["/bin/db"]["log"].first_seeds, first_seeds);
    EXPECT_EQ(tally.programs["/bin/db"][""].function_count, 3u);
  }
}

TEST(RunRecord, RejectsTruncatedRecords) {
  const std::string line = EncodeRecord(SampleRecord(1));
  for (std::size_t size = 0; size < line.size(); ++size) {
    EXPECT_FALSE(DecodeRecord(line.substr(0, size)).ok()) << size;
  }
}

TEST(RunRecord, RejectsRecordsWithABitFlip) {
  const std::string line = EncodeRecord(SampleRecord(1));
  for (std::size_t i = 0; i < line.size(); ++i) {
    std::string damaged = line;
    damaged[i] = static_cast<char>(damaged[i] ^ 4);
    EXPECT_FALSE(DecodeRecord(damaged).ok()) << i;
  }
}

TEST(RecordLog, TornLastLineDoesNotAffectOtherRecords) {
  const Scratch scratch;
  const std::string path = scratch.path("0.jsonl");
  const std::string line = EncodeRecord(SampleRecord(2));
  for (std::size_t cut = 1; cut <= line.size(); cut += 97) {
    std::filesystem::remove(path);
    ASSERT_TRUE(RecordWriter::Open(path)->Append(SampleRecord(1)).ok());
    std::ofstream(path, std::ios::app | std::ios::binary)
        << line.substr(0, line.size() - cut);
    // The next worker appends to the same part.
    ASSERT_TRUE(RecordWriter::Open(path)->Append(SampleRecord(3)).ok());
    std::uint64_t torn = 0;
    const std::vector<RunRecord> records = ReadAll(path, &torn);
    ASSERT_EQ(records.size(), 2u) << cut;
    EXPECT_EQ(records[0].seed, 1u);
    EXPECT_EQ(records[1].seed, 3u);
    EXPECT_EQ(torn, cut < line.size() ? 1u : 0u);
  }
}

// The record was complete; only the line break is missing.
TEST(RecordLog, ReadsRecordWithoutTrailingNewline) {
  const Scratch scratch;
  const std::string path = scratch.path("0.jsonl");
  std::ofstream(path, std::ios::binary) << EncodeRecord(SampleRecord(1));
  std::uint64_t torn = 0;
  EXPECT_EQ(ReadAll(path, &torn).size(), 1u);
  ASSERT_TRUE(RecordWriter::Open(path)->Append(SampleRecord(2)).ok());
  EXPECT_EQ(ReadAll(path, &torn).size(), 2u);
  EXPECT_EQ(torn, 0u);
}

TEST(RecordLog, AppendFailsOnAFullDisk) {
  auto writer = RecordWriter::Open("/dev/full");
  ASSERT_TRUE(writer.ok()) << writer.status();
  EXPECT_FALSE(writer->Append(SampleRecord(1)).ok());
}

}  // namespace
}  // namespace wringer::sim
