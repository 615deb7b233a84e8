// A history that another tool recorded. Unlike a History (history.h), it has no
// tags and no log positions, and the same value may be written twice.
//
// Times are positions in the order of events, so no two events have the same
// time.
// Nanoseconds are kept only for display. Values are interned texts.
#ifndef WR_REPORTS_HISTORY_FOREIGN_H_
#define WR_REPORTS_HISTORY_FOREIGN_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "reports/history/interner.h"
#include "reports/history/slice.h"

namespace wringer::reports {

using ValueId = std::uint32_t;  // index into ForeignHistory::values

// An absent value, such as "nil" of a register or "" of the string store.
// Always number 0.
inline constexpr ValueId kNilValue = 0;

// What gives the order of a file's events in real time. kAuto takes the lines,
// unless :time contradicts them.
enum class EventOrder : std::uint8_t { kAuto, kLines, kTime };

// What the import found out about that order.
enum class RealTimeSource : std::uint8_t {
  kLines,
  kTimes,
  kUnknown,  // the file lists one process after the other, and has no :time
};

// The kind of object that the clients used.
enum class ForeignModel : std::uint8_t {
  kCasRegister,    // read, write, cas, by key
  kMultiRegister,  // small transactions of reads and writes over registers
  kMutex,          // acquire, release
  kKv,             // get, put, append of strings, by key
};

enum class ForeignKind : std::uint8_t {
  kRead,
  kWrite,
  kCas,
  kRefusedCas,  // the response says: the state was not `expected`
  kAppend,
  kAcquire,
  kRelease,
  kTxn,
};

// One read or write inside a transaction.
struct MicroOp {
  std::uint32_t key = 0;
  ValueId value = kNilValue;
  bool is_write = false;
  bool value_known = true;  // false for a read without a known result

  bool operator==(const MicroOp&) const = default;
  template <typename H>
  friend H AbslHashValue(H h, const MicroOp& op) {
    return H::combine(std::move(h), op.key, op.value, op.is_write,
                      op.value_known);
  }
};

struct ForeignOp {
  static constexpr std::uint64_t kNever = ~std::uint64_t{0};

  ForeignKind kind = ForeignKind::kRead;
  bool outcome_unknown = false;  // may have taken effect or not; ret is kNever
  std::uint32_t key = 0;
  ValueId value = kNilValue;  // read: result; write, append: argument; cas: new
  ValueId expected = kNilValue;  // cas
  std::uint32_t process = 0;     // index into ForeignHistory::processes
  std::uint64_t call_seq = 0;
  std::uint64_t return_seq = kNever;
  std::int64_t call_ns = -1;  // -1: the file does not say
  std::int64_t ret_ns = -1;
  std::uint32_t call_line = 0;
  std::uint32_t ret_line = 0;  // 0: no line completes the operation
  std::vector<MicroOp> txn{};
};

// One event of the nemesis, the process that injects faults.
struct NemesisEvent {
  std::string name{};    // its field :f, such as "start-partition"
  std::string detail{};  // its :value, shortened; may be empty
  std::uint32_t line = 0;
};

// Counts the operations of the file that say nothing about the state, and so
// are not in ForeignHistory::ops.
struct SkippedOpCounts {
  std::size_t failed = 0;      // without effect
  std::size_t unanswered = 0;  // reads whose response never came
  // Reads that returned nil. By default, this means "result not known".
  std::size_t nil_reads = 0;

  std::size_t total() const { return failed + unanswered + nil_reads; }
};

struct ForeignHistory {
  ForeignModel model = ForeignModel::kCasRegister;
  std::vector<ForeignOp> ops{};         // in the order of their calls
  std::vector<ForeignOp> failed_ops{};  // the operations that ended in :fail
  Interner values;
  Interner keys;
  Interner processes;
  ValueId initial_value = kNilValue;  // initial value of every register
  // True if the caller gave no initial value. `initial_value` is then the
  // model's default.
  bool initial_assumed = false;
  SkippedOpCounts skipped_ops{};
  std::vector<NemesisEvent> nemesis{};  // in order of line
  RealTimeSource real_time_source = RealTimeSource::kLines;
  std::vector<std::string> notes{};  // what the import assumed or left out
};

// "cas-register", "multi-register", "mutex", "kv".
Slice ForeignModelName(ForeignModel model);
bool ParseForeignModel(Slice text, ForeignModel* out);

// "cas 0 -> 3". Safe to print.
std::string ForeignActionText(const ForeignHistory& history,
                              const ForeignOp& op);
// "process 3: cas 0 -> 3". Safe to print.
std::string ForeignCallText(const ForeignHistory& history, const ForeignOp& op);
// "process 3: cas 0 -> 3 (line 12, response at line 15)". Safe to print.
std::string ForeignOpText(const ForeignHistory& history, const ForeignOp& op);

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_FOREIGN_H_
