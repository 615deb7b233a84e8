#include "sim/cluster/sim_node.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/check.h"
#include "engine/base/hash.h"
#include "engine/replica/audit/state_audit.h"
#include "engine/replica/state/stored_value.h"
#include "sim/cluster/watched_files.h"
#include "sim/disk/crash_states.h"
#include "sim/disk/world_binding.h"

namespace wringer::sim {
namespace {

// The first id for operations that the node itself issues. Greater than the ids
// of all clients, and different at each boot.
OpId FirstOpOf(NodeId node, Incarnation boot) {
  constexpr int kNodeShift = 44;
  constexpr int kBootShift = 24;
  return OpId{std::uint64_t{1} << 60 |
              std::uint64_t{node.value()} << kNodeShift |
              std::uint64_t{boot.value()} << kBootShift};
}

}  // namespace

SimNode::SimNode(const SimNodeParts& parts, NodeId id, const DiskOptions& disk,
                 OptionsOf options)
    : parts_(parts),
      options_(std::move(options)),
      runtime_(parts.world, id),
      disk_(MakeDisk(parts.world, disk)),
      node_disk_(disk_.get()) {}

SimNode::~SimNode() {
  if (up()) Kill(Death::kProcess, {});
}

void SimNode::Boot() {
  WR_CHECK(!up());
  const WorldScope scope(parts_.world, id());
  runtime_.Boot();
  bus_ = std::make_unique<SimBus>(parts_.network, &runtime_);
  files_ = MakeFileSystem(disk_.get(), &runtime_);
  FileWatch watch{.hook = {}, .world = parts_.world};
  if (parts_.on_disk_event) {
    watch.hook = [this](FaultEvent event) {
      parts_.on_disk_event(event, id());
    };
  }
  if (parts_.trace->on(env::Component::kDisk)) watch.trace = parts_.trace;
  if (watch.hook || watch.trace != nullptr) {
    files_ = WatchFiles(std::move(files_), std::move(watch));
  }
  env_ = env::Env{.self = id(),
                  .clock = &runtime_,
                  .fibers = &runtime_,
                  .files = files_.get(),
                  .bus = bus_.get(),
                  .cpu = &runtime_,
                  .trace = parts_.trace,
                  .random_seed = parts_.world->seed(),
                  .entropy = runtime_.Entropy()};
  const Incarnation boot = runtime_.incarnation();
  node::NodeOptions options = options_();
  for (replica::ReplicaOptions& one : options.replicas) {
    one.replication.bootstrap = !born_.contains(one.group);
  }
  for (auto* const replicas : {&options.replicas, &options.spares}) {
    for (replica::ReplicaOptions& one : *replicas) {
      // With ClusterSpec::upgrade, the first boot runs the old program, which
      // knows no newer log format.
      if (boot == Incarnation{1}) one.newest_format = one.born_format;
    }
  }
  if (options.shards.has_value()) {
    options.shards->client.client.incarnation = boot;
    options.shards->first_op = FirstOpOf(id(), boot);
  }
  if (options.transactions.has_value()) {
    options.transactions->client.client.incarnation = boot;
    options.transactions->first_op = FirstOpOf(id(), boot);
  }
  auto node = node::Node::Create(options, &env_, parts_.observer_of);
  WR_CHECK_MSG(node.ok(), std::string(node.status().message()));
  node_ = std::move(*node);
  node_->Boot();
  if (parts_.trace->on(env::Component::kNode)) {
    parts_.trace->Log(env::Component::kNode, "node.boot", "");
  }
}

replica::ReplicaView SimNode::Inspect() const {
  if (!replicas().empty()) return process().Inspect();
  replica::ReplicaView none;
  none.id = id();
  return none;
}

bool SimNode::serving() const {
  if (!up()) return false;
  return absl::c_all_of(replicas(), [](const auto& replica) {
    return replica->Inspect().state == replica::ReplicaState::kServing;
  });
}

bool SimNode::halted() const {
  if (!up()) return false;
  return absl::c_any_of(replicas(), [](const auto& replica) {
    return replica->Inspect().state == replica::ReplicaState::kHalted;
  });
}

void SimNode::TraceCrash(Slice event, const CrashReport& crash) const {
  if (!parts_.trace->on(env::Component::kDisk)) return;
  std::string text = absl::StrCat(crash.units_lost, " of ", crash.units,
                                  " unsynced changes lost");
  if (crash.units_lost > 0) {
    absl::StrAppend(&text, ", ", crash.bytes_lost, " B, in ",
                    absl::StrJoin(crash.files, " "));
  }
  parts_.trace->Log(env::Component::kDisk, event, text);
}

CrashReport SimNode::LosePower(const PowerLossChoice& choice,
                               DeathReport* report) {
  if (choice.state == 0) {
    return disk_->PowerLoss({.keep_ppm = static_cast<std::int32_t>(choice.keep),
                             .key = choice.key});
  }
  std::vector<CrashUnit> units = disk_->PendingUnits();
  const CrashStates states = LegalCrashStates(disk_->options().profile, units,
                                              kMostCrashStates, choice.key);
  report->crash_states = states.kept.size();
  const std::uint64_t chosen = std::min(choice.state, report->crash_states);
  KeepUnits(states.kept[chosen - 1], &units);
  return disk_->PowerLossKeeping(units);
}

void SimNode::NoteLosses(const replica::Replica& replica, DeathReport* report) {
  const replica::ReplicaView view = replica.Inspect();
  if (view.durable != log_store::DurableMark{}) born_.insert(replica.group());
  if (view.log_last.index > view.durable.log.index) {
    report->log_entries_lost += view.log_last.index - view.durable.log.index;
  }
}

DeathReport SimNode::Kill(Death death, const PowerLossChoice& choice) {
  WR_CHECK(up());
  DeathReport report;
  report.fibers = runtime_.fibers().size();
  for (const auto& replica : replicas()) {
    NoteLosses(*replica, &report);
    left_.erase(replica->group());
  }
  for (const auto& replica : node_->closing()) NoteLosses(*replica, &report);
  const std::uint64_t lost_before = parts_.network->stats().lost;
  runtime_.Fence();
  bus_->Fence();
  report.messages = parts_.network->stats().lost - lost_before;
  switch (death) {
    case Death::kProcess:
      disk_->ProcessKill();
      node_disk_.NoteKill();
      break;
    case Death::kPowerLoss:
    case Death::kOsCrash: {
      const bool power = death == Death::kPowerLoss;
      const CrashReport crash =
          power ? LosePower(choice, &report)
                : disk_->OsCrash(
                      {.keep_ppm = static_cast<std::int32_t>(choice.keep),
                       .key = choice.key});
      node_disk_.NoteCrash(crash);
      report.units_lost = crash.units_lost;
      report.bytes_lost = crash.bytes_lost;
      report.sectors_torn = crash.sectors_torn + crash.sectors_ruined;
      TraceCrash(power ? "disk.power_loss" : "disk.os_crash", crash);
      break;
    }
    case Death::kWipe: {
      const WipeReport wipe = disk_->Wipe();
      report.files = wipe.files;
      report.files_erased = wipe.files_erased;
      parts_.trace->Log(
          env::Component::kDisk, "disk.wipe",
          absl::StrCat(wipe.files_erased, " of ", wipe.files, " files erased"));
      break;
    }
  }
  CheckNothingLeft();
  return report;
}

void SimNode::CheckNothingLeft() {
  const WorldScope scope(parts_.world, id());
  runtime_.UnwindFibers();
  node_.reset();
  files_.reset();
  bus_.reset();
  runtime_.CheckNothingLeft();
}

namespace {

bool Decode(bool has_log, Slice stored, SimNode::StoredItem* item) {
  Slice value;
  std::string held;
  if (has_log) {
    replica::StoredValue decoded;
    if (!replica::DecodeStored(stored, &decoded)) return false;
    item->tag = decoded.tag;
    item->found = !decoded.tombstone;
    value = decoded.value;
  } else {
    replication::Versioned decoded;
    if (!replica::DecodeVersioned(stored, &decoded)) return false;
    item->tag = decoded.version.op;
    item->found = !decoded.tombstone;
    held = std::move(decoded.value);
    value = held;
  }
  item->digest = item->found ? Hash64(value) : 0;
  return true;
}

}  // namespace

void SimNode::Dump(GroupId group, OnDumped on_done) {
  replica::Replica* const replica = Find(group);
  WR_CHECK(replica != nullptr);
  runtime_.Spawn("dump", [replica, on_done = std::move(on_done)] {
    std::vector<StoredItem> items;
    const bool has_log = replica->capabilities().has_log;
    absl::Status audit = replica::AuditState(
        replica->engine(), has_log, [&](Slice key, Slice stored) {
          StoredItem item;
          item.key = std::string(key);
          if (Decode(has_log, stored, &item)) items.push_back(std::move(item));
        });
    on_done(std::move(items), std::move(audit));
  });
}

}  // namespace wringer::sim
