#include "sim/cli/query/query_text.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/query/keywords.h"
#include "engine/txn/record.h"
#include "reports/history/json_writer.h"
#include "reports/history/utf8.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

using query::Aggregate;
using query::Query;
using query::QueryResult;
using query::Verb;
using Cells = std::vector<std::string>;

constexpr std::size_t kMaxCellWidth = 40;  // maximum width of a cell

std::string CellOf(Slice value) {
  std::string text = reports::PrintableText(value);
  if (reports::Utf8Columns(text) <= kMaxCellWidth) return text;
  std::size_t end = 0;
  for (std::size_t columns = 0; columns + 3 < kMaxCellWidth; ++columns) {
    end +=
        std::max<std::size_t>(1, reports::Utf8Length(Slice(text).substr(end)));
  }
  return text.substr(0, end) + "...";
}

std::string AlignColumns(const std::vector<Cells>& lines) {
  std::vector<std::size_t> widths;
  for (const Cells& line : lines) {
    widths.resize(std::max(widths.size(), line.size()));
    for (std::size_t i = 0; i < line.size(); ++i) {
      widths[i] = std::max(widths[i], reports::Utf8Columns(line[i]));
    }
  }
  std::string text;
  for (const Cells& line : lines) {
    std::string row;
    for (std::size_t i = 0; i < line.size(); ++i) {
      const std::size_t gap = widths[i] - reports::Utf8Columns(line[i]) + 3;
      absl::StrAppend(&row, line[i], std::string(gap, ' '));
    }
    row.erase(row.find_last_not_of(' ') + 1);
    absl::StrAppend(&text, row, "\n");
  }
  return text;
}

// The table has a column for each field that occurs in any row, and a `value`
// column if any row is a plain string.
std::string RowTable(const QueryResult& answer) {
  std::set<std::string> fields;
  bool strings = false;
  for (const query::Row& row : answer.rows) {
    strings |= !row.is_record;
    if (!row.is_record) continue;
    for (const auto& [name, value] : txn::DecodeRecord(row.value)) {
      fields.insert(name);
    }
  }
  std::vector<Cells> lines(1, {"key"});
  if (strings) lines[0].push_back("value");
  for (const std::string& field : fields) lines[0].push_back(CellOf(field));
  for (const query::Row& row : answer.rows) {
    Cells line = {CellOf(row.key)};
    if (strings) line.push_back(row.is_record ? "" : CellOf(row.value));
    for (const std::string& field : fields) {
      const auto value = row.is_record ? txn::FindField(row.value, field)
                                       : std::optional<Slice>();
      line.push_back(value ? CellOf(*value) : "");
    }
    lines.push_back(std::move(line));
  }
  return AlignColumns(lines);
}

std::string AggregateText(Verb verb, const Aggregate& total) {
  if (verb == Verb::kCount) return absl::StrCat(total.count);
  if (verb == Verb::kSum) return query::ToText(total.sum);
  return total.count > 0 ? CellOf(total.extreme) : std::string("-");
}

std::string AggregateTable(const Query& query, const QueryResult& answer) {
  if (!query.select.group_by) {
    return AggregateText(answer.verb, answer.aggregates.front()) + "\n";
  }
  std::string result(query::kVerbs[std::size_t(answer.verb)]);
  if (answer.verb != Verb::kCount) {
    absl::StrAppend(&result, " ", query::ToText(query.select.operand));
  }
  std::vector<Cells> lines(1, {query::ToText(*query.select.group_by), result});
  for (const Aggregate& total : answer.aggregates) {
    lines.push_back({total.group_by_value ? CellOf(*total.group_by_value) : "-",
                     AggregateText(answer.verb, total)});
  }
  return AlignColumns(lines);
}

std::string FooterText(std::uint64_t seed, const QueryResult& answer,
                       std::int64_t took_ns) {
  std::string text = "\n";
  if (answer.continue_after) {
    absl::StrAppend(&text, "there are more keys: continue with \"after '",
                    CellOf(*answer.continue_after),
                    "'\" in the query, and --seed ", sim::SeedText(seed), "\n");
  }
  std::uint64_t texts = 0;
  for (const Aggregate& total : answer.aggregates)
    texts += total.non_numeric_count;
  if (texts > 0) {
    absl::StrAppend(&text, "not in the sum: ", sim::CountText(texts),
                    texts == 1 ? " value that is not a number\n"
                               : " values that are not numbers\n");
  }
  absl::StrAppend(&text, sim::Plural(answer.examined, "key"), " read in ",
                  Pluralize(answer.groups.size(), "group"), ", ",
                  Pluralize(answer.pages, "page"), ", ",
                  sim::DurationText(took_ns), ", seed ", sim::SeedText(seed),
                  "\n");
  for (const query::GroupResult& group : answer.groups) {
    absl::StrAppend(&text, "  group ", group.group.value(),
                    ": as of log entry ", group.read_position.index.value(),
                    ", served by ", NodeName(group.node), "\n");
  }
  return text;
}

}  // namespace

std::string QueryResultText(std::uint64_t seed, const Query& query,
                            const QueryResult& answer, std::int64_t took_ns) {
  std::string text;
  if (!answer.plan.empty()) {
    for (const std::string& line : answer.plan) {
      absl::StrAppend(&text, line, "\n");
    }
    return text;
  }
  text = answer.verb == Verb::kScan ? RowTable(answer)
                                    : AggregateTable(query, answer);
  return text + FooterText(seed, answer, took_ns);
}

std::string QueryResultJson(const std::string& scenario, std::uint64_t seed,
                            const Query& query, const QueryResult& answer) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-query-1");
  json.Field("scenario", scenario).Field("seed", sim::SeedText(seed));
  json.Field("query", query::ToText(query));
  json.Field("plan", answer.plan).Key("rows").Array();
  for (const query::Row& row : answer.rows) {
    json.Object().Field("key", row.key);
    if (row.is_record) {
      json.Key("fields").Object();
      for (const auto& [name, value] : txn::DecodeRecord(row.value)) {
        json.Field(name, value);
      }
      json.End();
    } else {
      json.Field("value", row.value);
    }
    json.End();
  }
  json.End().Key("next");
  answer.continue_after ? json.String(*answer.continue_after) : json.Null();
  json.Key("totals").Array();
  for (const Aggregate& total : answer.aggregates) {
    json.Object();
    if (total.group_by_value) json.Field("by", *total.group_by_value);
    json.Key("result");
    if (answer.verb == Verb::kCount) {
      json.Uint(total.count);
    } else if (answer.verb == Verb::kSum) {
      json.Decimal(query::ToText(total.sum));
    } else {
      total.count > 0 ? json.String(total.extreme) : json.Null();
    }
    json.End();
  }
  json.End().Key("groups").Array();
  for (const query::GroupResult& group : answer.groups) {
    json.Object().Field("group", std::uint64_t{group.group.value()});
    json.Field("node", NodeName(group.node));
    json.Field("entry", group.read_position.index.value()).End();
  }
  json.End().Field("examined", answer.examined).Field("pages", answer.pages);
  json.End();
  return out + "\n";
}

}  // namespace wringer::cli
