#include "engine/server/daemon/data_dir.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/base/status_macros.h"
#include "engine/log_store/meta_cell.h"
#include "engine/posix/errors.h"
#include "engine/posix/small_files.h"

namespace wringer::daemon {
namespace {

using posix::Fd;
using posix::OpenFile;
using posix::SyncPath;

constexpr std::uint32_t kMagic = 0x44495257;  // "WRID", little-endian
constexpr std::uint32_t kNewestFormat = 2;
constexpr std::uint8_t kHasServedFlag = 1;
constexpr std::uint8_t kLeaderlessFlag = 2;
constexpr std::size_t kIdentityBytes = 4 + 4 + 8 + 8 + 4 + 4 + 1 + 4;
// Keeps the two copies in different sectors.
constexpr off_t kSecondCopyOffset = 4096;
constexpr std::size_t kMinSecretBytes = 32;
// Size of the file "committed": term u64, index u64, CRC-32C u32 of both.
constexpr std::size_t kCommitHintBytes = 8 + 8 + 4;

std::string IdPath(const std::string& dir) { return dir + "/node.id"; }
std::string CommitHintPath(const std::string& dir, GroupId group) {
  if (group == kFirstDataGroup) return dir + "/committed";
  return absl::StrCat(dir, "/g", group.value(), "-committed");
}
std::string OriginPath(const std::string& dir) { return dir + "/origin"; }
std::string StampPath(const std::string& dir) { return dir + "/stamp"; }

// Returns the inode number and creation time of a file, which distinguish it
// from every copy. File systems reuse inode numbers, so the number alone is not
// enough. Empty if unknown.
std::string FileFingerprint(const Fd& file) {
  struct statx info{};
  if (!file.ok() || ::statx(file.get(), "", AT_EMPTY_PATH,
                            STATX_INO | STATX_BTIME, &info) != 0) {
    return "";
  }
  return absl::StrCat(info.stx_ino, " ", info.stx_btime.tv_sec, ".",
                      info.stx_btime.tv_nsec, "\n");
}

// Opens `path` with `flags`, and writes one of the two copies of the identity.
absl::Status WriteIdentityCopy(const std::string& path, int flags,
                               const Identity& identity) {
  const Fd file = OpenFile(path, O_RDWR | flags);
  if (!file.ok()) return posix::StatusFromErrno(errno, path);
  const std::string bytes = EncodeIdentity(identity);
  const off_t at = off_t(identity.version % 2) * kSecondCopyOffset;
  if (::pwrite(file.get(), bytes.data(), bytes.size(), at) !=
          ssize_t(bytes.size()) ||
      ::fdatasync(file.get()) != 0) {
    return posix::StatusFromErrno(errno, "write node.id");
  }
  return absl::OkStatus();
}

// True if the directory is empty, or has only files from an interrupted Format.
bool IsUnusedDir(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  fs::directory_iterator entries(path, error);
  if (error) return false;
  return std::all_of(
      begin(entries), end(entries), [](const fs::directory_entry& entry) {
        const std::string name = entry.path().filename();
        std::error_code unread;
        return name == "node.toml" || name == "node.toml.tmp" ||
               name == "secret" || name == "node.id.new" || name == "lost" ||
               (name == "g2" && fs::is_empty(entry.path(), unread));
      });
}

// Only the owner may read the file, because it can contain a password.
absl::Status WritePrivateFile(const std::string& path, Slice text) {
  const Fd file = OpenFile(path, O_WRONLY | O_CREAT | O_TRUNC);
  // The file may already exist, with another mode.
  if (!file.ok() || ::fchmod(file.get(), 0600) != 0) {
    return posix::StatusFromErrno(errno, path);
  }
  WR_RETURN_IF_ERROR(posix::WriteAll(file.get(), text, path));
  return ::fdatasync(file.get()) == 0 ? absl::OkStatus()
                                      : posix::StatusFromErrno(errno, path);
}

// The first 128 bytes of a file of one line; empty if it does not exist.
absl::StatusOr<std::string> ReadLine(const std::string& path) {
  absl::StatusOr<std::string> text = posix::ReadFile(path, 128);
  if (absl::IsNotFound(text.status())) return "";
  return text;
}

// ReadLine reads only the start of a file, and `split_at` may be longer. So its
// file begins with this checksum, and only that is compared.
std::string SplitKeysChecksum(const std::string& split_at) {
  return absl::StrCat(Crc32c(split_at), " ");
}

// The file "stamp" holds its own inode number and creation time. True if they
// are wrong, which shows that the file is a copy. Ignores an incomplete text,
// which a power failure can leave.
absl::StatusOr<bool> HasStampMismatch(const std::string& dir) {
  WR_ASSIGN_OR_RETURN(const std::string text, ReadLine(StampPath(dir)));
  const std::string own = FileFingerprint(OpenFile(StampPath(dir), O_RDONLY));
  return text.ends_with('\n') && !own.empty() && text != own;
}

// Tells the log of each group that it is a copy, and so may be out of date.
absl::Status MarkLogsAsRestored(const std::string& dir) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(dir, error)) {
    // The note may have been copied later than the log, so drop
    // `known_durable`.
    if (entry.path().native().ends_with("committed") &&
        ::truncate(entry.path().c_str(), kCommitHintBytes) == 0) {
      WR_RETURN_IF_ERROR(posix::SyncPath(entry.path()));
    }
    const std::string log = entry.path() / "log";
    const bool is_group = entry.path().filename().string().starts_with('g');
    if (!is_group || ::access(log.c_str(), F_OK) != 0) continue;
    WR_RETURN_IF_ERROR(WritePrivateFile(
        absl::StrCat(log, "/", log_store::kRestoredMarkerFile), ""));
    WR_RETURN_IF_ERROR(SyncPath(log));
  }
  return error ? posix::StatusFromErrno(error.value(), dir) : absl::OkStatus();
}

}  // namespace

