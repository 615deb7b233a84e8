// Keyed random numbers: every draw is a pure function of (seed, purpose,
// entity, ordinal). So removing one fault or operation from a run does not
// change any unrelated draw. The purpose says what the draw is for, the entity
// for whom (a node, a link), and the ordinal counts the draws.
//
//   Random r(seed, PurposeId("net.latency"), link_id);
//   Nanos d = r.At(ordinal).Between(lo, hi);       // no state: by ordinal
//   RandomStream s(seed, PurposeId("raft.election"), node);
//   Nanos t = s.Between(lo, hi);                   // a sequence
//
// Only integer arithmetic is used, so results are the same with every compiler
// and on every machine. Probabilities are parts per million.
#ifndef WR_ENGINE_BASE_RANDOM_H_
#define WR_ENGINE_BASE_RANDOM_H_

#include <bit>
#include <cstdint>
#include <limits>

#include "engine/base/slice.h"

namespace wringer {

// The finalizer of splitmix64 (Steele, Lea, Flood 2014): a bijection on 64
// bits.
constexpr std::uint64_t Mix64(std::uint64_t z) {
  z += 0x9e3779b97f4a7c15u;
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
  z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
  return z ^ (z >> 31);
}

// Turns the name of a purpose into a stable id (FNV-1a, at compile time).
constexpr std::uint64_t PurposeId(const char* name) {
  std::uint64_t h = 0xcbf29ce484222325u;
  for (; *name != '\0'; ++name) {
    h = (h ^ static_cast<unsigned char>(*name)) * 0x100000001b3u;
  }
  return h;
}

constexpr std::uint64_t RandomKey(std::uint64_t seed, std::uint64_t purpose,
                                  std::uint64_t entity = 0,
                                  std::uint64_t sub_entity = 0) {
  return Mix64(Mix64(Mix64(seed ^ Mix64(purpose)) ^ entity) ^
               (sub_entity * 0xd1342543de82ef95u));
}

// Distributions over the 64 random bits that `Derived::Next()` returns.
template <typename Derived>
class Distributions {
 public:
  // Uniform in [0, n), with an error below n / 2^64. REQUIRES: n > 0.
  std::uint64_t Below(std::uint64_t n) {
    return static_cast<std::uint64_t>(
        (static_cast<unsigned __int128>(self().Next()) * n) >> 64);
  }
  // Uniform in [low, high], both included. REQUIRES: low <= high.
  std::int64_t Between(std::int64_t low, std::int64_t high) {
    const std::uint64_t span =
        static_cast<std::uint64_t>(high) - static_cast<std::uint64_t>(low) + 1;
    const std::uint64_t offset = span == 0 ? self().Next() : Below(span);
    return static_cast<std::int64_t>(static_cast<std::uint64_t>(low) + offset);
  }
  // True with probability `ppm` / 1,000,000.
  bool Chance(std::uint32_t ppm) { return Below(1'000'000) < ppm; }
  // Exponentially distributed with the given mean. The result is less than 45
  // times the mean. REQUIRES: mean >= 0.
  std::int64_t Exponential(std::int64_t mean);

 private:
  Derived& self() { return static_cast<Derived&>(*this); }
};

// Returns -ln(1 - u) * 2^32 for u = bits / 2^64. It interpolates in a table, so
// the logarithm has an error of up to about 2^-19. Monotone in `bits`.
std::uint64_t ExponentialQuantile32(std::uint64_t bits);

template <typename Derived>
std::int64_t Distributions<Derived>::Exponential(std::int64_t mean) {
  const unsigned __int128 product =
      static_cast<unsigned __int128>(ExponentialQuantile32(self().Next())) *
      static_cast<std::uint64_t>(mean);
  return static_cast<std::int64_t>(product >> 32);
}

// xoshiro256++ (Blackman, Vigna 2019): a sequence of draws for one key.
class RandomStream : public Distributions<RandomStream> {
 public:
  explicit RandomStream(std::uint64_t key) {
    for (std::uint64_t& word : state_) {
      key = Mix64(key);
      word = key;
    }
  }
  RandomStream(std::uint64_t seed, std::uint64_t purpose,
               std::uint64_t entity = 0, std::uint64_t sub_entity = 0)
      : RandomStream(RandomKey(seed, purpose, entity, sub_entity)) {}

  std::uint64_t Next() {
    const std::uint64_t result =
        std::rotl(state_[0] + state_[3], 23) + state_[0];
    const std::uint64_t t = state_[1] << 17;
    state_[2] ^= state_[0];
    state_[3] ^= state_[1];
    state_[1] ^= state_[2];
    state_[0] ^= state_[3];
    state_[2] ^= t;
    state_[3] = std::rotl(state_[3], 45);
    return result;
  }

 private:
  std::uint64_t state_[4];
};

// The draws that belong to one ordinal of a key.
class RandomDraw : public Distributions<RandomDraw> {
 public:
  RandomDraw(std::uint64_t key, std::uint64_t ordinal)
      : state_(Mix64(key ^ (ordinal * 0x9e3779b97f4a7c15u))) {}
  std::uint64_t Next() {
    return Mix64(state_ + 0x632be59bd9b4e019u * ++draw_count_);
  }

 private:
  std::uint64_t state_;
  std::uint64_t draw_count_ = 0;
};

// Random draws without state: At(n) always returns the same draws.
class Random {
 public:
  constexpr Random() = default;
  constexpr explicit Random(std::uint64_t key) : key_(key) {}
  constexpr Random(std::uint64_t seed, std::uint64_t purpose,
                   std::uint64_t entity = 0, std::uint64_t sub_entity = 0)
      : key_(RandomKey(seed, purpose, entity, sub_entity)) {}

  RandomDraw At(std::uint64_t ordinal) const { return {key_, ordinal}; }
  constexpr std::uint64_t key() const { return key_; }

 private:
  std::uint64_t key_ = 0;
};

}  // namespace wringer

#endif  // WR_ENGINE_BASE_RANDOM_H_
