// Runs a client on a bus that only records messages. The test answers in place
// of the cluster.
#ifndef WR_TESTS_ENGINE_CLIENT_CLIENT_FIXTURE_H_
#define WR_TESTS_ENGINE_CLIENT_CLIENT_FIXTURE_H_

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/client/client.h"
#include "tests/engine/test_node.h"

namespace wringer::client {

class ClientTest : public ::testing::Test,
                   public env::MessageBus,
                   public CompletionSink {
 protected:
  struct Sent {
    NodeId to;
    wire::ClientRequest request;
    Nanos timeout = 0;
  };

  ClientTest() : node_(nullptr) {
    node_.env()->bus = this;
    node_.env()->self = NodeId{10001};
    options_.cluster = 5;
    options_.nodes = {NodeId{1}, NodeId{2}, NodeId{3}};
    options_.home_node = NodeId{2};
  }

  // Starts the client and opens its session.
  void Start() {
    client_ = std::make_unique<Client>(options_, node_.env(), this);
    client_->Start();
    if (options_.uses_sessions) Answer(Take());
  }
  // env::MessageBus.
  std::string AcquireBuffer() override { return {}; }
  void SetReceiver(env::MessageReceiver* r) override { receiver_ = r; }
  void Send(NodeId to, std::string bytes) override {
    wire::FrameHeader header;
    Slice body;
    ASSERT_TRUE(wire::DecodeFrame(bytes, &header, &body).ok());
    EXPECT_EQ(header.cluster, 5u);
    Sent sent{.to = to, .request = {}, .timeout = header.timeout};
    ASSERT_TRUE(wire::DecodeRequest(body, &sent.request).ok());
    const bool is_probe = sent.request.command.seq == RequestSeq{};
    (is_probe ? probes_ : sent_).push_back(std::move(sent));
  }
  // CompletionSink.
  void OnCompleted(Completion& completion) override {
    done_.push_back(std::move(completion));
  }

  // Returns the oldest request that the test has not handled yet.
  Sent Take() {
    WR_CHECK(!sent_.empty());
    Sent sent = sent_.front();
    sent_.erase(sent_.begin());
    return sent;
  }
  void Answer(const Sent& sent, wire::Outcome outcome = wire::Outcome::kOk,
              NodeId hint = kNoNode, LogIndex token = {},
              std::uint32_t boot = 0) {
    wire::ClientReply reply;
    reply.client = sent.request.command.client;
    reply.seq = sent.request.command.seq;
    reply.attempt = sent.request.attempt;
    reply.outcome = outcome;
    reply.boot_id = boot;
    reply.value = std::exchange(next_value_, {});
    reply.leader_hint = hint;
    reply.tag = sent.request.command.op;
    reply.token.index = token;
    std::string body;
    wire::EncodeReply(reply, &body);
    std::string frame;
    wire::EncodeFrame({.kind = wire::FrameKind::kClientReply, .cluster = 5},
                      body, &frame);
    receiver_->OnMessage(sent.to, frame);
  }
  // Answers the probes that `node` has got.
  void AnswerProbes(NodeId node, wire::Outcome outcome = wire::Outcome::kOk) {
    for (const Sent& probe : std::exchange(probes_, {})) {
      probe.to == node ? Answer(probe, outcome) : probes_.push_back(probe);
    }
  }
  struct Response {
    wire::Outcome outcome = wire::Outcome::kOk;
    NodeId hint{};
  };
  // Answers all attempts and probes as `respond` says, until an operation ends.
  // Without a response, the message is lost. Returns where the attempts went.
  std::vector<NodeId> Serve(
      absl::FunctionRef<std::optional<Response>(const Sent&)> respond) {
    std::vector<NodeId> asked;
    for (const std::size_t before = done_.size(); done_.size() == before;) {
      if (sent_.empty() && probes_.empty()) Wait(kMillisecond);
      std::vector<Sent> all = std::exchange(probes_, {});
      if (!sent_.empty()) asked.push_back(all.emplace_back(Take()).to);
      for (const Sent& sent : all) {
        if (const auto response = respond(sent))
          Answer(sent, response->outcome, response->hint);
      }
    }
    return asked;
  }
  // Refuses a write that does not name this boot of the node.
  void TellBoot(const Sent& sent, std::uint32_t boot) {
    Answer(sent, wire::Outcome::kWrongBootId, kNoNode, {}, boot);
  }
  void Submit(std::uint64_t op, wire::OpKind kind = wire::OpKind::kPut) {
    client_->Submit({.op = OpId{op},
                     .kind = kind,
                     .key = "k",
                     .value = "v",
                     .expected_tag = {},
                     .write_level = {},
                     .read_level = {wire::ReadLevelKind::kStrong, 0}});
  }
  void Wait(Nanos d) { node_.Wait(d); }

  fakes::TestNode node_;
  ClientOptions options_;
  std::unique_ptr<Client> client_;
  env::MessageReceiver* receiver_ = nullptr;
  std::string next_value_;  // the value of the next answer
  std::vector<Sent> sent_;  // without probes
  std::vector<Sent> probes_;
  std::vector<Completion> done_;
};

}  // namespace wringer::client

#endif  // WR_TESTS_ENGINE_CLIENT_CLIENT_FIXTURE_H_
