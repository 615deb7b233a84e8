#include "engine/base/coding.h"

#include <algorithm>
#include <charconv>

namespace wringer {

// Uses the string's existing capacity if that is enough, so that a few short
// fields need no allocation.
void Writer::Grow(std::size_t bytes) {
  constexpr std::size_t kAtOnce = 128;
  const std::size_t used =
      at_ == nullptr ? out_->size() : std::size_t(at_ - out_->data());
  const std::size_t ahead = std::max(bytes, kAtOnce);
  const bool fits = used + bytes <= out_->capacity();
  const std::size_t size =
      fits ? std::min(used + ahead, out_->capacity()) : used + ahead;
  ResizeForOverwrite(out_, size);
  at_ = out_->data() + used;
  end_ = out_->data() + out_->size();
}

void Writer::RawLong(Slice s) {
  // Room for some more fields, so that they do not make the string move again.
  constexpr std::size_t kSpare = 32;
  Flush();
  const std::size_t size = out_->size() + s.size();
  if (size > out_->capacity()) {
    out_->reserve(std::max(size + kSpare, 2 * out_->capacity()));
  }
  out_->append(s.data(), s.size());
}

std::uint64_t Reader::LongVarint() {
  const auto* const bytes =
      reinterpret_cast<const unsigned char*>(rest_.data());
  if (rest_.size() >= 2 && bytes[1] < 0x80 && bytes[1] != 0) {
    rest_.remove_prefix(2);
    return (bytes[0] & 0x7fu) | (std::uint64_t{bytes[1]} << 7);
  }
  if (rest_.size() >= 3 && bytes[1] >= 0x80 && bytes[2] < 0x80 &&
      bytes[2] != 0) {
    rest_.remove_prefix(3);
    return (bytes[0] & 0x7fu) | (bytes[1] & 0x7fu) << 7 |
           unsigned{bytes[2]} << 14;
  }
  if (rest_.size() >= 8) return WordVarint();
  return AnyVarint();
}

// Decodes a varint from one 8-byte load. REQUIRES: at least 8 bytes are left.
std::uint64_t Reader::WordVarint() {
  std::uint64_t word;
  static_assert(std::endian::native == std::endian::little);
  std::memcpy(&word, rest_.data(), sizeof word);
  const std::uint64_t last_bytes = ~word & 0x8080808080808080;
  if (last_bytes == 0) return AnyVarint();
  // Keep the bytes up to and including the first one without a continuation
  // bit.
  word &= last_bytes ^ (last_bytes - 1);
  const unsigned length = unsigned(std::countr_zero(last_bytes)) / 8 + 1;
  if (rest_[length - 1] == 0) return AnyVarint();
  rest_.remove_prefix(length);
  word = (word & 0x007f007f007f007f) | ((word & 0x7f007f007f007f00) >> 1);
  word = (word & 0x00003fff00003fff) | ((word & 0x3fff00003fff0000) >> 2);
  return (word & 0x0fffffff) | ((word & 0x0fffffff00000000) >> 4);
}

std::uint64_t Reader::AnyVarint() {
  const auto* const bytes =
      reinterpret_cast<const unsigned char*>(rest_.data());
  std::uint64_t v = 0;
  const std::size_t limit = std::min<std::size_t>(rest_.size(), 10);
  for (std::size_t i = 0; i < limit; ++i) {
    const std::uint64_t byte = bytes[i];
    // The tenth byte holds one bit; more would not fit in 64.
    if (i == 9 && byte > 1) break;
    // Reject a last byte of zero: it would only be padding, and one number
    // would have many encodings.
    if (i > 0 && byte == 0) break;
    v |= (byte & 0x7f) << (7 * i);
    if (byte < 0x80) {
      rest_.remove_prefix(i + 1);
      return v;
    }
  }
  Fail();
  return 0;
}

absl::Status Reader::Malformed(Slice what) {
  return absl::InvalidArgumentError("malformed " + std::string(what));
}

std::size_t Reader::Count(std::size_t min_bytes) {
  const std::uint64_t n = Varint();
  if (min_bytes > 0 && n > rest_.size() / min_bytes) {
    Fail();
    return 0;
  }
  return static_cast<std::size_t>(n);
}

std::optional<std::int64_t> ParseLongInteger(Slice text) {
  const Slice digits = text.substr(!text.empty() && text[0] == '-' ? 1 : 0);
  const bool zero = !digits.empty() && digits[0] == '0';
  if (zero && text.size() > 1) return std::nullopt;  // "007", "-0"
  std::int64_t value = 0;
  const char* const end = text.data() + text.size();
  const auto [at, error] = std::from_chars(text.data(), end, value);
  if (text.empty() || error != std::errc() || at != end) return std::nullopt;
  return value;
}

void EncodeNodes(const std::vector<NodeId>& nodes, Writer& w) {
  w.Varint(nodes.size());
  for (const NodeId node : nodes) w.Id(node);
}

std::vector<NodeId> DecodeNodes(Reader& r) {
  std::vector<NodeId> nodes(r.Count(1));
  for (NodeId& node : nodes) node = r.As<NodeId>();
  return nodes;
}

}  // namespace wringer
