#include "engine/server/resp/writer.h"

#include "absl/strings/str_cat.h"

namespace wringer::resp {

void Writer::Simple(Slice text) { absl::StrAppend(out_, "+", text, "\r\n"); }

void Writer::Error(Slice text) {
  const std::size_t begin = out_->size() + 1;
  absl::StrAppend(out_, "-", text);
  std::replace_if(
      out_->begin() + std::ptrdiff_t(begin), out_->end(),
      [](char c) { return c == '\r' || c == '\n'; }, ' ');
  out_->append("\r\n");
}

void Writer::Integer(std::int64_t value) {
  absl::StrAppend(out_, ":", value, "\r\n");
}

void Writer::Bulk(Slice bytes) {
  Header('$', bytes.size());
  out_->append(bytes.data(), bytes.size());
  out_->append("\r\n");
}

void Writer::Null() { out_->append(protocol_ == 3 ? "_\r\n" : "$-1\r\n"); }

void Writer::VerbatimString(Slice text) {
  if (protocol_ != 3) return Bulk(text);
  absl::StrAppend(out_, "=", text.size() + 4, "\r\ntxt:", text, "\r\n");
}

void Writer::Map(std::size_t count) {
  if (protocol_ == 3) {
    Header('%', count);
  } else {
    Header('*', 2 * count);
  }
}

void Writer::Header(char kind, std::size_t count) {
  out_->push_back(kind);
  absl::StrAppend(out_, count, "\r\n");
}

}  // namespace wringer::resp
