// Slice, the string view used in the whole project, and its conversion to
// std::string_view.
//
// Debian 12 builds Abseil with its own absl::string_view, which does not
// convert to std::string_view. Use ToStd only where another library (toml++,
// CLI11, std) wants the standard type.
#ifndef WR_ENGINE_BASE_SLICE_H_
#define WR_ENGINE_BASE_SLICE_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "absl/strings/string_view.h"

namespace wringer {

using Slice = absl::string_view;

inline std::string_view ToStd(Slice s) { return {s.data(), s.size()}; }

// Ordered containers whose keys can be looked up with a Slice. Abseil's B-trees
// take more than twice as long to compile, so use them only for large maps.
template <typename Value>
using StringMap = std::map<std::string, Value, std::less<>>;
using StringSet = std::set<std::string, std::less<>>;

}  // namespace wringer

#endif  // WR_ENGINE_BASE_SLICE_H_
