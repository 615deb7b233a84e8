// Byte encoding of everything that reaches a disk or the wire.
//
// Fixed-width integers are little-endian; varints are LEB128, shortest form;
// byte strings are a varint length and the bytes. Writer appends to a string.
// Reader consumes a Slice. After the first short or malformed field it stays in
// the failed state, so a decoder can read all fields and check ok() once.
//
// The functions that are not inline are static. Because they get no pointer to
// the Writer or Reader, the compiler can keep its fields in registers.
#ifndef WR_ENGINE_BASE_CODING_H_
#define WR_ENGINE_BASE_CODING_H_

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/strong_int.h"
#include "engine/base/types.h"

namespace wringer {

class Writer {
 public:
  // Appends to `*out`, which must outlive the writer. While the writer is in
  // use, the size of `*out` is wrong: call Flush() or destroy the writer before
  // you read or change `*out`.
  //
  // Fields are written directly into `*out`. Collecting them in a small buffer
  // and copying that was measurably slower: the copy reads wide words right
  // after the narrow stores, and the processor stalls on that.
  explicit Writer(std::string* out) : out_(out) {}
  ~Writer() { Flush(); }
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  void U8(std::uint8_t v) {
    EnsureSpace(1);
    *cursor_++ = static_cast<char>(v);
  }
  void U32(std::uint32_t v) { Fixed(v); }
  void U64(std::uint64_t v) { Fixed(v); }
  void Varint(std::uint64_t v) {
    if (v < 0x80) [[likely]] {
      return U8(static_cast<std::uint8_t>(v));
    }
    if (end_ - cursor_ < kMaxVarintBytes) [[unlikely]] {
      EnsureSpace((64u - unsigned(std::countl_zero(v)) + 6) / 7);
    }
    for (; v >= 0x80; v >>= 7) *cursor_++ = static_cast<char>(v | 0x80);
    *cursor_++ = static_cast<char>(v);
  }
  // Encodes 0, -1, 1, -2, ... as 0, 1, 2, 3, ... ("zig-zag"), so that small
  // negative values are short too.
  void SignedVarint(std::int64_t v) {
    Varint((static_cast<std::uint64_t>(v) << 1) ^
           static_cast<std::uint64_t>(v >> 63));
  }
  void Bool(bool v) { U8(v ? 1 : 0); }
  void Bytes(Slice s) {
    Varint(s.size());
    Raw(s);
  }
  void Raw(Slice s) {
    if (s.size() > std::size_t(end_ - cursor_)) {
      Flush();
      return AppendLong(out_, s);
    }
    if (s.empty()) return;  // a null data() must not reach memcpy
    std::memcpy(cursor_, s.data(), s.size());
    cursor_ += s.size();
  }
  template <typename Tag, typename Rep>
  void Id(StrongInt<Tag, Rep> v) {
    Varint(v.value());
  }

  void Flush() {
    if (cursor_ == nullptr) return;
    out_->resize(std::size_t(cursor_ - out_->data()));
    cursor_ = end_ = nullptr;
  }

 private:
  static constexpr std::ptrdiff_t kMaxVarintBytes = 10;
  struct WritableRange {
    char* cursor;
    char* end;
  };

  void EnsureSpace(std::size_t bytes) {
    if (std::size_t(end_ - cursor_) < bytes) [[unlikely]] {
      const WritableRange space = Grow(out_, cursor_, bytes);
      cursor_ = space.cursor;
      end_ = space.end;
    }
  }
  template <typename Int>
  void Fixed(Int v) {
    static_assert(std::endian::native == std::endian::little);
    EnsureSpace(sizeof v);
    std::memcpy(cursor_, &v, sizeof v);
    cursor_ += sizeof v;
  }
  // Makes room for `bytes` after `at`. That may move the string.
  static WritableRange Grow(std::string* out, const char* at,
                            std::size_t bytes);
  static void AppendLong(std::string* out, Slice s);

  std::string* const out_;
  // The part of `*out` that is still to be written. Null while `*out` has
  // exactly the size of what was written.
  char* cursor_ = nullptr;
  char* end_ = nullptr;
};

class Reader {
 public:
  explicit Reader(Slice bytes) : rest_(bytes) {}

