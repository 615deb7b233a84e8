// A small file for the state that a node must never lose.
//
// It holds the replication model's hard state (such as term and vote), the
// number of starts, the WAL's id and the node's id. So a node notices if its
// disk was wiped, or belongs to another node.
//
// The file has two halves, called banks. Each bank holds two copies of one
// value, and each copy has its own physical sector. A put overwrites the bank
// with the older value, in one write and one sync. If a crash tears that bank,
// the other bank is still intact. If a sector is corrupt, the second copy in
// the bank is still intact. So a single fault never brings back an older value.
// That matters because a node that forgets its vote could vote twice.
//
//   offset 0      4096     8192     12288
//          bank 0 bank 0   bank 1   bank 1
//
// A copy: u64 magic, u32 format version, u32 payload bytes, u32 CRC-32C of
// (path of the file, u32 copy number, payload), then the payload. So a copy
// that the disk wrote to the wrong place fails its checksum, even in the cell
// of another replica of this node. Version 2 did not include the path. The
// payload:
//   u64 generation, u32 incarnation, u64 WAL id, u32 node, u8 flags (1 =
//   forgot, 2 = copied), u64 meta version, meta bytes.
// Versions 2 and 3 have no node.
// Generations grow by one per put; bank = generation mod 2.
#ifndef WR_ENGINE_LOG_STORE_META_CELL_H_
#define WR_ENGINE_LOG_STORE_META_CELL_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/env/file_system.h"
#include "engine/replication/types.h"
#include "engine/wal/log_format.h"

namespace wringer::log_store {

// A file with this name next to the cell means that the files were restored
// from a copy, which may be old. The contents of the files do not show this. So
// the process that starts the replica detects the copy
// (engine/server/daemon/data_dir.h) and creates this file. The next start
// sets `restored_from_copy` in the cell and removes the file.
inline constexpr char kRestoredMarkerFile[] = "restored";

inline constexpr std::uint64_t kMetaCopyBytes = 4096;
inline constexpr std::uint64_t kMetaCopies = 4;
// Limit of Meta::bytes.
inline constexpr std::size_t kMetaBytesMax = 4000;

struct MetaContents {
  // 0: the first start has not completed, so the node has acknowledged nothing.
  Incarnation incarnation{};
  wal::WalId wal{};
  NodeId node{};  // the node that wrote the cell; 0: unknown
  // `lost_data`: the disk was empty although LogStoreOptions::bootstrap was not
  // set, or the replica's data is lost. `restored_from_copy`: the disk was
  // restored from a copy. Both flags stay set until the replication model
  // stores new hard state, which shows that the model has handled them.
  bool lost_data = false;
  bool restored_from_copy = false;
  replication::Meta meta{};
  bool operator==(const MetaContents&) const = default;
};

// Where a copy is stored.
struct MetaCopyLocation {
  std::string path;
  std::uint32_t copy_index = 0;  // less than kMetaCopies
};
// Encodes one copy as exactly kMetaCopyBytes bytes. REQUIRES:
// contents.meta.bytes.size() <= kMetaBytesMax.
std::string EncodeMetaCopy(const MetaCopyLocation& place,
                           std::uint64_t generation,
                           const MetaContents& contents);
struct MetaCopy {
  std::uint64_t generation = 0;
  MetaContents contents;
};
// Returns nullopt if `bytes` are corrupt or were written for another `place`.
std::optional<MetaCopy> DecodeMetaCopy(const MetaCopyLocation& place,
                                       Slice bytes);

class MetaCell {
 public:
  // Opens the cell at `path`. Creates it durably and atomically, with empty
  // contents, if the file does not exist. Returns kDataLoss if the file exists
  // but no copy is intact. On return the contents are durable. May yield.
  static absl::StatusOr<std::unique_ptr<MetaCell>> Open(env::FileSystem* files,
                                                        Slice path);

  // The contents of the last put, or those found by Open.
  const MetaContents& contents() const { return contents_; }
  // Whether Open created the file.
  bool created() const { return created_; }

  // Replaces the contents durably. May yield. After an error the disk holds the
  // old or the new contents, and all later puts are refused.
  absl::Status Put(const MetaContents& contents);

 private:
  MetaCell() = default;
  absl::Status Create(env::FileSystem* files) const;
  absl::Status Load();
  // These write to the bank of `generation_`, and sync it.
  absl::Status WriteBank();
  absl::Status WriteMissingCopies(const env::DeviceInfo& device);
  std::uint64_t BankOffset() const;

  std::string EncodeBank(std::uint64_t generation) const;

  std::string path_;
  std::unique_ptr<env::File> file_;
  MetaContents contents_;
  std::uint64_t generation_ = 0;
  bool created_ = false;
  bool latched_ = false;
};

}  // namespace wringer::log_store

#endif  // WR_ENGINE_LOG_STORE_META_CELL_H_
