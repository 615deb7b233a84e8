#include "sim/harness/workloads/retrying_client.h"

#include <algorithm>
#include <utility>

#include "engine/base/status_macros.h"
#include "sim/harness/workloads/outcome.h"

namespace wringer::sim {
namespace {

constexpr Nanos kRetryPause = 100 * kMillisecond;
constexpr Nanos kShortestTimeout = 50 * kMillisecond;
constexpr Nanos kMaxSampleTime = 60 * kSecond;

}  // namespace

absl::Status RetryingClient::Prepare(RequestKind request) {
  runtime_.Sleep(kRetryPause);
  WR_RETURN_IF_ERROR(client_.Prepare());
  return client_.Ping(request);
}

NodeSample RetryingClient::Sample(const NodeSample& kind, int calls,
                                  Nanos pause) {
  const Nanos end = now() + kMaxSampleTime;
  NodeSample sample{kind.node, kind.request, kind.key};
  std::vector<Nanos> latencies;
  std::uint64_t failures_in_a_row = 0;
  for (int i = 0; i < calls && now() < end; ++i) {
    const Nanos began = now();
    ++sample.calls.all;
    const absl::Status status =
        kind.key ? client_.RepeatRequest(kind.request, *kind.key)
                 : client_.Ping(kind.request);
    ++completed_requests_;
    if (status.ok()) {
      latencies.push_back(now() - began);
      sample.failure_streaks.Add(std::exchange(failures_in_a_row, 0));
    } else {
      ++failures_in_a_row;
    }
    if (pause > 0) runtime_.Sleep(pause);
  }
  sample.failure_streaks.Add(failures_in_a_row);
  sample.calls.ok = latencies.size();
  std::ranges::sort(latencies);
  if (!latencies.empty()) sample.latency = latencies[latencies.size() / 2];
  return sample;
}

auto RetryingClient::Retry(const FinalRequest& request, RetryLimit limit)
    -> std::optional<Failure> {
  const Nanos began = now();
  bool failed_fast = true;
  for (int attempt = 1;; ++attempt) {
    const Nanos sent = now();
    const absl::Status status = request.send();
    failed_fast &= now() - sent < kShortestTimeout;
    ++completed_requests_;
    if (status.ok()) return std::nullopt;
    const Nanos waited = now() - began;
    if (attempt == limit.attempts || waited >= limit.time) {
      return Failure{{.stream = {.request = request.request},
                      .waited = waited,
                      .error = std::string(status.message()),
                      .key = request.key},
                     HadNoEffect(status),
                     failed_fast};
    }
    runtime_.Sleep(kRetryPause);
  }
}

auto RetryingClient::Ping(RequestKind request, RetryLimit limit)
    -> std::optional<Failure> {
  return Retry({request, "", [&] { return client_.Ping(request); }}, limit);
}

auto RetryingClient::WriteMarkerKeys(NodeId node, RetryLimit limit)
    -> std::optional<Failure> {
  for (const FinalRequest& request : client_.WritesViaNode(node)) {
    if (auto failure = Retry(request, limit)) return failure;
  }
  return std::nullopt;
}

auto RetryingClient::ProcessRequests(const RequestList& list, RetryLimit limit,
                                     Nanos time, SharedRequestQueue* backlog)
    -> std::optional<Failure> {
  const std::vector<FinalRequest> requests = list(&client_);
  const std::size_t size = requests.size();
  backlog->done.resize(size);
  const Nanos began = now();
  while (backlog->next_unclaimed < size &&
         (now() - began < time || 2 * backlog->next_unclaimed >= size)) {
    const std::size_t first = backlog->next_unclaimed;
    std::size_t end = first + 1;
    while (end < size && requests[end].key == requests[first].key) ++end;
    backlog->next_unclaimed = end;
    if (backlog->done[first]) continue;
    for (std::size_t i = first; i < end; ++i) {
      if (auto failure = Retry(requests[i], limit)) return failure;
    }
    for (std::size_t i = first; i < end; ++i) backlog->done[i] = true;
  }
  return std::nullopt;
}

}  // namespace wringer::sim
