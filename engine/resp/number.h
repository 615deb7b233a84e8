// Integers as Redis reads them from values and arguments.
#ifndef WR_ENGINE_RESP_NUMBER_H_
#define WR_ENGINE_RESP_NUMBER_H_

#include <cstdint>
#include <optional>

#include "engine/base/slice.h"

namespace wringer::resp {

// Accepts only a 64-bit integer in its shortest form: no space, no '+', no
// leading zero.
std::optional<std::int64_t> ParseInteger(Slice text);

}  // namespace wringer::resp

#endif  // WR_ENGINE_RESP_NUMBER_H_
