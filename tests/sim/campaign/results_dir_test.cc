#include <fstream>

#include "tests/sim/campaign/campaign_fixture.h"

namespace wringer::sim {
namespace {

namespace fs = std::filesystem;

TEST(ResultsDir, LatestSymlinkPointsToNewestDirectory) {
  const Scratch scratch;
  const auto first = ResultsDir::Create(scratch.path(), "sweep-a");
  ASSERT_TRUE(first.ok()) << first.status();
  const auto second = ResultsDir::Create(scratch.path(), "sweep-a");
  ASSERT_TRUE(second.ok()) << second.status();
  EXPECT_NE(first->path(), second->path());
  EXPECT_TRUE(fs::equivalent(scratch.path("latest"), second->path()));
}

TEST(ResultsDir, IsLockedWhileInUseByACampaign) {
  const Scratch scratch;
  std::string path;
  {
    const auto held = ResultsDir::Create(scratch.path(), "sweep-a");
    ASSERT_TRUE(held.ok());
    path = held->path();
    EXPECT_EQ(ResultsDir::Open(path).status().code(),
              absl::StatusCode::kFailedPrecondition);
  }
  EXPECT_TRUE(ResultsDir::Open(path).ok());
}

TEST(ResultsDir, OpensThroughTheLatestSymlink) {
  const Scratch scratch;
  std::string path;
  {
    path = ResultsDir::Create(scratch.path(), "sweep-a")->path();
  }
  const auto opened = ResultsDir::Open(scratch.path("latest"));
  ASSERT_TRUE(opened.ok()) << opened.status();
  EXPECT_TRUE(fs::equivalent(opened->path(), path));
}

TEST(ResultsDir, ResolvesEquivalentPathsToTheLatestSymlink) {
  const Scratch scratch;
  const std::string path =
      ResultsDir::Create(scratch.path(), "sweep-a")->path();
  fs::create_symlink("latest", scratch.path("mine"));
  for (const char* name : {"latest/", "latest//", "latest/.", "mine"}) {
    EXPECT_EQ(ResolveResultsPath(scratch.path(name)), path) << name;
  }
}

TEST(ResultsDir, OpenFailsOnDirectoryWithoutResults) {
  const Scratch scratch;
  EXPECT_EQ(ResultsDir::Open(scratch.path()).status().code(),
            absl::StatusCode::kNotFound);
}

void CreateFinished(const fs::path& directory) {
  fs::create_directories(directory / "parts");
  ASSERT_TRUE(ResultsDir::Open(directory)->MarkFinished().ok());
}

TEST(ResultsDir, PruningKeepsNewestAndUnrelatedDirectories) {
  const Scratch scratch;
  for (const char* name :
       {"2026-01-01-000000-sweep-a", "2026-01-02-000000-sweep-a",
        "2026-01-03-000000-sweep-a", "2025-01-01-000000-run-a", "my-notes"}) {
    CreateFinished(scratch.path(name));
  }
  fs::create_symlink("2026-01-01-000000-sweep-a", scratch.path("latest"));
  EXPECT_EQ(PruneResults(scratch.path(), "sweep", 1), 1u);
  EXPECT_TRUE(fs::exists(scratch.path("2026-01-01-000000-sweep-a")));
  EXPECT_FALSE(fs::exists(scratch.path("2026-01-02-000000-sweep-a")));
  EXPECT_TRUE(fs::exists(scratch.path("2026-01-03-000000-sweep-a")));
  EXPECT_TRUE(fs::exists(scratch.path("2025-01-01-000000-run-a")));
  EXPECT_TRUE(fs::exists(scratch.path("my-notes")));
}

TEST(ResultsDir, PruningKeepsTheNewestOfManySweepsInOneSecond) {
  const Scratch scratch;
  constexpr std::size_t kKeep = 20;
  std::vector<std::string> newest_first;
  for (int sweep = 1; sweep <= 120; ++sweep) {
    const auto path = MakeDatedDirectory(scratch.path(), "sweep-a");
    ASSERT_TRUE(path.ok()) << path.status();
    CreateFinished(*path);
    newest_first.insert(newest_first.begin(), *path);
    if (newest_first.size() > kKeep) newest_first.pop_back();
    PruneResults(scratch.path(), "sweep", kKeep);
    ASSERT_EQ(ListResults(scratch.path()), newest_first) << "sweep " << sweep;
  }
}

TEST(ResultsDir, PruningKeepsUnfinishedSweepsAndUserFiles) {
  const Scratch scratch;
  const fs::path killed = scratch.path("2026-01-01-000000-sweep-a");
  const fs::path passed = scratch.path("2026-01-02-000000-sweep-a");
  const fs::path resumed = scratch.path("2026-01-03-000000-sweep-a");
  fs::create_directories(killed / "parts");
  std::ofstream(killed / "parts/0.jsonl") << EncodeRecord({}) << "\n";
  CreateFinished(passed);
  CreateFinished(resumed);
  ASSERT_TRUE(ResultsDir::OpenForPart(resumed, {1, 2}).ok());
  std::ofstream(passed / "notes.txt") << "mine";
  EXPECT_EQ(PruneResults(scratch.path(), "sweep", 0), 1u);
  EXPECT_TRUE(fs::exists(killed / "parts/0.jsonl"));
  EXPECT_TRUE(fs::exists(resumed / "parts"));
  EXPECT_TRUE(fs::exists(passed / "notes.txt"));
  EXPECT_FALSE(fs::exists(passed / "parts"));
}

TEST(ResultsDir, PruningKeepsSavedFailures) {
  const Scratch scratch;
  const fs::path old = scratch.path("2026-01-01-000000-sweep-a");
  CreateFinished(old);
  fs::create_directories(old / "findings" / "lost-ack-k1");
  fs::create_directory(scratch.path("2026-01-02-000000-sweep-a"));
  EXPECT_EQ(PruneResults(scratch.path(), "sweep", 1), 1u);
  EXPECT_TRUE(fs::exists(old / "findings" / "lost-ack-k1"));
  EXPECT_FALSE(fs::exists(old / "parts"));
  EXPECT_EQ(PruneResults(scratch.path(), "sweep", 1), 0u);
}

}  // namespace
}  // namespace wringer::sim
