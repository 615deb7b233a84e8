#include "engine/replica/state/snapshot_sender.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"

namespace wringer::replica {
namespace {

using replication::SnapshotPart;
using replication::SnapshotRead;

// How long an unused read view is kept: longer than any model's timeout for
// requesting a part again.
constexpr Nanos kIdleViewLifetime = 60 * kSecond;

}  // namespace

SnapshotSender::SnapshotSender(env::Env* env, storage::StorageEngine* engine,
                               Host* host)
    : env_(env), engine_(engine), host_(host), requests_(env->fibers) {}

void SnapshotSender::Start() {
  env_->fibers->Spawn("snapshots", [this] { Run(); });
}

void SnapshotSender::Submit(SnapshotRead request) {
  requests_.Push(std::move(request));
}

void SnapshotSender::OnTimer(std::uint64_t cookie) {
  timer_ = {};
  if (stopped_) return;
  const Nanos now = env_->clock->Monotonic();
  if (!serving_) {
    std::erase_if(streams_, [now](const auto& item) {
      return item.second.last_requested_at + kIdleViewLifetime <= now;
    });
  }
  if (streams_.empty()) return;
  timer_ = env_->fibers->ArmTimer(kIdleViewLifetime / 16, this, cookie);
}

void SnapshotSender::DropFinished(const replication::Replicator& model) {
  if (serving_) return;
  std::erase_if(streams_, [&model](const auto& item) {
    return !model.SendsSnapshotTo(item.first);
  });
}

void SnapshotSender::Run() {
  while (!stopped_) {
    const SnapshotRead request = requests_.Pop();
    serving_ = true;
    const absl::Status status = Serve(request);
    serving_ = false;
    if (!status.ok()) return host_->OnStorageEngineFailed(status);
  }
}

absl::Status SnapshotSender::Serve(const SnapshotRead& request) {
  const bool fresh = request.position == LogPosition{};
  if (fresh) streams_.erase(request.peer);
  Stream& stream = streams_[request.peer];
  stream.last_requested_at = env_->clock->Monotonic();
  if (timer_.value() == 0) {
    timer_ = env_->fibers->ArmTimer(kIdleViewLifetime, this, 0);
  }
  if (fresh) {
    stream.without_data = request.without_data;
    WR_RETURN_IF_ERROR(Open(stream));
  }
  SnapshotPart part;
  part.peer = request.peer;
  if (stream.position != request.position && !fresh) {
    part.snapshot_gone = true;
    host_->Step(std::move(part));
    return absl::OkStatus();
  }
  if (request.offset < stream.offset) {  // requested again: start over
    WR_RETURN_IF_ERROR(Open(stream));
  }
  WR_RETURN_IF_ERROR(Advance(stream, request.offset, request.max_bytes));
  part.position = stream.position;
  part.offset = request.offset;
  part.config = stream.config;
  part.bytes = stream.buffer.substr(0, request.max_bytes);
  part.last =
      stream.writer.ended() && part.bytes.size() == stream.buffer.size();
  host_->Step(std::move(part));
  return absl::OkStatus();
}

// Goes to the beginning of the stream. A new stream gets the current state.
absl::Status SnapshotSender::Open(Stream& stream) {
  if (stream.view == nullptr) {
    stream.view = engine_->NewReadView();
    WR_ASSIGN_OR_RETURN(const std::optional<std::string> cursor,
                        engine_->Get(kCursorKey, stream.view.get()));
    AppliedCursor applied;
    if (cursor.has_value() && !DecodeCursor(*cursor, &applied)) {
      return absl::DataLossError("the applied cursor cannot be read");
    }
    stream.position = applied.applied;
    WR_ASSIGN_OR_RETURN(std::optional<std::string> config,
                        engine_->Get(kConfigKey, stream.view.get()));
    stream.config = std::move(config).value_or(std::string());
    if (WR_PLANTED(kSnapshotMixesStates)) env_->fibers->Sleep(kMillisecond);
  }
  stream.records = engine_->NewIterator(
      WR_PLANTED(kSnapshotMixesStates) ? nullptr : stream.view.get());
  stream.records->SeekToFirst();
  stream.writer = SnapshotWriter(stream.without_data);
  stream.buffer.clear();
  stream.offset = 0;
  return absl::OkStatus();
}

absl::Status SnapshotSender::Advance(Stream& stream, std::uint64_t offset,
                                     std::size_t wanted) {
  while (!stream.writer.ended() || stream.offset < offset) {
    const std::uint64_t held_to = stream.offset + stream.buffer.size();
    const std::uint64_t skip = std::min(held_to, offset) - stream.offset;
    stream.buffer.erase(0, skip);
    stream.offset += skip;
    if (stream.writer.ended() || stream.buffer.size() >= wanted) break;
    WR_RETURN_IF_ERROR(
        stream.writer.Append(stream.records.get(), wanted, &stream.buffer));
  }
  return absl::OkStatus();
}

}  // namespace wringer::replica
