#include "reports/transactions/judge_imported.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"
#include "reports/transactions/dependency_graph.h"
#include "reports/transactions/explain_cycle.h"
#include "reports/transactions/serial_order.h"
#include "reports/transactions/writes_in_time.h"

namespace wringer::reports {
namespace {

constexpr std::uint32_t kNobody = ~std::uint32_t{0};
constexpr std::uint64_t kMostEdges = 50'000'000;
// The check builds a graph of which transaction must come before which
// (dependency_graph.h). If the order of a key's versions is not known, one read
// gets an edge to each of many writes. The budget for these edges is
// kSpareEdges, plus kFewEdges for each read. When it is spent, a read gets only
// kFewEdges of them.
constexpr std::size_t kSpareEdges = 4'000'000;
constexpr std::size_t kFewEdges = 16;

// The transaction that wrote a value of a key.
struct Writer {
  std::uint32_t txn = kNobody;
  std::uint32_t step = 0;            // index in ForeignTxns::steps
  std::uint32_t previous = kNobody;  // its previous step that wrote the key
  bool last = true;  // the transaction wrote no other value to the key later
};

std::uint64_t PairOf(std::uint32_t key, std::uint32_t value) {
  return std::uint64_t{key} << 32 | value;
}

using Txns = absl::Span<const std::uint32_t>;

class ForeignTxnChecker {
 public:
  ForeignTxnChecker(const ForeignTxns& history, TxnLevel level,
                    std::uint64_t budget)
      : history_(history), level_(level), budget_(budget) {
    result_.name = absl::StrCat("isolation level ", TxnLevelName(level));
    result_.id = "transactions";
    result_.method = history.lists ? "lists" : "registers";
  }

  absl::StatusOr<CheckResult> Run() {
    if (absl::Status status = FindWriters(); !status.ok()) return status;
    if (!history_.lists) FindInitialValues();
    FindReads();
    FindCommitted();
    spare_edges_ = kSpareEdges + kFewEdges * reads_.size();
    std::vector<TxnTimes> times;
    for (std::uint32_t i = 0; i < history_.txns.size(); ++i) {
      const ForeignTxn& txn = history_.txns[i];
      const auto alone =
          static_cast<std::uint32_t>(history_.processes.size() + i);
      const bool named = !history_.processes.Text(txn.process).empty();
      times.push_back(committed_[i] ? TxnTimes{named ? txn.process : alone,
                                               txn.call, txn.ret}
                                    : TxnTimes{alone, 0, ForeignTxn::kNever});
    }
    DependencyGraph graph(times);
    history_.lists ? LinkLists(&graph) : LinkRegisters(&graph);
    const bool dependent = graph.edges() > 0;
    AddCycles(&graph);
    SearchOrders(times);
    result_.steps = graph.edges();
    Summarise(dependent);
    return std::move(result_);
  }

 private:
  // A read of a key in a transaction, excluding the transaction's own writes.
  struct Read {
    std::uint32_t txn = 0;
    std::uint32_t key = 0;
    std::uint32_t value = 0;  // value or last list element; 0: initial state
    std::uint32_t first = 0;  // for lists: index in ForeignTxns::elements
    std::uint32_t count = 0;
    // True if the read contradicts an earlier step of its transaction. Such a
    // read gets no rw edges (see LinkMissed): they matter only for the levels
    // above read committed, and the read already violates all of these levels.
    bool internal = false;
  };
  // What a transaction has read and written of one key, up to the current step.
  struct Known {
    std::uint32_t key = 0;
    std::optional<Read> read{};        // the first read
    std::uint32_t value = 0;           // for registers: the current value
    std::vector<std::uint32_t> own{};  // appended by the transaction
    bool wrote = false;
  };
  // The reason why the check cannot decide level `from` and all higher levels.
  struct Doubt {
    TxnLevel from = TxnLevel::kReadUncommitted;
    Slice why;
  };