std::string EncodeIdentity(const Identity& identity) {
  const bool leaderless = identity.model == "quorum";
  WR_CHECK(leaderless || identity.model == "raft");
  std::string bytes;
  {
    Writer out(&bytes);
    out.U32(kMagic);
    out.U32(leaderless ? 2 : 1);
    out.U64(identity.version);
    out.U64(identity.cluster);
    out.U32(identity.node.value());
    out.U32(identity.start_count);
    out.U8(std::uint8_t((identity.has_served ? kHasServedFlag : 0) |
                        (leaderless ? kLeaderlessFlag : 0)));
  }
  const std::uint32_t crc = Crc32c(bytes);
  Writer(&bytes).U32(crc);
  return bytes;
}

absl::StatusOr<Identity> DecodeIdentity(Slice bytes) {
  const auto damaged = [] { return absl::DataLossError("node.id is corrupt"); };
  if (bytes.size() != kIdentityBytes) return damaged();
  const Slice covered = bytes.substr(0, bytes.size() - sizeof(std::uint32_t));
  if (Reader(bytes.substr(covered.size())).U32() != Crc32c(covered)) {
    return damaged();
  }
  Reader in(covered);
  if (in.U32() != kMagic) return damaged();
  const std::uint32_t format = in.U32();
  if (format == 0 || format > kNewestFormat) {
    return absl::FailedPreconditionError(absl::StrCat(
        "node.id has format ", format,
        ", but this wringerd supports only formats up to ", kNewestFormat));
  }
  Identity identity;
  identity.version = in.U64();
  identity.cluster = in.U64();
  identity.node = NodeId(in.U32());
  identity.start_count = in.U32();
  const std::uint8_t flags = in.U8();
  identity.has_served = (flags & kHasServedFlag) != 0;
  if ((flags & kLeaderlessFlag) != 0) identity.model = "quorum";
  const std::uint8_t known =
      format == 1 ? kHasServedFlag : kHasServedFlag | kLeaderlessFlag;
  if (!in.done() || !IsReplica(identity.node) || (flags & ~known) != 0) {
    return damaged();
  }
  return identity;
}

