#include "sim/linux/kernel/syscall_table.h"

#include <linux/seccomp.h>

#include <cerrno>
#include <cstddef>
#include <utility>

#include "engine/base/check.h"
#include "sim/linux/kernel/thread.h"

namespace wringer::sim::guest {
namespace {

sock_filter FilterLoad(std::size_t offset) {
  return {BPF_LD | BPF_W | BPF_ABS, 0, 0, std::uint32_t(offset)};
}
sock_filter FilterReturn(std::uint32_t verdict) {
  return {BPF_RET | BPF_K, 0, 0, verdict};
}
sock_filter FilterSkipUnless(std::uint32_t value, std::size_t instructions) {
  return {BPF_JMP | BPF_JEQ | BPF_K, 0, std::uint8_t(instructions), value};
}

}  // namespace

std::vector<long> KnownSyscalls() {
  const std::vector<std::string> names = cpu::SyscallNames();
  std::vector<long> numbers;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (!names[i].empty()) numbers.push_back(long(i));
  }
  return numbers;
}

const char* SyscallName(long number) {
  static const std::vector<std::string> names = cpu::SyscallNames();
  const auto index = std::size_t(number);
  const bool known = index < names.size() && !names[index].empty();
  return known ? names[index].c_str() : "an unknown syscall";
}

void SyscallTable::Add(long number, Row row) {
  if (!cpu::HasSyscall(number)) return;
  WR_CHECK_MSG(!SupportOf(number), SyscallName(number));
  rows_[std::size_t(number)] = std::move(row);
}

void SyscallTable::ReplaceHandler(std::initializer_list<long> numbers,
                                  Handler handler) {
  for (const long number : numbers) {
    if (!cpu::HasSyscall(number)) continue;
    rows_[std::size_t(number)] = {handler, false, {}, SupportOf(number)};
  }
}

void SyscallTable::LeaveUntrapped(std::initializer_list<long> numbers) {
  for (const long number : numbers)
    Add(number, {nullptr, true, {}, SupportStatus{}});
}

void SyscallTable::Handle(std::initializer_list<long> numbers, Handler handler,
                          SupportStatus support) {
  for (const long number : numbers) Add(number, {handler, false, {}, support});
}

void SyscallTable::HandleIf(long number,
                            std::vector<ArgumentCondition> conditions,
                            Handler handler, SupportStatus support) {
  Add(number, {handler, true, std::move(conditions), support});
}

void SyscallTable::PassThrough(std::initializer_list<long> numbers,
                               SupportStatus support) {
  Handle(numbers, [](Thread&) { return Outcome::PassThrough(); }, support);
}

void SyscallTable::Ignore(std::initializer_list<long> numbers,
                          const char* reason) {
  Handle(numbers, [](Thread&) { return Outcome(0); }, Ignored(reason));
}

void SyscallTable::Refuse(std::initializer_list<long> numbers,
                          const char* reason) {
  const Handler refuse = [](Thread& thread) {
    return thread.Refuse(SyscallName(thread.call.number), ENOSYS);
  };
  Handle(numbers, refuse, Refused(reason));
}

void SyscallTable::MarkUnsupported(std::initializer_list<long> numbers,
                                   const char* reason) {
  Handle(numbers, nullptr, {SupportStatus::Level::kUnsupported, reason});
}

std::optional<SupportStatus> SyscallTable::SupportOf(long number) const {
  const auto index = std::size_t(number);
  return index < rows_.size() ? rows_[index].support : std::nullopt;
}

bool SyscallTable::IsUntrapped(long number, const Arguments& arguments) const {
  if (std::size_t(number) >= rows_.size()) return false;
  const Row& row = rows_[std::size_t(number)];
  for (const ArgumentCondition& test : row.trap_if) {
    if ((arguments[test.argument_index] & test.mask) == test.equals)
      return false;
  }
  return row.is_untrapped;
}

SyscallTable::Handler SyscallTable::HandlerOf(long number) const {
  const auto index = std::size_t(number);
  return index < rows_.size() ? rows_[index].handler : nullptr;
}

std::vector<sock_filter> SyscallTable::MakeFilter(bool traps_all) const {
  // The numbers of 32-bit calls mean other calls, so these end the process.
  std::vector<sock_filter> filter = {
      FilterLoad(offsetof(seccomp_data, arch)),
      {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, cpu::kAuditArchitecture},
      FilterReturn(SECCOMP_RET_KILL_PROCESS),
      FilterLoad(offsetof(seccomp_data, nr))};
  for (std::uint32_t number = 0; number < rows_.size(); ++number) {
    const Row& row = rows_[number];
    if (traps_all || !row.is_untrapped) continue;
    std::vector<ArgumentCondition> tests = row.trap_if;
    tests.insert(tests.end(), row.stop_if.begin(), row.stop_if.end());
    filter.push_back(FilterSkipUnless(number, 4 * tests.size() + 1));
    for (const ArgumentCondition& test : tests) {
      filter.push_back(
          FilterLoad(offsetof(seccomp_data, args) + 8 * test.argument_index));
      filter.push_back({BPF_ALU | BPF_AND | BPF_K, 0, 0, test.mask});
      filter.push_back(FilterSkipUnless(test.equals, 1));
      filter.push_back(FilterReturn(SECCOMP_RET_TRACE));
    }
    filter.push_back(FilterReturn(SECCOMP_RET_ALLOW));
  }
  filter.push_back(FilterReturn(SECCOMP_RET_TRACE));
  return filter;
}

}  // namespace wringer::sim::guest
