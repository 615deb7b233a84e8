#include "reports/render/result_json.h"

#include <functional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "reports/history/describe.h"
#include "reports/render/foreign_timeline.h"
#include "reports/report/from_history.h"

namespace wringer::reports {
namespace {

using OpWriter = std::function<void(OpIndex, JsonWriter*)>;
using FaultsOf = std::function<std::vector<std::string>(const Finding&)>;

void WriteFinding(const Finding& finding, const OpWriter& write_op,
                  const FaultsOf& faults_of, JsonWriter* json) {
  json->Object().Field("kind", FindingKindName(finding.kind));
  json->Field("key", finding.key_text).Field("at_ns", finding.at_ns);
  json->Field("count", finding.count).Field("counted_all", finding.counted_all);
  if (!finding.lines.empty()) json->List("lines", finding.lines);
  json->Key("ops").Array();
  for (const OpIndex op : finding.ops) write_op(op, json);
  json->End();
  json->Field("faults", faults_of(finding));
  json->Field("explanation", finding.explanation);
  json->End();
}

void WriteAll(const std::vector<CheckResult>& results, const OpWriter& write_op,
              const FaultsOf& faults_of, JsonWriter* json) {
  json->Array();
  for (const CheckResult& result : results) {
    json->Object().Field("name", result.id).Field("title", result.name);
    json->Field("passed", result.holds());
    json->Field("status", CheckStatusName(result.status));
    json->Field("guaranteed", result.guaranteed);
    json->Field("violations", result.violations);
    json->Field("coverage", result.coverage);
    json->Field("left_out", result.left_out);
    json->Field("method", result.method).Field("steps", result.steps);
    json->Field("summary", result.summary);
    json->Field("notes", result.notes);
    if (!result.levels.empty()) {
      json->Key("levels").Object();
      for (const LevelResult& level : result.levels) {
        json->Field(level.name, CheckStatusName(level.status));
      }
      json->End();
    }
    json->Key("findings").Array();
    for (const Finding& finding : result.findings) {
      WriteFinding(finding, write_op, faults_of, json);
    }
    json->End().End();
  }
  json->End();
}

void WriteOp(const ReportProofOp& op, JsonWriter* json) {
  json->Object().Field("op", op.id).Field("client", std::uint64_t{op.client});
  json->Field("text", op.text).Field("outcome", op.outcome);
  json->Field("node", op.node).Field("call_ns", op.call_ns).Key("return_ns");
  op.return_ns ? json->Int(*op.return_ns) : json->Null();
  if (op.term_and_index) {
    json->Field("term", op.term_and_index->first);
    json->Field("index", op.term_and_index->second);
  }
  json->End();
}

}  // namespace

void WriteResults(const ReportResults& results, JsonWriter* json) {
  WriteAll(
      results.checks,
      [&](OpIndex op, JsonWriter* out) {
        WriteOp(results.operations.at(op), out);
      },
      [&](const Finding& finding) {
        std::vector<std::string> ids;
        for (const std::uint32_t fault : finding.faults) {
          ids.push_back(results.fault_ids[fault]);
        }
        return ids;
      },
      json);
}

void WriteResults(const History& history,
                  const std::vector<CheckResult>& results, JsonWriter* json) {
  WriteResults(ReportResultsOf(history, results), json);
}

void WriteForeignResults(const ForeignHistory& history,
                         const std::vector<CheckResult>& results,
                         JsonWriter* json) {
  WriteAll(
      results,
      [&](OpIndex i, JsonWriter* out) {
        const ForeignOp& op = history.ops[i];
        // A process that is a number in the file is written as a number.
        const Slice process = history.processes.Text(op.process);
        std::int64_t number = 0;
        out->Object();
        if (absl::SimpleAtoi(process, &number)) {
          out->Field("process", number);
        } else {
          out->Field("process", process);
        }
        out->Field("text", ForeignOpText(history, op));
        out->Field("call_line", std::uint64_t{op.call_line});
        out->Field("return_line", std::uint64_t{op.ret_line}).End();
      },
      [&](const Finding& finding) { return ForeignFaults(history, finding); },
      json);
}

}  // namespace wringer::reports
