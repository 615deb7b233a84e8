#include "engine/replica/admission.h"

#include <algorithm>
#include <utility>

#include "engine/base/planted.h"

namespace wringer::replica {
namespace {

// No request is refused while fewer than this many of its kind are open.
constexpr std::size_t kMinOpenBeforeRefusal = 4;
// A delay counts after this time, and is over if it has not been seen for
// kDelayEndsAfter.
constexpr Nanos kDelayPersistsAfter = 100 * kMillisecond;
constexpr Nanos kDelayEndsAfter = 500 * kMillisecond;
// Fewer uncommitted entries are no backlog if they fit into one window, even if
// they wait for a majority.
constexpr std::uint64_t kMinBacklogEntries = 64;
// A write waits for the CPU about four times: as a request, and after the disk,
// the other replicas and the applier. Together that may take half its timeout.
constexpr Nanos kCpuDelayDivisor = 8;
// Well below the usual election timeouts.
constexpr Nanos kMaxCpuDelay = 40 * kMillisecond;

void UpdateMovingAverage(Nanos sample, Nanos* average) {
  *average += *average == 0 ? sample : (sample - *average) / 4;
}

Nanos TimeLeft(const Admission::Request& request) {
  const Nanos left = request.timeout - request.cpu_wait;
  return request.model_timeout == 0 ? left
                                    : std::min(left, request.model_timeout);
}

}  // namespace

void Admission::DelayTracker::Record(Nanos now) {
  if (now - last_seen_at_ > kDelayEndsAfter) first_seen_at_ = now;
  last_seen_at_ = now;
}

bool Admission::DelayTracker::IsPersistent(Nanos now) const {
  return last_seen_at_ - first_seen_at_ >= kDelayPersistsAfter &&
         now - last_seen_at_ <= kDelayEndsAfter;
}

// Some requests are never answered, such as a write for all replicas while one
// is down. They must not keep others out for ever. But an expired request
// that only waits for its turn still delays those behind it.
void Admission::Queue::DropStuckRequests(Nanos now, bool serves) {
  for (; !deadlines.empty() && deadlines.front() <= now; ++first_sequence) {
    if (deadlines.front() != 0) {
      if (serves && first_sequence > newest_served_sequence) return;
      --open_requests;
    }
    deadlines.pop_front();
  }
}

// The queue may use half of the time that the request itself does not need.
Nanos Admission::Queue::TargetLatency(Nanos timeout) const {
  return base_latency +
         std::max((timeout - base_latency) / 2, base_latency / 4);
}

bool Admission::LogIsBehind(const Request& request, Nanos base_latency,
                            Nanos max_delay) {
  if (request.log_end == LogIndex{}) return false;
  const Nanos now = clock_->Monotonic();
  UpdateMovingAverage(std::int64_t(request.bytes), &average_write_bytes_);
  const std::uint64_t backlog =
      request.log_end - std::min(request.committed, request.log_end);
  const std::uint64_t per_message =
      request.message_bytes / std::uint64_t(average_write_bytes_ + 1);
  const std::uint64_t window =
      request.window_messages == 0
          ? backlog
          : request.window_messages * std::max<std::uint64_t>(per_message, 1);
  if (timed_entry_ <= request.committed || timed_entry_ > request.log_end) {
    timed_entry_ = request.committed + std::min(backlog, window);
    timed_since_ = now;
  }
  const Nanos waited = now - timed_since_;
  if (backlog >= kMinOpenBeforeRefusal && backlog > window &&
      Nanos(backlog / window + 1) * std::max(base_latency, waited) >
          max_delay) {
    return true;
  }
  if (backlog < kMinBacklogEntries || waited <= max_delay) return false;
  log_delay_.Record(now);
  return log_delay_.IsPersistent(now);
}

// Compares the late responses and the successes of one timeout at a time. A
// network whose latency has a long tail always causes some late responses.
bool Admission::ExceedsWindow(const Request& request) {
  if (request.model_timeout == 0) return false;
  const Nanos now = clock_->Monotonic();
  std::size_t open = 0;
  WindowRound next{.started_at = now,
                   .overdue_at_start = request.overdue_responses};
  for (const Queue& queue : queues_) {
    open += queue.open_requests;
    next.served_at_start += queue.served_count;
  }
  if (now - round_.started_at >= request.model_timeout) {
    const std::uint64_t late = next.overdue_at_start - round_.overdue_at_start;
    if (late > 1 && late > next.served_at_start - round_.served_at_start) {
      window_ = std::max<std::size_t>(1, (window_ == 0 ? open : window_) / 2);
      window_reduced_at_ = now;
    }
    round_ = next;
  }
  window_used_at_ = now;
  if (now - window_reduced_at_ >
          kWindowLifetimeInTimeouts * request.model_timeout &&
      !WR_PLANTED(kAdmissionKeepsLimit)) {
    window_ = 0;
  }
  return window_ != 0 && open >= window_;
}

Admission::Decision Admission::Decide(const Request& request) {
  if (request.timeout == 0) return Decision::kAdmit;
  const Nanos now = clock_->Monotonic();
  const bool cpu_late =
      request.cpu_wait >
      std::min(request.timeout / kCpuDelayDivisor, kMaxCpuDelay);
  if (cpu_late) cpu_delay_.Record(now);
  if (request.cpu_wait >= request.timeout) return Decision::kDrop;
  if (WR_PLANTED(kAdmissionAdmitsAll)) return Decision::kAdmit;

  Queue& queue = queues_[std::size_t(request.kind)];
  const bool serves = IsMakingProgress(request);
  queue.DropStuckRequests(now, serves);
  const Nanos target = queue.TargetLatency(TimeLeft(request));
  // The target may exceed the timeout, but such a write would only keep the
  // storage engine busy.
  const Nanos max_delay = std::min(target, TimeLeft(request));
  const bool store_late = request.store_delay > max_delay;
  if (store_late) store_delay_.Record(now);
  if (ExceedsWindow(request)) return Decision::kRefuse;
  if (LogIsBehind(request, queue.base_latency, max_delay)) {
    return serves ? Decision::kRefuse : Decision::kRefuseAsStuck;
  }
  if (queue.open_requests < kMinOpenBeforeRefusal &&
      request.store_backlog < kMinOpenBeforeRefusal &&
      !request.would_redirect) {
    return Decision::kAdmit;
  }
  if ((cpu_late && cpu_delay_.IsPersistent(now)) ||
      (store_late && store_delay_.IsPersistent(now))) {
    return Decision::kRefuse;
  }
  // Rule 5. The pace means something only while answers come from a queue. It
  // must not start rule 3, which would go on refusing after a mere stall.
  const auto hopeless = [&] {
    const Nanos left = TimeLeft(request);
    return queue.open_requests >= kMinOpenBeforeRefusal &&
           Nanos(queue.open_requests) * queue.response_interval >
               left + queue.base_latency &&
           now - queue.last_served_at <= queue.base_latency &&
           now + left - queue.deadlines.front() > 2 * queue.base_latency;
  };
  if (!request.would_redirect && hopeless()) return Decision::kRefuse;
  if (request.would_redirect || !queue.late_responses.IsPersistent(now) ||
      !serves ||
      Nanos(queue.open_requests) * queue.response_interval <= target) {
    return Decision::kAdmit;
  }
  // Answers may be in time only because of the refusals. But if they show
  // almost no queueing, only the noise of the estimate would keep the refusals
  // going.
  if (queue.latency - queue.base_latency > (target - queue.base_latency) / 4) {
    queue.late_responses.Record(now);
  }
  return Decision::kRefuse;
}

Admission::AdmittedRequest Admission::Admit(const Request& request) {
  if (request.timeout == 0) return {};
  const Nanos now = clock_->Monotonic();
  Queue& queue = queues_[std::size_t(request.kind)];
  // A wait for the storage engine must not count as the usual latency. It would
  // raise the target, which would then allow a longer wait.
  const bool saw_no_queue = queue.open_requests < kMinOpenBeforeRefusal &&
                            request.store_delay <= TimeLeft(request) / 4;
  const AdmittedRequest admitted{
      .kind = request.kind,
      .admitted_at = now,
      .deadline = now + TimeLeft(request),
      .sequence = queue.first_sequence + queue.deadlines.size(),
      .served_before = queue.served_count,
      .saw_no_queue = saw_no_queue};
  queue.deadlines.push_back(admitted.deadline);
  ++queue.open_requests;
  return admitted;
}

void Admission::OnResponded(const AdmittedRequest& admitted, bool served) {
  if (admitted.deadline == 0) return;
  Queue& queue = queues_[std::size_t(admitted.kind)];
  if (admitted.sequence >= queue.first_sequence) {
    queue.deadlines
        .begin()[std::ptrdiff_t(admitted.sequence - queue.first_sequence)] = 0;
    --queue.open_requests;
  }
  if (!served) return;
  const Nanos now = clock_->Monotonic();
  const Nanos latency = now - admitted.admitted_at;
  if (window_ != 0 && ++served_in_window_ >= 2 * window_) {
    ++window_;
    served_in_window_ = 0;
  }
  ++queue.served_count;
  queue.newest_served_sequence =
      std::max(queue.newest_served_sequence, admitted.sequence);
  queue.last_served_at = now;
  UpdateMovingAverage(
      latency / Nanos(queue.served_count - admitted.served_before),
      &queue.response_interval);
  UpdateMovingAverage(latency, &queue.latency);
  if (admitted.saw_no_queue || latency < queue.base_latency) {
    UpdateMovingAverage(latency, &queue.base_latency);
  }
  if (latency > queue.TargetLatency(admitted.deadline - admitted.admitted_at)) {
    queue.late_responses.Record(now);
  }
}

void Admission::ListDegradedModes(DegradedModes* modes) const {
  if (window_ != 0 && clock_->Monotonic() - window_used_at_ < kSecond)
    modes->push_back({DegradedMode::Kind::kLimitsOpenRequests});
}

bool Admission::Expired(const AdmittedRequest& admitted) const {
  return admitted.deadline != 0 && admitted.deadline <= clock_->Monotonic();
}

bool Admission::IsMakingProgress(const Request& request) const {
  const Queue& queue = queues_[std::size_t(request.kind)];
  return queue.served_count > 0 &&
         clock_->Monotonic() - queue.last_served_at < 2 * request.timeout;
}

}  // namespace wringer::replica
