// A fixed sequence of batches, and what an engine on a faulty disk made of it.
#ifndef WR_TESTS_ENGINE_STORAGE_HISTORY_H_
#define WR_TESTS_ENGINE_STORAGE_HISTORY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sim/world/disk/sim_disk.h"
#include "tests/engine/storage/storage_testing.h"

namespace wringer::storage {

inline constexpr std::uint64_t kBatches = 60;

inline WriteBatch BatchAt(std::uint64_t seq) {
  RandomStream random(seq, PurposeId("test.lost_write"));
  WriteBatch batch = RandomBatch(&random, seq);
  batch.Put("large" + std::to_string(7 * seq % 20),
            std::to_string(seq) + std::string(500, 'v'));
  return batch;
}

// The contents after each batch.
inline const std::vector<Model>& History() {
  static const std::vector<Model> kHistory = [] {
    std::vector<Model> history(1);
    for (std::uint64_t seq = 1; seq <= kBatches; ++seq) {
      history.push_back(history.back());
      ApplyToModel(BatchAt(seq), &history.back());
    }
    return history;
  }();
  return kHistory;
}

enum class Outcome { kRight, kNoticed, kWrong };

// REQUIRES: an error that a damaged disk may cause.
inline Outcome OutcomeOf(const absl::Status& status) {
  // An engine that found damage refuses later writes.
  EXPECT_TRUE(absl::IsDataLoss(status) || absl::IsUnavailable(status) ||
              absl::IsFailedPrecondition(status))
      << status;
  return Outcome::kNoticed;
}

// Reads everything, and compares it with the contents after batch `seq`.
inline Outcome ReadAt(EngineBoot* boot, std::uint64_t seq) {
  const absl::StatusOr<Model> read = boot->Read();
  if (!read.ok()) return OutcomeOf(read.status());
  return *read == History().at(seq) ? Outcome::kRight : Outcome::kWrong;
}

// A disk whose seed decides which page a fault hits.
inline sim::DiskOptions DiskFor(std::uint64_t seed) {
  sim::DiskOptions options =
      sim::MakeDiskOptions("ext4-ordered", "perfect").value();
  options.seed = seed;
  return options;
}

// Lets the engine do up to 50 steps of its background work.
inline void DoWork(EngineBoot* boot) {
  boot->Do([](StorageEngine& e) {
    for (int i = 0; i < 50 && e.HasWork(); ++i) {
      if (!e.Work().ok()) break;
    }
  });
}

}  // namespace wringer::storage

#endif  // WR_TESTS_ENGINE_STORAGE_HISTORY_H_
