#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "reports/history/json_writer.h"
#include "reports/history/jsonl.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

class LineWriter {
 public:
  explicit LineWriter(const History& history) : history_(history) {}

  std::string Write() {
    for (OpIndex i = 0; i < history_.size(); ++i) WriteOp(i);
    for (const Scan& scan : history_.scans()) WriteScan(scan);
    for (const Transaction& txn : history_.transactions()) WriteTxn(txn);
    const MessageLog& log = history_.message_log();
    for (const Message& message : log.messages) WriteMessage(message);
    if (!log.messages.empty()) WriteMessageLog(log);
    for (const Exchange& exchange : history_.exchanges())
      WriteExchange(exchange);
    if (history_.requirements() != Requirements()) WriteRequirements();
    for (const FaultWindow& fault : history_.faults()) WriteFault(fault);
    for (const NodeEvent& event : history_.node_events()) WriteNodeEvent(event);
    for (const GroupRole& role : history_.group_roles()) WriteRole(role);
    const FinalState& final_state = history_.final_state();
    if (final_state.recorded) WriteFinalState(final_state);
    return Header() + text_;
  }

 private:
  // The header holds the number of lines that follow, so that readers can
  // detect a truncated file.
  std::string Header() const {
    const bool has_values = !history_.exchanges().empty() ||
                            !history_.message_log().messages.empty() ||
                            history_.requirements() != Requirements();
    const bool has_application_rules =
        history_.requirements().queue_order ||
        std::ranges::count(history_.exchanges(), DataType::kApplication,
                           &Exchange::type) > 0;
    const char* const format =
        has_application_rules                    ? "wringer-history-7"
        : has_values                             ? "wringer-history-6"
        : !history_.group_roles().empty()        ? "wringer-history-5"
        : !history_.transactions().empty()       ? "wringer-history-4"
        : !history_.scans().empty()              ? "wringer-history-3"
        : !history_.final_state().owners.empty() ? "wringer-history-2"
                                                 : "wringer-history-1";
    std::string text;
    JsonWriter json(&text);
    json.Object();
    json.Field("format", format);
    json.Field("lines", lines_).End();
    return text + "\n";
  }

  JsonWriter& Line() { return json_.Object(); }
  void EndLine() {
    json_.End();
    text_.push_back('\n');
    ++lines_;
  }

  // Keys are arbitrary bytes. A key that is not valid UTF-8 is written as hex.
  void BytesField(Slice name, Slice bytes) {
    if (IsUtf8(bytes)) {
      json_.Field(name, bytes);
    } else {
      json_.Field(absl::StrCat(name, "_hex"), absl::BytesToHexString(bytes));
    }
  }
  void KeyField(KeyId key) { BytesField("key", history_.key_name(key)); }

  void WriteTime(Slice name, std::uint64_t seq, std::int64_t ns) {
    json_.Key(name).Array().Uint(seq).Int(ns).End();
  }

  void WriteColor(NameId color) {
    if (color != 0) json_.Field("color", history_.name(color));
  }

  void WriteOp(OpIndex index) {
    const Operation& op = history_.op(index);
    Line().Field("op", op.op_id);
    json_.Field("client", std::uint64_t{op.client});
    json_.Field("kind", OpKindName(op.kind));
    KeyField(op.key);
    CallAndReturn(op);
    if (op.kind == OpKind::kPut || op.kind == OpKind::kCas) {
      json_.Key("value").Hex(op.written_digest);
      WriteColor(history_.color(index));
    }
    if (op.kind == OpKind::kCas) {
      json_.Field("expected", op.expected_tag);
      if (op.outcome == Outcome::kOk) json_.Field("applied", op.cas_succeeded);
    }
    if (op.outcome == Outcome::kOk &&
        (op.kind == OpKind::kGet || op.kind == OpKind::kCas)) {
      WriteObservedVersion(op);
    }
    WriteDetails(op);
    EndLine();
  }

  void WriteObservedVersion(const Operation& op) {
    json_.Key("saw").Object();
    if (op.tag_known) json_.Field("tag", op.observed_tag);
    json_.Field("found", op.found);
    if (op.found) json_.Key("value").Hex(op.observed_digest);
    json_.End();
  }

