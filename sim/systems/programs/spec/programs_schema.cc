#include "sim/systems/programs/spec/programs_schema.h"

#include <algorithm>

#include "engine/settings/enum_names.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::settings {

WR_ENUM_NAMES(sim::NodeRole, kDriver, "role",
              {"server", "runs its program all the time, and faults hit it"},
              {"job", "runs its program once at boot, like a migration"},
              {"driver", "runs only [[commands]]"})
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
      "A file that all nodes and clients find in /files, read-only.",
      {Value<TextCodec, &S::name>("name", "its name", "\"server.conf\"")
           .Required(),
       Value<BlockTextCodec, &S::text>("text", "its contents").Required()});
  return kTable;
}

const Table& OptionTable() {
  using S = OptionSpec;
  static const Table kTable = Section<S>(
      "A setting of your system that the swarm varies. {NAME} stands for it in "
      "commands and files.",
      {Value<TextCodec, &S::name>("name", "its name", "\"snapshot_count\"")
           .Required(),
       Value<StringListCodec, &S::values>(
           "values",
           "the values to choose from; without --swarm, the first is used",
           "[\"10000\", \"10\"]")
           .Required(),
       Value<Maybe<TextCodec>, &S::value>(
           "value", "fixes the choice; a capsule has the swarm's here",
           "\"10\"")});
  return kTable;
}

const Table& ReadyTable() {
  using S = ReadySpec;
  static const Table kTable = InlineTable<S>(
      "When a node counts as ready. Each `[[guests]]` group starts once all "
      "earlier groups are ready, and the load once all groups are.",
      {Value<Count32, &S::port>(
           "port", "it listens on this TCP port; 0: not needed", "2379")
           .Between(0, 65535),
       Value<TextCodec, &S::says>("says", "it has printed this text",
                                  "\"ready to accept\""),
       Value<OptionalTextCodec, &S::command>(
           "command", "this health check exits with code 0 on the node",
           "\"pg_isready -h {ip}\"")});
  return kTable;
}

const Table& GuestTable() {
  using S = GuestSpec;
  static const Table kTable = Section<S>(
      "Nodes that run the same command.",
      {Value<TextListCodec, &S::nodes>(
           "nodes", "their host names, such as db or n1", "[\"n1\", \"n2\"]")
           .Required(),
       Value<TextListCodec, &S::aliases>(
           "aliases", "additional host names that resolve to these nodes",
           "[\"postgres\"]"),
       Value<Maybe<ChoiceCodec<NodeRole>>, &S::role>(
           "role",
           "only network faults hit jobs and drivers; unset: a server if it "
           "has a program, "
           "otherwise a driver",
           "\"driver\""),
       Value<ChoiceCodec<RestartPolicy>, &S::restart>(
           "restart", "when the program is restarted after it exits",
           "\"on-failure\""),
       Value<OptionalTextCodec, &S::image>(
           "image",
           "root file system: a `docker save` archive, an OCI layout or a "
           "directory, "
           "as PATH or "
           "PATH:TAG; unset: this machine's files",
           "\"images/postgres.tar\""),
       Value<OptionalTextCodec, &S::image_digest>(
           "image_digest", "written by the tool; `replay` compares it",
           "\"sha256:...\""),
       Value<Maybe<StringListCodec>, &S::entrypoint>(
           "entrypoint", "replaces the image's ENTRYPOINT, and drops its CMD",
           "[\"python3\"]"),
       Value<Maybe<StringListCodec>, &S::command>(
           "command", "replaces the image's CMD",
           "[\"postgres\", \"-c\", \"fsync=on\"]"),
       Value<OptionalTextCodec, &S::user>("user", "replaces the image's USER",
                                          "\"redis\""),
       Value<OptionalTextCodec, &S::workdir>(
           "workdir", "replaces the image's WORKDIR", "\"/app\""),
       Value<OptionalTextCodec, &S::volume>(
           "volume",
           "where the disk is in the image; unset: its only VOLUME, or /data",
           "\"/var/lib/redis\""),
       Value<StringListCodec, &S::mounts>(
           "mounts",
           "SOURCE:TARGET mounts a file or directory in the image, read-only",
           "[\"app:/app\"]"),
       Value<BlockTextCodec, &S::setup>(
           "setup", "shell command that prepares an empty disk"),
       Value<BlockTextCodec, &S::run>("run",
                                      "shell command at every start; it "
                                      "replaces an image's ENTRYPOINT and CMD"),
       Value<StringListCodec, &S::environment>("environment", "NAME=value",
                                               "[\"LANG=C\"]"),
       Value<StringListCodec, &S::folders>(
           "folders",
           "additional host directories to mount read-only; {here} is "
           "/project",
           "[\"{here}/build\"]"),
       Value<TextCodec, &S::leader_says>(
           "leader_says", "a node that prints this text has become the leader",
           "\"became leader\""),
       Value<StringListCodec, &S::spare_from>(
           "spare_from",
           "kinds of faults that the swarm never aims at these nodes; \"*\": "
           "all",
           "[\"power-loss\"]"),
       SubTable<&S::ready>("ready", ReadyTable)});
  return kTable;
}

