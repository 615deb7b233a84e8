// Runs a test that starts programs as nodes, if this machine allows that.
//
//   with_guests COMMAND [ARGUMENT...]
//
// Otherwise it prints the reason and the remedy, and exits with 77, which ctest
// reports as skipped. If WRINGER_REQUIRE_ALL_TOOLS is set, as in .ci/run, it
// fails instead.
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>

#include "tests/guest_requirements.h"

int main(int argc, char** argv) {
  constexpr int kSkipped = 77;
  if (argc < 2) {
    std::fputs("usage: with_guests COMMAND [ARGUMENT...]\n", stderr);
    return EXIT_FAILURE;
  }
  const absl::Status status = wringer::CheckGuestRequirements();
  if (status.ok()) {
    ::execvp(argv[1], argv + 1);
    std::perror(argv[1]);
    return EXIT_FAILURE;
  }
  const char* const variable = std::getenv("WRINGER_REQUIRE_ALL_TOOLS");
  const bool required = variable != nullptr && *variable != '\0';
  std::printf("%s: %s\n", required ? "FAILED" : "SKIPPED",
              std::string(status.message()).c_str());
  return required ? EXIT_FAILURE : kSkipped;
}
