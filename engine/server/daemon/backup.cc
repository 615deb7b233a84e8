#include "engine/server/daemon/backup.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/quantities.h"
#include "engine/base/status_macros.h"
#include "engine/posix/errors.h"
#include "engine/posix/small_files.h"
#include "engine/server/daemon/data_writer.h"

namespace wringer::daemon {
namespace {

namespace fs = std::filesystem;

std::uint64_t FreeBytes(int fd) {
  struct statvfs disk{};
  return ::fstatvfs(fd, &disk) == 0 ? disk.f_bavail * disk.f_frsize : 0;
}

absl::Status RunOnDiskThread(posix::World* world,
                             absl::FunctionRef<absl::Status()> work) {
  absl::Status done;
  world->disk_pool().Run([&] { done = work(); });
  return done;
}

// Replaces `dir` by an empty one.
absl::Status RecreateEmptyDir(const std::string& dir) {
  std::error_code error;
  fs::remove_all(dir, error);
  if (!error) fs::create_directory(dir, error);
  return error ? posix::StatusFromErrno(error.value(), dir) : absl::OkStatus();
}

// A new file of the backup. Its methods may yield.
class File {
 public:
  File(posix::World* world, std::string path)
      : world_(world), path_(std::move(path)) {}

  absl::Status Create() {
    return RunOnDiskThread(world_, [this] {
      fd_.emplace(posix::OpenFile(path_, O_WRONLY | O_CREAT | O_EXCL));
      return fd_->ok() ? absl::OkStatus()
                       : posix::StatusFromErrno(errno, path_);
    });
  }
  // Fails if less than `keep` bytes of the disk are free.
  absl::Status Put(Slice bytes, std::uint64_t keep) const {
    return RunOnDiskThread(world_, [&] {
      if (free_bytes() >= keep) {
        return posix::WriteAll(fd_->get(), bytes, "write the backup");
      }
      return absl::ResourceExhaustedError(
          "not enough disk space for a copy of the data");
    });
  }
  absl::Status Sync() const {
    return RunOnDiskThread(world_, [this] { return posix::SyncPath(path_); });
  }
  std::uint64_t free_bytes() const { return FreeBytes(fd_->get()); }

  WrittenData written;

 private:
  posix::World* const world_;
  const std::string path_;
  std::optional<posix::Fd> fd_;
};

std::string ManifestOf(const WrittenData& data, const WrittenData& keys,
                       const BackupPosition& place,
                       const BackupPosition& after) {
  const bool whole = after.index_by_group.empty();
  return absl::StrCat(
      "format = ", whole ? 1 : 2, "\nkeys = ", data.keys,
      "\nbytes = ", data.bytes, "\ncrc32c = ", data.crc,
      "\nkeys_bytes = ", keys.bytes, "\nkeys_crc32c = ", keys.crc,
      "\nplace = ", BackupPositionText(place), "\n",
      whole ? "" : absl::StrCat("after = ", BackupPositionText(after), "\n"),
      IndexLines(data.indexes));
}

absl::Status WriteFiles(
    posix::World* world,
    absl::FunctionRef<absl::StatusOr<std::vector<GroupView>>()> views,
    const BackupPosition& after, const std::string& dir) {
  WR_RETURN_IF_ERROR(
      RunOnDiskThread(world, [&] { return RecreateEmptyDir(dir); }));
  File data(world, dir + "/data.resp");
  File keys(world, dir + "/keys");
  WR_RETURN_IF_ERROR(data.Create());
  WR_RETURN_IF_ERROR(keys.Create());
  // By default, the node refuses writes if less than 256 MiB of the disk are
  // free. To avoid this, the backup leaves `keep` bytes free.
  const std::uint64_t free = data.free_bytes();
  const std::uint64_t floor = free > 256 * kMiB ? 256 * kMiB : 0;
  const std::uint64_t keep = std::min(320 * kMiB, (free + floor) / 2);
  WR_ASSIGN_OR_RETURN(std::vector<GroupView> groups, views());
  // In this order, the keys of all groups ascend.
  std::sort(groups.begin(), groups.end(),
            [](const auto& a, const auto& b) { return a.group < b.group; });
  BackupPosition place{.cluster = after.cluster,
                       .unix_ms = world->loop().Wall() / kMillisecond};
  const auto pause = [world] { world->loop().Sleep(0); };
  for (GroupView& group : groups) {
    place.index_by_group[group.group] = group.applied.index;
    const auto since = after.index_by_group.find(group.group);
    if (since != after.index_by_group.end() &&
        since->second > group.applied.index) {
      return absl::FailedPreconditionError(
          "its data is older than that backup: create a full backup");
    }
    WR_RETURN_IF_ERROR(WriteData(
        group.engine, group.view.get(),
        since == after.index_by_group.end() ? LogIndex{0} : since->second,
        [&](Slice bytes) { return data.Put(bytes, keep); }, pause,
        &data.written));
    WR_RETURN_IF_ERROR(WriteKeys(
        group.engine, group.view.get(),
        [&](Slice bytes) { return keys.Put(bytes, keep); }, pause,
        &keys.written));
    group.view.reset();
  }
  WR_RETURN_IF_ERROR(data.Sync());
  WR_RETURN_IF_ERROR(keys.Sync());
  return RunOnDiskThread(world, [&] {
    return posix::ReplaceFile(
        dir + "/backup.toml",
        ManifestOf(data.written, keys.written, place, after),
        posix::Owner::kThisUser);
  });
}

}  // namespace

std::string BackupPositionText(const BackupPosition& place) {
  std::string text = absl::StrCat(absl::Hex(place.cluster), ":");
  for (const auto& [group, entry] : place.index_by_group) {
    absl::StrAppend(&text, text.back() == ':' ? "" : ",", group.value(), "=",
                    entry.value());
  }
  if (place.unix_ms != 0) absl::StrAppend(&text, "@", place.unix_ms);
  return text;
}

std::optional<BackupPosition> ParseBackupPosition(Slice text) {
  BackupPosition place;
  const std::pair<Slice, Slice> timed =
      absl::StrSplit(text, absl::MaxSplits('@', 1));
  if (!timed.second.empty() &&
      !absl::SimpleAtoi(timed.second, &place.unix_ms)) {
    return {};
  }
  const std::pair<Slice, Slice> parts =
      absl::StrSplit(timed.first, absl::MaxSplits(':', 1));
  if (!absl::SimpleHexAtoi(parts.first, &place.cluster)) return {};
  for (const Slice word : absl::StrSplit(parts.second, ',')) {
    const std::pair<Slice, Slice> entry =
        absl::StrSplit(word, absl::MaxSplits('=', 1));
    std::uint32_t group = 0;
    std::uint64_t index = 0;
    if (!absl::SimpleAtoi(entry.first, &group) ||
        !absl::SimpleAtoi(entry.second, &index)) {
      return {};
    }
    place.index_by_group[GroupId{group}] = LogIndex{index};
  }
  return place;
}

absl::Status WriteBackup(
    posix::World* world,
    absl::FunctionRef<absl::StatusOr<std::vector<GroupView>>()> views,
    const BackupPosition& after, const std::string& dir) {
  const absl::Status done = WriteFiles(world, views, after, dir);
  if (done.ok()) return done;
  ::unlink((dir + "/data.resp").c_str());
  ::unlink((dir + "/keys").c_str());
  // The program that requested the backup waits until either backup.toml or the
  // file "failed" exists.
  posix::ReplaceFile(dir + "/failed", done.message(), posix::Owner::kThisUser)
      .IgnoreError();
  return done;
}

}  // namespace wringer::daemon
