// A server: it takes the requests of clients, drives Raft, applies the log and
// takes snapshots. Followers serve clients too, with the help of the leader.
#ifndef WR_TESTS_BENCH_SEARCH_SERVER_SERVER_H_
#define WR_TESTS_BENCH_SEARCH_SERVER_SERVER_H_

#include "tests/bench/search/server/process.h"

namespace raftkv {

// Runs the server, and restarts it whenever it exits. Never returns.
void Supervise(Node& node, Bug bug);

}  // namespace raftkv

#endif  // WR_TESTS_BENCH_SEARCH_SERVER_SERVER_H_