absl::StatusOr<Identity> ReadIdentity(const std::string& dir) {
  const Fd file = OpenFile(IdPath(dir), O_RDONLY);
  if (!file.ok()) return posix::StatusFromErrno(errno, IdPath(dir));
  std::optional<Identity> newest;
  absl::Status problem;
  for (const off_t at : {off_t{0}, kSecondCopyOffset}) {
    std::array<char, kIdentityBytes> bytes{};
    const ssize_t got = ::pread(file.get(), bytes.data(), bytes.size(), at);
    // Do not go on with the other copy: it may be the older one.
    if (got < 0) return posix::StatusFromErrno(errno, IdPath(dir));
    if (got == 0) continue;  // never written
    const absl::StatusOr<Identity> copy =
        DecodeIdentity(Slice(bytes.data(), std::size_t(got)));
    if (!copy.ok()) {
      problem.Update(copy.status());
    } else if (!newest || copy->version > newest->version) {
      newest = *copy;
    }
  }
  // If one copy has a newer format, do not use the other, older copy.
  if (absl::IsFailedPrecondition(problem)) return problem;
  if (newest) return *newest;
  return problem.ok() ? absl::DataLossError("node.id is empty") : problem;
}

absl::StatusOr<std::string> ReadSecret(const std::string& dir) {
  const std::string path = dir + "/secret";
  WR_ASSIGN_OR_RETURN(const std::string text, posix::ReadFile(path));
  const Slice secret = absl::StripAsciiWhitespace(text);
  const std::vector<Slice> lines = absl::StrSplit(secret, '\n');
  const auto is_long = [](Slice line) {
    return absl::StripAsciiWhitespace(line).size() >= kMinSecretBytes;
  };
  if (std::all_of(lines.begin(), lines.end(), is_long))
    return std::string(secret);
  return absl::FailedPreconditionError(absl::StrCat(
      path, " has a line shorter than ", kMinSecretBytes,
      " characters: copy the file from another node in the cluster"));
}

bool DataDir::IsFormatted(const std::string& path) {
  return ::access(IdPath(path).c_str(), F_OK) == 0;
}

absl::Status DataDir::Format(const std::string& path, const NewNode& node) {
  WR_RETURN_IF_ERROR(posix::MakeDurableDir(path));
  if (IsFormatted(path)) {
    const absl::StatusOr<Identity> identity = ReadIdentity(path);
    return absl::FailedPreconditionError(
        absl::StrCat(path, " is already the directory of ",
                     identity.ok() ? NodeName(identity->node) : "a node",
                     ". To run it: wringerd run --data ", path));
  }
  if (!IsUnusedDir(path)) {
    return absl::FailedPreconditionError(absl::StrCat(
        path,
        " is not empty, and has no node.id: a new node needs an empty "
        "directory"));
  }
  const std::string group = path + "/g2";
  if (::mkdir(group.c_str(), 0700) != 0 && errno != EEXIST) {
    return posix::StatusFromErrno(errno, group);
  }
  WR_RETURN_IF_ERROR(WritePrivateFile(path + "/node.toml", node.options));
  WR_RETURN_IF_ERROR(WritePrivateFile(path + "/secret", node.secret + "\n"));
  const std::string lost = path + "/lost";
  ::unlink(lost.c_str());  // an interrupted Format may have left it
  if (node.identity.has_served) WR_RETURN_IF_ERROR(WritePrivateFile(lost, ""));
  WR_RETURN_IF_ERROR(SyncPath(path));
  // Write node.id last, and atomically: a directory with a node.id is complete.
  const std::string draft = path + "/node.id.new";
  WR_RETURN_IF_ERROR(
      WriteIdentityCopy(draft, O_CREAT | O_TRUNC, node.identity));
  if (::rename(draft.c_str(), IdPath(path).c_str()) != 0) {
    return posix::StatusFromErrno(errno, draft);
  }
  return SyncPath(path);
}

