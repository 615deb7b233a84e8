// Exactly-once execution: remembers the results of each client's requests, so
// that a retry gets the stored result and is not executed again.
//
// The table is part of the replicated state. It changes only when a log entry
// is executed, so every replica makes the same changes. Its records are stored
// in the storage engine, in the same batch as the effects of the command. So
// they are recovered together and included in replica snapshots. This class
// caches the records in memory (see Ongaro's dissertation, section 6.3).
//
//  1. An explicit register command opens a session. A command of an unknown
//     session is refused and does not open a new one: it may be a late
//     duplicate of a command that was executed before the session was evicted.
//  2. A session keeps the results of the requests whose number is above its
//     "floor". When the client acknowledges results, the floor rises and these
//     results are dropped. A request at or below the floor is an old duplicate
//     and is not executed.
//  3. If a session has more than max_results results, the oldest are dropped
//     and the floor rises. A retry of such a request gets no result, but it is
//     never executed twice.
//  4. If there are more than max_sessions sessions, the one unused for longest
//     (by log index) is evicted. The table remembers the ids of the last
//     max_evicted evicted sessions, so that a late duplicate of a register
//     command cannot open such a session again without its results.
//  5. The record of a session is written after each request. From format 3 on
//     (engine/base/format.h), a large result has its own record, so that it is
//     written only once. So has a result for which the record has no room.
//
// To execute a command, call Find. If the command is new, execute it and call
// `StoreResult`. Only Load yields.
#ifndef WR_ENGINE_SESSION_SESSION_TABLE_H_
#define WR_ENGINE_SESSION_SESSION_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "engine/base/format.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/session/result.h"
#include "engine/storage/storage_engine.h"
#include "engine/storage/write_batch.h"

namespace wringer::session {

struct SessionOptions {
  std::size_t max_sessions = 10'000;
  std::size_t max_results = 1'024;  // per session
  std::size_t max_evicted = 65'536;
};

// Session records are the keys with this prefix, then the client id (8 bytes,
// big-endian). The key of a large result continues with the request number (8
// bytes, big-endian). No user key may start with the prefix.
inline constexpr Slice kRecordPrefix("\0s", 2);

class SessionTable {
 public:
  enum class Verdict {
    kNew,             // execute it
    kExecuted,        // executed before; `result` is its response
    kResultDropped,   // executed or abandoned; the result was dropped
    kUnknownSession,  // no such session: refuse
  };
  struct Lookup {
    Verdict verdict = Verdict::kUnknownSession;
    std::optional<Result> result{};  // set for kExecuted
  };

  explicit SessionTable(const SessionOptions& options) : options_(options) {}

  // Loads the records from `engine` into the cache. May yield. Returns
  // kDataLoss if a record cannot be decoded.
  absl::Status Load(storage::StorageEngine* engine);

  Lookup Find(ClientId client, RequestSeq seq) const;

  // Executes a register command at log index `at`. Does nothing if the session
  // is open. Returns false if it was evicted: the client must choose another
  // id. Adds the changed records to `*batch`.
  bool Register(ClientId client, RequestSeq seq, LogIndex at,
                storage::WriteBatch* batch);

  // Stores `result` for (client, seq), executed at result.position, and drops
  // the results up to `acknowledged`. `format` is that of the group.
  // REQUIRES: Find(client, seq) returns kNew.
  void StoreResult(ClientId client, RequestSeq seq, RequestSeq acknowledged,
                   const Result& result, Format format,
                   storage::WriteBatch* batch);

  std::size_t size() const { return lru_order_.size(); }

 private:
  struct StoredResult {
    RequestSeq seq;
    // Of its encoding in Session::encoded_results; 0 if large.
    std::size_t size = 0;
  };
  struct Session {
    std::string key;  // key of its record in the storage engine
    bool evicted = false;
    LogIndex last_used;
    std::uint64_t lru_stamp = 0;  // the value of `use_counter_` at its last use
    RequestSeq dropped_upto;
    // Results of requests above the floor, ascending. Usually one or two, but a
    // thousand if the client still waits for an old request.
    absl::InlinedVector<StoredResult, 2> results;
    // The encoded results, as stored in the record, which is written after each
    // request.
    std::string encoded_results;
    // Results with their own record.
    std::map<RequestSeq, Result> large_results;
  };

  using ResultIterator = const StoredResult*;
  static std::size_t OffsetOf(const Session& session, ResultIterator place);
  static Lookup ResultAt(const Session& session, ResultIterator place);
  void Touch(Session& session, LogIndex at);
  static void DropResultsUpTo(Session& session, RequestSeq floor,
                              storage::WriteBatch* batch);
  static void DropLargeResults(Session& session, RequestSeq last,
                               storage::WriteBatch* batch);
  bool LoadLargeResult(Slice key, Slice bytes);
  ClientId PopLeastRecent();
  void EvictOldest(storage::WriteBatch* batch);
  static void Write(const Session& session, storage::WriteBatch* batch);
  static void Encode(const Session& session, std::string* out);
  static bool Decode(Slice bytes, Session* session);

  const SessionOptions options_;
  // Never iterated, because the order differs between runs.
  absl::flat_hash_map<ClientId, Session> sessions_;
  std::uint64_t use_counter_ = 0;
  // The open sessions, by the value that Session::lru_stamp had when they were
  // inserted. Only PopLeastRecent updates the order, because evictions are
  // rare.
  std::map<std::uint64_t, ClientId> lru_order_;
  std::set<std::pair<LogIndex, ClientId>> evicted_;
};

}  // namespace wringer::session

#endif  // WR_ENGINE_SESSION_SESSION_TABLE_H_
