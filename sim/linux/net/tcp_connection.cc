#include "sim/linux/net/tcp_connection.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/random.h"
#include "sim/linux/net/network_stack.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kSegmentBytes = 64 << 10;
constexpr Nanos kSynTimeout = kSecond;
constexpr Nanos kMinRetransmitTimeout = 200 * kMillisecond;
constexpr Nanos kMaxRetransmitTimeout = 120 * kSecond;
constexpr Nanos kFinTimeout = 60 * kSecond;
// Linux sends three ARP requests, one each second.
constexpr Nanos kUnreachableAfter = 3 * kSecond;
constexpr Nanos kMinSplitPause = 20 * kMicrosecond;
constexpr Nanos kMaxSplitPause = 500 * kMicrosecond;
constexpr int kSynRetries = 6;
constexpr int kDataRetries = 15;

// Headers are short and trailers come last, so cuts near the ends matter most.
// REQUIRES: size > 1.
std::uint64_t DrawCut(std::uint64_t size, RandomStream* random) {
  constexpr std::uint64_t kNearEnd = 8;
  const std::uint64_t near = 1 + random->Below(std::min(size - 1, kNearEnd));
  const std::uint64_t place = random->Below(4);
  return place == 0   ? near
         : place == 1 ? size - near
                      : 1 + random->Below(size - 1);
}

}  // namespace

TcpConnection::TcpConnection(NetworkStack* stack, std::uint64_t id,
                             Endpoint local, Endpoint remote, State state)
    : stack_(stack),
      id_(id),
      local_(local),
      remote_(remote),
      state_(state),
      alarm_(stack->runtime(), [this] { OnAlarm(); }),
      pause_(stack->runtime(), [this] { Transmit(); }) {}

void TcpConnection::BeginHandshake() {
  if (retries_ == 0) waiting_since_ = stack_->runtime()->Monotonic();
  SendControl(state_ == State::kConnecting ? Packet::Kind::kSyn
                                           : Packet::Kind::kSynAck);
  SetAlarm();
}

void TcpConnection::set_timeouts(const TcpTimeouts& timeouts) {
  const bool has_new_limit = timeouts.user_timeout != timeouts_.user_timeout;
  timeouts_ = timeouts;
  if (state_ == State::kEnded) return;
  if (has_new_limit ||
      (state_ == State::kOpen && acknowledged_offset_ == queued_end()))
    SetAlarm();
}

// ---------------------------------------------------------------- the owner

std::size_t TcpConnection::send_space() const {
  if (state_ != State::kOpen || fin_queued_) return 0;
  return kBufferBytes - send_buffer_.size();
}

void TcpConnection::Send(Slice bytes) {
  WR_CHECK(bytes.size() <= send_space());
  if (bytes.empty()) return;
  const bool was_idle = acknowledged_offset_ == queued_end();
  send_buffer_.append(bytes.data(), bytes.size());
  total_queued_bytes_ += bytes.size();
  Transmit();
  if (was_idle) RestartAlarm();
}

void TcpConnection::CloseSend() {
  if (state_ != State::kOpen || fin_queued_) return;
  const bool was_idle = acknowledged_offset_ == queued_end();
  fin_queued_ = true;
  is_active_closer_ = !fin_received_;
  Transmit();
  if (was_idle) RestartAlarm();
}

void TcpConnection::Consume(std::size_t n) {
  receive_buffer_.erase(0, n);
  const bool much_more =
      window_end() >= announced_window_end_ + kBufferBytes / 2;
  if (state_ == State::kOpen && much_more) SendControl(Packet::Kind::kSegment);
}

void TcpConnection::Close() {
  on_change_ = nullptr;
  closed_by_owner_ = true;
  if (state_ != State::kOpen) return End(error_);
  if (!receive_buffer_.empty()) return Abort();
  if (fin_queued_ && acknowledged_offset_ == queued_end()) SetAlarm();
  CloseSend();
}

void TcpConnection::Abort() {
  if (state_ == State::kEnded) return;
  SendControl(Packet::Kind::kReset);
  End(TcpError::kReset);
}