  absl::Status FindWriters() {
    for (std::uint32_t i = 0; i < history_.txns.size(); ++i) {
      const ForeignTxn& txn = history_.txns[i];
      for (std::uint32_t j = 0; j < txn.count; ++j) {
        const TxnStep& step = history_.steps[txn.first + j];
        if (step.kind == TxnStep::Kind::kRead) continue;
        if (step.value == 0 && !history_.lists) {
          return absl::InvalidArgumentError(absl::StrCat(
              "line ", txn.line, ": nil was written to ",
              PrintableText(history_.keys.Text(step.key)),
              ", so nobody can tell whether a read of nil saw this write"));
        }
        Writer writer{.txn = i, .step = txn.first + j};
        for (std::uint32_t k = 0; k < j; ++k) {
          const TxnStep& earlier = history_.steps[txn.first + k];
          if (earlier.kind != TxnStep::Kind::kRead && earlier.key == step.key) {
            writers_[PairOf(earlier.key, earlier.value)].last = false;
            writer.previous = txn.first + k;
          }
        }
        const bool is_new =
            writers_.try_emplace(PairOf(step.key, step.value), writer).second;
        if (is_new) continue;
        return absl::InvalidArgumentError(absl::StrCat(
            "line ", txn.line, ": ",
            PrintableText(history_.values.Text(step.value)), " was written to ",
            PrintableText(history_.keys.Text(step.key)),
            " twice, so nobody can tell which of the two was read"));
      }
    }
    return absl::OkStatus();
  }

  Writer WriterOf(std::uint32_t key, std::uint32_t value) const {
    const auto found = writers_.find(PairOf(key, value));
    return found == writers_.end() ? Writer() : found->second;
  }
  std::uint32_t SourceOf(const Read& read) const {
    const bool empty = history_.lists && read.count == 0;
    return empty ? kNobody : WriterOf(read.key, read.value).txn;
  }
  bool Aborted(std::uint32_t txn) const {
    return history_.txns[txn].outcome == Outcome::kFail;
  }

  // A register starts as nil. But if no read returns nil, the first value that
  // was read but never written is taken as the initial value, as in Elle's
  // examples.
  void FindInitialValues() {
    initial_.assign(history_.keys.size(), kNobody);
    for (const TxnStep& step : history_.steps) {
      if (step.kind != TxnStep::Kind::kRead || !step.known) continue;
      std::uint32_t& initial = initial_[step.key];
      if (step.value == 0 || (initial == kNobody &&
                              WriterOf(step.key, step.value).txn == kNobody)) {
        initial = step.value;
      }
    }
  }

  void FindReads() {
    std::vector<Known> known;
    for (std::uint32_t i = 0; i < history_.txns.size(); ++i) {
      const ForeignTxn& txn = history_.txns[i];
      if (txn.outcome != Outcome::kOk) continue;
      ++result_.coverage;
      known.clear();
      for (std::uint32_t j = 0; j < txn.count; ++j) {
        const TxnStep& step = history_.steps[txn.first + j];
        auto at = absl::c_find_if(
            known, [&](const Known& one) { return one.key == step.key; });
        if (at == known.end()) {
          known.push_back({.key = step.key});
          at = known.end() - 1;
        }
        if (step.kind != TxnStep::Kind::kRead) {
          at->wrote = true;
          at->value = step.value;
          if (history_.lists) at->own.push_back(step.value);
        } else if (history_.lists) {
          ReadList(i, step, &*at);
        } else {
          ReadRegister(i, step, &*at);
        }
      }
      for (const Known& one : known) {
        if (one.read && one.wrote) NoteUpdate(*one.read);
      }
    }
  }

  // Detects a lost update: two transactions read the same version and then
  // wrote the key. The graph alone may show this as a write skew (each of two
  // transactions missed a write of the other), which violates fewer levels.
  void NoteUpdate(const Read& read) {
    if (lost_update_) return;
    const auto [other, is_first] =
        updates_.try_emplace(PairOf(read.key, read.value), read);
    if (is_first || other->second.count != read.count) return;
    lost_update_ = Cycle{Anomaly::kLostUpdate,
                         {{other->second.txn, EdgeKind::kRw, read.key},
                          {read.txn, EdgeKind::kRw, read.key}}};
  }

  void ReadRegister(std::uint32_t txn, const TxnStep& step, Known* known) {
    const bool again = known->read || known->wrote;
    if (again && step.value == known->value) return;
    reads_.push_back(
        {.txn = txn,
         .key = step.key,
         .value = step.value == initial_[step.key] ? 0 : step.value,
         .internal = again});
    if (again) {
      AddRead(Anomaly::kInternal, txn, step, "");
    } else {
      known->read = reads_.back();
      known->value = step.value;
    }
    if (step.value != 0) CheckSource(txn, step, step.value, /*newest=*/true);
  }

