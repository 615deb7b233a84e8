// Parses the replies of a server: the client's side of the Redis protocol
// (RESP), in versions 2 and 3.
//
//   Slice bytes = received;
//   Reply reply;
//   while (*TakeReply(&bytes, &reply)) { ... reply.text ... }
//   received.erase(0, received.size() - bytes.size());
#ifndef WR_ENGINE_SERVER_RESP_REPLY_H_
#define WR_ENGINE_SERVER_RESP_REPLY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/base/slice.h"

namespace wringer::resp {

struct Reply {
  enum class Kind : std::uint8_t {
    kSimple,   // "OK"
    kError,    // "ERR syntax error"
    kInteger,  // `number`
    kBulk,     // any bytes; also verbatim strings
    kNull,
    kArray,  // `items`; also sets, and maps: each key is followed by its value
  };
  Kind kind = Kind::kNull;
  std::string text;
  std::int64_t number = 0;
  std::vector<Reply> items;
};

// Removes the first reply from `*bytes`. Returns false, and leaves `*bytes`
// unchanged, if the reply is not complete. Returns kInvalidArgument if the
// bytes are not a reply, nest too deeply, or have a type that Reply::Kind
// lacks.
absl::StatusOr<bool> TakeReply(Slice* bytes, Reply* reply);

// Appends a command, as clients send it.
void AppendCommand(absl::Span<const Slice> words, std::string* out);

}  // namespace wringer::resp

#endif  // WR_ENGINE_SERVER_RESP_REPLY_H_
