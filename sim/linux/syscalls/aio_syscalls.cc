// Linux AIO (io_setup, io_submit, io_getevents).
//
// io_submit does each request to the real file at once, like a pwrite or fsync
// of the thread. The request completes when the simulated disk has finished it,
// so a power loss in between can lose it, and the thread runs on meanwhile.
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <deque>

#include "absl/strings/str_cat.h"
#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {

// Belongs to its process. Requests that are in flight when it is destroyed
// still reach the disk, but report nothing.
class AioContext : public std::enable_shared_from_this<AioContext> {
 public:
  // One request, from its submission until its completion.
  struct Request {
    io_event event{};
    Descriptor event_file{};  // the eventfd of IOCB_FLAG_RESFD
    // For a read: where its bytes go, and the bytes of the real file.
    IoTransfer into{};
    std::string bytes{};
    bool trusts_disk = false;  // the disk's bytes, if corrupt, replace them
  };

  AioContext(Kernel* kernel, Process* process, std::size_t capacity)
      : kernel_(*kernel), process_(*process), capacity_(capacity) {}

  bool full() const { return in_flight_ + events_.size() >= capacity_; }
  std::deque<io_event>& events() { return events_; }

  // Completes the request when `disk` is done, or now if that is null.
  void Start(Request request, const std::shared_ptr<DiskRequest>& disk) {
    ++in_flight_;
    if (disk == nullptr || disk->done) return Complete(request, disk.get());
    disk->on_done = [context = weak_from_this(), done = disk.get(),
                     kept = std::make_shared<Request>(std::move(request))] {
      if (const auto alive = context.lock()) alive->Complete(*kept, done);
    };
  }

 private:
  void Complete(Request& request, const DiskRequest* disk) {
    if (disk != nullptr && disk->error != 0) {
      request.event.res = -disk->error;
      kernel_.NoteDiskError("io_submit", "", disk->error);
    } else if (!request.bytes.empty()) {
      const bool from_disk = disk != nullptr && request.trusts_disk &&
                             disk->bytes.size() == request.bytes.size();
      if (!request.into.Scatter(*process_.threads.front(), 0,
                                from_disk ? disk->bytes : request.bytes)) {
        request.event.res = -EFAULT;
      }
    }
    --in_flight_;
    events_.push_back(request.event);
    if (request.event_file.valid()) {
      const std::uint64_t one = 1;
      (void)!::write(request.event_file.get(), &one, sizeof one);
    }
    kernel_.WakeAll(WakeEvent::kAioCompletion);
    kernel_.ScheduleTurn();
  }

  Kernel& kernel_;
  Process& process_;
  const std::size_t capacity_;
  std::size_t in_flight_ = 0;
  std::deque<io_event> events_;
};

namespace {

AioContext* FindAioContext(const Thread& thread) {
  const auto found = thread.process.aio_contexts.find(thread.arg(0));
  return found == thread.process.aio_contexts.end() ? nullptr
                                                    : found->second.get();
}

// On Linux, the id is the address of a ring of events, which libaio inspects.
// It finds no magic number in this empty page, and so makes the syscall.
Outcome IoSetup(Thread& thread) {
  const auto capacity = std::uint32_t(thread.arg(0));
  if (capacity == 0 || thread.tracee.Read<std::uint64_t>(thread.arg(1)) != 0) {
    return -EINVAL;
  }
  const std::int64_t page = thread.tracee.RunOtherSyscall(
      SYS_mmap, {0, kPageBytes, PROT_READ | PROT_WRITE,
                 MAP_PRIVATE | MAP_ANONYMOUS, ~std::uint64_t{0}});
  if (page < 0) return page;
  if (!thread.tracee.Write(thread.arg(1), page)) return -EFAULT;
  // Linux, too, makes room for twice as many, and fills a page.
  thread.process.aio_contexts[std::uint64_t(page)] =
      std::make_shared<AioContext>(
          &thread.kernel, &thread.process,
          std::max<std::size_t>(2 * std::size_t{capacity}, 127));
  return 0;
}

Outcome IoDestroy(Thread& thread) {
  if (thread.process.aio_contexts.erase(thread.arg(0)) == 0) return -EINVAL;
  thread.kernel.WakeAll(WakeEvent::kAioCompletion);
  return thread.tracee.RunOtherSyscall(SYS_munmap, {thread.arg(0), kPageBytes});
}

// Submits one iocb. The functions return 0 once the request has started.
class AioSubmission {
 public:
  AioSubmission(Thread* thread, AioContext* context, std::uint64_t address)
      : thread_(*thread),
        context_(*context),
        block_(thread->tracee.Read<iocb>(address)),
        file_(*thread, int(block_.aio_fildes)),
        data_(thread->kernel.data_directory()),
        mirrored_(data_ == nullptr ? nullptr : data_->Find(file_.status)),
        request_{.event = {block_.aio_data, address, 0, 0}} {}

