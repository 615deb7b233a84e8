// Parses the Redis commands that set, remove or read the expiry time of a key:
// EXPIRE, PERSIST, TTL, GETEX, SETEX and their variants, and the expiry options
// of SET.
//
// A client may say "expire in 10 seconds". The gateway passes this on as a
// duration and does not add its own clock time, because the clocks of nodes
// differ. The leader's clock decides when the 10 seconds begin
// (wire::Command::time). Only a leaderless cluster uses the gateway's clock.
#ifndef WR_ENGINE_SERVER_GATEWAY_EXPIRY_H_
#define WR_ENGINE_SERVER_GATEWAY_EXPIRY_H_

#include <cstdint>
#include <optional>
#include <string>

#include "engine/server/resp/commands.h"
#include "engine/server/resp/parser.h"
#include "engine/txn/batch.h"

namespace wringer::gateway {

inline constexpr char kNotInteger[] =
    "ERR value is not an integer or out of range";

struct TimeUnit {
  std::int64_t ms_per_unit = 1;  // milliseconds per unit
  bool from_now = false;
};
// Returns the unit for EX and PX (a time to live) and for EXAT and PXAT (an
// absolute expiry time). Returns nullopt for other words.
std::optional<TimeUnit> UnitOf(Slice word);

// Parses `text` and sets the expiry time in `*op`. `least` is the smallest
// number that the command allows. `now` is this node's clock, in ms since 1970;
// it is used only to detect overflow. Returns the error for the client, or an
// empty string.
std::string ParseExpiryTime(const resp::CommandInfo& command, Slice text,
                            TimeUnit unit, std::int64_t now, std::int64_t least,
                            txn::Op* op);

// Parses EXPIRE, PERSIST, TTL, GETEX, SETEX or one of their variants, and fills
// `*op` with the operation to execute. The result is:
//   nullopt     `command` is none of these commands
//   ""          success
//   other text  the error message for the client
std::optional<std::string> ParseExpiryCommand(const resp::CommandInfo& command,
                                              const resp::Parser& arguments,
                                              std::int64_t now, txn::Op* op);

// The reply to TTL and its variants: -2 if the key is missing, -1 if it never
// expires.
std::int64_t TtlReply(resp::CommandId command, std::int64_t now,
                      const txn::OpResult& result);

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_EXPIRY_H_
