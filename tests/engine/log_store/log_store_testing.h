// Helpers for the tests of the log store.
#ifndef WR_TESTS_ENGINE_LOG_STORE_LOG_STORE_TESTING_H_
#define WR_TESTS_ENGINE_LOG_STORE_LOG_STORE_TESTING_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/log_store/log_store.h"
#include "engine/wal/log_format.h"
#include "tests/engine/fake_disk.h"
#include "tests/engine/test_node.h"

namespace wringer::log_store {

inline constexpr char kDirectory[] = "/n1/log";

inline LogPosition At(std::uint64_t term, std::uint64_t index) {
  return {Term{term}, LogIndex{index}};
}
inline replication::LogEntry Entry(std::uint64_t term, std::uint64_t index) {
  return {.term = Term{term},
          .index = LogIndex{index},
          .kind = replication::EntryKind::kCommand,
          .payload = "e" + std::to_string(term) + "." + std::to_string(index)};
}
inline std::vector<replication::LogEntry> Entries(std::uint64_t term,
                                                  std::uint64_t first,
                                                  std::uint64_t last) {
  std::vector<replication::LogEntry> entries;
  for (std::uint64_t i = first; i <= last; ++i) {
    entries.push_back(Entry(term, i));
  }
  return entries;
}
inline replication::Meta MetaOf(std::uint64_t version) {
  return {MetaVersion{version}, "vote " + std::to_string(version)};
}

inline absl::StatusOr<std::vector<replication::LogEntry>> Read(
    LogStore& store, std::uint64_t from, std::uint64_t to,
    std::size_t max_bytes = 1 << 20) {
  std::vector<replication::LogEntry> entries;
  const absl::Status status =
      store.ReadEntries(LogIndex{from}, LogIndex{to}, max_bytes, &entries);
  if (!status.ok()) return status;
  return entries;
}

class MemoryLogListener : public LogStoreListener {
 public:
  void OnDurable(const DurablePoint& mark) override { marks.push_back(mark); }
  void OnLogError(const absl::Status& status) override {
    errors.push_back(status);
  }
  DurablePoint last() const {
    return marks.empty() ? DurablePoint{} : marks.back();
  }
  std::vector<DurablePoint> marks;
  std::vector<absl::Status> errors;
};

// One start of a log store on `disk`.
class LogBoot {
 public:
  explicit LogBoot(env::FileSystem* disk, wal::WalOptions options = {},
                   std::size_t cached = 4096, bool bootstrap = false)
      : node_(disk),
        store_(NewLogStore({.directory = kDirectory,
                            .bootstrap = bootstrap,
                            .wal = options,
                            .cached_entries = cached},
                           node_.env())) {
    node_.Run([this] { recovery_ = store_->Open(&listener_); });
  }
  ~LogBoot() {
    node_.Kill();
    store_.reset();
  }

  // Runs `body` on a fiber and waits until the store is idle.
  void Do(absl::AnyInvocable<void(LogStore&)> body) {
    node_.Run([this, &body] { body(*store_); }, kMillisecond);
  }
  void Append(std::uint64_t term, std::uint64_t first, std::uint64_t last) {
    Do([=](LogStore& s) { s.SubmitAppend(Entries(term, first, last)); });
  }

  LogStore& store() { return *store_; }
  fakes::TestNode& node() { return node_; }
  MemoryLogListener& listener() { return listener_; }
  bool opened() const { return recovery_.ok(); }
  const absl::Status& status() const { return recovery_.status(); }
  const RecoveryResult& recovery() const { return *recovery_; }

 private:
  fakes::TestNode node_;
  MemoryLogListener listener_;
  std::unique_ptr<LogStore> store_;
  absl::StatusOr<RecoveryResult> recovery_ = absl::UnknownError("not opened");
};

}  // namespace wringer::log_store

#endif  // WR_TESTS_ENGINE_LOG_STORE_LOG_STORE_TESTING_H_
