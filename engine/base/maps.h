// Ordered containers whose keys are strings, and can be looked up with a Slice.
//
// The project uses std::map and std::set where the order matters. A B-tree of
// Abseil takes more than twice as long to compile for each pair of types, so it
// is only for large maps on a hot path.
#ifndef WR_ENGINE_BASE_MAPS_H_
#define WR_ENGINE_BASE_MAPS_H_

#include <functional>
#include <map>
#include <set>
#include <string>

namespace wringer {

template <typename Value>
using StringMap = std::map<std::string, Value, std::less<>>;
using StringSet = std::set<std::string, std::less<>>;

}  // namespace wringer

#endif  // WR_ENGINE_BASE_MAPS_H_
