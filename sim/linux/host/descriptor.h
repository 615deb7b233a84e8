// A file descriptor of the supervisor that is closed when it is destroyed.
#ifndef WR_SIM_LINUX_HOST_DESCRIPTOR_H_
#define WR_SIM_LINUX_HOST_DESCRIPTOR_H_

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <span>
#include <utility>

namespace wringer::sim::guest {

// Sets `revents` of all entries, without waiting.
inline void PollNow(std::span<pollfd> entries) {
  while (::poll(entries.data(), entries.size(), 0) < 0 && errno == EINTR) {
  }
}

class Descriptor {
 public:
  Descriptor() = default;
  // A negative number, such as the result of a failed call, is no descriptor.
  explicit Descriptor(long number) : number_(number < 0 ? -1 : int(number)) {}
  Descriptor(Descriptor&& other) noexcept
      : number_(std::exchange(other.number_, -1)) {}
  Descriptor& operator=(Descriptor other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  ~Descriptor() {
    if (valid()) ::close(number_);
  }

  bool valid() const { return number_ >= 0; }
  int get() const { return number_; }
  // Returns which of `events` hold now, and POLLHUP and POLLERR.
  short Poll(short events) const {
    pollfd entry{number_, events, 0};
    PollNow({&entry, 1});
    return entry.revents;
  }

 private:
  int number_ = -1;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_DESCRIPTOR_H_
