// Implements Guests: powers machines on and off, gives each start of a node a
// sandbox and a kernel, and passes what they report to the caller.
#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "engine/base/check.h"
#include "engine/base/status_macros.h"
#include "sim/linux/guests.h"
#include "sim/linux/supervisor/node_storage.h"
#include "sim/linux/syscalls/proc_files.h"
#include "sim/linux/syscalls/syscalls.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

constexpr int kCannotExecuteExitCode = 127;
// Leaves room below 32768, the smallest usual value of kernel.pid_max.
constexpr int kPidWraparound = 16384;

std::vector<std::string> EnvironmentOf(const GuestNode& node) {
  std::vector<std::string> all = {
      "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
      "HOME=/tmp", "TZ=UTC"};
  for (const std::string& variable : node.environment) {
    const std::string name = variable.substr(0, variable.find('=')) + "=";
    std::erase_if(
        all, [&](const std::string& one) { return one.starts_with(name); });
    all.push_back(variable);
  }
  return all;
}

// Splits a command as a shell would, for an image that has none. Returns
// nothing if it needs more of a shell than quotes and `exec`.
std::vector<std::string> SplitWords(Slice command) {
  std::vector<std::string> words;
  bool in_word = false;
  char quote = 0;
  for (std::size_t i = 0; i < command.size(); ++i) {
    char c = command[i];
    const bool escaped = c == '\\' && quote != '\'' && i + 1 < command.size();
    if (escaped) c = command[++i];
    if (escaped && c == '\n') continue;
    if (!escaped && quote == 0 &&
        absl::ascii_isspace(static_cast<unsigned char>(c))) {
      in_word = false;
      continue;
    }
    if (!std::exchange(in_word, true)) words.emplace_back();
    const Slice special = quote == 0 ? "|&;<>()$`" : quote == '"' ? "$`" : "";
    if (!escaped && absl::StrContains(special, c)) return {};
    if (!escaped && (quote == 0 ? c == '"' || c == '\'' : c == quote)) {
      quote = quote == 0 ? c : 0;
    } else {
      words.back() += c;
    }
  }
  if (!words.empty() && words.front() == "exec") words.erase(words.begin());
  return quote == 0 ? words : std::vector<std::string>();
}

absl::Status CheckHostName(const std::string& name) {
  const bool plain = std::all_of(name.begin(), name.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' ||
           c == '.' || c == '_';
  });
  if (plain && name.size() < 64) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the host name '", name,
                   "' must have at most 63 letters, digits, dots, hyphens and "
                   "underscores"));
}

bool HidesGuestDirectory(const std::string& path) {
  const auto is_in = [&](const char* own) { return IsAtOrUnder(path, own); };
  return path.empty() || path == "/tmp" || path == "/var" ||
         path == "/var/tmp" || path == "/run" || is_in(kDataMountPoint) ||
         is_in(kFilesDirectory) || is_in("/proc") || is_in("/sys") ||
         is_in("/dev");
}

// Returns the guest paths to show. Those in the project come first, and then
// those that depend on its location.
absl::StatusOr<std::vector<std::string>> DirectoriesToExpose(
    const GuestOptions& options) {
  const HostView& view = options.host_view;
  StringSet in_project;
  StringSet others;
  for (const std::string& folder : options.host_directories) {
    std::error_code error;
    std::string path =
        std::filesystem::absolute(folder, error).lexically_normal();
    if (path.ends_with('/')) path.pop_back();
    if (!std::filesystem::is_directory(view.RealPath(path + "/"), error)) {
      return absl::InvalidArgumentError(
          absl::StrCat("the host directory '", view.PathForMessages(folder),
                       "' does not exist", kAdvicePrefix,
                       "create it, or correct `folders`. ", kInstallHint));
    }
    if (HidesGuestDirectory(path)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the host directory '", folder,
          "' would hide a directory of the guests. Move its files to "
          "another one"));
    }
    if (!view.project_directory.empty() &&
        IsAtOrUnder(path, kProjectDirectory)) {
      in_project.insert(path);
      path = HostView{view.project_directory}.RealPath(path);
    } else if (!view.project_directory.empty() &&
               IsAtOrUnder(path, view.project_directory)) {
      in_project.insert(kProjectDirectory +
                        path.substr(view.project_directory.size()));
    }
    if (!HidesGuestDirectory(path) && !in_project.contains(path))
      others.insert(path);
  }
  std::vector<std::string> all(in_project.begin(), in_project.end());
  all.insert(all.end(), others.begin(), others.end());
  return all;
}

