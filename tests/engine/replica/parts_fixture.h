// For tests of single parts of a replica: a log and an engine in memory, and a
// host that records its calls.
#ifndef WR_TESTS_ENGINE_REPLICA_PARTS_FIXTURE_H_
#define WR_TESTS_ENGINE_REPLICA_PARTS_FIXTURE_H_

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/replica/contract/host.h"
#include "engine/replica/state/applier.h"
#include "tests/engine/fake_engine.h"
#include "tests/engine/test_node.h"

namespace wringer::replica {

// A log of the entries that the test puts in. All are cached, and durable
// unless the test sets a limit.
class FakeLog : public log_store::LogStore {
 public:
  absl::StatusOr<log_store::RecoveryResult> Open(
      log_store::LogStoreListener*) override {
    return log_store::RecoveryResult{};
  }
  void SubmitAppend(std::vector<replication::LogEntry>&& entries) override {
    for (auto& entry : entries) entries_.push_back(std::move(entry));
  }
  void SubmitTruncateSuffix(LogIndex after) override {
    entries_.resize(after - base_.index);
  }
  void SubmitMeta(replication::Meta) override {}
  void SubmitDropPrefix(LogPosition upto) override {
    base_ = upto;
    entries_.clear();
  }
  void SubmitRestart(LogPosition base) override { SubmitDropPrefix(base); }
  void HideAfter(LogIndex after) override { SubmitTruncateSuffix(after); }
  void DiscardHidden() override {}
  absl::Status RecordStateLost() override { return absl::OkStatus(); }
  LogPosition base() const override { return base_; }
  LogPosition last() const override {
    return entries_.empty() ? base_ : entries_.back().position();
  }
  Term TermAt(LogIndex index) const override {
    if (index == base_.index) return base_.term;
    if (index < base_.index || index > last().index) return Term{};
    return entries_[index - base_.index - 1].term;
  }
  log_store::DurablePoint durable() const override {
    return {.log = std::min(last(), durable_to.value_or(last())), .meta = {}};
  }
  LogPosition written() const override { return last(); }
  LogPosition loss_detectable_upto() const override { return last(); }
  std::uint64_t bytes_written() const override { return padded_bytes; }
  std::uint64_t BytesAfter(LogIndex index) const override {
    std::uint64_t bytes = 0;
    for (const replication::LogEntry& entry : entries_) {
      if (entry.index > index) bytes += entry.payload.size();
    }
    return bytes;
  }
  absl::Status ReadEntries(LogIndex from, LogIndex to, std::size_t max_bytes,
                           std::vector<replication::LogEntry>* out) override {
    std::size_t bytes = 0;
    for (LogIndex i = from; i <= to && (out->empty() || bytes < max_bytes);
         ++i) {
      out->push_back(entries_[i - base_.index - 1]);
      bytes += out->back().payload.size();
    }
    return absl::OkStatus();
  }
  bool IsCached(LogIndex, LogIndex) const override { return true; }

  const std::vector<replication::LogEntry>& entries() const { return entries_; }

  std::optional<LogPosition> durable_to;
  std::uint64_t padded_bytes = 0;

 private:
  LogPosition base_;
  std::vector<replication::LogEntry> entries_;
};

class RecordingHost : public Host {
 public:
  void Step(replication::InputBody body) override {
    steps.push_back(std::move(body));
  }
  bool IsAwaited(LogPosition) const override { return awaited; }
  void OnExecuted(const replication::LogEntry& entry,
                  const session::Result& result) override {
    executed.emplace_back(entry.index, result);
  }
  void OnAppliedUpTo(LogPosition upto) override {
    applied = upto;
    ++progress_reports;
  }
  void OnSnapshotCorrupt(const absl::Status&) override {}
  void OnScrubbed() override { ++scrubbed; }
  void OnLogRestarting() override {}
  void OnSnapshotInstalling(LogPosition at) override {
    installing.push_back(at);
  }
  void OnSnapshotInstalled(LogPosition at, bool ok) override {
    installed.emplace_back(at, ok);
  }
  void OnRead(replication::Ticket, absl::StatusOr<ReadResult>) override {}
  void OnMerged(replication::StoreOpId op,
                const replication::Version& winner) override {
    merged.emplace_back(op, winner);
  }
  bool WatchesStore() const override { return true; }
  void OnStoreChanged(Slice stored_key,
                      const replication::VersionedValue* held) override {
    const replication::Version version =
        held == nullptr ? replication::Version{} : held->version;
    stored[std::string(stored_key)] = version;
    changes.push_back(version);
  }
  void OnStoreRead(Slice key, const replication::VersionedValue*) override {
    looked_at.emplace_back(key);
  }
  void OnMergeFailed(replication::StoreOpId op) override {
    failed.push_back(op);
  }
  void Halt(const absl::Status& why) override { halted = why; }
  void OnStorageEngineFailed(const absl::Status& why) override { halted = why; }

  // The inputs of one kind, in order.
  template <typename T>
  std::vector<T> Steps() const {
    std::vector<T> out;
    for (const auto& step : steps) {
      if (const T* t = std::get_if<T>(&step)) out.push_back(*t);
    }
    return out;
  }

  bool awaited = true;
  std::vector<replication::InputBody> steps;
  std::vector<std::pair<LogIndex, session::Result>> executed;
  LogPosition applied;
  int progress_reports = 0;
  int scrubbed = 0;  // steps
  std::vector<LogPosition> installing;
  std::vector<std::pair<LogPosition, bool>> installed;
  std::vector<std::pair<replication::StoreOpId, replication::Version>> merged;
  // The contents that the store has reported; no version: removed.
  std::map<std::string, replication::Version> stored;
  std::vector<replication::Version> changes;  // of all keys, in order
  std::vector<std::string> looked_at;
  std::vector<replication::StoreOpId> failed;
  absl::Status halted;
};

// One replica's applier with its log, engine and host.
class ApplierRig {
 public:
  ApplierRig(fakes::TestNode* node, ReplicaOptions options)
      : node_(node), options_(std::move(options)) {
    node_->Run([&] {
      WR_CHECK(engine.Open().ok());
      WR_CHECK(applier.Load().ok());
      applier.Start();
    });
  }

  // Appends one command, and executes it if `commit`.
  void Write(wire::OpKind kind, std::uint64_t seq, const std::string& key,
             const std::string& value, bool commit = true,
             std::uint64_t client = 1) {
    wire::Command command;
    command.client = ClientId{client};
    command.seq = RequestSeq{seq};
    command.op = OpId{client * 1000 + seq};
    command.kind = kind;
    command.key = key;
    command.value = value;
    std::string payload;
    wire::EncodeCommand(command, &payload);
    Append(replication::EntryKind::kCommand, std::move(payload));
    if (commit) CommitAll();
  }
  void Append(replication::EntryKind kind, std::string payload) {
    log.SubmitAppend(
        {{term, log.last().index.next(), kind, std::move(payload)}});
  }
  void CommitAll() {
    applier.Commit(log.last().index);
    node_->Wait(1 * kSecond);
  }

  fakes::TestNode* node_;
  const ReplicaOptions options_;
  Term term{1};
  fakes::FakeEngine::Image image;
  fakes::FakeEngine engine{&image};
  FakeLog log;
  RecordingHost host;
  Applier applier{options_, node_->env(), &engine, &log, &host};
};

}  // namespace wringer::replica

#endif  // WR_TESTS_ENGINE_REPLICA_PARTS_FIXTURE_H_