absl::StatusOr<std::unique_ptr<DataDir>> DataDir::Open(
    const std::string& path) {
  if (!IsFormatted(path)) {
    return absl::FailedPreconditionError(absl::StrCat(
        path,
        " is not a node directory: it has no node.id. To create a new "
        "node there: wringerd run --data ",
        path, " --create"));
  }
  const std::string lock_path = path + "/lock";
  Fd lock = OpenFile(lock_path, O_RDWR | O_CREAT);
  if (!lock.ok()) return posix::StatusFromErrno(errno, lock_path);
  Fd dir = OpenFile(path, O_RDONLY | O_DIRECTORY);
  if (!dir.ok()) return posix::StatusFromErrno(errno, path);
  const bool locked = ::flock(lock.get(), LOCK_EX | LOCK_NB) == 0;
  if (!locked && errno != EWOULDBLOCK)
    return posix::StatusFromErrno(errno, lock_path);
  // Someone may have removed the file, so lock the directory too. Only
  // EWOULDBLOCK counts here, because some network file systems cannot lock
  // directories.
  if (!locked ||
      (::flock(dir.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)) {
    // The owner of the lock has written its process id into the file.
    const std::string holder(
        absl::StripSuffix(ReadLine(lock_path).value_or(""), "\n"));
    return absl::FailedPreconditionError(absl::StrCat(
        path, " is in use by ",
        holder.empty() ? "another process" : "the wringerd with pid ", holder));
  }
  const std::string pid = absl::StrCat(::getpid(), "\n");
  // The process id is only informative. Ignore errors.
  [[maybe_unused]] const bool noted =
      ::ftruncate(lock.get(), 0) == 0 &&
      ::pwrite(lock.get(), pid.data(), pid.size(), 0) == ssize_t(pid.size());
  absl::StatusOr<Identity> identity = ReadIdentity(path);
  if (!identity.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat(path, ": ", identity.status().message()));
  }
  return std::unique_ptr<DataDir>(
      new DataDir(path, std::move(dir), std::move(lock), *identity));
}

absl::Status DataDir::IncrementStartCount() {
  ++identity_.start_count;
  return WriteIdentity();
}

absl::Status DataDir::SetHasServed() {
  if (identity_.has_served) return absl::OkStatus();
  identity_.has_served = true;
  return WriteIdentity();
}

absl::Status DataDir::DetectRestoredCopy() {
  const std::string now = FileFingerprint(OpenFile(IdPath(path_), O_RDONLY));
  WR_ASSIGN_OR_RETURN(const std::string before, ReadLine(OriginPath(path_)));
  WR_ASSIGN_OR_RETURN(const bool other_stamp, HasStampMismatch(path_));
  // A disk snapshot keeps the inodes, so a restore from one cannot be detected.
  // The operator must create a marker in g2/log; it counts for all groups.
  const std::string mark =
      absl::StrCat(path_, "/g2/log/", log_store::kRestoredMarkerFile);
  const bool marked = ::access(mark.c_str(), F_OK) == 0 || other_stamp;
  if (now == before && !marked) return absl::OkStatus();
  const bool other_files = !now.empty() && !before.empty() && now != before;
  is_restored_copy_ = identity_.has_served && (marked || other_files);
  if (is_restored_copy_) WR_RETURN_IF_ERROR(MarkLogsAsRestored(path_));
  // A crash before this point is harmless: the next start detects the copy
  // again.
  return posix::ReplaceFile(OriginPath(path_), now, posix::Owner::kThisUser);
}

void RenewStamp(const std::string& dir) {
  const std::string draft = StampPath(dir) + ".tmp";
  ::unlink(draft.c_str());
  const Fd file = OpenFile(draft, O_WRONLY | O_CREAT | O_EXCL);
  // Errors are harmless: the old stamp stays, and is still valid.
  if (file.ok() &&
      posix::WriteAll(file.get(), FileFingerprint(file), draft).ok()) {
    ::rename(draft.c_str(), StampPath(dir).c_str());
  }
}

