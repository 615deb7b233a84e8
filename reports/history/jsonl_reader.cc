#include <charconv>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "reports/history/exchanges.h"
#include "reports/history/json_reader.h"
#include "reports/history/jsonl.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

// The members of one line. Records which members were read, so that Done() can
// report unknown ones. Only the first error is kept.
class Fields {
 public:
  explicit Fields(const Json& object) : object_(object) {}

  const Json* Optional(Slice name) {
    const Json* value = object_.Find(name);
    if (value != nullptr) consumed_.push_back(value);
    return value;
  }

  const Json* Required(Slice name) {
    const Json* value = Optional(name);
    if (value == nullptr) Fail(absl::StrCat("missing \"", name, "\""));
    return value;
  }

  void Fail(Slice problem) {
    if (problem_.empty()) problem_ = std::string(problem);
  }
  bool failed() const { return !problem_.empty(); }

  void FailWrongType(Slice name, Slice wanted) {
    Fail(absl::StrCat("\"", name, "\" must be ", wanted));
  }

  std::uint64_t Uint(Slice name, std::uint64_t most, bool needed = true,
                     std::uint64_t otherwise = 0) {
    const Json* value = needed ? Required(name) : Optional(name);
    std::uint64_t number = otherwise;
    if (value != nullptr && (!value->GetUint(&number) || number > most)) {
      FailWrongType(name, absl::StrCat("an integer from 0 to ", most));
      return otherwise;
    }
    return number;
  }

  std::int64_t Ns(Slice name, bool needed, std::int64_t otherwise) {
    const Json* value = needed ? Required(name) : Optional(name);
    std::int64_t number = otherwise;
    if (value != nullptr && !value->GetInt(&number)) {
      FailWrongType(name, "nanoseconds");
    }
    return number;
  }

  Slice Text(Slice name, bool needed) {
    const Json* value = needed ? Required(name) : Optional(name);
    if (value == nullptr) return "";
    if (value->type != Json::Type::kString) FailWrongType(name, "a string");
    return value->text;
  }

  // A text that reports show to people; see PrintableText.
  std::string Printable(Slice name, bool needed) {
    return PrintableText(Text(name, needed));
  }

  bool Bool(Slice name, bool needed, bool otherwise) {
    const Json* value = needed ? Required(name) : Optional(name);
    if (value == nullptr) return otherwise;
    if (value->type != Json::Type::kBool) FailWrongType(name, "true or false");
    return value->boolean;
  }

  std::uint64_t Hex(Slice name, bool needed) {
    const Slice text = Text(name, needed);
    std::uint64_t number = 0;
    const bool given = needed || !text.empty();
    if (given && (text.size() != 16 || !absl::SimpleHexAtoi(text, &number))) {
      FailWrongType(name, "16 hex digits");
    }
    return number;
  }

  Moment Time(Slice name) {
    Moment moment;
    const Json* value = Required(name);
    if (value == nullptr) return moment;
    if (value->type != Json::Type::kArray || value->items.size() != 2 ||
        !value->items[0].GetUint(&moment.seq) ||
        !value->items[1].GetInt(&moment.ns) || moment.seq == kNeverSeq) {
      FailWrongType(name, "[event number, nanoseconds]");
    }
    return moment;
  }

  // Returns the first error; empty if there is none and every member was read.
  std::string Done() {
    for (std::size_t i = 0; i < object_.names.size(); ++i) {
      bool known = false;
      for (const Json* taken : consumed_) {
        known = known || taken == &object_.items[i];
      }
      if (known) continue;
      Fail(absl::StrCat("unknown member \"", object_.names[i], "\""));
    }
    return problem_;
  }

 private:
  const Json& object_;
  std::vector<const Json*> consumed_;
  std::string problem_;
};

class Reader {
 public:
  absl::StatusOr<History> Read(Slice text) {
    std::size_t number = 0;
    for (const Slice line : absl::StrSplit(text, '\n')) {
      ++number;
      if (absl::StripAsciiWhitespace(line).empty()) continue;
      const std::string problem = ReadLine(line);
      if (!problem.empty()) {
        return absl::InvalidArgumentError(
            absl::StrCat("line ", number, ": ", problem));
      }
    }
    if (!started_) return absl::InvalidArgumentError("line 1: missing header");
    if (lines_announced_ && lines_ != *lines_announced_) {
      return absl::InvalidArgumentError(
          absl::StrCat(lines_ < *lines_announced_ ? "the file is truncated"
                                                  : "the file has extra lines",
                       ": expected ", *lines_announced_,
                       " after the header, found ", lines_));
    }
    history_.Seal();
    return std::move(history_);
  }

