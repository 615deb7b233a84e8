// Encodes replies to clients in the Redis protocol (RESP), version 2 or 3.
#ifndef WR_ENGINE_SERVER_RESP_WRITER_H_
#define WR_ENGINE_SERVER_RESP_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/slice.h"

namespace wringer::resp {

class Writer {
 public:
  // Appends to `*out`. `protocol` is 2 or 3.
  Writer(int protocol, std::string* out) : protocol_(protocol), out_(out) {}

  void Simple(Slice text);  // without line breaks
  // For example "ERR syntax error": a word in capitals, then text. Line breaks
  // become spaces, because the text may quote a client's argument.
  void Error(Slice text);
  void Integer(std::int64_t value);
  void Bulk(Slice bytes);
  void Null();
  // Text for people: a verbatim string in RESP3.
  void VerbatimString(Slice text);
  // Appends a reply that is already encoded.
  void Encoded(Slice reply) { out_->append(reply.data(), reply.size()); }
  // The caller must write `count` elements next.
  void Array(std::size_t count) { Header('*', count); }
  void Set(std::size_t count) { Header(protocol_ == 3 ? '~' : '*', count); }
  // The caller must write `count` keys next, each followed by its value.
  void Map(std::size_t count);

 private:
  void Header(char kind, std::size_t count);

  const int protocol_;
  std::string* const out_;
};

}  // namespace wringer::resp

#endif  // WR_ENGINE_SERVER_RESP_WRITER_H_
