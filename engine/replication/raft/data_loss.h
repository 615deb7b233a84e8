// What a Raft member knows about a loss of its data (rules 7 and 9 in raft.h).
#ifndef WR_ENGINE_REPLICATION_RAFT_DATA_LOSS_H_
#define WR_ENGINE_REPLICATION_RAFT_DATA_LOSS_H_

#include <cstdint>

namespace wringer::replication::raft {

struct DataLoss {
  enum class Kind : std::uint8_t {
    kNone,
    kEmptyDisk,  // or a log of which an unknown part is missing
    kOldCopy,    // the disk is as it was at an earlier time
  };
  Kind kind = Kind::kNone;
  std::uint64_t id = 0;  // 63 bits that distinguish it from earlier losses

  // Returns a loss whose id is derived from the `entropy` of the current boot.
  static constexpr DataLoss FromEntropy(Kind kind, std::uint64_t entropy) {
    const std::uint64_t id = entropy >> 1;
    // The id 0 is reserved: an old copy with it would be encoded as kNone.
    return {id == 0 ? Kind::kEmptyDisk : kind, id};
  }
  constexpr bool MatchesBootEntropy(std::uint64_t entropy) const {
    return happened() && id == entropy >> 1;
  }

  constexpr bool happened() const { return kind != Kind::kNone; }
  constexpr bool is_old_copy() const { return kind == Kind::kOldCopy; }

  // Messages, memberships and the meta cell hold a loss as one number: 0 for
  // none, else the id followed by a bit that is set for an empty disk.
  constexpr std::uint64_t Encode() const {
    return id << 1 | (kind == Kind::kEmptyDisk ? 1 : 0);
  }
  static constexpr DataLoss Decode(std::uint64_t number) {
    if (number == 0) return {};
    return {number % 2 == 1 ? Kind::kEmptyDisk : Kind::kOldCopy, number >> 1};
  }
};

}  // namespace wringer::replication::raft

#endif  // WR_ENGINE_REPLICATION_RAFT_DATA_LOSS_H_
