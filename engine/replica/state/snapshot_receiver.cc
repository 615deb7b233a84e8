#include "engine/replica/state/snapshot_receiver.h"

#include <utility>

#include "engine/base/marks.h"
#include "engine/base/status_macros.h"

namespace wringer::replica {

using replication::SnapshotInstalled;
using replication::SnapshotStored;
using replication::SnapshotWrite;

SnapshotReceiver::SnapshotReceiver(const ReplicaOptions& options, env::Env* env,
                                   storage::StorageEngine* engine,
                                   Applier* applier, Host* host)
    : options_(options),
      env_(env),
      engine_(engine),
      applier_(applier),
      host_(host),
      parts_(env->fibers) {}

SnapshotReceiver::~SnapshotReceiver() {
  if (arriving_.has_value()) WR_MARK(kSnapshotInterrupted);
}

void SnapshotReceiver::Start() {
  env_->fibers->Spawn("snapshot receiver", [this] { Run(); });
}

void SnapshotReceiver::Submit(SnapshotWrite part) {
  parts_.Push(std::move(part));
}

void SnapshotReceiver::Run() {
  while (!stopped_) {
    const SnapshotWrite part = parts_.Pop();
    storing_ = true;
    const absl::Status status = Store(part);
    storing_ = false;
    last_part_at_ = env_->clock->Monotonic();
    if (!status.ok()) return host_->OnStateFailed(status);
  }
}

void SnapshotReceiver::DropAbandoned() {
  if (!arriving_.has_value() || storing_) return;
  // The applier would refuse a stale snapshot, so it is not worth a long wait.
  const bool stale =
      !arriving_->diverged && arriving_->at <= applier_->applied();
  const Nanos silence = env_->clock->Monotonic() - last_part_at_;
  if (silence >= (stale ? kSecond : kAbandonedAfter)) arriving_.reset();
}

absl::Status SnapshotReceiver::Store(const SnapshotWrite& part) {
  if (part.offset == 0) {
    if (arriving_.has_value()) WR_MARK(kSnapshotInterrupted);
    arriving_.reset();  // the engine allows only one Replacement at a time
    arriving_.emplace(Arriving{
        .at = part.at,
        .diverged = part.diverged,
        .stored = 0,
        .reader =
            SnapshotReader(part.at, options_.limits.snapshot_record_bytes),
        .contents = engine_->Replace()});
  }
  const bool follows = arriving_.has_value() && arriving_->at == part.at &&
                       arriving_->stored == part.offset;
  if (!follows) {
    Refuse(part.at, absl::DataLossError("a part is missing"));
    return absl::OkStatus();
  }
  run_.Clear();
  absl::Status read = arriving_->reader.Read(part.bytes, &run_);
  if (read.ok() && part.last) read = arriving_->reader.Finish();
  if (!read.ok()) {
    host_->OnSnapshotDamaged(read);
    Refuse(part.at, read);
    return absl::OkStatus();
  }
  if (!run_.empty()) {
    const absl::Status added = arriving_->contents->Add(run_);
    if (absl::IsResourceExhausted(added)) {
      RefuseForSpace(part.at, added);
      return absl::OkStatus();
    }
    WR_RETURN_IF_ERROR(added);
  }
  arriving_->stored += part.bytes.size();
  NoteStored();
  if (!part.last) {
    host_->Step(SnapshotStored{.at = part.at, .upto = arriving_->stored});
    return absl::OkStatus();
  }
  applier_->Install({.at = part.at,
                     .contents = std::move(arriving_->contents),
                     .diverged = part.diverged});
  arriving_.reset();
  return absl::OkStatus();
}

void SnapshotReceiver::NoteStored() {
  if (arriving_->at > newest_) {
    newest_ = arriving_->at;
    newest_stored_ = 0;
  }
  if (arriving_->at < newest_ || arriving_->stored <= newest_stored_) return;
  progress_ += arriving_->stored - newest_stored_;
  newest_stored_ = arriving_->stored;
}

// The model asks for the snapshot again as soon as it is refused. So wait
// before refusing it: a full disk rarely has space again a moment later.
void SnapshotReceiver::RefuseForSpace(LogPosition at, const absl::Status& why) {
  WR_MARK(kSnapshotNoSpace);
  arriving_.reset();  // frees the space of the parts received so far
  env_->fibers->Sleep(options_.checkpoint_retry);
  Refuse(at, why);
}

void SnapshotReceiver::Refuse(LogPosition at, const absl::Status& why) {
  arriving_.reset();
  env_->trace->Log(env::Component::kNode, "snapshot.refused", why.message());
  host_->Step(SnapshotInstalled{.at = at, .ok = false});
}

}  // namespace wringer::replica
