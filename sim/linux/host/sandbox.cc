#include "sim/linux/host/sandbox.h"

#include <elf.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/openat2.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/linux/host/descriptor_passing.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/syscall_filter.h"

namespace wringer::sim::guest {
namespace {

constexpr char kShell[] = "/bin/sh";
constexpr sockaddr_un kListenerAddress{AF_UNIX, "\0wringer"};

constexpr char kNamespaceRemedy[] =
    "Guests need user namespaces. In Docker, add `--security-opt "
    "seccomp=unconfined --security-opt apparmor=unconfined --security-opt "
    "systempaths=unconfined`. On Ubuntu 23.10 and later, run `sysctl "
    "kernel.apparmor_restrict_unprivileged_userns=0`. Elsewhere, `sysctl "
    "user.max_user_namespaces` must be above 0";
constexpr char kPtraceRemedy[] =
    "Guests need ptrace. `sysctl kernel.yama.ptrace_scope` must be 0 or 1, and "
    "no debugger or strace may be attached to this process's children";
constexpr char kOverlayRemedy[] =
    "Images need the overlay file system (`modprobe overlay`), and a cache on "
    "a local disk (WRINGER_CACHE)";
constexpr char kContainerRemedy[] =
    "Check `volumes`, `mounts` and `workdir`: each must have the same type in "
    "the image or not exist there";
constexpr char kKernelRemedy[] =
    "Guests need Linux 5.12 or later, with seccomp";

absl::Status StartError(Slice action, int error, const char* remedy) {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot ", action, ": ", std::strerror(error),
                   "\n  = help: ", error == ENOSYS ? kKernelRemedy : remedy));
}

// What process 1 tells the supervisor if it cannot start.
struct StartFailure {
  std::size_t step = 0;  // index in SandboxPlan::root_steps, or its size
  int error = 0;
};

void SetResourceLimit(__rlimit_resource resource, rlim_t wanted) {
  rlimit limit{};
  ::getrlimit(resource, &limit);
  limit.rlim_cur = limit.rlim_max = std::min(wanted, limit.rlim_max);
  ::setrlimit(resource, &limit);
}

// Removes what a process inherits from the supervisor, except its descriptors.
void ResetInheritedState() {
  ::setsid();
  ::personality(ADDR_NO_RANDOMIZE);
  SetResourceLimit(RLIMIT_STACK, 8 << 20);
  SetResourceLimit(RLIMIT_NOFILE, 16384);
  SetResourceLimit(RLIMIT_CORE,
                   1);  // with 0, a core dump would still go to a pipe
  for (int signal = 1; signal < NSIG; ++signal) ::signal(signal, SIG_DFL);
}

// Keeps the capabilities of a Docker container. The supervisor refuses mount
// calls, but a guest that defeats it must not make a host directory writable.
bool DropCapabilities() {
  constexpr int kKept[] = {
      CAP_AUDIT_WRITE, CAP_CHOWN,     CAP_DAC_OVERRIDE, CAP_FOWNER,
      CAP_FSETID,      CAP_KILL,      CAP_MKNOD,        CAP_NET_BIND_SERVICE,
      CAP_NET_RAW,     CAP_SETFCAP,   CAP_SETGID,       CAP_SETPCAP,
      CAP_SETUID,      CAP_SYS_CHROOT};
  for (int one = 0; ::prctl(PR_CAPBSET_READ, one) >= 0; ++one) {
    if (std::ranges::count(kKept, one) != 0) continue;
    if (::prctl(PR_CAPBSET_DROP, one) != 0) return false;
  }
  return true;
}

