// Requests of Redis clients: the first byte says into which pieces the rest is
// split. The parser must find the same commands as in the input without
// splits.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/check.h"
#include "engine/server/resp/parser.h"

namespace {

using wringer::resp::Parser;

std::string ParseAll(wringer::Slice bytes, std::size_t piece) {
  Parser parser;
  // Small, so that short inputs contain commands that are skipped.
  parser.set_limits(
      {.arguments = 4, .argument_bytes = 16, .command_bytes = 32});
  std::string found;
  for (std::size_t at = 0; at < bytes.size(); at += piece) {
    parser.Feed(bytes.substr(at, piece));
    for (;;) {
      const Parser::Result result = parser.Next();
      if (result == Parser::Result::kTooLarge) {
        found += parser.error();
        continue;
      }
      if (result != Parser::Result::kCommand) break;
      WR_CHECK(parser.size() > 0);
      for (std::size_t i = 0; i < parser.size(); ++i) {
        found += std::to_string(parser[i].size()) + ":";
        found.append(parser[i].data(), parser[i].size());
      }
    }
  }
  return found;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data,
                                      std::size_t size) {
  if (size < 2) return 0;
  const wringer::Slice bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::size_t piece = std::max<std::size_t>(1, data[0]);
  WR_CHECK(ParseAll(bytes, piece) == ParseAll(bytes, bytes.size()));
  return 0;
}
