// The tables of a scenario whose nodes are unmodified programs.
// programs_schema.cc says what each key means.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_SPEC_PROGRAMS_SPEC_H_
#define WR_SIM_SYSTEMS_PROGRAMS_SPEC_PROGRAMS_SPEC_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/host/node_files.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// The default of run.limits.wall. Programs need more real time than the
// built-in database.
constexpr Nanos kProgramsWallLimit = 1200 * kSecond;

struct FileSpec {
  std::string name;
  std::string text;
  bool operator==(const FileSpec&) const = default;
};

// With this limit, the sum of the longest attempts and intervals fits into
// Nanos.
constexpr std::uint32_t kMaxHealthRetries = 10'000;
constexpr Nanos kMaxStartTime = 86'400 * kSecond;

// HealthSpecOf (health_spec.h) supplies the values that are unset.
struct ReadySpec {
  std::uint32_t port = 0;
  std::string says;
  std::optional<bool> healthcheck;
  std::string command;
  std::optional<Nanos> timeout;  // of each attempt of `command`
  std::optional<Nanos> interval;
  std::optional<std::uint32_t> retries;
  std::optional<Nanos> start_period;
  std::optional<Nanos> start_interval;
  std::optional<Nanos> within;
  bool operator==(const ReadySpec&) const = default;
};

enum class NodeRole : std::uint8_t { kServer, kJob, kDriver, kExternal };
enum class RestartPolicy : std::uint8_t { kNo, kOnFailure, kAlways };

struct GuestSpec {
  std::vector<std::string> nodes;
  std::vector<std::string> aliases;
  std::optional<NodeRole> role;         // see RoleOf
  std::vector<std::string> depends_on;  // see NodesWithNameOrAlias
  RestartPolicy restart = RestartPolicy::kNo;
  std::string stop_signal;  // see ParseSignal; empty: the image's, or SIGTERM
  Nanos stop_grace_period = 10 * kSecond;
  std::string image;
  std::string image_digest;  // in a capsule
  std::optional<std::vector<std::string>> entrypoint;
  std::optional<std::vector<std::string>> command;
  std::string user;
  std::string workdir;
  std::vector<std::string> volumes;  // see ParseVolume
  std::vector<std::string> tmpfs;
  std::vector<std::string> mounts;  // "SOURCE:TARGET"
  std::string setup;
  std::string run;
  std::vector<std::string> environment;
  std::vector<std::string> folders;
  std::string leader_says;
  ReadySpec ready;
  std::vector<std::string> spare_from;  // names of kinds of faults
  bool operator==(const GuestSpec&) const = default;
};

// An entry of `volumes`.
struct VolumeSpec {
  std::string source;  // a name or a path of the host; empty: anonymous
  std::string target;
  bool read_only = false;

  bool is_host_path() const {
    return source.starts_with('.') || source.starts_with('/') ||
           source.starts_with("{here}");
  }
};

// Reads Compose's short syntax, "[SOURCE:]/TARGET[:ro]".
std::optional<VolumeSpec> ParseVolume(Slice text);
// False for "/", and for the directories that Wringer fills in a container.
bool CanBeMountPoint(Slice path);

struct CommandTime {
  enum class Phase : std::uint8_t { kStart, kLoad, kRandom, kEnd };
  Phase phase = Phase::kLoad;
  Nanos since_load = 0;  // for kLoad
  bool operator==(const CommandTime&) const = default;
};

struct CommandSpec {
  std::string name;
  CommandTime at;
  Nanos every = 2 * kSecond;  // Phase::kRandom: the mean gap
  std::string node;
  std::string run;
  bool retry = false;
  std::uint32_t copies = 1;
  std::optional<Nanos> timeout;
  bool operator==(const CommandSpec&) const = default;
};

struct OptionSpec {
  std::string name;
  std::vector<std::string> values;
  std::optional<std::string> value;  // unset: the swarm's choice, or the first
  bool operator==(const OptionSpec&) const = default;
};

struct GuestClientSpec {
  std::string protocol;
  std::vector<std::string> nodes;
  std::uint32_t port = 0;
  std::string password;
  std::string sentinel;
  std::uint32_t wait_for_replicas = 0;
  std::string user = "guest";
  std::string database = "postgres";
  std::string run;
  std::vector<std::string> folders;
  bool operator==(const GuestClientSpec&) const = default;
};

struct ModelSpec {
  std::string run;
  std::string node;  // empty: the first driver, or else the first node
  bool operator==(const ModelSpec&) const = default;
};

