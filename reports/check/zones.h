// The zone test checks linearizability of one key whose values are unique.
//
// The "cluster" of a version is the set of operations that wrote or saw it. Let
// f be the earliest return in a cluster, and s the latest call. If f < s, the
// version must have been current at both ends of [f, s] (a "forward zone").
// Otherwise it was current somewhere in [s, f] (a "backward zone"). The key is
// linearizable if and only if (Gibbons & Korach, "Testing Shared Memories",
// 1997):
//   - every version that was seen was written,
//   - no version was seen before its write was called,
//   - no two forward zones overlap, and
//   - no backward zone lies inside a forward zone.
// Every delete writes its own version (a tombstone).
//
// After a successful compare-and-set from a to b, the cluster of b must
// directly follow that of a. Clusters linked like this form a chain, and the
// whole chain is one zone. In a chain, no operation may return before an
// operation of an earlier cluster is called, and no version may have two
// successors.
//
// Writes of unknown outcome need no search: if their version was seen, they
// took effect; otherwise they are ignored. The time is O(n log n), because the
// zones are sorted.
#ifndef WR_REPORTS_CHECK_ZONES_H_
#define WR_REPORTS_CHECK_ZONES_H_

#include <cstdint>
#include <vector>

#include "reports/check/facts/index.h"

namespace wringer::reports {

enum class ConflictKind : std::uint8_t {
  // A read saw, or a cas replaced, a version that no operation wrote.
  kNeverWritten,
  kWrongValue,    // a read has a version's tag but other bytes
  kFutureRead,    // reader returned before the write was called
  kWrongRefusal,  // a cas was refused though it saw what it expected
  kLostUpdate,    // two compare-and-sets replaced the same version
  kCasCycle,      // compare-and-sets replace each other in a circle
  kOutOfOrder,    // A must precede B, and B must precede A
};

// A contradiction, and the operations that prove it. A and B are the versions
// whose order is contradictory.
struct Conflict {
  ConflictKind kind = ConflictKind::kOutOfOrder;
  // True for kOutOfOrder inside a chain: A comes before B because
  // compare-and-sets lead from A to B. Then a_returned_op and b_called_op are
  // not set.
  bool within_cas_chain = false;
  std::uint64_t time = 0;  // call or return that completes the proof
  // For kOutOfOrder: a_returned_op returned before b_called_op was called, so
  // version A came before B. Also, b_returned_op returned before a_called_op
  // was called, so B came before A. a_write and b_write wrote A and B. For the
  // initial version, a_write and a_returned_op are kNoOp. For kLostUpdate:
  // a_called_op is the later compare-and-set, and b_called_op the earlier one.
  // For other kinds: a_called_op is the read or compare-and-set with the wrong
  // response.
  OpIndex a_write = kNoOp;
  OpIndex a_returned_op = kNoOp;
  OpIndex a_called_op = kNoOp;
  OpIndex b_write = kNoOp;
  OpIndex b_returned_op = kNoOp;
  OpIndex b_called_op = kNoOp;
};

struct ZoneVerdict {
  bool applicable = true;  // false: a response has no tag, or ids repeat
  std::uint64_t conflict_count = 0;
  std::uint64_t clustered_op_count = 0;  // operations in a cluster
  Conflict first_conflict;               // the earliest conflict
};

// Checks one key after the other and reuses its memory: a few words for each
// operation.
class ZoneChecker {
 public:
  explicit ZoneChecker(const HistoryIndex& index);

  // `ops` are the operations of one key that must be ordered.
  ZoneVerdict Check(KeyId key, OpSpan ops);

  // Event number plus one; 0: before the run.
 private:
  using Time = std::uint64_t;
  using ClusterId = std::uint32_t;
  static constexpr ClusterId kNone = ~ClusterId{0};

  struct Cluster {
    Time earliest_return = kNeverSeq;  // earliest return
    Time latest_call = 0;              // latest call
    OpIndex writer = kNoOp;            // kNoOp: the initial version
    OpIndex earliest_return_op = kNoOp;
    OpIndex latest_call_op = kNoOp;
    ClusterId predecessor = kNone;   // the version that this cas replaced
    ClusterId successor = kNone;     // the cas that replaced this version
    bool certainly_existed = false;  // the version certainly existed
    bool in_chain = false;           // in a chain already
  };
  struct Zone {
    Time earliest_return = kNeverSeq;
    Time latest_call = 0;
    // Clusters of `first` and `latest_call`.
    ClusterId earliest_cluster = kNone;
    ClusterId latest_cluster = kNone;
  };

  void MakeClusters(OpSpan ops);
  void AddReaders(OpSpan ops);
  bool AddReaderToCluster(OpIndex reader, ClusterId cluster);
  void LinkCompareAndSets();
  void LinkPredecessor(ClusterId id, std::vector<ClusterId>* work);
  void BuildChains();
  Zone WalkChain(ClusterId head);
  void CompareZones();
  ClusterId ClusterOf(Tag tag) const;
  void RecordConflict(const Conflict& conflict);
  void RecordOutOfOrder(const Zone& a, const Zone& b);

  const HistoryIndex& index_;
  const History& history_;
  std::vector<ClusterId> cluster_of_;  // by writing operation

  KeyId key_ = 0;
  std::vector<Cluster> clusters_;  // [0] is the initial version
  std::vector<Zone> zones_;
  ZoneVerdict verdict_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_ZONES_H_