// Makes the next process id of the caller's namespace `last` + 1. The sysctl
// needs CONFIG_CHECKPOINT_RESTORE; without it, the ids are used up one by one.
void SkipProcessIds(int last) {
  if (last <= 1) return;
  char text[16];
  const auto size = std::to_chars(text, text + sizeof text, last).ptr - text;
  const Descriptor file(::open("/proc/sys/kernel/ns_last_pid", O_WRONLY));
  if (::write(file.get(), text, std::size_t(size)) == size) return;
  for (long id = 0; id >= 0 && id < last;) {
    id = ::syscall(SYS_clone, CLONE_UNTRACED, 0, 0, 0, 0);
    if (id == 0) ::_exit(0);
    ::waitpid(pid_t(id), nullptr, __WALL);
  }
}

// Process 1, until its execve. `channel` leads to the supervisor.
[[noreturn]] void BecomeInit(const SandboxPlan& plan, const char* label,
                             int channel) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  char go = 0;
  if (::read(channel, &go, 1) != 1) ::_exit(1);
  SkipProcessIds(plan.last_pid);
  ::umask(022);
  StartFailure failure;
  while (failure.step < plan.root_steps.size() &&
         ExecuteRootStep(plan.root_steps[failure.step], label)) {
    ++failure.step;
  }
  if (failure.step == plan.root_steps.size() &&
      ::sethostname(plan.host_name.data(), plan.host_name.size()) == 0 &&
      ::chdir(plan.working_directory.c_str()) == 0 && DropCapabilities() &&
      ::syscall(SYS_close_range, 0, ~0u, CLOSE_RANGE_CLOEXEC) == 0) {
    ResetInheritedState();
    const char* const arguments[] = {"init", nullptr};
    ::prctl(PR_SET_TSC, PR_TSC_SIGSEGV);
    errno = InstallSyscallFilter(plan.seccomp_filter);
    const char* const program = plan.container ? kInitProgram : kShell;
    if (errno == 0) ::syscall(SYS_execve, program, arguments, arguments + 1);
  }
  failure.error = errno;
  (void)!::write(channel, &failure, sizeof failure);
  ::_exit(1);
}

absl::Status MapUser(pid_t init, int user) {
  const std::string folder = absl::StrCat("/proc/", init, "/");
  const auto put = [&](const char* name, const std::string& text) {
    return WriteText(folder + name, text, 0).ok();
  };
  if (put("setgroups", "deny") &&
      put("uid_map", absl::StrCat(user, " ", ::geteuid(), " 1")) &&
      put("gid_map", absl::StrCat(user, " ", ::getegid(), " 1"))) {
    return absl::OkStatus();
  }
  return StartError("set up the guests' user ID mapping", errno,
                    kNamespaceRemedy);
}

absl::Status InitFailureStatus(const SandboxPlan& plan,
                               const Descriptor& channel) {
  StartFailure failure{plan.root_steps.size(), ESRCH};
  ::recv(channel.get(), &failure, sizeof failure, MSG_DONTWAIT);
  if (failure.step == plan.root_steps.size()) {
    return StartError("start a traced process", failure.error, kKernelRemedy);
  }
  const RootSetupStep& step = plan.root_steps[failure.step];
  if (step.kind == RootSetupStep::Kind::kEnterImage) {
    return StartError("mount an image", failure.error, kOverlayRemedy);
  }
  return StartError(absl::StrCat("create ", step.path, " for the guests"),
                    failure.error,
                    plan.container ? kContainerRemedy : kNamespaceRemedy);
}

// Forks process 1, and returns it at the entry of its execve.
absl::StatusOr<Tracee> ForkInit(const SandboxPlan& plan) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
    return StartError("create a socket", errno, "Raise `ulimit -n`");
  }
  const Descriptor channel(ends[0]);
  const Descriptor other_end(ends[1]);
  constexpr long kFlags = CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNS |
                          CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC | SIGCHLD;
  const std::string label = MountLabel(plan.host_name);
  const pid_t id = pid_t(::syscall(SYS_clone, kFlags, 0, 0, 0, 0));
  if (id < 0) return StartError("create namespaces", errno, kNamespaceRemedy);
  if (id == 0) {
    ::close(channel.get());
    BecomeInit(plan, label.c_str(), other_end.get());
  }
  absl::Status status = MapUser(id, plan.container ? 0 : kGuestUser);
  if (status.ok() && !Tracee::Seize(id)) {
    status = StartError("trace a child process", errno, kPtraceRemedy);
  }
  if (!status.ok()) {
    ::kill(id, SIGKILL);
    ::waitpid(id, nullptr, 0);
    return status;
  }
  ::send(channel.get(), "g", 1, MSG_NOSIGNAL);
  Tracee init(id);
  while (init.stop() != Tracee::Stop::kSyscallEntry && !init.ended()) {
    init.stop() == Tracee::Stop::kRunning ? init.Await() : init.Continue();
  }
  if (!init.ended()) return init;
  init.Reap();
  return InitFailureStatus(plan, channel);
}