std::int64_t DataDir::FirstStartMs() const {
  struct stat info{};
  if (::stat(OriginPath(path_).c_str(), &info) != 0) return 0;
  return info.st_mtim.tv_sec * 1'000 + info.st_mtim.tv_nsec / 1'000'000;
}

absl::Status DataDir::CheckSplitKeys(const std::string& split_at) const {
  const std::string file = path_ + "/split_at";
  WR_ASSIGN_OR_RETURN(const std::string first, ReadLine(file));
  if (!identity_.has_served || first.empty() ||
      absl::StartsWith(first, SplitKeysChecksum(split_at))) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "split_at has changed, so keys would be looked up in the wrong groups: "
      "restore the value that follows the number in ",
      file));
}

absl::Status DataDir::StoreSplitKeys(const std::string& split_at) {
  WR_RETURN_IF_ERROR(CheckSplitKeys(split_at));
  const std::string file = path_ + "/split_at";
  const std::string checksum = SplitKeysChecksum(split_at);
  WR_ASSIGN_OR_RETURN(const std::string first, ReadLine(file));
  if (absl::StartsWith(first, checksum)) return absl::OkStatus();
  return posix::ReplaceFile(file, absl::StrCat(checksum, split_at, "\n"),
                            posix::Owner::kThisUser);
}

void WriteCommitHint(const std::string& dir, GroupId group,
                     const CommitHint& note) {
  std::string bytes;
  {
    Writer out(&bytes);
    out.U64(note.committed.term.value());
    out.U64(note.committed.index.value());
  }
  const std::uint32_t crc = Crc32c(bytes);
  Writer(&bytes).U32(crc);
  Writer(&bytes).U64(note.known_durable.value());
  const std::uint32_t crc_of_all = Crc32c(bytes);
  Writer(&bytes).U32(crc_of_all);
  const Fd file = OpenFile(CommitHintPath(dir, group), O_WRONLY | O_CREAT);
  if (!file.ok()) return;
  // A note that was written in part has a wrong CRC, so ignore errors.
  [[maybe_unused]] const ssize_t put =
      ::pwrite(file.get(), bytes.data(), bytes.size(), 0);
}

CommitHint ReadCommitHint(const std::string& dir, GroupId group) {
  const std::string bytes =
      posix::ReadFile(CommitHintPath(dir, group), 2 * kCommitHintBytes)
          .value_or("");
  Reader in(bytes);
  // Reads the CRC that ends at offset `end`.
  const auto intact = [&](std::size_t end) {
    return bytes.size() >= end &&
           in.U32() ==
               Crc32c(Slice(bytes).substr(0, end - sizeof(std::uint32_t)));
  };
  CommitHint note;
  note.committed.term = Term{in.U64()};
  note.committed.index = LogIndex{in.U64()};
  if (!intact(kCommitHintBytes)) return {};
  const LogIndex durable{in.U64()};
  if (intact(kCommitHintBytes + sizeof(std::uint64_t) +
             sizeof(std::uint32_t))) {
    note.known_durable = durable;
  }
  return note;
}

absl::Status CreateMarkerFile(const std::string& dir, Slice name) {
  WR_RETURN_IF_ERROR(WritePrivateFile(absl::StrCat(dir, "/", name), ""));
  return SyncPath(dir);
}

bool HasMarkerFile(const std::string& dir, Slice name) {
  return ::access(absl::StrCat(dir, "/", name).c_str(), F_OK) == 0;
}

std::string DivergedSuffix(const std::string& group_dir) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(group_dir, error), end;
       !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    if (name.starts_with("log.damaged")) return name.substr(name.find('.'));
  }
  return "";
}

absl::Status DataDir::WriteIdentity() {
  ++identity_.version;
  return WriteIdentityCopy(IdPath(path_), /*flags=*/0, identity_);
}

}  // namespace wringer::daemon
