#include "sim/campaign/run_record.h"

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/crc32c.h"
#include "reports/history/json_reader.h"
#include "reports/history/json_writer.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

using reports::Json;
using reports::JsonWriter;

constexpr char kRecordFormat[] = "wringer-record-2";
// Written by 0.3. It has the names of violations instead of signatures.
constexpr char kFirstRecordFormat[] = "wringer-record-1";
// The "verdict" of a record whose run shows its expected violation.
constexpr char kExpectedViolation[] = "expected-violation";
constexpr char kCrcField[] = ",\"crc\":\"";
// The end of a line: kCrcField, 8 hex digits, a quote and a brace.
constexpr std::size_t kCrcSuffixBytes = sizeof(kCrcField) - 1 + 8 + 2;

void WriteCounts(const NamedCounts& counts, JsonWriter* json) {
  json->Object();
  for (const auto& [name, count] : counts) json->Field(name, count);
  json->End();
}

NamedCounts ReadCounts(const Json* object) {
  NamedCounts counts;
  if (object == nullptr) return counts;
  for (std::size_t i = 0; i < object->names.size(); ++i) {
    std::uint64_t count = 0;
    if (object->items[i].GetUint(&count)) {
      counts.emplace_back(object->names[i], count);
    }
  }
  return counts;
}

std::vector<std::string> ReadTexts(const Json* array) {
  std::vector<std::string> texts;
  if (array == nullptr) return texts;
  for (const Json& item : array->items) texts.push_back(item.text);
  return texts;
}

void WriteFaults(const RunRecord& record, JsonWriter* json) {
  json->Object();
  for (const auto& [kind, n] : record.faults) {
    json->Key(kind).Array().Uint(n.planned).Uint(n.fired);
    json->Uint(n.effective).Uint(n.masked).End();
  }
  json->End();
}

void ReadFaults(const Json* object, RunRecord* record) {
  if (object == nullptr) return;
  for (std::size_t i = 0; i < object->names.size(); ++i) {
    const std::vector<Json>& four = object->items[i].items;
    FaultCounts n;
    if (four.size() == 4 && four[0].GetUint(&n.planned) &&
        four[1].GetUint(&n.fired) && four[2].GetUint(&n.effective) &&
        four[3].GetUint(&n.masked)) {
      record->faults.emplace_back(object->names[i], n);
    }
  }
}

void ReadCoverage(const Json* object, RunCoverage* coverage) {
  if (object == nullptr || object->items.size() != 2) return;
  object->items[0].GetUint(&coverage->responses);
  object->items[1].GetUint(&coverage->judged);
}

// Each site is an array: service, call, text, visits, and those at the start.
void WriteReachedSites(const RunRecord& record, JsonWriter* json) {
  json->Array();
  for (const swarm::Site& site : record.reached) {
    json->Array().String(site.service).String(site.call).String(site.pattern);
    json->Uint(site.visits).Uint(site.visits_before_load).End();
  }
  json->End();
}

void ReadReachedSites(const Json* array, RunRecord* record) {
  if (array == nullptr) return;
  for (const Json& row : array->items) {
    const std::vector<Json>& five = row.items;
    if (five.size() != 5) continue;
    swarm::Site site{five[0].text, five[1].text, five[2].text};
    if (five[3].GetUint(&site.visits) &&
        five[4].GetUint(&site.visits_before_load))
      record->reached.push_back(std::move(site));
  }
}

// Each package is an array: program, package, functions, and the reached ones.
void WriteFunctions(const RunRecord& record, JsonWriter* json) {
  json->Array();
  for (const ReachedFunctions& one : record.new_functions) {
    json->Array()
        .String(one.program)
        .String(one.package)
        .Uint(one.function_count);
    for (const std::uint32_t number : one.reached) json->Uint(number);
    json->End();
  }
  json->End();
}

void ReadFunctions(const Json* environment, RunRecord* record) {
  const Json* array =
      environment ? environment->Find("new_functions") : nullptr;
  if (array == nullptr) return;
  for (const Json& package : array->items) {
    const std::vector<Json>& items = package.items;
    if (items.size() < 3) continue;
    ReachedFunctions one{items[0].text, items[1].text, 0, {}};
    items[2].GetUint(&one.function_count);
    for (std::size_t i = 3; i < items.size(); ++i) {
      std::uint64_t number = 0;
      if (items[i].GetUint(&number))
        one.reached.push_back(std::uint32_t(number));
    }
    record->new_functions.push_back(std::move(one));
  }
}

