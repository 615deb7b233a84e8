#include "reports/transactions/collections.h"

#include <algorithm>
#include <initializer_list>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/numeric/int128.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/types/span.h"
#include "reports/check/check_foreign.h"
#include "reports/check/facts/collections.h"
#include "reports/history/describe.h"
#include "reports/history/op_pairing.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

using AnomalyKind = ElementAnomaly::Kind;
using CallKind = CollectionCall::Kind;

constexpr Slice kCollectionNames[] = {"bank",  "set", "counter",
                                      "queue", "set", "linearizable set"};

std::string TextOf(const ForeignCall& call) {
  constexpr std::size_t kMax = 120;
  std::string value = PrintableText(EdnText(call.value));
  if (value.size() > kMax) value = value.substr(0, kMax) + " ...";
  return absl::StrCat("process ", PrintableText(call.process), ": ",
                      PrintableText(call.f), " ", value, " (line ", call.line,
                      ")");
}

// Checks the operations of one key.
class CollectionChecker {
 public:
  CollectionChecker(absl::Span<const ForeignCall> calls, Collection collection,
                    const CollectionOptions& options)
      : calls_(calls),
        collection_(collection),
        initial_(options.initial),
        negative_balances_(options.negative_balances) {
    result_.name = std::string(kCollectionNames[std::size_t(collection)]);
    result_.id = absl::StrReplaceAll(result_.name, {{" ", "-"}});
    result_.method = "counts";
  }

  absl::StatusOr<CheckResult> Run() {
    absl::Status status;
    switch (collection_) {
      case Collection::kBank:
        status = CheckBank();
        break;
      case Collection::kSet:
      case Collection::kFullSet:
      case Collection::kLinearizableSet:
        status = CheckSetModel();
        break;
      case Collection::kCounter:
        status = CheckCounterModel();
        break;
      case Collection::kQueue:
        status = CheckQueueModel();
        break;
    }
    if (!status.ok()) return status;
    result_.coverage = calls_.size();
    result_.steps = calls_.size();
    if (result_.summary.empty()) {
      result_.summary = PluralizedCount(calls_.size(), "operation");
    }
    SortAndTrimFindings(&result_);
    return std::move(result_);
  }

 private:
  absl::Status UnknownFunctionError(const ForeignCall& call) const {
    return LineError(call.line,
                     absl::StrCat(":f ", PrintableText(call.f),
                                  " is not an operation of this model"));
  }

  // Returns an error unless the value is a set, a sequence or nil (empty).
  static absl::Status RequireCollectionValue(const ForeignCall& call) {
    const Edn& value = call.value;
    if (value.IsNil() || value.IsSequence() || value.type == Edn::Type::kSet) {
      return absl::OkStatus();
    }
    return LineError(call.line, absl::StrCat("a ", call.f,
                                             " must return a set or a vector"));
  }

  void Add(FindingKind kind, const ForeignCall* call, const std::string& what,
           const char* rule) {
    Finding finding{.kind = kind, .key_text = PrintableText(calls_[0].key)};
    if (call != nullptr) {
      finding.at_ns = call->line;
      finding.lines = {call->line};
      finding.AddSentence(TextOf(*call), ".");
    }
    finding.AddSentence(what);
    finding.AddSentence("Violated property: ", rule, ".");
    result_.AddExample(std::move(finding));
  }

  // A violation remains. The first note is shown as the reason.
  void SetInconclusive(std::string why) {
    if (result_.status == CheckStatus::kViolated) return;
    result_.status = CheckStatus::kInconclusive;
    result_.notes.insert(result_.notes.begin(), std::move(why));
  }

  // Only a read that began after a call of `write` was acknowledged can show
  // that the call was lost.
  void RequireReadAfterWrite(Slice write, std::string otherwise) {
    std::uint64_t first_return = ForeignCall::kNever;
    for (const ForeignCall& call : calls_) {
      if (call.outcome != Outcome::kOk) continue;
      if (call.f == write) {
        first_return = std::min(first_return, call.return_seq);
      } else if (call.call_seq > first_return) {
        return;
      }
    }
    SetInconclusive(first_return == ForeignCall::kNever
                        ? absl::StrCat("no ", write, " was acknowledged")
                        : std::move(otherwise));
  }

  // ---- bank ----

