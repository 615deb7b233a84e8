// The files that describe a whole machine, as opposed to one process.
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/utsname.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sim/linux/cpu/model.h"
#include "sim/linux/syscalls/internet_socket.h"
#include "sim/linux/syscalls/network_interfaces.h"
#include "sim/linux/syscalls/proc_files.h"
#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {
namespace {

constexpr std::pair<const char*, const char*> kConstantFiles[] = {
    {"/proc/cmdline", "root=/dev/vda ro\n"},
    {"/proc/loadavg", "0.00 0.00 0.00 1/1 1\n"},
    {"/proc/filesystems", "nodev\tsysfs\nnodev\ttmpfs\nnodev\tproc\n\text4\n"},
    {"/proc/swaps", "Filename\tType\tSize\tUsed\tPriority\n"},
    {"/proc/partitions", "major minor  #blocks  name\n\n"},
    {"/proc/diskstats", " 254 16 vdb 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n"},
    {"/proc/vmstat",
     "pgpgin 0\npgpgout 0\npswpin 0\npswpout 0\npgfault 0\npgmajfault 0\n"},
    {"/proc/net/snmp",
     "Ip: Forwarding DefaultTTL InReceives InDiscards InDelivers OutRequests "
     "OutDiscards\nIp: 2 64 0 0 0 0 0\n"
     "Tcp: RtoAlgorithm RtoMin RtoMax MaxConn ActiveOpens PassiveOpens "
     "AttemptFails EstabResets CurrEstab InSegs OutSegs RetransSegs InErrs "
     "OutRsts InCsumErrors\n"
     "Tcp: 1 200 120000 -1 0 0 0 0 0 0 0 0 0 0 0\n"
     "Udp: InDatagrams NoPorts InErrors OutDatagrams RcvbufErrors SndbufErrors "
     "InCsumErrors IgnoredMulti\nUdp: 0 0 0 0 0 0 0 0\n"},
    {"/proc/net/unix", "Num RefCount Protocol Flags Type St Inode Path\n"},
    {"/proc/sys/fs/aio-max-nr", "1048576\n"},
    {"/proc/sys/fs/aio-nr", "0\n"},
    {"/proc/sys/fs/file-max", "1048576\n"},
    {"/proc/sys/fs/file-nr", "1024\t0\t1048576\n"},
    {"/proc/sys/fs/nr_open", "1048576\n"},
    {"/proc/sys/kernel/cap_last_cap", "40\n"},
    {"/proc/sys/kernel/core_pattern", "core\n"},
    {"/proc/sys/kernel/ngroups_max", "65536\n"},
    {"/proc/sys/kernel/ostype", "Linux\n"},
    {"/proc/sys/kernel/pid_max", "4194304\n"},
    {"/proc/sys/kernel/threads-max", "32768\n"},
    {"/proc/sys/kernel/random/entropy_avail", "256\n"},
    {"/proc/sys/net/core/somaxconn", "4096\n"},
    {"/proc/sys/net/ipv4/ip_local_port_range", "32768\t60999\n"},
    {"/proc/sys/net/ipv4/ip_unprivileged_port_start", "0\n"},
    {"/proc/sys/net/ipv4/tcp_keepalive_intvl", "75\n"},
    {"/proc/sys/net/ipv4/tcp_keepalive_probes", "9\n"},
    {"/proc/sys/net/ipv4/tcp_keepalive_time", "7200\n"},
    {"/proc/sys/vm/max_map_count", "262144\n"},
    {"/proc/sys/vm/overcommit_memory", "1\n"},
    {"/proc/sys/vm/swappiness", "0\n"},
    {"/sys/devices/system/cpu/online", "0\n"},
    {"/sys/devices/system/cpu/possible", "0\n"},
    {"/sys/devices/system/cpu/present", "0\n"},
    {"/sys/devices/system/cpu/cpu0/topology/core_id", "0\n"},
    {"/sys/devices/system/cpu/cpu0/topology/core_cpus_list", "0\n"},
    {"/sys/devices/system/cpu/cpu0/topology/core_siblings", "1\n"},
    {"/sys/devices/system/cpu/cpu0/topology/physical_package_id", "0\n"},
    {"/sys/devices/system/cpu/cpu0/topology/thread_siblings", "1\n"},
    {"/sys/devices/system/cpu/cpu0/topology/thread_siblings_list", "0\n"},
    {"/sys/block/vdb/queue/logical_block_size", "512\n"},
    {"/sys/block/vdb/queue/rotational", "0\n"},
    {"/sys/kernel/mm/transparent_hugepage/enabled", "always madvise [never]\n"},
    {"/etc/nsswitch.conf",
     "hosts: files dns\npasswd: files\ngroup: files\nservices: files\n"
     "protocols: files\n"},
    {"/etc/resolv.conf", "nameserver 127.0.0.11\noptions ndots:0\n"},
};

std::string MemoryInfo() {
  constexpr std::uint64_t kTotal = kGuestMemoryBytes >> 10;
  std::string text = absl::StrFormat(
      "MemTotal:       %8d kB\nMemFree:        %8d kB\nMemAvailable:   %8d "
      "kB\n",
      kTotal, kTotal / 2, kTotal / 2);
  for (const char* name : {"Buffers:", "Cached:", "SwapCached:", "Active:",
                           "Inactive:", "SwapTotal:", "SwapFree:", "Dirty:",
                           "Writeback:", "Shmem:", "Slab:", "SReclaimable:"}) {
    absl::StrAppendFormat(&text, "%-16s%8d kB\n", name, 0);
  }
  return text;
}

// 32 hexadecimal digits.
std::string HexId(std::uint64_t key) {
  return absl::StrFormat("%016x%016x", Mix64(key), Mix64(~key));
}

// A line with a random (version 4) UUID.
std::string UuidLine(std::uint64_t key) {
  const std::string hex = HexId(key);
  return absl::StrCat(hex.substr(0, 8), "-", hex.substr(8, 4), "-4",
                      hex.substr(13, 3), "-8", hex.substr(17, 3), "-",
                      hex.substr(20), "\n");
}

void AddInterfaceFiles(const NetworkStack& network,
                       StringMap<std::string>* files) {
  std::string& devices = (*files)["/proc/net/dev"];
  devices =
      "Inter-|   Receive                                                |  "
      "Transmit\n face |bytes    packets errs drop fifo frame compressed "
      "multicast|bytes    packets errs drop fifo colls carrier compressed\n";
  std::string& routes = (*files)["/proc/net/route"];
  routes =
      "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\t"
      "Window\tIRTT\n";
  for (const NetworkInterface& link : InterfacesOf(network)) {
    absl::StrAppendFormat(&devices, "%6s: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n",
                          link.name);
    std::string hardware = absl::BytesToHexString(link.hardware_address);
    for (std::size_t at = 2; at < hardware.size(); at += 3) {
      hardware.insert(at, ":");
    }
    const std::string directory = absl::StrCat("/sys/class/net/", link.name);
    (*files)[directory + "/address"] = hardware + "\n";
    (*files)[directory + "/flags"] = absl::StrFormat("%#x\n", link.flags);
    (*files)[directory + "/ifindex"] = absl::StrCat(link.index, "\n");
    (*files)[directory + "/mtu"] = absl::StrCat(link.mtu, "\n");
    (*files)[directory + "/operstate"] =
        link.is_loopback() ? "unknown\n" : "up\n";
    (*files)[directory + "/type"] = absl::StrCat(link.hardware_type, "\n");
    if (link.is_loopback()) continue;
    for (const Address mask : {Address{0}, link.netmask()}) {
      absl::StrAppendFormat(
          &routes, "%s\t%08X\t00000000\t0001\t0\t0\t0\t%08X\t0\t0\t0\n",
          link.name, htonl(link.address & mask), htonl(mask));
    }
  }
}

// ------------------------------------------------- files whose text changes

std::string SystemStat(Kernel& kernel) {
  const Nanos uptime = kernel.clocks().Monotonic();
  const std::string ticks =
      absl::StrCat(kernel.cpu_time() / kClockTick, " 0 0 ",
                   std::max<Nanos>(uptime - kernel.cpu_time(), 0) / kClockTick,
                   " 0 0 0 0 0 0\n");
  return absl::StrCat("cpu  ", ticks, "cpu0 ", ticks, "intr 0\nctxt 0\nbtime ",
                      (kernel.clocks().Read(CLOCK_REALTIME) - uptime) / kSecond,
                      "\nprocesses ", kernel.last_pid(),
                      "\nprocs_running 1\nprocs_blocked 0\nsoftirq 0\n");
}

std::string Uptime(Kernel& kernel) {
  const Nanos ticks = kernel.clocks().Monotonic() / kClockTick;
  return absl::StrFormat("%1$d.%2$02d %1$d.%2$02d\n", ticks / 100, ticks % 100);
}

template <int kType>
std::string SocketTable(Kernel& kernel) {
  std::string text =
      "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when "
      "retrnsmt   uid  timeout inode\n";
  int row = 0;
  for (const SocketSummary& socket : ListSockets(kernel, kType)) {
    absl::StrAppendFormat(
        &text,
        "%4d: %08X:%04X %08X:%04X %02X 00000000:00000000 00:00000000 00000000 "
        "%5d        0 %d 1 0000000000000000 0\n",
        row++, htonl(socket.local.address), socket.local.port,
        htonl(socket.remote.address), socket.remote.port, socket.state,
        kGuestUser, socket.inode);
  }
  return text;
}

std::string RandomUuid(Kernel& kernel) {
  return UuidLine(FromBytes<std::uint64_t>(kernel.RandomBytes(8)));
}

constexpr std::pair<const char*, std::string (*)(Kernel&)> kDynamicFiles[] = {
    {"/proc/stat", SystemStat},
    {"/proc/uptime", Uptime},
    {"/proc/net/tcp", SocketTable<SOCK_STREAM>},
    {"/proc/net/udp", SocketTable<SOCK_DGRAM>},
    {"/proc/sys/kernel/random/uuid", RandomUuid},
};

}  // namespace

