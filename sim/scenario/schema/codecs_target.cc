// Codecs of nodes, zones and targets. Whether a node or zone exists is checked
// later, when the cluster is known (CheckTarget).

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/node_names.h"
#include "engine/base/suggest.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/codecs_special.h"

namespace wringer::sim {
namespace {

constexpr Slice kTargetHelp =
    "a target is a node (\"n1\"), a zone (\"zone:east\") or a role: ";

bool ReadTarget(const DocValue& value, const Field& field, Target* out,
                DiagnosticLog* log) {
  const std::vector<Slice> roles = NamesOf<Role>().All();
  if (!value.is_string()) {
    ReportWrongType(value, field, "a target",
                    absl::StrCat(kTargetHelp, CommaList(roles)), log);
    return false;
  }
  if (auto target = ParseTarget(value.text)) {
    *out = *std::move(target);
    return true;
  }
  std::vector<std::string> hosts;
  for (NodeId node(1); FindNamedNode(NodeName(node)) == node;
       node = NodeId(node.value() + 1)) {
    hosts.push_back(NodeName(node));
  }
  std::vector<Slice> known(hosts.begin(), hosts.end());
  const std::string help =
      hosts.empty() ? absl::StrCat(kTargetHelp, CommaList(roles))
                    : absl::StrCat("a target is a node (", CommaList(known),
                                   ") or a role: ", CommaList(roles));
  known.insert(known.end(), roles.begin(), roles.end());
  log->Error(value.span, absl::StrCat("unknown target \"", value.text, "\""),
             WithSuggestion(value.text, known, help));
  return false;
}

std::string NodeListText(const std::vector<NodeId>& nodes) {
  std::vector<std::string> names;
  for (NodeId node : nodes) {
    names.push_back(NodeName(node));
  }
  return QuotedList(names);
}

// A node may have any host name.
std::string TargetJsonSchema() {
  return absl::StrCat(
      R"({"type": "string", "pattern": "^([A-Za-z0-9_.-]+|zone:.+)$", )",
      R"("examples": ["n1", ")",
      absl::StrJoin(NamesOf<Role>().All(), R"(", ")"), R"("]})");
}

std::string JsonArrayOf(Slice items) {
  return absl::StrCat("{\"type\": \"array\", \"items\": ", items, "}");
}

std::string TargetListText(const std::vector<Target>& targets) {
  std::vector<std::string> names;
  for (const Target& target : targets) {
    names.push_back(TargetName(target));
  }
  return QuotedList(names);
}

}  // namespace

void NodeListCodec::Read(const DocValue& value, const Field& field,
                         std::vector<NodeId>* out, DiagnosticLog* log) {
  if (!value.is_array()) {
    ReportWrongType(value, field, "a list of nodes", "write [\"n1\", \"n2\"]",
                    log);
    return;
  }
  std::vector<NodeId> read;
  for (const DocValue& item : value.items) {
    NodeId node = kNoNode;
    NodeCodec::Read(item, field, &node, log);
    if (node == kNoNode) return;
    if (absl::c_linear_search(read, node)) {
      log->Error(item.span, absl::StrCat(NodeName(node), " is listed twice"),
                 "remove the duplicate");
      return;
    }
    read.push_back(node);
  }
  *out = std::move(read);
}
std::optional<std::string> NodeListCodec::Write(
    const std::vector<NodeId>& value) {
  return NodeListText(value);
}
std::string NodeListCodec::Json(const Field& field) {
  return JsonArrayOf(NodeCodec::Json(field));
}

void ZonesCodec::Read(const DocValue& value, const Field& field,
                      std::vector<Zone>* out, DiagnosticLog* log) {
  if (!value.is_table()) {
    ReportWrongType(value, field, "a table of node lists",
                    "write { east = [\"n1\", \"n2\"], west = [\"n3\"] }", log);
    return;
  }
  std::vector<Zone> read;
  for (const DocEntry& entry : value.entries) {
    if (!IsIdentifier(entry.key)) {
      log->Error(entry.span,
                 absl::StrCat("invalid zone name \"", entry.key, "\""),
                 "use letters, digits, '-', '_' and '.'");
      continue;
    }
    Zone zone{entry.key, {}};
    NodeListCodec::Read(entry.value, field, &zone.nodes, log);
    read.push_back(std::move(zone));
  }
  absl::c_sort(read,
               [](const Zone& a, const Zone& b) { return a.name < b.name; });
  *out = std::move(read);
}
std::optional<std::string> ZonesCodec::Write(const std::vector<Zone>& value) {
  std::vector<std::string> parts;
  for (const Zone& zone : value) {
    parts.push_back(
        absl::StrCat(KeyText(zone.name), " = ", NodeListText(zone.nodes)));
  }
  return InlineTableText(parts);
}
std::string ZonesCodec::Json(const Field& field) {
  return absl::StrCat("{\"type\": \"object\", \"additionalProperties\": ",
                      NodeListCodec::Json(field), "}");
}

