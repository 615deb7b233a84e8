#include "reports/render/html_data.h"

#include <zlib.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "reports/history/json_writer.h"
#include "reports/render/html_text.h"
#include "reports/render/run_text.h"
#include "reports/report/format_numbers.h"
#include "reports/report/node_series.h"

namespace wringer::reports {
namespace {

std::int64_t Micros(std::int64_t ns) { return ns / 1000; }

// Columns of unsigned numbers, written one after the other.
class Columns {
 public:
  void Add(std::uint64_t value) {
    for (; value > 127; value >>= 7) {
      bytes_.push_back(static_cast<char>((value & 127) | 128));
    }
    bytes_.push_back(static_cast<char>(value));
  }
  void AddSigned(std::int64_t value) {
    Add((static_cast<std::uint64_t>(value) << 1) ^
        static_cast<std::uint64_t>(value >> 63));
  }
  void AddText(Slice text) { absl::StrAppend(&bytes_, text); }
  void EndColumn() {
    lengths_.push_back(bytes_.size() - begin_);
    begin_ = bytes_.size();
  }

  const std::vector<std::uint64_t>& lengths() const { return lengths_; }
  std::string Packed() const;

 private:
  std::string bytes_;
  std::size_t begin_ = 0;  // offset of the current column
  std::vector<std::uint64_t> lengths_;
};

std::string Columns::Packed() const {
  z_stream stream{};
  // Negative window bits omit the header ("deflate-raw" in
  // DecompressionStream).
  deflateInit2(&stream, 6, Z_DEFLATED, -15, 9, Z_DEFAULT_STRATEGY);
  std::string out(deflateBound(&stream, bytes_.size()), '\0');
  // zlib only reads the bytes, but its interface has no const.
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes_.data()));
  stream.avail_in = static_cast<uInt>(bytes_.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  deflate(&stream, Z_FINISH);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return absl::Base64Escape(out);
}

// A number for each sender or receiver in Scene::participants: 1 + the index of
// a node, or kFirstClient + the number of a client, or 0 for any other party.
std::vector<std::uint64_t> EndpointNumbers(const RunReport& r) {
  constexpr std::uint64_t kFirstClient = 1'000;
  std::vector<std::uint64_t> numbers;
  for (const std::string& party : r.scene.participants) {
    const auto node = absl::c_find(r.nodes, party);
    std::uint64_t number = 0;
    if (node != r.nodes.end()) {
      number = static_cast<std::uint64_t>(node - r.nodes.begin()) + 1;
    } else if (party[0] == 'c' && absl::SimpleAtoi(party.substr(1), &number)) {
      number += kFirstClient;
    }
    numbers.push_back(number);
  }
  return numbers;
}

// Adds a column of differences from the previous row of the same kind.
template <typename Row>
void AddDelta(const std::vector<Row>& rows, std::uint64_t Row::* value,
              Columns* out) {
  std::map<int, std::uint64_t> last;
  for (const Row& row : rows) {
    std::uint64_t& before = last[row.kind];
    out->AddSigned(static_cast<std::int64_t>(row.*value - before));
    before = row.*value;
  }
  out->EndColumn();
}

template <typename Row>
void AddTimes(const std::vector<Row>& rows, std::int64_t Row::* time,
              Columns* out) {
  std::int64_t before = 0;
  for (const Row& row : rows) {
    out->Add(static_cast<std::uint64_t>(Micros(row.*time) - before));
    before = Micros(row.*time);
  }
  out->EndColumn();
}

template <typename Row, typename Get>
void AddAll(const std::vector<Row>& rows, Get get, Columns* out) {
  for (const Row& row : rows) out->Add(static_cast<std::uint64_t>(get(row)));
  out->EndColumn();
}

Columns OperationColumns(const RunReport& r) {
  const std::vector<ReportOperation>& ops = r.operations;
  using O = const ReportOperation&;
  Columns out;
  AddTimes(ops, &ReportOperation::call_ns, &out);
  AddAll(
      ops, [](O op) { return Micros(op.end_ns) - Micros(op.call_ns); }, &out);
  AddAll(ops, [](O op) { return op.client; }, &out);
  const auto flags = [](O op) {
    return op.kind + 4u * op.outcome + (op.retried ? 16u : 0u) +
           (op.cas_refused ? 32u : 0u) + (op.multi_key ? 64u : 0u);
  };
  AddAll(ops, flags, &out);
  AddAll(ops, [](O op) { return op.multi_key ? 0 : op.key; }, &out);
  AddAll(ops, [](O op) { return op.node; }, &out);
  std::uint64_t id = 0;
  for (const ReportOperation& op : ops) {
    out.AddSigned(static_cast<std::int64_t>(op.id - id));
    id = op.id;
  }
  out.EndColumn();
  AddAll(ops, [](O op) { return op.observed_version; }, &out);
  for (const ReportOperation& op : ops) {
    if (!op.multi_key) continue;
    const ReportCallText& text = r.call_texts[op.key];
    out.AddText(absl::StrCat(text.label, "\t", text.detail, "\n"));
  }
  out.EndColumn();
  return out;
}

Columns MessageColumns(const RunReport& r) {
  const std::vector<std::uint64_t> party = EndpointNumbers(r);
  const auto& rows = r.scene.messages;
  using M = const SceneMessage&;
  Columns out;
  AddTimes(rows, &SceneMessage::sent_ns, &out);
  AddAll(
      rows,
      [&r](M m) {
        const std::int64_t end = std::min(m.end_ns, r.end_ns);
        return m.lost
                   ? 0
                   : Micros(std::max(end, m.sent_ns)) - Micros(m.sent_ns) + 1;
      },
      &out);
  AddAll(rows, [&](M m) { return party[std::size_t(m.from)]; }, &out);
  AddAll(rows, [&](M m) { return party[std::size_t(m.to)]; }, &out);
  AddAll(rows, [](M m) { return m.kind; }, &out);
  AddDelta(rows, &SceneMessage::subject_id, &out);
  AddAll(rows, [](M m) { return m.count; }, &out);
  return out;
}

Columns LogColumns(const RunReport& r) {
  const std::vector<std::uint64_t> party = EndpointNumbers(r);
  const auto& rows = r.scene.events;
  using E = const SceneEvent&;
  Columns out;
  AddTimes(rows, &SceneEvent::at_ns, &out);
  AddAll(rows, [&](E e) { return party[std::size_t(e.node)]; }, &out);
  AddAll(rows, [](E e) { return e.kind; }, &out);
  AddDelta(rows, &SceneEvent::a, &out);
  AddDelta(rows, &SceneEvent::b, &out);
  return out;
}

void WriteSpan(std::int64_t from_ns, std::int64_t to_ns, JsonWriter* json) {
  json->Array().Int(Micros(from_ns)).Int(Micros(to_ns)).End();
}

const char* VerdictName(ReportVerdict verdict) {
  switch (verdict) {
    case ReportVerdict::kPass:
      return "pass";
    case ReportVerdict::kFail:
      return "fail";
    case ReportVerdict::kInconclusive:
      break;
  }
  return "inconclusive";
}

void WriteRun(const RunReport& r, JsonWriter* json) {
  json->Field("format", "wringer-report-1");
  json->Field("verdict", VerdictName(r.verdict));
  WriteKeyMetrics(r, json);
  json->Field("violation", r.failure ? r.failure->id : "");
  json->Field("head", PageHeading(r)).Field("what", r.what).Field("why", r.why);
  json->Field("repro", r.stable_replay_command())
      .Field("scenario", r.scenario_or_path());
  json->Field("design", r.design).Field("seed", r.seed);
  json->Field("version", r.version).Field("commit", r.commit);
  json->Field("digest", DigestText(r.digest)).Field("events", r.events);
  json->Field("load", Micros(r.load_to_ns)).Field("end", Micros(r.end_ns));
  json->Field("nodes", r.nodes);
  json->Field("clients", std::uint64_t{r.clients});
  json->Field("keys", r.keys);
}

// Stories refer to faults by index, so also write faults that never fired.
void WriteFaults(const RunReport& r, JsonWriter* json) {
  json->Key("faults").Array();
  for (const ReportFault& fault : r.faults) {
    json->Object().Field("id", fault.id).Field("kind", fault.kind);
    json->Field("target", fault.target);
    json->Field("title", fault.title).List("nodes", fault.nodes);
    json->Field("fired", fault.fired());
    json->Field("from", Micros(fault.from_ns));
    json->Field("to", Micros(fault.to_ns));
    json->Field("effective", fault.effective());
    json->Field("effect", fault.outcome).End();
  }
  json->End().Key("roles").Array();
  for (const ReportRole& role : r.roles) {
    json->Array().Int(role.node).Int(Micros(role.from_ns));
    json->Int(Micros(role.to_ns)).String(role.role).Uint(role.term);
    if (!role.groups.empty()) json->String(role.groups);
    json->End();
  }
  json->End().Key("works").Array();
  for (const ReportBackgroundJob& work : r.background_jobs) {
    json->Array().Int(work.node).Int(Micros(work.from_ns));
    json->Int(Micros(work.to_ns)).Int(work.kind).String(work.detail).End();
  }
  json->End();
}

void WriteStep(const ReportStep& step, JsonWriter* json) {
  static constexpr const char* kWeights[] = {"plain", "subject", "wrong"};
  json->Object().Field("t", Micros(step.at_ns)).Field("text", step.text);
  json->Field("detail", step.detail);
  if (step.operation != kNoIndex) {
    json->Field("op", std::int64_t{step.operation});
  }
  if (step.fault != kNoIndex) json->Field("fault", std::int64_t{step.fault});
  if (step.role != kNoIndex) json->Field("role", std::int64_t{step.role});
  json->Field("weight", kWeights[step.weight]).End();
}

void WriteStories(const RunReport& r, JsonWriter* json) {
  json->Key("stories").Array();
  for (const ReportStory& story : r.stories) {
    json->Object().Field("title", story.title).Field("kind", story.kind);
    json->Field("from", Micros(story.from_ns));
    json->Field("to", Micros(story.to_ns));
    json->Field("subject", std::int64_t{story.subject});
    json->Field("wrong", story.error_label).Key("steps").Array();
    for (const ReportStep& step : story.steps) WriteStep(step, json);
    json->End().Key("copies").Array();
    for (const ReportWriteCopy& copy : story.copies) {
      json->Array().Int(copy.node);
      json->Int(copy.from_ns < 0 ? -1 : Micros(copy.from_ns));
      json->Int(copy.to_ns < 0 ? -1 : Micros(copy.to_ns));
      json->String(copy.loss_reason).End();
    }
    json->End().End();
  }
  json->End().Key("evidence").Array();
  for (const ReportEvidence& one : r.evidence) {
    json->Object().Field("text", one.text).Field("detail", one.detail);
    json->Key("view");
    WriteSpan(one.from_ns, one.to_ns, json);
    json->Field("command", one.command).End();
  }
  json->End();
}

void WriteTables(const RunReport& r, JsonWriter* json) {
  static constexpr const char* kResults[] = {"holds", "violated", "undecided",
                                             "noted"};
  json->Key("checks").Array();
  for (const ReportCheck& check : r.checks) {
    json->Object().Field("name", check.name);
    json->Field("result", kResults[check.result]);
    json->Field("guaranteed", check.guaranteed);
    json->Field("expected", check.expected).Field("summary", check.summary);
    json->Field("coverage", check.coverage);
    json->Field("proof", check.proof);
    json->End();
  }
  json->End().Key("settings").Array();
  for (const ReportSetting& setting : r.settings) {
    json->Array().String(setting.key).String(setting.value);
    json->String(setting.default_value).End();
  }
  json->End().Key("marks").Array();
  for (const auto& [name, count] : r.marks) {
    json->Array().String(name).Uint(count).End();
  }
  json->End();
}

void WriteNodeLines(const RunReport& r, Slice name, NodeValues values,
                    JsonWriter* json) {
  json->Key(name).Array();
  for (const NodeSeries& line :
       MergeIfTooMany(NodeSeriesOf(r, values, r.bucket_ns, r.buckets.size()))) {
    json->Array().String(line.name).Array();
    for (const std::int64_t value : line.values) json->Int(value);
    json->End().End();
  }
  json->End();
}

void WriteBuckets(const RunReport& r, JsonWriter* json) {
  json->Field("bucket", Micros(r.bucket_ns)).Key("buckets").Object();
  using B = const ReportBucket&;
  json->List("reads", r.buckets, &ReportBucket::reads);
  json->List("writes", r.buckets, &ReportBucket::writes);
  json->List("failed", r.buckets, &ReportBucket::failed);
  json->List("unknown", r.buckets, &ReportBucket::unknown);
  json->List("p50", r.buckets, [](B b) { return Micros(b.p50_ns); });
  json->List("p99", r.buckets, [](B b) { return Micros(b.p99_ns); });
  json->End().Key("outages").Array();
  for (const ReportOutage& outage : r.outages) {
    json->Object()
        .Field("reads", outage.is_read_outage)
        .Field("calls", outage.calls);
    json->Field("from", Micros(outage.from_ns))
        .Field("to", Micros(outage.to_ns));
    json->Field("length", ShortDuration(outage.length_ns())).End();
  }
  json->End().List("pace", r.pace).Field("lag_unit", r.lag_unit);
  WriteNodeLines(r, "lag", &ReportNodeCurve::lag, json);
  WriteNodeLines(r, "disk_queue", &ReportNodeCurve::disk_queue, json);
}

// Writes the row count and column lengths of a table to `json`, and its columns
// to `elements`.
void WriteTable(Slice name, std::size_t rows, const Columns& columns,
                JsonWriter* json, std::string* elements) {
  json->Key(name).Object().Field("n", std::uint64_t{rows});
  json->List("len", columns.lengths()).End();
  absl::StrAppend(elements, "<script type=\"text/plain\" id=\"", name, "\">",
                  columns.Packed(), "</script>\n");
}

}  // namespace

