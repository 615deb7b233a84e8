// Imports transactions that another tool recorded: Jepsen's list-append and
// rw-register workloads. In the first, each key holds a list that only grows.
// In the second, each key holds one value.
//
//   {:process 0, :type :ok, :f :txn, :value [[:append 3 1] [:r 4 [2 7]]]}
//   {:process 0, :type :ok, :f :txn, :value [[:w :x 1] [:r :y nil]]}
//
// Some files contain only reads, such as those of Jepsen's long-fork test. For
// each register value in such a file, the import adds a transaction that wrote
// the value. This transaction has an unknown outcome and no line number.
//
// The transactions of independent tests have a `:key`, or a value of the form
// [key transaction], as jepsen.independent writes it.
//
// `[:r key]` means `[:r key nil]`. Operations that are no transactions, such as
// `:f :init`, are left out with a note.
//
// Reads EDN or JSON. A completion without a call is accepted, as in Elle's
// examples: then the transaction took no time. Keys and values are interned,
// and all lists share one array, so that a large file fits into memory.
#ifndef WR_REPORTS_TRANSACTIONS_IMPORT_TXNS_H_
#define WR_REPORTS_TRANSACTIONS_IMPORT_TXNS_H_

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "reports/history/edn_reader.h"
#include "reports/history/foreign.h"
#include "reports/history/history.h"
#include "reports/history/interner.h"
#include "reports/history/slice.h"

namespace wringer::reports {

struct TxnStep {
  enum class Kind : std::uint8_t { kRead, kWrite, kAppend };
  Kind kind = Kind::kRead;
  bool value_known = true;          // false for a read without a response
  std::uint32_t key = 0;            // index in ForeignTxns::keys
  std::uint32_t value = 0;          // index in ForeignTxns::values; 0: nil
  std::uint32_t first_element = 0;  // for a list read: index in `elements`
  std::uint32_t element_count = 0;
};

struct ForeignTxn {
  static constexpr std::uint64_t kNever =
      std::numeric_limits<std::uint64_t>::max();
  std::uint32_t process = 0;
  Outcome outcome = Outcome::kUnknown;
  std::uint64_t call_seq = 0;  // positions in the order of events
  std::uint64_t return_seq = kNever;
  std::uint32_t line = 0;        // line of completion, else of call; 0: none
  std::uint32_t first_step = 0;  // index in ForeignTxns::steps
  std::uint32_t step_count = 0;
};

struct ForeignTxns {
  bool is_list_append = false;  // list-append, not rw-register
  std::vector<ForeignTxn> txns{};
  std::vector<TxnStep> steps{};
  std::vector<std::uint32_t> elements{};
  Interner keys;
  Interner values;     // nil is number 0
  Interner processes;  // "": the file names no process
  // The value with which every register starts, if the caller has named one.
  std::optional<std::uint32_t> initial_value{};
  RealTimeSource real_time_source = RealTimeSource::kLines;
  std::vector<std::string> notes{};  // what the import assumed or left out
};

struct TxnImportOptions {
  // Of registers, in the file's syntax.
  std::optional<std::string> initial_value{};
  EventOrder order = EventOrder::kAuto;
};

// Returns InvalidArgument "line N: ..." if `text` is malformed.
absl::StatusOr<ForeignTxns> ImportTxns(Slice text, EdnDialect dialect,
                                       bool lists,
                                       const TxnImportOptions& options = {});

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_IMPORT_TXNS_H_
