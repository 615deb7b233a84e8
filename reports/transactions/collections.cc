#include "reports/transactions/collections.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "absl/numeric/int128.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/types/span.h"
#include "reports/check/check_foreign.h"
#include "reports/history/op_pairing.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

constexpr Slice kNames[] = {"bank", "set", "counter", "queue",
                            "linearizable set"};

std::string TextOf(const ForeignCall& call) {
  constexpr std::size_t kMost = 120;
  std::string value = PrintableText(EdnText(call.value));
  if (value.size() > kMost) value = value.substr(0, kMost) + " ...";
  return absl::StrCat("process ", PrintableText(call.process), ": ",
                      PrintableText(call.f), " ", value, " (line ", call.line,
                      ")");
}

// Checks the operations of one key.
class CollectionChecker {
 public:
  CollectionChecker(absl::Span<const ForeignCall> calls, Collection collection,
                    std::optional<std::int64_t> initial)
      : calls_(calls), collection_(collection), initial_(initial) {
    result_.name = std::string(kNames[std::size_t(collection)]);
    result_.id = absl::StrReplaceAll(result_.name, {{" ", "-"}});
    result_.method = "counts";
  }

  absl::StatusOr<CheckResult> Run() {
    absl::Status status;
    switch (collection_) {
      case Collection::kBank:
        status = Bank();
        break;
      case Collection::kSet:
      case Collection::kLinearizableSet:
        status = Set();
        break;
      case Collection::kCounter:
        status = Counter();
        break;
      case Collection::kQueue:
        status = Queue();
        break;
    }
    if (!status.ok()) return status;
    result_.coverage = calls_.size();
    result_.steps = calls_.size();
    if (result_.summary.empty()) {
      result_.summary = absl::StrCat(calls_.size(), " operations");
    }
    Finish(&result_);
    return std::move(result_);
  }

 private:
  absl::Status Unknown(const ForeignCall& call) const {
    return LineError(call.line,
                     absl::StrCat(":f ", PrintableText(call.f),
                                  " is not an operation of this model"));
  }

  // Returns an error unless the value is a set, a sequence or nil (empty).
  static absl::Status NeedElements(const ForeignCall& call) {
    const Edn& value = call.value;
    if (value.IsNil() || value.IsSequence() || value.type == Edn::Type::kSet) {
      return absl::OkStatus();
    }
    return LineError(call.line,
                     absl::StrCat("a ", call.f, " returns a set or a vector"));
  }

  void Add(const char* kind, const ForeignCall* call, std::string what,
           const char* rule) {
    Finding finding{.kind = kind, .key_text = PrintableText(calls_[0].key)};
    if (call != nullptr) {
      finding.at_ns = call->line;
      finding.lines = {call->line};
      finding.Say(TextOf(*call), ".");
    }
    finding.Say(std::move(what));
    finding.Say("Rule broken: ", rule, ".");
    result_.AddExample(std::move(finding));
  }

  // ---- bank ----

