#include "engine/storage/memory/checkpoint_file.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/storage/read_twice.h"

namespace wringer::storage::memory {
namespace {

constexpr std::uint64_t kMagic = 0x3154504b43525757;  // "WWRCKPT1"
constexpr std::uint32_t kVersion = 1;
constexpr std::size_t kBlockBytes = 64 << 10;
constexpr std::size_t kHeaderBytes = 8 + 4 + 4 * 8 + 4;
constexpr std::size_t kFooterBytes = 4 + 8 + 8 + 4 + 8;

absl::Status CorruptionError(std::uint64_t number, std::uint64_t offset,
                             Slice what) {
  WR_MARK(kStorageCheckpointDamaged);
  return absl::DataLossError(absl::StrCat(CheckpointFileName(number),
                                          " at byte ", offset, ": ", what));
}

absl::StatusOr<CheckpointHeader> ParseHeader(Slice bytes,
                                             std::uint64_t number) {
  Reader r(bytes);
  const std::uint64_t magic = r.U64();
  const std::uint32_t version = r.U32();
  CheckpointHeader header;
  header.number = r.U64();
  header.generation = r.U64();
  header.sequence = SequenceNumber(r.U64());
  header.wal = wal::WalId(r.U64());
  const std::uint32_t crc = r.U32();
  if (!r.ok() || crc != Crc32c(bytes.substr(0, kHeaderBytes - 4))) {
    return CorruptionError(number, 0, "wrong header checksum");
  }
  if (magic != kMagic || version != kVersion) {
    return CorruptionError(number, 0, "not a checkpoint of this format");
  }
  if (header.number != number) {
    return CorruptionError(
        number, 0, "the checkpoint number does not match the file name");
  }
  return header;
}

struct Counts {
  std::uint64_t keys = 0;
  std::uint64_t blocks = 0;
};

// `bytes` is the rest of the file, from `offset` on.
absl::StatusOr<Counts> ParseFooter(Slice bytes, std::uint64_t number,
                                   std::uint64_t offset) {
  Reader r(bytes);
  const std::uint32_t no_block = r.U32();
  Counts counts;
  counts.keys = r.U64();
  counts.blocks = r.U64();
  const std::uint32_t crc = r.U32();
  const std::uint64_t magic = r.U64();
  if (!r.done() || no_block != 0 || magic != kMagic ||
      crc != CrcWithLocation(number, offset, bytes.substr(4, 16))) {
    return CorruptionError(number, offset, "corrupt footer");
  }
  return counts;
}

// Parses the bytes of one checkpoint, block by block.
class Parser {
 public:
  Parser(Slice bytes, std::uint64_t number) : bytes_(bytes), number_(number) {}

  absl::StatusOr<CheckpointHeader> Run(
      absl::FunctionRef<void(Slice, Slice)> put) {
    WR_ASSIGN_OR_RETURN(const CheckpointHeader header,
                        ParseHeader(bytes_, number_));
    offset_ = kHeaderBytes;
    while (true) {
      WR_ASSIGN_OR_RETURN(const bool more, Block(put));
      if (!more) break;
    }
    WR_RETURN_IF_ERROR(Footer());
    return header;
  }

 private:
  // Parses the next block. Returns false at the footer.
  absl::StatusOr<bool> Block(absl::FunctionRef<void(Slice, Slice)> put) {
    Reader r(bytes_.substr(offset_));
    const std::uint32_t length = r.U32();
    if (!r.ok())
      return CorruptionError(number_, offset_, "the file is too short");
    if (length == 0) return false;
    const std::uint32_t crc = r.U32();
    const Slice payload = r.Raw(length);
    if (!r.ok())
      return CorruptionError(number_, offset_, "the file is too short");
    if (crc != CrcWithLocation(number_, offset_, payload)) {
      return CorruptionError(number_, offset_, "wrong block checksum");
    }
    Reader p(payload);
    while (p.ok() && p.remaining() > 0) {
      const Slice key = p.Bytes();
      const Slice value = p.Bytes();
      if (!p.ok() || (keys_ > 0 && key <= last_key_)) break;
      last_key_ = key;
      ++keys_;
      put(key, value);
    }
    if (!p.done()) return CorruptionError(number_, offset_, "malformed block");
    ++blocks_;
    offset_ += 8 + length;
    return true;
  }

  absl::Status Footer() {
    WR_ASSIGN_OR_RETURN(const Counts counts,
                        ParseFooter(bytes_.substr(offset_), number_, offset_));
    return counts.keys == keys_ && counts.blocks == blocks_
               ? absl::OkStatus()
               : CorruptionError(number_, offset_, "blocks are missing");
  }

