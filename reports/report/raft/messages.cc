#include "reports/report/raft/messages.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/json_values.h"
#include "reports/history/utf8.h"

namespace wringer::reports::raft {
namespace {

using Words = std::initializer_list<Slice>;

constexpr std::size_t kMaxNameBytes = 40;
// Larger numbers are no terms or indexes, and sums of them could overflow.
constexpr std::int64_t kMaxNumber = std::int64_t{1} << 40;

std::string ShortName(Slice name) {
  return PrintableText(name.substr(0, kMaxNameBytes));
}

// "prev_log_index" and "PrevLogIndex" both become "prevlogindex".
std::string Normalized(Slice name) {
  std::string out;
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isalnum(byte)) out += absl::ascii_tolower(byte);
  }
  return out;
}

bool ContainsAny(Slice text, Words words) {
  return absl::c_any_of(
      words, [text](Slice word) { return absl::StrContains(text, word); });
}

std::optional<std::int64_t> NumberOf(const Json& value) {
  const std::optional<std::int64_t> number = IntegerOf(value);
  if (number < -kMaxNumber || number > kMaxNumber) return std::nullopt;
  return number;
}

// The fields of an object and of the objects directly inside it.
class RpcFields {
 public:
  explicit RpcFields(const Json& body) {
    Add(body);
    for (const Json& item : body.items) Add(item);
  }

  // The first field of this type whose name contains one of `first`, one of
  // `second`, and none of `excluded`. The word "" matches every name. UsedText
  // lists the field unless `meaning` is empty.
  const Json* Find(Json::Type type, Slice meaning, Words first,
                   Words second = {""}, Words excluded = {}) {
    for (const Field& field : fields_) {
      if (field.value->type != type || !ContainsAny(field.key, first) ||
          !ContainsAny(field.key, second) || ContainsAny(field.key, excluded)) {
        continue;
      }
      if (!meaning.empty()) used_.emplace_back(meaning, field.name);
      return field.value;
    }
    return nullptr;
  }

  std::optional<std::int64_t> Number(Slice meaning, Words first,
                                     Words second = {""}, Words excluded = {}) {
    const Json* value =
        Find(Json::Type::kInteger, meaning, first, second, excluded);
    return value == nullptr ? std::nullopt : NumberOf(*value);
  }

  // "term = `term`, commit index = `leaderCommit`".
  std::string UsedText() const {
    return absl::StrJoin(used_, ", ", [](std::string* out, const auto& one) {
      absl::StrAppend(out, one.first, " = `", ShortName(one.second), "`");
    });
  }

 private:
  struct Field {
    Slice name;
    std::string key;
    const Json* value;
  };

  void Add(const Json& object) {
    for (std::size_t i = 0; i < object.names.size(); ++i) {
      fields_.push_back(
          {object.names[i], Normalized(object.names[i]), &object.items[i]});
    }
  }

  std::vector<Field> fields_;
  std::vector<std::pair<Slice, Slice>> used_;
};

constexpr Words kTermWords = {"term", "epoch", "ballot", "view"};
constexpr Words kIndexWords = {"index", "idx", "len", "pos", "slot"};

// An entry is an object with a term, or a list that starts with its term.
Term TermOfEntry(const Json& entry) {
  if (entry.type == Json::Type::kArray && !entry.items.empty()) {
    return NumberOf(entry.items[0]).value_or(0);
  }
  return RpcFields(entry).Number("", kTermWords).value_or(0);
}

bool ReadAppendRequest(RpcFields* fields, Rpc* rpc) {
  const auto index =
      fields->Number("previous index", {"prev", "prefix"}, kIndexWords);
  const auto term =
      fields->Number("previous term", {"prev", "prefix"}, kTermWords);
  if (!index || !term) return false;
  rpc->position = {*term, *index};
  if (const Json* entries = fields->Find(Json::Type::kArray, "entries", {""})) {
    for (const Json& entry : entries->items) {
      rpc->entry_terms.push_back(TermOfEntry(entry));
    }
  }
  rpc->commit_index = fields->Number("commit index", {"commit"});
  return true;
}

bool ReadVoteRequest(RpcFields* fields, Rpc* rpc) {
  const auto term = fields->Number("last term", {"last", "log"}, kTermWords);
  const auto index = fields->Number("last index", {"last", "log"}, kIndexWords);
  if (!index || !term) return false;
  rpc->position = {*term, *index};
  return true;
}

