#include "sim/linux/tracer/ack_backdater.h"

#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>

#include "absl/strings/str_cat.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim {
namespace {

// The descriptor to which `call` sends bytes; -1: none.
int SendDescriptorOf(const TracedSyscall& call) {
  switch (call.number) {
    case SYS_write:
    case SYS_writev:
    case SYS_pwritev2:
    case SYS_sendfile:
    case SYS_sendto:
    case SYS_sendmsg:
    case SYS_sendmmsg:
      return int(call.arguments[0]);
    case SYS_splice:
      return int(call.arguments[2]);
    default:
      return -1;
  }
}

// The major numbers of /dev/tty, /dev/ptmx and /dev/pts.
bool IsTerminal(const struct stat& file) {
  const unsigned number = major(file.st_rdev);
  return S_ISCHR(file.st_mode) &&
         (number == 5 || (number >= 136 && number <= 143));
}

// Reads a line such as "PPid: 17" of /proc/THREAD/status. 0: there is none.
pid_t ReadProcStatusId(pid_t thread, const std::string& name) {
  const std::string text = ReadText(absl::StrCat("/proc/", thread, "/status"));
  const std::size_t at = text.find(absl::StrCat("\n", name, ":"));
  if (at == std::string::npos) return 0;
  return pid_t(std::strtol(text.c_str() + at + name.size() + 2, nullptr, 10));
}

bool HasBothPipeEnds(pid_t thread, const std::string& pipe) {
  using std::filesystem::perms;
  std::error_code error;
  for (std::filesystem::directory_iterator
           at(absl::StrCat("/proc/", thread, "/fd"), error),
       end;
       at != end; at.increment(error)) {
    if (LinkTarget(at->path().string()) != pipe) continue;
    // The mode of the link shows how the descriptor was opened.
    const perms mode = at->symlink_status(error).permissions();
    if ((mode & perms::owner_write) == perms::none) return true;
  }
  return false;
}

// The process that made the other end of a Unix socket; 0: unknown.
pid_t SocketPeerProcess(pid_t thread, int descriptor) {
  const int process =
      int(::syscall(SYS_pidfd_open, ReadProcStatusId(thread, "Tgid"), 0));
  const int copy = int(::syscall(SYS_pidfd_getfd, process, descriptor, 0));
  ucred peer{};
  socklen_t size = sizeof peer;
  ::getsockopt(copy, SOL_SOCKET, SO_PEERCRED, &peer, &size);
  ::close(copy);
  ::close(process);
  return peer.pid;
}

}  // namespace

// A new thread may stop before its parent reports it. Then /proc knows where it
// came from.
std::size_t AckBackdater::ProgramOf(pid_t thread) {
  if (thread == 0 || thread == ::getpid()) return 0;
  if (!program_of_.contains(thread)) {
    const pid_t process = ReadProcStatusId(thread, "Tgid");
    NoteChild(process == thread ? ReadProcStatusId(thread, "PPid") : process,
              thread);
  }
  return program_of_[thread];
}

void AckBackdater::NoteChild(pid_t parent, pid_t child) {
  if (program_of_.contains(child)) return;
  const std::size_t program = ProgramOf(parent);
  program_of_[child] = program;
  ++programs_[program].threads;
}

void AckBackdater::NoteExec(pid_t thread) {
  const std::size_t before = ProgramOf(thread);
  --programs_[before].threads;
  NoteResponse(&programs_[before], /*by_send=*/false);
  program_of_[thread] = programs_.size();
  programs_.push_back({.leader = thread, .threads = 1});
}

void AckBackdater::NoteThreadExit(pid_t thread) {
  const auto found = program_of_.find(thread);
  if (found == program_of_.end()) return;
  Program& program = programs_[found->second];
  program_of_.erase(found);
  if (--program.threads == 0 || program.leader == thread) {
    NoteResponse(&program, /*by_send=*/false);
  }
}

void AckBackdater::NoteResponse(Program* program, bool by_send) {
  program->responded_by_send = by_send;
  program->sends += by_send;
  ++program->unmatched_responses;
  program->operations_at_response = recording_.operations.size();
  program->requests_at_response = request_count_;
}

