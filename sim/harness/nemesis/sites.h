// A site is a point in a service's code at which a fault can fire: a syscall
// with its file or connection, such as "fdatasync wal/*.log", or a log message.
// Sites need no symbols or instrumentation. Compare Gunawi et al., FATE and
// DESTINI, NSDI 2011, section 3.
//
// The runs of the first seeds are the probes, whose sites later seeds target.
#ifndef WR_SIM_HARNESS_NEMESIS_SITES_H_
#define WR_SIM_HARNESS_NEMESIS_SITES_H_

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "engine/base/slice.h"
#include "sim/scenario/fault_spec.h"

namespace wringer::sim::swarm {

// The probes have the seeds from 1 to kLastProbe. They come in two rounds,
// because some code runs only after a fault at a site: in one trial, the second
// round tripled the hits.
inline constexpr std::uint64_t kLastProbeOfFirstRound = 4;
inline constexpr std::uint64_t kLastProbe = 8;

inline bool IsProbeSeed(std::uint64_t seed) {
  return seed >= 1 && seed <= kLastProbe;
}

// The run of `seed` targets the sites of the probes from 1 to this one.
inline std::uint64_t LastProbeFor(std::uint64_t seed) {
  if (!IsProbeSeed(seed)) return kLastProbe;
  return seed > kLastProbeOfFirstRound ? kLastProbeOfFirstRound : 0;
}

// Site::call of a log message.
inline constexpr char kLogCall[] = "log";

struct Site {
  std::string service{};  // see ServiceNodes::name
  std::string call{};     // a syscall, or kLogCall
  // A pattern of files, a connection, or the constant part of a message.
  std::string pattern{};
  std::uint64_t visits = 0;              // of all nodes, during the load
  std::uint64_t visits_before_load = 0;  // before the load; 0 for a message
  bool operator==(const Site&) const = default;

  bool is_message() const { return call == kLogCall; }
  bool is_socket() const { return !is_message() && IsSocket(pattern); }
  bool is_file() const { return !is_message() && !is_socket(); }
  bool is_read() const { return call.contains("read"); }
};

// "fsync wal/*", or "db: log checkpoint starting" if the service has a name.
std::string NameOf(const Site& site);

// Replaces each word that has a digit by *: "wal/0a7-1.log" gives
// "wal/*-*.log".
std::string PathPatternOf(Slice path);

// A trigger for the next time that any node reaches the site.
FaultTrigger TriggerAtSite(const Site& site);

// The one node that can activate the trigger; kNoNode if there are several.
inline NodeId WatchedNode(const FaultTrigger& trigger) {
  return trigger.node ? trigger.node->node : kNoNode;
}

// The calls that an I/O error must hit to fail the call of `site`, and as few
// others as `all` allows. A second kind of error could hide the first: if the
// rename after a failed sync fails too, the corrupt file is never used.
// REQUIRES: site.is_file().
IoCalls IoCallsToFailAt(const Site& site, const std::vector<Site>& all);

// Combines the sites of several runs.
class SiteTable {
 public:
  void AddRun(const std::vector<Site>& reached);

  // Sorted, and independent of the order of the runs. `visits` is their sum,
  // and `visits_before_load` their maximum.
  //
  // Names that differ in one word, and that each occur in only one of the runs,
  // are random. They become one site: "tmp-onFymI" and "tmp-bxyZgv" give
  // "tmp-*", and of a message, the longer part beside that word remains. A rare
  // name joins a site that has three such names.
  std::vector<Site> Merged() const;

 private:
  using Key = std::tuple<std::string, std::string, std::string>;
  // The service, whether it is a message, and the text.
  using SiteName = std::tuple<std::string, bool, std::string>;

  static void Add(const Site& site, std::map<Key, Site>* sites);
  static SiteName MakeSiteName(const Site& site, std::string text);

  std::uint64_t run_count_ = 0;
  std::map<Key, Site> sites_;  // by service, call and text
  std::map<SiteName, std::uint64_t> run_counts_by_name_;
};

}  // namespace wringer::sim::swarm

#endif  // WR_SIM_HARNESS_NEMESIS_SITES_H_
