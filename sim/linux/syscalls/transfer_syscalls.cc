// The read and write families, for every kind of file.
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>

#include "sim/linux/syscalls/socket.h"
#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kMaxRandomBytes = 32 << 20;
constexpr std::uint64_t kMaxSendfileBytes = 256 << 10;

bool IsRandomDevice(const struct stat& status) {
  return S_ISCHR(status.st_mode) &&
         (status.st_rdev == makedev(1, 8) || status.st_rdev == makedev(1, 9));
}

// Pipes, Unix sockets, eventfd and the like.
bool MayBlock(const struct stat& status) {
  return !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode) &&
         !S_ISCHR(status.st_mode);
}

std::uint64_t PositionOf(const OpenFile& file, const IoTransfer& transfer) {
  if (transfer.offset) return *transfer.offset;
  return std::uint64_t(::lseek(file.descriptor_copy.get(), 0, SEEK_CUR));
}

// Runs the next part of the call on a blocking descriptor, without blocking.
std::int64_t RunPartialTransfer(Thread& thread, const OpenFile& file,
                                const IoTransfer& transfer, bool writes) {
  const int mode = ::fcntl(file.descriptor_copy.get(), F_GETFL);
  ::fcntl(file.descriptor_copy.get(), F_SETFL, mode | O_NONBLOCK);
  const IoTransfer::Span rest = transfer.SpanAt(thread.call.bytes_done);
  const Arguments part = {thread.arg(0), rest.address, rest.size, MSG_NOSIGNAL};
  const long number = !writes                         ? SYS_read
                      : S_ISSOCK(file.status.st_mode) ? SYS_sendto
                                                      : SYS_write;
  const std::int64_t n = thread.call.bytes_done == 0
                             ? thread.tracee.RunSyscall()
                             : thread.tracee.RunOtherSyscall(number, part);
  ::fcntl(file.descriptor_copy.get(), F_SETFL, mode);
  return n;
}

// On a file of the real kernel that can block. A write, and a read with
// MSG_WAITALL, go on until all bytes are done.
Outcome TransferOnStream(Thread& thread, OpenFile& file,
                         const IoTransfer& transfer, bool writes) {
  if (transfer.offset || (transfer.flags & MSG_DONTWAIT) != 0 ||
      !file.IsBlocking()) {
    return Outcome::PassThrough();
  }
  const short events = writes ? POLLOUT : POLLIN;
  const bool wants_all =
      writes || (transfer.flags & (MSG_WAITALL | MSG_PEEK)) == MSG_WAITALL;
  // With SO_PEEK_OFF, a peek can wait although the socket is readable.
  if (!wants_all && (transfer.flags & MSG_PEEK) == 0 &&
      file.descriptor_copy.Poll(events) != 0) {
    return Outcome::PassThrough();
  }
  // Poll alone cannot tell: a call on the wrong end of a pipe fails at once.
  while (true) {
    const std::int64_t n = RunPartialTransfer(thread, file, transfer, writes);
    const auto done = std::int64_t(thread.call.bytes_done);
    if (n <= 0 && n != -EAGAIN) return done > 0 ? done : n;
    if (n > 0) thread.call.bytes_done += std::uint64_t(n);
    if (n > 0 && (!wants_all || thread.call.bytes_done == transfer.size)) {
      return done + n;
    }
    thread.tracee.ReenterSyscall();
    if (n == -EAGAIN) return file.Wait(thread, events);
  }
}

// The disk decides how long a read takes, whether it fails, and whether its
// bytes are damaged.
Outcome ReadFromDisk(Thread& thread, const OpenFile& file,
                     const MirrorFile& mirrored, const IoTransfer& into) {
  SyscallState& call = thread.call;
  const std::uint64_t position = PositionOf(file, into);
  // It differs afterwards if another thread has used the file meanwhile.
  const auto version = std::int64_t(
      Mix64(Mix64(Mix64(mirrored.number) ^ mirrored.change_count) ^ position));
  if (call.disk_request == nullptr) {
    if (IsMisalignedDirectIo(file, into, position)) return -EINVAL;
    call.disk_request =
        thread.kernel.data_directory()->Read(mirrored, position, into.size);
    call.result = version;
  }
  if (!call.disk_request->done) return thread.WaitForDisk();
  if (call.disk_request->error != 0) return -call.disk_request->error;
  const std::int64_t n = thread.tracee.RunSyscall();
  if (call.result == version && !mirrored.has_writable_mapping &&
      n == std::int64_t(call.disk_request->bytes.size())) {
    into.Scatter(thread, 0, call.disk_request->bytes);
  }
  return n;
}

