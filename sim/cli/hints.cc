#include "sim/cli/hints.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "engine/base/suggest.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

// What other tools call our commands.
constexpr std::pair<Slice, Slice> kCommandSynonyms[] = {
    {"new", "init"},           {"create", "init"},
    {"test", "fuzz"},          {"simulate", "run"},
    {"minimize", "shrink"},    {"reduce", "shrink"},
    {"reproduce", "replay"},   {"debug", "replay --gdb"},
    {"list", "scenario list"}, {"validate", "scenario check"},
    {"fmt", "scenario fmt"},   {"bugs", "mutants"},
    {"version", "--version"},
};

struct OptionSynonym {
  Slice command;  // empty: any
  Slice option;
  Slice help;
};

constexpr OptionSynonym kOptionSynonyms[] = {
    {"run", "--seeds",
     "`run` takes one --seed; `sweep` runs many, with --seeds"},
    {"sweep", "--seed", "`sweep` takes --seeds A..B; `run` takes one --seed"},
    {"", "--model", "use --set replication.model=NAME"},
    {"", "--nodes", "use --set cluster.nodes=N"},
    {"", "--duration", "use --set run.length=30s"},
    {"", "--verbose", "use -v"},
    {"", "--jobs", "use -j N"},
};

std::string CommandHint(const CLI::App& top, const std::string& word) {
  for (const auto& [usual, ours] : kCommandSynonyms) {
    if (word == usual) return absl::StrCat("did you mean \"", ours, "\"?");
  }
  std::vector<std::string> names;
  for (const CLI::App* command : top.get_subcommands({})) {
    names.push_back(command->get_name());
  }
  const std::vector<Slice> known(names.begin(), names.end());
  return DidYouMean(word, known, "known: " + CommaList(known));
}

std::string OptionHint(const CLI::App& top, const CLI::App& app,
                       const std::string& word) {
  const std::string bare = word.substr(0, word.find('='));
  for (const auto& [command, option, help] : kOptionSynonyms) {
    if (option == bare && (command.empty() || command == app.get_name())) {
      return std::string(help);
    }
  }
  std::vector<std::string> owners;
  for (const CLI::App* command : top.get_subcommands({})) {
    if (command->get_option_no_throw(bare) == nullptr) continue;
    owners.push_back(command->get_name());
  }
  std::vector<std::string> names;
  for (const CLI::Option* option : app.get_options()) {
    for (const std::string& name : option->get_lnames()) {
      names.push_back("--" + name);
    }
  }
  const std::vector<Slice> known(names.begin(), names.end());
  return DidYouMean(bare, known,
                    owners.empty()
                        ? "known: " + CommaList(known)
                        : "it is an option of " + absl::StrJoin(owners, ", "));
}

}  // namespace

int PrintUsageError(const CLI::App& top, const std::vector<std::string>& words,
                    const CLI::ParseError& error) {
  const CLI::App* app = &top;
  if (!top.get_subcommands().empty()) app = top.get_subcommands().front();
  if (app == &top && !words[0].starts_with('-')) {
    return PrintError(absl::StrCat("unknown command \"", words[0], "\""),
                      CommandHint(top, words[0]));
  }
  for (const std::string& word : app->remaining(true)) {
    if (word.size() > 1 && word[0] == '-') {
      return PrintError(
          absl::StrCat("unknown option \"", word, "\" for ", app->get_name()),
          OptionHint(top, *app, word));
    }
  }
  const CLI::Option* const verb = app->get_option_no_throw("verb");
  if (verb != nullptr && verb->get_required() && verb->empty()) {
    return PrintError(absl::StrCat(app->get_name(), " requires a subcommand"),
                      "one of: " + absl::StrReplaceAll(verb->get_option_text(),
                                                       {{"|", ", "}}));
  }
  return PrintError(error.what(), absl::StrCat("see ", sim::ProgramName(), " ",
                                               app->get_name(), " --help"));
}

}  // namespace wringer::cli
