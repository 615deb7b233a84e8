// The services that nodes may build on (see "services" in the documents of
// jepsen-io/maelstrom). Each is as weak as its name allows, so that a program
// that relies on more fails.
//
//   lin-kv   a linearizable store: read, write, cas
//   seq-kv   a sequentially consistent one: a request that changes nothing may
//            use any state that is not older than the last one its node has
//            seen
//   lww-kv   five replicas that gossip; the write with the later timestamp wins
//   lin-tso  ts: increasing integers
#ifndef WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_SERVICES_H_
#define WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_SERVICES_H_

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "engine/base/random.h"
#include "sim/systems/maelstrom/protocol/message.h"

namespace wringer::sim::maelstrom {

inline constexpr Slice kServiceNames[] = {"lin-kv", "seq-kv", "lww-kv",
                                          "lin-tso"};

class Services {
 public:
  explicit Services(std::uint64_t seed)
      : random_(seed, PurposeId("maelstrom.services")) {}

  // Returns the body of the reply. REQUIRES: request.dest is in kServiceNames.
  std::string HandleRequest(const Envelope& request);

 private:
  // Keys and values are canonical JSON.
  struct Outcome {
    std::string reply;  // the members of the body, without in_reply_to
    std::optional<std::string> written_value{};
  };
  struct TimestampedValue {
    std::uint64_t time = 0;
    std::string value;
    auto operator<=>(const TimestampedValue&) const = default;
  };
  struct Replica {
    std::uint64_t clock = 0;
    std::map<std::string, TimestampedValue> values;
  };

  // `value` is null if the key has none.
  static Outcome Apply(const Json& body, const std::string* value);
  std::string ReplyMembers(const Envelope& request);
  std::string ServeLinKv(const std::string& key, const Json& body);
  std::string ServeSeqKv(const std::string& key, const Envelope& request);
  std::string ServeLwwKv(const std::string& key, const Json& body);

  RandomStream random_;
  std::uint64_t next_timestamp_ = 0;
  std::map<std::string, std::string> lin_kv_values_;
  // seq-kv: each change begins a new state.
  std::uint64_t newest_state_ = 0;
  std::map<std::string, std::map<std::uint64_t, std::string>> seq_kv_versions_;
  std::map<std::string, std::uint64_t> state_seen_;  // by node
  std::array<Replica, 5> lww_replicas_;
};

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_SERVICES_H_
