// The cursors of SCAN: numbers that stand for the next key to read.
//
// A cursor can be used many times, and on any connection of the node. Cursors
// stay until they need too much memory. Then the connection that has the most
// cursors loses its oldest one. So a client that scans a lot, or abandons its
// scans, cannot break the scan of another client.
//
// Cursors count up from a random number, so that a node refuses the cursors of
// other nodes and of its earlier starts. They stay below 2^53, up to which
// JavaScript represents integers exactly.
#ifndef WR_ENGINE_SERVER_GATEWAY_CURSORS_H_
#define WR_ENGINE_SERVER_GATEWAY_CURSORS_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <set>
#include <string>

#include "engine/env/env.h"

namespace wringer::gateway {

class Cursors {
 public:
  static constexpr std::size_t kMaxBytes = 32 << 20;

  explicit Cursors(const env::Env& env) : last_cursor_(env.entropy >> 12) {}
  // `owner` is the id of the connection. Returns the cursor, which is never 0.
  std::uint64_t Create(std::uint64_t owner, std::string next_key);
  // Null if the cursor is unknown or was dropped.
  const std::string* Find(std::uint64_t cursor) const;

 private:
  // Orders the owners: the first one is the next to lose a cursor.
  struct EvictionRank {
    std::size_t cursors = 0;
    std::uint64_t oldest = 0;
    std::uint64_t owner = 0;
    bool operator<(const EvictionRank& other) const {
      return cursors != other.cursors ? cursors > other.cursors
                                      : oldest < other.oldest;
    }
  };
  using CursorList = std::list<std::uint64_t>;  // oldest first

  static EvictionRank RankOf(std::uint64_t owner, const CursorList& owned) {
    return {.cursors = owned.size(), .oldest = owned.front(), .owner = owner};
  }
  void DropOne();

  std::uint64_t last_cursor_;
  std::size_t bytes_ = 0;
  std::map<std::uint64_t, std::string> next_keys_;        // by cursor
  std::map<std::uint64_t, CursorList> cursors_by_owner_;  // by owner
  std::set<EvictionRank> eviction_order_;
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_CURSORS_H_