  void ReadList(std::uint32_t txn, const TxnStep& step, Known* known) {
    const std::uint32_t* const list = history_.elements.data() + step.first;
    const auto own = static_cast<std::uint32_t>(known->own.size());
    // The list must end with the elements that this transaction has appended.
    const bool ends_with_own =
        step.count >= own && std::equal(known->own.begin(), known->own.end(),
                                        list + step.count - own);
    const std::uint32_t before = ends_with_own ? step.count - own : step.count;
    const bool same =
        !known->read ||
        (before == known->read->count &&
         std::equal(list, list + before,
                    history_.elements.data() + known->read->first));
    const bool internal = !ends_with_own || !same;
    if (internal) AddRead(Anomaly::kInternal, txn, step, "");
    const bool repeated = known->read && !internal;
    if (repeated && own == 0) return;  // the same list again
    const std::uint32_t checked = NoteList(txn, step);
    if (repeated) return;
    reads_.push_back({.txn = txn,
                      .key = step.key,
                      .value = before == 0 ? 0 : list[before - 1],
                      .first = step.first,
                      .count = before,
                      .internal = internal});
    if (!internal) known->read = reads_.back();
    if (before == 0) return;
    for (std::uint32_t i = std::min(checked, before - 1); i < before; ++i) {
      CheckSource(txn, step, list[i], i + 1 == before);
    }
  }

  // Keeps the longest list of each key, and reports duplicate elements and
  // incompatible orders. Returns the length of the prefix that an earlier list
  // already had, so that the caller does not check this prefix again. Most
  // lists add only a few elements to the previous one.
  std::uint32_t NoteList(std::uint32_t txn, const TxnStep& step) {
    Read& longest = longest_[step.key];
    const auto list = history_.elements.begin();
    const std::uint32_t common = std::min(step.count, longest.count);
    const bool continues = std::equal(
        list + step.first, list + step.first + common, list + longest.first);
    const std::uint32_t known = continues ? common : 0;
    bool twice = false;
    if (continues) {
      for (std::uint32_t i = known; i < step.count; ++i) {
        const std::uint32_t value = history_.elements[step.first + i];
        twice |= !place_.try_emplace(PairOf(step.key, value), i).second;
      }
    } else {
      std::vector<std::uint32_t> sorted(list + step.first,
                                        list + step.first + step.count);
      absl::c_sort(sorted);
      twice = absl::c_adjacent_find(sorted) != sorted.end();
    }
    if (twice) AddRead(Anomaly::kDuplicate, txn, step, "");
    if (!continues) {
      AddRead(Anomaly::kIncompatibleOrder, txn, step,
              absl::StrCat("Another read, ", TextOf(longest.txn),
                           ", does not continue that list."));
    }
    if (step.count > longest.count && !continues) {
      for (std::uint32_t i = 0; i < longest.count; ++i) {
        place_.erase(PairOf(step.key, list[longest.first + i]));
      }
      for (std::uint32_t i = 0; i < step.count; ++i) {
        place_.emplace(PairOf(step.key, list[step.first + i]), i);
      }
    }
    if (step.count > longest.count) {
      longest = {.txn = txn,
                 .key = step.key,
                 .first = step.first,
                 .count = step.count};
    }
    return known;
  }

  // Reports an anomaly if the read `step` was not allowed to see `value`.
  // `newest` is true for a register, and for the last element of a list before
  // the reader's own appends.
  void CheckSource(std::uint32_t txn, const TxnStep& step, std::uint32_t value,
                   bool newest) {
    const Writer writer = WriterOf(step.key, value);
    const auto report = [&](Anomaly anomaly, Slice why) {
      AddRead(
          anomaly, txn, step,
          absl::StrCat(PrintableText(history_.values.Text(value)), why, "."));
    };
    if (writer.txn == kNobody &&
        (history_.lists || value != initial_[step.key])) {
      report(Anomaly::kGarbage, " was written by no transaction of the file");
    } else if (writer.txn == kNobody) {
      ++unknown_sources_;
      AddDoubt(TxnLevel::kReadUncommitted,
               "a value that nobody wrote was taken as the initial value of "
               "its key");
    } else if (history_.txns[writer.txn].line == 0) {
      ++unknown_sources_;
    } else if (Aborted(writer.txn)) {
      report(Anomaly::kG1a, absl::StrCat(" was written by ", TextOf(writer.txn),
                                         ", which failed"));
    } else if (writer.txn == txn) {
      if (&history_.steps[writer.step] > &step) {
        report(Anomaly::kFutureRead, " is written by a later step of T1");
      }
    } else if (newest && !writer.last) {
      report(Anomaly::kG1b,
             absl::StrCat(" was replaced by the same transaction: ",
                          TextOf(writer.txn)));
    }
  }

