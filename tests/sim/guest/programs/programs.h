// Small programs that tests run as guests. Those for sockets, signals, timers,
// files and processes print the same on the real kernel, however busy it is.
#ifndef WR_TESTS_SIM_GUEST_PROGRAMS_PROGRAMS_H_
#define WR_TESTS_SIM_GUEST_PROGRAMS_PROGRAMS_H_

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

}  // namespace wringer::guest_programs

#endif  // WR_TESTS_SIM_GUEST_PROGRAMS_PROGRAMS_H_
