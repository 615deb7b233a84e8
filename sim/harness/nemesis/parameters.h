// All parameters of the fault search for black boxes (search.h). Each row says
// where its values come from:
//
//   Raft    a trial with 24 bugs planted in a Raft server. The narrow mix hit
//           the ten hard ones twice as often as the wide mix.
//   single  trials with published bugs of Redis, NATS and etcd, on one node.
//   guess   not measured.
//
// scripts/benchmarks/search-bench measures a change. Ranges are log-uniform,
// because the timeouts of the system are not known.
#ifndef WR_SIM_HARNESS_NEMESIS_PARAMETERS_H_
#define WR_SIM_HARNESS_NEMESIS_PARAMETERS_H_

#include <cstddef>
#include <cstdint>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::sim::swarm {

// A column of the table. The first two are for clusters.
enum class FaultMix : std::uint8_t { kNarrow, kWide, kSingle, kSingleWide };

template <typename T>
struct PerMix {
  T values[4];
  constexpr const T& operator[](FaultMix mix) const {
    return values[std::size_t(mix)];
  }
};

struct Bounds {
  std::int64_t low;
  std::int64_t high;
};

// What a fault does. Several of these are faults of the kind `link`.
enum class Action : std::uint8_t {
  kCrash,
  kPowerLoss,
  kIoError,  // of the call of its site, or else of the next write or sync
  kPause,
  kIsolation,
  kHoldInbound,
  kHoldOutbound,
  kOneWayLoss,
  kShutdown,
  kThreadStall,
  kLinkDelay,
  kConnectionReset,
  kClockStep,
  kSlowDisk,
  kOsCrash,
  kWipe,
  kBitRot,
  kDiskFull,
  kIoHang,
  kClockDrift,
  kClockFreeze,
};

struct ActionAvailability {
  Action action;
  PerMix<bool> enabled;
};

// clang-format off

// ---- which seed gets what ----
// Of the seeds of a cluster. Raft: patterns hit two bugs more often.
inline constexpr std::uint32_t kPatternPercent = 25;
// Of the other seeds. Guess: only the wide mixes reach some bugs at all.
inline constexpr std::uint32_t kWideMixPercent = 25;

// ---- the mixes ----                                   narrow     wide    single   single-wide
inline constexpr PerMix<Slice> kMixNames =             {{"narrow",  "wide",  "single", "single-wide"}};
// Raft; single. On one node, the service clock lets 6 to 10 of them fire.
inline constexpr PerMix<Bounds> kFaultsPerNode =       {{{7, 42},  {8, 60},  {8, 60},  {8, 60}}};
// How many actions a run uses, uniform. With all of them, a shallow bug would
// hide the others (Groce et al., Swarm Testing, ISSTA 2012). Raft; single.
inline constexpr PerMix<Bounds> kActionsPerRun =       {{{2, 6},   {2, 7},   {2, 3},   {2, 3}}};
// These faults are all crashes, or all power losses, whatever the actions of
// the run are. Single: only a restart shows what is on the disk.
inline constexpr PerMix<std::uint32_t> kCrashPercent = {{0,        0,        50,       50}};
// Faults at a site instead of a time. Raft; single.
inline constexpr PerMix<std::uint32_t> kSitePercent =  {{50,       50,       90,       90}};
// A site is drawn with the weight sqrt(visits) to this power, which is uniform
// for each fault. Raft; single. Guess: +1, for bugs on the write path.
inline constexpr PerMix<Bounds> kSiteWeightExponent =         {{{-1, -1}, {-1, 0},  {-1, 1},  {-1, 1}}};
// Faults that wait for the second or third visit of their site, because one
// task may make the same call several times. Raft; single.
inline constexpr PerMix<std::uint32_t> kLaterVisitPercent = {{0,        40,       40,       40}};
// Faults that fire some time after their site, in which other threads may
// respond as if the call were done, and that time in microseconds. Raft; single.
inline constexpr PerMix<std::uint32_t> kDelayAfterSitePercent = {{50,       50,       80,       80}};
inline constexpr PerMix<Bounds> kDelayAfterSiteMicros = {{{100, 100'000}, {100, 200'000}, {5'000, 200'000}, {5'000, 200'000}}};
// A crashed node stays down for at most the load divided by this. Raft; single.
inline constexpr PerMix<std::int64_t> kMaxDowntimeDivisor =  {{4,        4,        30,       30}};
// Runs with I/O errors, after each of which its node restarts. Four bugs in
// docs/reference/bugs-found.md need that. A single node restarts often anyway.
inline constexpr PerMix<std::uint32_t> kErrorsAndRestartsPercent = {{30,   30,       0,        0}};
// Runs whose faults are timed by the service clock. Single: 2 of 14 runs of
// etcd starved with it, and 5 of 10 without. Guess for clusters: the trial had
// no such clock, and some bugs need a fault during an election.
inline constexpr PerMix<std::uint32_t> kServiceClockPercent = {{50,       50,       100,      100}};

