#include "sim/systems/kv/cluster/config_host.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/config_service/config_messages.h"
#include "engine/wire/messages.h"

namespace wringer::sim {

ConfigHost::ConfigHost(World* world, SimNetwork* network, env::Trace* trace,
                       NodeId id,
                       const config_service::ConfigServiceOptions& options,
                       std::uint64_t cluster)
    : network_(network),
      trace_(trace),
      options_(options),
      cluster_id_(cluster),
      runtime_(world, id),
      service_(options) {}

ConfigHost::~ConfigHost() {
  if (up()) Kill();
}

void ConfigHost::Boot() {
  WR_CHECK(!up());
  runtime_.Boot();
  bus_ = std::make_unique<SimBus>(network_, &runtime_);
  bus_->SetReceiver(this);
  OnTimer(0);
}

void ConfigHost::Kill() {
  WR_CHECK(up());
  runtime_.Fence();
  bus_->Fence();
  runtime_.UnwindFibers();
  bus_.reset();
  runtime_.CheckNothingLeft();
}

void ConfigHost::OnTimer(std::uint64_t cookie) {
  config_service::ConfigService::Output output;
  const Epoch before = service_.view().epoch;
  // Use world time, not the clock of m1, because the state of the service
  // survives crashes of m1.
  service_.OnTick(runtime_.world()->now(), &output);
  ReportNewView();
  if (service_.view().epoch != before &&
      trace_->enabled(env::Component::kMembership)) {
    trace_->Log(env::Component::kMembership, "config.grant",
                absl::StrCat("epoch ", service_.view().epoch.value(), " to ",
                             NodeName(service_.view().primary)));
  }
  SendAll(output);
  const Nanos period = std::max<Nanos>(options_.failover_after / 4, 1);
  runtime_.ArmTimer(period, this, cookie);
}

void ConfigHost::OnMessage(NodeId, Slice bytes) {
  wire::FrameHeader header;
  Slice body;
  config_service::ConfigRequest request;
  if (!wire::DecodeFrame(bytes, &header, &body).ok() ||
      header.cluster != cluster_id_ ||
      header.kind != wire::FrameKind::kConfigRequest ||
      !config_service::DecodeConfigRequest(body, &request).ok()) {
    return;
  }
  config_service::ConfigService::Output output;
  service_.OnRequest(runtime_.world()->now(), header.incarnation, request,
                     &output);
  ReportNewView();
  SendAll(output);
}

void ConfigHost::ReportNewView() {
  if (service_.view().epoch == reported_epoch_) return;
  reported_epoch_ = service_.view().epoch;
  if (on_view_) on_view_(service_.view());
}

bool ConfigHost::Grant(NodeId primary, const std::vector<NodeId>& in_sync) {
  config_service::ConfigService::Output output;
  const bool granted = service_.AppointPrimary(runtime_.world()->now(), primary,
                                               in_sync, &output);
  ReportNewView();
  SendAll(output);
  return granted;
}

void ConfigHost::SendAll(const config_service::ConfigService::Output& output) {
  for (const auto& [to, reply] : output) {
    reply_buffer_.clear();
    config_service::EncodeConfigReply(reply, &reply_buffer_);
    std::string frame = bus_->AcquireBuffer();
    wire::EncodeFrame({.kind = wire::FrameKind::kConfigReply,
                       .cluster = cluster_id_,
                       .incarnation = runtime_.incarnation()},
                      reply_buffer_, &frame);
    bus_->Send(to, std::move(frame));
  }
}

}  // namespace wringer::sim
