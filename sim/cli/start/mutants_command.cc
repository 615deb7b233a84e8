// wringer mutants: lists the planted bugs.
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/planted.h"
#include "reports/history/json_writer.h"
#include "sim/cli/commands.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

std::string MutantsJson(const std::vector<MutantInfo>& mutants) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-mutants-1").Key("mutants").Array();
  for (const MutantInfo& one : mutants) {
    json.Object().Field("name", one.name).Field("source", one.imitated_bug);
    json.Field("about", one.description).End();
  }
  json.End().End();
  return out + "\n";
}

std::string MutantsText(const std::vector<MutantInfo>& mutants,
                        const reports::Style& style) {
  std::string out;
  for (const MutantInfo& one : mutants) {
    absl::StrAppend(&out, style.Colorize(reports::Color::kBold, one.name),
                    one.imitated_bug == "house"
                        ? ""
                        : absl::StrCat("   as in ", one.imitated_bug),
                    "\n");
    for (const std::string& line :
         reports::WrapLines(one.description, style.Columns() - 4)) {
      absl::StrAppend(&out, "    ", line, "\n");
    }
  }
  return absl::StrCat(out, "\nTo test whether the swarm detects one:\n  ",
                      sim::ProgramName(), " score --mutant ", mutants[0].name,
                      "\n");
}

}  // namespace

int ListMutants(const CommonOptions& common, const MutantsOptions& options) {
  const std::string word = absl::AsciiStrToLower(options.filter);
  std::vector<MutantInfo> mutants;
  for (std::size_t i = 0; i < kTotalMutantCount; ++i) {
    const MutantInfo& one = Info(Mutant(i));
    const std::string all =
        absl::StrCat(one.name, " ", one.imitated_bug, " ", one.description);
    if (absl::StrContains(absl::AsciiStrToLower(all), word))
      mutants.push_back(one);
  }
  if (mutants.empty()) {
    return PrintError(
        absl::StrCat("no planted bug mentions \"", options.filter, "\""),
        "omit the word to list all");
  }
  PrintStdout(common.json ? MutantsJson(mutants)
                          : MutantsText(mutants, StyleFor(common, 1)));
  return sim::kHeld;
}

}  // namespace wringer::cli