  static absl::Status RequireTransferValue(const ForeignCall& call) {
    const Edn* const amount = call.value.Find("amount");
    if (call.value.IsNil() ||
        (call.value.Find("from") != nullptr &&
         call.value.Find("to") != nullptr && amount != nullptr &&
         amount->type == Edn::Type::kInteger)) {
      return absl::OkStatus();
    }
    return LineError(call.line,
                     "a transfer requires :value {:from account :to account "
                     ":amount integer}");
  }

  // Without --initial, only a read before all transfers shows the right sum.
  void RequireKnownSum(absl::int128 first_sum) {
    const auto first = absl::c_find_if(calls_, [](const ForeignCall& call) {
      return call.f == "read" && call.outcome == Outcome::kOk;
    });
    if (absl::c_none_of(calls_, [first](const ForeignCall& call) {
          return call.f == "transfer" && call.call_seq < first->return_seq;
        })) {
      return;
    }
    SetInconclusive(absl::StrFormat(
        "money may have been lost before the first read; if the accounts "
        "started with its sum, pass --initial %d",
        first_sum));
  }

  absl::Status CheckBank() {
    std::optional<absl::int128> total = initial_;
    std::size_t reads = 0;
    for (const ForeignCall& call : calls_) {
      if (call.f != "read" && call.f != "transfer")
        return UnknownFunctionError(call);
      if (call.f == "transfer" && call.outcome != Outcome::kFail) {
        if (absl::Status valid = RequireTransferValue(call); !valid.ok())
          return valid;
      }
      if (call.f != "read" || call.outcome != Outcome::kOk) continue;
      if (call.value.type != Edn::Type::kMap) {
        return LineError(call.line,
                         "a read must return {account balance, ...}");
      }
      ++reads;
      absl::int128 sum = 0;
      bool complete = true;
      for (std::size_t i = 1; i < call.value.items.size(); i += 2) {
        const Edn& balance = call.value.items[i];
        if (balance.IsNil()) {
          complete = false;
          Add(FindingKind::kLostBalance, &call,
              absl::StrCat("Account ",
                           PrintableText(EdnText(call.value.items[i - 1])),
                           " has no balance: the database lost it."),
              "every account has a balance");
          continue;
        }
        if (balance.type != Edn::Type::kInteger) {
          return LineError(call.line, "a balance must be an integer");
        }
        sum += balance.integer;
        if (balance.integer < 0 && !negative_balances_) {
          Add(FindingKind::kNegativeBalance, &call,
              absl::StrCat(
                  "An account has a balance of ", balance.integer,
                  ". If the bank allows overdrafts, pass --negative-balances."),
              "no balance is negative");
        }
      }
      if (!complete) continue;
      if (!total) total = sum;
      if (sum == *total) continue;
      Add(FindingKind::kChangedSum, &call,
          absl::StrFormat(
              "The balances sum to %d, but %s %d.", sum,
              initial_ ? "the initial sum was" : "the first read found",
              *total),
          "the sum of all accounts never changes");
    }
    CheckAccounts();
    result_.summary = PluralizedCount(reads, "read") + " of all accounts";
    RequireReadAfterWrite("transfer", "no account was read after a transfer");
    if (reads == 0) SetUntested("no account was read", &result_);
    if (initial_ || !total) return absl::OkStatus();
    RequireKnownSum(*total);
    if (reads == 1)
      SetUntested("one read cannot show that the sum changed", &result_);
    if (result_.status != CheckStatus::kViolated) return absl::OkStatus();
    result_.notes.push_back(
        absl::StrFormat("the check assumes that the sum of the first read, %d, "
                        "is correct; pass the actual sum with --initial",
                        *total));
    return absl::OkStatus();
  }

  // In JSON, the account 1 is "1" in a read and 1 in a transfer.
  static std::string AccountName(const Edn& account) {
    return account.IsName() ? account.text : EdnText(account);
  }

  // Maps the accounts of a read to their balances.
  static std::map<std::string, std::int64_t> Balances(const ForeignCall& read) {
    std::map<std::string, std::int64_t> balances;
    const std::vector<Edn>& items = read.value.items;
    for (std::size_t i = 1; i < items.size(); i += 2) {
      balances[AccountName(items[i - 1])] = items[i].integer;
    }
    return balances;
  }

