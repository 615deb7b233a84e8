#include "sim/harness/workloads/store_client.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

using reports::DataType;
using reports::OpKind;

constexpr std::uint64_t kMaxKeysToDelete = 4;
constexpr std::uint64_t kSlowTransactionEvery = 3;
// Consecutive lists take this many appends. Each run draws one of the numbers
// as its max, so that in some runs most appends create a row.
constexpr std::uint64_t kListLengths[] = {8, 2, 32, 4};
// Each further client costs the start of a process, and saves less time.
constexpr std::uint32_t kMaxFinalClients = 8;
constexpr std::int64_t kInitialBalance = 100;
constexpr char kPingKey[] = "ready";

std::string AccountKey(std::uint64_t number) {
  return absl::StrCat("account", number);
}

// False if no operation can change an empty store.
bool HasWrites(const MixSpec& mix) {
  return mix.total() > std::uint64_t{mix.get} + mix.cas;
}

// A client that is asked only for collections need not implement Get.
bool UsesKeys(const MixSpec& mix) {
  return mix.put + mix.del + mix.multi + mix.transfer > 0 || !HasWrites(mix);
}

class StoreClient final : public Client {
 public:
  // All pointers must outlive the client.
  StoreClient(Testbed* testbed, CallRecorder* calls, StoreClients::State* state,
              const ClientProcesses::Context& context, Store* store);

  absl::Status Prepare() override { return store_.Prepare(); }
  void Execute(const Operation& op) override;
  void Finish() override { collections_.ReadRestOfLog(); }
  absl::Status Ping(RequestKind request) override {
    return request == RequestKind::kGet ? PingRead() : PingWrite();
  }
  std::vector<FinalRequest> WritesViaNode(NodeId node) override;
  absl::Status RepeatRequest(RequestKind request,
                             const std::string& key) override;
  std::vector<FinalRequest> FinalReads(StringMap<std::string>* values) override;
  std::vector<FinalRequest> FinalWrites() override;
  std::vector<FinalRequest> ServiceCheckRequests(
      StringMap<std::string>* values) override;
  NodeId LastServer() const override { return store_.server(); }

 private:
  bool AfterLoad() const {
    return testbed_.world.scenario_now() >= testbed_.scenario.run.length;
  }
  absl::Status PingRead();
  absl::Status PingWrite();
  void UseRegister(ScriptKind kind);
  // Returns false if it is not this call's turn.
  bool UseKeptRegisterForCas();
  absl::StatusOr<std::string> Get(const std::string& key, bool local);
  absl::Status Put(const std::string& key);
  absl::Status CompareAndSet(const std::string& key);
  absl::Status Delete(const std::string& key);
  void PutOrDeleteShortLivedKey();
  // Records a failure of the operation, and returns `status`.
  absl::Status RecordIfFailed(reports::OpIndex op, const absl::Status& status);
  ListTransaction NewTransaction();
  std::string NextList(std::uint64_t slot, bool appends);
  void RunListTransaction();
  void Transfer();
  ListTransaction ReadAccounts();
  FinalRequest FinalWriteRequest(RequestKind request, const std::string& key);
  absl::Status CommitFinalRead(ListTransaction txn);
  absl::Status AppendUnrecorded(const std::string& key);

  Testbed& testbed_;
  const WorkloadSpec& workload_;
  CallRecorder& calls_;
  StoreClients::State& state_;
  Store& store_;
  const NodeId id_;
  NodeRuntime& runtime_;
  OperationGenerator& generator_;
  RandomStream& random_;
  CollectionClient collections_;
};

StoreClient::StoreClient(Testbed* testbed, CallRecorder* calls,
                         StoreClients::State* state,
                         const ClientProcesses::Context& context, Store* store)
    : testbed_(*testbed),
      workload_(testbed->scenario.workload),
      calls_(*calls),
      state_(*state),
      store_(*store),
      id_(context.id),
      runtime_(*testbed->world.node(context.machine)),
      generator_(*context.generator),
      random_(*context.random),
      collections_({.call_recorder = calls,
                    .store = store,
                    .runtime = &runtime_,
                    .random = &random_,
                    .lock = &state->lock,
                    .client = id_,
                    .max_lock_hold_time = workload_.timeout}) {}

absl::Status StoreClient::PingRead() {
  const MixSpec& mix = workload_.mix;
  if (UsesKeys(mix)) return store_.Get(kPingKey, false).status();
  return collections_.PingRead(CollectionsOf(mix).front().type, kPingKey);
}

