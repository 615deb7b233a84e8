// Faults at sites. A site is a syscall with the file that it changes, such as
// "fdatasync wal/*.log", or a log message. Probe runs discover the sites of a
// system, and each aimed run then strikes one of them. Sites need no symbols or
// instrumentation.
// Compare Gunawi et al., FATE and DESTINI, NSDI 2011, section 3.
#ifndef WR_SIM_HARNESS_NEMESIS_SITES_H_
#define WR_SIM_HARNESS_NEMESIS_SITES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/harness/nemesis/faults.h"

namespace wringer::sim::swarm {

struct Site {
  enum class Phase : std::uint8_t { kLoad, kRecovery, kFirstStart };
  Phase phase = Phase::kLoad;
  std::string call;
  std::string file;         // a pattern; or "socket"
  std::uint64_t count = 0;  // how often all nodes made the call in that phase
  // The first probe run that saw it; unset if all did.
  std::optional<std::size_t> probe{};
  bool may_fail = true;  // the system must cope with an error of the call
  // If not empty, the site is a log line with this text, and has no call. It
  // marks rare work, such as a compaction, whose syscalls are common ones.
  std::string message{};
  bool may_stall = true;
  std::optional<bool> is_directory{};  // unset if no other site shows it
  bool operator==(const Site&) const = default;

  bool is_sync() const { return call.ends_with("sync"); }
  bool is_read() const { return call.find("read") != std::string::npos; }
  // True if the call changes the contents or the size of a file.
  bool is_write() const;
  bool changes_file() const {
    return message.empty() && file != "socket" && !is_read();
  }
};

// What `all` shows about `file`, if anything.
std::optional<bool> IsDirectory(const std::string& file,
                                const std::vector<Site>& all);
// True if one of `all` changes the file of `sync`, or a file in that directory.
bool PersistsChanges(const Site& sync, const std::vector<Site>& all);

// Replaces each word that has a digit by *: "wal/0a7-1.log" gives
// "wal/*-*.log".
std::string PatternOf(Slice path);

// Returns the faults of a run that aims at `site` for the `round`-th time. A
// pure function.
//
// A frequent site gets up to three strikes in a run. Consecutive strikes use a
// power loss, an I/O error or a connection reset, a crash, and a stall. After
// the first four, a node may also die shortly after a rare call instead of
// before it. A read only ever fails, and a message never does. A crash or a
// stall may be followed by another death, which shows what it has damaged.
std::vector<FaultSpec> DrawStrikes(std::uint64_t seed, const Site& site,
                                   std::uint64_t round,
                                   const Scenario& scenario);

// "fsync wal/*", or "log " and the message.
std::string NameOf(const Site& site);

// A trigger for the next time that a node reaches the site.
FaultTrigger TriggerAt(const Site& site);

// One strike when a node reaches the site, soon after `from`. The ids of its
// faults begin with `id`.
std::vector<FaultSpec> DrawStrike(Draw* draw, const std::string& id,
                                  const Site& site, std::uint64_t round,
                                  Nanos from, const Scenario& scenario);

}  // namespace wringer::sim::swarm

#endif  // WR_SIM_HARNESS_NEMESIS_SITES_H_