  // A transaction without an answer is committed if a read saw one of its
  // writes.
  void FindCommitted() {
    committed_.resize(history_.txns.size());
    for (std::size_t i = 0; i < committed_.size(); ++i) {
      committed_[i] = history_.txns[i].outcome == Outcome::kOk;
    }
    const auto see = [this](std::uint32_t key, std::uint32_t value) {
      const Writer writer = WriterOf(key, value);
      if (writer.txn != kNobody && !Aborted(writer.txn)) {
        committed_[writer.txn] = true;
      }
    };
    for (const Read& read : reads_) {
      if (!history_.lists) see(read.key, read.value);
    }
    for (const auto& [key, read] : SortedLongest()) {
      for (std::uint32_t i = 0; i < read.count; ++i) {
        see(key, history_.elements[read.first + i]);
      }
    }
  }

  std::vector<std::pair<std::uint32_t, Read>> SortedLongest() const {
    std::vector<std::pair<std::uint32_t, Read>> sorted(longest_.begin(),
                                                       longest_.end());
    SortBy(sorted, [](const auto& entry) { return entry.first; });
    return sorted;
  }

  // Returns the prefix of `txns` that fits into the edge budget. If this omits
  // transactions, the check cannot decide the level `needed` or a higher one.
  Txns Afford(Txns txns, TxnLevel needed) {
    // A lost update already violates all levels that need these edges, so do
    // not spend the budget after one was found.
    if (!lost_update_ && txns.size() <= spare_edges_) {
      spare_edges_ -= txns.size();
      return txns;
    }
    if (txns.size() > kFewEdges) {
      AddDoubt(needed,
               "too many writes have no known order, so some of their "
               "dependencies were not checked");
    }
    return txns.subspan(0, kFewEdges);
  }

  // Adds rw (read before write) edges from `read` to `writers`, which wrote
  // newer versions than the one that `read` saw.
  void LinkMissed(const Read& read, Txns writers, bool by_time,
                  DependencyGraph* graph) {
    const TxnLevel needed =
        by_time ? TxnLevel::kStrict : TxnLevel::kRepeatableRead;
    for (const std::uint32_t txn : Afford(writers, needed)) {
      graph->Add(read.txn, txn, EdgeKind::kRw, read.key, by_time);
    }
  }

  // ---- lists ----

  // Returns, for each key, the committed transactions with an append that no
  // read has seen.
  std::vector<std::vector<std::uint32_t>> Unread() const {
    std::vector<std::vector<std::uint32_t>> unread(history_.keys.size());
    for (std::uint32_t i = 0; i < history_.txns.size(); ++i) {
      if (!committed_[i]) continue;
      const ForeignTxn& txn = history_.txns[i];
      for (std::uint32_t j = 0; j < txn.count; ++j) {
        const TxnStep& step = history_.steps[txn.first + j];
        if (step.kind == TxnStep::Kind::kRead ||
            place_.contains(PairOf(step.key, step.value))) {
          continue;
        }
        std::vector<std::uint32_t>& of_key = unread[step.key];
        if (of_key.empty() || of_key.back() != i) of_key.push_back(i);
      }
    }
    return unread;
  }

  void LinkLists(DependencyGraph* graph) {
    place_.clear();
    for (const auto& [key, read] : SortedLongest()) {
      std::uint32_t before = kNobody;
      for (std::uint32_t i = 0; i < read.count; ++i) {
        const std::uint32_t value = history_.elements[read.first + i];
        place_.emplace(PairOf(key, value), i);
        const Writer writer = WriterOf(key, value);
        if (writer.txn == kNobody) continue;
        CheckOrder(read, writer);
        if (before != kNobody)
          graph->Add(before, writer.txn, EdgeKind::kWw, key);
        before = writer.txn;
      }
    }
    const std::vector<std::vector<std::uint32_t>> unread = Unread();
    for (const auto& [key, read] : SortedLongest()) {
      if (read.count == 0) continue;
      const std::uint32_t last =
          WriterOf(key, history_.elements[read.first + read.count - 1]).txn;
      if (last == kNobody) continue;
      for (const std::uint32_t txn : unread[key]) {
        graph->Add(last, txn, EdgeKind::kWw, key);
      }
    }
    for (const Read& read : reads_) LinkRead(read, unread[read.key], graph);
  }