  std::uint8_t U8() {
    if (rest_.empty()) [[unlikely]] {
      Fail();
      return 0;
    }
    const auto v = static_cast<std::uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    return v;
  }
  std::uint32_t U32() { return static_cast<std::uint32_t>(Fixed<4>()); }
  std::uint64_t U64() { return Fixed<8>(); }
  std::uint64_t Varint() {
    if (!rest_.empty() && std::uint8_t(rest_.front()) < 0x80) [[likely]] {
      return U8();
    }
    const DecodedVarint number = DecodeLongVarint(rest_);
    if (number.encoded_bytes == 0) [[unlikely]] {
      Fail();
    }
    rest_.remove_prefix(number.encoded_bytes);
    return number.value;
  }
  std::uint32_t Varint32() {
    const std::uint64_t v = Varint();
    if (v > UINT32_MAX) Fail();
    return static_cast<std::uint32_t>(v);
  }
  std::int64_t SignedVarint() {
    const std::uint64_t v = Varint();
    return static_cast<std::int64_t>(v >> 1) ^
           -static_cast<std::int64_t>(v & 1);
  }
  // Fails on any value but 0 and 1.
  bool Bool() {
    const std::uint8_t v = U8();
    if (v > 1) Fail();
    return v == 1;
  }
  // Reads an enumerator of one byte. Fails on any value after `last`, and then
  // returns 0. If E has no enumerator 0, the caller must reject that value.
  template <typename E>
  E Enum(E last) {
    const std::uint8_t v = U8();
    if (v > std::uint8_t(last)) Fail();
    return E(ok_ ? v : 0);
  }
  // Returns a view into the bytes given at construction.
  Slice Bytes() { return Raw(Varint()); }
  // Returns a copy. Fails if it is longer than `most`.
  std::string String(std::size_t most = SIZE_MAX) {
    const Slice bytes = Bytes();
    if (bytes.size() > most) Fail();
    return ok_ ? std::string(bytes.data(), bytes.size()) : std::string();
  }
  Slice Raw(std::uint64_t n) {
    if (n > rest_.size()) [[unlikely]] {
      Fail();
      return Slice();
    }
    const Slice out(rest_.data(), n);
    rest_.remove_prefix(n);
    return out;
  }
  template <typename Id>
  Id ReadId() {
    const std::uint64_t v = Varint();
    if (v > std::uint64_t{typename Id::rep(-1)}) Fail();
    return Id(static_cast<typename Id::rep>(v));
  }
  // Reads a count of items that take at least `min_bytes` each. Fails if they
  // cannot fit into the remaining bytes, so that corrupt input never makes a
  // decoder reserve gigabytes.
  std::size_t Count(std::size_t min_bytes) {
    const std::uint64_t n = Varint();
    if (min_bytes > 0 && n > rest_.size() / min_bytes) Fail();
    return ok_ ? static_cast<std::size_t>(n) : 0;
  }

  void Fail() {
    ok_ = false;
    rest_ = Slice();
  }
  bool ok() const { return ok_; }
  bool done() const { return ok_ && rest_.empty(); }
  std::size_t remaining() const { return rest_.size(); }
  // Returns kInvalidArgument, "malformed <what>", unless done().
  absl::Status Finish(Slice what) const {
    return done() ? absl::OkStatus() : Malformed(what);
  }

 private:
  struct DecodedVarint {
    std::uint64_t value = 0;
    std::size_t encoded_bytes = 0;  // of its encoding; 0 if that is malformed
  };

  static absl::Status Malformed(Slice what);
  static DecodedVarint DecodeLongVarint(Slice rest);
  template <std::size_t kBytes>
  std::uint64_t Fixed() {
    if (rest_.size() < kBytes) [[unlikely]] {
      Fail();
      return 0;
    }
    static_assert(std::endian::native == std::endian::little);
    std::uint64_t v = 0;
    std::memcpy(&v, rest_.data(), kBytes);
    rest_.remove_prefix(kBytes);
    return v;
  }

  Slice rest_;
  bool ok_ = true;
};

// A list of nodes: its length, then the ids.
void EncodeNodes(const std::vector<NodeId>& nodes, Writer& w);
std::vector<NodeId> DecodeNodes(Reader& r);

// Reads a decimal integer as Redis does. Accepts only a 64-bit integer in its
// shortest form: no space, no '+', no leading zero.
std::optional<std::int64_t> ParseLongInteger(Slice text);
// Like ParseLongInteger, but faster for one digit. One digit is common, because
// a Redis command sends the length of each argument as a decimal number.
inline std::optional<std::int64_t> ParseInteger(Slice text) {
  const bool digit = text.size() == 1 && text[0] >= '0' && text[0] <= '9';
  return digit ? text[0] - '0' : ParseLongInteger(text);
}

}  // namespace wringer

#endif  // WR_ENGINE_BASE_CODING_H_
