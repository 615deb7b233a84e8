// Shared by the tests of storage engines: one boot of an engine by its name.
#ifndef WR_TESTS_ENGINE_STORAGE_STORAGE_TESTING_H_
#define WR_TESTS_ENGINE_STORAGE_STORAGE_TESTING_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "engine/base/random.h"
#include "engine/storage/factory.h"
#include "gtest/gtest.h"
#include "tests/engine/fake_disk.h"
#include "tests/engine/test_node.h"

namespace wringer::storage {

using Model = std::map<std::string, std::string>;

inline SequenceNumber Seq(std::uint64_t n) { return SequenceNumber{n}; }

inline void ApplyToModel(const WriteBatch& batch, Model* model) {
  for (const Write& w : batch.writes()) {
    switch (w.kind) {
      case Write::Kind::kPut:
        (*model)[w.key] = w.value;
        break;
      case Write::Kind::kDelete:
        model->erase(w.key);
        break;
      case Write::Kind::kDeleteRange:
        if (w.key < w.value) {
          model->erase(model->lower_bound(w.key), model->lower_bound(w.value));
        }
        break;
    }
  }
}

inline WriteBatch BatchOf(const Model& model) {
  WriteBatch batch;
  for (const auto& [key, value] : model) batch.Put(key, value);
  return batch;
}

// Replaces the contents of `engine` in runs of two keys.
inline absl::Status ReplaceContents(StorageEngine& engine, const Model& model,
                                    SequenceNumber seq) {
  const auto replacement = engine.Replace();
  WriteBatch run;
  for (const auto& [key, value] : model) {
    run.Put(key, value);
    if (run.writes().size() < 2) continue;
    const absl::Status added = replacement->Add(run);
    if (!added.ok()) return added;
    run.Clear();
  }
  const absl::Status added = replacement->Add(run);
  return added.ok() ? replacement->Commit(seq) : added;
}

// A few of every kind of write on a small key space.
inline WriteBatch RandomBatch(RandomStream* random, std::uint64_t tag) {
  WriteBatch batch;
  const std::uint64_t writes = 1 + random->Below(4);
  for (std::uint64_t i = 0; i < writes; ++i) {
    const std::string key = "k" + std::to_string(random->Below(20));
    switch (random->Below(8)) {
      case 0:
        batch.DeleteRange(key, "k" + std::to_string(random->Below(20)));
        break;
      case 1:
      case 2:
        batch.Delete(key);
        break;
      default:
        batch.Put(key, std::to_string(tag) + "/" + std::to_string(i) +
                           std::string(random->Below(40), 'v'));
    }
  }
  return batch;
}

// Options whose thresholds are so small that short tests reach checkpoints,
// flushes, compactions and splits.
inline EngineOptions SmallOptions(const std::string& engine, bool journal,
                                  std::uint64_t checkpoint_bytes) {
  EngineOptions options;
  options.engine = engine;
  options.journal = journal;
  options.checkpoint_bytes = checkpoint_bytes;
  options.lsm.memtable_bytes = checkpoint_bytes;
  options.lsm.block_bytes = 256;
  options.lsm.table_bytes = 1 << 10;
  options.lsm.cache_bytes = 2 << 10;
  options.lsm.level_bytes = 2 << 10;
  options.lsm.level_ratio = 2;
  options.btree.page_bytes = 1 << 10;
  options.btree.cache_bytes = 8 << 10;
  options.sqlite.page_bytes = 1 << 10;
  options.sqlite.cache_bytes = 20 << 10;
  return options;
}

// One round of Verify, in small steps. Call it on a fiber.
inline absl::Status VerifyAll(StorageEngine& engine) {
  for (int calls = 0; calls < 10'000; ++calls) {
    const absl::StatusOr<VerifyResult> verified = engine.Verify(700);
    if (!verified.ok()) return verified.status();
    if (verified->round_done) return absl::OkStatus();
  }
  return absl::UnknownError("the round does not end");
}

class EngineBoot {
 public:
  EngineBoot(env::FileSystem* disk, EngineOptions options,
             LogBarrier barrier = nullptr)
      : node_(disk) {
    options.directory = "/n1/data";
    auto made = NewStorageEngine(options, node_.env(), std::move(barrier));
    EXPECT_TRUE(made.ok()) << made.status();
    engine_ = *std::move(made);
    node_.Run([this] { report_ = engine_->Open(); });
  }
  ~EngineBoot() {
    node_.Kill();
    engine_.reset();
  }

  // Runs `body` on a fiber, and the node until it is idle.
  void Do(absl::AnyInvocable<void(StorageEngine&)> body) {
    node_.Run([this, &body] { body(*engine_); }, kMillisecond);
    while (const Nanos busy = node_.runtime().cpu_time() - awaited_cpu_) {
      awaited_cpu_ += busy;
      node_.Wait(busy);
    }
  }
  absl::Status Apply(const WriteBatch& batch, std::uint64_t seq,
                     Durability durability = Durability::kDurable) {
    absl::Status status = absl::UnknownError("did not finish");
    Do([&](StorageEngine& e) {
      status = e.Apply(batch, Seq(seq), durability);
    });
    return status;
  }
  absl::Status Put(const std::string& key, const std::string& value,
                   std::uint64_t seq,
                   Durability durability = Durability::kDurable) {
    WriteBatch batch;
    batch.Put(key, value);
    return Apply(batch, seq, durability);
  }
  // Everything the engine holds at `view`, by iteration.
  absl::StatusOr<Model> Read(const ReadView* view = nullptr) {
    Model model;
    absl::Status status;
    Do([&](StorageEngine& e) {
      auto it = e.NewIterator(view);
      std::string last;
      for (it->SeekToFirst(); it->Valid(); it->Next()) {
        const std::string key(it->key().data(), it->key().size());
        EXPECT_TRUE(model.empty() || last < key) << "keys ascend";
        last = key;
        model[key] = std::string(it->value().data(), it->value().size());
      }
      status = it->status();
    });
    if (!status.ok()) return status;
    return model;
  }
  Model Contents(const ReadView* view = nullptr) {
    absl::StatusOr<Model> model = Read(view);
    EXPECT_TRUE(model.ok()) << model.status();
    return model.ok() ? *std::move(model) : Model();
  }
  std::optional<std::string> Get(const std::string& key,
                                 const ReadView* view = nullptr) {
    std::optional<std::string> value;
    Do([&](StorageEngine& e) {
      auto got = e.Get(key, view);
      EXPECT_TRUE(got.ok()) << got.status();
      if (got.ok()) value = *got;
    });
    return value;
  }

  StorageEngine& engine() { return *engine_; }
  fakes::TestNode& node() { return node_; }
  bool opened() const { return report_.ok(); }
  const absl::Status& status() const { return report_.status(); }
  const RecoveryReport& report() const { return *report_; }

 private:
  fakes::TestNode node_;
  Nanos awaited_cpu_ = 0;
  std::unique_ptr<StorageEngine> engine_;
  absl::StatusOr<RecoveryReport> report_ = absl::UnknownError("not opened");
};

}  // namespace wringer::storage

#endif  // WR_TESTS_ENGINE_STORAGE_STORAGE_TESTING_H_
