#include "engine/posix/loop.h"

#include <sys/epoll.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>

#include "engine/base/check.h"
#include "engine/posix/errors.h"

namespace wringer::posix {
namespace {

constexpr Nanos kSlowTurn = 10 * kMillisecond;
constexpr Nanos kForever = std::numeric_limits<Nanos>::max();
constexpr Nanos kMinPollInterval = 50 * kMicrosecond;
constexpr std::size_t kScratchBytes = 64 << 10;

Nanos ReadClock(clockid_t clock) {
  timespec now{};
  ::clock_gettime(clock, &now);
  return Nanos{now.tv_sec} * kSecond + now.tv_nsec;
}

// Linux before 5.11 and some sandboxes have no epoll_pwait2. Then timers fire
// at the next full millisecond. glibc has no function for it before 2.35.
int WaitForEvents(int epoll, epoll_event* events, int most, Nanos max_wait) {
  const timespec wait{.tv_sec = max_wait / kSecond,
                      .tv_nsec = max_wait % kSecond};
  const int count =
      int(::syscall(SYS_epoll_pwait2, epoll, events, most,
                    max_wait == kForever ? nullptr : &wait, nullptr, 0));
  if (count >= 0 || (errno != ENOSYS && errno != EPERM)) return count;
  const Nanos millis = max_wait / kMillisecond + (max_wait % kMillisecond != 0);
  return ::epoll_wait(
      epoll, events, most,
      max_wait == kForever ? -1 : int(std::min<Nanos>(millis, 60'000)));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Loop>> Loop::Create() {
  const int epoll = ::epoll_create1(EPOLL_CLOEXEC);
  if (epoll < 0) return StatusFromErrno(errno, "epoll");
  return std::unique_ptr<Loop>(new Loop(epoll));
}

Loop::Loop(int epoll) : epoll_fd_(epoll), scratch_(kScratchBytes, '\0') {}

Loop::~Loop() {
  UnwindFibers();
  ::close(epoll_fd_);
}

// ---- clocks ----

Nanos Loop::Monotonic() const { return ReadClock(CLOCK_BOOTTIME); }
Nanos Loop::Wall() const { return ReadClock(CLOCK_REALTIME); }

// ---- turns ----

void Loop::Run() {
  stopped_ = false;
  while (!stopped_) Turn(kForever);
}

void Loop::Turn(Nanos max_wait) {
  const Nanos began = Monotonic();
  RunTimers();
  for (int i = 0; i < kMaxReadyRoundsPerTurn && !ready_.empty() && !stopped_;
       ++i)
    RunReady();
  // Move the list out first: OnTurnEnd may call AtTurnEnd for the next turn.
  std::vector<TurnEndHandler*> ends;
  ends.swap(turn_end_handlers_);
  turn_end_handlers_.reserve(ends.size());
  for (TurnEndHandler* end : ends) {
    if (end != nullptr) end->OnTurnEnd();
  }
  const Nanos worked = Monotonic() - began;
  ++stats_.turns;
  RecordTurnTime(worked);
  const bool busy = !ready_.empty() || !turn_end_handlers_.empty();
  // If work is left and the last poll was very recent, skip the poll. Otherwise
  // fibers that only use files would spend much of their time polling.
  if (busy && !stopped_ && began + worked < polled_at_ + kMinPollInterval)
    return;
  Poll(stopped_ || busy ? 0 : std::min(max_wait, UntilNextTimer()));
}

void Loop::RecordTurnTime(Nanos worked) {
  if (worked > kSlowTurn) ++stats_.slow_turns;
  stats_.longest_turn = std::max(stats_.longest_turn, worked);
}

void Loop::RunReady() {
  for (std::size_t left = ready_.size(); left > 0; --left) {
    ReadyTask next = std::move(ready_.front());
    ready_.pop_front();
    if (next.fiber != nullptr) {
      Resume(next.fiber);
    } else {
      next.handler();
    }
  }
}

void Loop::RunTimers() {
  if (timers_.empty()) return;
  const Nanos now = Monotonic();
  // Timers armed from now on wait for the next turn.
  const std::uint64_t newest = last_timer_id_;
  while (!timers_.empty()) {
    const auto first = timers_.begin();
    if (first->first.first > now || first->first.second > newest) return;
    const Timer timer = first->second;
    deadlines_.erase(first->first.second);
    timers_.erase(first);
    if (timer.target != nullptr) {
      timer.target->OnTimer(timer.cookie);
    } else {
      MakeRunnable(timer.fiber);
    }
  }
}

Nanos Loop::UntilNextTimer() const {
  if (timers_.empty()) return kForever;
  return std::max<Nanos>(0, timers_.begin()->first.first - Monotonic());
}

void Loop::Poll(Nanos max_wait) {
  std::array<epoll_event, 256> events;
  const int count =
      WaitForEvents(epoll_fd_, events.data(), int(events.size()), max_wait);
  woke_at_ = Monotonic();
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[std::size_t(i)];
    // The watcher may have been removed by the handler of an earlier event.
    Watcher* const watcher = watchers_[std::size_t(event.data.fd)];
    if (watcher != nullptr) watcher->OnReady(event.events);
  }
  polled_at_ = Monotonic();
  RecordTurnTime(polled_at_ - woke_at_);
}

void Loop::Post(absl::AnyInvocable<void()> handler) {
  ready_.push_back({.fiber = nullptr, .handler = std::move(handler)});
}

void Loop::CancelAtTurnEnd(const TurnEndHandler* target) {
  std::replace_if(
      turn_end_handlers_.begin(), turn_end_handlers_.end(),
      [target](const TurnEndHandler* end) { return end == target; }, nullptr);
}

void Loop::Watch(int fd, std::uint32_t events, Watcher* watcher) {
  const auto index = std::size_t(fd);
  if (index >= watchers_.size()) watchers_.resize(index + 1);
  const bool known = watchers_[index] != nullptr;
  if (!known) ++watcher_count_;
  watchers_[index] = watcher;
  epoll_event event{};
  event.events = events;
  event.data.fd = fd;
  const int done =
      ::epoll_ctl(epoll_fd_, known ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, fd, &event);
  WR_CHECK(done == 0);
}

void Loop::Unwatch(int fd) {
  const auto index = std::size_t(fd);
  if (index >= watchers_.size() || watchers_[index] == nullptr) return;
  watchers_[index] = nullptr;
  --watcher_count_;
  ::epoll_ctl(epoll_fd_, EPOLL_CTL_DEL, fd, nullptr);
}

// ---- fibers ----

env::FiberId Loop::Spawn(Slice name, absl::AnyInvocable<void()> body) {
  WR_CHECK(!fibers_unwound_);
  const std::uint64_t id = ++last_fiber_id_;
  fiber::Fiber* const fiber = pool_.Create(std::move(body), this, id);
  fibers_.try_emplace(id, NamedFiber{fiber, std::string(name)});
  MakeRunnable(fiber);
  return env::FiberId{id};
}

void Loop::MakeRunnable(fiber::Fiber* fiber) {
  fiber->set_owner_state(std::uint8_t(WaitState::kRunnable));
  ready_.push_back({.fiber = fiber, .handler = nullptr});
}

void Loop::Resume(fiber::Fiber* fiber) {
  fiber->Resume();
  if (!fiber->done()) return;
  fibers_.erase(fiber->tag());
  pool_.Destroy(fiber);
}

void Loop::Suspend(WaitState wait) {
  fiber::Fiber* const fiber = pool_.current();
  WR_CHECK_MSG(fiber != nullptr, "a handler may not wait: only fibers may");
  fiber->set_owner_state(std::uint8_t(wait));
  fiber->Suspend();
}

void Loop::Sleep(Nanos d) {
  Arm(d, {.target = nullptr, .cookie = 0, .fiber = pool_.current()});
  Suspend(WaitState::kAsleep);
}

void Loop::Park() { Suspend(WaitState::kParked); }

void Loop::Unpark(env::FiberId id) {
  if (fibers_unwound_) return;
  const auto it = fibers_.find(id.value());
  if (it == fibers_.end()) return;
  fiber::Fiber* const fiber = it->second.fiber;
  if (WaitState(fiber->owner_state()) == WaitState::kParked)
    MakeRunnable(fiber);
}

env::FiberId Loop::self() const {
  const fiber::Fiber* const fiber = pool_.current();
  return fiber == nullptr ? env::FiberId{} : env::FiberId{fiber->tag()};
}

void Loop::Exit() {
  WR_CHECK(pool_.current() != nullptr);
  pool_.current()->Leave();
}

void Loop::UnwindFibers() {
  fibers_unwound_ = true;
  for (const auto& [id, named] : fibers_) {
    named.fiber->Unwind();
    pool_.Destroy(named.fiber);
  }
  fibers_.clear();
  ready_.clear();
  timers_.clear();
  deadlines_.clear();
}

// ---- timers ----

env::TimerId Loop::Arm(Nanos d, Timer timer) {
  const Nanos now = Monotonic();
  const Nanos deadline = d < kForever - now ? now + d : kForever;
  const std::uint64_t id = ++last_timer_id_;
  timers_.emplace(TimerKey{deadline, id}, timer);
  deadlines_.emplace(id, deadline);
  return env::TimerId{id};
}

env::TimerId Loop::ArmTimer(Nanos d, env::TimerTarget* target,
                            std::uint64_t cookie) {
  return Arm(d, {.target = target, .cookie = cookie, .fiber = nullptr});
}

bool Loop::CancelTimer(env::TimerId timer) {
  const auto it = deadlines_.find(timer.value());
  if (it == deadlines_.end()) return false;
  timers_.erase(TimerKey{it->second, timer.value()});
  deadlines_.erase(it);
  return true;
}

}  // namespace wringer::posix