const Table& CommandTable() {
  using S = CommandSpec;
  static const Table kTable = Section<S>(
      "A step of a test driver or of an operator. It must succeed, unless its "
      "time is random.",
      {Value<TextCodec, &S::name>("name", "for reports", "\"add n4\"")
           .Required(),
       Value<CommandTimeCodec, &S::at>(
           "at",
           "before the load, at a time of it, repeatedly at random times of "
           "it, or after the final reads",
           "\"5s\"")
           .Required(),
       Value<DurationCodec, &S::every>("every", "at random times: the mean gap")
           .AtLeast(kMillisecond),
       Value<TextCodec, &S::node>(
           "node", "where: a node, \"leader\", \"any\" or \"all\"", "\"n1\"")
           .Required(),
       Value<BlockTextCodec, &S::run>(
           "run", "shell command; each test in {reports}/*.xml is a property"),
       Value<Count32, &S::copies>(
           "copies",
           "during the load: how many run at once; {copy} counts from 1", "4")
           .Between(1, 64),
       Value<Maybe<DurationCodec>, &S::timeout>(
           "timeout",
           "it is killed after this time, retries included; unset: it must end "
           "within 60s, which for the load count from the end of the faults",
           "\"5min\"")
           .AtLeast(kMillisecond),
       Value<FlagCodec, &S::retry>(
           "retry", "repeat it every second until its exit code is 0")});
  return kTable;
}

const Table& ClientTable() {
  using S = GuestClientSpec;
  static const Table kTable = Section<S>(
      "How the clients reach the programs. Without this table there are none.",
      {Value<TextCodec, &S::protocol>("protocol",
                                      "redis, etcd, postgres or command")
           .Required(),
       Value<TextListCodec, &S::nodes>(
           "nodes", "the nodes that clients connect to; empty: all",
           "[\"n4\", \"n5\"]"),
       Value<Count32, &S::port>("port", "redis, etcd, postgres: on those nodes",
                                "6379")
           .Between(0, 65535),
       Value<TextCodec, &S::password>("password", "redis, postgres"),
       Value<TextCodec, &S::sentinel>(
           "sentinel", "redis: ask Sentinels for the primary of this name"),
       Value<Count32, &S::wait_for_replicas>(
           "wait_for_replicas",
           "redis: number of replicas that must acknowledge each write (WAIT)"),
       Value<TextCodec, &S::user>("user", "postgres"),
       Value<TextCodec, &S::database>("database", "postgres"),
       Value<BlockTextCodec, &S::run>("run",
                                      "command: shell command that reads "
                                      "operations and writes their results",
                                      "\"python3 /files/client.py {servers}\""),
       Value<StringListCodec, &S::folders>(
           "folders",
           "command: additional host directories to mount read-only")});
  return kTable;
}

const Table& BundleTable() {
  using S = BundleSpec;
  static const Table kTable = Section<S>(
      "Written by the tool. The guests see the files of a bundle instead of "
      "this "
      "machine's.",
      {Value<TextCodec, &S::here>("here", "where the bundle was made")
           .Required(),
       Value<TextCodec, &S::directory>("directory", "where it is unpacked")});
  return kTable;
}

const Table& GuestLimitsTable() {
  static const Table kTable = [] {
    Table table = RunTable().Find("limits")->table();
    table.about =
        "A run that exceeds a limit is inconclusive. For programs, `wall` is "
        "20min unless it is written.";
    return table;
  }();
  return kTable;
}

const Table& GuestRunTable() {
  static const Table kTable = [] {
    Table table = BlackBoxTable().Find("run")->table();
    for (Field& field : table.fields) {
      if (field.key == "limits") field.table = GuestLimitsTable;
      if (field.key == "settle")
        field.about =
            "how long the programs may need to recover after the faults";
    }
    return table;
  }();
  return kTable;
}

}  // namespace

const Table& ProgramsTable() {
  using S = ProgramsSpec;
  constexpr auto kOwn = &Scenario::own;
  static const Table kTable = [] {
    Table table = BlackBoxTable();
    std::vector<Field>& fields = table.fields;
    const auto place = [&fields](Slice key) {
      return std::ranges::find(fields, key, &Field::key);
    };
    fields.erase(place("cluster"));
    place("run")->table = GuestRunTable;
    place("workload")->table = StoreWorkloadTable;
    fields.insert(
        place("run"),
        Value<TextCodec, kOwn, kAs<S>, &S::variant>(
            "variant", "replaces {variant} in commands and directories",
            "\"everysec\""));
    fields.insert(place("run"),
                  Value<FlagCodec, kOwn, kAs<S>, &S::sync_before_load>(
                      "sync_before_load",
                      "sync all disks before the load starts; false exposes "
                      "the files of the first start to power losses"));
    fields.insert(
        place("workload"),
        {Rows<kOwn, kAs<S>, &S::guests>("guests", GuestTable, "the programs"),
         Rows<kOwn, kAs<S>, &S::options>("options", OptionTable,
                                         "settings that the swarm varies"),
         Rows<kOwn, kAs<S>, &S::files>("files", FileTable, "their files"),
         Rows<kOwn, kAs<S>, &S::commands>(
             "commands", CommandTable,
             "commands of an operator or a test driver"),
         SubTable<kOwn, kAs<S>, &S::client>("client", ClientTable)});
    fields.insert(place("capsule"),
                  {*CommonTable().Find("matrix"),
                   SubTable<kOwn, kAs<S>, &S::bundle>("bundle", BundleTable),
                   SubTable<&Scenario::host>("host", HostTable)});
    return table;
  }();
  return kTable;
}

}  // namespace wringer::sim
