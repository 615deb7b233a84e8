// Remembers which files outside the traced directory have unsynced bytes,
// because the program may move them into the directory later.
#ifndef WR_SIM_LINUX_TRACER_OUTSIDE_FILES_H_
#define WR_SIM_LINUX_TRACER_OUTSIDE_FILES_H_

#include <sys/stat.h>

#include <cstdint>
#include <map>

namespace wringer::sim {

class OutsideFiles {
 public:
  enum class State : std::uint8_t {
    kSynced,        // all bytes are synced, or the file is unchanged
    kUnsynced,      // none of its bytes are synced
    kPartlySynced,  // some of its bytes are synced
    kMapped,        // its bytes may change without a call
  };

  // Only files on the device of the directory can be moved into it.
  void set_device(dev_t device) { device_ = device; }
  bool IsOnDevice(const struct stat& file) const {
    return file.st_dev == device_;
  }
  bool CanMoveIn(const struct stat& file) const {
    return S_ISREG(file.st_mode) && IsOnDevice(file);
  }

  // `file` is the result of stat() before the call. REQUIRES: CanMoveIn(file).
  void NoteWrite(const struct stat& file, bool synced);
  void NoteMapping(const struct stat& file);
  void NoteSync(const struct stat& file);
  void NoteSyncOfAll();

  State StateOf(const struct stat& file) const;

 private:
  dev_t device_ = 0;
  std::map<ino_t, State> states_;  // all but kSynced
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_OUTSIDE_FILES_H_
