// Checks whether a key and its value satisfy a condition.
#ifndef WR_ENGINE_QUERY_CONDITION_H_
#define WR_ENGINE_QUERY_CONDITION_H_

#include <optional>

#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/query/query.h"

namespace wringer::query {

// A stored key with its value. The slices point into the storage engine's
// memory.
struct Item {
  Slice key;
  OpId tag;
  bool is_record = false;
  Slice value;
};

// Returns the part of `item` that `operand` names: the key, a field of a record
// (a Redis hash), or a value that is not a record. Returns nullopt if `item`
// has no such part.
std::optional<Slice> OperandValue(const Operand& operand, const Item& item);

// Returns less than 0 if `a` comes before `b`. Numbers come first, ordered by
// value; then texts, ordered by their bytes.
int Compare(Slice a, Slice b);

bool Matches(const Condition& condition, const Item& item);

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_CONDITION_H_
