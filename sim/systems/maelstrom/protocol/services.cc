#include "sim/systems/maelstrom/protocol/services.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"

namespace wringer::sim::maelstrom {
namespace {

// How many changes a node of seq-kv may lag behind.
constexpr std::uint64_t kStatesKept = 32;

std::string ErrorMembers(std::int64_t code, Slice text) {
  return absl::StrCat(R"("type":"error","code":)", code, R"(,"text":")", text,
                      "\"");
}

}  // namespace

std::string Services::HandleRequest(const Envelope& request) {
  const Json* const id = request.body.Find("msg_id");
  return absl::StrCat("{", ReplyMembers(request),
                      id == nullptr ? "" : ",\"in_reply_to\":" + JsonText(*id),
                      "}");
}

std::string Services::ReplyMembers(const Envelope& request) {
  const Json& body = request.body;
  const Slice type = TextMember(body, "type");
  if (request.dest == "lin-tso") {
    if (type != "ts") return ErrorMembers(kNotSupported, "use the type ts");
    return absl::StrCat(R"("type":"ts_ok","ts":)", next_timestamp_++);
  }
  if (type != "read" && type != "write" && type != "cas") {
    return ErrorMembers(kNotSupported, "use the type read, write or cas");
  }
  if (!body.Find("key") || (type == "write" && !body.Find("value")) ||
      (type == "cas" && !body.Find("to"))) {
    return ErrorMembers(kMalformedRequest,
                        "read needs key; write needs key and value; cas needs "
                        "key, from and to");
  }
  const std::string key = CanonicalText(Member(body, "key"));
  if (request.dest == "lin-kv") return ServeLinKv(key, body);
  if (request.dest == "seq-kv") return ServeSeqKv(key, request);
  return ServeLwwKv(key, body);
}

Services::Outcome Services::Apply(const Json& body, const std::string* value) {
  const Slice type = TextMember(body, "type");
  if (type == "write") {
    return {R"("type":"write_ok")", CanonicalText(Member(body, "value"))};
  }
  const bool creates =
      type == "cas" && Member(body, "create_if_not_exists").boolean;
  if (value == nullptr && !creates) {
    return {ErrorMembers(kKeyDoesNotExist, "the key does not exist")};
  }
  if (type == "read") return {R"("type":"read_ok","value":)" + *value};
  if (value != nullptr && *value != CanonicalText(Member(body, "from"))) {
    return {ErrorMembers(kPreconditionFailed, "the key has a different value")};
  }
  return {R"("type":"cas_ok")", CanonicalText(Member(body, "to"))};
}

std::string Services::ServeLinKv(const std::string& key, const Json& body) {
  const auto known = lin_kv_values_.find(key);
  const Outcome outcome =
      Apply(body, known == lin_kv_values_.end() ? nullptr : &known->second);
  if (outcome.written_value) lin_kv_values_[key] = *outcome.written_value;
  return outcome.reply;
}

std::string Services::ServeSeqKv(const std::string& key,
                                 const Envelope& request) {
  std::map<std::uint64_t, std::string>& versions = seq_kv_versions_[key];
  const auto value_in = [&versions](std::uint64_t state) {
    const auto later = versions.upper_bound(state);
    return later == versions.begin() ? nullptr : &std::prev(later)->second;
  };
  std::uint64_t& seen = state_seen_[request.src];
  seen += random_.Below(newest_state_ - seen + 1);
  if (seen + kStatesKept < newest_state_) seen = newest_state_ - kStatesKept;
  const std::string* const old = value_in(seen);
  Outcome outcome = Apply(request.body, old);
  if (!outcome.written_value ||
      (old != nullptr && *old == *outcome.written_value)) {
    return outcome.reply;
  }
  // A change of an old state would contradict what others have seen since.
  outcome = Apply(request.body, value_in(newest_state_));
  if (outcome.written_value) versions[++newest_state_] = *outcome.written_value;
  seen = newest_state_;
  return outcome.reply;
}

std::string Services::ServeLwwKv(const std::string& key, const Json& body) {
  const auto any = [this]() -> Replica& {
    return lww_replicas_[random_.Below(lww_replicas_.size())];
  };
  const Replica& teller = any();
  Replica& listener = any();
  listener.clock = std::max(listener.clock, teller.clock);
  for (const auto& [name, stamped] : teller.values) {
    TimestampedValue& own = listener.values[name];
    if (own < stamped) own = stamped;
  }
  Replica& replica = any();
  const auto known = replica.values.find(key);
  const Outcome outcome = Apply(
      body, known == replica.values.end() ? nullptr : &known->second.value);
  if (outcome.written_value) {
    replica.values[key] = {++replica.clock, *outcome.written_value};
  }
  return outcome.reply;
}

}  // namespace wringer::sim::maelstrom
