#include "sim/harness/workloads/collection_client.h"

#include <algorithm>
#include <limits>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/status_macros.h"

namespace wringer::sim {
namespace {

using reports::DataType;
using reports::ExchangeKind;
using reports::Phase;

constexpr int kReleaseAttempts = 3;
// After so many refusals, a lock that no client holds is left behind.
constexpr int kMaxRefusalsWithoutHolder = 8;
// If one call in ten fails, so many fail in a row once in 10^8 calls.
constexpr int kMaxDrainErrors = 8;
// A drain gives up after this many dequeues for each enqueue of the run.
constexpr std::uint64_t kMaxDequeuesPerEnqueue = 2;
constexpr char kScratchKey[] = "scratch";

}  // namespace

std::vector<WeightedType> CollectionsOf(const MixSpec& mix) {
  std::vector<WeightedType> types = {{DataType::kSet, mix.set},
                                     {DataType::kCounter, mix.counter},
                                     {DataType::kLog, mix.log},
                                     {DataType::kQueue, mix.queue},
                                     {DataType::kLock, mix.mutex}};
  std::erase_if(types, [](const WeightedType& one) { return one.weight == 0; });
  return types;
}

absl::Status CollectionClient::Record(
    DataType type, ExchangeKind kind, Phase phase, std::string request,
    absl::FunctionRef<absl::StatusOr<std::string>()> send) {
  const std::size_t call = deps_.call_recorder->BeginExchange(
      deps_.client, {.type = type,
                     .kind = kind,
                     .phase = phase,
                     .request = std::move(request)});
  const absl::StatusOr<std::string> response = send();
  deps_.call_recorder->EndExchange(call, store_.server(), response);
  return response.status();
}

std::int64_t CollectionClient::UniqueValue() const {
  return std::int64_t(deps_.call_recorder->history().call_count() + 1);
}

// ---- writes and reads ----

absl::StatusOr<std::string> CollectionClient::SendWrite(DataType type,
                                                        Slice key,
                                                        std::int64_t value) {
  if (type == DataType::kLog) {
    WR_ASSIGN_OR_RETURN(const std::int64_t offset,
                        store_.AppendToLog(key, value));
    return absl::StrCat(R"({"type":"send_ok","offset":)", offset, "}");
  }
  if (type == DataType::kQueue) {
    WR_RETURN_IF_ERROR(store_.Enqueue(key, value));
    return R"({"type":"enqueue_ok"})";
  }
  WR_RETURN_IF_ERROR(type == DataType::kSet ? store_.AddToSet(key, value)
                                            : store_.Increment(key, value));
  return R"({"type":"add_ok"})";
}

absl::Status CollectionClient::Write(DataType type, Phase phase) {
  constexpr std::int64_t kMaxDelta = 5;
  const std::int64_t value = type == DataType::kCounter
                                 ? 1 + UniqueValue() % kMaxDelta
                                 : UniqueValue();
  const Slice members = type == DataType::kSet       ? R"("add","element":)"
                        : type == DataType::kCounter ? R"("add","delta":)"
                        : type == DataType::kQueue
                            ? R"("enqueue","element":)"
                            : R"("send","key":"log","msg":)";
  return Record(type, ExchangeKind::kWrite, phase,
                absl::StrCat(R"({"type":)", members, value, "}"), [&] {
                  return SendWrite(type, reports::DataTypeName(type), value);
                });
}

absl::StatusOr<std::string> CollectionClient::SendRead(DataType type) {
  const Slice key = reports::DataTypeName(type);
  if (type == DataType::kCounter) {
    WR_ASSIGN_OR_RETURN(const std::int64_t sum, store_.ReadCounter(key));
    return absl::StrCat(R"({"type":"read_ok","value":)", sum, "}");
  }
  if (type == DataType::kSet) {
    WR_ASSIGN_OR_RETURN(std::vector<std::int64_t> elements,
                        store_.ReadSet(key));
    std::sort(elements.begin(), elements.end());
    return absl::StrCat(R"({"type":"read_ok","value":[)",
                        absl::StrJoin(elements, ","), "]}");
  }
  WR_ASSIGN_OR_RETURN(const LogEntries entries,
                      store_.ReadLog(key, next_offset_));
  const std::string trimmed =
      entries.start > next_offset_
          ? absl::StrCat(R"(,"starts":{"log":)", entries.start, "}")
          : "";
  next_offset_ = std::max(next_offset_, entries.start);
  std::vector<std::string> pairs;
  for (const auto& [offset, value] : entries.records) {
    pairs.push_back(absl::StrCat("[", offset, ",", value, "]"));
    if (offset < std::numeric_limits<std::int64_t>::max())
      next_offset_ = std::max(next_offset_, offset + 1);
  }
  return absl::StrCat(R"({"type":"poll_ok","msgs":{"log":[)",
                      absl::StrJoin(pairs, ","), "]}", trimmed, "}");
}

// Of the log, a client reads only what it has not read yet.
absl::Status CollectionClient::Read(DataType type, Phase phase) {
  return Record(type, ExchangeKind::kRead, phase,
                type != DataType::kLog
                    ? R"({"type":"read"})"
                    : absl::StrCat(R"({"type":"poll","offsets":{"log":)",
                                   next_offset_, R"(},"to_end":true})"),
                [&] { return SendRead(type); });
}

absl::StatusOr<bool> CollectionClient::Dequeue(Phase phase) {
  std::optional<std::int64_t> element;
  const auto send = [&]() -> absl::StatusOr<std::string> {
    WR_ASSIGN_OR_RETURN(
        element, store_.Dequeue(reports::DataTypeName(DataType::kQueue)));
    return absl::StrCat(R"({"type":"dequeue_ok","value":)",
                        element ? absl::StrCat(*element) : "null", "}");
  };
  WR_RETURN_IF_ERROR(Record(DataType::kQueue, ExchangeKind::kDequeue, phase,
                            R"({"type":"dequeue"})", send));
  return element.has_value();
}

// ---- the lock ----

// A fault can leave a lock held forever, and nothing more would be learned. So
// the clients then move on to a new one.
absl::Status CollectionClient::UseLock(Phase phase, Nanos hold) {
  SharedLock& lock = *deps_.lock;
  const std::string key = absl::StrCat("lock", lock.number);
  const std::int64_t owner = UniqueValue();
  const auto request = [&](Slice type) {
    return absl::StrCat(R"({"type":")", type, R"(","key":")", key,
                        R"(","owner":)", owner, "}");
  };
  bool granted = false;
  const auto acquire = [&]() -> absl::StatusOr<std::string> {
    WR_ASSIGN_OR_RETURN(granted, store_.Acquire(key, owner));
    return absl::StrCat(R"({"type":"acquire_ok","granted":)",
                        granted ? "true}" : "false}");
  };
  const auto release = [&]() -> absl::StatusOr<std::string> {
    WR_RETURN_IF_ERROR(store_.Release(key, owner));
    return R"({"type":"release_ok"})";
  };
  WR_RETURN_IF_ERROR(Record(DataType::kLock, ExchangeKind::kWrite, phase,
                            request("acquire"), acquire));
  if (!granted) {
    if (lock.holders == 0 &&
        ++lock.refusals_without_holder == kMaxRefusalsWithoutHolder) {
      lock = {.number = lock.number + 1};
    }
    return absl::OkStatus();
  }
  lock.refusals_without_holder = 0;
  ++lock.holders;
  deps_.runtime->Sleep(hold);
  --lock.holders;
  for (int attempt = 1;; ++attempt) {
    const absl::Status released =
        Record(DataType::kLock, ExchangeKind::kRelease, phase,
               request("release"), release);
    if (released.ok() || attempt == kReleaseAttempts) return released;
  }
}

