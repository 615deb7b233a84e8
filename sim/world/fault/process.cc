// crash, power-loss, os-crash, wipe: kill the node, and restart it when the
// fault ends. pause: the node runs nothing while time passes for the others.
// For guests, also stall, shutdown, recreate, reset-connections and
// kill-process.
#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/counted.h"
#include "sim/world/fault/injector.h"

namespace wringer::sim {
namespace {

// Appends text such as "3 messages lost", unless `count` is 0.
void AppendCountText(std::string* text, std::uint64_t count, Slice one,
                     Slice many) {
  if (count == 0) return;
  absl::StrAppend(text, text->empty() ? "" : ", ", count, " ",
                  count == 1 ? one : many);
}

CrashType CrashTypeOf(FaultKind kind) {
  if (kind == FaultKind::kPowerLoss) return CrashType::kPowerLoss;
  if (kind == FaultKind::kOsCrash) return CrashType::kOsCrash;
  return kind == FaultKind::kWipe ? CrashType::kWipe : CrashType::kProcess;
}

// Returns the worst of the states into which the faults put the node.
NodeState StateOf(const NodeFaults& faults) {
  NodeState state = NodeState::kRunning;
  for (const FaultSpec* fault : faults.all()) {
    state = std::max(state, InfoOf(fault->kind).resulting_state);
  }
  return state;
}

class CrashInjector : public Injector {
 public:
  explicit CrashInjector(const InjectorContext& context) : context_(context) {}

  void Begin() override {
    FaultTarget& cluster = *context_.cluster;
    const FaultSpec& fault = context_.fault->pinned;
    for (const NodeId node : context_.fault->nodes) {
      NodeFaults& faults = context_.FaultsOn(node);
      if (wipes() && faults.Has(FaultKind::kForeignDisk)) {
        RecordMaskReason(node, " had the disk of another node");
        continue;
      }
      if (recreates() && !cluster.IsContainer(node)) {
        RecordMaskReason(node, " is not a container");
        continue;
      }
      const bool reaches = CanAffect(node);
      faults.Add(&fault);
      down_.push_back(node);
      if (!reaches) {
        RecordMaskReason(node, " was already down");
        already_down_.push_back(node);
        continue;
      }
      ended_process_ |= cluster.Up(node);
      if (shuts_down()) {
        cluster.Terminate(node);
        continue;
      }
      const NodeCrashReport report = cluster.Kill(
          node, CrashTypeOf(fault.kind),
          {.random_key = RandomKey(context_.random_key,
                                   PurposeId("fault.death"), node.value()),
           .keep = fault.keep,
           .state = fault.state});
      total_.messages_lost += report.messages_lost;
      total_.log_entries_lost += report.log_entries_lost;
      total_.units_lost += report.units_lost;
      total_.bytes_lost += report.bytes_lost;
      total_.sectors_torn += report.sectors_torn;
      total_.crash_states += report.crash_states;
      total_.files_erased += report.files_erased;
      if (wipes() && report.files == 0) RecordMaskReason(node, " had no files");
      if (wipes() && cluster.NoteDiskReplaced(node, /*old_copy=*/false)) {
        ++silent_losses_;
      }
    }
  }

  void End() override {
    prolonged_ = CountProlongedOutages();
    for (const NodeId node : down_) {
      NodeFaults& faults = context_.FaultsOn(node);
      if (IsOldestCrash(faults)) faults.oldest_crash_ended = now();
      faults.Remove(&context_.fault->pinned);
      if (shuts_down() && context_.cluster->Up(node)) {
        // A container keeps the rest of its grace period.
        if (context_.cluster->IsContainer(node)) {
          stopping_.push_back(node);
          continue;
        }
        context_.cluster->Kill(node, CrashType::kProcess, {});
      }
      RestartIfDown(node);
    }
  }

  void OnNodeDown(NodeId node) override {
    if (std::erase(stopping_, node) == 0) return;
    const auto bring_back = [](void* self, std::uint64_t id) {
      static_cast<CrashInjector*>(self)->RestartIfDown(
          NodeId(std::uint32_t(id)));
    };
    context_.cluster->world().Schedule({.at = now(),
                                        .kind = EventKind::kCluster,
                                        .fn = bring_back,
                                        .object = this,
                                        .arg = node.value()});
  }

