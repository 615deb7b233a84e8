// Parties (servers and clients), links, and the sending and delivery of
// messages. Link faults are in link_faults.cc.
#include "sim/world/net/sim_network.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "sim/world/net/sim_bus.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kLinkPurpose = PurposeId("net.link");
// A message from a node to itself takes this long. Link faults do not hit it.
constexpr Nanos kLoopbackLatency = 1 * kMicrosecond;

}  // namespace

SimNetwork::SimNetwork(World* world, const NetworkOptions& options)
    : world_(world),
      fifo_(options.fifo),
      port_bytes_per_second_(options.port_bytes_per_second) {
  world->AddDropHook(&SimNetwork::OnArrival, &SimNetwork::OnGateDropped);
  std::vector<NodeId> servers = options.servers;
  std::sort(servers.begin(), servers.end());
  WR_CHECK(std::adjacent_find(servers.begin(), servers.end()) == servers.end());
  for (const NodeId id : servers) parties_.push_back({id});
  server_count_ = static_cast<std::uint32_t>(servers.size());
  for (std::uint32_t i = 1; i <= options.clients; ++i) {
    parties_.push_back({NodeId(kClientNodeBase + i)});
  }
  const auto count = static_cast<std::uint32_t>(parties_.size());
  links_.resize(std::size_t{server_count_} *
                (2 * std::size_t{count} - server_count_));
  for (std::uint32_t from = 0; from < count; ++from) {
    for (std::uint32_t to = 0; to < count; ++to) {
      const std::uint32_t index = LinkIndex(from, to);
      if (index == kNoIndex) continue;
      Link& link = links_[index];
      link.from = parties_[from].id;
      link.to = parties_[to].id;
      link.from_party = from;
      link.to_party = to;
      link.random_key = RandomKey(world->seed(), kLinkPurpose,
                                  link.from.value(), link.to.value());
      link.latency_key = DrawKey(link, DrawKind::kLatency);
      link.model = options.model;
      if (from == to) {
        link.model = {};
        link.model.latency = {kLoopbackLatency, kLoopbackLatency, 0};
        link.model.bytes_per_second = 0;
      }
    }
  }
}

SimNetwork::~SimNetwork() {
  for (Link& link : links_) {
    world_->Cancel(link.reset_event);
    for (const Message* message = link.in_flight.head(); message != nullptr;
         message = message->next) {
      world_->Cancel(message->event);
    }
  }
}

std::uint32_t SimNetwork::PartyIndex(NodeId id) const {
  if (IsClient(id)) {
    const std::uint32_t index =
        server_count_ + (id.value() - kClientNodeBase - 1);
    return index < parties_.size() ? index : kNoIndex;
  }
  // Usually the servers are n1 .. nN.
  const std::uint32_t usual = id.value() - 1;
  if (usual < server_count_ && parties_[usual].id == id) return usual;
  const auto end = parties_.begin() + server_count_;
  const auto it = std::lower_bound(
      parties_.begin(), end, id,
      [](const Party& party, NodeId wanted) { return party.id < wanted; });
  if (it == end || it->id != id) return kNoIndex;
  return static_cast<std::uint32_t>(it - parties_.begin());
}

// `links_` is a table with one row per sender. A server's row has a column for
// every party; a client's row has columns for servers only.
std::uint32_t SimNetwork::LinkIndex(std::uint32_t from,
                                    std::uint32_t to) const {
  const auto count = static_cast<std::uint32_t>(parties_.size());
  if (from >= count || to >= count) return kNoIndex;
  if (from < server_count_) return from * count + to;
  if (to >= server_count_) return kNoIndex;
  return server_count_ * count + (from - server_count_) * server_count_ + to;
}

std::uint32_t SimNetwork::FindLink(NodeId from, NodeId to) const {
  return LinkIndex(PartyIndex(from), PartyIndex(to));
}

bool SimNetwork::HasLink(NodeId from, NodeId to) const {
  return FindLink(from, to) != kNoIndex;
}

void SimNetwork::SetModel(NodeId from, NodeId to, const LinkModel& model) {
  const std::uint32_t index = FindLink(from, to);
  WR_CHECK(index != kNoIndex);
  WR_CHECK(0 <= model.latency.low && model.latency.low <= model.latency.high);
  links_[index].model = model;
}

