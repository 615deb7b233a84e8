#include "sim/campaign/findings_file.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "reports/history/json_reader.h"
#include "reports/history/json_writer.h"
#include "sim/scenario/file/read_file.h"

namespace wringer::sim {
namespace {

using reports::Json;

constexpr char kFindingsFormat[] = "wringer-findings-1";

std::string Text(const Json& object, const char* name) {
  const Json* value = object.Find(name);
  return value != nullptr && value->type == Json::Type::kString ? value->text
                                                                : "";
}

std::uint64_t Number(const Json& object, const char* name) {
  std::uint64_t number = 0;
  if (const Json* value = object.Find(name)) (void)value->GetUint(&number);
  return number;
}

FailureKind ReadKind(const Json& object) {
  FailureKind kind;
  kind.violation = Text(object, "violation");
  kind.fingerprint = Text(object, "fingerprint");
  kind.rule = Text(object, "rule");
  kind.role = Text(object, "role");
  kind.phase = Text(object, "phase");
  kind.message = Text(object, "message");
  kind.circumstance = Text(object, "circumstance");
  kind.scenario = Text(object, "scenario");
  kind.summary = Text(object, "summary");
  const std::string seed = Text(object, "seed");
  if (seed.size() > 2) {
    (void)absl::SimpleHexAtoi(Slice(seed).substr(2), &kind.seed);
  }
  kind.count = Number(object, "count");
  const Json* also = object.Find("also");
  kind.lists_also = also != nullptr;
  if (also != nullptr) {
    for (const Json& id : also->items) kind.also.emplace(id.text, 0);
  }
  if (const Json* scenarios = object.Find("scenarios")) {
    for (const Json& path : scenarios->items) {
      FailureKind& place = kind.places.emplace_back();
      place.scenario = path.text;
      const Json* rates = object.Find("rates");
      const Json* rate = rates != nullptr ? rates->Find(path.text) : nullptr;
      if (rate == nullptr) continue;
      place.count = Number(*rate, "failed");
      place.scenario_runs = Number(*rate, "runs");
    }
  }
  return kind;
}

// Merges per-scenario entries of one kind into a single FailureKind.
FailureKind In(std::vector<FailureKind> places) {
  FailureKind part;
  for (const FailureKind& place : places) part.Merge(place);
  part.places = std::move(places);
  return part;
}

bool Shows(const FailureKind& kind, const std::string& scenario) {
  return std::any_of(
      kind.places.begin(), kind.places.end(),
      [&](const FailureKind& place) { return place.scenario == scenario; });
}

// True if `id`, an entry of RunRecord::also, names this failure.
bool IsNamed(const FailureKind& kind, Slice id) {
  if (!absl::ConsumePrefix(&id, kind.violation)) return false;
  if (!absl::ConsumePrefix(&id, ": "))
    return id.empty() && kind.message.empty();
  return id == (kind.message.empty() ? kind.circumstance : kind.message);
}

// A run is filed under its first violation. So a known failure could hide a new
// violation of the same run. Returns a text about that violation, or "".
std::string NewViolation(const FailureKind& place,
                         const std::map<std::string, FailureKind>& before) {
  for (const auto& violation : place.also) {
    const std::string& id = violation.first;
    const bool known = std::ranges::any_of(before, [&](const auto& entry) {
      const FailureKind& kind = entry.second;
      return !kind.lists_also || (Shows(kind, place.scenario) &&
                                  (kind.violation == id || IsNamed(kind, id) ||
                                   kind.also.contains(id)));
    });
    if (known) continue;
    return absl::StrCat("now also ", id, " (seed ", SeedName(violation.second),
                        "); ");
  }
  return "";
}

// True if the failure rate has at least doubled, and chance explains that with
// a probability below 0.001 (Fisher's exact test, one-sided).
bool IsMoreFrequent(const FailureKind& now, const FailureKind& before) {
  using Wide = __int128;
  constexpr Wide kOdds = 999;
  constexpr std::uint64_t kMaxRuns = std::uint64_t{1} << 32;  // or it overflows
  if (now.count > now.scenario_runs || before.count >= before.scenario_runs ||
      std::max(now.scenario_runs, before.scenario_runs) > kMaxRuns) {
    return false;
  }
  const Wide failed = now.count;
  const Wide runs = now.scenario_runs;
  const Wide old_runs = before.scenario_runs;
  if (failed * old_runs < 2 * runs * before.count) return false;
  // P(k) is the probability that k of all failures are in the new runs, in
  // units of P(failed) / kOne. P(k + 1) / P(k) = up(k) / down(k).
  constexpr Wide kOne = 1'000'000;
  const Wide all = failed + before.count;
  const auto up = [&](Wide k) { return (all - k) * (runs - k); };
  const auto down = [&](Wide k) { return (k + 1) * (old_runs - all + k + 1); };
  Wide as_many = 0;
  for (Wide k = failed, p = kOne; p > 0; ++k) {
    as_many += p;
    p = p * up(k) / down(k);
  }
  Wide fewer = 0;
  for (Wide k = failed - 1, p = kOne; k >= 0 && p > 0; --k) {
    p = p * down(k) / up(k);
    fewer += p;
    if (fewer > kOdds * as_many) return true;
  }
  return false;
}

// A second bug with the same symptom shows only in the failure rate. Returns a
// text about that rate, or "".
std::string HigherRate(const FailureKind& place, const FailureKind& known) {
  for (const FailureKind& old : known.places) {
    if (old.scenario != place.scenario || !IsMoreFrequent(place, old)) continue;
    return absl::StrCat("now in ", place.count, " of ", place.scenario_runs,
                        " runs, previously in ", old.count, " of ",
                        old.scenario_runs, "; ");
  }
  return "";
}

}  // namespace

Slice KindStatusName(KindStatus status) {
  switch (status) {
    case KindStatus::kNew:
      return "new";
    case KindStatus::kOngoing:
      return "ongoing";
    case KindStatus::kGone:
      break;
  }
  return "gone";
}

std::string ComparedKind::Id() const {
  return absl::StrCat(kind.Name(), new_elsewhere ? "-ongoing" : "");
}

std::vector<ComparedKind> CompareKinds(
    const std::map<std::string, FailureKind>& now,
    const std::map<std::string, FailureKind>& before) {
  std::vector<ComparedKind> fresh;
  std::vector<ComparedKind> ongoing;
  for (const auto& [name, kind] : now) {
    const auto known = before.find(name);
    if (known == before.end()) {
      fresh.push_back({KindStatus::kNew, kind});
      continue;
    }
    std::vector<FailureKind> added;
    std::vector<FailureKind> old;
    // Baselines written by older builds do not list scenarios.
    const bool listed = !known->second.places.empty();
    for (const FailureKind& place : kind.places) {
      const bool shown = !listed || Shows(known->second, place.scenario);
      const std::string worse =
          shown ? NewViolation(place, before) + HigherRate(place, known->second)
                : "the baseline has it only for other scenarios; ";
      (shown && worse.empty() ? old : added)
          .emplace_back(place)
          .summary.insert(0, worse);
    }
    if (added.empty()) {
      ongoing.push_back({KindStatus::kOngoing, kind});
      continue;
    }
    if (!old.empty()) {
      ongoing.push_back({KindStatus::kOngoing, In(std::move(old)), true});
    }
    fresh.push_back({KindStatus::kNew, In(std::move(added))});
  }
  fresh.insert(fresh.end(), ongoing.begin(), ongoing.end());
  for (const auto& [name, kind] : before) {
    const auto hides = [&old = kind](const auto& entry) {
      return std::ranges::any_of(entry.second.also, [&](const auto& one) {
        return IsNamed(old, one.first);
      });
    };
    if (now.contains(name) || std::ranges::any_of(now, hides)) continue;
    fresh.push_back({KindStatus::kGone, kind});
  }
  return fresh;
}

std::string FindingsJson(const std::vector<ComparedKind>& kinds,
                         std::uint64_t runs) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", kFindingsFormat).Field("runs", runs);
  json.Key("kinds").Array();
  for (const auto& [status, kind, new_elsewhere] : kinds) {
    json.Object().Field("name", kind.Name());
    json.Field("status", KindStatusName(status));
    json.Field("violation", kind.violation);
    json.Field("fingerprint", kind.fingerprint);
    json.Field("rule", kind.rule).Field("role", kind.role);
    json.Field("phase", kind.phase).Field("message", kind.message);
    json.Field("circumstance", kind.circumstance).Field("count", kind.count);
    json.Field("scenario", kind.scenario).Key("scenarios").Array();
    for (const FailureKind& place : kind.places) json.String(place.scenario);
    json.End().Key("rates").Object();
    for (const FailureKind& place : kind.places) {
      json.Key(place.scenario).Object().Field("failed", place.count);
      json.Field("runs", place.scenario_runs).End();
    }
    json.End().Key("also").Array();
    for (const auto& [id, seed] : kind.also) json.String(id);
    json.End();
    json.Field("seed", SeedName(kind.seed));
    json.Field("summary", kind.summary).End();
  }
  json.End().End();
  return out + "\n";
}