// The supervisor has a descriptor for each socket and each file of the guests.
void RaiseDescriptorLimit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

struct Machine {
  GuestNode node;
  StartLog log{};
  std::unique_ptr<NetworkStack> network{};  // while it has power
  std::unique_ptr<Kernel> kernel{};         // while it is up
  std::uint64_t starts = 0;
  int last_pid = 1;  // process ids keep counting until the power is lost
  CommandId main_command{};
  std::shared_ptr<SharedDisk> disk{};  // null if it has none
  RootLayer root{};                    // of a container
  Address address = AddressOf(node.runtime->id());
  std::uint32_t address_changes = 0;
  bool is_known_by_address = false;  // see Guests::ChangeAddress
};

HostRecord HostRecordOf(const Machine& machine) {
  HostRecord host{machine.address, machine.node.aliases};
  host.names.insert(host.names.begin(), machine.node.host_name);
  return host;
}

// True if the node is up, and its program has not exited.
bool IsRunning(const Machine& machine) {
  if (machine.kernel == nullptr) return false;
  return (machine.node.command.empty() && machine.node.arguments.empty()) ||
         std::ranges::any_of(machine.kernel->processes(),
                             &Process::IsEntryPoint);
}

class Supervisor final : public Guests {
 public:
  Supervisor(SimNetwork* network, std::vector<GuestNode> nodes,
             GuestOptions options);
  ~Supervisor() override;

  absl::Status Start(NodeId node) override;
  absl::Status StartIdle(NodeId node) override;
  bool IsUp(NodeId node) const override {
    return MachineOf(node).kernel != nullptr;
  }
  void Kill(NodeId node) override;
  std::vector<OutputLine> EndRun() override;
  void PowerOff(NodeId node, absl::FunctionRef<void(SimDisk&)> crash) override;
  void ResetRoot(NodeId node) override {
    WR_CHECK(!IsUp(node));
    MachineOf(node).root = {};
  }
  std::optional<std::string> ChangeAddress(NodeId node) override;
  void SyncDisk(NodeId node) override;
  void Pause(NodeId node) override { KernelOf(node).set_paused(true); }
  void Resume(NodeId node) override { KernelOf(node).set_paused(false); }
  bool IsPaused(NodeId node) const override {
    return IsUp(node) && KernelOf(node).paused();
  }
  void ReleaseHeldThread(NodeId node, std::uint64_t ticket) override {
    if (IsUp(node)) KernelOf(node).ReleaseHeldThread(ticket);
  }
  void Terminate(NodeId node) override;
  std::string KillProcess(NodeId node, absl::FunctionRef<bool(Slice)> matches,
                          std::uint64_t key) override;
  bool IsListening(NodeId node, std::uint16_t port) const override {
    return IsUp(node) &&
           MachineOf(node).network->IsListening({kAnyAddress, port});
  }
  std::uint64_t CountClosings(NodeId node, std::uint16_t port) const override {
    return MachineOf(node).network->CountClosings(port);
  }
  std::size_t ResetConnections(NodeId node) override {
    const auto& network = MachineOf(node).network;
    return network == nullptr ? 0 : network->ResetConnections();
  }
  NetworkStack* NetworkStackOf(NodeId node) override {
    return MachineOf(node).network.get();
  }

  absl::StatusOr<CommandId> RunCommand(NodeId node, Slice command) override;
  CommandId MainCommand(NodeId node) const override {
    return MachineOf(node).main_command;
  }
  void KillCommand(NodeId node, CommandId command) override {
    KernelOf(node).KillCommand(command);
  }
  absl::Status RestartMain(NodeId node) override {
    MachineOf(node).main_command = NewCommand();
    return LaunchMain(node);
  }
  std::string NewDirectory(NodeId node) override;
  void PutFile(NodeId node, Slice name, Slice text) override {
    KernelOf(node).sandbox().ReplaceFile(
        absl::StrCat(kRecordDirectory, "/", name), text);
  }
  StringMap<std::string> ReadDirectory(
      NodeId node, const std::string& directory) const override;
  void WriteLine(CommandId command, Slice line) override {
    WriteInput(command, absl::StrCat(line, "\n"), /*close=*/false);
  }
  void CloseInput(CommandId command) override {
    WriteInput(command, "", /*close=*/true);
  }

