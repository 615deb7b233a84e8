// The simulated network. It carries messages, as opaque bytes, between the
// parties: replicas, config-service members and clients. Each delivery is one
// event; it uses no fiber and allocates only the pooled message.
//
// Every directed pair of parties is a link with its own state in a dense table
// (clients do not talk to each other and have no link). A message leaves when
// the sender's CPU has finished its earlier work and its network port has sent
// all earlier messages. It then waits for the link's bandwidth, travels, and is
// delivered to the receiver's current incarnation.
//
// With the order `fifo` (NetworkOptions::fifo), each link is a TCP connection:
//   * messages that arrive do so in the order in which they were sent;
//   * a cut resets the connection: messages in flight on that link are lost;
//   * the receiver's death resets it too: messages in flight to the receiver
//     are lost, and so are those that it had received and not yet handled;
//   * the sender's death loses only messages that had not left yet; those on
//     the wire still arrive;
//   * clients are told if only a server's process has died (RefuseConnections);
//   * loss and duplication, if a scenario asks for them, hit single messages.
//     This is harsher than TCP, which sends a lost segment again.
// With the order `any`, messages are datagrams, and nothing is reset. A message
// is lost only by a random draw, if the link is cut when it is sent or would
// arrive, if its sender dies before it has left, or if its receiver is down
// when it would arrive or dies before handling it. It may arrive after both
// ends have restarted.
//
// A fault that changes a link's bandwidth also affects messages that already
// wait for this bandwidth, both when it begins and when it ends.
//
// A fault may hold messages back (LinkFault::Kind::kHold). In both orders, they
// survive resets and restarts of both ends. They continue when the hold ends,
// but are lost if the link is cut at that moment.
//
// A link fault is added to the link's model and counts its effects, which are
// the evidence for the fault ledger. Faults may overlap.
#ifndef WR_SIM_WORLD_NET_SIM_NETWORK_H_
#define WR_SIM_WORLD_NET_SIM_NETWORK_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/mul_div.h"
#include "engine/base/random.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/env/trace.h"
#include "sim/world/core/message_watcher.h"
#include "sim/world/core/world.h"
#include "sim/world/net/link_model.h"
#include "sim/world/net/message_pool.h"

namespace wringer::sim {

class SimBus;

struct NetworkOptions {
  bool fifo = true;
  LinkModel model{};
  // Replicas and config-service members, in any order.
  std::vector<NodeId> servers{};
  // c1 .. cN.
  std::uint32_t clients = 0;
  // The total bytes per second that a replica or config-service member can
  // send; 0: unlimited.
  std::uint64_t port_bytes_per_second = 0;
};

struct NetworkStats {
  std::uint64_t messages = 0;  // sent, duplicates not counted
  std::uint64_t bytes = 0;
  std::uint64_t delivered = 0;
  std::uint64_t lost = 0;  // for any reason
  std::uint64_t duplicated = 0;
  std::uint64_t misaddressed = 0;  // to a party that does not exist
};

// A directed link, by its two ends.
using LinkEnds = std::pair<NodeId, NodeId>;

class SimNetwork {
 public:
  // `world` must outlive the network.
  SimNetwork(World* world, const NetworkOptions& options);
  ~SimNetwork();
  SimNetwork(const SimNetwork&) = delete;
  SimNetwork& operator=(const SimNetwork&) = delete;

  // ---- set-up ----
  // Replaces the model of one link. REQUIRES: HasLink(from, to).
  void SetModel(NodeId from, NodeId to, const LinkModel& model);
  const LinkModel& model(NodeId from, NodeId to) const;
  // Gives all links the default model, and all ports unlimited bandwidth.
  // Returns the time until which earlier messages may still delay new ones.
  Nanos MakeFastAndReliable();
  bool HasLink(NodeId from, NodeId to) const;
  // Sets the trace that logs the messages of `party`; null: none. The trace
  // stays set when the party restarts.
  void SetTrace(NodeId party, env::Trace* trace);
  // `watcher` must outlive the network.
  void AddWatcher(MessageWatcher* watcher) { watchers_.push_back(watcher); }

  // ---- faults ----
  // Adds `fault` to each of `links`; duplicate and unknown links, and links
  // from a node to itself, are ignored. A cut, a hold or a lower bandwidth also
  // affects the messages in flight.
  LinkFaultId AddFault(const LinkFault& fault,
                       const std::vector<LinkEnds>& links);
  // Ends the fault: connections may be opened again, held messages continue.
  // Its effect stays readable. Ending it twice does nothing.
  void RemoveFault(LinkFaultId id);
  const LinkFaultEffect& effect(LinkFaultId id) const;