std::int64_t RunSyscallIn(Tracee& tracee, long number,
                          const Arguments& arguments) {
  return tracee.InjectSyscall(kSyscallInstruction, number, arguments);
}

// Makes a pipe in the process, and returns copies of its two ends. The process
// keeps only the end `kept`, under its lowest free number.
std::array<Descriptor, 2> AddPipe(Tracee& tracee, const Descriptor& pidfd,
                                  std::size_t kept) {
  if (RunSyscallIn(tracee, SYS_pipe2, {kScratchAddress}) != 0) return {};
  const auto ends = tracee.Read<std::array<std::uint32_t, 2>>(kScratchAddress);
  std::array<Descriptor, 2> copies = {CopyDescriptor(pidfd, int(ends[0])),
                                      CopyDescriptor(pidfd, int(ends[1]))};
  if (kept == 1) RunSyscallIn(tracee, SYS_dup3, {ends[1], ends[0]});
  RunSyscallIn(tracee, SYS_close, {ends[1]});
  return copies;
}

// Writes the arguments of execve into new memory of the process.
Arguments WriteExecArguments(Tracee& tracee, const std::string& program,
                             std::vector<std::string> words,
                             const std::vector<std::string>& environment) {
  const std::size_t argument_count = words.size();
  words.insert(words.end(), environment.begin(), environment.end());
  std::string text = program + '\0';
  for (const std::string& word : words) text.append(word).push_back('\0');
  const auto base = std::uint64_t(
      RunSyscallIn(tracee, SYS_mmap,
                   {0, text.size() + 8 * (words.size() + 2),
                    PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS}));
  tracee.WriteBytes(base, text);
  // Two arrays follow the text. The zeros of the new memory end each.
  const std::uint64_t arrays = base + text.size();
  std::uint64_t word_at = base + program.size() + 1;
  for (std::size_t i = 0; i < words.size(); ++i) {
    tracee.Write(arrays + 8 * (i < argument_count ? i : i + 1), word_at);
    word_at += words[i].size() + 1;
  }
  return {base, arrays, arrays + 8 * (argument_count + 1)};
}

}  // namespace

Descriptor OpenProcess(pid_t process) {
  return Descriptor(::syscall(SYS_pidfd_open, process, 0));
}

Descriptor CopyDescriptor(const Descriptor& pidfd, int number) {
  return Descriptor(::syscall(SYS_pidfd_getfd, pidfd.get(), number, 0));
}

std::uint64_t AuxiliaryValueForGuests(const Elf64_auxv_t& entry) {
  return entry.a_type == AT_SYSINFO_EHDR ? kVdsoAddress
                                         : cpu::AuxiliaryValue(entry);
}

absl::StatusOr<std::unique_ptr<Sandbox>> Sandbox::Start(
    const SandboxPlan& plan) {
  WR_RETURN_IF_ERROR(cpu::CheckHost());
  timespec started{};
  ::clock_gettime(CLOCK_REALTIME_COARSE, &started);  // the clock of file times
  WR_ASSIGN_OR_RETURN(const Tracee init, ForkInit(plan));
  std::unique_ptr<Sandbox> sandbox(new Sandbox(init));
  sandbox->container_ = plan.container;
  sandbox->root_created_at_ = plan.root_created_at.value_or(started);
  WR_RETURN_IF_ERROR(sandbox->SetUp(plan));
  return sandbox;
}

