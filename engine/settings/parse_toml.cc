#include "engine/settings/parse_toml.h"

// Make toml++ return syntax errors instead of throwing exceptions.
#define TOML_EXCEPTIONS 0
// Some assertions of toml++ are false for a mistake such as `[)a]`, which the
// code after them reports correctly. So they must not abort, and NDEBUG must
// not turn them into assumptions for the optimizer.
#pragma push_macro("NDEBUG")
#undef NDEBUG
#define TOML_ASSERT(condition) static_assert(true)
#include <toml++/toml.h>
#pragma pop_macro("NDEBUG")

#include <algorithm>
#include <sstream>
#include <utility>

#include "absl/strings/str_cat.h"

namespace wringer::settings {
namespace {

Span SpanOf(const toml::source_region& region, std::uint32_t source) {
  Span span;
  span.source = source;
  span.line = std::max<std::uint32_t>(region.begin.line, 1);
  span.column = std::max<std::uint32_t>(region.begin.column, 1);
  // For a value on several lines, only its beginning is marked.
  span.length = region.end.line == region.begin.line &&
                        region.end.column > region.begin.column
                    ? region.end.column - region.begin.column
                    : 1;
  return span;
}

std::string NodeAsToml(const toml::node& node) {
  std::ostringstream out;
  node.visit(
      [&out](const auto& value) { out << toml::default_formatter(value); });
  return out.str();
}

// toml++ prints 17 digits, which turns 0.1 into 0.10000000000000001.
std::string FloatText(const toml::node& node) {
  std::ostringstream out;
  out.precision(15);
  out << node.as_floating_point()->get();
  return out.str().contains('.') ? out.str() : NodeAsToml(node);
}

DocValue Convert(const toml::node& node, std::uint32_t source);

void ConvertTable(const toml::table& table, std::uint32_t source,
                  DocValue* out) {
  for (const auto& [key, value] : table) {
    out->entries.push_back({std::string(key.str()),
                            SpanOf(key.source(), source),
                            Convert(value, source)});
  }
  // toml++ sorts the entries by key. Restore the order of the file.
  std::sort(out->entries.begin(), out->entries.end(),
            [](const DocEntry& a, const DocEntry& b) {
              return std::pair(a.span.line, a.span.column) <
                     std::pair(b.span.line, b.span.column);
            });
}

DocValue Convert(const toml::node& node, std::uint32_t source) {
  DocValue out;
  out.span = SpanOf(node.source(), source);
  switch (node.type()) {
    case toml::node_type::table:
      out.kind = DocValue::Kind::kTable;
      ConvertTable(*node.as_table(), source, &out);
      break;
    case toml::node_type::array:
      out.kind = DocValue::Kind::kArray;
      for (const toml::node& item : *node.as_array()) {
        out.items.push_back(Convert(item, source));
      }
      break;
    case toml::node_type::string:
      out.kind = DocValue::Kind::kString;
      out.text = node.as_string()->get();
      break;
    case toml::node_type::integer:
      out.kind = DocValue::Kind::kInteger;
      out.integer = node.as_integer()->get();
      break;
    case toml::node_type::boolean:
      out.kind = DocValue::Kind::kBoolean;
      out.boolean = node.as_boolean()->get();
      break;
    case toml::node_type::floating_point:
      out.kind = DocValue::Kind::kFloat;
      out.text = FloatText(node);
      break;
    default:
      out.kind = DocValue::Kind::kDate;
      out.text = NodeAsToml(node);
      break;
  }
  return out;
}

// Finds the first line whose keys and brackets nest deeper than any scenario
// needs. The parser recurses once per level, so deep nesting could overflow the
// stack. Counts dots and brackets outside of strings and comments, and limits
// each count separately.
std::optional<SyntaxError> FindDeepNesting(Slice text, std::uint32_t source) {
  constexpr std::uint32_t kDeepest = 64;
  std::uint32_t line = 1;
  std::uint32_t dots = 0;      // in the current dotted key
  std::uint32_t brackets = 0;  // currently open
  Slice quote;                 // closing quote of the current string
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\n') {
      ++line;
      dots = 0;
      if (quote.size() == 1) quote = {};
    } else if (!quote.empty()) {
      if (c == '\\' && quote[0] == '"') {
        ++i;
        if (i < text.size() && text[i] == '\n') ++line;
      } else if (text.substr(i, quote.size()) == quote) {
        i += quote.size() - 1;
        // A multi-line string may end with quotes of its own: """a"""".
        while (quote.size() == 3 && text.substr(i + 1, 1) == quote.substr(2))
          ++i;
        quote = {};
      }
    } else if (c == '"' || c == '\'') {
      const Slice three = c == '"' ? "\"\"\"" : "'''";
      quote = text.substr(i, 3) == three ? three : three.substr(0, 1);
      i += quote.size() - 1;
    } else if (c == '#') {
      i = std::min(text.find('\n', i), text.size()) - 1;
    } else if (c == '[' || c == '{') {
      ++brackets;
    } else if (c == ']' || c == '}') {
      brackets -= brackets > 0 ? 1 : 0;
    } else if (c == '=' || c == ',') {
      dots = 0;
    } else if (c == '.') {
      ++dots;
    }
    if (dots > kDeepest || brackets > kDeepest) {
      SyntaxError error;
      error.span = {.source = source, .line = line, .column = 1, .length = 1};
      error.message = absl::StrCat("tables are nested more than ", kDeepest,
                                   " levels deep");
      error.help = "scenario keys have at most four components";
      return error;
    }
  }
  return std::nullopt;
}

}  // namespace

Slice LineOf(Slice text, std::uint32_t line) {
  for (std::uint32_t i = 1; i < line; ++i) {
    const std::size_t end = text.find('\n');
    if (end == Slice::npos) return "";
    text.remove_prefix(end + 1);
  }
  text = text.substr(0, text.find('\n'));
  if (!text.empty() && text.back() == '\r') {
    text.remove_suffix(1);
  }
  return text;
}

std::optional<SyntaxError> ParseToml(Slice text, std::uint32_t source,
                                     DocValue* document) {
  if (auto deep = FindDeepNesting(text, source)) return deep;
  const toml::parse_result parsed = toml::parse(ToStd(text));
  if (parsed) {
    *document = Convert(parsed.table(), source);
    return std::nullopt;
  }
  const toml::parse_error& problem = parsed.error();
  SyntaxError error;
  error.span = SpanOf(problem.source(), source);
  error.span.length = 1;
  error.message = std::string(problem.description());
  ExplainSyntax(text, &error);
  return error;
}

}  // namespace wringer::settings
