#include "sim/explain/report/program.h"

#include <cstdlib>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sim/explain/report/build_info.h"

// What these libraries write reaches the simulated disks, so a run depends on
// their versions. The symbols are weak, because not every program links them.
extern "C" [[gnu::weak]] const char* sqlite3_libversion();
extern "C" [[gnu::weak]] const char* ZSTD_versionString();

namespace wringer::sim {
namespace {

std::string& MutableProgramName() {
  static std::string name = "wringer";
  return name;
}

}  // namespace

void SetProgramName(std::string argv0) {
  // scripts/wringer passes its own name, so that printed commands use the
  // script.
  const char* given = std::getenv("WRINGER_ARGV0");
  MutableProgramName() =
      given != nullptr && *given != '\0' ? given : std::move(argv0);
}

std::string ProgramName() { return MutableProgramName(); }

std::string ReplayCommand(const std::string& failure) {
  return absl::StrCat(ProgramName(), " replay ", ShellQuoted(failure));
}

const BuildInfo& GetBuildInfo() {
#if defined(__clang__)
  const char* compiler = "clang " __clang_version__;
#else
  const char* compiler = "gcc " __VERSION__;
#endif
  static const BuildInfo info = {WR_VERSION, BuiltCommit(), compiler, WR_FLAGS};
  return info;
}

std::string BuildLine() {
  const BuildInfo& b = GetBuildInfo();
  // Keep only "gcc 12.2.0" and drop the distribution's version text.
  std::string compiler = b.compiler;
  const std::size_t second = compiler.find(' ', compiler.find(' ') + 1);
  if (second != std::string::npos) compiler.resize(second);
  std::string line =
      absl::StrCat("wringer ", b.version, " (", b.commit, " ", compiler);
  if (sqlite3_libversion != nullptr)
    absl::StrAppend(&line, ", SQLite ", sqlite3_libversion());
  if (ZSTD_versionString != nullptr)
    absl::StrAppend(&line, ", zstd ", ZSTD_versionString());
  return line + ")";
}

std::optional<std::uint64_t> ParseSeed(Slice text) {
  std::uint64_t seed = 0;
  const bool hex =
      text.size() > 2 && text[0] == '0' && (text[1] == 'x' || text[1] == 'X');
  const bool ok = hex ? absl::SimpleHexAtoi(text.substr(2), &seed)
                      : absl::SimpleAtoi(text, &seed);
  if (!ok || text[0] == '-' || text[0] == '+') return std::nullopt;
  return seed;
}

std::string DurationText(std::int64_t ns) { return reports::ShortDuration(ns); }

std::string Plural(std::uint64_t n, Slice noun) {
  return absl::StrCat(CountText(n), " ", noun, n == 1 ? "" : "s");
}

std::string FormatSetFlags(const std::vector<std::string>& settings) {
  std::string flags;
  for (const std::string& setting : settings) {
    const std::string key = setting.substr(0, setting.find('='));
    const bool secret =
        key == "deployment.password" || key == "deployment.users";
    absl::StrAppend(&flags, " --set ",
                    secret ? key + "=<HIDDEN>" : ShellQuoted(setting));
  }
  return flags;
}

void AppendSetFlags(const std::vector<std::string>& settings,
                    std::vector<std::string>* words) {
  for (const std::string& setting : settings) {
    words->insert(words->end(), {"--set", setting});
  }
}

}  // namespace wringer::sim