// Uses the same data type as PingRead. REQUIRES: HasWrites(mix).
absl::Status StoreClient::PingWrite() {
  const MixSpec& mix = workload_.mix;
  if (!UsesKeys(mix)) {
    return collections_.PingWrite(CollectionsOf(mix).front().type, kPingKey);
  }
  if (mix.put + mix.del > 0) return store_.Put(kPingKey, "1");
  return AppendUnrecorded(kPingKey);
}

absl::Status StoreClient::AppendUnrecorded(const std::string& key) {
  WR_RETURN_IF_ERROR(store_.Begin());
  WR_RETURN_IF_ERROR(store_.Append(key, " v0:0").status());
  return store_.Commit();
}

// ---- registers ----

absl::Status StoreClient::RecordIfFailed(reports::OpIndex op,
                                         const absl::Status& status) {
  if (HadNoEffect(status)) {
    calls_.EndAsFailed(op, store_.server(), status.message());
  } else if (!status.ok()) {
    calls_.EndAsAbandoned(op, status.message());
  }
  return status;
}

absl::StatusOr<std::string> StoreClient::Get(const std::string& key,
                                             bool local) {
  const auto op = calls_.Begin(id_, OpKind::kGet, key);
  if (local) calls_.NoteLocalRead(op);
  absl::StatusOr<std::string> value = store_.Get(key, local);
  if (RecordIfFailed(op, value.status()).ok())
    calls_.EndRead(op, store_.server(), *value);
  return value;
}

absl::Status StoreClient::Put(const std::string& key) {
  const auto op = calls_.Begin(id_, OpKind::kPut, key);
  WR_RETURN_IF_ERROR(RecordIfFailed(op, store_.Put(key, calls_.ValueOf(op))));
  calls_.EndWrite(op, store_.server());
  return absl::OkStatus();
}

// Does nothing if the key has no value yet.
absl::Status StoreClient::CompareAndSet(const std::string& key) {
  const absl::StatusOr<std::string> old = Get(key, /*local=*/false);
  if (!old.ok() || old->empty()) return old.status();
  const auto op = calls_.Begin(id_, OpKind::kCas, key, *old);
  const absl::StatusOr<bool> set =
      store_.CompareAndSet(key, *old, calls_.ValueOf(op));
  WR_RETURN_IF_ERROR(RecordIfFailed(
      op, set.ok() && !*set ? NoEffect(kConflictError) : set.status()));
  calls_.EndWrite(op, store_.server());
  return absl::OkStatus();
}

absl::Status StoreClient::Delete(const std::string& key) {
  const auto op = calls_.Begin(id_, OpKind::kDelete, key);
  WR_RETURN_IF_ERROR(RecordIfFailed(op, store_.Delete(key)));
  calls_.EndWrite(op, store_.server());
  return absl::OkStatus();
}

// One client at a time has the key, and nobody gets it again after an error. So
// a read that finds nothing has certainly seen the latest delete.
void StoreClient::PutOrDeleteShortLivedKey() {
  const auto take = [](std::deque<std::string>* keys) {
    std::string key = std::move(keys->front());
    keys->pop_front();
    return key;
  };
  if (state_.keys_to_delete.size() > random_.Below(kMaxKeysToDelete)) {
    const std::string key = take(&state_.keys_to_delete);
    // Half of the keys stay deleted, so that the final reads see if they
    // return.
    if (Delete(key).ok() && random_.Below(2) == 0)
      state_.deleted_keys.push_back(key);
    return;
  }
  const bool reuses = !state_.deleted_keys.empty();
  const std::string key =
      reuses ? take(&state_.deleted_keys)
             : absl::StrCat("d", ++state_.short_lived_key_count);
  state_.register_keys.insert(key);
  if (reuses && !Get(key, /*local=*/false).ok()) return;
  if (Put(key).ok()) state_.keys_to_delete.push_back(key);
}

// A put would soon overwrite the loss of a compare-and-set on a key of the
// load.
bool StoreClient::UseKeptRegisterForCas() {
  constexpr std::uint64_t kEvery = OperationGenerator::kKeptKeyInterval;
  if (workload_.mix.put == 0 || AfterLoad() ||
      ++state_.compare_and_sets % kEvery != 0) {
    return false;
  }
  const std::string key = absl::StrCat("c", state_.compare_and_sets / kEvery);
  state_.register_keys.insert(key);
  if (Put(key).ok()) CompareAndSet(key).IgnoreError();
  return true;
}

