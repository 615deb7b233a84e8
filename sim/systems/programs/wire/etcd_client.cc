#include "sim/systems/programs/wire/etcd_client.h"

#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"

namespace wringer::sim::guest {
namespace {

absl::Status NotHttp() { return absl::DataLossError("the reply is not HTTP"); }

absl::StatusOr<std::string> ReadChunks(TcpStream& stream, Nanos deadline) {
  std::string body;
  std::uint32_t size = 0;
  do {
    WR_ASSIGN_OR_RETURN(const std::string line,
                        stream.ReadUntil("\r\n", deadline));
    if (!absl::SimpleHexAtoi(line, &size)) return NotHttp();
    WR_ASSIGN_OR_RETURN(const std::string chunk, stream.Read(size, deadline));
    body += chunk;
    // An empty line ends a chunk, and also the trailers after the last one.
    for (std::string rest = "-"; !rest.empty();) {
      WR_ASSIGN_OR_RETURN(rest, stream.ReadUntil("\r\n", deadline));
    }
  } while (size > 0);
  return body;
}

// Returns the body of a response with the status 200.
absl::StatusOr<std::string> ReadResponse(TcpStream& stream, Nanos deadline) {
  WR_ASSIGN_OR_RETURN(std::string head, stream.ReadUntil("\r\n\r\n", deadline));
  absl::AsciiStrToLower(&head);
  std::optional<std::uint32_t> length;
  for (Slice line : absl::StrSplit(head, "\r\n")) {
    if (absl::ConsumePrefix(&line, "content-length:") &&
        !absl::SimpleAtoi(line, &length.emplace())) {
      return NotHttp();
    }
  }
  WR_ASSIGN_OR_RETURN(std::string body, length ? stream.Read(*length, deadline)
                                               : ReadChunks(stream, deadline));
  if (absl::StartsWith(head, "http/1.1 200")) return body;
  return absl::UnavailableError(body);
}

// "key":"a2V5"
std::string BytesField(Slice name, Slice bytes) {
  return absl::StrCat("\"", name, "\":\"", absl::Base64Escape(bytes), "\"");
}

std::string PutRequest(Slice key, Slice value) {
  return absl::StrCat("{", BytesField("key", key), ",",
                      BytesField("value", value), "}");
}

// The gateway leaves out members that have their default value.
reports::Json Member(const reports::Json& object, Slice name) {
  const reports::Json* member = object.Find(name);
  return member == nullptr ? reports::Json() : *member;
}

}  // namespace

absl::StatusOr<reports::Json> EtcdClient::Post(Slice path, Slice body) {
  const Nanos deadline = runtime_.Monotonic() + options_.timeout;
  if (!stream_.idle()) {
    const absl::Status connected = stream_.Connect(
        options_.servers[next_server_++ % options_.servers.size()], deadline);
    if (!connected.ok()) return NoEffect(connected.message());
  }
  const auto exchange = [&]() -> absl::StatusOr<reports::Json> {
    WR_RETURN_IF_ERROR(stream_.Write(
        absl::StrCat("POST ", path, " HTTP/1.1\r\nHost: localhost\r\n",
                     "Content-Length: ", body.size(), "\r\n\r\n", body),
        deadline));
    WR_ASSIGN_OR_RETURN(const std::string text,
                        ReadResponse(stream_, deadline));
    return reports::ParseJson(text);
  };
  absl::StatusOr<reports::Json> reply = exchange();
  if (reply.ok()) return reply;
  stream_.Close();
  return UnknownEffect(reply.status().message());
}

absl::StatusOr<std::optional<std::string>> EtcdClient::Get(Slice key,
                                                           bool serializable) {
  WR_ASSIGN_OR_RETURN(
      const reports::Json reply,
      Post("/v3/kv/range",
           absl::StrCat("{", BytesField("key", key), ",\"serializable\":",
                        serializable ? "true}" : "false}")));
  const std::vector<reports::Json> found = Member(reply, "kvs").items;
  std::optional<std::string> value;
  if (!found.empty() &&
      !absl::Base64Unescape(Member(found[0], "value").text, &value.emplace())) {
    return UnknownEffect("the value is not in base64");
  }
  return value;
}

absl::Status EtcdClient::Put(Slice key, Slice value) {
  return Post("/v3/kv/put", PutRequest(key, value)).status();
}

absl::StatusOr<bool> EtcdClient::CompareAndSet(Slice key, Slice expected,
                                               Slice value) {
  WR_ASSIGN_OR_RETURN(
      const reports::Json reply,
      Post("/v3/kv/txn", absl::StrCat(R"({"compare":[{"target":"VALUE",)",
                                      BytesField("key", key), ",",
                                      BytesField("value", expected),
                                      R"(}],"success":[{"requestPut":)",
                                      PutRequest(key, value), "}]}")));
  return Member(reply, "succeeded").boolean;
}

absl::StatusOr<bool> EtcdClient::IsLeader() {
  WR_ASSIGN_OR_RETURN(const reports::Json reply,
                      Post("/v3/maintenance/status", "{}"));
  const std::string leader = Member(reply, "leader").text;
  return !leader.empty() &&
         leader == Member(Member(reply, "header"), "member_id").text;
}

}  // namespace wringer::sim::guest
