#include "sim/harness/nemesis/sites.h"

#include <algorithm>
#include <iterator>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim::swarm {
namespace {

enum class Action : std::uint8_t { kPowerLoss, kError, kCrash, kStall };
constexpr std::uint64_t kActions = 4;
constexpr std::uint64_t kMaxStrikes = 3;  // in one run
constexpr std::uint64_t kMaxCallsOfTask = 3;

bool IsRare(const Site& site) { return site.count < 4 * kMaxStrikes; }

// A site must recur often enough for each strike to fire in its part of the
// load.
std::uint64_t StrikesAt(const Site& site) {
  if (site.phase != Site::Phase::kLoad) return 1;
  return std::clamp<std::uint64_t>(site.count / 4, 1, kMaxStrikes);
}

FaultSpec OnSameNode(std::string id, FaultKind kind, Nanos length) {
  FaultSpec fault;
  fault.id = std::move(id);
  fault.kind = kind;
  fault.nodes = {Target::Of(Role::kSame)};
  if (!InfoOf(kind).instant) fault.duration = NanosRange{length, length};
  return fault;
}

Nanos DownTime(Draw* draw, const Scenario& s) {
  return draw->LogUniform(20 * kMillisecond, s.run.length / 6);
}

// Replicas often hide what a single node loses, so all of them may die.
FaultSpec Death(Draw* draw, std::string id, FaultKind kind, const Scenario& s) {
  FaultSpec fault = OnSameNode(std::move(id), kind, DownTime(draw, s));
  if (draw->Percent(40)) fault.nodes = {Target::Of(Role::kAll)};
  if (kind == FaultKind::kPowerLoss && draw->Percent(65)) fault.keep = 0;
  return fault;
}

// A second kind of error could hide the first: if the rename after a failed
// sync fails too, the damaged file is never used.
IoCalls CallsAt(const Site& site) {
  if (site.is_read()) return {.read = true};
  if (site.is_write()) return {.write = true};
  if (site.is_sync()) {
    return {.sync = site.is_directory != true,
            .names = site.is_directory != false};
  }
  // To open a file may mean to create it, or to truncate it.
  return {.write = site.call.starts_with("open"), .names = true};
}

// A power loss then shows whether the failed call was taken for a success. A
// crash shows the opposite mistake: a change whose sync has failed is still
// there. The death comes either before a later call can repair the damage, or
// long after the error, when the program may have tried again.
std::vector<FaultSpec> IoError(Draw* draw, const std::string& id,
                               const Site& site, const Scenario& s) {
  constexpr Nanos kErrorLength = 100 * kMillisecond;
  const bool soon = draw->Percent(60);
  const Nanos delay = soon ? draw->LogUniform(5 * kMillisecond, kErrorLength)
                           : draw->Between(s.run.length / 8, s.run.length / 2);
  FaultSpec error = OnSameNode(id, FaultKind::kIoError, kErrorLength);
  if (site.file != ".") error.path = site.file;
  error.on = CallsAt(site);
  if (site.is_read()) return {error};
  // Only a sync fails in a way that the page cache hides. After other errors, a
  // power loss may undo the mistakes that the program has made since.
  const bool power = draw->Percent(site.is_sync() ? 65 : 30);
  FaultSpec death = OnSameNode(
      id + (power ? "-power" : "-crash"),
      power ? FaultKind::kPowerLoss : FaultKind::kCrash, DownTime(draw, s));
  if (power && draw->Percent(65)) death.keep = 0;
  Follows(error, FaultTrigger::Kind::kFault, delay, &death);
  if (soon || s.workload.clients == 0 || draw->Percent(40))
    return {error, death};
  // Further requests would write the lost pages again.
  FaultSpec idle = OnSameNode(id + "-idle", FaultKind::kPause, delay);
  idle.nodes = {Target::Of(Role::kClients)};
  Follows(error, FaultTrigger::Kind::kFault, 0, &idle);
  return {error, idle, death};
}

FaultSpec Stall(Draw* draw, std::string id, const Scenario& s) {
  return OnSameNode(std::move(id), FaultKind::kStall,
                    draw->LogUniform(5 * kMillisecond, s.run.length / 3));
}

FaultSpec StrikeAtMessage(Draw* draw, const std::string& id, const Site& site,
                          std::uint64_t round, const Scenario& s) {
  const std::uint64_t action = round % (site.may_stall ? 3 : 2);
  FaultSpec fault =
      action == 2
          ? Stall(draw, id, s)
          : Death(draw, id,
                  action == 0 ? FaultKind::kPowerLoss : FaultKind::kCrash, s);
  fault.trigger = TriggerAt(site);
  if (action != 2) {
    fault.trigger.after =
        draw->LogUniform(100 * kMicrosecond, 500 * kMillisecond);
  }
  return fault;
}

// How often one node can be expected to reach the site.
std::uint64_t CallsPerNode(const Site& site, const Scenario& s) {
  // Other seeds have less load than the probe run.
  const std::uint64_t margin = site.phase == Site::Phase::kLoad ? 2 : 1;
  return std::max<std::uint64_t>(1, site.count / s.cluster.nodes / margin);
}

// After a crash, the program reads what it has not synced, and may take that
// for durable. A later power loss shows it. After a stall, the files may lack
// what other threads did meanwhile, which any restart shows.
void AddLaterDeath(Draw* draw, const Site& site, const Scenario& s,
                   std::vector<FaultSpec>* faults) {
  const FaultSpec first = faults->back();
  const bool stall = first.kind == FaultKind::kStall;
  if ((first.kind != FaultKind::kCrash && !stall) || site.file == "socket" ||
      draw->Percent(50))
    return;
  FaultSpec& death = faults->emplace_back(OnSameNode(
      first.id + "-later", stall ? FaultKind::kCrash : FaultKind::kPowerLoss,
      DownTime(draw, s)));
  death.nodes = first.nodes;
  if (!stall) death.keep = 0;
  const Nanos earliest = s.run.length / (stall ? 300 : 30);
  Follows(first, FaultTrigger::Kind::kEnd,
          draw->LogUniform(earliest, s.run.length / 4), &death);
}

}  // namespace

