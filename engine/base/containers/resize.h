// Changes the length of a string without writing its new bytes.
#ifndef WR_ENGINE_BASE_CONTAINERS_RESIZE_H_
#define WR_ENGINE_BASE_CONTAINERS_RESIZE_H_

#include <cstddef>
#include <string>

namespace wringer {

#if defined(__GLIBCXX__) && _GLIBCXX_USE_CXX11_ABI
namespace resize_internal {

// C++20 has no resize_and_overwrite, so this calls the private function that
// libstdc++ uses for it. An explicit instantiation may name a private member.
void SetLength(std::string* text, std::size_t size);
template <auto kSetLength>
struct Access {
  friend void SetLength(std::string* text, std::size_t size) {
    (text->*kSetLength)(size);
  }
};
template struct Access<&std::string::_M_set_length>;

}  // namespace resize_internal
#endif

// Like std::string::resize, but the caller must write the new bytes.
inline void ResizeForOverwrite(std::string* text, std::size_t size) {
#if defined(__GLIBCXX__) && _GLIBCXX_USE_CXX11_ABI
  if (size > text->capacity()) text->reserve(size);
  resize_internal::SetLength(text, size);
#else
  text->resize(size);
#endif
}

// Lets the caller write at least `size` bytes at text->data(), and returns how
// many it may write. It must call ResizeForOverwrite before any other use of
// the text. REQUIRES: size <= text->capacity().
inline std::size_t MakeWritable(std::string* text,
                                [[maybe_unused]] std::size_t size) {
#if defined(__GLIBCXX__) && _GLIBCXX_USE_CXX11_ABI
  return text->capacity();
#else
  text->resize(size);
  return size;
#endif
}

}  // namespace wringer

#endif  // WR_ENGINE_BASE_CONTAINERS_RESIZE_H_
