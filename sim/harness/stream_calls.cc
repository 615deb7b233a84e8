#include "sim/harness/stream_calls.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"

namespace wringer::sim {
namespace {

using reports::Interval;
using reports::Outcome;

// A window is moved, and sampled, in steps of this part of its length.
constexpr Nanos kStepsPerWindow = 8;
// With fewer calls, bad luck may hit them all.
constexpr std::uint64_t kMinCallsToJudge = 10;

std::uint64_t CountBefore(const std::vector<Nanos>& times, Nanos time) {
  return std::uint64_t(absl::c_lower_bound(times, time) - times.begin());
}

std::uint64_t CountIn(const std::vector<Nanos>& times, const Interval& time) {
  return CountBefore(times, time.to_ns) - CountBefore(times, time.from_ns);
}

RequestKind KindOfRequest(const reports::Operation& op) {
  switch (op.kind) {
    case reports::OpKind::kPut:
      return RequestKind::kPut;
    case reports::OpKind::kCas:
      return RequestKind::kCas;
    case reports::OpKind::kDelete:
      return RequestKind::kDelete;
    case reports::OpKind::kGet:
      break;
  }
  // A deletion that found no value is recorded as a get.
  return op.write_requested == reports::WriteLevel::kNone
             ? RequestKind::kGet
             : RequestKind::kDelete;
}

RequestKind KindOfRequest(const reports::Exchange& call) {
  using Kind = reports::ExchangeKind;
  if (call.ReadsOnly()) return RequestKind::kGet;
  return call.kind == Kind::kTxn   ? RequestKind::kTransaction
         : call.kind == Kind::kCas ? RequestKind::kCas
                                   : RequestKind::kPut;
}

// Calls `visit(stream, call, error)` for each call that had not returned before
// `since`. A transaction is in the stream of group 0, and in that of each group
// which it is known to have used. One that only read counts as a scan.
template <typename Visit>
void VisitCalls(const CallsView& view, Nanos since, Visit visit) {
  const auto group = [&view](reports::KeyId key, Nanos at) {
    return view.group_of ? view.group_of(key, at) : 0;
  };
  for (const reports::Operation& op : view.history.ops()) {
    if (op.return_ns < since) continue;
    visit(Stream{group(op.key, op.call_ns), KindOfRequest(op)}, op, op.error);
  }
  for (const reports::Exchange& call : view.history.exchanges()) {
    if (call.return_ns < since) continue;
    visit(Stream{0, KindOfRequest(call)}, call, call.error);
  }
  for (const reports::Scan& scan : view.history.scans()) {
    if (scan.return_ns >= since)
      visit(Stream{0, RequestKind::kScan}, scan, reports::NameId{0});
  }
  for (const reports::Transaction& txn : view.history.transactions()) {
    if (txn.return_ns < since) continue;
    if (txn.ReadsOnly() && txn.outcome == Outcome::kOk) {
      visit(Stream{0, RequestKind::kScan}, txn, txn.error);
      continue;
    }
    std::set<std::uint32_t> groups = {0};
    for (const reports::TxnAccess& access : txn.accesses) {
      groups.insert(group(access.key, txn.call_ns));
    }
    for (const std::uint32_t one : groups) {
      visit(Stream{one, RequestKind::kTransaction}, txn, txn.error);
    }
  }
}

CallsByStream GroupCalls(const CallsView& view, Nanos since,
                         bool merge_writes) {
  CallsByStream streams;
  VisitCalls(view, since, [&](Stream stream, const auto& call, auto error) {
    if (call.client > view.clients) return;
    if (merge_writes) stream = WithWritesMerged(stream);
    const Slice name = view.history.name(error);
    if (!name.empty() && name == view.expected_error) return;
    // If links may duplicate a request, a refusal proves nothing, so a write
    // that met a lock may have an unknown outcome.
    const bool conflict = name.empty()
                              ? call.outcome == Outcome::kFail &&
                                    stream.request == RequestKind::kTransaction
                              : name == "locked" || name == "conflict";
    streams[stream].Add(call.call_ns, call.return_ns,
                        call.outcome == Outcome::kOk || conflict);
  });
  for (auto& [stream, calls] : streams) {
    calls.Sort();
    if (view.network_loses_writes && stream.request < RequestKind::kGet) {
      calls.TolerateMessageLoss();
    }
    // A transaction uses several groups. The stream of group 0 still sees it.
    if (stream.request == RequestKind::kTransaction && stream.group != 0) {
      calls.IgnoreSingleCalls();
    }
  }
  return streams;
}

}  // namespace

void StreamCalls::Add(Nanos called, Nanos returned, bool answered) {
  call_times_.push_back(called);
  return_times_.push_back(returned);
  if (returned != reports::kNeverNs) completed_call_times_.push_back(called);
  if (!answered) return;
  successful_call_times_.push_back(called);
  response_times_.push_back(returned);
}

void StreamCalls::Sort() {
  for (auto* times :
       {&call_times_, &completed_call_times_, &successful_call_times_,
        &return_times_, &response_times_}) {
    if (!absl::c_is_sorted(*times)) absl::c_sort(*times);
  }
}

bool StreamCalls::MostCallsAnswered(const Interval& time) const {
  return 2 * CountIn(successful_call_times_, time) > CountIn(call_times_, time);
}

bool StreamCalls::HasHighFailureRate(const Interval& time) const {
  const std::uint64_t all = CountIn(call_times_, time);
  return all >= kMinCallsToJudge &&
         5 * CountIn(successful_call_times_, time) < 4 * all;
}

reports::Tally StreamCalls::TallyPending(const Interval& time) const {
  return {.ok = CountIn(response_times_, time),
          .all = CountBefore(call_times_, time.to_ns) -
                 CountBefore(return_times_, time.from_ns)};
}

reports::Tally StreamCalls::TallyCompleted(const Interval& time) const {
  return {.ok = CountIn(successful_call_times_, time),
          .all = CountIn(completed_call_times_, time)};
}

FailureStreaks StreamCalls::FailureStreaksIn(const Interval& time) const {
  FailureStreaks runs;
  std::uint64_t length = 0;
  auto answered = absl::c_lower_bound(successful_call_times_, time.from_ns);
  for (auto call = absl::c_lower_bound(completed_call_times_, time.from_ns);
       call != completed_call_times_.end() && *call < time.to_ns; ++call) {
    if (answered != successful_call_times_.end() && *answered <= *call) {
      ++answered;
      runs.Add(std::exchange(length, 0));
    } else {
      ++length;
    }
  }
  runs.Add(length);
  return runs;
}

Nanos StreamCalls::LongestSilence(const Interval& time) const {
  Nanos longest = 0;
  Nanos last = time.from_ns;
  for (auto answer = absl::c_lower_bound(response_times_, time.from_ns);
       answer != response_times_.end() && *answer < time.to_ns; ++answer) {
    longest = std::max(longest, *answer - std::exchange(last, *answer));
  }
  return std::max(longest, time.to_ns - last);
}

std::optional<Nanos> StreamCalls::StartOfNthLatestCall(
    std::size_t count) const {
  if (completed_call_times_.size() < count) return std::nullopt;
  return completed_call_times_[completed_call_times_.size() - count];
}

std::optional<Nanos> StreamCalls::FirstSuccessSince(Nanos since) const {
  const auto first = absl::c_lower_bound(successful_call_times_, since);
  return first == successful_call_times_.end() ? std::nullopt
                                               : std::optional(*first);
}

Nanos StreamCalls::LastResponseBefore(Nanos time) const {
  const std::uint64_t before = CountBefore(response_times_, time);
  return before == 0 ? 0 : response_times_[before - 1];
}

bool StreamCalls::IsOutage(const Interval& time) const {
  const reports::Tally calls = TallyPending(time);
  if (10 * calls.ok > calls.all) return false;
  const Nanos step = time.length() / kStepsPerWindow;
  // Few clients that wait for long timeouts make few calls.
  bool always_waiting = !tolerates_loss_ && calls.all >= min_waiting_calls_;
  for (Nanos at = time.from_ns; at + step <= time.to_ns; at += step) {
    always_waiting &= TallyPending({at, at + step}).all > 0;
  }
  return always_waiting ||
         (calls.all >= kMinCallsToJudge &&
          TallyPending({time.from_ns, time.from_ns + 2 * step}).all > 0 &&
          TallyPending({time.to_ns - 2 * step, time.to_ns}).all > 0);
}

std::vector<Interval> StreamCalls::Outages(const Interval& span,
                                           Nanos length) const {
  std::vector<Interval> outages;
  for (Nanos to = span.to_ns; to - length >= span.from_ns;
       to -= length / kStepsPerWindow) {
    if (!IsOutage({to - length, to})) continue;
    if (outages.empty() || outages.back().from_ns > to) {
      outages.push_back({to, to});
    }
    outages.back().from_ns = to - length;
  }
  // An outage without any answer began with the last answer before it.
  for (Interval& outage : outages) {
    const std::uint64_t before = CountBefore(response_times_, outage.from_ns);
    if (CountIn(response_times_, outage) > 0) continue;
    outage.from_ns = std::max(
        span.from_ns, before == 0 ? 0 : response_times_[before - 1] + 1);
  }
  return outages;
}

CallsByStream CallsView::ByStreamSince(Nanos since) const {
  return GroupCalls(*this, since, /*merge_writes=*/true);
}

CallsByStream CallsView::ByKindSince(Nanos since) const {
  return GroupCalls(*this, since, /*merge_writes=*/false);
}

std::string CallsView::LastError(const Stream& wanted) const {
  reports::NameId last = 0;
  VisitCalls(*this, 0, [&](Stream stream, const auto&, reports::NameId error) {
    if (error != 0 && WithWritesMerged(stream) == wanted) last = error;
  });
  return std::string(history.name(last));
}

std::set<Stream> CallsView::SucceededSince(Nanos since) const {
  std::set<Stream> streams;
  VisitCalls(*this, since, [&](Stream stream, const auto& call, auto) {
    if (call.call_ns >= since && call.outcome == Outcome::kOk) {
      streams.insert(stream);
    }
  });
  return streams;
}

std::set<RequestKind> CallsView::RequestsMade() const {
  unsigned bits = 0;
  for (const reports::Operation& op : history.ops()) {
    if (op.client <= clients) bits |= 1u << unsigned(KindOfRequest(op));
  }
  for (const reports::Exchange& call : history.exchanges()) {
    if (call.client <= clients) bits |= 1u << unsigned(KindOfRequest(call));
  }
  std::set<RequestKind> requests;
  for (unsigned i = 0; bits >> i != 0; ++i) {
    if ((bits >> i & 1) != 0) requests.insert(RequestKind(i));
  }
  if (!history.scans().empty()) requests.insert(RequestKind::kScan);
  if (!history.transactions().empty())
    requests.insert(RequestKind::kTransaction);
  return requests;
}

}  // namespace wringer::sim
