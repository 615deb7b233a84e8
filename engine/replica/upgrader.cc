#include "engine/replica/upgrader.h"

#include <algorithm>
#include <string>

#include "engine/base/coding.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"

namespace wringer::replica {
namespace {

constexpr Nanos kFormatPollInterval = 1 * kSecond;

}  // namespace

std::vector<NodeId> Upgrader::OtherMembers() const {
  const replication::Status& status = replicator_->status();
  std::vector<NodeId> others;
  for (const std::vector<NodeId>* members :
       {&status.voters, &status.voters_next, &status.learners,
        &status.demoted}) {
    for (const NodeId node : *members) {
      if (node != options_.replication.self) others.push_back(node);
    }
  }
  return others;
}

void Upgrader::Arm(Nanos pause) {
  armed_ = true;
  env_->fibers->ArmTimer(pause, this, /*cookie=*/0);
}

void Upgrader::OnTimer(std::uint64_t) {
  armed_ = false;
  if (applier_->format() >= options_.newest_format || !IsLeader()) return;
  armed_ = WR_PLANTED(kUpgraderAsksOnce);
  if (!armed_) Arm(kFormatPollInterval);
  peer_formats_.clear();
  for (const NodeId node : OtherMembers()) Send(node, /*question=*/true);
  MaybeProposeFormat();
}

void Upgrader::Send(NodeId to, bool question) {
  std::string body;
  Writer writer(&body);
  writer.Bool(question);
  writer.Varint(options_.newest_format);
  writer.Flush();
  outbox_->Send(to, wire::FrameKind::kFormat, body);
}

bool Upgrader::MayJoin(NodeId node) {
  if (options_.newest_format == options_.initial_format ||
      upgraded_nodes_.contains(node)) {
    return true;
  }
  Send(node, /*question=*/true);
  return false;
}

bool Upgrader::OnMessage(NodeId from, Slice body) {
  if (options_.newest_format == kFirstFormat) return false;
  Reader in(body);
  const bool question = in.Bool();
  const std::uint64_t format = in.Varint();
  if (!in.done()) return false;
  if (question) {
    Send(from, /*question=*/false);
  } else {
    peer_formats_[from] =
        Format(std::min<std::uint64_t>(format, kNewestFormat));
    if (format >= options_.newest_format) upgraded_nodes_.insert(from);
    MaybeProposeFormat();
  }
  return true;
}

void Upgrader::MaybeProposeFormat() {
  if (!IsLeader()) return;
  Format common = options_.newest_format;
  const std::vector<NodeId> others = OtherMembers();
  const bool majority = 2 * peer_formats_.size() >= others.size();
  for (const NodeId node : others) {
    const auto response = peer_formats_.find(node);
    if (response != peer_formats_.end()) {
      common = std::min(common, response->second);
    } else if (!majority || !WR_PLANTED(kUpgraderTakesMajority)) {
      return;
    }
  }
  if (common <= applier_->format()) return;
  WR_MARK(kFormatRaised);
  peer_formats_.clear();
  propose_(common);
}

}  // namespace wringer::replica
