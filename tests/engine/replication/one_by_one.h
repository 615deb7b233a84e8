// Splits messages with several receivers into one message per receiver.
#ifndef WR_TESTS_ENGINE_REPLICATION_ONE_BY_ONE_H_
#define WR_TESTS_ENGINE_REPLICATION_ONE_BY_ONE_H_

#include <vector>

#include "engine/replication/replicator.h"

namespace wringer::replication {

inline std::vector<Send> OneByOne(const std::vector<Send>& sends) {
  std::vector<Send> all;
  for (const Send& send : sends) {
    all.push_back({.to = send.to, .body = send.body, .promise = send.promise});
    for (const NodeId to : send.extra_receivers) {
      all.push_back({.to = to, .body = send.body, .promise = send.promise});
    }
  }
  return all;
}

}  // namespace wringer::replication

#endif  // WR_TESTS_ENGINE_REPLICATION_ONE_BY_ONE_H_
