#include "engine/node/node.h"

#include <algorithm>
#include <utility>

#include "engine/base/status_macros.h"
#include "engine/node/node_frames.h"
#include "engine/replica/links/outbox.h"
#include "engine/wire/messages.h"

namespace wringer::node {

using replica::Replica;
using replica::ReplicaOptions;

namespace {

// A change of members makes one step with each response to a report. So nodes
// report at least this often, even if `replace_after` is long.
constexpr Nanos kMaxReportInterval = 250 * kMillisecond;

bool ReplacesNodes(const NodeOptions& options) {
  return options.shard_manager.has_value() &&
         shard::ReplacesDeadNodes(options.shard_manager->balancer);
}

}  // namespace

Node::Node(const NodeOptions& options, env::Env* env,
           ObserverLookup observer_of)
    : options_(options),
      env_(env),
      replicas_(options_, ReplacesNodes(options), env, std::move(observer_of),
                [this](const Replica* directory) {
                  SetDirectoryReplica(directory);
                }) {}

absl::StatusOr<std::unique_ptr<Node>> Node::Create(const NodeOptions& options,
                                                   env::Env* env,
                                                   ObserverLookup observer_of) {
  WR_RETURN_IF_ERROR(Validate(options));
  std::unique_ptr<Node> node(new Node(options, env, std::move(observer_of)));
  WR_RETURN_IF_ERROR(node->replicas_.Create());
  if (options.shard_manager.has_value()) {
    node->shard_manager_ =
        std::make_unique<ShardManager>(*node->options_.shard_manager, env);
  }
  if (options.txn_resolver.has_value()) {
    node->txn_resolver_ = std::make_unique<TxnResolver>(
        *node->options_.txn_resolver, env, &node->replicas_);
  }
  if (!ReplacesNodes(options)) return node;
  const ShardManagerOptions& shards = *node->options_.shard_manager;
  const ReplicaOptions& any = options.replicas.front();
  node->reporter_ = std::make_unique<NodeReporter>(
      ReporterOptions{
          .cluster = any.cluster,
          .report_interval = std::min(shard::ReportInterval(shards.balancer),
                                      kMaxReportInterval),
          .directory_nodes = shards.client.directory_nodes,
          .supports_joint_consensus = any.replication.raft.joint_membership},
      env, &node->replicas_);
  return node;
}

void Node::Boot() {
  booted_ = true;
  replicas_.Boot();
  env_->bus->SetReceiver(this);
  if (shard_manager_ != nullptr)
    shard_manager_->SetDirectory(directory_replica_);
  if (reporter_ != nullptr) reporter_->Start();
}

void Node::SetDirectoryReplica(const Replica* directory) {
  directory_replica_ = directory;
  if (booted_ && shard_manager_ != nullptr)
    shard_manager_->SetDirectory(directory);
}

void Node::OnReport(NodeId from, Slice body) {
  if (shard_manager_ != nullptr && shard_manager_->OnReport(from, body)) return;
  if (reporter_ != nullptr) reporter_->RespondToReport(from);
}

void Node::OnMessage(NodeId from, Slice bytes) {
  ++counters_.frames;
  const ReplicaOptions& any = options_.replicas.front();
  env_->cpu->Charge(replica::Outbox::MessageCost(any.cpu, bytes.size()));
  if (bytes.size() > options_.max_frame_bytes) {
    ++counters_.corrupt_frames;
    return;
  }
  wire::FrameHeader header;
  Slice body;
  const absl::Status status = wire::DecodeFrame(bytes, &header, &body);
  if (!status.ok()) {
    ++(absl::IsDataLoss(status) ? counters_.corrupt_frames
                                : counters_.malformed_frames);
    return;
  }
  if (header.cluster != any.cluster) {
    ++counters_.wrong_cluster_frames;
    return;
  }
  if (HandleNodeFrame(from, header, bytes, body)) return;
  Replica* const replica = Find(header.group);
  if (replica == nullptr) {
    ++counters_.unknown_group_frames;
    return Redirect(from, header, body);
  }
  replica->OnFrame(from, header, body);
  if (txn_resolver_ != nullptr) txn_resolver_->MaybeSchedule();
}

// A client that looks for a group whose members have changed would otherwise
// wait for a whole timeout at each node that has no replica.
void Node::Redirect(NodeId from, const wire::FrameHeader& header, Slice body) {
  wire::ClientRequest request;
  Slice command;
  if (header.kind != wire::FrameKind::kClientRequest ||
      !wire::DecodeRequest(body, &request, &command).ok()) {
    return;
  }
  wire::ClientReply reply;
  reply.client = request.command.client;
  reply.seq = request.command.seq;
  reply.attempt = request.attempt;
  reply.outcome = wire::Outcome::kNotLeader;
  std::string encoded;
  wire::EncodeReply(reply, &encoded);
  SendToNode(env_, header.cluster, header.group, from,
             wire::FrameKind::kClientReply, encoded);
}

bool Node::HandleNodeFrame(NodeId from, const wire::FrameHeader& header,
                           Slice frame, Slice body) {
  switch (header.kind) {
    case wire::FrameKind::kClientReply:
      if (shard_manager_ == nullptr && txn_resolver_ == nullptr) return false;
      if (shard_manager_ != nullptr) shard_manager_->OnMessage(from, frame);
      if (txn_resolver_ != nullptr) txn_resolver_->OnMessage(from, frame);
      return true;
    case wire::FrameKind::kDirectoryRequest:
      OnReport(from, body);
      return true;
    case wire::FrameKind::kDirectoryReply:
      if (reporter_ != nullptr) reporter_->OnReportResponse(body);
      return true;
    case wire::FrameKind::kMembersRequest:
      if (reporter_ != nullptr)
        reporter_->OnMembersRequest(from, header.group, body);
      return true;
    case wire::FrameKind::kMembersReply:
      if (reporter_ != nullptr)
        reporter_->OnMembersResponse(from, header.group, body);
      return true;
    default:
      return false;
  }
}

}  // namespace wringer::node
