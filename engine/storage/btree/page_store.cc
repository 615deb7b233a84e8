#include "engine/storage/btree/page_store.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/storage/cpu_costs.h"
#include "engine/storage/read_twice.h"
#include "engine/wal/segment.h"

namespace wringer::storage::btree {
namespace {

constexpr std::size_t kWriteBufferBytes = 64 << 10;
constexpr char kFileName[] = "/tree";

std::uint32_t FirstDataPage(std::size_t page_bytes) {
  return static_cast<std::uint32_t>(
      (kHeaderSlots * kHeaderSlotBytes + page_bytes - 1) / page_bytes);
}

}  // namespace

absl::Status PageCorruptionError(const Extent& extent, Slice what) {
  WR_MARK(kBtreePageDamaged);
  return absl::DataLossError(
      absl::StrCat("page ", extent.first_page, " of the B-tree file: ", what));
}

PageStore::PageStore(const Options& options, std::string directory,
                     env::Env* env)
    : options_(options),
      directory_(std::move(directory)),
      env_(env),
      page_bytes_(options.page_bytes) {
  // If a torn write can corrupt a whole sector, pages must not share a sector.
  const env::DeviceInfo device = env->files->Device();
  if (!device.power_safe_overwrite) {
    page_bytes_ = std::max<std::size_t>(page_bytes_, device.physical_sector);
  }
  // Direct I/O reads and writes whole sectors.
  if (options_.direct_io) {
    page_bytes_ = std::max<std::size_t>(page_bytes_, device.logical_sector);
  }
}

// ---- boot ----

absl::Status PageStore::Open(FileHeader* head) {
  WR_RETURN_IF_ERROR(wal::MakeDirectories(env_->files, directory_));
  auto file =
      env_->files->Open(directory_ + kFileName, {.direct = options_.direct_io});
  if (file.ok()) {
    file_ = *std::move(file);
  } else if (absl::IsNotFound(file.status())) {
    WR_RETURN_IF_ERROR(Create());
  } else {
    return file.status();
  }
  WR_RETURN_IF_ERROR(env_->files->SyncDirectory(directory_));
  WR_RETURN_IF_ERROR(ReadHeader(head));
  page_bytes_ = head->page_bytes;
  if (page_bytes_ < env_->files->Device().logical_sector) {
    // The file was created without direct I/O, with pages too small for it.
    WR_ASSIGN_OR_RETURN(file_, env_->files->Open(directory_ + kFileName, {}));
  }
  map_ = std::make_unique<PageMap>(FirstDataPage(page_bytes_), page_bytes_);
  map_->Pin(durable_version_);
  cache_ = std::make_unique<NodeCache>(options_.cache_bytes);
  file_->Advise(env::Advice::kRandom);
  return ReadMap(*head);
}

// The "head" is the file header; it is stored twice, in two "slots". The file
// gets its final name only after its head is synced, so a file with that name
// and no head is corrupt.
absl::Status PageStore::Create() {
  const std::string temporary = directory_ + kFileName + ".tmp";
  WR_ASSIGN_OR_RETURN(
      file_, env_->files->Open(temporary, {.create = true,
                                           .truncate = true,
                                           .direct = options_.direct_io}));
  const std::string slot = EncodeFileHeader(
      {.page_bytes = std::uint32_t(page_bytes_), .commit_number = 1});
  WR_RETURN_IF_ERROR(Write(0, slot));
  WR_RETURN_IF_ERROR(Write(kHeaderSlotBytes, slot));
  WR_RETURN_IF_ERROR(file_->Sync());
  return env_->files->Rename(temporary, directory_ + kFileName);
}

absl::Status PageStore::ReadHeader(FileHeader* head) {
  std::string slots[kHeaderSlots];
  FileHeader heads[kHeaderSlots];
  // Reads both slots. For each slot, keeps the newest header seen so far.
  const auto read_slots = [&]() -> absl::Status {
    for (std::size_t i = 0; i < kHeaderSlots; ++i) {
      std::string slot;
      FileHeader found;
      const absl::Status read =
          file_->ReadAt(i * kHeaderSlotBytes, kHeaderSlotBytes, &slot);
      if (!read.ok() && !absl::IsDataLoss(read)) return read;
      if (read.ok() && DecodeFileHeader(slot, &found) &&
          found.commit_number > heads[i].commit_number) {
        heads[i] = found;
        slots[i] = std::move(slot);
      }
    }
    return absl::OkStatus();
  };
  WR_RETURN_IF_ERROR(read_slots());
  // A faulty read can hide the newest header, and the repair would overwrite
  // it. So drop the page cache and read again.
  if (heads[0] != heads[1] || heads[0].commit_number == 0) {
    file_->Advise(env::Advice::kDontNeed);
    WR_RETURN_IF_ERROR(read_slots());
  }
  const std::size_t newest =
      heads[1].commit_number > heads[0].commit_number ? 1 : 0;
  *head = heads[newest];
  commit_number_ = head->commit_number;
  if (commit_number_ == 0) {
    return absl::DataLossError("both headers of the B-tree file are corrupt");
  }
  // Equal slots need no repair: the second slot is written only after the first
  // is durable.
  if (heads[0] == heads[1]) return absl::OkStatus();
  const bool one_is_corrupt =
      std::min(heads[0].commit_number, heads[1].commit_number) == 0;
  return RepairHeader(slots[newest], one_is_corrupt);
}

// Makes the newest header durable, and both slots equal. After a failed sync
// and a process crash, the header may be in a page of the page cache that is
// marked clean but never reached the disk. A sync would skip this page, so the
// header is written again.
absl::Status PageStore::RepairHeader(const std::string& slot,
                                     bool one_is_corrupt) {
  const std::uint64_t owner_cache =
      commit_number_ % kHeaderSlots * kHeaderSlotBytes;
  const std::uint64_t other =
      (commit_number_ + 1) % kHeaderSlots * kHeaderSlotBytes;
  const env::DeviceInfo device = env_->files->Device();
  const auto restore = [&](std::uint64_t at) {
    WR_RETURN_IF_ERROR(
        device.power_safe_overwrite
            ? Write(at, slot)
            : wal::RewriteForSync(file_.get(), at, slot, device));
    return Sync();
  };
  // Write the other slot first, so that a crash cannot tear the only readable
  // head.
  if (one_is_corrupt) WR_RETURN_IF_ERROR(restore(other));
  WR_RETURN_IF_ERROR(restore(owner_cache));
  return one_is_corrupt ? absl::OkStatus() : restore(other);
}

absl::Status PageStore::ReadMap(const FileHeader& head) {
  if (head.map_chunk_count == 0) return absl::OkStatus();
  const std::size_t bytes = std::size_t{head.map_chunk_count} * 8;
  directory_extent_ = {
      head.map_directory_page,
      static_cast<std::uint32_t>((bytes + page_bytes_ - 1) / page_bytes_)};
  std::string list;
  WR_RETURN_IF_ERROR(
      ReadChecked(directory_extent_, directory_extent_.page_count * page_bytes_,
                  head.map_directory_crc, "list of the page map", &list));
  Reader r(list);
  chunk_locations_.resize(head.map_chunk_count);
  std::string chunk;
  for (ChunkLocation& owner_cache : chunk_locations_) {
    owner_cache.page = r.U32();
    owner_cache.crc = r.U32();
    const Extent extent{owner_cache.page, 1};
    WR_RETURN_IF_ERROR(
        ReadChecked(extent, page_bytes_, owner_cache.crc, "page map", &chunk));
    if (!map_->LoadChunk(chunk)) {
      return PageCorruptionError(extent, "malformed page map");
    }
  }
  // The stored map shows its own pages as free, so take them now.
  bool free = map_->AllocateExactly(directory_extent_);
  for (const ChunkLocation& owner_cache : chunk_locations_)
    free &= map_->AllocateExactly({owner_cache.page, 1});
  return free ? absl::OkStatus()
              : PageCorruptionError(directory_extent_,
                                    "the page map is part of the tree");
}

// ---- file ----

absl::Status PageStore::Read(const Extent& extent, std::string* out) {
  const std::size_t bytes = extent.page_count * page_bytes_;
  WR_RETURN_IF_ERROR(
      file_->ReadAt(extent.first_page * page_bytes_, bytes, out));
  env_->cpu->Charge(cpu::Load(bytes));
  return out->size() == bytes
             ? absl::OkStatus()
             : PageCorruptionError(extent, "beyond the end of the file");
}

absl::Status PageStore::ReadChecked(const Extent& extent, std::size_t bytes,
                                    std::uint32_t crc, Slice what,
                                    std::string* out) {
  return ReadTwice(file_.get(), [&]() -> absl::Status {
    WR_RETURN_IF_ERROR(Read(extent, out));
    out->resize(bytes);
    return Crc32c(*out) == crc
               ? absl::OkStatus()
               : PageCorruptionError(
                     extent, absl::StrCat("wrong checksum of a ", what));
  });
}

absl::Status PageStore::Write(std::uint64_t offset, Slice bytes) {
  env_->cpu->Charge(cpu::Encode(bytes.size()));
  WR_RETURN_IF_ERROR(file_->WriteAt(offset, bytes));
  stats_.bytes_written += bytes.size();
  return absl::OkStatus();
}

absl::Status PageStore::Sync() {
  ++stats_.syncs;
  return file_->DataSync();
}

absl::StatusOr<NodeRef> PageStore::Load(const NodePointer& pointer) {
  if (Frame* const frame = cache_->Find(pointer); frame != nullptr) {
    ++stats_.hits;
    return NodeRef(frame);
  }
  ++stats_.misses;
  return ReadTwice(file_.get(), [&] { return ReadNode(pointer); });
}

absl::StatusOr<NodeRef> PageStore::ReadNode(const NodePointer& pointer) {
  std::string image = cache_->SpareImage();
  WR_RETURN_IF_ERROR(Read(pointer.extent(), &image));
  return ValidateNode(pointer, std::move(image), /*keep=*/pointer.level > 0);
}

absl::StatusOr<NodeRef> PageStore::LoadWithReadAhead(const Node& parent,
                                                     std::size_t i,
                                                     std::size_t bytes) {
  const NodePointer wanted = parent.ChildAt(i);
  Extent run = wanted.extent();
  std::vector<NodePointer> ahead;
  const std::size_t most =
      std::min<std::size_t>(bytes, options_.cache_bytes / 4) / page_bytes_;
  while (++i < parent.size() && run.page_count < most) {
    const NodePointer next = parent.ChildAt(i);
    if (next.page != run.first_page + run.page_count) break;
    run.page_count += next.page_count;
    ahead.push_back(next);
  }
  if (ahead.empty() || cache_->Find(wanted) != nullptr) return Load(wanted);
  ++stats_.misses;
  std::string images;
  WR_RETURN_IF_ERROR(Read(run, &images));
  for (const NodePointer& next : ahead) {
    if (cache_->Find(next) != nullptr) continue;
    std::string image = cache_->SpareImage();
    image.assign(images, (next.page - run.first_page) * page_bytes_,
                 next.page_count * page_bytes_);
    // If this page is corrupt, the cursor reports it when it gets there.
    ValidateNode(next, std::move(image), /*keep=*/true).status().IgnoreError();
  }
  images.resize(wanted.page_count * page_bytes_);
  auto node = ValidateNode(wanted, std::move(images), /*keep=*/false);
  return IsCorruption(node) ? Load(wanted) : std::move(node);
}

// Returns the node if its pages match the checksum in its parent. With `keep`
// it is always cached; otherwise the cache decides.
absl::StatusOr<NodeRef> PageStore::ValidateNode(const NodePointer& pointer,
                                                std::string image, bool keep) {
  if (Crc32c(image) != pointer.crc) {
    return PageCorruptionError(pointer.extent(), "wrong checksum");
  }
  NodeRef node = keep ? cache_->Insert(pointer, std::move(image),
                                       /*used=*/pointer.level > 0)
                      : cache_->InsertIfAdmitted(pointer, std::move(image));
  if (!node || node->level() != pointer.level) {
    return PageCorruptionError(pointer.extent(), "not a node");
  }
  return node;
}

Extent PageStore::ExtentOf(const Value& value) const {
  return {value.page, static_cast<std::uint32_t>(
                          (value.length + page_bytes_ - 1) / page_bytes_)};
}

absl::Status PageStore::ReadValue(const Value& value, std::string* out) {
  if (!value.overflow) {
    out->assign(value.bytes.data(), value.bytes.size());
    return absl::OkStatus();
  }
  ++stats_.misses;
  const Extent extent = ExtentOf(value);
  return ReadChecked(extent, value.length, value.crc, "value", out);
}

// ---- versions ----

void PageStore::Install(Edit* edit, std::uint64_t version) {
  for (const Extent& extent : edit->added_) map_->AddToTree(extent, version);
  for (const Extent& extent : edit->removed_) map_->Retire(extent, version);
  edit->added_.clear();
}

// ---- publishing ----

// True if this page prevents the file from shrinking, although lower pages are
// free.
bool PageStore::IsNearFileEnd(std::uint32_t page) const {
  return page >= map_->end() - map_->free_pages();
}

absl::Status PageStore::WriteMap(FileHeader* head,
                                 std::vector<ChunkLocation>* locations,
                                 std::vector<Extent>* taken) {
  *locations = chunk_locations_;
  locations->resize(map_->chunks());
  std::string list;
  Writer w(&list);
  for (std::size_t i = 0; i < locations->size(); ++i) {
    ChunkLocation& owner_cache = (*locations)[i];
    if (map_->is_chunk_dirty(i) || i >= chunk_locations_.size() ||
        IsNearFileEnd(owner_cache.page)) {
      const std::string chunk = map_->Chunk(i);
      taken->push_back(map_->Allocate(1));
      owner_cache = {taken->back().first_page, Crc32c(chunk)};
      WR_RETURN_IF_ERROR(Write(owner_cache.page * page_bytes_, chunk));
    }
    w.U32(owner_cache.page);
    w.U32(owner_cache.crc);
  }
  w.Flush();
  list.resize((list.size() + page_bytes_ - 1) / page_bytes_ * page_bytes_);
  head->map_chunk_count = static_cast<std::uint32_t>(locations->size());
  if (list.empty()) return absl::OkStatus();
  taken->push_back(
      map_->Allocate(static_cast<std::uint32_t>(list.size() / page_bytes_)));
  head->map_directory_page = taken->back().first_page;
  head->map_directory_crc = Crc32c(list);
  return Write(head->map_directory_page * page_bytes_, list);
}

absl::Status PageStore::WriteHeader(const FileHeader& head) {
  const std::string slot = EncodeFileHeader(head);
  // The pages must be durable before a header that leads to them.
  if (!WR_MUTANT(kBtreeHeadBeforePages)) WR_RETURN_IF_ERROR(Sync());
  WR_RETURN_IF_ERROR(
      Write(head.commit_number % kHeaderSlots * kHeaderSlotBytes, slot));
  WR_RETURN_IF_ERROR(Sync());
  // The copy must be durable too, before the journal or the log drops records.
  // Otherwise one bad sector could leave only the older head, and recovery from
  // that head needs the dropped records.
  WR_RETURN_IF_ERROR(
      Write((head.commit_number + 1) % kHeaderSlots * kHeaderSlotBytes, slot));
  return Sync();
}

absl::Status PageStore::CommitVersion(FileHeader* head, std::uint64_t version) {
  std::vector<ChunkLocation> locations;
  std::vector<Extent> taken;
  const absl::Status mapped = WriteMap(head, &locations, &taken);
  if (!mapped.ok()) {
    for (const Extent& extent : taken) map_->Free(extent);
    return mapped;
  }
  head->page_bytes = static_cast<std::uint32_t>(page_bytes_);
  head->commit_number = ++commit_number_;
  const absl::Status written = WriteHeader(*head);
  if (!written.ok()) {
    // Unsynced pages may be lost, and either head may survive.
    failed_ = true;
    return absl::UnavailableError(written.message());
  }
  for (std::size_t i = 0; i < locations.size(); ++i) {
    map_->MarkClean(i);
    if (i < chunk_locations_.size() &&
        chunk_locations_[i].page != locations[i].page) {
      map_->Free({chunk_locations_[i].page, 1});
    }
  }
  if (directory_extent_.page_count > 0 && !WR_PLANTED(kBtreeLeaksMapPages))
    map_->Free(directory_extent_);
  directory_extent_ = locations.empty() ? Extent{} : taken.back();
  chunk_locations_ = std::move(locations);
  map_->Pin(version);
  map_->Unpin(std::exchange(durable_version_, version));
  return absl::OkStatus();
}

absl::Status PageStore::CommitReplacement(FileHeader* head, Edit* edit,
                                          std::uint64_t version) {
  auto former = map_->ExchangeTree(PageMap::BitmapOf(edit->added_));
  const absl::Status published = CommitVersion(head, version);
  if (!published.ok()) {
    map_->ExchangeTree(std::move(former));
    return published;
  }
  map_->RetireTree(former, version);
  edit->added_.clear();
  return absl::OkStatus();
}

// ---- scrubbing ----

absl::StatusOr<std::unique_ptr<DeviceFile>> PageStore::OpenOnDevice() const {
  auto file = DeviceFile::Open(env_->files, directory_ + kFileName);
  if (!absl::IsNotFound(file.status())) return file;
  return PageCorruptionError({}, "the file is missing");
}

absl::Status PageStore::VerifyHeader(DeviceFile* file,
                                     std::uint64_t* read) const {
  if (failed_) return absl::OkStatus();  // the file must be opened again
  FileHeader head;
  bool found = false;
  std::string bytes;
  // As at a boot, one readable slot is enough. The next head replaces both.
  for (std::size_t i = 0; i < kHeaderSlots && !found; ++i) {
    const absl::Status slot =
        file->ReadAt(i * kHeaderSlotBytes, kHeaderSlotBytes, &bytes);
    if (!slot.ok() && !absl::IsDataLoss(slot)) return slot;
    *read += kHeaderSlotBytes;
    found = slot.ok() && DecodeFileHeader(bytes, &head) &&
            head.commit_number == commit_number_;
  }
  if (!found) return PageCorruptionError({}, "both headers are corrupt");
  const auto verify = [&](const Extent& extent, std::uint32_t crc) {
    const std::size_t size = extent.page_count * page_bytes_;
    *read += size;
    WR_RETURN_IF_ERROR(
        file->ReadAt(extent.first_page * page_bytes_, size, &bytes));
    return Crc32c(bytes) == crc
               ? absl::OkStatus()
               : PageCorruptionError(extent, "corrupt page map");
  };
  if (chunk_locations_.empty()) return absl::OkStatus();
  WR_RETURN_IF_ERROR(verify(directory_extent_, head.map_directory_crc));
  for (const ChunkLocation& owner_cache : chunk_locations_) {
    WR_RETURN_IF_ERROR(verify({owner_cache.page, 1}, owner_cache.crc));
  }
  return absl::OkStatus();
}

absl::Status PageStore::Shrink() {
  const std::uint64_t end = std::uint64_t{map_->end()} * page_bytes_;
  if (file_->Size() <= end) return absl::OkStatus();
  WR_MARK(kBtreeFileShrunk);
  return file_->Truncate(
      std::max<std::uint64_t>(end, kHeaderSlots * kHeaderSlotBytes));
}

// ---- new pages ----

Edit::~Edit() {
  for (const Extent& extent : added_) store_->map_->Free(extent);
}

absl::StatusOr<NodePointer> Edit::WriteNode(int level,
                                            absl::Span<const Entry> entries) {
  store_->env_->cpu->Charge(cpu::kNodeEntry *
                            static_cast<Nanos>(entries.size()));
  NodePointer like{.level = level};
  for (const Entry& entry : entries) {
    like.entries += level == 0 ? 1 : entry.child.entries;
    like.has_overflow_values |=
        level == 0 ? entry.value.overflow : entry.child.has_overflow_values;
  }
  return WriteImage(like, EncodeNode(level, entries, store_->page_bytes_));
}

absl::StatusOr<NodePointer> Edit::WriteImage(NodePointer like,
                                             std::string image,
                                             std::uint32_t limit) {
  like.page_count =
      static_cast<std::uint32_t>(image.size() / store_->page_bytes_);
  const Extent extent = store_->map_->Allocate(like.page_count, limit);
  if (extent.page_count == 0) return NodePointer();
  added_.push_back(extent);
  like.page = extent.first_page;
  like.crc = Crc32c(image);
  WR_RETURN_IF_ERROR(Write(extent, image));
  const NodeRef node =
      store_->cache_->Insert(like, std::move(image), /*used=*/like.level > 0);
  WR_CHECK(node);
  return like;
}

absl::StatusOr<bool> Edit::WriteValue(Slice bytes, Value* value,
                                      std::uint32_t limit) {
  *value = {.length = bytes.size(), .overflow = true, .crc = Crc32c(bytes)};
  const Extent extent =
      store_->map_->Allocate(store_->ExtentOf(*value).page_count, limit);
  if (extent.page_count == 0) return false;
  added_.push_back(extent);
  value->page = extent.first_page;
  WR_RETURN_IF_ERROR(Write(extent, bytes));
  return true;
}

absl::Status Edit::Write(const Extent& extent, Slice image) {
  const std::uint64_t offset = extent.first_page * store_->page_bytes_;
  const std::size_t bytes = extent.page_count * store_->page_bytes_;
  if (offset != write_buffer_offset_ + write_buffer_.size() ||
      write_buffer_.size() + bytes > kWriteBufferBytes) {
    WR_RETURN_IF_ERROR(Flush());
    write_buffer_offset_ = offset;
  }
  write_buffer_.reserve(write_buffer_.size() + bytes);
  write_buffer_.append(image.data(), image.size());
  write_buffer_.append(bytes - image.size(), '\0');
  return absl::OkStatus();
}

absl::Status Edit::Flush() {
  if (write_buffer_.empty()) return absl::OkStatus();
  const absl::Status written =
      store_->Write(write_buffer_offset_, write_buffer_);
  write_buffer_.clear();
  return written;
}

}  // namespace wringer::storage::btree
