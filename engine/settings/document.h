// A TOML document as plain values with their positions. Other code uses only
// these types, and never the TOML library.
#ifndef WR_ENGINE_SETTINGS_DOCUMENT_H_
#define WR_ENGINE_SETTINGS_DOCUMENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/settings/diagnostic.h"

namespace wringer::settings {

// A position in the file (source 0) or in the n-th --set (source n).
struct Span {
  std::uint32_t source = 0;
  std::uint32_t line = 1;
  std::uint32_t column = 1;
  std::uint32_t length = 1;
};

struct DocEntry;

struct DocValue {
  enum class Kind : std::uint8_t {
    kString,
    kInteger,
    kFloat,
    kBoolean,
    kDate,
    kArray,
    kTable,
  };
  Kind kind = Kind::kTable;
  Span span;                      // for a table: its [header], if any
  std::string text;               // kString; kFloat and kDate as TOML text
  std::int64_t integer = 0;       // kInteger
  bool boolean = false;           // kBoolean
  std::vector<DocValue> items;    // kArray
  std::vector<DocEntry> entries;  // kTable, in file order

  bool is_string() const { return kind == Kind::kString; }
  bool is_integer() const { return kind == Kind::kInteger; }
  bool is_array() const { return kind == Kind::kArray; }
  bool is_table() const { return kind == Kind::kTable; }

  // The entry of a table; null if absent or not a table.
  const DocEntry* Find(Slice key) const;
  DocEntry* Find(Slice key);

  static DocValue String(std::string text, Span span);
};

struct DocEntry {
  std::string key;
  Span span;
  DocValue value;
};

// Describes a value for messages: "the string \"5s\"", "the integer 5", "an
// array".
std::string Describe(const DocValue& value);

// True if both have equal keys and values in the same order. Ignores positions.
bool SameContents(const DocValue& a, const DocValue& b);

// The value at a dotted path ("faults.timeline.3.node"); the nearest ancestor
// that exists if the path does not.
const DocValue& Locate(const DocValue& root, Slice path);
// True iff the whole path exists, because the file or a --set contains it.
bool IsWritten(const DocValue& root, Slice path);

// Collects diagnostics while a document is read.
class DiagnosticLog {
 public:
  struct Entry {
    Severity severity;
    Span span;
    std::string message;
    std::string help;
  };

  void Error(Span span, std::string message, std::string help);
  void Warning(Span span, std::string message, std::string help);

  std::size_t size() const { return entries_.size(); }
  bool has_errors() const { return errors_ > 0; }
  // True if the limit of errors is reached. Further errors are only counted.
  // Warnings have a separate limit.
  bool full() const { return errors_ >= kMaxPerSeverity; }
  std::size_t dropped() const { return dropped_; }
  void CountDroppedError() { ++dropped_; }
  const std::vector<Entry>& entries() const { return entries_; }

 private:
  static constexpr std::size_t kMaxPerSeverity = 100;

  std::vector<Entry> entries_;
  std::size_t errors_ = 0;
  std::size_t warnings_ = 0;
  std::size_t dropped_ = 0;  // errors beyond the limit
};

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_DOCUMENT_H_
