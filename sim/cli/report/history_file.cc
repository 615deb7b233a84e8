#include "sim/cli/report/history_file.h"

#include <filesystem>
#include <fstream>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/history/jepsen_writer.h"
#include "reports/history/jsonl.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {

bool CanWriteTo(const std::string& path, const std::string& flag) {
  if (path.empty()) return true;
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) {
    Complain(absl::StrCat(flag, ": \"", path, "\" is a directory"),
             "give the path of a file");
    return false;
  }
  // Test with a temporary file, so that an existing file is kept until the new
  // content is ready.
  const std::string probe = path + ".tmp";
  const bool writable = std::ofstream(probe).is_open();
  std::filesystem::remove(probe, error);
  if (writable) return true;
  Complain(absl::StrCat(flag, ": cannot write \"", path, "\""),
           "give a file in a directory that exists and can be written");
  return false;
}

int WriteHistory(const std::string& path, const reports::History& history,
                 int code) {
  if (path.empty()) return code;
  const bool edn = absl::EndsWith(path, ".edn");
  const std::size_t txns = history.transactions().size();
  const std::size_t scans = history.scans().size();
  if (edn && txns + scans > 0) {
    Err(absl::StrCat("warning: \"", path, "\" leaves out ",
                     Counted(txns, "transaction"), " and ",
                     Counted(scans, "scan"), "; a .jsonl file has them\n"));
  }
  const absl::Status written =
      WriteFile(path, edn ? reports::WriteJepsenEdn(history)
                          : reports::WriteJsonl(history));
  if (written.ok()) return code;
  Complain(written.message(),
           "the verdict is valid, but the history was not written");
  return kToolFailed;
}

}  // namespace wringer::cli
