// Watches which files a check reads, by stopping it at each call that takes a
// path. It runs in the first process of the check's sandbox, so that several
// checks can be watched at the same time.
#ifndef WR_SIM_LINUX_TRACER_READ_WATCHER_H_
#define WR_SIM_LINUX_TRACER_READ_WATCHER_H_

#include <linux/filter.h>
#include <sys/types.h>

#include <set>
#include <string>
#include <vector>

#include "sim/linux/tracer/read_set.h"

namespace wringer::sim {

class ReadWatcher {
 public:
  // Writes to the descriptor `report` what ReadSet::Add reads.
  ReadWatcher(const std::string& directory, int report);

  // The command must install this filter, but only if Attach succeeded.
  static std::vector<sock_filter> SeccompFilter();
  // Returns false if `command` cannot be watched. The report then says that it
  // may have read anything.
  bool Attach(pid_t command);
  // Records the syscall at which `thread` has stopped, if any, and resumes it.
  // `status` is from waitpid.
  void OnStop(pid_t thread, int status);

 private:
  void OnSyscall(pid_t thread);
  // Follows `path` as the kernel does, and notes each name on the way. Returns
  // the absolute path without symbolic links. `from`: a descriptor or AT_FDCWD.
  std::string Resolve(pid_t thread, int from, const std::string& path);
  bool IsInTestedDirectory(const std::string& path) const;
  void NoteInsideRead(ReadSet::AccessKind use, const std::string& path);
  void NoteOutsideRead(const std::string& path);
  void ReportRead(ReadSet::AccessKind use, const std::string& path);

  const std::string directory_;
  const int report_descriptor_;
  std::set<std::string> reported_reads_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_READ_WATCHER_H_
