#include "sim/harness/workloads/list_transaction.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "reports/history/describe.h"

namespace wringer::sim {
namespace {

constexpr char kListsOnlyGrow[] = "appends keep the earlier value";
constexpr char kListChanged[] = "a list lost or reordered elements";

}  // namespace

ListTransaction::ListTransaction(CallRecorder* calls, Assertions* assertions,
                                 Store* store, ListPredecessors* order,
                                 NodeId client)
    : call_recorder_(*calls),
      assertions_(*assertions),
      store_(*store),
      predecessors_(*order),
      client_(client),
      txn_index_(calls->BeginTxn(client)),
      status_(store->Begin()) {}

ListTransaction::Tail ListTransaction::Parse(Slice key, Slice list) {
  const reports::KeyId id = AccessOf(key).key;
  Tail tail;
  std::string wrong;
  for (const Slice element : absl::StrSplit(list, ' ', absl::SkipEmpty())) {
    std::pair<Slice, Slice> parts = absl::StrSplit(element, ':');
    tail.before_last = tail.last;
    if (!absl::ConsumePrefix(&parts.first, "v") ||
        !absl::SimpleAtoi(parts.first, &tail.last) ||
        !absl::SimpleAtoi(parts.second, &tail.number.emplace())) {
      wrong =
          absl::StrCat(key, " has \"", element, "\", which was never written");
      break;
    }
    const reports::Tag known =
        predecessors_.try_emplace({id, tail.last}, tail.before_last)
            .first->second;
    if (known == tail.before_last) continue;
    wrong = absl::StrCat("in ", key, ", v", tail.last, " follows ",
                         reports::VersionText(tail.before_last),
                         ", but it followed ", reports::VersionText(known));
  }
  assertions_.Check(
      {Rule::kAlways, wrong.empty(), kListsOnlyGrow, wrong, kListChanged},
      client_);
  return tail;
}

std::int64_t ListTransaction::Read(Slice key, std::int64_t initial) {
  if (!status_.ok()) return initial;
  const absl::StatusOr<std::string> list = store_.Get(key, /*local=*/false);
  status_ = list.status();
  if (!list.ok()) return initial;
  const Tail tail = Parse(key, *list);
  reports::TxnAccess& access = AccessOf(key);
  access.reads = true;
  access.observed_tag = tail.last;
  access.number = tail.number.value_or(initial);
  return access.number;
}

void ListTransaction::Append(Slice key, std::int64_t number) {
  AccessOf(key).writes = true;
  if (!status_.ok()) return;
  const reports::Tag tag = record().op_id;
  const absl::StatusOr<std::string> list =
      store_.Append(key, absl::StrCat(" v", tag, ":", number));
  status_ = list.status();
  if (!list.ok()) return;
  const Tail tail = Parse(key, *list);
  AccessOf(key).replaced = tail.before_last;
  if (tail.last == tag) return;
  assertions_.Check(
      {Rule::kAlways, false, kListsOnlyGrow,
       absl::StrCat(key, " ends with ", reports::VersionText(tail.last),
                    " after v", tag, " was appended"),
       kListChanged},
      client_);
}

absl::Status ListTransaction::Commit() {
  using reports::Outcome;
  const bool asked = status_.ok();
  if (asked) status_ = store_.Commit();
  const Outcome outcome = status_.ok()                     ? Outcome::kOk
                          : asked && !HadNoEffect(status_) ? Outcome::kUnknown
                                                           : Outcome::kFail;
  call_recorder_.EndTxn(
      txn_index_, store_.server(), outcome,
      status_.message() == kConflictError ? "" : status_.message());
  return status_;
}

}  // namespace wringer::sim
