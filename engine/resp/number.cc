#include "engine/resp/number.h"

#include <charconv>

namespace wringer::resp {

std::optional<std::int64_t> ParseInteger(Slice text) {
  // Fast path for one digit: most numbers are the sizes of arguments.
  if (text.size() == 1 && text[0] >= '0' && text[0] <= '9') {
    return text[0] - '0';
  }
  const Slice digits = text.substr(!text.empty() && text[0] == '-' ? 1 : 0);
  const bool zero = !digits.empty() && digits[0] == '0';
  if (zero && text.size() > 1) return std::nullopt;  // "007", "-0"
  std::int64_t value = 0;
  const char* const end = text.data() + text.size();
  const auto [at, error] = std::from_chars(text.data(), end, value);
  if (text.empty() || error != std::errc() || at != end) return std::nullopt;
  return value;
}

}  // namespace wringer::resp
