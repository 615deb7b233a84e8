// What is wrong with a scenario or a node's file, where it is, and how to fix
// it.
//
// Lines and columns start at 1; line 0 means the whole file. Columns and
// lengths count characters (code points), as in editors. Schema errors (up to
// 100) are reported together, sorted by line. Syntax errors are reported one at
// a time, because the text after such an error cannot be parsed reliably.
#ifndef WR_ENGINE_SETTINGS_DIAGNOSTIC_H_
#define WR_ENGINE_SETTINGS_DIAGNOSTIC_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"

namespace wringer::settings {

enum class Severity : std::uint8_t { kError, kWarning };

struct Diagnostic {
  Severity severity = Severity::kError;
  std::string file;  // as it was given, or "--set"
  std::uint32_t line = 1;
  std::uint32_t column = 1;
  std::uint32_t length = 1;  // number of carets; at least 1
  std::string message;
  std::string help;
  std::string source_line;  // the text of `line`, shown above the carets
};

struct RenderOptions {
  bool color = false;
};

// Returns the diagnostics as readable text, in the order given:
//
//   error: unknown storage engine "lms"
//     --> s.toml:9:10
//      |
//    9 | engine = "lms"
//      |          ^^^^^
//      = help: did you mean "lsm"? known: btree, lsm, memory
//
// Ends with a newline unless empty. Control characters in the quoted line,
// except tabs, are shown as '?'.
std::string Render(const std::vector<Diagnostic>& diagnostics,
                   const RenderOptions& options = {});

// Returns for example "3 errors, 1 warning; nothing was run", or "" if there
// are no diagnostics.
std::string Summary(const std::vector<Diagnostic>& diagnostics);

bool HasErrors(const std::vector<Diagnostic>& diagnostics);

// True for a byte that continues a character of several bytes.
inline bool IsUtf8Continuation(char c) {
  return (static_cast<unsigned char>(c) & 0xc0) == 0x80;
}

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_DIAGNOSTIC_H_
