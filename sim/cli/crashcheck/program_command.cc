#include <unistd.h>

#include <filesystem>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "sim/campaign/results_dir.h"
#include "sim/cli/crashcheck_program.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"
#include "sim/crashcheck/program/saved_case.h"
#include "sim/crashcheck/report/program_page.h"
#include "sim/crashcheck/report/program_text.h"
#include "sim/crashcheck/verdict/program_check.h"
#include "sim/crashcheck/verdict/real_file_system.h"
#include "sim/explain/report/program.h"
#include "sim/world/disk/profile.h"

namespace wringer::cli {
namespace {

constexpr Slice kProgramOptions[] = {
    "--setup", "--run",          "--verify",  "--file-system", "--states",
    "--for",   "--verify-limit", "--color",   "--json",        "--quiet",
    "-v",      "--out",          "--network", "--real",        "--also",
    "--html",  "--junit",        "--ack",     "--run-limit",   "--runs",
    "--score",
};

// A program that gets a script as an argument. Its name may be followed by a
// version, as in "python3".
struct Interpreter {
  Slice name;
  Slice code;    // letters of options that run code instead of a script file
  Slice values;  // letters of options that take a value
};
constexpr Interpreter kInterpreters[] = {
    {"bash", "cs", "oO"},   {"sh", "cs", "o"},      {"dash", "cs", "o"},
    {"python", "cm", "WX"}, {"perl", "eE", "IMm"},  {"node", "ep", "rC"},
    {"ruby", "e", "CEIr"},  {"php", "rBRE", "cdz"}, {"java", "", ""},
    {"Rscript", "e", ""},   {"lua", "e", "l"},      {"go", "", ""},
};
// Options that are whole words, not single letters.
constexpr Slice kInlineCodeOptions[] = {"-", "--eval", "--print"};
constexpr Slice kClassPathOptions[] = {"-cp", "-classpath", "--class-path"};
constexpr Slice kOptionsWithValue[] = {
    "--require",     "--import",      "--loader",    "--env-file", "--rcfile",
    "--module-path", "--add-modules", "--add-opens", "-tags"};

// Returns null if `command` is not an interpreter.
const Interpreter* FindInterpreter(Slice command) {
  const Slice name = command.substr(command.rfind('/') + 1);
  for (const Interpreter& known : kInterpreters) {
    if (absl::StartsWith(name, known.name) &&
        name.find_first_not_of("0123456789.", known.name.size()) ==
            Slice::npos) {
      return &known;
    }
  }
  return nullptr;
}

// Splits `command` at spaces that are not quoted. The words keep their quotes.
// Two spaces in a row produce an empty word.
std::vector<std::string> SplitShellWords(Slice command) {
  std::vector<std::string> words(1);
  char quote = 0;
  bool escaped = false;
  for (const char c : command) {
    if (c == ' ' && quote == 0 && !escaped) {
      words.emplace_back();
      continue;
    }
    words.back() += c;
    if (std::exchange(escaped, false)) continue;
    escaped = c == '\\' && quote != '\'';
    if (c == quote) {
      quote = 0;
    } else if (quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    }
  }
  return words;
}

// Removes the quotes and backslashes of a word, as the shell does.
std::string Unquoted(Slice word) {
  std::string plain;
  char quote = 0;
  for (std::size_t i = 0; i < word.size(); ++i) {
    const char c = word[i];
    if (c == '\\' && quote != '\'' && i + 1 < word.size()) {
      plain += word[++i];
    } else if (quote == 0 ? c == '\'' || c == '"' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else {
      plain += c;
    }
  }
  return plain;
}

// The tested commands run in a directory of their own, not in the user's
// directory `from`. So replaces `word` by its absolute path if it names a file
// in `from`.
void MakeAbsolute(const std::string& from, std::string* word) {
  std::error_code error;
  const std::filesystem::path path =
      std::filesystem::path(from) / Unquoted(*word);
  if (!std::filesystem::is_regular_file(path, error)) return;
  *word = ShellQuoted(path.lexically_normal().string());
}

// True for a variable assignment before a command, such as "LANG=C".
bool IsAssignment(Slice word) {
  const std::size_t equals = word.find('=');
  return equals != Slice::npos && word.find('/') > equals;
}

bool Exists(const std::string& from, const std::string& name) {
  std::error_code error;
  return std::filesystem::exists(std::filesystem::path(from) / name, error);
}

// Makes the script path absolute in the arguments of an interpreter, which
// start at word `i`. The script is the first argument that is not an option.
// Later arguments may name data files. They stay relative, so that the program
// does not change the user's files.
//
// `java Notes` and `python3 -m notes` look for their code in the working
// directory. For these two forms, returns an assignment of the environment
// variable that points to the code. Otherwise returns "".
std::string MakeScriptAbsolute(const std::string& from,
                               const Interpreter& interpreter, std::size_t i,
                               std::vector<std::string>* words) {
  const std::string letters =
      absl::StrCat(interpreter.code, interpreter.values);
  for (; i < words->size(); ++i) {
    std::string& word = (*words)[i];
    const bool is_last = i + 1 == words->size();
    if (word.empty() || (interpreter.name == "go" && word == "run")) continue;
    if (!absl::StartsWith(word, "-")) {
      if (interpreter.name == "java" && Exists(from, word + ".class")) {
        return "CLASSPATH=$WRINGER_FROM:. ";
      }
      MakeAbsolute(from, &word);
      break;
    }
    if (absl::c_linear_search(kInlineCodeOptions,
                              word.substr(0, word.find('='))))
      break;
    if (!is_last && absl::c_linear_search(kClassPathOptions, word)) {
      MakeAbsolute(from, &(*words)[++i]);
      continue;
    }
    i += absl::c_linear_search(kOptionsWithValue, word);
    // One word may have several options, as in "sh -ec".
    const std::size_t at = word.find_first_of(letters);
    if (absl::StartsWith(word, "--") || at == std::string::npos) continue;
    std::string value = word.substr(at + 1);
    if (value.empty() && i + 1 < words->size()) value = (*words)[++i];
    if (absl::StrContains(interpreter.values, word[at])) continue;
    const bool is_module =
        word[at] == 'm' && (Exists(from, value + ".py") || Exists(from, value));
    return is_module ? "PYTHONPATH=$WRINGER_FROM:$PYTHONPATH " : "";
  }
  return "";
}

// Maps the common name of a file system to its default profile.
std::string ProfileOf(Slice name) {
  if (name == "ext4") return "ext4-ordered";
  if (name == "xfs") return "xfs-like";
  return std::string(name);
}

// Prints an error and returns nullopt if an option is wrong.
std::optional<sim::ProgramCheckOptions> ToProgramCheckOptions(
    const ProgramOptionsCli& options, const CrashcheckOptions& crashcheck) {
  if (options.run.empty() || options.verify.empty()) {
    PrintError(
        absl::StrCat(options.run.empty() ? "--run" : "--verify", " is missing"),
        "a program is tested with --run COMMAND --verify COMMAND");
    return std::nullopt;
  }
  for (const std::string& given : crashcheck.given_options) {
    if (absl::c_linear_search(kProgramOptions, given)) continue;
    PrintError(absl::StrCat(given, " does not apply to a program"),
               "--run tests a program, --engine a storage engine, and a file a "
               "scenario");
    return std::nullopt;
  }
  sim::ProgramCheckOptions check;
  std::error_code error;
  check.user_directory = std::filesystem::current_path(error).string();
  check.setup = WithAbsoluteScriptPaths(check.user_directory, options.setup);
  check.run = WithAbsoluteScriptPaths(check.user_directory, options.run);
  check.verify = WithAbsoluteScriptPaths(check.user_directory, options.verify);
  check.ack_pattern = options.ack_pattern;
  check.seconds = options.seconds;
  check.run_seconds = options.run_seconds;
  check.max_states = crashcheck.runs.value_or(0);
  check.score = options.score;
  check.verify_seconds = options.verify_seconds;
  check.host_network = options.host_network;
  check.states_per_point = crashcheck.states;
  for (const std::string& also : options.further_tests) {
    check.test_crash_in_recovery |= also == "recovery";
    check.test_rerun |= also == "again";
    check.test_full_disk |= also == "full";
  }
  if (!options.real_file_systems.empty())
    check.real_file_systems = absl::StrSplit(options.real_file_systems, ',');
  for (const std::string& name : check.real_file_systems) {
    if (sim::IsRealFileSystem(name)) continue;
    PrintError(absl::StrCat("--real does not support \"", name, "\""),
               "it supports ext4, xfs and btrfs");
    return std::nullopt;
  }
  if (!absl::c_linear_search(crashcheck.given_options, "--file-system"))
    return check;
  check.profiles.clear();
  for (const Slice name : absl::StrSplit(crashcheck.file_system, ',')) {
    if (absl::c_linear_search(check.profiles, ProfileOf(name))) continue;
    check.profiles.push_back(ProfileOf(name));
    const auto known = sim::FindDiskProfile(check.profiles.back());
    if (known.ok()) continue;
    PrintError(absl::StrCat("unknown file system \"", name, "\""),
               absl::StrCat("known: ext4, xfs, ",
                            absl::StrJoin(sim::DiskProfileNames(), ", ")));
    return std::nullopt;
  }
  return check;
}

// Prints the error with a remedy, and returns the matching exit code.
int PrintCheckError(const absl::Status& status) {
  const std::string message(status.message());
  if (absl::IsFailedPrecondition(status)) {
    PrintError(absl::StrCat("nothing was tested: ", message),
               absl::StrContains(message, "exit code")
                   ? "commands run in an empty directory, $WRINGER_DIR; the "
                     "files of your current directory are in $WRINGER_FROM"
                   : "docs/how-to/crashcheck.md has an example");
    return sim::kInconclusive;
  }
  if (absl::IsDataLoss(status)) {
    PrintError(
        absl::StrCat(
            "the recorded syscalls do not match the directory's contents: ",
            message),
        "this program does something that the tracer does not support, so any "
        "result would be wrong. Please report it");
    return sim::kToolFailed;
  }
  PrintError(message);
  return absl::IsInvalidArgument(status) ? sim::kUsage : sim::kToolFailed;
}

// Saves each explained finding in its own directory, and returns the
// directories. On an error, prints it and returns an empty list.
std::vector<std::string> SaveFindings(const CommonOptions& common,
                                      const sim::ProgramCheckOptions& options,
                                      const sim::ProgramCheckResult& result) {
  std::vector<std::string> directories;
  if (result.findings.empty()) return directories;
  const auto place =
      sim::MakeDatedDirectory(common.output_directory, "crashcheck");
  if (!place.ok()) {
    PrintError(place.status().message());
    return directories;
  }
  for (std::size_t i = 0; i < result.findings.size(); ++i) {
    const sim::ProgramFinding& finding = result.findings[i];
    // Only the first few findings are explained and have a state to save.
    if (finding.saved_case.verify_command.empty()) break;
    const std::string below =
        absl::StrCat("/findings/", directories.size() + 1);
    const absl::Status saved =
        sim::SaveCase(finding.saved_case,
                      sim::FindingReadme(options, result, i), *place + below);
    if (!saved.ok()) {
      PrintError(saved.message());
      return {};
    }
    directories.push_back(common.output_directory + "/latest" + below);
  }
  return directories;
}

// An empty `path` writes nothing. On an error, prints it and returns false.
bool WriteIfAsked(const std::string& path, const std::string& text) {
  if (path.empty()) return true;
  const absl::Status written = sim::WriteFile(path, text);
  if (!written.ok()) PrintError(written.message());
  return written.ok();
}

}  // namespace

bool IsProgramFinding(const std::string& directory) {
  return sim::IsSavedCase(directory);
}

bool IsOwnProgramFinding(const std::string& directory) {
  if (sim::WasSavedHere(directory)) return true;
  PrintError(absl::StrCat("this crashcheck finding was copied from elsewhere, "
                          "and its check would run with your full rights"),
             absl::StrCat("read ", directory,
                          "/verify, and add --force if you trust the finding"));
  return false;
}

int ReplayProgram(const CommonOptions& common, const std::string& directory) {
  const auto saved = sim::LoadCase(directory);
  if (!saved.ok()) return PrintError(saved.status().message());
  const auto verdict = sim::RunCase(*saved);
  if (!verdict.ok()) return PrintCheckError(verdict.status());
  const reports::Style style = StyleFor(common, STDOUT_FILENO);
  if (verdict->passed) {
    PrintStdout(absl::StrCat(
        style.Colorize(reports::Color::kGood, style.UnicodeOrAscii("✓", "ok")),
        " the check succeeds on this directory\n"));
    return sim::kHeld;
  }
  PrintStdout(absl::StrCat(
      style.Colorize(reports::Color::kBad, style.UnicodeOrAscii("✗", "x")),
      " the check fails: ", verdict->message, "\n"));
  return sim::kFinding;
}

int OpenProgramFinding(const std::string& directory) {
  const auto saved = sim::LoadCase(directory);
  if (!saved.ok()) return PrintError(saved.status().message());
  PrintStdout(
      absl::StrCat("This is a copy of the directory as the power loss left it; "
                   "it is removed when you exit.\n"
                   "Failing check: ",
                   saved->verify_command, "\n"));
  const auto code = sim::OpenShellInCase(*saved);
  if (!code.ok()) return PrintError(code.status().message());
  return sim::kHeld;
}

std::string WithAbsoluteScriptPaths(const std::string& from,
                                    const std::string& command) {
  std::vector<std::string> words = SplitShellWords(command);
  std::size_t i = 0;
  while (i + 1 < words.size() && IsAssignment(words[i])) ++i;
  const Interpreter* interpreter = FindInterpreter(words[i]);
  if (absl::StrContains(words[i], "/")) MakeAbsolute(from, &words[i]);
  const std::string variable =
      interpreter == nullptr
          ? ""
          : MakeScriptAbsolute(from, *interpreter, i + 1, &words);
  return variable + absl::StrJoin(words, " ");
}

int CrashcheckProgram(const CommonOptions& common,
                      const ProgramOptionsCli& options,
                      const CrashcheckOptions& crashcheck) {
  const auto check = ToProgramCheckOptions(options, crashcheck);
  if (!check) return sim::kUsage;
  StatusLine status(common);
  const auto progress = [&](const sim::ProgramCheckResult& result) {
    if (!status.IsRedrawDue()) return;
    status.Show(
        absl::StrCat(sim::Plural(result.checked, "crash state"), " checked, ",
                     sim::CountText(result.failed), " failed",
                     result.finding_causes ? "; looking for the cause" : ""));
  };
  const auto result = sim::CheckProgram(*check, progress);
  status.Clear();
  const reports::Style style = StyleFor(common, STDOUT_FILENO);
  if (!result.ok()) {
    const int refused = PrintCheckError(result.status());
    if (refused == sim::kInconclusive && !common.json) {
      PrintStdout(
          absl::StrCat(style.Colorize(reports::Color::kWarn, "INCONCLUSIVE"),
                       "   nothing was tested\n"));
    }
    return refused;
  }
  const int code = sim::ExitCodeOf(*result);
  const std::vector<std::string> directories =
      SaveFindings(common, *check, *result);
  if (!WriteIfAsked(options.html,
                    sim::ProgramPage(*check, *result, directories)) ||
      !WriteIfAsked(options.junit, sim::ProgramJUnit(*check, *result))) {
    return sim::kToolFailed;
  }
  if (common.json) {
    PrintStdout(sim::ProgramJson(*check, *result, directories));
    return code;
  }
  if (code != sim::kHeld || !common.quiet) {
    PrintStdout(sim::ProgramText(style, *check, *result, directories));
  }
  return code;
}

}  // namespace wringer::cli
