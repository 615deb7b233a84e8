#include "engine/server/daemon/metrics_text.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"

namespace wringer::daemon {
namespace {

// In seconds, without trailing zeros: "0.0025".
std::string SecondsOf(Nanos duration) {
  const std::string text =
      absl::StrFormat("%d.%09d", duration / kSecond, duration % kSecond);
  const Slice digits = Slice(text).substr(0, text.find_last_not_of('0') + 1);
  return std::string(absl::StripSuffix(digits, "."));
}

}  // namespace

MetricsText& MetricsText::Begin(Slice name, Slice type, Slice help) {
  name_ = absl::StrCat("wringer_", name);
  absl::StrAppend(&text_, "# HELP ", name_, " ", help, "\n# TYPE ", name_, " ",
                  type, "\n");
  return *this;
}

MetricsText& MetricsText::Counter(Slice name, Slice help) {
  return Begin(name, "counter", help);
}
MetricsText& MetricsText::Gauge(Slice name, Slice help) {
  return Begin(name, "gauge", help);
}
MetricsText& MetricsText::Histogram(Slice name, Slice help) {
  return Begin(name, "histogram", help);
}

void MetricsText::AppendSample(Slice suffix, Slice labels, Slice value) {
  absl::StrAppend(&text_, name_, suffix);
  if (!labels.empty()) absl::StrAppend(&text_, "{", labels, "}");
  absl::StrAppend(&text_, " ", value, "\n");
}

MetricsText& MetricsText::Add(Slice labels, std::uint64_t value) {
  AppendSample("", labels, absl::StrCat(value));
  return *this;
}

MetricsText& MetricsText::Add(Slice labels,
                              const DurationHistogram& durations) {
  // A bucket of Prometheus also counts everything in the buckets before it.
  std::uint64_t upto = 0;
  for (std::size_t i = 0; i < durations.counts().size(); ++i) {
    upto += durations.counts()[i];
    const std::string bound =
        i < DurationHistogram::kUpperBounds.size()
            ? SecondsOf(DurationHistogram::kUpperBounds[i])
            : "+Inf";
    AppendSample(
        "_bucket",
        absl::StrCat(labels, labels.empty() ? "" : ",", "le=\"", bound, "\""),
        absl::StrCat(upto));
  }
  AppendSample("_sum", labels, SecondsOf(durations.sum()));
  AppendSample("_count", labels, absl::StrCat(upto));
  return *this;
}

}  // namespace wringer::daemon
