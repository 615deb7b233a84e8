// What all parts of one server share: its node, its log output, and the bug
// that is switched on.
//
// A server stops in one of two ways. A std::runtime_error is an I/O error or a
// corrupt file: the server exits, and its supervisor starts it again. A
// std::logic_error is a failed assertion, which fails the run.
#ifndef WR_TESTS_BENCH_SEARCH_SERVER_PROCESS_H_
#define WR_TESTS_BENCH_SEARCH_SERVER_PROCESS_H_

#include <cstdint>
#include <stdexcept>

#include "absl/strings/str_cat.h"
#include "sim/systems/library/node.h"

namespace raftkv {

using wringer::kMillisecond;
using wringer::kNoNode;
using wringer::Nanos;
using wringer::Node;
using wringer::NodeId;
using wringer::NodeName;
using wringer::Slice;

using Index = std::uint64_t;
using Term = std::uint64_t;

enum class Bug : std::uint8_t {
  kNone,
#define BUG(enumerator, name) enumerator,
#include "tests/bench/search/server/bugs.def"
#undef BUG
};

struct Process {
  Node& node;
  Bug bug;

  bool Has(Bug planted) const { return bug == planted; }

  template <typename... Parts>
  void Info(const Parts&... parts) const {
    node.Log(absl::StrCat("INFO ", parts...));
  }
  template <typename... Parts>
  void Warn(const Parts&... parts) const {
    node.Log(absl::StrCat("WARN ", parts...));
  }
};

template <typename... Parts>
[[noreturn]] void Exit(const Parts&... parts) {
  throw std::runtime_error(absl::StrCat(parts...));
}

template <typename... Parts>
[[noreturn]] void Panic(const Parts&... parts) {
  throw std::logic_error(absl::StrCat("panic: ", parts...));
}

}  // namespace raftkv

#endif  // WR_TESTS_BENCH_SEARCH_SERVER_PROCESS_H_
