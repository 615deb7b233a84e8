#include "sim/systems/programs/clients/built_in_stores.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "sim/systems/programs/spec/programs_spec.h"
#include "sim/systems/programs/wire/etcd_client.h"
#include "sim/systems/programs/wire/postgres_client.h"
#include "sim/systems/programs/wire/redis_client.h"

namespace wringer::sim {
namespace {

// No client writes an empty value, so one must not pass for a missing value.
std::string NonEmptyValue(const std::string& value) {
  return value.empty() ? "(empty)" : value;
}

// No client writes -1, so the checks report a text that is not a number.
std::int64_t NumberOf(Slice text) {
  std::int64_t number = 0;
  return absl::SimpleAtoi(text, &number) ? number : -1;
}

class TcpStore : public Store {
 protected:
  TcpStore(const Scenario& scenario, const std::vector<NodeId>& servers)
      : spec_(*ProgramsSpecOf(scenario).client),
        timeout_(scenario.workload.timeout),
        nodes_(scenario.cluster.nodes) {
    for (const NodeId node : servers) {
      servers_.push_back(
          {guest::AddressOf(node), static_cast<std::uint16_t>(spec_.port)});
    }
  }

  NodeId NodeAt(guest::Endpoint server) const {
    const std::uint32_t number = guest::NodeOfAddress(server.address).value();
    return number >= 1 && number <= nodes_ ? NodeId(number) : kNoNode;
  }

  const GuestClientSpec& spec_;
  const Nanos timeout_;
  const std::uint32_t nodes_;
  std::vector<guest::Endpoint> servers_;
};

class RedisStore final : public TcpStore {
 public:
  RedisStore(const Scenario& scenario, const std::vector<NodeId>& servers,
             guest::NetworkStack* stack)
      : TcpStore(scenario, servers),
        redis_(stack, {servers_, spec_.sentinel, spec_.password, timeout_}) {}

  absl::StatusOr<std::string> Get(Slice key, bool) override {
    WR_ASSIGN_OR_RETURN(const guest::RedisReply reply,
                        redis_.Call({"GET", std::string(key)}));
    return reply.type == guest::RedisReply::Type::kNull
               ? ""
               : NonEmptyValue(reply.text);
  }

  absl::Status Put(Slice key, Slice value) override {
    return Change({"SET", std::string(key), std::string(value)}).status();
  }

  absl::Status Delete(Slice key) override {
    return Change({"DEL", std::string(key)}).status();
  }

  absl::StatusOr<bool> CompareAndSet(Slice key, Slice expected,
                                     Slice value) override {
    return ChangeIfEqual(expected,
                         {"SET", std::string(key), std::string(value)});
  }

  absl::Status AddToSet(Slice key, std::int64_t element) override {
    return Change("SADD", key, element).status();
  }

  absl::StatusOr<std::vector<std::int64_t>> ReadSet(Slice key) override {
    return ReadNumbers({"SMEMBERS", std::string(key)});
  }

  absl::Status Increment(Slice key, std::int64_t delta) override {
    return Change("INCRBY", key, delta).status();
  }

  absl::StatusOr<std::int64_t> ReadCounter(Slice key) override {
    WR_ASSIGN_OR_RETURN(const std::string text, Get(key, /*local=*/false));
    return text.empty() ? 0 : NumberOf(text);
  }

  // The log is a list, and an offset is an index in it.
  absl::StatusOr<std::int64_t> AppendToLog(Slice key,
                                           std::int64_t value) override {
    WR_ASSIGN_OR_RETURN(const std::int64_t length, Change("RPUSH", key, value));
    return length - 1;
  }

  absl::StatusOr<LogEntries> ReadLog(Slice key, std::int64_t from) override {
    WR_ASSIGN_OR_RETURN(
        const std::vector<std::int64_t> values,
        ReadNumbers({"LRANGE", std::string(key), absl::StrCat(from), "-1"}));
    LogEntries entries;
    for (const std::int64_t value : values)
      entries.records.push_back({from++, value});
    return entries;
  }

  absl::Status Enqueue(Slice key, std::int64_t element) override {
    return Change("RPUSH", key, element).status();
  }

  absl::StatusOr<std::optional<std::int64_t>> Dequeue(Slice key) override {
    WR_ASSIGN_OR_RETURN(const std::string element,
                        Change({"LPOP", std::string(key)}));
    return element.empty() ? std::nullopt : std::optional(NumberOf(element));
  }

  absl::StatusOr<bool> Acquire(Slice key, std::int64_t owner) override {
    WR_ASSIGN_OR_RETURN(const std::int64_t set, Change("SETNX", key, owner));
    return set == 1;
  }

  absl::Status Release(Slice key, std::int64_t owner) override {
    return ChangeIfEqual(absl::StrCat(owner), {"DEL", std::string(key)})
        .status();
  }

