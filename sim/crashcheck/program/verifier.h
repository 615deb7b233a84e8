// Runs the user's check command on the states in which a crash may leave the
// directory of the tested program. Several checks may run at a time.
#ifndef WR_SIM_CRASHCHECK_PROGRAM_VERIFIER_H_
#define WR_SIM_CRASHCHECK_PROGRAM_VERIFIER_H_

#include <sys/types.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/crashcheck/program/budget.h"
#include "sim/linux/tracer/read_set.h"
#include "sim/world/disk/durable_image.h"

namespace wringer::sim {

// The contents of the file $WRINGER_ACKS at each moment of a run. The tested
// program appends a line (an "acknowledgement") to it to say that some data is
// durable.
class Acks {
 public:
  explicit Acks(std::string before = "")
      : text_(std::move(before)), end_offsets_{text_.size()} {}

  void Add(const std::string& line) {
    text_ += line + "\n";
    end_offsets_.push_back(text_.size());
  }
  std::size_t count() const { return end_offsets_.size() - 1; }
  // The contents after `n` acknowledgements. REQUIRES: n <= count().
  std::string operator[](std::size_t n) const {
    return text_.substr(0, end_offsets_[n]);
  }

 private:
  std::string text_;
  std::vector<std::size_t> end_offsets_;
};

struct VerifierOptions {
  std::string command;  // for /bin/sh; exit code 0 means the check passed
  // `work_directory`/folder has the state, `work_directory`/acks the
  // acknowledgements. The check sees both under the same paths as the program
  // did.
  std::string work_directory;
  std::vector<std::pair<std::string, std::string>> environment;
  // For large directories. If not empty, this directory holds the files of
  // `base`, and each check mounts an overlay on it and writes only the
  // differences.
  std::string base_directory;
  DurableImage base;
  int timeout_seconds = 30;
  bool host_network = false;
};

struct CheckOutcome {
  bool passed = false;
  std::string message;  // a line of the output, or what happened instead
  // The check itself could not be started: the message says why.
  bool failed_to_start = false;
  bool timed_out = false;  // it was killed at its timeout
};

class Verifier {
 public:
  explicit Verifier(VerifierOptions options) : options_(std::move(options)) {}
  ~Verifier() { KillRunningChecks(); }
  Verifier(const Verifier&) = delete;
  Verifier& operator=(const Verifier&) = delete;

  // Starts a check and returns at once. `acknowledgements` are lines with their
  // newlines. If it is `watched`, reads_fd() gets what it reads. REQUIRES:
  // running() < max_parallel_checks().
  absl::Status Start(std::size_t id, const DurableImage& state,
                     const std::string& acknowledgements, bool watched = true);
  // Sets the timeout of later checks.
  void set_timeout_seconds(int seconds) { options_.timeout_seconds = seconds; }
  int timeout_seconds() const { return options_.timeout_seconds; }
  // Blocks until a check has ended or timed out. Returns the `id` that Start
  // got, and the outcome; or nullopt if `budget` ends first. REQUIRES:
  // running() > 0.
  std::optional<std::pair<std::size_t, CheckOutcome>> Wait(Budget budget);
  // Kills the running checks.
  void KillRunningChecks();
  std::size_t running() const { return running_.size(); }
  // The maximum number of checks that may run at the same time.
  std::size_t max_parallel_checks() const;

  // Calls Start and then Wait. kDeadlineExceeded: `budget` ended first.
  // REQUIRES: running() == 0.
  absl::StatusOr<CheckOutcome> Check(const DurableImage& state,
                                     const std::string& acknowledgements,
                                     Budget budget = Budget());

  // All that the watched checks have read so far.
  const ReadSet& reads() const { return reads_; }

  // A cache of verdicts, because repeated searches find the same states again.
  // CachedOutcome returns null if the state is not in the cache.
  const CheckOutcome* CachedOutcome(const DurableImage& state,
                                    const std::string& acknowledgements) const;
  void CacheOutcome(const DurableImage& state,
                    const std::string& acknowledgements,
                    const CheckOutcome& verdict);

 private:
  struct RunningCheck {
    std::size_t id = 0;
    pid_t process = 0;
    int exit_fd = -1;  // readable when the process has ended
    int output_fd = -1;
    int reads_fd = -1;
    std::int64_t deadline_ms = 0;  // ms
  };
  CheckOutcome Finish(const RunningCheck& run, bool timed_out);

  VerifierOptions options_;
  std::vector<RunningCheck> running_;
  ReadSet reads_;
  absl::flat_hash_map<std::uint64_t, CheckOutcome> outcome_cache_;  // by digest
};

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_VERIFIER_H_
