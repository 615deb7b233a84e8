#include "engine/wal/scanner.h"

#include <array>

namespace wringer::wal {
namespace {

constexpr std::size_t kPrefixCrcStepBytes = 256;
// Up to this length, reading all bytes is faster than combining prefixes.
constexpr std::size_t kMaxDirectCrcBytes = 8 << 10;

// Multiplies two polynomials modulo that of CRC-32C. The highest bit is x^0.
constexpr std::uint32_t MultiplyModPolynomial(std::uint32_t a,
                                              std::uint32_t b) {
  std::uint32_t product = 0;
  for (; a != 0; a <<= 1) {
    product ^= (a >> 31) * b;
    b = (b >> 1) ^ (b & 1) * 0x82f63b78;
  }
  return product;
}

// Returns Crc32c(bytes, crc) ^ Crc32c(bytes, 0), which depends only on the
// number of bytes. The method is that of crc32_combine in zlib.
std::uint32_t ShiftCrc(std::uint32_t crc, std::uint64_t bytes) {
  static constexpr auto kPowers = [] {  // x^8, x^16, x^32, ...
    std::array<std::uint32_t, 64> powers{1 << 23};
    for (std::size_t i = 1; i < powers.size(); ++i) {
      powers[i] = MultiplyModPolynomial(powers[i - 1], powers[i - 1]);
    }
    return powers;
  }();
  for (std::size_t i = 0; bytes != 0; ++i, bytes >>= 1) {
    if ((bytes & 1) != 0) crc = MultiplyModPolynomial(kPowers[i], crc);
  }
  return crc;
}

}  // namespace

SegmentScanner::SegmentScanner(const SegmentIdentity& identity, Slice segment,
                               std::uint64_t limit, std::uint64_t intact)
    : identity_(identity),
      bytes_(segment.substr(0, limit)),
      verified_end_(intact) {}

bool SegmentScanner::Next() {
  begin_ = end_;
  if (sealed_ || begin_ >= bytes_.size()) return false;
  if (ParseAt(begin_, Crc32c)) {
    is_gap_ = false;
    sealed_ = record_.type == RecordType::kSeal;
    end_ = begin_ + record_.size();
    return !sealed_;
  }
  is_gap_ = true;
  end_ = begin_ + 1;
  // Skip runs of zeros, because a record header is never all zeros.
  const std::size_t used = bytes_.find_first_not_of('\0', end_);
  if (used == Slice::npos) {
    end_ = bytes_.size();
  } else if (used > end_ + kRecordHeaderBytes) {
    end_ = used - kRecordHeaderBytes;
  }
  const auto crc = [this](Slice part, std::uint32_t seed) {
    return CrcOfPart(part, seed);
  };
  while (end_ < bytes_.size() && !ParseAt(end_, crc)) ++end_;
  return true;
}

// A gap (invalid bytes between records) may hold user data that looks like many
// headers of long records. If the search read each of these records, it would
// take quadratic time. So the CRC of a long part is computed from the CRCs of
// two prefixes of the segment.
std::uint32_t SegmentScanner::CrcOfPart(Slice part, std::uint32_t seed) {
  if (part.size() <= kMaxDirectCrcBytes) return Crc32c(part, seed);
  const auto begin = static_cast<std::size_t>(part.data() - bytes_.data());
  return CrcOfPrefix(begin + part.size()) ^
         ShiftCrc(CrcOfPrefix(begin) ^ seed, part.size());
}

std::uint32_t SegmentScanner::CrcOfPrefix(std::size_t length) {
  const std::size_t steps = length / kPrefixCrcStepBytes;
  while (prefix_crcs_.size() <= steps) {
    const std::size_t at = (prefix_crcs_.size() - 1) * kPrefixCrcStepBytes;
    prefix_crcs_.push_back(
        Crc32c(bytes_.substr(at, kPrefixCrcStepBytes), prefix_crcs_.back()));
  }
  return Crc32c(
      bytes_.substr(steps * kPrefixCrcStepBytes, length % kPrefixCrcStepBytes),
      prefix_crcs_[steps]);
}

bool SegmentScanner::ParseAt(std::uint64_t offset, CrcFunction crc) {
  const Slice rest = bytes_.substr(offset);
  const auto record = offset < verified_end_
                          ? ParseUnchecked(rest)
                          : ParseRecord(identity_, offset, rest, crc);
  if (!record.has_value()) return false;
  record_ = *record;
  return true;
}

}  // namespace wringer::wal
