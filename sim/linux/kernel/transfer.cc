#include "sim/linux/kernel/transfer.h"

#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <utility>

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kMaxIovecs = 1024;            // IOV_MAX
constexpr std::uint64_t kMaxSpanBytes = 0x7fff'f000;  // MAX_RW_COUNT

// struct msghdr, with a guest's addresses.
struct GuestMsghdr {
  std::uint64_t name;
  std::uint32_t name_size;
  std::uint64_t spans;
  std::uint64_t span_count;
  std::uint64_t control;
  std::uint64_t control_size;
  std::int32_t flags;
};
static_assert(sizeof(GuestMsghdr) == sizeof(msghdr));

constexpr std::uint64_t kMaxControlBytes = 64 << 10;

IoTransfer TransferFromSpans(std::vector<IoTransfer::Span> spans) {
  IoTransfer transfer{.spans = std::move(spans)};
  for (IoTransfer::Span& span : transfer.spans) {
    span.size = std::min(span.size, kMaxSpanBytes - transfer.size);
    transfer.size += span.size;
  }
  return transfer;
}

}  // namespace

IoTransfer IoTransfer::OfSyscall(const Thread& thread) {
  const Arguments& a = thread.call.arguments;
  IoTransfer transfer;
  switch (thread.call.number) {
    case SYS_recvmsg:
    case SYS_sendmsg:
      return OfMessage(thread, a[1], int(a[2]));
    case SYS_readv:
    case SYS_writev:
      return OfVector(thread, a[1], a[2]);
    case SYS_preadv:
    case SYS_pwritev:
    case SYS_preadv2:
    case SYS_pwritev2:
      transfer = OfVector(thread, a[1], a[2]);
      if (std::int64_t(a[3]) >= 0) transfer.offset = a[3];
      return transfer;
    case SYS_recvfrom:
    case SYS_sendto:
      transfer = OfBuffer(a[1], a[2]);
      transfer.flags = int(a[3]);
      transfer.peer_address = a[4];
      transfer.peer_size_address = a[5];
      return transfer;
    case SYS_pread64:
    case SYS_pwrite64:
      transfer = OfBuffer(a[1], a[2]);
      transfer.offset = a[3];
      return transfer;
    default:
      return OfBuffer(a[1], a[2]);
  }
}

IoTransfer IoTransfer::OfMessage(const Thread& thread, std::uint64_t address,
                                 int flags) {
  const auto message = thread.tracee.Read<GuestMsghdr>(address);
  IoTransfer transfer = OfVector(thread, message.spans, message.span_count);
  transfer.flags = flags;
  transfer.peer_address = message.name;
  transfer.peer_size_address = address + offsetof(GuestMsghdr, name_size);
  transfer.msghdr_address = address;
  return transfer;
}

IoTransfer IoTransfer::OfVector(const Thread& thread, std::uint64_t address,
                                std::uint64_t count) {
  const std::string bytes = thread.tracee.ReadBytes(
      address, std::min(count, kMaxIovecs) * sizeof(Span));
  std::vector<Span> spans(bytes.size() / sizeof(Span));
  for (std::size_t i = 0; i < spans.size(); ++i) {
    std::memcpy(&spans[i], bytes.data() + i * sizeof spans[i], sizeof spans[i]);
  }
  return TransferFromSpans(std::move(spans));
}

IoTransfer IoTransfer::OfBuffer(std::uint64_t address, std::uint64_t size) {
  return TransferFromSpans({{address, size}});
}

IoTransfer IoTransfer::OfBytes(std::string bytes) {
  IoTransfer transfer;
  transfer.size = bytes.size();
  transfer.supervisor_bytes = std::move(bytes);
  return transfer;
}

IoTransfer::Span IoTransfer::SpanAt(std::uint64_t at) const {
  for (const Span& span : spans) {
    if (at < span.size) return {span.address + at, span.size - at};
    at -= span.size;
  }
  return {};
}

std::string IoTransfer::Gather(const Thread& thread, std::uint64_t from,
                               std::uint64_t n) const {
  if (supervisor_bytes) return supervisor_bytes->substr(from, n);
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

bool IoTransfer::Scatter(Thread& thread, std::uint64_t at, Slice bytes) const {
  while (!bytes.empty() && at < size) {
    const Span span = SpanAt(at);
    const Slice part = bytes.substr(0, span.size);
    if (!thread.tracee.WriteBytes(span.address, part)) return false;
    bytes.remove_prefix(part.size());
    at += part.size();
  }
  return true;
}

void IoTransfer::SetSender(Thread& thread, Slice sender, int message_flags,
                           Slice control) const {
  WriteWithLength(thread, peer_address, peer_size_address, sender);
  if (msghdr_address == 0) return;
  if (!control.empty()) {
    const auto header = thread.tracee.Read<GuestMsghdr>(msghdr_address);
    if (header.control_size < control.size() ||
        !thread.tracee.WriteBytes(header.control, control)) {
      message_flags |= MSG_CTRUNC;
      control = "";
    }
  }
  thread.tracee.Write(msghdr_address + offsetof(GuestMsghdr, control_size),
                      std::uint64_t{control.size()});
  thread.tracee.Write(msghdr_address + offsetof(GuestMsghdr, flags),
                      message_flags);
}

std::string IoTransfer::ReadControl(const Thread& thread) const {
  if (msghdr_address == 0) return "";
  const auto header = thread.tracee.Read<GuestMsghdr>(msghdr_address);
  return thread.tracee.ReadBytes(
      header.control, std::min(header.control_size, kMaxControlBytes));
}

void WriteWithLength(Thread& thread, std::uint64_t address,
                     std::uint64_t size_at, Slice value) {
  if (address == 0) return;
  const auto room = thread.tracee.Read<socklen_t>(size_at);
  thread.tracee.WriteBytes(address, value.substr(0, room));
  thread.tracee.Write(size_at, socklen_t(value.size()));
}

}  // namespace wringer::sim::guest