inline constexpr ActionAvailability kActions[] = {
    // Raft; single.
    {Action::kCrash,                                  {{true,     true,     true,     false}}},
    {Action::kPowerLoss,                              {{true,     true,     true,     false}}},
    {Action::kIoError,                                {{true,     true,     true,     false}}},
    {Action::kShutdown,                               {{false,    true,     true,     false}}},
    {Action::kThreadStall,                                  {{true,     true,     true,     false}}},
    // Raft. Guess for one node, whose links lead to its clients.
    {Action::kPause,                                  {{true,     true,     false,    true}}},
    {Action::kIsolation,                              {{true,     true,     false,    false}}},
    {Action::kHoldInbound,                                 {{true,     true,     false,    true}}},
    {Action::kHoldOutbound,                                {{true,     true,     false,    true}}},
    {Action::kOneWayLoss,                             {{true,     true,     false,    true}}},
    {Action::kLinkDelay,                                  {{false,    true,     false,    false}}},
    {Action::kConnectionReset,                                  {{false,    true,     false,    true}}},
    // Guess. A clock step has found a bug in beanstalkd.
    {Action::kClockStep,                              {{false,    true,     false,    true}}},
    {Action::kSlowDisk,                               {{false,    true,     false,    true}}},
    {Action::kOsCrash,                                {{false,    true,     false,    true}}},
};

// clang-format on

// ---- all mixes ----
// A fault lasts from the load divided by the first to the load divided by the
// second; the same for the delay that a link gets. Raft.
inline constexpr Bounds kDurationDivisors = {500, 4};
inline constexpr Bounds kLinkDelayDivisors = {2000, 40};
// The same for the time from an I/O error to the restart. Guess.
inline constexpr Bounds kRestartDelayDivisors = {50, 4};
// Some runs of a cluster have a few long faults, so that nodes fall far behind,
// and crashes at only one site, so that no earlier step of the catch-up hides
// it. tests/bench/search: they hit several bugs that the dense runs missed.
inline constexpr std::uint32_t kLongFaultsPercent = 40;
inline constexpr std::int64_t kLongFaultsCountDivisor = 5;
inline constexpr Bounds kLongDurationDivisors = {25, 2};
inline constexpr int kCrashesAtOneSite = 3;
// A longer load gets more faults instead of longer ones, up to a number that a
// run can still check at each syscall. Guess.
inline constexpr Nanos kMaxTimeScale = 30 * kSecond;
inline constexpr std::int64_t kMaxFaults = 1000;
// Of the faults at sites, those at log messages. Single.
inline constexpr std::uint32_t kLogSitePercent = 30;
// Of the runs with kCrashPercent, those with power losses. Single.
inline constexpr std::uint32_t kPowerLossPercent = 67;
// Power losses that keep no unsynced data. Raft; single.
inline constexpr std::uint32_t kLoseAllUnsyncedPercent = 50;
// Crashes of all nodes, because replicas hide what one of them loses. Raft.
inline constexpr std::uint32_t kCrashAllNodesPercent = 10;
// Of the runs with crashes, those with one in the first start. Single.
inline constexpr std::uint32_t kCrashInFirstStartPercent = 25;
// Runs of a cluster in which bad links also lead to clients, because some
// servers talk to nobody else. Guess.
inline constexpr std::uint32_t kClientLinksPercent = 25;
// The largest clock steps outlast common leases. Guess, like the next two.
inline constexpr Bounds kClockStep = {20 * kMillisecond, 100 * kSecond};
inline constexpr Bounds kClockDriftPpm = {5'000, 100'000};
inline constexpr Bounds kSlowDiskFactor = {2, 200};

// ---- --beyond ----
// Such runs also get a few faults of one of these actions. Dense corruption
// would soon destroy every replica. Guess.
inline constexpr std::uint32_t kBeyondTolerancePercent = 60;
inline constexpr Bounds kBeyondToleranceFaults = {1, 4};
inline constexpr Action kBeyondToleranceActions[] = {
    Action::kWipe,   Action::kBitRot,     Action::kDiskFull,   Action::kIoError,
    Action::kIoHang, Action::kClockDrift, Action::kClockFreeze};

}  // namespace wringer::sim::swarm

#endif  // WR_SIM_HARNESS_NEMESIS_PARAMETERS_H_
