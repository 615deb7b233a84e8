// The public header for testing your own C++ code in the simulator.
// docs/how-to/cpp.md is the tutorial.
//
//   void Server(wringer::Node& node) { ... node.Receive() ... }
//
//   int main(int argc, char** argv) {
//     return wringer::Simulation("echo").Servers(3, Server).Main(argc, argv);
//   }
#ifndef WR_SIM_SYSTEMS_LIBRARY_WRINGER_H_
#define WR_SIM_SYSTEMS_LIBRARY_WRINGER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sim/harness/workloads/store.h"
#include "sim/systems/library/node.h"

namespace wringer {

// A key-value client, and the two kinds of error that its requests can return.
using sim::NoEffect;
using sim::Store;
using sim::UnknownEffect;

// A system under test: the code of its servers and clients, and what must be
// true in the end.
class Simulation {
 public:
  // The code of a node. It runs on a fiber at every boot of the node.
  using Body = std::function<void(Node&)>;

  // `name` appears in reports and in scenario files.
  explicit Simulation(std::string name) { parts_.name = std::move(name); }

  // The counts are defaults for cluster.nodes and workload.clients. Shrinking
  // tries fewer, so ask Node::servers() instead of assuming the count.
  Simulation& Servers(std::uint32_t count, Body body);
  // Clients start with the load, and are stopped after the faults. They never
  // crash.
  Simulation& Clients(std::uint32_t count, Body body);
  // Instead of Clients, for a key-value store: Wringer generates the operations
  // of [workload], and reads all data from every node in the end. `connect`
  // runs on the client's fiber, and gets the servers to contact, the preferred
  // one first.
  using Connect =
      std::function<std::unique_ptr<Store>(Node&, std::vector<NodeId> servers)>;
  Simulation& StoreClients(std::uint32_t count, Connect connect);

  // The servers catch the exceptions of failed disk calls, so fuzzing may
  // inject I/O errors without --beyond.
  Simulation& HandlesDiskErrors() {
    parts_.handles_disk_errors = true;
    return *this;
  }

  // `holds` must become true within run.settle (5 s) after the faults have
  // ended and the clients have stopped. It gets the object of
  // Node::Shared<T>().
  template <typename T>
  Simulation& InTheEnd(std::string name, std::function<bool(const T&)> holds) {
    parts_.ends.push_back({std::move(name), [holds](SharedObjects& shared) {
                             return holds(shared.Get<T>());
                           }});
    return *this;
  }

  // The calls of Node::Begin must be linearizable with the model `T`. A
  // default-constructed T is the initial state, and states can be copied and
  // compared with <. `std::string Step(const Call&)` changes the state, and
  // returns what the call must return. `std::string Text() const` describes it.
  // An optional `static std::string Partition(const Call&)` splits the history
  // into parts that never affect each other.
  template <typename T>
  Simulation& Model() {
    parts_.new_model = [] { return std::make_unique<StatesOf<T>>(); };
    return *this;
  }

  // The command line: run, sweep, fuzz, replay, verify, shrink, explain,
  // scenario and serve. Returns the exit code.
  int Main(int argc, char** argv) const;

  // For unit tests: runs `fuzz` with the seeds 1 to `seeds`, or only
  // $WRINGER_SEED, until a run fails. `scenario` is TOML without `format` and
  // `name`. Returns "" if `fuzz` would pass. Otherwise returns the seed and the
  // summary, with the shrunk failure and the path of its report, which stays
  // below $WRINGER_OUT or the temporary directory. $WRINGER_RERUNS is --reruns.
  //
  // The search runs in a child process. If it passes, each run is repeated in
  // this one, so the caller sees what the nodes write to captured variables. A
  // failed GoogleTest assertion fails the run.
  std::string FirstFailure(std::uint64_t seeds, Slice scenario = "") const;
  // Like `sweep`: generates no faults, and varies no settings.
  std::string FirstFailureAsWritten(std::uint64_t seeds, Slice scenario) const;

  struct End {
    std::string name;
    std::function<bool(SharedObjects&)> holds;
  };
  struct Parts {
    std::string name;
    std::uint32_t servers = 0;
    std::uint32_t clients = 0;
    Body server;
    Body client;
    Connect store;
    bool handles_disk_errors = false;
    std::vector<End> ends;
    std::function<std::unique_ptr<ModelStates>()> new_model;  // may be null
    // Whether an assertion of the unit test has failed; null outside a test.
    std::function<bool()> test_has_failed;
  };

 private:
  Parts parts_;
};

}  // namespace wringer

#endif  // WR_SIM_SYSTEMS_LIBRARY_WRINGER_H_
