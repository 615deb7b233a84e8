// A Prober that runs proposed scenarios in parallel worker processes. A crash
// of the engine counts as a normal result. Results are cached for later calls.
//
// The number of workers does not change which proposal is chosen: a failing
// proposal (a "hit") is accepted only when all earlier proposals have results.
#ifndef WR_SIM_TRIAGE_RERUNS_H_
#define WR_SIM_TRIAGE_RERUNS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/triage/prober.h"
#include "sim/triage/worker_pool.h"

namespace wringer::sim {

struct ParallelProberOptions {
  int workers = 1;
  std::int64_t budget_real_ns = 300'000'000'000;
  std::int64_t run_real_ns = 20'000'000'000;  // a longer run counts as hanging
  std::uint64_t worker_bytes = std::uint64_t{2} << 30;
};

class ParallelProber final : public Prober {
 public:
  // Runs the scenario and judges it, in a worker; may crash. Gets only
  // scenarios that are valid.
  using Judge = std::function<ProbeResult(const Scenario&)>;
  // Judges a worker that died, hung or used too much memory. Called in the
  // parent.
  using JudgeDeath = std::function<ProbeResult(const JobResult&)>;
  // Called in the parent at least ten times a second; false stops the search.
  using Tick = std::function<bool()>;

  ParallelProber(const ParallelProberOptions& options, Judge judge,
                 JudgeDeath judge_death, Tick tick);

  std::optional<ProbeResult> Look(const Scenario& scenario) override;
  std::optional<std::size_t> FirstFailing(
      const std::vector<Scenario>& proposals) override;
  std::vector<bool> Failing(const std::vector<Scenario>& proposals) override;
  bool stopped() const override { return stopped_; }
  std::uint64_t runs() const override { return runs_; }
  std::uint64_t cached() const { return cached_; }
  // Adds to the time budget, and lets a stopped prober continue.
  void Extend(std::int64_t real_ns) {
    deadline_ += real_ns;
    stopped_ = false;
  }

 private:
  // Returns one answer per proposal; nullopt for a proposal that was not tried.
  // With `first_only`, proposals after the first hit are not waited for.
  std::vector<std::optional<ProbeResult>> Ask(
      const std::vector<Scenario>& proposals, bool first_only);
  bool KeepOn();
  // In the worker: parses the text like a scenario file, then judges the
  // scenario.
  std::string Answer(const std::string& text) const;

  const ParallelProberOptions options_;
  const Judge judge_;
  const JudgeDeath judge_death_;
  const Tick tick_;
  std::int64_t deadline_;
  bool stopped_ = false;
  std::uint64_t runs_ = 0;
  std::uint64_t cached_ = 0;
  // Answers so far, by hash of the scenario's text.
  std::map<std::uint64_t, ProbeResult> known_;
};

// Converts an answer to one line of text and back.
std::string EncodeProbeResult(const ProbeResult& sight);
ProbeResult DecodeProbeResult(const std::string& line);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_RERUNS_H_
