#include "engine/config_service/config_messages.h"

#include "engine/base/coding.h"
#include "engine/config_service/config_state.h"

namespace wringer::config_service {
namespace {

// Flags of a request.
constexpr std::uint8_t kLeadsFlag = 1;
constexpr std::uint8_t kLostDataFlag = 2;
constexpr std::uint8_t kWantsLeaseFlag = 4;

}  // namespace

void EncodeConfigRequest(const ConfigRequest& request, std::string* out) {
  Writer w(out);
  w.Id(request.from);
  w.Id(request.known_epoch);
  w.Id(request.stored_epoch);
  w.Id(request.durable_position.term);
  w.Id(request.durable_position.index);
  unsigned flags = request.acts_as_primary ? kLeadsFlag : 0;
  if (request.lost_data) flags |= kLostDataFlag;
  if (request.lease_requested_at) flags |= kWantsLeaseFlag;
  w.U8(static_cast<std::uint8_t>(flags));
  if (request.lease_requested_at) w.SignedVarint(*request.lease_requested_at);
  w.Bool(request.proposal.has_value());
  if (request.proposal) {
    w.Id(request.proposal->expected);
    EncodeView(request.proposal->view, w);
  }
}

absl::Status DecodeConfigRequest(Slice body, ConfigRequest* request) {
  Reader r(body);
  request->from = r.ReadId<NodeId>();
  request->known_epoch = r.ReadId<Epoch>();
  request->stored_epoch = r.ReadId<Epoch>();
  request->durable_position.term = r.ReadId<Term>();
  request->durable_position.index = r.ReadId<LogIndex>();
  const std::uint8_t flags = r.U8();
  if (flags > (kLeadsFlag | kLostDataFlag | kWantsLeaseFlag)) r.Fail();
  request->acts_as_primary = (flags & kLeadsFlag) != 0;
  request->lost_data = (flags & kLostDataFlag) != 0;
  request->lease_requested_at.reset();
  if ((flags & kWantsLeaseFlag) != 0)
    request->lease_requested_at = r.SignedVarint();
  request->proposal.reset();
  if (r.Bool()) {
    request->proposal.emplace();
    request->proposal->expected = r.ReadId<Epoch>();
    request->proposal->view = DecodeView(r);
  }
  return r.Finish("config request");
}

// Most replies contain only the view, so the other fields are left out if none
// is set.
void EncodeConfigReply(const ConfigReply& reply, std::string* out) {
  Writer w(out);
  EncodeView(reply.view, w);
  if (reply.leader == kNoNode && !reply.lease) return;
  w.Id(reply.leader);
  w.Bool(reply.lease.has_value());
  if (!reply.lease) return;
  w.Id(reply.lease->incarnation);
  w.SignedVarint(reply.lease->requested_at);
  w.SignedVarint(reply.lease->duration);
}

absl::Status DecodeConfigReply(Slice body, ConfigReply* reply) {
  Reader r(body);
  *reply = {};
  reply->view = DecodeView(r);
  if (r.done()) return absl::OkStatus();
  reply->leader = r.ReadId<NodeId>();
  if (r.Bool()) {
    LeaseGrant& lease = reply->lease.emplace();
    lease.incarnation = r.ReadId<Incarnation>();
    lease.requested_at = r.SignedVarint();
    lease.duration = r.SignedVarint();
    if (lease.duration < 0) r.Fail();
  } else if (reply->leader == kNoNode) {
    r.Fail();  // the encoder leaves out empty fields
  }
  return r.Finish("config reply");
}

}  // namespace wringer::config_service
