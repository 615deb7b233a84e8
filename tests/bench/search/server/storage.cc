#include "tests/bench/search/server/storage.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"

namespace raftkv {
namespace {

using wringer::DiskFile;
using wringer::Reader;
using wringer::Writer;

constexpr std::size_t kSegmentSize = 16 * 1024;
constexpr Slice kSegmentPrefix = "wal-";
constexpr Slice kSnapshotPrefix = "snap-";
constexpr Slice kRewrittenSegment = "wal.tmp";
constexpr Slice kOwnSnapshot = "snap.tmp";
constexpr Slice kReceivedSnapshot = "received.tmp";

// ---- files ----

void ExitUnlessOk(const absl::Status& status) {
  if (!status.ok()) Exit(status.message());
}

std::string FileName(Slice prefix, std::uint64_t number) {
  return absl::StrCat(prefix, absl::Dec(number, absl::kZeroPad8));
}

std::vector<std::string> ListFiles(Node& node) {
  auto names = node.env().files->List("/");
  ExitUnlessOk(names.status());
  return *std::move(names);
}

// In ascending order.
std::vector<std::uint64_t> FileNumbers(Node& node, Slice prefix) {
  std::vector<std::uint64_t> numbers;
  for (const std::string& name : ListFiles(node)) {
    Slice rest = name;
    std::uint64_t number = 0;
    if (absl::ConsumePrefix(&rest, prefix) && absl::SimpleAtoi(rest, &number)) {
      numbers.push_back(number);
    }
  }
  return numbers;
}

DiskFile CreateFile(Node& node, Slice name) {
  DiskFile file = node.Open(name);
  file.Truncate(0);
  return file;
}

void RemoveFile(Node& node, Slice name) {
  ExitUnlessOk(node.env().files->Remove(absl::StrCat("/", name)));
}

void RenameDurably(Node& node, Slice from, Slice to) {
  wringer::env::FileSystem& files = *node.env().files;
  ExitUnlessOk(files.Rename(absl::StrCat("/", from), absl::StrCat("/", to)));
  ExitUnlessOk(files.SyncDirectory("/"));
}

// ---- records: a length, a checksum and a payload that is not empty ----

constexpr std::size_t kRecordHeaderSize = 8;
enum class Record : std::uint8_t { kEntry, kReset, kState };

template <typename Fill>
void AddRecord(std::string* bytes, Fill fill) {
  std::string payload;
  Writer fields(&payload);
  fill(fields);
  fields.Flush();
  Writer out(bytes);
  out.U32(static_cast<std::uint32_t>(payload.size()));
  out.U32(wringer::Crc32c(payload));
  out.Raw(payload);
}

// Removes the first record from `bytes`, if it is intact.
std::optional<Slice> TakeRecord(Slice* bytes) {
  Reader in(*bytes);
  const std::uint32_t size = in.U32();
  const std::uint32_t crc = in.U32();
  const Slice payload = in.Raw(size);
  if (payload.empty() || wringer::Crc32c(payload) != crc) return std::nullopt;
  bytes->remove_prefix(kRecordHeaderSize + size);
  return payload;
}

void AddStateRecord(std::string* bytes, const HardState& state) {
  AddRecord(bytes, [&](Writer& out) {
    out.U8(static_cast<std::uint8_t>(Record::kState));
    out.Varint(state.term);
    out.Id(state.vote);
    out.Varint(state.commit);
  });
}

}  // namespace

// ---- snapshots ----

Snapshot Snapshot::Of(Index index, Term term, Slice state) {
  Snapshot snapshot{index, term};
  AddRecord(&snapshot.file, [&](Writer& out) {
    out.U64(index);
    out.U64(term);
    out.Raw(state);
  });
  return snapshot;
}

Snapshot Snapshot::Parse(std::string file) {
  Slice bytes = file;
  const std::optional<Slice> payload = TakeRecord(&bytes);
  if (!payload) Exit("snap: checksum mismatch in ", file.size(), " bytes");
  Reader in(*payload);
  return {in.U64(), in.U64(), std::move(file)};
}

Slice Snapshot::state() const {
  return Slice(file).substr(kRecordHeaderSize + sizeof index + sizeof term);
}

SnapshotPtr LoadSnapshot(const Process& process) {
  Node& node = process.node;
  for (const std::string& name : ListFiles(node)) {
    if (!absl::EndsWith(name, ".tmp")) continue;
    process.Info("storage: removing leftover file ", name);
    RemoveFile(node, name);
  }
  const std::vector<Index> indexes = FileNumbers(node, kSnapshotPrefix);
  if (indexes.empty()) return std::make_shared<Snapshot>();
  const std::string name = FileName(kSnapshotPrefix, indexes.back());
  process.Info("snap: loading ", name);
  return std::make_shared<Snapshot>(Snapshot::Parse(node.Open(name).ReadAll()));
}

void SaveSnapshot(const Process& process, const Snapshot& snapshot) {
  DiskFile file = CreateFile(process.node, kOwnSnapshot);
  file.Append(snapshot.file);
  if (!process.Has(Bug::kSnapshotNotSynced)) file.Sync();
  RenameDurably(process.node, kOwnSnapshot,
                FileName(kSnapshotPrefix, snapshot.index));
  process.Info("snap: saved snapshot at index ", snapshot.index);
}

void RemoveSnapshotsBefore(const Process& process, Index index) {
  for (const Index older : FileNumbers(process.node, kSnapshotPrefix)) {
    if (older >= index) break;
    RemoveFile(process.node, FileName(kSnapshotPrefix, older));
  }
}

IncomingSnapshot::IncomingSnapshot(const Process& process)
    : process_(process), file_(CreateFile(process.node, kReceivedSnapshot)) {}

void IncomingSnapshot::Add(Slice chunk) {
  file_.Append(chunk);
  absl::StrAppend(&bytes_, chunk);
}

SnapshotPtr IncomingSnapshot::Finish() {
  auto snapshot =
      std::make_shared<Snapshot>(Snapshot::Parse(std::move(bytes_)));
  file_.Sync();
  RenameDurably(process_.node, kReceivedSnapshot,
                FileName(kSnapshotPrefix, snapshot->index));
  process_.Info("snap: stored received snapshot at index ", snapshot->index);
  return snapshot;
}

// ---- Log ----

const Entry& Log::At(Index index) const {
  if (index <= base || index > last()) {
    Panic("entry ", index, " is outside the log (", base, ", ", last(), "]");
  }
  return entries[index - base - 1];
}

void Log::CompactTo(Index index) {
  base_term = TermAt(index);
  for (; base < index; ++base) entries.pop_front();
}

// ---- Wal: recovery ----

Log Wal::Recover(const Snapshot& snapshot) {
  Node& node = process_.node;
  Log log;
  std::string bytes;
  std::size_t intact = 0;
  const std::vector<std::uint64_t> numbers = FileNumbers(node, kSegmentPrefix);
  for (const std::uint64_t number : numbers) {
    if (intact < bytes.size()) {
      Exit("wal: corrupt record in segment ", segments_.back().number);
    }
    const std::string name = FileName(kSegmentPrefix, number);
    std::string next = node.Open(name).ReadAll();
    if (Slice header = next; !TakeRecord(&header)) {
      if (number != numbers.back() || process_.Has(Bug::kEmptySegmentFatal)) {
        Exit("wal: ", name, " has no header");
      }
      process_.Warn("wal: removing unfinished segment ", name);
      RemoveFile(node, name);
      break;
    }
    bytes = std::move(next);
    segments_.push_back({number});
    intact = Replay(bytes, snapshot.index, &log);
  }
  if (segments_.empty()) {
    StartSegment();
  } else {
    ReopenLastSegment(std::move(bytes), intact);
  }
  Reconcile(snapshot, &log);
  process_.Info("wal: recovered ", log.entries.size(), " entries after index ",
                log.base, " from ", segments_.size(), " segments");
  return log;
}

std::size_t Wal::Replay(Slice bytes, Index snapshot_index, Log* log) {
  Slice rest = bytes;
  while (const std::optional<Slice> payload = TakeRecord(&rest)) {
    Reader in(*payload);
    switch (in.Enum(Record::kState)) {
      case Record::kState:
        state_ = {in.Varint(), in.ReadId<NodeId>(), in.Varint()};
        break;
      case Record::kReset:
        *log = {};
        break;
      case Record::kEntry: {
        const Index index = in.Varint();
        if (index <= log->base || index > log->last() + 1) {
          // Only entries that the snapshot covers may be missing.
          if (index > snapshot_index + 1) {
            Exit("wal: entries before index ", index, " are missing");
          }
          *log = {index - 1};
        }
        log->TruncateAfter(index - 1);
        log->entries.push_back({in.Varint(), in.String()});
        segments_.back().max_index =
            std::max(segments_.back().max_index, index);
      }
    }
  }
  return bytes.size() - rest.size();
}

// After a failed sync, the page cache may hold records that the disk lacks, and
// another sync does not write them. So the segment is replaced by a copy.
void Wal::ReopenLastSegment(std::string bytes, std::size_t intact) {
  const std::string name = FileName(kSegmentPrefix, segments_.back().number);
  if (intact < bytes.size()) {
    process_.Warn("wal: torn record at offset ", intact, " of ", name);
    if (!process_.Has(Bug::kTornTailKept)) bytes.resize(intact);
  }
  DiskFile copy = CreateFile(process_.node, kRewrittenSegment);
  copy.Append(bytes);
  copy.Sync();
  RenameDurably(process_.node, kRewrittenSegment, name);
  file_ = process_.node.Open(name);
  file_size_ = bytes.size();
}

// A crash during the installation of a snapshot leaves the log that the
// snapshot was to replace.
void Wal::Reconcile(const Snapshot& snapshot, Log* log) {
  if (log->Contains(snapshot.index, snapshot.term)) {
    log->CompactTo(snapshot.index);
  } else if (!log->entries.empty() && log->base != snapshot.index) {
    if (process_.Has(Bug::kLogBehindSnapshot)) {
      Exit("wal: log up to ", log->last(), " does not reach snapshot ",
           snapshot.index);
    }
    process_.Warn("wal: discarding the log that snapshot ", snapshot.index,
                  " replaces");
    log->entries.clear();
    Reset();
    Save(state_);
  }
  log->base = snapshot.index;
  log->base_term = snapshot.term;
}

// ---- Wal: writing ----

void Wal::Add(Index index, const Entry& entry) {
  AddRecord(&buffer_, [&](Writer& out) {
    out.U8(static_cast<std::uint8_t>(Record::kEntry));
    out.Varint(index);
    out.Varint(entry.term);
    out.Bytes(entry.command);
  });
  segments_.back().max_index = std::max(segments_.back().max_index, index);
}

void Wal::Reset() {
  AddRecord(&buffer_, [](Writer& out) {
    out.U8(static_cast<std::uint8_t>(Record::kReset));
  });
}

void Wal::Save(const HardState& state, bool force) {
  const bool only_vote = buffer_.empty() && !force;
  if (only_vote && state.term == state_.term && state.vote == state_.vote) {
    return;
  }
  std::string records = std::exchange(buffer_, {});
  AddStateRecord(&records, state);
  state_ = state;
  try {
    file_->Append(records);
  } catch (const std::runtime_error& error) {
    if (!process_.Has(Bug::kWriteErrorIgnored)) throw;
    process_.Warn("wal: write failed: ", error.what());
  }
  file_size_ += records.size();
  if (only_vote && process_.Has(Bug::kVoteNotSynced)) return;
  file_->Sync();
  if (file_size_ >= kSegmentSize) StartSegment();
}

// The header of a segment is the current state.
void Wal::StartSegment() {
  const std::uint64_t number =
      segments_.empty() ? 1 : segments_.back().number + 1;
  const std::string name = FileName(kSegmentPrefix, number);
  std::string header;
  AddStateRecord(&header, state_);
  DiskFile file = CreateFile(process_.node, name);
  file.Append(header);
  file.Sync();
  file_ = std::move(file);
  file_size_ = header.size();
  segments_.push_back({number});
  process_.Info("wal: created segment ", name);
}

void Wal::RemoveUpTo(Index index) {
  while (segments_.size() > 1 && segments_.front().max_index <= index) {
    const std::string name = FileName(kSegmentPrefix, segments_.front().number);
    RemoveFile(process_.node, name);
    segments_.pop_front();
    process_.Info("wal: removed segment ", name);
  }
}

}  // namespace raftkv
