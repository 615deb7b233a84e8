#include "sim/systems/programs/wire/redis_client.h"

#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace wringer::sim::guest {
namespace {

constexpr int kMaxRedirections = 5;
constexpr int kMaxReplyDepth = 16;

// Redis sends these errors before it executes anything.
constexpr Slice kRefusalCodes[] = {
    "READONLY", "LOADING", "MASTERDOWN",  "BUSY",     "NOREPLICAS", "MISCONF",
    "OOM",      "NOAUTH",  "CLUSTERDOWN", "TRYAGAIN", "WRONGTYPE"};

absl::Status NotRespError() {
  return absl::DataLossError("the reply is not in the Redis protocol");
}

bool IsRefusal(Slice code) {
  return code == "MOVED" || code == "ASK" ||
         absl::c_linear_search(kRefusalCodes, code);
}

}  // namespace

absl::StatusOr<RedisReply> RedisClient::ReadReply(int depth, Nanos deadline) {
  using Type = RedisReply::Type;
  WR_ASSIGN_OR_RETURN(const std::string line,
                      stream_.ReadUntil("\r\n", deadline));
  if (line.empty() || depth > kMaxReplyDepth) return NotRespError();
  RedisReply reply{.text = line.substr(1)};
  if (line[0] == '+' || line[0] == '-') {
    reply.type = line[0] == '+' ? Type::kText : Type::kError;
    return reply;
  }
  std::int64_t n = 0;
  if (!absl::SimpleAtoi(reply.text, &n)) return NotRespError();
  if (line[0] == ':') return RedisReply{Type::kInteger, reply.text};
  if (line[0] != '$' && line[0] != '*') return NotRespError();
  if (n < 0) return RedisReply{};
  if (line[0] == '$') {
    WR_ASSIGN_OR_RETURN(reply.text, stream_.Read(std::size_t(n) + 2, deadline));
    reply.text.resize(std::size_t(n));
    reply.type = Type::kText;
    return reply;
  }
  reply = {Type::kArray};
  while (std::int64_t(reply.items.size()) < n) {
    WR_ASSIGN_OR_RETURN(RedisReply item, ReadReply(depth + 1, deadline));
    reply.items.push_back(std::move(item));
  }
  return reply;
}

absl::StatusOr<RedisReply> RedisClient::Exchange(
    const std::vector<std::string>& command, Nanos deadline) {
  std::string request = absl::StrCat("*", command.size(), "\r\n");
  for (const std::string& word : command) {
    absl::StrAppend(&request, "$", word.size(), "\r\n", word, "\r\n");
  }
  WR_RETURN_IF_ERROR(stream_.Write(request, deadline));
  return ReadReply(0, deadline);
}

absl::Status RedisClient::LogIn(Endpoint server, Nanos deadline) {
  WR_RETURN_IF_ERROR(stream_.Connect(server, deadline));
  if (options_.password.empty()) return absl::OkStatus();
  WR_ASSIGN_OR_RETURN(const RedisReply reply,
                      Exchange({"AUTH", options_.password}, deadline));
  return reply.type == RedisReply::Type::kError
             ? absl::PermissionDeniedError(reply.text)
             : absl::OkStatus();
}

// The steps are those of the "Sentinel client spec" of Redis.
absl::Status RedisClient::Connect(Nanos deadline) {
  const Endpoint server =
      options_.servers[next_server_++ % options_.servers.size()];
  if (options_.primary_name.empty()) return LogIn(server, deadline);
  WR_RETURN_IF_ERROR(stream_.Connect(server, deadline));
  WR_ASSIGN_OR_RETURN(
      const RedisReply named,
      Exchange({"SENTINEL", "get-master-addr-by-name", options_.primary_name},
               deadline));
  const std::optional<Endpoint> primary =
      named.items.size() != 2
          ? std::nullopt
          : stack_.Resolve(named.items[0].text + ":" + named.items[1].text);
  if (!primary) return absl::NotFoundError("the Sentinel names no primary");
  WR_RETURN_IF_ERROR(LogIn(*primary, deadline));
  WR_ASSIGN_OR_RETURN(const RedisReply role, Exchange({"ROLE"}, deadline));
  if (role.items.empty() || role.items[0].text != "master") {
    return absl::NotFoundError("the Sentinel names a replica");
  }
  return absl::OkStatus();
}

// `error` is "MOVED 3999 10.0.0.2:6379", or the same with ASK.
absl::Status RedisClient::Redirect(Slice error, Nanos deadline) {
  const std::optional<Endpoint> to =
      stack_.Resolve(error.substr(error.rfind(' ') + 1));
  if (!to) return absl::NotFoundError(error);
  WR_RETURN_IF_ERROR(LogIn(*to, deadline));
  if (error.front() == 'M') return absl::OkStatus();
  return Exchange({"ASKING"}, deadline).status();
}

absl::StatusOr<RedisReply> RedisClient::Call(
    const std::vector<std::string>& command) {
  const Nanos deadline = runtime_.Monotonic() + options_.timeout;
  absl::Status ready = stream_.idle() ? absl::OkStatus() : Connect(deadline);
  for (int redirections = 0; ready.ok(); ++redirections) {
    absl::StatusOr<RedisReply> reply = Exchange(command, deadline);
    if (!reply.ok()) {
      stream_.Close();
      return UnknownEffect(reply.status().message());
    }
    if (reply->type != RedisReply::Type::kError) return reply;
    const Slice error = reply->text;
    const Slice code = error.substr(0, error.find(' '));
    if (code == "MOVED" || code == "ASK") {
      ready = redirections < kMaxRedirections ? Redirect(error, deadline)
                                              : NoEffect(error);
    } else if (IsRefusal(code)) {
      ready = NoEffect(error);
    } else {
      stream_.Close();
      return UnknownEffect(error);
    }
  }
  stream_.Close();
  return NoEffect(ready.message());
}

absl::StatusOr<RedisReply> RedisClient::CallOnSameConnection(
    const std::vector<std::string>& command) {
  if (!stream_.idle()) {
    stream_.Close();
    return NoEffect("the connection was closed");
  }
  absl::StatusOr<RedisReply> reply =
      Exchange(command, runtime_.Monotonic() + options_.timeout);
  if (reply.ok() && reply->type != RedisReply::Type::kError) return reply;
  stream_.Close();
  if (!reply.ok()) return UnknownEffect(reply.status().message());
  const Slice error = reply->text;
  return IsRefusal(error.substr(0, error.find(' '))) ? NoEffect(error)
                                                     : UnknownEffect(error);
}

}  // namespace wringer::sim::guest