  NodeId server() const override { return NodeAt(redis_.server()); }

 private:
  absl::StatusOr<std::string> Change(const std::vector<std::string>& command) {
    WR_ASSIGN_OR_RETURN(const guest::RedisReply reply, redis_.Call(command));
    WR_RETURN_IF_ERROR(AwaitReplicas());
    return reply.text;
  }

  absl::StatusOr<std::int64_t> Change(const std::string& command, Slice key,
                                      std::int64_t argument) {
    WR_ASSIGN_OR_RETURN(
        const std::string reply,
        Change({command, std::string(key), absl::StrCat(argument)}));
    return NumberOf(reply);
  }

  // Executes `command` if its key, the first argument, has the value
  // `expected`.
  absl::StatusOr<bool> ChangeIfEqual(Slice expected,
                                     const std::vector<std::string>& command) {
    const absl::StatusOr<bool> queued = QueueIfEqual(expected, command);
    if (!queued.ok()) return NoEffect(queued.status().message());
    if (!*queued) return false;
    WR_ASSIGN_OR_RETURN(const guest::RedisReply done,
                        redis_.CallOnSameConnection({"EXEC"}));
    if (done.items.empty()) return false;
    if (done.items[0].type == guest::RedisReply::Type::kError) {
      return UnknownEffect(done.items[0].text);
    }
    WR_RETURN_IF_ERROR(AwaitReplicas());
    return true;
  }

  absl::StatusOr<std::vector<std::int64_t>> ReadNumbers(
      const std::vector<std::string>& command) {
    WR_ASSIGN_OR_RETURN(const guest::RedisReply reply, redis_.Call(command));
    std::vector<std::int64_t> numbers;
    for (const guest::RedisReply& item : reply.items)
      numbers.push_back(NumberOf(item.text));
    return numbers;
  }

  absl::StatusOr<bool> QueueIfEqual(Slice expected,
                                    const std::vector<std::string>& command) {
    const std::string& key = command[1];
    WR_RETURN_IF_ERROR(redis_.Call({"WATCH", key}).status());
    WR_ASSIGN_OR_RETURN(const guest::RedisReply old,
                        redis_.CallOnSameConnection({"GET", key}));
    const bool equal = old.text == expected;
    WR_RETURN_IF_ERROR(
        redis_.CallOnSameConnection({equal ? "MULTI" : "UNWATCH"}).status());
    if (equal)
      WR_RETURN_IF_ERROR(redis_.CallOnSameConnection(command).status());
    return equal;
  }

  absl::Status AwaitReplicas() {
    const std::uint32_t wanted = spec_.wait_for_replicas;
    if (wanted == 0) return absl::OkStatus();
    const auto reply = redis_.CallOnSameConnection(
        {"WAIT", absl::StrCat(wanted),
         absl::StrCat(timeout_ / 2 / kMillisecond + 1)});
    std::uint32_t copies = 0;
    if (reply.ok() && absl::SimpleAtoi(reply->text, &copies) &&
        copies >= wanted) {
      return absl::OkStatus();
    }
    return UnknownEffect("too few replicas acknowledged it");
  }

  guest::RedisClient redis_;
};

class EtcdStore final : public TcpStore {
 public:
  EtcdStore(const Scenario& scenario, const std::vector<NodeId>& servers,
            guest::NetworkStack* stack)
      : TcpStore(scenario, servers), etcd_(stack, {servers_, timeout_}) {}

  absl::StatusOr<std::string> Get(Slice key, bool local) override {
    WR_ASSIGN_OR_RETURN(const auto value, etcd_.Get(key, local));
    return value ? NonEmptyValue(*value) : "";
  }
  absl::Status Put(Slice key, Slice value) override {
    return etcd_.Put(key, value).status();
  }
  absl::StatusOr<bool> CompareAndSet(Slice key, Slice expected,
                                     Slice value) override {
    return etcd_.CompareAndSet(key, expected, value);
  }
  absl::Status Delete(Slice key) override { return etcd_.Delete(key).status(); }

  // The log is the stream of events that a watch delivers, and an offset is a
  // revision. The entry 7 is the key "log/7". Every third entry is the deletion
  // of its key, and the others are puts.
  absl::StatusOr<std::int64_t> AppendToLog(Slice key,
                                           std::int64_t value) override {
    const std::string entry = absl::StrCat(key, "/", value);
    if (value % 3 != 0) return etcd_.Put(entry, kEntry);
    const absl::Status created = etcd_.Put(entry, "to be deleted").status();
    if (!created.ok()) return NoEffect(created.message());
    return etcd_.Delete(entry);
  }
  absl::StatusOr<LogEntries> ReadLog(Slice key, std::int64_t from) override {
    WR_ASSIGN_OR_RETURN(const guest::EtcdChanges changes,
                        etcd_.ChangesSince(from));
    LogEntries entries{.start = changes.compact_revision};
    const std::string prefix = absl::StrCat(key, "/");
    for (const guest::EtcdEvent& event : changes.events) {
      Slice number = event.key;
      if ((event.deleted || event.value == kEntry) &&
          absl::ConsumePrefix(&number, prefix)) {
        entries.records.push_back({event.revision, NumberOf(number)});
      }
    }
    return entries;
  }