  std::vector<UnsupportedFeature> unsupported_features() const override;
  std::vector<RefusedRequest> refusals(NodeId node) const override {
    return MachineOf(node).log.refusals();
  }
  std::string ExplainFailedStart(NodeId node, Slice advice) const override {
    // The terminal escapes all other control characters, but allows colours.
    return absl::StrReplaceAll(MachineOf(node).log.Explain(advice),
                               {{"\033", "\\x1b"}});
  }
  std::string DescribeBusyThread() const override {
    return run_.sampler ? run_.sampler->Describe() : "";
  }
  GuestStats stats() const override { return run_.stats; }
  const Audit& audit() const override { return run_.audit; }

  absl::StatusOr<std::vector<ProcessDump>> DumpProcesses(
      NodeId node, const std::string& directory) const override;
  std::string ThreadStacks(NodeId node) const override {
    std::string text;
    for (const auto& process : KernelOf(node).processes())
      absl::StrAppend(&text, StacksOfProcess(*process->threads.front()), "\n");
    return text;
  }
  std::vector<std::string> BlockedProcesses(NodeId node) const override {
    std::vector<std::string> places;
    for (const auto& process : KernelOf(node).processes()) {
      if (process->threads.size() != 1) continue;
      std::string place = BlockedStackText(*process->threads.front());
      if (!place.empty()) places.push_back(std::move(place));
    }
    return places;
  }
  int HostPid(NodeId node) const override {
    return KernelOf(node).sandbox().host_pid();
  }
  std::vector<std::string> Environment(NodeId node) const override {
    return EnvironmentOf(MachineOf(node).node);
  }

 private:
  struct PendingCallback {
    EventId event;
    std::function<void()> deliver;
  };

  void ConnectCallbacks();
  const Machine& MachineOf(NodeId node) const;
  Machine& MachineOf(NodeId node) {
    return const_cast<Machine&>(std::as_const(*this).MachineOf(node));
  }
  Kernel& KernelOf(NodeId node) const;
  // REQUIRES: the machine has power.
  SandboxPlan PlanSandbox(const Machine& machine, int layer = -1,
                          const std::vector<int>& volumes = {}) const;
  // Both also mount the node's disk, if it has one, and set `data`.
  absl::StatusOr<std::unique_ptr<Sandbox>> StartOnHostFiles(
      Machine& machine, std::shared_ptr<DataDirectory>* data);
  absl::StatusOr<std::unique_ptr<Sandbox>> StartContainer(
      Machine& machine, std::shared_ptr<DataDirectory>* data);
  void AddDisk(Machine& machine);
  std::string HostsFile(const Machine& reader) const;
  std::vector<HostRecord> DnsRecords() const override;
  void NoteLiteralAddress(Address address);
  CommandId NewCommand() { return CommandId(++commands_); }
  absl::Status Launch(const Command& command, const std::string& text);
  absl::Status LaunchMain(NodeId node);
  void WriteInput(CommandId command, Slice bytes, bool close);
  void Stop(Machine& machine, absl::FunctionRef<void(SimDisk&)> crash);
  void OnExit(const CommandExit& exit);
  void OnDiskTrigger(NodeId node, const FileOperation& op);
  void ScheduleCallback(NodeId about, Nanos at, std::function<void()> deliver);

  const TracingScope tracing_;
  SimNetwork* const network_;
  const GuestOptions options_;
  bool run_ended_ = false;
  World* world_ = nullptr;
  SharedKernelState run_;
  std::vector<sock_filter> filter_;
  std::vector<sock_filter> container_filter_;
  std::map<NodeId, Machine> machines_;
  std::uint64_t commands_ = 0;
  std::uint64_t directories_ = 0;
  std::map<std::uint64_t, PendingCallback> pending_callbacks_;
  std::uint64_t last_callback_id_ = 0;
  // The lines that wait for their notices, by the number of the notice.
  std::map<std::uint64_t, OutputLine> pending_lines_;
};

