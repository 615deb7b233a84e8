// wringer bisect: finds the commit that broke a scenario. Wraps git bisect:
// checks out every revision in a separate worktree, builds it and runs the
// scenario.
//
// A revision is bad if it shows the wanted violation. That is the first of
// these that exists: --violation, the violation in the capsule,
// expect.violation of the scenario, the violation of the given bad revision.
// Revisions that do not build, cannot read the scenario or fail in another way
// are skipped (exit code 125).
#include <signal.h>

#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "reports/history/json_reader.h"
#include "reports/history/json_writer.h"
#include "sim/campaign/sweep/host.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"
#include "sim/explain/failure.h"

namespace wringer::cli {
namespace {

namespace fs = std::filesystem;

constexpr char kBuild[] =
    "cmake --preset release && ninja -C build/release wringer";
constexpr char kTool[] = "build/release/sim/cli/wringer";

std::string BuildOf(const BisectOptions& options) {
  return options.build.empty() ? kBuild : options.build;
}

sim::Ended Git(const std::string& folder, std::vector<std::string> words) {
  words.insert(words.begin(), {"git", "-C", folder});
  return sim::RunProgram(
      {.words = std::move(words), .folder = "", .capture = true});
}

// The revision checked out in a directory, as "1a2b3c4 subject".
std::string CommitLine(const std::string& folder) {
  const sim::Ended log = Git(folder, {"log", "-1", "--format=%h %s"});
  return log.ok() ? log.out.substr(0, log.out.find('\n')) : "?";
}

// Returns the violations in the output of `run --json`. Returns an empty list
// for any other text.
std::vector<std::string> ViolationsIn(const std::string& document,
                                      bool with_waived = true) {
  std::vector<std::string> ids;
  const auto run = reports::ParseJson(document);
  const reports::Json* verdict = run.ok() ? run->Find("verdict") : nullptr;
  const reports::Json* all =
      verdict != nullptr ? verdict->Find("violations") : nullptr;
  if (all == nullptr) return ids;
  for (const reports::Json& one : all->items) {
    const reports::Json* waived = one.Find("waived");
    if (waived == nullptr) waived = one.Find("excused");  // before 0.2.0
    if (!with_waived && waived != nullptr && waived->boolean) continue;
    const reports::Json* id = one.Find("id");
    if (id != nullptr) ids.push_back(id->text);
  }
  return ids;
}

std::vector<std::string> RunWords(const BisectOptions& options) {
  std::vector<std::string> words = {options.tool.empty() ? kTool : options.tool,
                                    "run", options.scenario, "--json"};
  if (words[0][0] != '/') words[0] = absl::StrCat("./", words[0]);
  if (options.seed) {
    words.push_back("--seed");
    words.push_back(sim::SeedText(*options.seed));
  }
  sim::AppendSetFlags(options.settings, &words);
  return words;
}

int Skip(const std::string& why) {
  Err(absl::StrCat("wringer:   ", why, "; skipped\n"));
  return sim::kCannotJudge;
}

std::string ExpectedViolation(const BisectOptions& options) {
  const sim::ParseResult file = sim::Load(options.scenario, options.settings);
  return file.ok() ? file.scenario->expect.violation.value_or("") : "";
}

// Turns the result of `wringer run` into kHeld, kFinding or kCannotJudge. Skips
// a revision that shows a violation other than the wanted one, because that is
// a different bug.
int JudgeAnswer(const BisectOptions& options, const sim::Ended& ended) {
  // A crash of the engine is a finding, too: 134 is abort, 139 a segmentation
  // fault. A kill from outside, for example for lack of memory, is not.
  const bool died = ended.code >= 128 && ended.code != 128 + SIGKILL &&
                    ended.code != 128 + SIGTERM;
  if (ended.code != sim::kHeld && ended.code != sim::kFinding && !died) {
    return Skip(absl::StrCat("exited with code ", ended.code, ": no verdict"));
  }
  const std::string expected = ExpectedViolation(options);
  std::vector<std::string> ids = ViolationsIn(ended.out);
  const bool shown = absl::c_linear_search(ids, expected);
  if (!expected.empty() &&
      (options.violation.empty() || options.violation == expected)) {
    if (died && expected != "engine/crash") {
      return Skip(absl::StrCat("crashes instead of showing ", expected));
    }
    const auto others = ViolationsIn(ended.out, /*with_waived=*/false);
    if (!shown && !others.empty()) {
      return Skip(absl::StrCat("shows ", others[0], " instead of ", expected));
    }
    Err(absl::StrCat("wringer:   ", shown || died ? "shows " : "does not show ",
                     expected, "\n"));
    return shown || died ? sim::kFinding : sim::kHeld;
  }
  if (ended.code == sim::kHeld) {
    Err("wringer:   passes\n");
    return sim::kHeld;
  }
  if (!expected.empty() && !shown) ids.emplace_back(sim::kNotSeen);
  if (died) ids = {"engine/crash"};
  const bool other = !options.violation.empty() &&
                     !absl::c_linear_search(ids, options.violation);
  if (other) {
    return Skip(absl::StrCat("fails with a violation other than ",
                             options.violation, ": ",
                             absl::StrJoin(ids, ", ")));
  }
  Err(absl::StrCat("wringer:   fails: ", absl::StrJoin(ids, ", "), "\n"));
  if (!ids.empty()) Out(ids[0] + "\n");
  return sim::kFinding;
}

// Builds and judges the revision in the current directory: kHeld, kFinding or
// kCannotJudge. Prints the violation to stdout.
int Step(const BisectOptions& options) {
  Err(absl::StrCat("wringer: ", CommitLine("."), "\n"));
  // stdout is reserved for the violation, so the build writes to stderr.
  const sim::Ended built =
      sim::RunProgram({.words = {"sh", "-c", "exec >&2; " + BuildOf(options)},
                       .folder = "",
                       .capture = false});
  if (!built.ok()) return Skip("does not build");
  return JudgeAnswer(options, sim::RunProgram({.words = RunWords(options),
                                               .folder = "",
                                               .capture = true}));
}

// A temporary git worktree and a copy of the scenario. The destructor removes
// both.
class Workshop {
 public:
  Workshop() = default;
  ~Workshop() {
    if (folder_.empty()) return;
    Git(".", {"worktree", "remove", "--force", tree()});
    std::error_code error;
    fs::remove_all(folder_, error);
  }
  Workshop(const Workshop&) = delete;
  Workshop& operator=(const Workshop&) = delete;