  Outcome Submit() {
    if (!file_.valid()) return -EBADF;
    if (context_.full()) return -EAGAIN;
    if ((block_.aio_flags & IOCB_FLAG_RESFD) != 0) {
      request_.event_file =
          CopyDescriptor(thread_.process.pidfd, int(block_.aio_resfd));
      if (!request_.event_file.valid()) return -EBADF;
    }
    if (!S_ISREG(file_.status.st_mode) && !S_ISDIR(file_.status.st_mode)) {
      return thread_.Refuse("AIO on a non-file descriptor", EINVAL);
    }
    if (block_.aio_offset < 0) return -EINVAL;
    switch (block_.aio_lio_opcode) {
      case IOCB_CMD_PREAD:
        return Read(IoTransfer::OfBuffer(block_.aio_buf, block_.aio_nbytes));
      case IOCB_CMD_PREADV:
        return Read(
            IoTransfer::OfVector(thread_, block_.aio_buf, block_.aio_nbytes));
      case IOCB_CMD_PWRITE:
        return Write(IoTransfer::OfBuffer(block_.aio_buf, block_.aio_nbytes));
      case IOCB_CMD_PWRITEV:
        return Write(
            IoTransfer::OfVector(thread_, block_.aio_buf, block_.aio_nbytes));
      case IOCB_CMD_FSYNC:
        return Change(SYS_fsync, [] { return std::int64_t{0}; });
      case IOCB_CMD_FDSYNC:
        return Change(SYS_fdatasync, [] { return std::int64_t{0}; });
      default:
        return thread_.Refuse(
            absl::StrCat("AIO operation ", block_.aio_lio_opcode), EINVAL);
    }
  }

 private:
  std::uint64_t offset() const { return std::uint64_t(block_.aio_offset); }
  int access_mode() const {
    return ::fcntl(file_.descriptor_copy.get(), F_GETFL) & O_ACCMODE;
  }

  Outcome Start(std::int64_t result,
                const std::shared_ptr<DiskRequest>& disk = nullptr) {
    request_.event.res = result;
    context_.Start(std::move(request_), disk);
    return 0;
  }

  Outcome Read(const IoTransfer& into) {
    if (access_mode() == O_WRONLY) return -EBADF;
    if (mirrored_ != nullptr && IsMisalignedDirectIo(file_, into, offset())) {
      return Start(-EINVAL);
    }
    std::string bytes(std::min(into.size, std::uint64_t(file_.status.st_size)),
                      '\0');
    const ssize_t n = ::pread(file_.descriptor_copy.get(), bytes.data(),
                              bytes.size(), block_.aio_offset);
    if (n < 0) return Start(-errno);
    request_.into = into;
    request_.bytes = bytes.substr(0, std::size_t(n));
    if (mirrored_ == nullptr) return Start(n);
    request_.trusts_disk = !mirrored_->has_writable_mapping;
    return Start(n, data_->Read(*mirrored_, offset(), into.size));
  }

  Outcome Write(const IoTransfer& from) {
    if (access_mode() == O_RDONLY) return -EBADF;
    if (mirrored_ != nullptr) {
      if (IsMisalignedDirectIo(file_, from, offset())) return Start(-EINVAL);
      // As on Linux, io_submit waits while the file system allocates space.
      std::shared_ptr<DiskRequest>& admission = thread_.call.disk_request;
      if (admission == nullptr) {
        admission = data_->CheckBeforeWrite(*mirrored_, offset() + from.size);
      }
      if (!admission->done) return thread_.WaitForDisk();
      if (admission->error != 0) {
        thread_.kernel.NoteDiskError("io_submit", "", admission->error);
        return Start(-admission->error);
      }
    }
    std::string bytes = from.Gather(thread_, 0, from.size);
    if (bytes.size() < from.size) return Start(-EFAULT);
    return Change(SYS_pwritev2, [&]() -> std::int64_t {
      const iovec all{bytes.data(), bytes.size()};
      const ssize_t n =
          ::pwritev2(file_.descriptor_copy.get(), &all, 1, block_.aio_offset,
                     int(block_.aio_rw_flags) & RWF_APPEND);
      return n < 0 ? -errno : n;
    });
  }

