// The syscall handlers, grouped by topic. A syscall without a row in the table
// is unsupported. A handler is named after its syscall; one that serves a
// family of syscalls is named after the main one.
#ifndef WR_SIM_LINUX_SYSCALLS_SYSCALLS_H_
#define WR_SIM_LINUX_SYSCALLS_SYSCALLS_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "sim/linux/kernel/kernel.h"
#include "sim/linux/kernel/syscall_table.h"

namespace wringer::sim::guest {

inline constexpr long kFchmodat2 = 452;  // older headers lack it

// The table with the handlers of all topics.
SyscallTable MakeSyscallTable();
// The same for nodes with an image, whose processes can change their user.
SyscallTable MakeContainerSyscallTable();

void AddProcessSyscalls(SyscallTable* table);
void AddSignalSyscalls(SyscallTable* table);
void AddTimeSyscalls(SyscallTable* table);
void AddFutexSyscalls(SyscallTable* table);
void AddPollSyscalls(SyscallTable* table);
void AddTransferSyscalls(SyscallTable* table);
void AddSocketSyscalls(SyscallTable* table);
void AddFileSyscalls(SyscallTable* table);
void AddStatSyscalls(SyscallTable* table);
void AddMachineSyscalls(SyscallTable* table);
void AddPrivilegedSyscalls(SyscallTable* table);
void AddIoctlSyscalls(SyscallTable* table);
void AddAioSyscalls(SyscallTable* table);

// ---- what the topics share ----

// Notes for the compatibility page.
inline constexpr char kHasOlderAlternativeNote[] =
    "Programs fall back to an older syscall.";
inline constexpr char kNotImplemented[] = "Not implemented.";

// The real memory use depends on the host, so every process reports this.
inline constexpr std::uint64_t kReportedResidentBytes = 32 << 20;
// The unit of CPU times in /proc and in times().
inline constexpr Nanos kClockTick = 10 * kMillisecond;

// Runs the real syscall, and applies its changes in the data directory to the
// node's disk. Before that, `admit` may return a request that delays or fails
// it.
using DiskPrecheck = absl::FunctionRef<std::shared_ptr<DiskRequest>(
    DataDirectory&, const TracedSyscall&)>;
Outcome RunDiskSyscall(Thread& thread, DiskPrecheck admit);
Outcome RunDiskSyscall(Thread& thread);
// DataDirectory::EndSyscall for a call that has succeeded. It also reports if
// the disk could not follow the change.
std::shared_ptr<DiskRequest> ApplyToDisk(Thread& thread,
                                         const TracedSyscall& call,
                                         std::int64_t result);

// See SyscallTable::site_file_of.
std::string SiteOfSyscall(const Thread& thread);
// For SyscallTable::before_handler. Records the path for a bundle, and pins a
// file of an image that may change.
void TrackPath(Thread& thread);
// Adds a path of the node to a part of Audit::host_usage(), unless it belongs
// to an image.
void NoteHostPath(const Thread& thread, StringSet HostUsage::* part,
                  const std::string& path);
// The same for a file that will be read for a capsule or a bundle. `status` is
// the guest's file. A container can move a mount and put files of its own at
// that path, so this checks that the host has the same file there.
void NoteHostFile(const Thread& thread, StringSet HostUsage::* part,
                  const std::string& path, const struct stat& status);
// Updates the times of a file that has just been created or truncated, even to
// its old size.
void TouchAfterTruncate(Kernel& kernel, const std::string& path);
// Updates the times of a file that is about to be written or resized.
void NoteWrite(Kernel& kernel, const OpenFile& file);
// Runs getsockopt(SO_PEERCRED) in a container.
Outcome GetPeerCredentials(Thread& thread);

// Makes the guest's path argument absolute. It is relative to the descriptor
// `directory`. Symbolic links are not followed.
std::string GuestPath(const Thread& thread, int directory, std::uint64_t path);
std::string GuestPath(const Thread& thread, int directory,
                      const std::string& path);

// Records a refusal if the sandbox is the reason why a call on `path` has
// failed with `result`. Returns `result`.
std::int64_t NotePathError(Thread& thread, const std::string& path,
                           std::int64_t result);
// Runs the real call, and applies NotePathError to its path. That is the first
// argument, or the second if `has_dirfd`.
std::int64_t RunPathSyscall(Thread& thread, bool has_dirfd);

// Corrects the outcome of a call that sets a user or group id. Only the guests'
// own ids exist in the sandbox, so the kernel says EINVAL in place of EPERM.
Outcome DenyUnmappedIds(Thread& thread, Outcome outcome);

// True if the file is open with O_DIRECT, and the transfer at `position` is not
// aligned to sectors. ext4 rejects such a transfer with EINVAL; tmpfs does not.
bool IsMisalignedDirectIo(const OpenFile& file, const IoTransfer& transfer,
                          std::uint64_t position);

// True if the file that the thread means by `path` is on a mount of the host.
// Linux lets programs use sockets and FIFOs there, although it is read-only.
bool IsInHostDirectory(const Thread& thread, int directory,
                       const std::string& path);

// True if the sockaddr at `address` names a Unix socket in a directory of the
// host.
bool IsHostSocketAddress(const Thread& thread, std::uint64_t address);

// Lists the file as a file of the host, and patches its code.
void RegisterCodeMapping(Thread& thread, const CodeMapping& mapping);

// For SyscallTable::audit_data_of.
std::string DataOfSyscall(const Thread& thread, std::int64_t result);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_SYSCALLS_SYSCALLS_H_
