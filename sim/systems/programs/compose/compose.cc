#include "sim/systems/programs/compose/compose.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "engine/base/status_macros.h"
#include "engine/settings/toml_text.h"
#include "engine/settings/units.h"
#include "reports/history/json_values.h"
#include "reports/history/utf8.h"
#include "sim/linux/cpu/model.h"
#include "sim/systems/programs/spec/programs_checks.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::sim {
namespace {

using reports::Json;
using reports::Member;
using reports::TextMember;
using Words = std::vector<std::string>;

// Keys of a service that become keys of the scenario, or that cannot matter.
constexpr Slice kHandledKeys[] = {"image",
                                  "build",
                                  "command",
                                  "entrypoint",
                                  "environment",
                                  "user",
                                  "working_dir",
                                  "hostname",
                                  "container_name",
                                  "links",
                                  "networks",
                                  "depends_on",
                                  "healthcheck",
                                  "restart",
                                  "volumes",
                                  "deploy",
                                  "scale",
                                  "ports",
                                  "expose",
                                  "labels",
                                  "logging",
                                  "pull_policy",
                                  "platform",
                                  "profiles",
                                  "init",
                                  "develop",
                                  "annotations",
                                  "stop_signal",
                                  "stop_grace_period",
                                  "secrets",
                                  "configs",
                                  "tmpfs"};

constexpr char kDriverTemplate[] = R"(
# A run needs something to check. Add a test driver, with your load and your tests:
#
# [[guests]]
# nodes  = ["test"]
# role   = "driver"
# image  = "images/IMAGE_WITH_YOUR_TOOLS.tar"
# mounts = ["tests:/tests"]
#
# [[commands]]
# name = "load"
# at   = "0s"
# node = "test"
# run  = "python3 /tests/load.py"
#
# [[commands]]
# name = "final checks"
# at   = "end"
# node = "test"
# run  = "python3 -m pytest /tests --junitxml={reports}/tests.xml"
)";

// The JSON keeps Compose's escape for a dollar sign.
std::string Unescaped(Slice text) {
  return absl::StrReplaceAll(text, {{"$$", "$"}});
}

Words WordsIn(const Json& list) {
  Words words;
  for (const Json& item : list.items) words.push_back(Unescaped(item.text));
  return words;
}

// Replaces what a file name or a host name cannot have.
std::string SanitizeName(Slice text) {
  std::string name(text);
  for (char& c : name) {
    if (!absl::ascii_isalnum(static_cast<unsigned char>(c)) && c != '.' &&
        c != '_')
      c = '-';
  }
  return name;
}

bool DisablesHealthCheck(const Json& service) {
  const Json& check = Member(service, "healthcheck");
  const Words test = WordsIn(Member(check, "test"));
  return Member(check, "disable").boolean ||
         (!test.empty() && test.front() == "NONE");
}

// Reads a member such as "1m30s". Returns 0 if there is none, which Compose
// also takes to mean unset.
absl::Duration DurationMember(const Json& object, Slice key) {
  absl::Duration value;
  return absl::ParseDuration(TextMember(object, key), &value)
             ? value
             : absl::ZeroDuration();
}

std::string QuotedDuration(absl::Duration value) {
  return settings::Quoted(settings::FormatQuantity(
      absl::ToInt64Nanoseconds(
          std::clamp(value, absl::Milliseconds(1), absl::Hours(24))),
      settings::Dimension::kDuration));
}

class ComposeConverter {
 public:
  ComposeConverter(const ComposeSource& source, const Json& project)
      : source_(source),
        project_(project),
        services_(Member(project, "services")) {}

