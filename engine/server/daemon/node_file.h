// node.toml: the settings of one real node. The tables [storage], [wal],
// [replication] and [overload] are the same as in scenario files:
//
//   listen.clients = "127.0.0.1:6379"
//
//   [replication.raft]
//   heartbeat = "50ms"  # how often a leader says that it is alive
#ifndef WR_ENGINE_SERVER_DAEMON_NODE_FILE_H_
#define WR_ENGINE_SERVER_DAEMON_NODE_FILE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/client/options.h"
#include "engine/design/design.h"
#include "engine/server/gateway/users/user.h"

namespace wringer::daemon {

struct ListenAddresses {
  std::string clients = "127.0.0.1:6379";
  std::string metrics = "127.0.0.1:9379";
  bool operator==(const ListenAddresses&) const = default;
};

// Names of PEM files. Without a certificate, nothing is encrypted. Encryption
// between nodes also needs `authority`.
struct TlsFiles {
  std::string certificate;
  std::string key;
  std::string authority;
  bool operator==(const TlsFiles&) const = default;
};

struct NodeFile {
  // Sets the defaults for a real server, which has more memory than a simulated
  // node.
  NodeFile();

  ListenAddresses listen;
  TlsFiles tls;
  std::string log = "info";
  // All nodes and their addresses for node-to-node traffic, such as
  // "n1=127.0.0.1:7379 n2=...". Empty for a cluster of one node.
  std::string members;
  // The first key of each group after the first; see groups.h. Never changes.
  std::string split_at;
  // The client addresses of all nodes, shown by CLUSTER SLOTS. May be empty.
  std::string announce;
  bool redirect = false;
  Nanos command_timeout = client::ClientOptions().deadline;
  std::string password;
  std::string users;
  std::uint32_t format = 0;
  settings::StorageSpec storage;
  wal::WalOptions wal;
  settings::ReplicationSpec replication;
  settings::OverloadSpec overload;

  std::string model() const;  // the replication model: "raft" or "quorum"
  bool operator==(const NodeFile&) const = default;
};

// Returns node.toml for a new node: every setting with an explanation. Omits
// the settings of engines and models that are not selected. A setting that has
// its default is a comment, so that an older wringerd, which may not know it,
// accepts the file. Exception: those that decide how the data is read.
std::string NodeFileText(const NodeFile& file);
// Parses `text` into `*file`. Returns kInvalidArgument if there are mistakes;
// the message lists each with its place in the file `name` and a remedy.
absl::Status ReadNodeFile(Slice text, Slice name, NodeFile* file);
// Reads "ann:read:secret bob:write(orders:,stock:):secret": bob may use only
// keys with these prefixes. Adds the default user with `password`. In the
// result, User::hashes has the password as it is written; see `Hashed` in
// users/passwords.h. Returns kInvalidArgument, with the remedy, if `text` is
// malformed.
absl::StatusOr<gateway::Users> ReadUsers(const std::string& text,
                                         const std::string& password = "");
// Returns `text` with each password replaced by the result of `replace`.
// REQUIRES: ReadUsers accepts `text`.
std::string ReplacePasswords(
    const std::string& text,
    absl::FunctionRef<std::string(Slice user, Slice password)> replace);
// The names of the settings whose values differ, except those of engines and
// models that neither file selects.
std::vector<std::string> DifferingSettings(const NodeFile& a,
                                           const NodeFile& b);

// Whether a node with the value `now` of replication.quorum.versions can read
// data that was written with `before`.
bool CanReadVersions(Slice now, Slice before);

struct UnsafeQuorumChange {
  std::string reason;  // follows the name of the node
  std::string remedy;
};
// Refuses new quorum settings with which reads could miss stored keys. A stored
// key may be on only `before.w` nodes. Settings with r + w <= n never guarantee
// that a read finds a write, so they are accepted if n does not change.
std::optional<UnsafeQuorumChange> CheckQuorumChange(
    const replication::QuorumOptions& before,
    const replication::QuorumOptions& now);

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_NODE_FILE_H_
