// Iterators that go in both directions, beside an ordered map: part of the
// tests in conformance.h.
#ifndef WR_TESTS_ENGINE_STORAGE_WALKS_H_
#define WR_TESTS_ENGINE_STORAGE_WALKS_H_

#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/engine/storage/storage_testing.h"

namespace wringer::storage {

// An iterator, and where it must be in a model of the same contents.
class Walk {
 public:
  Walk(std::unique_ptr<Iterator> it, Model model)
      : it_(std::move(it)), model_(std::move(model)), at_(model_.end()) {}

  // Usually continues in the same direction. Call it on a fiber.
  void Step(RandomStream* random) {
    const std::uint64_t choice = random->Below(40);
    const std::string key = "k" + std::to_string(random->Below(20)) +
                            std::string(random->Below(2), '\0');
    if (choice < 3) back_ = !back_;
    if (choice == 4) {
      it_->SeekToFirst();
      at_ = model_.begin();
    } else if (choice == 5) {
      it_->SeekToLast();
      at_ = model_.end();
      StepBack();
    } else if (choice == 6 || (at_ == model_.end() && !back_)) {
      it_->Seek(key);
      at_ = model_.lower_bound(key);
    } else if (choice == 7 || at_ == model_.end()) {
      it_->SeekBefore(key);
      at_ = model_.lower_bound(key);
      StepBack();
    } else if (back_) {
      it_->Prev();
      StepBack();
    } else {
      it_->Next();
      ++at_;
    }
    Check();
  }

 private:
  void StepBack() {
    at_ = at_ == model_.begin() ? model_.end() : std::prev(at_);
  }
  void Check() {
    ASSERT_TRUE(it_->status().ok()) << it_->status();
    ASSERT_EQ(it_->Valid(), at_ != model_.end());
    if (!it_->Valid()) return;
    ASSERT_EQ(it_->key(), at_->first);
    ASSERT_EQ(it_->value(), at_->second);
  }

  const std::unique_ptr<Iterator> it_;
  const Model model_;
  Model::const_iterator at_;
  bool back_ = false;
};

class StorageWalks : public ::testing::TestWithParam<std::string> {
 protected:
  EngineOptions Options() const {
    return SmallOptions(GetParam(), /*journal=*/true,
                        /*checkpoint_bytes=*/2000);
  }
  fakes::FakeDisk disk_;
};

TEST_P(StorageWalks, IteratorsMatchAnOrderedMapDuringWrites) {
  EngineBoot boot(&disk_, Options());
  RandomStream random(6, PurposeId("test.storage_walks"));
  Model model;
  std::vector<std::unique_ptr<Walk>> walks;
  for (std::uint64_t seq = 1; seq <= 600 && !HasFatalFailure(); ++seq) {
    WriteBatch batch = RandomBatch(&random, seq);
    if (seq % 9 == 0) {  // in pages of its own
      batch.Put("k" + std::to_string(random.Below(20)),
                std::string(900, 'l') + std::to_string(seq));
    }
    ASSERT_TRUE(boot.Apply(batch, seq, Durability::kMemory).ok());
    ApplyToModel(batch, &model);
    boot.Do([&](StorageEngine& e) {
      if (random.Below(4) == 0 && e.HasWork()) {
        ASSERT_TRUE(e.Work().ok());
      }
      if (random.Below(40) == 0) {
        ASSERT_TRUE(e.Checkpoint().ok());
      }
      auto walk = std::make_unique<Walk>(e.NewIterator(), model);
      if (walks.size() < 8) {
        walks.push_back(std::move(walk));
      } else {
        walks[random.Below(walks.size())] = std::move(walk);
      }
      for (int i = 0; i < 60 && !HasFatalFailure(); ++i) {
        walks[random.Below(walks.size())]->Step(&random);
      }
    });
  }
}

// Many leaves, blocks and tables, without other changes in between.
TEST_P(StorageWalks, ReverseIterationReturnsKeysInDescendingOrder) {
  EngineBoot boot(&disk_, Options());
  Model model;
  for (std::uint64_t seq = 1; seq <= 300; ++seq) {
    const std::string key = std::to_string(seq * 7919 % 1000);
    ASSERT_TRUE(boot.Put(key, std::to_string(seq), seq).ok());
    model[key] = std::to_string(seq);
  }
  WriteBatch batch;
  batch.DeleteRange("3", "45");
  ASSERT_TRUE(boot.Apply(batch, 301).ok());
  ApplyToModel(batch, &model);
  for (const bool merged : {false, true}) {
    boot.Do([&](StorageEngine& e) {
      while (merged && e.HasWork()) ASSERT_TRUE(e.Work().ok());
      if (merged) {
        ASSERT_TRUE(e.Checkpoint().ok());
      }
      const auto it = e.NewIterator();
      auto expected = model.rbegin();
      for (it->SeekToLast(); it->Valid(); it->Prev(), ++expected) {
        ASSERT_NE(expected, model.rend());
        ASSERT_EQ(it->key(), expected->first);
        ASSERT_EQ(it->value(), expected->second);
      }
      ASSERT_TRUE(it->status().ok()) << it->status();
      ASSERT_EQ(expected, model.rend());
    });
  }
}

TEST_P(StorageWalks, IteratorIsInvalidBeforeTheFirstKey) {
  EngineBoot boot(&disk_, Options());
  boot.Do([](StorageEngine& e) {
    const auto it = e.NewIterator();
    it->SeekToLast();
    EXPECT_FALSE(it->Valid());
    it->SeekBefore("x");
    EXPECT_FALSE(it->Valid());
  });
  ASSERT_TRUE(boot.Apply(BatchOf({{"b", "1"}, {"d", "2"}}), 1).ok());
  boot.Do([](StorageEngine& e) {
    const auto it = e.NewIterator();
    it->SeekBefore("b");
    EXPECT_FALSE(it->Valid());
    it->SeekBefore("d");
    ASSERT_TRUE(it->Valid());
    EXPECT_EQ(it->key(), "b");
    it->Prev();
    EXPECT_FALSE(it->Valid());
  });
}

}  // namespace wringer::storage

#endif  // WR_TESTS_ENGINE_STORAGE_WALKS_H_
