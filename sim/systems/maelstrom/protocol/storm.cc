#include "sim/systems/maelstrom/protocol/storm.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "engine/base/hash.h"
#include "reports/history/utf8.h"
#include "sim/systems/maelstrom/protocol/message.h"

namespace wringer::sim::maelstrom {
namespace {

// Messages per second. A node that polls a service on a LAN without any pause
// stays below that.
constexpr std::uint64_t kMessagesPerNode = 12'000;
constexpr std::uint64_t kMessagesPerRequestAndLink = 20;
// Per second. Two nodes that gossip on timers would need a period of 4 ms.
constexpr std::uint64_t kMaxBounces = 500;
constexpr std::size_t kMaxTypeBytes = 60;

using Counts = std::map<std::string, std::uint64_t>;

const Counts::value_type& MostFrequent(const Counts& counts) {
  return *std::ranges::max_element(counts, {}, &Counts::value_type::second);
}

}  // namespace

void StormDetector::Advance(Nanos now) {
  if (now / kSecond == current_second_) return;
  current_second_ = now / kSecond;
  messages_ = requests_ = 0;
  conversations_.clear();
}

void StormDetector::NoteRequest(Nanos now) {
  Advance(now);
  max_requests_ = std::max(max_requests_, ++requests_);
}

void StormDetector::NoteBody(Nanos now, NodeId from, NodeId to,
                             const Json& body) {
  Advance(now);
  Conversation& conversation = conversations_[std::minmax(from, to)];
  const Slice type = TextMember(body, "type");
  // Equal acknowledgements may go both ways, but requests come between them.
  if (type != conversation.type) conversation = {std::string(type), {}};
  std::string content;
  for (std::size_t i = 0; i < body.names.size(); ++i) {
    if (body.names[i] == "msg_id" || body.names[i] == "in_reply_to") continue;
    absl::StrAppend(&content, JsonText(body.items[i]), ",");
  }
  Bounces& bounces = conversation.bodies[Hash64(content)];
  bounces.count += std::exchange(bounces.last_sender, from) != from;
  has_message_loop_ |=
      bounces.count > kMaxBounces + kMessagesPerRequestAndLink * max_requests_;
}

bool StormDetector::NoteMessage(Nanos now) {
  Advance(now);
  return ++messages_ > kMessagesPerNode * node_count_ +
                           kMessagesPerRequestAndLink * max_requests_ *
                               node_count_ * node_count_ ||
         has_message_loop_;
}

std::string DescribeTraffic(const std::vector<reports::Message>& messages,
                            std::uint64_t count) {
  Counts types;
  std::map<std::string, Counts> pairs;  // by type
  std::uint64_t seen = 0;
  for (auto it = messages.rbegin(); it != messages.rend() && seen < count;
       ++it) {
    if (it->to.empty() || it->from[0] == 'c' || it->to[0] == 'c') continue;
    ++seen;
    const std::string type = reports::PrintableText(
        TextMember(JsonOf(it->text), "type").substr(0, kMaxTypeBytes));
    ++types[type];
    const auto [first, second] = std::minmax(it->from, it->to);
    ++pairs[type][absl::StrCat(first, " and ", second)];
  }
  const auto& [type, of_type] = MostFrequent(types);
  return absl::StrCat(of_type, " were `", type, "`, most of them between ",
                      MostFrequent(pairs[type]).first);
}

std::string DescribeStorm(const std::vector<reports::Message>& messages,
                          std::uint64_t count) {
  return absl::StrCat(count, " messages within one second stopped the run; ",
                      DescribeTraffic(messages, count),
                      ". Does a handler forward messages that it has already "
                      "seen, or send a new request for every response?");
}

}  // namespace wringer::sim::maelstrom