Supervisor::Supervisor(SimNetwork* network, std::vector<GuestNode> nodes,
                       GuestOptions options)
    : network_(network), options_(std::move(options)) {
  HostUsage& use = run_.audit.host_usage();
  use.view = options_.host_view;
  use.mounts_system = false;
  use.exposed_paths.insert(options_.host_directories.begin(),
                           options_.host_directories.end());
  for (GuestNode& node : nodes) {
    const NodeId id = node.runtime->id();
    world_ = node.runtime->world();
    if (node.container) {
      for (const BindMount& mount : node.container->mounts)
        use.exposed_paths.insert(mount.source);
      for (const Volume& volume : node.container->volumes) {
        if (!volume.host_path.empty())
          use.exposed_paths.insert(volume.host_path);
      }
      use.looked_up_paths.merge(
          HostPathsAroundMountPoints(*node.container, use.view));
      if (container_filter_.empty()) {
        run_.container_syscalls = MakeContainerSyscallTable();
        container_filter_ = run_.container_syscalls.MakeFilter(options_.audit);
      }
    } else {
      use.mounts_system = true;
      // PlanRoot depends on which of these the host has.
      use.looked_up_paths.insert({"/etc/group", "/etc/hostname", "/etc/hosts",
                                  "/etc/machine-id", "/etc/nsswitch.conf",
                                  "/etc/passwd", "/etc/resolv.conf"});
      use.looked_up_paths.insert(std::begin(kSystemDirectories),
                                 std::end(kSystemDirectories));
    }
    AddDisk(machines_.emplace(id, Machine{std::move(node)}).first->second);
  }
  run_.syscalls = MakeSyscallTable();
  run_.audited = options_.audit;
  run_.max_cpu_without_syscall = options_.max_cpu_without_syscall;
  run_.parks_go_monitor = options_.parks_go_monitor;
  ConnectCallbacks();
  filter_ = run_.syscalls.MakeFilter(options_.audit);
}

void Supervisor::AddDisk(Machine& machine) {
  WR_CHECK(machine.node.disk != nullptr || !machine.node.container);
  if (machine.node.disk == nullptr) return;
  for (const auto& [id, other] : machines_) {
    if (&other == &machine || other.node.disk != machine.node.disk) continue;
    WR_CHECK(other.node.container && machine.node.container);
    machine.disk = other.disk;
  }
  if (machine.disk == nullptr) machine.disk = std::make_shared<SharedDisk>();
  machine.disk->AddNode(&machine.node);
}

void Supervisor::ConnectCallbacks() {
  run_.coverage = options_.coverage;
  run_.watches_function = options_.watches_function;
  run_.on_function = options_.on_function;
  run_.on_write = options_.on_write;
  run_.on_disk_error = options_.on_disk_error;
  run_.on_dying = options_.on_dying;
  run_.crash_directory = options_.crash_directory;
  run_.out_of_time = options_.out_of_time;
  run_.on_out_of_time = options_.on_out_of_time;
  run_.on_line = [this](const OutputLine& line) {
    MachineOf(line.command.node).log.AddLine(line.text);
    if (run_ended_ && options_.on_line) return options_.on_line(line);
    const std::uint64_t number = last_callback_id_ + 1;
    pending_lines_[number] = line;
    // A line without a newline arrives when its stream closes, after `line.at`.
    const NodeId node = line.command.node;
    ScheduleCallback(node, MachineOf(node).node.runtime->busy_until(),
                     [this, number] {
                       const auto pending = pending_lines_.extract(number);
                       if (options_.on_line) options_.on_line(pending.mapped());
                     });
  };
  run_.on_record = [this](const OutputLine& record) {
    ScheduleCallback(record.command.node, record.at,
                     [this, record] { options_.on_record(record); });
  };
  run_.on_exit = [this](const CommandExit& exit) { OnExit(exit); };
  run_.on_crash = [this](const ProcessCrash& crash) {
    MachineOf(crash.node).log.AddCrash(crash);
    if (!options_.on_crash) return;
    ScheduleCallback(crash.node, crash.at,
                     [this, crash] { options_.on_crash(crash); });
  };
  if (options_.on_site) {
    run_.on_site = [this](const SiteEvent& site) {
      const Machine& machine = MachineOf(site.node);
      return (machine.node.setup_is_done || machine.node.setup.empty()) &&
             options_.on_site(site);
    };
  }
}

Supervisor::~Supervisor() {
  run_.on_line = [](const OutputLine&) {};
  for (const auto& [id, machine] : machines_) {
    PowerOff(id, [](SimDisk&) {});
  }
  for (const auto& [number, notice] : pending_callbacks_)
    world_->Cancel(notice.event);
}

