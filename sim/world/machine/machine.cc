#include "sim/world/machine/machine.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/check.h"
#include "sim/world/disk/crash_states.h"
#include "sim/world/disk/world_binding.h"
#include "sim/world/machine/watched_files.h"

namespace wringer::sim {

Machine::Machine(MachineContext parts, NodeId id, const DiskOptions& disk)
    : context_(std::move(parts)),
      runtime_(context_.world, id),
      disk_(MakeDisk(context_.world, disk)),
      node_disk_(disk_.get()) {}

void Machine::Boot(absl::FunctionRef<void(env::Env*)> start) {
  WR_CHECK(!up());
  const WorldScope scope(context_.world, id());
  runtime_.Boot();
  bus_ = std::make_unique<SimBus>(context_.network, &runtime_);
  files_ = MakeFileSystem(disk_.get(), &runtime_);
  FileWatch watch{.hook = {}, .world = context_.world};
  if (context_.on_disk_event) {
    watch.hook = [this](FaultEvent event) {
      context_.on_disk_event(event, id());
    };
  }
  if (context_.before_disk_call) {
    watch.before = [this](Slice call, Slice path) {
      if (up()) context_.before_disk_call(&runtime_, call, path);
    };
  }
  if (context_.trace->enabled(env::Component::kDisk))
    watch.trace = context_.trace;
  if (watch.hook || watch.before || watch.trace != nullptr) {
    files_ = WatchFiles(std::move(files_), std::move(watch));
  }
  env_ = env::Env{.self = id(),
                  .clock = &runtime_,
                  .fibers = &runtime_,
                  .files = files_.get(),
                  .bus = bus_.get(),
                  .cpu = &runtime_,
                  .trace = context_.trace,
                  .random_seed = context_.world->seed(),
                  .entropy = runtime_.Entropy()};
  start(&env_);
  if (context_.trace->enabled(env::Component::kNode)) {
    context_.trace->Log(env::Component::kNode, "node.boot", "");
  }
}

NodeCrashReport Machine::Kill(CrashType death, const PowerLossChoice& choice,
                              absl::FunctionRef<void()> destroy) {
  WR_CHECK(up());
  NodeCrashReport report;
  const std::uint64_t lost_before = context_.network->stats().lost;
  runtime_.Fence();
  bus_->Fence();
  report.messages_lost = context_.network->stats().lost - lost_before;
  ApplyCrashToDisk(death, choice, &report);
  const WorldScope scope(context_.world, id());
  runtime_.UnwindFibers();
  destroy();
  files_.reset();
  bus_.reset();
  runtime_.CheckNothingLeft();
  return report;
}

void Machine::ApplyCrashToDisk(CrashType death, const PowerLossChoice& choice,
                               NodeCrashReport* report) {
  switch (death) {
    case CrashType::kProcess:
      disk_->ProcessKill();
      node_disk_.NoteKill();
      break;
    case CrashType::kPowerLoss:
    case CrashType::kOsCrash: {
      const bool power = death == CrashType::kPowerLoss;
      DurableImage before;
      if (context_.on_disk_crash) before = disk_->VisibleImage();
      const CrashReport crash =
          power ? LosePower(choice, report)
                : disk_->OsCrash(
                      {.keep_ppm = static_cast<std::int32_t>(choice.keep),
                       .random_key = choice.random_key});
      node_disk_.NoteCrash(crash);
      report->units_lost = crash.units_lost;
      report->bytes_lost = crash.bytes_lost;
      report->sectors_torn = crash.sectors_torn + crash.sectors_corrupted;
      TraceCrash(power ? "disk.power_loss" : "disk.os_crash", crash);
      if (context_.on_disk_crash &&
          crash.units_lost + crash.sectors_corrupted > 0)
        context_.on_disk_crash(std::move(before), crash);
      break;
    }
    case CrashType::kWipe: {
      const WipeReport wipe = disk_->Wipe();
      report->files = wipe.files;
      report->files_erased = wipe.files_erased;
      context_.trace->Log(
          env::Component::kDisk, "disk.wipe",
          absl::StrCat(wipe.files_erased, " of ", wipe.files, " files erased"));
      break;
    }
  }
}

CrashReport Machine::LosePower(const PowerLossChoice& choice,
                               NodeCrashReport* report) {
  if (choice.state == 0) {
    return disk_->PowerLoss({.keep_ppm = static_cast<std::int32_t>(choice.keep),
                             .random_key = choice.random_key});
  }
  std::vector<CrashUnit> units = disk_->PendingUnits();
  const CrashStates states = LegalCrashStates(
      disk_->options().profile, units, kMaxCrashStates, choice.random_key);
  report->crash_states = states.kept.size();
  const std::uint64_t chosen = std::min(choice.state, report->crash_states);
  KeepUnits(states.kept[chosen - 1], &units);
  return disk_->PowerLossWithSurvivors(units);
}

void Machine::TraceCrash(Slice event, const CrashReport& crash) const {
  if (!context_.trace->enabled(env::Component::kDisk)) return;
  std::string text = absl::StrCat(crash.units_lost, " of ", crash.units,
                                  " unsynced changes lost");
  if (crash.units_lost > 0) {
    if (crash.bytes_lost > 0)
      absl::StrAppend(&text, ", ", crash.bytes_lost, " B");
    absl::StrAppend(&text, ", in ", absl::StrJoin(crash.files, " "));
  }
  context_.trace->Log(env::Component::kDisk, event, text);
  for (const auto& [path, lost, kept, lost_size] : crash.losses) {
    std::vector<std::string> parts;
    if (lost.to > 0) {
      parts.push_back(
          absl::StrCat("lost writes in bytes ", lost.from, "..", lost.to));
    }
    if (lost_size) {
      parts.push_back(
          absl::StrCat("lost an unsynced size change to ", *lost_size, " B"));
    }
    if (kept.to > 0) {
      parts.push_back(absl::StrCat("kept unsynced writes in bytes ", kept.from,
                                   "..", kept.to));
    }
    context_.trace->Log(env::Component::kDisk, "disk.file_loss",
                        absl::StrCat(path, " ", absl::StrJoin(parts, ", ")));
  }
}

}  // namespace wringer::sim
