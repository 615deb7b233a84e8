#include "engine/replica/reinstate.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/replica/audit/state_audit.h"
#include "engine/replica/quarantine.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"
#include "engine/storage/factory.h"

namespace wringer::replica {
namespace {

// Records are copied in batches of about this size.
constexpr std::size_t kReinstateBatchBytes = 256 << 10;

// Shows the directory `actual` under the name `shown`.
class RenamedDirectoryView final : public env::FileSystem {
 public:
  RenamedDirectoryView(env::FileSystem* files, std::string shown,
                       std::string actual)
      : files_(files), shown_(std::move(shown)), actual_(std::move(actual)) {}

  absl::StatusOr<std::unique_ptr<env::File>> Open(
      Slice path, const env::OpenOptions& options) override {
    return files_->Open(Actual(path), options);
  }
  absl::Status Remove(Slice path) override {
    return files_->Remove(Actual(path));
  }
  absl::Status Rename(Slice from, Slice to) override {
    return files_->Rename(Actual(from), Actual(to));
  }
  absl::Status Link(Slice from, Slice to) override {
    return files_->Link(Actual(from), Actual(to));
  }
  absl::Status MakeDirectory(Slice path) override {
    return files_->MakeDirectory(Actual(path));
  }
  absl::StatusOr<std::vector<std::string>> List(Slice path) override {
    return files_->List(Actual(path));
  }
  absl::StatusOr<env::FileStat> Stat(Slice path) override {
    return files_->Stat(Actual(path));
  }
  absl::Status SyncDirectory(Slice path) override {
    return files_->SyncDirectory(Actual(path));
  }
  std::uint64_t FreeBytes() const override { return files_->FreeBytes(); }
  env::DeviceInfo Device() const override { return files_->Device(); }

 private:
  std::string Actual(Slice path) const {
    Slice rest = path;
    const bool inside = absl::ConsumePrefix(&rest, shown_) &&
                        (rest.empty() || rest.front() == '/');
    return inside ? absl::StrCat(actual_, rest) : std::string(path);
  }

  env::FileSystem* const files_;
  const std::string shown_;
  const std::string actual_;
};

// One quarantined directory. Its errors, unlike those of the replica's own
// engine, halt nothing.
class QuarantinedCopy {
 public:
  QuarantinedCopy(const ReplicaComponents& parts, const std::string& path)
      : parts_(parts),
        options_(parts.options.engine),
        view_(parts.env->files, options_.directory, path),
        view_env_(*parts.env) {
    options_.directory = path;
    view_env_.files = &view_;
  }
  QuarantinedCopy(const QuarantinedCopy&) = delete;
  QuarantinedCopy& operator=(const QuarantinedCopy&) = delete;

  const storage::EngineOptions& options() const { return options_; }
  SequenceNumber last_sequence() const { return engine_->last_sequence(); }

  // Returns true if `status` is OK, and otherwise traces it.
  bool Check(const absl::Status& status) const {
    if (status.ok()) return true;
    parts_.env->trace->Log(
        env::Component::kNode, "node.damaged_copy_unused",
        absl::StrCat(options_.directory, ": ", status.message()));
    return false;
  }

  absl::Status Open() {
    // SQLite's checksums cover the path, so it must see the original one. The
    // others cannot use the view: their journal's fiber outlives this object.
    WR_ASSIGN_OR_RETURN(
        engine_,
        options_.engine == "sqlite"
            ? storage::NewStorageEngine(parts_.options.engine, &view_env_, {})
            : storage::NewStorageEngine(options_, parts_.env, {}));
    WR_ASSIGN_OR_RETURN(const storage::RecoveryReport report, engine_->Open());
    return report.quarantined.empty()
               ? absl::OkStatus()
               : absl::DataLossError(report.quarantined.front());
  }

  absl::Status CheckPosition(absl::FunctionRef<bool(LogPosition)> fits_log) {
    WR_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                        engine_->Get(kCursorKey));
    AppliedCursor cursor;
    if (bytes && DecodeCursor(*bytes, &cursor) && fits_log(cursor.applied))
      return absl::OkStatus();
    return absl::DataLossError("the log does not continue this state");
  }

  // Reads and decodes all user data, and compares it with its digest.
  absl::Status Audit() {
    bool decodes = true;
    StoredValue value;
    replication::VersionedValue versioned;
    const bool has_log = parts_.has_log();
    WR_RETURN_IF_ERROR(
        AuditState(engine_.get(), has_log, [&](Slice, Slice stored) {
          decodes &= has_log ? DecodeStored(stored, &value)
                             : DecodeVersioned(stored, &versioned);
        }));
    return decodes ? absl::OkStatus()
                   : absl::DataLossError("a value cannot be read");
  }

