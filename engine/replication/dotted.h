// Values that record which writes they replace, so that concurrent writes can
// be distinguished from later ones. Implements dotted version vectors (Preguica
// et al.: Dotted Version Vectors, 2010), and the sets and counters built on
// them (Bieniusa et al.: An Optimized Conflict-free Replicated Set, 2012).
//
// A value consists of parts. Each part has the version of the write that added
// it (its dot). `VersionedValue::dots` stores the parts, and the newest version
// seen from each node. When two copies are merged, a part that one copy lacks
// is kept only if that copy has never seen it. A copy that has seen the part
// and lacks it has removed it by a write.
//
//   register  an ordinary value: one part for each concurrent write; a later
//             write replaces all parts
//   counter   one part for each node: the sum that was added at that node
//   set       one part for each element
//
// A client may write a whole value. The change is then the difference to the
// previous value: writing 7 over 5 adds 2. Or it sends only the change
// (ApplyCrdtChange), so that two clients who both add 1 to 5 get 7.
//
// A node that writes a key must still have all its own earlier writes of that
// key. The reason: a copy that has seen one version of a node is assumed to
// have seen all older versions of that node.
#ifndef WR_ENGINE_REPLICATION_DOTTED_H_
#define WR_ENGINE_REPLICATION_DOTTED_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/replication/replicator.h"
#include "engine/txn/batch.h"

namespace wringer::replication {

// Writes `next` over `held` and returns the result. `next` must have a new
// version. With `typed`, integers of up to 18 characters are counters, and
// "{a,b}" is a set if its elements are ascending, different and not empty.
VersionedValue ApplyWrite(const std::optional<VersionedValue>& held,
                          VersionedValue next, bool typed);

bool IsCounterOrSet(const std::string& value);

// If the encoded batch is a single, unconditional change of a counter or a set,
// returns that operation:
//   kAdd         adds to a counter
//   kSetFields   adds the names of its fields to a set
//   kDropFields  removes the names of its fields from a set
std::optional<txn::Op> ParseCrdtChange(Slice batch);

// Applies `change` to `held` and returns the whole value, for ApplyWrite.
// Returns nullopt if the change fails; then `result->status` has the reason.
std::optional<std::string> ApplyCrdtChange(
    const std::optional<VersionedValue>& held, const txn::Op& change,
    txn::OpResult* result);

// Merges two copies of a value. The order does not matter, and merging the same
// copy again changes nothing.
VersionedValue MergeVersioned(const VersionedValue& a, const VersionedValue& b);

// The values that are concurrent with the visible value: the registers, newest
// first, then a counter and a set. Deletions are left out.
std::vector<std::string> SiblingValues(const VersionedValue& value);

// The versions of all register parts of `value`, deletions included.
std::vector<Version> RegisterVersions(const VersionedValue& value);

// For each node, the time of its newest write that `value` has seen. Each older
// write of that node is either a part of the value or was overwritten.
std::map<NodeId, std::uint64_t> VersionVectorOf(const VersionedValue& value);

}  // namespace wringer::replication

#endif  // WR_ENGINE_REPLICATION_DOTTED_H_
