// Reads and writes these values of a scenario: format, seed, lists of words,
// names of marks, mutants and violations, and the table [matrix].

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/suggest.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/codecs_special.h"

namespace wringer::sim {
namespace {

// Reads a list of names and looks each one up with `find`. Duplicates are
// errors.
template <typename T, typename Find>
void ReadNames(const DocValue& value, const Field& field, Slice what,
               const std::vector<Slice>& known, Find find, std::vector<T>* out,
               DiagnosticLog* log) {
  const auto strings = ReadStrings(value, field, log);
  if (!strings) {
    return;
  }
  std::vector<T> read;
  for (const DocValue* word : *strings) {
    const auto found = find(word->text);
    if (!found) {
      ReportUnknownWord(*word, what, known, log);
      continue;
    }
    if (absl::c_linear_search(read, *found)) {
      log->Error(word->span,
                 absl::StrCat("\"", word->text, "\" is listed twice"),
                 "remove the duplicate");
      continue;
    }
    read.push_back(*found);
  }
  *out = std::move(read);
}

template <typename T>
std::optional<std::string> WriteNames(const std::vector<T>& values) {
  std::vector<std::string> words;
  for (T value : values) {
    words.emplace_back(Info(value).name);
  }
  return QuotedList(words);
}

}  // namespace

bool IsIdentifier(Slice text) {
  return !text.empty() && absl::c_all_of(text, [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' ||
           c == '_' || c == '.';
  });
}

std::vector<Slice> MarkNames() {
  std::vector<Slice> out;
  for (std::size_t i = 0; i < kMarkCount; ++i) {
    out.push_back(Info(static_cast<Mark>(i)).name);
  }
  return out;
}

std::vector<Slice> MutantNames() {
  std::vector<Slice> out;
  for (std::size_t i = 0; i < kTotalMutantCount; ++i) {
    out.push_back(Info(static_cast<Mutant>(i)).name);
  }
  return out;
}

void FormatCodec::Read(const DocValue& value, const Field& field,
                       std::uint32_t* out, DiagnosticLog* log) {
  if (!value.is_integer()) {
    ReportWrongType(value, field, "an integer",
                    absl::StrCat("write `format = ", kScenarioFormat, "`"),
                    log);
  } else if (value.integer != kScenarioFormat) {
    log->Error(value.span,
               absl::StrCat("unsupported scenario format ", value.integer),
               absl::StrCat("this build supports format ", kScenarioFormat,
                            "; see CHANGELOG.md for format changes"));
  } else {
    *out = kScenarioFormat;
  }
}
std::optional<std::string> FormatCodec::Write(const std::uint32_t& value) {
  return absl::StrCat(value);
}
std::string FormatCodec::Json(const Field&) {
  return absl::StrCat("{\"const\": ", kScenarioFormat, "}");
}

void SeedCodec::Read(const DocValue& value, const Field& field,
                     std::uint64_t* out, DiagnosticLog* log) {
  constexpr Slice kHelp = "an integer up to 2^63-1, or a string like \"0x2a\"";
  if (value.is_integer() && value.integer >= 0) {
    *out = static_cast<std::uint64_t>(value.integer);
    return;
  }
  if (!value.is_string()) {
    if (value.is_integer()) {
      log->Error(value.span, "a seed cannot be negative",
                 absl::StrCat("write ", kHelp));
    } else {
      ReportWrongType(value, field, "a seed", absl::StrCat("write ", kHelp),
                      log);
    }
    return;
  }
  const Slice text = value.text;
  const bool hex =
      text.size() > 2 && text[0] == '0' && (text[1] == 'x' || text[1] == 'X');
  std::uint64_t seed = 0;
  if (hex ? absl::SimpleHexAtoi(text, &seed) : absl::SimpleAtoi(text, &seed)) {
    *out = seed;
  } else {
    log->Error(value.span, absl::StrCat("invalid seed \"", text, "\""),
               absl::StrCat("write ", kHelp, " of at most 16 digits"));
  }
}
std::optional<std::string> SeedCodec::Write(const std::uint64_t& value) {
  // An integer of TOML has only 63 bits.
  return value >> 63 == 0 ? SeedText(value)
                          : absl::StrCat("\"", SeedText(value), "\"");
}
std::string SeedCodec::Json(const Field&) {
  return "{\"anyOf\": [{\"type\": \"integer\", \"minimum\": 0}, "
         "{\"type\": \"string\", \"pattern\": "
         "\"^(0[xX][0-9a-fA-F]{1,16}|[0-9]+)$\"}]}";
}

void TextListCodec::Read(const DocValue& value, const Field& field,
                         std::vector<std::string>* out, DiagnosticLog* log) {
  const auto strings = ReadStrings(value, field, log);
  if (!strings) {
    return;
  }
  std::vector<std::string> read;
  for (const DocValue* word : *strings) {
    if (!IsIdentifier(word->text)) {
      log->Error(word->span, absl::StrCat("invalid name \"", word->text, "\""),
                 "use letters, digits, '-', '_' and '.', without spaces");
      return;
    }
    read.push_back(word->text);
  }
  *out = std::move(read);
}
std::optional<std::string> TextListCodec::Write(
    const std::vector<std::string>& value) {
  return QuotedList(value);
}
std::string TextListCodec::Json(const Field&) { return StringListSchema({}); }

// Stores the conditions as text. `wringer compare` parses them later.
void ConditionListCodec::Read(const DocValue& value, const Field& field,
                              std::vector<std::string>* out,
                              DiagnosticLog* log) {
  const auto strings = ReadStrings(value, field, log);
  if (!strings) return;
  out->clear();
  for (const DocValue* text : *strings) out->push_back(text->text);
}

void MarkListCodec::Read(const DocValue& value, const Field& field,
                         std::vector<Mark>* out, DiagnosticLog* log) {
  ReadNames(value, field, "mark", MarkNames(), FindMark, out, log);
}
std::optional<std::string> MarkListCodec::Write(
    const std::vector<Mark>& value) {
  return WriteNames(value);
}
std::string MarkListCodec::Json(const Field&) {
  return StringListSchema(MarkNames());
}

void MutantListCodec::Read(const DocValue& value, const Field& field,
                           std::vector<Mutant>* out, DiagnosticLog* log) {
  ReadNames(value, field, "mutant", MutantNames(), FindMutant, out, log);
}
std::optional<std::string> MutantListCodec::Write(
    const std::vector<Mutant>& value) {
  return WriteNames(value);
}
std::string MutantListCodec::Json(const Field&) {
  return StringListSchema(MutantNames());
}

void ViolationCodec::Read(const DocValue& value, const Field& field,
                          std::string* out, DiagnosticLog* log) {
  const std::vector<Slice>& known = KnownViolations();
  if (!value.is_string()) {
    ReportWrongType(value, field, "\"class/name\"",
                    "write it in quotes, like \"safety/lost-ack\"", log);
    return;
  }
  if (absl::c_linear_search(known, Slice(value.text))) {
    *out = value.text;
    return;
  }
  std::string help;
  for (Slice candidate : known) {  // is only the part before "/" wrong?
    const Slice name = candidate.substr(candidate.find('/') + 1);
    const Slice wanted = Slice(value.text).substr(value.text.find('/') + 1);
    if (help.empty() && name == wanted) {
      help = absl::StrCat("did you mean \"", candidate, "\"?");
    }
  }
  if (help.empty()) {
    help = DidYouMean(value.text, known, "known: " + CommaList(known));
  }
  log->Error(value.span, absl::StrCat("unknown violation \"", value.text, "\""),
             help);
}
std::optional<std::string> ViolationCodec::Write(const std::string& value) {
  return Quoted(value);
}
std::string ViolationCodec::Json(const Field&) {
  return ChoiceSchema(KnownViolations());
}

void FaultKindListCodec::Read(const DocValue& value, const Field& field,
                              std::vector<FaultKind>* out, DiagnosticLog* log) {
  const auto strings = ReadStrings(value, field, log);
  if (!strings) return;
  out->clear();
  for (const DocValue* word : *strings) {
    ChoiceCodec<FaultKind>::Read(*word, field, &out->emplace_back(), log);
  }
}
std::optional<std::string> FaultKindListCodec::Write(
    const std::vector<FaultKind>& value) {
  std::vector<std::string> names;
  for (const FaultKind kind : value) names.emplace_back(InfoOf(kind).name);
  return QuotedList(names);
}
std::string FaultKindListCodec::Json(const Field&) {
  return StringListSchema(NamesOf<FaultKind>().ImplementedNames());
}

void ViolationListCodec::Read(const DocValue& value, const Field& field,
                              std::vector<std::string>* out,
                              DiagnosticLog* log) {
  const std::vector<Slice>& known = KnownViolations();
  const auto find = [&known](Slice name) -> std::optional<std::string> {
    if (!absl::c_linear_search(known, name)) return {};
    return std::string(name);
  };
  ReadNames(value, field, "violation", known, find, out, log);
}
std::optional<std::string> ViolationListCodec::Write(
    const std::vector<std::string>& value) {
  return QuotedList(value);
}
std::string ViolationListCodec::Json(const Field&) {
  return StringListSchema(KnownViolations());
}

void AxesCodec::Read(const DocValue& value, const Field& field,
                     std::vector<MatrixSpec::Axis>* out, DiagnosticLog* log) {
  if (!value.is_table()) {
    ReportWrongType(value, field, "a table of lists",
                    "write { \"wal.sync\" = [\"every\", \"group\"] }", log);
    return;
  }
  std::vector<MatrixSpec::Axis> read;
  for (const DocEntry& entry : value.entries) {
    if (!entry.value.is_array() || entry.value.items.empty()) {
      log->Error(
          entry.value.span,
          absl::StrCat("axis \"", entry.key, "\" needs a list of values"),
          "write the key in quotes and its values in brackets: "
          "\"wal.sync\" = [\"every\", \"group\"]");
      continue;
    }
    MatrixSpec::Axis axis{entry.key, {}};
    for (const DocValue& item : entry.value.items) {
      axis.values.push_back(ValueText(item));
    }
    read.push_back(std::move(axis));
  }
  absl::c_sort(read,
               [](const auto& a, const auto& b) { return a.key < b.key; });
  *out = std::move(read);
}
std::optional<std::string> AxesCodec::Write(
    const std::vector<MatrixSpec::Axis>& value) {
  std::vector<std::string> parts;
  for (const MatrixSpec::Axis& axis : value) {
    parts.push_back(absl::StrCat(KeyText(axis.key), " = [",
                                 absl::StrJoin(axis.values, ", "), "]"));
  }
  return InlineTableText(parts);
}
std::string AxesCodec::Json(const Field&) {
  return "{\"type\": \"object\", \"additionalProperties\": "
         "{\"type\": \"array\", \"minItems\": 1}}";
}

namespace {

// Dotted keys may be written with or without quotes.
void AddDesignSettings(const DocValue& table, const std::string& prefix,
                       MatrixSpec::Design* design) {
  for (const DocEntry& entry : table.entries) {
    const std::string path = prefix + entry.key;
    if (entry.value.is_table()) {
      AddDesignSettings(entry.value, path + ".", design);
    } else {
      design->settings.emplace_back(path, ValueText(entry.value));
    }
  }
}

}  // namespace

void DesignsCodec::Read(const DocValue& value, const Field& field,
                        std::vector<MatrixSpec::Design>* out,
                        DiagnosticLog* log) {
  const auto is_table = [](const DocEntry& one) {
    return one.value.is_table();
  };
  if (!value.is_table() || !absl::c_all_of(value.entries, is_table)) {
    ReportWrongType(value, field, "a table of tables",
                    "write { raft = { replication.model = \"raft\" } }", log);
    return;
  }
  out->clear();
  for (const DocEntry& entry : value.entries) {
    MatrixSpec::Design& design = out->emplace_back();
    design.name = entry.key;
    AddDesignSettings(entry.value, "", &design);
    absl::c_sort(design.settings);
  }
}
std::optional<std::string> DesignsCodec::Write(
    const std::vector<MatrixSpec::Design>& value) {
  std::vector<std::string> parts;
  for (const MatrixSpec::Design& design : value) {
    parts.push_back(absl::StrCat(KeyText(design.name), " = ",
                                 *BaselineCodec::Write(design.settings)));
  }
  return InlineTableText(parts);
}
std::string DesignsCodec::Json(const Field&) {
  return "{\"type\": \"object\", \"additionalProperties\": "
         "{\"type\": \"object\"}}";
}

void BaselineCodec::Read(const DocValue& value, const Field& field,
                         Settings* out, DiagnosticLog* log) {
  if (!value.is_table()) {
    ReportWrongType(value, field, "a table",
                    "write { \"wal.sync\" = \"group\" }", log);
    return;
  }
  Settings read;
  for (const DocEntry& entry : value.entries) {
    read.emplace_back(entry.key, ValueText(entry.value));
  }
  absl::c_sort(read);
  *out = std::move(read);
}
std::optional<std::string> BaselineCodec::Write(const Settings& value) {
  std::vector<std::string> parts;
  for (const auto& [key, text] : value) {
    parts.push_back(absl::StrCat(KeyText(key), " = ", text));
  }
  return InlineTableText(parts);
}
std::string BaselineCodec::Json(const Field&) {
  return "{\"type\": \"object\"}";
}

}  // namespace wringer::sim