const Machine& Supervisor::MachineOf(NodeId node) const {
  const auto found = machines_.find(node);
  WR_CHECK_MSG(found != machines_.end(), NodeName(node) + " has no guests");
  return found->second;
}

Kernel& Supervisor::KernelOf(NodeId node) const {
  WR_CHECK_MSG(IsUp(node), NodeName(node) + " is down");
  return *MachineOf(node).kernel;
}

// Other containers are only in the DNS, because they come and go.
std::string Supervisor::HostsFile(const Machine& reader) const {
  std::string text = "127.0.0.1 localhost\n";
  for (const auto& [id, machine] : machines_) {
    if (machine.node.container && &machine != &reader) continue;
    HostRecord host = HostRecordOf(machine);
    // An alias may also name other containers.
    if (machine.node.container) host.names.resize(1);
    absl::StrAppend(&text, AddressText(host.address), " ",
                    absl::StrJoin(host.names, " "), "\n");
  }
  return text;
}

std::vector<HostRecord> Supervisor::DnsRecords() const {
  std::vector<HostRecord> hosts;
  for (const auto& [id, machine] : machines_) {
    if (!machine.node.container || IsRunning(machine))
      hosts.push_back(HostRecordOf(machine));
  }
  return hosts;
}

void Supervisor::NoteLiteralAddress(Address address) {
  const auto owner = machines_.find(NodeOfAddress(address));
  if (owner != machines_.end() && owner->second.address == address)
    owner->second.is_known_by_address = true;
}

std::optional<std::string> Supervisor::ChangeAddress(NodeId node) {
  WR_CHECK(!IsUp(node));
  Machine& machine = MachineOf(node);
  if (machine.is_known_by_address) return std::nullopt;
  machine.address = ChangedAddressOf(node, ++machine.address_changes);
  if (machine.network != nullptr) machine.network->set_address(machine.address);
  return AddressText(machine.address);
}

SandboxPlan Supervisor::PlanSandbox(const Machine& machine, int layer,
                                    const std::vector<int>& volumes) const {
  const NodeRuntime& runtime = *machine.node.runtime;
  const auto key = [&](std::uint64_t boot) {
    return RandomKey(world_->seed(), PurposeId("guest.identity"),
                     runtime.id().value(), boot);
  };
  StringMap<std::string> files =
      SystemFiles({.host_name = machine.node.host_name,
                   .machine_key = key(0),
                   .boot_key = key(runtime.incarnation().value() + 1)},
                  *machine.network);
  files["/etc/hosts"] = HostsFile(machine);
  for (const auto& [name, text] : options_.files) {
    files[absl::StrCat(kFilesDirectory, "/", name)] = text;
  }
  if (const std::optional<Container>& container = machine.node.container) {
    return {.host_name = machine.node.host_name,
            .working_directory = container->working_directory,
            .root_steps = PlanContainerRoot(*container, layer, volumes, files,
                                            options_.host_view),
            .seccomp_filter = container_filter_,
            .last_pid = machine.last_pid,
            .container = container,
            .root_created_at = machine.root.created_at};
  }
  return {.host_name = machine.node.host_name,
          .working_directory = kDataMountPoint,
          .root_steps = PlanRoot(options_.host_directories, files,
                                 kDataMountPoint, options_.host_view),
          .seccomp_filter = filter_,
          .last_pid = machine.last_pid};
}

absl::StatusOr<std::unique_ptr<Sandbox>> Supervisor::StartOnHostFiles(
    Machine& machine, std::shared_ptr<DataDirectory>* data) {
  WR_ASSIGN_OR_RETURN(std::unique_ptr<Sandbox> sandbox,
                      Sandbox::Start(PlanSandbox(machine)));
  if (machine.disk == nullptr) {
    machine.node.setup_is_done = false;
  } else {
    WR_ASSIGN_OR_RETURN(*data, machine.disk->MountIn(*sandbox, machine.node));
  }
  return sandbox;
}

