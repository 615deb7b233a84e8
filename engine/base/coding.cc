#include "engine/base/coding.h"

#include <algorithm>
#include <charconv>

namespace wringer {

// Uses the string's existing capacity if that is enough, so that a few short
// fields need no allocation.
Writer::WritableRange Writer::Grow(std::string* out, const char* at,
                                   std::size_t bytes) {
  constexpr std::size_t kAtOnce = 128;
  const std::size_t used =
      at == nullptr ? out->size() : std::size_t(at - out->data());
  const std::size_t spare = out->capacity() - used;
  out->resize(used + std::max(bytes, bytes <= spare ? std::min(spare, kAtOnce)
                                                    : kAtOnce));
  return {out->data() + used, out->data() + out->size()};
}

void Writer::AppendLong(std::string* out, Slice s) {
  // Room for some more fields, so that they do not make the string move again.
  constexpr std::size_t kSpare = 32;
  const std::size_t size = out->size() + s.size();
  if (size > out->capacity()) {
    out->reserve(std::max(size + kSpare, 2 * out->capacity()));
  }
  out->append(s.data(), s.size());
}

Reader::DecodedVarint Reader::DecodeLongVarint(Slice rest) {
  const auto* const bytes = reinterpret_cast<const unsigned char*>(rest.data());
  std::uint64_t v = 0;
  const std::size_t limit = std::min<std::size_t>(rest.size(), 10);
  for (std::size_t i = 0; i < limit; ++i) {
    const std::uint64_t byte = bytes[i];
    // The tenth byte holds one bit; more would not fit in 64.
    if (i == 9 && byte > 1) break;
    // Reject a last byte of zero: it would only be padding, and one number
    // would have many encodings.
    if (i > 0 && byte == 0) break;
    v |= (byte & 0x7f) << (7 * i);
    if (byte < 0x80) return {v, i + 1};
  }
  return {};
}

absl::Status Reader::Malformed(Slice what) {
  return absl::InvalidArgumentError("malformed " + std::string(what));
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
  for (NodeId& node : nodes) node = r.ReadId<NodeId>();
  return nodes;
}

}  // namespace wringer
