// Failed logins and refused commands, for ACL LOG, INFO and the metrics.
#ifndef WR_ENGINE_SERVER_GATEWAY_USERS_DENIALS_H_
#define WR_ENGINE_SERVER_GATEWAY_USERS_DENIALS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "engine/base/types.h"

namespace wringer::gateway {

struct Denial {
  std::string reason;  // as in Redis: "auth", "command" or "key"
  std::string command;
  std::string user;
  std::string address;  // of the client that was refused last
  Nanos at = 0;         // on the monotonic clock
  std::uint64_t count = 1;
};

struct Denials {
  static constexpr std::size_t kMaxEntries = 128;

  // Equal denials share an entry, so that one client cannot displace all
  // others.
  void Add(Denial denial) {
    ++(denial.reason == "auth"  ? denied_logins
       : denial.reason == "key" ? denied_keys
                                : denied_commands);
    for (auto old = recent.begin(); old != recent.end(); ++old) {
      if (old->reason != denial.reason || old->command != denial.command ||
          old->user != denial.user) {
        continue;
      }
      denial.count += old->count;
      recent.erase(old);
      break;
    }
    recent.push_front(std::move(denial));
    if (recent.size() > kMaxEntries) recent.pop_back();
  }

  std::deque<Denial> recent;  // the newest first
  // Totals since the start, by reason.
  std::uint64_t denied_logins = 0;
  std::uint64_t denied_commands = 0;
  std::uint64_t denied_keys = 0;
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_USERS_DENIALS_H_
