// Copies and compares byte strings that are usually short, such as keys. For up
// to 16 bytes, a call of memcpy or memcmp takes longer than the work itself.
#ifndef WR_ENGINE_BASE_CONTAINERS_SHORT_BYTES_H_
#define WR_ENGINE_BASE_CONTAINERS_SHORT_BYTES_H_

#include <cstddef>
#include <cstring>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/base/containers/resize.h"

namespace wringer {

// Like memcpy, but `from` may also be an empty view without an address.
inline void CopyBytes(char* to, absl::string_view from) {
  const std::size_t n = from.size();
  // Copies the first and the last `part` bytes. They may overlap.
  const auto ends = [&](std::size_t part) {
    std::memcpy(to, from.data(), part);
    std::memcpy(to + n - part, from.data() + n - part, part);
  };
  if (n > 16) {
    std::memcpy(to, from.data(), n);
  } else if (n >= 8) {
    ends(8);
  } else if (n >= 4) {
    ends(4);
  } else if (n > 0) {
    ends(1);
    to[n / 2] = from[n / 2];
  }
}

// Like a == b.
inline bool SameBytes(absl::string_view a, absl::string_view b) {
  const std::size_t n = a.size();
  if (n != b.size()) return false;
  const auto ends = [&](std::size_t part) {
    return std::memcmp(a.data(), b.data(), part) == 0 &&
           std::memcmp(a.data() + n - part, b.data() + n - part, part) == 0;
  };
  if (n > 16) return a == b;
  if (n >= 8) return ends(8);
  if (n >= 4) return ends(4);
  return n == 0 || (ends(1) && a[n / 2] == b[n / 2]);
}

// Like text->append(bytes). REQUIRES: `bytes` is not a part of `*text`.
inline void AppendBytes(std::string* text, absl::string_view bytes) {
  const std::size_t used = text->size();
  ResizeForOverwrite(text, used + bytes.size());
  CopyBytes(text->data() + used, bytes);
}

// Like text->assign(bytes). REQUIRES: `bytes` is not a part of `*text`.
inline void AssignBytes(std::string* text, absl::string_view bytes) {
  text->clear();
  AppendBytes(text, bytes);
}

}  // namespace wringer

#endif  // WR_ENGINE_BASE_CONTAINERS_SHORT_BYTES_H_
