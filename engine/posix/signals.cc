#include "engine/posix/signals.h"

#include <signal.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "engine/posix/errors.h"

namespace wringer::posix {
namespace {

sigset_t MakeSignalSet(const std::vector<int>& signals) {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int signal : signals) ::sigaddset(&set, signal);
  return set;
}

}  // namespace

void BlockSignals(const std::vector<int>& signals) {
  const sigset_t set = MakeSignalSet(signals);
  ::sigprocmask(SIG_BLOCK, &set, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
}

absl::StatusOr<std::unique_ptr<Signals>> Signals::Create(
    Loop* loop, const std::vector<int>& signals,
    absl::AnyInvocable<void(int signal)> on_signal) {
  const sigset_t set = MakeSignalSet(signals);
  const int fd = ::signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
  if (fd < 0) return StatusFromErrno(errno, "signalfd");
  return std::unique_ptr<Signals>(new Signals(loop, fd, std::move(on_signal)));
}

Signals::Signals(Loop* loop, int fd,
                 absl::AnyInvocable<void(int signal)> on_signal)
    : loop_(loop), fd_(fd), on_signal_(std::move(on_signal)) {
  loop_->Watch(fd_, EPOLLIN, this);
}

Signals::~Signals() {
  loop_->Unwatch(fd_);
  ::close(fd_);
}

void Signals::OnReady(std::uint32_t) {
  signalfd_siginfo info{};
  while (::read(fd_, &info, sizeof info) == ssize_t{sizeof info}) {
    on_signal_(int(info.ssi_signo));
  }
}

}  // namespace wringer::posix