  absl::StatusOr<ComposeScenario> Convert() {
    FindWrittenSources();
    for (const std::string& name : services_.names)
      WR_RETURN_IF_ERROR(Visit(name));
    for (const std::string& name : source_.all_services) {
      if (services_.Find(name) != nullptr) continue;
      Unsupported(name,
                  "skipped, because its profile is not in COMPOSE_PROFILES");
    }
    if (networks_.size() > 1) {
      Unsupported("networks",
                  "all services share one network, and can reach each other");
    }
    std::string& toml = result_.toml;
    toml =
        "# Written by `wringer init --from`. The guide is "
        "docs/how-to/containers.md.\n";
    if (!result_.unsupported.empty())
      toml += "#\n# Not imported from the Compose file:\n";
    for (const std::string& line : result_.unsupported)
      absl::StrAppend(&toml, "#   ", line, "\n");
    absl::StrAppend(&toml, "format = 1\nsystem = \"programs\"\nname   = ",
                    settings::Quoted(ProjectName()),
                    "\nrun    = { length = \"10s\", settle = ",
                    QuotedDuration(settle_), " }\n");
    if (!source_.start_date.empty()) {
      absl::StrAppend(
          &toml, "start_date = ", settings::Quoted(source_.start_date), "\n");
    }
    absl::StrAppend(&toml, groups_, kDriverTemplate);
    return std::move(result_);
  }

 private:
  Slice ProjectName() const {
    const Slice name = TextMember(project_, "name");
    return name.empty() ? "compose" : name;
  }

  void Unsupported(Slice where, Slice what) {
    result_.unsupported.push_back(absl::StrReplaceAll(
        reports::PrintableText(absl::StrCat(where, ": ", what)),
        {{"\n", " "}}));
  }
  void Set(Slice key, const std::string& value) {
    absl::StrAppend(&groups_, key, " = ", value, "\n");
  }
  void SetText(Slice key, Slice text) {
    if (!text.empty()) Set(key, settings::Quoted(Unescaped(text)));
  }
  void SetList(Slice key, const Words& words) {
    if (!words.empty()) Set(key, settings::QuotedList(words));
  }

  // Groups that start together do so in their order, so dependencies come
  // first.
  absl::Status Visit(const std::string& name) {
    const Json* const service = services_.Find(name);
    if (service == nullptr || done_.contains(name)) return absl::OkStatus();
    if (!begun_.insert(name).second) {
      return absl::InvalidArgumentError(
          absl::StrCat("the service \"", name, "\" depends on itself"));
    }
    for (const std::string& other : Member(*service, "depends_on").names) {
      WR_RETURN_IF_ERROR(Visit(other));
    }
    done_.insert(name);
    AddGroup(name, *service);
    return absl::OkStatus();
  }

  // True if any service depends on `name` with this condition.
  bool IsAwaited(const std::string& name, Slice condition) const {
    return absl::c_any_of(services_.items, [&](const Json& other) {
      return TextMember(Member(Member(other, "depends_on"), name),
                        "condition") == condition;
    });
  }

  // Returns the services that must be ready before this one starts. One that
  // only has to be started is replaced by what it waits for itself, because its
  // image may have a health check.
  StringSet AwaitedBy(const std::string& name, const Json& service) {
    StringSet awaited;
    const Json& dependencies = Member(service, "depends_on");
    for (const std::string& other : dependencies.names) {
      const auto known = awaited_.find(other);
      if (known == awaited_.end()) continue;  // it was skipped
      const Slice condition =
          TextMember(Member(dependencies, other), "condition");
      if (condition.empty() || condition == "service_started") {
        awaited.insert(known->second.begin(), known->second.end());
      } else {
        awaited.insert(SanitizeName(other));
      }
    }
    return awaited_[name] = awaited;
  }

