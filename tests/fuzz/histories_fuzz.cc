// Every history format on arbitrary bytes: the first byte picks the format.
// Histories that a reader accepts are also checked, with a small budget.
#include <cstddef>
#include <cstdint>

#include "reports/check/check_foreign.h"
#include "reports/check/check_history.h"
#include "reports/history/import.h"
#include "reports/history/jsonl.h"
#include "reports/render/figures/order_figure.h"
#include "reports/render/figures/txn_figure.h"
#include "reports/render/story.h"
#include "reports/render/timeline.h"
#include "reports/transactions/check_foreign_txns.h"
#include "reports/transactions/collections.h"
#include "reports/transactions/transactions.h"

namespace wringer::reports {
namespace {

void CheckImportedHistory(const absl::StatusOr<ForeignHistory>& history) {
  if (!history.ok()) return;
  const CheckResult result =
      CheckForeign(*history, {.steps = 20000, .bytes = 1 << 24});
  for (const Finding& finding : result.findings) {
    ForeignStoryText(*history, finding, {});
    OrderFigure(*history, finding);
  }
}

void JudgeTxns(Slice text, bool lists) {
  const auto history = ImportTxns(text, EdnDialect::kEdn, lists);
  if (!history.ok()) return;
  const auto level = TxnLevel(text.size() % kTxnLevelCount);
  const auto result = CheckForeignTxns(*history, level, /*budget=*/20000);
  if (!result.ok()) return;
  for (const Finding& finding : result->findings) TxnFigure(finding.diagram);
}

void JudgeCollections(Slice text) {
  const auto calls = ImportCalls(text, EdnDialect::kEdn);
  for (int i = 0; calls.ok() && i <= int(Collection::kLinearizableSet); ++i) {
    CheckCollection(*calls, Collection(i)).IgnoreError();
  }
}

void JudgeOwn(Slice text) {
  const absl::StatusOr<History> history = ReadJsonl(text);
  if (!history.ok()) return;
  CheckOptions options;
  options.checks = {Check::kLinearizable, Check::kLostAcks,   Check::kPhantoms,
                    Check::kConvergence,  Check::kAtMostOnce, Check::kRegular,
                    Check::kStaleness,    Check::kSessions};
  options.search = {.steps = 20000, .bytes = 1 << 24};
  for (const CheckResult& result : CheckHistory(*history, options)) {
    for (const Finding& finding : result.findings) {
      StoryText(*history, finding, {});
      TimelineText(*history, finding, {});
      OrderFigure(*history, finding);
    }
  }
  CheckTransactions(*history, TxnLevel(text.size() % kTxnLevelCount));
  if (!ReadJsonl(WriteJsonl(*history)).ok()) __builtin_trap();
}

void Judge(unsigned format, Slice text) {
  switch (format % 10) {
    case 7:
    case 8:
      return JudgeTxns(text, /*lists=*/format % 10 == 7);
    case 9:
      return JudgeCollections(text);
    case 0:
      return JudgeOwn(text);
    case 1:
      return CheckImportedHistory(ImportJepsenLog(text, {}));
    case 2:
      return CheckImportedHistory(ImportPorcupineKv(text));
    default:
      return CheckImportedHistory(ImportJepsenEdn(
          text, {.model = static_cast<ForeignModel>(format % 10 - 3)}));
  }
}

}  // namespace
}  // namespace wringer::reports

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data,
                                      std::size_t size) {
  if (size == 0) return 0;
  const wringer::reports::Slice text(reinterpret_cast<const char*>(data + 1),
                                     size - 1);
  wringer::reports::Judge(data[0], text);
  return 0;
}
