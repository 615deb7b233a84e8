#include "engine/log_store/meta_cell.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/wal/segment.h"

namespace wringer::log_store {
namespace {

constexpr std::uint64_t kMetaMagic = 0x314154454d5257;  // "WRMETA1"
constexpr std::uint32_t kMetaFormatVersion = 4;
// Older versions that are still read.
constexpr std::uint32_t kVersionWithoutNode = 3;
constexpr std::uint32_t kVersionWithoutPath = 2;
constexpr std::uint64_t kCopiesPerBank = 2;
constexpr std::uint8_t kLostDataFlag = 1;
constexpr std::uint8_t kRestoredCopyFlag = 2;

std::uint32_t CopyCrc(Slice path, std::uint32_t copy, Slice payload) {
  std::string number;
  Writer(&number).U32(copy);
  return Crc32c(payload, Crc32c(number, Crc32c(path)));
}

}  // namespace

std::string EncodeMetaCopy(const MetaCopyLocation& place,
                           std::uint64_t generation,
                           const MetaContents& contents) {
  WR_CHECK(place.copy_index < kMetaCopies);
  WR_CHECK(contents.meta.bytes.size() <= kMetaBytesMax);
  std::string payload;
  Writer p(&payload);
  p.U64(generation);
  p.U32(contents.incarnation.value());
  p.U64(contents.wal.value());
  p.U32(contents.node.value());
  p.U8(std::uint8_t((contents.lost_data ? kLostDataFlag : 0) |
                    (contents.restored_from_copy ? kRestoredCopyFlag : 0)));
  p.U64(contents.meta.version.value());
  p.Raw(contents.meta.bytes);
  p.Flush();
  std::string bytes;
  Writer w(&bytes);
  w.U64(kMetaMagic);
  w.U32(kMetaFormatVersion);
  w.U32(static_cast<std::uint32_t>(payload.size()));
  w.U32(CopyCrc(place.path, place.copy_index, payload));
  w.Raw(payload);
  w.Flush();
  WR_CHECK(bytes.size() <= kMetaCopyBytes);
  bytes.resize(kMetaCopyBytes, '\0');
  return bytes;
}

std::optional<MetaCopy> DecodeMetaCopy(const MetaCopyLocation& place,
                                       Slice bytes) {
  Reader r(bytes);
  const std::uint64_t magic = r.U64();
  const std::uint32_t version = r.U32();
  const std::uint32_t length = r.U32();
  const std::uint32_t crc = r.U32();
  const Slice payload = r.Raw(length);
  const Slice path =
      version == kVersionWithoutPath ? Slice() : Slice(place.path);
  const bool known =
      version >= kVersionWithoutPath && version <= kMetaFormatVersion;
  if (!r.ok() || magic != kMetaMagic || !known ||
      crc != CopyCrc(path, place.copy_index, payload)) {
    return std::nullopt;
  }
  Reader p(payload);
  MetaCopy out;
  out.generation = p.U64();
  out.contents.incarnation = Incarnation(p.U32());
  out.contents.wal = wal::WalId(p.U64());
  if (version > kVersionWithoutNode) out.contents.node = NodeId(p.U32());
  const std::uint8_t flags = p.U8();
  out.contents.lost_data = (flags & kLostDataFlag) != 0;
  out.contents.restored_from_copy = (flags & kRestoredCopyFlag) != 0;
  out.contents.meta.version = MetaVersion(p.U64());
  const Slice meta = p.Raw(p.remaining());
  if (!p.done()) return std::nullopt;
  out.contents.meta.bytes.assign(meta.data(), meta.size());
  return out;
}

absl::StatusOr<std::unique_ptr<MetaCell>> MetaCell::Open(env::FileSystem* files,
                                                         Slice path) {
  std::unique_ptr<MetaCell> cell(new MetaCell);
  cell->path_ = std::string(path);
  const auto stat = files->Stat(path);
  if (absl::IsNotFound(stat.status())) {
    cell->created_ = true;
    WR_RETURN_IF_ERROR(cell->Create(files));
  } else if (!stat.ok()) {
    return stat.status();
  }
  WR_ASSIGN_OR_RETURN(cell->file_, files->Open(path, {}));
  WR_RETURN_IF_ERROR(cell->Load());
  // The data just read may exist only in the page cache, for example after a
  // failed sync. Write its bank (its half of the file) again, because that bank
  // must be durable before the next put overwrites the other one.
  WR_RETURN_IF_ERROR(files->Device().power_safe_overwrite
                         ? cell->WriteBank()
                         : cell->WriteMissingCopies(files->Device()));
  return cell;
}

absl::Status MetaCell::Create(env::FileSystem* files) const {
  const std::string temporary = absl::StrCat(path_, ".tmp");
  {
    WR_ASSIGN_OR_RETURN(
        auto file, files->Open(temporary, {.create = true, .truncate = true}));
    WR_RETURN_IF_ERROR(file->WriteAt(0, EncodeBank(0) + EncodeBank(1)));
    WR_RETURN_IF_ERROR(file->Sync());
  }
  WR_RETURN_IF_ERROR(files->Rename(temporary, path_));
  const std::size_t slash = path_.rfind('/');
  return files->SyncDirectory(slash == 0 ? "/" : path_.substr(0, slash));
}

absl::Status MetaCell::Load() {
  std::uint64_t intact = 0;
  for (std::uint32_t copy = 0; copy < kMetaCopies; ++copy) {
    std::string bytes;
    const absl::Status read =
        file_->ReadAt(copy * kMetaCopyBytes, kMetaCopyBytes, &bytes);
    if (absl::IsDataLoss(read)) continue;
    WR_RETURN_IF_ERROR(read);
    auto decoded = DecodeMetaCopy({path_, copy}, bytes);
    if (!decoded.has_value()) continue;
    ++intact;
    if (intact > 1 && decoded->generation <= generation_) continue;
    generation_ = decoded->generation;
    contents_ = std::move(decoded->contents);
  }
  if (intact == 0) return absl::DataLossError("meta cell: no copy is intact");
  if (intact < kMetaCopies) WR_MARK(kMetaSlotTorn);
  return absl::OkStatus();
}

absl::Status MetaCell::Put(const MetaContents& contents) {
  if (latched_) {
    return absl::FailedPreconditionError("meta cell: an earlier put failed");
  }
  contents_ = contents;
  ++generation_;
  return WriteBank();
}

std::string MetaCell::EncodeBank(std::uint64_t generation) const {
  const auto first =
      static_cast<std::uint32_t>(generation % 2 * kCopiesPerBank);
  return EncodeMetaCopy({path_, first}, generation, contents_) +
         EncodeMetaCopy({path_, first + 1}, generation, contents_);
}

std::uint64_t MetaCell::BankOffset() const {
  return generation_ % 2 * kCopiesPerBank * kMetaCopyBytes;
}

absl::Status MetaCell::WriteBank() {
  absl::Status done = file_->WriteAt(BankOffset(), EncodeBank(generation_));
  if (done.ok()) done = file_->DataSync();
  latched_ = !done.ok();
  return done;
}

// For devices on which a power loss may destroy a sector that is being written.
// Only this bank has the newest contents, so do not overwrite the copies that
// are already on the device.
absl::Status MetaCell::WriteMissingCopies(const env::DeviceInfo& device) {
  const std::string bank = EncodeBank(generation_);
  for (std::size_t at = 0; at < bank.size(); at += kMetaCopyBytes) {
    WR_RETURN_IF_ERROR(
        wal::RewriteForSync(file_.get(), BankOffset() + at,
                            Slice(bank).substr(at, kMetaCopyBytes), device));
  }
  return file_->DataSync();
}

}  // namespace wringer::log_store
