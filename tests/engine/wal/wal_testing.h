// Helpers for the tests of the WAL: a sink and a listener that record their
// calls, and a WAL on its own simulated node.
#ifndef WR_TESTS_ENGINE_WAL_WAL_TESTING_H_
#define WR_TESTS_ENGINE_WAL_WAL_TESTING_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/check.h"
#include "engine/wal/wal.h"
#include "tests/engine/fake_disk.h"
#include "tests/engine/test_node.h"

namespace wringer::wal {

class MemorySink : public RecordSink {
 public:
  void OnRecord(const RecordLocation& place, Slice payload) override {
    records.emplace_back(payload.data(), payload.size());
    places.push_back(place);
  }
  void OnCorruption(const Corruption& d) override {
    corruption.push_back(d);
    damage_after.push_back(records.size());
  }
  std::vector<std::string> records;
  std::vector<RecordLocation> places;
  std::vector<Corruption> corruption;
  // For each damage: the number of records before it.
  std::vector<std::size_t> damage_after;
};

class MemoryListener : public WalListener {
 public:
  void OnDurable(Lsn end) override {
    WR_CHECK(end > durable);
    durable = end;
    ++reports;
  }
  void OnWritten(Lsn end) override { written = end; }
  void OnWalError(const absl::Status& status) override {
    errors.push_back(status);
  }
  std::string SegmentPreamble() override { return preamble; }
  Lsn durable;
  Lsn written;
  int reports = 0;
  std::vector<absl::Status> errors;
  std::string preamble;
};

inline constexpr char kWalDirectory[] = "/wal";

// One start of a WAL on `disk`.
class WalBoot {
 public:
  explicit WalBoot(env::FileSystem* disk, const WalOptions& options = {})
      : node_(disk),
        wal_(std::make_unique<Wal>(options, kWalDirectory, node_.env(),
                                   &listener_)) {
    node_.Run([this] { found_ = wal_->Open(&sink_); });
  }
  ~WalBoot() {
    node_.Kill();
    wal_.reset();
  }

  // Submits on a fiber, as the applier does, and waits until the WAL is idle.
  void Put(const std::string& record) {
    node_.Run([this, record] { Submit(record); }, kMillisecond);
  }
  // Submits without letting the writer run.
  void Submit(const std::string& record,
              RecordDurability promise = RecordDurability::kDurable) {
    ends_.push_back(wal_->Submit(promise, record).end);
  }
  void Wait(Nanos d) { node_.Wait(d); }
  // Number of records reported durable.
  std::size_t reported() const {
    std::size_t n = 0;
    while (n < ends_.size() && ends_[n] <= listener_.durable) ++n;
    return n;
  }

  Wal& wal() { return *wal_; }
  fakes::TestNode& node() { return node_; }
  MemoryListener& listener() { return listener_; }
  const MemorySink& sink() const { return sink_; }
  const absl::StatusOr<RecoveredWal>& found() const { return found_; }
  bool opened() const { return found_.ok(); }
  void Switch(Mutant mutant) {
    node_.world().mutant_on[std::size_t(mutant)] = true;
  }

 private:
  fakes::TestNode node_;
  MemoryListener listener_;
  MemorySink sink_;
  std::unique_ptr<Wal> wal_;
  absl::StatusOr<RecoveredWal> found_ = absl::UnknownError("not opened");
  std::vector<Lsn> ends_;
};

// "r0", "r1", ... with growing length, so that all records differ.
inline std::string NumberedRecord(std::size_t i) {
  return "r" + std::to_string(i) + std::string(7 * i, 'x');
}

// The result of a recovery that changes nothing on disk.
struct Seen {
  MemorySink sink;
  absl::StatusOr<RecoveredWal> found = absl::UnknownError("");
};
inline Seen Look(env::FileSystem* disk) {
  Seen seen;
  seen.found = RecoverWal(disk, kWalDirectory, std::nullopt, TailPolicy::kLeave,
                          &seen.sink);
  return seen;
}

}  // namespace wringer::wal

#endif  // WR_TESTS_ENGINE_WAL_WAL_TESTING_H_
