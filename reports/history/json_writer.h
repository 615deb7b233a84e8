// Writes one JSON document without spaces. Keys stay in the order given, so
// equal data gives equal bytes. There are no floats, because their digits
// depend on the library that prints them.
//
//   JsonWriter json(&out);
//   json.Object().Key("key").String("k17").Key("at_ns").Int(7412).End();
#ifndef WR_REPORTS_HISTORY_JSON_WRITER_H_
#define WR_REPORTS_HISTORY_JSON_WRITER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <type_traits>
#include <vector>

#include "reports/history/slice.h"

namespace wringer::reports {

class JsonWriter {
 public:
  // Appends to `*out`, which must outlive the writer.
  explicit JsonWriter(std::string* out) : out_(out) {}

  JsonWriter& Object() { return Open('{', '}'); }
  JsonWriter& Array() { return Open('[', ']'); }
  JsonWriter& End();  // closes the innermost object or array
  JsonWriter& Key(Slice name);
  // Bytes that are not UTF-8 are written as U+FFFD; see utf8.h.
  JsonWriter& String(Slice text);
  JsonWriter& Int(std::int64_t value);
  JsonWriter& Uint(std::uint64_t value);
  // A number that is written as `digits`, for example with decimals.
  JsonWriter& Decimal(Slice digits);
  JsonWriter& Bool(bool value);
  JsonWriter& Null();
  // Writes 16 hex digits as a string, because some JSON readers round 64-bit
  // numbers.
  JsonWriter& Hex(std::uint64_t value);

  // Key and value in one call.
  JsonWriter& Field(Slice name, Slice text) { return Key(name).String(text); }
  JsonWriter& Field(Slice name, const char* text) {
    return Key(name).String(text);
  }
  JsonWriter& Field(Slice name, std::int64_t n) { return Key(name).Int(n); }
  JsonWriter& Field(Slice name, std::uint64_t n) { return Key(name).Uint(n); }
  JsonWriter& Field(Slice name, bool value) { return Key(name).Bool(value); }
  JsonWriter& Field(Slice name, const std::vector<std::string>& texts) {
    return List(name, texts);
  }
  // Key and array in one call. `get` returns a string or an integer for an
  // item.
  template <typename Items, typename Get = std::identity>
  JsonWriter& List(Slice name, const Items& items, Get get = {}) {
    Key(name).Array();
    for (const auto& item : items) {
      const auto& value = std::invoke(get, item);
      using Value = std::remove_cvref_t<decltype(value)>;
      if constexpr (!std::is_integral_v<Value>) {
        String(value);
      } else if constexpr (std::is_signed_v<Value>) {
        Int(value);
      } else {
        Uint(value);
      }
    }
    return End();
  }

 private:
  JsonWriter& Open(char open, char close);
  void WriteSeparator();

  std::string* out_;
  std::vector<char> closing_brackets_;
  bool is_first_value_ = true;  // true if the next value needs no comma
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_JSON_WRITER_H_
