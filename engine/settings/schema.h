// The schema of a file: tables with every key, its type, bounds, default,
// meaning and an example.
//
// The parser, its error messages, the option --set, the TOML output (dump.h),
// the JSON schema and the reference page are all derived from the schema. A
// codec (codecs.h) binds a Field to a struct member; the default is the value
// in a default-constructed struct.
#ifndef WR_ENGINE_SETTINGS_SCHEMA_H_
#define WR_ENGINE_SETTINGS_SCHEMA_H_

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/settings/document.h"

namespace wringer::settings {

struct EnumNames;
struct Table;

// How Dump() writes a table.
enum class TableStyle : std::uint8_t {
  kSection,  // under a [header] of its own
  kInline,   // { key = value, ... }
};

// The allowed values, both ends included, in nanoseconds, bytes and so on.
struct Bounds {
  std::int64_t low = 0;
  std::int64_t high = std::numeric_limits<std::int64_t>::max();
  bool power_of_two = false;
};

struct Field {
  enum class Form : std::uint8_t { kValue, kTable, kRows };

  Slice key;
  Form form = Form::kValue;
  Slice type;  // "duration", for the reference page
  Slice description;
  Slice example;  // as written after the `=`; empty: the default
  Bounds bounds;
  bool required = false;
  bool is_toml_string = false;  // a TOML string: --set need not quote it
  std::uint64_t kinds = ~std::uint64_t{0};  // see Table::kinds_of

  // For kValue. `read` stores the value in `object` or logs an error; `write`
  // returns the TOML text, or nullopt if the value is unset.
  void (*read)(const DocValue&, const Field&, void* object,
               DiagnosticLog*) = nullptr;
  std::optional<std::string> (*write)(const void* object) = nullptr;
  std::string (*json_schema)(const Field&) = nullptr;

  // For kValue and kRows. Copies the member from one object to another, and
  // returns true if that has changed it. Null if the key has no member.
  bool (*assign)(const void* from, void* to) = nullptr;

  // kTable, kRows
  const Table& (*table)() = nullptr;
  // For kTable: both return the member. If it is an unset optional,
  // `find_or_create` creates it and `find` returns null.
  void* (*find_or_create)(void* object) = nullptr;
  const void* (*find)(const void* object) = nullptr;
  // kRows
  void* (*append_row)(void* object) = nullptr;
  std::size_t (*row_count)(const void* object) = nullptr;
  const void* (*row_at)(const void* object, std::size_t i) = nullptr;

  Field& Between(std::int64_t low, std::int64_t high) {
    bounds.low = low;
    bounds.high = high;
    return *this;
  }
  Field& PowerOfTwo() {
    bounds.power_of_two = true;
    return *this;
  }
  Field& AtLeast(std::int64_t low) {
    bounds.low = low;
    return *this;
  }
  Field& Required() {
    required = true;
    return *this;
  }
  Field& OnlyForKinds(std::uint64_t only) {
    kinds = only;
    return *this;
  }
};

struct Table {
  Slice description = {};
  TableStyle style = TableStyle::kSection;
  std::vector<Field> fields = {};  // in the order of the dump
  // A default-constructed object.
  const void* (*defaults)() = nullptr;
  // For an array of tables whose allowed keys depend on the kind of each row
  // (element): these return a bit mask of the kinds that a row may have.
  std::uint64_t (*kinds_of)(const DocValue& row) = nullptr;
  std::uint64_t (*kinds_of_object)(const void* object) = nullptr;
  const EnumNames& (*kind_names)() = nullptr;
  // Checks across the keys of one object, after all were read.
  void (*validate)(const DocValue& table, void* object,
                   DiagnosticLog*) = nullptr;

  // Returns the field `key` for rows of these `kinds`; null if there is none.
  const Field* Find(Slice key, std::uint64_t kinds = ~std::uint64_t{0}) const;
  std::vector<Slice> Keys(std::uint64_t kinds = ~std::uint64_t{0}) const;
};

// The field that a dotted path names ("replication.raft.election"); null if
// there is none. The path starts at `top` and goes through tables, but not
// through arrays.
const Field* FindField(const Table& top, Slice path);

// Returns the dotted paths of all values outside arrays, in dump order.
std::vector<std::string> AllPaths(const Table& top);

// Returns the names of the tables that have `key`, such as "[cluster]".
std::vector<std::string> TablesWith(const Table& top, Slice key);

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_SCHEMA_H_
