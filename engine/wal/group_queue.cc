#include "engine/wal/group_queue.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"

namespace wringer::wal {

GroupQueue::GroupQueue(const WalOptions& options, const env::DeviceInfo& device)
    : options_(options),
      group_align_(device.power_safe_overwrite ? 1 : device.physical_sector) {
  WR_CHECK(group_align_ > 0);
}

void GroupQueue::Restart(WalId wal, SegmentNumber segment, std::uint64_t offset,
                         Lsn lsn) {
  WR_CHECK(offset >= kSegmentHeaderBytes);
  items_.clear();
  wal_ = wal;
  segment_ = segment;
  identity_ = SegmentIdentity(wal, segment);
  offset_ = offset;
  submitted_lsn_ = lsn;
}

bool GroupQueue::NeedsRoll(std::uint64_t payload) const {
  // An empty segment accepts any record, even one above the size limit.
  return offset_ > kSegmentHeaderBytes &&
         offset_ + kRecordHeaderBytes + payload > options_.segment;
}

void GroupQueue::PushRoll() {
  CloseLastGroup();
  segment_ = segment_.next();
  identity_ = SegmentIdentity(wal_, segment_);
  offset_ = kSegmentHeaderBytes;
  WorkItem& roll = items_.emplace_back();
  roll.kind = WorkItem::Kind::kRoll;
  roll.segment = segment_;
  roll.begin = roll.end = submitted_lsn_;
}

void GroupQueue::PushAction(absl::AnyInvocable<absl::Status()> action) {
  CloseLastGroup();
  WorkItem& item = items_.emplace_back();
  item.kind = WorkItem::Kind::kAction;
  item.segment = segment_;
  item.begin = item.end = submitted_lsn_;
  item.action = std::move(action);
}

RecordLocation GroupQueue::PushRecord(const RecordOptions& spec, Slice head,
                                      Slice body) {
  WR_CHECK(spec.durable_lsn <= submitted_lsn_);
  WorkItem& group = OpenGroup();
  group.records_to_sync += spec.needs_sync;
  group.has_data |= spec.type == RecordType::kData;
  group.durable_lsn = std::max(group.durable_lsn, spec.durable_lsn);
  RecordLocation place{.segment = segment_, .offset = offset_};
  Append(&group,
         {.file_offset = offset_,
          .type = spec.type,
          .unsynced_bytes = submitted_lsn_ - spec.durable_lsn},
         head, body);
  place.size = offset_ - place.offset;
  place.end = submitted_lsn_;
  return place;
}

WorkItem GroupQueue::Pop() {
  WR_CHECK(!items_.empty());
  if (items_.size() == 1) CloseLastGroup();
  WorkItem item = std::move(items_.front());
  items_.pop_front();
  return item;
}

void GroupQueue::Recycle(std::string bytes) {
  if (bytes.capacity() <= spare_buffer_.capacity()) return;
  spare_buffer_ = std::move(bytes);
  spare_buffer_.clear();
}

WorkItem& GroupQueue::OpenGroup() {
  if (!items_.empty()) {
    WorkItem& back = items_.back();
    if (back.kind == WorkItem::Kind::kGroup &&
        options_.sync != SyncPolicy::kEvery &&
        back.bytes.size() < options_.max_group_bytes) {
      return back;
    }
    CloseLastGroup();
  }
  WorkItem& group = items_.emplace_back();
  group.segment = segment_;
  group.offset = offset_;
  group.begin = group.end = submitted_lsn_;
  group.bytes.swap(spare_buffer_);
  return group;
}

// Pads the last group to a sector boundary, if the device needs that. A second
// call adds no more padding.
void GroupQueue::CloseLastGroup() {
  if (items_.empty() || group_align_ == 1) return;
  WorkItem& back = items_.back();
  if (back.kind == WorkItem::Kind::kGroup) PadGroup(&back);
}

void GroupQueue::PadGroup(WorkItem* group) {
  WR_CHECK(group->end == submitted_lsn_);
  const std::uint64_t over = offset_ % group_align_;
  if (over == 0) return;
  std::uint64_t room = group_align_ - over;
  if (room < kRecordHeaderBytes) room += group_align_;
  const std::string zeros(room - kRecordHeaderBytes, '\0');
  Append(group,
         {.file_offset = offset_,
          .type = RecordType::kPad,
          .unsynced_bytes = kUnsyncedUnknown},
         zeros, Slice());
}

void GroupQueue::Append(WorkItem* group, const RecordSpec& spec, Slice head,
                        Slice body) {
  EncodeFramedRecord(identity_, spec, head, body, &group->bytes);
  const std::uint64_t size = kRecordHeaderBytes + head.size() + body.size();
  offset_ += size;
  submitted_lsn_ += size;
  group->end = submitted_lsn_;
}

}  // namespace wringer::wal
