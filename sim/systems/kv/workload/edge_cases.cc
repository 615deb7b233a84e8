#include "sim/systems/kv/workload/edge_cases.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/txn/batch.h"

namespace wringer::sim {
namespace {

// The smallest and the greatest byte, and the end of a line in RESP.
constexpr Slice kSpecialBytes("\0\xff\r\n", 4);

// A zipf distribution prefers the first ones.
constexpr Slice kShortNames[] = {
    "",
    "k",
    Slice("k\0", 2),  // the key right after "k"
    "\xff",           // its prefix range has no end
    Slice("\0", 1),
    "k\xff\xff",
    "k\r\n$1\r\n",
    Slice("\0s\0\0\0\0\0\0\0\1", 10),  // as the record of a session is stored
    "\xff\xff",
    "k{}"};  // an empty hash tag

// The length of a shared prefix needs two bytes as a varint.
constexpr std::size_t kCommonPrefixBytes = 200;

// A run of a few seconds then has a handful of large values, which add about
// 1 KiB to the mean size if the limit is 1 MiB.
constexpr std::uint64_t kWritesPerLargeValue = 256;
// The usual page size. Generated runs have ordinary values up to this size.
constexpr std::uint64_t kMinLargeValueBytes = 4 << 10;
// The limit of a value applies to the whole batch that carries a record, with
// its key and its other fields.
constexpr std::uint64_t kLargestRecordText =
    txn::kMaxValueBytes - txn::kMaxKeyBytes - 256;

std::size_t MaxKeyBytes(shard::Placement placement) {
  return txn::kMaxKeyBytes - shard::RoutingKey(placement, "").size();
}

}  // namespace

std::string NameOfKey(const WorkloadSpec& spec, shard::Placement placement,
                      std::uint64_t number) {
  if (!spec.edge_cases) return absl::StrCat("k", number);
  constexpr std::uint64_t kShort = std::size(kShortNames);
  if (number < kShort) return std::string(kShortNames[number]);
  if (number < kShort + 2) {  // the longest key, and its longest prefix
    return std::string(MaxKeyBytes(placement) - (number - kShort), 'k');
  }
  switch (number % 4) {
    case 0:
      return absl::StrCat(std::string(kCommonPrefixBytes, 'k'), number);
    case 1:
      return absl::StrCat("k", number);
    case 2:
      return absl::StrCat("k", number - 1, kSpecialBytes);
    // All in one hash slot.
    default:
      return absl::StrCat("k", number, "{tag}");
  }
}

std::string NameWithSuffix(const WorkloadSpec& spec, std::uint64_t number,
                           Slice suffix) {
  constexpr auto kStrictest = shard::Placement::kHash;
  const std::string name = NameOfKey(spec, kStrictest, number);
  return absl::StrCat(
      Slice(name).substr(0, MaxKeyBytes(kStrictest) - suffix.size()), suffix);
}

void ApplyValueEdgeCases(const WorkloadSpec& spec, OpId id,
                         std::string* value) {
  if (!spec.edge_cases) return;
  const std::uint64_t bits = Mix64(id.value() ^ PurposeId("workload.shape"));
  const char special = kSpecialBytes[(bits >> 8) % kSpecialBytes.size()];
  const std::size_t after_id = value->find(':') + 1;
  switch (bits % 16) {
    case 0:
      value->clear();
      break;
    case 1:
      value->assign(1, special);
      break;
    case 2:  // zeros look like a part of a file that was never written
      std::fill(value->begin() + std::ptrdiff_t(after_id), value->end(),
                special);
      break;
    case 3:
      for (std::size_t i = after_id; i < value->size(); ++i) {
        (*value)[i] = kSpecialBytes[i % kSpecialBytes.size()];
      }
      break;
    default:
      break;
  }
}

std::optional<std::size_t> LargeValueSize(const WorkloadSpec& spec,
                                          std::uint64_t seed, OpId id) {
  std::uint64_t size = spec.max_value_size.value_or(0);
  if (size <= spec.values.high) return std::nullopt;
  RandomDraw draw(RandomKey(seed, PurposeId("workload.large")), id.value());
  if (draw.Below(kWritesPerLargeValue) != 0) return std::nullopt;
  if (spec.records) size = std::min(size, kLargestRecordText);
  if (draw.Below(4) == 0) return size;
  // Smaller sizes are more frequent, so that each power of two is crossed.
  while (size > 2 * kMinLargeValueBytes && draw.Below(4) != 0) size /= 2;
  return std::max(spec.values.high, size - draw.Below(size / 2));
}

}  // namespace wringer::sim
