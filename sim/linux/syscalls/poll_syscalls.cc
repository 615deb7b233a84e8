// poll, select and epoll. The supervisor polls copies of the descriptors, so
// readiness is that of the real kernel, and only the waiting is simulated.
#include <poll.h>
#include <sys/select.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kMaxPolledDescriptors = 1 << 20;

Nanos MillisecondTimeout(int milliseconds) {
  return milliseconds < 0 ? kNever : milliseconds * kMillisecond;
}

template <typename Time>
Nanos ReadTimeoutArgument(const Thread& thread, std::uint64_t address) {
  return address == 0 ? kNever : ToNanos(thread.tracee.Read<Time>(address));
}

// No descriptor is ready. Returns 0 after the timeout.
Outcome AwaitAny(Thread& thread, std::vector<Thread::PolledDescriptor> awaited,
                 Nanos timeout) {
  thread.SetTimeout(timeout == 0 ? PollingBackoff(thread.idle_syscalls)
                                 : timeout);
  if (thread.HasSignal()) return thread.Interrupt(false);
  if (thread.DeadlineExpired()) {
    thread.call.did_no_work = timeout == 0;
    return 0;
  }
  thread.awaited_descriptors = std::move(awaited);
  return Outcome::Block();
}

// Sets `revents` of the guest's entries, and returns the copies of those
// without any.
std::vector<Thread::PolledDescriptor> PollGuestDescriptors(
    const Thread& thread, std::vector<pollfd>* entries) {
  std::vector<Descriptor> copies;
  std::vector<pollfd> ours;
  for (const pollfd& entry : *entries) {
    copies.push_back(CopyDescriptor(thread.process.pidfd, entry.fd));
    ours.push_back({copies.back().get(), entry.events, 0});
  }
  PollNow(ours);
  std::vector<Thread::PolledDescriptor> quiet;
  for (std::size_t i = 0; i < ours.size(); ++i) {
    pollfd& entry = (*entries)[i];
    const bool invalid = entry.fd >= 0 && !copies[i].valid();
    entry.revents = invalid ? short{POLLNVAL} : ours[i].revents;
    if (entry.revents == 0 && copies[i].valid()) {
      quiet.push_back({std::move(copies[i]), entry.events});
    }
  }
  return quiet;
}

Outcome Poll(Thread& thread) {
  const auto count = std::uint32_t(thread.arg(1));
  if (count > kMaxPolledDescriptors) return -EINVAL;
  std::vector<pollfd> entries(count);
  const std::size_t size = count * sizeof(pollfd);
  const std::string bytes = thread.tracee.ReadBytes(thread.arg(0), size);
  if (bytes.size() != size) return -EFAULT;
  bytes.copy(reinterpret_cast<char*>(entries.data()), size);
  std::vector<Thread::PolledDescriptor> quiet =
      PollGuestDescriptors(thread, &entries);
  thread.tracee.WriteBytes(thread.arg(0),
                           {reinterpret_cast<char*>(entries.data()), size});
  const auto ready = std::count_if(entries.begin(), entries.end(),
                                   [](pollfd e) { return e.revents != 0; });
  if (ready > 0) return ready;
  if (thread.call.number == SYS_poll) {
    return AwaitAny(thread, std::move(quiet),
                    MillisecondTimeout(thread.int_arg(2)));
  }
  thread.call.signal_mask_address = thread.arg(3);
  return AwaitAny(thread, std::move(quiet),
                  ReadTimeoutArgument<timespec>(thread, thread.arg(2)));
}

// The three sets of select, as bytes: for reading, writing and exceptions.
class SelectSets {
 public:
  explicit SelectSets(const Thread& thread) {
    const auto count = std::size_t(thread.int_arg(0));
    for (std::size_t set = 0; set < kSets; ++set) {
      const std::uint64_t address = thread.arg(set + 1);
      if (address == 0) continue;
      bytes_[set] = thread.tracee.ReadBytes(address, (count + 7) / 8);
      for (std::size_t i = 0; i < std::min(count, bytes_[set].size() * 8);
           ++i) {
        if ((bytes_[set][i / 8] >> i % 8 & 1) == 0) continue;
        entries.push_back({int(i), kRequestedEvents[set], 0});
        sets_.push_back(set);
      }
      bytes_[set].assign(bytes_[set].size(), '\0');
    }
  }