  // Runs `change`, and tells the disk of it as of the syscall `number`.
  Outcome Change(long number, absl::FunctionRef<std::int64_t()> change) {
    TracedSyscall traced;
    traced.thread = thread_.tracee.id();
    traced.number = number;
    traced.arguments = {
        block_.aio_fildes, 0, 0,
        offset(),          0, std::uint64_t(block_.aio_rw_flags)};
    const bool is_on_disk =
        mirrored_ != nullptr && data_->BeginSyscall(&traced);
    const std::int64_t result = change();
    return Start(result, is_on_disk && result >= 0
                             ? ApplyToDisk(thread_, traced, result)
                             : nullptr);
  }

  Thread& thread_;
  AioContext& context_;
  const iocb block_;
  const OpenFile file_;
  DataDirectory* const data_;
  const MirrorFile* const mirrored_;
  AioContext::Request request_;
};

Outcome IoSubmit(Thread& thread) {
  AioContext* context = FindAioContext(thread);
  if (context == nullptr || std::int64_t(thread.arg(1)) < 0) return -EINVAL;
  std::uint64_t& done = thread.call.items_done;
  for (; done < thread.arg(1); ++done) {
    const auto address =
        thread.tracee.Read<std::uint64_t>(thread.arg(2) + 8 * done);
    const Outcome outcome =
        address == 0 ? -EFAULT
                     : AioSubmission(&thread, context, address).Submit();
    if (outcome.blocks() || (outcome.result < 0 && done == 0)) return outcome;
    if (outcome.result < 0) break;
    thread.call.disk_request = nullptr;
  }
  return std::int64_t(done);
}

Outcome IoGetevents(Thread& thread) {
  AioContext* context = FindAioContext(thread);
  const std::uint64_t min_count = thread.arg(1);
  const std::uint64_t max_count = thread.arg(2);
  if (context == nullptr || std::int64_t(max_count) < 0 ||
      min_count > max_count) {
    return -EINVAL;
  }
  std::deque<io_event>& events = context->events();
  if (thread.arg(4) != 0) {
    thread.SetTimeout(ToNanos(thread.tracee.Read<timespec>(thread.arg(4))));
  }
  if (events.size() < min_count && !thread.DeadlineExpired()) {
    if (thread.call.number == SYS_io_pgetevents) {
      thread.call.signal_mask_address =
          thread.tracee.Read<std::uint64_t>(thread.arg(5));
    }
    if (!thread.HasSignal()) {
      thread.call.awaited_event = WakeEvent::kAioCompletion;
      return Outcome::Block();
    }
    if (events.empty()) return thread.Interrupt(/*restarts=*/false);
  }
  std::uint64_t count = 0;
  for (; count < max_count && !events.empty(); ++count) {
    if (!thread.tracee.Write(thread.arg(3) + count * sizeof(io_event),
                             events.front())) {
      return -EFAULT;
    }
    events.pop_front();
  }
  return std::int64_t(count);
}

}  // namespace

void AddAioSyscalls(SyscallTable* table) {
  table->Handle({SYS_io_setup}, IoSetup);
  table->Handle({SYS_io_destroy}, IoDestroy,
                Partial("It does not wait for requests in flight."));
  table->Handle({SYS_io_submit}, IoSubmit,
                Partial("Reads, writes and syncs of files. `IOCB_CMD_POLL` is "
                        "refused, and `RWF_NOWAIT` is ignored."));
  table->Handle({SYS_io_getevents, SYS_io_pgetevents}, IoGetevents);
  // Linux cannot cancel a request on a file either.
  table->Handle({SYS_io_cancel}, [](Thread&) { return Outcome(-EINVAL); });
}

}  // namespace wringer::sim::guest
