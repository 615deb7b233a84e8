// `wringerd`: one node of a cluster, on real disks and sockets.
#include <fcntl.h>
#include <malloc.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/posix/large_pages.h"
#include "engine/posix/small_files.h"
#include "engine/server/daemon/export.h"
#include "engine/server/daemon/process.h"
#include "engine/server/daemon/stored_settings.h"
#include "engine/server/daemon/users/passwords.h"
#include "engine/settings/names.h"

namespace wringer::daemon {
namespace {

struct CommandLine {
  std::string data;
  bool create = false;
  std::string clients;
  std::string metrics;
  bool has_metrics = false;  // --metrics was given; "" turns metrics off
  std::string log;
  std::string to;       // output file of the command `export`
  bool retire = false;  // accept that the exported node never runs again
  // Options of the command `format`.
  std::uint32_t node = 1;
  std::string config;
  std::string like;
  bool lost = false;
  std::string salt;        // of the command `hash`
  char** words = nullptr;  // the argv of this process
};

int PrintError(int code, Slice what) {
  std::fprintf(stderr, "wringerd: %s\n", std::string(what).c_str());
  return code;
}

// Returns the exit code for a failed start: `code`, unless a later start may
// succeed. systemd does not restart a node after kExitUsage or kExitBadDataDir.
int ExitCodeOf(const absl::Status& why, int code) {
  const bool temporary =
      absl::IsUnavailable(why) || absl::IsResourceExhausted(why);
  return temporary ? kExitTemporaryFailure : code;
}

// Every connection and every open file needs a file descriptor.
void RaiseDescriptorLimit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

// ---- new nodes ----

NewNode FirstNodeOfNewCluster() {
  NewNode node;
  node.identity.version = 1;
  node.identity.cluster = posix::Entropy();
  node.identity.node = NodeId(1);
  for (int i = 0; i < 4; ++i) {
    absl::StrAppend(&node.secret,
                    absl::Hex(posix::Entropy(), absl::kZeroPad16));
  }
  return node;
}

absl::StatusOr<std::string> ReadText(const std::string& path) {
  absl::StatusOr<std::string> text = posix::ReadFile(path);
  if (text.ok()) return text;
  return absl::InvalidArgumentError(absl::StrCat("cannot read ", path));
}

constexpr char kReplaceDirHelp[] =
    "move the directory to OLD and run `wringer deploy up`, or `wringerd "
    "format "
    "--data DIR --node NUMBER --like OLD --config OLD/node.toml --lost`. "
    "The node then copies the data from the others";

// Reads the options in a file. An error message includes the location.
absl::Status ReadOptions(const std::string& path, NodeFile* file) {
  WR_ASSIGN_OR_RETURN(const std::string text, ReadText(path));
  return ReadNodeFile(text, path, file);
}

absl::Status CheckOptions(const NodeFile& file, const Identity& identity) {
  WR_RETURN_IF_ERROR(CheckListenAddresses(file));
  WR_RETURN_IF_ERROR(ReadUsers(file.users).status());
  return ReplicaOptionsOf(file, identity).status();
}

absl::StatusOr<NewNode> NodeToFormat(const CommandLine& line) {
  NewNode node = FirstNodeOfNewCluster();
  node.identity.has_served = line.lost;
  if (!line.like.empty()) {
    WR_ASSIGN_OR_RETURN(const Identity like, ReadIdentity(line.like));
    node.identity.cluster = like.cluster;
    // If that node has served, this empty one must catch up before it votes.
    node.identity.has_served |= like.has_served;
    WR_ASSIGN_OR_RETURN(node.secret, ReadSecret(line.like));
  }
  node.identity.node = NodeId(line.node);
  NodeFile file;
  if (!line.config.empty()) {
    WR_RETURN_IF_ERROR(ReadOptions(line.config, &file));
  }
  node.identity.model = file.model();
  // Report mistakes now, and not at the first start.
  WR_RETURN_IF_ERROR(CheckOptions(file, node.identity));
  node.options = NodeFileText(file);
  return node;
}

int FormatNode(const CommandLine& line) {
  const absl::StatusOr<NewNode> node = NodeToFormat(line);
  if (!node.ok()) return PrintError(kExitUsage, node.status().message());
  const absl::Status made = DataDir::Format(line.data, *node);
  return made.ok() ? 0 : PrintError(kExitBadDataDir, made.message());
}

// Returns the groups, such as "g2", in which the node had executed entries that
// the other nodes have lost. In this case, and in no other, a replica renames
// its log to "log.damaged".
std::vector<std::string> DivergedGroups(const std::string& dir) {
  namespace fs = std::filesystem;
  std::vector<std::string> groups;
  std::error_code error;
  for (fs::directory_iterator at(dir, error), end; !error && at != end;
       at.increment(error)) {
    if (!DivergedSuffix(at->path()).empty()) {
      groups.push_back(at->path().filename());
    }
  }
  return groups;
}

int ShowNode(const CommandLine& line) {
  const absl::StatusOr<Identity> identity = ReadIdentity(line.data);
  if (!identity.ok()) {
    return PrintError(
        kExitBadDataDir,
        absl::StrCat(line.data, ": ", identity.status().message()));
  }
  std::printf(
      "node    = \"%s\"\ncluster = \"0x%016llx\"\nstarts  = %u\n"
      "served  = %s\nmodel   = \"%s\"\n",
      NodeName(identity->node).c_str(),
      static_cast<unsigned long long>(identity->cluster), identity->start_count,
      identity->has_served ? "true" : "false", identity->model.c_str());
  const std::string diverged = absl::StrJoin(DivergedGroups(line.data), " ");
  if (!diverged.empty()) std::printf("diverged = \"%s\"\n", diverged.c_str());
  return 0;
}

// ---- run ----

// Checks addresses of the command line here, so that the message names the
// option and not node.toml.
absl::Status CheckCommandLine(const CommandLine& line) {
  for (const auto& [option, address] : {std::pair("--clients", line.clients),
                                        std::pair("--metrics", line.metrics)}) {
    if (address.empty()) continue;
    const absl::Status valid = posix::CheckAddress(address);
    if (valid.ok()) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(option, ": ", valid.message()));
  }
  return absl::OkStatus();
}

void ApplyFlagOverrides(const CommandLine& line, NodeFile* file) {
  if (!line.clients.empty()) file->listen.clients = line.clients;
  if (line.has_metrics) file->listen.metrics = line.metrics;
  if (!line.log.empty()) file->log = line.log;
}

std::string NodeFilePath(const CommandLine& line) {
  return line.data + "/node.toml";
}

absl::StatusOr<NodeFile> LoadOptions(const CommandLine& line) {
  NodeFile file;
  WR_RETURN_IF_ERROR(ReadOptions(NodeFilePath(line), &file));
  ApplyFlagOverrides(line, &file);
  return file;
}

absl::Status FormatSingleNode(const CommandLine& line) {
  NodeFile file;
  ApplyFlagOverrides(line, &file);
  file.log = NodeFile().log;  // --log is not saved in node.toml
  NewNode node = FirstNodeOfNewCluster();
  WR_RETURN_IF_ERROR(CheckOptions(file, node.identity));
  node.options = NodeFileText(file);
  return DataDir::Format(line.data, node);
}

void LogStartup(const Identity& identity, const NodeFile& options,
                std::size_t nodes) {
  std::fprintf(stderr,
               "wringerd %s   node %s   cluster 0x%016llx   %s, %zu "
               "node%s, %s, %s sync\n",
               WR_VERSION, NodeName(identity.node).c_str(),
               static_cast<unsigned long long>(identity.cluster),
               options.model().c_str(), nodes, nodes == 1 ? "" : "s",
               options.storage.engine.c_str(),
               std::string(settings::NameOf(options.wal.sync)).c_str());
}

// The result of OpenNode(): a node's directory and its options. OpenNode() must
// not change the directory if the node cannot start with these options.
struct OpenedNode {
  std::unique_ptr<DataDir> dir;
  NodeFile options;
};

// A witness has the log of a full replica, but no data. If it ever served as a
// full replica, all keys would be missing. So a marker file records that the
// directory belongs to a witness.
absl::Status CheckWitness(const CommandLine& line, const NodeFile& file,
                          const Identity& identity) {
  WR_ASSIGN_OR_RETURN(const Members members, MembersOf(file, identity.node));
  const bool witness = file.model() == "raft" &&
                       file.replication.raft.witness && members.size() >= 3 &&
                       members.rbegin()->first == identity.node;
  if (!HasMarkerFile(line.data, "witness")) {
    if (witness) WR_RETURN_IF_ERROR(CreateMarkerFile(line.data, "witness"));
  } else if (!witness) {
    return absl::FailedPreconditionError(
        absl::StrCat(line.data,
                     " belongs to a witness and has no data. Keep running it "
                     "as the witness, or ",
                     kReplaceDirHelp));
  }
  if (!witness || line.to.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      line.data, " belongs to a witness: it has no data to export"));
}

