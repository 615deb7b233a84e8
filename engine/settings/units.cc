#include "engine/settings/units.h"

#include <array>
#include <limits>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/suggest.h"

namespace wringer::settings {
namespace {

struct Unit {
  Slice suffix;
  // A quantity is count * numerator / denominator of the base unit.
  std::int64_t numerator;
  std::int64_t denominator = 1;
};

// Each list starts with the smallest unit.
constexpr Unit kDurations[] = {
    {"ns", 1},      {"us", kMicrosecond},  {"ms", kMillisecond},
    {"s", kSecond}, {"min", 60 * kSecond}, {"h", 3600 * kSecond},
};
constexpr Unit kSizes[] = {
    {"B", 1}, {"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}};
constexpr Unit kShares[] = {{"ppm", 1}, {"%", 10'000}};
constexpr Unit kRateErrors[] = {{"ppm", 1}};
constexpr Unit kBandwidths[] = {
    {"bit/s", 1, 8},
    {"B/s", 1},
    {"kbit/s", 1'000, 8},
    {"KiB/s", 1 << 10},
    {"Mbit/s", 1'000'000, 8},
    {"MiB/s", 1 << 20},
    {"Gbit/s", 1'000'000'000, 8},
    {"GiB/s", 1 << 30},
};

struct DimensionInfo {
  Slice noun;
  Slice example;
  Slice units;
  std::span<const Unit> list;
};

const DimensionInfo& InfoOf(Dimension dimension) {
  static constexpr std::array<DimensionInfo, 5> kInfo = {{
      {"a duration", "\"30s\"", "ns, us, ms, s, min, h", kDurations},
      {"a size", "\"4KiB\"", "B, KiB, MiB, GiB", kSizes},
      {"a percentage", "\"0.1%\"", "%, ppm", kShares},
      {"a rate error", "\"80ppm\"", "ppm", kRateErrors},
      {"a bandwidth", "\"1Gbit/s\"",
       "bit/s, kbit/s, Mbit/s, Gbit/s, B/s, KiB/s, MiB/s, GiB/s", kBandwidths},
  }};
  return kInfo[static_cast<std::size_t>(dimension)];
}

constexpr Slice kUnlimited = "unlimited";

// A decimal number as digits * 10^-decimals.
struct Decimal {
  __int128 digits = 0;
  int decimals = 0;
};

// Reads a number from the start of `text`. False if there is none or it has
// more than 18 digits. With `grouped`, commas may separate the thousands.
bool ConsumeDecimal(Slice* text, Decimal* out, bool grouped = false) {
  const bool negative = absl::ConsumePrefix(text, "-");
  if (!negative) {
    absl::ConsumePrefix(text, "+");
  }
  int digits = 0;
  bool point = false;
  while (!text->empty()) {
    const char c = text->front();
    if (c == '.' && !point && digits > 0 && text->size() > 1 &&
        absl::ascii_isdigit(static_cast<unsigned char>((*text)[1]))) {
      point = true;
    } else if (absl::ascii_isdigit(static_cast<unsigned char>(c))) {
      out->digits = out->digits * 10 + (c - '0');
      out->decimals += point ? 1 : 0;
      ++digits;
    } else if (grouped && c == ',' && !point && out->digits > 0) {
      if (text->substr(1, 4).find_first_not_of("0123456789") != 3) break;
    } else if (c != '_' || digits == 0) {
      break;
    }
    if (digits > 18) return false;
    text->remove_prefix(1);
  }
  out->digits = negative ? -out->digits : out->digits;
  return digits > 0;
}

const Unit* FindUnit(const DimensionInfo& info, Slice suffix) {
  // The HTML report prints the micro sign, which has a Greek twin.
  if (suffix == "\xc2\xb5s" || suffix == "\xce\xbcs") suffix = "us";
  for (const Unit& unit : info.list) {
    if (unit.suffix == suffix) return &unit;
  }
  return nullptr;
}

// Maps another common name of a duration unit to the unit; empty if there is
// none. A search for the most similar unit would wrongly turn "m" (minutes)
// into "ms".
Slice GuessDurationUnit(Slice suffix) {
  static constexpr std::pair<Slice, Slice> kNames[] = {
      {"m", "min"},         {"mins", "min"},       {"minute", "min"},
      {"sec", "s"},         {"secs", "s"},         {"second", "s"},
      {"hr", "h"},          {"hrs", "h"},          {"hour", "h"},
      {"msec", "ms"},       {"milli", "ms"},       {"millisecond", "ms"},
      {"usec", "us"},       {"microsecond", "us"}, {"nsec", "ns"},
      {"nanosecond", "ns"},
  };
  std::string word = absl::AsciiStrToLower(suffix);
  if (word.size() >= 5 && word.back() == 's') word.pop_back();
  for (const auto& [name, unit] : kNames) {
    if (word == name) return unit;
  }
  return "";
}

// "MiB" for "M", "MB" or "mb", and "MiB/s" for "MB/s". Empty if there is none.
Slice GuessBinaryUnit(const DimensionInfo& info, Slice suffix) {
  const bool size = info.list.data() == kSizes;
  if (!size && info.list.data() != kBandwidths) return "";
  if (!size && !absl::EndsWithIgnoreCase(suffix, "b/s")) return "";
  for (const Unit& one : info.list) {
    const Slice unit = one.suffix;
    if (unit.size() < 3 || unit[1] != 'i' || unit[2] != 'B') continue;
    const std::string letter = absl::AsciiStrToLower(unit.substr(0, 1));
    const std::string word = absl::AsciiStrToLower(suffix);
    const std::string decimal = letter + (size ? "b" : "b/s");
    if (word == decimal || (size && word == letter)) return unit;
  }
  return "";
}

InputError UnknownUnit(const DimensionInfo& info, Slice suffix, Slice number) {
  if (suffix.empty()) {
    return {absl::StrCat("\"", number, "\" has no unit"),
            absl::StrCat(info.noun, " is written like ", info.example,
                         "; units: ", info.units)};
  }
  if (info.list.data() == kDurations) {
    if (const Slice meant = GuessDurationUnit(suffix); !meant.empty()) {
      return {absl::StrCat("unknown unit \"", suffix, "\""),
              absl::StrCat("did you mean \"", number, meant, "\"? units of ",
                           info.noun, ": ", info.units)};
    }
  }
  std::vector<Slice> known;
  for (const Unit& unit : info.list) known.push_back(unit.suffix);
  std::string help = absl::StrCat("units of ", info.noun, ": ", info.units);
  if (const std::size_t dash = suffix.find('-'); dash != Slice::npos) {
    help = absl::StrCat("a range is written like \"", number,
                        suffix.substr(0, dash), "..", suffix.substr(dash + 1),
                        "\"");
  } else if (absl::StartsWith(suffix, ",")) {
    help = "write a decimal point instead of a comma, and thousands as 1_000";
  } else if (const Slice meant = GuessBinaryUnit(info, suffix);
             !meant.empty()) {
    help = absl::StrCat("sizes use binary units: \"", number, meant, "\"");
  } else if (info.list.data() == kBandwidths && absl::EndsWith(suffix, "bps")) {
    help = absl::StrCat("did you mean \"", number,
                        suffix.substr(0, suffix.size() - 3), "bit/s\"? ", help);
  } else if (auto near = NearestWord(suffix, known);
             near && suffix.size() > 2) {
    // Short suffixes get no suggestion, because one letter more or less is
    // often a different unit.
    help = absl::StrCat("did you mean \"", number, *near, "\"? ", help);
  }
  return {absl::StrCat("unknown unit \"", suffix, "\""), help};
}

}  // namespace

Slice NounOf(Dimension dimension) { return InfoOf(dimension).noun; }
Slice ExampleOf(Dimension dimension) { return InfoOf(dimension).example; }
Slice UnitsOf(Dimension dimension) { return InfoOf(dimension).units; }

InputError ParseQuantity(Slice text, Dimension dimension, std::int64_t* value) {
  const DimensionInfo& info = InfoOf(dimension);
  text = absl::StripAsciiWhitespace(text);
  if (dimension == Dimension::kBandwidth && text == kUnlimited) {
    *value = 0;
    return {};
  }
  Slice rest = text;
  Decimal number;
  // Reports group only sizes. "1,500 s" may well have a decimal comma.
  if (!ConsumeDecimal(&rest, &number,
                      /*grouped=*/dimension == Dimension::kSize)) {
    return {absl::StrCat("\"", text, "\" is not ", info.noun),
            absl::StrCat(info.noun,
                         " is a number of at most 18 digits with a "
                         "unit, like ",
                         info.example, "; units: ", info.units)};
  }
  const Slice digits = text.substr(0, text.size() - rest.size());
  rest = absl::StripLeadingAsciiWhitespace(rest);
  const Unit* unit = FindUnit(info, rest);
  if (unit == nullptr && rest.empty() && number.digits == 0) {
    *value = 0;  // 0 needs no unit
    return {};
  }
  if (unit == nullptr) return UnknownUnit(info, rest, digits);
  __int128 scaled = number.digits * unit->numerator;
  __int128 divisor = unit->denominator;
  for (int i = 0; i < number.decimals; ++i) {
    divisor *= 10;
  }
  if (scaled % divisor != 0) {
    if (dimension == Dimension::kBandwidth) {
      return {absl::StrCat("\"", text, "\" is not a whole number of B/s"),
              "use a multiple of \"8bit/s\", which is \"1B/s\""};
    }
    return {absl::StrCat("\"", text, "\" is not a whole number of ",
                         info.list[0].suffix),
            absl::StrCat("the resolution is \"1", info.list[0].suffix,
                         "\"; use fewer decimal places")};
  }
  scaled /= divisor;
  if (scaled > std::numeric_limits<std::int64_t>::max() / 4 ||
      scaled < std::numeric_limits<std::int64_t>::min() / 4) {
    return {absl::StrCat("\"", text, "\" is too large"),
            "the limit is about 70 years for durations and 2 EiB for sizes"};
  }
  *value = static_cast<std::int64_t>(scaled);
  return {};
}

std::string FormatQuantity(std::int64_t value, Dimension dimension) {
  const DimensionInfo& info = InfoOf(dimension);
  if (value == 0) {
    return dimension == Dimension::kBandwidth  ? std::string(kUnlimited)
           : dimension == Dimension::kDuration ? "0s"
           : dimension == Dimension::kShare
               ? "0%"
               : absl::StrCat("0", info.list[0].suffix);
  }
  if (dimension == Dimension::kShare) {  // percent; 4 decimals are exact
    if (value < 0) return "-" + FormatQuantity(-value, dimension);
    const std::int64_t rest = value % 10'000;
    std::string text = absl::StrCat(value / 10'000);
    if (rest != 0) {
      std::string decimals = absl::StrCat(10'000 + rest).substr(1);
      decimals.erase(decimals.find_last_not_of('0') + 1);
      absl::StrAppend(&text, ".", decimals);
    }
    return text + "%";
  }
  for (std::size_t i = info.list.size(); i-- > 0;) {
    const Unit& unit = info.list[i];
    const __int128 scaled = static_cast<__int128>(value) * unit.denominator;
    if (scaled % unit.numerator == 0) {
      return absl::StrCat(static_cast<std::int64_t>(scaled / unit.numerator),
                          unit.suffix);
    }
  }
  return absl::StrCat(value, info.list[0].suffix);
}

InputError ParseRange(Slice text, Dimension dimension,
                      Range<std::int64_t>* range) {
  const std::size_t dots = text.find("..");
  if (dots == Slice::npos) {
    InputError bad = ParseQuantity(text, dimension, &range->low);
    range->high = range->low;
    return bad;
  }
  InputError bad = ParseQuantity(text.substr(0, dots), dimension, &range->low);
  if (bad.ok()) {
    bad = ParseQuantity(text.substr(dots + 2), dimension, &range->high);
  }
  if (bad.ok() && range->low > range->high) {
    return {
        absl::StrCat("invalid range \"", text, "\": min is greater than max"),
        absl::StrCat("write the smaller value first: \"",
                     FormatRange({range->high, range->low}, dimension), "\"")};
  }
  return bad;
}

std::string FormatRange(const Range<std::int64_t>& range, Dimension dimension) {
  const std::string low = FormatQuantity(range.low, dimension);
  return range.low == range.high
             ? low
             : absl::StrCat(low, "..", FormatQuantity(range.high, dimension));
}

bool ParseMillionths(Slice text, std::uint32_t* millionths) {
  Decimal number;
  if (!ConsumeDecimal(&text, &number) || !text.empty() || number.digits < 0 ||
      number.decimals > 6) {
    return false;
  }
  __int128 value = number.digits;
  for (int i = number.decimals; i < 6; ++i) {
    value *= 10;
  }
  if (value > std::numeric_limits<std::uint32_t>::max()) return false;
  *millionths = static_cast<std::uint32_t>(value);
  return true;
}

std::string FormatMillionths(std::uint32_t millionths) {
  std::string decimals =
      absl::StrCat(1'000'000 + millionths % 1'000'000).substr(1);
  decimals.erase(decimals.find_last_not_of('0') + 1);
  return decimals.empty() ? absl::StrCat(millionths / 1'000'000)
                          : absl::StrCat(millionths / 1'000'000, ".", decimals);
}

}  // namespace wringer::settings
