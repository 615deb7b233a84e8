// Env: all interfaces through which a node reaches the outside world.
//
// Code that runs both in the simulator and on real nodes reads clocks, opens
// files, sends messages and gets random numbers only through these. All
// pointers are non-null. They belong to the simulator or to posix::World, and
// are valid until the node stops or crashes.
#ifndef WR_ENGINE_ENV_ENV_H_
#define WR_ENGINE_ENV_ENV_H_

#include "engine/base/random.h"
#include "engine/base/types.h"
#include "engine/env/clock.h"
#include "engine/env/fibers.h"
#include "engine/env/file_system.h"
#include "engine/env/message_bus.h"
#include "engine/env/trace.h"

namespace wringer::env {

// The node's processor. The simulator does not measure CPU time, because it
// would differ from run to run. So code reports how much time its work takes.
class Cpu {
 public:
  virtual ~Cpu() = default;
  // Adds `cost` to the CPU time of the current handler or fiber. The node is
  // busy for that long: its later events wait, and messages sent from now on
  // leave only after that time. Does nothing on a real node. Does not yield.
  virtual void Charge(Nanos cost) = 0;
};

struct Env {
  NodeId self;
  Clock* clock = nullptr;
  Fibers* fibers = nullptr;
  FileSystem* files = nullptr;
  MessageBus* bus = nullptr;
  Cpu* cpu = nullptr;
  Trace* trace = nullptr;
  // Seed of this node's random streams. It is the same after every restart:
  // pass the incarnation as `entity` to Stream() if a restart must not repeat
  // earlier values.
  std::uint64_t random_seed = 0;
  // A random number from the operating system (simulated: from the seed). It
  // differs at every start, even if the disk was wiped and the clock was set
  // back. Use it only to make ids unique; use Stream() for all other random
  // numbers.
  std::uint64_t entropy = 0;

  RandomStream Stream(std::uint64_t purpose, std::uint64_t entity = 0) const {
    return RandomStream(random_seed, purpose, self.value(), entity);
  }
};

}  // namespace wringer::env

#endif  // WR_ENGINE_ENV_ENV_H_