  // Checks that the list has the appends of one transaction in the order of its
  // steps. REQUIRES: `place_` holds the list's elements up to the element of
  // `writer`, and no later ones.
  void CheckOrder(const Read& read, const Writer& writer) {
    if (writer.previous == kNobody) return;
    const std::uint32_t previous = history_.steps[writer.previous].value;
    if (place_.contains(PairOf(read.key, previous))) return;
    AddRead(
        Anomaly::kIncompatibleOrder, read.txn,
        {.key = read.key, .first = read.first, .count = read.count},
        absl::StrCat("The list does not have ",
                     PrintableText(history_.values.Text(previous)), " before ",
                     PrintableText(history_.values.Text(
                         history_.steps[writer.step].value)),
                     ", although one transaction appended them in this order: ",
                     TextOf(writer.txn), "."));
  }

  void LinkRead(const Read& read, const std::vector<std::uint32_t>& unread,
                DependencyGraph* graph) {
    const Read& longest = longest_[read.key];
    const auto list = history_.elements.begin();
    if (!std::equal(list + read.first, list + read.first + read.count,
                    list + longest.first)) {
      return;  // NoteList has reported it
    }
    const std::uint32_t writer = SourceOf(read);
    if (writer != kNobody) {
      graph->Add(writer, read.txn, EdgeKind::kWr, read.key);
    }
    if (read.internal) return;
    if (read.count < longest.count) {
      const std::uint32_t next =
          WriterOf(read.key, history_.elements[longest.first + read.count]).txn;
      // If `next` is `writer`, the read saw only some of the writer's appends.
      // That is the anomaly G1b (levels.h), which CheckSource finds.
      if (next != kNobody && next != writer) {
        graph->Add(read.txn, next, EdgeKind::kRw, read.key);
      }
      return;
    }
    LinkMissed(read, unread, /*by_time=*/false, graph);
  }

  // ---- registers ----

  void LinkRegisters(DependencyGraph* graph) {
    // Maps (key, value) to the transactions that replaced this version.
    absl::flat_hash_map<std::uint64_t, std::vector<std::uint32_t>> after;
    std::vector<WritesInTime> in_time(history_.keys.size());
    const std::vector<std::uint64_t> done = DoneTimes();
    absl::flat_hash_map<std::uint64_t, std::uint32_t> read_by;  // by (txn, key)
    absl::flat_hash_set<std::uint64_t> written;                 // (txn, key)
    for (const Read& read : reads_) {
      if (!read.internal) read_by[PairOf(read.txn, read.key)] = read.value;
    }
    for (std::uint32_t i = 0; i < history_.txns.size(); ++i) {
      if (!committed_[i]) continue;
      const ForeignTxn& txn = history_.txns[i];
      for (std::uint32_t j = 0; j < txn.count; ++j) {
        const TxnStep& step = history_.steps[txn.first + j];
        if (step.kind == TxnStep::Kind::kRead ||
            !WriterOf(step.key, step.value).last) {
          continue;
        }
        in_time[step.key].Add(i, txn.call, done[i]);
        written.insert(PairOf(i, step.key));
        // If the transaction did not read the key, its write is only known to
        // be newer than the initial nil.
        const auto read = read_by.find(PairOf(i, step.key));
        const std::uint32_t old = read == read_by.end() ? 0 : read->second;
        after[PairOf(step.key, old)].push_back(i);
        const std::uint32_t writer = WriterOf(step.key, old).txn;
        if (writer != kNobody) graph->Add(writer, i, EdgeKind::kWw, step.key);
      }
    }
    for (const Read& read : reads_) {
      const std::uint32_t writer = WriterOf(read.key, read.value).txn;
      if (writer != kNobody) {
        graph->Add(writer, read.txn, EdgeKind::kWr, read.key);
      }
      const auto next = after.find(PairOf(read.key, read.value));
      if (read.internal || next == after.end()) continue;
      LinkMissed(read, next->second, /*by_time=*/false, graph);
    }
    for (WritesInTime& of_key : in_time) of_key.Sort();
    LinkByTime(in_time, done, graph);
    FindFracturedRead(written);
  }

