#include "sim/cli/help_texts.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "engine/base/check.h"
#include "engine/base/suggest.h"
#include "sim/cli/commands.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

// "-j", "--seed"
std::vector<std::string> FlagsOf(const CLI::Option& option) {
  std::vector<std::string> flags;
  for (const std::string& name : option.get_snames())
    flags.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) {
    flags.push_back("--" + name);
  }
  return flags;
}

std::vector<std::string> NamesOf(const std::vector<const CLI::App*>& commands) {
  std::vector<std::string> names;
  for (const CLI::App* command : commands) names.push_back(command->get_name());
  return names;
}

// "check dump list"; empty if the command has no verbs.
std::string VerbsOf(const CLI::App& command) {
  const CLI::Option* verb = command.get_option_no_throw("verb");
  if (verb == nullptr) return "";
  return absl::StrReplaceAll(verb->get_option_text(), {{"|", " "}});
}

// ---- the lists of commands and options ----

// A heading, and the commands below it.
constexpr std::pair<Slice, Slice> kCommandGroups[] = {
    {"Everyday commands", "init run fuzz replay compare"},
    {"Work with failures", "shrink verify keep sweep bundle"},
    {"Test other programs and databases", "maelstrom crashcheck check"},
    {"Scenarios and the built-in database",
     "scenario playground mutants query deploy"},
    {"Help", "help doctor"},
    {"For Wringer's maintainers", "score"},
};

// A command with many options, and those that its help lists first.
constexpr std::pair<Slice, Slice> kEverydayOptions[] = {
    {"run", "--seed --set --html --log --json"},
    {"fuzz", "--seeds --for --jobs --set --html --junit --json --seed"},
    {"sweep", "--seeds --for --jobs --set --html --junit --json"},
    {"replay", "--html --log --force --gdb --shell --json"},
    {"shrink", "--for -o --json"},
    {"compare", "--axis --set --seeds --where --best --html --json"},
    {"check", "--model --isolation --html --json"},
    {"crashcheck", "--setup --run --verify --for --html --json"},
    {"maelstrom",
     "--bin --workload --node-count --time-limit --rate --nemesis --seed "
     "--seeds --html --set"},
};

// Leaves only the `everyday` options in the first group of the help.
void GroupOptions(CLI::App* command, Slice everyday) {
  const std::vector<Slice> names = absl::StrSplit(everyday, ' ');
  const CLI::Option* const help = command->get_help_ptr();
  for (CLI::Option* option : command->get_options()) {
    if (option == help || option->get_positional()) continue;
    if (absl::c_linear_search(names, option->get_name())) {
      option->group(help->get_group());
    } else if (option->get_group() == help->get_group()) {
      option->group("More options");
    }
  }
}

class GroupingFormatter final : public CLI::Formatter {
 public:
  // Omits the options that this one needs or excludes. Errors name them.
  std::string make_option_opts(const CLI::Option* option) const override {
    if (!option->get_option_text().empty()) {
      return " " + option->get_option_text();
    }
    if (option->get_type_size() == 0) return "";
    return absl::StrCat(" ", option->get_type_name(),
                        option->get_required() ? " REQUIRED" : "");
  }

  std::string make_subcommands(const CLI::App* app,
                               CLI::AppFormatMode) const override {
    std::string out;
    std::size_t listed = 0;
    const std::vector<const CLI::App*> commands = app->get_subcommands({});
    for (const auto& [heading, names] : kCommandGroups) {
      std::string lines;
      for (const Slice name : absl::StrSplit(names, ' ')) {
        for (const CLI::App* command : commands) {
          if (command->get_name() != name) continue;
          absl::StrAppendFormat(&lines, "  %-12s%s\n", name,
                                command->get_description());
          ++listed;
        }
      }
      if (!lines.empty()) absl::StrAppend(&out, "\n", heading, ":\n", lines);
    }
    WR_CHECK_MSG(listed == commands.size(), "a command is missing in kGroups");
    return out;
  }
};

// ---- the man page ----

