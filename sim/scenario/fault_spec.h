// The fault plan as plain data. sim/world/fault carries it out, and the
// shrinker edits it.
//
// A fault has an id, a trigger, a kind, targets and parameters. The id is
// unique in the file; the fault's random draws and its ledger entry use it as
// their key. The parser rejects parameters that the kind does not use.
#ifndef WR_SIM_SCENARIO_FAULT_SPEC_H_
#define WR_SIM_SCENARIO_FAULT_SPEC_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/run_context.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "sim/scenario/fault_kind.h"
#include "sim/scenario/target_spec.h"
#include "sim/scenario/values.h"

namespace wringer::sim {

enum class FaultEvent : std::uint8_t {
  kWriteAcked,     // a client received ok for a write
  kLeaderChanged,  // a replica became leader or primary
  kDiskWrite,      // a file write returned on `node`
  kDiskSync,       // a file or directory sync returned ok on `node`
  kDiskChange,     // a write or sync, or a file's name or size changed
  kNodeUp,         // `node` was down, and serves again
  kNodeDown,       // `node` went down
  kShardFrozen,    // `node` stopped serving a range that moves away
  kShardGranted,   // `node` learned from its log that its group owns a range
};

// The fault fires at the `count`-th matching occurrence, delayed by `after`.
struct FaultTrigger {
  enum class Kind : std::uint8_t {
    kAt,        // at simulated time `at`
    kMark,      // `mark` reached on `node`
    kEvent,     // `event` on `node`
    kRole,      // `node` gets `role`
    kFault,     // fault `fault` fired
    kFaultEnd,  // fault `fault` ended
    // The remaining kinds are for black boxes.
    kUserMark,  // a "sometimes" assertion with the name `text` holds on `node`
    kLog,       // `node` prints a line that contains `text`
    // A thread of `node` is about to make the syscall `text` on `file`. It
    // waits until the fault has fired.
    kCall,
    // A thread of `node` enters a function whose name matches the pattern
    // `text`. It waits until the fault has fired.
    kFunction,
  };
  Kind kind = Kind::kAt;
  Nanos at = 0;
  Mark mark{};  // kMark
  FaultEvent event = FaultEvent::kWriteAcked;
  Role role = Role::kLeader;
  std::string fault;
  std::string text;
  std::string file;  // kCall: a pattern for MatchesPattern; empty: any
  std::optional<Target> node;  // unset: on any node
  // Earlier occurrences do not count. Unset: those during the boot count too.
  std::optional<Nanos> from;
  std::uint64_t count = 1;
  Nanos after = 0;
  // `at` and `from` are readings of the service clock, which is stopped from
  // the crash of a node until the next acknowledged write.
  bool service_clock = false;
  bool operator==(const FaultTrigger&) const = default;
};

// The `file` of a send on a socket begins with this word, and may go on to name
// the connection: "socket to 5432". In a trigger, the word alone means any.
inline constexpr char kAnySocket[] = "socket";
inline bool IsSocket(Slice file) {
  return file.substr(0, file.find(' ')) == kAnySocket;
}

inline bool WaitsForFault(const FaultTrigger& trigger) {
  return trigger.kind == FaultTrigger::Kind::kFault ||
         trigger.kind == FaultTrigger::Kind::kFaultEnd;
}

// True if only the nodes of a black box can activate the trigger.
inline bool WatchesProgram(const FaultTrigger& trigger) {
  return trigger.kind >= FaultTrigger::Kind::kUserMark;
}

// True if the thread that activates the trigger waits for the fault.
inline bool HoldsThread(const FaultTrigger& trigger) {
  return trigger.kind == FaultTrigger::Kind::kCall ||
         trigger.kind == FaultTrigger::Kind::kFunction;
}

// True if the trigger waits for any node to become leader.
inline bool WaitsForAnyElection(const FaultTrigger& trigger) {
  if (trigger.node) return false;
  return trigger.kind == FaultTrigger::Kind::kRole
             ? trigger.role == Role::kLeader
             : trigger.kind == FaultTrigger::Kind::kEvent &&
                   trigger.event == FaultEvent::kLeaderChanged;
}

enum class PartitionShape : std::uint8_t {
  kSides,    // links between different `sides` are cut, both ways
  kIsolate,  // `isolate` is cut off from the other replicas and config nodes
  kOneWay,   // messages from `from` to `to` are lost
  kBridge,   // `bridge` reaches both halves, which do not reach each other
};

struct PartitionParams {
  PartitionShape shape = PartitionShape::kSides;
  std::vector<std::vector<Target>> sides;  // kSides; kBridge: two or none
  std::vector<Target> isolate;
  std::vector<Target> except;  // kIsolate: nodes that stay reachable
  std::vector<Target> from;
  std::vector<Target> to;
  std::optional<Target> bridge;
  bool operator==(const PartitionParams&) const = default;
};

// A link fault. Its values are added to the normal values of the links. The
// targets have the same meaning as in LinkSpec.
struct LinkParams {
  std::vector<Target> between;
  std::vector<Target> from;
  std::vector<Target> to;
  Delay delay;
  std::optional<Ppm> stragglers{};  // only this share of messages gets `delay`
  Ppm loss = 0;
  Ppm duplicate = 0;
  Ppm reorder = 0;
  std::uint64_t bandwidth = 0;  // upper limit; 0: no further limit
  bool hold = false;            // hold all messages until the fault ends
  bool operator==(const LinkParams&) const = default;
};

// Which file calls an io-error or io-hang hits.
struct IoCalls {
  bool read = false;
  bool write = false;
  bool sync = false;
  bool names = false;       // changes of file names, and syncs of directories
  bool journal = false;     // journal commits; the file system turns read-only
  bool write_back = false;  // background writes; the next sync then fails
  bool lookup = false;  // opening an existing file, stat, listing a directory
  bool operator==(const IoCalls&) const = default;
};

// Which of the node's files a disk fault hits.
enum class FileClass : std::uint8_t { kAny, kWal, kStorage, kMeta };

enum class MembershipAction : std::uint8_t {
  kAdd,
  kAddLearner,
  kRemove,
  kTransferLeader,
  kSetVoters,  // the voters become exactly `nodes`
};

enum class ConfigAction : std::uint8_t {
  kGrant,    // a new epoch with `node` as primary, fencing the old one
  kPromote,  // an operator promotes `node` without fencing
};

// A repeating fault fires at most this many times.
inline constexpr std::uint32_t kMaxRepeats = 10'000;

struct FaultSpec {
  std::string id;
  FaultTrigger trigger;
  FaultKind kind = FaultKind::kCrash;
  std::vector<Target> nodes;  // targets; empty unless the kind hits nodes
  // Unset: the fault lasts until a `heal` fault, or until settling begins.
  std::optional<NanosRange> duration;
  // The fault repeats at the interval `every`: `times` times in total, or until
  // the load ends.
  std::optional<Nanos> every;
  std::optional<std::uint32_t> times;
  // False: a run in which the step does not happen is inconclusive, and a
  // refused operator command is retried. Generated faults are optional.
  bool optional = false;