  // Some tests keep no row for an empty account. Returns the accounts that may
  // be missing for this reason: transfers can have moved a whole balance that
  // one of `reads` shows into the account, or out of it.
  std::set<std::string> AccountsThatMayBeEmpty(
      const std::vector<const ForeignCall*>& reads) const {
    std::map<std::string, absl::int128> sent;
    std::map<std::string, absl::int128> received;
    for (const ForeignCall& call : calls_) {
      if (call.f != "transfer" || call.outcome == Outcome::kFail) continue;
      const Edn* const from = call.value.Find("from");
      const Edn* const to = call.value.Find("to");
      const Edn* const amount = call.value.Find("amount");
      if (amount == nullptr) continue;  // the value is nil
      sent[AccountName(*from)] += amount->integer;
      received[AccountName(*to)] += amount->integer;
    }
    std::set<std::string> accounts;
    for (const ForeignCall* read : reads) {
      for (const auto& [account, balance] : Balances(*read)) {
        const absl::int128 moved = std::max(sent[account], received[account]);
        if (moved > 0 && moved >= balance) accounts.insert(account);
      }
    }
    return accounts;
  }

  // Compares the accounts of each read with those of the first read.
  void CheckAccounts() {
    constexpr char kRule[] = "every read shows the same accounts";
    std::vector<const ForeignCall*> reads;
    for (const ForeignCall& call : calls_) {
      if (call.f == "read" && call.outcome == Outcome::kOk) {
        reads.push_back(&call);
      }
    }
    if (reads.empty()) return;
    const std::set<std::string> may_be_empty = AccountsThatMayBeEmpty(reads);
    const auto first = Balances(*reads[0]);
    std::set<std::string> taken_as_empty;
    for (const ForeignCall* read : reads) {
      const auto report = [&](const auto& in, const auto& not_in,
                              FindingKind kind, Slice problem) {
        for (const auto& [account, balance] : in) {
          if (not_in.contains(account)) continue;
          if (may_be_empty.contains(account)) {
            taken_as_empty.insert(PrintableText(account));
            continue;
          }
          Add(kind, read,
              absl::StrCat("Account ", PrintableText(account), problem,
                           " the first read (line ", reads[0]->line,
                           "), and no transfers explain that."),
              kRule);
        }
      };
      const auto balances = Balances(*read);
      report(first, balances, FindingKind::kMissingAccount,
             " is missing, but it is in");
      report(balances, first, FindingKind::kUnexpectedAccount, " is not in");
    }
    if (taken_as_empty.empty()) return;
    result_.notes.push_back(absl::StrCat(
        "accounts missing from some reads, assumed to be empty: ",
        taken_as_empty.size(), ", such as ", *taken_as_empty.begin()));
  }

  // ---- set, counter and queue ----

  // Converts the calls for the models. `names` has the :f of each
  // CollectionCall::Kind. The last successful read is final.
  absl::StatusOr<std::vector<CollectionCall>> Convert(
      std::initializer_list<Slice> names) const {
    std::vector<CollectionCall> all;
    CallIndex last_read = kNoCall;
    for (const ForeignCall& call : calls_) {
      const auto* const name = absl::c_find(names, call.f);
      if (name == names.end()) return UnknownFunctionError(call);
      CollectionCall& one = all.emplace_back(
          CollectionCall{CallKind(name - names.begin()), call.outcome,
                         call.call_seq, call.return_seq});
      if (one.kind == CallKind::kRead && one.ok()) last_read = all.size() - 1;
      const absl::Status converted = ConvertValue(call, &one);
      if (!converted.ok()) return converted;
    }
    if (last_read != kNoCall) all[last_read].is_final = true;
    return all;
  }

  absl::Status ConvertValue(const ForeignCall& call,
                            CollectionCall* out) const {
    const bool adds = out->kind == CallKind::kAdd;
    const Edn& value = call.value;
    if (!adds && !out->ok()) return absl::OkStatus();
    if (collection_ == Collection::kCounter) {
      const bool unset = !adds && value.IsNil();
      out->number = unset ? initial_.value_or(0) : value.integer;
      if (unset || value.type == Edn::Type::kInteger ||
          call.outcome == Outcome::kFail) {
        return absl::OkStatus();
      }
      return LineError(call.line, "counter values must be integers");
    }
    if (out->kind == CallKind::kRead) {
      for (const Edn& item : value.items)
        out->elements.push_back(EdnText(item));
      return RequireCollectionValue(call);
    }
    if (call.f == "enqueue" && out->ok() && value.IsNil()) {
      return LineError(call.line, "enqueue requires a non-nil :value");
    }
    // A dequeue of nil has found the queue empty.
    if (adds || !value.IsNil()) out->elements = {EdnText(value)};
    return absl::OkStatus();
  }