int OpenNode(const CommandLine& line, OpenedNode* opened) {
  absl::StatusOr<std::unique_ptr<DataDir>> dir = DataDir::Open(line.data);
  if (!dir.ok()) {
    return PrintError(ExitCodeOf(dir.status(), kExitBadDataDir),
                      dir.status().message());
  }
  absl::StatusOr<NodeFile> options = LoadOptions(line);
  if (!options.ok()) return PrintError(kExitUsage, options.status().message());
  absl::Status usable = CheckOptions(*options, (*dir)->identity());
  if (usable.ok()) usable = CheckStoredSettings(**dir, *options);
  if (!usable.ok()) {
    return PrintError(ExitCodeOf(usable, kExitUsage),
                      absl::StrCat(NodeFilePath(line), ": ", usable.message()));
  }
  const absl::Status role = CheckWitness(line, *options, (*dir)->identity());
  if (!role.ok()) {
    return PrintError(ExitCodeOf(role, kExitUsage), role.message());
  }
  *opened = {*std::move(dir), *std::move(options)};
  return 0;
}

// After data corruption a node restarts and fetches its data from the other
// nodes. It gives up after kMaxRestarts restarts, because the machine may be
// broken. An hour without a restart resets the count.
constexpr int kMaxRestarts = 3;
constexpr Nanos kRestartCountResetAfter = 3600 * kSecond;
constexpr char kRestartCountEnvVar[] = "WRINGERD_RESTARTS";

