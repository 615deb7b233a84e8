// Codecs: how one C++ type is read from TOML and written back.
//
// A codec is a struct with these static members:
//   Type, kType                       the C++ type, and its name for users
//   kTextual                          true if the value is a TOML string
//   Read(value, field, Type*, log)    stores the value, or only logs an error
//   Write(type) -> optional<string>   TOML text; nullopt if unset
//   Json(field) -> string             JSON Schema of the value
// Value<Codec, &Struct::member> makes a Field (schema.h) from a codec.
#ifndef WR_ENGINE_SETTINGS_CODECS_H_
#define WR_ENGINE_SETTINGS_CODECS_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/slice.h"
#include "engine/settings/document.h"
#include "engine/settings/names.h"
#include "engine/settings/schema.h"
#include "engine/settings/toml_text.h"
#include "engine/settings/units.h"

namespace wringer::settings {

// --- Helpers shared by the codecs ------------------------------------------

// Logs an error such as "`length` takes a duration, but this is the integer
// 30".
void ReportWrongType(const DocValue& value, const Field& field, Slice wanted,
                     std::string help, DiagnosticLog* log);
// True if `n` is within the bounds of `field`; otherwise logs an error.
bool CheckBounds(std::int64_t n, std::optional<Dimension> dimension,
                 const DocValue& value, const Field& field, DiagnosticLog* log);
// These return the number in a value. If the value is invalid, they log an
// error and return nullopt.
std::optional<std::int64_t> ReadInteger(const DocValue&, const Field&,
                                        DiagnosticLog*);
std::optional<std::int64_t> ReadQuantity(const DocValue&, const Field&,
                                         Dimension, DiagnosticLog*);
std::optional<Range<std::int64_t>> ReadRange(const DocValue&, const Field&,
                                             Dimension, DiagnosticLog*);
// Returns the index of the value among the given names. Logs an error and
// returns nullopt if the value is not the name of an implemented choice.
std::optional<std::size_t> ReadChoice(const DocValue&, const Field&,
                                      const EnumNames&, DiagnosticLog*);
// The strings of an array. A single string counts as a list of one.
std::optional<std::vector<const DocValue*>> ReadStrings(const DocValue&,
                                                        const Field&,
                                                        DiagnosticLog*);
// True if EnumNames::Find would accept `written` for `name`.
bool IsSameName(Slice name, Slice written);
void ReportUnknownWord(const DocValue& at, Slice what,
                       const std::vector<Slice>& known, DiagnosticLog* log);

std::string QuantitySchema(Dimension dimension, bool range);
std::string IntegerSchema(const Field& field);
std::string ChoiceSchema(const std::vector<Slice>& words);
std::string StringListSchema(const std::vector<Slice>& words);

// --- Scalars ---------------------------------------------------------------

template <typename T>
constexpr std::int64_t LargestOf() {
  constexpr auto kLimit = std::numeric_limits<std::int64_t>::max();
  if constexpr (sizeof(T) < sizeof(std::int64_t)) {
    return std::int64_t{std::numeric_limits<T>::max()};
  } else {
    return kLimit;
  }
}

template <Dimension kDimension, typename T>
struct QuantityCodec {
  using Type = T;
  static constexpr Slice kType =
      kDimension == Dimension::kDuration    ? "duration"
      : kDimension == Dimension::kSize      ? "size"
      : kDimension == Dimension::kShare     ? "percentage"
      : kDimension == Dimension::kBandwidth ? "bandwidth"
                                            : "rate error";
  static constexpr bool kTextual = true;
  static void Read(const DocValue& value, const Field& field, T* out,
                   DiagnosticLog* log) {
    if (auto n = ReadQuantity(value, field, kDimension, log)) {
      *out = static_cast<T>(*n);
    }
  }
  static std::optional<std::string> Write(const T& value) {
    return Quoted(FormatQuantity(static_cast<std::int64_t>(value), kDimension));
  }
  static std::string Json(const Field&) {
    return QuantitySchema(kDimension, false);
  }
};
using DurationCodec = QuantityCodec<Dimension::kDuration, Nanos>;
using SizeCodec = QuantityCodec<Dimension::kSize, std::uint64_t>;
using ShareCodec = QuantityCodec<Dimension::kShare, Ppm>;
using RateErrorCodec = QuantityCodec<Dimension::kRateError, std::int64_t>;
using BandwidthCodec = QuantityCodec<Dimension::kBandwidth, std::uint64_t>;

template <Dimension kDimension, typename T>
struct QuantityRangeCodec {
  using Type = Range<T>;
  static constexpr Slice kType =
      kDimension == Dimension::kDuration ? "duration range"
      : kDimension == Dimension::kSize   ? "size range"
                                         : "rate error range";
  static constexpr bool kTextual = true;
  static void Read(const DocValue& value, const Field& field, Type* out,
                   DiagnosticLog* log) {
    if (auto range = ReadRange(value, field, kDimension, log)) {
      *out = {static_cast<T>(range->low), static_cast<T>(range->high)};
    }
  }
  static std::optional<std::string> Write(const Type& value) {
    return Quoted(FormatRange({static_cast<std::int64_t>(value.low),
                               static_cast<std::int64_t>(value.high)},
                              kDimension));
  }
  static std::string Json(const Field&) {
    return QuantitySchema(kDimension, true);
  }
};
using DurationRangeCodec = QuantityRangeCodec<Dimension::kDuration, Nanos>;
using SizeRangeCodec = QuantityRangeCodec<Dimension::kSize, std::uint64_t>;
using RateErrorRangeCodec =
    QuantityRangeCodec<Dimension::kRateError, std::int64_t>;

template <typename T>
struct CountCodec {
  using Type = T;
  static constexpr Slice kType = "integer";
  static constexpr bool kTextual = false;
  static void Read(const DocValue& value, const Field& field, T* out,
                   DiagnosticLog* log) {
    Field bounded = field;
    bounded.bounds.high = std::min(field.bounds.high, LargestOf<T>());
    if (auto n = ReadInteger(value, bounded, log)) {
      *out = static_cast<T>(*n);
    }
  }
  static std::optional<std::string> Write(const T& value) {
    return absl::StrCat(value);
  }
  static std::string Json(const Field& field) { return IntegerSchema(field); }
};
using Count32 = CountCodec<std::uint32_t>;
using Count64 = CountCodec<std::uint64_t>;

struct FlagCodec {
  using Type = bool;
  static constexpr Slice kType = "boolean";
  static constexpr bool kTextual = false;
  static void Read(const DocValue&, const Field&, bool*, DiagnosticLog*);
  static std::optional<std::string> Write(const bool& value) {
    return value ? "true" : "false";
  }
  static std::string Json(const Field&) { return "{\"type\": \"boolean\"}"; }
};

// The name of a replica, such as "n1".
struct NodeCodec {
  using Type = NodeId;
  static constexpr Slice kType = "node";
  static constexpr bool kTextual = true;
  static void Read(const DocValue&, const Field&, NodeId*, DiagnosticLog*);
  static std::optional<std::string> Write(const NodeId& value) {
    return Quoted(NodeName(value));
  }
  static std::string Json(const Field&) {
    return "{\"type\": \"string\", \"pattern\": \"^n[1-9][0-9]*$\"}";
  }
};

struct TextCodec {
  using Type = std::string;
  static constexpr Slice kType = "string";
  static constexpr bool kTextual = true;
  static void Read(const DocValue&, const Field&, std::string*, DiagnosticLog*);
  static std::optional<std::string> Write(const std::string& value) {
    return Quoted(value);
  }
  static std::string Json(const Field&) { return "{\"type\": \"string\"}"; }
};

template <typename E>
struct ChoiceCodec {
  using Type = E;
  static constexpr Slice kType = "choice";
  static constexpr bool kTextual = true;
  static void Read(const DocValue& value, const Field& field, E* out,
                   DiagnosticLog* log) {
    if (auto i = ReadChoice(value, field, NamesOf<E>(), log)) {
      *out = static_cast<E>(*i);
    }
  }
  static std::optional<std::string> Write(const E& value) {
    return Quoted(NameOf(value));
  }
  static std::string Json(const Field&) {
    return ChoiceSchema(NamesOf<E>().ImplementedNames());
  }
};

template <typename T>
struct FlagSetCodec {
  using Type = T;
  static constexpr Slice kType = "list of names";
  static constexpr bool kTextual = false;
  static std::vector<Slice> Words() {
    std::vector<Slice> out;
    for (const FlagName<T>& one : FlagsOf<T>().flags) out.push_back(one.name);
    return out;
  }
  static void Read(const DocValue& value, const Field& field, T* out,
                   DiagnosticLog* log) {
    const FlagNames<T>& names = FlagsOf<T>();
    const auto strings = ReadStrings(value, field, log);
    if (!strings) return;
    T flags{};
    for (const FlagName<T>& one : names.flags) flags.*one.flag = false;
    for (const DocValue* word : *strings) {
      bool found = false;
      for (const FlagName<T>& one : names.flags) {
        if (!IsSameName(one.name, word->text)) continue;
        flags.*one.flag = true;
        found = true;
      }
      if (!found) ReportUnknownWord(*word, names.noun, Words(), log);
    }
    *out = flags;
  }
  static std::optional<std::string> Write(const T& value) {
    std::vector<std::string> words;
    for (const FlagName<T>& one : FlagsOf<T>().flags) {
      if (value.*one.flag) words.emplace_back(one.name);
    }
    return QuotedList(words);
  }
  static std::string Json(const Field&) { return StringListSchema(Words()); }
};

// An optional value: unset means that the key is not written.
template <typename C>
struct OptionalCodec {
  using Type = std::optional<typename C::Type>;
  static constexpr Slice kType = C::kType;
  static constexpr bool kTextual = C::kTextual;
  static void Read(const DocValue& value, const Field& field, Type* out,
                   DiagnosticLog* log) {
    const std::size_t before = log->size();
    typename C::Type read{};
    C::Read(value, field, &read, log);
    if (log->size() == before) {
      *out = std::move(read);
    }
  }
  static std::optional<std::string> Write(const Type& value) {
    return value ? C::Write(*value) : std::nullopt;
  }
  static std::string Json(const Field& field) { return C::Json(field); }
};

// --- Fields ----------------------------------------------------------------

template <typename T>
struct MemberTraits;
template <typename C, typename T>
struct MemberTraits<T C::*> {
  using Class = C;
  using Type = T;
};

// Follows a path of member pointers: Follow<&A::b, &B::c>(a) is a.b.c. An empty
// path gives the object itself. A step may also be a function object that
// returns a reference.
template <typename Object>
Object& FollowMemberPath(Object& object) {
  return object;  // NOLINT(bugprone-return-const-ref-from-parameter)
}
template <auto kFirst, auto... kRest, typename Object>
auto& FollowMemberPath(Object& object) {
  if constexpr (sizeof...(kRest) == 0) {
    return std::invoke(kFirst, object);
  } else {
    return FollowMemberPath<kRest...>(std::invoke(kFirst, object));
  }
}

// The struct in which a path of member pointers starts.
template <auto kFirst, auto... kRest>
struct PathRoot {
  using Class = typename MemberTraits<decltype(kFirst)>::Class;
};

// See Field::assign.
template <typename Object, auto... kPath>
bool AssignMember(const void* from, void* to) {
  const auto& source =
      FollowMemberPath<kPath...>(*static_cast<const Object*>(from));
  auto& target = FollowMemberPath<kPath...>(*static_cast<Object*>(to));
  if (target == source) return false;
  target = source;
  return true;
}

// Makes a Field of `Object` whose value is the member at the end of `kPath`.
// The path may start in a base class of `Object`.
template <typename Object, typename Codec, auto... kPath>
Field ValueIn(Slice key, Slice about, Slice example = "") {
  Field f;
  f.key = key;
  f.type = Codec::kType;
  f.is_toml_string = Codec::kTextual;
  f.description = about;
  f.example = example;
  // A share is at most 100%, unless the field sets other bounds.
  if (Codec::kType == ShareCodec::kType) f.bounds.high = kAlwaysPpm;
  f.read = [](const DocValue& value, const Field& field, void* object,
              DiagnosticLog* log) {
    Codec::Read(value, field,
                &FollowMemberPath<kPath...>(*static_cast<Object*>(object)),
                log);
  };
  f.write = [](const void* object) {
    return Codec::Write(
        FollowMemberPath<kPath...>(*static_cast<const Object*>(object)));
  };
  f.json_schema = [](const Field& field) { return Codec::Json(field); };
  if constexpr (sizeof...(kPath) > 0) f.assign = AssignMember<Object, kPath...>;
  return f;
}

template <typename Codec, auto... kPath>
Field Value(Slice key, Slice about, Slice example = "") {
  return ValueIn<typename PathRoot<kPath...>::Class, Codec, kPath...>(
      key, about, example);
}

// Makes a Field whose codec reads and writes the whole object.
template <typename Codec>
Field WholeObjectField(Slice key, Slice about, Slice example = "") {
  return ValueIn<typename Codec::Type, Codec>(key, about, example);
}

// A nested table. An optional member is created when `find_or_create` is
// called.
template <auto... kPath>
Field SubTable(Slice key, const Table& (*table)()) {
  using Object = typename PathRoot<kPath...>::Class;
  using Member = std::remove_reference_t<decltype(FollowMemberPath<kPath...>(
      std::declval<Object&>()))>;
  Field f;
  f.key = key;
  f.type = "table";
  f.form = Field::Form::kTable;
  f.table = table;
  if constexpr (requires(Member& m) {
                  m.emplace();
                  m.has_value();
                }) {
    f.find_or_create = [](void* object) -> void* {
      Member& member =
          FollowMemberPath<kPath...>(*static_cast<Object*>(object));
      return member ? &*member : &member.emplace();
    };
    f.find = [](const void* object) -> const void* {
      const Member& member =
          FollowMemberPath<kPath...>(*static_cast<const Object*>(object));
      return member ? &*member : nullptr;
    };
  } else {
    f.find_or_create = [](void* object) -> void* {
      return &FollowMemberPath<kPath...>(*static_cast<Object*>(object));
    };
    f.find = [](const void* object) -> const void* {
      return &FollowMemberPath<kPath...>(*static_cast<const Object*>(object));
    };
  }
  return f;
}

// An array of tables: a vector member, one row per element.
template <auto... kPath>
Field Rows(Slice key, const Table& (*table)(), Slice about) {
  using Object = typename PathRoot<kPath...>::Class;
  Field f;
  f.key = key;
  f.type = "array of tables";
  f.description = about;
  f.form = Field::Form::kRows;
  f.table = table;
  f.assign = AssignMember<Object, kPath...>;
  f.append_row = [](void* object) -> void* {
    return &FollowMemberPath<kPath...>(*static_cast<Object*>(object))
                .emplace_back();
  };
  f.row_count = [](const void* object) {
    return FollowMemberPath<kPath...>(*static_cast<const Object*>(object))
        .size();
  };
  f.row_at = [](const void* object, std::size_t i) -> const void* {
    return &FollowMemberPath<kPath...>(*static_cast<const Object*>(object))[i];
  };
  return f;
}

template <typename T>
const void* DefaultOf() {
  static const T kValue{};
  return &kValue;
}

// A table for the struct `S` that Dump() writes under its own [header].
template <typename S>
Table Section(Slice about, std::vector<Field> fields) {
  return {.description = about,
          .fields = std::move(fields),
          .defaults = DefaultOf<S>};
}

// A table for the struct `S` that Dump() writes as { key = value, ... }.
template <typename S>
Table InlineTable(Slice about, std::vector<Field> fields,
                  decltype(Table::validate) finish = nullptr) {
  Table table = Section<S>(about, std::move(fields));
  table.style = TableStyle::kInline;
  table.validate = finish;
  return table;
}

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_CODECS_H_
