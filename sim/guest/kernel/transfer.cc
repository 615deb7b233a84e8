#include "sim/guest/kernel/transfer.h"

#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <utility>

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kMostSpans = 1024;           // IOV_MAX
constexpr std::uint64_t kLongestSpan = 0x7fff'f000;  // MAX_RW_COUNT

// struct msghdr, with a guest's addresses.
struct GuestMessage {
  std::uint64_t name;
  std::uint32_t name_size;
  std::uint64_t spans;
  std::uint64_t span_count;
  std::uint64_t control;
  std::uint64_t control_size;
  std::int32_t flags;
};
static_assert(sizeof(GuestMessage) == sizeof(msghdr));

std::vector<Transfer::Span> ReadSpans(const Thread& thread,
                                      std::uint64_t address,
                                      std::uint64_t count) {
  const std::string bytes = thread.tracee.ReadBytes(
      address, std::min(count, kMostSpans) * sizeof(Transfer::Span));
  std::vector<Transfer::Span> spans(bytes.size() / sizeof(Transfer::Span));
  for (std::size_t i = 0; i < spans.size(); ++i) {
    std::memcpy(&spans[i], bytes.data() + i * sizeof spans[i], sizeof spans[i]);
  }
  return spans;
}

}  // namespace

Transfer Transfer::Of(const Thread& thread) {
  const Arguments& a = thread.call.arguments;
  Transfer transfer;
  switch (thread.call.number) {
    case SYS_recvmsg:
    case SYS_sendmsg: {
      const auto message = thread.tracee.Read<GuestMessage>(a[1]);
      transfer.spans = ReadSpans(thread, message.spans, message.span_count);
      transfer.flags = int(a[2]);
      transfer.peer = message.name;
      transfer.peer_size_at = a[1] + offsetof(GuestMessage, name_size);
      transfer.message = a[1];
      break;
    }
    case SYS_preadv:
    case SYS_pwritev:
    case SYS_preadv2:
    case SYS_pwritev2:
      if (std::int64_t(a[3]) >= 0) transfer.offset = a[3];
      [[fallthrough]];
    case SYS_readv:
    case SYS_writev:
      transfer.spans = ReadSpans(thread, a[1], a[2]);
      break;
    case SYS_recvfrom:
    case SYS_sendto:
      transfer.spans = {{a[1], a[2]}};
      transfer.flags = int(a[3]);
      transfer.peer = a[4];
      transfer.peer_size_at = a[5];
      break;
    case SYS_pread64:
    case SYS_pwrite64:
      transfer.offset = a[3];
      [[fallthrough]];
    default:
      transfer.spans = {{a[1], a[2]}};
  }
  for (Span& span : transfer.spans) {
    span.size = std::min(span.size, kLongestSpan - transfer.size);
    transfer.size += span.size;
  }
  return transfer;
}

Transfer Transfer::OfBytes(std::string bytes) {
  Transfer transfer;
  transfer.size = bytes.size();
  transfer.own_bytes = std::move(bytes);
  return transfer;
}

Transfer::Span Transfer::SpanAt(std::uint64_t at) const {
  for (const Span& span : spans) {
    if (at < span.size) return {span.address + at, span.size - at};
    at -= span.size;
  }
  return {};
}

std::string Transfer::Gather(const Thread& thread, std::uint64_t from,
                             std::uint64_t n) const {
  if (own_bytes) return own_bytes->substr(from, n);
  n = std::min(n, size - from);
  std::string bytes;
  while (bytes.size() < n) {
    const Span span = SpanAt(from + bytes.size());
    const std::string part = thread.tracee.ReadBytes(
        span.address, std::min(span.size, n - bytes.size()));
    if (part.empty()) break;
    bytes += part;
  }
  return bytes;
}

bool Transfer::Scatter(Thread& thread, std::uint64_t at, Slice bytes) const {
  while (!bytes.empty() && at < size) {
    const Span span = SpanAt(at);
    const Slice part = bytes.substr(0, span.size);
    if (!thread.tracee.WriteBytes(span.address, part)) return false;
    bytes.remove_prefix(part.size());
    at += part.size();
  }
  return true;
}

void Transfer::SetSender(Thread& thread, Slice sender,
                         int message_flags) const {
  WriteSized(thread, peer, peer_size_at, sender);
  if (message == 0) return;
  thread.tracee.Write(message + offsetof(GuestMessage, control_size),
                      std::uint64_t{0});
  thread.tracee.Write(message + offsetof(GuestMessage, flags), message_flags);
}

void WriteSized(Thread& thread, std::uint64_t address, std::uint64_t size_at,
                Slice value) {
  if (address == 0) return;
  const auto room = thread.tracee.Read<socklen_t>(size_at);
  thread.tracee.WriteBytes(address, value.substr(0, room));
  thread.tracee.Write(size_at, socklen_t(value.size()));
}

}  // namespace wringer::sim::guest
