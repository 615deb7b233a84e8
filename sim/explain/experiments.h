// Runs variants of a failed run within a budget, and says whether each one
// still shows the incident. causes.h decides which variants to run.
#ifndef WR_SIM_EXPLAIN_EXPERIMENTS_H_
#define WR_SIM_EXPLAIN_EXPERIMENTS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/explain/incident.h"

namespace wringer::sim {

// What a design costs its clients.
struct WriteCost {
  Nanos write = 0;           // median write latency
  Nanos outage = 0;          // the longest time without a write
  std::uint64_t writes = 0;  // acknowledged
  bool has_leader = false;
  bool lost_leader = false;  // a leader's term ended during the load
};
WriteCost WriteCostOf(const RunResult& result);

// If the incident is a long outage, a variant shows it only if its own outage
// is at least this long: half as long. Otherwise 0. A limit that is just missed
// has other causes than a cluster that is dead.
Nanos LeastOutage(const RunResult& result, const Incident& incident);

// These have no pointers, so that a worker process can send their bytes.
struct TrialFigures {
  bool shows = false;  // the same rule is broken
  // It does not show the incident, is conclusive, and breaks no other rule.
  bool passes = false;
  bool all_checks_hold = false;  // even those that the design need not pass
  std::uint64_t events = 0;
  std::uint64_t operations = 0;  // successful
  WriteCost price{};
};

// The result of one experiment.
struct Trial : TrialFigures {
  std::set<std::string> fired{};  // ids of faults
  std::set<std::string> log{};    // templates; only if it passes
};

struct ExperimentOptions {
  // The budget. It counts no real time, so equal runs get equal reports. No
  // experiment begins if a run like the original would exceed `events`.
  std::uint64_t runs = 30;
  std::uint64_t events = 6'000'000;
  // The search for the needed faults gets this many runs, however long they
  // are, because a report without them says little.
  std::uint64_t min_fault_runs = 12;
  // A changed setting must prevent the incident with this many other seeds,
  // too. With 0, only System::Remedies are tried.
  std::uint64_t other_seeds = 2;
  // Calls the function where a crash or a hang does no harm, and returns
  // nullopt after one. If empty, experiments run in this process.
  std::function<std::optional<std::string>(const std::function<std::string()>&)>
      isolate{};
};

class Experiments {
 public:
  // The arguments must outlive this object.
  Experiments(const JudgedRun& run, const Incident& incident,
              const ExperimentOptions& options)
      : run_(run), incident_(incident), options_(options) {}

  // Runs `variant` with `settings` (values of --set) and the seed that it
  // names. It costs nothing if the variant is invalid or was run before, or if
  // the settings change nothing. Returns nullopt if the budget is spent;
  // `seeks_faults` allows ExperimentOptions::min_fault_runs.
  std::optional<Trial> Try(const Scenario& variant,
                           const std::vector<std::string>& settings = {},
                           bool seeks_faults = false);
  std::uint64_t runs() const { return runs_; }
  // The log templates of all variants that passed; unset if none did.
  std::optional<std::set<std::string>> PassingLog() const;

 private:
  Trial RunOne(const Scenario& scenario) const;
  bool Shows(const RunResult& result, const Verdict& verdict) const;

  const JudgedRun& run_;
  const Incident& incident_;
  const ExperimentOptions& options_;
  std::map<std::uint64_t, Trial> known_;  // by hash of the scenario's text
  std::uint64_t runs_ = 0;
  std::uint64_t events_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_EXPERIMENTS_H_
