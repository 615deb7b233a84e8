// The queue of encoded records that wait for a WAL's writer, in order of
// submission.
//
// A record gets its segment, offset and LSN (its byte position in the whole
// WAL) when it is submitted. Its bytes are appended to the open group. Here, a
// "group" is a buffer of records that the writer passes to one WriteAt. The
// last group stays open until the writer takes it or it is full, so groups grow
// when the writer is busy. With SyncPolicy::kEvery, each record has its own
// group. Nothing here yields or touches a file.
//
// Invariant: the queued items cover all LSNs from the end of the last popped
// item to submitted_lsn(), without gaps.
#ifndef WR_ENGINE_WAL_GROUP_QUEUE_H_
#define WR_ENGINE_WAL_GROUP_QUEUE_H_

#include <cstdint>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "engine/base/containers/flat_queue.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/env/file_system.h"
#include "engine/wal/log_format.h"
#include "engine/wal/options.h"
#include "engine/wal/recovery.h"

namespace wringer::wal {

struct WorkItem {
  enum class Kind : std::uint8_t {
    kGroup,   // write `bytes` at `offset`
    kRoll,    // continue in segment `segment`, whose first LSN is `begin`
    kAction,  // call `action`
  };
  Kind kind = Kind::kGroup;
  SegmentNumber segment{};
  std::uint64_t offset = 0;
  Lsn begin;
  Lsn end;
  std::string bytes;
  std::uint32_t records_to_sync = 0;  // number of records that must be synced
  bool has_data = false;              // holds a record of type kData
  Lsn durable_lsn;                    // highest durable LSN in its records
  absl::AnyInvocable<absl::Status()> action;
};

class GroupQueue {
 public:
  GroupQueue(const WalOptions& options, const env::DeviceInfo& device);

  // Empties the queue; the next record goes to `offset` of `segment`.
  void Restart(WalId wal, SegmentNumber segment, std::uint64_t offset, Lsn lsn);

  // Whether a record of `payload` bytes must go into a new segment.
  bool NeedsRoll(std::uint64_t payload) const;
  void PushRoll();
  void PushAction(absl::AnyInvocable<absl::Status()> action);
  struct RecordOptions {
    RecordType type = RecordType::kData;
    bool needs_sync = true;
    // How far the WAL is synced now. The record stores this for recovery
    // (recovery.h). REQUIRES: <= submitted_lsn().
    Lsn durable_lsn;
  };
  RecordLocation PushRecord(const RecordOptions& spec, Slice head, Slice body);

  bool empty() const { return items_.empty(); }
  std::size_t size() const { return items_.size(); }
  // The number of records that must be synced in the group that Pop returns
  // next.
  std::uint32_t records_to_sync() const {
    return items_.empty() ? 0 : items_.front().records_to_sync;
  }
  // REQUIRES: !empty().
  WorkItem Pop();
  // Gives a written group's buffer back for reuse.
  void Recycle(std::string bytes);

  Lsn submitted_lsn() const { return submitted_lsn_; }

 private:
  WorkItem& OpenGroup();
  void PadGroup(WorkItem* group);
  void CloseLastGroup();
  void Append(WorkItem* group, const RecordSpec& spec, Slice head, Slice body);

  const WalOptions options_;
  // Groups end at multiples of this value, so that no later write touches a
  // sector with synced records. It is 1 if a torn write cannot corrupt adjacent
  // bytes.
  const std::uint64_t group_align_;
  FlatQueue<WorkItem> items_;
  std::string spare_buffer_;
  // Where the next record goes.
  WalId wal_;
  SegmentNumber segment_;
  SegmentIdentity identity_;
  std::uint64_t offset_ = kSegmentHeaderBytes;
  Lsn submitted_lsn_;
};

}  // namespace wringer::wal

#endif  // WR_ENGINE_WAL_GROUP_QUEUE_H_
