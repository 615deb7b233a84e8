// The messages of Maelstrom's protocol: one JSON object on a line, with `src`,
// `dest` and `body` (see "protocol" in the documents of jepsen-io/maelstrom).
#ifndef WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_MESSAGE_H_
#define WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_MESSAGE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "reports/history/json_values.h"

namespace wringer::sim::maelstrom {

using reports::CanonicalText;
using reports::IntegerMember;
using reports::IntegerOf;
using reports::Json;
using reports::JsonOf;
using reports::JsonText;
using reports::Member;
using reports::TextMember;

// The codes of errors that have a meaning for us.
inline constexpr std::int64_t kNotSupported = 10;
inline constexpr std::int64_t kMalformedRequest = 12;
inline constexpr std::int64_t kKeyDoesNotExist = 20;
inline constexpr std::int64_t kPreconditionFailed = 22;
inline constexpr std::int64_t kTxnConflict = 30;

// True if a request with this error certainly had no effect.
bool IsDefiniteError(std::int64_t code);

struct Envelope {
  std::string src;
  std::string dest;
  Json body;  // an object
  bool has_id = false;
};

// InvalidArgument says what is wrong with the line. Accepts any bytes.
absl::StatusOr<Envelope> ParseEnvelope(Slice line);
// `body` is JSON text. The names need no escapes. `id` identifies the message,
// as in Maelstrom.
std::string EnvelopeLine(std::uint64_t id, Slice src, Slice dest, Slice body);
// Adds an `id`, and keeps all other bytes. REQUIRES: ParseEnvelope accepts
// `line`.
std::string WithId(std::uint64_t id, Slice line);

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_MESSAGE_H_
