// Completes a RunReport with what a rerun records: what the nodes did, their
// logs, and the animation. BriefReportOf fills in the rest.
#ifndef WR_SIM_EXPLAIN_REPORT_RUN_REPORT_OF_H_
#define WR_SIM_EXPLAIN_REPORT_RUN_REPORT_OF_H_

#include <optional>
#include <vector>

#include "engine/base/slice.h"
#include "reports/report/run_report.h"
#include "sim/explain/report/node_details.h"
#include "sim/explain/report/observations.h"
#include "sim/explain/report/print_run.h"
#include "sim/harness/record/recorders.h"

namespace wringer::sim {

// Repeats the run to record what a RunResult does not keep (copy_recorder.h).
// For `fault`, see Reporter.
reports::RunReport RunReportOf(const RunToReport& run, Slice fault = "");

// Like RunReportOf, for a caller that repeats the run itself:
//
//   Reporter reporter(run);
//   options.run_observers = reporter.run_observers();
//   options.trace_sink = ... reporter.OnTrace(line) ...
//   report = reporter.Finish(*Repeat(run.judged(), options));
class Reporter {
 public:
  // The objects that `run` points to must outlive the reporter. For a run
  // without a story, the page animates the time after a fault. `fault` is the
  // id of this fault; if no id matches, the reporter chooses a fault.
  explicit Reporter(const RunToReport& run, Slice fault = "");

  std::vector<RunObserver*> run_observers();
  // The components whose trace OnTrace needs.
  std::vector<env::Component> TraceComponents() const;
  void OnTrace(const TraceLine& line);
  // `repeated` is true if a second run had the same digest as the first. If it
  // is false, the report has no `scene` and no `works`, and its stories have no
  // `copies`. Call only once.
  reports::RunReport Finish(bool repeated);

 private:
  void AddRecorderResults();

  const RunToReport run_;
  reports::RunReport report_;
  // What nodes logged during the first story.
  std::vector<reports::ReportStep> logged_steps_;
  std::unique_ptr<WriteCopyRecorder> copy_recorder_;
  std::unique_ptr<SceneRecorder> scene_recorder_;
  std::unique_ptr<StoryRecorder> story_recorder_;
  std::optional<ObservationRecorder> observation_recorder_;
  std::optional<DetailRecorder> detail_recorder_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_RUN_REPORT_OF_H_
