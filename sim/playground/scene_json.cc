#include "sim/playground/scene_json.h"

#include <cstdint>
#include <set>

#include "reports/history/json_writer.h"
#include "reports/render/html_data.h"
#include "sim/explain/verdict_messages.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/run/kv_result.h"

namespace wringer::playground {
namespace {

using reports::JsonWriter;
using reports::Tag;

std::int64_t Micros(std::int64_t ns) { return ns / 1000; }

std::int64_t DurationOf(std::int64_t from, std::int64_t to,
                        std::int64_t never) {
  return to == never ? -1 : Micros(to) - Micros(from);
}

int KindOf(const reports::Operation& op) {
  // A deletion that found nothing is recorded as a read.
  if (op.kind == reports::OpKind::kGet) return op.WasRefused() ? 2 : 0;
  return op.kind == reports::OpKind::kPut      ? 1
         : op.kind == reports::OpKind::kDelete ? 2
                                               : 3;
}

int OutcomeOf(const reports::Operation& op) {
  if (op.kind == reports::OpKind::kCas && op.WasRefused()) return 1;
  return op.outcome == reports::Outcome::kOk     ? 0
         : op.outcome == reports::Outcome::kFail ? 1
                                                 : 2;
}

void WriteOperations(const reports::History& history, JsonWriter* json) {
  json->Key("keys").Array();
  for (std::size_t key = 0; key < history.key_count(); ++key) {
    json->String(history.key_name(static_cast<reports::KeyId>(key)));
  }
  json->End().Key("ops").Array();
  for (const reports::Operation& op : history.ops()) {
    json->Array().Uint(op.op_id).Uint(op.client).Int(KindOf(op)).Uint(op.key);
    json->Int(Micros(op.call_ns))
        .Int(DurationOf(op.call_ns, op.return_ns, reports::kNeverNs));
    json->Int(OutcomeOf(op)).String(history.name(op.node));
    json->Uint(op.ObservesVersion() ? op.observed_tag : 0).End();
  }
  json->End();
}

void WriteScene(const reports::Scene& scene, JsonWriter* json) {
  json->List("parties", scene.participants).Key("messages").Array();
  for (const reports::SceneMessage& m : scene.messages) {
    json->Array().Int(Micros(m.sent_ns));
    json->Int(DurationOf(m.sent_ns, m.end_ns, reports::kNoEnd));
    json->Int(m.from).Int(m.to).Int(m.kind).Uint(m.subject_id).Uint(m.count);
    json->Int(m.lost ? 1 : 0).End();
  }
  json->End().Key("events").Array();
  for (const reports::SceneEvent& event : scene.events) {
    json->Array().Int(Micros(event.at_ns)).Int(event.node).Int(event.kind);
    json->Uint(event.a).Uint(event.b).End();
  }
  json->End().Key("files").Array();
  for (const reports::SceneFile& file : scene.files) {
    json->Array().Int(Micros(file.at_ns)).Int(file.node).String(file.path);
    json->Int(file.bytes).Int(file.durable_bytes).End();
  }
  json->End();
  reports::WriteShards(scene, json);
}

void WriteFaults(const sim::RunResult& result, JsonWriter* json) {
  json->Key("faults").Array();
  for (const sim::LedgerEntry& entry : result.ledger.entries()) {
    if (!entry.fired) continue;
    const Nanos end = entry.instantaneous ? entry.fired_at
                      : entry.ended_at >= 0
                          ? entry.ended_at
                          : result.ended_at - result.load_began;
    json->Object().Field("id", entry.fault.id);
    json->Field("kind", sim::NameOf(entry.fault.kind));
    json->Field("target", entry.target).Field("from", Micros(entry.fired_at));
    json->Field("to", Micros(end));
    json->Field("effective", entry.effect.count > 0);
    json->Field("effect", entry.effect.text).End();
  }
  json->End();
}

// Acknowledged writes that no log has at the end, or that a check reports as
// lost.
std::set<Tag> LostWrites(const sim::RunToReport& run) {
  const reports::History& history = run.result.history;
  std::set<Tag> lost;
  if (sim::Kv(run.result).writes_lost_from_replicas) {
    for (const auto op : *sim::Kv(run.result).writes_lost_from_replicas) {
      lost.insert(history.op(op).op_id);
    }
  }
  for (const reports::CheckResult& check : run.verdict.checks) {
    if (check.id != reports::kLostAcksCheck) continue;
    for (const reports::Finding& finding : check.findings) {
      if (finding.missed_write == reports::kNoOp) continue;
      lost.insert(history.op(finding.missed_write).op_id);
    }
  }
  return lost;
}

void WriteVerdict(const sim::RunToReport& run, JsonWriter* json) {
  const reports::History& history = run.result.history;
  json->Field("digest", reports::DigestText(run.result.digest));
  json->Field("passed", run.verdict.passed())
      .Field("command", run.replay_command);
  json->List("lost", LostWrites(run)).Key("wrong").Array();
  for (const reports::CheckResult& check : run.verdict.checks) {
    for (const reports::Finding& finding : check.findings) {
      if (finding.proof_op == reports::kNoOp ||
          finding.missed_write == reports::kNoOp) {
        continue;
      }
      json->Array().Uint(history.op(finding.proof_op).op_id);
      json->Uint(history.op(finding.missed_write).op_id).End();
    }
  }
  json->End().Key("violations").Array();
  for (const sim::Violation& violation : run.verdict.violations) {
    json->Array()
        .String(violation.id)
        .String(SummaryOf(run.judged(), violation));
    json->Bool(violation.waived).End();
  }
  json->End().Key("checks").Array();
  for (const reports::CheckResult& check : run.verdict.checks) {
    json->Array().String(check.id).String(check.name);
    json->String(reports::CheckStatusName(check.status));
    json->Uint(check.violations).Uint(check.coverage).End();
  }
  json->End();
}

}  // namespace

std::string VerdictJson(const sim::RunToReport& run) {
  std::string out;
  JsonWriter json(&out);
  json.Object();
  WriteVerdict(run, &json);
  json.End();
  return out;
}

std::string SceneJson(const sim::RunToReport& run,
                      const reports::Scene& scene) {
  std::string out;
  JsonWriter json(&out);
  json.Object().Field("format", "wringer-scene-1");
  json.Field("load", Micros(run.result.load_ended));
  json.Field("end", Micros(run.result.ended_at - run.result.load_began));
  WriteOperations(run.result.history, &json);
  WriteScene(scene, &json);
  WriteFaults(run.result, &json);
  WriteVerdict(run, &json);
  json.End();
  return out;
}

}  // namespace wringer::playground