bool ReadResponse(RpcFields* fields, Rpc* rpc) {
  const Json* result =
      fields->Find(Json::Type::kBool, "result", {"grant", "succe", "accept"});
  if (result == nullptr) {
    result = fields->Find(Json::Type::kBool, "result", {""});
  }
  if (result == nullptr) return false;
  rpc->ok = result->boolean !=
            (fields->Find(Json::Type::kBool, "", {"reject"}) == result);
  rpc->match_index =
      fields->Number("acknowledged index", {"match", "ack", "index"}, {""},
                     {"conflict", "next", "commit", "prev"});
  return true;
}

// Returns the fields that it has used. All responses get kVoteResponse for now.
std::string ReadPeerMessage(const Json& body, Rpc* rpc) {
  const std::string type = Normalized(rpc->type);
  RpcFields fields(body);
  // The term of a pre-vote is only a proposal.
  const Json* pre_vote = fields.Find(Json::Type::kBool, "", {"prevote"});
  if (absl::StrContains(type, "prevote") || (pre_vote && pre_vote->boolean)) {
    return "";
  }
  if (absl::StrContains(type, "snapshot")) {
    rpc->kind = Rpc::kSnapshot;
    return "";
  }
  rpc->term = fields.Number("term", kTermWords, {""},
                            {"prev", "prefix", "last", "log", "conflict"});
  if (rpc->term && ReadAppendRequest(&fields, rpc)) {
    rpc->kind = Rpc::kAppendRequest;
  } else if (RpcFields response = fields; ReadResponse(&response, rpc)) {
    rpc->kind = Rpc::kVoteResponse;
    return response.UsedText();
  } else if (rpc->term && ReadVoteRequest(&fields, rpc)) {
    rpc->kind = Rpc::kVoteRequest;
  }
  return fields.UsedText();
}

// The number after the first `word` in `text`.
std::optional<std::int64_t> NumberAfter(Slice text, Slice word) {
  const std::size_t at = text.find(word);
  if (at == Slice::npos) return std::nullopt;
  text.remove_prefix(at + word.size());
  std::int32_t number = 0;
  const Slice digits = text.substr(0, text.find_first_not_of("0123456789"));
  if (!absl::SimpleAtoi(digits, &number)) return std::nullopt;
  return number;
}

Rpc ReadLogLine(Slice line) {
  if (absl::StartsWith(line, kExitLinePrefix)) return {.kind = Rpc::kExitLine};
  constexpr Slice kState = "wringer-state ";
  if (const std::size_t at = line.find(kState); at != Slice::npos) {
    return {.kind = Rpc::kRoleLine,
            .type = ShortName(
                absl::StripAsciiWhitespace(line.substr(at + kState.size())))};
  }
  const Slice fact = line.substr(0, line.find(" = "));
  const std::optional<Index> index = NumberAfter(fact, "index ");
  if (!index || !absl::StrContains(fact, "wringer-agree ") ||
      !ContainsAny(fact, {"commit", "applie"})) {
    return {};
  }
  const Term term = NumberAfter(line.substr(fact.size()), "term ").value_or(0);
  return {.kind = Rpc::kCommitLine, .position = {term, *index}};
}

// `used` gets the fields of a message between nodes that were interpreted.
Rpc ReadMessage(const Message& message, std::string* used) {
  if (message.to.empty()) return ReadLogLine(message.text);
  const Json body = JsonOf(message.text);
  Rpc rpc{.type = ShortName(TextMember(body, "type")),
          .msg_id = IntegerMember(body, "msg_id"),
          .in_reply_to = IntegerMember(body, "in_reply_to")};
  if (IsNode(message.from) && IsNode(message.to)) {
    *used = ReadPeerMessage(body, &rpc);
  } else if (message.from == "c0" || message.to == "c0") {
    return rpc;  // `init` and its response
  } else if (absl::StartsWith(message.from, "c")) {
    rpc.kind = Rpc::kClientRequest;
  } else if (absl::StartsWith(message.to, "c")) {
    rpc.kind = Rpc::kClientResponse;
    // The errors 20 and 22 report the state of a key, as a read does.
    const std::int64_t code = IntegerMember(body, "code").value_or(0);
    rpc.ok = rpc.type != "error" || code == 20 || code == 22;
    if (rpc.type == "error") absl::StrAppend(&rpc.type, " ", code);
  }
  return rpc;
}