absl::Status Sandbox::SetUp(const SandboxPlan& plan) {
  if (const std::int64_t result = init_.RunExec({}); result != 0) {
    return plan.container
               ? StartError("start a container", int(-result), kOverlayRemedy)
               : StartError("execute /bin/sh", int(-result), "Install a shell");
  }
  root_ =
      Descriptor(::open(init_.ProcPath("root").c_str(), O_PATH | O_CLOEXEC));
  // If a guest could shorten the file, our next access would raise SIGBUS.
  shared_file_ =
      Descriptor(::memfd_create("wringer", MFD_CLOEXEC | MFD_ALLOW_SEALING));
  const int file = shared_file_.get();
  const std::string image = MakeSharedImage();
  if (::write(file, image.data(), image.size()) != ssize_t(image.size()) ||
      ::fcntl(file, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) !=
          0) {
    return StartError("write a file for the guests", errno, kKernelRemedy);
  }
  void* const shared = ::mmap(nullptr, kSharedBytes, PROT_READ | PROT_WRITE,
                              MAP_SHARED, file, 0);
  if (shared == MAP_FAILED)
    return StartError("map a file", errno, kKernelRemedy);
  shared_mapping_ = static_cast<char*>(shared);
  void* const after_vdso = shared_mapping_ + kVdsoBytes;
  shared_page_ = static_cast<SharedPage*>(after_vdso);
  PrepareProgram(init_, "");

  const std::int64_t hub =
      RunSyscallIn(init_, SYS_socket, {AF_UNIX, SOCK_STREAM});
  listener_ = CopyDescriptor(OpenProcess(init_.id()), int(hub));
  if (!listener_.valid() ||
      ::bind(listener_.get(),
             reinterpret_cast<const sockaddr*>(&kListenerAddress),
             sizeof kListenerAddress) != 0 ||
      ::listen(listener_.get(), 1) != 0) {
    return StartError("copy a socket from a child process", errno,
                      kPtraceRemedy);
  }
  RunSyscallIn(init_, SYS_close, {std::uint64_t(hub)});

  std::vector<std::string> mounts = {"/"};
  for (const RootSetupStep& step : plan.root_steps) {
    if (step.kind == RootSetupStep::Kind::kTmpfs) mounts.push_back(step.path);
  }
  mounts.push_back(kRealProcDirectory);
  for (const std::string& path : mounts) {
    const std::optional<struct stat> folder = Stat(path);
    if (!folder) return StartError("access " + path, errno, kNamespaceRemedy);
    devices_.push_back(folder->st_dev);
  }
  procfs_device_ = devices_.back();
  for (const RootSetupStep& step : plan.root_steps) {
    struct stat status;
    if (step.mount_descriptor >= 0 &&
        ::fstat(step.mount_descriptor, &status) == 0)
      devices_.push_back(status.st_dev);
  }
  // The inode numbers of an overlay are the host's.
  if (plan.container) devices_.front() = ~dev_t{0};
  return absl::OkStatus();
}

Sandbox::~Sandbox() {
  if (shared_mapping_ != nullptr) ::munmap(shared_mapping_, kSharedBytes);
  if (!init_.ended()) ::kill(init_.id(), SIGKILL);
  init_.Reap();
}

