// What has happened on a node since its last start that may explain why the
// start failed: recent output, crashes, and what the supervisor refused.
//
// Nothing here influences the run, so it may depend on the host.
#ifndef WR_SIM_LINUX_KERNEL_START_LOG_H_
#define WR_SIM_LINUX_KERNEL_START_LOG_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/slice.h"
#include "sim/linux/guests.h"

namespace wringer::sim::guest {

inline constexpr char kIpv6Refusal[] = "IPv6 address";

class StartLog {
 public:
  // `visible_directories` are the directories of the host that guests can see.
  explicit StartLog(std::vector<std::string> visible_directories = {})
      : visible_directories_(std::move(visible_directories)) {}

  // The node has an image, so the host's files explain nothing.
  void NoteImage() { has_image_ = true; }
  void AddLine(Slice line);
  void AddCrash(const ProcessCrash& crash) { last_crash_ = crash; }
  // `what` is "io_uring_setup", "write to /var/lib/db" or the like.
  void AddRefusal(const std::string& program, Slice what, int error);
  // Records that `path` was not found, if the sandbox is the reason: the host
  // has the file, or it is in /proc, /sys or /dev.
  void AddMissingPath(const std::string& program, const std::string& path);
  // Records that `path` could not be created or changed because a directory is
  // missing, if guests cannot write there anyway.
  void AddFailedWrite(const std::string& program, const std::string& path);
  // A program has come as far as to listen, so no refusal has stopped it.
  void NoteListening() { has_listened_ = true; }

  // The most recent first.
  std::vector<RefusedRequest> refusals() const;
  // See Guests::ExplainFailedStart.
  std::string Explain(Slice advice) const;

 private:
  struct RefusalStats {
    int error = 0;
    std::uint64_t count = 0;
    std::uint64_t sequence = 0;  // of the latest occurrence
  };

  bool IsVisible(const std::string& path) const;
  std::string CrashExcerpt() const;
  std::string RefusalList() const;
  // These return "" if they have no advice.
  std::string AdviceFromOutput() const;
  std::string AdviceFromRefusals() const;
  std::string AdviceForLastRefusal() const;
  std::string AdviceForMissingProgram(const std::string& name) const;

  bool has_image_ = false;
  std::vector<std::string> visible_directories_;
  std::deque<std::string> lines_;
  std::optional<ProcessCrash> last_crash_;
  // By program and what was refused.
  std::map<std::pair<std::string, std::string>, RefusalStats> refusals_;
  std::uint64_t refusal_sequence_ = 0;
  std::uint64_t sequence_at_last_line_ = 0;
  bool has_listened_ = false;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_KERNEL_START_LOG_H_
