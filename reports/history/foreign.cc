#include "reports/history/foreign.h"

#include <array>

#include "absl/strings/str_cat.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

constexpr std::array<const char*, 4> kModels = {
    "cas-register", "multi-register", "mutex", "kv"};

// A value as text, shortened: a value may be as long as its file.
std::string TruncatedValue(Slice text) {
  constexpr std::size_t kMax = 60;
  if (text.size() <= kMax) return PrintableText(text);
  return absl::StrCat(PrintableText(text.substr(0, kMax / 2)), "..",
                      PrintableText(text.substr(text.size() - kMax / 2)));
}

std::string TxnText(const ForeignHistory& history, const ForeignOp& op) {
  std::string text = "txn";
  for (const MicroOp& micro : op.txn) {
    absl::StrAppend(&text, micro.is_write ? " write " : " read ",
                    TruncatedValue(history.keys.Text(micro.key)));
    if (micro.is_write || micro.value_known) {
      absl::StrAppend(&text, micro.is_write ? " = " : " -> ",
                      TruncatedValue(history.values.Text(micro.value)));
    }
  }
  return text;
}

}  // namespace

std::string ForeignActionText(const ForeignHistory& history,
                              const ForeignOp& op) {
  const std::string value = TruncatedValue(history.values.Text(op.value));
  const std::string expected = TruncatedValue(history.values.Text(op.expected));
  switch (op.kind) {
    case ForeignKind::kRead:
      return absl::StrCat("read -> ", value);
    case ForeignKind::kWrite:
      return absl::StrCat("write ", value);
    case ForeignKind::kCas:
      return absl::StrCat("cas ", expected, " -> ", value);
    case ForeignKind::kRefusedCas:
      return absl::StrCat("cas from ", expected, " refused");
    case ForeignKind::kAppend:
      return absl::StrCat("append ", value);
    case ForeignKind::kAcquire:
      return "acquire";
    case ForeignKind::kRelease:
      return "release";
    case ForeignKind::kTxn:
      return TxnText(history, op);
  }
  return "";
}

Slice ForeignModelName(ForeignModel model) {
  return kModels[static_cast<std::size_t>(model)];
}

bool ParseForeignModel(Slice text, ForeignModel* out) {
  for (std::size_t i = 0; i < kModels.size(); ++i) {
    if (text != kModels[i]) continue;
    *out = static_cast<ForeignModel>(i);
    return true;
  }
  return false;
}

std::string ForeignCallText(const ForeignHistory& history,
                            const ForeignOp& op) {
  std::string text = absl::StrCat(
      "process ", TruncatedValue(history.processes.Text(op.process)), ": ");
  const bool by_key = op.kind != ForeignKind::kTxn &&
                      history.model != ForeignModel::kMutex &&
                      history.keys.size() > 1;
  if (by_key) {
    absl::StrAppend(&text, "key ", TruncatedValue(history.keys.Text(op.key)),
                    ": ");
  }
  return text + ForeignActionText(history, op);
}

std::string ForeignOpText(const ForeignHistory& history, const ForeignOp& op) {
  std::string text =
      absl::StrCat(ForeignCallText(history, op), " (line ", op.call_line);
  if (op.ret_line != 0) {
    absl::StrAppend(&text, ", response at line ", op.ret_line);
  }
  absl::StrAppend(&text, op.outcome_unknown ? ", outcome unknown)" : ")");
  return text;
}

}  // namespace wringer::reports