Nanos SimNetwork::MakeFastAndReliable() {
  port_bytes_per_second_ = 0;
  Nanos until = 0;
  for (Link& link : links_) {
    link.model = LinkModel{};
    until = std::max({until, link.transmit_free_at, link.last_arrival});
  }
  return until;
}

const LinkModel& SimNetwork::model(NodeId from, NodeId to) const {
  const std::uint32_t index = FindLink(from, to);
  WR_CHECK(index != kNoIndex);
  return links_[index].model;
}

void SimNetwork::SetTrace(NodeId party, env::Trace* trace) {
  const std::uint32_t index = PartyIndex(party);
  WR_CHECK(index != kNoIndex);
  parties_[index].trace = trace;
}

std::uint64_t SimNetwork::CountWaitingMessages(NodeId party) const {
  const std::uint32_t to = PartyIndex(party);
  std::uint64_t count = 0;
  for (std::uint32_t from = 0; from < parties_.size(); ++from) {
    const std::uint32_t index = LinkIndex(from, to);
    if (index == kNoIndex) continue;
    for (const Message* message = links_[index].in_flight.head();
         message != nullptr; message = message->next) {
      if (message->arrives_at <= world_->now()) ++count;
    }
  }
  return count;
}

std::vector<Nanos> SimNetwork::SendingTimes() const {
  std::vector<Nanos> times;
  const auto add = [&](Nanos total, Nanos free) {
    times.push_back(total - std::clamp<Nanos>(free - world_->now(), 0, total));
  };
  for (const Party& party : parties_)
    add(party.sending_time, party.port_free_at);
  for (const Link& link : links_) add(link.sending_time, link.transmit_free_at);
  return times;
}

bool SimNetwork::Connected(NodeId from, NodeId to) const {
  const std::uint32_t index = FindLink(from, to);
  return index != kNoIndex && links_[index].cuts == 0;
}

void SimNetwork::Attach(SimBus* bus) {
  bus->party_index_ = PartyIndex(bus->runtime_->id());
  WR_CHECK(bus->party_index_ != kNoIndex);
  WR_CHECK(parties_[bus->party_index_].bus == nullptr);
  parties_[bus->party_index_].bus = bus;
  parties_[bus->party_index_].refuses_connections = false;
  // While the receiver was down, its arrival events belonged to no node (see
  // ScheduleArrival). Schedule them again for the receiver, so that they wait
  // if its new incarnation is paused or busy.
  for (std::uint32_t from = 0; from < parties_.size(); ++from) {
    const std::uint32_t index = LinkIndex(from, bus->party_index_);
    if (index == kNoIndex) continue;
    links_[index].last_arrival = 0;
    for (Message* message = links_[index].in_flight.head(); message != nullptr;
         message = message->next) {
      world_->Cancel(message->event);
      ScheduleArrival(message);
    }
  }
}

void SimNetwork::Detach(SimBus* bus) {
  WR_CHECK(parties_[bus->party_index_].bus == bus);
  parties_[bus->party_index_].bus = nullptr;
  parties_[bus->party_index_].port_free_at = 0;
  const auto count = static_cast<std::uint32_t>(parties_.size());
  for (std::uint32_t other = 0; other < count; ++other) {
    const std::uint32_t out = LinkIndex(bus->party_index_, other);
    const std::uint32_t in = LinkIndex(other, bus->party_index_);
    if (out != kNoIndex) OnSenderDied(out);
    if (in != kNoIndex) OnReceiverDied(in);
  }
}

[[gnu::always_inline]] inline Nanos SimNetwork::TravelTime(
    Link& link, std::uint64_t ordinal, Nanos departs, std::size_t bytes,
    bool ahead) {
  const Latency& latency = link.model.latency;
  RandomDraw draw(link.latency_key, ordinal);
  Nanos travel = draw.Between(latency.low, latency.high);
  if (latency.tail > 0) travel += draw.Exponential(latency.tail);
  if (!ahead) travel += QueueForBandwidth(link, departs, bytes);
  if (!fifo_) travel += DrawReorderDelay(link, ordinal);
  if (!link.faults.empty()) travel += FaultDelay(link, ordinal);
  return travel;
}

