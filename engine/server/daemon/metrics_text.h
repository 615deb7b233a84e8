// Writes the page /metrics in the text format of Prometheus 0.0.4:
//
//   MetricsText text;
//   text.Counter("requests_total", "Commands of clients").Add(17);
//   text.Gauge("peer_up", "1 if connected").Add("node=\"n2\"", 1);
//
//   # HELP wringer_requests_total Commands of clients
//   # TYPE wringer_requests_total counter
//   wringer_requests_total 17
//
// All values of a metric must be added before the next metric begins.
#ifndef WR_ENGINE_SERVER_DAEMON_METRICS_TEXT_H_
#define WR_ENGINE_SERVER_DAEMON_METRICS_TEXT_H_

#include <cstdint>
#include <string>

#include "engine/base/slice.h"
#include "engine/env/duration_counts.h"

namespace wringer::daemon {

class MetricsText {
 public:
  // Each of these begins a metric. Names get the prefix "wringer_". The caller
  // must end the name of a counter in "_total", and that of durations in
  // "_seconds".
  MetricsText& Counter(Slice name, Slice help);
  MetricsText& Gauge(Slice name, Slice help);
  MetricsText& Histogram(Slice name, Slice help);

  MetricsText& Add(std::uint64_t value) { return Add("", value); }
  // `labels` as in the format, without braces: node="n2".
  MetricsText& Add(Slice labels, std::uint64_t value);
  MetricsText& Add(Slice labels, const DurationHistogram& durations);

  const std::string& text() const { return text_; }

 private:
  MetricsText& Begin(Slice name, Slice type, Slice help);
  void AppendSample(Slice suffix, Slice labels, Slice value);

  std::string name_;
  std::string text_;
};

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_METRICS_TEXT_H_
