// How each syscall is treated. sim/linux/syscalls fills the table. The seccomp
// filter and the compatibility page are both derived from it. Syscalls that the
// CPU lacks (cpu::HasSyscall) get no row.
#ifndef WR_SIM_LINUX_KERNEL_SYSCALL_TABLE_H_
#define WR_SIM_LINUX_KERNEL_SYSCALL_TABLE_H_

#include <linux/filter.h>

#include <array>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/host/tracee.h"

namespace wringer::sim::guest {

struct Thread;

// The result of a syscall handler.
struct Outcome {
  enum class Kind : std::uint8_t {
    kReturn,       // the guest gets `result`; a negative one is an errno
    kPassThrough,  // the real kernel executes the call; it must not block there
    kBlock,        // the handler runs again when the thread is woken
  };
  Outcome(std::int64_t value) : result(value) {}  // NOLINT: implicit
  static Outcome PassThrough() { return Outcome(Kind::kPassThrough); }
  static Outcome Block() { return Outcome(Kind::kBlock); }
  bool blocks() const { return kind == Kind::kBlock; }

  Kind kind = Kind::kReturn;
  std::int64_t result = 0;

 private:
  explicit Outcome(Kind k) : kind(k) {}
};

// "openat".
const char* SyscallName(long number);
// The numbers of all syscalls that SyscallName knows, ascending.
std::vector<long> KnownSyscalls();

// How closely a syscall, socket option, message flag or ioctl matches
// Linux. Every level except kSupported needs a note.
struct SupportStatus {
  enum class Level : std::uint8_t {
    kSupported,    // behaves as it does for an unprivileged user on Linux
    kPartial,      // works, except as the note says
    kIgnored,      // succeeds without an effect
    kRefused,      // fails and is recorded; the run still gets a verdict
    kUnsupported,  // fails and is recorded; the run gets no verdict
  };
  Level level = Level::kSupported;
  const char* note = "";
};
constexpr SupportStatus Partial(const char* note) {
  return {SupportStatus::Level::kPartial, note};
}
constexpr SupportStatus Ignored(const char* reason) {
  return {SupportStatus::Level::kIgnored, reason};
}
constexpr SupportStatus Refused(const char* reason) {
  return {SupportStatus::Level::kRefused, reason};
}

class SyscallTable {
 public:
  // A thread may be woken for no reason, so a handler must check again what it
  // has waited for.
  using Handler = Outcome (*)(Thread&);
  // A test of the lower 32 bits of an argument.
  struct ArgumentCondition {
    std::uint32_t argument_index = 0;
    std::uint32_t mask = 0;
    std::uint32_t equals = 0;
  };

  // A value of a syscall's argument that has its own row on the
  // compatibility page, such as a socket option.
  struct Feature {
    enum class Kind : std::uint8_t { kSocketOption, kMessageFlag, kIoctl };
    Kind kind = Kind::kSocketOption;
    const char* name = "";
    SupportStatus support{};
  };

  // These calls never stop the guest, except in an audit.
  void LeaveUntrapped(std::initializer_list<long> numbers);
  void Handle(std::initializer_list<long> numbers, Handler handler,
              SupportStatus support = {});
  // The syscall is trapped only if one of the conditions holds.
  void HandleIf(long number, std::vector<ArgumentCondition> conditions,
                Handler handler, SupportStatus support = {});
  // An untrapped syscall stops the guest if the condition holds, so that the
  // supervisor sees it. It still takes no simulated time.
  void StopIf(long number, ArgumentCondition condition) {
    rows_[std::size_t(number)].stop_if.push_back(condition);
  }
  // The real kernel executes these syscalls. They are trapped so that they cost
  // time and can end a turn.
  void PassThrough(std::initializer_list<long> numbers,
                   SupportStatus support = {});
  // These calls return 0 and do nothing.
  void Ignore(std::initializer_list<long> numbers, const char* reason);
  // These calls fail with ENOSYS, as on a kernel that was built without them.
  void Refuse(std::initializer_list<long> numbers, const char* reason);
  // These calls fail with ENOSYS too. Programs do not expect that, so a run
  // that uses one gets no verdict. The same holds for a call without a row.
  void MarkUnsupported(std::initializer_list<long> numbers, const char* reason);
  void AddFeature(const Feature& feature) { features_.push_back(feature); }
  // Gives calls that already have a row another handler, and traps them.
  void ReplaceHandler(std::initializer_list<long> numbers, Handler handler);

  // Returns nothing if the call has no row.
  std::optional<SupportStatus> SupportOf(long number) const;
  const std::vector<Feature>& features() const { return features_; }
  bool IsUntrapped(long number, const Arguments& arguments) const;
  // Null for an unsupported call.
  Handler HandlerOf(long number) const;
  std::vector<sock_filter> MakeFilter(bool traps_all) const;

  // Returns the bytes that a successful call has read or written, for the
  // audit.
  std::string (*audit_data_of)(const Thread&, std::int64_t result) = nullptr;
  // Returns SiteEvent::file for a call that has not begun, or "" if it is no
  // site.
  std::string (*site_file_of)(const Thread&) = nullptr;
  // Runs before the handler of each trapped call.
  void (*before_handler)(Thread&) = nullptr;

 private:
  struct Row {
    Handler handler = nullptr;
    bool is_untrapped = false;
    std::vector<ArgumentCondition> trap_if;
    std::optional<SupportStatus> support;
    std::vector<ArgumentCondition> stop_if{};
  };
  void Add(long number, Row row);

  std::array<Row, 512> rows_;
  std::vector<Feature> features_;
};

// Renders the table as Markdown. docs/reference/compatibility.md has the
// result.
std::string CompatibilityPage(const SyscallTable& table);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_KERNEL_SYSCALL_TABLE_H_
