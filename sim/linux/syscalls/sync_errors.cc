#include "sim/linux/syscalls/sync_errors.h"

#include <linux/kcmp.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <filesystem>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim::guest {
namespace {

void MarkDescriptorsOf(FileNumber file, const DataDirectory& data,
                       Process* process) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(
           absl::StrCat("/proc/", process->host_id, "/fd"), error)) {
    struct stat status{};
    int descriptor = 0;
    if (::stat(entry.path().c_str(), &status) != 0 ||
        !absl::SimpleAtoi(entry.path().filename().string(), &descriptor))
      continue;
    const MirrorFile* const open = data.Find(status);
    if (open != nullptr && open->number == file)
      process->unreported_sync_errors.insert(descriptor);
  }
}

}  // namespace

bool TakeSyncErrorOfDescriptor(Thread& thread, FileNumber synced) {
  DataDirectory& data = *thread.kernel.data_directory();
  if (data.TakeSyncFailure(synced)) {
    for (const auto& process : thread.kernel.processes())
      MarkDescriptorsOf(synced, data, process.get());
  }
  const int own = thread.int_arg(0);
  if (thread.call.number == SYS_msync ||
      thread.process.unreported_sync_errors.erase(own) == 0)
    return false;
  // Duplicates and inherited descriptors share the description.
  for (const auto& process : thread.kernel.processes()) {
    std::erase_if(process->unreported_sync_errors, [&](int other) {
      return ::syscall(SYS_kcmp, thread.process.host_id, process->host_id,
                       KCMP_FILE, own, other) == 0;
    });
  }
  return true;
}

}  // namespace wringer::sim::guest
