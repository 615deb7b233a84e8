// The namespaces of one node, and the way to start programs in them.
//
// A sandbox has its own user, PID, mount, network, UTS and IPC namespaces, so
// process ids repeat from run to run, and no real network is in reach. Its
// process 1 never runs code of its own. It keeps the namespaces alive, and the
// supervisor injects syscalls into it.
#ifndef WR_SIM_LINUX_HOST_SANDBOX_H_
#define WR_SIM_LINUX_HOST_SANDBOX_H_

#include <linux/filter.h>
#include <sys/stat.h>
#include <sys/types.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/linux/host/descriptor.h"
#include "sim/linux/host/root_plan.h"
#include "sim/linux/host/shared_page.h"
#include "sim/linux/host/tracee.h"

namespace wringer::sim::guest {

struct SandboxPlan {
  std::string host_name{};
  std::string working_directory{};
  std::vector<RootSetupStep> root_steps{};
  std::vector<sock_filter> seccomp_filter{};  // it must trap execve
  int last_pid = 1;  // the first command gets the process id after this one
  std::optional<Container> container{};  // if `root_steps` is planned for one
  // Set if the root is reused: the earlier sandbox's root_created_at.
  std::optional<timespec> root_created_at{};
};

// The source of a node's mounts. A sweep finds the memory of each node by it
// (triage/worker_memory.h).
inline std::string MountLabel(const std::string& host_name) {
  return "wringer:" + host_name;
}

// A copy of descriptor `number` of the process `pidfd`; invalid if there is no
// such descriptor.
Descriptor CopyDescriptor(const Descriptor& pidfd, int number);
Descriptor OpenProcess(pid_t process);

// What a guest gets in place of this entry of the kernel's auxiliary vector.
std::uint64_t AuxiliaryValueForGuests(const Elf64_auxv_t& entry);

class Sandbox {
 public:
  // kFailedPrecondition, with a remedy, if the machine does not allow it.
  // REQUIRES: a TracingScope exists.
  static absl::StatusOr<std::unique_ptr<Sandbox>> Start(
      const SandboxPlan& plan);
  // REQUIRES: all other processes of the sandbox were reaped.
  ~Sandbox();

  // A process whose next step is to execute `program`, and the supervisor's
  // ends of its pipes.
  struct Shell {
    Tracee tracee;
    Descriptor input{};
    Descriptor input_reader{};  // while it is open, no write raises SIGPIPE
    Descriptor output{};
    Descriptor errors{};
  };
  absl::StatusOr<Shell> StartShell(const std::string& program,
                                   const std::vector<std::string>& arguments,
                                   const std::vector<std::string>& environment);

  // Makes process 1 wait for its children that have ended. Their CPU time then
  // counts as that of the supervisor's children once the sandbox is destroyed.
  void ReapOrphans();
  // The host's id of process 1.
  pid_t host_pid() const { return init_.id(); }

  // Call it at the end of a successful execve. Maps the SharedPage, makes our
  // vDSO the program's, hides the real CPU, and replaces the 16 bytes of
  // AT_RANDOM.
  void PrepareProgram(Tracee& tracee, Slice random_bytes) const;
  SharedPage& shared_page() const { return *shared_page_; }

  // Connects a new Unix stream socket of a guest to the supervisor, and returns
  // the supervisor's end, which does not block.
  Descriptor ConnectToSupervisor(const Descriptor& socket) const;

  // ---- the files of the guests ----
  // Guests can replace any name with a link. So these resolve paths inside the
  // node's root, and nothing else may turn such a path into one of the host.
  //
  // Like open(). Invalid on an error, which errno has. Use O_PATH or O_EXCL,
  // because the file may be a FIFO.
  Descriptor Open(const std::string& path, int flags, mode_t mode = 0) const;
  // Open for reading; invalid unless it is a regular file.
  Descriptor OpenRegular(const std::string& path) const;
  // At most 256 MiB of a regular file; otherwise "".
  std::string ReadFile(const std::string& path) const;
  // The names in a directory, sorted.
  std::vector<std::string> ListDirectory(const std::string& path) const;
  // These do nothing on an error. The directory is writable for all.
  void MakeDirectory(const std::string& path) const;
  void MakeLink(const std::string& target, const std::string& path) const;
  void ReplaceFile(const std::string& path, Slice text) const;
  void Remove(const std::string& path) const;
  // Numbers the file systems that belong to this sandbox from 1; 0 for others.
  int NumberOfDevice(dev_t device) const;
  bool IsProcfs(dev_t device) const { return device == procfs_device_; }
  // Follows symbolic links as the guests do. Nothing if there is no such file.
  // `flags` may be O_NOFOLLOW.
  std::optional<struct stat> Stat(const std::string& path, int flags = 0) const;

  // Null if the node has no image.
  const Container* container() const {
    return container_ ? &*container_ : nullptr;
  }
  // The guest path (node_files.h) of a path of this node; "" if it belongs to
  // the image.
  std::string GuestPathOf(const std::string& path) const;
  // Call it before a file of the image may change. An unprivileged overlay
  // keeps the inode number of a changed file only while the kernel caches it.
  void PinInode(const std::string& path);
  // The real time of the first start with this root.
  timespec root_created_at() const { return root_created_at_; }
  // True if the real `time` is at or after root_created_at().
  bool IsAfterRootCreation(const timespec& time) const;

 private:
  explicit Sandbox(Tracee init) : init_(init) {}
  absl::Status SetUp(const SandboxPlan& plan);
  // The directory of an absolute path, and its last component.
  std::pair<Descriptor, std::string> OpenParent(const std::string& path) const;

  Tracee init_;
  std::optional<Container> container_;
  std::map<ino_t, Descriptor> pinned_inodes_;
  timespec root_created_at_{};
  Descriptor shared_file_;
  char* shared_mapping_ = nullptr;
  SharedPage* shared_page_ = nullptr;
  Descriptor listener_;  // listens in the sandbox's network namespace
  Descriptor root_;
  std::vector<dev_t> devices_;
  dev_t procfs_device_ = 0;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_SANDBOX_H_