[[gnu::always_inline]] inline void SimNetwork::ScheduleArrival(
    Message* message) {
  Link& link = links_[message->link];
  if (fifo_ && !message->urgent) {
    message->arrives_at = std::max(message->arrives_at, link.last_arrival);
    link.last_arrival = message->arrives_at;
  }
  // The world drops events for a dead node. If the receiver is down, schedule
  // the event without a node; Attach schedules it again after a restart.
  const bool up = parties_[link.to_party].bus != nullptr;
  message->event = world_->Schedule({.at = message->arrives_at,
                                     .kind = EventKind::kDelivery,
                                     .node = up ? link.to : kNoNode,
                                     .incarnation = {},
                                     .op = message->id,
                                     .fn = &SimNetwork::OnArrival,
                                     .object = message});
}

[[gnu::always_inline]] inline Message* SimNetwork::StartTransit(
    Link& link, std::string&& bytes, Nanos departs, Nanos travel, bool ahead) {
  Message* const message = pool_.New(std::move(bytes));
  message->id = next_id_++;
  message->network = this;
  message->link = static_cast<std::uint32_t>(&link - links_.data());
  message->departs_at = departs;
  message->arrives_at = departs + travel;
  message->transmit_end =
      ahead ? departs : std::max(departs, link.transmit_free_at);
  message->urgent = ahead;
  if (link.holds > 0) {
    Hold(message);
  } else {
    link.in_flight.Append(message);
    ScheduleArrival(message);
  }
  return message;
}

bool SimNetwork::Backlogged(const SimBus* bus, NodeId to) const {
  constexpr Nanos kNoticeable = 10 * kMillisecond;
  const std::uint32_t index = LinkIndex(bus->party_index_, PartyIndex(to));
  return index != kNoIndex && std::max(parties_[bus->party_index_].port_free_at,
                                       links_[index].transmit_free_at) >
                                  bus->runtime_->busy_until() + kNoticeable;
}

void SimNetwork::Send(SimBus* bus, NodeId to, std::string&& bytes, bool ahead) {
  const std::uint32_t index = LinkIndex(bus->party_index_, PartyIndex(to));
  if (index == kNoIndex) {
    ++stats_.misaddressed;
    return;
  }
  Link& link = links_[index];
  const std::uint64_t ordinal = link.next_ordinal++;
  ++stats_.messages;
  stats_.bytes += bytes.size();
  if (IsTraced(link.from_party)) TraceSend(link, next_id_, bytes.size());
  for (MessageWatcher* watcher : watchers_) {
    watcher->OnSent({next_id_, link.from, link.to, bytes});
  }
  if (link.cuts > 0 || DrawLoss(link, ordinal)) {
    CountBlockedByCut(link);
    CountLost(link, next_id_++, link.cuts > 0 ? "cut" : "loss");
    return;
  }
  const Nanos ready = bus->runtime_->busy_until();
  const Nanos departs =
      ahead ? ready : QueueAtSenderPort(link, ready, bytes.size());
  const Nanos travel = TravelTime(link, ordinal, departs, bytes.size(), ahead);
  if (!link.faults.empty()) MaybeCorrupt(link, ordinal, &bytes);
  const bool twice = DrawDuplicate(link, ordinal);
  const Message* sent =
      StartTransit(link, std::move(bytes), departs, travel, ahead);
  if (twice) SendDuplicate(link, *sent, ordinal, departs);
}

// The copy travels independently. Its draws use the number ~ordinal, so they
// differ from the draws of all other messages.
void SimNetwork::SendDuplicate(Link& link, const Message& original,
                               std::uint64_t ordinal, Nanos departs) {
  ++stats_.duplicated;
  std::string bytes = original.bytes;
  const Nanos travel = TravelTime(link, ~ordinal, departs, bytes.size());
  StartTransit(link, std::move(bytes), departs, travel);
}

