// Reads EDN, the notation of Jepsen's histories (github.com/edn-format/edn).
//
// Understands nil, booleans, numbers, strings, characters, keywords, symbols,
// lists, vectors, maps, sets, `;` comments and `#_` discards. A tag such as
// #inst or #jepsen.history.Op is dropped, and the value after it is kept. Hex
// numbers (Clojure prints them in #object[...]) are read as integers, and
// regular expressions as strings. JSON is read into the same tree: null is nil,
// the names of an object are keywords. Never crashes on any bytes, and memory
// is bounded: an event has at most a million values.
#ifndef WR_REPORTS_HISTORY_EDN_READER_H_
#define WR_REPORTS_HISTORY_EDN_READER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "reports/history/slice.h"

namespace wringer::reports {

struct Edn {
  enum class Type : std::uint8_t {
    kNil,
    kBool,
    kInteger,  // `integer`
    kNumber,   // any other number; `text` as written
    kString,   // `text`, unescaped
    kChar,
    kKeyword,  // `text` without the colon
    kSymbol,
    kList,    // `items`
    kVector,  // `items`
    kSet,     // `items`
    kMap,     // `items`: key, value, key, value
  };
  Type type = Type::kNil;
  std::uint32_t line = 0;  // first line of the value; 1-based
  std::int64_t integer = 0;
  std::string text;
  std::vector<Edn> items;

  bool IsNil() const { return type == Type::kNil; }
  bool IsKeyword(Slice name) const {
    return type == Type::kKeyword && text == name;
  }
  // A keyword, or the string that stands for one in JSON.
  bool IsName() const {
    return type == Type::kKeyword || type == Type::kString;
  }
  bool IsSequence() const {
    return type == Type::kList || type == Type::kVector;
  }
  // True for a positive integer whose `text` is what EdnText returns.
  bool IsPlainInteger() const {
    return type == Type::kInteger && text[0] >= '1' && text[0] <= '9' &&
           text.back() != 'N' && !text.contains('.');
  }
  // Value of keyword `name` in this map, or null.
  const Edn* Find(Slice name) const;
};

inline bool IsPair(const Edn* value) {
  return value != nullptr && value->IsSequence() && value->items.size() == 2;
}

enum class EdnDialect : std::uint8_t { kEdn, kJson };

// Reads a file event by event, and holds one event at a time. Events are the
// top-level values ("forms"), or the items of one top-level vector or list.
class EdnStream {
 public:
  // `text` must outlive the stream.
  explicit EdnStream(Slice text, EdnDialect dialect = EdnDialect::kEdn);
  ~EdnStream();

  // Returns false at the end and at the first error; status() gives the error
  // and its line. Reusing `*out` for the next event saves allocations.
  bool Next(Edn* out);
  absl::Status status() const;

  class Parser;

 private:
  std::unique_ptr<Parser> parser_;
};

// Returns all top-level forms, or InvalidArgument with the line number.
absl::StatusOr<std::vector<Edn>> ParseEdn(Slice text);

// Returns `text` up to the end of its first form. Empty if that is malformed.
Slice FirstEdnForm(Slice text);

// The canonical text of a value, e.g. "[0 3]", ":x", "\"a\"".
std::string EdnText(const Edn& value);

// Turns a number like 1.00 or 1e2 into an integer. JSON has only one type of
// number, so these are the same values there.
void MakeIntegerIfWhole(Edn* number);

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_EDN_READER_H_
