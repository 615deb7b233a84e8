// Which damage to a journal looks like the write that a crash interrupted.
#include "sim/systems/kv/cluster/journal_end.h"

#include <gtest/gtest.h>

#include <string>

#include "engine/wal/log_format.h"
#include "tests/sim/world/disk/disk_fixture.h"

namespace wringer::sim {
namespace {

TEST(JournalEnd, OnlyLastRecordCanBeMistakenForATornWrite) {
  const wal::SegmentHeader header{.wal = wal::WalId{7},
                                  .number = wal::SegmentNumber{1},
                                  .start_lsn = Lsn{0},
                                  .durable_lsn = Lsn{0}};
  const wal::SegmentIdentity identity(header.wal, header.number);
  std::string segment = wal::EncodeSegmentHeader(header);
  const std::uint64_t first = segment.size();
  wal::EncodeFramedRecord(identity, {.file_offset = first}, "", "first",
                          &segment);
  // It says that all before it was durable.
  const std::uint64_t last = segment.size();
  wal::EncodeFramedRecord(identity, {.file_offset = last}, "", "last",
                          &segment);

  TestDisk d;
  const std::string journal = "/journal/wal-00000001.seg";
  const std::string log = "/wal-00000001.seg";
  ASSERT_TRUE(d.fs().MakeDirectory("/journal").ok());
  d.Install(journal, segment);
  d.Install(log, segment);
  const DurableImage image = d.disk().VisibleImage();
  const auto ends = [&image](const std::string& path, std::uint64_t offset) {
    return LooksLikeTornJournalTail(
        image, {.fault = {}, .path = path, .offset = offset});
  };
  EXPECT_FALSE(ends(journal, first));
  EXPECT_TRUE(ends(journal, last));
  EXPECT_FALSE(ends(log, last));  // the log of a replica
}

}  // namespace
}  // namespace wringer::sim
