// wringer deploy backup: all data of a running cluster, at one point in time.
// wringer deploy restore: a new cluster with the data of a backup.
//
// The leader writes the files (engine/server/daemon/backup.h). They contain
// Redis commands, so a cluster of any size or version can import them, and so
// can Redis.
#include <array>
#include <filesystem>
#include <fstream>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/coding.h"
#include "engine/base/counted.h"
#include "engine/base/crc32c.h"
#include "engine/base/status_macros.h"
#include "engine/posix/small_files.h"
#include "engine/server/deploy/import.h"
#include "engine/server/deploy/tasks.h"
#include "engine/server/resp/reply.h"

namespace wringer::deploy {
namespace {

namespace fs = std::filesystem;

constexpr char kFullBackupHelp[] =
    "create a full backup: specify only the new directory";

// The format of an incremental backup as a node writes it.
constexpr std::uint64_t kIncrementalFormat = 2;

// The contents of backup.toml.
struct Manifest {
  std::uint64_t format = 0;
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;
  std::uint64_t crc32c = 0;
  // Of the file `keys`. Backups of older versions and of `rescue` have none.
  std::optional<std::uint64_t> keys_bytes;
  std::uint64_t keys_crc32c = 0;
  std::string place;  // the backup's log positions; see daemon::BackupPosition
  std::string after;  // if incremental: `place` of the previous backup
  daemon::IndexCommands indexes;
};

std::uint64_t* ManifestField(Slice name, Manifest* manifest) {
  if (name == "format") return &manifest->format;
  if (name == "keys") return &manifest->keys;
  if (name == "bytes") return &manifest->bytes;
  if (name == "crc32c") return &manifest->crc32c;
  if (name == "keys_bytes") return &manifest->keys_bytes.emplace();
  if (name == "keys_crc32c") return &manifest->keys_crc32c;
  return nullptr;
}

// `newest` is the newest format to accept.
absl::StatusOr<Manifest> ReadManifest(const std::string& folder,
                                      std::uint64_t newest = 1) {
  const absl::StatusOr<std::string> text =
      posix::ReadFile(folder + "/backup.toml");
  if (!text.ok()) return text.status();
  Manifest manifest;
  manifest.indexes = daemon::ReadIndexLines(*text);
  for (const Slice line : absl::StrSplit(*text, '\n')) {
    const std::pair<Slice, Slice> parts = absl::StrSplit(line, " = ");
    std::uint64_t* const number = ManifestField(parts.first, &manifest);
    if (number != nullptr && !absl::SimpleAtoi(parts.second, number)) {
      return absl::DataLossError(
          absl::StrCat(folder, "/backup.toml: no number in \"", line, "\""));
    }
    if (parts.first == "place") manifest.place = std::string(parts.second);
    if (parts.first == "after") manifest.after = std::string(parts.second);
  }
  if (manifest.format >= 1 && manifest.format <= newest) return manifest;
  if (manifest.format == kIncrementalFormat) {
    return absl::FailedPreconditionError(
        folder + " is incomplete: the deletions are missing");
  }
  return absl::FailedPreconditionError(
      absl::StrCat(folder, "/backup.toml has format ", manifest.format,
                   ", but this program reads only format 1"));
}

// Returns a manifest with only the size and the checksum of the file.
Manifest ChecksumFile(const std::string& file) {
  std::ifstream in(file, std::ios::binary);
  std::array<char, 64 << 10> buffer{};
  Manifest found;
  while (in.read(buffer.data(), buffer.size()), in.gcount() > 0) {
    const Slice part(buffer.data(), std::size_t(in.gcount()));
    found.bytes += part.size();
    found.crc32c = Crc32c(part, std::uint32_t(found.crc32c));
  }
  return found;
}

absl::Status CheckFile(const std::string& file, std::uint64_t bytes,
                       std::uint64_t crc32c) {
  const Manifest found = ChecksumFile(file);
  if (found.bytes != bytes) {
    return absl::DataLossError(absl::StrCat(
        file, " is corrupt: it has ", found.bytes, " bytes, expected ", bytes));
  }
  if (found.crc32c == crc32c) return absl::OkStatus();
  return absl::DataLossError(file + " is corrupt: checksum mismatch");
}

absl::Status CheckData(const std::string& file, const Manifest& manifest) {
  return CheckFile(file, manifest.bytes, manifest.crc32c);
}

absl::Status CheckKeys(const std::string& folder, const Manifest& manifest) {
  if (!manifest.keys_bytes) return absl::OkStatus();
  return CheckFile(folder + "/keys", *manifest.keys_bytes,
                   manifest.keys_crc32c);
}

absl::Status SyncBackup(const std::string& folder) {
  std::error_code error;
  if (fs::exists(folder + "/keys", error)) {
    WR_RETURN_IF_ERROR(posix::SyncPath(folder + "/keys"));
  }
  for (const Slice name : {"/data.resp", "/backup.toml", "/.", "/.."}) {
    WR_RETURN_IF_ERROR(posix::SyncPath(absl::StrCat(folder, name)));
  }
  return absl::OkStatus();
}

// Reads the next name of a file `keys` (daemon::WriteKeys); nullopt at its end.
std::optional<std::string> NextKey(std::ifstream& in) {
  std::array<char, sizeof(std::uint32_t)> size{};
  if (!in.read(size.data(), size.size())) return std::nullopt;
  std::string key(Reader(Slice(size.data(), size.size())).U32(), '\0');
  if (!in.read(key.data(), std::streamsize(key.size()))) return std::nullopt;
  return key;
}

// Completes the incremental backup in `folder`: appends a DEL for each key that
// only the backup in `earlier` has. REQUIRES: both files `keys` are intact.
absl::Status AddDeletions(const std::string& earlier, const std::string& folder,
                          Manifest* manifest) {
  std::ifstream before(earlier + "/keys", std::ios::binary);
  std::ifstream now(folder + "/keys", std::ios::binary);
  std::ofstream data(folder + "/data.resp", std::ios::binary | std::ios::app);
  std::optional<std::string> kept = NextKey(now);
  while (const std::optional<std::string> key = NextKey(before)) {
    while (kept && *kept < *key) kept = NextKey(now);
    if (kept == key) continue;
    std::string command;
    resp::AppendCommand({"DEL", *key}, &command);
    data << command;
    ++manifest->keys;
    manifest->bytes += command.size();
    manifest->crc32c = Crc32c(command, std::uint32_t(manifest->crc32c));
  }
  data.close();
  if (!data || !before.eof() || (!kept && !now.eof())) {
    return absl::UnavailableError("cannot add the deletions to " + folder);
  }
  WR_RETURN_IF_ERROR(posix::SyncPath(folder + "/data.resp"));
  return posix::ReplaceFile(
      folder + "/backup.toml",
      absl::StrCat("format = 1\nkeys = ", manifest->keys, "\nbytes = ",
                   manifest->bytes, "\ncrc32c = ", manifest->crc32c,
                   "\nkeys_bytes = ", manifest->keys_bytes.value_or(0),
                   "\nkeys_crc32c = ", manifest->keys_crc32c,
                   "\nplace = ", manifest->place, "\nafter = ", manifest->after,
                   "\n", daemon::IndexLines(manifest->indexes)));
}

// Checks and completes the backup that was fetched into `folders[0]`. If it is
// incremental, `folders[1]` is the earlier one.
absl::StatusOr<Manifest> Finalize(const std::vector<std::string>& folders) {
  const std::string& folder = folders.front();
  const std::uint64_t newest = folders.size() > 1 ? kIncrementalFormat : 1;
  WR_ASSIGN_OR_RETURN(Manifest manifest, ReadManifest(folder, newest));
  WR_RETURN_IF_ERROR(CheckData(folder + "/data.resp", manifest));
  WR_RETURN_IF_ERROR(CheckKeys(folder, manifest));
  if (manifest.format == kIncrementalFormat) {
    WR_RETURN_IF_ERROR(AddDeletions(folders[1], folder, &manifest));
  }
  return manifest;
}

// Fetches the backup from the node's directory, which may be on another machine
// or file system.
absl::Status FetchBackup(const DeployedNode& node, const std::string& to) {
  const std::string from = node.folder + "/backup";
  std::error_code error;
  if (!node.host.empty()) {
    // Fetch backup.toml last, because it marks the directory as complete.
    for (const Slice file : {"/keys", "/data.resp", "/backup.toml"}) {
      WR_RETURN_IF_ERROR(
          Fetch(node.host, absl::StrCat(from, file), absl::StrCat(to, file)));
    }
    return SyncBackup(to);
  }
  fs::rename(from, to, error);
  if (!error) return SyncBackup(to);
  error.clear();
  fs::copy(from, to, fs::copy_options::recursive, error);
  if (!error) return SyncBackup(to);
  return absl::UnavailableError(absl::StrCat(to, ": ", error.message()));
}

absl::Status TakeBackup(const Deployment& deployment, const DeployedNode& node,
                        const std::string& to) {
  WR_RETURN_IF_ERROR(FetchBackup(node, to));
  return SaveUsers(deployment, {node}, to);
}

// Reports an error and returns true if a backup is inside the directory of the
// deployment. `restore` renames this directory, which would move the backup.
bool RejectPathInside(const Request& request) {
  const auto whole = [](const std::string& folder) {
    std::error_code error;
    return fs::weakly_canonical(fs::absolute(folder) / "x", error)
        .remove_filename()
        .string();
  };
  for (const std::string& backup : request.backups) {
    if (!whole(backup).starts_with(whole(request.spec.folder))) continue;
    request.PrintError(backup + " is inside the cluster's directory",
                       "keep backups outside " + request.spec.folder);
    return true;
  }
  return false;
}

// True if the directories of most nodes may have been created or restored after
// the backup at `place`. If so, the cluster may have replaced committed log
// entries that the backup contains.
bool MayBeRolledBack(const std::vector<NodeState>& states, Slice place) {
  const std::pair<Slice, Slice> parts = absl::StrSplit(place, '@');
  std::uint64_t unix_ms = 0;
  if (!absl::SimpleAtoi(parts.second, &unix_ms)) return false;
  const auto newer = absl::c_count_if(states, [&](const NodeState& state) {
    return state.metrics.empty() ||
           state.Metric("folder_first_start_milliseconds") > unix_ms;
  });
  return std::size_t(newer) > states.size() / 2;
}

}  // namespace

absl::Status WriteManifest(const std::string& folder,
                           const CommandFile& commands) {
  const Manifest found = ChecksumFile(commands.file);
  WR_RETURN_IF_ERROR(posix::ReplaceFile(
      folder + "/backup.toml",
      absl::StrCat("format = 1\nkeys = ", commands.keys,
                   "\nbytes = ", found.bytes, "\ncrc32c = ", found.crc32c, "\n",
                   daemon::IndexLines(commands.indexes))));
  return SyncBackup(folder);
}

Outcome BackUp(const Request& request) {
  if (RejectPathInside(request)) return Outcome::kRefused;
  const std::string& folder = request.backups.front();
  std::error_code error;
  if (fs::exists(folder, error)) {
    return request.Refuse(folder + " already exists", "use a new directory");
  }
  std::vector<std::string> after;
  if (request.backups.size() > 1) {
    const absl::StatusOr<Manifest> earlier = ReadManifest(request.backups[1]);
    if (!earlier.ok() || !earlier->keys_bytes ||
        !CheckKeys(request.backups[1], *earlier).ok()) {
      return request.Refuse(
          request.backups[1] + " cannot be the base of an incremental backup",
          kFullBackupHelp);
    }
    after = {earlier->place};
  }
  std::size_t leader = 0;
  std::vector<NodeState> states;
  const auto has_leader = [&] {
    states = request.deployment.InspectAll();
    for (leader = 0; leader < states.size(); ++leader) {
      if (states[leader].leads_first_group()) return true;
    }
    return false;
  };
  if (!WaitUntil(TimeoutWithElections(request, kElectionSeconds), has_leader)) {
    return request.Refuse(
        "no leader is available to write the backup",
        absl::StrCat("see ", request.CommandFor("status"),
                     "; clusters with model \"quorum\" have no leader"));
  }
  if (!after.empty() && MayBeRolledBack(states, after.front())) {
    return request.Refuse(
        "most nodes are down, or were created or restored after that backup",
        kFullBackupHelp);
  }
  const DeployedNode& node = request.deployment.nodes[leader];
  absl::Status done = request.deployment.RunOn(node, "backup", after).status();
  if (absl::IsFailedPrecondition(done) &&
      absl::StrContains(done.message(), "that backup")) {
    return request.Refuse(done.message(), kFullBackupHelp);
  }
  if (!done.ok()) {
    return request.Fail(absl::UnavailableError(absl::StrCat(
        node.name, " failed to write the backup: ", done.message())));
  }
  // Writing may have taken hours. If another program has created the directory
  // in that time, its files must not be overwritten or removed below.
  if (!fs::create_directories(folder, error)) {
    request.deployment.RunOn(node, "fetched").IgnoreError();
    return request.Refuse(
        absl::StrCat("cannot create ", folder, ": ",
                     error ? error.message() : "it already exists"),
        "specify another directory");
  }
  done = TakeBackup(request.deployment, node, folder);
  request.deployment.RunOn(node, "fetched").IgnoreError();  // frees space
  const absl::StatusOr<Manifest> manifest =
      done.ok() ? Finalize(request.backups) : absl::StatusOr<Manifest>(done);
  if (!manifest.ok()) {
    fs::remove_all(folder, error);  // this command has created it
    return request.Fail(manifest.status());
  }
  request.print_progress(absl::StrCat(
      "  ", Pluralize(manifest->keys, after.empty() ? "key" : "change"), ", ",
      manifest->bytes >> 10, " KiB, in ", folder, "\n"));
  return Outcome::kDone;
}

namespace {

// Returns the data files of the backups. Reports an error and returns nullopt
// if a backup is corrupt or does not continue the previous one.
std::optional<std::vector<CommandFile>> ReadBackups(const Request& request) {
  std::vector<CommandFile> files;
  std::string place;
  for (const std::string& folder : request.backups) {
    const absl::StatusOr<Manifest> manifest = ReadManifest(folder);
    if (!manifest.ok()) {
      request.PrintError(manifest.status().message(),
                         absl::StrCat("specify a directory created by `",
                                      request.program, " deploy backup`"));
      return {};
    }
    if (manifest->after != place) {
      request.PrintError(
          absl::StrCat(folder, manifest->after.empty()
                                   ? " is a full backup"
                                   : " is an incremental backup"),
          "specify a full backup, followed by its incremental "
          "backups in order");
      return {};
    }
    place = manifest->place;
    files.push_back({.file = folder + "/data.resp",
                     .keys = manifest->keys,
                     .indexes = manifest->indexes});
    const absl::Status intact = CheckData(files.back().file, *manifest);
    if (intact.ok()) continue;
    request.PrintError(intact.message(), "use another backup");
    return {};
  }
  return files;
}

}  // namespace

Outcome Restore(const Request& request) {
  if (RejectPathInside(request)) return Outcome::kRefused;
  const std::optional<std::vector<CommandFile>> files = ReadBackups(request);
  if (!files) return Outcome::kRefused;
  const Deployment deployment = OldAndNewNodes(request);
  for (std::size_t i = 0; i < deployment.nodes.size(); ++i) {
    const NodeState state = deployment.Inspect(i);
    const std::string& name = deployment.nodes[i].name;
    if (!state.unreachable_reason.empty()) {
      return request.Refuse(absl::StrCat(name, ": ", state.unreachable_reason),
                            "all machines must be reachable");
    }
    if (state.pid == 0) continue;
    return request.Refuse(
        absl::StrCat(name, " is running, and its data would be replaced"),
        absl::StrCat("stop the cluster first: ", request.CommandFor("down")));
  }
  return CreateClusterFrom(request, *files, "before-restore");
}

}  // namespace wringer::deploy
