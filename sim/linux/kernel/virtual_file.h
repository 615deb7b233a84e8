// Files whose behaviour the supervisor supplies: sockets of the simulated
// network, timers, and the output of commands.
//
// The guest has a real descriptor for each, a Unix socket or a pipe whose other
// end is ours. So dup, fork, close, poll and epoll need no simulation. The
// supervisor keeps no table of descriptors: it copies one, and looks up its
// inode.
#ifndef WR_SIM_LINUX_KERNEL_VIRTUAL_FILE_H_
#define WR_SIM_LINUX_KERNEL_VIRTUAL_FILE_H_

#include <sys/stat.h>

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "sim/linux/host/descriptor.h"
#include "sim/linux/kernel/thread.h"
#include "sim/linux/kernel/transfer.h"
#include "sim/linux/tracer/directory_mirror.h"

namespace wringer::sim::guest {

class VirtualFile;

// What a descriptor of a guest refers to now.
struct OpenFile {
  OpenFile(const Thread& thread, int number);

  bool valid() const { return descriptor_copy.valid(); }
  bool IsBlocking() const;
  template <typename T>
  T* As() const {
    return dynamic_cast<T*>(virtual_file);
  }
  // For a syscall that would block: returns EAGAIN, EINTR or the bytes
  // transferred so far, or blocks until `events`. `flags` may have
  // MSG_DONTWAIT.
  Outcome Wait(Thread& thread, short events, int flags = 0);

  Descriptor descriptor_copy;
  struct stat status{};
  VirtualFile* virtual_file = nullptr;  // null for a file of the real kernel
};

class VirtualFile {
 public:
  virtual ~VirtualFile() = default;

  // By default they fail with EINVAL.
  virtual Outcome Read(Thread& thread, OpenFile& file, const IoTransfer& into);
  virtual Outcome Write(Thread& thread, OpenFile& file, const IoTransfer& from);
  // The last descriptor is closed. `unread`: bytes were waiting in it.
  virtual void OnClosed(bool /*unread*/) {}
  virtual void OnSignal(const Process&) {}
  // True if what is written here goes to the node's log.
  virtual bool IsLogOutput() const { return false; }

  // Identifies the guest's real descriptor.
  const FileKey& key() const { return key_; }
  // Counts the node's virtual files from 1, in the order of their creation.
  std::uint64_t serial() const { return serial_; }

 protected:
  // ---- what poll and epoll say about the guest's socket ----
  void MakeReadable();
  static void MakeUnreadable(const OpenFile& file);
  // Fills the guest's send buffer, which is as small as possible.
  void MakeUnwritable(const OpenFile& file);
  void MakeWritable();

  Descriptor supervisor_end_;

 private:
  friend class VirtualFiles;
  bool writable_ = true;
  FileKey key_;
  std::uint64_t serial_ = 0;
  int original_descriptor_ = -1;  // of the guest's descriptor, before any dup
};

class VirtualFiles {
 public:
  VirtualFiles();

  // Makes the thread's call return a new descriptor for `file`. `flags` may
  // have O_NONBLOCK and O_CLOEXEC. Returns the descriptor, or an error.
  std::int64_t Open(Thread& thread, std::unique_ptr<VirtualFile> file,
                    int flags);
  // `reader` is the read end of a pipe to which guests write.
  void AddPipe(Descriptor reader, std::unique_ptr<VirtualFile> file);
  // Takes over the reads and writes of a regular file until the node stops.
  void AddRegular(Descriptor real, std::unique_ptr<VirtualFile> file) {
    AddPipe(std::move(real), std::move(file));  // epoll ignores such a file
  }

  VirtualFile* Find(const struct stat& status) const;
  // The open files of type T, the oldest first.
  template <typename T>
  std::vector<T*> All() const {
    std::vector<T*> all;
    for (const auto& [serial, file] : files_) {
      if (T* match = dynamic_cast<T*>(file.get())) all.push_back(match);
    }
    return all;
  }
  // Closes our end, so that the guest's socket shows POLLHUP permanently. With
  // `error`, it also shows POLLERR until SO_ERROR is read.
  void HangUp(const Kernel& kernel, VirtualFile& file, bool error);
  // Notifies and destroys the files that guests have closed, the oldest first.
  void RemoveClosed();
  void NoteSignal(const Process& process);

 private:
  void Add(const struct stat& status, Descriptor end,
           std::unique_ptr<VirtualFile> file);

  Descriptor hang_up_epoll_;  // an epoll instance with all our ends
  // The files without our end, and an epoll instance with their guests'
  // sockets. Such a socket is ready until it is closed, and then disappears.
  std::set<std::uint64_t> hung_up_serials_;
  Descriptor still_open_epoll_;
  // By serial number.
  std::map<std::uint64_t, std::unique_ptr<VirtualFile>> files_;
  std::map<FileKey, VirtualFile*> by_key_;
  std::uint64_t last_serial_ = 0;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_KERNEL_VIRTUAL_FILE_H_