// ------------------------------------------------------------------ sending

void TcpConnection::SendPacket(Packet packet) {
  packet.from = local_;
  packet.to = remote_;
  packet.connection_id = id_ ^ 1;
  packet.ack_offset = next_expected_offset_;
  packet.window_end = announced_window_end_ = window_end();
  stack_->Send(packet);
}

void TcpConnection::SendControl(Packet::Kind kind) {
  SendPacket({.kind = kind});
}

std::uint64_t TcpConnection::SendSegment(std::uint64_t from, std::uint64_t to) {
  to = std::min(to, from + kSegmentBytes);
  const std::uint64_t buffer_begin = total_queued_bytes_ - send_buffer_.size();
  SendPacket(
      {.offset = from,
       .fin = to > total_queued_bytes_,
       .data = Slice(send_buffer_).substr(from - buffer_begin, to - from)});
  return to;
}

void TcpConnection::Transmit() {
  // A FIN needs no room in the window.
  const std::uint64_t end =
      peer_window_end_ >= total_queued_bytes_ ? queued_end() : peer_window_end_;
  const std::uint32_t split_ppm =
      stack_->IsLocal(remote_.address) ? 0 : stack_->tcp_behavior_.split_ppm;
  RandomStream& random = stack_->split_random_;
  while (transmitted_offset_ < end && !pause_.is_set()) {
    std::uint64_t size = std::min(end - transmitted_offset_, kSegmentBytes);
    if (size > 1 && split_ppm > 0 && random.Chance(split_ppm)) {
      size = DrawCut(size, &random);
      pause_.SetAfter(random.Between(kMinSplitPause, kMaxSplitPause));
    }
    transmitted_offset_ =
        SendSegment(transmitted_offset_, transmitted_offset_ + size);
  }
}

// ---------------------------------------------------------------- receiving

void TcpConnection::OnPacket(const Packet& packet) {
  using Kind = Packet::Kind;
  if (packet.kind == Kind::kReset) {
    // TIME_WAIT only holds the port, so a peer that has ended answers a
    // repeated FIN with a RST.
    return End(state_ == State::kConnecting   ? TcpError::kRefused
               : fin_received_ && fin_queued_ ? TcpError::kNone
                                              : TcpError::kReset);
  }
  if (packet.kind == Kind::kSyn) return SendControl(Kind::kSynAck);
  if (state_ != State::kOpen) {
    const bool accepted = state_ == State::kAccepting;
    state_ = State::kOpen;
    if (retries_ == 0) {
      round_trip_ = stack_->runtime()->Monotonic() - waiting_since_;
    }
    RestartAlarm();
    if (accepted && !stack_->Accept(shared_from_this())) return Abort();
  }
  const bool has_data = !packet.data.empty() || packet.fin;
  if (closed_by_owner_ &&
      packet.offset + packet.data.size() > next_expected_offset_)
    return Abort();
  if (has_data) OnData(packet);
  OnAcknowledged(packet);
  if (has_data || packet.kind != Kind::kSegment) SendControl(Kind::kSegment);
  if (fin_received_ && fin_queued_ && acknowledged_offset_ == queued_end()) {
    return End(TcpError::kNone);
  }
  NotifyOwner();
}

void TcpConnection::OnData(const Packet& packet) {
  OutOfOrderSegment& slot = out_of_order_[packet.offset];
  if (packet.data.size() + packet.fin > slot.data.size() + slot.fin) {
    slot = {std::string(packet.data), packet.fin};
  }
  while (!out_of_order_.empty() &&
         out_of_order_.begin()->first <= next_expected_offset_) {
    const auto node = out_of_order_.extract(out_of_order_.begin());
    const OutOfOrderSegment& segment = node.mapped();
    const std::uint64_t known = next_expected_offset_ - node.key();
    if (known > segment.data.size()) continue;
    receive_buffer_.append(segment.data, known);
    next_expected_offset_ += segment.data.size() - known + segment.fin;
    fin_received_ |= segment.fin;
  }
}