void WriteShards(const Scene& scene, JsonWriter* json) {
  json->Key("groups").Array();
  for (const SceneGroup& group : scene.groups) {
    json->Array().Uint(group.number).Array();
    for (const std::string& node : group.nodes) json->String(node);
    json->End().End();
  }
  json->End().Key("shards").Array();
  for (const SceneShards& shards : scene.shards) {
    json->Array().Int(Micros(shards.at_ns)).Uint(shards.group).Array();
    for (const SceneShards::Range& range : shards.ranges) {
      json->Array().String(range.begin).String(range.end);
      json->Int(range.state).End();
    }
    json->End().End();
  }
  json->End();
}

std::string PageData(const RunReport& report) {
  std::string document;
  std::string tables;
  JsonWriter json(&document);
  json.Object();
  WriteRun(report, &json);
  WriteFaults(report, &json);
  WriteStories(report, &json);
  WriteTables(report, &json);
  WriteBuckets(report, &json);
  WriteTable("ops", report.operations.size(), OperationColumns(report), &json,
             &tables);
  const Scene& scene = report.scene;
  WriteTable("msgs", scene.messages.size(), MessageColumns(report), &json,
             &tables);
  WriteTable("logs", scene.events.size(), LogColumns(report), &json, &tables);
  json.Key("scene");
  WriteSpan(report.scene_from_ns, report.scene_to_ns, &json);
  WriteShards(scene, &json);
  json.Field("unsure", scene.may_be_unsynced)
      .Field("sent", report.messages_sent)
      .End();
  return absl::StrCat(DataElement(document), tables);
}

}  // namespace wringer::reports
