// Records what is needed to verify that a run of guests is deterministic, or to
// find out why it is not: two digests, the syscalls, and the host files used.
#ifndef WR_SIM_LINUX_AUDIT_H_
#define WR_SIM_LINUX_AUDIT_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "sim/linux/host/node_files.h"

namespace wringer::sim::guest {

// A syscall that has returned.
struct SyscallRecord {
  Nanos at = 0;
  NodeId node{};
  int thread = 0;  // as the guest knows it
  std::string program{};
  const char* name = "";  // "openat"
  std::array<std::uint64_t, 6> arguments{};
  std::int64_t result = 0;
  // The hash and the start of the syscall's data: its buffer or its path.
  std::uint64_t data_hash = 0;
  std::string data_prefix{};
};
// "1.000204000 s  n1 redis-server[3]  write(0x7, ...) = 5  "+OK\r\n"".
std::string SyscallText(const SyscallRecord& call);

struct SyscallDifference {
  std::size_t index = 0;
  // Empty if that run made no further syscalls.
  std::optional<SyscallRecord> first{};
  std::optional<SyscallRecord> second{};
};
// Returns nothing if two audited runs have made the same calls.
std::optional<SyscallDifference> FirstDifference(
    const std::vector<SyscallRecord>& first,
    const std::vector<SyscallRecord>& second);

struct HostFile {
  std::string path{};
  std::uint64_t hash = 0;  // of its contents
  bool operator==(const HostFile&) const = default;
};
// Returns the paths of the `files` that are missing or different on this host.
std::vector<std::string> ChangedHostFiles(const std::vector<HostFile>& files,
                                          const HostView& view = {});

// "Linux 6.1.0-13-amd64, AMD EPYC 7R13 Processor". Guests can see both.
std::string HostDescription();
// The CPU features that libraries use to select code paths, sorted.
std::vector<std::string> CpuFeatures();

class Audit {
 public:
  // Covers time, node, thread and number of each trapped call, the bytes sent
  // over the network, and all output. GuestOptions::audit does not change it.
  std::uint64_t digest() const { return digest_; }
  // With GuestOptions::audit: all calls, and a digest that also covers their
  // arguments, results and data. Otherwise empty, and 0.
  const std::vector<SyscallRecord>& calls() const { return calls_; }
  std::uint64_t full_digest() const { return full_digest_; }
  // The files of the host that guests have opened or executed, sorted. Reads
  // them all, to compute the hashes.
  std::vector<HostFile> HostFiles() const;
  const HostUsage& host_usage() const { return host_usage_; }

  // ---- for the supervisor ----
  void AddToDigest(std::uint64_t value);
  void AddBytesToDigest(Slice bytes);
  void AddSyscall(SyscallRecord call, Slice data);
  void AddHostFilesOf(const Audit& other);
  HostUsage& host_usage() { return host_usage_; }

 private:
  std::uint64_t digest_ = 0;
  std::uint64_t full_digest_ = 0;
  std::vector<SyscallRecord> calls_;
  HostUsage host_usage_;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_AUDIT_H_
