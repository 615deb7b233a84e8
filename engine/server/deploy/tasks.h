// Tasks: actions that must run on the machine of a node. For a remote machine,
// ssh runs `wringer deploy task` there with the same arguments, so local and
// remote tasks use the same code.
//
//   look FOLDER METRICS       returns the state of the node, for DecodeState
//   why FOLDER [systemd]      returns the last line that the node has logged
//   format FOLDER NODE LOST   creates the directory. Input: the result of
//                             `pattern` (for a new cluster, an empty line),
//                             then node.toml. LOST is "lost" if the cluster
//                             already has data that this node lacks,
//                             else "new"
//   pattern FOLDER            returns node.id and secret, for a new node of the
//                             same cluster
//   certify FOLDER            stores small files, such as certificates. Input:
//                             a EncodeFileLine for each
//   users FOLDER              returns the file `users`, or "" if there is none
//   write FOLDER              stores node.toml (input); the node reloads it
//   ports ADDRESS...          returns the first address still in use after 3 s
//   start FOLDER [systemd]    stores node.toml (input) and starts the node
//   stop FOLDER [systemd]     stops the node and waits for it
//   order FOLDER ORDER        sends an admin command and returns the reply
//   clients FOLDER on|off     off: the node refuses clients, for an import
//   import FOLDER FILE        executes the commands in the input or, if there
//                             is none, in the file
//   backup FOLDER [PLACE]     writes FOLDER/backup and waits for it. PLACE is a
//                             point in the logs (BackupPosition); with it,
//                             only later changes are written
//   fetched FOLDER            removes FOLDER/backup
//   export FOLDER             writes FOLDER/saved.resp
//   move FOLDER WHY           renames the directory, if it exists, to
//                             FOLDER.WHY-N, and returns that name
#ifndef WR_ENGINE_SERVER_DEPLOY_TASKS_H_
#define WR_ENGINE_SERVER_DEPLOY_TASKS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/server/deploy/node_state.h"

namespace wringer::deploy {

// Carries out a task on this machine. `binary` is wringerd. Returns its result.
absl::StatusOr<std::string> DoTask(const std::vector<std::string>& words,
                                   const std::string& input,
                                   const std::string& binary);

// Like DoTask, but on `host` through ssh; on this machine if `host` is empty.
// Returns kUnavailable if ssh cannot reach the host.
absl::StatusOr<std::string> DoTaskOn(const std::string& host,
                                     const std::vector<std::string>& words,
                                     const std::string& input,
                                     const std::string& binary);

// Copies a file from a remote host.
absl::Status Fetch(const std::string& host, const std::string& from,
                   const std::string& to);

// One line of the input of the task `certify`.
std::string EncodeFileLine(Slice name, Slice text);

std::string EncodeState(const NodeState& state);
NodeState DecodeState(Slice text);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_SERVER_DEPLOY_TASKS_H_
