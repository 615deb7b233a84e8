// Patterns as in Redis: `*`, `?`, `[abc]`, `[^a-c]`, and `\` before a character
// that stands for itself.
#ifndef WR_ENGINE_GATEWAY_GLOB_H_
#define WR_ENGINE_GATEWAY_GLOB_H_

#include <string>

#include "engine/base/slice.h"

namespace wringer::gateway {

bool Matches(Slice pattern, Slice text);
// The text with which every match of the pattern begins.
std::string PrefixOf(Slice pattern);

// True if matching could block the node for long: the time grows with the part
// of the pattern after its prefix. The reply is then kPatternTooLong.
bool IsTooLong(Slice pattern);
inline constexpr char kPatternTooLong[] =
    "ERR pattern too long: at most 256 bytes from the first wildcard on";

}  // namespace wringer::gateway

#endif  // WR_ENGINE_GATEWAY_GLOB_H_