std::uint64_t SimNetwork::RescheduleQueuedMessages(Link& link,
                                                   std::uint64_t old_rate) {
  const std::uint64_t rate = RateOf(link).first;
  if (rate == old_rate) return 0;
  constexpr std::uint64_t kNanosPerSecond = kSecond;
  // When the previous message has been sent, at the old and at the new rate.
  Nanos old_free = world_->now();
  Nanos free = world_->now();
  Nanos last_arrival = 0;
  std::uint64_t count = 0;
  Message* next = nullptr;
  for (Message* message = link.in_flight.head(); message != nullptr;
       message = next) {
    next = message->next;
    if (message->urgent) continue;
    if (message->transmit_end <= world_->now()) {
      last_arrival = std::max(last_arrival, message->arrives_at);
      continue;
    }
    if (count++ == 0) link.last_arrival = last_arrival;
    // Compute how many bytes of the message were not sent yet at the old rate.
    const Nanos begins = std::max(old_free, message->departs_at);
    std::uint64_t left = message->bytes.size();
    if (old_rate != 0) {
      const auto time =
          static_cast<std::uint64_t>(message->transmit_end - begins);
      left = std::min(left, MulDiv(time, old_rate, kNanosPerSecond));
    }
    const Nanos flight = message->arrives_at - message->transmit_end;
    old_free = message->transmit_end;
    free = std::max(free, message->departs_at);
    if (rate != 0) {
      free += static_cast<Nanos>(MulDiv(left, kNanosPerSecond, rate));
    }
    message->transmit_end = free;
    message->arrives_at = free + flight;
    world_->Cancel(message->event);
    ScheduleArrival(message);
  }
  link.transmit_free_at = free;
  return count;
}

void SimNetwork::CountBlockedByCut(const Link& link) {
  for (const std::uint32_t fault : link.faults) {
    if (faults_[fault].fault.kind == LinkFault::Kind::kCut) {
      ++faults_[fault].effect.stopped;
    }
  }
}

void SimNetwork::ReleaseHeldMessages(std::uint32_t index) {
  Link& link = links_[index];
  while (Message* const message = link.held.head()) {
    link.held.Remove(message);
    message->departs_at = world_->now();
    message->arrives_at += world_->now();
    if (link.cuts == 0 && RateOf(link).second != kNoIndex) {
      message->arrives_at +=
          QueueForBandwidth(link, world_->now(), message->bytes.size());
      message->transmit_end = link.transmit_free_at;
    }
    link.in_flight.Append(message);
    if (link.cuts > 0) {
      DropMessage(message, "cut");
    } else {
      ScheduleArrival(message);
    }
  }
}

inline void SimNetwork::Deliver(Message* message) {
  Link& link = links_[message->link];
  const Party& receiver = parties_[link.to_party];
  if (IsTraced(link.to_party)) TraceReceive(link, *message);
  for (MessageWatcher* watcher : watchers_) watcher->OnArrived(message->id);
  ++stats_.delivered;
  link.in_flight.Remove(message);
  // Free the message last: the receiver reads its bytes in place, and may send.
  if (env::MessageReceiver* target = receiver.bus->receiver_) {
    receiver.bus->arrival_time_ = message->arrives_at;
    target->OnMessage(link.from, message->bytes);
  }
  pool_.Free(message);
}

inline void SimNetwork::Arrive(Message* message) {
  const Link& link = links_[message->link];
  if (parties_[link.to_party].bus == nullptr) {
    DropMessage(message, "receiver down");
    if (parties_[link.to_party].refuses_connections && link.cuts == 0 &&
        link.from_party >= server_count_) {
      SendReset(link.to_party, link.from_party);
    }
  } else if (link.cuts > 0) {
    CountBlockedByCut(link);
    DropMessage(message, "cut");
  } else {
    Deliver(message);
  }
}

void SimNetwork::OnArrival(void* object, std::uint64_t) {
  auto* const message = static_cast<Message*>(object);
  message->network->Arrive(message);
}

// Called if the receiver died while the arrived message waited to be handled.
void SimNetwork::OnGateDropped(void* object, std::uint64_t) {
  auto* const message = static_cast<Message*>(object);
  message->network->DropMessage(message, "receiver died");
}

void SimNetwork::DropMessage(Message* message, Slice why) {
  Link& link = links_[message->link];
  CountLost(link, message->id, why);
  world_->Cancel(message->event);
  link.in_flight.Remove(message);
  pool_.Free(message);
}