  absl::Status CheckSetModel() {
    const auto calls = Convert({"add", "read"});
    if (!calls.ok()) return calls.status();
    const auto last =
        absl::c_find_if(*calls, [](auto& c) { return c.is_final; });
    if (last == calls->end()) {
      NoteLateAdds(0, {});
      SetUntested("the set was never read", &result_);
      return absl::OkStatus();
    }
    const std::set<std::string> found(last->elements.begin(),
                                      last->elements.end());
    NoteLateAdds(last->call, found);
    if (collection_ != Collection::kSet) {
      AddDuplicateFindings(*calls);
    } else if (const std::size_t extra = last->elements.size() - found.size()) {
      result_.notes.push_back(
          absl::StrCat("duplicate elements in the last read: ", extra,
                       "; --model set-full forbids this"));
    }
    AddSetFindings(AnalyzeSet(*calls).anomalies);
    std::set<Slice> added;
    for (const CollectionCall& call : *calls) {
      if (call.kind == CallKind::kAdd) added.insert(call.elements.front());
    }
    result_.summary = absl::StrCat(
        PluralizedCount(added.size(), "add"), " attempted, ",
        PluralizedCount(found.size(), "element"), " in the last read");
    if (found.empty()) SetUntested("nothing was added before a read", &result_);
    return absl::OkStatus();
  }

  // The check is inconclusive if adds were answered too late for the last read,
  // which was called at `last_call`, and are not in it.
  void NoteLateAdds(std::uint64_t last_call,
                    const std::set<std::string>& found) {
    const auto late = absl::c_count_if(calls_, [&](const ForeignCall& call) {
      return call.f == "add" && call.outcome == Outcome::kOk &&
             call.return_seq > last_call &&
             !found.contains(EdnText(call.value));
    });
    if (late == 0) return;
    SetInconclusive(absl::StrCat(
        "adds not checked, because no read after them succeeded: ", late,
        "; read the set at the end"));
  }

  void AddDuplicateFindings(const std::vector<CollectionCall>& calls) {
    for (CallIndex i = 0; i < calls.size(); ++i) {
      std::vector<Slice> read(calls[i].elements.begin(),
                              calls[i].elements.end());
      absl::c_sort(read);
      const auto twice = absl::c_adjacent_find(read);
      if (twice == read.end()) continue;
      Add(FindingKind::kDuplicateElement, &calls_[i],
          absl::StrCat("This read contains ", PrintableText(*twice),
                       " more than once."),
          "a set contains each element once");
    }
  }

  void AddSetFindings(const std::vector<ElementAnomaly>& anomalies) {
    std::size_t stale = 0;
    std::string example;
    for (const ElementAnomaly& anomaly : anomalies) {
      const ForeignCall& read = calls_[anomaly.call];
      const std::string element = PrintableText(anomaly.element);
      if (anomaly.kind != AnomalyKind::kLost &&
          anomaly.kind != AnomalyKind::kStale) {
        Add(FindingKind::kPhantom, &read,
            absl::StrCat("No client added ", element,
                         " before this read returned."),
            "the set contains only elements that were added");
        continue;
      }
      const ForeignCall& evidence = calls_[anomaly.evidence];
      if (anomaly.kind == AnomalyKind::kLost) {
        Add(FindingKind::kLostAck, &evidence,
            evidence.f == "add"
                ? "The last read of the set does not contain it."
                : "The last read of the set no longer contains " + element +
                      ".",
            "an added element remains in the set");
        continue;
      }
      const std::string lack =
          absl::StrCat("is missing ", element, ", although the ", evidence.f,
                       " at line ", evidence.line, " had completed");
      if (collection_ == Collection::kLinearizableSet) {
        Add(FindingKind::kStaleRead, &read,
            absl::StrCat("This read ", lack, "."),
            "a read returns every element that was in the set when it began");
      } else if (stale++ == 0) {
        example = absl::StrCat("the read at line ", read.line, " ", lack);
      }
    }
    if (stale == 0) return;
    result_.notes.push_back(
        absl::StrCat("stale reads: ", stale, "; ", example,
                     "; --model set-full --level linearizable forbids this"));
  }

