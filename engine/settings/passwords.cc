#include "engine/settings/passwords.h"

#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace wringer::settings {

void HidePasswords(bool malformed, Slice place,
                   std::vector<Diagnostic>* mistakes) {
  // `requirepass` is the name in Redis. A list of users may have several lines.
  constexpr std::array<Slice, 6> kSigns = {"passw", "requirepass", "user",
                                           ":read", ":write",      ":admin"};
  for (Diagnostic& mistake : *mistakes) {
    // Search the help too: it has the right spelling of a misspelled key.
    const std::string text = absl::AsciiStrToLower(
        mistake.source_line + (malformed ? mistake.help : ""));
    const auto has = [&](Slice sign) { return absl::StrContains(text, sign); };
    if (std::none_of(kSigns.begin(), kSigns.end(), has)) continue;
    mistake.source_line = "(not shown)";
    mistake.column = mistake.length = 1;
    if (!malformed) continue;
    mistake.message = "error in a line that may contain a password";
    mistake.help = absl::StrCat(
        "write password = \"...\" and users = \"...\" at most once, ", place);
  }
}

}  // namespace wringer::settings
