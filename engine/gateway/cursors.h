// The cursors of SCAN: numbers that stand for the next key to read.
//
// A cursor can be used many times. It is dropped after ten minutes, or when
// there are too many. Cursors count up from a random number, so that a node
// refuses the cursors of other nodes and of its earlier starts. They stay below
// 2^53, up to which JavaScript represents integers exactly.
#ifndef WR_ENGINE_GATEWAY_CURSORS_H_
#define WR_ENGINE_GATEWAY_CURSORS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "engine/base/types.h"
#include "engine/env/env.h"

namespace wringer::gateway {

class Cursors {
 public:
  static constexpr Nanos kKeptFor = 600 * kSecond;
  static constexpr std::size_t kMost = 10'000;

  explicit Cursors(const env::Env& env)
      : clock_(env.clock), last_(env.entropy >> 12) {}
  // Returns the cursor, which is never 0.
  std::uint64_t Keep(std::string next_key);
  // Null if the cursor is unknown or was dropped.
  const std::string* Find(std::uint64_t cursor);

 private:
  struct Place {
    std::string next_key;
    Nanos until = 0;  // when it is dropped; later for greater cursors
  };

  void Expire();

  const env::Clock* const clock_;
  std::uint64_t last_;
  std::map<std::uint64_t, Place> places_;
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_GATEWAY_CURSORS_H_