void StoreClient::UseRegister(ScriptKind kind) {
  if (kind == ScriptKind::kDelete) return PutOrDeleteShortLivedKey();
  if (kind == ScriptKind::kCas && UseKeptRegisterForCas()) return;
  constexpr const char* kPrefixes[] = {"k", "w", "f"};  // by RegisterKey::Kind
  const RegisterKey next = generator_.NextRegister(kind, AfterLoad(), &random_);
  const std::string key =
      absl::StrCat(kPrefixes[std::size_t(next.kind)], next.number);
  state_.register_keys.insert(key);
  if (kind == ScriptKind::kGet) {
    Get(key, workload_.levels.read.kind == ReadLevelSpec::Kind::kLocal)
        .IgnoreError();
  } else {
    (kind == ScriptKind::kPut ? Put(key) : CompareAndSet(key)).IgnoreError();
  }
}

// ---- transactions ----

ListTransaction StoreClient::NewTransaction() {
  return {&calls_, &testbed_.assertions, &store_, &state_.list_predecessors,
          id_};
}

std::string StoreClient::NextList(std::uint64_t slot, bool appends) {
  StoreClients::State::ListSlot& list = state_.list_slots[slot];
  if (list.appends ==
      std::min(kListLengths[list.generation % std::size(kListLengths)],
               state_.max_list_length)) {
    list = {.generation = list.generation + 1};
  }
  list.appends += appends;
  const std::string key =
      absl::StrCat("list", list.generation * workload_.keys.count + slot);
  state_.list_keys.insert(key);
  return key;
}

// All transactions use their slots in ascending order, so none can deadlock.
void StoreClient::RunListTransaction() {
  std::set<std::uint64_t> numbers;
  for (std::int64_t left = random_.Between(2, 4); left > 0; --left) {
    numbers.insert(random_.Below(workload_.keys.count));
  }
  // If all transactions took equally long, none would span several others.
  // One that spanned many would make them queue up behind its locks.
  const Nanos think = workload_.pace.think_time.high;
  const Nanos max_pause =
      random_.Below(kSlowTransactionEvery) == 0
          ? std::min(think / 2, 3 * think / workload_.unpinned_clients())
          : 0;
  // The lists are chosen now, so that others may change them before their turn.
  std::vector<std::pair<std::string, std::uint64_t>> steps;
  for (const std::uint64_t number : numbers) {
    const std::uint64_t use = random_.Below(5);  // read, both, or append
    steps.emplace_back(NextList(number, use >= 2), use);
  }
  ListTransaction txn = NewTransaction();
  for (const auto& [key, use] : steps) {
    if (use <= 2) txn.Read(key, 0);
    if (use >= 2) txn.Append(key, 0);
    if (max_pause > 0) runtime_.Sleep(random_.Between(0, max_pause));
  }
  txn.Commit().IgnoreError();
}

void StoreClient::Transfer() {
  if (random_.Below(4) == 0) return ReadAccounts().Commit().IgnoreError();
  const std::uint64_t high = 1 + random_.Below(workload_.accounts - 1);
  const std::uint64_t low = random_.Below(high);
  const std::int64_t wanted = random_.Between(0, 20) - 10;
  ListTransaction txn = NewTransaction();
  const std::int64_t of_low = txn.Read(AccountKey(low), kInitialBalance);
  const std::int64_t of_high = txn.Read(AccountKey(high), kInitialBalance);
  const std::int64_t amount = std::min(std::max(wanted, -of_high), of_low);
  txn.Append(AccountKey(low), of_low - amount);
  txn.Append(AccountKey(high), of_high + amount);
  txn.Commit().IgnoreError();
}

ListTransaction StoreClient::ReadAccounts() {
  ListTransaction txn = NewTransaction();
  for (std::uint32_t i = 0; i < workload_.accounts; ++i) {
    txn.Read(AccountKey(i), kInitialBalance);
  }
  txn.ExpectSum(kInitialBalance * workload_.accounts);
  return txn;
}

