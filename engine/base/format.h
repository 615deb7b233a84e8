// The format of a group: which commands its log may contain.
//
// While a cluster is upgraded, some nodes run the old program and others the
// new one, and all of them must execute every entry of the log alike. So the
// format is a part of the replicated state. Every replica refuses a command
// that is newer than the group's format, because an old program would refuse it
// too. When all members support a newer format, the leader writes that format
// into the log (engine/replica/upgrader.h).
//
//   1   the first one
//   2   batches may have the operations kPutPart, kAddDecimal and kSetNewFields
//       (engine/txn/batch.h); a leader may add log entries that build an
//       index (engine/replica/index_builder.h)
//   3   a batch that writes more than kMaxWrittenBytes is refused. The same
//       limit holds for all prepared transactions of a group together. A pin
//       keeps new writers away while it waits for the old ones
//       (engine/txn/pin.h). A transaction may have more than 16 groups. A large
//       result of a session has its own record (engine/session/session_table.h)
//   4   a batch that would return more than kMaxReturnedBytes is refused as a
//       whole
//   5   a batch whose work on values exceeds kMaxBatchWorkBytes is refused as a
//   whole 6   a command does not see a value that had expired at the time in
//   its log
//       entry. A leader may purge tombstones (engine/replica/purger.h).
//       An operation may compare the old value (txn::Op::Match). The log may
//       have the users of a real cluster (wire::OpKind::kUsers)
//
// To change what a log may contain: add a row above, and raise kNewestFormat.
#ifndef WR_ENGINE_BASE_FORMAT_H_
#define WR_ENGINE_BASE_FORMAT_H_

#include <cstdint>

namespace wringer {

using Format = std::uint32_t;

inline constexpr Format kFirstFormat = 1;
inline constexpr Format kFormatWithUsers = 6;
inline constexpr Format kNewestFormat = 6;

}  // namespace wringer

#endif  // WR_ENGINE_BASE_FORMAT_H_