// The flags of preadv2 and pwritev2; 0 for other calls.
std::uint64_t FlagsOfTransfer(const Thread& thread) {
  const long number = thread.call.number;
  return number == SYS_preadv2 || number == SYS_pwritev2
             ? std::uint32_t(thread.arg(5))
             : 0;
}

// Linux 5.12 has no others.
bool HasUnknownFlags(const Thread& thread) {
  return (FlagsOfTransfer(thread) &
          ~std::uint64_t{RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_NOWAIT |
                         RWF_APPEND}) != 0;
}

Outcome Read(Thread& thread) {
  OpenFile file(thread, thread.int_arg(0));
  if (!file.valid()) return Outcome::PassThrough();
  if (HasUnknownFlags(thread)) return -EOPNOTSUPP;
  const IoTransfer into = IoTransfer::OfSyscall(thread);
  if (file.virtual_file != nullptr) {
    if (into.offset) return -ESPIPE;
    Socket* socket = file.As<Socket>();
    return socket != nullptr ? socket->Receive(thread, file, into)
                             : file.virtual_file->Read(thread, file, into);
  }
  if (MayBlock(file.status)) return TransferOnStream(thread, file, into, false);
  if (IsRandomDevice(file.status)) {
    const std::string bytes =
        thread.kernel.RandomBytes(std::min(into.size, kMaxRandomBytes));
    return into.Scatter(thread, 0, bytes) ? std::int64_t(bytes.size())
                                          : -EFAULT;
  }
  const DataDirectory* data = thread.kernel.data_directory();
  const MirrorFile* mirrored =
      data == nullptr ? nullptr : data->Find(file.status);
  if (mirrored == nullptr || std::int64_t(into.offset.value_or(0)) < 0) {
    return Outcome::PassThrough();
  }
  return ReadFromDisk(thread, file, *mirrored, into);
}

// Changes the arguments so that the call writes at most `room` bytes, and
// returns their number. A vector keeps only whole buffers, so that may be 0.
std::uint64_t ShortenWrite(Thread& thread, const IoTransfer& from,
                           std::uint64_t room) {
  SyscallState& call = thread.call;
  std::uint64_t count = room;
  std::uint64_t size = room;
  if (call.number != SYS_write && call.number != SYS_pwrite64) {
    for (count = size = 0; size + from.spans[count].size <= room; ++count)
      size += from.spans[count].size;
  }
  if (size == 0) return 0;
  call.arguments[2] = count;
  call.has_other_arguments = true;
  thread.kernel.NoteDiskError(SyscallName(call.number), SiteOfSyscall(thread),
                              ENOSPC);
  return size;
}

Outcome WriteToDisk(Thread& thread, const OpenFile& file,
                    const IoTransfer& from) {
  const bool appends =
      (::fcntl(file.descriptor_copy.get(), F_GETFL) & O_APPEND) != 0 ||
      (FlagsOfTransfer(thread) & RWF_APPEND) != 0;
  const std::uint64_t position =
      appends ? std::uint64_t(file.status.st_size) : PositionOf(file, from);
  const DataDirectory* directory = thread.kernel.data_directory();
  const MirrorFile* const mirrored =
      directory == nullptr ? nullptr : directory->Find(file.status);
  if (mirrored != nullptr && IsMisalignedDirectIo(file, from, position))
    return -EINVAL;
  if (from.size > 0) NoteWrite(thread.kernel, file);
  // Linux writes what fits on the disk, and fails only the next call.
  std::uint64_t size = from.size;
  if (mirrored != nullptr && thread.call.disk_request == nullptr) {
    const std::uint64_t room = directory->CutToSpace(*mirrored, position, size);
    if (const auto part = room < size ? ShortenWrite(thread, from, room) : 0)
      size = part;
  }
  return RunDiskSyscall(
      thread, [&](DataDirectory& data, const TracedSyscall& call) {
        return data.CheckBeforeWrite(*call.file, position + size);
      });
}