  // Finds a "fractured read": two transactions wrote the same two keys, and a
  // third transaction read one key from each writer. The graph has no cycle for
  // this, because the order of the writers is not known. Compares a read only
  // with the next kFewEdges reads of the same transaction; SearchOrders finds
  // the other cases.
  void FindFracturedRead(const absl::flat_hash_set<std::uint64_t>& written) {
    for (std::size_t i = 0; i < reads_.size(); ++i) {
      const Read& one = reads_[i];
      const std::uint32_t first = SourceOf(one);
      for (const Read& other :
           absl::MakeConstSpan(reads_).subspan(i + 1, kFewEdges)) {
        if (other.txn != one.txn) break;
        if (one.internal || other.internal ||
            !written.contains(PairOf(first, other.key))) {
          continue;
        }
        const std::uint32_t second = SourceOf(other);
        if (second == first || !written.contains(PairOf(second, one.key))) {
          continue;
        }
        return AddRead(
            Anomaly::kGSingle, one.txn, {.key = one.key},
            absl::StrCat("It read one key from ", TextOf(first),
                         ", and another from ", TextOf(second),
                         ". Both wrote both keys, so T1 missed a write of the "
                         "later one."));
      }
    }
  }

  // Returns for each transaction when it was "done": the earliest time at which
  // it, or a reader of its writes, returned.
  std::vector<std::uint64_t> DoneTimes() const {
    std::vector<std::uint64_t> done;
    for (const ForeignTxn& txn : history_.txns) done.push_back(txn.ret);
    for (const Read& read : reads_) {
      const std::uint32_t writer = WriterOf(read.key, read.value).txn;
      if (writer == kNobody) continue;
      done[writer] = std::min(done[writer], history_.txns[read.txn].ret);
    }
    return done;
  }

  // Adds the edges that follow from real time. A write that was called after
  // version V was done is newer than V. A write that was done before a read of
  // V was called is older than V.
  void LinkByTime(const std::vector<WritesInTime>& writes,
                  const std::vector<std::uint64_t>& done,
                  DependencyGraph* graph) {
    // The key of both tables is (writer, key).
    absl::flat_hash_set<std::uint64_t> linked;
    absl::flat_hash_map<std::uint64_t, std::vector<std::uint32_t>> newer;
    // `reads_` is sorted by call time. Use only the last read of each version,
    // because it implies all edges that the earlier reads would add.
    for (auto read = reads_.rbegin(); read != reads_.rend(); ++read) {
      const std::uint32_t writer = WriterOf(read->key, read->value).txn;
      if (read->internal || writer == kNobody ||
          !linked.insert(PairOf(writer, read->key)).second) {
        continue;
      }
      const Txns older =
          writes[read->key].LastBefore(history_.txns[read->txn].call);
      for (const std::uint32_t before : Afford(older, TxnLevel::kStrict)) {
        if (before == writer) continue;
        graph->Add(before, writer, EdgeKind::kWw, read->key, /*by_time=*/true);
        newer[PairOf(before, read->key)].push_back(writer);
      }
    }
    for (const Read& read : reads_) {
      const std::uint32_t writer = WriterOf(read.key, read.value).txn;
      if (read.internal || writer == kNobody) continue;
      LinkMissed(read, writes[read.key].FirstAfter(done[writer]),
                 /*by_time=*/true, graph);
      const auto next = newer.find(PairOf(writer, read.key));
      if (next == newer.end()) continue;
      LinkMissed(read, next->second, /*by_time=*/true, graph);
    }
  }

  // Converts the transactions for FindSerialOrder. Those that were not
  // committed get no reads and writes, but stay, so that indexes do not change.
  // REQUIRES: no anomaly that snapshot isolation forbids was found.
  std::vector<RegisterTxn> RegisterTxns(
      const std::vector<TxnTimes>& times) const {
    std::vector<RegisterTxn> txns;
    for (std::uint32_t i = 0; i < times.size(); ++i) {
      txns.push_back({.times = times[i]});
      const ForeignTxn& txn = history_.txns[i];
      for (std::uint32_t j = 0; committed_[i] && j < txn.count; ++j) {
        const TxnStep& step = history_.steps[txn.first + j];
        if (step.kind != TxnStep::Kind::kRead &&
            WriterOf(step.key, step.value).last) {
          txns[i].writes.push_back(step.key);
        }
      }
    }
    static_assert(kNobody == RegisterTxn::kInitial);
    for (const Read& read : reads_) {
      txns[read.txn].reads.push_back({read.key, SourceOf(read)});
    }
    // An append whose place in the list is known counts as a read of the
    // version before it.
    for (const auto& [key, read] : SortedLongest()) {
      std::uint32_t before = kNobody;
      for (std::uint32_t i = 0; i < read.count; ++i) {
        const std::uint32_t writer =
            WriterOf(key, history_.elements[read.first + i]).txn;
        if (writer != before) txns[writer].reads.push_back({key, before});
        before = writer;
      }
    }
    return txns;
  }