 private:
  static constexpr std::uint64_t kAny64 = ~std::uint64_t{0};
  static constexpr std::uint64_t kMaxUint32 = 0xffffffff;

  std::string ReadLine(Slice line) {
    absl::StatusOr<Json> json = ParseJson(line);
    if (!json.ok()) return std::string(json.status().message());
    if (json->type != Json::Type::kObject) return "expected an object";
    Fields fields(*json);
    if (!started_) {
      const Slice format = fields.Text("format", true);
      constexpr Slice kFormats[] = {"wringer-history-1", "wringer-history-2",
                                    "wringer-history-3", "wringer-history-4",
                                    "wringer-history-5", "wringer-history-6",
                                    "wringer-history-7"};
      while (version_ < 7 && format != kFormats[version_]) ++version_;
      if (version_++ == 7) {
        fields.FailWrongType("format", "\"wringer-history-1\" to \"...-7\"");
      }
      if (json->Find("lines") != nullptr) {
        lines_announced_ = fields.Uint("lines", kAny64);
      }
      started_ = true;
      return fields.Done();
    }
    ++lines_;
    if (json->Find("op") != nullptr) {
      ReadOp(&fields);
    } else if (json->Find("fault") != nullptr) {
      ReadFault(&fields);
    } else if (json->Find("node_event") != nullptr) {
      ReadNodeEvent(&fields);
    } else if (json->Find("final") != nullptr) {
      ReadFinalState(&fields);
    } else if (version_ >= 3 && json->Find("scan") != nullptr) {
      ReadScan(&fields);
    } else if (version_ >= 4 && json->Find("txn") != nullptr) {
      ReadTxn(&fields);
    } else if (version_ >= 5 && json->Find("role") != nullptr) {
      ReadRole(&fields);
    } else if (version_ >= 2 && json->Find("owners") != nullptr) {
      ReadOwners(&fields);
    } else if (json->Find("replica") != nullptr) {
      ReadReplica(&fields);
    } else if (json->Find("holds") != nullptr) {
      ReadFinalEntry(&fields);
    } else if (version_ < 6 || !ReadLineOfVersion6(*json, &fields)) {
      return "unknown line type; expected one of op, scan, txn, fault, "
             "node_event, role, final, owners, "
             "replica, holds, exchange, requirements, message";
    }
    return fields.Done();
  }

  // The text of the member `name`, or the decoded bytes of `name`_hex.
  static std::string Bytes(Fields* fields, Slice name) {
    const std::string hex_name = absl::StrCat(name, "_hex");
    const Json* hex = fields->Optional(hex_name);
    if (hex == nullptr) return std::string(fields->Text(name, true));
    if (hex->type != Json::Type::kString)
      fields->FailWrongType(hex_name, "a string");
    for (const char c : hex->text) {
      if (!absl::ascii_isxdigit(static_cast<unsigned char>(c))) {
        fields->FailWrongType(hex_name, "hex digits");
      }
    }
    if (hex->text.size() % 2 != 0)
      fields->FailWrongType(hex_name, "an even number of hex digits");
    std::string bytes;
    for (std::size_t i = 0; !fields->failed() && i < hex->text.size(); i += 2) {
      unsigned char byte = 0;
      std::from_chars(&hex->text[i], &hex->text[i] + 2, byte, 16);
      bytes.push_back(static_cast<char>(byte));
    }
    return bytes;
  }

  KeyId Key(Fields* fields) {
    const std::string key = Bytes(fields, "key");
    return fields->failed() ? 0 : history_.InternKey(key);
  }

  // Reads the fields that operations, scans and transactions share. `id` is the
  // name of the member that holds the id. Returns the time of the call.
  template <typename Call>
  Moment ReadCallFields(Slice id, Fields* fields, Call* call) {
    call->op_id = fields->Uint(id, kAny64);
    if (call->op_id == 0 || !seen_.insert(call->op_id).second) {
      fields->FailWrongType(id, "a unique nonzero number");
    }
    call->client =
        static_cast<std::uint32_t>(fields->Uint("client", kMaxUint32));
    const Moment at = fields->Time("call");
    if (!ParseOutcome(fields->Text("outcome", true), &call->outcome)) {
      fields->FailWrongType("outcome", "ok, fail or unknown");
    }
    return at;
  }