Outcome Write(Thread& thread) {
  // The real call is over, and its descriptor may be closed by now.
  if (thread.call.one_time_work_done) return RunDiskSyscall(thread);
  OpenFile file(thread, thread.int_arg(0));
  if (!file.valid()) return Outcome::PassThrough();
  if (HasUnknownFlags(thread)) return -EOPNOTSUPP;
  const IoTransfer from = IoTransfer::OfSyscall(thread);
  if (file.virtual_file != nullptr) {
    if (from.offset) return -ESPIPE;
    Socket* socket = file.As<Socket>();
    return socket != nullptr ? socket->Send(thread, file, from)
                             : file.virtual_file->Write(thread, file, from);
  }
  if (const auto& on_write = thread.kernel.shared_state().on_write;
      on_write && thread.call.number == SYS_write && !thread.call.has_blocked) {
    on_write({thread.kernel.runtime()->id(), thread.process.id,
              from.Gather(thread, 0, FileWrite::kMaxBytes)});
  }
  if (from.peer_address != 0 && IsHostSocketAddress(thread, from.peer_address))
    return -ECONNREFUSED;
  if (MayBlock(file.status)) return TransferOnStream(thread, file, from, true);
  const bool sends =
      thread.call.number == SYS_sendto || thread.call.number == SYS_sendmsg;
  return sends ? -ENOTSOCK : WriteToDisk(thread, file, from);
}

// On a real socket, the call transfers the messages that need no waiting.
Outcome TransferRealMessages(Thread& thread, OpenFile& file, bool writes) {
  Arguments arguments = thread.call.arguments;
  arguments[3] |= MSG_DONTWAIT;
  arguments[4] = 0;
  const std::int64_t n =
      thread.tracee.RunOtherSyscall(thread.call.number, arguments);
  if (n != -EAGAIN) return n;
  thread.tracee.ReenterSyscall();
  return file.Wait(thread, writes ? POLLOUT : POLLIN, thread.int_arg(3));
}

// sendmmsg and recvmmsg.
Outcome SendmmsgOrRecvmmsg(Thread& thread) {
  constexpr std::uint32_t kMaxMessages = 1024;  // UIO_MAXIOV
  SyscallState& call = thread.call;
  const bool writes = call.number == SYS_sendmmsg;
  OpenFile file(thread, thread.int_arg(0));
  if (file.virtual_file == nullptr) {
    return TransferRealMessages(thread, file, writes);
  }
  Socket* socket = file.As<Socket>();
  if (socket == nullptr) return -ENOTSOCK;
  const std::uint32_t count =
      std::min(std::uint32_t(thread.arg(2)), kMaxMessages);
  while (call.items_done < count) {
    // Linux checks the timeout only after a message, so it ends no wait.
    const bool is_last_wait = (thread.arg(3) & MSG_WAITFORONE) != 0 ||
                              (!writes && thread.arg(4) != 0);
    const std::uint64_t at = thread.arg(1) + call.items_done * sizeof(mmsghdr);
    const IoTransfer message = IoTransfer::OfMessage(
        thread, at,
        thread.int_arg(3) |
            (is_last_wait && call.items_done > 0 ? MSG_DONTWAIT : 0));
    const Outcome outcome = writes ? socket->Send(thread, file, message)
                                   : socket->Receive(thread, file, message);
    if (outcome.blocks() || (outcome.result < 0 && call.items_done == 0)) {
      return outcome;
    }
    if (outcome.result < 0) break;
    thread.tracee.Write(at + offsetof(mmsghdr, msg_len),
                        std::uint32_t(outcome.result));
    ++call.items_done;
    call.bytes_done = 0;
    if (writes && std::uint64_t(outcome.result) < message.size) break;
  }
  return std::int64_t(call.items_done);
}

