// Basic types of the whole project: time, node ids, and positions in logs.
//
// Time is integer nanoseconds everywhere. A point in time counts either from
// the start of the run (true time) or from the start of a node's clock, which
// may be wrong; the name of the variable says which.
#ifndef WR_ENGINE_BASE_TYPES_H_
#define WR_ENGINE_BASE_TYPES_H_

#include <cstdint>
#include <string>

#include "engine/base/strong_int.h"

namespace wringer {

using Nanos = std::int64_t;  // a point in time or a length of time

inline constexpr Nanos kMicrosecond = 1000;
inline constexpr Nanos kMillisecond = 1000 * kMicrosecond;
inline constexpr Nanos kSecond = 1000 * kMillisecond;

// An address on the message bus. 0 means no node. Replicas are 1..999 and print
// as n1..n999, config service members are 1001.. and print as m1.., clients are
// 10001.. and print as c1...
using NodeId = StrongInt<struct NodeIdTag, std::uint32_t>;
inline constexpr NodeId kNoNode{0};
inline constexpr std::uint32_t kConfigNodeBase = 1000;
inline constexpr std::uint32_t kClientNodeBase = 10000;

inline bool IsReplica(NodeId id) {
  return id.value() > 0 && id.value() < kConfigNodeBase;
}
inline bool IsConfigNode(NodeId id) {
  return id.value() > kConfigNodeBase && id.value() < kClientNodeBase;
}
inline bool IsClient(NodeId id) { return id.value() > kClientNodeBase; }

// "n3", "m1", "c7"; "-" for kNoNode.
std::string NodeName(NodeId id);

// Counts the starts of one node, from 1. Every message carries this number of
// its sender.
using Incarnation = StrongInt<struct IncarnationTag, std::uint32_t>;

// Election term. Models whose epochs are granted by the config service store
// the epoch in this type too, because both order successive leaders.
using Term = StrongInt<struct TermTag>;
// Number of a configuration granted by the config service.
using Epoch = StrongInt<struct EpochTag>;
// Position of an entry in the replicated log, from 1. 0 means "before the first
// entry".
using LogIndex = StrongInt<struct LogIndexTag>;
// Version of a node's hard state in its MetaCell, from 1.
using MetaVersion = StrongInt<struct MetaVersionTag>;
// Byte position in a node's WAL, counted over all bytes ever appended.
using Lsn = StrongInt<struct LsnTag>;
// Order in which a node applied its write batches.
using SequenceNumber = StrongInt<struct SequenceNumberTag>;

// Identifies a client session, and a request within it (from 1).
using ClientId = StrongInt<struct ClientIdTag>;
using RequestSeq = StrongInt<struct RequestSeqTag>;
// Identifies one client operation in the whole run, from 1. Every value is
// stored with the OpId of its write as version tag. 0 stands for a key that was
// never written.
using OpId = StrongInt<struct OpIdTag>;

// A log index together with the term of the entry there. Ordered by term first:
// the "more up-to-date" order of Raft, section 5.4.1.
struct LogPosition {
  Term term;
  LogIndex index;
  auto operator<=>(const LogPosition&) const = default;
};

}  // namespace wringer

#endif  // WR_ENGINE_BASE_TYPES_H_