  // Call it when the process of `server` has ended but its machine runs on.
  // Each client gets a reset (env::MessageReceiver::OnDisconnected), and
  // another for each message that arrives before the server is back. A reset
  // travels like a message. Does nothing with the order `any`.
  void RefuseConnections(NodeId server);

  // ---- introspection ----
  const NetworkStats& stats() const { return stats_; }
  std::uint64_t in_flight() const { return pool_.live(); }
  // Messages that have arrived at `party` but wait because it is paused or
  // busy.
  std::uint64_t CountWaitingMessages(NodeId party) const;
  // The time that each party's port, and then each link, has spent sending.
  std::vector<Nanos> SendingTimes() const;
  bool Connected(NodeId from, NodeId to) const;  // no cut in force

 private:
  friend class SimBus;

  // The kinds of random draws for a message. Each kind has its own seed (its
  // "key", see DrawKey), so skipping one draw does not change the other draws.
  enum class DrawKind : std::uint64_t {
    kLatency,
    kLoss,
    kDuplicate,
    kReorder,
    kExtra,
    kCorrupt,
  };

  struct Link {
    NodeId from;
    NodeId to;
    std::uint32_t from_party = 0;
    std::uint32_t to_party = 0;
    std::uint64_t random_key = 0;   // key of its random draws
    std::uint64_t latency_key = 0;  // key of its latency draws
    LinkModel model{};
    std::uint64_t next_ordinal = 0;  // ordinal of the next message
    Nanos transmit_free_at = 0;      // when its bandwidth is free again
    Nanos sending_time = 0;          // total transmission time
    Nanos last_arrival = 0;          // fifo: no message arrives earlier
    std::uint32_t cuts = 0;          // number of active cut faults
    std::uint32_t holds = 0;
    EventId reset_event;  // a reset on its way; 0: none
    MessageList in_flight;
    MessageList held;
    // Indexes into faults_, in the order they were added. Usually empty.
    std::vector<std::uint32_t> faults;
  };

  struct Party {
    NodeId id;
    SimBus* bus = nullptr;  // null while down
    env::Trace* trace = nullptr;
    Nanos port_free_at = 0;  // when its port has sent all queued messages
    Nanos sending_time = 0;  // total transmission time of its port
    bool refuses_connections = false;  // see RefuseConnections
  };

  struct ActiveFault {
    LinkFault fault;
    std::vector<std::uint32_t> links{};
    LinkFaultEffect effect{};
    bool ended = false;
  };

  static constexpr std::uint32_t kNoIndex = ~std::uint32_t{0};

  // For SimBus.
  void Attach(SimBus* bus);
  void Detach(SimBus* bus);
  // A message that is sent `ahead` uses a connection of its own. It is so small
  // that it needs no bandwidth.
  void Send(SimBus* bus, NodeId to, std::string&& bytes, bool ahead = false);
  bool Backlogged(const SimBus* bus, NodeId to) const;

  std::uint32_t PartyIndex(NodeId id) const;
  std::uint32_t LinkIndex(std::uint32_t from, std::uint32_t to) const;
  std::uint32_t FindLink(NodeId from, NodeId to) const;
  static std::uint64_t DrawKey(const Link& link, DrawKind draw) {
    return Mix64(link.random_key + static_cast<std::uint64_t>(draw));
  }
  static RandomDraw DrawFor(const Link& link, std::uint64_t ordinal,
                            DrawKind draw) {
    return {DrawKey(link, draw), ordinal};
  }

