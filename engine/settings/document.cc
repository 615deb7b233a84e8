#include "engine/settings/document.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace wringer::settings {
namespace {

// The child that a path element names; null if there is none. For an array, the
// path element is an index.
const DocValue* Child(const DocValue& value, Slice element) {
  if (value.is_table()) {
    const DocEntry* entry = value.Find(element);
    return entry == nullptr ? nullptr : &entry->value;
  }
  std::uint64_t index = 0;
  if (value.is_array() && absl::SimpleAtoi(element, &index) &&
      index < value.items.size()) {
    return &value.items[index];
  }
  return nullptr;
}

}  // namespace

const DocEntry* DocValue::Find(Slice key) const {
  for (const DocEntry& entry : entries) {
    if (entry.key == key) return &entry;
  }
  return nullptr;
}

DocEntry* DocValue::Find(Slice key) {
  return const_cast<DocEntry*>(std::as_const(*this).Find(key));
}

DocValue DocValue::String(std::string text, Span span) {
  DocValue value;
  value.kind = Kind::kString;
  value.text = std::move(text);
  value.span = span;
  return value;
}

std::string Describe(const DocValue& value) {
  switch (value.kind) {
    case DocValue::Kind::kString:
      return absl::StrCat("the string \"", value.text.substr(0, 40), "\"");
    case DocValue::Kind::kInteger:
      return absl::StrCat("the integer ", value.integer);
    case DocValue::Kind::kFloat:
      return absl::StrCat("the decimal number ", value.text);
    case DocValue::Kind::kBoolean:
      return value.boolean ? "the boolean true" : "the boolean false";
    case DocValue::Kind::kDate:
      return "a date or time of day";
    case DocValue::Kind::kArray:
      return "an array";
    case DocValue::Kind::kTable:
      return "a table";
  }
  return "a value";
}

bool SameContents(const DocValue& a, const DocValue& b) {
  const auto same_entry = [](const auto& x, const auto& y) {
    return x.key == y.key && SameContents(x.value, y.value);
  };
  return a.kind == b.kind && a.text == b.text && a.integer == b.integer &&
         a.boolean == b.boolean &&
         absl::c_equal(a.items, b.items, SameContents) &&
         absl::c_equal(a.entries, b.entries, same_entry);
}

const DocValue& Locate(const DocValue& root, Slice path) {
  const DocValue* at = &root;
  for (Slice element : absl::StrSplit(path, '.')) {
    const DocValue* child = Child(*at, element);
    if (child == nullptr) break;
    at = child;
  }
  return *at;
}

bool IsWritten(const DocValue& root, Slice path) {
  const DocValue* at = &root;
  for (Slice element : absl::StrSplit(path, '.')) {
    at = Child(*at, element);
    if (at == nullptr) return false;
  }
  return true;
}

void DiagnosticLog::Error(Span span, std::string message, std::string help) {
  if (full()) return CountDroppedError();
  ++errors_;
  entries_.push_back(
      {Severity::kError, span, std::move(message), std::move(help)});
}

void DiagnosticLog::Warning(Span span, std::string message, std::string help) {
  if (warnings_ >= kMaxPerSeverity) return;
  ++warnings_;
  entries_.push_back(
      {Severity::kWarning, span, std::move(message), std::move(help)});
}

}  // namespace wringer::settings
