// Gives a guest a file of the supervisor, as an SCM_RIGHTS message.
#ifndef WR_SIM_LINUX_HOST_DESCRIPTOR_PASSING_H_
#define WR_SIM_LINUX_HOST_DESCRIPTOR_PASSING_H_

#include <cstdint>

#include "sim/linux/host/descriptor.h"
#include "sim/linux/host/tracee.h"

namespace wringer::sim::guest {

// Returns the guest's new descriptor for `file`, or an error as the kernel
// does. It is not the lowest free one. A thread at kEntry moves to
// kSyscallExit.
//
// `pidfd` is the thread's process, `instruction` is for Tracee::InjectSyscall,
// and `scratch` is the address of 256 bytes that may be overwritten.
std::int64_t PassDescriptor(const Descriptor& file, Tracee& tracee,
                            const Descriptor& pidfd, std::uint64_t instruction,
                            std::uint64_t scratch);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_DESCRIPTOR_PASSING_H_