absl::StatusOr<std::map<std::string, FailureKind>> ReadFindings(
    const std::string& path) {
  std::error_code error;
  const std::string file_path = std::filesystem::is_directory(path, error)
                                    ? absl::StrCat(path, "/findings.json")
                                    : path;
  WR_ASSIGN_OR_RETURN(const std::string text, ReadWholeFile(file_path));
  const absl::StatusOr<Json> json = reports::ParseJson(text);
  if (!json.ok() || Text(*json, "format") != kFindingsFormat ||
      json->Find("kinds") == nullptr) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", file_path, "\" is not a sweep's findings.json"));
  }
  std::map<std::string, FailureKind> kinds;
  for (const Json& object : json->Find("kinds")->items) {
    if (Text(object, "status") == KindStatusName(KindStatus::kGone)) continue;
    FailureKind kind = ReadKind(object);
    const auto [known, added] = kinds.try_emplace(kind.Name(), kind);
    if (added) continue;
    // A kind is listed twice if it has a new and an ongoing part. Merge them.
    known->second.count += kind.count;
    known->second.also.merge(kind.also);
    std::vector<FailureKind>& places = known->second.places;
    places.insert(places.end(), kind.places.begin(), kind.places.end());
  }
  return kinds;
}

}  // namespace wringer::sim
