#include "engine/daemon/backup.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/quantities.h"
#include "engine/base/status_macros.h"
#include "engine/daemon/data_writer.h"
#include "engine/posix/errors.h"
#include "engine/posix/small_files.h"

namespace wringer::daemon {
namespace {

namespace fs = std::filesystem;

std::uint64_t FreeBytes(int fd) {
  struct statvfs disk{};
  return ::fstatvfs(fd, &disk) == 0 ? disk.f_bavail * disk.f_frsize : 0;
}

// Writes the bytes, but fails if less than `keep` bytes of the disk are free.
absl::Status PutIfSpace(int fd, Slice bytes, std::uint64_t keep) {
  if (FreeBytes(fd) >= keep) {
    return posix::WriteAll(fd, bytes, "write the backup");
  }
  return absl::ResourceExhaustedError(
      "its disk has no space for a copy of its data");
}

absl::Status OnDisk(posix::World* world,
                    absl::FunctionRef<absl::Status()> work) {
  absl::Status done;
  world->disk_pool().Run([&] { done = work(); });
  return done;
}

// Replaces `folder` by an empty one, and creates the file `data` in it.
absl::Status Begin(const std::string& folder, const std::string& data,
                   int* fd) {
  std::error_code error;
  fs::remove_all(folder, error);
  if (!error) fs::create_directory(folder, error);
  if (error) return posix::ErrorOf(error.value(), folder);
  *fd = ::open(data.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  return *fd >= 0 ? absl::OkStatus() : posix::ErrorOf(errno, data);
}

absl::Status WriteFiles(
    posix::World* world,
    absl::FunctionRef<absl::StatusOr<std::vector<GroupView>>()> views,
    const BackupPlace& after, const std::string& folder) {
  const std::string data = folder + "/data.resp";
  int fd = -1;
  WR_RETURN_IF_ERROR(OnDisk(world, [&] { return Begin(folder, data, &fd); }));
  // By default, the node refuses writes if less than 256 MiB of the disk are
  // free. To avoid this, the backup leaves `keep` bytes free.
  const std::uint64_t free = FreeBytes(fd);
  const std::uint64_t floor = free > 256 * kMiB ? 256 * kMiB : 0;
  const std::uint64_t keep = std::min(320 * kMiB, (free + floor) / 2);
  absl::StatusOr<std::vector<GroupView>> groups = views();
  absl::Status done = groups.status();
  WrittenData written;
  BackupPlace place{.cluster = after.cluster,
                    .unix_ms = world->loop().Wall() / kMillisecond};
  for (std::size_t i = 0; done.ok() && i < groups->size(); ++i) {
    GroupView& group = (*groups)[i];
    place.entries[group.group] = group.at.index;
    const auto since = after.entries.find(group.group);
    if (since != after.entries.end() && since->second > group.at.index) {
      done = absl::FailedPreconditionError(
          "its data is older than that backup: write a whole backup");
      break;
    }
    done = WriteData(
        group.engine, group.view.get(),
        since == after.entries.end() ? LogIndex{0} : since->second,
        [&](Slice bytes) {
          return OnDisk(world, [&] { return PutIfSpace(fd, bytes, keep); });
        },
        [world] { world->loop().Sleep(0); }, &written);
    group.view.reset();
  }
  ::close(fd);
  WR_RETURN_IF_ERROR(done);
  return OnDisk(world, [&]() -> absl::Status {
    WR_RETURN_IF_ERROR(posix::SyncPath(data));
    return posix::ReplaceFile(
        folder + "/backup.toml",
        absl::StrCat("format = 1\nkeys = ", written.keys,
                     "\nbytes = ", written.bytes, "\ncrc32c = ", written.crc,
                     "\nplace = ", PlaceText(place), "\n",
                     after.entries.empty()
                         ? ""
                         : absl::StrCat("after = ", PlaceText(after), "\n"),
                     IndexLines(written.indexes)),
        posix::Owner::kThisUser);
  });
}

}  // namespace

std::string PlaceText(const BackupPlace& place) {
  std::string text = absl::StrCat(absl::Hex(place.cluster), ":");
  for (const auto& [group, entry] : place.entries) {
    absl::StrAppend(&text, text.back() == ':' ? "" : ",", group.value(), "=",
                    entry.value());
  }
  if (place.unix_ms != 0) absl::StrAppend(&text, "@", place.unix_ms);
  return text;
}

std::optional<BackupPlace> ReadPlace(Slice text) {
  BackupPlace place;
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
    place.entries[GroupId{group}] = LogIndex{index};
  }
  return place;
}

absl::Status WriteBackup(
    posix::World* world,
    absl::FunctionRef<absl::StatusOr<std::vector<GroupView>>()> views,
    const BackupPlace& after, const std::string& folder) {
  const absl::Status done = WriteFiles(world, views, after, folder);
  if (done.ok()) return done;
  ::unlink((folder + "/data.resp").c_str());
  // The program that requested the backup waits until either backup.toml or the
  // file "failed" exists.
  posix::ReplaceFile(folder + "/failed", done.message(),
                     posix::Owner::kThisUser)
      .IgnoreError();
  return done;
}

}  // namespace wringer::daemon