bool HasRestarted() { return ::getenv(kRestartCountEnvVar) != nullptr; }

// Replaces this process by a new one with the same command line and the same
// process id. Returns only if exec fails or there were too many restarts.
void RestartProcess(char** words, const Process& process) {
  const char* const before = ::getenv(kRestartCountEnvVar);
  int restarts = 0;
  if (before != nullptr && !absl::SimpleAtoi(before, &restarts)) return;
  if (process.uptime() > kRestartCountResetAfter) restarts = 0;
  if (process.restart_reason() == Process::RestartReason::kCorruption)
    ++restarts;
  if (restarts > kMaxRestarts) {
    std::fprintf(
        stderr,
        "wringerd: restarts did not repair the data. Check the disk, then %s\n",
        kReplaceDirHelp);
    return;
  }
  ::setenv(kRestartCountEnvVar, absl::StrCat(restarts).c_str(), /*replace=*/1);
  ::execv("/proc/self/exe", words);
}

// Waits a second. Returns false if a signal has asked the node to stop.
bool SleepUnlessSignaled() {
  sigset_t ends;
  sigemptyset(&ends);
  sigaddset(&ends, SIGTERM);
  sigaddset(&ends, SIGINT);
  const timespec second{.tv_sec = 1, .tv_nsec = 0};
  return ::sigtimedwait(&ends, nullptr, &second) < 0;
}

// Returns why the disk has no space for a node, or "" if it has.
std::string WhyNoSpace(const std::string& dir) {
  constexpr std::uint64_t kMin = 32 << 20;
  constexpr std::size_t kFiles = 16;
  struct statvfs disk{};
  if (::statvfs(dir.c_str(), &disk) != 0) return "";
  const std::uint64_t free = disk.f_bavail * disk.f_frsize;
  if (free < kMin) {
    return absl::StrCat("has only ", free >> 20, " MiB left: waiting until ",
                        kMin >> 20, " MiB are free");
  }
  if (!HasRestarted()) return "";
  // The node may have halted for a quota or a lack of inodes. The free bytes do
  // not show that, so create files. They vanish when they are closed.
  std::vector<posix::Fd> files;
  while (files.size() < kFiles) {
    files.push_back(posix::OpenFile(dir, O_TMPFILE | O_WRONLY));
    const posix::Fd& file = files.back();
    if (file.ok() && ::fallocate(file.get(), 0, 0, kMin / kFiles) == 0)
      continue;
    if (errno != ENOSPC && errno != EDQUOT) break;
    return "has too few inodes left, or its quota is exceeded: waiting for "
           "space";
  }
  return "";
}