  void WriteDetails(const Operation& op) {
    if (op.node != 0) json_.Field("node", history_.name(op.node));
    if (op.kind == OpKind::kGet) {
      WriteLevels(op.read_requested != ReadLevel::kNone ||
                      op.read_delivered != ReadLevel::kNone,
                  std::string(ReadLevelName(op.read_requested)),
                  std::string(ReadLevelName(op.read_delivered)));
      if (op.write_requested != WriteLevel::kNone) {
        json_.Field("write_asked",
                    WriteLevelName(op.write_requested, op.copies_requested));
      }
    } else {
      WriteLevels(op.write_requested != WriteLevel::kNone ||
                      op.write_delivered != WriteLevel::kNone,
                  WriteLevelName(op.write_requested, op.copies_requested),
                  WriteLevelName(op.write_delivered, op.copies_delivered));
    }
    if (op.log_position.present()) {
      json_.Key("witness").Array().Uint(op.log_position.term);
      json_.Uint(op.log_position.index);
      if (op.log_position.index_in_entry != ReportedLogPosition::kEndOfEntry)
        json_.Uint(op.log_position.index_in_entry);
      json_.End();
    }
    if (op.attempts != 1) json_.Field("attempts", std::uint64_t{op.attempts});
    if (op.error != 0) json_.Field("error", history_.name(op.error));
  }

  void WriteLevels(bool present, const std::string& asked,
                   const std::string& given) {
    if (!present) return;
    json_.Key("level").Array().String(asked).String(given).End();
  }

  // `call` is an operation, a scan or a transaction.
  template <typename Call>
  void CallAndReturn(const Call& call) {
    WriteTime("call", call.call_seq, call.call_ns);
    json_.Field("outcome", OutcomeName(call.outcome));
    if (call.return_seq != kNeverSeq) {
      WriteTime("return", call.return_seq, call.return_ns);
    } else if (call.return_ns != kNeverNs) {
      json_.Field("gave_up", call.return_ns);
    }
  }

  void WriteTxn(const Transaction& txn) {
    Line().Field("txn", txn.op_id);
    json_.Field("client", std::uint64_t{txn.client});
    CallAndReturn(txn);
    if (txn.node != 0) json_.Field("node", history_.name(txn.node));
    if (txn.error != 0) json_.Field("error", history_.name(txn.error));
    json_.Field("groups", std::uint64_t{txn.groups});
    json_.Field("attempts", std::uint64_t{txn.attempts});
    if (txn.expected_sum) json_.Field("sum", *txn.expected_sum);
    if (txn.ttl_ns != 0) json_.Field("ttl", txn.ttl_ns);
    json_.Key("keys").Array();
    for (const TxnAccess& access : txn.accesses) {
      json_.Object();
      KeyField(access.key);
      if (access.reads) json_.Field("saw", access.observed_tag);
      if (access.expired) json_.Field("expired", true);
      if (access.number != 0) json_.Field("number", access.number);
      if (access.writes) json_.Field("replaced", access.replaced);
      json_.End();
    }
    json_.End();
    EndLine();
  }

  template <typename Number>
  void OptionalField(Slice name, const std::optional<Number>& number) {
    if (number) json_.Key(name).Int(std::int64_t(*number));
  }

  void WriteExchange(const Exchange& exchange) {
    Line().Field("exchange", exchange.op_id);
    json_.Field("client", std::uint64_t{exchange.client});
    json_.Field("type", DataTypeName(exchange.type));
    json_.Field("kind", ExchangeKindName(exchange.kind));
    json_.Field("phase", PhaseName(exchange.phase));
    CallAndReturn(exchange);
    if (exchange.node != 0) json_.Field("node", history_.name(exchange.node));
    if (exchange.error != 0)
      json_.Field("error", history_.name(exchange.error));
    json_.Key("request").Decimal(exchange.request);
    if (!exchange.response.empty())
      json_.Key("response").Decimal(exchange.response);
    OptionalField("request_message", exchange.request_message);
    OptionalField("response_message", exchange.response_message);
    EndLine();
  }

  void WriteRequirements() {
    const Requirements& required = history_.requirements();
    Line().Field("requirements", true);
    if (!required.isolation.empty())
      json_.Field("isolation", required.isolation);
    if (required.fresh_reads) json_.Field("fresh_reads", true);
    if (required.queue_order) json_.Field("queue_order", true);
    OptionalField("min_availability_ppm", required.min_availability_ppm);
    OptionalField("max_messages_per_op", required.max_messages_per_op);
    OptionalField("max_median_latency", required.max_median_latency_ns);
    OptionalField("max_latency", required.max_latency_ns);
    EndLine();
  }

  void WriteMessage(const Message& message) {
    Line().Field("message", message.ns).Field("from", message.from);
    if (!message.to.empty()) {
      json_.Field("to", message.to).List("arrivals", message.arrivals_ns);
    }
    BytesField("text", message.text);
    EndLine();
  }

