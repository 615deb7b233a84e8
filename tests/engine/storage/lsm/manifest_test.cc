// engine/storage/lsm/manifest: edits, torn ends and damage.
#include "engine/storage/lsm/manifest.h"

#include <string>

#include "gtest/gtest.h"
#include "tests/engine/fake_disk.h"

namespace wringer::storage::lsm {
namespace {

Edit EditOf(std::uint64_t sequence) {
  Edit edit{.journal_base = {.generation = 1,
                             .sequence = SequenceNumber{sequence},
                             .wal_id = wal::WalId{77}},
            .next_table_number = sequence + 10};
  edit.removed_tables = {sequence};
  edit.added_tables.push_back({.level = 2,
                               .run = 4,
                               .meta = {.number = sequence + 1,
                                        .bytes = 1000,
                                        .entries = 10,
                                        .deletions = sequence % 2 * 3,
                                        .has_range_deletes = true,
                                        .begin = "a",
                                        .end = "b"}});
  return edit;
}

// A manifest of three records. Each call of the disk takes no time, so no fiber
// is needed.
class ManifestTest : public ::testing::Test {
 protected:
  ManifestTest()
      : space_(&disk_, /*processor=*/nullptr, "/db", Options()),
        manifest_(&space_) {
    EXPECT_TRUE(disk_.MakeDirectory("/db").ok());
    EXPECT_TRUE(manifest_.Rewrite(EditOf(1)).ok());
    EXPECT_TRUE(manifest_.Append(EditOf(2)).ok());
    EXPECT_TRUE(manifest_.Append(EditOf(3)).ok());
  }
  std::string bytes() const { return disk_.Contents("/db/manifest"); }

  fakes::FakeDisk disk_;
  TableContext space_;
  Manifest manifest_;
};

TEST_F(ManifestTest, ReadsBackEveryEdit) {
  const auto contents = ParseManifest(bytes());
  ASSERT_TRUE(contents.ok()) << contents.status();
  EXPECT_TRUE(contents->sealed);
  EXPECT_EQ(contents->torn_bytes, 0u);
  ASSERT_EQ(contents->edits.size(), 3u);
  const Edit& last = contents->edits.back();
  EXPECT_EQ(last.journal_base.sequence, SequenceNumber{3});
  EXPECT_EQ(last.journal_base.wal_id, wal::WalId{77});
  EXPECT_EQ(last.removed_tables, EditOf(3).removed_tables);
  EXPECT_EQ(last.added_tables, EditOf(3).added_tables);
}

TEST_F(ManifestTest, CorruptionIsDataLossUnlessInAnUnsealedTail) {
  const std::string whole = bytes();
  constexpr std::size_t kSealBytes = 8;
  for (std::size_t at = 0; at < whole.size(); ++at) {
    std::string corrupt = whole;
    corrupt[at] = static_cast<char>(corrupt[at] ^ 0x20);
    const auto contents = ParseManifest(corrupt);
    if (at < whole.size() - kSealBytes) {
      ASSERT_TRUE(absl::IsDataLoss(contents.status())) << at;
    } else {
      ASSERT_TRUE(contents.ok());
      EXPECT_EQ(contents->edits.size(), 3u) << "only the seal is lost";
      EXPECT_FALSE(contents->sealed);
    }
  }
  // Without its seal the last edit may have been in flight at a crash.
  const std::size_t sealed = whole.size() - kSealBytes;
  const auto torn = ParseManifest(whole.substr(0, sealed - 3));
  ASSERT_TRUE(torn.ok()) << torn.status();
  EXPECT_EQ(torn->edits.size(), 2u);
  EXPECT_GT(torn->torn_bytes, 0u);
}

TEST_F(ManifestTest, VerifyFindsThatASyncedEditWasLost) {
  std::uint64_t read = 0;
  ASSERT_TRUE(manifest_.Verify(&read).ok());
  const std::string before = bytes();
  ASSERT_TRUE(manifest_.Append(EditOf(4)).ok());
  for (const std::string& rest : {std::string(), std::string(40, '\0')}) {
    disk_.SetContents("/db/manifest", before + rest);
    EXPECT_TRUE(absl::IsDataLoss(manifest_.Verify(&read)));
  }
}

TEST_F(ManifestTest, FailedAppendRequiresRewritingTheFile) {
  disk_.set_capacity(1);
  EXPECT_TRUE(absl::IsResourceExhausted(manifest_.Append(EditOf(4))));
  EXPECT_FALSE(manifest_.CanAppend());
  EXPECT_TRUE(absl::IsResourceExhausted(manifest_.Rewrite(EditOf(4))));
  disk_.set_capacity(1 << 20);
  ASSERT_TRUE(manifest_.Rewrite(EditOf(4)).ok());
  EXPECT_TRUE(manifest_.CanAppend());
  EXPECT_EQ(ParseManifest(bytes())->edits.size(), 1u);
}

TEST_F(ManifestTest, StaleRecordsAreIgnoredAfterARewrite) {
  const std::string old = bytes();
  ASSERT_TRUE(manifest_.Rewrite(EditOf(1)).ok());
  const std::string fresh = bytes();
  ASSERT_LT(fresh.size(), old.size());
  const auto contents = ParseManifest(fresh + old.substr(fresh.size()));
  ASSERT_TRUE(contents.ok()) << contents.status();
  EXPECT_EQ(contents->edits.size(), 1u);
}

TEST_F(ManifestTest, IsRewrittenWhenItIsTooLong) {
  int appended = 0;
  for (; manifest_.CanAppend() && appended < 10000; ++appended) {
    ASSERT_TRUE(manifest_.Append(EditOf(5)).ok());
  }
  EXPECT_GT(appended, 100);
  EXPECT_LT(appended, 10000);
}

}  // namespace
}  // namespace wringer::storage::lsm
