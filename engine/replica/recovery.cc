#include "engine/replica/recovery.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/replica/quarantine.h"
#include "engine/replica/reinstate.h"
#include "engine/storage/names.h"

namespace wringer::replica {
namespace {

using env::Component;
using log_store::LogStore;
using replication::RecoveredLog;

// Whether the recovered log continues the state that ends with `applied`.
bool LogContinuesState(const LogStore& log, const RecoveredLog& recovered,
                       LogPosition applied) {
  if (applied.index > log.last().index) return false;
  // The term of a corrupt entry is copied from the entry before it, so it
  // proves nothing.
  if (std::binary_search(recovered.corrupt.begin(), recovered.corrupt.end(),
                         applied.index)) {
    return true;
  }
  return log.TermAt(applied.index) == applied.term;
}

// Returns an index that is known to be committed, or 0. An outdated
// `options.committed` does no harm: index and term identify one entry, and a
// committed entry stays in the log with all entries before it.
LogIndex KnownCommittedIndex(const LogStore& log, const RecoveredLog& recovered,
                             const ReplicaOptions& options) {
  if (options.executes_whole_log) {
    return recovered.corrupt.empty() ? log.last().index
                                     : recovered.corrupt.front().prev();
  }
  if (recovered.state_lost) return LogIndex{0};
  const LogPosition remembered = options.known_committed;
  const bool found = remembered.index > log.base().index &&
                     remembered.index <= log.last().index &&
                     recovered.corrupt.empty() &&
                     log.TermAt(remembered.index) == remembered.term;
  return found ? remembered.index : LogIndex{0};
}

// The state may be ahead of the log, or have another term than the log at the
// same index, in two cases: the node crashed between installing a replica
// snapshot and dropping the log it replaced, or the end of the log was never
// synced but the checkpoint was. In both cases the state is durable, and the
// log restarts after it.
absl::Status ReconcileLogWithState(LogStore* log, LogPosition applied,
                                   bool restores_state,
                                   RecoveredLog* recovered) {
  if (applied.index < log->base().index) {
    if (applied == LogPosition{} && restores_state) {
      WR_MARK(kStateLost);
      recovered->state_lost = true;
      return absl::OkStatus();
    }
    return absl::DataLossError(absl::StrCat(
        "the log begins after entry ", log->base().index.value(),
        " but the engine holds entries up to ", applied.index.value()));
  }
  if (LogContinuesState(*log, *recovered, applied)) return absl::OkStatus();
  // The log begins right after the state, but with another term. This is
  // corruption, unless the node restarted the log for a snapshot and crashed
  // before it installed the snapshot.
  if (applied.index == log->base().index && !recovered->was_reset) {
    return absl::DataLossError(
        "the log does not match the state of the storage engine");
  }
  WR_MARK(kLogRestartedBehindState);
  log->SubmitRestart(applied);
  recovered->base = applied;
  recovered->entries.clear();
  recovered->corrupt.clear();
  return absl::OkStatus();
}

// The log may have entries that the state contains already; with `keep_log`,
// many. A model would cut the log at a corrupt one, and lose the intact entries
// after it. So drop the old entries instead.
void DropCorruptPrefix(LogStore* log, LogPosition applied,
                       RecoveredLog* recovered) {
  std::vector<LogIndex>& corrupt = recovered->corrupt;
  if (corrupt.empty() || corrupt.front() >= applied.index ||
      absl::c_binary_search(corrupt, applied.index)) {
    return;
  }
  log->SubmitDropPrefix(applied);
  recovered->base = applied;
  std::erase_if(corrupt, [&](LogIndex index) { return index < applied.index; });
  std::erase_if(recovered->entries, [&](const replication::LogEntry& entry) {
    return entry.index <= applied.index;
  });
}

// SQLite opens a database even if its write-ahead log is missing, and then
// lacks the newest commits. The engine does not remove that log when it stops,
// so the log must exist if the header of the database says that there is one.
// A power loss can turn the header into garbage, which SQLite repairs from its
// rollback journal. So ignore a header that lacks SQLite's magic string.
absl::Status CheckSqliteLogExists(env::FileSystem* files,
                                  const std::string& database) {
  constexpr Slice kMagic("SQLite format 3", 16);
  constexpr std::size_t kFormatInHeader = 18;
  constexpr char kWalFormat = 2;
  const absl::Status log = files->Stat(database + "-wal").status();
  if (!absl::IsNotFound(log)) return log;
  WR_ASSIGN_OR_RETURN(const auto file, files->Open(database, {}));
  std::string header;
  WR_RETURN_IF_ERROR(file->ReadAt(0, kFormatInHeader + 1, &header));
  const bool has_log = header.size() > kFormatInHeader &&
                       absl::StartsWith(header, kMagic) &&
                       header[kFormatInHeader] == kWalFormat;
  if (!has_log) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(database, "-wal is missing"));
}

// Before its first checkpoint, an engine cannot tell a lost journal from its
// first start. So the replica checks that the journal has a file with contents.
absl::Status CheckJournalExists(env::FileSystem* files,
                                const storage::EngineOptions& options) {
  if (!options.journal ||
      !storage::SyncsFiles(options.engine, options.sqlite)) {
    return absl::OkStatus();
  }
  const std::string dir = absl::StrCat(
      options.directory, options.engine == "sqlite" ? "" : "/journal");
  const auto names = files->List(dir);
  if (names.ok()) {
    for (const std::string& name : *names) {
      if (options.engine == "sqlite" && name != "sqlite.db") continue;
      const std::string path = absl::StrCat(dir, "/", name);
      WR_ASSIGN_OR_RETURN(const env::FileStat file, files->Stat(path));
      if (file.size == 0) continue;
      return options.engine == "sqlite" ? CheckSqliteLogExists(files, path)
                                        : absl::OkStatus();
    }
  } else if (!absl::IsNotFound(names.status())) {
    return names.status();
  }
  return absl::DataLossError(
      absl::StrCat("the files in ", dir, " are missing"));
}

// An empty engine cannot execute a log whose first entries are gone.
absl::Status ReinstateStateIfLost(ReplicaComponents& parts,
                                  const RecoveredLog& recovered) {
  const LogStore& log = *parts.log;
  if (parts.applier->applied() != LogPosition{} ||
      log.base().index == LogIndex{0} ||
      !parts.replicator->capabilities().restores_state) {
    return absl::OkStatus();
  }
  const auto fits_log = [&](LogPosition applied) {
    return applied.index >= log.base().index &&
           LogContinuesState(log, recovered, applied);
  };
  return ReinstateState(parts, fits_log).status();
}

absl::Status ReinstateStoreIfLost(ReplicaComponents& parts,
                                  log_store::RecoveryResult* recovery) {
  RecoveredLog& log = recovery->log;
  const Slice meta = recovery->meta.bytes;
  parts.state_lost = log.promises_unknown && !meta.empty();
  if (!parts.state_lost && !parts.replicator->RecordsLostStore(meta)) {
    if (log.promises_unknown || meta.empty()) return absl::OkStatus();
    // The store is complete. A copy that a crash has left behind is older than
    // deletions that the replicas have forgotten, so it must never be merged.
    WR_ASSIGN_OR_RETURN(const auto stale,
                        ListQuarantined(parts.env->files, parts.options));
    return RemoveQuarantined(parts.env->files, parts.options, stale);
  }
  const auto has_files = [&](const storage::EngineOptions& copy) {
    return CheckJournalExists(parts.env->files, copy);
  };
  WR_ASSIGN_OR_RETURN(const Reinstatement result,
                      ReinstateStore(parts, has_files));
  log.state_lost = result == Reinstatement::kNotPossible;
  log.state_reinstated = result == Reinstatement::kDone;
  parts.state_lost |= log.state_lost;
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<replication::Start> RecoverState(
    ReplicaComponents& parts, log_store::RecoveryResult recovery) {
  // A model stores its hard state only after the engine was opened. So if there
  // is hard state, the engine's files must exist.
  if (!parts.has_log() && !recovery.log.promises_unknown &&
      !recovery.meta.bytes.empty()) {
    WR_RETURN_IF_ERROR(
        CheckJournalExists(parts.env->files, parts.options.engine));
  }
  WR_ASSIGN_OR_RETURN(const storage::RecoveryReport report,
                      parts.engine->Open());
  if (!report.quarantined.empty()) {
    return absl::DataLossError(absl::StrCat(
        "the storage engine found corruption: ", report.quarantined[0]));
  }
  replication::Start start;
  if (parts.has_log()) {
    WR_RETURN_IF_ERROR(parts.applier->Load());
    WR_RETURN_IF_ERROR(ReinstateStateIfLost(parts, recovery.log));
    start.applied = parts.applier->applied();
    start.config = parts.applier->config();
    WR_RETURN_IF_ERROR(ReconcileLogWithState(
        parts.log.get(), start.applied,
        parts.replicator->capabilities().restores_state, &recovery.log));
    parts.corrupt_entries = recovery.log.corrupt;
    DropCorruptPrefix(parts.log.get(), start.applied, &recovery.log);
    parts.state_lost =
        recovery.log.state_lost ||
        (recovery.log.was_reset && start.applied == LogPosition{});
    const bool looks_intact = !recovery.log.promises_unknown &&
                              !parts.state_lost && recovery.log.corrupt.empty();
    if (looks_intact) start.known_durable = parts.options.known_durable;
    start.committed =
        KnownCommittedIndex(*parts.log, recovery.log, parts.options);
  } else {
    WR_RETURN_IF_ERROR(parts.merge_applier->Load());
    WR_RETURN_IF_ERROR(ReinstateStoreIfLost(parts, &recovery));
    start.newest_version_time = parts.merge_applier->max_version_time();
    parts.corrupt_entries = recovery.log.corrupt;
  }
  parts.state_lost |= parts.reinstated;
  start.log = std::move(recovery.log);
  start.meta = std::move(recovery.meta);
  start.incarnation = recovery.incarnation;
  // `env->entropy` is the same for all replicas that this process starts, but
  // each replica of a group needs its own number. So add the count of earlier
  // replicas (`deleted_replicas`). Double the count, because models overwrite
  // the lowest bit with a flag.
  start.entropy =
      parts.env->entropy + 2 * std::uint64_t{parts.options.deleted_replicas};
  if (parts.env->trace->enabled(Component::kNode)) {
    parts.env->trace->Log(
        Component::kNode, "node.recovered",
        absl::StrCat("incarnation=", start.incarnation.value(),
                     " applied=", start.applied.index.value(),
                     " log=", parts.log->base().index.value(), "..",
                     parts.log->last().index.value(),
                     " damaged=", start.log.corrupt.size()));
  }
  return start;
}

}  // namespace wringer::replica
