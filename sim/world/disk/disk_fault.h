// Injected disk errors: rules that match operations, and counts of how often
// each rule matched and fired.
//
//   // The third sync of a WAL segment fails.
//   IoFault f;  f.op = DiskOp::kSync;  f.path = "wal/";  f.skip = 2;
//   IoFaultId id = disk.AddFault(f);
//   ... disk.fault_count(id).fired ...   // how often it fired
//
// Every returned error names its fault, so that injected and genuine errors
// can be told apart.
#ifndef WR_SIM_WORLD_DISK_DISK_FAULT_H_
#define WR_SIM_WORLD_DISK_DISK_FAULT_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "engine/base/slice.h"
#include "engine/base/strong_int.h"

namespace wringer::sim {

// Identifies a fault. Unless the caller sets an id, the disk assigns ids
// starting at 1. 0: none.
using IoFaultId = StrongInt<struct IoFaultIdTag>;

enum class DiskOp : std::uint8_t {
  kRead,
  kWrite,          // WriteAt, Truncate, Allocate: fails without effect
  kSync,           // Sync, DataSync, O_DSYNC: the covered writes may be lost
  kWriteBack,      // in the background: reported by the next sync
  kMetadata,       // open-create, rename, remove, link, mkdir, directory sync
  kJournal,        // a commit fails: the file system turns read-only
  kLoseWrite,      // a write-back "succeeds" but one page keeps its old bytes
  kMisdirect,      // as kLoseWrite, and the page overwrites another one
  kMisdirectRead,  // the device returns the bytes of another page, silently
  kLookup,         // an open that changes nothing, Stat, List
};

// True if all of `text` matches `pattern`, in which * stands for any bytes.
bool MatchesPattern(Slice text, Slice pattern);

struct IoFault {
  IoFaultId id;  // 0: the disk chooses; one id may have several rules
  DiskOp op = DiskOp::kRead;
  // Matches the paths that contain it. If it has a *, it is a pattern for the
  // whole path without the leading slash.
  std::string path;
  std::uint64_t skip = 0;              // matching operations to let pass first
  std::uint64_t count = 1;             // times to fire; 0: for ever
  std::uint32_t fire_ppm = 1'000'000;  // chance to fire on a matching operation
  // The call never returns, instead of failing: its fiber waits until the node
  // dies. For kRead, kWrite, kSync, kMetadata and kLookup.
  bool hangs = false;
  // kRead: the error is kDataLoss, as for a bad sector, not kUnavailable.
  bool reports_corruption = false;
  // kMisdirectRead: every later read of the page returns the wrong bytes too,
  // until it is rewritten.
  bool sticky = false;
  // kWriteBack: every write to a matching file starts a write-back, as under
  // memory pressure. Otherwise a sync usually writes the pages first.
  bool forces_write_back = false;
  // For kSync and kWriteBack: the probability that each covered page is lost.
  // Below 1,000,000, a failed sync may write some pages and lose others.
  std::uint32_t lose_ppm = 1'000'000;
  std::function<void()> on_fired{};  // may be empty
};

struct FaultCount {
  std::uint64_t matched = 0;  // operations it could have failed
  std::uint64_t fired = 0;
};

// The rules of one disk. A rule's random draws depend on its own id and count
// of matches, so adding or removing a rule does not change those of the others.
class FaultTable {
 public:
  FaultTable(std::uint64_t seed, std::uint64_t disk)
      : seed_(seed), disk_id_(disk) {}

  IoFaultId Add(IoFault fault);
  // Ends all rules with this id; their counts stay readable.
  void Remove(IoFaultId id);
  bool empty() const { return active_count_ == 0; }

  // Returns the rule that fails this operation, or null. Counts the rule as
  // fired.
  const IoFault* Check(DiskOp op, Slice path) {
    return active_count_ == 0 ? nullptr
                              : CheckSlowPath(op, path, /*hangs=*/false);
  }
  // Like Check, for rules that make the operation hang.
  const IoFault* CheckHang(DiskOp op, Slice path) {
    return active_count_ == 0 ? nullptr
                              : CheckSlowPath(op, path, /*hangs=*/true);
  }
  // Whether an active rule for this file is `forces_write_back`.
  bool ForcesWriteBack(Slice path) const;
  // Returns zero counts for an unknown id.
  FaultCount count(IoFaultId id) const;

 private:
  struct Rule {
    IoFault fault;
    FaultCount count;
    bool active = true;
  };
  const IoFault* CheckSlowPath(DiskOp op, Slice path, bool hangs);

  std::uint64_t seed_;
  std::uint64_t disk_id_;
  std::vector<Rule> rules_;
  std::size_t active_count_ = 0;
  std::uint64_t next_id_ = 1;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_DISK_FAULT_H_