  absl::Status Bank() {
    std::optional<absl::int128> total = initial_;
    std::size_t reads = 0;
    for (const ForeignCall& call : calls_) {
      if (call.f != "read" && call.f != "transfer") return Unknown(call);
      if (call.f != "read" || call.outcome != Outcome::kOk) continue;
      if (call.value.type != Edn::Type::kMap) {
        return LineError(call.line, "a read returns {account balance, ...}");
      }
      ++reads;
      absl::int128 sum = 0;
      bool complete = true;
      for (std::size_t i = 1; i < call.value.items.size(); i += 2) {
        const Edn& balance = call.value.items[i];
        if (balance.IsNil()) {
          complete = false;
          Add("lost-balance", &call,
              absl::StrCat("The account ",
                           PrintableText(EdnText(call.value.items[i - 1])),
                           " has no balance: the database lost it."),
              "every account has a balance");
          continue;
        }
        if (balance.type != Edn::Type::kInteger) {
          return LineError(call.line, "a balance is a whole number");
        }
        sum += balance.integer;
        if (balance.integer < 0) {
          Add("negative-balance", &call,
              absl::StrCat("One account has ", balance.integer, "."),
              "no balance is below 0");
        }
      }
      if (!complete) continue;
      if (!total) total = sum;
      if (sum == *total) continue;
      Add("changed-sum", &call,
          absl::StrFormat(
              "Together they have %d; %s %d.", sum,
              initial_ ? "they started with" : "the first read found", *total),
          "the sum of all accounts never changes");
    }
    CheckAccounts();
    result_.summary = absl::StrCat(reads, " reads of all accounts");
    if (reads == 0) SetUntested("no account was read", &result_);
    if (initial_ || !total) return absl::OkStatus();
    if (reads == 1)
      SetUntested("one read cannot show that the sum changed", &result_);
    result_.notes.push_back(
        absl::StrFormat("the check assumes that the sum of the first read, %d, "
                        "is right; give the real sum with --initial",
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
      if (from == nullptr || to == nullptr || amount == nullptr) continue;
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
                              const char* kind, Slice problem) {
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
      report(first, balances, "missing-account", " is missing, but it is in");
      report(balances, first, "unexpected-account", " is not in");
    }
    if (taken_as_empty.empty()) return;
    result_.notes.push_back(absl::StrCat(
        "accounts that some reads lack, which the check takes as empty: ",
        taken_as_empty.size(), ", such as ", *taken_as_empty.begin()));
  }

  // ---- set ----

  using Adds = std::map<std::string, std::vector<const ForeignCall*>>;

  absl::Status Set() {
    const ForeignCall* last = nullptr;
    Adds added;
    for (const ForeignCall& call : calls_) {
      if (call.f == "add") {
        added[EdnText(call.value)].push_back(&call);
      } else if (call.f != "read") {
        return Unknown(call);
      } else if (call.outcome == Outcome::kOk) {
        if (absl::Status read = NeedElements(call); !read.ok()) return read;
        last = &call;
      }
    }
    std::set<std::string> found;
    if (last != nullptr) {
      for (const Edn& item : last->value.items) found.insert(EdnText(item));
    }
    NoteLateAdds(last == nullptr ? 0 : last->call, found);
    if (last == nullptr) {
      SetUntested("the set was never read", &result_);
      return absl::OkStatus();
    }
    const auto sure = [last](const ForeignCall* add) {
      return add->outcome == Outcome::kOk && add->ret < last->call;
    };
    std::set<std::string> reported;
    for (const auto& [element, adds] : added) {
      if (found.contains(element)) continue;
      if (const auto add = absl::c_find_if(adds, sure); add != adds.end()) {
        reported.insert(element);
        Add("lost-ack", *add, "The last read of the set does not have it.",
            "an element that was added stays");
      }
    }
    if (const std::size_t extra = last->value.items.size() - found.size();
        extra > 0) {
      result_.notes.push_back(
          absl::StrCat("duplicate elements in the last read: ", extra));
    }
    CheckElementsRead(added, *last, found, &reported);
    FindStaleReads(reported);
    result_.summary = absl::StrCat(added.size(), " adds attempted, ",
                                   found.size(), " elements in the last read");
    if (found.empty()) SetUntested("nothing was added before a read", &result_);
    return absl::OkStatus();
  }

  // Counts the adds that were answered too late for the last read, which was
  // called at `last_call`. If a read was called after one of these adds and got
  // no result, the check is inconclusive.
  void NoteLateAdds(std::uint64_t last_call,
                    const std::set<std::string>& found) {
    std::size_t late = 0;
    std::uint64_t first_return = ForeignCall::kNever;
    bool read_failed = false;
    for (const ForeignCall& call : calls_) {
      if (call.f == "read") {
        read_failed |= call.call > first_return;
      } else if (call.outcome == Outcome::kOk && call.ret > last_call &&
                 !found.contains(EdnText(call.value))) {
        ++late;
        first_return = std::min(first_return, call.ret);
      }
    }
    if (late == 0) return;
    if (read_failed) result_.status = CheckStatus::kInconclusive;
    result_.notes.push_back(absl::StrCat(
        "adds not checked, because no read after them succeeded: ", late));
  }

  // Finds the elements that were read but not added, and those that were read
  // and then lost. `found` has the elements of the read `last`. Reports each
  // element once, at the first read that has it.
  void CheckElementsRead(const Adds& added, const ForeignCall& last,
                         const std::set<std::string>& found,
                         std::set<std::string>* reported) {
    for (const ForeignCall& read : calls_) {
      if (read.f != "read" || read.outcome != Outcome::kOk) continue;
      const auto possible = [&read](const ForeignCall* add) {
        return add->outcome != Outcome::kFail && add->call < read.ret;
      };
      for (const Edn& item : read.value.items) {
        const std::string element = EdnText(item);
        const auto adds = added.find(element);
        const bool known =
            adds != added.end() && absl::c_any_of(adds->second, possible);
        const bool lost = read.ret < last.call && !found.contains(element);
        if ((known && !lost) || !reported->insert(element).second) continue;
        if (known) {
          Add("lost-ack", &read,
              absl::StrCat("The last read of the set no longer has ",
                           PrintableText(element), "."),
              "an element that was added stays");
          continue;
        }
        Add("phantom", &read,
            absl::StrCat("No client added ", PrintableText(element),
                         " before this read returned."),
            "the set has only what was added");
      }
    }
  }

  // Returns for each element the operation that first proved it to be in the
  // set, sorted by the time of its answer. Leaves out the elements of `except`.
  std::vector<std::pair<std::string, const ForeignCall*>> Proofs(
      const std::set<std::string>& except) const {
    std::map<std::string, const ForeignCall*> first;
    for (const ForeignCall& call : calls_) {
      if (call.outcome != Outcome::kOk) continue;
      const auto note = [&](const Edn& element) {
        const ForeignCall*& known = first[EdnText(element)];
        if (known == nullptr || call.ret < known->ret) known = &call;
      };
      if (call.f == "add") {
        note(call.value);
      } else {
        absl::c_for_each(call.value.items, note);
      }
    }
    for (const std::string& element : except) first.erase(element);
    std::vector<std::pair<std::string, const ForeignCall*>> proofs(
        first.begin(), first.end());
    StableSortBy(proofs, [](const auto& proof) { return proof.second->ret; });
    return proofs;
  }

  // Finds the reads that lack an element which was in the set before they
  // began. The elements of `reported` have another finding already.
  void FindStaleReads(const std::set<std::string>& reported) {
    const auto proofs = Proofs(reported);
    std::size_t stale = 0;
    std::string example;
    for (const ForeignCall& read : calls_) {
      if (read.f != "read" || read.outcome != Outcome::kOk) continue;
      absl::flat_hash_set<std::string> has;
      for (const Edn& item : read.value.items) has.insert(EdnText(item));
      for (const auto& [element, proof] : proofs) {
        if (proof->ret >= read.call) break;
        if (has.contains(element)) continue;
        const std::string lack =
            absl::StrCat("lacks ", PrintableText(element), ", although the ",
                         proof->f, " of line ", proof->line, " had returned");
        if (collection_ == Collection::kLinearizableSet) {
          Add("stale-read", &read, absl::StrCat("It ", lack, " before."),
              "a read has every element that was in the set when it began");
        } else if (stale++ == 0) {
          example = absl::StrCat("the read of line ", read.line, " ", lack);
        }
        break;
      }
    }
    if (stale == 0) return;
    result_.notes.push_back(
        absl::StrCat("stale reads: ", stale, "; ", example,
                     "; --model set-full --level linearizable forbids this"));
  }

  // ---- counter ----

  // A read must include each :add that returned before the read was called. It
  // may include any other :add that was called before the read returned.
  absl::Status Counter() {
    struct Event {
      std::uint64_t at;
      const ForeignCall* call;
      bool returns;
    };
    std::vector<Event> events;
    for (const ForeignCall& call : calls_) {
      if (call.f != "add" && call.f != "read") return Unknown(call);
      if (call.outcome == Outcome::kFail) continue;
      if (call.outcome == Outcome::kUnknown && call.f == "read") continue;
      if (call.value.type != Edn::Type::kInteger) {
        return LineError(call.line, "the counter adds and reads whole numbers");
      }
      events.push_back({call.call, &call, false});
      if (call.outcome == Outcome::kOk)
        events.push_back({call.ret, &call, true});
    }
    absl::c_stable_sort(
        events, [](const Event& a, const Event& b) { return a.at < b.at; });
    struct Sums {
      absl::int128 up = 0;    // sum of the positive numbers
      absl::int128 down = 0;  // sum of the negative numbers
    };
    Sums called;
    Sums returned;
    std::map<const ForeignCall*, Sums> returned_at_call;
    std::size_t reads = 0;
    std::int64_t start = initial_.value_or(0);
    for (const auto& [at, call, returns] : events) {
      const std::int64_t number = call->value.integer;
      if (call->f == "add") {
        Sums& sums = returns ? returned : called;
        (number >= 0 ? sums.up : sums.down) += number;
        continue;
      }
      if (!returns) {
        returned_at_call[call] = returned;
        continue;
      }
      ++reads;
      // A read before the first add shows the initial value.
      if (reads == 1 && !initial_ && called.up == called.down) start = number;
      const absl::int128 low = start + returned_at_call[call].up + called.down;
      const absl::int128 high = start + returned_at_call[call].down + called.up;
      if (number >= low && number <= high) continue;
      Add("stale-read", call,
          absl::StrFormat("It must be from %d to %d.", low, high),
          "a read counts what was added before it, and nothing that came "
          "later");
    }
    result_.summary = absl::StrCat(reads, " reads of the counter");
    if (start != initial_.value_or(0)) {
      if (result_.holds()) result_.status = CheckStatus::kInconclusive;
      result_.notes.push_back(absl::StrCat(
          start, " was read before any add; if the counter started so, give ",
          "--initial ", start));
    }
    if (reads == 0) SetUntested("the counter was never read", &result_);
    if (called.up == called.down) SetUntested("nothing was added", &result_);
    return absl::OkStatus();
  }

  // ---- queue ----

  struct Element {
    std::size_t tried = 0;
    std::size_t enqueued = 0;  // acknowledged before the last drain began
    std::size_t dequeued = 0;
    std::uint64_t first_in = ForeignCall::kNever;   // earliest enqueue call
    std::uint64_t first_out = ForeignCall::kNever;  // earliest dequeue return
  };
  using Elements = std::map<std::string, Element>;

  absl::Status Queue() {
    const ForeignCall* drain = nullptr;  // the last one that was answered
    for (const ForeignCall& call : calls_) {
      if (call.f != "drain" || call.outcome != Outcome::kOk) continue;
      if (absl::Status read = NeedElements(call); !read.ok()) return read;
      drain = &call;
    }
    Elements elements;
    std::size_t out = 0;
    for (const ForeignCall& call : calls_) {
      const bool ok = call.outcome == Outcome::kOk;
      const auto take = [&](const Edn& value) {
        Element& element = elements[EdnText(value)];
        ++element.dequeued;
        element.first_out = std::min(element.first_out, call.ret);
        ++out;
      };
      if (call.f == "enqueue") {
        if (call.outcome == Outcome::kFail) continue;
        if (ok && call.value.IsNil()) {
          return LineError(call.line,
                           "an enqueue needs a :value other than nil");
        }
        Element& element = elements[EdnText(call.value)];
        ++element.tried;
        element.enqueued += ok && drain != nullptr && call.ret < drain->call;
        element.first_in = std::min(element.first_in, call.call);
      } else if (call.f == "dequeue") {
        if (ok && !call.value.IsNil()) take(call.value);  // nil: it was empty
      } else if (call.f == "drain") {
        if (ok) absl::c_for_each(call.value.items, take);
      } else {
        return Unknown(call);
      }
    }
    if (drain != nullptr) FindLost(elements, *drain);
    FindExtra(elements);
    result_.summary = absl::StrCat(out, " elements dequeued");
    if (drain == nullptr) {
      result_.notes.push_back(
          "no drain in this file, so nothing is known about lost elements");
    }
    if (out == 0) SetUntested("nothing was dequeued", &result_);
    return absl::OkStatus();
  }

  void FindExtra(const Elements& elements) {
    for (const auto& [value, element] : elements) {
      const std::string text = PrintableText(value);
      if (element.first_out < element.first_in) {
        Add("phantom", nullptr,
            absl::StrCat(text, " was dequeued, and nobody had enqueued it."),
            "a queue has only what was enqueued");
      } else if (element.dequeued > element.tried) {
        result_.notes.push_back(
            absl::StrCat(text, " was enqueued ", element.tried,
                         " times and dequeued ", element.dequeued, " times"));
      }
    }
  }

  // A dequeue without an answer may have taken one element, and a drain without
  // an answer any number of them.
  void FindLost(const Elements& elements, const ForeignCall& drain) {
    std::size_t missing = 0;
    for (const auto& [value, element] : elements) {
      missing +=
          element.enqueued - std::min(element.enqueued, element.dequeued);
    }
    if (missing == 0) return;
    const auto unanswered = [&](Slice f) {
      return std::size_t(absl::c_count_if(calls_, [&](const ForeignCall& call) {
        return call.f == f && call.outcome == Outcome::kUnknown &&
               call.call < drain.ret;
      }));
    };
    const std::size_t dequeues = unanswered("dequeue");
    if (dequeues > 0) {
      result_.notes.push_back(absl::StrCat(
          "missing elements: ", missing,
          "; dequeues without an answer, which may have taken one each: ",
          dequeues));
    }
    if (missing <= dequeues) return;
    if (unanswered("drain") > 0) {
      result_.status = CheckStatus::kInconclusive;
      result_.notes.push_back(
          "elements are missing, but a drain without an answer may have taken "
          "them");
      return;
    }
    for (const auto& [value, element] : elements) {
      if (element.dequeued >= element.enqueued) continue;
      Add("lost-ack", nullptr,
          absl::StrCat(PrintableText(value),
                       " was enqueued, and never dequeued, although the "
                       "queue was drained."),
          "what was enqueued comes out again");
    }
  }

  const absl::Span<const ForeignCall> calls_;
  const Collection collection_;
  const std::optional<std::int64_t> initial_;
  CheckResult result_;
};

// Adds the result of one key to `*all`, which keeps the worst status.
void Merge(Slice key, CheckResult one, CheckResult* all) {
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
  Finish(all);
}

absl::StatusOr<CheckResult> CheckEachKey(const std::vector<ForeignCall>& calls,
                                         Collection collection,
                                         std::optional<std::int64_t> initial) {
  if (calls.empty() || calls[0].key.empty()) {
    return CollectionChecker(calls, collection, initial).Run();
  }
  const std::string name(kNames[std::size_t(collection)]);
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
        CollectionChecker({&calls[begin], end - begin}, collection, initial)
            .Run();
    if (!one.ok()) return one;
    Merge(calls[begin].key, *std::move(one), &all);
  }
  constexpr std::size_t kMostNotes = 8;
  if (const std::size_t count = all.notes.size(); count > kMostNotes + 1) {
    all.notes.resize(kMostNotes);
    all.notes.push_back(absl::StrCat(count - kMostNotes, " more notes"));
  }
  all.summary = absl::StrCat(keys, keys == 1 ? " key, " : " keys, ",
                             calls.size(), " operations");
  return all;
}

}  // namespace

bool ParseCollection(Slice name, Collection* out) {
  const auto* const end = &kNames[std::size_t(Collection::kLinearizableSet)];
  const auto* const found =
      std::find(std::begin(kNames), end, name == "set-full" ? "set" : name);
  if (found == end) return false;
  *out = Collection(found - std::begin(kNames));
  return true;
}

absl::StatusOr<CheckResult> CheckCollection(
    const ForeignCalls& history, Collection collection,
    std::optional<std::int64_t> initial) {
  absl::StatusOr<CheckResult> result =
      CheckEachKey(history.calls, collection, initial);
  if (!result.ok()) return result;
  if (history.real_time == RealTime::kUnknown &&
      collection != Collection::kBank) {
    WithholdVerdict(&*result);
  }
  absl::c_copy(history.notes, std::back_inserter(result->notes));
  return result;
}

}  // namespace wringer::reports
