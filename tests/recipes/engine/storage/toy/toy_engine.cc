// A storage engine as small as the contract allows: all data in one ordered
// map, which is copied on the first write after a read view was made, and
// written to one file as a whole.
//
// File "image": u32 CRC-32C of the rest; u64 generation, sequence number and id
// of the journal that it was made with; the contents as one batch of puts
// (batch_codec.h). It is written as "image.new" and then renamed.
#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/base/status_macros.h"
#include "engine/storage/batch_codec.h"
#include "engine/storage/device_file.h"
#include "engine/storage/journal.h"
#include "engine/storage/options.h"
#include "engine/storage/storage_engine.h"
#include "engine/wal/segment.h"

namespace wringer::storage::toy {
namespace {

using Map = std::map<std::string, std::string, std::less<>>;

void ApplyTo(const WriteBatch& batch, Map* map) {
  for (const Write& write : batch.writes()) {
    switch (write.kind) {
      case Write::Kind::kPut:
        (*map)[write.key] = write.value;
        break;
      case Write::Kind::kDelete:
        map->erase(write.key);
        break;
      case Write::Kind::kDeleteRange:
        if (write.key < write.value) {
          map->erase(map->lower_bound(write.key),
                     map->lower_bound(write.value));
        }
        break;
    }
  }
}

struct View final : ReadView {
  View(std::shared_ptr<const Map> contents, SequenceNumber at)
      : map(std::move(contents)), seq(at) {}
  SequenceNumber sequence() const override { return seq; }
  const std::shared_ptr<const Map> map;
  const SequenceNumber seq;
};

class MapIterator final : public Iterator {
 public:
  explicit MapIterator(std::shared_ptr<const Map> map)
      : map_(std::move(map)), at_(map_->end()) {}
  void Seek(Slice target) override { at_ = map_->lower_bound(target); }
  void SeekToFirst() override { at_ = map_->begin(); }
  void Next() override { ++at_; }
  void SeekBefore(Slice target) override {
    Seek(target);
    Prev();
  }
  void SeekToLast() override {
    at_ = map_->end();
    Prev();
  }
  void Prev() override {
    at_ = at_ == map_->begin() ? map_->end() : std::prev(at_);
  }
  bool Valid() const override { return at_ != map_->end(); }
  Slice key() const override { return at_->first; }
  Slice value() const override { return at_->second; }
  absl::Status status() const override { return absl::OkStatus(); }

 private:
  const std::shared_ptr<const Map> map_;
  Map::const_iterator at_;
};

class ToyEngine final : public StorageEngine {
 public:
  ToyEngine(const EngineOptions& options, env::Env* env, LogBarrier barrier)
      : options_(options),
        files_(env->files),
        barrier_(std::move(barrier)),
        journal_(options.journal, options.wal, options.directory + "/journal",
                 env),
        writing_(env->fibers) {}

  absl::StatusOr<RecoveryReport> Open() override;
  absl::Status Apply(const WriteBatch& batch, SequenceNumber seq,
                     Durability durability) override;

  absl::StatusOr<std::optional<std::string>> Get(
      Slice key, const ReadView* view) override {
    const Map& map = view == nullptr ? *map_ : *At(view);
    const auto found = map.find(key);
    if (found == map.end()) return std::optional<std::string>();
    return std::optional<std::string>(found->second);
  }
  absl::StatusOr<std::optional<Slice>> Find(Slice key, std::string*) override {
    const auto found = map_->find(key);
    if (found == map_->end()) return std::optional<Slice>();
    return std::optional<Slice>(found->second);
  }
  std::unique_ptr<ReadView> NewReadView() override {
    return std::make_unique<View>(map_, last_);
  }
  std::unique_ptr<Iterator> NewIterator(const ReadView* view) override {
    return std::make_unique<MapIterator>(view == nullptr ? map_ : At(view));
  }

