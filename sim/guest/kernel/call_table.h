// How each system call is treated. sim/guest/calls fills the table, and the
// seccomp filter is derived from it.
#ifndef WR_SIM_GUEST_KERNEL_CALL_TABLE_H_
#define WR_SIM_GUEST_KERNEL_CALL_TABLE_H_

#include <linux/filter.h>

#include <array>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "sim/guest/host/tracee.h"

namespace wringer::sim::guest {

struct Thread;

// What a handler has decided.
struct Outcome {
  enum class Kind : std::uint8_t {
    kReturn,  // the guest gets `result`; a negative one is an errno
    kPass,    // the real kernel executes the call; it must not block there
    kBlock,   // the handler runs again when the thread is woken
  };
  Outcome(std::int64_t value) : result(value) {}  // NOLINT: implicit
  static Outcome Pass() { return Outcome(Kind::kPass); }
  static Outcome Block() { return Outcome(Kind::kBlock); }
  bool blocks() const { return kind == Kind::kBlock; }

  Kind kind = Kind::kReturn;
  std::int64_t result = 0;

 private:
  explicit Outcome(Kind k) : kind(k) {}
};

// "openat".
const char* CallName(long number);

class CallTable {
 public:
  // A thread may be woken for no reason, so a handler must check again what it
  // has waited for.
  using Handler = Outcome (*)(Thread&);
  // A test of the lower 32 bits of an argument.
  struct Condition {
    std::uint32_t argument = 0;
    std::uint32_t mask = 0;
    std::uint32_t equals = 0;
  };

  // These calls never stop the guest, except in an audit.
  void LeaveFree(std::initializer_list<long> numbers);
  void Handle(std::initializer_list<long> numbers, Handler handler);
  // The call is free unless one of the conditions holds.
  void HandleIf(long number, std::vector<Condition> conditions,
                Handler handler);
  // Trapped, so that they cost time and can end a turn, but real.
  void Pass(std::initializer_list<long> numbers);
  // They fail with ENOSYS, as on an older kernel. Programs have a fallback for
  // them, so they are not reported as unsupported.
  void Refuse(std::initializer_list<long> numbers);

  bool IsFree(long number, const Arguments& arguments) const;
  // Null for an unsupported call.
  Handler HandlerOf(long number) const;
  std::vector<sock_filter> MakeFilter(bool traps_all) const;

  // Returns the bytes that a successful call has read or written, for the
  // audit.
  std::string (*data_of)(const Thread&, std::int64_t result) = nullptr;

 private:
  struct Row {
    Handler handler = nullptr;
    bool free = false;
    std::vector<Condition> trap_if;
  };
  Row& Add(long number);

  std::array<Row, 512> rows_;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_GUEST_KERNEL_CALL_TABLE_H_
