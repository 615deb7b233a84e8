// The replicated state of the config service, and the rules by which it
// changes.
//
// The state is one view: the current epoch, its primary, the members, and which
// of them are in sync. It changes only by commands. Each command begins the
// next epoch. Epochs come in ranges of kEpochsPerRound, called rounds. The
// service grants the first half of a round; a replica that an operator promotes
// takes an epoch in the second half. A command jumps to the start of a new
// round after such a promotion, or when the first half is used up. All nodes
// that execute the same commands get the same view. The config group replicates
// the commands through its log.
//
// A command names the epoch that it replaces. If two commands replace the same
// epoch, the second one has no effect. So each epoch is granted only once, to
// one primary.
//
// Other rules for a command:
//   in-sync set   It contains only members, and contains the primary.
//   kInSync       The current primary changes its in-sync set. It may add
//                 members that have caught up, because only it knows which
//                 have.
//   kAppoint      Names a primary, the same one or another. It must be in the
//                 current in-sync set, because only these members surely hold
//                 every acknowledged write. No member is added to the set.
//   kSeal         Ends the current epoch; the next one has no primary. Once the
//                 members have stored the new epoch, they reject entries of the
//                 old primary. Their logs stop growing, so the service can
//                 compare them to choose the next primary.
//   restore       A service that has forgotten an epoch does not know who is in
//                 sync, so its kSeal empties the set. The next kAppoint may
//                 then name any member, which is the only one in sync.
#ifndef WR_ENGINE_CONFIG_SERVICE_CONFIG_STATE_H_
#define WR_ENGINE_CONFIG_SERVICE_CONFIG_STATE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/coding.h"
#include "engine/base/types.h"
#include "engine/replication/types.h"

namespace wringer::config_service {

struct ConfigCommand {
  enum class Kind : std::uint8_t { kAppoint = 0, kInSync = 1, kSeal = 2 };
  Kind kind = Kind::kAppoint;
  Epoch expected_epoch;           // the epoch that the command replaces
  NodeId primary;                 // none for kSeal
  std::vector<NodeId> in_sync;    // ascending
  LogPosition primary_log_end{};  // the end of the durable log of `primary`
  // The highest epoch that a replica has stored and the service does not know,
  // for example after a promotion by hand. The next epoch must be higher. 0:
  // none.
  Epoch epoch_floor{};
  bool operator==(const ConfigCommand&) const = default;
};

enum class ConfigResult : std::uint8_t {
  kInstalled,
  kStaleEpoch,  // `expected_epoch` is not the current epoch any more
  kRefused,     // the command violates a rule
};

// The view before any command: epoch 1, with all members in sync.
replication::ClusterView FirstView(const std::vector<NodeId>& members,
                                   NodeId primary);

// Returns what the result of Execute would be.
ConfigResult CheckCommand(const ConfigCommand& command,
                          const replication::ClusterView& view);
// Executes `command`. Changes `*view` only if the result is kInstalled.
ConfigResult Execute(const ConfigCommand& command,
                     replication::ClusterView* view);

// `nodes` need not be sorted.
bool Contains(const std::vector<NodeId>& nodes, NodeId node);
bool IsSubset(const std::vector<NodeId>& part, const std::vector<NodeId>& all);

void EncodeView(const replication::ClusterView& view, Writer& w);
replication::ClusterView DecodeView(Reader& r);
void EncodeConfigCommand(const ConfigCommand& command, std::string* out);
// Returns kInvalidArgument if the bytes are not a valid command.
absl::Status DecodeConfigCommand(Slice bytes, ConfigCommand* command);

}  // namespace wringer::config_service

#endif  // WR_ENGINE_CONFIG_SERVICE_CONFIG_STATE_H_
