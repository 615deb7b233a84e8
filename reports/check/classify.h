// When a client saw an old version after a newer one, Classify() decides why:
// the newer write was lost (after or without an acknowledgement), the replica
// that answered was lagging, or there were two leaders. It also returns the
// evidence from the history.
#ifndef WR_REPORTS_CHECK_CLASSIFY_H_
#define WR_REPORTS_CHECK_CLASSIFY_H_

#include <optional>
#include <string>

#include "reports/check/facts/index.h"
#include "reports/check/finding_kind.h"

namespace wringer::reports {

struct Classification {
  FindingKind kind;
  std::string evidence;  // one sentence
};

// `reader` saw a version older than the one written by `victim`, a write of the
// same key that had taken effect before `reader` was called.
Classification Classify(const HistoryIndex& index, OpIndex reader,
                        OpIndex victim);

// The last acknowledged write that came wholly between `write` and `read`;
// kNoOp if there is none.
OpIndex LastWriteBetween(const HistoryIndex& index, const Operation& write,
                         const Operation& read);

// True if the read shows the state of the whole database, not of a lagging
// replica. That requires that the read was not answered at a weak level (see
// IsWeakRead), that no follower answered it, and that there was no second
// leader during the read or the write `victim`. With several groups, reads at
// the levels `lease` and `leader` never count.
bool IsAuthoritativeRead(const History& history, OpIndex reader,
                         OpIndex victim);

// For a history that has only the clients' view: why the read, which missed the
// write `victim`, proves no more than a stale replica. That is so if no leader
// answered it, and another node still has the write, may still have it, or has
// overwritten it.
struct StaleReplica {
  std::string evidence;
  bool write_survives = false;  // if not, the write may still have been lost
};
std::optional<StaleReplica> FindStaleReplica(const HistoryIndex& index,
                                             OpIndex reader, OpIndex victim);

// True if a read at this level may show an old state.
bool IsWeakLevel(ReadLevel level);

// True if `op` is a read that was answered at a IsWeakLevel.
bool IsWeakRead(const Operation& op);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_CLASSIFY_H_