  // Reads when the operation returned, or when the client gave up, and passes
  // that time to `complete`. `call` is the time of the call.
  template <typename Complete>
  static void ReadReturnFields(Fields* fields, Outcome outcome, Moment call,
                               const Complete& complete) {
    if (outcome != Outcome::kUnknown) {
      const Moment back = fields->Time("return");
      if (back.seq < call.seq)
        fields->Fail("the operation returns before its call");
      complete(back);
    } else if (const auto ns = fields->Ns("gave_up", false, kNeverNs);
               ns != kNeverNs) {
      complete(Moment{kNeverSeq, ns});
    }
  }

  void ReadOp(Fields* fields) {
    Operation op;
    const Moment call = ReadCallFields("op", fields, &op);
    const Outcome outcome = op.outcome;
    if (!ParseOpKind(fields->Text("kind", true), &op.kind)) {
      fields->FailWrongType("kind", "get, put, delete or cas");
    }
    op.key = Key(fields);
    ReadValues(outcome, fields, &op);
    ReadDetails(fields, &op);
    const OpIndex index = history_.Call(op, call);
    if (op.kind == OpKind::kPut && fields->Optional("color") != nullptr) {
      history_.SetColor(index, fields->Printable("color", true));
    }
    ReadReturnFields(fields, outcome, call,
                     [&](Moment at) { history_.Complete(index, outcome, at); });
  }

  // Reads each item of the array `name`; `read` gets its members.
  template <typename Read>
  static void ForEachItem(Fields* fields, Slice name, Read read) {
    const Json* items = fields->Required(name);
    if (items == nullptr) return;
    if (items->type != Json::Type::kArray)
      fields->FailWrongType(name, "a list");
    for (const Json& item : items->items) {
      Fields inner(item);
      read(&inner);
      if (const std::string problem = inner.Done(); !problem.empty()) {
        fields->Fail(absl::StrCat("in \"", name, "\": ", problem));
      }
    }
  }

  void ReadTxn(Fields* fields) {
    Transaction txn;
    const Moment call = ReadCallFields("txn", fields, &txn);
    const Outcome outcome = txn.outcome;
    txn.node = history_.InternName(fields->Printable("node", false));
    txn.error = history_.InternName(fields->Printable("error", false));
    txn.groups = static_cast<std::uint32_t>(fields->Uint("groups", kMaxUint32));
    txn.attempts =
        static_cast<std::uint32_t>(fields->Uint("attempts", kMaxUint32));
    if (const auto sum = fields->Ns("sum", false, kNeverNs); sum != kNeverNs) {
      txn.expected_sum = sum;
    }
    txn.ttl_ns = fields->Ns("ttl", false, 0);
    absl::flat_hash_set<KeyId> keys;
    ForEachItem(fields, "keys", [&](Fields* key) {
      TxnAccess& access = txn.accesses.emplace_back();
      access.key = Key(key);
      if (!keys.insert(access.key).second) key->Fail("duplicate key");
      access.reads = key->Optional("saw") != nullptr;
      if (access.reads) access.observed_tag = key->Uint("saw", kAny64);
      access.expired = key->Bool("expired", false, false);
      access.number = key->Ns("number", false, 0);
      access.writes = key->Optional("replaced") != nullptr;
      if (access.writes) access.replaced = key->Uint("replaced", kAny64);
    });
    const std::size_t index = history_.CallTxn(std::move(txn), call);
    ReadReturnFields(fields, outcome, call, [&](Moment at) {
      history_.CompleteTxn(index, outcome, at);
    });
  }

  // Returns false if it is a line of another kind.
  bool ReadLineOfVersion6(const Json& line, Fields* fields) {
    if (line.Find("exchange") != nullptr) {
      ReadExchange(fields);
    } else if (line.Find("requirements") != nullptr) {
      ReadRequirements(fields);
    } else if (line.Find("message") != nullptr) {
      ReadMessage(fields);
    } else if (line.Find("between_servers") != nullptr) {
      history_.message_log().between_servers =
          fields->Uint("between_servers", kMaxUint32);
    } else if (line.Find("protocol_error") != nullptr) {
      history_.message_log().error = {
          .message = EarlierMessage(fields, "protocol_error").value_or(0),
          .silent = fields->Bool("silent", true, false),
          .line = Bytes(fields, "line"),
          .problem = fields->Printable("problem", true)};
    } else {
      return false;
    }
    return true;
  }