  // Passes all records to `store`, in ascending order. Returns false if the
  // copy cannot be read, and the error of `store` if that fails.
  absl::StatusOr<bool> CopyTo(
      absl::FunctionRef<absl::Status(const storage::WriteBatch&)> store) {
    storage::WriteBatch batch;
    std::size_t bytes = 0;
    const std::unique_ptr<storage::Iterator> it = engine_->NewIterator();
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      batch.Put(it->key(), it->value());
      bytes += it->key().size() + it->value().size();
      if (bytes < kReinstateBatchBytes) continue;
      WR_RETURN_IF_ERROR(store(batch));
      batch.Clear();
      bytes = 0;
    }
    if (!Check(it->status())) return false;
    if (!batch.empty()) WR_RETURN_IF_ERROR(store(batch));
    return true;
  }

 private:
  const ReplicaComponents& parts_;
  storage::EngineOptions options_;
  RenamedDirectoryView view_;
  env::Env view_env_;
  std::unique_ptr<storage::StorageEngine> engine_;
};

absl::StatusOr<bool> ReplaceStateBy(ReplicaComponents& parts,
                                    QuarantinedCopy* copy) {
  const std::unique_ptr<storage::Replacement> contents =
      parts.engine->Replace();
  WR_ASSIGN_OR_RETURN(const bool complete,
                      copy->CopyTo([&](const storage::WriteBatch& batch) {
                        return contents->Add(batch);
                      }));
  if (!complete) return false;
  WR_RETURN_IF_ERROR(contents->Commit(copy->last_sequence()));
  WR_RETURN_IF_ERROR(parts.applier->Load());
  return true;
}

absl::StatusOr<bool> TakeNewestState(
    ReplicaComponents& parts, const std::vector<std::string>& paths,
    absl::FunctionRef<bool(LogPosition)> fits_log) {
  for (std::size_t i = paths.size(); i-- > 0;) {
    QuarantinedCopy copy(parts, paths[i]);
    if (!copy.Check(copy.Open()) || !copy.Check(copy.CheckPosition(fits_log)) ||
        !copy.Check(copy.Audit())) {
      continue;
    }
    WR_ASSIGN_OR_RETURN(const bool done, ReplaceStateBy(parts, &copy));
    if (done) return true;
  }
  return false;
}

absl::StatusOr<bool> MergeAllStores(
    ReplicaComponents& parts, const std::vector<std::string>& paths,
    absl::FunctionRef<absl::Status(const storage::EngineOptions&)>
        check_files) {
  for (const std::string& path : paths) {
    QuarantinedCopy copy(parts, path);
    // A later copy may have been rejected before its engine had created files.
    if (path == paths.front() && !copy.Check(check_files(copy.options())))
      return false;
    if (!copy.Check(copy.Open()) || !copy.Check(copy.Audit())) return false;
    WR_ASSIGN_OR_RETURN(const bool complete,
                        copy.CopyTo([&](const storage::WriteBatch& batch) {
                          return parts.merge_applier->MergeRecords(batch);
                        }));
    if (!complete) return false;
  }
  return true;
}

absl::StatusOr<Reinstatement> ReinstateWith(
    ReplicaComponents& parts,
    absl::FunctionRef<absl::StatusOr<bool>(const std::vector<std::string>&)>
        take) {
  env::FileSystem* const files = parts.env->files;
  WR_ASSIGN_OR_RETURN(const std::vector<std::string> paths,
                      ListQuarantined(files, parts.options));
  if (paths.empty()) return Reinstatement::kNoCopies;
  WR_ASSIGN_OR_RETURN(const bool refetch,
                      TakeRefetchMarker(files, parts.options));
  if (refetch) return Reinstatement::kNotPossible;
  const absl::StatusOr<bool> done = take(paths);
  if (absl::IsResourceExhausted(done.status())) {
    parts.env->trace->Log(env::Component::kNode, "node.damaged_copy_unused",
                          done.status().message());
    return Reinstatement::kNotPossible;
  }
  // The next start must not try the same copies again.
  parts.reinstated = absl::IsDataLoss(done.status());
  WR_RETURN_IF_ERROR(done.status());
  if (!*done) return Reinstatement::kNotPossible;
  parts.reinstated = true;
  parts.env->trace->Log(
      env::Component::kNode, "node.reinstated",
      absl::StrCat("the data that was set aside from ",
                   parts.options.engine.directory, " is readable again"));
  return Reinstatement::kDone;
}

}  // namespace

absl::StatusOr<Reinstatement> ReinstateState(
    ReplicaComponents& parts, absl::FunctionRef<bool(LogPosition)> fits_log) {
  return ReinstateWith(parts, [&](const std::vector<std::string>& paths) {
    return TakeNewestState(parts, paths, fits_log);
  });
}

absl::StatusOr<Reinstatement> ReinstateStore(
    ReplicaComponents& parts,
    absl::FunctionRef<absl::Status(const storage::EngineOptions&)>
        check_files) {
  return ReinstateWith(parts, [&](const std::vector<std::string>& paths) {
    return MergeAllStores(parts, paths, check_files);
  });
}

}  // namespace wringer::replica
