#include "engine/storage/sqlite/snapshots.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace wringer::storage::sqlite {
namespace {

constexpr char kCopySuffix[] = ".view-";

}  // namespace

SnapshotPool::SnapshotPool(const Options& options, std::string path, Vfs* vfs,
                           env::Env* env)
    : options_(options),
      path_(std::move(path)),
      vfs_(vfs),
      env_(env),
      released_readers_(std::make_shared<Snapshot::ReleasedReaders>()) {}

std::shared_ptr<Snapshot> SnapshotPool::SnapshotAt(SequenceNumber seq) {
  std::shared_ptr<Snapshot> snapshot = newest_.lock();
  if (snapshot != nullptr && snapshot->sequence == seq) return snapshot;
  snapshot = std::make_shared<Snapshot>(seq, released_readers_);
  newest_ = snapshot;
  unpinned_snapshots_.push_back(snapshot);
  return snapshot;
}

std::shared_ptr<Snapshot> SnapshotPool::NextToPin() {
  while (!unpinned_snapshots_.empty()) {
    std::shared_ptr<Snapshot> snapshot = unpinned_snapshots_.front().lock();
    if (snapshot != nullptr && snapshot->reader == nullptr) return snapshot;
    unpinned_snapshots_.pop_front();
  }
  return nullptr;
}

void SnapshotPool::FallBackTo(SequenceNumber seq) {
  const std::shared_ptr<Snapshot> snapshot = newest_.lock();
  if (snapshot != nullptr && snapshot->sequence > seq) snapshot->sequence = seq;
}

absl::Status SnapshotPool::Pin(Snapshot* snapshot, Connection* writer) {
  WR_RETURN_IF_ERROR(Recycle());
  if (idle_readers_.empty()) {
    readers_.push_back(std::make_unique<Reader>(env_->fibers));
    idle_readers_.push_back(readers_.back().get());
  }
  Reader* const reader = idle_readers_.back();
  idle_readers_.pop_back();
  absl::Status pinned;
  vfs_->Run([&] { pinned = PinReader(reader, writer); });
  if (pinned.ok()) {
    snapshot->reader = reader;
  } else {
    released_readers_->push_back(reader);
  }
  return pinned;
}

absl::Status SnapshotPool::PinReader(Reader* reader, Connection* writer) {
  if (copies_database()) {
    reader->copy_path = absl::StrCat(path_, kCopySuffix, ++last_copy_number_);
    WR_RETURN_IF_ERROR(writer->CopyTo(reader->copy_path));
  }
  if (reader->connection == nullptr) {
    WR_ASSIGN_OR_RETURN(
        reader->connection,
        Connection::Open(vfs_, copies_database() ? reader->copy_path : path_,
                         options_, /*create=*/false));
  }
  return reader->connection->BeginRead();
}

absl::Status SnapshotPool::Recycle() {
  while (!released_readers_->empty()) {
    Reader* const reader = released_readers_->back();
    released_readers_->pop_back();
    vfs_->Run([&] {
      if (reader->connection == nullptr) return;
      reader->connection->EndRead();
      if (!reader->copy_path.empty()) reader->connection.reset();
    });
    idle_readers_.push_back(reader);
    if (!reader->copy_path.empty()) WR_RETURN_IF_ERROR(RemoveCopy(reader));
  }
  return absl::OkStatus();
}

absl::Status SnapshotPool::RemoveCopy(Reader* reader) {
  const absl::Status removed =
      env_->files->Remove(std::exchange(reader->copy_path, {}));
  if (absl::IsNotFound(removed)) return absl::OkStatus();
  WR_RETURN_IF_ERROR(removed);
  if (++unsynced_removals_ < kRemovalsPerSync) return absl::OkStatus();
  unsynced_removals_ = 0;
  return env_->files->SyncDirectory(path_.substr(0, path_.rfind('/')));
}

absl::Status SnapshotPool::RemoveCopies(const std::string& directory) {
  WR_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                      env_->files->List(directory));
  for (const std::string& name : names) {
    if (!absl::StrContains(name, kCopySuffix)) continue;
    WR_RETURN_IF_ERROR(env_->files->Remove(absl::StrCat(directory, "/", name)));
  }
  return absl::OkStatus();
}

}  // namespace wringer::storage::sqlite
