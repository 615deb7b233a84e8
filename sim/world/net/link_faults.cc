// How link faults act on messages, and how their effects are counted.
#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "sim/world/net/sim_network.h"

namespace wringer::sim {
LinkFaultId SimNetwork::AddFault(const LinkFault& fault,
                                 const std::vector<LinkEnds>& links) {
  const auto number = static_cast<std::uint32_t>(faults_.size());
  faults_.push_back({.fault = fault});
  for (const LinkEnds& ends : links) {
    const std::uint32_t index = FindLink(ends.first, ends.second);
    if (index == kNoIndex || ends.first == ends.second) continue;
    Link& link = links_[index];
    if (!link.faults.empty() && link.faults.back() == number) continue;
    const std::uint64_t old_rate = RateOf(link).first;
    link.faults.push_back(number);
    faults_[number].links.push_back(index);
    faults_[number].effect.throttled +=
        RescheduleQueuedMessages(link, old_rate);
    if (fault.kind == LinkFault::Kind::kCut) {
      ++link.cuts;
      if (fifo_) ResetConnection(index, &faults_[number].effect);
    } else if (fault.kind == LinkFault::Kind::kHold) {
      ++link.holds;
      while (Message* const message = link.in_flight.head()) {
        world_->Cancel(message->event);
        link.in_flight.Remove(message);
        Hold(message);
      }
    }
  }
  return LinkFaultId(number + 1);
}

void SimNetwork::RemoveFault(LinkFaultId id) {
  WR_CHECK(id.value() > 0 && id.value() <= faults_.size());
  const std::uint32_t number = id.value() - 1;
  if (faults_[number].ended) return;
  faults_[number].ended = true;
  for (const std::uint32_t index : faults_[number].links) {
    Link& link = links_[index];
    const std::uint64_t old_rate = RateOf(link).first;
    std::erase(link.faults, number);
    RescheduleQueuedMessages(link, old_rate);
    if (LinkFaultEffect& effect = faults_[number].effect; effect.delayed > 0) {
      effect.lingered_for =
          std::max(effect.lingered_for, link.last_arrival - world_->now());
    }
    if (faults_[number].fault.kind == LinkFault::Kind::kCut) --link.cuts;
    if (faults_[number].fault.kind == LinkFault::Kind::kHold) {
      --link.holds;
      if (link.holds == 0) {
        for (const Message* message = link.held.head(); message != nullptr;
             message = message->next) {
          ++faults_[number].effect.released;
        }
        ReleaseHeldMessages(index);
      }
    }
  }
}

const LinkFaultEffect& SimNetwork::effect(LinkFaultId id) const {
  WR_CHECK(id.value() > 0 && id.value() <= faults_.size());
  return faults_[id.value() - 1].effect;
}

void SimNetwork::ResetConnection(std::uint32_t index, LinkFaultEffect* effect) {
  Link& link = links_[index];
  while (!link.in_flight.empty()) {
    ++effect->reset;
    DropMessage(link.in_flight.head(), "connection reset");
  }
  link.last_arrival = link.transmit_free_at = 0;
}

void SimNetwork::Hold(Message* message) {
  Link& link = links_[message->link];
  message->event = EventId();
  // While the message is held, `arrives_at` stores its remaining travel time.
  // A fault that limits the bandwidth may end first, so its queue is left out
  // here, and ReleaseHeldMessages builds it again.
  const bool throttled = RateOf(link).second != kNoIndex;
  if (throttled) link.last_arrival = link.transmit_free_at = 0;
  const Nanos from = std::max(
      throttled ? std::exchange(message->transmit_end, 0) : message->departs_at,
      world_->now());
  message->arrives_at = std::max<Nanos>(message->arrives_at - from, 0);
  message->departs_at = 0;
  link.held.Append(message);
  for (const std::uint32_t fault : link.faults) {
    if (faults_[fault].fault.kind == LinkFault::Kind::kHold) {
      ++faults_[fault].effect.held;
    }
  }
}

// Returns true with probability `base_ppm` (from the link's model) plus the
// `added` probability of each fault. A single draw decides, so a message that
// is hit without a fault is also hit with it. A drawn value below `base_ppm` is
// attributed to the model, a higher value to the faults.
bool SimNetwork::ChanceWithFaults(Link& link, DrawKind draw,
                                  std::uint64_t ordinal, std::uint32_t base_ppm,
                                  std::uint32_t LinkDegradation::* added,
                                  std::uint64_t LinkFaultEffect::* count) {
  if (!NeedsDraw(link, base_ppm)) return false;
  std::uint64_t limit = base_ppm;
  for (const std::uint32_t fault : link.faults) {
    limit += faults_[fault].fault.degradation.*added;
  }
  if (limit == 0) return false;
  const std::uint64_t value =
      DrawFor(link, ordinal, draw).Below(std::uint64_t{1'000'000});
  if (value >= limit) return false;
  for (const std::uint32_t fault : link.faults) {
    if (value >= base_ppm && faults_[fault].fault.degradation.*added > 0) {
      ++(faults_[fault].effect.*count);
    }
  }
  return true;
}

Nanos SimNetwork::DrawReorderDelay(Link& link, std::uint64_t ordinal) {
  if (!ChanceWithFaults(link, DrawKind::kReorder, ordinal,
                        link.model.reorder_ppm, &LinkDegradation::reorder_ppm,
                        &LinkFaultEffect::reordered)) {
    return 0;
  }
  RandomDraw draw = DrawFor(link, ordinal, DrawKind::kReorder);
  draw.Next();  // skip the draw that ChanceWithFaults has used
  return draw.Between(0, link.model.reorder_by);
}

void SimNetwork::MaybeCorrupt(Link& link, std::uint64_t ordinal,
                              std::string* bytes) {
  if (bytes->empty()) return;
  if (!ChanceWithFaults(link, DrawKind::kCorrupt, ordinal, 0,
                        &LinkDegradation::corrupt_ppm,
                        &LinkFaultEffect::corrupted)) {
    return;
  }
  RandomDraw draw = DrawFor(link, ordinal, DrawKind::kCorrupt);
  draw.Next();  // skip the draw that ChanceWithFaults has used
  const std::uint64_t bit = draw.Below(bytes->size() * 8);
  char& byte = (*bytes)[bit / 8];
  byte =
      static_cast<char>(static_cast<unsigned char>(byte) ^ (1u << (bit % 8)));
}

Nanos SimNetwork::FaultDelay(Link& link, std::uint64_t ordinal) {
  Nanos total = 0;
  for (const std::uint32_t fault : link.faults) {
    const Latency& added = faults_[fault].fault.degradation.latency;
    if (added.high == 0 && added.tail == 0) continue;
    RandomDraw draw(DrawFor(link, ordinal, DrawKind::kExtra).Next(),
                    faults_[fault].fault.random_key);
    Nanos delay = draw.Between(added.low, added.high);
    if (added.tail > 0) delay += draw.Exponential(added.tail);
    if (draw.Below(std::uint64_t{1'000'000}) >=
        faults_[fault].fault.degradation.delayed_ppm) {
      continue;
    }
    if (delay > 0) {
      ++faults_[fault].effect.delayed;
      faults_[fault].effect.delay_total += delay;
    }
    total += delay;
  }
  return total;
}

std::pair<std::uint64_t, std::uint32_t> SimNetwork::RateOf(
    const Link& link) const {
  std::uint64_t rate = link.model.bytes_per_second;
  std::uint32_t slowed_by = kNoIndex;
  for (const std::uint32_t fault : link.faults) {
    const std::uint64_t worse =
        faults_[fault].fault.degradation.bytes_per_second;
    if (worse == 0 || (rate != 0 && worse >= rate)) continue;
    rate = worse;
    slowed_by = fault;
  }
  return {rate, slowed_by};
}

std::uint64_t SimNetwork::RateUnderFaults(const Link& link) {
  const auto [rate, slowed_by] = RateOf(link);
  if (slowed_by != kNoIndex) ++faults_[slowed_by].effect.throttled;
  return rate;
}

}  // namespace wringer::sim