  FaultEffect effect() const override {
    FaultEffect effect;
    // Killing a node always counts as an effect. A wipe counts only if it
    // erased at least one file.
    const std::uint64_t killed = down_.size() - already_down_.size();
    const std::uint64_t prolonged = prolonged_ + CountProlongedOutages();
    effect.count = (wipes() ? total_.files_erased : killed) + prolonged;
    effect.lost_on_disk = total_.units_lost + total_.sectors_torn;
    effect.silent_losses = silent_losses_;
    effect.crash_states = total_.crash_states;
    effect.mask_reason = mask_reason_;
    if (!recreated_.empty()) {
      effect.count = recreated_.size();
      effect.text = absl::StrJoin(recreated_, "; ");
      return effect;
    }
    if (killed + prolonged == 0) return effect;
    AppendCountText(&effect.text, total_.files_erased, "file erased",
                    "files erased");
    AppendCountText(&effect.text, total_.log_entries_lost,
                    "unsynced log entry lost", "unsynced log entries lost");
    if (context_.fault->pinned.kind != FaultKind::kCrash) {
      AppendCountText(&effect.text, total_.units_lost, "unsynced change lost",
                      "unsynced changes lost");
      if (total_.bytes_lost > 0) {
        absl::StrAppend(&effect.text, " (", total_.bytes_lost, " bytes)");
      }
      AppendCountText(&effect.text, total_.sectors_torn, "sector torn",
                      "sectors torn");
    }
    AppendCountText(&effect.text, total_.messages_lost, "message lost",
                    "messages lost");
    if (shuts_down() && ended_process_)
      effect.text = "the stop signal was sent";
    if (effect.text.empty()) {
      effect.text =
          ended_process_ ? "the process was killed" : "the node stayed down";
    }
    return effect;
  }

  // The goal also holds for a node that was already down.
  bool happened() const override { return !down_.empty(); }

 private:
  bool wipes() const { return context_.fault->pinned.kind == FaultKind::kWipe; }
  bool recreates() const {
    return context_.fault->pinned.kind == FaultKind::kRecreate;
  }
  bool shuts_down() const {
    return context_.fault->pinned.kind == FaultKind::kShutdown || recreates();
  }
  Nanos now() const { return context_.cluster->world().now(); }
  void RestartIfDown(NodeId node) {
    FaultTarget& cluster = *context_.cluster;
    if (cluster.Up(node)) return;
    if (recreates()) {
      recreated_.push_back(absl::StrCat(
          NodeName(node), " got ",
          cluster.Recreate(node, context_.fault->pinned.keep_root)));
    }
    // Another fault may still keep the node down.
    if (StateOf(context_.FaultsOn(node)) < NodeState::kCrashed) {
      cluster.Restart(node);
    }
  }
  // True if the fault can destroy something on the node. A node that is down
  // may still have a page cache or a disk to lose.
  bool CanAffect(NodeId node) const {
    if (context_.cluster->Up(node)) return true;
    const NodeState state =
        std::max(StateOf(context_.FaultsOn(node)), NodeState::kCrashed);
    return context_.cluster->Disk(node) != nullptr &&
           InfoOf(context_.fault->pinned.kind).worst_affected_state >= state;
  }
  bool IsOldestCrash(const NodeFaults& faults) const {
    for (const FaultSpec* fault : faults.all()) {
      if (InfoOf(fault->kind).resulting_state < NodeState::kCrashed) continue;
      return fault == &context_.fault->pinned;
    }
    return false;
  }
  // How many nodes were already down, and are still down because of this fault.
  std::uint64_t CountProlongedOutages() const {
    return std::uint64_t(absl::c_count_if(already_down_, [&](NodeId node) {
      const NodeFaults& faults = context_.FaultsOn(node);
      return IsOldestCrash(faults) && faults.oldest_crash_ended < now();
    }));
  }

  InjectorContext context_;
  std::vector<NodeId> down_;          // nodes that this fault keeps down
  std::vector<NodeId> already_down_;  // those of them that had nothing to lose
  std::vector<NodeId> stopping_;      // still running when the fault ended
  std::uint64_t prolonged_ = 0;  // CountProlongedOutages() when the fault ended
  bool ended_process_ = false;   // this fault killed a running node
  std::uint64_t silent_losses_ = 0;     // wipes that forced a group to old data
  std::vector<std::string> recreated_;  // what each new container has
  NodeCrashReport total_;
};

class PauseInjector : public Injector {
 public:
  explicit PauseInjector(const InjectorContext& context) : context_(context) {}

