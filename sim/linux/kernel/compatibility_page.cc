// Renders the table of syscalls as the compatibility page.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/linux/kernel/syscall_table.h"

namespace wringer::sim::guest {
namespace {

constexpr char kPageIntroduction[] = R"(# Linux compatibility

<!-- Generated from the tables in sim/linux/syscalls. To update it, run sim_guest_test with WRINGER_UPDATE_GOLDEN=1. -->

This page lists how Wringer treats each syscall, socket option, message flag and ioctl of a guest on x86-64. arm64 lacks the older syscalls, such as `open` and `fork`.
[The supervisor's README](../../sim/linux/README.md) describes the simulated machine and its other limits.

| support | meaning |
|---|---|
| supported | Behaves as it does for an unprivileged user on Linux. |
| partial | Works, except as the note says. |
| ignored | Succeeds without an effect. |
| refused | Fails, as on a kernel without the feature. The run continues, and a failed start lists the refusal. |
| unsupported | Fails, and the run gets no verdict, because programs do not expect the failure. |
)";

// Differences that belong to no single syscall.
constexpr char kOtherDifferences[] = R"(
## Other differences

| topic | difference |
|---|---|
| terminals | There are no pseudo-terminals: opening `/dev/ptmx` is refused with `ENOENT`, so `openpty` fails. |
| readiness of sockets | A TCP socket that is neither connected nor listening lacks `POLLHUP`. A UDP socket with a pending error shows `POLLIN` instead of `POLLERR`. |
| file types | `fstat` and `/proc/PID/fd` show a timerfd or signalfd as a socket. |
| signals to a process | Any thread that does not block the signal may handle it, as POSIX allows. Linux prefers the main thread. |
| `/proc` | Memory sizes (`statm`, `status`, `meminfo`) and I/O and network counters (`io`, `net/dev`, `net/snmp`) are constants. There is no `/proc/locks`; `F_GETLK` works. A write to `oom_score_adj` succeeds, but the value stays 0. |
| sparse files | A hole counts toward `disk.capacity`, which is 1 GiB by default. Raise the capacity for programs that create large sparse files; holes use no memory on the host. |
| preemption | Computing takes no simulated time, so no timer interrupts it. A thread that waits for another in a loop is preempted only if the loop makes simulated syscalls, or [repeats its state](../../sim/linux/README.md#limits). `getpid`, `rt_sigaction` and similar calls go directly to the real kernel, and do not count. |
)";

constexpr const char* kLevelNames[] = {"supported", "partial", "ignored",
                                       "refused", "unsupported"};

// Collects the rows of one table. Names with the same support share a row.
class PageSection {
 public:
  void Add(const char* name, const SupportStatus& support) {
    rows_[{support.level, support.note}].push_back(
        absl::StrCat("`", name, "`"));
  }

  std::string Render(const char* title, const char* introduction) {
    std::string text =
        absl::StrCat("\n## ", title, "\n\n", introduction,
                     "\n\n| names | support | note |\n|---|---|---|\n");
    for (auto& [support, names] : rows_) {
      std::sort(names.begin(), names.end());
      absl::StrAppend(&text, "| ", absl::StrJoin(names, ", "), " | ",
                      kLevelNames[std::size_t(support.first)], " | ",
                      support.second, " |\n");
    }
    return text;
  }

 private:
  std::map<std::pair<SupportStatus::Level, std::string>,
           std::vector<std::string>>
      rows_;
};

}  // namespace

std::string CompatibilityPage(const SyscallTable& table) {
  using Kind = SyscallTable::Feature::Kind;
  PageSection calls;
  for (const long number : KnownSyscalls()) {
    if (const std::optional<SupportStatus> support = table.SupportOf(number)) {
      calls.Add(SyscallName(number), *support);
    }
  }
  std::map<Kind, PageSection> features;
  for (const SyscallTable::Feature& feature : table.features()) {
    features[feature.kind].Add(feature.name, feature.support);
  }
  return absl::StrCat(
      kPageIntroduction,
      calls.Render("Syscalls", "Any other syscall is unsupported."),
      features[Kind::kSocketOption].Render(
          "Socket options",
          "These apply to TCP, UDP and netlink sockets. Any other option is "
          "refused with `ENOPROTOOPT`.\nUnix sockets belong to the real "
          "kernel, and support all its options except timestamps and "
          "`SO_RCVLOWAT`."),
      features[Kind::kMessageFlag].Render(
          "Message flags",
          "These apply to TCP, UDP and netlink sockets. Any other flag is "
          "refused with `EOPNOTSUPP`."),
      features[Kind::kIoctl].Render(
          "ioctl requests", "Any other request is refused with `ENOTTY`."),
      kOtherDifferences);
}

}  // namespace wringer::sim::guest
