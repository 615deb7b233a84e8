// The client library. It repeats a command at one server after another, which
// is safe because of its session.
#ifndef WR_TESTS_BENCH_SEARCH_SERVER_CLIENT_H_
#define WR_TESTS_BENCH_SEARCH_SERVER_CLIENT_H_

#include <memory>
#include <vector>

#include "sim/systems/library/wringer.h"
#include "tests/bench/search/server/process.h"

namespace raftkv {

std::unique_ptr<wringer::Store> Connect(Node& node,
                                        std::vector<NodeId> servers);

}  // namespace raftkv

#endif  // WR_TESTS_BENCH_SEARCH_SERVER_CLIENT_H_
