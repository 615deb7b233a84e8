#include "sim/systems/programs/wire/etcd_client.h"

#include <algorithm>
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

absl::Status NotHttpError() {
  return absl::DataLossError("the reply is not HTTP");
}

// Returns "" after the last chunk.
absl::StatusOr<std::string> ReadChunk(TcpStream& stream, Nanos deadline) {
  WR_ASSIGN_OR_RETURN(const std::string line,
                      stream.ReadUntil("\r\n", deadline));
  std::uint32_t size = 0;
  if (!absl::SimpleHexAtoi(line, &size)) return NotHttpError();
  WR_ASSIGN_OR_RETURN(std::string chunk, stream.Read(size, deadline));
  // An empty line ends a chunk, and also the trailers after the last one.
  for (std::string rest = "-"; !rest.empty();) {
    WR_ASSIGN_OR_RETURN(rest, stream.ReadUntil("\r\n", deadline));
  }
  return chunk;
}

absl::StatusOr<std::string> ReadChunks(TcpStream& stream, Nanos deadline) {
  for (std::string body;;) {
    WR_ASSIGN_OR_RETURN(const std::string chunk, ReadChunk(stream, deadline));
    if (chunk.empty()) return body;
    body += chunk;
  }
}

std::string HttpPost(Slice path, Slice body) {
  return absl::StrCat("POST ", path, " HTTP/1.1\r\nHost: localhost\r\n",
                      "Content-Length: ", body.size(), "\r\n\r\n", body);
}

