// Writes an ELF core file of a stopped process. gdb cannot attach to a guest,
// because a thread has only one tracer, but it can read such a file.
#ifndef WR_SIM_LINUX_HOST_CORE_FILE_H_
#define WR_SIM_LINUX_HOST_CORE_FILE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sim/linux/host/tracee.h"

namespace wringer::sim::guest {

struct CoreProcess {
  struct Thread {
    int id = 0;  // as the guest knows it
    const Tracee* tracee = nullptr;
  };
  int id = 0;
  std::string program{};
  std::vector<Thread> threads{};  // a debugger selects the first
  bool has_signal = false;        // the first is stopped before a signal
};

// Pages that the process has never touched become holes in the file, and
// unchanged code is left to the executable files. Nothing in the process
// changes. REQUIRES: there is a thread, and all of them are stopped.
absl::Status WriteCoreFile(const std::string& path, const CoreProcess& process);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_CORE_FILE_H_