std::string MountTable(bool detailed) {
  struct Mount {
    int device;  // as Sandbox::NumberOfDevice counts
    const char* source;
    const char* path;
    const char* type;
    const char* options;
  };
  constexpr Mount kMounts[] = {{1, "/dev/vda", "/", "ext4", "ro"},
                               {2, "/dev/vdb", kDataMountPoint, "ext4", "rw"},
                               {3, "tmpfs", "/tmp", "tmpfs", "rw"},
                               {4, "tmpfs", "/run", "tmpfs", "rw"},
                               {5, "tmpfs", "/dev/shm", "tmpfs", "rw"},
                               {7, "tmpfs", "/var/tmp", "tmpfs", "rw"},
                               {8, "proc", "/proc", "proc", "rw"}};
  std::string text;
  for (const Mount& mount : kMounts) {
    text += detailed ? absl::StrFormat(
                           "%1$d 1 0:%1$d / %2$s %3$s - %4$s %5$s %3$s\n",
                           mount.device, mount.path, mount.options, mount.type,
                           mount.source)
                     : absl::StrFormat("%s %s %s %s 0 0\n", mount.source,
                                       mount.path, mount.type, mount.options);
  }
  return text;
}

StringMap<std::string> SystemFiles(const MachineIdentity& identity,
                                   const NetworkStack& network) {
  StringMap<std::string> files;
  files["/proc/cpuinfo"] = cpu::CpuInfoText();
  for (const auto& [path, text] : kConstantFiles) files[path] = text;
  for (const auto& [path, generate] : kDynamicFiles) files[path] = "";
  AddInterfaceFiles(network, &files);
  // uname is the host's, and these must agree with it.
  utsname host{};
  ::uname(&host);
  files["/proc/version"] =
      absl::StrCat("Linux version ", host.release, " ", host.version, "\n");
  files["/proc/sys/kernel/osrelease"] = absl::StrCat(host.release, "\n");
  files["/proc/meminfo"] = MemoryInfo();
  files["/proc/mounts"] = MountTable(/*detailed=*/false);
  files["/proc/sys/net/core/rmem_max"] = files["/proc/sys/net/core/wmem_max"] =
      absl::StrCat(kMaxSocketBufferBytes, "\n");
  files["/proc/sys/kernel/random/boot_id"] = UuidLine(identity.boot_key);
  files["/proc/sys/kernel/hostname"] = files["/etc/hostname"] =
      identity.host_name + "\n";
  files["/etc/machine-id"] = HexId(identity.machine_key) + "\n";
  files["/etc/passwd"] =
      absl::StrCat("root:x:0:0::/root:/bin/sh\nguest:x:", kGuestUser, ":",
                   kGuestUser, "::/tmp:/bin/sh\n");
  files["/etc/group"] = absl::StrCat("root:x:0:\nguest:x:", kGuestUser, ":\n");
  return files;
}

std::optional<std::string> GenerateSystemFile(Kernel& kernel, Slice path) {
  for (const auto& [known, generate] : kDynamicFiles) {
    if (path == known) return generate(kernel);
  }
  return std::nullopt;
}

}  // namespace wringer::sim::guest
