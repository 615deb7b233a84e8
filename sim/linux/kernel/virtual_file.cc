#include "sim/linux/kernel/virtual_file.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "absl/strings/numbers.h"
#include "engine/base/check.h"
#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {
namespace {

constexpr int kNoWaitNoSignal = MSG_DONTWAIT | MSG_NOSIGNAL;
// Below the usual limit of net.core.wmem_max, so that all hosts grant it.
constexpr int kDeliveryBufferBytes = 100'000;
// More than a quarter of the smallest send buffer. A Unix socket with so much
// in flight is not writable.
constexpr std::size_t kSendBufferFillBytes = 2000;

void SetSendBuffer(const Descriptor& socket, int bytes) {
  ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
}

void Drain(const Descriptor& socket) {
  char bytes[4096];
  while (::recv(socket.get(), bytes, sizeof bytes, kNoWaitNoSignal) > 0) {
  }
}

// A copy of any descriptor that a guest has for the file; invalid if there is
// none.
Descriptor FindDescriptor(const Kernel& kernel, const FileKey& key,
                          int likely_number) {
  const auto is_same = [&key](const Descriptor& file) {
    struct stat status;
    return ::fstat(file.get(), &status) == 0 && KeyOf(status) == key;
  };
  const auto copy_if_same = [&](const Process& process, int number) {
    Descriptor copy = CopyDescriptor(process.pidfd, number);
    return is_same(copy) ? std::move(copy) : Descriptor();
  };
  for (const auto& process : kernel.processes()) {
    Descriptor copy = copy_if_same(*process, likely_number);
    if (copy.valid()) return copy;
  }
  for (const auto& process : kernel.processes()) {
    if (process->threads.empty()) continue;
    for (const auto& thread : process->threads) {
      for (const auto& [index, file] : thread->call.closed_files) {
        if (is_same(file)) {
          return Descriptor(::fcntl(file.get(), F_DUPFD_CLOEXEC, 0));
        }
      }
    }
    std::error_code error;
    std::filesystem::directory_iterator entry(
        process->threads.front()->tracee.ProcPath("fd"), error);
    for (; !error && entry != end(entry); entry.increment(error)) {
      int number = -1;
      if (!absl::SimpleAtoi(entry->path().filename().string(), &number))
        continue;
      Descriptor copy = copy_if_same(*process, number);
      if (copy.valid()) return copy;
    }
  }
  return {};
}

}  // namespace

OpenFile::OpenFile(const Thread& thread, int number)
    : descriptor_copy(CopyDescriptor(thread.process.pidfd, number)) {
  if (!valid() || ::fstat(descriptor_copy.get(), &status) != 0) return;
  virtual_file = thread.kernel.virtual_files().Find(status);
}

bool OpenFile::IsBlocking() const {
  return (::fcntl(descriptor_copy.get(), F_GETFL) & O_NONBLOCK) == 0;
}

Outcome OpenFile::Wait(Thread& thread, short events, int flags) {
  const auto done = std::int64_t(thread.call.bytes_done);
  if ((flags & MSG_DONTWAIT) != 0 || !IsBlocking()) {
    return done > 0 ? done : -EAGAIN;
  }
  // SO_RCVTIMEO and SO_SNDTIMEO are kept in the real socket.
  timeval limit{};
  socklen_t size = sizeof limit;
  ::getsockopt(descriptor_copy.get(), SOL_SOCKET,
               events == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO, &limit, &size);
  const Nanos timeout = ToNanos(limit);
  if (timeout > 0) thread.SetTimeout(timeout);
  if (thread.DeadlineExpired()) return done > 0 ? done : -EAGAIN;
  if (thread.HasSignal()) {
    return done > 0 ? done : thread.Interrupt(/*restarts=*/timeout == 0);
  }
  thread.awaited_descriptors.push_back({std::move(descriptor_copy), events});
  return Outcome::Block();
}

Outcome VirtualFile::Read(Thread&, OpenFile&, const IoTransfer&) {
  return -EINVAL;
}

Outcome VirtualFile::Write(Thread&, OpenFile&, const IoTransfer&) {
  return -EINVAL;
}

void VirtualFile::MakeReadable() {
  ::send(supervisor_end_.get(), "r", 1, kNoWaitNoSignal);
}

void VirtualFile::MakeUnreadable(const OpenFile& file) {
  Drain(file.descriptor_copy);
}

void VirtualFile::MakeUnwritable(const OpenFile& file) {
  if (!std::exchange(writable_, false)) return;
  const std::array<char, kSendBufferFillBytes> plug{};
  ::send(file.descriptor_copy.get(), plug.data(), plug.size(), kNoWaitNoSignal);
}

void VirtualFile::MakeWritable() {
  if (!std::exchange(writable_, true)) Drain(supervisor_end_);
}

