#include "sim/world/disk/device_model.h"

#include <algorithm>

#include "engine/base/check.h"
#include "engine/base/mul_div.h"

namespace wringer::sim {
namespace {

// The base time of a flush is that of a small fsync, which includes the seeks
// to the data and to the journal.
constexpr std::uint64_t kSeeksInFlush = 2;

// Returns bytes / rate in ns, rounded up so that every transfer takes time.
Nanos TransferTime(std::uint64_t bytes, std::uint64_t bytes_per_second) {
  if (bytes_per_second == 0) return 0;
  return static_cast<Nanos>(MulDivUp(bytes, kSecond, bytes_per_second));
}

}  // namespace

DeviceModel::DeviceModel(const DeviceOptions& options, std::uint64_t seed,
                         std::uint64_t disk)
    : options_(options),
      jitter_random_(seed, PurposeId("disk.jitter"), disk),
      stall_random_(seed, PurposeId("disk.stall"), disk),
      seek_random_(seed, PurposeId("disk.seek"), disk),
      flush_random_(seed, PurposeId("disk.flush"), disk),
      channels_free_at_(options.channels, 0),
      bytes_per_seek_(
          MulDiv(static_cast<std::uint64_t>(options.scattered_write_time),
                 options.flush_bytes_per_second, kSecond)) {
  WR_CHECK(options.channels > 0);
  WR_CHECK(options.seek_min <= options.seek_max);
  WR_CHECK(options.flush_min <= options.flush_max);
}

Nanos DeviceModel::WithJitterAndSlowdown(Nanos service) {
  const std::uint64_t ordinal = requests_;
  if (options_.jitter_permille > 0 && service > 0) {
    const Nanos extra =
        jitter_random_.At(ordinal).Exponential(options_.jitter_permille);
    service += service * extra / 1000;
  }
  if (options_.stall_ppm > 0) {
    RandomDraw draw = stall_random_.At(ordinal);
    if (draw.Chance(options_.stall_ppm)) {
      service += draw.Exponential(options_.stall_mean);
    }
  }
  return service;
}

DeviceModel::Transfer DeviceModel::EnqueueTransfer(Nanos at,
                                                   std::uint64_t bytes,
                                                   std::uint64_t rate) {
  const Nanos alone = TransferTime(bytes, rate);
  transfer_total_ += alone;
  transfers_done_at_ = std::max(transfers_done_at_, at) + alone;
  return {alone, transfers_done_at_};
}

std::uint64_t DeviceModel::CountRequestPieces(std::uint64_t bytes) const {
  const std::uint64_t most = options_.request_bytes_max;
  return bytes <= most ? 1 : (bytes + most - 1) / most;
}

Nanos DeviceModel::ScheduleRequest(Nanos at, Nanos service, Transfer transfer,
                                   Nanos earliest) {
  // The first idle channel, or the one that will be idle first.
  auto channel = channels_free_at_.begin();
  if (*channel > at) {
    channel = std::find_if(channels_free_at_.begin(), channels_free_at_.end(),
                           [at](Nanos free_at) { return free_at <= at; });
  }
  if (channel == channels_free_at_.end()) {
    channel =
        std::min_element(channels_free_at_.begin(), channels_free_at_.end());
  }
  const Nanos ready = std::max(at, *channel);
  // A transfer waits for the earlier ones, but gets at least one channel's
  // share of the bandwidth. So a small request overtakes a large one.
  const Nanos shared = std::min(transfer.done_in_order - ready,
                                transfer.duration * Nanos{options_.channels});
  const Nanos nominal =
      std::max({WithJitterAndSlowdown(service), shared, earliest - ready});
  *channel = std::max(ready, stalled_until_) + nominal * slow_percent_ / 100;
  ++requests_;
  service_total_ += *channel - ready;
  const Nanos delay = *channel - ready - nominal;
  if (delay > 0) {
    ++requests_slowed_;
    delay_total_ += delay;
  }
  queue_time_.Add(at, *channel);
  return *channel;
}

Nanos DeviceModel::SeekTo(std::uint64_t address, std::uint64_t bytes) {
  const bool adjacent = address == head_address_;
  head_address_ = address + bytes;
  if (adjacent || options_.seek_max == 0) return 0;
  RandomDraw draw = seek_random_.At(requests_);
  const Nanos seek = draw.Between(options_.seek_min, options_.seek_max);
  const Nanos turn = draw.Between(0, options_.rotation_time);
  return seek + turn;
}

Nanos DeviceModel::Read(Nanos at, std::uint64_t address, std::uint64_t bytes) {
  const Transfer transfer =
      EnqueueTransfer(at, bytes, options_.read_bytes_per_second);
  const Nanos service =
      SeekTo(address, bytes) + transfer.duration +
      options_.read_overhead * static_cast<Nanos>(CountRequestPieces(bytes));
  return ScheduleRequest(at, service, transfer, at);
}

void DeviceModel::DrainCache(Nanos now) {
  const Nanos passed = now - cache_drained_at_;
  if (passed <= 0) return;
  cache_drained_at_ = now;
  if (cache_dirty_bytes_ == 0) return;
  if (options_.flush_bytes_per_second == 0) {
    cache_dirty_bytes_ = 0;
    return;
  }
  const std::uint64_t drained =
      MulDiv(static_cast<std::uint64_t>(passed),
             options_.flush_bytes_per_second, kSecond);
  cache_dirty_bytes_ -= std::min(drained, cache_dirty_bytes_);
}

Nanos DeviceModel::Write(Nanos at, std::uint64_t address, std::uint64_t bytes,
                         std::uint64_t runs, Nanos after) {
  const Transfer transfer =
      EnqueueTransfer(at, bytes, options_.write_bytes_per_second);
  at = std::max(at, after);
  Nanos service =
      options_.write_overhead *
          static_cast<Nanos>(std::max(runs, CountRequestPieces(bytes))) +
      transfer.duration;
  Nanos has_room = at;
  if (options_.cache_bytes == 0) {
    service += SeekTo(address, bytes);
  } else {
    DrainCache(at);
    cache_dirty_bytes_ += bytes;
    if (bytes_per_seek_ > 0) {
      // A log continues or rewrites the last page that it wrote.
      const bool continues = written_from_ <= address && address <= written_to_;
      const std::uint64_t seeks = continues ? runs - 1 : runs;
      written_from_ = address;
      written_to_ = address + bytes;
      seeks_since_flush_ += seeks;
      cache_dirty_bytes_ += seeks * bytes_per_seek_;
    }
    if (cache_dirty_bytes_ > options_.cache_bytes) {
      has_room += TransferTime(cache_dirty_bytes_ - options_.cache_bytes,
                               options_.flush_bytes_per_second);
    }
  }
  const Nanos done = ScheduleRequest(at, service, transfer, has_room);
  written_since_flush_ = true;
  writes_done_at_ = std::max(writes_done_at_, done);
  return done;
}

Nanos DeviceModel::Flush(Nanos at) {
  if (!written_since_flush_) {
    // The flush that writes the earlier data may still be running.
    return ScheduleRequest(
        std::max(at, flush_done_at_),
        std::min(options_.write_overhead, options_.flush_min), {}, at);
  }
  DrainCache(at);
  Nanos service = options_.flush_min;
  if (options_.flush_max > options_.flush_min) {
    service = flush_random_.At(requests_).Between(options_.flush_min,
                                                  options_.flush_max);
  }
  if (!options_.power_loss_protected) {
    const std::uint64_t included =
        std::min(seeks_since_flush_, kSeeksInFlush) * bytes_per_seek_;
    service += TransferTime(
        cache_dirty_bytes_ - std::min(included, cache_dirty_bytes_),
        options_.flush_bytes_per_second);
    cache_dirty_bytes_ = seeks_since_flush_ = 0;
  }
  // A flush does not cover writes that complete after it arrives.
  written_since_flush_ = writes_done_at_ > at;
  const Nanos done = ScheduleRequest(at, service, {}, at);
  flush_done_at_ = std::max(flush_done_at_, done);
  return done;
}

void DeviceModel::Reset(Nanos at) {
  queue_time_.Clear(at);
  std::fill(channels_free_at_.begin(), channels_free_at_.end(), 0);
  transfers_done_at_ = 0;
  cache_dirty_bytes_ = seeks_since_flush_ = 0;
  written_since_flush_ = false;
  writes_done_at_ = 0;
  flush_done_at_ = 0;
}

DeviceModel::Usage DeviceModel::UsageUntil(Nanos now) const {
  Nanos served = service_total_;
  for (const Nanos free_at : channels_free_at_) {
    served -= std::max<Nanos>(0, free_at - now);
  }
  return {served / options_.channels,
          transfer_total_ - std::max<Nanos>(0, transfers_done_at_ - now)};
}

Nanos DeviceModel::done_at() const {
  return *std::max_element(channels_free_at_.begin(), channels_free_at_.end());
}

}  // namespace wringer::sim