  void AddGroup(const std::string& name, const Json& service) {
    const Json& deploy = Member(service, "deploy");
    const std::int64_t replicas =
        reports::IntegerMember(deploy, "replicas")
            .value_or(reports::IntegerMember(service, "scale").value_or(1));
    constexpr std::int64_t kMaxReplicas = 16;
    if (replicas < 1)
      return Unsupported(name, "skipped, because it has no replicas");
    if (replicas > kMaxReplicas) Unsupported(name, "replicas: reduced to 16");
    groups_ += "\n[[guests]]\n";
    AddNames(name, service, std::min(replicas, kMaxReplicas));
    std::string image(TextMember(service, "image"));
    if (image.empty())
      image = absl::StrCat(ProjectName(), "-", name);  // as `build` tags it
    std::string path = absl::StrCat("images/", SanitizeName(image), ".tar");
    while (result_.images.try_emplace(path, image).first->second != image) {
      path.insert(path.size() - 4, "_");
    }
    SetText("image", path);
    for (const Slice key : {"entrypoint", "command"}) {
      const Json& words = Member(service, key);
      if (words.type == Json::Type::kArray)
        Set(key, settings::QuotedList(WordsIn(words)));
      if (words.type == Json::Type::kString)
        Unsupported(name, absl::StrCat(key, ": write it as a list"));
      CheckWords(name, key, WordsIn(words));
    }
    SetText("user", TextMember(service, "user"));
    SetText("workdir", TextMember(service, "working_dir"));
    AddEnvironment(name, Member(service, "environment"));
    AddStorage(name, service);
    const bool is_job = IsAwaited(name, "service_completed_successfully");
    if (is_job) Set("role", "\"job\"");
    AddLifecycle(name, service, is_job);
    for (std::size_t i = 0; i < service.names.size(); ++i) {
      const std::string& key = service.names[i];
      if (absl::c_linear_search(kHandledKeys, key) || key.starts_with("x-") ||
          service.items[i].type == Json::Type::kNull) {
        continue;
      }
      Unsupported(name, key + ": not supported");
    }
    for (const std::string& key : deploy.names) {
      const Json& value = Member(deploy, key);
      const bool empty =
          value.type == Json::Type::kObject && value.items.empty();
      if (key == "replicas" || key == "restart_policy" || empty) continue;
      Unsupported(name, absl::StrCat("deploy.", key, ": not supported"));
    }
    if (const Slice platform = TextMember(service, "platform");
        !platform.empty() &&
        !absl::StrContains(platform, guest::cpu::kImageArchitecture)) {
      Unsupported(name, absl::StrCat("platform: the image must be for linux/",
                                     guest::cpu::kImageArchitecture));
    }
    if (service.Find("ports") != nullptr) {
      Unsupported(name,
                  "ports: nothing is published; a driver connects to the "
                  "container's port");
    }
  }

  void AddNames(const std::string& name, const Json& service,
                std::int64_t replicas) {
    Words nodes;
    const std::string plain = SanitizeName(name);
    for (std::int64_t i = 1; i <= replicas; ++i) {
      const bool numbered =
          plain.size() > 1 && plain[0] == 'n' &&
          plain.find_first_not_of("0123456789", 1) == std::string::npos;
      const bool as_it_is =
          replicas == 1 && !numbered && WhyInvalidHostName(plain).empty();
      nodes.push_back(as_it_is ? plain : absl::StrCat(plain, "-", i));
    }
    StringSet aliases = {plain};
    for (const Slice key : {"hostname", "container_name"}) {
      aliases.insert(SanitizeName(TextMember(service, key)));
    }
    const Json& networks = Member(service, "networks");
    networks_.insert(networks.names.begin(), networks.names.end());
    for (const Json& network : networks.items) {
      for (const std::string& alias : WordsIn(Member(network, "aliases"))) {
        aliases.insert(SanitizeName(alias));
      }
      for (const std::string& key : network.names) {
        if (key != "aliases")
          Unsupported(name, absl::StrCat("networks.", key, ": not supported"));
      }
    }
    for (const Json& other : services_.items) {
      for (const std::string& link : WordsIn(Member(other, "links"))) {
        const std::pair<Slice, Slice> parts = absl::StrSplit(link, ':');
        if (parts.first == name) aliases.insert(SanitizeName(parts.second));
      }
    }
    aliases.erase("");
    aliases.erase(nodes.front());
    SetList("nodes", nodes);
    SetList("aliases", Words(aliases.begin(), aliases.end()));
    const Slice hostname = TextMember(service, "hostname");
    if (!hostname.empty() && hostname != nodes.front()) {
      Unsupported(
          name, absl::StrCat(
                    "hostname: imported as an alias; the node's host name is ",
                    nodes.front()));
    }
  }

  void CheckWords(Slice service, Slice place, const Words& words) {
    for (const std::string& word : words) CheckValue(service, place, word);
  }

