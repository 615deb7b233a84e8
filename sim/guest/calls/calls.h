// The handlers of system calls, by topic. A call that none of them lists is
// unsupported.
#ifndef WR_SIM_GUEST_CALLS_CALLS_H_
#define WR_SIM_GUEST_CALLS_CALLS_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "sim/guest/kernel/call_table.h"
#include "sim/guest/kernel/kernel.h"

namespace wringer::sim::guest {

void AddProcessCalls(CallTable* table);
void AddSignalCalls(CallTable* table);
void AddTimeCalls(CallTable* table);
void AddFutexCalls(CallTable* table);
void AddPollCalls(CallTable* table);
void AddTransferCalls(CallTable* table);
void AddSocketCalls(CallTable* table);
void AddFileCalls(CallTable* table);
void AddStatCalls(CallTable* table);
void AddMachineCalls(CallTable* table);

// ---- what the topics share ----

// Runs the real call, and does to the node's disk what it has done to the data
// folder. Before that, `admit` may return a request that delays or fails it.
using Admission = absl::FunctionRef<std::shared_ptr<DiskRequest>(
    DataFolder&, const TracedCall&)>;
Outcome RunOnDisk(Thread& thread, Admission admit);
Outcome RunOnDisk(Thread& thread);

// The absolute path that the guest means by the text at `path`, relative to
// the descriptor `folder`. Symbolic links are not followed.
std::string GuestPath(const Thread& thread, int folder, std::uint64_t path);
std::string GuestPath(const Thread& thread, int folder,
                      const std::string& path);

// True if the sockaddr at `address` names a Unix socket in a folder of the
// host.
bool NamesSocketOfHost(const Thread& thread, std::uint64_t address);

// Lists the file as a file of the host, and patches its code.
void NoteCode(Thread& thread, const CodeMapping& mapping);

// For CallTable::data_of.
std::string DataOfCall(const Thread& thread, std::int64_t result);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_GUEST_CALLS_CALLS_H_
