// A query as plain data. docs/database/queries.md describes the language in
// which people write queries; parser.h parses it.
#ifndef WR_ENGINE_QUERY_QUERY_H_
#define WR_ENGINE_QUERY_QUERY_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/types.h"
#include "engine/query/number.h"
#include "engine/shard/table.h"
#include "engine/wire/levels.h"

namespace wringer::query {

// Limit of the rows that one query returns. It also limits the number of
// different values of `group_by`.
inline constexpr std::uint32_t kMaxRows = 10'000;

// What a condition or a sum reads of a stored key: a field (only records have
// fields), the key itself, or the value (only if it is no record).
struct Operand {
  enum class Kind : std::uint8_t { kField = 0, kKey = 1, kValue = 2 };
  Kind kind = Kind::kField;
  std::string field{};  // kField: the name of a field of a record
  bool operator==(const Operand&) const = default;
};

struct Literal {
  std::string text;
  std::optional<Number> number{};  // set if it was written as a number
  bool operator==(const Literal&) const = default;
};

// If the operand is missing, every comparison is false, even kNotEqual.
struct Condition {
  enum class Kind : std::uint8_t {
    kAnd = 0,  // all of `parts` hold; true if there are none
    kOr = 1,
    kNot = 2,  // the only part does not hold
    kEqual = 3,
    kNotEqual = 4,
    kLess = 5,
    kLessOrEqual = 6,
    kGreater = 7,
    kGreaterOrEqual = 8,
    kStartsWith = 9,
    kIn = 10,      // equals one of the literals
    kExists = 11,  // the field exists; has no literal
  };
  Kind kind = Kind::kAnd;
  std::vector<Condition> parts{};
  Operand left{};
  std::vector<Literal> literals{};
  bool operator==(const Condition&) const = default;
};

enum class Verb : std::uint8_t {
  kScan = 0,
  kCount = 1,
  kSum = 2,  // of the values that are numbers
  kMin = 3,  // numbers come before texts
  kMax = 4,
};

// The part of a query that each group executes on its own keys.
struct Selection {
  Verb verb = Verb::kScan;
  Operand operand{};  // operand of kSum, kMin and kMax
  Condition where{};
  // For kScan: the fields of a record to return; empty: all.
  std::vector<std::string> fields{};
  bool descending = false;
  std::uint32_t limit = kMaxRows;  // maximum number of rows
  // For all verbs except kScan: return one result for each value of this
  // operand.
  std::optional<Operand> group_by{};
  bool operator==(const Selection&) const = default;
};

struct Query {
  bool explain = false;
  Selection select{};
  shard::KeyRange keys{};
  std::optional<std::string> after{};  // kScan: only keys later in scan order
  std::optional<wire::ReadLevel> level{};
  Nanos time_limit = 0;  // time limit; 0: the client's usual deadline
  // If true, all groups are read as they were at one moment, at level `strong`.
  bool snapshot = false;
  bool operator==(const Query&) const = default;
};

// The keys to read: the part of the range that comes after `after`.
shard::KeyRange KeysOf(const Query& query);

// The text of the query in the query language. Parsing it gives an equal query.
std::string ToText(const Query& query);
std::string ToText(const Condition& condition);
std::string ToText(const Operand& operand);

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_QUERY_H_
