// The directory of one node. Stores which node it belongs to, and makes sure
// that only one process uses it.
//
//   node.id     the identity: two copies, written alternately, so that a crash
//               during a write leaves one intact
//   lock        contains the id of the process that uses the directory. That
//               process locks this file and the directory
//   node.toml   options, edited by people
//   secret      proves to other nodes that this one belongs to the cluster; it
//               has several lines while it is replaced (posix/network.h)
//   users, users-declared   see users/user_store.h
//   committed   a log entry that is known to be committed, see WriteCommitHint;
//               further groups use g3-committed, ...
//   exported    exists once the node must not run again, see SetExported
//   importing   exists while `deploy` imports a backup; clients are refused
//   lost        exists if the node was created for a cluster that has data.
//               Its empty logs then mean missing data, not a new cluster
//   g3-served   like `has_served` (see below) for group 3; the same for other
//               groups. Group 2 uses the flag in node.id instead
//   origin      inode and creation time of node.id, see DetectRestoredCopy
//   stamp       its own inode and creation time, see RenewStamp
//   probe       synced every few seconds, to notice a disk that hangs
//   removed     exists once the node knows that it was removed from its cluster
//   split_at    how the keys are divided among groups, see StoreSplitKeys
//   settings    other settings that decide how the data is read, see
//               stored_settings.h
//   witness     exists if the node has ever been a witness, so it lacks data
//   g2/log, g2/data    the replica of the data group
//
// node.id has one copy at offset 0 and one at 4096. Each is, little-endian:
//   magic "WRID" · format u32 · version u64 · cluster u64 · node u32 · starts
//   u32 · flags u8 · CRC-32C u32 of the preceding bytes
// Flags: 1 = `has_served`; 2 = the replication model is "quorum", not "raft".
// The format is normally 1. It is 2 if flag 2 is set, so that an older wringerd
// refuses the directory.
//
// `start_count` counts the starts of the node. It can repeat after a restore
// from a backup, so no code may rely on it being unique. `has_served` is true
// once the node may have promised something to other nodes or clients. While
// `has_served` is false, an empty log is expected. If it is true, an empty log
// means that the node has lost its data, and it does not vote until it has
// caught up.
#ifndef WR_ENGINE_SERVER_DAEMON_DATA_DIR_H_
#define WR_ENGINE_SERVER_DAEMON_DATA_DIR_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/posix/small_files.h"

namespace wringer::daemon {

struct Identity {
  // Version of this copy. The copy with the higher version is valid.
  std::uint64_t version = 0;
  std::uint64_t cluster = 0;
  NodeId node;
  std::uint32_t start_count = 0;
  bool has_served = false;
  std::string model = "raft";  // or "quorum"; never changes
  bool operator==(const Identity&) const = default;
};

std::string EncodeIdentity(const Identity& identity);
// Returns kDataLoss if the bytes are corrupt, and kFailedPrecondition if a
// newer wringerd wrote them.
absl::StatusOr<Identity> DecodeIdentity(Slice bytes);

// A marker file is an empty file in the directory of a node. It is durable when
// CreateMarkerFile returns.
absl::Status CreateMarkerFile(const std::string& dir, Slice name);
bool HasMarkerFile(const std::string& dir, Slice name);

// If the replica in `group_dir` had executed entries that its group has lost,
// returns the suffix of the directories that keep them, such as ".damaged"
// (replica/quarantine.h). Otherwise returns "". Blocks on the disk.
std::string DivergedSuffix(const std::string& group_dir);

// The initial contents of a new node's directory.
struct NewNode {
  Identity identity;
  std::string options;  // node.toml
  std::string secret;   // equal on all nodes of the cluster
};

// Reads the identity. Works while a process uses the directory.
absl::StatusOr<Identity> ReadIdentity(const std::string& dir);
absl::StatusOr<std::string> ReadSecret(const std::string& dir);

// See the fields of ReplicaOptions with the same names. In the file, each is
// followed by a CRC-32C of all bytes before. Older versions have only the
// first.
struct CommitHint {
  LogPosition committed;
  LogIndex known_durable;
};

// Writes a hint that an entry of the group's log is committed. After a restart
// the node can then execute the log up to the entry, and answer reads, without
// a leader. The hint is not synced. If it is lost, the node executes these
// entries later, and cannot notice that its log has lost its end. Any thread
// may call this function.
void WriteCommitHint(const std::string& dir, GroupId group,
                     const CommitHint& note);
// Returns zeros if there is no valid hint.
CommitHint ReadCommitHint(const std::string& dir, GroupId group);

// Replaces the file `stamp` by a new file whose text is its own inode number
// and creation time. This lets DetectRestoredCopy detect a restore into the
// existing directory, for example by rsync, which may keep the inode of
// node.id. Such a restore brings back the text of an old stamp, so the text no
// longer matches the file. chown and mv do not cause a mismatch. Call it only
// after DetectRestoredCopy. Any thread may call this function.
void RenewStamp(const std::string& dir);

class DataDir {
 public:
  // Creates the directory if it does not exist, and writes the files into it.
  // Returns kFailedPrecondition if the directory has other files than those
  // that an interrupted Format leaves.
  static absl::Status Format(const std::string& path, const NewNode& node);
  // Returns kFailedPrecondition, with the reason, if the directory has no
  // readable node.id or another process uses it.
  static absl::StatusOr<std::unique_ptr<DataDir>> Open(const std::string& path);
  static bool IsFormatted(const std::string& path);
  DataDir(const DataDir&) = delete;
  DataDir& operator=(const DataDir&) = delete;

  const std::string& path() const { return path_; }
  const Identity& identity() const { return identity_; }
  // Both changes are durable when these functions return.
  absl::Status IncrementStartCount();
  absl::Status SetHasServed();
  // Detects whether the directory was copied since the last start, for example
  // restored from a backup. The data of a copy may be out of date. A copied
  // file is recognized by its different inode and creation time. If the
  // directory is a copy and `has_served` is true, this function puts a marker
  // file into each log directory (log_store/meta_cell.h). The replica then
  // catches up from the other nodes before it votes. A disk snapshot keeps the
  // inodes, so after restoring a snapshot the operator must create the marker
  // in g2/log. Call it before the replica starts.
  absl::Status DetectRestoredCopy();
  bool is_restored_copy() const { return is_restored_copy_; }
  // When the node first started with this copy of the directory, in
  // milliseconds of Unix time; 0 if that is not known.
  std::int64_t FirstStartMs() const;
  // Returns kInvalidArgument if the node has already served with another value
  // of the option `split_at`.
  absl::Status CheckSplitKeys(const std::string& split_at) const;
  // Checks the option `split_at`, and stores it.
  absl::Status StoreSplitKeys(const std::string& split_at);

  // Marks the node so that it never runs again. An export executes log entries
  // that the other nodes of the cluster may never have committed.
  absl::Status SetExported() const {
    return CreateMarkerFile(path_, "exported");
  }
  static bool IsExported(const std::string& path) {
    return HasMarkerFile(path, "exported");
  }

 private:
  DataDir(std::string path, posix::Fd dir, posix::Fd lock,
          const Identity& identity)
      : path_(std::move(path)),
        dir_(std::move(dir)),
        lock_(std::move(lock)),
        identity_(identity) {}
  absl::Status WriteIdentity();

  const std::string path_;
  const posix::Fd dir_;
  const posix::Fd lock_;
  Identity identity_;
  bool is_restored_copy_ = false;
};

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_DATA_DIR_H_