  absl::Status Checkpoint() override {
    env::MutexLock lock(&writing_);
    unsaved_bytes_ = 0;
    const Lsn covered = journal_.end();
    WR_RETURN_IF_ERROR(Save(map_, {.generation = journal_.generation(),
                                   .sequence = last_,
                                   .wal_id = journal_.id()}));
    journal_.DropBefore(covered);
    return absl::OkStatus();
  }
  SequenceNumber durable_sequence() const override {
    return std::max(saved_.sequence, journal_.synced_sequence());
  }
  SequenceNumber last_sequence() const override { return last_; }
  std::unique_ptr<Replacement> Replace() override;

  bool HasWork() const override {
    return unsaved_bytes_ >= options_.checkpoint_bytes;
  }
  absl::Status Work() override {
    return HasWork() ? Checkpoint() : absl::OkStatus();
  }
  absl::StatusOr<VerifyResult> Verify(std::uint64_t budget) override;
  EngineStats stats() const override { return {.keys = map_->size()}; }

 private:
  friend class NewContents;

  static const std::shared_ptr<const Map>& At(const ReadView* view) {
    return static_cast<const View*>(view)->map;
  }
  std::string Path(const char* name) const {
    return options_.directory + "/" + name;
  }
  absl::Status Load();
  // Makes the image durable under its name.
  absl::Status Save(std::shared_ptr<const Map> map,
                    const Journal::BaseCheckpoint& base);
  absl::Status ReplaceBy(std::shared_ptr<Map> map, SequenceNumber seq);

