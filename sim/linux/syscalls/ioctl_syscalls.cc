// ioctl, with a table of the requests that guests may make.
#include <linux/fs.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "sim/linux/syscalls/internet_socket.h"
#include "sim/linux/syscalls/network_interfaces.h"
#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {
namespace {

// TCGETS2. The macro needs a struct that glibc does not define.
constexpr std::uint32_t kGetTerminalAttributes2 = 0x802c542a;

Outcome PassIoctl(Thread&, const OpenFile&) { return Outcome::PassThrough(); }

Outcome FailIoctl(Thread&, const OpenFile&) { return -ENOTTY; }

Outcome CountQueuedBytes(Thread& thread, const OpenFile& file) {
  const Socket* socket = file.As<Socket>();
  if (socket == nullptr) return Outcome::PassThrough();
  const std::size_t n = std::uint32_t(thread.arg(1)) == FIONREAD
                            ? socket->BytesToRead(file)
                            : socket->BytesUnacknowledged();
  return thread.tracee.Write(thread.arg(2), int(n)) ? 0 : -EFAULT;
}

Outcome IsAtUrgentMark(Thread& thread, const OpenFile& file) {
  if (file.As<Socket>() == nullptr) return Outcome::PassThrough();
  return thread.tracee.Write(thread.arg(2), 0) ? 0 : -EFAULT;
}

sockaddr GenericAddress(Address address) {
  return FromBytes<sockaddr>(SocketAddress({address, 0}));
}

Outcome ListInterfaces(Thread& thread, const OpenFile& file) {
  if (!S_ISSOCK(file.status.st_mode)) return -ENOTTY;
  const auto list = thread.tracee.Read<ifconf>(thread.arg(2));
  const auto buffer = reinterpret_cast<std::uint64_t>(list.ifc_buf);
  std::string entries;
  for (const NetworkInterface& link : InterfacesOf(thread.kernel.network())) {
    if (buffer != 0 && int(entries.size() + sizeof(ifreq)) > list.ifc_len)
      break;
    auto entry = FromBytes<ifreq>(link.name);
    entry.ifr_addr = GenericAddress(link.address);
    entries += BytesOf(entry);
  }
  if (buffer != 0 && !thread.tracee.WriteBytes(buffer, entries)) return -EFAULT;
  return thread.tracee.Write(thread.arg(2), int(entries.size())) ? 0 : -EFAULT;
}

void FillInterfaceField(std::uint32_t request, const NetworkInterface& link,
                        ifreq* entry) {
  switch (request) {
    case SIOCGIFNAME:
      std::strcpy(entry->ifr_name, link.name);
      break;
    case SIOCGIFINDEX:
      entry->ifr_ifindex = link.index;
      break;
    case SIOCGIFFLAGS:
      entry->ifr_flags = short(link.flags);
      break;
    case SIOCGIFADDR:
    case SIOCGIFDSTADDR:
      entry->ifr_addr = GenericAddress(link.address);
      break;
    case SIOCGIFNETMASK:
      entry->ifr_addr = GenericAddress(link.netmask());
      break;
    case SIOCGIFBRDADDR:
      entry->ifr_addr = GenericAddress(link.broadcast());
      break;
    case SIOCGIFHWADDR:
      entry->ifr_addr = FromBytes<sockaddr>(BytesOf(link.hardware_type) +
                                            link.hardware_address);
      break;
    case SIOCGIFMTU:
      entry->ifr_mtu = link.mtu;
      break;
    case SIOCGIFTXQLEN:
      entry->ifr_qlen = kTransmitQueueLength;
      break;
    default:  // SIOCGIFMETRIC
      entry->ifr_metric = 0;
  }
}

// Any socket will do for these requests; glibc uses a Unix socket.
Outcome GetInterfaceAttribute(Thread& thread, const OpenFile& file) {
  if (!S_ISSOCK(file.status.st_mode)) return -ENOTTY;
  const auto request = std::uint32_t(thread.arg(1));
  auto entry = thread.tracee.Read<ifreq>(thread.arg(2));
  for (const NetworkInterface& link : InterfacesOf(thread.kernel.network())) {
    const bool is_meant =
        request == SIOCGIFNAME
            ? entry.ifr_ifindex == link.index
            : std::strncmp(entry.ifr_name, link.name, IFNAMSIZ) == 0;
    if (!is_meant) continue;
    FillInterfaceField(request, link, &entry);
    return thread.tracee.Write(thread.arg(2), entry) ? 0 : -EFAULT;
  }
  return -ENODEV;
}

struct IoctlRequest {
  std::uint64_t number = 0;
  const char* text = "";
  // Null if the request is refused with EOPNOTSUPP.
  Outcome (*handler)(Thread&, const OpenFile&) = nullptr;
  SupportStatus support{};
};

constexpr SupportStatus kNoSuchDevice{
    .note = "Fails with `ENOTTY`: guests have no terminals or block devices."};
constexpr SupportStatus kNoReflinks =
    Refused("As on ext4, files cannot share blocks.");
constexpr SupportStatus kNoExtents =
    Refused("The disk has no extents or inode flags.");

constexpr IoctlRequest kIoctlRequests[] = {
    {FIONBIO, "FIONBIO", PassIoctl},
    {FIOASYNC, "FIOASYNC", PassIoctl},
    {FIOCLEX, "FIOCLEX", PassIoctl},
    {FIONCLEX, "FIONCLEX", PassIoctl},
    {FIONREAD, "FIONREAD", CountQueuedBytes},
    {SIOCOUTQ, "SIOCOUTQ", CountQueuedBytes},
    {SIOCATMARK, "SIOCATMARK", IsAtUrgentMark},
    {SIOCGIFCONF, "SIOCGIFCONF", ListInterfaces},
    {SIOCGIFNAME, "SIOCGIFNAME", GetInterfaceAttribute},
    {SIOCGIFINDEX, "SIOCGIFINDEX", GetInterfaceAttribute},
    {SIOCGIFFLAGS, "SIOCGIFFLAGS", GetInterfaceAttribute},
    {SIOCGIFADDR, "SIOCGIFADDR", GetInterfaceAttribute},
    {SIOCGIFDSTADDR, "SIOCGIFDSTADDR", GetInterfaceAttribute},
    {SIOCGIFNETMASK, "SIOCGIFNETMASK", GetInterfaceAttribute},
    {SIOCGIFBRDADDR, "SIOCGIFBRDADDR", GetInterfaceAttribute},
    {SIOCGIFHWADDR, "SIOCGIFHWADDR", GetInterfaceAttribute},
    {SIOCGIFMTU, "SIOCGIFMTU", GetInterfaceAttribute},
    {SIOCGIFTXQLEN, "SIOCGIFTXQLEN", GetInterfaceAttribute},
    {SIOCGIFMETRIC, "SIOCGIFMETRIC", GetInterfaceAttribute},
    {TCGETS, "TCGETS", FailIoctl, kNoSuchDevice},
    {TCSETS, "TCSETS", FailIoctl, kNoSuchDevice},
    {TCSETSW, "TCSETSW", FailIoctl, kNoSuchDevice},
    {TCSETSF, "TCSETSF", FailIoctl, kNoSuchDevice},
    {TIOCGWINSZ, "TIOCGWINSZ", FailIoctl, kNoSuchDevice},
    {TIOCSWINSZ, "TIOCSWINSZ", FailIoctl, kNoSuchDevice},
    {TIOCGPGRP, "TIOCGPGRP", FailIoctl, kNoSuchDevice},
    {TIOCSPGRP, "TIOCSPGRP", FailIoctl, kNoSuchDevice},
    {TIOCSCTTY, "TIOCSCTTY", FailIoctl, kNoSuchDevice},
    {TIOCNOTTY, "TIOCNOTTY", FailIoctl, kNoSuchDevice},
    {BLKSSZGET, "BLKSSZGET", FailIoctl, kNoSuchDevice},
    {BLKGETSIZE64, "BLKGETSIZE64", FailIoctl, kNoSuchDevice},
    {kGetTerminalAttributes2, "TCGETS2", FailIoctl, kNoSuchDevice},
    {FICLONE, "FICLONE", nullptr, kNoReflinks},
    {FICLONERANGE, "FICLONERANGE", nullptr, kNoReflinks},
    {FS_IOC_GETFLAGS, "FS_IOC_GETFLAGS", nullptr, kNoExtents},
    {FS_IOC_SETFLAGS, "FS_IOC_SETFLAGS", nullptr, kNoExtents},
    {SIOCETHTOOL, "SIOCETHTOOL", nullptr,
     Refused("The interfaces have no drivers.")},
};

Outcome Ioctl(Thread& thread) {
  const OpenFile file(thread, thread.int_arg(0));
  if (!file.valid()) return -EBADF;
  const auto number = std::uint32_t(thread.arg(1));
  for (const IoctlRequest& request : kIoctlRequests) {
    if (request.number != number) continue;
    if (request.handler != nullptr) return request.handler(thread, file);
    return thread.Refuse(absl::StrCat("ioctl ", request.text), EOPNOTSUPP);
  }
  return thread.Refuse(absl::StrCat("ioctl 0x", absl::Hex(number)), ENOTTY);
}

}  // namespace

void AddIoctlSyscalls(SyscallTable* table) {
  table->Handle({SYS_ioctl}, Ioctl,
                Partial("See [ioctl requests](#ioctl-requests)."));
  for (const IoctlRequest& request : kIoctlRequests) {
    table->AddFeature(
        {SyscallTable::Feature::Kind::kIoctl, request.text, request.support});
  }
}

}  // namespace wringer::sim::guest
