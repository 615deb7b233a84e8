// SWIM (Das, Gupta, Motivala: "SWIM: Scalable Weakly-consistent Infection-style
// Process Group Membership Protocol", DSN 2002), for a fixed set of members.
// The numbers below are sections of the paper.
//
//   3.1  In each protocol period one member is pinged. If it does not answer
//        within a third of the period, `indirect` other members are asked to
//        ping it (ping-req). So one broken link alone causes no suspicion.
//   4.2  A member that still does not answer is suspected, not declared dead.
//        It has `timeout` to refute the suspicion: to announce that it is
//        alive, with a higher incarnation number (the version of its state).
//        Suspects() is true only for members that were declared dead.
//   4.3  Members are pinged in random order, each once per round. This limits
//        the time until a crash is detected.
//   4.1, 5  Updates of members' states are piggybacked on these messages.
//        Each is sent 3 log2(n) times, with n members. A suspected or
//        dead member is notified repeatedly.
//
// Incarnation numbers must keep growing across restarts. Otherwise an old
// report of a member's death would always win (habitat-sh/habitat#5581). So the
// upper half of the number is the node's durable incarnation. Unlike in the
// paper, dead members are still pinged: the set of members is fixed, and they
// may come back. A dead member refutes its death like a suspicion.
#ifndef WR_ENGINE_FAILURE_DETECTOR_SWIM_DETECTOR_H_
#define WR_ENGINE_FAILURE_DETECTOR_SWIM_DETECTOR_H_

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "engine/base/coding.h"
#include "engine/base/random.h"
#include "engine/failure_detector/detector.h"

namespace wringer::failure_detector {

class SwimDetector final : public FailureDetector {
 public:
  explicit SwimDetector(const DetectorOptions& options);

  void Start(Nanos now, Incarnation incarnation, Output* out) override;
  void OnTick(Nanos now, Output* out) override;
  void OnMessage(Nanos now, NodeId from, Slice body, Output* out) override;
  bool Suspects(NodeId peer) const override;
  Nanos tick_interval() const override;

  // This node's incarnation number. Grows with every refutation.
  std::uint64_t incarnation() const { return incarnation_; }

 private:
  enum class State : std::uint8_t { kAlive = 0, kSuspect = 1, kDead = 2 };
  enum class Kind : std::uint8_t { kPing = 0, kAck = 1, kPingRequest = 2 };
  struct Member {
    State state = State::kAlive;
    std::uint64_t incarnation = 0;
    Nanos suspected_at = 0;
    std::uint32_t gossip_count = 0;  // how often the current state was sent
  };
  // A ping that is sent on behalf of `requester`, which gets the response of
  // `target`.
  struct IndirectPing {
    NodeId requester;
    std::uint64_t requester_sequence = 0;
    NodeId target;
  };
  struct Probe {
    NodeId target;
    std::uint64_t sequence = 0;
    Nanos started_at = 0;
    bool sent_indirect = false;  // other members were asked to ping it
    bool acked = false;
  };

  void StartPeriod(Nanos now, Output* out);
  void SendIndirectPings(Output* out);
  NodeId NextTarget();
  void OnAck(std::uint64_t sequence, NodeId target, Output* out);
  // Applies an update about `node`, unless an equal or newer one is known.
  void ApplyUpdate(Nanos now, NodeId node, State state,
                   std::uint64_t incarnation, Output* out);
  void SetState(NodeId node, Member& member, State state, Output* out);
  void SetGossipCount(NodeId node, Member& member, std::uint32_t times);
  void Send(NodeId to, Kind kind, std::uint64_t sequence, NodeId target,
            Output* out);
  void EncodeUpdates(Writer& w);
  bool DecodeUpdates(Nanos now, Reader& r, Output* out);

  const DetectorOptions options_;
  const std::uint32_t gossip_limit_;
  RandomStream random_;
  std::uint64_t incarnation_ = 0;
  std::uint32_t self_gossip_count_ = 0;
  std::map<NodeId, Member> members_;  // without self
  std::set<NodeId> suspects_;
  // Members whose state must still be gossiped, ordered by how often it was
  // sent.
  std::set<std::pair<std::uint32_t, NodeId>> gossip_queue_;
  std::vector<NodeId> probe_order_;  // order of pings in this round
  std::size_t next_probe_index_ = 0;
  std::uint64_t sequence_ = 0;
  Probe probe_;
  Nanos period_ends_ = 0;
  // The key is the sequence number of our ping.
  std::map<std::uint64_t, IndirectPing> indirect_pings_;
};

}  // namespace wringer::failure_detector

#endif  // WR_ENGINE_FAILURE_DETECTOR_SWIM_DETECTOR_H_
