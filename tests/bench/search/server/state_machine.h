// The replicated state: keys with their values, and the client sessions that
// make a repeated command take effect only once.
#ifndef WR_TESTS_BENCH_SEARCH_SERVER_STATE_MACHINE_H_
#define WR_TESTS_BENCH_SEARCH_SERVER_STATE_MACHINE_H_

#include <map>
#include <string>

#include "tests/bench/search/server/wire.h"

namespace raftkv {

class StateMachine {
 public:
  explicit StateMachine(const Process& process) : process_(process) {}

  // Returns "" if the key has no value.
  std::string Get(const std::string& key) const;
  // Returns the result, or null if the session has moved on to a later command.
  const std::string* Apply(const Command& command);
  // Applies the first entry of a leader.
  void BeginTerm();

  std::string Serialize() const;
  void Restore(Slice bytes);

 private:
  struct Session {
    std::uint64_t sequence = 0;
    std::string result;
  };

  std::string Execute(const Command& command);

  const Process& process_;
  std::map<std::string, std::string> values_;
  std::map<std::uint64_t, Session> sessions_;
};

}  // namespace raftkv

#endif  // WR_TESTS_BENCH_SEARCH_SERVER_STATE_MACHINE_H_