absl::StatusOr<std::unique_ptr<Sandbox>> Supervisor::StartContainer(
    Machine& machine, std::shared_ptr<DataDirectory>* data) {
  if (machine.root.storage == nullptr) {
    WR_ASSIGN_OR_RETURN(
        machine.root.storage,
        SharedTmpfs::Create(MountLabel(machine.node.host_name)));
  }
  WR_ASSIGN_OR_RETURN(const Descriptor layer, machine.root.storage->Mount(""));
  std::vector<Descriptor> mounts;
  WR_ASSIGN_OR_RETURN(
      *data, machine.disk->MountVolumes(machine.node, &run_.audit.host_usage(),
                                        &mounts));
  std::vector<int> volumes;
  for (const Descriptor& mount : mounts) volumes.push_back(mount.get());
  auto sandbox = Sandbox::Start(PlanSandbox(machine, layer.get(), volumes));
  (*data)->SetCurrentNode(machine.node.runtime);
  if (CreatesNamesInVolumes(*machine.node.container)) (*data)->Rescan();
  return sandbox;
}

absl::Status Supervisor::StartIdle(NodeId node) {
  WR_CHECK(!IsUp(node));
  Machine& machine = MachineOf(node);
  NodeRuntime* runtime = machine.node.runtime;
  if (machine.network == nullptr) {
    runtime->Boot();
    machine.network =
        std::make_unique<NetworkStack>(network_, runtime, options_.tcp);
    machine.network->set_address(machine.address);
    machine.network->StartDnsServer(
        [this] { return DnsRecords(); },
        [this](Address to) { NoteLiteralAddress(to); });
    machine.last_pid = 1;
  }
  std::shared_ptr<DataDirectory> data;
  WR_ASSIGN_OR_RETURN(std::unique_ptr<Sandbox> sandbox,
                      machine.node.container
                          ? StartContainer(machine, &data)
                          : StartOnHostFiles(machine, &data));
  if (data != nullptr) {
    data->OnSyncOrRename([this](NodeId user, const FileOperation& op) {
      OnDiskTrigger(user, op);
    });
  }
  machine.log = StartLog(VisibleDirectories(options_.host_directories));
  if (machine.node.container) machine.log.NoteImage();
  machine.kernel =
      std::make_unique<Kernel>(&run_, machine.network.get(), &machine.log,
                               std::move(sandbox), std::move(data),
                               RandomKey(world_->seed(), PurposeId("guest"),
                                         node.value(), ++machine.starts));
  if (machine.node.container) machine.root.Restore(*machine.kernel);
  return absl::OkStatus();
}

absl::Status Supervisor::Start(NodeId node) {
  WR_RETURN_IF_ERROR(StartIdle(node));
  Machine& machine = MachineOf(node);
  if (options_.on_record) WR_RETURN_IF_ERROR(machine.kernel->OpenRecordFile());
  machine.main_command = NewCommand();
  machine.kernel->ExpectCommand(machine.main_command);
  if (machine.node.setup_is_done || machine.node.setup.empty())
    return LaunchMain(node);
  const Command setup{NewCommand(), node, Command::Role::kSetup};
  WR_RETURN_IF_ERROR(Launch(setup, machine.node.setup));
  CloseInput(setup.id);
  return absl::OkStatus();
}

absl::Status Supervisor::Launch(const Command& command,
                                const std::string& text) {
  const GuestNode& node = MachineOf(command.node).node;
  Kernel& kernel = KernelOf(command.node);
  std::vector<std::string> arguments;
  if (command.role == Command::Role::kMain) arguments = node.arguments;
  if (arguments.empty() && node.container &&
      !kernel.sandbox().Stat("/bin/sh")) {
    arguments = SplitWords(text);
  }
  if (arguments.empty()) arguments = {"/bin/sh", "-c", text};
  return kernel.Launch(command, arguments, EnvironmentOf(node));
}

absl::Status Supervisor::LaunchMain(NodeId node) {
  const Machine& machine = MachineOf(node);
  if (machine.node.command.empty() && machine.node.arguments.empty()) {
    return absl::OkStatus();
  }
  // Docker gives each start of a container a new network namespace.
  if (machine.node.container) machine.network->ReleasePorts();
  return Launch({machine.main_command, node, Command::Role::kMain},
                machine.node.command);
}

absl::StatusOr<CommandId> Supervisor::RunCommand(NodeId node, Slice command) {
  const Command extra{NewCommand(), node, Command::Role::kExtra};
  WR_RETURN_IF_ERROR(Launch(extra, std::string(command)));
  return extra.id;
}

std::string Supervisor::NewDirectory(NodeId node) {
  const std::string path =
      absl::StrCat(kExchangeDirectory, "/reports-", ++directories_);
  KernelOf(node).sandbox().MakeDirectory(path);
  return path;
}

