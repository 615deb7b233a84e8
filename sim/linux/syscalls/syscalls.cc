#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {

SyscallTable MakeSyscallTable() {
  SyscallTable table;
  for (const auto add :
       {AddProcessSyscalls, AddSignalSyscalls, AddTimeSyscalls,
        AddFutexSyscalls, AddPollSyscalls, AddTransferSyscalls,
        AddSocketSyscalls, AddFileSyscalls, AddStatSyscalls, AddMachineSyscalls,
        AddPrivilegedSyscalls, AddIoctlSyscalls, AddAioSyscalls}) {
    add(&table);
  }
  table.audit_data_of = DataOfSyscall;
  table.site_file_of = SiteOfSyscall;
  table.before_handler = TrackPath;
  return table;
}

}  // namespace wringer::sim::guest