  std::optional<MessageIndex> EarlierMessage(Fields* fields, Slice name) {
    if (fields->Optional(name) == nullptr) return std::nullopt;
    const std::uint64_t index = fields->Uint(name, kMaxUint32);
    if (index >= history_.message_log().messages.size()) {
      fields->FailWrongType(name, "the index of an earlier message line");
    }
    return index;
  }

  void ReadExchange(Fields* fields) {
    Exchange exchange;
    const Moment call = ReadCallFields("exchange", fields, &exchange);
    const Outcome outcome = exchange.outcome;
    if (!ParseDataType(fields->Text("type", true), &exchange.type)) {
      fields->FailWrongType("type", "a data type, such as set, counter or log");
    }
    if (!ParseExchangeKind(fields->Text("kind", true), &exchange.kind)) {
      fields->FailWrongType(
          "kind", "write, read, cas, txn, commit-offsets or list-offsets");
    }
    if (!ParsePhase(fields->Text("phase", true), &exchange.phase)) {
      fields->FailWrongType("phase", "load, recovery or final");
    }
    exchange.node = history_.InternName(fields->Printable("node", false));
    exchange.error = history_.InternName(fields->Printable("error", false));
    if (const Json* body = fields->Required("request"))
      exchange.request = JsonText(*body);
    if (const Json* body = fields->Optional("response"))
      exchange.response = JsonText(*body);
    exchange.request_message = EarlierMessage(fields, "request_message");
    exchange.response_message = EarlierMessage(fields, "response_message");
    if (const std::string problem = ExchangeFormatError(exchange);
        !problem.empty()) {
      fields->Fail(problem);
    }
    const std::size_t index = history_.CallExchange(std::move(exchange), call);
    ReadReturnFields(fields, outcome, call, [&](Moment at) {
      history_.CompleteExchange(index, outcome, at);
    });
  }

  void ReadRequirements(Fields* fields) {
    const auto limit =
        [fields](Slice name, std::uint64_t max) -> std::optional<std::int64_t> {
      if (fields->Optional(name) == nullptr) return std::nullopt;
      return std::int64_t(fields->Uint(name, max));
    };
    fields->Bool("requirements", true, true);
    history_.requirements() = {
        .isolation = fields->Printable("isolation", false),
        .fresh_reads = fields->Bool("fresh_reads", false, false),
        .queue_order = fields->Bool("queue_order", false, false),
        .min_availability_ppm = limit("min_availability_ppm", 1'000'000),
        .max_messages_per_op = limit("max_messages_per_op", kMaxUint32),
        .max_median_latency_ns = limit("max_median_latency", kNeverNs),
        .max_latency_ns = limit("max_latency", kNeverNs)};
  }

  void ReadMessage(Fields* fields) {
    std::vector<Message>& messages = history_.message_log().messages;
    Message message{.ns = fields->Ns("message", true, 0),
                    .from = fields->Printable("from", true),
                    .to = fields->Printable("to", false),
                    .text = Bytes(fields, "text")};
    if (const Json* arrivals = fields->Optional("arrivals")) {
      if (arrivals->type != Json::Type::kArray)
        fields->FailWrongType("arrivals", "a list of nanoseconds");
      for (const Json& arrival : arrivals->items) {
        if (!arrival.GetInt(&message.arrivals_ns.emplace_back())) {
          fields->FailWrongType("arrivals", "a list of nanoseconds");
        }
      }
    }
    if (!messages.empty() && message.ns < messages.back().ns) {
      fields->Fail("messages must be sorted by time");
    }
    messages.push_back(std::move(message));
  }

  void ReadScan(Fields* fields) {
    Scan scan;
    const Moment call = ReadCallFields("scan", fields, &scan);
    const Outcome outcome = scan.outcome;
    const Json* level = fields->Required("level");
    if (level != nullptr &&
        (level->type != Json::Type::kArray || level->items.size() != 2 ||
         !ParseReadLevel(level->items[0].text, &scan.read_requested) ||
         !ParseReadLevel(level->items[1].text, &scan.read_delivered))) {
      fields->FailWrongType("level", "[asked, given]");
    }
    if (fields->Optional("limit") != nullptr) {
      scan.request = {.begin = Bytes(fields, "from"),
                      .end = Bytes(fields, "to"),
                      .limit = fields->Uint("limit", kAny64),
                      .descending = fields->Bool("descending", true, false)};
    }
    scan.color = history_.InternName(fields->Printable("color", false));
    scan.has_cursor = fields->Bool("cursor", false, false);
    if (fields->Optional("count") != nullptr) {
      scan.count = fields->Uint("count", kAny64);
    }
    scan.other_rows = fields->Uint("other_rows", kAny64, false);
    ForEachItem(fields, "parts",
                [&](Fields* part) { ReadScanPart(part, &scan); });
    ForEachItem(fields, "rows", [&](Fields* row) {
      scan.rows.push_back({.key = Key(row),
                           .tag = row->Uint("tag", kAny64),
                           .digest = row->Hex("value", true)});
    });
    const std::size_t index = history_.CallScan(std::move(scan), call);
    ReadReturnFields(fields, outcome, call, [&](Moment at) {
      history_.CompleteScan(index, outcome, at);
    });
  }

