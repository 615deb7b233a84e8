#include "engine/txn/record.h"

#include <bit>

namespace wringer::txn {

std::optional<Slice> FindField(Slice record, Slice name) {
  for (FieldReader in(record); in.Next();) {
    const int order = in.name().compare(name);
    if (order == 0) return in.value();
    if (order > 0) break;
  }
  return std::nullopt;
}

bool IsRecord(Slice bytes) {
  FieldReader in(bytes);
  std::size_t count = 0;
  Slice last;
  while (in.Next()) {
    if (count > 0 && in.name() <= last) return false;
    last = in.name();
    if (++count > kMaxFields) return false;
  }
  return in.ok() && count > 0;
}

Fields DecodeRecord(Slice record) {
  Fields fields;
  for (FieldReader in(record); in.Next();) {
    fields.emplace_hint(fields.end(), in.name(), in.value());
  }
  return fields;
}

std::string EncodeRecord(const Fields& fields) {
  std::string bytes;
  Writer writer(&bytes);
  for (const auto& [name, value] : fields) {
    writer.Bytes(name);
    writer.Bytes(value);
  }
  writer.Flush();
  return bytes;
}

std::size_t FieldBytes(Slice name, Slice value) {
  const auto with_length = [](std::size_t size) {  // varint: 7 bits per byte
    return size + static_cast<unsigned>(std::bit_width(size | 1) + 6) / 7;
  };
  return with_length(name.size()) + with_length(value.size());
}

}  // namespace wringer::txn