  // Returns the number of ready entries, or -EBADF.
  std::int64_t MarkReady() {
    std::int64_t ready = 0;
    for (std::size_t i = 0; i < entries.size(); ++i) {
      if ((entries[i].revents & POLLNVAL) != 0) return -EBADF;
      if ((entries[i].revents & kReadyEvents[sets_[i]]) == 0) continue;
      char& byte = bytes_[sets_[i]][std::size_t(entries[i].fd / 8)];
      byte = char(byte | 1 << entries[i].fd % 8);
      ++ready;
    }
    return ready;
  }

  void WriteBack(Thread& thread) const {
    for (std::size_t set = 0; set < kSets; ++set) {
      thread.tracee.WriteBytes(thread.arg(set + 1), bytes_[set]);
    }
  }

  std::vector<pollfd> entries;

 private:
  static constexpr std::size_t kSets = 3;
  static constexpr short kRequestedEvents[kSets] = {POLLIN, POLLOUT, POLLPRI};
  static constexpr short kReadyEvents[kSets] = {POLLIN | POLLHUP | POLLERR,
                                                POLLOUT | POLLERR, POLLPRI};
  std::string bytes_[kSets];
  std::vector<std::size_t> sets_;  // of each entry
};

Outcome Select(Thread& thread) {
  if (std::uint32_t(thread.arg(0)) > kMaxPolledDescriptors) return -EINVAL;
  const bool plain = thread.call.number == SYS_select;
  const std::uint64_t timeout_at = thread.arg(4);
  const Nanos timeout = plain
                            ? ReadTimeoutArgument<timeval>(thread, timeout_at)
                            : ReadTimeoutArgument<timespec>(thread, timeout_at);
  SelectSets sets(thread);
  std::vector<Thread::PolledDescriptor> quiet =
      PollGuestDescriptors(thread, &sets.entries);
  Outcome outcome = sets.MarkReady();
  if (outcome.result == 0) {
    if (!plain) {
      thread.call.signal_mask_address =
          thread.tracee.Read<std::uint64_t>(thread.arg(5));
    }
    outcome = AwaitAny(thread, std::move(quiet), timeout);
  }
  if (outcome.blocks()) return outcome;
  if (outcome.result >= 0) sets.WriteBack(thread);
  if (thread.call.deadline && timeout != 0 && timeout != kNever) {
    plain ? thread.tracee.Write(timeout_at, ToTimeval(thread.TimeLeft()))
          : thread.tracee.Write(timeout_at, ToTimespec(thread.TimeLeft()));
  }
  return outcome;
}

Outcome EpollWait(Thread& thread) {
  Descriptor epoll = CopyDescriptor(thread.process.pidfd, thread.int_arg(0));
  if (!epoll.valid() || thread.int_arg(2) <= 0 || epoll.Poll(POLLIN) != 0) {
    return Outcome::PassThrough();
  }
  if (thread.call.number == SYS_epoll_pwait) {
    thread.call.signal_mask_address = thread.arg(4);
  }
  std::vector<Thread::PolledDescriptor> awaited;
  awaited.push_back({std::move(epoll), POLLIN});
  return AwaitAny(thread, std::move(awaited),
                  MillisecondTimeout(thread.int_arg(3)));
}

}  // namespace

void AddPollSyscalls(SyscallTable* table) {
  table->Handle({SYS_poll, SYS_ppoll}, Poll);
  table->Handle({SYS_select, SYS_pselect6}, Select);
  table->Handle({SYS_epoll_wait, SYS_epoll_pwait}, EpollWait);
  table->PassThrough({SYS_epoll_create, SYS_epoll_create1, SYS_epoll_ctl,
                      SYS_eventfd, SYS_eventfd2});
  table->Refuse({SYS_epoll_pwait2}, kHasOlderAlternativeNote);
  table->Refuse({SYS_io_uring_setup, SYS_io_uring_enter, SYS_io_uring_register},
                "There is no io_uring. Most programs fall back to epoll, AIO "
                "or threads.");
}

}  // namespace wringer::sim::guest
