#include "engine/shard/mover.h"

#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"

namespace wringer::shard {
namespace {

// After a pass that sends fewer bytes than this, the range is frozen.
constexpr std::size_t kSmallPassBytes = 64 << 10;
// After this many passes a range is frozen, even if it is written faster than
// it can be copied.
constexpr std::uint32_t kMaxPasses = 8;

}  // namespace

Mover::Mover(const Move& move) : move_(move) {
  if (move.published) {
    OnPublished();
  } else if (move.from == move.to) {
    PrepareChange(move.to, Change::Kind::kGrant);
  } else {
    BeginPass();
  }
}

bool Mover::StepIsUrgent() const {
  const bool copies = step_.kind == Step::Kind::kRead ||
                      step_.change.kind == Change::Kind::kImport;
  return !copies || (frozen_ && pass_is_small_);
}

void Mover::BeginPass() {
  pass_is_small_ =
      passes_ > 0 && pass_bytes_ < kSmallPassBytes && !copy_restarted_;
  ++passes_;
  pass_start_index_ = LogIndex();
  pass_bytes_ = 0;
  pass_summary_ = {};
  ContinueReading(move_.keys.begin);
}

void Mover::ContinueReading(const std::string& from) {
  step_ = {.kind = Step::Kind::kRead,
           .group = move_.from,
           .read = {.keys = {},
                    .begin = from,
                    .end = move_.keys.end,
                    .limit = part_size_.records(),
                    .changed_after = copy_after_index_}};
}

void Mover::OnRead(const txn::MultiReadResult& result, LogIndex at) {
  WR_CHECK(step_.kind == Step::Kind::kRead);
  if (pass_start_index_ == LogIndex()) pass_start_index_ = at;
  pass_summary_.Merge({.count = result.count, .digest = result.digest});
  more_ = result.has_more;
  next_key_ = result.next_key;
  // Records are sent in numbered parts. Part 0 is sent even if it is empty,
  // because it tells the new owner to start receiving the range.
  if (result.items.empty() && next_part_ > 0) return AfterPart();
  PrepareChange(move_.to, Change::Kind::kImport);
  step_.change.term = move_.term;
  step_.change.part_number = next_part_;
  for (const txn::ReadItem& item : result.items) {
    // Later passes send deletions, too, because an earlier pass may have sent
    // the value.
    const bool deleted = passes_ > 1 && !item.found;
    if (deleted && WR_MUTANT(kShardForgetsDeletes)) continue;
    pass_bytes_ += item.key.size() + item.value.size();
    step_.change.records.push_back({.key = item.key,
                                    .tombstone = !item.found,
                                    .tag = item.tag,
                                    .value = item.value,
                                    .is_record = item.is_record,
                                    .expires_at_ms = item.expires_at_ms});
  }
  records_sent_ += result.items.size();
}

void Mover::AfterPart() {
  if (more_) return ContinueReading(next_key_);
  AfterPass();
}

void Mover::AfterPass() {
  copy_after_index_ = pass_start_index_;
  const bool little = pass_bytes_ < kSmallPassBytes || passes_ >= kMaxPasses;
  if (frozen_ || (little && WR_MUTANT(kShardGrantBeforeFreeze))) {
    PrepareChange(move_.to, Change::Kind::kGrant);
    step_.change.summary = pass_summary_;
    step_.change.purge_mark = purge_mark_;
  } else if (little) {
    Freeze();
  } else {
    BeginPass();
  }
}

void Mover::Freeze() {
  PrepareChange(move_.from, Change::Kind::kFreeze);
  step_.change.to = move_.to;
}

void Mover::PrepareChange(GroupId group, Change::Kind kind) {
  step_ = {.kind = Step::Kind::kChange,
           .group = group,
           .change = {.kind = kind, .keys = move_.keys, .epoch = move_.epoch}};
}

void Mover::OnChanged(const ChangeResult& result, Nanos took) {
  WR_CHECK(step_.kind == Step::Kind::kChange);
  if (result.status == ChangeResult::Status::kSummaryMismatch) {
    if (result.more) return;
    // The range is frozen now, so no deletion can be missed again.
    if (frozen_ && !std::exchange(copy_restarted_, true)) {
      copy_after_index_ = LogIndex();
      return BeginPass();
    }
  }
  if (result.status != ChangeResult::Status::kDone &&
      result.status != ChangeResult::Status::kAlreadyDone) {
    step_ = {.kind = Step::Kind::kFailed};
    return;
  }
  switch (step_.change.kind) {
    case Change::Kind::kImport:
      ++next_part_;
      part_size_.OnImported(step_.change.records.size(), took);
      return AfterPart();
    case Change::Kind::kFreeze:
      frozen_ = true;
      purge_mark_ = result.purge_mark;
      if (WR_MUTANT(kShardGrantBeforeFreeze)) break;
      return WR_MUTANT(kShardSkipsLastPass) ? AfterPass() : BeginPass();
    case Change::Kind::kGrant:
      // Only the mutant grants a range before the old owner has frozen it.
      if (!frozen_ && move_.from != move_.to) return Freeze();
      break;
    case Change::Kind::kDrop:
      if (!result.more) step_ = {.kind = Step::Kind::kDone};
      return;
  }
  step_ = {.kind = Step::Kind::kPublish};
}

void Mover::OnPublished() {
  WR_CHECK(step_.kind == Step::Kind::kPublish || move_.published);
  if (move_.from == move_.to) {
    step_ = {.kind = Step::Kind::kDone};
  } else {
    PrepareChange(move_.from, Change::Kind::kDrop);
  }
}

}  // namespace wringer::shard