// On a full disk a node would halt with its first write. So it waits until
// there is space. Returns false if a signal has asked it to stop meanwhile.
bool AwaitSpace(const std::string& dir) {
  for (bool said = false;; said = true) {
    const std::string why = WhyNoSpace(dir);
    if (why.empty()) return true;
    if (!said) PrintError(0, absl::StrCat("the disk of ", dir, " ", why));
    if (!SleepUnlessSignaled()) return false;
  }
}

int Serve(const CommandLine& line, OpenedNode opened) {
  if (!AwaitSpace(line.data)) return kExitStopped;
  const std::unique_ptr<DataDir>& dir = opened.dir;
  absl::Status alive = dir->DetectRestoredCopy();
  alive.Update(dir->IncrementStartCount());
  alive.Update(StoreSettings(*dir, opened.options));
  if (!alive.ok()) return PrintError(kExitDiskFailed, alive.message());
  RenewStamp(line.data);
  const absl::StatusOr<Members> members =
      MembersOf(opened.options, dir->identity().node);
  LogStartup(dir->identity(), opened.options, members->size());
  for (const std::string& group : DivergedGroups(line.data)) {
    const std::string path = absl::StrCat(line.data, "/", group);
    const std::string suffix = DivergedSuffix(path);
    PrintError(
        0, absl::StrCat("the cluster has lost writes that this node had "
                        "applied. They are kept in ",
                        path, "/log", suffix, " and ", path, "/data", suffix));
  }
  Process process(std::move(opened.options), std::move(opened.dir),
                  [&line] { return LoadOptions(line); });
  const absl::Status started = process.Start();
  const int code = started.ok() ? process.Run()
                                : PrintError(ExitCodeOf(started, kExitUsage),
                                             started.message());
  RenewStamp(line.data);
  // Exit without running destructors: see process.h.
  std::fflush(stderr);
  if (process.restart_reason() != Process::RestartReason::kNo)
    RestartProcess(line.words, process);
  ::_exit(code);
}

int RunNode(const CommandLine& line) {
  // Block signals from the beginning, so that they cannot kill a node that is
  // still starting.
  posix::BlockSignals({SIGTERM, SIGINT, SIGHUP});
  if (HasRestarted()) {
    // RestartProcess has named this process "exe".
    ::prctl(PR_SET_NAME, program_invocation_short_name);
    // The cause of the restart may last, so do not restart in a tight loop.
    if (!SleepUnlessSignaled()) return kExitStopped;
  }
  const absl::Status valid = CheckCommandLine(line);
  if (!valid.ok()) return PrintError(kExitUsage, valid.message());
  if (line.create && !DataDir::IsFormatted(line.data)) {
    const absl::Status made = FormatSingleNode(line);
    if (!made.ok()) {
      return PrintError(absl::IsInvalidArgument(made)
                            ? kExitUsage
                            : ExitCodeOf(made, kExitBadDataDir),
                        made.message());
    }
  }
  if (DataDir::IsExported(line.data)) {
    return PrintError(
        kExitBadDataDir,
        absl::StrCat(line.data,
                     " was exported, so it may contain writes that its cluster "
                     "never had. Import the exported file into a new cluster"));
  }
  if (HasMarkerFile(line.data, "removed")) {
    return PrintError(
        kExitBadDataDir,
        absl::StrCat(line.data,
                     " belongs to a node that was removed from its "
                     "cluster: delete the directory"));
  }
  OpenedNode opened;
  const int code = OpenNode(line, &opened);
  return code == 0 ? Serve(line, std::move(opened)) : code;
}

int ExportNode(const CommandLine& line) {
  OpenedNode opened;
  const int code = OpenNode(line, &opened);
  if (code != 0) return code;
  const absl::StatusOr<ExportResult> exported =
      Export(std::move(opened.dir), opened.options, line.to, line.retire);
  if (!exported.ok()) {
    return PrintError(
        absl::IsDataLoss(exported.status()) ? kExitDiskFailed : kExitUsage,
        exported.status().message());
  }
  const bool for_person = ::isatty(STDOUT_FILENO) != 0;
  int result = 0;
  for (const auto& [id, group] : exported->groups) {
    if (group.may_lack_entries) {
      result = PrintError(kExitDiskFailed,
                          absl::StrCat("the log of group ", id.value(),
                                       " is corrupt or missing: the exported "
                                       "file has data only up to entry ",
                                       group.applied.index.value()));
    }
  }
  const std::string summary = absl::StrCat(
      "keys = ", exported->keys, "\n", IndexLines(exported->indexes),
      for_person ? "" : GroupLines(exported->groups));
  std::fputs(summary.c_str(), stdout);
  if (!for_person) return result;
  std::fprintf(stderr, "To import them: redis-cli -p PORT --pipe < %s\n",
               line.to.c_str());
  return result;
}