void TcpConnection::OnAcknowledged(const Packet& packet) {
  const bool nothing_in_flight = acknowledged_offset_ == transmitted_offset_;
  const bool progress = packet.ack_offset > acknowledged_offset_;
  peer_window_end_ = std::max(peer_window_end_, packet.window_end);
  if (progress) {
    send_buffer_.erase(0, packet.ack_offset - acknowledged_offset_);
    acknowledged_offset_ = packet.ack_offset;
    if (acknowledged_offset_ < recovery_end_)
      SendSegment(acknowledged_offset_, transmitted_offset_);
  }
  Transmit();
  if (progress || nothing_in_flight) RestartAlarm();
}

// ------------------------------------------------------------------- timers

void TcpConnection::RestartAlarm() {
  retries_ = 0;
  waiting_since_ = stack_->runtime()->Monotonic();
  SetAlarm();
}

Nanos TcpConnection::PatienceForResponse() const {
  const Nanos limit =
      timeouts_.user_timeout > 0 ? timeouts_.user_timeout : kNever;
  return state_ == State::kConnecting &&
                 stack_->tcp_behavior_.reports_unreachable
             ? std::min(limit, kUnreachableAfter)
             : limit;
}

void TcpConnection::SetAlarm() {
  if (state_ != State::kOpen || acknowledged_offset_ < queued_end()) {
    const Nanos first = state_ != State::kOpen
                            ? kSynTimeout
                            : kMinRetransmitTimeout + round_trip_;
    const Nanos waited = stack_->runtime()->Monotonic() - waiting_since_;
    return alarm_.SetAfter(
        std::min({first << std::min(retries_, kDataRetries),
                  kMaxRetransmitTimeout, PatienceForResponse() - waited}));
  }
  if (closed_by_owner_) return alarm_.SetAfter(kFinTimeout);
  if (!timeouts_.keepalive) return alarm_.Cancel();
  alarm_.SetAfter(retries_ == 0 ? timeouts_.keepalive_idle
                                : timeouts_.keepalive_interval);
}

// TCP_USER_TIMEOUT replaces the numbers of retransmissions and probes (tcp(7)).
bool TcpConnection::HasTimedOut() const {
  const bool is_late =
      stack_->runtime()->Monotonic() - waiting_since_ >= PatienceForResponse();
  if (state_ != State::kOpen) return is_late || retries_ == kSynRetries;
  const bool is_idle = acknowledged_offset_ == queued_end();
  if (is_idle && closed_by_owner_) return true;
  if (timeouts_.user_timeout > 0) return is_late && (!is_idle || retries_ > 0);
  return retries_ >= (is_idle ? timeouts_.keepalive_probes : kDataRetries);
}

void TcpConnection::OnAlarm() {
  if (HasTimedOut()) {
    const bool knows_why =
        stack_->tcp_behavior_.reports_unreachable &&
        stack_->runtime()->Monotonic() - waiting_since_ >= kUnreachableAfter;
    return End(knows_why ? TcpError::kUnreachable : TcpError::kTimedOut);
  }
  ++retries_;
  if (state_ != State::kOpen) return BeginHandshake();
  if (acknowledged_offset_ < transmitted_offset_) {
    recovery_end_ = transmitted_offset_;
    SendSegment(acknowledged_offset_, transmitted_offset_);
  } else {
    SendControl(Packet::Kind::kProbe);
  }
  SetAlarm();
}

void TcpConnection::End(TcpError error) {
  if (state_ == State::kEnded) return;
  const std::shared_ptr<TcpConnection> keep = shared_from_this();
  state_ = State::kEnded;
  error_ = error;
  send_buffer_ = {};
  alarm_.Cancel();
  pause_.Cancel();
  if (error == TcpError::kNone && is_active_closer_)
    stack_->EnterTimeWait(id_, *this);
  stack_->RemoveConnection(id_);
  NotifyOwner();
}

void TcpConnection::NotifyOwner() {
  if (const std::function<void()> on_change = on_change_) on_change();
}

}  // namespace wringer::sim::guest
