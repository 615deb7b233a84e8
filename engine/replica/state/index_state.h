// The indexes of a group (engine/query/index.h), as one replica has them.
//
// Log entries change records in many ways: writes, batches, transactions, moves
// of shards. So this class derives the index changes from the writes of each
// entry, regardless of the entry's kind.
#ifndef WR_ENGINE_REPLICA_STATE_INDEX_STATE_H_
#define WR_ENGINE_REPLICA_STATE_INDEX_STATE_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "engine/query/index.h"
#include "engine/session/result.h"
#include "engine/storage/storage_engine.h"
#include "engine/storage/write_batch.h"
#include "engine/wire/messages.h"

namespace wringer::replica {

class IndexState {
 public:
  using Indexes = std::vector<query::Index>;

  // Reads the definitions of the indexes. May yield.
  absl::Status Load(storage::StorageEngine* engine);
  const Indexes& indexes() const { return indexes_; }

  // Executes an index command from the log, and adds the effects to `*effects`.
  // `result->value` becomes the encoded query::IndexResult. Every replica
  // refuses an invalid command with kUnsupported. REQUIRES: result->position is
  // the entry's position. May yield.
  absl::Status Execute(const wire::CommandView& command,
                       storage::StorageEngine* engine, session::Result* result,
                       storage::WriteBatch* effects);
  // Appends the index updates that the writes in `*effects` require. May yield.
  absl::Status AppendIndexUpdates(storage::StorageEngine* engine,
                                  storage::WriteBatch* effects) const;
  // Call when the effects of the last entry are in the engine.
  void Commit() {
    if (pending_indexes_.has_value())
      indexes_ = *std::exchange(pending_indexes_, std::nullopt);
  }

 private:
  static absl::Status RunBuildStep(LogIndex entry,
                                   storage::StorageEngine* engine,
                                   storage::WriteBatch* effects,
                                   query::Index* index);
  static void Store(const query::Index& index, storage::WriteBatch* effects);

  Indexes indexes_;                         // sorted by name
  std::optional<Indexes> pending_indexes_;  // becomes `indexes_` in Commit
};

// Uses an index to find the keys that may match `page`. Returns them as routing
// keys (engine/shard/placement.h), ascending, and sets `*name` to the index's
// name. Returns nullopt if no index helps, or if it finds too many keys. `at`
// is the log index of the state that is read. May yield.
absl::StatusOr<std::optional<std::vector<std::string>>> FindByIndex(
    const IndexState::Indexes& indexes, const query::Page& page, LogIndex at,
    storage::StorageEngine* engine, const storage::ReadView* view,
    std::string* name);

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_INDEX_STATE_H_
