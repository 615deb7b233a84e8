#include "engine/storage/sqlite/log_seal.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/base/status_macros.h"
#include "engine/storage/sqlite/log_frame.h"
#include "engine/wal/segment.h"

namespace wringer::storage::sqlite {
namespace {

constexpr std::size_t kSealBytes = kLogSaltBytes + 8 + 4;

// The first word of a log. A log with big-endian checksums has kMagic + 1.
constexpr std::uint32_t kMagic = 0x377f0682;

absl::Status CorruptionError(const std::string& path, std::uint64_t offset) {
  return absl::DataLossError(
      absl::StrCat(path, ": synced data is corrupt at byte ", offset));
}

// The valid part of the log after the seal, as it was read.
struct UnsealedTail {
  std::uint64_t offset = 0;
  std::string bytes;
  void Add(std::uint64_t at, Slice more) {
    if (bytes.empty()) offset = at;
    bytes.append(more.data(), more.size());
  }
};

// Checks header and frames of the log up to `sealed`, and collects the valid
// frames after it. The file may be longer: SQLite writes a new log over the
// frames of an old one. If nothing is sealed, sets `*salt` to that of the
// header.
absl::Status CheckLog(env::File* log, const std::string& path,
                      std::string* salt, std::uint64_t sealed,
                      UnsealedTail* rest) {
  std::string bytes;
  WR_RETURN_IF_ERROR(log->ReadAt(0, kLogHeaderBytes, &bytes));
  if (bytes.size() < kLogHeaderBytes) {
    return sealed > 0 ? CorruptionError(path, 0) : absl::OkStatus();
  }
  const std::uint32_t magic = LoadBigEndian32(bytes, 0);
  LogChecksum checksum((magic & 1) != 0);
  checksum.Add(Slice(bytes).substr(0, kHeaderChecksumOffset));
  if ((magic & ~1u) != kMagic ||
      !checksum.Matches(bytes, kHeaderChecksumOffset)) {
    return sealed > 0 ? CorruptionError(path, 0) : absl::OkStatus();
  }
  // An unsealed header may differ from read to read: after a failed sync, the
  // page cache has the new header and the disk has the old one.
  if (sealed == 0) *salt = bytes.substr(kHeaderSaltOffset, kLogSaltBytes);
  if (Slice(bytes).substr(kHeaderSaltOffset, kLogSaltBytes) != *salt) {
    return CorruptionError(path, 0);
  }
  const std::uint64_t frame = kFrameHeaderBytes + LoadBigEndian32(bytes, 8);
  if (sealed == 0) rest->Add(0, bytes);
  for (std::uint64_t at = kLogHeaderBytes;; at += frame) {
    const bool is_sealed = at + frame <= sealed;
    WR_RETURN_IF_ERROR(log->ReadAt(at, frame, &bytes));
    bool valid = bytes.size() == frame;
    if (valid) {
      checksum.AddFrame(bytes);
      valid = checksum.Matches(bytes, kFrameChecksumOffset) &&
              Slice(bytes).substr(kFrameSaltOffset, kLogSaltBytes) == *salt;
    }
    if (!valid) return is_sealed ? CorruptionError(path, at) : absl::OkStatus();
    if (!is_sealed) rest->Add(at, bytes);
  }
}

}  // namespace

absl::Status LogSeal::Load() {
  auto file = files_->Open(absl::StrCat(log_path_, "-seal"), {});
  if (absl::IsNotFound(file.status())) return absl::OkStatus();
  WR_RETURN_IF_ERROR(file.status());
  file_ = *std::move(file);
  std::string bytes;
  const absl::Status read = file_->ReadAt(0, kSealBytes, &bytes);
  if (absl::IsDataLoss(read)) return absl::OkStatus();  // treat as no seal
  WR_RETURN_IF_ERROR(read);
  Reader reader(bytes);
  const Slice salt = reader.Raw(kLogSaltBytes);
  const std::uint64_t length = reader.U64();
  const std::uint32_t crc = reader.U32();
  if (!reader.done()) return absl::OkStatus();
  if (Crc32c(Slice(bytes).substr(0, kSealBytes - 4)) != crc) {
    return absl::OkStatus();
  }
  salt_ = std::string(salt);
  sealed_length_ = written_end_ = length;
  return absl::OkStatus();
}

absl::Status LogSeal::Check() {
  WR_RETURN_IF_ERROR(Load());
  const auto log = files_->Open(log_path_, {});
  if (absl::IsNotFound(log.status())) {
    return sealed_length_ == 0 ? absl::OkStatus()
                               : CorruptionError(log_path_, 0);
  }
  WR_RETURN_IF_ERROR(log.status());
  if (sealed_length_ == 0) {
    // SQLite may continue this log, and then the next seal needs its salt.
    std::string header;
    const absl::Status read = (*log)->ReadAt(0, kLogHeaderBytes, &header);
    if (!read.ok() || header.size() < kLogHeaderBytes) return absl::OkStatus();
    salt_ = header.substr(kHeaderSaltOffset, kLogSaltBytes);
  }
  UnsealedTail rest;
  absl::Status checked =
      CheckLog(log->get(), log_path_, &salt_, sealed_length_, &rest);
  const std::uint64_t end =
      rest.bytes.empty() ? sealed_length_ : rest.offset + rest.bytes.size();
  // A faulty read can look like the end of the log, so read again.
  if (absl::IsDataLoss(checked) || end < (*log)->Size()) {
    (*log)->Advise(env::Advice::kDontNeed);
    rest = {};
    checked = CheckLog(log->get(), log_path_, &salt_, sealed_length_, &rest);
  }
  WR_RETURN_IF_ERROR(checked);
  if (rest.bytes.empty()) return absl::OkStatus();
  // After a failed sync these pages may be clean in the page cache but not on
  // the disk, and then SQLite's own syncs skip them. So write them again.
  WR_RETURN_IF_ERROR(wal::RewriteForSync(log->get(), rest.offset, rest.bytes,
                                         files_->Device()));
  return (*log)->DataSync();
}

absl::Status LogSeal::Write(std::uint64_t length) {
  if (file_ == nullptr) {
    WR_ASSIGN_OR_RETURN(file_, files_->Open(absl::StrCat(log_path_, "-seal"),
                                            {.create = true}));
  }
  std::string bytes = salt_;
  bytes.resize(kLogSaltBytes);
  Writer(&bytes).U64(length);
  const std::uint32_t crc = Crc32c(bytes);
  Writer(&bytes).U32(crc);
  return file_->WriteAt(0, bytes);
}

absl::Status LogSeal::BeforeTruncate(std::uint64_t size) {
  if (size >= sealed_length_) return absl::OkStatus();
  WR_RETURN_IF_ERROR(Write(size));
  WR_RETURN_IF_ERROR(file_->DataSync());
  sealed_length_ = size;
  return absl::OkStatus();
}

absl::Status LogSeal::BeforeWrite(std::uint64_t offset, Slice bytes) {
  WR_RETURN_IF_ERROR(BeforeTruncate(offset));
  written_end_ = offset + bytes.size();
  if (offset == 0 && bytes.size() >= kLogHeaderBytes) {
    salt_ = std::string(bytes.substr(kHeaderSaltOffset, kLogSaltBytes));
  }
  return absl::OkStatus();
}

absl::Status LogSeal::SyncIfDue() {
  const Nanos now = clock_->Monotonic();
  if (now - synced_at_ < kSealSyncPeriod) return absl::OkStatus();
  synced_at_ = now;
  return file_->DataSync();
}

absl::Status LogSeal::Sync(absl::FunctionRef<absl::Status()> sync) {
  std::uint64_t end = written_end_;
  // Do not seal a partly filled sector: the next write to it may destroy it.
  const env::DeviceInfo device = files_->Device();
  if (!device.power_safe_overwrite) end -= end % device.physical_sector;
  const absl::Status synced = sync();
  sync_failed_ |= !synced.ok();
  if (sync_failed_ || end <= sealed_length_) return synced;
  sealed_length_ = end;
  // Errors can be ignored: the older seal stays, and it only covers less.
  if (Write(end).ok()) SyncIfDue().IgnoreError();
  return synced;
}

}  // namespace wringer::storage::sqlite