  absl::Status CheckCounterModel() {
    const auto calls = Convert({"add", "read"});
    if (!calls.ok()) return calls.status();
    const std::vector<CounterRead> reads = AnalyzeCounter(*calls);
    std::int64_t start = initial_.value_or(0);
    // A read before the first add shows the initial value.
    if (!initial_ && !reads.empty() &&
        reads[0].possible_sums.low == reads[0].possible_sums.high) {
      start = (*calls)[reads[0].call].number;
    }
    for (const CounterRead& read : reads) {
      const SumRange allowed{start + read.fresh_sums.low,
                             start + read.fresh_sums.high};
      const absl::int128 sum = (*calls)[read.call].number;
      if (allowed.Has(sum)) continue;
      Add(read.possible_sums.Has(sum - start) ? FindingKind::kStaleRead
                                              : FindingKind::kWrongSum,
          &calls_[read.call],
          allowed.low == allowed.high
              ? absl::StrFormat("The expected value is %d.", allowed.low)
              : absl::StrFormat("The expected value is between %d and %d.",
                                allowed.low, allowed.high),
          "a read includes all earlier adds and no later adds");
    }
    result_.summary = PluralizedCount(reads.size(), "read") + " of the counter";
    if (start != initial_.value_or(0)) {
      if (result_.holds()) result_.status = CheckStatus::kInconclusive;
      result_.notes.push_back(absl::StrCat(
          start,
          " was read before any add; if that is the initial value, pass ",
          "--initial ", start));
    }
    RequireReadAfterWrite("add", "the counter was not read after an add");
    if (reads.empty()) SetUntested("the counter was never read", &result_);
    if (absl::c_none_of(*calls, [](const CollectionCall& call) {
          return call.kind == CallKind::kAdd &&
                 call.outcome != Outcome::kFail && call.number != 0;
        })) {
      SetUntested("nothing was added", &result_);
    }
    return absl::OkStatus();
  }

  // Counts the acknowledged enqueues whose element never came out.
  static std::size_t CountNeverDequeued(
      const std::vector<CollectionCall>& calls) {
    std::map<Slice, std::int64_t> balance;
    for (const CollectionCall& call : calls) {
      if (!call.ok()) continue;
      for (const std::string& element : call.elements) {
        balance[element] += call.kind == CallKind::kAdd ? 1 : -1;
      }
    }
    std::size_t count = 0;
    for (const auto& [element, left] : balance) {
      count += std::size_t(std::max<std::int64_t>(left, 0));
    }
    return count;
  }

  absl::Status CheckQueueModel() {
    auto calls = Convert({"enqueue", "drain", "dequeue"});
    if (!calls.ok()) return calls.status();
    // A client may also drain the queue by dequeuing until it is empty.
    const auto last = std::find_if(
        calls->rbegin(), calls->rend(), [](const CollectionCall& call) {
          return call.kind != CallKind::kAdd && call.ok();
        });
    if (last != calls->rend() && last->elements.empty()) last->is_final = true;
    const QueueAnalysis facts = AnalyzeQueue(*calls);
    if (facts.missing_count > 0 && facts.unknown_dequeues > 0) {
      result_.notes.push_back(absl::StrCat(
          "missing elements: ", facts.missing_count,
          "; dequeues without a response, which may have removed one each: ",
          facts.unknown_dequeues));
    }
    if (facts.missing_count > facts.unknown_dequeues &&
        facts.unknown_drains > 0) {
      SetInconclusive(
          "elements are missing, but a drain without a response may have "
          "removed them");
    }
    for (const ElementAnomaly& anomaly : facts.anomalies) {
      const std::string text = PrintableText(anomaly.element);
      if (anomaly.kind == AnomalyKind::kLost) {
        Add(FindingKind::kLostAck, &calls_[anomaly.add],
            text +
                " was enqueued but never dequeued, although the queue was "
                "drained.",
            "every enqueued element is dequeued");
      } else if (anomaly.kind == AnomalyKind::kDuplicate) {
        result_.notes.push_back(
            absl::StrCat(text, " was dequeued more often than enqueued (line ",
                         calls_[anomaly.call].line, ")"));
      } else {
        Add(FindingKind::kPhantom, &calls_[anomaly.call],
            text + " was dequeued but never enqueued.",
            "a queue returns only elements that were enqueued");
      }
    }
    result_.summary =
        PluralizedCount(facts.dequeued_count, "element") + " dequeued";
    if (const std::size_t left = CountNeverDequeued(*calls);
        left > facts.missing_count) {
      SetInconclusive(absl::StrCat(
          "elements that may be lost or still in the queue: ",
          left - facts.missing_count, "; drain the queue at the end"));
    }
    if (facts.dequeued_count == 0)
      SetUntested("nothing was dequeued", &result_);
    return absl::OkStatus();
  }