  NodeId server() const override { return NodeAt(etcd_.server()); }

 private:
  static constexpr char kEntry[] = "entry";

  guest::EtcdClient etcd_;
};

class PostgresStore final : public TcpStore {
 public:
  PostgresStore(const Scenario& scenario, const std::vector<NodeId>& servers,
                guest::NetworkStack* stack)
      : TcpStore(scenario, servers),
        isolation_(scenario.workload.levels.isolation),
        postgres_(stack, {servers_, spec_.user, spec_.database, spec_.password,
                          timeout_}) {}

  // The table must outlive the faults, whatever the server's settings are.
  absl::Status Prepare() override {
    return QueryFirstRow(
               "SET LOCAL synchronous_commit = on; CREATE TABLE IF NOT EXISTS "
               "wringer (key text PRIMARY KEY, value text NOT NULL)")
        .status();
  }
  absl::StatusOr<std::string> Get(Slice key, bool) override {
    return QueryFirstRow("SELECT value FROM wringer WHERE key = " +
                         Literal(key));
  }
  absl::Status Put(Slice key, Slice value) override {
    return QueryFirstRow(Upsert(key, value) + "excluded.value").status();
  }
  absl::Status Delete(Slice key) override {
    return QueryFirstRow("DELETE FROM wringer WHERE key = " + Literal(key))
        .status();
  }
  absl::StatusOr<bool> CompareAndSet(Slice key, Slice expected,
                                     Slice value) override {
    WR_ASSIGN_OR_RETURN(const std::string changed,
                        QueryFirstRow(absl::StrCat(
                            "UPDATE wringer SET value = ", Literal(value),
                            " WHERE key = ", Literal(key), " AND value = ",
                            Literal(expected), " RETURNING key")));
    return !changed.empty();
  }

  absl::Status Begin() override {
    const absl::Status begun =
        QueryFirstRow(absl::StrCat("BEGIN ISOLATION LEVEL ", LevelInSql()))
            .status();
    in_transaction_ = begun.ok();
    return begun;
  }
  absl::StatusOr<std::string> Append(Slice key, Slice text) override {
    return QueryFirstRow(Upsert(key, text) +
                         "wringer.value || excluded.value RETURNING value");
  }
  absl::Status Commit() override {
    const absl::Status committed = QueryFirstRow("COMMIT").status();
    in_transaction_ = false;
    return committed;
  }

  NodeId server() const override { return NodeAt(postgres_.server()); }

 private:
  static std::string Literal(Slice text) {
    return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}}), "'");
  }
  static std::string Upsert(Slice key, Slice value) {
    return absl::StrCat("INSERT INTO wringer VALUES (", Literal(key), ", ",
                        Literal(value),
                        ") ON CONFLICT (key) DO UPDATE SET value = ");
  }
  // PostgreSQL's "repeatable read" is snapshot isolation.
  Slice LevelInSql() const {
    return isolation_ == txn::Isolation::kSerializable ? "SERIALIZABLE"
           : isolation_ == txn::Isolation::kSnapshot   ? "REPEATABLE READ"
                                                       : "READ COMMITTED";
  }

  // Returns the first row, or "".
  absl::StatusOr<std::string> QueryFirstRow(const std::string& sql) {
    const auto rows = in_transaction_ ? postgres_.QueryOnSameConnection(sql)
                                      : postgres_.Query(sql);
    if (rows.ok()) return rows->empty() ? "" : rows->front();
    in_transaction_ = false;
    const bool conflict = HadNoEffect(rows.status()) &&
                          absl::StartsWith(rows.status().message(), "40");
    return conflict ? NoEffect(kConflictError) : rows.status();
  }

  const txn::Isolation isolation_;
  guest::PostgresClient postgres_;
  bool in_transaction_ = false;
};

}  // namespace

std::unique_ptr<Store> NewBuiltInStore(const Scenario& scenario,
                                       const std::vector<NodeId>& servers,
                                       guest::NetworkStack* stack) {
  const std::string& protocol = ProgramsSpecOf(scenario).client->protocol;
  if (protocol == "redis")
    return std::make_unique<RedisStore>(scenario, servers, stack);
  if (protocol == "etcd")
    return std::make_unique<EtcdStore>(scenario, servers, stack);
  return std::make_unique<PostgresStore>(scenario, servers, stack);
}

}  // namespace wringer::sim
