// Decodes hexadecimal digits. Newer versions of Abseil deprecate the function
// that older ones have for this.
#ifndef WR_ENGINE_SERVER_HEX_H_
#define WR_ENGINE_SERVER_HEX_H_

#include <cstddef>
#include <string>

#include "engine/base/slice.h"

namespace wringer {

// Two digits give one byte. Other characters give arbitrary bytes, so the
// caller must check the input if that matters.
inline std::string FromHex(Slice hex) {
  const auto digit = [](char c) { return c <= '9' ? c & 15 : (c + 9) & 15; };
  std::string bytes;
  for (std::size_t i = 0; i + 1 < hex.size(); i += 2) {
    bytes.push_back(static_cast<char>(digit(hex[i]) << 4 | digit(hex[i + 1])));
  }
  return bytes;
}

}  // namespace wringer

#endif  // WR_ENGINE_SERVER_HEX_H_
