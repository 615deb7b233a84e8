#include "engine/shard/load.h"

#include <algorithm>
#include <utility>

#include "engine/base/coding.h"

namespace wringer::shard {

void LoadMeter::Add(Slice key, Nanos now) {
  if (samples_.size() < kSamples) {
    samples_.push_back({std::string(key), now});
    return;
  }
  samples_[next_].key.assign(key.data(), key.size());
  samples_[next_].at = now;
  next_ = (next_ + 1) % kSamples;
}

void LoadMeter::Measure(const KeyRange& keys, Nanos now, Load* load) const {
  Nanos first = now;
  std::size_t latest = 0;
  std::vector<Slice> asked;
  for (const Sample& sample : samples_) {
    if (sample.at <= now - kWindow) continue;
    first = std::min(first, sample.at);
    ++latest;
    if (keys.Contains(sample.key)) asked.push_back(sample.key);
  }
  // Divide by the time span of the samples, but by at least a quarter of the
  // window, so that a short burst does not count as high load. Exception: if
  // the buffer is full of recent samples, the load really is high, so use the
  // exact span.
  const Nanos least = latest == kSamples ? 1 * kMillisecond : kWindow / 4;
  const Nanos span = std::max(now - first, least);
  load->requests_per_second =
      asked.size() * std::uint64_t{kSecond} / std::uint64_t(span);
  if (asked.empty()) return;
  std::sort(asked.begin(), asked.end());
  auto middle = asked.begin() + std::ptrdiff_t(asked.size() / 2);
  // If the shard's first key alone has most of the requests, split right after
  // it.
  middle = std::max(
      middle, std::upper_bound(asked.begin(), asked.end(), Slice(keys.begin)));
  if (middle != asked.end()) load->median_request_key = std::string(*middle);
}

void MedianFinder::Add(Slice key) {
  if (count_++ % stride_ != 0) return;
  if (sampled_keys_.size() == kMaxSamples) {
    for (std::size_t i = 1; i < kMaxSamples / 2; ++i) {
      sampled_keys_[i] = std::move(sampled_keys_[2 * i]);
    }
    sampled_keys_.resize(kMaxSamples / 2);
    stride_ *= 2;
    if ((count_ - 1) % stride_ != 0) return;
  }
  sampled_keys_.emplace_back(key);
}

std::string MedianFinder::Median() const {
  return sampled_keys_.size() < 2 ? ""
                                  : sampled_keys_[sampled_keys_.size() / 2];
}

void EncodeRanges(const std::vector<KeyRange>& ranges, std::string* out) {
  Writer writer(out);
  writer.Varint(ranges.size());
  for (const KeyRange& range : ranges) {
    writer.Bytes(range.begin);
    writer.Bytes(range.end);
  }
}

absl::Status DecodeRanges(Slice bytes, std::vector<KeyRange>* ranges) {
  Reader in(bytes);
  ranges->clear();
  for (std::size_t n = in.Count(2); n > 0 && in.ok(); --n) {
    KeyRange& range = ranges->emplace_back();
    range.begin = in.String();
    range.end = in.String();
  }
  return in.Finish("key ranges");
}

void EncodeLoads(const std::vector<Load>& loads, std::string* out) {
  Writer writer(out);
  writer.Varint(loads.size());
  for (const Load& load : loads) {
    writer.Varint(load.bytes);
    writer.Varint(load.requests_per_second);
    writer.Bytes(load.median_record_key);
    writer.Bytes(load.median_request_key);
  }
}

absl::Status DecodeLoads(Slice bytes, std::vector<Load>* loads) {
  Reader in(bytes);
  loads->clear();
  for (std::size_t n = in.Count(4); n > 0 && in.ok(); --n) {
    Load& load = loads->emplace_back();
    load.bytes = in.Varint();
    load.requests_per_second = in.Varint();
    load.median_record_key = in.String();
    load.median_request_key = in.String();
  }
  return in.Finish("loads of shards");
}

}  // namespace wringer::shard
