#include "engine/settings/codecs.h"

#include "absl/strings/str_join.h"
#include "engine/base/suggest.h"

namespace wringer::settings {
namespace {

// An error lists all choices only if there are at most this many.
constexpr std::size_t kMaxListedChoices = 20;

std::string FormatNumber(std::int64_t n, std::optional<Dimension> dimension) {
  return dimension ? absl::StrCat("\"", FormatQuantity(n, *dimension), "\"")
                   : absl::StrCat(n);
}

// Help text for a quantity written without quotes.
std::string QuotesHelp(const DocValue& value, Dimension dimension) {
  const bool number =
      value.is_integer() || value.kind == DocValue::Kind::kFloat;
  return absl::StrCat(NounOf(dimension),
                      number ? " needs quotes and a unit: " : " is ",
                      number ? "" : "written like ", ExampleOf(dimension),
                      "; units: ", UnitsOf(dimension));
}

}  // namespace

void ReportWrongType(const DocValue& value, const Field& field, Slice wanted,
                     std::string help, DiagnosticLog* log) {
  log->Error(value.span,
             absl::StrCat("`", field.key, "` must be ", wanted, ", not ",
                          Describe(value)),
             std::move(help));
}

bool CheckBounds(std::int64_t n, std::optional<Dimension> dimension,
                 const DocValue& value, const Field& field,
                 DiagnosticLog* log) {
  const Bounds& b = field.bounds;
  if (n >= b.low && n <= b.high) {
    if (!b.power_of_two || (n & (n - 1)) == 0) return true;
    std::int64_t below = 1;
    while (below * 2 < n) below *= 2;
    log->Error(value.span,
               absl::StrCat("`", field.key, "` must be a power of two"),
               absl::StrCat("write ", FormatNumber(below, dimension), " or ",
                            FormatNumber(below * 2, dimension)));
    return false;
  }
  const bool open = b.high == std::numeric_limits<std::int64_t>::max();
  const std::string low = FormatNumber(b.low, dimension);
  log->Error(
      value.span,
      absl::StrCat("`", field.key, "` cannot be ", FormatNumber(n, dimension)),
      open ? absl::StrCat("the minimum is ", low)
           : absl::StrCat("allowed: ", low, " to ",
                          FormatNumber(b.high, dimension)));
  return false;
}

std::optional<std::int64_t> ReadInteger(const DocValue& value,
                                        const Field& field,
                                        DiagnosticLog* log) {
  if (!value.is_integer()) {
    ReportWrongType(value, field, "an integer",
                    value.is_string()
                        ? "write integers without quotes, like 5 or 10_000"
                        : "write a whole number, like 5 or 10_000",
                    log);
    return std::nullopt;
  }
  if (!CheckBounds(value.integer, std::nullopt, value, field, log)) {
    return std::nullopt;
  }
  return value.integer;
}

std::optional<std::int64_t> ReadQuantity(const DocValue& value,
                                         const Field& field,
                                         Dimension dimension,
                                         DiagnosticLog* log) {
  if (!value.is_string()) {
    ReportWrongType(value, field, NounOf(dimension),
                    QuotesHelp(value, dimension), log);
    return std::nullopt;
  }
  std::int64_t n = 0;
  InputError bad = ParseQuantity(value.text, dimension, &n);
  if (!bad.ok()) {
    log->Error(value.span, std::move(bad.message), std::move(bad.help));
    return std::nullopt;
  }
  if (!CheckBounds(n, dimension, value, field, log)) return std::nullopt;
  return n;
}

std::optional<Range<std::int64_t>> ReadRange(const DocValue& value,
                                             const Field& field,
                                             Dimension dimension,
                                             DiagnosticLog* log) {
  if (!value.is_string()) {
    ReportWrongType(value, field,
                    absl::StrCat(NounOf(dimension), " or a range"),
                    QuotesHelp(value, dimension), log);
    return std::nullopt;
  }
  Range<std::int64_t> range;
  InputError bad = ParseRange(value.text, dimension, &range);
  if (!bad.ok()) {
    log->Error(value.span, std::move(bad.message), std::move(bad.help));
    return std::nullopt;
  }
  if (!CheckBounds(range.low, dimension, value, field, log) ||
      !CheckBounds(range.high, dimension, value, field, log)) {
    return std::nullopt;
  }
  return range;
}

std::optional<std::size_t> ReadChoice(const DocValue& value, const Field& field,
                                      const EnumNames& names,
                                      DiagnosticLog* log) {
  const std::string known =
      absl::StrCat("known: ", CommaList(names.ImplementedNames()));
  if (!value.is_string()) {
    ReportWrongType(value, field, absl::StrCat("the name of a ", names.noun),
                    absl::StrCat("write it in quotes; ", known), log);
    return std::nullopt;
  }
  const std::optional<std::size_t> i = names.Find(value.text);
  if (!i) {
    ReportUnknownWord(value, names.noun, names.ImplementedNames(), log);
    return std::nullopt;
  }
  if (!names.at(*i).implemented) {
    log->Error(
        value.span,
        absl::StrCat("unsupported ", names.noun, " \"", value.text, "\""),
        std::string(names.at(*i).description));
    return std::nullopt;
  }
  return i;
}

std::optional<std::vector<const DocValue*>> ReadStrings(const DocValue& value,
                                                        const Field& field,
                                                        DiagnosticLog* log) {
  if (value.is_string()) return std::vector<const DocValue*>{&value};
  if (!value.is_array()) {
    ReportWrongType(value, field, "a list of strings",
                    "write a list: [\"...\", \"...\"]", log);
    return std::nullopt;
  }
  std::vector<const DocValue*> out;
  for (const DocValue& item : value.items) {
    if (!item.is_string()) {
      ReportWrongType(item, field, "a list of strings",
                      "put every element in quotes: [\"...\", \"...\"]", log);
      return std::nullopt;
    }
    out.push_back(&item);
  }
  return out;
}

bool IsSameName(Slice name, Slice written) {
  const EnumName choice[] = {{name, ""}};
  return EnumNames{"", choice}.Find(written).has_value();
}

void ReportUnknownWord(const DocValue& at, Slice what,
                       const std::vector<Slice>& known, DiagnosticLog* log) {
  std::string help = DidYouMean(at.text, known, "");
  if (known.size() <= kMaxListedChoices) {
    absl::StrAppend(&help, help.empty() ? "" : " ",
                    "known: ", CommaList(known));
  } else if (help.empty()) {
    help = absl::StrCat("there are ", known.size(), ", including ", known[0],
                        ", ", known[1], ", ", known[2]);
  }
  log->Error(at.span, absl::StrCat("unknown ", what, " \"", at.text, "\""),
             std::move(help));
}

void FlagCodec::Read(const DocValue& value, const Field& field, bool* out,
                     DiagnosticLog* log) {
  if (value.kind != DocValue::Kind::kBoolean) {
    ReportWrongType(value, field, "true or false",
                    "write true or false, unquoted", log);
    return;
  }
  *out = value.boolean;
}

void NodeCodec::Read(const DocValue& value, const Field& field, NodeId* out,
                     DiagnosticLog* log) {
  constexpr Slice kHelp = "nodes are named n1, n2, ... in quotes";
  if (!value.is_string()) {
    ReportWrongType(value, field, "the name of a node", std::string(kHelp),
                    log);
    return;
  }
  const NodeId id = ParseNodeName(value.text);
  if (!IsReplica(id)) {
    log->Error(value.span,
               absl::StrCat("invalid node name \"", value.text, "\""),
               std::string(kHelp));
    return;
  }
  *out = id;
}

void TextCodec::Read(const DocValue& value, const Field& field,
                     std::string* out, DiagnosticLog* log) {
  if (!value.is_string()) {
    ReportWrongType(value, field, "a string", "put it in quotes: \"...\"", log);
    return;
  }
  *out = value.text;
}

std::string QuantitySchema(Dimension dimension, bool range) {
  std::string units;
  switch (dimension) {
    case Dimension::kDuration:
      units = "(ns|us|\xc2\xb5s|ms|s|min|h)";
      break;
    case Dimension::kSize:
      units = "(B|KiB|MiB|GiB)";
      break;
    case Dimension::kShare:
      units = "(%|ppm)";
      break;
    case Dimension::kRateError:
      units = "ppm";
      break;
    case Dimension::kBandwidth:
      return "{\"type\": \"string\", \"pattern\": "
             "\"^(unlimited|[0-9.]+ *([kMG]?bit|B|[KMG]iB)/s)$\"}";
  }
  const std::string one =
      absl::StrCat("(0|[-+]?[0-9][0-9_,]*([.][0-9]+)? *", units, ")");
  return absl::StrCat("{\"type\": \"string\", \"pattern\": \"^", one,
                      range ? absl::StrCat("( *[.][.] *", one, ")?") : "",
                      "$\"}");
}

std::string IntegerSchema(const Field& field) {
  std::string out =
      absl::StrCat("{\"type\": \"integer\", \"minimum\": ", field.bounds.low);
  if (field.bounds.high != std::numeric_limits<std::int64_t>::max()) {
    absl::StrAppend(&out, ", \"maximum\": ", field.bounds.high);
  }
  return out + "}";
}

std::string ChoiceSchema(const std::vector<Slice>& words) {
  return absl::StrCat("{\"enum\": [",
                      absl::StrJoin(words, ", ",
                                    [](std::string* out, Slice word) {
                                      absl::StrAppend(out, "\"", word, "\"");
                                    }),
                      "]}");
}

std::string StringListSchema(const std::vector<Slice>& words) {
  return absl::StrCat("{\"type\": [\"array\", \"string\"], \"items\": ",
                      words.empty() ? std::string("{\"type\": \"string\"}")
                                    : ChoiceSchema(words),
                      "}");
}

}  // namespace wringer::settings
