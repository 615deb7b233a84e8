// Where a node keeps its replica of a group, and how it deletes it.
//
// A node may be a member of a group several times. Each time it begins with an
// empty replica, which has a number and a directory of its own:
//
//   /g2/log, /g2/data       replica 0 of group 2
//   /g2.deleted-0           an empty file: replica 0 is deleted
//   /g2.1/log, /g2.1/data   replica 1
//
// The empty file makes the deletion atomic. While that file is absent, replica
// 0 is intact. Once the file is durable, the directory is garbage; if the node
// crashes while removing the directory, the next start removes the rest. The
// file stays, so no number is used twice.
//
// Replica 0 may have voted and acknowledged entries, and a later replica does
// not remember that. So it starts like a replica that has lost its disk
// (`bootstrap` is false). It votes only after the group has accepted that it is
// empty (rule 7 in engine/replication/raft/raft.h).
#ifndef WR_ENGINE_NODE_REPLICA_DIR_H_
#define WR_ENGINE_NODE_REPLICA_DIR_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/env/file_system.h"
#include "engine/replica/contract/options.h"

namespace wringer::node {

class ReplicaDir {
 public:
  // `options` are the options of replica 0. REQUIRES: the directories of its
  // log and its engine have the same parent directory, which contains nothing
  // else.
  explicit ReplicaDir(replica::ReplicaOptions options);

  // Reads which replicas are deleted. All functions that return a status may
  // yield, and may be called again if they fail.
  absl::Status Read(env::FileSystem* files);
  // The number of the present replica, which is the first one not deleted.
  std::uint32_t generation() const { return generation_; }
  // True if Read found the present replica's directory, or MarkCreated was
  // called.
  bool exists() const { return exists_; }
  // The options of the present replica.
  replica::ReplicaOptions options() const;
  // Call it before the present replica writes its first file.
  void MarkCreated() { exists_ = true; }

  // Durably marks the present replica as deleted. Does not remove its files.
  absl::Status MarkDeleted(env::FileSystem* files);
  // True if files of deleted replicas still exist.
  bool has_garbage() const { return !garbage_generations_.empty(); }
  absl::Status RemoveGarbage(env::FileSystem* files);

 private:
  std::string DirOf(std::uint32_t number) const;
  std::string DeletionMarkerOf(std::uint32_t number) const;

  const replica::ReplicaOptions base_options_;
  const std::string parent_;  // "/"
  const std::string name_;    // "g2"
  std::uint32_t generation_ = 0;
  bool exists_ = false;
  std::vector<std::uint32_t> garbage_generations_;  // numbers of replicas
};

}  // namespace wringer::node

#endif  // WR_ENGINE_NODE_REPLICA_DIR_H_