  void CheckValue(Slice service, Slice place, Slice value) {
    for (const Slice placeholder : kPlaceholders) {
      if (!absl::StrContains(absl::StrReplaceAll(value, {{"${", ""}}),
                             placeholder)) {
        continue;
      }
      Unsupported(service, absl::StrCat(place, ": Wringer replaces the text ",
                                        placeholder));
    }
    // Shorter values, such as "1" or "true", occur everywhere by chance.
    constexpr std::size_t kMinSecretLength = 6;
    const auto is_copied = [&](const std::string& outside) {
      return outside.size() >= kMinSecretLength &&
             absl::StrContains(value, outside) &&
             !absl::StrContains(source_.original_text, outside);
    };
    if (absl::c_none_of(source_.environment, is_copied)) return;
    const std::string line =
        reports::PrintableText(absl::StrCat(service, ": ", place));
    if (!absl::c_linear_search(result_.secrets, line))
      result_.secrets.push_back(line);
  }

  void AddEnvironment(const std::string& name, const Json& variables) {
    std::string lines;
    for (std::size_t i = 0; i < variables.names.size(); ++i) {
      const Json& item = variables.items[i];
      if (item.type == Json::Type::kNull)
        continue;  // not set in the environment
      const std::string value = item.type == Json::Type::kString
                                    ? Unescaped(item.text)
                                    : reports::JsonText(item);
      CheckValue(name, variables.names[i], value);
      absl::StrAppend(
          &lines, "  ",
          settings::Quoted(absl::StrCat(variables.names[i], "=", value)),
          ",\n");
    }
    if (!lines.empty()) Set("environment", absl::StrCat("[\n", lines, "]"));
  }

  struct Bind {
    std::string source;
    std::string target;
    bool read_only = false;
  };

  struct Storage {
    Words volumes;
    Words mounts;
    Words tmpfs;
    StringSet targets;        // of all three
    std::vector<Bind> shown;  // `mounts`, as Compose has them
  };

  // Relative to the scenario's directory, if it is inside that.
  std::string SourcePath(Slice path) const {
    if (path == source_.directory) return ".";
    absl::ConsumePrefix(&path, source_.directory + "/");
    return Unescaped(path);
  }

  bool ContainsProject(Slice source) const {
    return source == "/" || guest::IsAtOrUnder(source_.directory, source);
  }

  // Finds the host paths that become writable volumes.
  void FindWrittenSources() {
    for (const Json& service : services_.items) {
      for (const Json& volume : Member(service, "volumes").items) {
        const Slice source = TextMember(volume, "source");
        if (TextMember(volume, "type") == "bind" &&
            !Member(volume, "read_only").boolean &&
            CanBeMountPoint(TextMember(volume, "target")) &&
            !ContainsProject(source) &&
            source_.host_path_kind(Unescaped(source)) !=
                HostPathKind::kSpecial) {
          written_.emplace(source);
        }
      }
    }
  }

  void AddCopy(const Bind& bind, Storage* storage) {
    const std::string path = SourcePath(bind.source);
    storage->volumes.push_back(absl::StrCat(path.starts_with('/') ? "" : "./",
                                            path, ":", bind.target,
                                            bind.read_only ? ":ro" : ""));
    storage->targets.insert(bind.target);
    result_.volume_sources.insert(path);
  }

  // What any service can write must be on a disk. The rest stays on the host.
  void AddBind(Slice where, const Bind& bind, Storage* storage) {
    const std::string path = SourcePath(bind.source);
    const HostPathKind kind = source_.host_path_kind(Unescaped(bind.source));
    if (kind == HostPathKind::kSpecial) {
      return Unsupported(
          where, absl::StrCat("skipped, because ", path,
                              " shows the kernel, devices or sockets of the "
                              "host. Remove the service if it needs them"));
    }
    if (absl::c_any_of(written_, [&](const std::string& written) {
          return guest::IsAtOrUnder(bind.source, written);
        })) {
      if (kind == HostPathKind::kMissing && path.starts_with('/')) {
        Unsupported(
            where,
            absl::StrCat(
                path,
                " does not exist here, and starts as an empty directory. "
                "Remove it from `volumes` if it is a socket or a device"));
      }
      return AddCopy(bind, storage);
    }
    storage->mounts.push_back(absl::StrCat(path, ":", bind.target));
    storage->targets.insert(bind.target);
    storage->shown.push_back(bind);
    result_.mount_sources.insert(path);
    if (bind.read_only) return;
    Unsupported(where,
                "mounted read-only, because it has the results of each run. "
                "List the subdirectories that the service writes in "
                "`volumes`");
  }