constexpr std::pair<sim::ExitCode, Slice> kExitCodes[] = {
    {sim::kHeld, "The command succeeded, and all checks passed."},
    {sim::kFinding, "A run failed a check, or the engine crashed."},
    {sim::kUsage,
     "The command line or the scenario is invalid. Nothing was run."},
    {sim::kNotDeterministic,
     "Two runs with the same seed differ, or a file is from another build."},
    {sim::kInconclusive,
     "There is no verdict, for example because a written step did not happen."},
    {sim::kToolFailed, "Wringer itself failed, for example to write a file."},
    {sim::kSelfTestFailed,
     "A self-test failed (doctor, score, crashcheck --score)."},
    {sim::kCutShort,
     "crashcheck --run found no failure, but a limit cut its search short."},
    {sim::kInterrupted, "The command was interrupted."},
};

// Escapes `text` for troff, so that no line is read as a troff command.
std::string TroffEscaped(const std::string& text) {
  std::string out;
  for (const Slice line : absl::StrSplit(text, '\n')) {
    const bool command =
        absl::StartsWith(line, ".") || absl::StartsWith(line, "'");
    absl::StrAppend(&out, command ? "\\&" : "",
                    absl::StrReplaceAll(line, {{"\\", "\\e"}, {"-", "\\-"}}),
                    "\n");
  }
  return out;
}

void AppendOptions(const CLI::App& app, std::string* out) {
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group().empty()) continue;  // hidden
    const std::vector<std::string> flags = FlagsOf(*option);
    const std::string name =
        flags.empty() ? option->get_name(true) : absl::StrJoin(flags, ", ");
    absl::StrAppend(
        out, ".TP\n.B ", TroffEscaped(name),
        TroffEscaped(option->get_option_text() + option->get_description()));
  }
}

std::string ManPage(const CLI::App& top) {
  std::string out = absl::StrCat(
      ".TH WRINGER 1\n.SH NAME\nwringer \\- ",
      TroffEscaped(top.get_description()),
      ".SH SYNOPSIS\n.B wringer\n.I command\n.RI [ options ]\n.SH COMMANDS\n");
  for (const CLI::App* command : top.get_subcommands({})) {
    absl::StrAppend(&out, ".SS ", TroffEscaped(command->get_name()),
                    TroffEscaped(command->get_description()), ".PP\n",
                    TroffEscaped(CLI::Formatter().make_usage(
                        command, "wringer " + command->get_name())));
    AppendOptions(*command, &out);
    if (command->get_footer().empty()) continue;
    absl::StrAppend(&out, ".PP\n.nf\n", TroffEscaped(command->get_footer()),
                    ".fi\n");
  }
  absl::StrAppend(&out, ".SH EXIT STATUS\n");
  for (const auto& [code, meaning] : kExitCodes) {
    absl::StrAppend(&out, ".TP\n.B ", int{code}, "\n", meaning, "\n");
  }
  return out;
}

// ---- completion ----

std::string BashCompletion(const CLI::App& top) {
  std::string options;
  for (const CLI::App* command : top.get_subcommands({})) {
    std::vector<std::string> flags;
    for (const CLI::Option* option : command->get_options()) {
      for (std::string& flag : FlagsOf(*option)) flags.push_back(flag);
    }
    absl::StrAppend(&options, "    ", command->get_name(), ") words=\"",
                    absl::StrJoin(flags, " "), "\" verbs=\"", VerbsOf(*command),
                    "\" ;;\n");
  }
  return absl::StrCat(
      "_wringer() {\n"
      "  local word=${COMP_WORDS[COMP_CWORD]} words= verbs=\n"
      "  case ${COMP_WORDS[1]} in\n",
      options, "  esac\n  ((COMP_CWORD == 1)) && words=\"",
      absl::StrJoin(NamesOf(top.get_subcommands({})), " "),
      "\"\n"
      "  if ((COMP_CWORD == 1)) || [[ $word == -* ]]; then\n"
      "    COMPREPLY=($(compgen -W \"$words\" -- \"$word\"))\n"
      "  elif ((COMP_CWORD == 2)) && [[ $verbs ]]; then\n"
      "    COMPREPLY=($(compgen -W \"$verbs\" -- \"$word\"))\n"
      "  else\n"
      "    COMPREPLY=($(compgen -f -- \"$word\"))\n"
      "  fi\n"
      "}\n"
      "complete -o filenames -F _wringer wringer\n");
}