  // Returns the time at which a message has left the sender's network port,
  // which all links of the sender share. `ready`: when the message is ready.
  Nanos QueueAtSenderPort(const Link& link, Nanos ready, std::size_t bytes) {
    if (port_bytes_per_second_ == 0 || link.from_party == link.to_party ||
        link.from_party >= server_count_) {
      return ready;
    }
    Party& sender = parties_[link.from_party];
    const auto transmission = static_cast<Nanos>(
        MulDiv(bytes, std::uint64_t{kSecond}, port_bytes_per_second_));
    sender.sending_time += transmission;
    sender.port_free_at = std::max(sender.port_free_at, ready) + transmission;
    return sender.port_free_at;
  }
  Nanos TravelTime(Link& link, std::uint64_t ordinal, Nanos departs,
                   std::size_t bytes, bool ahead = false);
  Nanos QueueForBandwidth(Link& link, Nanos departs, std::size_t bytes) {
    std::uint64_t rate = link.model.bytes_per_second;
    if (!link.faults.empty()) rate = RateUnderFaults(link);
    if (rate == 0) return 0;
    const auto transmission =
        static_cast<Nanos>(MulDiv(bytes, std::uint64_t{kSecond}, rate));
    link.sending_time += transmission;
    link.transmit_free_at =
        std::max(departs, link.transmit_free_at) + transmission;
    return link.transmit_free_at - departs;
  }
  // Bytes per second; 0: unlimited. Counts the message if a fault slows it.
  std::uint64_t RateUnderFaults(const Link& link);
  // Returns the bandwidth, and the index of the fault that limits it (kNoIndex
  // if the link's model does).
  std::pair<std::uint64_t, std::uint32_t> RateOf(const Link& link) const;
  // Call it after the rate of the link changed from `old_rate`. Reschedules the
  // messages that still wait for bandwidth, and returns their number.
  std::uint64_t RescheduleQueuedMessages(Link& link, std::uint64_t old_rate);
  Nanos FaultDelay(Link& link, std::uint64_t ordinal);
  Nanos DrawReorderDelay(Link& link, std::uint64_t ordinal);
  bool DrawLoss(Link& link, std::uint64_t ordinal) {
    return NeedsDraw(link, link.model.loss_ppm) &&
           ChanceWithFaults(link, DrawKind::kLoss, ordinal, link.model.loss_ppm,
                            &LinkDegradation::loss_ppm, &LinkFaultEffect::lost);
  }
  bool DrawDuplicate(Link& link, std::uint64_t ordinal) {
    return NeedsDraw(link, link.model.duplicate_ppm) &&
           ChanceWithFaults(
               link, DrawKind::kDuplicate, ordinal, link.model.duplicate_ppm,
               &LinkDegradation::duplicate_ppm, &LinkFaultEffect::duplicated);
  }
  // True if a draw is needed. A message from a node to itself has no faults.
  static bool NeedsDraw(const Link& link, std::uint32_t base_ppm) {
    return (base_ppm > 0 || !link.faults.empty()) &&
           link.from_party != link.to_party;
  }
  void MaybeCorrupt(Link& link, std::uint64_t ordinal, std::string* bytes);
  bool ChanceWithFaults(Link& link, DrawKind draw, std::uint64_t ordinal,
                        std::uint32_t base_ppm,
                        std::uint32_t LinkDegradation::* added,
                        std::uint64_t LinkFaultEffect::* count);

  Message* StartTransit(Link& link, std::string&& bytes, Nanos departs,
                        Nanos travel, bool ahead = false);
  void SendDuplicate(Link& link, const Message& original, std::uint64_t ordinal,
                     Nanos departs);
  void Hold(Message* message);
  void ReleaseHeldMessages(std::uint32_t link);
  void ScheduleArrival(Message* message);
  static void OnArrival(void* message, std::uint64_t);
  static void OnGateDropped(void* message, std::uint64_t);
  void Arrive(Message* message);
  void Deliver(Message* message);
  // Drops a message in flight; `why` goes into the trace.
  void DropMessage(Message* message, Slice why);
  void CountLost(const Link& link, std::uint64_t id, Slice why);
  // Counts a message that an active cut has stopped.
  void CountBlockedByCut(const Link& link);
  void ResetConnection(std::uint32_t link, LinkFaultEffect* effect);
  void SendReset(std::uint32_t server, std::uint32_t client);
  static void OnReset(void* network, std::uint64_t link);
  void OnReceiverDied(std::uint32_t link);
  void OnSenderDied(std::uint32_t link);

  bool IsTraced(std::uint32_t party) const {
    env::Trace* const trace = parties_[party].trace;
    return trace != nullptr && trace->enabled(env::Component::kNetwork);
  }
  // REQUIRES: Traced.
  void TraceSend(const Link& link, std::uint64_t id, std::size_t bytes);
  void TraceReceive(const Link& link, const Message& message);

  World* world_;
  bool fifo_;
  std::uint64_t port_bytes_per_second_;
  std::uint32_t server_count_ = 0;
  std::vector<Party> parties_;  // servers ascending, then clients
  std::vector<Link> links_;
  std::vector<ActiveFault> faults_;
  MessagePool pool_;
  std::uint64_t next_id_ = 1;
  std::vector<MessageWatcher*> watchers_;
  NetworkStats stats_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_NET_SIM_NETWORK_H_
