// All commands that wringer supports, in one table (commands.def). The Redis
// command COMMAND shows the table to clients, and the gateway validates
// commands against it.
#ifndef WR_ENGINE_SERVER_RESP_COMMANDS_H_
#define WR_ENGINE_SERVER_RESP_COMMANDS_H_

#include <cstddef>
#include <cstdint>

#include "absl/types/span.h"
#include "engine/base/slice.h"

namespace wringer::resp {

enum class CommandId : std::uint8_t {
#define WR_COMMAND(name, id, ...) id,
#include "engine/server/resp/commands.def"
#undef WR_COMMAND
};

inline constexpr std::size_t kCommandCount = 0
#define WR_COMMAND(...) +1
#include "engine/server/resp/commands.def"
#undef WR_COMMAND
    ;

enum class Access : std::uint8_t {
  kConnection,  // uses no key: executed at once
  kRead,
  kWrite,
  kKeyspace,     // needs many steps; waits for earlier commands
  kTransaction,  // MULTI, EXEC, DISCARD, WATCH, UNWATCH
};

struct CommandInfo {
  Slice name;  // in lower case
  CommandId id;
  int arity;  // arguments, name included; -n: at least n
  Access access;
  // Positions of the keys among the arguments: first, last (negative: from the
  // end), and the step. 0: no keys.
  int first_key;
  int last_key;
  int key_step;
  Slice group;
  Slice summary;

  bool AcceptsCount(std::size_t arguments) const {
    return arity < 0 ? arguments >= std::size_t(-arity)
                     : arguments == std::size_t(arity);
  }
};

// Sorted by name.
absl::Span<const CommandInfo> AllCommands();
// Ignores upper and lower case; null if there is no such command.
const CommandInfo* FindCommand(Slice name);
// Why a command of Redis is not offered, for example "there are no scripts".
// Empty if no reason is listed for this name.
Slice WhyUnsupported(Slice name);

}  // namespace wringer::resp

#endif  // WR_ENGINE_SERVER_RESP_COMMANDS_H_