  PartitionParams partition;
  LinkParams link;
  // power-loss, os-crash: the chance that each piece of unsynced data survives.
  Ppm keep = 500'000;
  // power-loss: if not 0, selects one of the possible states of the disk, and
  // `keep` is ignored. Higher numbers lose more.
  std::uint64_t state = 0;
  std::string process;       // kill-process: a pattern for its name; empty: any
  bool keep_root = false;    // recreate: only the address changes
  Nanos by = 0;              // clock-step
  std::int64_t rate = 0;     // clock-drift, parts per million
  std::uint64_t spare = 0;   // disk-full: bytes that may still be written
  IoCalls on;                // io-error, io-hang
  std::uint64_t errors = 1;  // io-error: calls to fail; 0: all until the end
  std::uint64_t writes = 1;  // lost-write: how many; 0: all until the end
  bool misdirected = false;  // lost-write: the bytes overwrite another page
  std::uint64_t reads = 1;   // misdirected-read: how many; 0: all until the end
  // misdirected-read: reads of a location stay wrong until it is rewritten.
  bool sticky = false;
  // old-disk: if true, the whole disk is rolled back, like a snapshot of a
  // virtual machine. If false, files are restored from a backup, which a node
  // can detect.
  bool snapshot = false;
  // io-error, io-hang, bit-rot, bad-sector, lost-write, misdirected-read
  FileClass files = FileClass::kAny;
  std::string path;           // the same kinds: see IoFault::path; empty: any
  NodeId disk_of{1};          // foreign-disk
  std::uint32_t factor = 10;  // slow-disk, slow-cpu
  CountRange bits{1, 1};      // bit-rot
  ConfigAction config_action = ConfigAction::kGrant;
  std::vector<NodeId> in_sync;  // grant: empty = config service decides
  MembershipAction membership_action = MembershipAction::kAdd;
  std::string key;  // split-shard, move-shard, merge-shard
  // move-shard: the destination group, 2 or higher. membership: 0 means all
  // groups of which the nodes have a replica.
  std::uint32_t group = 0;
  std::vector<std::string> faults;  // heal: ids; empty = all

