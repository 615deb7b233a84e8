#include "sim/programs/register_client.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/guest/client/outcome.h"
#include "sim/programs/programs_spec.h"

namespace wringer::sim {
namespace {

using reports::OpKind;

constexpr Nanos kRetryPause = 100 * kMillisecond;
constexpr int kFailuresMost = 20;

}  // namespace

RegisterClient::RegisterClient(const Scenario* scenario,
                               guest::NetworkStack* stack, CallRecorder* calls)
    : scenario_(*scenario),
      runtime_(*stack->runtime()),
      calls_(*calls),
      random_(runtime_.world()->seed(), Purpose("programs.client"),
              runtime_.id().value()) {
  const GuestClientSpec& spec = Programs(*scenario).client;
  // Client i begins with node i.
  const std::uint32_t nodes = scenario->cluster.nodes;
  const std::uint32_t first = runtime_.id().value() - kClientNodeBase - 1;
  std::vector<guest::Endpoint> servers;
  for (std::uint32_t i = 0; i < nodes; ++i) {
    servers.push_back({guest::AddressOf(NodeId((first + i) % nodes + 1)),
                       static_cast<std::uint16_t>(spec.port)});
  }
  const Nanos timeout = scenario->workload.timeout;
  if (spec.protocol == "redis") {
    redis_.emplace(stack, guest::RedisClientOptions{servers, spec.sentinel,
                                                    spec.password, timeout});
  } else {
    etcd_.emplace(stack, guest::EtcdClientOptions{servers, timeout,
                                                  spec.serializable_reads});
  }
}

absl::StatusOr<std::string> RegisterClient::Get(const std::string& key) {
  if (redis_) {
    WR_ASSIGN_OR_RETURN(const guest::RedisReply reply,
                        redis_->Call({"GET", key}));
    return reply.text;
  }
  WR_ASSIGN_OR_RETURN(const auto value, etcd_->Get(key));
  return value.value_or("");
}

absl::Status RegisterClient::Put(const std::string& key,
                                 const std::string& value) {
  if (etcd_) return etcd_->Put(key, value);
  WR_RETURN_IF_ERROR(redis_->Call({"SET", key, value}).status());
  const std::uint32_t wanted = Programs(scenario_).client.wait_for_replicas;
  if (wanted == 0) return absl::OkStatus();
  const Nanos ms = scenario_.workload.timeout / 2 / kMillisecond + 1;
  const auto reply =
      redis_->Call({"WAIT", absl::StrCat(wanted), absl::StrCat(ms)});
  std::uint32_t copies = 0;
  if (reply.ok() && absl::SimpleAtoi(reply->text, &copies) &&
      copies >= wanted) {
    return absl::OkStatus();
  }
  return guest::UnknownEffect("too few replicas have it");
}

bool RegisterClient::Succeeded(reports::OpIndex op,
                               const absl::Status& status) {
  if (status.ok()) return true;
  if (guest::HadNoEffect(status)) {
    calls_.Failed(op, kNoNode, status.message());
  } else {
    calls_.Abandoned(op);
  }
  return false;
}

bool RegisterClient::Answers() {
  runtime_.Sleep(kRetryPause);
  return Put("wringer-is-ready", "1").ok();
}

std::optional<std::string> RegisterClient::RecordedGet(const std::string& key) {
  const reports::OpIndex op = calls_.Begin(runtime_.id(), OpKind::kGet, key);
  const absl::StatusOr<std::string> value = Get(key);
  if (!Succeeded(op, value.status())) return std::nullopt;
  calls_.Read(op, kNoNode, *value);
  return *value;
}

void RegisterClient::RecordedCompareAndSet(const std::string& key) {
  const std::optional<std::string> old = RecordedGet(key);
  if (!old || old->empty()) return;
  const reports::OpIndex op =
      calls_.Begin(runtime_.id(), OpKind::kCas, key, *old);
  const absl::StatusOr<bool> set =
      etcd_->CompareAndSet(key, *old, calls_.ValueOf(op));
  if (!Succeeded(op, set.status())) return;
  *set ? calls_.Written(op, kNoNode) : calls_.Failed(op, kNoNode, "conflict");
}

void RegisterClient::CallNext() {
  const WorkloadSpec& workload = scenario_.workload;
  const MixSpec& mix = workload.mix;
  const NanosRange think = workload.pace.think;
  runtime_.Sleep(random_.Between(think.low, think.high));
  const std::string key = absl::StrCat("k", random_.Below(workload.keys.count));
  const std::uint64_t kind = random_.Below(mix.get + mix.put + mix.cas);
  if (kind < mix.get) {
    RecordedGet(key);
  } else if (kind < mix.get + mix.put) {
    const reports::OpIndex op = calls_.Begin(runtime_.id(), OpKind::kPut, key);
    if (Succeeded(op, Put(key, calls_.ValueOf(op))))
      calls_.Written(op, kNoNode);
  } else {
    RecordedCompareAndSet(key);
  }
}

void RegisterClient::ReadAll() {
  for (const std::string& key : calls_.Keys()) {
    for (int failures = 0; !RecordedGet(key); runtime_.Sleep(kRetryPause)) {
      if (++failures == kFailuresMost) return;
    }
  }
}

}  // namespace wringer::sim
