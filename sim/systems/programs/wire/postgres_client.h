// A PostgreSQL client that runs in the simulator. It speaks the simple query
// protocol of version 3.0, without TLS, and talks only to a primary.
//
// No call is ever repeated, and each may yield. Errors are as in outcome.h.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_WIRE_POSTGRES_CLIENT_H_
#define WR_SIM_SYSTEMS_PROGRAMS_WIRE_POSTGRES_CLIENT_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/harness/workloads/outcome.h"
#include "sim/linux/net/tcp_stream.h"

namespace wringer::sim::guest {

struct PostgresClientOptions {
  // After a failure, the next one is tried. REQUIRES: not empty.
  std::vector<Endpoint> servers{};
  std::string user{};
  std::string database{};
  std::string password{};
  Nanos timeout = kSecond;  // of one call
};

class PostgresClient {
 public:
  // The first column of each row, as text. NULL is "".
  using Rows = std::vector<std::string>;

  PostgresClient(NetworkStack* stack, PostgresClientOptions options)
      : runtime_(*stack->runtime()),
        options_(std::move(options)),
        stream_(stack) {}

  // Connects if necessary. The message of an error of the server begins with
  // its SQLSTATE. After any error, no transaction is open. Unless it was a
  // conflict, the next call goes to the next server.
  absl::StatusOr<Rows> Query(Slice sql);
  // Like Query, but fails if the connection of the last call has closed, and
  // with it the transaction.
  absl::StatusOr<Rows> QueryOnSameConnection(Slice sql);
  Endpoint server() const { return stream_.remote(); }

 private:
  struct Message {
    char type = 0;
    std::string body;
  };
  // What the server has sent until it was ready for the next query.
  struct Response {
    Rows rows;
    std::string error;  // "40001: could not serialize access"
    bool in_transaction = false;
    bool standby = false;
  };

  absl::Status Connect(Nanos deadline);
  absl::StatusOr<Rows> Exchange(Slice sql, Nanos deadline);
  absl::Status Send(Slice type, Slice body, Nanos deadline);
  absl::Status SendBytes(Slice type, Slice body,
                         Nanos deadline);  // adds no NUL
  absl::StatusOr<Message> Receive(Nanos deadline);
  absl::Status Authenticate(Slice request, Nanos deadline);
  absl::Status Read(Response* response, Nanos deadline);

  NodeRuntime& runtime_;
  const PostgresClientOptions options_;
  TcpStream stream_;
  std::size_t next_server_ = 0;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_SYSTEMS_PROGRAMS_WIRE_POSTGRES_CLIENT_H_
