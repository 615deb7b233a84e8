// The size and request rate of a group's shards. The balancer asks for them
// (OpKind::kMeasure), and needs only estimates.
#ifndef WR_ENGINE_SHARD_LOAD_H_
#define WR_ENGINE_SHARD_LOAD_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/shard/table.h"

namespace wringer::shard {

struct Load {
  std::uint64_t bytes = 0;  // size of keys and values, tombstones included
  std::uint64_t requests_per_second = 0;  // per second
  // The median key of the records, and the median key of the requests; empty if
  // not known.
  std::string median_record_key;
  std::string median_request_key;
  bool operator==(const Load&) const = default;
};

// Remembers the keys of the latest requests.
class LoadMeter {
 public:
  void Add(Slice key, Nanos now);
  // Sets `load->requests` and `load->median_request_key`.
  void Measure(const KeyRange& keys, Nanos now, Load* load) const;

 private:
  static constexpr std::size_t kSamples = 512;
  static constexpr Nanos kWindow = 2 * kSecond;  // older requests do not count
  struct Sample {
    std::string key;
    Nanos at = 0;
  };
  std::vector<Sample> samples_;  // a ring buffer
  std::size_t next_ = 0;
};

// Estimates the median of a sequence of unknown length: keeps every n-th key,
// and doubles n when it has too many.
class MedianFinder {
 public:
  void Add(Slice key);
  std::string Median() const;  // empty if there are fewer than two keys

 private:
  static constexpr std::size_t kMaxSamples = 64;
  std::vector<std::string> sampled_keys_;
  std::uint64_t count_ = 0;
  std::uint64_t stride_ = 1;
};

// Encodings, with the type of each field in parentheses:
//   ranges: count, then per range: begin (bytes) · end (bytes)
//   loads:  count, then per load: bytes (varint) · requests (varint) ·
//           median_record_key (bytes) · median_request_key (bytes)
//
// Decoding returns kInvalidArgument for anything else.
void EncodeRanges(const std::vector<KeyRange>& ranges, std::string* out);
absl::Status DecodeRanges(Slice bytes, std::vector<KeyRange>* ranges);
void EncodeLoads(const std::vector<Load>& loads, std::string* out);
absl::Status DecodeLoads(Slice bytes, std::vector<Load>* loads);

}  // namespace wringer::shard

#endif  // WR_ENGINE_SHARD_LOAD_H_