void Sandbox::PrepareProgram(Tracee& tracee, Slice random_bytes) const {
  tracee.LoadRegisters();
  const std::uint64_t entry = tracee.registers().pc();
  const std::uint64_t stack = tracee.registers().sp();
  // The shared memory is not mapped yet, so borrow the program's first bytes.
  const auto code = tracee.Read<std::uint64_t>(entry);
  tracee.PatchWord(entry, cpu::kSyscall);
  const auto file = std::uint64_t(PassDescriptor(
      shared_file_, tracee, OpenProcess(tracee.id()), entry, stack - 256));
  tracee.InjectSyscall(
      entry, SYS_mmap,
      {kVdsoAddress, kSharedBytes, PROT_READ | PROT_WRITE | PROT_EXEC,
       MAP_SHARED | MAP_FIXED, file});
  tracee.InjectSyscall(entry, SYS_close, {file});
  for (const cpu::Syscall& call : cpu::SyscallsAfterExec()) {
    tracee.InjectSyscall(entry, call.number, call.arguments);
  }
  tracee.PatchWord(entry, code);

  // The stack has argc, the arguments, the environment and the auxiliary
  // vector.
  std::uint64_t at = stack + 8 * (tracee.Read<std::uint64_t>(stack) + 2);
  while (tracee.Read<std::uint64_t>(at) != 0) at += 8;
  for (at += 8;; at += sizeof(Elf64_auxv_t)) {
    const auto item = tracee.Read<Elf64_auxv_t>(at);
    if (item.a_type == AT_NULL) break;
    const std::uint64_t value = AuxiliaryValueForGuests(item);
    if (value != item.a_un.a_val) tracee.Write(at + 8, value);
    if (item.a_type == AT_RANDOM) {
      tracee.WriteBytes(item.a_un.a_val, random_bytes);
    }
  }
}

absl::StatusOr<Sandbox::Shell> Sandbox::StartShell(
    const std::string& program, const std::vector<std::string>& words,
    const std::vector<std::string>& environment) {
  if (const std::int64_t result = RunSyscallIn(init_, SYS_clone, {SIGCHLD});
      result < 0) {
    return StartError("start a process", int(-result), "Raise `ulimit -u`");
  }
  Shell shell{Tracee(init_.child())};
  Tracee& tracee = shell.tracee;
  const Descriptor pidfd = OpenProcess(tracee.id());
  // Process 1 has no descriptors, so these become 0, 1 and 2.
  std::array<Descriptor, 2> input = AddPipe(tracee, pidfd, 0);
  shell.input_reader = std::move(input[0]);
  shell.input = std::move(input[1]);
  ::fcntl(shell.input.get(), F_SETFL, O_NONBLOCK);
  shell.output = std::move(AddPipe(tracee, pidfd, 1)[0]);
  shell.errors = std::move(AddPipe(tracee, pidfd, 1)[0]);
  if (!shell.errors.valid()) {
    ::kill(tracee.id(), SIGKILL);
    tracee.Reap();
    ReapOrphans();
    return StartError("create pipes", EMFILE, "Raise `ulimit -n`");
  }
  RunSyscallIn(tracee, SYS_setsid, {});
  const Arguments arguments =
      WriteExecArguments(tracee, program, words, environment);
  tracee.SetSignalMask(0);
  tracee.PrepareSyscall(kSyscallInstruction, SYS_execve, arguments);
  return shell;
}

void Sandbox::ReapOrphans() {
  const Arguments any_child = {~std::uint64_t{0}, 0, WNOHANG | __WALL};
  while (RunSyscallIn(init_, SYS_wait4, any_child) > 0) {
  }
}

Descriptor Sandbox::ConnectToSupervisor(const Descriptor& socket) const {
  if (::connect(socket.get(),
                reinterpret_cast<const sockaddr*>(&kListenerAddress),
                sizeof kListenerAddress) != 0) {
    return {};
  }
  return Descriptor(::accept4(listener_.get(), nullptr, nullptr,
                              SOCK_CLOEXEC | SOCK_NONBLOCK));
}

Descriptor Sandbox::Open(const std::string& path, int flags,
                         mode_t mode) const {
  const open_how how{unsigned(O_CLOEXEC | flags), mode,
                     RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
  long number = 0;
  do {  // it fails with EAGAIN if anybody on the host mounts meanwhile
    number =
        ::syscall(SYS_openat2, root_.get(), path.c_str(), &how, sizeof how);
  } while (number < 0 && errno == EAGAIN);
  return Descriptor(number);
}

Descriptor Sandbox::OpenRegular(const std::string& path) const {
  const Descriptor file = Open(path, O_PATH);
  struct stat status;
  if (::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode)) return {};
  return Descriptor(
      ::open(OwnDescriptorPath(file.get()).c_str(), O_RDONLY | O_CLOEXEC));
}