  void Begin() override {
    began_ = context_.cluster->world().now();
    for (const NodeId node : context_.fault->nodes) {
      if (!context_.cluster->Up(node)) {
        RecordMaskReason(node, " was not running");
        continue;
      }
      if (!context_.cluster->Paused(node)) context_.cluster->Pause(node);
      context_.FaultsOn(node).Add(&context_.fault->pinned);
      paused_.push_back(node);
    }
  }

  void End() override {
    for (const NodeId node : paused_) {
      NodeFaults& faults = context_.FaultsOn(node);
      faults.Remove(&context_.fault->pinned);
      if (context_.cluster->Paused(node) && !faults.Has(FaultKind::kPause)) {
        waited_ += context_.cluster->Resume(node);
      }
    }
    if (!paused_.empty()) ended_ = context_.cluster->world().now();
    paused_.clear();
  }

  // A death ends the pause of its node.
  void OnNodeDown(NodeId node) override {
    if (std::erase(paused_, node) == 0) return;
    context_.FaultsOn(node).Remove(&context_.fault->pinned);
    ended_ = context_.cluster->world().now();
    if (ended_ == began_) RecordMaskReason(node, " was killed immediately");
  }

  FaultEffect effect() const override {
    FaultEffect effect{.count = 0, .text = {}, .mask_reason = mask_reason_};
    if (paused_.empty() && ended_ < 0) return effect;
    const Nanos until =
        paused_.empty() ? ended_ : context_.cluster->world().now();
    effect.count = static_cast<std::uint64_t>(until - began_);
    effect.text =
        absl::StrCat("was paused for ", (until - began_) / kMillisecond, " ms");
    if (waited_ > 0) {
      absl::StrAppend(&effect.text, " while ", Pluralize(waited_, "message"),
                      " waited");
    }
    return effect;
  }

 private:
  InjectorContext context_;
  std::vector<NodeId> paused_;  // nodes that this fault still holds
  Nanos began_ = 0;
  Nanos ended_ = -1;  // when the pause of a node last ended
  std::uint64_t waited_ = 0;
};

// The thread is already waiting, and the FaultDriver releases it.
class StallInjector : public Injector {
 public:
  void Begin() override {}
  void End() override {}
  FaultEffect effect() const override {
    return {.count = 1, .text = "one thread was stalled", .mask_reason = ""};
  }
};

class ResetInjector : public Injector {
 public:
  explicit ResetInjector(const InjectorContext& context) : context_(context) {}

  void Begin() override {
    for (const NodeId node : context_.fault->nodes) {
      const std::uint64_t count = context_.cluster->Up(node)
                                      ? context_.cluster->ResetConnections(node)
                                      : 0;
      if (count == 0) RecordMaskReason(node, " had no connections");
      reset_ += count;
    }
  }
  void End() override {}
  FaultEffect effect() const override {
    return {
        .count = reset_,
        .text = reset_ == 0 ? "" : Pluralize(reset_, "connection") + " reset",
        .mask_reason = mask_reason_};
  }

 private:
  InjectorContext context_;
  std::uint64_t reset_ = 0;
};

class KillProcessInjector : public Injector {
 public:
  explicit KillProcessInjector(const InjectorContext& context)
      : context_(context) {}

  void Begin() override {
    FaultTarget& cluster = *context_.cluster;
    for (const NodeId node : context_.fault->nodes) {
      if (!cluster.Up(node)) {
        RecordMaskReason(node, " was not running");
        continue;
      }
      std::string victim = cluster.KillProcess(
          node, context_.fault->pinned.process,
          RandomKey(context_.random_key, PurposeId("fault.process"),
                    node.value()));
      if (victim.empty()) {
        RecordMaskReason(node, " had no such process");
      } else {
        victims_.push_back(std::move(victim));
      }
    }
  }
  void End() override {}
  FaultEffect effect() const override {
    return {.count = victims_.size(),
            .text = victims_.empty()
                        ? ""
                        : "killed " + absl::StrJoin(victims_, ", "),
            .mask_reason = mask_reason_};
  }

 private:
  InjectorContext context_;
  std::vector<std::string> victims_;
};

}  // namespace

std::unique_ptr<Injector> NewProcessInjector(const InjectorContext& context) {
  switch (context.fault->pinned.kind) {
    case FaultKind::kPause:
      return std::make_unique<PauseInjector>(context);
    case FaultKind::kStall:
      return std::make_unique<StallInjector>();
    case FaultKind::kResetConnections:
      return std::make_unique<ResetInjector>(context);
    case FaultKind::kKillProcess:
      return std::make_unique<KillProcessInjector>(context);
    default:
      return std::make_unique<CrashInjector>(context);
  }
}

}  // namespace wringer::sim