  // Searches for an order at each level from snapshot isolation up that no
  // anomaly has violated yet. The strongest level comes first, because its
  // search is the fastest, and an order for it is valid for the weaker levels
  // too.
  void SearchOrders(const std::vector<TxnTimes>& times) {
    constexpr std::pair<TxnLevel, Anomaly> kSearched[] = {
        {TxnLevel::kStrict, Anomaly::kG2Realtime},
        {TxnLevel::kStrongSession, Anomaly::kG2Process},
        {TxnLevel::kSerializable, Anomaly::kG2},
        {TxnLevel::kSnapshot, Anomaly::kGNonadjacent}};
    const std::vector<TxnLevel> open = LevelsThatHold(found_);
    if (!absl::c_linear_search(open, TxnLevel::kSnapshot)) return;
    // For lists, a graph without a cycle proves that a serial order exists.
    if (history_.lists && open.back() != TxnLevel::kSnapshot) return;
    const std::vector<RegisterTxn> txns = RegisterTxns(times);
    std::optional<std::pair<Anomaly, SerialOrder>> weakest;
    for (const auto& [level, anomaly] : kSearched) {
      if (!absl::c_linear_search(open, level)) continue;
      SerialOrder order = FindSerialOrder(
          txns, history_.keys.size(), level,
          budget_ > 0 ? budget_ : 5'000'000 + 200 * txns.size());
      if (order.result == SerialOrder::Result::kFound) break;
      if (order.result == SerialOrder::Result::kNone) {
        weakest = {anomaly, std::move(order)};
        continue;
      }
      unproven_.push_back(level);
      // Serializable and repeatable read differ only for reads by a condition
      // (predicate reads), and the history has none.
      if (level == TxnLevel::kSerializable) {
        unproven_.push_back(TxnLevel::kRepeatableRead);
      }
    }
    if (weakest) AddNoOrder(weakest->first, weakest->second);
  }

  // ---- findings ----

  void AddNoOrder(Anomaly anomaly, const SerialOrder& order) {
    Finding finding{.kind = std::string(AnomalyName(anomaly))};
    constexpr std::size_t kShown = 8;
    finding.Say(
        "The search found no order of the transactions. In its last try, these "
        "had to wait for each other:");
    for (const std::uint32_t txn : Txns(order.stuck).subspan(0, kShown)) {
      finding.Say(TextOf(txn), ".");
      finding.at_ns =
          std::max<std::int64_t>(finding.at_ns, history_.txns[txn].line);
    }
    if (order.stuck.size() > kShown) {
      finding.Say("... and ", order.stuck.size() - kShown, " more.");
    }
    finding.Say("So each order of the writes gives a cycle: ",
                AnomalyName(anomaly), ", or a worse one.");
    Add(anomaly, std::move(finding));
  }

  std::string TextOf(std::uint32_t txn) const {
    return ForeignTxnText(history_, history_.txns[txn]);
  }

  void AddRead(Anomaly anomaly, std::uint32_t txn, const TxnStep& step,
               std::string why) {
    Finding finding{.kind = std::string(AnomalyName(anomaly)), .key = step.key};
    finding.key_text = PrintableText(history_.keys.Text(step.key));
    finding.Say("T1: ", TextOf(txn), ".");
    if (!why.empty()) finding.Say(std::move(why));
    finding.Say("Its read of ", finding.key_text, " shows ",
                AnomalyName(anomaly), ": ", AnomalyText(anomaly), ".");
    finding.at_ns = static_cast<std::int64_t>(history_.txns[txn].line);
    Add(anomaly, std::move(finding));
  }

  void AddCycles(DependencyGraph* graph) {
    bool all_tried = true;
    std::vector<Cycle> cycles = graph->FindCycles(kMostEdges, &all_tried);
    const auto at = absl::c_find_if(cycles, [](const Cycle& cycle) {
      return cycle.anomaly >= Anomaly::kLostUpdate;
    });
    if (lost_update_ &&
        (at == cycles.end() || at->anomaly != Anomaly::kLostUpdate)) {
      cycles.insert(at, *lost_update_);
    }
    for (const Cycle& cycle : cycles) AddCycle(cycle);
    if (all_tried) return;
    AddDoubt(
        TxnLevel::kReadUncommitted,
        "there are cycles, and the search for the simplest ones ended early");
  }

