#include "sim/systems/kv/workload/txn_source.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/random.h"
#include "sim/systems/kv/workload/edge_cases.h"

namespace wringer::sim {
namespace {

constexpr std::int64_t kFirstDeposit = 100;
constexpr std::uint64_t kMultiTxnKeyCount = 32;
constexpr std::uint64_t kPairCount = 8;
constexpr std::uint64_t kLockCount = 3;
constexpr std::uint64_t kMaxKeysForQueryAudit = 1000;
constexpr Nanos kLease = 20 * kMillisecond;

// A lock is stored as "7 1200": token 7, held until 1200 ns. The token counts
// how often the lock was taken. The holder writes its token to the "resource",
// the key that the lock protects.
struct Lock {
  std::int64_t token = 0;
  Nanos until = 0;
};

Lock ParseLock(Slice value) {
  Lock lock;
  const std::pair<Slice, Slice> parts =
      absl::StrSplit(value, absl::MaxSplits(' ', 1));
  if (!absl::SimpleAtoi(parts.first, &lock.token)) return {};
  if (!absl::SimpleAtoi(parts.second, &lock.until)) lock.until = 0;
  return lock;
}

}  // namespace

std::string TxnSource::KeyName(std::uint64_t i, std::uint64_t count,
                               Slice kind) const {
  const std::uint64_t neighbour = i * spec_.keys.count / count;
  return NameWithSuffix(spec_, neighbour, absl::StrCat("/", kind, i));
}

PlannedTxn TxnSource::MakeAudit() const {
  PlannedTxn audit;
  for (std::uint64_t i = 0; i < spec_.accounts; ++i) {
    audit.keys.push_back(KeyName(i, spec_.accounts, "account"));
  }
  audit.expected_sum = kFirstDeposit * std::int64_t{spec_.accounts};
  return audit;
}

PlannedTxn TxnSource::Make(ScriptKind kind, OpId id, bool after_load) const {
  RandomDraw draw(RandomKey(seed_, PurposeId("workload.txn")), id.value());
  PlannedTxn planned{.kind = kind};
  // With `newest`, writes use kPutPart, which overwrites bytes within a value
  // and exists only in the newest log format. Do not use it under read
  // committed: a value may grow after it was read, and kPutPart would then
  // overwrite only a part of it.
  planned.newest =
      spec_.newest && spec_.levels.isolation != txn::Isolation::kReadCommitted;
  if (kind == ScriptKind::kPair) {
    const std::uint64_t pair = draw.Below(kPairCount);
    // The two keys are far apart, so they are usually in different shards.
    planned.keys = {KeyName(pair, 2 * kPairCount, "left"),
                    KeyName(pair + kPairCount, 2 * kPairCount, "right")};
    if (draw.Below(2) == 0) std::swap(planned.keys[0], planned.keys[1]);
    planned.amount = draw.Between(20, 150);
    if (draw.Below(3) == 0) planned.amount = -planned.amount;
    return planned;
  }
  if (kind == ScriptKind::kLock) {
    const std::uint64_t lock = draw.Below(kLockCount);
    planned.keys = {KeyName(lock, 2 * kLockCount, "lock")};
    planned.resource = KeyName(lock + kLockCount, 2 * kLockCount, "guarded");
    planned.fencing = spec_.fencing;
    return planned;
  }
  if (kind == ScriptKind::kTransfer && draw.Below(8) == 0) {
    PlannedTxn audit = MakeAudit();
    // The query returns all keys, so it is used only if they fit into one
    // answer.
    audit.by_query =
        draw.Below(2) == 0 && spec_.keys.count <= kMaxKeysForQueryAudit;
    return audit;
  }
  const bool transfer = kind == ScriptKind::kTransfer;
  const std::uint64_t all = transfer ? spec_.accounts : kMultiTxnKeyCount;
  const std::uint64_t count = transfer ? 2 : 2 + draw.Below(3);
  // The chain of versions shows a lost transaction even after later ones. Only
  // a value that fails to expire must be left alone.
  const bool spares = after_load && !transfer && spec_.ttl > 0;
  while (planned.keys.size() < count) {
    std::uint64_t number = draw.Below(all);
    if (spares) number -= number % 2;
    std::string key = KeyName(number, all, transfer ? "account" : "multi");
    const bool is_new = !absl::c_linear_search(planned.keys, key);
    if (is_new) planned.keys.push_back(std::move(key));
  }
  planned.amount = draw.Between(1, 30);
  planned.write_mask = static_cast<std::uint32_t>(draw.Below(1 << count));
  if (!transfer && spec_.ttl > 0) {
    planned.ttl = draw.Below(2) == 0 ? spec_.ttl : 0;
    planned.newest = false;  // kPutPart would keep the old expiry time
  }
  return planned;
}

void TxnSource::PlanLock(const HeldLock* held, Nanos now, PlannedTxn* planned) {
  planned->now = now;
  if (held == nullptr) return;
  planned->token = held->token;
  planned->keys = {held->resource};
}

std::optional<HeldLock> LockTaken(const PlannedTxn& planned,
                                  const std::vector<txn::Op>& writes) {
  if (planned.kind != ScriptKind::kLock || planned.token != 0 ||
      writes.empty()) {
    return std::nullopt;
  }
  return HeldLock{planned.resource, ParseLock(writes[0].value).token};
}

std::int64_t NumberIn(const PlannedTxn& planned, const txn::Version& version) {
  if (planned.kind == ScriptKind::kMulti) return 0;
  if (planned.kind == ScriptKind::kLock) {
    return ParseLock(version.value.value_or("")).token;
  }
  std::int64_t number = kFirstDeposit;
  if (version.value && !absl::SimpleAtoi(*version.value, &number)) return 0;
  return number;
}

std::vector<txn::Op> DecideWrites(const PlannedTxn& planned,
                                  const std::vector<txn::Version>& read,
                                  OpId id) {
  std::vector<txn::Op> writes;
  const auto put = [&](std::size_t i, std::string value) {
    const bool covers = read[i].value.value_or("").size() <= value.size();
    writes.push_back({.kind = planned.newest && covers ? txn::Op::Kind::kPutPart
                                                       : txn::Op::Kind::kPut,
                      .op = id,
                      .key = planned.keys[i],
                      .value = std::move(value)});
    if (planned.ttl == 0) return;
    writes.back().kind = txn::Op::Kind::kPutWithExpiry;
    writes.back().expiry = {.time = planned.ttl / kMillisecond,
                            .from_now = true};
  };
  if (planned.kind == ScriptKind::kMulti) {
    for (std::size_t i = 0; i < read.size(); ++i) {
      if ((planned.write_mask >> i & 1) != 0)
        put(i, absl::StrCat("v", id.value()));
    }
    return writes;
  }
  if (planned.kind == ScriptKind::kLock) {
    const Lock held = ParseLock(read[0].value.value_or(""));
    if (planned.token == 0) {
      if (held.until > planned.now) return writes;
      put(0, absl::StrCat(held.token + 1, " ", planned.now + kLease));
    } else if (!planned.fencing || held.token <= planned.token) {
      put(0, absl::StrCat(planned.token));
    }
    return writes;
  }
  if (planned.expected_sum.has_value()) return writes;
  const std::int64_t first = NumberIn(planned, read[0]);
  const std::int64_t second = NumberIn(planned, read[1]);
  const std::int64_t there =
      planned.kind == ScriptKind::kPair ? first + second : first;
  if (there < planned.amount) return writes;
  put(0, absl::StrCat(first - planned.amount));
  if (planned.kind == ScriptKind::kTransfer) {
    put(1, absl::StrCat(second + planned.amount));
  }
  return writes;
}

}  // namespace wringer::sim
