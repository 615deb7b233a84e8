#include "engine/server/daemon/export.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <utility>

#include "engine/base/status_macros.h"
#include "engine/node/node.h"
#include "engine/posix/errors.h"
#include "engine/posix/small_files.h"
#include "engine/posix/world.h"
#include "engine/server/daemon/data_writer.h"
#include "engine/server/daemon/groups.h"
#include "engine/server/daemon/replica_options.h"
#include "engine/txn/participant.h"

namespace wringer::daemon {
namespace {

std::map<OpId, YesVote> VotesOf(const replica::Replica& replica) {
  std::map<OpId, YesVote> votes;
  if (replica.transactions() == nullptr) return votes;
  for (const auto& [txn, record] : *replica.transactions()) {
    if (record.state == txn::TxnRecord::State::kAborted) continue;
    YesVote& vote = votes[txn];
    vote.groups = record.groups;
    for (const txn::BufferedWrite& written : record.writes) {
      AppendVersion(written.key, written.version, &vote.commands);
    }
  }
  return votes;
}

// A node without network that only reads its own disk.
class Exporter final : private replica::ReplicaObserver {
 public:
  Exporter(posix::World* world, int file) : world_(world), file_(file) {}

  absl::StatusOr<ExportResult> Run(const node::NodeOptions& options) {
    const NodeId self = options.replicas.front().replication.self;
    const std::unique_ptr<env::MessageBus> bus = world_->network().Join(self);
    env::Env env = world_->EnvOf(self, bus.get());
    WR_ASSIGN_OR_RETURN(
        const std::unique_ptr<node::Node> node,
        node::Node::Create(
            options, &env,
            [this](GroupId) -> replica::ReplicaObserver* { return this; }));
    node_ = node.get();
    starting_ = options.replicas.size();
    node->Boot();
    world_->loop().Run();
    world_->Stop();
    WR_RETURN_IF_ERROR(status_);
    return exported_;
  }

 private:
  void OnServing(const replica::ReplicaView&) override {
    if (--starting_ > 0) return;
    world_->loop().Spawn("export", [this] {
      for (const auto& replica : node_->replicas()) {
        // The replica executes its log in the background.
        while (replica->applied().index < replica->status()->commit) {
          world_->loop().Sleep(kMillisecond);
        }
      }
      End(WriteAll());
    });
  }
  void OnHalted(const replica::ReplicaHalted& halted) override {
    End(halted.why);
  }
  void End(const absl::Status& status) {
    status_.Update(status);
    world_->loop().Stop();
  }

  absl::Status WriteAll() {
    WrittenData written;
    for (const auto& replica : node_->replicas()) {
      if (replica->group() == kClusterGroup) continue;
      const auto view = replica->engine()->NewReadView();
      const WrittenData before = written;
      WR_RETURN_IF_ERROR(WriteData(
          replica->engine(), view.get(), LogIndex{0},
          [this](Slice bytes) { return Put(bytes); }, [] {}, &written));
      exported_.groups[replica->group()] = {
          .applied = replica->applied(),
          .keys = written.keys - before.keys,
          .offset = before.bytes,
          .bytes = written.bytes - before.bytes,
          .votes = VotesOf(*replica),
          .may_lack_entries = replica->status()->lost_data};
    }
    exported_.keys = written.keys;
    exported_.indexes = written.indexes;
    WR_RETURN_IF_ERROR(Put(CommittedWrites(exported_.groups)));
    return ::fsync(file_) == 0 ? absl::OkStatus()
                               : posix::StatusFromErrno(errno, "sync");
  }

  absl::Status Put(Slice commands) const {
    return posix::WriteAll(file_, commands, "write");
  }

  posix::World* const world_;
  const int file_;
  node::Node* node_ = nullptr;
  std::size_t starting_ = 0;  // replicas that are not serving yet
  absl::Status status_;
  ExportResult exported_;
};

}  // namespace

absl::StatusOr<ExportResult> Export(std::unique_ptr<DataDir> folder,
                                    const NodeFile& options,
                                    const std::string& to, bool may_retire) {
  const Identity& identity = folder->identity();
  WR_ASSIGN_OR_RETURN(replica::ReplicaOptions replica,
                      ReplicaOptionsOf(options, identity));
  if (identity.model != "raft") {
    return absl::UnimplementedError(
        "export requires the raft model: without a leader, the "
        "newest value of a key may be on any node");
  }
  const bool retires = replica.replication.members.size() > 1;
  if (retires && !may_retire) {
    return absl::FailedPreconditionError(
        "an exported node can never rejoin its cluster. Use "
        "`wringer deploy backup`; if the other nodes are lost, add --retire");
  }
  WR_RETURN_IF_ERROR(folder->StoreSplitKeys(options.split_at));
  replica.executes_whole_log = true;
  // No other node can answer, so elections would only write to the disk.
  replica.replication.raft.election = {3600 * kSecond, 7200 * kSecond};
  posix::WorldOptions options_of_world;
  options_of_world.folder = folder->path();
  options_of_world.network = {.self = identity.node,
                              .cluster = identity.cluster};
  WR_ASSIGN_OR_RETURN(const std::unique_ptr<posix::World> world,
                      posix::World::Create(options_of_world));
  WR_ASSIGN_OR_RETURN(shard::Table initial_shards,
                      ParseShardTable(options.split_at));
  Groups groups(std::move(initial_shards), folder->path(),
                [](const replica::ReplicaHalted&) {});
  node::NodeOptions node = groups.MakeNodeOptions(
      replica, Incarnation{identity.start_count}, OpId{1});
  node.txn_resolver.reset();  // no other node can answer
  const int file =
      ::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (file < 0) return posix::StatusFromErrno(errno, to);
  absl::Status ready = retires ? folder->SetExported() : absl::OkStatus();
  if (ready.ok()) ready = folder->IncrementStartCount();
  absl::StatusOr<ExportResult> exported =
      ready.ok() ? Exporter(world.get(), file).Run(node) : ready;
  ::close(file);
  if (!exported.ok()) ::unlink(to.c_str());
  return exported;
}

}  // namespace wringer::daemon