void SimNetwork::RefuseConnections(NodeId server) {
  const std::uint32_t index = PartyIndex(server);
  WR_CHECK(index < server_count_ && parties_[index].bus == nullptr);
  if (!fifo_) return;
  parties_[index].refuses_connections = true;
  for (std::uint32_t to = server_count_; to < parties_.size(); ++to) {
    SendReset(index, to);
  }
}

void SimNetwork::SendReset(std::uint32_t server, std::uint32_t client) {
  const std::uint32_t index = LinkIndex(server, client);
  Link& link = links_[index];
  const SimBus* const bus = parties_[client].bus;
  if (bus == nullptr || link.reset_event != EventId{}) return;
  const std::uint64_t ordinal = link.next_ordinal++;
  if (link.cuts > 0 || link.holds > 0 || DrawLoss(link, ordinal)) return;
  const Nanos now = world_->now();
  const Nanos arrives = now + TravelTime(link, ordinal, now, 0, /*ahead=*/true);
  link.reset_event =
      world_->Schedule({.at = std::max(arrives, link.last_arrival),
                        .kind = EventKind::kDelivery,
                        .node = link.to,
                        .incarnation = bus->incarnation_,
                        .op = 0,  // no message has this id
                        .fn = &SimNetwork::OnReset,
                        .object = this,
                        .arg = index});
}

void SimNetwork::OnReset(void* object, std::uint64_t index) {
  auto* const network = static_cast<SimNetwork*>(object);
  Link& link = network->links_[index];
  link.reset_event = {};
  const Party& client = network->parties_[link.to_party];
  if (link.cuts > 0 || client.bus->receiver_ == nullptr) return;
  if (network->IsTraced(link.to_party)) {
    client.trace->Log(env::Component::kNetwork, "conn.reset",
                      absl::StrCat("from ", NodeName(link.from)));
  }
  client.bus->receiver_->OnDisconnected(link.from);
}

// Messages on the wire still arrive; those that had not left are lost.
void SimNetwork::OnSenderDied(std::uint32_t index) {
  Link& link = links_[index];
  link.last_arrival = link.transmit_free_at = 0;
  Message* message = link.in_flight.head();
  while (message != nullptr) {
    Message* const next = message->next;
    if (message->transmit_end > world_->now()) {
      DropMessage(message, "sender died");
    } else {
      link.last_arrival = std::max(link.last_arrival, message->arrives_at);
    }
    message = next;
  }
}

void SimNetwork::OnReceiverDied(std::uint32_t index) {
  Link& link = links_[index];
  world_->Cancel(std::exchange(link.reset_event, {}));
  Message* message = link.in_flight.head();
  while (message != nullptr) {
    Message* const next = message->next;
    if (fifo_ || message->arrives_at <= world_->now()) {
      DropMessage(message, "receiver died");
    } else {
      // A datagram that is still in flight may reach the next incarnation.
      world_->Cancel(message->event);
      ScheduleArrival(message);
    }
    message = next;
  }
  link.last_arrival = 0;
  if (fifo_) link.transmit_free_at = 0;
}

void SimNetwork::TraceSend(const Link& link, std::uint64_t id,
                           std::size_t bytes) {
  parties_[link.from_party].trace->Log(
      env::Component::kNetwork, "msg.send",
      absl::StrCat("m#", id, " to ", NodeName(link.to), " ", bytes, "B"));
}

void SimNetwork::TraceReceive(const Link& link, const Message& message) {
  parties_[link.to_party].trace->Log(
      env::Component::kNetwork, "msg.recv",
      absl::StrCat("m#", message.id, " from ", NodeName(link.from), " ",
                   message.bytes.size(), "B"));
}

void SimNetwork::CountLost(const Link& link, std::uint64_t id, Slice why) {
  ++stats_.lost;
  for (MessageWatcher* watcher : watchers_) watcher->OnLost(id);
  if (!IsTraced(link.to_party)) return;
  parties_[link.to_party].trace->Log(
      env::Component::kNetwork, "msg.lost",
      absl::StrCat("m#", id, " from ", NodeName(link.from), ": ", why));
}

}  // namespace wringer::sim
