// The server's files: a write-ahead log in segments (wal-N), and the newest
// snapshot (snap-INDEX). All functions block, and exit after an I/O error.
#ifndef WR_TESTS_BENCH_SEARCH_SERVER_STORAGE_H_
#define WR_TESTS_BENCH_SEARCH_SERVER_STORAGE_H_

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "tests/bench/search/server/wire.h"

namespace raftkv {

// ---- snapshots ----

struct Snapshot {
  Index index = 0;
  Term term = 0;
  std::string file{};  // one checksummed record; empty if `index` is 0

  static Snapshot Of(Index index, Term term, Slice state);
  // Exits if the checksum is wrong.
  static Snapshot Parse(std::string file);
  Slice state() const;
};
using SnapshotPtr = std::shared_ptr<const Snapshot>;

// Also removes the temporary files that a crash has left.
SnapshotPtr LoadSnapshot(const Process& process);
void SaveSnapshot(const Process& process, const Snapshot& snapshot);
void RemoveSnapshotsBefore(const Process& process, Index index);

// A snapshot that arrives from the leader in chunks.
class IncomingSnapshot {
 public:
  explicit IncomingSnapshot(const Process& process);
  std::uint64_t size() const { return bytes_.size(); }
  void Add(Slice chunk);
  // Makes it the newest snapshot on disk.
  SnapshotPtr Finish();

 private:
  const Process& process_;
  wringer::DiskFile file_;
  std::string bytes_;
};

// ---- the log ----

struct HardState {
  Term term = 0;
  NodeId vote = kNoNode;
  Index commit = 0;
};

// The entries in memory. They follow the entry at `base`, which a snapshot
// covers. No function blocks.
struct Log {
  Index base = 0;
  Term base_term = 0;
  std::deque<Entry> entries{};

  Index last() const { return base + entries.size(); }
  const Entry& At(Index index) const;
  Term TermAt(Index index) const {
    return index == base ? base_term : At(index).term;
  }
  bool Contains(Index index, Term term) const {
    return index >= base && index <= last() && TermAt(index) == term;
  }
  void TruncateAfter(Index index) { entries.resize(index - base); }
  void CompactTo(Index index);
};

class Wal {
 public:
  explicit Wal(const Process& process) : process_(process) {}

  // Call it first. Returns the entries that follow `snapshot`.
  Log Recover(const Snapshot& snapshot);
  // As of the last Save.
  const HardState& state() const { return state_; }

  // These two only buffer a record. An entry replaces all from its index on,
  // and a reset discards all entries.
  void Add(Index index, const Entry& entry);
  void Reset();
  // Makes the buffered records and `state` durable. A new commit index alone is
  // not worth a write, unless `force` is set.
  void Save(const HardState& state, bool force = false);

  // Removes the segments that a snapshot at `index` makes unnecessary.
  void RemoveUpTo(Index index);

 private:
  struct Segment {
    std::uint64_t number = 0;
    Index max_index = 0;
  };

  // Returns the length of the intact records at the start of `bytes`.
  std::size_t Replay(Slice bytes, Index snapshot_index, Log* log);
  void ReopenLastSegment(std::string bytes, std::size_t intact);
  void Reconcile(const Snapshot& snapshot, Log* log);
  void StartSegment();

  const Process& process_;
  std::deque<Segment> segments_;
  std::optional<wringer::DiskFile> file_;  // the last segment
  std::size_t file_size_ = 0;
  std::string buffer_;
  HardState state_;
};

}  // namespace raftkv

#endif  // WR_TESTS_BENCH_SEARCH_SERVER_STORAGE_H_