  const absl::Span<const ForeignCall> calls_;
  const Collection collection_;
  const std::optional<std::int64_t> initial_;
  const bool negative_balances_;
  CheckResult result_;
};

// Adds the result of one key to `*all`, which keeps the worst status.
void MergeKeyResult(Slice key, CheckResult one, CheckResult* all) {
  constexpr CheckStatus kWorstFirst[] = {
      CheckStatus::kViolated, CheckStatus::kInconclusive, CheckStatus::kHolds,
      CheckStatus::kNotApplicable};
  const bool worse = absl::c_find(kWorstFirst, one.status) <
                     absl::c_find(kWorstFirst, all->status);
  if (worse) all->status = one.status;
  if (one.status == CheckStatus::kNotApplicable) one.notes = {one.summary};
  // The first note is shown as the reason for an inconclusive check. So the
  // notes of the worst key go to the front.
  auto at = worse ? all->notes.begin() : all->notes.end();
  for (const std::string& note : one.notes) {
    at = 1 + all->notes.insert(
                 at, absl::StrCat("key ", PrintableText(key), ": ", note));
  }
  for (Finding& finding : one.findings) all->AddExample(std::move(finding));
  SortAndTrimFindings(all);
}

absl::StatusOr<CheckResult> CheckEachKey(const std::vector<ForeignCall>& calls,
                                         Collection collection,
                                         const CollectionOptions& options) {
  if (calls.empty() || calls[0].key.empty()) {
    return CollectionChecker(calls, collection, options).Run();
  }
  const std::string name(kCollectionNames[std::size_t(collection)]);
  CheckResult all{.name = name,
                  .id = absl::StrReplaceAll(name, {{" ", "-"}}),
                  .status = CheckStatus::kNotApplicable,
                  .coverage = calls.size(),
                  .steps = calls.size(),
                  .method = "counts"};
  std::size_t keys = 0;
  for (std::size_t begin = 0, end = 0; end < calls.size();
       begin = end, ++keys) {
    while (end < calls.size() && calls[end].key == calls[begin].key) ++end;
    absl::StatusOr<CheckResult> one =
        CollectionChecker({&calls[begin], end - begin}, collection, options)
            .Run();
    if (!one.ok()) return one;
    MergeKeyResult(calls[begin].key, *std::move(one), &all);
  }
  constexpr std::size_t kMaxNotes = 8;
  if (const std::size_t count = all.notes.size(); count > kMaxNotes + 1) {
    all.notes.resize(kMaxNotes);
    all.notes.push_back(absl::StrCat(count - kMaxNotes, " more notes"));
  }
  all.summary = absl::StrCat(keys, keys == 1 ? " key, " : " keys, ",
                             PluralizedCount(calls.size(), "operation"));
  return all;
}

}  // namespace

bool ParseCollection(Slice name, Collection* out) {
  if (name == "set-full") {
    *out = Collection::kFullSet;
    return true;
  }
  const auto* const end = &kCollectionNames[std::size_t(Collection::kFullSet)];
  const auto* const found = std::find(std::begin(kCollectionNames), end, name);
  if (found == end) return false;
  *out = Collection(found - std::begin(kCollectionNames));
  return true;
}

absl::StatusOr<CheckResult> CheckCollection(const ForeignCalls& history,
                                            Collection collection,
                                            const CollectionOptions& options) {
  absl::StatusOr<CheckResult> result =
      CheckEachKey(history.calls, collection, options);
  if (!result.ok()) return result;
  if (history.real_time_source == RealTimeSource::kUnknown &&
      collection != Collection::kBank) {
    MakeInconclusive(&*result);
  }
  absl::c_copy(history.notes, std::back_inserter(result->notes));
  return result;
}

}  // namespace wringer::reports
