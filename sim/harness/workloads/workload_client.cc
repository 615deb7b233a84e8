#include "sim/harness/workloads/workload_client.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace wringer::sim {
namespace {

using reports::OpKind;

constexpr Nanos kRetryPause = 100 * kMillisecond;
constexpr int kFailuresMost = 20;
constexpr std::int64_t kFirstBalance = 100;

std::string Account(std::uint64_t number) {
  return absl::StrCat("account", number);
}

}  // namespace

WorkloadClient::WorkloadClient(const Parts& parts)
    : parts_(parts),
      workload_(parts.scenario->workload),
      calls_(parts.run->calls()),
      store_(*parts.store),
      random_(parts.runtime->world()->seed(), Purpose("programs.client"),
              parts.recorded_as.value()) {}

absl::Status WorkloadClient::Prepare() {
  parts_.runtime->Sleep(kRetryPause);
  WR_RETURN_IF_ERROR(store_.Prepare());
  if (workload_.mix.put == 0) return store_.Get("ready", false).status();
  return store_.Put("ready", "1");
}

bool WorkloadClient::Succeeded(reports::OpIndex op,
                               const absl::Status& status) {
  if (status.ok()) return true;
  if (guest::HadNoEffect(status)) {
    calls_.Failed(op, store_.server(), status.message());
  } else {
    calls_.Abandoned(op, status.message());
  }
  return false;
}

absl::StatusOr<std::string> WorkloadClient::Get(const std::string& key,
                                                bool local) {
  const auto op = calls_.Begin(parts_.recorded_as, OpKind::kGet, key);
  if (local) calls_.NoteLocalRead(op);
  absl::StatusOr<std::string> value = store_.Get(key, local);
  if (Succeeded(op, value.status())) calls_.Read(op, store_.server(), *value);
  return value;
}

void WorkloadClient::Put(const std::string& key) {
  const auto op = calls_.Begin(parts_.recorded_as, OpKind::kPut, key);
  if (Succeeded(op, store_.Put(key, calls_.ValueOf(op)))) {
    calls_.Written(op, store_.server());
  }
}

void WorkloadClient::CompareAndSet(const std::string& key) {
  const absl::StatusOr<std::string> old = Get(key, /*local=*/false);
  if (!old.ok() || old->empty()) return;
  const auto op = calls_.Begin(parts_.recorded_as, OpKind::kCas, key, *old);
  const absl::StatusOr<bool> set =
      store_.CompareAndSet(key, *old, calls_.ValueOf(op));
  if (!Succeeded(op, set.status())) return;
  *set ? calls_.Written(op, store_.server())
       : calls_.Failed(op, store_.server(), kConflictError);
}

ListTransaction WorkloadClient::NewTransaction() {
  return {parts_.run, &store_, &parts_.state->order, parts_.recorded_as};
}

// All transactions use their keys in ascending order, so none can deadlock.
void WorkloadClient::UseLists() {
  std::set<std::uint64_t> numbers;
  for (std::int64_t left = random_.Between(2, 4); left > 0; --left) {
    numbers.insert(random_.Below(workload_.keys.count));
  }
  ListTransaction txn = NewTransaction();
  for (const std::uint64_t number : numbers) {
    const std::string key = absl::StrCat("list", number);
    parts_.state->lists.insert(key);
    const std::uint64_t use = random_.Below(5);  // read, both, or append
    if (use <= 2) txn.Read(key, 0);
    if (use >= 2) txn.Append(key, 0);
  }
  txn.Commit().IgnoreError();
}

void WorkloadClient::Transfer() {
  if (random_.Below(4) == 0) return ReadAccounts().IgnoreError();
  const std::uint64_t high = 1 + random_.Below(workload_.accounts - 1);
  const std::uint64_t low = random_.Below(high);
  const std::int64_t wanted = random_.Between(0, 20) - 10;
  ListTransaction txn = NewTransaction();
  const std::int64_t of_low = txn.Read(Account(low), kFirstBalance);
  const std::int64_t of_high = txn.Read(Account(high), kFirstBalance);
  const std::int64_t amount = std::min(std::max(wanted, -of_high), of_low);
  txn.Append(Account(low), of_low - amount);
  txn.Append(Account(high), of_high + amount);
  txn.Commit().IgnoreError();
}

absl::Status WorkloadClient::ReadAccounts() {
  ListTransaction txn = NewTransaction();
  for (std::uint32_t i = 0; i < workload_.accounts; ++i) {
    txn.Read(Account(i), kFirstBalance);
  }
  txn.ExpectSum(kFirstBalance * workload_.accounts);
  return txn.Commit();
}

void WorkloadClient::CallNext() {
  const MixSpec& mix = workload_.mix;
  const NanosRange think = workload_.pace.think;
  parts_.runtime->Sleep(random_.Between(think.low, think.high));
  const std::uint64_t kind = random_.Below(mix.total());
  const std::uint64_t of_registers = mix.get + mix.put + mix.cas;
  if (kind >= of_registers) {
    return kind < of_registers + mix.multi ? UseLists() : Transfer();
  }
  const std::string key =
      absl::StrCat("k", random_.Below(workload_.keys.count));
  parts_.state->registers.insert(key);
  if (kind < mix.get) {
    Get(key, workload_.levels.read.kind == ReadLevelSpec::Kind::kLocal)
        .IgnoreError();
  } else if (kind < mix.get + mix.put) {
    Put(key);
  } else {
    CompareAndSet(key);
  }
}

absl::Status WorkloadClient::ReadAll() {
  const auto persist = [this](absl::FunctionRef<absl::Status()> read) {
    absl::Status status = read();
    for (int failures = 1; !status.ok() && failures < kFailuresMost;
         ++failures) {
      parts_.runtime->Sleep(kRetryPause);
      status = read();
    }
    if (status.ok() || !status.message().empty()) return status;
    return absl::UnknownError("no answer");
  };
  for (const std::string& key : parts_.state->registers) {
    WR_RETURN_IF_ERROR(persist([&] { return Get(key, false).status(); }));
  }
  for (const std::string& key : parts_.state->lists) {
    WR_RETURN_IF_ERROR(persist([&] {
      ListTransaction txn = NewTransaction();
      txn.Read(key, 0);
      return txn.Commit();
    }));
  }
  if (workload_.mix.transfer == 0) return absl::OkStatus();
  return persist([this] { return ReadAccounts(); });
}

}  // namespace wringer::sim
