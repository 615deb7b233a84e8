// Glob patterns as in Redis: `*`, `?`, `[abc]`, `[^a-c]`, and `\` to escape the
// next character.
#ifndef WR_ENGINE_GATEWAY_GLOB_H_
#define WR_ENGINE_GATEWAY_GLOB_H_

#include <string>

#include "engine/base/slice.h"

namespace wringer::gateway {

bool Matches(Slice pattern, Slice text);
// Returns the literal prefix of the pattern, with which every match begins.
std::string PrefixOf(Slice pattern);

// True if matching could block the node for a long time. That time grows with
// the length of the pattern after its prefix. Reply with kPatternTooLong then.
bool IsTooLong(Slice pattern);
inline constexpr char kPatternTooLong[] =
    "ERR pattern too long: at most 256 bytes from the first wildcard on";

}  // namespace wringer::gateway

#endif  // WR_ENGINE_GATEWAY_GLOB_H_