std::string PatternOf(Slice path) {
  std::string pattern;
  while (!path.empty()) {
    const auto end = absl::c_find_if_not(
        path, [](unsigned char c) { return absl::ascii_isalnum(c); });
    const Slice word = path.substr(
        0, std::max<std::size_t>(1, std::size_t(end - path.begin())));
    absl::StrAppend(
        &pattern, word.find_first_of("0123456789") == Slice::npos ? word : "*");
    path.remove_prefix(word.size());
  }
  return pattern;
}

bool Site::is_write() const {
  constexpr Slice kWords[] = {"write", "truncate", "allocate",
                              "copy",  "splice",   "sendfile"};
  return absl::c_any_of(
      kWords, [this](Slice word) { return absl::StrContains(call, word); });
}

std::optional<bool> IsDirectory(const std::string& file,
                                const std::vector<Site>& all) {
  if (file == ".") return true;
  for (const Site& site : all) {
    if (site.file.starts_with(file + "/")) return true;
  }
  for (const Site& site : all) {
    if (site.file == file && site.is_write()) return false;
  }
  return std::nullopt;
}

bool PersistsChanges(const Site& sync, const std::vector<Site>& all) {
  return absl::c_any_of(all, [&](const Site& other) {
    const std::size_t slash = other.file.rfind('/');
    const std::string directory =
        slash == std::string::npos ? "." : other.file.substr(0, slash);
    return other.changes_file() && !other.is_sync() &&
           (other.file == sync.file || directory == sync.file);
  });
}

std::string NameOf(const Site& site) {
  return site.message.empty() ? absl::StrCat(site.call, " ", site.file)
                              : "log " + site.message;
}

FaultTrigger TriggerAt(const Site& site) {
  FaultTrigger trigger;
  const bool call = site.message.empty();
  trigger.kind = call ? FaultTrigger::Kind::kCall : FaultTrigger::Kind::kLog;
  trigger.text = call ? site.call : site.message;
  trigger.file = site.file;
  return trigger;
}