void ReadSignatures(const Json& object, RunRecord* record) {
  const auto read = [](const Json& value) {
    if (value.type != Json::Type::kString) return ReadSignature(value);
    // The first format has "RULE" or "RULE: MESSAGE".
    return Signature{.rule = value.text.substr(0, value.text.find(": "))};
  };
  const Json* signature = object.Find("signature");
  if (signature == nullptr) signature = object.Find("violation");
  if (signature != nullptr) record->signature = read(*signature);
  if (const Json* also = object.Find("also")) {
    for (const Json& other : also->items) record->also.push_back(read(other));
  }
}

// Reads members of one JSON object. After a missing or invalid one, ok() is
// false.
class Reader {
 public:
  explicit Reader(const Json* object) : object_(object) {}
  bool ok() const { return ok_; }

  std::string Text(const char* name) {
    const Json* value = Member(name);
    if (value == nullptr || value->type != Json::Type::kString) {
      ok_ = false;
      return "";
    }
    return value->text;
  }
  std::uint64_t Count(const char* name) {
    std::uint64_t count = 0;
    const Json* value = Member(name);
    if (value == nullptr || !value->GetUint(&count)) ok_ = false;
    return count;
  }
  std::int64_t Number(const char* name) {
    std::int64_t number = 0;
    const Json* value = Member(name);
    if (value == nullptr || !value->GetInt(&number)) ok_ = false;
    return number;
  }
  std::uint64_t Hex(const char* name) {
    std::uint64_t number = 0;
    if (!absl::SimpleHexAtoi(Text(name), &number)) ok_ = false;
    return number;
  }

 private:
  const Json* Member(const char* name) const {
    return object_ == nullptr ? nullptr : object_->Find(name);
  }
  const Json* const object_;
  bool ok_ = true;
};

bool FindVerdict(Slice name, RunVerdict* verdict) {
  if (name == kExpectedViolation) name = RunVerdictName(RunVerdict::kPassed);
  for (const RunVerdict v :
       {RunVerdict::kPassed, RunVerdict::kFailed, RunVerdict::kInconclusive,
        RunVerdict::kKnownFailure}) {
    if (RunVerdictName(v) != name) continue;
    *verdict = v;
    return true;
  }
  return false;
}

}  // namespace

Slice RunVerdictName(RunVerdict verdict) {
  switch (verdict) {
    case RunVerdict::kPassed:
      return "passed";
    case RunVerdict::kFailed:
      return "failed";
    case RunVerdict::kKnownFailure:
      return "known";
    case RunVerdict::kInconclusive:
      break;
  }
  return "inconclusive";
}

void FaultCounts::Add(const FaultCounts& more) {
  planned += more.planned;
  fired += more.fired;
  effective += more.effective;
  masked += more.masked;
}

std::string SeedName(std::uint64_t seed) {
  return absl::StrFormat("0x%x", seed);
}

std::string EncodeRecord(const RunRecord& r) {
  std::string line;
  JsonWriter json(&line);
  json.Object().Field("format", kRecordFormat);
  json.Field("scenario", r.scenario).Field("identity", r.identity);
  json.Field("seed", SeedName(r.seed)).Field("build", r.build);
  const bool expected = r.verdict == RunVerdict::kPassed && !r.expected.empty();
  json.Field("verdict",
             expected ? Slice(kExpectedViolation) : RunVerdictName(r.verdict));
  json.Field("violation", r.signature.rule);
  if (!r.expected.empty()) json.Field("expected", r.expected);
  if (!r.signature.rule.empty()) {
    json.Field("fingerprint", FingerprintOf(r.signature));
    WriteSignature(r.signature, &json.Key("signature"));
    json.Key("also").Array();
    for (const Signature& other : r.also) WriteSignature(other, &json);
    json.End();
  }
  if (!r.known.empty()) json.Field("known", r.known);
  if (r.severity > 0) json.Field("severity", r.severity);
  json.Field("summary", r.summary).Field("model", r.model);
  json.Key("coverage").Array().Uint(r.coverage.responses);
  json.Uint(r.coverage.judged).End().Key("digest").Hex(r.digest);
  json.Field("events", r.events).Field("operations", r.operations);
  json.Field("operations_ok", r.operations_ok);
  json.Field("simulated_ns", r.simulated_ns).Key("faults");
  WriteFaults(r, &json);
  if (!r.untested.empty()) json.Field("untested", r.untested);
  if (r.slow) json.Field("slow", std::uint64_t{1});
  json.Key("checks");
  WriteCounts(r.checks, &json);
  if (!r.assertions.empty()) {
    json.Key("assertions");
    WriteCounts(r.assertions, &json);
  }
  if (!r.violated.empty()) json.Field("violated", r.violated);
  if (!r.allowed.empty()) json.Field("allowed", r.allowed);
  json.Key("waivers");
  WriteCounts(r.waivers, &json);
  if (!r.caveats.empty()) json.Field("caveats", r.caveats);
  if (!r.steps.empty()) json.Field("steps", r.steps);
  if (!r.missed_steps.empty()) {
    json.Key("missed_steps").Object();
    for (const auto& [id, why] : r.missed_steps) json.Field(id, why);
    json.End();
  }
  if (!r.sites.empty()) {
    json.Key("sites");
    WriteCounts(r.sites, &json);
  }
  if (!r.reached.empty()) WriteReachedSites(r, &json.Key("reached"));
  json.Key("marks");
  WriteCounts(r.marks, &json);
  json.Key("mutants");
  WriteCounts(r.mutants, &json);
  json.Key("environment").Object().Field("real_ns", r.real_ns);
  json.Field("cpu_ns", r.cpu_ns)
      .Field("probe_cpu_ns", r.probe_cpu_ns)
      .Field("worker", r.worker);
  if (!r.new_functions.empty()) {
    json.Key("new_functions");
    WriteFunctions(r, &json);
  }
  json.End().End();
  line.pop_back();  // the CRC is the last field
  const std::uint32_t crc = Crc32c(line);
  absl::StrAppend(&line, kCrcField, absl::StrFormat("%08x", crc), "\"}");
  return line;
}