void TargetCodec::Read(const DocValue& value, const Field& field, Target* out,
                       DiagnosticLog* log) {
  ReadTarget(value, field, out, log);
}
std::optional<std::string> TargetCodec::Write(const Target& value) {
  return Quoted(TargetName(value));
}
std::string TargetCodec::Json(const Field&) { return TargetJsonSchema(); }

void TargetListCodec::Read(const DocValue& value, const Field& field,
                           std::vector<Target>* out, DiagnosticLog* log) {
  std::vector<Target> read;
  if (!value.is_array()) {
    Target target;
    if (ReadTarget(value, field, &target, log)) {
      *out = {std::move(target)};
    }
    return;
  }
  for (const DocValue& item : value.items) {
    Target target;
    if (ReadTarget(item, field, &target, log)) {
      read.push_back(std::move(target));
    }
  }
  if (value.items.empty()) {
    log->Error(value.span, absl::StrCat("`", field.key, "` must not be empty"),
               absl::StrCat(kTargetHelp, CommaList(NamesOf<Role>().All())));
  }
  *out = std::move(read);
}
std::optional<std::string> TargetListCodec::Write(
    const std::vector<Target>& value) {
  if (value.empty()) {
    return std::nullopt;
  }
  return value.size() == 1 ? Quoted(TargetName(value[0]))
                           : TargetListText(value);
}
std::string TargetListCodec::Json(const Field&) {
  return absl::StrCat("{\"anyOf\": [", TargetJsonSchema(), ", ",
                      JsonArrayOf(TargetJsonSchema()), "]}");
}

void SidesCodec::Read(const DocValue& value, const Field& field,
                      std::vector<std::vector<Target>>* out,
                      DiagnosticLog* log) {
  if (!value.is_array() || value.items.size() < 2) {
    log->Error(
        value.span,
        absl::StrCat("`", field.key, "` takes two or more lists of targets"),
        "write [[\"leader\"], [\"others\"]]");
    return;
  }
  std::vector<std::vector<Target>> read;
  for (const DocValue& item : value.items) {
    if (!item.is_array()) {
      ReportWrongType(item, field, "lists of targets",
                      "put each side in brackets: [[\"leader\"], [\"others\"]]",
                      log);
      return;
    }
    TargetListCodec::Read(item, field, &read.emplace_back(), log);
  }
  *out = std::move(read);
}
std::optional<std::string> SidesCodec::Write(
    const std::vector<std::vector<Target>>& value) {
  if (value.empty()) {
    return std::nullopt;
  }
  std::vector<std::string> sides;
  for (const std::vector<Target>& side : value) {
    sides.push_back(TargetListText(side));
  }
  return absl::StrCat("[", absl::StrJoin(sides, ", "), "]");
}
std::string SidesCodec::Json(const Field&) {
  return JsonArrayOf(JsonArrayOf(TargetJsonSchema()));
}

void NodeLimitCodec::Read(const DocValue& value, const Field& field,
                          NodeLimit* out, DiagnosticLog* log) {
  std::uint32_t count = 0;
  if (value.is_string() && value.text == "minority") {
    *out = {true, 0};
  } else if (value.is_string() && absl::SimpleAtoi(value.text, &count)) {
    // --set passes numbers as text.
    if (CheckBounds(count, std::nullopt, value, field, log))
      *out = {false, count};
  } else if (!value.is_integer()) {
    ReportWrongType(
        value, field, "a number of nodes or \"minority\"",
        "write a number, or \"minority\" for fewer than half of the nodes",
        log);
  } else if (auto n = ReadInteger(value, field, log)) {
    *out = {false, static_cast<std::uint32_t>(*n)};
  }
}
std::optional<std::string> NodeLimitCodec::Write(const NodeLimit& value) {
  return value.minority ? "\"minority\"" : absl::StrCat(value.count);
}
std::string NodeLimitCodec::Json(const Field& field) {
  return absl::StrCat("{\"anyOf\": [", IntegerSchema(field),
                      ", {\"const\": \"minority\"}]}");
}

}  // namespace wringer::sim