std::string Sandbox::ReadFile(const std::string& path) const {
  constexpr std::size_t kMaxBytes = 256 << 20;  // a sparse file costs nothing
  const Descriptor file = OpenRegular(path);
  std::string text;
  char buffer[16 << 10];
  for (ssize_t n; text.size() < kMaxBytes &&
                  (n = ::read(file.get(), buffer, sizeof buffer)) > 0;) {
    text.append(buffer, std::size_t(n));
  }
  return text;
}

std::vector<std::string> Sandbox::ListDirectory(const std::string& path) const {
  const Descriptor directory = Open(path, O_PATH | O_DIRECTORY);
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(
           OwnDescriptorPath(directory.get()), error);
       !error && entry != end(entry); entry.increment(error)) {
    names.push_back(entry->path().filename());
  }
  std::ranges::sort(names);
  return names;
}

std::pair<Descriptor, std::string> Sandbox::OpenParent(
    const std::string& path) const {
  const std::size_t name = path.rfind('/') + 1;
  return {Open(path.substr(0, name), O_PATH | O_DIRECTORY), path.substr(name)};
}

void Sandbox::MakeDirectory(const std::string& path) const {
  const auto [parent, name] = OpenParent(path);
  if (::mkdirat(parent.get(), name.c_str(), 0700) != 0) return;
  ::fchmod(Open(path, O_RDONLY | O_DIRECTORY).get(), 0777);
}

void Sandbox::ReplaceFile(const std::string& path, Slice text) const {
  Remove(path);
  const Descriptor file = Open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
  ::fchmod(file.get(), 0644);
  WriteText(OwnDescriptorPath(file.get()), text, 0).IgnoreError();
}

void Sandbox::MakeLink(const std::string& target,
                       const std::string& path) const {
  const auto [parent, name] = OpenParent(path);
  (void)!::symlinkat(target.c_str(), parent.get(), name.c_str());
}

void Sandbox::Remove(const std::string& path) const {
  const auto [parent, name] = OpenParent(path);
  ::unlinkat(parent.get(), name.c_str(), 0);
}

std::optional<struct stat> Sandbox::Stat(const std::string& path,
                                         int flags) const {
  const Descriptor file = Open(path, O_PATH | flags);
  struct stat status;
  if (!file.valid() || ::fstat(file.get(), &status) != 0) return std::nullopt;
  return status;
}

std::string Sandbox::GuestPathOf(const std::string& path) const {
  if (!container_) return path;
  std::string found;  // a later mount hides an earlier one
  for (const BindMount& mount : container_->mounts) {
    if (IsAtOrUnder(path, mount.target))
      found = mount.source + path.substr(mount.target.size());
  }
  return found;
}

void Sandbox::PinInode(const std::string& path) {
  for (const int flags : {0, O_NOFOLLOW}) {
    Descriptor file = Open(path, O_PATH | flags);
    struct stat status;
    // With xino, the highest bits mark a file of the lower layer.
    if (::fstat(file.get(), &status) == 0 && status.st_ino >> 56 != 0) {
      pinned_inodes_.try_emplace(status.st_ino, std::move(file));
    }
  }
}

bool Sandbox::IsAfterRootCreation(const timespec& time) const {
  return std::pair(time.tv_sec, time.tv_nsec) >=
         std::pair(root_created_at_.tv_sec, root_created_at_.tv_nsec);
}

int Sandbox::NumberOfDevice(dev_t device) const {
  const auto found = std::find(devices_.begin(), devices_.end(), device);
  return found == devices_.end() ? 0 : int(found - devices_.begin()) + 1;
}

}  // namespace wringer::sim::guest
