#include "tests/bench/search/server/client.h"

#include <cstdlib>
#include <limits>
#include <utility>

#include "tests/bench/search/server/wire.h"

namespace raftkv {
namespace {

constexpr Nanos kAttemptTimeout = 150 * kMillisecond;
constexpr Nanos kCallTimeout = 900 * kMillisecond;
constexpr Nanos kBackoff = 25 * kMillisecond;

class Client final : public wringer::Store {
 public:
  Client(Node& node, std::vector<NodeId> servers)
      : node_(node),
        servers_(std::move(servers)),
        session_(node.Random(std::numeric_limits<std::uint64_t>::max())),
        // The response to an earlier process may still arrive.
        sequence_(node.Random(std::uint64_t{1} << 48)) {}

  absl::StatusOr<std::string> Get(Slice key, bool /*local*/) override {
    return Call(Op::kGet, key);
  }
  absl::Status Put(Slice key, Slice value) override {
    return Call(Op::kPut, key, value).status();
  }
  absl::Status Delete(Slice key) override {
    return Call(Op::kDelete, key).status();
  }
  absl::StatusOr<bool> CompareAndSet(Slice key, Slice expected,
                                     Slice value) override {
    const auto result = Call(Op::kCompareAndSet, key, value, expected);
    if (!result.ok()) return result.status();
    return *result == kSwapped;
  }
  absl::Status Increment(Slice key, std::int64_t delta) override {
    return Call(Op::kAdd, key, absl::StrCat(delta)).status();
  }
  absl::StatusOr<std::int64_t> ReadCounter(Slice key) override {
    const auto result = Call(Op::kGet, key);
    if (!result.ok()) return result.status();
    return std::atoll(result->c_str());
  }
  NodeId server() const override { return last_server_; }

 private:
  absl::StatusOr<std::string> Call(Op op, Slice key, Slice value = "",
                                   Slice expected = "") {
    const Command command{
        op,       std::string(key), std::string(value), std::string(expected),
        session_, ++sequence_};
    const std::string request =
        Encode(Packet{.type = Type::kRequest, .data = Encode(command)});
    const Nanos deadline = node_.Now() + kCallTimeout;
    std::string error;
    while (node_.Now() < deadline) {
      last_server_ = servers_[current_];
      node_.Send(last_server_, request);
      std::optional<Packet> response =
          Await(std::min(deadline, node_.Now() + kAttemptTimeout));
      if (response && response->ok) return std::move(response->data);
      error = response ? response->data : "timed out";
      if (response && response->type == Type::kRejection) {
        return wringer::NoEffect(error);
      }
      current_ = (current_ + 1) % servers_.size();
      if (response) node_.Sleep(kBackoff);
    }
    return wringer::UnknownEffect(error);
  }

  // A success or rejection counts even if it answers an earlier attempt.
  std::optional<Packet> Await(Nanos deadline) {
    while (const auto message = node_.Receive(deadline - node_.Now())) {
      Packet response = DecodePacket(message->bytes);
      if (response.id != sequence_) continue;
      if (!response.ok && response.type == Type::kResponse &&
          message->from != last_server_) {
        continue;
      }
      last_server_ = message->from;
      return response;
    }
    return std::nullopt;
  }

  Node& node_;
  const std::vector<NodeId> servers_;
  const std::uint64_t session_;
  std::uint64_t sequence_;
  std::size_t current_ = 0;
  NodeId last_server_ = kNoNode;
};

}  // namespace

std::unique_ptr<wringer::Store> Connect(Node& node,
                                        std::vector<NodeId> servers) {
  return std::make_unique<Client>(node, std::move(servers));
}

}  // namespace raftkv