void StoreClient::Execute(const Operation& op) {
  if (op.type == DataType::kRegister) return UseRegister(op.kind);
  if (op.kind == ScriptKind::kMulti) return RunListTransaction();
  if (op.kind == ScriptKind::kTransfer) return Transfer();
  collections_.RunOperation(
      op.type, /*writes=*/op.kind == ScriptKind::kPut,
      AfterLoad() ? reports::Phase::kRecovery : reports::Phase::kLoad);
}

// ---- after the load ----

absl::Status StoreClient::RepeatRequest(RequestKind request,
                                        const std::string& key) {
  for (const WeightedType& one : CollectionsOf(workload_.mix)) {
    if (key == reports::DataTypeName(one.type))
      return collections_.PingRead(one.type, key);
  }
  if (request < RequestKind::kGet)
    return FinalWriteRequest(request, key).send();
  if (request != RequestKind::kTransaction)
    return store_.Get(key, false).status();
  WR_RETURN_IF_ERROR(store_.Begin());
  for (std::uint32_t i = 0; i < (key.empty() ? workload_.accounts : 1); ++i) {
    WR_RETURN_IF_ERROR(
        store_.Get(key.empty() ? AccountKey(i) : key, false).status());
  }
  return store_.Commit();
}

FinalRequest StoreClient::FinalWriteRequest(RequestKind request,
                                            const std::string& key) {
  state_.register_keys.insert(key);
  return {request, key, [=, this] {
            return request == RequestKind::kPut   ? Put(key)
                   : request == RequestKind::kCas ? CompareAndSet(key)
                                                  : Delete(key);
          }};
}

// A quorum read finds a single unreplicated write too often by chance.
std::vector<FinalRequest> StoreClient::WritesViaNode(NodeId node) {
  constexpr int kKeys = 6;
  const MixSpec& mix = workload_.mix;
  if (mix.put + mix.del == 0) return {};
  const auto key = [node](int i) {
    return absl::StrCat("via-", NodeName(node), "-", i);
  };
  std::vector<FinalRequest> writes;
  for (int i = 0; i < kKeys; ++i)
    writes.push_back(FinalWriteRequest(RequestKind::kPut, key(i)));
  if (mix.cas > 0)
    writes.push_back(FinalWriteRequest(RequestKind::kCas, key(0)));
  if (mix.del > 0)
    writes.push_back(FinalWriteRequest(RequestKind::kDelete, key(1)));
  return writes;
}

// The final versions show which acknowledged transactions were lost.
absl::Status StoreClient::CommitFinalRead(ListTransaction txn) {
  WR_RETURN_IF_ERROR(txn.Commit());
  for (const reports::TxnAccess& access : txn.accesses()) {
    testbed_.result.txn_versions[access.key] = access.observed_tag;
  }
  return absl::OkStatus();
}

std::vector<FinalRequest> StoreClient::FinalReads(
    StringMap<std::string>* values) {
  std::vector<FinalRequest> reads;
  for (const std::string& key : state_.register_keys) {
    const auto read = [=, this] {
      const absl::StatusOr<std::string> value = Get(key, /*local=*/false);
      if (value.ok()) (*values)[key] = *value;
      return value.status();
    };
    reads.push_back({RequestKind::kGet, key, read});
  }
  for (const std::string& key : state_.list_keys) {
    const auto read = [=, this] {
      ListTransaction txn = NewTransaction();
      txn.Read(key, 0);
      return CommitFinalRead(std::move(txn));
    };
    reads.push_back({RequestKind::kTransaction, key, read});
  }
  for (const WeightedType& one : CollectionsOf(workload_.mix)) {
    reads.push_back({RequestKind::kGet,
                     std::string(reports::DataTypeName(one.type)),
                     [=, this] { return collections_.FinalRead(one.type); }});
  }
  if (workload_.mix.transfer > 0) {
    reads.push_back({RequestKind::kTransaction, "",
                     [this] { return CommitFinalRead(ReadAccounts()); }});
  }
  return reads;
}

// The write waits for a failover. The reads then show whether the new leader
// has the data, which FinalWrites would overwrite.
std::vector<FinalRequest> StoreClient::ServiceCheckRequests(
    StringMap<std::string>* values) {
  std::vector<FinalRequest> requests = FinalReads(values);
  const RequestKind first =
      HasWrites(workload_.mix) ? RequestKind::kPut : RequestKind::kGet;
  requests.insert(requests.begin(),
                  {first, "", [=, this] { return Ping(first); }});
  if (workload_.mix.del > 0) {
    requests.push_back(
        {RequestKind::kDelete, "", [this] { return store_.Delete(kPingKey); }});
  }
  return requests;
}

