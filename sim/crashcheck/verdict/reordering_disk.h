// A disk that finishes writes out of order, as any disk with a queue may. It
// shows an image file through FUSE, and a loop device turns that into a block
// device. A child process speaks the kernel's protocol (<linux/fuse.h>), which
// for a single file takes less code than binding libfuse would.
#ifndef WR_SIM_CRASHCHECK_VERDICT_REORDERING_DISK_H_
#define WR_SIM_CRASHCHECK_VERDICT_REORDERING_DISK_H_

#include <sys/types.h>

#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

namespace wringer::sim {

struct ReorderingDiskControl;

class ReorderingDisk {
 public:
  // Shows `image` at the new file `path`. kUnavailable: FUSE cannot be mounted.
  static absl::StatusOr<std::unique_ptr<ReorderingDisk>> Start(
      const std::string& image, const std::string& path);
  ~ReorderingDisk();
  ReorderingDisk(const ReorderingDisk&) = delete;
  ReorderingDisk& operator=(const ReorderingDisk&) = delete;

  // Holds back the writes that `start` causes, and lets later ones overtake
  // them. Blocks until no more arrive. They are finished at ReleaseWrites, or
  // when the disk was idle for a second, because somebody may be waiting for
  // them.
  void HoldWrites(absl::FunctionRef<void()> start);
  void ReleaseWrites();

 private:
  ReorderingDisk(std::string path, ReorderingDiskControl* control, pid_t server)
      : path_(std::move(path)), control_(control), server_(server) {}

  const std::string path_;
  ReorderingDiskControl* const control_;  // shared with the server
  const pid_t server_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_VERDICT_REORDERING_DISK_H_
