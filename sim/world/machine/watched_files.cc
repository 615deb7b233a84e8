#include "sim/world/machine/watched_files.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace wringer::sim {
namespace {

// The event that an operation causes if it succeeds.
using DiskEvent = std::optional<FaultEvent>;
constexpr DiskEvent kChangeEvent = FaultEvent::kDiskChange;
constexpr DiskEvent kWriteEvent = FaultEvent::kDiskWrite;
constexpr DiskEvent kSyncEvent = FaultEvent::kDiskSync;
constexpr DiskEvent kNoEvent = std::nullopt;

void CallHook(const FileWatch& watch, DiskEvent event) {
  if (!watch.hook || !event) return;
  if (event != kChangeEvent) watch.hook(*event);
  watch.hook(FaultEvent::kDiskChange);
}

// Makes the call and reports its result. `word`, `path` and `what` are the text
// for the trace. Reports nothing if the node dies during the call.
template <typename Call, typename... Parts>
absl::Status CallAndReport(const FileWatch& watch, DiskEvent event, Call call,
                           Slice syscall, Slice word, Slice path,
                           const Parts&... what) {
  if (watch.before) watch.before(syscall, path);
  const Nanos began = watch.world->now();
  const absl::Status status = call();
  if (status.ok()) CallHook(watch, event);
  if (watch.trace == nullptr) return status;
  const Nanos took = watch.world->now() - began;
  std::string text = absl::StrCat(path, what...);
  if (took > 0) absl::StrAppend(&text, ", ", took / kMicrosecond, " us");
  if (!status.ok()) absl::StrAppend(&text, ", failed: ", status.ToString());
  watch.trace->Log(env::Component::kDisk, word, text);
  return status;
}

class WatchedFile final : public env::File {
 public:
  WatchedFile(std::unique_ptr<env::File> file, Slice path,
              const FileWatch& watch)
      : file_(std::move(file)), path_(path), watch_(watch) {}

  absl::Status ReadAt(std::uint64_t offset, std::size_t n,
                      std::string* out) override {
    const auto call = [&] { return file_->ReadAt(offset, n, out); };
    return CallAndReport(watch_, kNoEvent, call, "read", "disk.read", path_,
                         " ", n, " B at ", offset);
  }
  absl::Status WriteAt(std::uint64_t offset, Slice bytes) override {
    const auto call = [&] { return file_->WriteAt(offset, bytes); };
    return CallAndReport(watch_, kWriteEvent, call, "write", "disk.write",
                         path_, " ", bytes.size(), " B at ", offset);
  }
  absl::Status WriteAtomically(std::uint64_t offset, Slice bytes) override {
    const auto call = [&] { return file_->WriteAtomically(offset, bytes); };
    return CallAndReport(watch_, kWriteEvent, call, "write", "disk.write",
                         path_, " ", bytes.size(), " B at ", offset);
  }
  absl::Status Truncate(std::uint64_t size) override {
    const auto call = [&] { return file_->Truncate(size); };
    return CallAndReport(watch_, kChangeEvent, call, "ftruncate",
                         "disk.truncate", path_, " to ", size, " B");
  }
  absl::Status Allocate(std::uint64_t size) override {
    const auto call = [&] { return file_->Allocate(size); };
    return CallAndReport(watch_, kChangeEvent, call, "fallocate",
                         "disk.allocate", path_, " to ", size, " B");
  }
  absl::Status Sync() override {
    const auto call = [&] { return file_->Sync(); };
    return CallAndReport(watch_, kSyncEvent, call, "fsync", "disk.sync", path_);
  }
  absl::Status DataSync() override {
    const auto call = [&] { return file_->DataSync(); };
    return CallAndReport(watch_, kSyncEvent, call, "fsync", "disk.sync", path_);
  }
  std::uint64_t Size() const override { return file_->Size(); }
  void Advise(env::Advice advice) override { file_->Advise(advice); }

 private:
  std::unique_ptr<env::File> file_;
  const std::string path_;
  const FileWatch& watch_;
};

class WatchedFiles final : public env::FileSystem {
 public:
  WatchedFiles(std::unique_ptr<env::FileSystem> files, FileWatch watch)
      : files_(std::move(files)), watch_(std::move(watch)) {}

  absl::StatusOr<std::unique_ptr<env::File>> Open(
      Slice path, const env::OpenOptions& options) override {
    std::unique_ptr<env::File> file;
    const auto call = [&] {
      auto result = files_->Open(path, options);
      if (result.ok()) file = std::move(*result);
      return result.status();
    };
    const absl::Status opened = CallAndReport(
        watch_, options.create || options.truncate ? kChangeEvent : kNoEvent,
        call, "open", options.create ? "disk.create" : "disk.open", path);
    if (!opened.ok()) return opened;
    return std::unique_ptr<env::File>(
        std::make_unique<WatchedFile>(std::move(file), path, watch_));
  }
  absl::Status Remove(Slice path) override {
    const auto call = [&] { return files_->Remove(path); };
    return CallAndReport(watch_, kChangeEvent, call, "unlink", "disk.remove",
                         path);
  }
  absl::Status Rename(Slice from, Slice to) override {
    const auto call = [&] { return files_->Rename(from, to); };
    return CallAndReport(watch_, kChangeEvent, call, "rename", "disk.rename",
                         from, " to ", to);
  }
  absl::Status Link(Slice from, Slice to) override {
    const auto call = [&] { return files_->Link(from, to); };
    return CallAndReport(watch_, kChangeEvent, call, "link", "disk.link", from,
                         " as ", to);
  }
  absl::Status MakeDirectory(Slice path) override {
    const auto call = [&] { return files_->MakeDirectory(path); };
    return CallAndReport(watch_, kChangeEvent, call, "mkdir", "disk.mkdir",
                         path);
  }
  absl::StatusOr<std::vector<std::string>> List(Slice path) override {
    if (watch_.before) watch_.before("getdents", path);
    return files_->List(path);
  }
  absl::StatusOr<env::FileStat> Stat(Slice path) override {
    if (watch_.before) watch_.before("stat", path);
    return files_->Stat(path);
  }
  absl::Status SyncDirectory(Slice path) override {
    const auto call = [&] { return files_->SyncDirectory(path); };
    return CallAndReport(watch_, kSyncEvent, call, "fsync", "disk.sync", path);
  }
  std::uint64_t FreeBytes() const override { return files_->FreeBytes(); }
  env::DeviceInfo Device() const override { return files_->Device(); }

 private:
  std::unique_ptr<env::FileSystem> files_;
  const FileWatch watch_;
};

}  // namespace

std::unique_ptr<env::FileSystem> WatchFiles(
    std::unique_ptr<env::FileSystem> files, FileWatch watch) {
  return std::make_unique<WatchedFiles>(std::move(files), std::move(watch));
}

}  // namespace wringer::sim