  // Covers the parts of `mounts` that any service writes with their volumes,
  // unless another mount hides them.
  void ShareWrittenParts(Storage* storage) {
    for (const Bind& outer : storage->shown) {
      for (const std::string& written : written_) {
        if (!written.starts_with(outer.source + "/")) continue;
        const std::string target =
            outer.target + Unescaped(written.substr(outer.source.size()));
        const auto hides_it = [&](const std::string& other) {
          return other.starts_with(outer.target + "/") &&
                 guest::IsAtOrUnder(target, other);
        };
        if (absl::c_none_of(storage->targets, hides_it))
          AddCopy({written, target, outer.read_only}, storage);
      }
    }
  }

  void AddVolume(const std::string& name, const Json& volume,
                 Storage* storage) {
    const Slice type = TextMember(volume, "type");
    const Slice source = TextMember(volume, "source");
    const std::string target = Unescaped(TextMember(volume, "target"));
    const std::string where = absl::StrCat(name, ": the volume at ", target);
    const bool read_only = Member(volume, "read_only").boolean;
    if (!target.starts_with('/') || !CanBeMountPoint(target)) {
      if (target != "/dev/shm")
        Unsupported(where, "skipped, because nothing can be mounted there");
    } else if (type == "tmpfs") {
      storage->tmpfs.push_back(target);
    } else if (type == "volume") {
      storage->volumes.push_back(absl::StrCat(SanitizeName(source),
                                              source.empty() ? "" : ":", target,
                                              read_only ? ":ro" : ""));
      storage->targets.insert(target);
      for (const std::string& key : Member(volume, "volume").names)
        Unsupported(where, key + ": not supported");
    } else if (type == "bind") {
      AddBind(where, {std::string(source), target, read_only}, storage);
    } else {
      Unsupported(where, absl::StrCat("skipped, because its type is ", type));
    }
  }

  // `kind` is "secrets" or "configs", and `directory` their default place.
  void AddFiles(const std::string& name, const Json& service, Slice kind,
                Slice directory, Storage* storage) {
    for (const Json& use : Member(service, kind).items) {
      const std::string key(use.type == Json::Type::kString
                                ? Slice(use.text)
                                : TextMember(use, "source"));
      std::string target = Unescaped(TextMember(use, "target"));
      if (target.empty()) target = key;
      if (!target.starts_with('/')) target = absl::StrCat(directory, target);
      const Slice file =
          TextMember(Member(Member(project_, kind), key), "file");
      if (!file.empty()) {
        AddBind(absl::StrCat(name, ": ", kind, ": ", key),
                {std::string(file), target, /*read_only=*/true}, storage);
        continue;
      }
      Unsupported(
          name, absl::StrCat(kind, ": ", key,
                             " is not a file; write it to one, and add \"FILE:",
                             target, "\" to `mounts`"));
    }
  }

  void AddStorage(const std::string& name, const Json& service) {
    Storage storage;
    for (const Json& volume : Member(service, "volumes").items)
      AddVolume(name, volume, &storage);
    AddFiles(name, service, "secrets", "/run/secrets/", &storage);
    AddFiles(name, service, "configs", "/", &storage);
    const Json& tmpfs = Member(service, "tmpfs");
    for (const std::string& entry : tmpfs.type == Json::Type::kString
                                        ? Words{tmpfs.text}
                                        : WordsIn(tmpfs)) {
      const std::string target = entry.substr(0, entry.find(':'));
      if (CanBeMountPoint(target)) storage.tmpfs.push_back(target);
    }
    storage.targets.insert(storage.tmpfs.begin(), storage.tmpfs.end());
    ShareWrittenParts(&storage);
    SetList("volumes", storage.volumes);
    SetList("mounts", storage.mounts);
    SetList("tmpfs", storage.tmpfs);
  }