absl::StatusOr<RunRecord> DecodeRecord(Slice line) {
  if (line.size() <= kCrcSuffixBytes) return absl::DataLossError("too short");
  const Slice body = line.substr(0, line.size() - kCrcSuffixBytes);
  const Slice tail = line.substr(body.size());
  const std::string expected =
      absl::StrCat(kCrcField, absl::StrFormat("%08x", Crc32c(body)), "\"}");
  if (tail != Slice(expected)) return absl::DataLossError("checksum differs");
  const absl::StatusOr<Json> json = reports::ParseJson(line);
  if (!json.ok()) return json.status();
  Reader in(&*json);
  const bool is_first_format = in.Text("format") == kFirstRecordFormat;
  if (!is_first_format && in.Text("format") != kRecordFormat) {
    return absl::InvalidArgumentError("a record has an unsupported format");
  }
  RunRecord r;
  r.scenario = in.Text("scenario");
  r.identity = in.Text("identity");
  const std::string seed = in.Text("seed");
  const bool known = absl::StartsWith(seed, "0x") &&
                     absl::SimpleHexAtoi(Slice(seed).substr(2), &r.seed) &&
                     FindVerdict(in.Text("verdict"), &r.verdict);
  r.build = in.Text("build");
  if (json->Find("expected") != nullptr) r.expected = in.Text("expected");
  ReadSignatures(*json, &r);
  r.known = ReadTexts(json->Find("known"));
  r.steps = ReadTexts(json->Find("steps"));
  if (json->Find("severity") != nullptr) r.severity = in.Count("severity");
  r.summary = in.Text("summary");
  r.model = in.Text("model");
  ReadCoverage(json->Find("coverage"), &r.coverage);
  r.digest = in.Hex("digest");
  r.events = in.Count("events");
  r.operations = in.Count("operations");
  r.operations_ok = in.Count("operations_ok");
  r.simulated_ns = in.Number("simulated_ns");
  ReadFaults(json->Find("faults"), &r);
  if (json->Find("untested") != nullptr) r.untested = in.Text("untested");
  r.slow = json->Find("slow") != nullptr;
  r.checks = ReadCounts(json->Find("checks"));
  r.waivers = ReadCounts(json->Find("waivers"));
  r.assertions = ReadCounts(json->Find("assertions"));
  r.violated = ReadTexts(json->Find("violated"));
  r.allowed = ReadTexts(json->Find("allowed"));
  r.caveats = ReadTexts(json->Find("caveats"));
  if (const Json* missed = json->Find("missed_steps")) {
    for (std::size_t i = 0; i < missed->names.size(); ++i) {
      r.missed_steps.emplace_back(missed->names[i], missed->items[i].text);
    }
  }
  r.sites = ReadCounts(json->Find("sites"));
  ReadReachedSites(json->Find("reached"), &r);
  r.marks = ReadCounts(json->Find("marks"));
  r.mutants = ReadCounts(json->Find("mutants"));
  Reader host(json->Find("environment"));
  r.real_ns = host.Number("real_ns");
  r.cpu_ns = host.Number("cpu_ns");
  if (!is_first_format) r.probe_cpu_ns = host.Number("probe_cpu_ns");
  r.worker = host.Number("worker");
  ReadFunctions(json->Find("environment"), &r);
  if (!known || !in.ok() || !host.ok()) {
    return absl::InvalidArgumentError("a record lacks a field");
  }
  return r;
}

}  // namespace wringer::sim
