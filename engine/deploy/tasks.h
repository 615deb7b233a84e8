// Tasks: actions that must run on the machine of a node. For a remote machine,
// ssh runs `wringer deploy task` there with the same arguments, so local and
// remote tasks use the same code.
//
//   look FOLDER METRICS            the state of the node, for DecodeState
//   why FOLDER [systemd]           the last line that it has logged
//   format FOLDER NODE LOST        creates the folder. Input: a pattern and
//                                  node.toml; LOST: the node existed before
//   pattern FOLDER                 what a new node of the same cluster needs
//   certify FOLDER                 stores certificates. Input: their text
//   write FOLDER                   input: node.toml. A running node reads it
//   ports ADDRESS...               the first one that stays in use for 3 s
//   start FOLDER [systemd]         input: node.toml
//   stop FOLDER [systemd]          waits until the node has stopped
//   order FOLDER ORDER             gives GROUP orders; the reply
//   import FOLDER FILE             executes the commands in the file
//   backup FOLDER                  waits until FOLDER/backup is complete
//   export FOLDER                  writes FOLDER/saved.resp
//   move FOLDER WHY                renames it; the new name, or nothing if it
//                                  does not exist
#ifndef WR_ENGINE_DEPLOY_TASKS_H_
#define WR_ENGINE_DEPLOY_TASKS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/deploy/node_state.h"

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

// Fetch copies a file from a remote host. SendTo runs a task on a remote host
// with `file` as its /dev/stdin.
absl::Status Fetch(const std::string& host, const std::string& from,
                   const std::string& to);
absl::StatusOr<std::string> SendTo(const std::string& host,
                                   const std::vector<std::string>& words,
                                   const std::string& file);

std::string EncodeState(const NodeState& state);
NodeState DecodeState(Slice text);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_DEPLOY_TASKS_H_
