#include "sim/systems/programs/spec/programs_schema.h"

#include <algorithm>

#include "engine/settings/enum_names.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::settings {

WR_ENUM_NAMES(sim::NodeRole, kExternal, "role",
              {"server",
               "runs its program continuously, and is subject to all faults"},
              {"job", "runs its program once at boot, like a migration"},
              {"driver", "runs only [[commands]]"},
              {"external",
               "stands in for another party's service: it never crashes, but "
               "may be slow or unreachable, or lose a response"})
WR_ENUM_NAMES(sim::RestartPolicy, kAlways, "restart policy",
              {"no", "an exit fails the run"},
              {"on-failure", "after an exit code other than 0"},
              {"always", "after every exit"})

}  // namespace wringer::settings

namespace wringer::sim {
namespace {

struct CommandTimeCodec {
  using Type = CommandTime;
  using Phase = CommandTime::Phase;
  static constexpr Slice kType = "duration, \"start\", \"random\" or \"end\"";
  static constexpr bool kTextual = true;
  static void Read(const DocValue& value, const Field& field, Type* out,
                   DiagnosticLog* log) {
    if (value.text == "start" || value.text == "end") {
      out->phase = value.text == "end" ? Phase::kEnd : Phase::kStart;
    } else if (value.text == "random") {
      out->phase = Phase::kRandom;
    } else {
      DurationCodec::Read(value, field, &out->since_load, log);
    }
  }
  static std::optional<std::string> Write(const Type& value) {
    if (value.phase == Phase::kStart) return "\"start\"";
    if (value.phase == Phase::kEnd) return "\"end\"";
    if (value.phase == Phase::kRandom) return "\"random\"";
    return DurationCodec::Write(value.since_load);
  }
  static std::string Json(const Field& field) { return TextCodec::Json(field); }
};

const Table& FileTable() {
  using S = FileSpec;
  static const Table kTable = Section<S>(
      "A read-only file that is available in /files on all nodes and clients.",
      {Value<TextCodec, &S::name>("name", "file name", "\"server.conf\"")
           .Required(),
       Value<BlockTextCodec, &S::text>("text", "file contents").Required()});
  return kTable;
}

const Table& OptionTable() {
  using S = OptionSpec;
  static const Table kTable = Section<S>(
      "A setting of your system that the swarm varies. {NAME} expands to its "
      "value in commands and files.",
      {Value<TextCodec, &S::name>("name", "option name", "\"snapshot_count\"")
           .Required(),
       Value<StringListCodec, &S::values>(
           "values",
           "the values to choose from; `fuzz` chooses one; other commands use "
           "the first",
           "[\"10000\", \"10\"]")
           .Required(),
       Value<OptionalCodec<TextCodec>, &S::value>(
           "value",
           "use this value instead of choosing one; a capsule records the "
           "swarm's choice here",
           "\"10\"")});
  return kTable;
}

const Table& ReadyTable() {
  using S = ReadySpec;
  static const Table kTable = InlineTable<S>(
      "When a node counts as ready. The load starts once all nodes are ready. "
      "The keys from `command` to `start_interval` override the HEALTHCHECK of "
      "a server's image one by one.",
      {Value<Count32, &S::port>(
           "port", "TCP port that the node must listen on; 0: none", "2379")
           .Between(0, 65535),
       Value<TextCodec, &S::says>("log", "text that the node must print",
                                  "\"ready to accept\""),
       Value<OptionalCodec<FlagCodec>, &S::healthcheck>(
           "healthcheck",
           "false: ignore the image's HEALTHCHECK; true: there must be a "
           "health check, and it follows Docker's rules",
           "false"),
       Value<OptionalTextCodec, &S::command>(
           "command", "health check that must exit with code 0 on the node",
           "\"pg_isready -h {ip}\""),
       Value<OptionalCodec<DurationCodec>, &S::timeout>(
           "timeout",
           "time limit of each attempt of the health check; unset: 30s under "
           "Docker's rules, otherwise 10s",
           "\"1s\"")
           .Between(kMillisecond, kMaxStartTime),
       Value<OptionalCodec<DurationCodec>, &S::interval>(
           "interval",
           "time before each attempt; unset: 30s. This key and the next three "
           "select Docker's rules",
           "\"2s\"")
           .Between(kMillisecond, kMaxStartTime),
       Value<OptionalCodec<Count32>, &S::retries>(
           "retries",
           "failures in a row after which the node is unhealthy; unset: 3", "5")
           .Between(1, kMaxHealthRetries),
       Value<OptionalCodec<DurationCodec>, &S::start_period>(
           "start_period",
           "time after the start in which failures do not count, unless the "
           "check has already passed; unset: 0s",
           "\"10s\"")
           .Between(0, kMaxStartTime),
       Value<OptionalCodec<DurationCodec>, &S::start_interval>(
           "start_interval",
           "replaces `interval` during the start period; unset: 5s", "\"1s\"")
           .Between(kMillisecond, kMaxStartTime),
       Value<OptionalCodec<DurationCodec>, &S::within>(
           "within",
           "time that the node may take to become ready at its first start; "
           "unset: 60s, plus the time that it may take to become unhealthy",
           "\"5min\"")
           .Between(kMillisecond, kMaxStartTime)});
  return kTable;
}

// Adds the keys that say when the nodes start and how they stop.
Table WithLifecycleKeys(Table table) {
  using S = GuestSpec;
  table.fields.insert(
      std::ranges::find(table.fields, Slice("image"), &Field::key),
      {Value<TextListCodec, &S::depends_on>(
           "depends_on",
           "names or aliases of the nodes that must be ready before these "
           "first start",
           "[\"db\"]"),
       Value<ChoiceCodec<RestartPolicy>, &S::restart>(
           "restart", "when the program is restarted after it exits",
           "\"on-failure\""),
       Value<OptionalTextCodec, &S::stop_signal>(
           "stop_signal",
           "signal that the `shutdown` fault sends; unset: the image's "
           "STOPSIGNAL, or SIGTERM",
           "\"SIGINT\""),
       Value<DurationCodec, &S::stop_grace_period>(
           "stop_grace_period",
           "time after the stop signal at which the node is killed")});
  return table;
}

const Table& GuestTable() {
  using S = GuestSpec;
  static const Table kTable = WithLifecycleKeys(Section<S>(
      "Nodes that run the same command.",
      {Value<TextListCodec, &S::nodes>("nodes", "host names, such as db or n1",
                                       "[\"n1\", \"n2\"]")
           .Required(),
       Value<TextListCodec, &S::aliases>(
           "aliases", "additional host names that resolve to these nodes",
           "[\"postgres\"]"),
       Value<OptionalCodec<ChoiceCodec<NodeRole>>, &S::role>(
           "role",
           "role of the nodes (default: server if they have a program, "
           "otherwise driver). All but servers get only network faults",
           "\"driver\""),
       Value<OptionalTextCodec, &S::image>(
           "image",
           "root file system: a `docker save` archive, an OCI layout or a "
           "directory, as PATH or PATH:TAG; unset: the host's files",
           "\"images/postgres.tar\""),
       Value<OptionalTextCodec, &S::image_digest>(
           "image_digest",
           "digest of the image; written by Wringer and checked by `replay`",
           "\"sha256:...\""),
       Value<OptionalCodec<StringListCodec>, &S::entrypoint>(
           "entrypoint", "replaces the image's ENTRYPOINT, and drops its CMD",
           "[\"python3\"]"),
       Value<OptionalCodec<StringListCodec>, &S::command>(
           "command", "replaces the image's CMD",
           "[\"postgres\", \"-c\", \"fsync=on\"]"),
       Value<OptionalTextCodec, &S::user>("user", "replaces the image's USER",
                                          "\"redis\""),
       Value<OptionalTextCodec, &S::workdir>(
           "workdir", "replaces the image's WORKDIR", "\"/app\""),
       Value<StringListCodec, &S::volumes>(
           "volumes",
           "[SOURCE:]TARGET[:ro] on the node's disk, in addition to the "
           "image's; SOURCE is a name, or a ./PATH to copy; equal or nested "
           "sources are shared",
           "[\"data:/var/lib/redis\"]"),
       Value<StringListCodec, &S::tmpfs>(
           "tmpfs", "directories that are empty at each start", "[\"/run\"]"),
       Value<StringListCodec, &S::mounts>(
           "mounts",
           "SOURCE:TARGET mounts a file or directory in the image, read-only",
           "[\"app:/app\"]"),
       Value<BlockTextCodec, &S::setup>(
           "setup", "shell command that prepares an empty disk"),
       Value<BlockTextCodec, &S::run>("run",
                                      "shell command to run at every start; "
                                      "replaces an image's ENTRYPOINT and CMD"),
       Value<StringListCodec, &S::environment>(
           "environment", "environment variables, as NAME=value",
           "[\"LANG=C\"]"),
       Value<StringListCodec, &S::folders>(
           "folders",
           "additional host directories to mount read-only; {here} is "
           "/project",
           "[\"{here}/build\"]"),
       Value<TextCodec, &S::leader_says>(
           "leader_log", "text that a node prints when it becomes the leader",
           "\"became leader\""),
       Value<StringListCodec, &S::spare_from>(
           "exclude_faults",
           "fault kinds that the swarm never injects on these nodes; \"*\": "
           "all",
           "[\"power-loss\"]"),
       SubTable<&S::ready>("ready", ReadyTable)}));
  return kTable;
}

const Table& CommandTable() {
  using S = CommandSpec;
  static const Table kTable = Section<S>(
      "A command that a test driver or an operator runs. It must succeed, "
      "unless `at` is \"random\".",
      {Value<TextCodec, &S::name>("name", "name shown in reports", "\"add n4\"")
           .Required(),
       Value<CommandTimeCodec, &S::at>(
           "at",
           "when to run: a time since the start of the load; \"start\": before "
           "the load; \"random\": repeatedly during the load; \"end\": after "
           "the final reads",
           "\"5s\"")
           .Required(),
       Value<DurationCodec, &S::every>(
           "every", "mean interval between runs, for at = \"random\"")
           .AtLeast(kMillisecond),
       Value<TextCodec, &S::node>(
           "node", "where to run: a node name, \"leader\", \"any\" or \"all\"",
           "\"n1\"")
           .Required(),
       Value<BlockTextCodec, &S::run>(
           "run",
           "shell command; each test in {reports}/*.xml is checked as a "
           "property; {history} is a file with the logged operations"),
       Value<Count32, &S::copies>(
           "copies",
           "number of concurrent copies, during the load only; {copy} is the "
           "copy's number, starting at 1; 0 disables a command with at = "
           "\"random\"",
           "4")
           .Between(0, 64),
       Value<OptionalCodec<DurationCodec>, &S::timeout>(
           "timeout",
           "kill the command after this time, including retries; unset: it "
           "must finish within 60s (for commands during the load, 60s after "
           "the faults end)",
           "\"5min\"")
           .AtLeast(kMillisecond),
       Value<FlagCodec, &S::retry>(
           "retry", "retry every second until the command exits with code 0")});
  return kTable;
}

const Table& ClientTable() {
  using S = GuestClientSpec;
  static const Table kTable = Section<S>(
      "How clients connect to the programs. Without this table, the run has no "
      "clients.",
      {Value<TextCodec, &S::protocol>("protocol",
                                      "redis, etcd, postgres or command")
           .Required(),
       Value<TextListCodec, &S::nodes>(
           "nodes", "the nodes that clients connect to; empty: all",
           "[\"n4\", \"n5\"]"),
       Value<Count32, &S::port>("port", "redis, etcd, postgres: server port",
                                "6379")
           .Between(0, 65535),
       Value<TextCodec, &S::password>("password", "redis, postgres: password"),
       Value<TextCodec, &S::sentinel>(
           "sentinel", "redis: master name to look up through Sentinel"),
       Value<Count32, &S::wait_for_replicas>(
           "wait_for_replicas",
           "redis: number of replicas that must acknowledge each write (WAIT)"),
       Value<TextCodec, &S::user>("user", "postgres: user name"),
       Value<TextCodec, &S::database>("database", "postgres: database name"),
       Value<BlockTextCodec, &S::run>("run",
                                      "command: shell command that reads "
                                      "operations and writes their results",
                                      "\"python3 /files/client.py {servers}\""),
       Value<StringListCodec, &S::folders>(
           "folders",
           "command: additional host directories to mount read-only")});
  return kTable;
}

const Table& ModelTable() {
  using S = ModelSpec;
  static const Table kTable = Section<S>(
      "A program that says what each logged operation must return. After the "
      "final checks, the operations must be linearizable with it.",
      {Value<BlockTextCodec, &S::run>("run",
                                      "shell command that starts the model",
                                      "\"python3 /files/model.py\"")
           .Required(),
       Value<OptionalTextCodec, &S::node>(
           "node", "where it runs; unset: the first driver, or else node",
           "\"test\"")});
  return kTable;
}

const Table& BundleTable() {
  using S = BundleSpec;
  static const Table kTable = Section<S>(
      "Written by Wringer. Guests see the bundle's files instead of the "
      "host's.",
      {Value<TextCodec, &S::here>("here",
                                  "directory in which the bundle was created")
           .Required(),
       Value<TextCodec, &S::directory>(
           "directory", "directory in which the bundle is unpacked")});
  return kTable;
}

const Table& GuestLimitsTable() {
  static const Table kTable = [] {
    Table table = RunTable().Find("limits")->table();
    table.defaults = []() -> const void* {
      static const RunLimits kDefaults{.wall = kProgramsWallLimit};
      return &kDefaults;
    };
    return table;
  }();
  return kTable;
}

const Table& GuestRunTable() {
  static const Table kTable = [] {
    Table table = RunTableOfGuests();
    for (Field& field : table.fields) {
      if (field.key == "limits") field.table = GuestLimitsTable;
      if (field.key == "settle")
        field.description =
            "time allowed for the programs to recover after the faults";
    }
    return table;
  }();
  return kTable;
}

}  // namespace

const Table& ProgramsTable() {
  using S = ProgramsSpec;
  constexpr auto kOwn = &Scenario::system_data;
  static const Table kTable = [] {
    Table table = BlackBoxTable();
    std::vector<Field>& fields = table.fields;
    const auto place = [&fields](Slice key) {
      return std::ranges::find(fields, key, &Field::key);
    };
    fields.erase(place("cluster"));
    place("run")->table = GuestRunTable;
    place("network")->table = NetworkTableWithTcp;
    place("workload")->table = StoreWorkloadTable;
    fields.insert(
        place("run"),
        Value<TextCodec, kOwn, kAs<S>, &S::variant>(
            "variant", "replaces {variant} in commands and directories",
            "\"everysec\""));
    fields.insert(
        place("run"),
        Value<FlagCodec, kOwn, kAs<S>, &S::sync_before_load>(
            "sync_before_load",
            "sync all disks before the load starts; if false, a power loss can "
            "also affect files written during the first start"));
    fields.insert(
        place("run"),
        Value<OptionalCodec<TextCodec>, kOwn, kAs<S>, &S::start_date>(
            "start_date",
            "the clocks start at midnight UTC on this day; unset: 2024-01-01",
            "\"2031-05-17\""));
    fields.insert(
        place("workload"),
        {Rows<kOwn, kAs<S>, &S::guests>("guests", GuestTable, "the programs"),
         Rows<kOwn, kAs<S>, &S::options>("options", OptionTable,
                                         "settings that the swarm varies"),
         Rows<kOwn, kAs<S>, &S::files>("files", FileTable,
                                       "files for the programs"),
         Rows<kOwn, kAs<S>, &S::commands>("commands", CommandTable,
                                          "operator and test driver commands"),
         SubTable<kOwn, kAs<S>, &S::client>("client", ClientTable),
         SubTable<kOwn, kAs<S>, &S::model>("model", ModelTable)});
    fields.insert(place("capsule"),
                  {*CommonTable().Find("matrix"),
                   SubTable<kOwn, kAs<S>, &S::bundle>("bundle", BundleTable),
                   SubTable<&Scenario::host>("host", HostTable)});
    return table;
  }();
  return kTable;
}

}  // namespace wringer::sim
