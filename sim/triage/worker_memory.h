// Measures the memory of the programs that a worker runs as nodes.
//
// It works from outside, because a guest can allocate without any syscall that
// the supervisor sees. Each node is a child of the worker, and its own file
// systems have the source "wringer:NAME" (sim/linux/host/sandbox.h).
#ifndef WR_SIM_TRIAGE_WORKER_MEMORY_H_
#define WR_SIM_TRIAGE_WORKER_MEMORY_H_

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>

namespace wringer::sim {

// The default memory limit of a worker that runs programs as nodes.
inline constexpr std::uint64_t kWorkerBytesWithPrograms = std::uint64_t{8}
                                                          << 30;

struct NodeMemory {
  std::string node{};
  std::uint64_t bytes = 0;
};

// If the nodes of `worker` together use more than `limit` bytes for their
// processes and their files in memory, returns the node that uses the most.
// Pages that processes share count once, and cached host files do not count.
std::optional<NodeMemory> LargestNodeIfAbove(pid_t worker, std::uint64_t limit);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_WORKER_MEMORY_H_
