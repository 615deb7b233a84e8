// Reads histories in the formats of other tools. The importers never crash. For
// a malformed file they return InvalidArgument "line N: what is wrong"; for
// wrong options, InvalidArgument without a line.
//
//   jepsen-edn    maps {:process :type :f :value ...}, one after another or all
//                 in one vector or list; models cas-register, multi-register,
//                 mutex, kv. Failed operations are dropped. The key of a
//                 register or lock is in :key, or in :value [key value] as in
//                 jepsen.independent. A read that returns nil means "no value"
//                 if it has `:found false` or the model is kv. For other reads
//                 of nil, see ImportOptions::nil_read_is_absent.
//   jepsen-json   the same events as JSON objects, {"process": 0, "type":
//                 "invoke", ...}, one after another or all in one array.
//   jepsen-log    the same events as text (jepsen_log.h). If the :fail line of
//                 a cas has [old new] and no error, the cas saw a value other
//                 than old. Other failed operations are dropped.
//   porcupine-kv  {:process 0, :type :ok, :f :get, :key "k", :value "v"}; kv.
//
// Processes may have any name (in jepsen-log: a number). All are clients except
// :nemesis, whose events are stored in ForeignHistory::nemesis. Operations that
// are left out are counted in ForeignHistory::skipped_ops.
#ifndef WR_REPORTS_HISTORY_IMPORT_H_
#define WR_REPORTS_HISTORY_IMPORT_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "reports/history/edn_reader.h"
#include "reports/history/foreign.h"
#include "reports/history/slice.h"

namespace wringer::reports {

struct ImportOptions {
  ForeignModel model = ForeignModel::kCasRegister;
  // The initial value of every register (or string), in the syntax of the file.
  // If it is not given: nil, or "" for strings.
  std::optional<std::string> initial_value{};
  // False: a read that returns nil may have seen any value, as in Knossos
  // (Jepsen's checker). True: it saw that there was no value. The default is
  // true only in jepsen-log.
  std::optional<bool> nil_read_is_absent{};
  EventOrder order = EventOrder::kAuto;  // for jepsen-edn and -json
};

// Returns the text by which the importers know the value `text` of an option,
// or InvalidArgument. A word without quotes is a string.
absl::StatusOr<std::string> InitialValueText(Slice text, EdnDialect dialect);

absl::StatusOr<ForeignHistory> ImportJepsenEdn(Slice text,
                                               const ImportOptions& options);
absl::StatusOr<ForeignHistory> ImportJepsenJson(Slice text,
                                                const ImportOptions& options);
absl::StatusOr<ForeignHistory> ImportJepsenLog(Slice text,
                                               const ImportOptions& options);
absl::StatusOr<ForeignHistory> ImportPorcupineKv(
    Slice text, std::optional<std::string> initial = std::nullopt,
    EventOrder order = EventOrder::kAuto);

// Calls the importer for `format`, which must be one of the names above.
absl::StatusOr<ForeignHistory> ImportForeign(Slice format, Slice text,
                                             const ImportOptions& options);

// The format a file seems to have: one of the names above, or "wringer".
Slice GuessFormat(Slice text);

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_IMPORT_H_
