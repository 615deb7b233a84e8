// Codecs of delays, key choice, pace and levels.
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/suggest.h"
#include "sim/scenario/schema/codecs_special.h"

namespace wringer::sim {
namespace {

std::string StringPatternSchema(Slice pattern) {
  return absl::StrCat("{\"type\": \"string\", \"pattern\": \"", pattern, "\"}");
}

void ReportMalformed(const DocValue& value, Slice what, Slice help,
                     DiagnosticLog* log) {
  log->Error(value.span,
             absl::StrCat("invalid ", what, " \"", value.text, "\""),
             std::string(help));
}

// Argument("quorum(3)", "quorum") returns "3". Returns nullopt if the text has
// another form.
std::optional<Slice> ParenthesizedArgument(Slice text, Slice word) {
  if (absl::ConsumePrefix(&text, word) && absl::ConsumePrefix(&text, "(") &&
      absl::ConsumeSuffix(&text, ")")) {
    return text;
  }
  return std::nullopt;
}

// Reports print rates as "1,079/s". A comma in any other place remains.
std::string WithoutThousandsSeparators(Slice number) {
  std::string digits(number);
  for (std::size_t end = digits.size(); end > 4 && digits[end - 4] == ',';
       end -= 4) {
    digits.erase(end - 4, 1);
  }
  return digits;
}

constexpr Slice kReadLevels[] = {"local", "session", "bounded", "leader",
                                 "lease", "quorum",  "strong"};

template <std::size_t n>
std::optional<std::size_t> IndexOf(const Slice (&words)[n], Slice word) {
  for (std::size_t i = 0; i < n; ++i) {
    if (settings::IsSameName(words[i], word)) {
      return i;
    }
  }
  return std::nullopt;
}

template <std::size_t n>
void ReportUnknownLevel(const DocValue& value, Slice what,
                        const Slice (&words)[n], Slice extra,
                        DiagnosticLog* log) {
  const std::vector<Slice> known(words, words + n);
  log->Error(value.span,
             absl::StrCat("unknown ", what, " \"", value.text, "\""),
             WithSuggestion(value.text, known,
                            absl::StrCat("known: ", CommaList(known), extra)));
}

}  // namespace

InputError ParseDelay(Slice text, Delay* delay) {
  constexpr Slice kTail = "exp ";
  *delay = {};
  // A longer delay could overflow the simulated time.
  constexpr Nanos kMaxDuration = Nanos{30 * 86'400} * kSecond;
  const auto too_long = [text] {
    return InputError{absl::StrCat("delay \"", text, "\" is too long"),
                      "each part of a delay is at most \"720h\""};
  };
  Slice rest = text;
  const std::size_t tail = rest.find(kTail);
  if (tail != Slice::npos) {
    InputError bad = ParseQuantity(
        absl::StripAsciiWhitespace(rest.substr(tail + kTail.size())),
        Dimension::kDuration, &delay->tail);
    if (!bad.ok() || delay->tail < 0) {
      return bad.ok() ? InputError{"the tail of a delay cannot be negative",
                                   "write \"1ms..3ms + exp 500us\""}
                      : bad;
    }
    if (delay->tail > kMaxDuration) return too_long();
    rest = absl::StripTrailingAsciiWhitespace(rest.substr(0, tail));
    if (rest.empty()) {
      return {};
    }
    if (!absl::ConsumeSuffix(&rest, "+")) {
      return {absl::StrCat("invalid delay \"", text, "\""),
              "write \"1ms..3ms + exp 500us\", \"1ms..3ms\" or \"2ms\""};
    }
    rest = absl::StripTrailingAsciiWhitespace(rest);
  }
  Range<std::int64_t> range;
  InputError bad = ParseRange(rest, Dimension::kDuration, &range);
  if (!bad.ok()) {
    return bad;
  }
  if (range.low < 0) {
    return {absl::StrCat("delay \"", text, "\" is negative"),
            "use \"0s\" or more"};
  }
  if (range.high > kMaxDuration) return too_long();
  delay->low = range.low;
  delay->high = range.high;
  return {};
}

std::string FormatDelay(const Delay& delay) {
  const std::string body =
      FormatRange({delay.low, delay.high}, Dimension::kDuration);
  if (delay.tail == 0) {
    return body;
  }
  return absl::StrCat(body, " + exp ", DurationText(delay.tail));
}

void DelayCodec::Read(const DocValue& value, const Field& field, Delay* out,
                      DiagnosticLog* log) {
  if (!value.is_string()) {
    ReportWrongType(
        value, field, "a delay",
        "write a delay in quotes, with a unit: \"1ms..3ms\"; units: ns, "
        "us, ms, s, min, h",
        log);
    return;
  }
  Delay delay;
  InputError bad = ParseDelay(value.text, &delay);
  if (!bad.ok()) {
    log->Error(value.span, std::move(bad.message), std::move(bad.help));
    return;
  }
  *out = delay;
}
std::optional<std::string> DelayCodec::Write(const Delay& value) {
  return Quoted(FormatDelay(value));
}
std::string DelayCodec::Json(const Field&) { return "{\"type\": \"string\"}"; }

void NetworkProfileCodec::Read(const DocValue& value, const Field& field,
                               NetworkSpec* out, DiagnosticLog* log) {
  if (auto i = ReadChoice(value, field, NamesOf<NetworkProfile>(), log)) {
    out->profile = static_cast<NetworkProfile>(*i);
    out->quality = QualityOf(out->profile);
  }
}
std::optional<std::string> NetworkProfileCodec::Write(
    const NetworkSpec& value) {
  return Quoted(NameOf(value.profile));
}
std::string NetworkProfileCodec::Json(const Field&) {
  return ChoiceSchema(NamesOf<NetworkProfile>().ImplementedNames());
}

void KeyPickCodec::Read(const DocValue& value, const Field& field,
                        KeyDistribution* out, DiagnosticLog* log) {
  constexpr Slice kHelp =
      "write \"uniform\", \"ascending\" or \"zipf 0.9\" (exponent below 10, "
      "6 decimals)";
  if (!value.is_string()) {
    ReportWrongType(value, field, "a key distribution", std::string(kHelp),
                    log);
    return;
  }
  Slice text = value.text;
  KeyDistribution pick;
  if (text == "uniform" || text == "ascending") {
    if (text == "ascending") pick.kind = KeyDistribution::Kind::kAscending;
    *out = pick;
    return;
  }
  pick.kind = KeyDistribution::Kind::kZipf;
  if (!absl::ConsumePrefix(&text, "zipf ") ||
      !ParseMillionths(text, &pick.theta_millionths) ||
      pick.theta_millionths == 0 || pick.theta_millionths >= 10'000'000) {
    ReportMalformed(value, "key distribution", kHelp, log);
    return;
  }
  *out = pick;
}
std::optional<std::string> KeyPickCodec::Write(const KeyDistribution& value) {
  switch (value.kind) {
    case KeyDistribution::Kind::kUniform:
      return Quoted("uniform");
    case KeyDistribution::Kind::kAscending:
      return Quoted("ascending");
    case KeyDistribution::Kind::kZipf:
      break;
  }
  return Quoted(
      absl::StrCat("zipf ", FormatMillionths(value.theta_millionths)));
}
std::string KeyPickCodec::Json(const Field&) {
  return StringPatternSchema("^(uniform|ascending|zipf [0-9][.]?[0-9]*)$");
}

void PaceCodec::Read(const DocValue& value, const Field& field, PaceSpec* out,
                     DiagnosticLog* log) {
  constexpr Slice kHelp =
      "write \"closed\", \"closed 5ms\" (think time, may be a range) or "
      "\"open 500/s\" (all clients together)";
  if (!value.is_string()) {
    ReportWrongType(value, field, "a pace", std::string(kHelp), log);
    return;
  }
  Slice text = value.text;
  PaceSpec pace;
  if (text == "closed") {
    pace.think_time = {0, 0};
    *out = pace;
    return;
  }
  if (absl::ConsumePrefix(&text, "closed ")) {
    DocValue think = value;
    think.text = std::string(text);
    if (auto range = ReadRange(think, field, Dimension::kDuration, log)) {
      pace.think_time = {range->low, range->high};
      *out = pace;
    }
    return;
  }
  pace.kind = PaceSpec::Kind::kOpen;
  pace.think_time = {0, 0};
  if (!absl::ConsumePrefix(&text, "open ") ||
      !absl::ConsumeSuffix(&text, "/s") ||
      !absl::SimpleAtoi(WithoutThousandsSeparators(text), &pace.per_second) ||
      pace.per_second == 0 || pace.per_second > 10'000'000) {
    ReportMalformed(value, "pace", kHelp, log);
    return;
  }
  *out = pace;
}
std::optional<std::string> PaceCodec::Write(const PaceSpec& value) {
  if (value.kind == PaceSpec::Kind::kOpen) {
    return Quoted(absl::StrCat("open ", value.per_second, "/s"));
  }
  return Quoted(absl::StrCat(
      "closed ", FormatRange({value.think_time.low, value.think_time.high},
                             Dimension::kDuration)));
}
std::string PaceCodec::Json(const Field&) {
  return StringPatternSchema("^(closed( .+)?|open [0-9,]+/s)$");
}

void ReadLevelCodec::Read(const DocValue& value, const Field& field,
                          ReadLevelSpec* out, DiagnosticLog* log) {
  constexpr Slice kBounded =
      "; bounded requires a duration: \"bounded(100ms)\"";
  if (!value.is_string()) {
    ReportWrongType(
        value, field, "a read level",
        absl::StrCat("known: ", CommaList({kReadLevels, kReadLevels + 7}),
                     kBounded),
        log);
    return;
  }
  ReadLevelSpec level;
  if (auto bound = ParenthesizedArgument(value.text, "bounded")) {
    level.kind = ReadLevelSpec::Kind::kBounded;
    InputError bad =
        ParseQuantity(*bound, Dimension::kDuration, &level.staleness);
    if (!bad.ok() || level.staleness <= 0) {
      ReportMalformed(
          value, "read level",
          "the bound must be a positive duration: \"bounded(100ms)\"", log);
      return;
    }
    *out = level;
    return;
  }
  if (settings::IsSameName(value.text, "bounded")) {
    log->Error(value.span, "read level \"bounded\" requires a duration",
               "write \"bounded(100ms)\"");
    return;
  }
  const auto i = IndexOf(kReadLevels, value.text);
  if (!i) {
    ReportUnknownLevel(value, "read level", kReadLevels, kBounded, log);
    return;
  }
  level.kind = static_cast<ReadLevelSpec::Kind>(*i);
  *out = level;
}
std::optional<std::string> ReadLevelCodec::Write(const ReadLevelSpec& value) {
  if (value.kind == ReadLevelSpec::Kind::kBounded) {
    return Quoted(absl::StrCat("bounded(", DurationText(value.staleness), ")"));
  }
  return Quoted(kReadLevels[static_cast<std::size_t>(value.kind)]);
}
std::string ReadLevelCodec::Json(const Field&) {
  return StringPatternSchema(
      "^(local|session|bounded[(].+[)]|leader|lease|quorum|strong)$");
}

void WriteLevelCodec::Read(const DocValue& value, const Field& field,
                           WriteLevelSpec* out, DiagnosticLog* log) {
  constexpr Slice kCopies = "; k requires a number of copies: \"k(2)\"";
  if (!value.is_string()) {
    ReportWrongType(
        value, field, "a write level",
        absl::StrCat("known: ", CommaList({kWriteLevels, kWriteLevels + 8}),
                     kCopies),
        log);
    return;
  }
  WriteLevelSpec level;
  if (auto copies = ParenthesizedArgument(value.text, "k")) {
    level.kind = WriteLevelSpec::Kind::kCount;
    if (!absl::SimpleAtoi(*copies, &level.copies) || level.copies == 0 ||
        level.copies > 999) {
      ReportMalformed(value, "write level",
                      "the number of copies must be 1 to 999: \"k(2)\"", log);
      return;
    }
    *out = level;
    return;
  }
  if (settings::IsSameName(value.text, "k")) {
    log->Error(value.span, "write level \"k\" requires a number of copies",
               "write \"k(2)\"");
    return;
  }
  const auto i = IndexOf(kWriteLevels, value.text);
  if (!i) {
    ReportUnknownLevel(value, "write level", kWriteLevels, kCopies, log);
    return;
  }
  level.kind = static_cast<WriteLevelSpec::Kind>(*i);
  *out = level;
}
std::optional<std::string> WriteLevelCodec::Write(const WriteLevelSpec& value) {
  if (value.kind == WriteLevelSpec::Kind::kCount) {
    return Quoted(absl::StrCat("k(", value.copies, ")"));
  }
  return Quoted(kWriteLevels[static_cast<std::size_t>(value.kind)]);
}
std::string WriteLevelCodec::Json(const Field&) {
  return StringPatternSchema(
      "^(default|mem|os|local|k[(][0-9]+[)]|quorum|all|any)$");
}

void CountRangeCodec::Read(const DocValue& value, const Field& field,
                           CountRange* out, DiagnosticLog* log) {
  if (value.is_integer()) {
    if (auto n = ReadInteger(value, field, log)) {
      *out = {static_cast<std::uint64_t>(*n), static_cast<std::uint64_t>(*n)};
    }
    return;
  }
  if (!value.is_string()) {
    ReportWrongType(value, field, "an integer or a range",
                    "write 3 or \"1..8\"", log);
    return;
  }
  const Slice text = value.text;
  const std::size_t dots = text.find("..");
  std::int64_t low = 0;
  std::int64_t high = 0;
  const bool ok = dots == Slice::npos
                      ? absl::SimpleAtoi(text, &low) && (high = low, true)
                      : absl::SimpleAtoi(text.substr(0, dots), &low) &&
                            absl::SimpleAtoi(text.substr(dots + 2), &high);
  if (!ok) {
    ReportMalformed(value, "integer range", "write 3 or \"1..8\"", log);
  } else if (low > high) {
    log->Error(
        value.span,
        absl::StrCat("invalid range \"", text, "\": min is greater than max"),
        absl::StrCat("write the smaller value first: \"", high, "..", low,
                     "\""));
  } else if (CheckBounds(low, std::nullopt, value, field, log) &&
             CheckBounds(high, std::nullopt, value, field, log)) {
    *out = {static_cast<std::uint64_t>(low), static_cast<std::uint64_t>(high)};
  }
}
std::optional<std::string> CountRangeCodec::Write(const CountRange& value) {
  return value.low == value.high
             ? absl::StrCat(value.low)
             : Quoted(absl::StrCat(value.low, "..", value.high));
}
std::string CountRangeCodec::Json(const Field& field) {
  return absl::StrCat("{\"anyOf\": [", IntegerSchema(field),
                      ", {\"type\": \"string\", \"pattern\": "
                      "\"^[0-9]+([.][.][0-9]+)?$\"}]}");
}

}  // namespace wringer::sim