StringMap<std::string> Supervisor::ReadDirectory(
    NodeId node, const std::string& directory) const {
  StringMap<std::string> files;
  if (!IsUp(node)) return files;
  const Sandbox& sandbox = KernelOf(node).sandbox();
  for (std::vector<std::string> pending = {""}; !pending.empty();) {
    const std::string relative = std::move(pending.back());
    pending.pop_back();
    const std::string path = directory + relative;
    const std::optional<struct stat> status = sandbox.Stat(path, O_NOFOLLOW);
    if (status && S_ISDIR(status->st_mode)) {
      for (const std::string& name : sandbox.ListDirectory(path))
        pending.push_back(absl::StrCat(relative, "/", name));
    } else if (status && !relative.empty()) {
      files[relative.substr(1)] =
          S_ISREG(status->st_mode) ? sandbox.ReadFile(path) : "";
    }
  }
  return files;
}

void Supervisor::WriteInput(CommandId command, Slice bytes, bool close) {
  for (const auto& [id, machine] : machines_) {
    if (machine.kernel != nullptr) {
      machine.kernel->WriteInput(command, bytes, close);
    }
  }
}

void Supervisor::OnExit(const CommandExit& exit) {
  const NodeId node = exit.command.node;
  ScheduleCallback(node, exit.at, [this, exit] {
    if (options_.on_exit) options_.on_exit(exit);
  });
  if (exit.command.role != Command::Role::kSetup || exit.code != 0) return;
  Machine& machine = MachineOf(node);
  machine.node.setup_is_done = true;
  SyncDisk(node);
  const absl::Status launched = LaunchMain(node);
  if (launched.ok()) return;
  const Command main{machine.main_command, node, Command::Role::kMain};
  run_.on_line({main, exit.at, true, std::string(launched.message())});
  OnExit({main, exit.at, kCannotExecuteExitCode});
}

void Supervisor::OnDiskTrigger(NodeId node, const FileOperation& op) {
  using Kind = DiskTriggerEvent::Kind;
  const DiskTriggerEvent moment =
      op.is_sync() ? DiskTriggerEvent{node, Kind::kSyncBegins, op.path}
                   : DiskTriggerEvent{node, Kind::kRenamed, op.new_path};
  ScheduleCallback(node, MachineOf(node).node.runtime->busy_until(),
                   [this, moment] {
                     if (options_.on_disk_trigger)
                       options_.on_disk_trigger(moment);
                   });
}

// The disk must crash before its files are closed, because closing a file can
// change what a crash leaves.
void Supervisor::Stop(Machine& machine,
                      absl::FunctionRef<void(SimDisk&)> crash) {
  DataDirectory* const data =
      machine.kernel == nullptr ? nullptr : machine.kernel->data_directory();
  if (data != nullptr && !data->stale()) data->CollectMappedWrites();
  if (machine.node.disk != nullptr) crash(*machine.node.disk);
  if (data != nullptr && !data->stale() && machine.disk->IsMountedByOneNode()) {
    machine.node.disk->ProcessKill();
  }
  if (machine.kernel != nullptr && machine.node.container)
    machine.root.Save(*machine.kernel);
  if (machine.kernel != nullptr && machine.kernel->last_pid() != 0) {
    machine.last_pid = machine.kernel->last_pid() % kPidWraparound;
  }
  machine.kernel.reset();
  if (machine.disk != nullptr) machine.disk->ReleaseIfUnused();
}

void Supervisor::Kill(NodeId node) {
  WR_CHECK(IsUp(node));
  Stop(MachineOf(node), [](SimDisk&) {});
}

void Supervisor::Terminate(NodeId node) {
  Kernel& kernel = KernelOf(node);
  const GuestNode& settings = MachineOf(node).node;
  std::vector<Process*> targets;  // SIGKILL would change Kernel::processes
  for (const auto& process : kernel.processes()) {
    if (!settings.container || process->IsEntryPoint())
      targets.push_back(process.get());
  }
  for (Process* target : targets) kernel.Signal(*target, settings.stop_signal);
}