  bool Open(const std::string& revision) {
    std::string name =
        (fs::temp_directory_path() / "wringer-bisect-XXXXXX").string();
    if (::mkdtemp(name.data()) == nullptr) return false;
    folder_ = name;
    return Git(".", {"worktree", "add", "--detach", tree(), revision}).ok();
  }
  std::string tree() const { return folder_ + "/tree"; }
  std::string scenario() const { return folder_ + "/scenario.toml"; }

 private:
  std::string folder_;
};

// "abc1234 Subject" of the first bad commit, or "" if git gave none.
std::string FirstBad(const std::string& tree) {
  const sim::Ended log = Git(tree, {"bisect", "log"});
  for (const Slice line : absl::StrSplit(log.out, '\n')) {
    constexpr Slice kFirst = "# first bad commit: [";
    if (line.substr(0, kFirst.size()) != kFirst) continue;
    const Slice rest = line.substr(kFirst.size());
    const std::size_t end = rest.find(']');
    return absl::StrCat(rest.substr(0, end), rest.substr(end + 1));
  }
  return "";
}

// The commit that a revision names, or "".
std::string CommitOf(const std::string& revision) {
  const sim::Ended ended =
      Git(".", {"rev-parse", "--verify", "--quiet", revision + "^{commit}"});
  return ended.ok() ? ended.out.substr(0, ended.out.find('\n')) : "";
}

// One bisection in its own worktree.
class Search {
 public:
  Search(const CommonOptions& common, BisectOptions options)
      : common_(common), options_(std::move(options)) {}

