// A disk outside any simulated world: calls return at once, and its own clock
// jumps over every wait. For tests, tools, and oracles that recover a copy of a
// node's durable state.
#ifndef WR_SIM_WORLD_DISK_UNTIMED_DISK_H_
#define WR_SIM_WORLD_DISK_UNTIMED_DISK_H_

#include <memory>
#include <string>
#include <vector>

#include "engine/env/file_system.h"
#include "sim/world/disk/sim_disk.h"
#include "sim/world/disk/sim_file_system.h"

namespace wringer::sim {

class UntimedDisk {
 public:
  explicit UntimedDisk(const DiskOptions& options);
  ~UntimedDisk();

  SimDisk& disk() { return *disk_; }
  // Returns a file system on this disk. A crash makes it invalid, so call Mount
  // again after each crash. It must not outlive this object.
  std::unique_ptr<SimFileSystem> Mount();

  Nanos now() const;
  // Advances the clock. On the way, the disk writes unsynced changes in the
  // background, as the kernel would.
  void AdvanceTo(Nanos at);
  // Number of waits so far, and CPU time charged.
  std::uint64_t wait_count() const;
  Nanos cpu_time() const;
  // Called at the start of every wait, before time passes: a test may crash
  // the disk in the middle of a request.
  void set_on_wait(void (*hook)(void* object), void* object);
  // The calls that were made on a file system after it had become invalid.
  const std::vector<std::string>& defects() const;

 private:
  struct Clock;
  class Host;
  class Caller;

  std::shared_ptr<Clock> clock_;
  std::unique_ptr<SimDisk> disk_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_UNTIMED_DISK_H_
