#include "engine/failure_detector/swim_detector.h"

#include <algorithm>
#include <utility>

#include "engine/base/marks.h"

namespace wringer::failure_detector {
namespace {

constexpr std::size_t kUpdatesPerMessage = 8;
constexpr std::size_t kIndirectPingsMax = 64;

// How often each piece of news (a member's new state) is sent: 3 * ceil(log2 n)
// times with n members, and at least 3 times. This is "lambda log n" in section
// 4.1 of the SWIM paper (see swim_detector.h).
std::uint32_t GossipLimit(std::size_t members) {
  std::uint32_t bits = 1;
  while ((std::size_t{1} << bits) < members) ++bits;
  return 3 * bits;
}

}  // namespace

SwimDetector::SwimDetector(const DetectorOptions& options)
    : options_(options),
      gossip_limit_(GossipLimit(options.members.size())),
      random_(RandomKey(options.random_key, PurposeId("swim"),
                        options.self.value())) {
  for (NodeId node : options_.members) {
    // There is no news about a member yet, so count it as sent often enough.
    if (node != options_.self) {
      members_[node].gossip_count = gossip_limit_;
      probe_order_.push_back(node);
    }
  }
  next_probe_index_ = probe_order_.size();
}

Nanos SwimDetector::tick_interval() const {
  return std::max<Nanos>(options_.interval / 6, 1);
}

void SwimDetector::Start(Nanos now, Incarnation incarnation, Output* out) {
  if (!WR_MUTANT(kSwimForgetsIncarnation)) {
    incarnation_ = std::uint64_t{incarnation.value()} << 32;
  }
  StartPeriod(now, out);
}

void SwimDetector::OnTick(Nanos now, Output* out) {
  std::vector<NodeId> dead;
  for (const NodeId node : suspects_) {
    if (now - members_.at(node).suspected_at >= options_.timeout) {
      dead.push_back(node);
    }
  }
  for (const NodeId node : dead) {
    SetState(node, members_.at(node), State::kDead, out);
  }
  const bool waiting = probe_.target != kNoNode && !probe_.acked;
  if (waiting && !probe_.sent_indirect &&
      now - probe_.started_at >= options_.interval / 3) {
    SendIndirectPings(out);
  }
  if (now < period_ends_) return;
  if (waiting) {
    Member& member = members_.at(probe_.target);
    if (member.state == State::kAlive) {
      WR_MARK(kDetectorSuspects);
      member.suspected_at = now;
      SetState(probe_.target, member, State::kSuspect, out);
    }
  }
  StartPeriod(now, out);
}

void SwimDetector::StartPeriod(Nanos now, Output* out) {
  period_ends_ = now + options_.interval;
  indirect_pings_.clear();
  const NodeId target = NextTarget();
  probe_ = {.target = target, .sequence = ++sequence_, .started_at = now};
  if (target != kNoNode) Send(target, Kind::kPing, sequence_, target, out);
}

NodeId SwimDetector::NextTarget() {
  if (probe_order_.empty()) return kNoNode;
  if (next_probe_index_ >= probe_order_.size()) {
    next_probe_index_ = 0;
    for (std::size_t i = probe_order_.size(); i > 1; --i) {
      std::swap(probe_order_[i - 1], probe_order_[random_.Below(i)]);
    }
  }
  return probe_order_[next_probe_index_++];
}

void SwimDetector::SendIndirectPings(Output* out) {
  probe_.sent_indirect = true;
  std::vector<NodeId> helpers;
  for (const auto& [node, member] : members_) {
    if (node != probe_.target && member.state != State::kDead) {
      helpers.push_back(node);
    }
  }
  const std::size_t count =
      std::min<std::size_t>(options_.indirect, helpers.size());
  for (std::size_t i = 0; i < count; ++i) {
    std::swap(helpers[i], helpers[i + random_.Below(helpers.size() - i)]);
    Send(helpers[i], Kind::kPingRequest, probe_.sequence, probe_.target, out);
  }
}

void SwimDetector::OnMessage(Nanos now, NodeId from, Slice body, Output* out) {
  if (!members_.contains(from)) return;
  Reader r(body);
  const std::uint8_t kind = r.U8();
  const std::uint64_t sequence = r.Varint();
  const NodeId target = r.ReadId<NodeId>();
  if (kind > static_cast<std::uint8_t>(Kind::kPingRequest)) return;
  if (!r.ok() || !DecodeUpdates(now, r, out)) return;
  switch (static_cast<Kind>(kind)) {
    case Kind::kPing:
      Send(from, Kind::kAck, sequence, options_.self, out);
      break;
    case Kind::kAck:
      OnAck(sequence, target, out);
      break;
    case Kind::kPingRequest:
      if (!members_.contains(target) ||
          indirect_pings_.size() >= kIndirectPingsMax)
        break;
      indirect_pings_[++sequence_] = {from, sequence, target};
      Send(target, Kind::kPing, sequence_, target, out);
      break;
  }
}

void SwimDetector::OnAck(std::uint64_t sequence, NodeId target, Output* out) {
  if (sequence == probe_.sequence && target == probe_.target) {
    if (probe_.sent_indirect && !probe_.acked) WR_MARK(kDetectorIndirect);
    probe_.acked = true;
    return;
  }
  const auto it = indirect_pings_.find(sequence);
  if (it == indirect_pings_.end() || it->second.target != target) return;
  const IndirectPing ping = it->second;
  indirect_pings_.erase(it);
  Send(ping.requester, Kind::kAck, ping.requester_sequence, target, out);
}

// Section 4.2: news with a higher incarnation wins. If the incarnations are
// equal, dead wins over suspect, and suspect over alive.
void SwimDetector::ApplyUpdate(Nanos now, NodeId node, State state,
                               std::uint64_t incarnation, Output* out) {
  if (node == options_.self) {
    if (state == State::kAlive) return;
    // Answer a suspicion even if it names an older incarnation: its sender does
    // not know the current one.
    self_gossip_count_ = 0;
    if (incarnation < incarnation_) return;
    if (incarnation > incarnation_ && WR_MUTANT(kSwimForgetsIncarnation))
      return;
    WR_MARK(kDetectorRefuted);
    incarnation_ = incarnation + 1;
    return;
  }
  const auto it = members_.find(node);
  if (it == members_.end()) return;
  Member& member = it->second;
  const bool fresher =
      incarnation > member.incarnation ||
      (incarnation == member.incarnation && state > member.state);
  if (!fresher) return;
  member.incarnation = incarnation;
  SetGossipCount(node, member, 0);
  if (state == State::kSuspect && member.state != State::kSuspect) {
    member.suspected_at = now;
  }
  SetState(node, member, state, out);
}

void SwimDetector::SetState(NodeId node, Member& member, State state,
                            Output* out) {
  if (member.state == state) return;
  // A suspect still counts as a member (section 4.2). Only dead members are
  // reported as down.
  const bool was_down = member.state == State::kDead;
  const bool is_down = state == State::kDead;
  member.state = state;
  if (state == State::kSuspect) {
    suspects_.insert(node);
  } else {
    suspects_.erase(node);
  }
  SetGossipCount(node, member, 0);
  if (was_down != is_down) out->changes.push_back({node, !is_down});
}

void SwimDetector::SetGossipCount(NodeId node, Member& member,
                                  std::uint32_t times) {
  gossip_queue_.erase({member.gossip_count, node});
  member.gossip_count = times;
  if (times < gossip_limit_) gossip_queue_.insert({times, node});
}

bool SwimDetector::Suspects(NodeId peer) const {
  const auto it = members_.find(peer);
  return it != members_.end() && it->second.state == State::kDead;
}

// ---- messages: kind, sequence, target, news ----

void SwimDetector::Send(NodeId to, Kind kind, std::uint64_t sequence,
                        NodeId target, Output* out) {
  std::string body;
  Writer w(&body);
  w.U8(static_cast<std::uint8_t>(kind));
  w.Varint(sequence);
  w.Id(target);
  // If the receiver is suspected or dead, queue that news again, so that the
  // receiver can refute it. In a group larger than kUpdatesPerMessage, newer
  // news may fill the message. Then this news is sent later.
  const auto it = members_.find(to);
  if (it != members_.end() && it->second.state != State::kAlive) {
    SetGossipCount(to, it->second,
                   std::min(it->second.gossip_count, gossip_limit_ - 1));
  }
  EncodeUpdates(w);
  w.Flush();
  out->sends.emplace_back(to, std::move(body));
}

void SwimDetector::EncodeUpdates(Writer& w) {
  std::vector<std::pair<NodeId, Member>> news;
  if (self_gossip_count_ < gossip_limit_) {
    ++self_gossip_count_;
    news.push_back({options_.self, {State::kAlive, incarnation_, 0, 0}});
  }
  // Prefer the news that has been sent least often (section 4.1).
  std::vector<NodeId> told;
  for (const auto& [times, node] : gossip_queue_) {
    if (news.size() + told.size() >= kUpdatesPerMessage) break;
    told.push_back(node);
  }
  for (const NodeId node : told) {
    Member& member = members_.at(node);
    SetGossipCount(node, member, member.gossip_count + 1);
    news.push_back({node, member});
  }
  w.Varint(news.size());
  for (const auto& [node, member] : news) {
    w.Id(node);
    w.U8(static_cast<std::uint8_t>(member.state));
    w.Varint(member.incarnation);
  }
}

bool SwimDetector::DecodeUpdates(Nanos now, Reader& r, Output* out) {
  const std::size_t count = r.Count(3);
  for (std::size_t i = 0; i < count; ++i) {
    const NodeId node = r.ReadId<NodeId>();
    const std::uint8_t state = r.U8();
    const std::uint64_t incarnation = r.Varint();
    if (!r.ok() || state > static_cast<std::uint8_t>(State::kDead))
      return false;
    ApplyUpdate(now, node, static_cast<State>(state), incarnation, out);
  }
  return r.done();
}

}  // namespace wringer::failure_detector
