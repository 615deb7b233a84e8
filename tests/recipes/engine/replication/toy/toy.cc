#include "tests/recipes/engine/replication/toy/toy.h"

#include <algorithm>
#include <variant>

namespace wringer::replication::toy {

using wire::OpKind;

Capabilities ToyCapabilities(const ReplicationOptions& options) {
  Capabilities c;
  c.operations = {OpKind::kGet, OpKind::kPut, OpKind::kDelete,
                  OpKind::kRegisterSession};
  c.write_levels = {options.durable_level};
  c.read_levels = {wire::ReadLevelKind::kStrong};
  c.default_write_level.kind = options.durable_level;
  c.default_read_level.kind = wire::ReadLevelKind::kStrong;
  return c;
}

void Toy::Step(const Input& input, Ready& ready) {
  if (const auto* start = std::get_if<Start>(&input.body)) {
    OnStart(*start, ready);
  } else if (const auto* submit = std::get_if<Submit>(&input.body)) {
    OnSubmit(*submit, ready);
  } else if (const auto* durable = std::get_if<Durable>(&input.body)) {
    Commit(durable->log.index, ready);
  } else if (const auto* saved = std::get_if<Checkpointed>(&input.body)) {
    ready.drop_prefix = saved->upto;
  }
}

void Toy::OnStart(const Start& start, Ready& ready) {
  status_.last_log = start.log.entries.empty()
                         ? start.log.base
                         : start.log.entries.back().position();
  status_.term =
      std::max(Term{start.incarnation.value()}, status_.last_log.term);
  status_.role = Role::kLeader;
  Commit(status_.last_log.index, ready);
}

void Toy::OnSubmit(const Submit& submit, Ready& ready) {
  const wire::ClientRequest& request = submit.request;
  const OpKind kind = request.command.kind;
  const auto& known = capabilities_.operations;
  if (std::find(known.begin(), known.end(), kind) == known.end()) {
    Reply refusal{.ticket = submit.ticket, .reply = {}, .promise = {}};
    refusal.reply.outcome = wire::Outcome::kUnsupported;
    ready.replies.push_back(std::move(refusal));
  } else if (wire::IsRead(kind)) {
    ready.reads.push_back({.ticket = submit.ticket,
                           .read_index = status_.commit,
                           .delivered_level = request.read_level});
  } else {
    status_.last_log = {status_.term, status_.last_log.index.next()};
    ready.append.push_back({.term = status_.last_log.term,
                            .index = status_.last_log.index,
                            .kind = EntryKind::kCommand,
                            .payload = submit.payload});
    ready.replies_after_apply.push_back(
        {.ticket = submit.ticket,
         .position = status_.last_log,
         .delivered_level = request.write_level,
         .promise = {.log = status_.last_log, .meta = {}, .merge = {}}});
  }
}

void Toy::Commit(LogIndex upto, Ready& ready) {
  if (upto <= status_.commit) return;
  status_.commit = upto;
  ready.commit = upto;
}

}  // namespace wringer::replication::toy
