// The files with which Linux describes a machine and its processes: /proc, /sys
// and some of /etc. The real ones would tell about the host, so guests get
// generated ones.
#ifndef WR_SIM_LINUX_SYSCALLS_PROC_FILES_H_
#define WR_SIM_LINUX_SYSCALLS_PROC_FILES_H_

#include <sys/stat.h>

#include <cstdint>
#include <optional>
#include <string>

#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {

// ---- system_files.cc ----

struct MachineIdentity {
  std::string host_name{};
  std::uint64_t machine_key = 0;  // the same through all reboots
  std::uint64_t boot_key = 0;     // the same until the next reboot
};

// The files that describe the whole machine, by absolute path. Those whose text
// changes are empty here; GenerateSystemFile has their text.
StringMap<std::string> SystemFiles(const MachineIdentity& identity,
                                   const NetworkStack& network);
// Returns nothing unless `path` is a file whose text changes.
std::optional<std::string> GenerateSystemFile(Kernel& kernel, Slice path);
// The text of /proc/PID/mountinfo if `detailed`, and otherwise of /proc/mounts.
std::string MountTable(bool detailed);

// ---- proc_files.cc ----

// Handles an open of `path` with `flags`, if the file is generated or hidden.
// A descriptor keeps the text that the file had when it was opened.
std::optional<Outcome> OpenProcFile(Thread& thread, const std::string& path,
                                    int flags);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_SYSCALLS_PROC_FILES_H_