  const Slice bytes_;
  const std::uint64_t number_;
  std::uint64_t offset_ = 0;
  std::uint64_t keys_ = 0;
  std::uint64_t blocks_ = 0;
  Slice last_key_;
};

}  // namespace

std::string CheckpointFileName(std::uint64_t number) {
  return absl::StrFormat("checkpoint-%08d", number);
}

std::optional<std::uint64_t> ParseCheckpointFileName(Slice name) {
  constexpr Slice kPrefix = "checkpoint-";
  std::uint64_t number = 0;
  if (!absl::StartsWith(name, kPrefix) ||
      !absl::SimpleAtoi(name.substr(kPrefix.size()), &number) ||
      CheckpointFileName(number) != name) {
    return std::nullopt;
  }
  return number;
}

absl::StatusOr<std::unique_ptr<CheckpointWriter>> CheckpointWriter::Start(
    std::unique_ptr<env::File> file, const CheckpointHeader& header) {
  std::unique_ptr<CheckpointWriter> writer(new CheckpointWriter);
  writer->file_ = std::move(file);
  writer->number_ = header.number;
  std::string bytes;
  Writer w(&bytes);
  w.U64(kMagic);
  w.U32(kVersion);
  w.U64(header.number);
  w.U64(header.generation);
  w.U64(header.sequence.value());
  w.U64(header.wal.value());
  w.Flush();
  w.U32(Crc32c(bytes));
  w.Flush();
  WR_CHECK(bytes.size() == kHeaderBytes);
  WR_RETURN_IF_ERROR(writer->Write(bytes));
  return writer;
}

absl::Status CheckpointWriter::Add(Slice key, Slice value) {
  Writer w(&block_);
  w.Bytes(key);
  w.Bytes(value);
  w.Flush();
  ++key_count_;
  return block_.size() >= kBlockBytes ? FlushBlock() : absl::OkStatus();
}

absl::Status CheckpointWriter::FlushBlock() {
  if (block_.empty()) return absl::OkStatus();
  std::string bytes;
  Writer w(&bytes);
  w.U32(static_cast<std::uint32_t>(block_.size()));
  w.U32(CrcWithLocation(number_, offset_, block_));
  w.Raw(block_);
  w.Flush();
  block_.clear();
  ++block_count_;
  return Write(bytes);
}

absl::Status CheckpointWriter::Finish() {
  WR_RETURN_IF_ERROR(FlushBlock());
  std::string counts;
  Writer c(&counts);
  c.U64(key_count_);
  c.U64(block_count_);
  c.Flush();
  std::string bytes;
  Writer w(&bytes);
  w.U32(0);
  w.Raw(counts);
  w.U32(CrcWithLocation(number_, offset_, counts));
  w.U64(kMagic);
  w.Flush();
  WR_RETURN_IF_ERROR(Write(bytes));
  return WR_MUTANT(kCheckpointNotSynced) ? absl::OkStatus() : file_->Sync();
}

absl::Status CheckpointWriter::Write(Slice bytes) {
  WR_RETURN_IF_ERROR(file_->WriteAt(offset_, bytes));
  offset_ += bytes.size();
  return absl::OkStatus();
}

absl::StatusOr<CheckpointHeader> ParseCheckpoint(
    Slice bytes, std::uint64_t number,
    absl::FunctionRef<void(Slice key, Slice value)> put) {
  return Parser(bytes, number).Run(put);
}

absl::StatusOr<CheckpointHeader> ReadCheckpoint(
    env::FileSystem* files, Slice path, std::uint64_t number,
    absl::FunctionRef<void(Slice key, Slice value)> put) {
  WR_ASSIGN_OR_RETURN(auto file, files->Open(path, {.read_only = true}));
  file->Advise(env::Advice::kSequential);
  return ReadTwice(file.get(), [&]() -> absl::StatusOr<CheckpointHeader> {
    std::string bytes;
    WR_RETURN_IF_ERROR(ReadWhole(file.get(), &bytes));
    return ParseCheckpoint(bytes, number, put);
  });
}

// ---- scrubbing ----

absl::StatusOr<Slice> CheckpointScrub::Read(std::uint64_t offset,
                                            std::uint64_t bytes,
                                            std::uint64_t* read) {
  WR_RETURN_IF_ERROR(file_->ReadAt(offset, bytes, &bytes_));
  *read += bytes_.size();
  return Slice(bytes_);
}

absl::StatusOr<bool> CheckpointScrub::Step(std::uint64_t budget,
                                           std::uint64_t* read) {
  if (offset_ == 0) {
    WR_ASSIGN_OR_RETURN(const Slice header, Read(0, kHeaderBytes, read));
    WR_RETURN_IF_ERROR(ParseHeader(header, number_).status());
    offset_ = kHeaderBytes;
  }
  while (*read < budget) {
    // Read one byte more than a footer, to check that the file ends after it.
    WR_ASSIGN_OR_RETURN(const Slice head,
                        Read(offset_, kFooterBytes + 1, read));
    Reader r(head);
    const std::uint32_t length = r.U32();
    const std::uint32_t crc = r.U32();
    if (length == 0 || !r.ok()) {
      WR_RETURN_IF_ERROR(ParseFooter(head, number_, offset_).status());
      return true;
    }
    // A corrupt length could make the read allocate gigabytes.
    if (offset_ + 8 + length > file_->Size()) {
      return CorruptionError(number_, offset_,
                             "the block is longer than the file");
    }
    WR_ASSIGN_OR_RETURN(const Slice payload, Read(offset_ + 8, length, read));
    if (payload.size() < length ||
        crc != CrcWithLocation(number_, offset_, payload)) {
      return CorruptionError(number_, offset_, "wrong block checksum");
    }
    offset_ += 8 + length;
  }
  return false;
}

}  // namespace wringer::storage::memory
