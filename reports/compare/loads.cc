#include "reports/compare/loads.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "reports/compare/answer.h"
#include "reports/compare/statistics.h"

namespace wringer::reports {
namespace {

// Loads that have the same answer, so that they can share one sentence.
struct SameAnswer {
  std::string head;
  std::vector<std::string> loads;
};

// "Recommended with 10 clients: lsm.", or else "With 10 clients: <head>".
std::string HeadWith(Slice loads, Slice head) {
  return absl::ConsumePrefix(&head, "Recommended: ")
             ? absl::StrCat("Recommended with ", loads, ": ", head)
             : absl::StrCat("With ", loads, ": ", head);
}

std::vector<SameAnswer> HeadsByLoad(const std::vector<Comparison>& loads) {
  std::vector<SameAnswer> answers;
  for (const Comparison& load : loads) {
    const std::string head = Recommendation(load).text;
    const auto same = absl::c_find_if(
        answers, [&](const SameAnswer& one) { return one.head == head; });
    if (same == answers.end()) {
      answers.push_back({head, {load.title}});
    } else {
      same->loads.push_back(load.title);
    }
  }
  return answers;
}

}  // namespace

std::vector<Comparison> UnderEachLoad(const Comparison& comparison) {
  std::vector<Comparison> loads;
  for (const ComparedCell& cell : comparison.cells) {
    auto load = absl::c_find_if(
        loads, [&](const Comparison& one) { return one.title == cell.load; });
    if (load == loads.end()) {
      Comparison next;
      next.title = cell.load;
      next.needs = comparison.needs;
      next.best = comparison.best;
      next.untested_timeout = comparison.untested_timeout;
      next.left_out = comparison.left_out;
      load = loads.insert(loads.end(), std::move(next));
    }
    load->cells.push_back(cell);
    load->cells.back().name = cell.design;
  }
  return loads;
}

std::vector<Curve> CurvesOf(const Comparison& comparison) {
  const std::vector<Comparison> loads = UnderEachLoad(comparison);
  std::vector<Curve> curves;
  for (const ComparedCell& design : loads[0].cells) {
    for (const Measure measure : comparison.best) {
      Curve curve{.design = design.name, .measure = measure, .figures = {}};
      for (const Comparison& load : loads) {
        const auto cell = absl::c_find_if(
            load.cells,
            [&](const ComparedCell& one) { return one.name == design.name; });
        curve.figures.push_back(cell == load.cells.end()
                                    ? kNoValue
                                    : SpreadOf(*cell, measure).figure);
      }
      const bool any = absl::c_any_of(
          curve.figures, [](std::int64_t value) { return value != kNoValue; });
      if (any) curves.push_back(std::move(curve));
    }
  }
  return curves;
}

std::optional<std::size_t> KneeOf(const Curve& curve) {
  constexpr std::int64_t kSteep = 3;
  const MeasureInfo& info = Info(curve.measure);
  if (info.unit != Unit::kTime || info.worst) return std::nullopt;
  for (std::size_t i = 0; i + 1 < curve.figures.size(); ++i) {
    const std::int64_t now = curve.figures[i];
    const std::int64_t next = curve.figures[i + 1];
    if (now == kNoValue || next == kNoValue) continue;
    if (next > kSteep * now) return i;
  }
  return std::nullopt;
}

std::string CurveText(const Comparison& comparison, const Curve& curve) {
  const std::vector<Comparison> loads = UnderEachLoad(comparison);
  const MeasureInfo& info = Info(curve.measure);
  std::vector<std::string> points;
  for (std::size_t i = 0; i < loads.size(); ++i) {
    points.push_back(absl::StrCat(ValueText(info.unit, curve.figures[i]),
                                  " with ", loads[i].title));
  }
  return absl::StrCat(info.title, curve.design.empty() ? "" : " of ",
                      curve.design, ": ", absl::StrJoin(points, ", "), ".");
}

std::string LoadHeadline(const Comparison& comparison) {
  const std::vector<Comparison> loads = UnderEachLoad(comparison);
  const bool designs = absl::c_any_of(
      loads, [](const Comparison& load) { return load.cells.size() > 1; });
  if (!designs) {
    const std::vector<Curve> curves = CurvesOf(comparison);
    if (curves.empty()) return "No run has a value to compare.";
    const std::optional<std::size_t> knee = KneeOf(curves[0]);
    return absl::StrCat(
        "This compares loads, not designs. ", CurveText(comparison, curves[0]),
        knee ? absl::StrCat(" The knee is between ", loads[*knee].title,
                            " and ", loads[*knee + 1].title, ".")
             : "");
  }
  const std::vector<SameAnswer> answers = HeadsByLoad(loads);
  if (answers.size() == 1) {
    return HeadWith("every load", answers[0].head);
  }
  std::vector<std::string> parts;
  for (const SameAnswer& answer : answers) {
    parts.push_back(HeadWith(absl::StrJoin(answer.loads, " or "), answer.head));
  }
  return absl::StrJoin(parts, " ");
}

}  // namespace wringer::reports