// How many bytes the source has is not known, so ask the disk for one more.
Outcome CopyFileRange(Thread& thread) {
  const int target = thread.int_arg(thread.call.number == SYS_sendfile ? 0 : 2);
  if (!thread.call.one_time_work_done)
    NoteWrite(thread.kernel, OpenFile(thread, target));
  return RunDiskSyscall(
      thread, [](DataDirectory& data, const TracedSyscall& call) {
        return data.CheckBeforeWrite(*call.file, call.file->bytes.size() + 1);
      });
}

Outcome SendFile(Thread& thread) {
  if (thread.call.one_time_work_done) return RunDiskSyscall(thread);
  OpenFile target(thread, thread.int_arg(0));
  const OpenFile source(thread, thread.int_arg(1));
  if (!target.valid() || !source.valid()) return -EBADF;
  if (!S_ISREG(source.status.st_mode)) return -EINVAL;
  if (target.virtual_file == nullptr) {
    return MayBlock(target.status) ? -EINVAL : CopyFileRange(thread);
  }
  const std::uint64_t offset_at = thread.arg(2);
  const off_t offset = offset_at != 0
                           ? thread.tracee.Read<off_t>(offset_at)
                           : ::lseek(source.descriptor_copy.get(), 0, SEEK_CUR);
  std::string bytes(std::min(thread.arg(3), kMaxSendfileBytes), '\0');
  const ssize_t n =
      ::pread(source.descriptor_copy.get(), bytes.data(), bytes.size(), offset);
  if (n <= 0) return n == 0 ? 0 : -errno;
  bytes.resize(std::size_t(n));
  const Outcome sent = target.virtual_file->Write(
      thread, target, IoTransfer::OfBytes(std::move(bytes)));
  if (sent.result > 0 &&
      !thread.tracee.Write(offset_at, offset + sent.result)) {
    ::lseek(source.descriptor_copy.get(), sent.result, SEEK_CUR);
  }
  return sent;
}

}  // namespace

bool IsMisalignedDirectIo(const OpenFile& file, const IoTransfer& transfer,
                          std::uint64_t position) {
  constexpr std::uint64_t kSectorBytes = 512;
  std::uint64_t bits = position;
  for (const IoTransfer::Span& span : transfer.spans) {
    bits |= span.address | span.size;
  }
  return bits % kSectorBytes != 0 && transfer.size > 0 &&
         (::fcntl(file.descriptor_copy.get(), F_GETFL) & O_DIRECT) != 0;
}

void AddTransferSyscalls(SyscallTable* table) {
  table->Handle({SYS_read, SYS_readv, SYS_pread64, SYS_preadv, SYS_preadv2,
                 SYS_recvfrom, SYS_recvmsg},
                Read);
  table->Handle({SYS_write, SYS_writev, SYS_pwrite64, SYS_pwritev, SYS_pwritev2,
                 SYS_sendto, SYS_sendmsg},
                Write);
  table->Handle({SYS_sendmmsg, SYS_recvmmsg}, SendmmsgOrRecvmmsg,
                Partial("On a Unix socket, or with a timeout, it waits only "
                        "for the first message."));
  table->Handle(
      {SYS_sendfile}, SendFile,
      Partial("Reading the source bypasses the simulated disk. Even a "
              "blocking call sends only what fits into the socket's "
              "buffer, and at most 256 KiB. A pipe or Unix socket as "
              "the target fails with `EINVAL`."));
  table->Handle({SYS_copy_file_range}, CopyFileRange,
                Partial("Reading the source bypasses the simulated disk."));
  table->Handle(
      {SYS_splice, SYS_tee, SYS_vmsplice},
      [](Thread& thread) {
        return thread.Refuse(SyscallName(thread.call.number), EINVAL);
      },
      Refused("After `EINVAL`, programs copy the bytes themselves."));
  table->PassThrough({SYS_pipe, SYS_pipe2});
}

}  // namespace wringer::sim::guest