// Event loops wake themselves through a pipe or a pair of sockets.
bool AckBackdater::IsInternalChannel(pid_t thread, int descriptor,
                                     const struct stat& file) {
  if (S_ISFIFO(file.st_mode)) {
    return HasBothPipeEnds(thread,
                           LinkTarget(DescriptorPath(thread, descriptor)));
  }
  if (!S_ISSOCK(file.st_mode)) return false;
  const std::size_t own = ProgramOf(thread);
  const auto pair = socket_pair_creators_.find(file.st_ino);
  const auto peer =
      program_of_.find(pair != socket_pair_creators_.end()
                           ? pair->second
                           : SocketPeerProcess(thread, descriptor));
  return peer != program_of_.end() && peer->second == own;
}

// SocketPeerProcess needs pidfd_getfd, which Docker forbids by default. So the
// creator of each socket pair is recorded here.
void AckBackdater::NoteSocketPair(const TracedSyscall& call) {
  int ends[2] = {-1, -1};
  ReadMemory(call.thread, call.arguments[3], ends, sizeof ends);
  for (const int end : ends) {
    struct stat file;
    if (::stat(DescriptorPath(call.thread, end).c_str(), &file) != 0) continue;
    socket_pair_creators_[file.st_ino] = ReadProcStatusId(call.thread, "Tgid");
  }
}

void AckBackdater::NoteSyscall(const TracedSyscall& call) {
  if (call.number == SYS_kill) request_count_ += call.arguments[1] != 0;
  const int descriptor = SendDescriptorOf(call);
  struct stat file;
  if (descriptor < 0 ||
      ::stat(DescriptorPath(call.thread, descriptor).c_str(), &file) != 0) {
    return;
  }
  const bool socket = S_ISSOCK(file.st_mode);
  if (!socket && !S_ISFIFO(file.st_mode) && !IsTerminal(file)) return;
  if (IsInternalChannel(call.thread, descriptor, file)) return;
  request_count_ += socket;
  const std::size_t program = ProgramOf(call.thread);
  NoteResponse(&programs_[program], /*by_send=*/true);
}

void AckBackdater::NoteOperations(pid_t thread) {
  const auto& all = recording_.operations;
  for (operations_seen_ =
           std::max(operations_seen_, recording_.setup_operations);
       operations_seen_ < all.size(); ++operations_seen_) {
    const FileOperation::Kind kind = all[operations_seen_].kind;
    // The mirror records a close when any process ends.
    if (kind == FileOperation::Kind::kClose) continue;
    const std::size_t program = ProgramOf(thread);
    if (program == last_writer_program_) continue;
    if (kind != FileOperation::Kind::kAck) {
      last_writer_program_ = program;
      last_writer_since_ = operations_seen_;
      continue;
    }
    Program& writer = programs_[last_writer_program_];
    if (last_writer_program_ == 0 || writer.unmatched_responses == 0) continue;
    if (writer.operations_at_response < last_writer_since_) continue;
    --writer.unmatched_responses;
    causes_.push_back({operations_seen_, writer.operations_at_response,
                       last_writer_program_, writer.sends,
                       writer.responded_by_send,
                       request_count_ > writer.requests_at_response});
  }
}

void AckBackdater::Apply() {
  const auto& all = recording_.operations;
  RecordingEdit edit;
  std::size_t earliest = 0;  // the lines keep their order
  auto cause = causes_.begin();
  for (std::size_t i = 0; cause != causes_.end(); ++i) {
    if (all[i].kind != FileOperation::Kind::kAck) continue;
    const AckCause* const own = cause->ack_index == i ? &*cause++ : nullptr;
    if (own == nullptr || (own->got_another_request &&
                           own->sends == programs_[own->program].sends)) {
      earliest = i + 1;
      continue;
    }
    earliest = std::max(earliest, own->response_index);
    edit.removed.insert(i);
    edit.added.emplace(earliest, all[i])->second.is_backdated =
        own->responded_by_send;
  }
  ApplyEdit(std::move(edit), &recording_);
}

}  // namespace wringer::sim