  int Run() {
    if (const int code = Prepare(); code != sim::kHeld) return code;
    // Test the good and the bad revision first, to report a wrong choice early.
    if (const int code = TryEnd(true); code != sim::kHeld) return code;
    if (const int code = TryEnd(false); code != sim::kHeld) return code;
    sim::Ended told =
        Git(workshop_.tree(), {"bisect", "start", options_.bad, options_.good});
    if (!told.ok()) {
      return PrintError("git cannot bisect between these revisions",
                        "is the good one an ancestor of the bad one?");
    }
    while (told.ok() && FirstBad(workshop_.tree()).empty()) {
      Err(absl::StrCat("wringer: ", told.out.substr(0, told.out.find('\n')),
                       "\n"));
      const int code = Try(nullptr);
      if (interrupted != 0) return Interrupted();
      const char* word = code == sim::kHeld          ? "good"
                         : code == sim::kFinding     ? "bad"
                         : code == sim::kCannotJudge ? "skip"
                                                     : nullptr;
      if (word == nullptr) return FailTool(code);
      told = Git(workshop_.tree(), {"bisect", word});
    }
    return Conclude(told.out);
  }

 private:
  int Prepare() {
    if (!workshop_.Open(options_.bad)) {
      PrintError("cannot create a worktree of " + options_.bad,
                 "see git worktree list");
      return sim::kToolFailed;
    }
    const auto text = sim::ReadFile(options_.scenario);
    if (!text.ok()) return PrintError(text.status().message());
    if (!sim::WriteFile(workshop_.scenario(), *text).ok())
      return sim::kToolFailed;
    options_.scenario = workshop_.scenario();
    // On Ctrl-C, the child processes end by themselves, and this process
    // removes the worktree.
    struct sigaction action = {};
    action.sa_handler = OnInterrupt;
    ::sigaction(SIGINT, &action, nullptr);
    ::sigaction(SIGTERM, &action, nullptr);
    return sim::kHeld;
  }

  // Judges the revision that is checked out, in a separate process. Sets
  // `*shown` to the violation that this process prints.
  int Try(std::string* shown) {
    std::vector<std::string> words = {
        sim::OwnPath().string(),
        "bisect",
        options_.scenario,
        "--step",
        "--build",
        BuildOf(options_),
        "--tool",
        options_.tool.empty() ? kTool : options_.tool,
        "--seed",
        sim::SeedText(*options_.seed)};
    sim::AppendSetFlags(options_.settings, &words);
    if (!options_.violation.empty()) {
      words.push_back("--violation");
      words.push_back(options_.violation);
    }
    const sim::Ended ended = sim::RunProgram(
        {.words = words, .folder = workshop_.tree(), .capture = true});
    if (shown != nullptr) *shown = ended.out.substr(0, ended.out.find('\n'));
    return ended.code;
  }

  int TryEnd(bool bad) {
    const std::string& revision = bad ? options_.bad : options_.good;
    Err(absl::StrCat("wringer: trying the ", bad ? "bad" : "good",
                     " revision, which should ", bad ? "fail\n" : "pass\n"));
    const sim::Ended out =
        Git(workshop_.tree(), {"checkout", "--quiet", "--detach", revision});
    if (!out.ok()) return FailTool(out.code);
    std::string shown;
    const int code = Try(&shown);
    if (interrupted != 0) return Interrupted();
    if (bad && options_.violation.empty()) options_.violation = shown;
    if (code == (bad ? sim::kFinding : sim::kHeld)) return sim::kHeld;
    const std::string expected = ExpectedViolation(options_);
    if (code == sim::kHeld && !expected.empty() &&
        (options_.violation.empty() || options_.violation == expected)) {
      return PrintError(
          absl::StrCat(revision, " does not show ", expected,
                       ", which the file expects"),
          absl::StrCat(
              "to find the commit that made it disappear, add --violation ",
              sim::kNotSeen));
    }
    PrintError(absl::StrCat(revision, code == sim::kCannotJudge
                                          ? " gives no verdict for the scenario"
                                      : bad ? " does not fail"
                                            : " already fails"),
               "choose other revisions, or specify --seed");
    return code == sim::kCannotJudge ? sim::kCannotJudge : sim::kUsage;
  }

