#include "sim/systems/maelstrom/protocol/message.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim::maelstrom {

bool IsDefiniteError(std::int64_t code) {
  constexpr std::int64_t kDefinite[] = {1, 10, 11, 12, 14, 20, 21, 22, 30};
  return absl::c_linear_search(kDefinite, code);
}

absl::StatusOr<Envelope> ParseEnvelope(Slice line) {
  absl::StatusOr<Json> json = reports::ParseJson(line);
  if (!json.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("it is not JSON (", json.status().message(),
                     "); write logs to stderr, and each message on one line"));
  }
  if (json->type != Json::Type::kObject) {
    return absl::InvalidArgumentError(
        "it is not a JSON object; write logs to stderr");
  }
  for (const char* name : {"src", "dest"}) {
    if (Member(*json, name).type == Json::Type::kString) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("\"", name, "\" must be a string that names a node"));
  }
  if (Member(*json, "body").type != Json::Type::kObject) {
    return absl::InvalidArgumentError("\"body\" must be an object");
  }
  const auto body = absl::c_find(json->names, "body") - json->names.begin();
  return Envelope{std::string(TextMember(*json, "src")),
                  std::string(TextMember(*json, "dest")),
                  std::move(json->items[std::size_t(body)]),
                  json->Find("id") != nullptr};
}

std::string EnvelopeLine(std::uint64_t id, Slice src, Slice dest, Slice body) {
  return absl::StrCat(R"({"id":)", id, R"(,"src":")", src, R"(","dest":")",
                      dest, R"(","body":)", body, "}");
}

std::string WithId(std::uint64_t id, Slice line) {
  return absl::StrCat(R"({"id":)", id, ",", line.substr(line.find('{') + 1));
}

}  // namespace wringer::sim::maelstrom