struct BundleSpec {
  std::string here;       // the directory in which the bundle was made
  std::string directory;  // where it is unpacked
  bool operator==(const BundleSpec&) const = default;
};

struct ProgramsSpec {
  std::string variant;
  std::optional<std::string> start_date;  // see StartDateOf
  bool sync_before_load = true;
  std::vector<OptionSpec> options;
  std::vector<FileSpec> files;
  std::vector<GuestSpec> guests;
  std::vector<CommandSpec> commands;
  std::optional<GuestClientSpec> client;
  std::optional<ModelSpec> model;
  std::optional<BundleSpec> bundle;
  bool operator==(const ProgramsSpec&) const = default;
};

inline const ProgramsSpec& ProgramsSpecOf(const Scenario& scenario) {
  return scenario.system_data.As<ProgramsSpec>();
}

inline constexpr char kDefaultStartDate[] = "2024-01-01";
// For ParseStartDate.
inline std::string StartDateOf(const Scenario& scenario) {
  return ProgramsSpecOf(scenario).start_date.value_or(kDefaultStartDate);
}

// In a command, this stands for the directory of its JUnit files.
inline constexpr char kReportsPlaceholder[] = "{reports}";

// In a command, this stands for a file with the logged operations so far.
inline constexpr char kHistoryPlaceholder[] = "{history}";
// True if the shell command has it, other than after a dollar sign.
bool UsesPlaceholder(Slice command, Slice placeholder);

// Without the key `role`, a group that runs no program of its own is a driver.
NodeRole RoleOf(const GuestSpec& group);

// The names of nodes 1, 2 and so on, with "" for a gap. "n3" is node 3; other
// names get the free numbers in the order of the file.
std::vector<std::string> HostNames(const Scenario& scenario);
// Returns kNoNode if no group has this node.
NodeId NodeNamed(const Scenario& scenario, Slice name);

// Returns the nodes that have this name or alias.
std::vector<NodeId> NodesWithNameOrAlias(const Scenario& scenario, Slice name);

// True if `ready` has a port, a text or a command, or requires a health check.
bool HasReadyCondition(const GuestSpec& group);
// True if `ready` has a key that makes sense only under Docker's rules for
// health checks.
bool SelectsDockerRules(const ReadySpec& ready);
// The shell command for the `test` of a health check in an image or a Compose
// file. Returns "" if the test is empty or "NONE".
std::string CommandOfHealthTest(const std::vector<std::string>& test);

// Reads "SIGINT", "int", "2" or "SIGRTMIN+3". The result is the number on
// x86-64 Linux.
std::optional<int> ParseSignal(Slice text);

// Reads "2031-05-17", in the years 1971 to 2090. Returns the time of its
// midnight in UTC since 1970.
std::optional<Nanos> ParseStartDate(Slice text);

// True if some group has `leader_says`.
bool KnowsLeader(const Scenario& scenario);

// True if the client code can be restricted to one node.
bool CanPinClients(const Scenario& scenario);

// The functions below REQUIRE a scenario that has passed its checks.

// REQUIRES: `node` is a server.
const GuestSpec& GuestOf(const Scenario& scenario, NodeId node);

// The nodes that clients connect to. The list of client i begins with the i-th.
std::vector<NodeId> ServersFor(const Scenario& scenario, NodeId party);

// True if the scenario refers to the node by its address: literally, through
// {ip}, or as a server of the built-in client.
bool UsesAddressOf(const Scenario& scenario, NodeId node);

// Replaces {NAME} by the value of each option, except after a dollar sign.
std::string ExpandOptions(const Scenario& scenario, Slice text);

// The current directory, or the one in which the scenario's bundle was made.
std::string ProjectDirectory(const Scenario& scenario);
// Where the guests find the host's files. {here} is guest::kProjectDirectory if
// the scenario shows a part of the project, and nothing through "{here}/..".
// Otherwise it is the real path, and HostView::project_directory is empty.
guest::HostView HostViewOf(const Scenario& scenario);
// The guest path of an entry of `folders`, or of the source of a mount.
std::string GuestPathOf(const Scenario& scenario, Slice path);

inline constexpr const char* kPlaceholders[] = {
    "{node}", "{number}", "{ip}", "{servers}", "{variant}", "{here}"};

// Also replaces {node}, {number}, {ip}, {servers}, {variant} and {here}, except
// after a dollar sign, where the shell means a variable. Empty `servers`: those
// of ServersFor.
std::string ExpandPlaceholders(const Scenario& scenario, NodeId party,
                               Slice text,
                               const std::vector<NodeId>& servers = {});

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_SPEC_PROGRAMS_SPEC_H_
