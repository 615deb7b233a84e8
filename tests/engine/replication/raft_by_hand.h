// Raft on node n1 of three. Tests send all its inputs by hand.
#ifndef WR_TESTS_ENGINE_REPLICATION_RAFT_BY_HAND_H_
#define WR_TESTS_ENGINE_REPLICATION_RAFT_BY_HAND_H_

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "engine/replication/factory.h"
#include "engine/replication/raft/messages.h"

namespace wringer::replication {

class RaftByHand : public ::testing::Test {
 protected:
  // Boots with `log` in term `term`, everything durable.
  void Boot(std::vector<LogEntry> log = {}, std::uint64_t term = 0) {
    ReplicationOptions options;
    options.model = "raft";
    options.self = NodeId{1};
    options.members = {NodeId{1}, NodeId{2}, NodeId{3}};
    options.bootstrap = true;
    options.raft.pre_vote = false;
    options.raft.check_quorum = false;
    auto model = NewReplicator(options);
    ASSERT_TRUE(model.ok());
    model_ = std::move(*model);
    Start start;
    start.log.entries = std::move(log);
    start.incarnation = Incarnation{1};
    Keep(Give(start));
    // Any message of a later term raises the term.
    if (term > 0) Keep(Hear(3, term, raft::AppendReply{}));
  }

  Ready Give(InputBody body) {
    Ready ready;
    model_->Step({.now = {}, .body = std::move(body)}, ready);
    if (ready.meta) meta_ = ready.meta->version;
    return ready;
  }
  // Reports that everything `ready` wrote is durable.
  Ready Keep(const Ready&) {
    return Give(Durable{.log = model_->status().last_log, .meta = meta_});
  }
  template <typename Body>
  Ready Hear(std::uint32_t from, std::uint64_t term, Body body) {
    std::string bytes;
    raft::Encode({Term{term}, std::move(body)}, &bytes);
    return Give(Receive{NodeId{from}, bytes});
  }
  // The last message of this kind in `ready`.
  template <typename Body>
  static std::optional<Body> Said(const Ready& ready) {
    std::optional<Body> found;
    for (const Send& send : ready.sends) {
      raft::Message message;
      EXPECT_TRUE(raft::Decode(send.body, &message).ok());
      if (const Body* body = std::get_if<Body>(&message.body)) found = *body;
    }
    return found;
  }
  Ready Campaign() { return Give(Timer{.id = 0}); }
  // Makes n1 the leader of `term`, with its first entry durable.
  void Lead(std::uint64_t term) {
    while (status().term.value() < term) Keep(Campaign());
    Keep(Hear(2, term, raft::VoteReply{false, true}));
    ASSERT_EQ(status().role, Role::kLeader);
  }
  const Status& status() const { return model_->status(); }

  std::unique_ptr<Replicator> model_;
  MetaVersion meta_;
};

}  // namespace wringer::replication

#endif  // WR_TESTS_ENGINE_REPLICATION_RAFT_BY_HAND_H_