std::string FishCompletion(const CLI::App& top) {
  const auto quoted = [](const std::string& text) {
    return absl::StrCat(
        "'", absl::StrReplaceAll(text, {{"\\", "\\\\"}, {"'", "\\'"}}), "'");
  };
  std::string out;
  for (const CLI::App* command : top.get_subcommands({})) {
    const std::string& name = command->get_name();
    absl::StrAppend(&out, "complete -c wringer -n __fish_use_subcommand -f -a ",
                    name, " -d ", quoted(command->get_description()), "\n");
    if (const std::string verbs = VerbsOf(*command); !verbs.empty()) {
      absl::StrAppend(&out, "complete -c wringer -n '__fish_seen_subcommand_",
                      "from ", name, "' -a ", quoted(verbs), "\n");
    }
    for (const CLI::Option* option : command->get_options()) {
      for (const std::string& flag : option->get_lnames()) {
        absl::StrAppend(&out, "complete -c wringer -n '__fish_seen_subcommand_",
                        "from ", name, "' -l ", flag, " -d ",
                        quoted(option->get_description()), "\n");
      }
    }
  }
  return out;
}

struct HelpOptions {
  std::string command;          // empty: help for the whole program
  std::string format = "text";  // or man, bash, zsh or fish
};

// Prints what `options` ask for; returns the exit code.
int PrintHelp(const CLI::App& top, const HelpOptions& options) {
  if (options.format == "man") {
    PrintStdout(ManPage(top));
  } else if (options.format == "fish") {
    PrintStdout(FishCompletion(top));
  } else if (options.format != "text") {
    const bool zsh = options.format == "zsh";
    PrintStdout(
        absl::StrCat(zsh ? "autoload -U +X bashcompinit && bashcompinit\n" : "",
                     BashCompletion(top)));
  } else if (options.command.empty()) {
    // top.help() would describe the command that was called: `help`.
    PrintStdout(top.get_formatter()->make_help(&top, top.get_name(),
                                               CLI::AppFormatMode::Normal));
  } else {
    const std::vector<const CLI::App*> commands = top.get_subcommands({});
    const auto command =
        absl::c_find_if(commands, [&options](const CLI::App* one) {
          return one->get_name() == options.command;
        });
    if (command == commands.end()) {
      const std::vector<std::string> names = NamesOf(commands);
      return PrintError(
          absl::StrCat("unknown command \"", options.command, "\""),
          absl::StrCat("known: ", CommaList({names.begin(), names.end()})));
    }
    PrintStdout((*command)->help(top.get_name()));
  }
  return sim::kHeld;
}

}  // namespace

void AddHelp(CLI::App* top, CommandLine* line) {
  const auto run = [top](const CommonOptions&, const HelpOptions& given) {
    return PrintHelp(*top, given);
  };
  const auto options = std::make_shared<HelpOptions>();
  CLI::App* app = line->Add(
      "help", "Show general help, or the help for a command", run, options);
  app->add_option("command", options->command,
                  "A command, such as run or sweep");
  app->add_option("--format", options->format,
                  "man: a man page for all commands; bash, zsh or fish: a "
                  "completion script")
      ->check(CLI::IsMember({"text", "man", "bash", "zsh", "fish"}));
  top->formatter(std::make_shared<GroupingFormatter>());
  for (CLI::App* command : top->get_subcommands({})) {
    command->formatter(top->get_formatter());
    for (const auto& [name, everyday] : kEverydayOptions) {
      if (command->get_name() == name) GroupOptions(command, everyday);
    }
  }
}

}  // namespace wringer::cli