  const EngineOptions options_;
  env::FileSystem* const files_;
  const LogBarrier barrier_;
  std::shared_ptr<Map> map_ = std::make_shared<Map>();  // shared with views
  SequenceNumber last_;
  Journal journal_;
  env::Mutex writing_;  // of the image
  Journal::BaseCheckpoint saved_;
  std::uint64_t unsaved_bytes_ = 0;
};

absl::StatusOr<RecoveryReport> ToyEngine::Open() {
  WR_RETURN_IF_ERROR(wal::MakeDirectories(files_, options_.directory));
  const absl::Status loaded = Load();
  if (!loaded.ok() && !absl::IsNotFound(loaded)) return loaded;
  last_ = saved_.sequence;
  RecoveryReport report;
  const auto replay = [this](WriteBatch* batch, SequenceNumber seq,
                             std::size_t bytes) {
    ApplyTo(*batch, map_.get());
    last_ = seq;
    unsaved_bytes_ += bytes;
  };
  WR_RETURN_IF_ERROR(journal_.Open(saved_, replay, &report));
  report.recovered_sequence = last_;
  return report;
}

absl::Status ToyEngine::Load() {
  WR_ASSIGN_OR_RETURN(const auto file,
                      files_->Open(Path("image"), {.read_only = true}));
  std::string bytes;
  WR_RETURN_IF_ERROR(file->ReadAt(0, file->Size(), &bytes));
  Reader r(bytes);
  const std::uint32_t crc = r.U32();
  saved_.generation = r.U64();
  saved_.sequence = SequenceNumber(r.U64());
  saved_.wal_id = wal::WalId(r.U64());
  WriteBatch contents;
  if (!r.ok() || crc != Crc32c(Slice(bytes).substr(4)) ||
      !DecodeBatch(r.Raw(r.remaining()), &contents)) {
    return absl::DataLossError("the image is damaged");
  }
  ApplyTo(contents, map_.get());
  // The name may be in the page cache only, and what follows relies on it.
  return files_->SyncDirectory(options_.directory);
}

absl::Status ToyEngine::Apply(const WriteBatch& batch, SequenceNumber seq,
                              Durability durability) {
  WR_RETURN_IF_ERROR(journal_.Append(batch, seq, durability));
  if (map_.use_count() > 1) map_ = std::make_shared<Map>(*map_);
  ApplyTo(batch, map_.get());
  last_ = seq;
  for (const Write& write : batch.writes()) {
    unsaved_bytes_ += write.key.size() + write.value.size();
  }
  return absl::OkStatus();
}

absl::Status ToyEngine::Save(std::shared_ptr<const Map> map,
                             const Journal::BaseCheckpoint& base) {
  std::string rest;
  Writer w(&rest);
  w.U64(base.generation);
  w.U64(base.sequence.value());
  w.U64(base.wal_id.value());
  w.Flush();
  WriteBatch contents;
  for (const auto& [key, value] : *map) contents.Put(key, value);
  EncodeBatch(contents, &rest);
  std::string bytes;
  Writer crc(&bytes);
  crc.U32(Crc32c(rest));
  crc.Flush();
  WR_ASSIGN_OR_RETURN(
      const auto file,
      files_->Open(Path("image.new"), {.create = true, .truncate = true}));
  WR_RETURN_IF_ERROR(file->WriteAt(0, bytes + rest));
  WR_RETURN_IF_ERROR(file->Sync());
  if (barrier_) barrier_(base.sequence);
  WR_RETURN_IF_ERROR(files_->Rename(Path("image.new"), Path("image")));
  WR_RETURN_IF_ERROR(files_->SyncDirectory(options_.directory));
  saved_ = base;
  return absl::OkStatus();
}

absl::StatusOr<VerifyResult> ToyEngine::Verify(std::uint64_t) {
  env::MutexLock lock(&writing_);
  const auto file = DeviceFile::Open(files_, Path("image"));
  if (absl::IsNotFound(file.status()) && saved_.sequence == SequenceNumber()) {
    return VerifyResult{.round_done = true};
  }
  WR_RETURN_IF_ERROR(file.status());
  std::string bytes;
  const auto size = files_->Stat(Path("image"));
  WR_RETURN_IF_ERROR(size.status());
  WR_RETURN_IF_ERROR((*file)->ReadAt(0, size->size, &bytes));
  Reader r(bytes);
  if (r.U32() != Crc32c(r.Raw(r.remaining())) || !r.ok()) {
    return absl::DataLossError("the image is damaged");
  }
  return VerifyResult{.bytes = bytes.size(), .round_done = true};
}

class NewContents final : public Replacement {
 public:
  explicit NewContents(ToyEngine* engine) : engine_(engine) {}
  absl::Status Add(const WriteBatch& run) override {
    ApplyTo(run, map_.get());
    return absl::OkStatus();
  }
  absl::Status Commit(SequenceNumber seq) override {
    return engine_->ReplaceBy(map_, seq);
  }

 private:
  ToyEngine* const engine_;
  std::shared_ptr<Map> map_ = std::make_shared<Map>();
};

std::unique_ptr<Replacement> ToyEngine::Replace() {
  return std::make_unique<NewContents>(this);
}

absl::Status ToyEngine::ReplaceBy(std::shared_ptr<Map> map,
                                  SequenceNumber seq) {
  WR_RETURN_IF_ERROR(journal_.latched_error());
  env::MutexLock lock(&writing_);
  const absl::Status saved = Save(map, {.generation = journal_.generation() + 1,
                                        .sequence = seq,
                                        .wal_id = journal_.id()});
  if (absl::IsResourceExhausted(saved)) return saved;
  if (!saved.ok()) {
    // The new image may or may not have its name: refuse to build on either.
    journal_.Latch(saved);
    return saved;
  }
  journal_.DropBefore(journal_.end());
  journal_.StartGeneration(seq);
  map_ = std::move(map);
  last_ = seq;
  unsaved_bytes_ = 0;
  return absl::OkStatus();
}

}  // namespace

// Declared by engine/storage/factory.cc, through engines.def.
std::unique_ptr<StorageEngine> NewEngine(const EngineOptions& options,
                                         env::Env* env, LogBarrier barrier) {
  return std::make_unique<ToyEngine>(options, env, std::move(barrier));
}

}  // namespace wringer::storage::toy
