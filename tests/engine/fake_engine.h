// An ordered map that keeps the contract of storage engines and nothing on any
// disk. "Durable" is a copy that outlives the engine if the test keeps it.
#ifndef WR_TESTS_ENGINE_FAKE_ENGINE_H_
#define WR_TESTS_ENGINE_FAKE_ENGINE_H_

#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "engine/base/check.h"
#include "engine/storage/storage_engine.h"

namespace wringer::fakes {

class FakeEngine : public storage::StorageEngine {
 public:
  using Map = std::map<std::string, std::string>;
  struct Image {  // what a power loss keeps
    Map map;
    SequenceNumber sequence;
  };

  explicit FakeEngine(Image* durable) : durable_(durable) {}

  absl::StatusOr<storage::RecoveryReport> Open() override {
    map_ = durable_->map;
    last_ = durable_->sequence;
    storage::RecoveryReport report;
    report.recovered_sequence = last_;
    return report;
  }

  absl::Status Apply(const storage::WriteBatch& batch, SequenceNumber seq,
                     storage::Durability) override {
    if (while_applying) while_applying();
    if (!apply_status.ok()) return apply_status;
    WR_CHECK(seq > last_);
    for (const storage::Write& w : batch.writes()) {
      switch (w.kind) {
        case storage::Write::Kind::kPut:
          map_[w.key] = w.value;
          break;
        case storage::Write::Kind::kDelete:
          map_.erase(w.key);
          break;
        case storage::Write::Kind::kDeleteRange:
          map_.erase(map_.lower_bound(w.key), map_.lower_bound(w.value));
          break;
      }
    }
    last_ = seq;
    ++batches;
    return absl::OkStatus();
  }

  absl::StatusOr<std::optional<std::string>> Get(
      Slice key, const storage::ReadView* view) override {
    const Map& map =
        view == nullptr ? map_ : static_cast<const View*>(view)->map;
    const auto it = map.find(std::string(key.data(), key.size()));
    if (it == map.end()) return std::optional<std::string>();
    return std::optional<std::string>(it->second);
  }
  absl::StatusOr<std::optional<Slice>> Find(Slice key, std::string*) override {
    const auto it = map_.find(std::string(key.data(), key.size()));
    if (it == map_.end()) return std::optional<Slice>();
    return std::optional<Slice>(it->second);
  }
  std::unique_ptr<storage::ReadView> NewReadView() override {
    return std::make_unique<View>(map_, last_);
  }
  std::unique_ptr<storage::Iterator> NewIterator(
      const storage::ReadView* view) override {
    return std::make_unique<MapIterator>(
        view == nullptr ? map_ : static_cast<const View*>(view)->map);
  }

  absl::Status Checkpoint() override {
    *durable_ = {map_, last_};
    ++checkpoints_;
    return absl::OkStatus();
  }
  SequenceNumber durable_sequence() const override {
    return durable_->sequence;
  }
  SequenceNumber last_sequence() const override { return last_; }
  std::unique_ptr<storage::Replacement> Replace() override {
    return std::make_unique<NewContents>(this);
  }
  bool HasWork() const override { return false; }
  absl::Status Work() override { return absl::OkStatus(); }
  absl::StatusOr<storage::VerifyResult> Verify(std::uint64_t) override {
    ++verified;
    if (!verify_status.ok()) return verify_status;
    return storage::VerifyResult{.round_done = true};
  }
  storage::EngineStats stats() const override {
    storage::EngineStats stats;
    stats.checkpoints = checkpoints_;
    return stats;
  }

  const Map& map() const { return map_; }
  std::function<void()> while_applying;  // may yield, as a disk would
  absl::Status apply_status;
  absl::Status verify_status;
  std::uint64_t verified = 0;
  std::uint64_t batches = 0;

 private:
  struct View : storage::ReadView {
    View(Map m, SequenceNumber s) : map(std::move(m)), at(s) {}
    SequenceNumber sequence() const override { return at; }
    Map map;
    SequenceNumber at;
  };
  class NewContents : public storage::Replacement {
   public:
    explicit NewContents(FakeEngine* engine) : engine_(engine) {}
    absl::Status Add(const storage::WriteBatch& run) override {
      for (const storage::Write& w : run.writes()) map_[w.key] = w.value;
      return absl::OkStatus();
    }
    absl::Status Commit(SequenceNumber seq) override {
      if (!engine_->apply_status.ok()) return engine_->apply_status;
      engine_->map_ = std::move(map_);
      engine_->last_ = seq;
      return engine_->Checkpoint();
    }

   private:
    FakeEngine* const engine_;
    Map map_;
  };
  class MapIterator : public storage::Iterator {
   public:
    explicit MapIterator(Map map) : map_(std::move(map)), at_(map_.end()) {}
    void Seek(Slice target) override {
      at_ = map_.lower_bound(std::string(target.data(), target.size()));
    }
    void SeekToFirst() override { at_ = map_.begin(); }
    void Next() override { ++at_; }
    void SeekBefore(Slice target) override {
      Seek(target);
      Prev();
    }
    void SeekToLast() override {
      at_ = map_.end();
      Prev();
    }
    void Prev() override {
      at_ = at_ == map_.begin() ? map_.end() : std::prev(at_);
    }
    bool Valid() const override { return at_ != map_.end(); }
    Slice key() const override { return at_->first; }
    Slice value() const override { return at_->second; }
    absl::Status status() const override { return absl::OkStatus(); }

   private:
    const Map map_;
    Map::const_iterator at_;
  };

  Image* durable_;
  Map map_;
  SequenceNumber last_;
  std::uint64_t checkpoints_ = 0;
};

}  // namespace wringer::fakes

#endif  // WR_TESTS_ENGINE_FAKE_ENGINE_H_
