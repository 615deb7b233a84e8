// The formats are those of the chapter "Frontend/Backend Protocol" in the
// manual of PostgreSQL.
#include "sim/systems/programs/wire/postgres_client.h"

#include <cstdint>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "sim/systems/programs/wire/scram.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint32_t kProtocolVersion = 3 << 16;
constexpr std::uint32_t kClearTextPassword = 3;
constexpr std::uint32_t kSaslBegin = 10;
constexpr std::uint32_t kSaslContinue = 11;
constexpr std::uint32_t kSaslFinal = 12;
constexpr Slice kNulByte("\0", 1);

// After an error whose SQLSTATE begins so, the transaction has not committed:
// conflicts, deadlocks, read-only servers, constraints and mistakes in the SQL.
constexpr Slice kRollbackSqlStates[] = {"40001", "40P01", "25", "23", "42"};

std::string BigEndian(std::size_t n) {
  return {char(n >> 24), char(n >> 16), char(n >> 8), char(n)};
}

// Takes up to `bytes` bytes from `text`.
std::uint32_t TakeBigEndian(Slice* text, std::size_t bytes) {
  std::uint32_t n = 0;
  for (; bytes > 0 && !text->empty(); --bytes, text->remove_prefix(1)) {
    n = n << 8 | static_cast<unsigned char>(text->front());
  }
  return n;
}

std::string FirstColumn(Slice row) {
  TakeBigEndian(&row, 2);  // the number of columns
  const std::uint32_t length = TakeBigEndian(&row, 4);
  return length > row.size() ? "" : std::string(row.substr(0, length));
}

std::string ErrorOfFields(Slice fields) {
  Slice state;
  Slice text;
  for (Slice field : absl::StrSplit(fields, '\0')) {
    if (absl::ConsumePrefix(&field, "C")) {
      state = field;
    } else if (absl::ConsumePrefix(&field, "M")) {
      text = field;
    }
  }
  return absl::StrCat(state, ": ", text);
}

}  // namespace

absl::Status PostgresClient::Send(Slice type, Slice body, Nanos deadline) {
  return SendBytes(type, absl::StrCat(body, kNulByte), deadline);
}

absl::Status PostgresClient::SendBytes(Slice type, Slice body, Nanos deadline) {
  return stream_.Write(absl::StrCat(type, BigEndian(body.size() + 4), body),
                       deadline);
}

absl::StatusOr<PostgresClient::Message> PostgresClient::Receive(
    Nanos deadline) {
  WR_ASSIGN_OR_RETURN(const std::string head, stream_.Read(5, deadline));
  Slice rest = Slice(head).substr(1);
  const std::uint32_t length = TakeBigEndian(&rest, 4);
  if (length < 4)
    return absl::DataLossError("the reply is not in the PostgreSQL protocol");
  WR_ASSIGN_OR_RETURN(std::string body, stream_.Read(length - 4, deadline));
  return Message{head[0], std::move(body)};
}

absl::Status PostgresClient::Authenticate(Slice request, Nanos deadline) {
  const std::uint32_t method = TakeBigEndian(&request, 4);
  if (method == 0 || method == kSaslFinal) return absl::OkStatus();
  if (method == kSaslBegin) {
    const std::string first = ScramFirstMessage();
    return SendBytes(
        "p",
        absl::StrCat("SCRAM-SHA-256", kNulByte, BigEndian(first.size()), first),
        deadline);
  }
  if (method == kSaslContinue) {
    WR_ASSIGN_OR_RETURN(const std::string proof,
                        ScramFinalMessage(request, options_.password));
    return SendBytes("p", proof, deadline);
  }
  if (method == kClearTextPassword) {
    return Send("p", options_.password, deadline);
  }
  return absl::PermissionDeniedError(
      "use the method \"scram-sha-256\", \"password\" or \"trust\" in "
      "pg_hba.conf");
}

absl::Status PostgresClient::Read(Response* response, Nanos deadline) {
  while (true) {
    WR_ASSIGN_OR_RETURN(const Message message, Receive(deadline));
    if (message.type == 'R') {
      WR_RETURN_IF_ERROR(Authenticate(message.body, deadline));
    } else if (message.type == 'S') {
      // These are the tests of libpq for target_session_attrs=read-write.
      for (const Slice name :
           {"in_hot_standby", "default_transaction_read_only"})
        response->standby |=
            message.body == absl::StrCat(name, kNulByte, "on", kNulByte);
    } else if (message.type == 'D') {
      response->rows.push_back(FirstColumn(message.body));
    } else if (message.type == 'E') {
      response->error = ErrorOfFields(message.body);
    } else if (message.type == 'Z') {
      response->in_transaction = message.body != "I";
      return absl::OkStatus();
    }
  }
}

absl::Status PostgresClient::Connect(Nanos deadline) {
  WR_RETURN_IF_ERROR(stream_.Connect(
      options_.servers[next_server_++ % options_.servers.size()], deadline));
  WR_RETURN_IF_ERROR(Send(
      "",
      absl::StrCat(BigEndian(kProtocolVersion), "user", kNulByte, options_.user,
                   kNulByte, "database", kNulByte, options_.database, kNulByte),
      deadline));
  Response response;
  const absl::Status read = Read(&response, deadline);
  if (!response.error.empty()) return absl::UnavailableError(response.error);
  return response.standby
             ? absl::UnavailableError("the server is a standby, or read-only")
             : read;
}

absl::StatusOr<PostgresClient::Rows> PostgresClient::Exchange(Slice sql,
                                                              Nanos deadline) {
  Response response;
  absl::Status status = Send("Q", sql, deadline);
  if (status.ok()) status = Read(&response, deadline);
  if (status.ok() && response.error.empty()) return std::move(response.rows);
  Response rollback;
  const bool is_conflict = absl::StartsWith(response.error, "40");
  if (!status.ok() || !is_conflict ||
      (response.in_transaction && !(Send("Q", "ROLLBACK", deadline).ok() &&
                                    Read(&rollback, deadline).ok()))) {
    stream_.Close();
  }
  if (response.error.empty()) return UnknownEffect(status.message());
  const bool refused = absl::c_any_of(kRollbackSqlStates, [&](Slice state) {
    return absl::StartsWith(response.error, state);
  });
  return refused ? NoEffect(response.error) : UnknownEffect(response.error);
}

absl::StatusOr<PostgresClient::Rows> PostgresClient::Query(Slice sql) {
  const Nanos deadline = runtime_.Monotonic() + options_.timeout;
  const absl::Status ready =
      stream_.idle() ? absl::OkStatus() : Connect(deadline);
  if (ready.ok()) return Exchange(sql, deadline);
  stream_.Close();
  return NoEffect(ready.message());
}

absl::StatusOr<PostgresClient::Rows> PostgresClient::QueryOnSameConnection(
    Slice sql) {
  if (stream_.idle()) {
    return Exchange(sql, runtime_.Monotonic() + options_.timeout);
  }
  stream_.Close();
  return NoEffect("the connection was closed");
}

}  // namespace wringer::sim::guest
