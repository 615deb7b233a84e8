// A value that is a record: fields, each with a value of its own.
//
//   record:  (field bytes · value bytes)*, sorted by field, no duplicates
//
// A record cannot be distinguished from a string by its bytes, so a flag
// `is_record` is stored with each value. A record has at least one field.
#ifndef WR_ENGINE_TXN_RECORD_H_
#define WR_ENGINE_TXN_RECORD_H_

#include <cstddef>
#include <optional>
#include <string>

#include "engine/base/coding.h"
#include "engine/base/slice.h"

namespace wringer::txn {

inline constexpr std::size_t kMaxFields = 1000;

using Fields = StringMap<std::string>;

// Reads the fields in order, without copying them.
class FieldReader {
 public:
  explicit FieldReader(Slice record) : in_(record) {}
  // False at the end, and if the bytes are malformed.
  bool Next() {
    if (in_.remaining() == 0) return false;
    name_ = in_.Bytes();
    value_ = in_.Bytes();
    return in_.ok();
  }
  // Views into the record.
  Slice name() const { return name_; }
  Slice value() const { return value_; }
  // True if all bytes that were read so far are valid.
  bool ok() const { return in_.ok(); }

 private:
  Reader in_;
  Slice name_;
  Slice value_;
};

// Returns a view into the record, or nullopt if it has no such field.
std::optional<Slice> FindField(Slice record, Slice name);
// True if `bytes` are a valid encoding of 1 to kMaxFields fields.
bool IsRecord(Slice bytes);
// Stops at the first malformed byte.
Fields DecodeRecord(Slice record);
std::string EncodeRecord(const Fields& fields);
// The bytes that one field takes in a record.
std::size_t FieldBytes(Slice name, Slice value);

}  // namespace wringer::txn

#endif  // WR_ENGINE_TXN_RECORD_H_