// Returns the body of a response with the status 200.
absl::StatusOr<std::string> ReadResponse(TcpStream& stream, Nanos deadline) {
  WR_ASSIGN_OR_RETURN(std::string head, stream.ReadUntil("\r\n\r\n", deadline));
  absl::AsciiStrToLower(&head);
  std::optional<std::uint32_t> length;
  for (Slice line : absl::StrSplit(head, "\r\n")) {
    if (absl::ConsumePrefix(&line, "content-length:") &&
        !absl::SimpleAtoi(line, &length.emplace())) {
      return NotHttpError();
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
reports::Json MemberOrDefault(const reports::Json& object, Slice name) {
  const reports::Json* member = object.Find(name);
  return member == nullptr ? reports::Json() : *member;
}

// The gateway writes 64-bit integers as strings.
std::int64_t Int64Member(const reports::Json& object, Slice name) {
  std::int64_t number = 0;
  return absl::SimpleAtoi(MemberOrDefault(object, name).text, &number) ? number
                                                                       : 0;
}

absl::StatusOr<std::int64_t> RevisionOf(
    const absl::StatusOr<reports::Json>& reply) {
  if (!reply.ok()) return reply.status();
  return Int64Member(MemberOrDefault(*reply, "header"), "revision");
}

EtcdEvent EventOf(const reports::Json& json) {
  const reports::Json pair = MemberOrDefault(json, "kv");
  EtcdEvent event{.revision = Int64Member(pair, "mod_revision"),
                  .deleted = MemberOrDefault(json, "type").text == "DELETE"};
  absl::Base64Unescape(MemberOrDefault(pair, "key").text, &event.key);
  absl::Base64Unescape(MemberOrDefault(pair, "value").text, &event.value);
  return event;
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
    WR_RETURN_IF_ERROR(stream_.Write(HttpPost(path, body), deadline));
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
  const std::vector<reports::Json> found = MemberOrDefault(reply, "kvs").items;
  std::optional<std::string> value;
  if (!found.empty() &&
      !absl::Base64Unescape(MemberOrDefault(found[0], "value").text,
                            &value.emplace())) {
    return UnknownEffect("the value is not in base64");
  }
  return value;
}

absl::StatusOr<std::int64_t> EtcdClient::Put(Slice key, Slice value) {
  return RevisionOf(Post("/v3/kv/put", PutRequest(key, value)));
}

absl::StatusOr<std::int64_t> EtcdClient::Delete(Slice key) {
  return RevisionOf(Post("/v3/kv/deleterange",
                         absl::StrCat("{", BytesField("key", key), "}")));
}

// ---- watches ----

// The watch covers all keys, so every revision but the first has an event.
absl::Status EtcdClient::OpenWatch(std::int64_t from, Nanos deadline) {
  const Slice all("\0", 1);
  watch_buffer_.clear();
  pending_changes_.events.clear();
  watch_revision_ = std::max<std::int64_t>(from - 1, 1);
  WR_RETURN_IF_ERROR(watch_stream_.Connect(server(), deadline));
  WR_RETURN_IF_ERROR(watch_stream_.Write(
      HttpPost(
          "/v3/watch",
          absl::StrCat(R"({"create_request":{)", BytesField("key", all), ",",
                       BytesField("range_end", all), R"(,"start_revision":)",
                       watch_revision_ + 1, "}}")),
      deadline));
  WR_ASSIGN_OR_RETURN(const std::string head,
                      watch_stream_.ReadUntil("\r\n\r\n", deadline));
  return absl::StartsWith(head, "HTTP/1.1 200") ? absl::OkStatus()
                                                : absl::UnavailableError(head);
}

absl::Status EtcdClient::ReadWatch(Nanos deadline) {
  while (!absl::StrContains(watch_buffer_, '\n')) {
    WR_ASSIGN_OR_RETURN(const std::string chunk,
                        ReadChunk(watch_stream_, deadline));
    if (chunk.empty()) return absl::UnavailableError("the watch has ended");
    watch_buffer_ += chunk;
  }
  const std::string line = watch_buffer_.substr(0, watch_buffer_.find('\n'));
  watch_buffer_.erase(0, line.size() + 1);
  WR_ASSIGN_OR_RETURN(const reports::Json response, reports::ParseJson(line));
  const reports::Json result = MemberOrDefault(response, "result");
  if (const std::int64_t compacted = Int64Member(result, "compact_revision")) {
    pending_changes_.compact_revision = compacted;
    return OpenWatch(compacted, deadline);
  }
  if (response.Find("result") == nullptr ||
      MemberOrDefault(result, "canceled").boolean) {
    return absl::UnavailableError(line);
  }
  for (const reports::Json& json : MemberOrDefault(result, "events").items) {
    const EtcdEvent& event =
        pending_changes_.events.emplace_back(EventOf(json));
    watch_revision_ = std::max(watch_revision_, event.revision);
  }
  return absl::OkStatus();
}

absl::StatusOr<EtcdChanges> EtcdClient::ChangesSince(std::int64_t from) {
  WR_ASSIGN_OR_RETURN(
      const std::int64_t current,
      RevisionOf(Post("/v3/kv/range",
                      absl::StrCat("{", BytesField("key", "any"), "}"))));
  const Nanos deadline = runtime_.Monotonic() + options_.timeout;
  absl::Status status;
  if (!watch_stream_.connected() || from == 0 || from < watch_from_) {
    status = OpenWatch(from, deadline);
  }
  watch_from_ = from;
  while (status.ok() && watch_revision_ < current) status = ReadWatch(deadline);
  if (status.ok()) return std::exchange(pending_changes_, {});
  watch_stream_.Close();
  pending_changes_ = {};
  return UnknownEffect(status.message());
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
  return MemberOrDefault(reply, "succeeded").boolean;
}

absl::StatusOr<bool> EtcdClient::IsLeader() {
  WR_ASSIGN_OR_RETURN(const reports::Json reply,
                      Post("/v3/maintenance/status", "{}"));
  const std::string leader = MemberOrDefault(reply, "leader").text;
  return !leader.empty() &&
         leader ==
             MemberOrDefault(MemberOrDefault(reply, "header"), "member_id")
                 .text;
}

}  // namespace wringer::sim::guest