// Decides for each type of response which kind of request it answers.
void ClassifyResponses(const std::vector<Message>& messages,
                       std::vector<Rpc>* rpcs) {
  // The kinds of the delivered requests, by link and time.
  std::map<std::pair<Slice, Slice>, std::map<std::int64_t, Rpc::Kind>> requests;
  std::map<Slice, std::map<Rpc::Kind, std::size_t>> preceded_by;  // by type
  for (std::size_t i = 0; i < messages.size(); ++i) {
    const Message& message = messages[i];
    const Rpc& rpc = (*rpcs)[i];
    if (rpc.kind == Rpc::kVoteRequest || rpc.kind == Rpc::kAppendRequest) {
      for (const std::int64_t ns : message.arrivals_ns) {
        requests[{message.from, message.to}][ns] = rpc.kind;
      }
    } else if (rpc.kind == Rpc::kVoteResponse) {
      const auto& received = requests[{message.to, message.from}];
      auto last = received.upper_bound(message.ns);
      if (last != received.begin()) ++preceded_by[rpc.type][(--last)->second];
    }
  }
  for (Rpc& rpc : *rpcs) {
    if (rpc.kind != Rpc::kVoteResponse) continue;
    std::map<Rpc::Kind, std::size_t>& counts = preceded_by[rpc.type];
    if (counts[Rpc::kVoteRequest] > counts[Rpc::kAppendRequest]) continue;
    rpc.kind =
        counts[Rpc::kAppendRequest] > 0 ? Rpc::kAppendResponse : Rpc::kOther;
  }
}

}  // namespace

bool IsNode(Slice name) {
  return name.size() > 1 && name[0] == 'n' &&
         name.find_first_not_of("0123456789", 1) == Slice::npos;
}

Protocol InferProtocol(const std::vector<Message>& messages) {
  Protocol protocol;
  std::vector<std::string> used(messages.size());
  for (std::size_t i = 0; i < messages.size(); ++i) {
    protocol.rpcs.push_back(ReadMessage(messages[i], &used[i]));
  }
  ClassifyResponses(messages, &protocol.rpcs);
  for (std::size_t i = 0; i < messages.size(); ++i) {
    const Rpc& rpc = protocol.rpcs[i];
    if (rpc.kind == Rpc::kOther || rpc.kind > Rpc::kAppendResponse) continue;
    // Optional fields may be missing, so keep the most complete example.
    std::string text = absl::StrCat("`", rpc.type, "` (", used[i], ")");
    std::string& known = protocol.inferred_formats[rpc.kind];
    if (text.size() > known.size()) known = std::move(text);
  }
  return protocol;
}

std::string Describe(Position position) {
  if (position.term < 1) return "no entry";
  return absl::StrCat("entry ", position.index, " of term ", position.term);
}

std::string Describe(const Rpc& rpc) {
  std::vector<std::string> parts;
  if (rpc.term) parts.push_back(absl::StrCat("term ", *rpc.term));
  const bool empty = rpc.position.term < 1;
  if (rpc.kind == Rpc::kVoteRequest) {
    parts.push_back(empty ? "empty log" : "last " + Describe(rpc.position));
  } else if (rpc.kind == Rpc::kAppendRequest) {
    const Index first = rpc.position.index + 1;
    parts.push_back(
        rpc.entry_terms.empty() ? "no entries"
        : first == rpc.last_index()
            ? absl::StrCat("entry ", first)
            : absl::StrCat("entries ", first, "-", rpc.last_index()));
    if (!empty) parts.back() += " after " + Describe(rpc.position);
    if (rpc.commit_index)
      parts.push_back(absl::StrCat("commit ", *rpc.commit_index));
  } else if (rpc.kind == Rpc::kVoteResponse) {
    parts.push_back(rpc.ok ? "granted" : "refused");
  } else if (rpc.kind == Rpc::kAppendResponse) {
    parts.push_back(rpc.ok ? "accepted" : "refused");
    if (rpc.match_index)
      parts.push_back(absl::StrCat("index ", *rpc.match_index));
  }
  const std::string name = absl::StrCat("`", rpc.type, "`");
  if (parts.empty()) return name;
  return absl::StrCat(name, " (", absl::StrJoin(parts, ", "), ")");
}

}  // namespace wringer::reports::raft