  bool operator==(const FaultSpec&) const = default;
};

// Such a stall holds the thread that prints. Other faults hold none there.
inline bool StallsAtLogLine(const FaultSpec& fault) {
  return fault.kind == FaultKind::kStall &&
         fault.trigger.kind == FaultTrigger::Kind::kLog;
}

// Calls `visit(Target&)` for every target of the fault, except its trigger's.
template <typename Visit>
void ForEachTarget(FaultSpec* fault, Visit visit) {
  PartitionParams& cut = fault->partition;
  std::vector<std::vector<Target>*> lists = {
      &fault->nodes, &cut.isolate,         &cut.except,       &cut.from,
      &cut.to,       &fault->link.between, &fault->link.from, &fault->link.to};
  for (std::vector<Target>& side : cut.sides) lists.push_back(&side);
  for (std::vector<Target>* list : lists) {
    for (Target& target : *list) visit(target);
  }
  if (cut.bridge) visit(*cut.bridge);
}

// One kind of random fault. Weight 0: never drawn.
struct RandomFault {
  std::uint32_t weight = 0;
  NanosRange duration{100 * kMillisecond, 2 * kSecond};
  bool operator==(const RandomFault&) const = default;
};

// Shapes the nemesis may draw for a partition.
struct PartitionShapes {
  bool isolate_one = true;
  bool halves = true;
  bool bridge = true;
  bool one_way = true;
  bool operator==(const PartitionShapes&) const = default;
};

struct RandomPartition : RandomFault {
  PartitionShapes shapes;
  bool operator==(const RandomPartition&) const = default;
};
struct RandomLink : RandomFault {
  Delay delay{0, 50 * kMillisecond, 0};
  Ppm loss = 50'000;
  Ppm duplicate = 20'000;
  Ppm hold = 200'000;  // share of link faults that hold messages instead
  bool operator==(const RandomLink&) const = default;
};
struct RandomPowerLoss : RandomFault {
  Ppm keep = 500'000;
  bool operator==(const RandomPowerLoss&) const = default;
};
struct RandomClockStep : RandomFault {
  NanosRange by{-500 * kMillisecond, 500 * kMillisecond};
  bool operator==(const RandomClockStep&) const = default;
};
struct RandomClockDrift : RandomFault {
  PpmRange rate{-500, 500};
  bool operator==(const RandomClockDrift&) const = default;
};
struct RandomIoError : RandomFault {
  IoCalls on{true, true, true};
  CountRange errors{1, 3};
  bool operator==(const RandomIoError&) const = default;
};
struct RandomIoHang : RandomFault {
  IoCalls on{true, true, true};
  bool operator==(const RandomIoHang&) const = default;
};
struct RandomSlowDisk : RandomFault {
  CountRange factor{2, 100};
  bool operator==(const RandomSlowDisk&) const = default;
};
struct RandomBitRot : RandomFault {
  CountRange bits{1, 8};
  bool operator==(const RandomBitRot&) const = default;
};

struct RandomLostWrite : RandomFault {
  CountRange writes{1, 3};
  Ppm misdirected = 200'000;  // share of the faults
  bool operator==(const RandomLostWrite&) const = default;
};

struct RandomMisdirectedRead : RandomFault {
  CountRange reads{1, 3};
  Ppm sticky = 200'000;  // share of the faults
  bool operator==(const RandomMisdirectedRead&) const = default;
};

// A count of nodes, or "minority": the greatest number below half.
struct NodeLimit {
  bool minority = true;
  std::uint32_t count = 0;
  bool operator==(const NodeLimit&) const = default;
};

// Limits on simultaneous faults. Drawn faults that exceed them are dropped.
struct FaultLimits {
  NodeLimit down;  // crashed, without power, paused, wiped or hanging
  std::uint32_t partitions = 1;
  std::uint32_t wiped = 1;    // wipe and old-disk, in the whole run
  bool with_timeline = true;  // false: drawn faults ignore the timeline
  bool operator==(const FaultLimits&) const = default;
};

// The options of the nemesis (sim/world/fault). Before the run starts, the
// nemesis draws a list of FaultSpec from these options and the seed.
struct RandomFaultsSpec {
  Nanos from = 0;
  std::optional<Nanos> until;                       // unset: run.length
  NanosRange gap{200 * kMillisecond, 3 * kSecond};  // between two faults
  FaultLimits at_most;
  // Share of the node faults that hit a member of the raft config service
  // instead of a replica. These faults have their own limit: at most a minority
  // of the config group is down.
  Ppm config = 0;
  RandomFault crash;
  RandomPowerLoss power_loss;
  RandomFault pause;
  RandomFault wipe;
  RandomPartition partition;
  RandomLink link;
  RandomClockStep clock_step;
  RandomClockDrift clock_drift;
  RandomFault clock_freeze;
  RandomFault disk_full;
  RandomIoError io_error;
  RandomSlowDisk slow_disk;
  RandomBitRot bit_rot;
  RandomIoHang io_hang;
  RandomLostWrite lost_write;
  RandomPowerLoss os_crash;
  RandomFault bad_sector;
  RandomFault ignored_sync;
  RandomFault old_disk;
  RandomMisdirectedRead misdirected_read;
  bool operator==(const RandomFaultsSpec&) const = default;
};

struct FaultsSpec {
  std::vector<FaultSpec> timeline;
  std::optional<RandomFaultsSpec> random;
  bool operator==(const FaultsSpec&) const = default;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_FAULT_SPEC_H_
