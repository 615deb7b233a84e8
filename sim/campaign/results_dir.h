// The directory in which a campaign stores its results.
//
//   results/
//     latest -> 2026-11-22-071502-sweep-1a2b3c4
//     2026-11-22-071502-sweep-1a2b3c4/
//       invocation.json   the command line and the build
//       parts/0.jsonl    one line per run of worker 0; collector.jsonl: runs
//                         during which the worker died
//       parts/3-of-8.HOST-PID.0.jsonl
//                         the same for a process that runs part 3 of 8
//       parts/3-of-8.end exists when that part is complete
//       logs/             output of the parts
//       findings/         one directory per failure bucket
//       summary.json, summary.md, report.html, junit.xml
//       .finished         see MarkFinished
//
// A campaign holds a lock on its directory. Its workers inherit the lock, so it
// is released when the last of these processes ends. A process that runs one
// part takes no lock, because it writes only to its own files.
#ifndef WR_SIM_CAMPAIGN_RESULTS_DIR_H_
#define WR_SIM_CAMPAIGN_RESULTS_DIR_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"

namespace wringer::sim {

// Creates the directory `root`/DATE-TIME-`label` and points the link
// `root`/latest to it. Each '/' and '+' in the label becomes a dash. Returns
// kUnavailable on an I/O error.
absl::StatusOr<std::string> MakeDatedDirectory(const std::string& root,
                                               Slice label);

// Resolves a link such as `root`/latest; returns any other path unchanged.
std::string ResolveResultsPath(const std::string& path);

// A part of a campaign that runs in its own process, usually on its own
// machine.
struct Part {
  std::uint64_t number = 1;  // from 1 to count
  std::uint64_t count = 1;

  // Whether the run belongs to this part. Depends only on the arguments, so
  // all processes of a campaign agree. Each part gets an equal share of the
  // seeds of each scenario.
  bool ContainsRun(Slice scenario, std::uint64_t seed) const;
  // For file names: "3-of-8".
  std::string Name() const;
};

// Parses "3/8". Returns kInvalidArgument if the text is malformed.
absl::StatusOr<Part> ParsePart(Slice text);

class ResultsDir {
 public:
  // Creates and locks a dated directory with an empty parts directory. Returns
  // kUnavailable on an I/O error.
  static absl::StatusOr<ResultsDir> Create(const std::string& root,
                                           Slice label);
  // Opens and locks an existing directory, given by its path or by "latest".
  // Returns kNotFound if it has no results, kFailedPrecondition if a campaign
  // is running in it, kUnavailable if the lock file cannot be opened.
  static absl::StatusOr<ResultsDir> Open(const std::string& path);
  // Opens an existing directory to add the records of a part. Another process
  // may be the collector, and an earlier process of this part may still be
  // alive. Returns kNotFound if the directory has no results.
  static absl::StatusOr<ResultsDir> OpenForPart(const std::string& path,
                                                const Part& part);
  ~ResultsDir();
  ResultsDir(ResultsDir&& other) noexcept;
  ResultsDir& operator=(ResultsDir&&) = delete;
  ResultsDir(const ResultsDir&) = delete;
  ResultsDir& operator=(const ResultsDir&) = delete;

  const std::string& path() const { return path_; }
  std::string File(Slice name) const;
  // `worker`: 0, 1, ...; -1 for the collector.
  std::string RecordPath(int worker) const;
  // The paths of all record files, sorted by name. After OpenForPart, files
  // that cannot contain a run of this part are left out.
  std::vector<std::string> RecordFiles() const;
  // The file that says that a part is complete.
  std::string CompletionMarkerPath(const Part& part) const;
  // Makes a network file system show the files that other machines have just
  // created. It creates and removes a file, which invalidates the cached
  // listing of the directory.
  void Refresh() const;
  // Says that nothing is left to run or to report, which allows PruneResults to
  // remove the records. Opening the directory again takes that back. Returns
  // kUnavailable on an I/O error.
  absl::Status MarkFinished() const;

 private:
  explicit ResultsDir(std::string path) : path_(std::move(path)) {}
  absl::Status Lock();
  void MarkUnfinished() const;

  std::string path_;
  int lock_fd_ = -1;
  std::optional<Part> part_;        // after OpenForPart
  std::string record_file_prefix_;  // prefix of the names of record files
};

// The number of sweeps, and of comparisons, that keep their run records.
inline constexpr std::size_t kKeptCampaigns = 20;

// Removes the run records from the dated directories below `root` whose label
// begins with `command`, except from the newest `keep` directories. Findings
// stay, because users may have noted their paths. If a directory has no
// findings, removes all files that the campaign wrote, and then the directory
// if it is empty. Never touches the target of `latest`, a directory in use, or
// one that is not marked as finished. Returns the number of directories from
// which something was removed.
std::size_t PruneResults(const std::string& root, Slice command,
                         std::size_t keep);
// Dated directories below `root`, newest first.
std::vector<std::string> ListResults(const std::string& root);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_RESULTS_DIR_H_
