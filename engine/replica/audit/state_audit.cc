#include "engine/replica/audit/state_audit.h"

#include <memory>
#include <optional>
#include <string>

#include "engine/base/status_macros.h"
#include "engine/replica/audit/index_audit.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"

namespace wringer::replica {
namespace {

// Returns nullopt if the replica did not keep a digest.
absl::StatusOr<std::optional<StateDigest>> StoredDigest(
    storage::StorageEngine* engine, const storage::ReadView* view,
    bool has_log) {
  WR_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                      engine->Get(kCursorKey, view));
  AppliedCursor cursor;
  StoreSummary summary;
  if (!bytes.has_value()) return cursor.digest;
  const bool readable =
      has_log ? DecodeCursor(*bytes, &cursor) : DecodeSummary(*bytes, &summary);
  if (!readable) return absl::DataLossError("the digest cannot be read");
  return has_log ? cursor.digest : std::optional(summary.digest);
}

}  // namespace

absl::Status AuditState(
    storage::StorageEngine* engine, bool has_log,
    absl::FunctionRef<void(Slice key, Slice stored)> visit) {
  const std::unique_ptr<storage::ReadView> view = engine->NewReadView();
  WR_ASSIGN_OR_RETURN(const std::optional<StateDigest> stored,
                      StoredDigest(engine, view.get(), has_log));
  StateDigest found;
  const auto it = engine->NewIterator(view.get());
  for (it->Seek(Slice(&kDataPrefix, 1)); it->Valid(); it->Next()) {
    if (!IsDataKey(it->key())) break;
    found.Add(it->key(), it->value());
    visit(it->key().substr(1), it->value());
  }
  WR_RETURN_IF_ERROR(it->status());
  if (has_log) WR_RETURN_IF_ERROR(AuditIndexes(engine, view.get()));
  if (!stored.has_value() || found == *stored) return absl::OkStatus();
  return absl::InternalError(
      "its data does not match the digest of its writes, so its storage engine "
      "has lost or resurrected a value, or has returned a wrong old value for "
      "a "
      "write");
}

}  // namespace wringer::replica
