// Values that remember which writes they replace, so that concurrent writes can
// be told from later ones: dotted version vectors (Preguica et al.: Dotted
// Version Vectors, 2010), and the sets and counters built on them (Bieniusa et
// al.: An Optimized Conflict-free Replicated Set, 2012).
//
// A value consists of parts. Each part has the version of the write that added
// it (its dot). `Versioned::dots` stores them, with the newest version that was
// seen from each node. When two copies meet, a part that one of them lacks is
// kept only if that copy has not seen it. Otherwise a write has removed it.
//
//   register  one part; a write replaces all parts
//   counter   one part for each node: what clients have added there
//   set       one part for each element
//
// A client may write a whole value. Then the difference to the value before
// tells what changes: writing 7 over 5 adds 2. Or it sends only the change
// (AfterChange), so that two clients who both add 1 to 5 get 7.
//
// A node must know its own earlier writes of a key when it writes it again:
// the newest version that was seen of a node stands for all before it.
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

// The value after a write of `next`, which has a new version, over `held`. With
// `typed`, integers are counters, and "{a,b}" is a set if its elements are
// ascending, different and not empty.
Versioned WriteOver(const std::optional<Versioned>& held, Versioned next,
                    bool typed);

// The one operation of an encoded batch, if it is a change of a counter or a
// set:
//   kAdd         adds to a counter
//   kSetFields   puts the names of its fields into a set
//   kDropFields  takes them out of it
std::optional<txn::Op> ChangeIn(Slice batch);

// The whole value after a change of `held`, for WriteOver. Nothing if the
// change does not fit it; then `result->status` has the reason.
std::optional<std::string> AfterChange(const std::optional<Versioned>& held,
                                       const txn::Op& change,
                                       txn::OpResult* result);

// What a node holds that had `a` and gets `b`. The order does not matter, and
// repetitions change nothing.
Versioned Join(const Versioned& a, const Versioned& b);

// Register values that were written concurrently with the one that is read,
// newest first. Deletions are left out.
std::vector<std::string> OtherValues(const Versioned& value);

// The versions of all register values in it, deletions included.
std::vector<Version> RegistersIn(const Versioned& value);

// The newest time of which the value knows, for each node. Older writes of that
// node were replaced knowingly, or are parts of the value.
std::map<NodeId, std::uint64_t> SeenBy(const Versioned& value);

}  // namespace wringer::replication

#endif  // WR_ENGINE_REPLICATION_DOTTED_H_
