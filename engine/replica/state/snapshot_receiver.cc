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
  if (incoming_.has_value()) WR_MARK(kSnapshotInterrupted);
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
    if (!status.ok()) return host_->OnStorageEngineFailed(status);
  }
}

void SnapshotReceiver::DropAbandoned() {
  if (!incoming_.has_value() || storing_) return;
  // The applier would refuse a stale snapshot, so it is not worth a long wait.
  const bool stale =
      !incoming_->diverged && incoming_->position <= applier_->applied();
  const Nanos silence = env_->clock->Monotonic() - last_part_at_;
  if (silence >= (stale ? kSecond : kAbandonedAfter)) incoming_.reset();
}

absl::Status SnapshotReceiver::Store(const SnapshotWrite& part) {
  if (part.offset == 0) {
    if (incoming_.has_value()) WR_MARK(kSnapshotInterrupted);
    incoming_.reset();  // the engine allows only one Replacement at a time
    incoming_.emplace(IncomingSnapshot{
        .position = part.position,
        .diverged = part.diverged,
        .stored_bytes = 0,
        .reader = SnapshotReader(part.position,
                                 options_.limits.snapshot_record_bytes),
        .contents = engine_->Replace()});
  }
  const bool follows = incoming_.has_value() &&
                       incoming_->position == part.position &&
                       incoming_->stored_bytes == part.offset;
  if (!follows) {
    Refuse(part.position, absl::DataLossError("a part is missing"));
    return absl::OkStatus();
  }
  record_batch_.Clear();
  absl::Status read = incoming_->reader.Read(part.bytes, &record_batch_);
  if (read.ok() && part.last) read = incoming_->reader.Finish();
  if (!read.ok()) {
    host_->OnSnapshotCorrupt(read);
    Refuse(part.position, read);
    return absl::OkStatus();
  }
  if (!record_batch_.empty()) {
    const absl::Status added = incoming_->contents->Add(record_batch_);
    if (absl::IsResourceExhausted(added)) {
      RefuseForSpace(part.position, added);
      return absl::OkStatus();
    }
    WR_RETURN_IF_ERROR(added);
  }
  incoming_->stored_bytes += part.bytes.size();
  RecordProgress();
  if (!part.last) {
    host_->Step(SnapshotStored{.position = part.position,
                               .stored_bytes = incoming_->stored_bytes});
    return absl::OkStatus();
  }
  applier_->Install({.position = part.position,
                     .contents = std::move(incoming_->contents),
                     .diverged = part.diverged});
  incoming_.reset();
  return absl::OkStatus();
}

void SnapshotReceiver::RecordProgress() {
  if (incoming_->position > newest_snapshot_) {
    newest_snapshot_ = incoming_->position;
    newest_stored_bytes_ = 0;
  }
  if (incoming_->position < newest_snapshot_ ||
      incoming_->stored_bytes <= newest_stored_bytes_)
    return;
  received_bytes_ += incoming_->stored_bytes - newest_stored_bytes_;
  newest_stored_bytes_ = incoming_->stored_bytes;
}

// The model asks for the snapshot again as soon as it is refused. So wait
// before refusing it: a full disk rarely has space again a moment later.
void SnapshotReceiver::RefuseForSpace(LogPosition at, const absl::Status& why) {
  WR_MARK(kSnapshotNoSpace);
  incoming_.reset();  // frees the space of the parts received so far
  env_->fibers->Sleep(options_.checkpoint_retry);
  Refuse(at, why);
}

void SnapshotReceiver::Refuse(LogPosition at, const absl::Status& why) {
  incoming_.reset();
  env_->trace->Log(env::Component::kNode, "snapshot.refused", why.message());
  host_->Step(SnapshotInstalled{.position = at, .ok = false});
}

}  // namespace wringer::replica
