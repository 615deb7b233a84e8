// Reads values again at about the time when they expire.
//
// Each read path of a replica must hide an expired value by itself, and only
// for the short time until a log entry deletes it. The usual operations neither
// use keys with a time to live nor hit that time.
//
// A leaderless cluster has no transactions that write such values, so there the
// reader writes its own.
#ifndef WR_SIM_SYSTEMS_KV_WORKLOAD_EXPIRY_READER_H_
#define WR_SIM_SYSTEMS_KV_WORKLOAD_EXPIRY_READER_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "engine/base/random.h"
#include "engine/client/query_runner.h"
#include "engine/client/sharded_client.h"
#include "engine/env/env.h"
#include "sim/systems/kv/workload/expiry_read.h"
#include "sim/systems/kv/workload/recorder.h"

namespace wringer::sim {

class ExpiryReader final : private env::TimerTarget {
 public:
  struct Options {
    std::uint32_t client = 0;
    wire::ReadLevel read_level;
    wire::WriteLevel write_level;
    bool reads_through_log = true;  // also use ReadPath::kCas and kBatch
  };
  using SendRequest =
      std::function<void(const query::Query&, OpId, client::QueryRunner::Done)>;

  // All pointers must outlive the reader.
  ExpiryReader(const Options& options, env::Env* env,
               client::ShardedClient* client, SendRequest ask,
               Recorder* recorder);
  ~ExpiryReader() override { Stop(); }

  // Plans one read of `key`, which the transaction `writer` has just written.
  void OnWritten(OpId writer, std::string key, Nanos ttl);
  // Sometimes puts a value with this time to live under a new key, which is not
  // in the history, and plans gets of it. `put` makes its ids unique.
  void Write(OpId put, Nanos ttl);
  // Handles the completion and returns true if this object sent the operation.
  bool HandleCompletion(const client::Completion& completion);
  // Cancels the reads that have not begun, and plans no more.
  void Stop();

 private:
  struct PendingOp {
    ExpiryRead read{};
    env::TimerId timer{};  // 0 once the read has begun
    bool is_put = false;   // it is a put instead
  };

  void OnTimer(std::uint64_t cookie) override;
  // Before the value expires, just after that, or while a slow deletion runs.
  std::array<Nanos, 3> DrawDelays(Nanos ttl);
  void Query(OpId op, const std::string& key);
  void SendToGroup(OpId op, const ExpiryRead& read);
  void Finish(OpId op, bool found, OpId tag, bool strong);

  const Options options_;
  env::Env* const env_;
  client::ShardedClient* const client_;
  const SendRequest send_request_;
  Recorder* const recorder_;
  RandomStream random_;
  bool stopped_ = false;
  std::map<OpId, PendingOp> pending_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_WORKLOAD_EXPIRY_READER_H_
