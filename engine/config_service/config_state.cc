#include "engine/config_service/config_state.h"

#include <algorithm>

#include "engine/base/check.h"
#include "engine/replication/entry_codec.h"

namespace wringer::config_service {

using replication::ClusterView;

bool Contains(const std::vector<NodeId>& nodes, NodeId node) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

bool IsSubset(const std::vector<NodeId>& part, const std::vector<NodeId>& all) {
  return std::all_of(part.begin(), part.end(),
                     [&](NodeId node) { return Contains(all, node); });
}

ClusterView FirstView(const std::vector<NodeId>& members, NodeId primary) {
  WR_CHECK(Contains(members, primary));
  return {Epoch{1}, primary, members, members};
}

namespace {

Epoch NextEpoch(Epoch epoch, Epoch above) {
  // Epochs come in ranges of kRound numbers. The service uses only the first
  // half of a range. The second half is for replicas that an operator promotes.
  constexpr std::uint64_t kRound = replication::kEpochsPerRound;
  const bool own = epoch.next().value() % kRound < kRound / 2;
  if (above <= epoch && own) return epoch.next();
  return Epoch((std::max(epoch, above).value() / kRound + 1) * kRound);
}

}  // namespace

ConfigResult CheckCommand(const ConfigCommand& command,
                          const ClusterView& view) {
  if (command.expected_epoch != view.epoch) return ConfigResult::kStaleEpoch;
  const bool seals = command.kind == ConfigCommand::Kind::kSeal;
  if (seals != (command.primary == kNoNode)) return ConfigResult::kRefused;
  const bool sane = (seals || Contains(command.in_sync, command.primary)) &&
                    IsSubset(command.in_sync, view.members) &&
                    std::is_sorted(command.in_sync.begin(),
                                   command.in_sync.end(), std::less_equal<>());
  if (!sane) return ConfigResult::kRefused;
  bool allowed = false;
  switch (command.kind) {
    case ConfigCommand::Kind::kInSync:
      allowed = command.primary == view.primary;
      break;
    case ConfigCommand::Kind::kAppoint:
      allowed = view.in_sync.empty() ? command.in_sync.size() == 1
                                     : IsSubset(command.in_sync, view.in_sync);
      break;
    case ConfigCommand::Kind::kSeal:
      allowed = command.in_sync.empty() ? command.epoch_floor > view.epoch
                                        : view.primary != kNoNode &&
                                              command.in_sync == view.in_sync;
      break;
  }
  return allowed ? ConfigResult::kInstalled : ConfigResult::kRefused;
}

ConfigResult Execute(const ConfigCommand& command, ClusterView* view) {
  const ConfigResult verdict = CheckCommand(command, *view);
  if (verdict != ConfigResult::kInstalled) return verdict;
  view->epoch = NextEpoch(view->epoch, command.epoch_floor);
  view->primary = command.primary;
  view->in_sync = command.in_sync;
  view->min_primary_log =
      std::max(view->min_primary_log, command.primary_log_end);
  view->primary_log = command.primary_log_end;
  return verdict;
}

// ---- encoding ----

namespace {

// This bit is set in the `kind` byte if the field `epoch_floor` is encoded.
constexpr std::uint8_t kHasEpochFloorFlag = 0x80;

}  // namespace

void EncodeView(const ClusterView& view, Writer& w) {
  w.Id(view.epoch);
  w.Id(view.primary);
  EncodeNodes(view.members, w);
  EncodeNodes(view.in_sync, w);
  replication::EncodePosition(view.min_primary_log, w);
  replication::EncodePosition(view.primary_log, w);
}

ClusterView DecodeView(Reader& r) {
  ClusterView view;
  view.epoch = r.ReadId<Epoch>();
  view.primary = r.ReadId<NodeId>();
  view.members = DecodeNodes(r);
  view.in_sync = DecodeNodes(r);
  view.min_primary_log = replication::DecodePosition(r);
  view.primary_log = replication::DecodePosition(r);
  return view;
}

void EncodeConfigCommand(const ConfigCommand& command, std::string* out) {
  Writer w(out);
  const bool jumps = command.epoch_floor != Epoch{0};
  w.U8(static_cast<std::uint8_t>(command.kind) |
       (jumps ? kHasEpochFloorFlag : 0));
  w.Id(command.expected_epoch);
  w.Id(command.primary);
  EncodeNodes(command.in_sync, w);
  replication::EncodePosition(command.primary_log_end, w);
  if (jumps) w.Id(command.epoch_floor);
}

absl::Status DecodeConfigCommand(Slice bytes, ConfigCommand* command) {
  Reader r(bytes);
  const std::uint8_t first = r.U8();
  const std::uint8_t kind = first % kHasEpochFloorFlag;
  if (kind > static_cast<std::uint8_t>(ConfigCommand::Kind::kSeal)) r.Fail();
  command->kind = static_cast<ConfigCommand::Kind>(kind);
  command->expected_epoch = r.ReadId<Epoch>();
  command->primary = r.ReadId<NodeId>();
  command->in_sync = DecodeNodes(r);
  command->primary_log_end = replication::DecodePosition(r);
  command->epoch_floor = Epoch{0};
  if ((first & kHasEpochFloorFlag) != 0) {
    command->epoch_floor = r.ReadId<Epoch>();
    if (command->epoch_floor == Epoch{0}) r.Fail();
  }
  return r.Finish("config command");
}

}  // namespace wringer::config_service