std::vector<FinalRequest> StoreClient::FinalWrites() {
  std::vector<FinalRequest> requests;
  // Nobody else writes now, so even a compare-and-set must succeed. The last
  // read lets the checkers see whether the writes took effect.
  for (const std::string& key : state_.register_keys) {
    if (workload_.mix.put == 0 || key[0] != 'k') continue;
    requests.push_back(FinalWriteRequest(RequestKind::kPut, key));
    if (workload_.mix.cas > 0)
      requests.push_back(FinalWriteRequest(RequestKind::kCas, key));
    requests.push_back({RequestKind::kGet, key, [=, this] {
                          return Get(key, /*local=*/false).status();
                        }});
  }
  if (workload_.mix.del > 0) {
    requests.push_back(FinalWriteRequest(RequestKind::kPut, "d0"));
    requests.push_back(FinalWriteRequest(RequestKind::kDelete, "d0"));
  }
  for (const WeightedType& one : CollectionsOf(workload_.mix)) {
    requests.push_back(
        {RequestKind::kPut, std::string(reports::DataTypeName(one.type)),
         [=, this] { return collections_.FinalWrite(one.type); }});
  }
  // These appends are not recorded, because the final versions are fixed.
  StringSet lists = state_.list_keys;
  for (std::uint32_t i = 0; i < workload_.accounts; ++i) {
    if (workload_.mix.transfer > 0) lists.insert(AccountKey(i));
  }
  for (const std::string& key : lists) {
    requests.push_back({RequestKind::kTransaction, key,
                        [=, this] { return AppendUnrecorded(key); }});
  }
  return requests;
}

}  // namespace

WorkloadPlan StorePlanOf(const Scenario& scenario) {
  using enum ScriptKind;
  const MixSpec& mix = scenario.workload.mix;
  const bool has_fresh_reads =
      mix.get > 0 &&
      scenario.workload.levels.read.kind != ReadLevelSpec::Kind::kLocal &&
      scenario.expect.consistency.value_or(Consistency::kLinearizable) ==
          Consistency::kLinearizable;
  WorkloadPlan plan{.mix = {{DataType::kRegister, {kGet}, mix.get},
                            {DataType::kRegister, {kPut}, mix.put},
                            {DataType::kRegister, {kCas}, mix.cas},
                            {DataType::kListTxns, {kMulti}, mix.multi},
                            {DataType::kListTxns, {kTransfer}, mix.transfer}},
                    .pings = {RequestKind::kGet},
                    .idle_time = scenario.run.settle,
                    .has_fresh_reads = has_fresh_reads,
                    .max_final_clients =
                        std::min(scenario.workload.clients, kMaxFinalClients)};
  // A read of the set returns all elements, so reads are the rarer operation.
  // With this ratio, a queue always has elements that a fault could lose.
  const std::vector<WeightedType> collections = CollectionsOf(mix);
  for (const auto& [type, weight] : std::views::reverse(collections)) {
    plan.mix.push_back({type,
                        type == DataType::kLock
                            ? std::vector{kLock}
                            : std::vector{kGet, kPut, kPut, kPut},
                        weight});
  }
  plan.mix.push_back({DataType::kRegister, {kDelete}, mix.del});
  if (HasWrites(mix)) plan.pings.push_back(RequestKind::kPut);
  return plan;
}

StoreClients::StoreClients(Testbed* testbed, CallRecorder* calls)
    : testbed_(testbed), recorder_(calls) {
  const Scenario& scenario = testbed->scenario;
  RandomStream random(testbed->world.seed(), PurposeId("workload.lists"));
  state_.max_list_length = kListLengths[random.Below(std::size(kListLengths))];
  testbed->result.history.requirements().queue_order =
      scenario.expect.queue_order;
  testbed->result.history.requirements().fresh_reads =
      !CollectionsOf(scenario.workload.mix).empty() &&
      scenario.expect.consistency.value_or(Consistency::kLinearizable) ==
          Consistency::kLinearizable;
}

void StoreClients::Launch(const Context& context,
                          std::function<void(Client*)> body) {
  StartClient(context.machine, context.servers, [=, this](Store* store) {
    StoreClient client(testbed_, recorder_, &state_, context, store);
    body(&client);
  });
}

}  // namespace wringer::sim