// ---- the phases of a run ----

void CollectionClient::RunOperation(DataType type, bool writes, Phase phase) {
  if (type == DataType::kLock) {
    // Only a long hold spans a fault, and only the load has faults.
    const Nanos hold = deps_.random->Between(0, deps_.max_lock_hold_time);
    UseLock(phase, phase == Phase::kLoad ? hold : 0).IgnoreError();
  } else if (writes) {
    Write(type, phase).IgnoreError();
  } else if (type == DataType::kQueue) {
    Dequeue(phase).IgnoreError();
  } else {
    Read(type, phase).IgnoreError();
  }
}

void CollectionClient::ReadRestOfLog() {
  if (next_offset_ > 0) Read(DataType::kLog, Phase::kRecovery).IgnoreError();
}

absl::Status CollectionClient::FinalRead(DataType type) {
  if (type == DataType::kLock) return absl::OkStatus();
  if (type != DataType::kQueue) return Read(type, Phase::kFinal);
  const auto enqueues =
      std::ranges::count_if(deps_.call_recorder->history().exchanges(),
                            [](const reports::Exchange& call) {
                              return call.type == DataType::kQueue &&
                                     call.kind == ExchangeKind::kWrite;
                            });
  // A long drain on a lossy network must not use up the time for one request,
  // so it continues after errors as long as it makes progress.
  int errors_left = 0;
  for (std::uint64_t i = 0;
       i <= kMaxDequeuesPerEnqueue * std::uint64_t(enqueues);) {
    const absl::StatusOr<bool> found = Dequeue(Phase::kFinal);
    if (!found.ok() && errors_left-- > 0) continue;
    if (!found.ok() || !*found) return found.status();
    errors_left = kMaxDrainErrors;
    ++i;
  }
  return UnknownEffect("the queue never becomes empty");
}

absl::Status CollectionClient::FinalWrite(DataType type) {
  if (type != DataType::kLock) return Write(type, Phase::kFinal);
  ++deps_.lock->number;
  return UseLock(Phase::kFinal, /*hold=*/0);
}

absl::Status CollectionClient::PingRead(DataType type, Slice key) {
  switch (type) {
    case DataType::kSet:
      return store_.ReadSet(key).status();
    case DataType::kCounter:
      return store_.ReadCounter(key).status();
    case DataType::kLog:
      return store_.ReadLog(key, 0).status();
    case DataType::kQueue:
      return store_.Dequeue(kScratchKey).status();
    default:
      return PingWrite(type, kScratchKey);
  }
}

absl::Status CollectionClient::PingWrite(DataType type, Slice key) {
  if (type != DataType::kLock) return SendWrite(type, key, 1).status();
  constexpr std::int64_t kOwner = 0;
  WR_RETURN_IF_ERROR(store_.Acquire(key, kOwner).status());
  return store_.Release(key, kOwner);
}

}  // namespace wringer::sim
