#include "engine/replication/single/single.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"

namespace wringer::replication::single {
namespace {

using wire::OpKind;
using wire::Outcome;
using wire::ReadLevelKind;
using wire::WriteLevelKind;

}  // namespace

Capabilities SingleCapabilities(const ReplicationOptions& options) {
  Capabilities c;
  c.operations = {OpKind::kGet,
                  OpKind::kPut,
                  OpKind::kDelete,
                  OpKind::kCas,
                  OpKind::kRegisterSession,
                  OpKind::kBatch,
                  OpKind::kRead,
                  OpKind::kQuery};
  c.write_levels = {WriteLevelKind::kMem, WriteLevelKind::kOs};
  if (options.durable_level == WriteLevelKind::kLocal) {
    c.write_levels.push_back(WriteLevelKind::kLocal);
  }
  c.read_levels = {ReadLevelKind::kLocal, ReadLevelKind::kSession,
                   ReadLevelKind::kBounded, ReadLevelKind::kLeader,
                   ReadLevelKind::kStrong};
  c.default_write_level.kind = options.durable_level;
  c.default_read_level.kind = ReadLevelKind::kStrong;
  return c;
}

SingleNodeReplicator::SingleNodeReplicator(const ReplicationOptions& options)
    : capabilities_(SingleCapabilities(options)) {
  status_.leader = options.self;
  status_.voters = {options.self};
}

void SingleNodeReplicator::Step(const Input& input, Ready& ready) {
  if (const auto* start = std::get_if<Start>(&input.body)) {
    return OnStart(*start, ready);
  }
  if (const auto* submit = std::get_if<Submit>(&input.body)) {
    return OnSubmit(*submit, ready);
  }
  if (const auto* durable = std::get_if<Durable>(&input.body)) {
    return OnDurable(*durable, ready);
  }
  if (const auto* checkpointed = std::get_if<Checkpointed>(&input.body)) {
    // There are no followers, so the log is needed only for recovery.
    ready.drop_prefix = checkpointed->upto;
    return;
  }
  if (std::holds_alternative<LogFailed>(input.body)) {
    halted_ = true;
    return;
  }
  if (const auto* change = std::get_if<ChangeMembers>(&input.body)) {
    if (change->ticket.value() != 0) {
      Refuse(change->ticket, Outcome::kUnsupported, ready);
    }
  }
  // Ignore messages, timers and views: they concern models with several
  // replicas.
}

void SingleNodeReplicator::OnStart(const Start& start, Ready& ready) {
  WR_CHECK(status_.role == Role::kStarting);
  const LogPosition last = start.log.entries.empty()
                               ? start.log.base
                               : start.log.entries.back().position();
  status_.last_log = last;
  status_.term = std::max(Term{start.incarnation.value()}, last.term);
  // Corruption that a checkpoint covers is harmless. Other corruption may have
  // destroyed an acknowledged write, and there is no other copy, so refuse to
  // serve.
  const bool uncovered = !start.log.corrupt.empty() &&
                         start.log.corrupt.back() > start.applied.index;
  halted_ = uncovered || start.log.end_lost;
  if (halted_) return;
  status_.role = Role::kLeader;
  Commit(last.index, ready);
}

void SingleNodeReplicator::OnSubmit(const Submit& submit, Ready& ready) {
  const wire::ClientRequest& request = submit.request;
  if (halted_) return Refuse(submit.ticket, Outcome::kUnavailable, ready);
  // Only the replica itself submits kExpire, kPurge and kFormat, so they are
  // not among the operations for clients.
  if (request.command.kind != wire::OpKind::kExpire &&
      request.command.kind != wire::OpKind::kPurge &&
      request.command.kind != wire::OpKind::kFormat &&
      !absl::c_linear_search(capabilities_.operations, request.command.kind)) {
    return Refuse(submit.ticket, Outcome::kUnsupported, ready);
  }
  if (!wire::IsRead(request.command.kind)) return Write(submit, ready);
  const ReadLevelKind level = request.read_level.kind;
  if (!absl::c_linear_search(capabilities_.read_levels, level)) {
    return Refuse(submit.ticket, Outcome::kUnsupported, ready);
  }
  const LogIndex at_least =
      level == ReadLevelKind::kLocal ? LogIndex{} : status_.commit;
  ready.reads.push_back({.ticket = submit.ticket,
                         .read_index = at_least,
                         .delivered_level = request.read_level});
}

void SingleNodeReplicator::Write(const Submit& submit, Ready& ready) {
  const WriteLevelKind level = submit.request.write_level.kind;
  if (!absl::c_linear_search(capabilities_.write_levels, level)) {
    return Refuse(submit.ticket, Outcome::kUnsupported, ready);
  }
  const LogPosition at{status_.term, status_.last_log.index.next()};
  status_.last_log = at;
  ready.append.push_back({.term = at.term,
                          .index = at.index,
                          .kind = EntryKind::kCommand,
                          .payload = submit.payload});
  // The mutant commits the entry before it is durable.
  const bool at_once =
      level == WriteLevelKind::kMem || WR_MUTANT(kSingleCountsUnsyncedSelf);
  ready.replies_after_apply.push_back(
      {.ticket = submit.ticket,
       .position = at,
       .delivered_level = submit.request.write_level,
       .promise = {
           .log = at_once ? LogPosition{} : at, .meta = {}, .merge = {}}});
  if (at_once) Commit(at.index, ready);
}

void SingleNodeReplicator::OnDurable(const Durable& durable, Ready& ready) {
  if (halted_) return;
  WR_CHECK(durable.log.index <= status_.last_log.index);
  Commit(durable.log.index, ready);
}

void SingleNodeReplicator::Commit(LogIndex upto, Ready& ready) {
  if (upto <= status_.commit) return;
  status_.commit = upto;
  ready.commit = upto;
}

void SingleNodeReplicator::Refuse(Ticket ticket, Outcome outcome,
                                  Ready& ready) const {
  Reply reply;
  reply.ticket = ticket;
  reply.reply.outcome = outcome;
  ready.replies.push_back(std::move(reply));
}

}  // namespace wringer::replication::single
