#include "reports/check/facts/collections.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

using AnomalyKind = ElementAnomaly::Kind;
using CallKind = CollectionCall::Kind;

struct Element {
  Slice text;
  std::vector<CallIndex> adds{};
  CallIndex evidence = kNoCall;
  CallIndex last_seen = kNoCall;
  CallIndex last_absent = kNoCall;
  std::size_t dequeued = 0;
  bool reported = false;
};

// The elements of a set or queue, in the order in which they first appear.
class Elements {
 public:
  Elements(CollectionCalls calls, std::vector<ElementAnomaly>* anomalies)
      : calls_(calls), anomalies_(*anomalies) {
    for (CallIndex i = 0; i < calls.size(); ++i) {
      if (calls[i].kind != CallKind::kAdd) continue;
      Find(calls[i].elements.front()).adds.push_back(i);
    }
  }

  std::vector<Element>& all() { return all_; }

  // Notes that the call `index` returned `text`. Returns null, and reports the
  // element, if no add explains that. The pointer is valid until the next call.
  Element* Observe(CallIndex index, Slice text) {
    Element& element = Find(text);
    element.last_seen = index;
    AnomalyKind problem = AnomalyKind::kPhantom;
    for (const CallIndex add : element.adds) {
      if (calls_[add].call > calls_[index].ret) continue;
      if (calls_[add].outcome != Outcome::kFail) return &element;
      problem = AnomalyKind::kDirty;
    }
    ReportOnce(problem, &element, index);
    return nullptr;
  }

  void NoteEvidence(Element* element, CallIndex index) const {
    if (element->evidence == kNoCall ||
        calls_[index].ret < calls_[element->evidence].ret) {
      element->evidence = index;
    }
  }

  // The add with the most certain effect; kNoCall if there is none.
  CallIndex AddOf(const Element& element) const {
    for (const Outcome outcome :
         {Outcome::kOk, Outcome::kUnknown, Outcome::kFail}) {
      for (const CallIndex add : element.adds) {
        if (calls_[add].outcome == outcome) return add;
      }
    }
    return kNoCall;
  }

  void Report(AnomalyKind kind, const Element& element, CallIndex call) {
    anomalies_.push_back({kind, std::string(element.text), call, AddOf(element),
                          element.evidence});
  }
  void ReportOnce(AnomalyKind kind, Element* element, CallIndex call) {
    if (!std::exchange(element->reported, true)) Report(kind, *element, call);
  }

 private:
  Element& Find(Slice text) {
    const auto [place, is_new] = index_by_text_.try_emplace(text, all_.size());
    if (is_new) all_.push_back({text});
    return all_[place->second];
  }

  const CollectionCalls calls_;
  std::vector<ElementAnomaly>& anomalies_;
  std::vector<Element> all_;
  absl::flat_hash_map<Slice, std::size_t> index_by_text_;
};

class SetModel {
 public:
  SetModel(CollectionCalls calls, const SetOptions& options)
      : calls_(calls), options_(options), elements_(calls, &facts_.anomalies) {}

  SetAnalysis Run() && {
    std::vector<CallIndex> reads;
    for (CallIndex i = 0; i < calls_.size(); ++i) {
      if (!calls_[i].ok()) continue;
      if (calls_[i].kind == CallKind::kRead) reads.push_back(i);
      for (const std::string& text : calls_[i].elements) {
        if (Element* const element = elements_.Observe(i, text)) {
          elements_.NoteEvidence(element, i);
        }
      }
    }
    // A lost element also makes reads stale, so losses come first.
    for (auto read = reads.rbegin(); read != reads.rend(); ++read) {
      if (calls_[*read].is_final) FindLost(*read);
    }
    for (const CallIndex read : reads) FindStale(read);
    for (const Element& element : elements_.all()) {
      if (element.evidence == kNoCall) continue;
      facts_.present_elements.push_back(
          {elements_.AddOf(element), element.evidence, element.last_absent});
    }
    return std::move(facts_);
  }

 private:
  // The elements that some response has shown, but `read` lacks.
  std::vector<Element*> AbsentFrom(CallIndex read) {
    for (Element& element : elements_.all()) element.last_seen = kNoCall;
    for (const std::string& text : calls_[read].elements) {
      elements_.Observe(read, text);
    }
    std::vector<Element*> absent;
    for (Element& element : elements_.all()) {
      if (element.evidence != kNoCall && element.last_seen != read) {
        absent.push_back(&element);
      }
    }
    return absent;
  }

  bool KnownBefore(const Element& element, CallIndex read) const {
    return calls_[element.evidence].ret < calls_[read].call;
  }