VirtualFiles::VirtualFiles()
    : hang_up_epoll_(::epoll_create1(EPOLL_CLOEXEC)),
      still_open_epoll_(::epoll_create1(EPOLL_CLOEXEC)) {}

std::int64_t VirtualFiles::Open(Thread& thread,
                                std::unique_ptr<VirtualFile> file, int flags) {
  const auto type =
      std::uint64_t(SOCK_STREAM | (flags & (O_NONBLOCK | O_CLOEXEC)));
  const std::int64_t number =
      thread.tracee.RunOtherSyscall(SYS_socket, {AF_UNIX, type});
  if (number < 0) return number;
  const OpenFile opened(thread, int(number));
  Descriptor end =
      thread.kernel.sandbox().ConnectToSupervisor(opened.descriptor_copy);
  if (!end.valid()) {
    thread.tracee.InjectSyscall(kSyscallInstruction, SYS_close,
                                {std::uint64_t(number)});
    return thread
        .FailAsUnsupported("more sockets than `ulimit -n` allows", ENFILE)
        .result;
  }
  SetSendBuffer(opened.descriptor_copy, 1);
  SetSendBuffer(end, kDeliveryBufferBytes);
  file->original_descriptor_ = int(number);
  Add(opened.status, std::move(end), std::move(file));
  return number;
}

void VirtualFiles::AddPipe(Descriptor reader,
                           std::unique_ptr<VirtualFile> file) {
  struct stat status;
  WR_CHECK(::fstat(reader.get(), &status) == 0);
  Add(status, std::move(reader), std::move(file));
}

void VirtualFiles::Add(const struct stat& status, Descriptor end,
                       std::unique_ptr<VirtualFile> file) {
  epoll_event event{};
  event.data.u64 = ++last_serial_;
  ::epoll_ctl(hang_up_epoll_.get(), EPOLL_CTL_ADD, end.get(), &event);
  file->supervisor_end_ = std::move(end);
  file->key_ = KeyOf(status);
  file->serial_ = last_serial_;
  by_key_[file->key_] = file.get();
  files_[last_serial_] = std::move(file);
}

VirtualFile* VirtualFiles::Find(const struct stat& status) const {
  const auto found = by_key_.find(KeyOf(status));
  return found == by_key_.end() ? nullptr : found->second;
}

void VirtualFiles::HangUp(const Kernel& kernel, VirtualFile& file, bool error) {
  if ((file.supervisor_end_.Poll(0) & POLLHUP) != 0)
    return;  // RemoveClosed will find it
  const Descriptor socket =
      FindDescriptor(kernel, file.key_, file.original_descriptor_);
  // It is missing while it travels in a message. We then never see its close.
  epoll_event event{};
  event.data.u64 = file.serial_;
  if (::epoll_ctl(still_open_epoll_.get(), EPOLL_CTL_ADD, socket.get(),
                  &event) == 0) {
    hung_up_serials_.insert(file.serial_);
  }
  // A Unix socket gets an error if its peer is closed with unread bytes.
  error ? void(::send(socket.get(), "e", 1, kNoWaitNoSignal))
        : Drain(file.supervisor_end_);
  ::epoll_ctl(hang_up_epoll_.get(), EPOLL_CTL_DEL, file.supervisor_end_.get(),
              nullptr);
  ::shutdown(file.supervisor_end_.get(), SHUT_RDWR);
  file.supervisor_end_ = {};
}

void VirtualFiles::RemoveClosed() {
  std::map<std::uint64_t, bool> unread;  // by serial number
  if (!hung_up_serials_.empty()) {
    std::vector<epoll_event> open(hung_up_serials_.size());
    const int n =
        ::epoll_wait(still_open_epoll_.get(), open.data(), int(open.size()), 0);
    WR_CHECK(n >= 0);
    open.resize(std::size_t(n));
    for (const std::uint64_t serial : hung_up_serials_) unread[serial] = false;
    for (const epoll_event& one : open)
      unread.erase(std::uint64_t{one.data.u64});
    for (const auto& closed : unread) hung_up_serials_.erase(closed.first);
  }
  epoll_event event{};
  while (::epoll_wait(hang_up_epoll_.get(), &event, 1, 0) == 1) {
    const std::uint64_t serial = event.data.u64;
    unread[serial] = (event.events & EPOLLERR) != 0;
    ::epoll_ctl(hang_up_epoll_.get(), EPOLL_CTL_DEL,
                files_.at(serial)->supervisor_end_.get(), nullptr);
  }
  for (const auto& [serial, has_unread] : unread) {
    const auto closed = files_.extract(serial);
    by_key_.erase(closed.mapped()->key_);
    closed.mapped()->OnClosed(has_unread);
  }
}

void VirtualFiles::NoteSignal(const Process& process) {
  for (const auto& [serial, file] : files_) file->OnSignal(process);
}

}  // namespace wringer::sim::guest