std::vector<FaultSpec> DrawStrike(Draw* draw, const std::string& id,
                                  const Site& site, std::uint64_t round,
                                  Nanos from, const Scenario& s) {
  if (!site.message.empty()) {
    std::vector faults = {StrikeAtMessage(draw, id, site, round, s)};
    faults[0].trigger.from = from;
    AddLaterDeath(draw, site, s, &faults);
    return faults;
  }
  auto action = Action(round % kActions);
  // A server may refuse to start on a failing disk, and a stall only delays it.
  if (site.phase == Site::Phase::kFirstStart) {
    action = round % 2 == 0 ? Action::kPowerLoss : Action::kCrash;
  }
  if (site.is_read()) action = Action::kError;
  if (action == Action::kError && !site.may_fail) action = Action::kPowerLoss;
  std::vector<FaultSpec> faults;
  if (action == Action::kStall) {
    faults = {Stall(draw, id, s)};
  } else if (action != Action::kError) {
    const bool power = action == Action::kPowerLoss;
    faults = {
        Death(draw, id, power ? FaultKind::kPowerLoss : FaultKind::kCrash, s)};
    if (IsRare(site) && round >= kActions && draw->Percent(60)) {
      // A rare call often begins a sequence of common ones, as when a log is
      // truncated and written again. The stall only marks the moment.
      faults.insert(
          faults.begin(),
          OnSameNode(id + "-reached", FaultKind::kStall, kMicrosecond));
      Follows(faults[0], FaultTrigger::Kind::kFault,
              draw->LogUniform(10 * kMicrosecond, 20 * kMillisecond),
              &faults[1]);
    } else if (draw->Percent(80)) {
      // Meanwhile the other threads may respond, as if the call were done.
      faults[0].trigger.after =
          draw->LogUniform(5 * kMillisecond, 200 * kMillisecond);
    }
  } else if (site.file == "socket") {
    faults = {OnSameNode(id, FaultKind::kResetConnections, 0)};
  } else {
    faults = IoError(draw, id, site, s);
  }
  FaultTrigger& trigger = faults[0].trigger;
  const Nanos after = trigger.after;
  trigger = TriggerAt(site);
  trigger.after = after;
  if (site.phase != Site::Phase::kFirstStart) trigger.from = from;
  // One task may make the same call several times. A strike at the next call
  // after a random time would hit only the first of them.
  trigger.count = draw->Count(
      1, std::uint32_t(std::min(CallsPerNode(site, s), kMaxCallsOfTask)));
  AddLaterDeath(draw, site, s, &faults);
  return faults;
}

std::vector<FaultSpec> DrawStrikes(std::uint64_t seed, const Site& site,
                                   std::uint64_t round, const Scenario& s) {
  Draw draw(seed, SwarmGroup::kSites);
  const Nanos length = s.run.length;
  std::vector<FaultSpec> faults;
  if (const std::uint64_t strikes = StrikesAt(site); strikes > 1) {
    const Nanos slot = length / Nanos(strikes);
    for (std::uint64_t i = 0; i < strikes; ++i) {
      const Nanos from = Nanos(i) * slot + draw.Between(slot / 4, slot * 3 / 4);
      absl::c_move(DrawStrike(&draw, absl::StrCat("site-", i + 1), site,
                              round * strikes + i, from, s),
                   std::back_inserter(faults));
    }
    return faults;
  }
  const Nanos from = site.phase == Site::Phase::kRecovery
                         ? draw.Between(length / 8, length / 2)
                         : 0;
  // A short sweep visits a site only once. The sites around a sync get power
  // losses anyway.
  if (site.is_sync() && site.phase == Site::Phase::kLoad) round ^= 1;
  faults = DrawStrike(&draw, "site", site, round, from, s);
  faults[0].trigger.count =
      std::uint64_t(draw.LogUniform(1, std::int64_t(CallsPerNode(site, s))));
  if (site.phase == Site::Phase::kRecovery) {
    // As in the probe run. It is short, so that the load outlasts the recovery.
    FaultSpec restart = OnSameNode(
        "restart", draw.Percent(50) ? FaultKind::kCrash : FaultKind::kPowerLoss,
        20 * kMillisecond);
    restart.nodes = {Target::Of(Role::kAll)};
    restart.trigger.at = from;
    faults.insert(faults.begin(), restart);
  }
  return faults;
}

}  // namespace wringer::sim::swarm