  void AddCycle(const Cycle& cycle) {
    Finding finding{.kind = std::string(AnomalyName(cycle.anomaly)),
                    .key = cycle.steps.front().key};
    finding.key_text = PrintableText(history_.keys.Text(finding.key));
    finding.explanation = ExplainCycle(
        cycle,
        {.transaction = [this](std::uint32_t txn) { return TextOf(txn); },
         .key =
             [this](std::uint32_t key) {
               return PrintableText(history_.keys.Text(key));
             }});
    for (const CycleStep& step : cycle.steps) {
      finding.at_ns =
          std::max(finding.at_ns,
                   static_cast<std::int64_t>(history_.txns[step.txn].line));
    }
    Add(cycle.anomaly, std::move(finding));
  }

  void Add(Anomaly anomaly, Finding finding) {
    found_.push_back(anomaly);
    if (!Forbids(level_, anomaly)) return;
    result_.AddOfMany(std::move(finding));
  }

  // Keeps the Doubt with the lowest `from`, which affects the most levels.
  void AddDoubt(TxnLevel from, Slice why) {
    if (!doubt_ || from < doubt_->from) doubt_ = Doubt{from, why};
  }

  void NoteLevels() {
    std::vector<Slice> hold;
    std::vector<Slice> undecided;
    for (const TxnLevel one : LevelsThatHold(found_)) {
      const bool sure = (!doubt_ || one < doubt_->from) &&
                        !absl::c_linear_search(unproven_, one);
      (sure ? hold : undecided).push_back(TxnLevelName(one));
      if (!sure && one == level_) result_.status = CheckStatus::kInconclusive;
    }
    std::vector<std::string>& notes = result_.notes;
    if (hold.empty() && undecided.empty()) notes.push_back("no level holds");
    if (!hold.empty()) {
      notes.push_back(
          absl::StrCat("levels that hold: ", absl::StrJoin(hold, ", ")));
    }
    if (undecided.empty()) return;
    notes.push_back(
        absl::StrCat("levels not decided: ", absl::StrJoin(undecided, ", ")));
    // The first note is shown as the reason for an inconclusive check.
    notes.emplace(notes.begin(),
                  doubt_ ? doubt_->why
                         : "not proven: the search for an order of the writes "
                           "ended early");
  }

  void Summarise(bool dependent) {
    result_.summary = absl::StrCat(result_.coverage, " transactions");
    if (!found_.empty()) {
      result_.notes.push_back("found: " + AnomalyNames(found_));
    }
    NoteLevels();
    if (unknown_sources_ > 0) {
      result_.notes.push_back(
          absl::StrCat(unknown_sources_ == 1
                           ? "1 value was"
                           : absl::StrCat(unknown_sources_, " values were"),
                       " read that no transaction of the file wrote"));
    }
    absl::c_copy(history_.notes, std::back_inserter(result_.notes));
    if (!dependent) {
      SetUntested("no transaction saw what another did", &result_);
    }
    // Do not sort by time, so that the simplest cycle stays first.
    std::vector<Finding>& findings = result_.findings;
    findings.resize(std::min(findings.size(), CheckResult::kFindingsMost));
  }

  const ForeignTxns& history_;
  const TxnLevel level_;
  const std::uint64_t budget_;
  // Hash tables are never iterated without sorting, so the output is
  // deterministic.
  absl::flat_hash_map<std::uint64_t, Writer> writers_;
  absl::flat_hash_map<std::uint64_t, std::uint32_t> place_;  // index in list
  absl::flat_hash_map<std::uint32_t, Read> longest_;         // by key
  absl::flat_hash_map<std::uint64_t, Read> updates_;  // by key and value read
  std::vector<std::uint32_t> initial_;  // initial value of each register
  std::vector<Read> reads_;
  std::optional<Cycle> lost_update_;
  std::optional<Doubt> doubt_;
  std::vector<TxnLevel> unproven_;  // their search ran out of budget
  std::size_t spare_edges_ = 0;
  std::vector<bool> committed_;
  std::vector<Anomaly> found_;
  std::uint64_t unknown_sources_ = 0;
  CheckResult result_;
};

}  // namespace

absl::StatusOr<CheckResult> CheckForeignTxns(const ForeignTxns& history,
                                             TxnLevel level,
                                             std::uint64_t budget) {
  return ForeignTxnChecker(history, level, budget).Run();
}

}  // namespace wringer::reports