  void WriteMessageLog(const MessageLog& log) {
    Line().Field("between_servers", log.between_servers);
    EndLine();
    if (!log.error) return;
    Line().Field("protocol_error", std::uint64_t{log.error->message});
    json_.Field("silent", log.error->silent)
        .Field("problem", log.error->problem);
    BytesField("line", log.error->line);
    EndLine();
  }

  void WriteScan(const Scan& scan) {
    Line().Field("scan", scan.op_id);
    json_.Field("client", std::uint64_t{scan.client});
    CallAndReturn(scan);
    WriteLevels(true, std::string(ReadLevelName(scan.read_requested)),
                std::string(ReadLevelName(scan.read_delivered)));
    if (scan.request) WriteScanRequest(*scan.request);
    WriteColor(scan.color);
    if (scan.has_cursor) json_.Field("cursor", true);
    if (scan.count) json_.Field("count", *scan.count);
    if (scan.other_rows > 0) json_.Field("other_rows", scan.other_rows);
    json_.Key("parts").Array();
    for (const ScanPart& part : scan.parts) WriteScanPart(part);
    json_.End().Key("rows").Array();
    for (const ScanRow& row : scan.rows) {
      json_.Object();
      KeyField(row.key);
      json_.Field("tag", row.tag).Key("value").Hex(row.digest).End();
    }
    json_.End();
    EndLine();
  }

  void WriteScanRequest(const ScanRequest& request) {
    json_.Field("limit", request.limit).Field("descending", request.descending);
    BytesField("from", request.begin);
    BytesField("to", request.end);
  }

  void WriteScanPart(const ScanPart& part) {
    json_.Object().Field("node", history_.name(part.node));
    json_.Field("at", part.at).Key("keys").Array();
    for (const ScannedKeys& keys : part.keys) {
      json_.Object();
      BytesField("from", keys.begin);
      BytesField("to", keys.end);
      json_.Field("since", keys.since).End();
    }
    json_.End().End();
  }

  void WriteFault(const FaultWindow& fault) {
    Line().Field("fault", fault.id);
    json_.Field("kind", fault.kind).Field("target", fault.target);
    json_.Field("start", fault.start_ns);
    if (fault.stop_ns != kNeverNs) json_.Field("stop", fault.stop_ns);
    json_.Field("effective", fault.effective);
    if (!fault.effect.empty()) json_.Field("effect", fault.effect);
    EndLine();
  }

  void WriteNodeEvent(const NodeEvent& event) {
    Line().Field("node_event", NodeEventName(event.kind));
    json_.Field("node", history_.name(event.node)).Field("ns", event.ns);
    if (event.term != 0) json_.Field("term", event.term);
    if (!event.note.empty()) json_.Field("note", event.note);
    EndLine();
  }

  void WriteRole(const GroupRole& role) {
    Line().Field("role", NodeEventName(role.role));
    json_.Field("node", history_.name(role.node)).Field("ns", role.ns);
    json_.Field("group", std::uint64_t{role.group}).Field("term", role.term);
    EndLine();
  }

  void WriteFinalState(const FinalState& final_state) {
    Line().Field("final", true).Field("healed", final_state.healed_ns);
    if (final_state.converged_ns != kNeverNs) {
      json_.Field("converged", final_state.converged_ns);
    }
    json_.Field("limit", final_state.limit_ns);
    if (!final_state.at_rest) json_.Field("at_rest", false);
    EndLine();
    for (const KeyOwners& owners : final_state.owners) WriteOwners(owners);
    for (const FinalReplica& replica : final_state.replicas) {
      const Slice node = history_.name(replica.node);
      Line().Field("replica", node).Field("applied", replica.applied);
      json_.Field("reachable", replica.reachable);
      json_.Field("authoritative", replica.authoritative);
      EndLine();
      for (const FinalEntry& entry : replica.entries) {
        Line().Field("holds", node);
        KeyField(entry.key);
        json_.Field("tag", entry.tag).Field("found", entry.found);
        if (entry.found) json_.Key("value").Hex(entry.digest);
        EndLine();
      }
    }
  }

  void WriteOwners(const KeyOwners& owners) {
    Line().Key("owners").Array();
    for (const NameId node : owners.nodes) json_.String(history_.name(node));
    json_.End();
    KeyField(owners.key);
    EndLine();
  }

  const History& history_;
  std::string text_;
  std::uint64_t lines_ = 0;  // number of lines in text_
  JsonWriter json_{&text_};
};

}  // namespace

std::string WriteJsonl(const History& history) {
  return LineWriter(history).Write();
}

}  // namespace wringer::reports
