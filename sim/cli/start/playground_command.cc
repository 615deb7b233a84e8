// wringer playground: serves the directory that scripts/playground has built,
// on this machine only. If stdout is a terminal, also opens it in the browser.
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <string>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

namespace fs = std::filesystem;

// Looks for the playground beside this program's build tree, then in its
// installation. Returns "" if there is none.
std::string FindPlaygroundDirectory() {
  std::error_code error;
  const fs::path program = sim::ExecutablePath();
  const fs::path build = program.parent_path() / "../../..";
  const fs::path installed = program.parent_path() / "../share/wringer";
  for (const fs::path& place : {build, installed}) {
    const fs::path directory = (place / "playground").lexically_normal();
    if (fs::exists(directory / "index.html", error)) return directory.string();
  }
  return "";
}

// Opens the browser from a child process, which first gives the server one
// second to start.
void OpenBrowser(const std::string& address) {
  if (::fork() != 0) return;
  ::sleep(1);
  ::execlp("xdg-open", "xdg-open", address.c_str(), nullptr);
  ::_exit(0);  // there is no browser; the address was printed
}

}  // namespace

int ServePlayground(const PlaygroundOptions& options) {
  const std::string directory =
      options.directory.empty() ? FindPlaygroundDirectory() : options.directory;
  if (directory.empty()) {
    return PrintError("the playground is not built",
                      "run `scripts/wringer playground` to build it");
  }
  std::error_code error;
  if (!fs::is_directory(directory, error)) {
    return PrintError(absl::StrCat("directory not found: ", directory),
                      "omit it to serve the playground of this build");
  }
  const std::string port = absl::StrCat(options.port);
  const std::string address = absl::StrCat("http://127.0.0.1:", port, "/");
  PrintStdout(absl::StrCat("Serving the playground at ", address,
                           "   (press Ctrl-C to stop)\n"));
  // The current directory may belong to someone else, so nothing in it may run.
  // Leave it, because PATH may have a relative entry. With -I, Python imports
  // no module from its working directory or from PYTHONPATH.
  const std::string served = fs::absolute(directory, error).string();
  if (!error) fs::current_path("/", error);
  if (error) return PrintError(absl::StrCat(directory, ": ", error.message()));
  if (::isatty(STDOUT_FILENO) != 0) OpenBrowser(address);
  ::execlp("python3", "python3", "-I", "-m", "http.server", "--bind",
           "127.0.0.1", "--directory", served.c_str(), port.c_str(), nullptr);
  PrintError(absl::StrCat("cannot start python3: ", std::strerror(errno)),
             absl::StrCat("any other web server can serve ", directory));
  return sim::kToolFailed;
}

}  // namespace wringer::cli