std::string Supervisor::KillProcess(NodeId node,
                                    absl::FunctionRef<bool(Slice)> matches,
                                    std::uint64_t key) {
  Kernel& kernel = KernelOf(node);
  std::vector<Process*> candidates;
  for (const auto& process : kernel.processes()) {
    if (process->ancestor_command.role == Command::Role::kMain &&
        matches(process->program)) {
      candidates.push_back(process.get());
    }
  }
  if (candidates.empty()) return "";
  // Killing the first process would only repeat what a crash tests.
  if (candidates.size() > 1)
    std::erase_if(candidates, std::mem_fn(&Process::IsEntryPoint));
  Process& victim = *candidates[key % candidates.size()];
  std::string name = absl::StrCat(victim.program, " (process ", victim.id, ")");
  kernel.Signal(victim, SIGKILL);
  return name;
}

std::vector<OutputLine> Supervisor::EndRun() {
  run_ended_ = true;
  std::vector<OutputLine> lines;
  for (const auto& [number, line] : pending_lines_) lines.push_back(line);
  return lines;
}

void Supervisor::PowerOff(NodeId node,
                          absl::FunctionRef<void(SimDisk&)> crash) {
  Machine& machine = MachineOf(node);
  if (machine.network == nullptr) return Stop(machine, crash);
  machine.network->PowerOff();
  Stop(machine, crash);
  machine.network.reset();
  NodeRuntime& runtime = *machine.node.runtime;
  runtime.Fence();
  runtime.UnwindFibers();
  runtime.CheckNothingLeft();
}

void Supervisor::SyncDisk(NodeId node) {
  if (!IsUp(node)) return;
  if (DataDirectory* data = KernelOf(node).data_directory()) data->SyncAll();
}

void Supervisor::ScheduleCallback(NodeId about, Nanos at,
                                  std::function<void()> deliver) {
  const EventFn fire = [](void* object, std::uint64_t number) {
    static_cast<Supervisor*>(object)
        ->pending_callbacks_.extract(number)
        .mapped()
        .deliver();
  };
  const std::uint64_t number = ++last_callback_id_;
  pending_callbacks_[number] = {world_->Schedule({.at = at,
                                                  .kind = EventKind::kCluster,
                                                  .op = about.value(),
                                                  .fn = fire,
                                                  .object = this,
                                                  .arg = number}),
                                std::move(deliver)};
}

absl::StatusOr<std::vector<ProcessDump>> Supervisor::DumpProcesses(
    NodeId node, const std::string& directory) const {
  std::vector<const Process*> processes;
  for (const auto& process : KernelOf(node).processes()) {
    processes.push_back(process.get());
  }
  std::ranges::stable_sort(processes, std::greater<>(), &Process::cpu_time);
  std::vector<ProcessDump> dumps;
  for (const Process* process : processes) {
    WR_ASSIGN_OR_RETURN(
        ProcessDump dump,
        DumpProcess(*process->threads.front(), /*crashed=*/false, directory));
    dumps.push_back(std::move(dump));
  }
  return dumps;
}

std::vector<UnsupportedFeature> Supervisor::unsupported_features() const {
  std::vector<UnsupportedFeature> all;
  for (const auto& [what, count] : run_.unsupported_counts) {
    all.push_back({what.first, what.second, count});
  }
  return all;
}

}  // namespace

absl::Status CheckHostCanRunGuests() {
  const TracingScope tracing;
  return Sandbox::Start(
             {.host_name = "check",
              .working_directory = kDataMountPoint,
              .root_steps = PlanRoot({}, {}, kDataMountPoint),
              .seccomp_filter = MakeSyscallTable().MakeFilter(false)})
      .status();
}

absl::StatusOr<std::unique_ptr<Guests>> Guests::Create(
    SimNetwork* network, std::vector<GuestNode> nodes, GuestOptions options) {
  StringSet names;
  for (GuestNode& node : nodes) {
    if (node.host_name.empty()) node.host_name = NodeName(node.runtime->id());
    WR_RETURN_IF_ERROR(CheckHostName(node.host_name));
    if (!names.insert(node.host_name).second) {
      return absl::InvalidArgumentError(
          absl::StrCat("the host name '", node.host_name, "' must be unique"));
    }
    for (const std::string& alias : node.aliases) {
      WR_RETURN_IF_ERROR(CheckHostName(alias));
    }
  }
  WR_ASSIGN_OR_RETURN(options.host_directories, DirectoriesToExpose(options));
  RaiseDescriptorLimit();
  return std::make_unique<Supervisor>(network, std::move(nodes),
                                      std::move(options));
}

}  // namespace wringer::sim::guest
