// Small programs that tests run as guests. Those that are declared here print
// the same for an unprivileged user on the real kernel, however busy it is.
#ifndef WR_TESTS_SIM_LINUX_PROGRAMS_PROGRAMS_H_
#define WR_TESTS_SIM_LINUX_PROGRAMS_PROGRAMS_H_

#include <cerrno>
#include <cstdio>
#include <cstring>

namespace wringer::guest_programs {

// Prints the result of a call, or its errno.
inline long Show(const char* what, long result) {
  if (result < 0) {
    std::printf("%s: %s\n", what, strerrorname_np(errno));
  } else {
    std::printf("%s: %ld\n", what, result);
  }
  return result;
}

void Sockets();
void Signals();
void Timers();
void Files();
void Processes();
void SocketOptions();
void Interfaces();
void ProcFiles();
void Privileges();
void CpuClocks();
void Aio();

// What these print depends on the file system or the disk.
void DirectIo();
void AppendWithAio();

}  // namespace wringer::guest_programs

#endif  // WR_TESTS_SIM_LINUX_PROGRAMS_PROGRAMS_H_