int PrintHash(const CommandLine& line) {
  const bool typed = ::isatty(STDIN_FILENO) != 0;
  const char* const answer = typed ? ::getpass("Password: ") : nullptr;
  std::string text = answer == nullptr ? "" : answer;
  for (int c = 0; !typed && (c = std::getchar()) != EOF;) text += char(c);
  const Slice password = absl::StripSuffix(text, "\n");
  if (password.empty()) return PrintError(kExitUsage, "no password on stdin");
  std::puts(absl::StrJoin(HashesOf(password, line.salt), ",").c_str());
  return 0;
}

// ---- the command line ----

void AddRun(CLI::App* app, CommandLine* line) {
  app->add_flag(
      "--create", line->create,
      "Create a new node if the directory is empty or does not exist");
  app->add_option("--clients", line->clients,
                  "Address for Redis clients, such as 127.0.0.1:6379");
  app->add_option(
      "--metrics", line->metrics,
      "HTTP address of /metrics and /health, such as 127.0.0.1:9379");
  app->add_option("--log", line->log,
                  "What to log: info, or components such as replication,disk");
}

void AddFormat(CLI::App* app, CommandLine* line) {
  app->add_option("--node", line->node, "Node number, such as 2 for n2")
      ->check(CLI::Range(1, 999));
  app->add_option("--config", line->config,
                  "Configuration file, which is copied to node.toml");
  app->add_option("--like", line->like,
                  "Directory of another node in the cluster (default: create a "
                  "new cluster)");
  app->add_flag(
      "--lost", line->lost,
      "Join a cluster that already has data: the node votes only after it has "
      "caught up. Implied if the --like node has served clients");
}

void AddExport(CLI::App* app, CommandLine* line) {
  app->add_option("--to", line->to, "Output file, which must not exist")
      ->required();
  app->add_flag(
      "--retire", line->retire,
      "Confirm that this node can never rejoin its multi-node cluster");
}

int Main(int argc, char** argv) {
  CLI::App app(
      "A node of a Redis-compatible wringer cluster. Set `replication.model` "
      "in the\n--config file to raft or quorum.",
      "wringerd");
  app.require_subcommand(1);
  app.set_version_flag("--version", std::string("wringerd ") + WR_VERSION);
  CommandLine line;
  line.words = argv;
  CLI::App* const run = app.add_subcommand("run", "Run a node");
  CLI::App* const format =
      app.add_subcommand("format", "Create the data directory for a new node");
  CLI::App* const show =
      app.add_subcommand("show", "Show which node a data directory belongs to");
  CLI::App* const exports = app.add_subcommand(
      "export",
      "Export a stopped node's data as commands for redis-cli --pipe.\nAn "
      "exported node cannot rejoin a multi-node cluster, so export it only "
      "if\nmost of the other nodes have lost their disks");
  for (CLI::App* command : {run, format, show, exports}) {
    command->add_option("--data", line.data, "Data directory of the node")
        ->required();
  }
  CLI::App* const hash = app.add_subcommand(
      "hash", "Hash the password on stdin, for node.toml or ACL SETUSER");
  hash->add_option("--salt", line.salt,
                   "Derive the salt from this text (default: a random salt)");
  AddRun(run, &line);
  AddFormat(format, &line);
  AddExport(exports, &line);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : kExitUsage;
  }
  if (hash->parsed()) return PrintHash(line);
  RaiseDescriptorLimit();
  line.has_metrics = run->count("--metrics") > 0;
  if (format->parsed()) return FormatNode(line);
  if (exports->parsed()) return ExportNode(line);
  return show->parsed() ? ShowNode(line) : RunNode(line);
}

}  // namespace
}  // namespace wringer::daemon

int main(int argc, char** argv) {
  wringer::posix::UseLargePages();
  // Turn off glibc's fastbins. By default glibc caches small free blocks and
  // merges them all whenever 1 KiB or more is allocated. That is slow for
  // command pipelines, which constantly allocate both small and large blocks.
  ::mallopt(M_MXFAST, 0);
  return wringer::daemon::Main(argc, argv);
}