  void FindLost(CallIndex read) {
    for (Element* const element : AbsentFrom(read)) {
      const CollectionCall& add = calls_[elements_.AddOf(*element)];
      const bool due = options_.converged
                           ? !add.is_final && (add.ok() ? add.ret : add.call) <
                                                  calls_[read].call
                           : KnownBefore(*element, read);
      if (due) elements_.ReportOnce(AnomalyKind::kLost, element, read);
    }
  }

  void FindStale(CallIndex read) {
    const Element* oldest = nullptr;
    for (Element* const element : AbsentFrom(read)) {
      if (!options_.is_timed_call.empty() && options_.is_timed_call[read]) {
        element->last_absent = read;
      }
      if (element->reported || !KnownBefore(*element, read)) continue;
      if (oldest == nullptr ||
          calls_[element->evidence].ret < calls_[oldest->evidence].ret) {
        oldest = element;
      }
    }
    if (oldest != nullptr) elements_.Report(AnomalyKind::kStale, *oldest, read);
  }

  const CollectionCalls calls_;
  const SetOptions& options_;
  SetAnalysis facts_;
  Elements elements_;
};

}  // namespace

SetAnalysis AnalyzeSet(CollectionCalls calls, const SetOptions& options) {
  return SetModel(calls, options).Run();
}

std::vector<CounterRead> AnalyzeCounter(CollectionCalls calls) {
  struct Event {
    std::uint64_t at;
    CallIndex call;
    bool returns;
  };
  std::vector<Event> events;
  for (CallIndex i = 0; i < calls.size(); ++i) {
    if (calls[i].outcome == Outcome::kFail) continue;
    events.push_back({calls[i].call, i, false});
    if (calls[i].ok()) events.push_back({calls[i].ret, i, true});
  }
  StableSortBy(events, [](const Event& event) { return event.at; });
  // The sums of the negative and of the positive deltas.
  SumRange called;
  SumRange returned;
  std::vector<SumRange> returned_at_call(calls.size());
  std::vector<CounterRead> reads;
  for (const auto& [at, index, returns] : events) {
    const std::int64_t number = calls[index].number;
    SumRange& before = returned_at_call[index];
    if (calls[index].kind == CallKind::kAdd) {
      SumRange& sums = returns ? returned : called;
      (number < 0 ? sums.low : sums.high) += number;
    } else if (!returns) {
      before = returned;
    } else {
      reads.push_back({index,
                       called,
                       {called.low + before.high, called.high + before.low}});
    }
  }
  return reads;
}

QueueAnalysis AnalyzeQueue(CollectionCalls calls) {
  QueueAnalysis facts;
  Elements elements(calls, &facts.anomalies);
  const auto count_adds = [&calls](const Element& element, auto counts) {
    return std::size_t(absl::c_count_if(
        element.adds, [&](CallIndex add) { return counts(calls[add]); }));
  };
  for (CallIndex i = 0; i < calls.size(); ++i) {
    if (calls[i].kind == CallKind::kAdd || !calls[i].ok()) continue;
    if (calls[i].is_final) facts.last_final_call = i;
    for (const std::string& text : calls[i].elements) {
      ++facts.dequeued_count;
      Element* const element = elements.Observe(i, text);
      if (element == nullptr) continue;
      if (element->evidence == kNoCall) element->evidence = i;
      if (++element->dequeued > count_adds(*element, [](const auto& add) {
            return add.outcome != Outcome::kFail;
          })) {
        elements.Report(AnomalyKind::kDuplicate, *element, i);
      }
    }
  }
  if (facts.last_final_call == kNoCall) return facts;
  const CollectionCall& drain = calls[facts.last_final_call];
  for (const CollectionCall& call : calls) {
    if (call.outcome != Outcome::kUnknown || call.call >= drain.ret) continue;
    facts.unknown_dequeues += call.kind == CallKind::kDequeue;
    facts.unknown_drains += call.kind == CallKind::kRead;
  }
  std::vector<const Element*> missing;
  for (const Element& element : elements.all()) {
    const std::size_t due = count_adds(element, [&drain](const auto& add) {
      return add.ok() && add.ret < drain.call;
    });
    if (element.dequeued >= due) continue;
    facts.missing_count += due - element.dequeued;
    missing.push_back(&element);
  }
  if (facts.missing_count <= facts.unknown_dequeues ||
      facts.unknown_drains > 0) {
    return facts;
  }
  for (const Element* const element : missing) {
    elements.Report(AnomalyKind::kLost, *element, facts.last_final_call);
  }
  return facts;
}

}  // namespace wringer::reports
