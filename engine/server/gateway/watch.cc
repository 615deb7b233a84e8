#include "engine/server/gateway/watch.h"

#include <cstddef>
#include <utility>

#include "engine/base/check.h"
#include "engine/client/batches.h"
#include "engine/server/gateway/run.h"

namespace wringer::gateway {
namespace {

class WatchTask final : public ClusterTask {
 public:
  WatchTask(Gateway* gateway, const Caller& caller,
            std::vector<std::string> keys, std::shared_ptr<WatchedKeys> watched)
      : ClusterTask(gateway, caller),
        keys_(std::move(keys)),
        watched_(std::move(watched)) {}

  // Reads the keys from `next_` on. A response may have only some of them.
  void Read() {
    txn::MultiRead read;
    read.keys.assign(keys_.begin() + std::ptrdiff_t(next_), keys_.end());
    Submit(client::ReadOperation({}, read, caller_.read_level));
  }

 private:
  void OnOperationDone(client::Completion& completion) override {
    if (completion.op_outcome != client::OpOutcome::kOk) {
      // Many clients ignore an error of WATCH. So store a tag that no version
      // has, which makes EXEC fail.
      for (; next_ < keys_.size(); ++next_) {
        watched_->try_emplace(keys_[next_], OpId{~std::uint64_t{0}});
      }
      return FinishWithFailure(completion);
    }
    const absl::StatusOr<txn::MultiReadResult> result =
        client::ReadResultOf(completion);
    WR_CHECK(result.ok() && !result->items.empty());
    for (const txn::ReadItem& item : result->items) {
      watched_->try_emplace(keys_[next_++], item.tag);
    }
    if (next_ < keys_.size()) return Read();
    Finish("+OK\r\n");
  }

  const std::vector<std::string> keys_;
  std::size_t next_ = 0;
  // Shared, because the connection may release it before this task ends.
  const std::shared_ptr<WatchedKeys> watched_;
};

}  // namespace

Task* StartWatch(Gateway* gateway, const Caller& caller,
                 std::vector<std::string> keys,
                 std::shared_ptr<WatchedKeys> watched) {
  auto* const task =
      new WatchTask(gateway, caller, std::move(keys), std::move(watched));
  task->Read();
  return task;
}

std::vector<txn::Expect> WatchConditions(const WatchedKeys& watched) {
  std::vector<txn::Expect> expects;
  for (const auto& [key, tag] : watched) {
    expects.push_back(
        {.kind = txn::Expect::Kind::kTag, .key = key, .tag = tag});
  }
  return expects;
}

}  // namespace wringer::gateway
