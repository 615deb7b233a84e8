#include "engine/server/daemon/stored_settings.h"

#include <array>
#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "engine/posix/errors.h"
#include "engine/posix/small_files.h"
#include "engine/server/daemon/groups.h"
#include "engine/server/daemon/replica_options.h"

namespace wringer::daemon {
namespace {

using SettingsRecord = StringMap<std::string>;

constexpr Slice kEngineSetting = "storage.engine";
constexpr Slice kMembersSetting = "members";
constexpr Slice kOwnersSetting = "replication.quorum.n";
constexpr Slice kCopiesSetting = "replication.quorum.w";
constexpr Slice kVersionsSetting = "replication.quorum.versions";

// The beginnings of the file names that only one engine uses.
constexpr std::array<std::pair<Slice, Slice>, 5> kEngineFilePrefixes = {
    {{"tree", "btree"},
     {"manifest", "lsm"},
     {"table-", "lsm"},
     {"checkpoint-", "memory"},
     {"sqlite.db", "sqlite"}}};

std::string SettingsRecordPath(const DataDir& dir) {
  return dir.path() + "/settings";
}

absl::Status CorruptRecordError(const DataDir& dir) {
  return absl::InvalidArgumentError(absl::StrCat(
      SettingsRecordPath(dir),
      " is corrupt, so these settings cannot be checked against the data: "
      "remove that file if they are unchanged"));
}

// Empty if there is no record.
absl::StatusOr<SettingsRecord> ReadSettingsRecord(const DataDir& dir) {
  const absl::StatusOr<std::string> text =
      posix::ReadFile(SettingsRecordPath(dir));
  if (absl::IsNotFound(text.status())) return SettingsRecord();
  WR_RETURN_IF_ERROR(text.status());
  SettingsRecord record;
  for (const Slice line : absl::StrSplit(*text, '\n', absl::SkipEmpty())) {
    const std::pair<Slice, Slice> parts =
        absl::StrSplit(line, absl::MaxSplits(" = ", 1));
    if (parts.second.empty()) return CorruptRecordError(dir);
    record.emplace(parts.first, parts.second);
  }
  return record;
}

// Empty if the record lacks the setting.
std::string RecordedValue(const SettingsRecord& record, Slice key) {
  const auto found = record.find(key);
  return found == record.end() ? "" : found->second;
}

// The subdirectories of `dir` whose names begin with `prefix`; or, without
// `directories`, all such entries.
absl::StatusOr<std::vector<std::filesystem::path>> EntriesWithPrefix(
    const std::filesystem::path& dir, Slice prefix, bool directories) {
  std::vector<std::filesystem::path> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator at(dir, error), end;
       !error && at != end; at.increment(error)) {
    std::error_code unknown;
    if (absl::StartsWith(at->path().filename().native(), prefix) &&
        (!directories || at->is_directory(unknown))) {
      paths.push_back(at->path());
    }
  }
  if (error) return posix::StatusFromErrno(error.value(), dir.native());
  return paths;
}

// What the names of the files in a node's directory show.
struct FilesOnDisk {
  StringSet engines;  // that have files, also in a quarantined directory
  bool has_journal = false;
  std::size_t logs = 0;  // one for each group that has started
};

absl::Status NoteEngineFiles(const std::filesystem::path& data,
                             FilesOnDisk* found) {
  WR_ASSIGN_OR_RETURN(const auto files,
                      EntriesWithPrefix(data, "", /*directories=*/false));
  for (const std::filesystem::path& file : files) {
    const std::string name = file.filename();
    found->has_journal |= name == "journal";
    for (const auto& [prefix, engine] : kEngineFilePrefixes) {
      if (absl::StartsWith(name, prefix)) found->engines.emplace(engine);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<FilesOnDisk> InspectDataFiles(const DataDir& dir) {
  FilesOnDisk found;
  WR_ASSIGN_OR_RETURN(const auto groups,
                      EntriesWithPrefix(dir.path(), "g", /*directories=*/true));
  for (const std::filesystem::path& group : groups) {
    if (HasMarkerFile(group, "log")) ++found.logs;
    WR_ASSIGN_OR_RETURN(const auto stores,
                        EntriesWithPrefix(group, "data", /*directories=*/true));
    for (const auto& data : stores) {
      WR_RETURN_IF_ERROR(NoteEngineFiles(data, &found));
    }
  }
  return found;
}

// The engines that may have written the data; empty if there is no data. There
// are several if a version without these checks was started with each of them.
StringSet PossibleEngines(const SettingsRecord& record,
                          const FilesOnDisk& files) {
  const std::string recorded = RecordedValue(record, kEngineSetting);
  // Only these engines create a file of their own as soon as they start, so
  // only for them can the files show that the record is outdated.
  const bool outdated =
      (recorded == "btree" || recorded == "lsm" || recorded == "sqlite") &&
      !files.engines.empty() && !files.engines.contains(recorded);
  if (!recorded.empty() && !outdated) return {recorded};
  if (files.engines.empty() && files.has_journal) return {"memory"};
  return files.engines;
}

absl::Status ChangedSettingError(Slice key, Slice now, Slice before) {
  return absl::InvalidArgumentError(absl::StrCat(
      key, " is \"", now, "\", but the data was written with \"", before,
      "\": restore that value. To change it, copy the data into a new "
      "cluster"));
}

// "n1 n2 n3". With the model "quorum", these decide which nodes own a key.
absl::StatusOr<std::string> NamesOfMembers(const DataDir& dir,
                                           const NodeFile& file) {
  WR_ASSIGN_OR_RETURN(const Members members,
                      MembersOf(file, dir.identity().node));
  return absl::StrJoin(members, " ", [](std::string* out, const auto& member) {
    *out += NodeName(member.first);
  });
}

absl::Status CheckQuorumSettings(const DataDir& dir, const NodeFile& file,
                                 const SettingsRecord& record) {
  const std::string members = RecordedValue(record, kMembersSetting);
  if (members.empty()) return absl::OkStatus();
  WR_ASSIGN_OR_RETURN(const std::string names, NamesOfMembers(dir, file));
  if (names != members) {
    return absl::InvalidArgumentError(absl::StrCat(
        "members has ", names, ", but the keys were distributed among ",
        members, ": list exactly these nodes. Their addresses may change"));
  }
  const replication::QuorumOptions& now = file.replication.quorum;
  const std::string versions = RecordedValue(record, kVersionsSetting);
  if (!CanReadVersions(settings::NameOf(now.versions), versions)) {
    return ChangedSettingError(kVersionsSetting, settings::NameOf(now.versions),
                               versions);
  }
  replication::QuorumOptions before;
  if (!absl::SimpleAtoi(RecordedValue(record, kOwnersSetting), &before.n) ||
      !absl::SimpleAtoi(RecordedValue(record, kCopiesSetting), &before.w)) {
    return CorruptRecordError(dir);
  }
  const auto problem = CheckQuorumChange(before, now);
  if (!problem) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("this node ", problem->reason, ": ", problem->remedy));
}

// For directories without the file `split_at`. With several groups, a node also
// has the log of group 1.
absl::Status CheckNumberOfGroups(const DataDir& dir, const NodeFile& file,
                                 std::size_t logs) {
  if (logs == 0 || HasMarkerFile(dir.path(), "split_at"))
    return absl::OkStatus();
  WR_ASSIGN_OR_RETURN(const shard::Table table, ParseShardTable(file.split_at));
  const std::size_t groups = logs == 1 ? 1 : logs - 1;
  if (table.rows().size() == groups) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("split_at has changed: the number of groups would be ",
                   table.rows().size(), ", but the data was written with ",
                   groups, ". Restore the previous value"));
}

}  // namespace

absl::Status CheckStoredSettings(const DataDir& dir, const NodeFile& file) {
  if (!dir.identity().has_served) return absl::OkStatus();
  WR_ASSIGN_OR_RETURN(const SettingsRecord record, ReadSettingsRecord(dir));
  WR_ASSIGN_OR_RETURN(const FilesOnDisk files, InspectDataFiles(dir));
  const StringSet engines = PossibleEngines(record, files);
  if (!engines.empty() && !engines.contains(file.storage.engine)) {
    return ChangedSettingError(kEngineSetting, file.storage.engine,
                               absl::StrJoin(engines, "\" or \""));
  }
  WR_RETURN_IF_ERROR(dir.CheckSplitKeys(file.split_at));
  WR_RETURN_IF_ERROR(CheckNumberOfGroups(dir, file, files.logs));
  return CheckQuorumSettings(dir, file, record);
}

absl::Status StoreSettings(const DataDir& dir, const NodeFile& file) {
  const SettingsRecord before =
      ReadSettingsRecord(dir).value_or(SettingsRecord());
  SettingsRecord record = before;  // keeps the lines of later versions
  WR_ASSIGN_OR_RETURN(const FilesOnDisk files, InspectDataFiles(dir));
  // If the files leave a doubt, `file` may be wrong, and must stay correctable.
  if (!dir.identity().has_served ||
      PossibleEngines(before, files).size() <= 1) {
    record[std::string(kEngineSetting)] = file.storage.engine;
  }
  if (file.model() == "quorum") {
    const replication::QuorumOptions& quorum = file.replication.quorum;
    WR_ASSIGN_OR_RETURN(record[std::string(kMembersSetting)],
                        NamesOfMembers(dir, file));
    record[std::string(kOwnersSetting)] = absl::StrCat(quorum.n);
    record[std::string(kCopiesSetting)] = absl::StrCat(quorum.w);
    record[std::string(kVersionsSetting)] =
        std::string(settings::NameOf(quorum.versions));
  }
  if (record == before) return absl::OkStatus();
  return posix::ReplaceFile(
      SettingsRecordPath(dir),
      absl::StrJoin(record, "\n", absl::PairFormatter(" = ")) + "\n",
      posix::Owner::kThisUser);
}

}  // namespace wringer::daemon
