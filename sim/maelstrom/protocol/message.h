// The messages of Maelstrom's protocol: one JSON object on a line, with `src`,
// `dest` and `body` (see "protocol" in the documents of jepsen-io/maelstrom).
#ifndef WR_SIM_MAELSTROM_PROTOCOL_MESSAGE_H_
#define WR_SIM_MAELSTROM_PROTOCOL_MESSAGE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "reports/history/json_reader.h"

namespace wringer::sim::maelstrom {

using reports::Json;

// The codes of errors that have a meaning for us.
inline constexpr std::int64_t kNotSupported = 10;
inline constexpr std::int64_t kMalformedRequest = 12;
inline constexpr std::int64_t kKeyDoesNotExist = 20;
inline constexpr std::int64_t kPreconditionFailed = 22;

// True if a request with this error certainly had no effect.
bool IsDefinite(std::int64_t code);

struct Envelope {
  std::string src;
  std::string dest;
  Json body;  // an object
};

// InvalidArgument says what is wrong with the line. Accepts any bytes.
absl::StatusOr<Envelope> ParseEnvelope(Slice line);
// `body` is JSON text. The names need no escapes.
std::string EnvelopeLine(Slice src, Slice dest, Slice body);

// JSON without spaces, with the members of objects in their order.
std::string JsonText(const Json& value);
// The same with sorted members, so that equal values have equal texts.
std::string CanonicalText(const Json& value);
// REQUIRES: `text` is JSON.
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

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_MAELSTROM_PROTOCOL_MESSAGE_H_