  static int FailTool(int code) {
    PrintError(absl::StrCat("a bisection step exited with code ", code),
               "see its output above; there is no result");
    return sim::kToolFailed;
  }

  static int Interrupted() {
    Err("wringer: interrupted; the worktree was removed\n");
    return sim::kInterrupted;
  }

  // `told` is the last output of git. If only skipped revisions are left, that
  // output lists them.
  int Conclude(const std::string& told) const {
    const std::string first = FirstBad(workshop_.tree());
    std::vector<std::string> left;
    for (const Slice line : absl::StrSplit(told, '\n')) {
      if (first.empty() && line.size() >= 40 &&
          line.find_first_not_of("0123456789abcdef") == Slice::npos) {
        left.emplace_back(line);
      }
    }
    if (first.empty() && left.empty()) {
      return PrintError("git has stopped the search; see its message above",
                        "if the merge base is bad, give a --good that is an "
                        "ancestor of the bad revision");
    }
    if (common_.json) {
      std::string out;
      reports::JsonWriter json(&out);
      json.Object().Field("format", "wringer-bisect-1");
      const std::size_t space = first.find(' ');
      json.Field("first_bad", Slice(first).substr(0, space));
      json.Field("subject", space == std::string::npos
                                ? Slice()
                                : Slice(first).substr(space + 1));
      json.Field("violation", options_.violation);
      json.Field("left", left).End();
      Out(out + "\n");
    } else if (!first.empty()) {
      Out(absl::StrCat("first bad commit: ", first, "\n"));
    } else {
      Out("INCONCLUSIVE   only skipped revisions are left between good and "
          "bad. It could be any of\n");
      for (const std::string& commit : left) Out("  " + commit + "\n");
    }
    return first.empty() ? sim::kInconclusive : sim::kHeld;
  }

  const CommonOptions& common_;
  BisectOptions options_;
  Workshop workshop_;
};

}  // namespace

int Bisect(const CommonOptions& common, const BisectOptions& options) {
  if (options.step) return Step(options);
  if (options.good.empty()) {
    return PrintError("bisect requires a revision in which the scenario passed",
                      "give --good REV");
  }
  const auto scenario =
      LoadOrPrintError(common, options.scenario, options.settings);
  if (!scenario) return sim::kUsage;
  const bool seeded =
      options.seed || scenario->seed || std::getenv("WRINGER_SEED") != nullptr;
  if (!seeded) {
    return PrintError(
        "the scenario does not set a seed, so each revision would use a "
        "different one",
        "give the --seed of a run that failed");
  }
  // Resolve names to commits, because HEAD means another commit in the
  // worktree.
  BisectOptions commits = options;
  commits.good = CommitOf(options.good);
  commits.bad = CommitOf(options.bad);
  if (commits.good.empty() || commits.bad.empty()) {
    return PrintError(
        absl::StrCat("unknown git revision \"",
                     commits.good.empty() ? options.good : options.bad, "\""),
        "run this inside the checkout");
  }
  commits.seed = ChooseSeed(options.seed, *scenario);
  if (commits.violation.empty() && scenario->capsule) {
    commits.violation = scenario->capsule->violation;
  }
  return Search(common, std::move(commits)).Run();
}

}  // namespace wringer::cli
