// A Redis client that runs in the simulator. It speaks RESP 2, asks Sentinels
// for the primary, and follows MOVED and ASK.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_WIRE_REDIS_CLIENT_H_
#define WR_SIM_SYSTEMS_PROGRAMS_WIRE_REDIS_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/harness/workloads/outcome.h"
#include "sim/linux/net/tcp_stream.h"

namespace wringer::sim::guest {

struct RedisReply {
  enum class Type : std::uint8_t { kNull, kText, kInteger, kArray, kError };
  Type type = Type::kNull;
  std::string text{};  // also of an integer and an error
  std::vector<RedisReply> items{};
};

struct RedisClientOptions {
  // After a failure, the next one is tried. REQUIRES: not empty.
  std::vector<Endpoint> servers{};
  // If not empty, `servers` are Sentinels that monitor a primary of this name.
  std::string primary_name{};
  std::string password{};   // of the servers, not of Sentinels; empty: none
  Nanos timeout = kSecond;  // of one Call
};

class RedisClient {
 public:
  RedisClient(NetworkStack* stack, RedisClientOptions options)
      : stack_(*stack),
        runtime_(*stack->runtime()),
        options_(std::move(options)),
        stream_(stack) {}

  // Sends one command, and never repeats it. After any error, the next
  // call goes to the next server. An error reply is an error
  // as in outcome.h. May yield.
  absl::StatusOr<RedisReply> Call(const std::vector<std::string>& command);
  // Like Call, but only on the connection of the last command, as WAIT and the
  // commands after WATCH need it. An error ends the connection.
  absl::StatusOr<RedisReply> CallOnSameConnection(
      const std::vector<std::string>& command);
  Endpoint server() const { return stream_.remote(); }

 private:
  absl::Status Connect(Nanos deadline);
  absl::Status LogIn(Endpoint server, Nanos deadline);
  absl::Status Redirect(Slice error, Nanos deadline);
  absl::StatusOr<RedisReply> Exchange(const std::vector<std::string>& command,
                                      Nanos deadline);
  absl::StatusOr<RedisReply> ReadReply(int depth, Nanos deadline);

  NetworkStack& stack_;
  NodeRuntime& runtime_;
  const RedisClientOptions options_;
  TcpStream stream_;
  std::size_t next_server_ = 0;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_SYSTEMS_PROGRAMS_WIRE_REDIS_CLIENT_H_