  void ReadScanPart(Fields* fields, Scan* scan) {
    ScanPart& part = scan->parts.emplace_back();
    part.node = history_.InternName(fields->Printable("node", true));
    part.at = fields->Uint("at", kAny64);
    ForEachItem(fields, "keys", [&part](Fields* keys) {
      ScannedKeys& range = part.keys.emplace_back();
      range.begin = Bytes(keys, "from");
      range.end = Bytes(keys, "to");
      range.since = keys->Uint("since", kAny64);
    });
  }

  void ReadValues(Outcome outcome, Fields* fields, Operation* op) {
    const bool cas = op->kind == OpKind::kCas;
    if (op->kind == OpKind::kPut || cas) {
      op->written_digest = fields->Hex("value", true);
    }
    if (cas) op->expected_tag = fields->Uint("expected", kAny64);
    if (outcome != Outcome::kOk || (!cas && op->kind != OpKind::kGet)) return;
    if (cas) op->cas_succeeded = fields->Bool("applied", true, false);
    const Json* saw = fields->Required("saw");
    if (saw == nullptr) return;
    Fields inner(*saw);
    op->tag_known = saw->Find("tag") != nullptr;
    op->observed_tag = inner.Uint("tag", kAny64, false);
    op->found = inner.Bool("found", true, false);
    if (op->found) op->observed_digest = inner.Hex("value", true);
    if (const std::string problem = inner.Done(); !problem.empty()) {
      fields->Fail(absl::StrCat("in \"saw\": ", problem));
    }
  }

  void ReadDetails(Fields* fields, Operation* op) {
    op->node = history_.InternName(fields->Printable("node", false));
    op->error = history_.InternName(fields->Printable("error", false));
    op->attempts =
        static_cast<std::uint8_t>(fields->Uint("attempts", 255, false, 1));
    if (const Json* level = fields->Optional("level"); level != nullptr) {
      if (!ReadLevels(*level, op))
        fields->FailWrongType("level", "[asked, given]");
    }
    if (op->kind == OpKind::kGet &&
        fields->Optional("write_asked") != nullptr &&
        !ParseWriteLevel(fields->Text("write_asked", true),
                         &op->write_requested, &op->copies_requested)) {
      fields->FailWrongType("write_asked", "a write level");
    }
    const Json* place = fields->Optional("witness");
    if (place == nullptr) return;
    std::uint64_t term = 0;
    std::uint64_t sub = ReportedLogPosition::kEndOfEntry;
    const std::vector<Json>& items = place->items;
    const bool sized = place->type == Json::Type::kArray &&
                       (items.size() == 2 || items.size() == 3);
    if (!sized || !items[0].GetUint(&term) || term > kMaxUint32 ||
        !items[1].GetUint(&op->log_position.index) ||
        (items.size() == 3 && (!items[2].GetUint(&sub) || sub > kMaxUint32))) {
      fields->FailWrongType("witness", "[term, index] or [term, index, sub]");
    }
    op->log_position.term = static_cast<std::uint32_t>(term);
    op->log_position.index_in_entry = static_cast<std::uint32_t>(sub);
  }

  static bool ReadLevels(const Json& level, Operation* op) {
    if (level.type != Json::Type::kArray || level.items.size() != 2) {
      return false;
    }
    const Slice asked = level.items[0].text;
    const Slice given = level.items[1].text;
    if (op->kind == OpKind::kGet) {
      return ParseReadLevel(asked, &op->read_requested) &&
             ParseReadLevel(given, &op->read_delivered);
    }
    return ParseWriteLevel(asked, &op->write_requested,
                           &op->copies_requested) &&
           ParseWriteLevel(given, &op->write_delivered, &op->copies_delivered);
  }

