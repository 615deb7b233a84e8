// Helpers for reading and printing the values of a parsed JSON document.
#ifndef WR_REPORTS_HISTORY_JSON_VALUES_H_
#define WR_REPORTS_HISTORY_JSON_VALUES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "reports/history/json_reader.h"

namespace wringer::reports {

// JSON without spaces, with the members of objects in their order.
std::string JsonText(const Json& value);
// The same with sorted members, so that equal values have equal texts.
std::string CanonicalText(const Json& value);
// Null if `text` is not JSON.
Json JsonOf(Slice text);

// A member of an object: null if it is missing; "" or nothing if it has another
// type.
const Json& Member(const Json& object, Slice name);
Slice TextMember(const Json& object, Slice name);
std::optional<std::int64_t> IntegerOf(const Json& value);
inline std::optional<std::int64_t> IntegerMember(const Json& object,
                                                 Slice name) {
  return IntegerOf(Member(object, name));
}

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_JSON_VALUES_H_