  void AddLifecycle(const std::string& name, const Json& service, bool is_job) {
    const StringSet awaited = AwaitedBy(name, service);
    SetList("depends_on", Words(awaited.begin(), awaited.end()));
    AddRestart(name, service, is_job);
    SetText("stop_signal", TextMember(service, "stop_signal"));
    if (absl::Duration grace;
        absl::ParseDuration(TextMember(service, "stop_grace_period"), &grace)) {
      Set("stop_grace_period", QuotedDuration(grace));
    }
    if (!is_job) AddHealthCheck(name, service);
  }

  void AddRestart(const std::string& name, const Json& service, bool is_job) {
    const Json& deployed = Member(Member(service, "deploy"), "restart_policy");
    Slice policy = TextMember(service, "restart");
    if (deployed.type == Json::Type::kObject) {
      policy = deployed.Find("condition") != nullptr
                   ? TextMember(deployed, "condition")
                   : "any";
    }
    if (policy.empty() || policy == "no" || policy == "none") return;
    SetText("restart", is_job || absl::StartsWith(policy, "on-failure")
                           ? "on-failure"
                           : "always");
    if (absl::StrContains(policy, ':') || deployed.names.size() > 1) {
      Unsupported(
          name,
          "restart: the number of attempts and their delay cannot be set");
    }
  }

  // Writes only what the service sets, so that the image supplies the rest.
  void AddHealthCheck(const std::string& name, const Json& service) {
    const bool is_awaited = IsAwaited(name, "service_healthy");
    if (DisablesHealthCheck(service)) {
      if (is_awaited) {
        Unsupported(name,
                    "healthcheck: it is disabled, so `service_healthy` does "
                    "not wait; add a condition to `ready`");
      }
      return Set("ready", "{ healthcheck = false }");
    }
    const Json& check = Member(service, "healthcheck");
    const Words test = WordsIn(Member(check, "test"));
    CheckWords(name, "healthcheck", test);
    const std::string command = CommandOfHealthTest(test);
    Words keys;
    if (is_awaited || !command.empty()) keys.push_back("healthcheck = true");
    if (!command.empty())
      keys.push_back("command = " + settings::Quoted(command));
    for (const Slice key :
         {"interval", "timeout", "start_period", "start_interval"}) {
      const absl::Duration value = DurationMember(check, key);
      if (value > absl::ZeroDuration())
        keys.push_back(absl::StrCat(key, " = ", QuotedDuration(value)));
    }
    if (const std::int64_t retries =
            reports::IntegerMember(check, "retries").value_or(0);
        retries > 0) {
      keys.push_back(absl::StrCat(
          "retries = ", std::min(retries, std::int64_t{kMaxHealthRetries})));
    }
    settle_ = std::max(settle_, DurationMember(check, "start_period"));
    if (keys.empty()) {
      groups_ += "# ready = { port = ... }  # makes the load wait\n";
    } else {
      Set("ready", absl::StrCat("{ ", absl::StrJoin(keys, ", "), " }"));
    }
  }

  const ComposeSource& source_;
  const Json& project_;
  const Json& services_;
  ComposeScenario result_;
  std::string groups_;
  StringSet begun_;
  StringSet done_;
  StringMap<StringSet> awaited_;  // see AwaitedBy
  StringSet networks_;
  StringSet written_;  // see FindWrittenSources
  // A restart may take as long as any health check allows for a start.
  absl::Duration settle_ = absl::Seconds(10);
};

}  // namespace

absl::StatusOr<ComposeScenario> ConvertCompose(const ComposeSource& source) {
  WR_ASSIGN_OR_RETURN(const Json project, reports::ParseJson(source.json));
  if (Member(project, "services").names.empty()) {
    return absl::InvalidArgumentError("no services defined");
  }
  return ComposeConverter(source, project).Convert();
}

}  // namespace wringer::sim