  void ReadFault(Fields* fields) {
    FaultWindow fault;
    fault.id = fields->Printable("fault", true);
    fault.kind = fields->Printable("kind", true);
    fault.target = fields->Printable("target", true);
    fault.start_ns = fields->Ns("start", true, 0);
    fault.stop_ns = fields->Ns("stop", false, kNeverNs);
    fault.effective = fields->Bool("effective", true, false);
    fault.effect = fields->Printable("effect", false);
    if (fault.stop_ns < fault.start_ns)
      fields->Fail("the fault stops before it starts");
    history_.AddFault(std::move(fault));
  }

  void ReadNodeEvent(Fields* fields) {
    NodeEvent event;
    if (!ParseNodeEvent(fields->Text("node_event", true), &event.kind)) {
      fields->FailWrongType("node_event",
                            "up, down, paused, resumed or a role");
    }
    event.node = history_.InternName(fields->Printable("node", true));
    event.ns = fields->Ns("ns", true, 0);
    event.term = fields->Uint("term", kAny64, false);
    event.note = fields->Printable("note", false);
    history_.AddNodeEvent(std::move(event));
  }

  void ReadRole(Fields* fields) {
    GroupRole role;
    if (!ParseNodeEvent(fields->Text("role", true), &role.role) ||
        role.role < NodeEventKind::kLeader) {
      fields->FailWrongType("role",
                            "leader, follower, candidate, learner or peer");
    }
    role.node = history_.InternName(fields->Printable("node", true));
    role.ns = fields->Ns("ns", true, 0);
    role.group = static_cast<std::uint32_t>(fields->Uint("group", kMaxUint32));
    role.term = fields->Uint("term", kAny64);
    history_.AddGroupRole(role);
  }

  void ReadFinalState(Fields* fields) {
    FinalState& final_state = history_.final_state();
    if (final_state.recorded) fields->Fail("duplicate final state");
    final_state.recorded = fields->Bool("final", true, true);
    final_state.healed_ns = fields->Ns("healed", true, 0);
    final_state.converged_ns = fields->Ns("converged", false, kNeverNs);
    final_state.limit_ns = fields->Ns("limit", true, 0);
    final_state.at_rest = fields->Bool("at_rest", false, true);
  }

  void ReadOwners(Fields* fields) {
    KeyOwners owners;
    owners.key = Key(fields);
    const Json* nodes = fields->Required("owners");
    if (nodes == nullptr) return;
    for (const Json& node : nodes->items) {
      if (node.type != Json::Type::kString)
        fields->FailWrongType("owners", "names");
      owners.nodes.push_back(history_.InternName(PrintableText(node.text)));
    }
    if (owners.nodes.empty() || nodes->type != Json::Type::kArray)
      fields->FailWrongType("owners", "a list of nodes");
    if (!fields->failed()) {
      history_.final_state().owners.push_back(std::move(owners));
    }
  }

  void ReadReplica(Fields* fields) {
    FinalReplica replica;
    replica.node = history_.InternName(fields->Printable("replica", true));
    replica.applied = fields->Uint("applied", kAny64);
    replica.reachable = fields->Bool("reachable", true, true);
    replica.authoritative = fields->Bool("authoritative", true, false);
    history_.final_state().replicas.push_back(std::move(replica));
  }

  void ReadFinalEntry(Fields* fields) {
    const NameId node = history_.InternName(fields->Printable("holds", true));
    FinalEntry entry;
    entry.key = Key(fields);
    entry.tag = fields->Uint("tag", kAny64);
    entry.found = fields->Bool("found", true, false);
    if (entry.found) entry.digest = fields->Hex("value", true);
    std::vector<FinalReplica>& replicas = history_.final_state().replicas;
    if (replicas.empty() || replicas.back().node != node) {
      fields->Fail("this line must follow the line of its replica");
      return;
    }
    replicas.back().entries.push_back(entry);
  }

  History history_;
  absl::flat_hash_set<Tag> seen_;
  bool started_ = false;
  std::uint64_t lines_ = 0;  // lines read after the header
  std::optional<std::uint64_t> lines_announced_;
  // Version of the format. 2: has "owners" lines; 3: has "scan" lines;
  // 4: has "txn" lines; 5: has "role" lines; 6: has exchanges or messages.
  std::size_t version_ = 0;
};

}  // namespace

absl::StatusOr<History> ReadJsonl(Slice text) { return Reader().Read(text); }

}  // namespace wringer::reports
