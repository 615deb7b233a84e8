// Sends one index command (IndexCommand, engine/query/index.h) to all groups.
// If the command creates an index, the runner also builds it, step by step, in
// all groups in parallel. Clients can read and write during the build.
//
// If the runner stops before the index is complete, each group finishes its own
// part (engine/replica/index_builder.h).
//
// This class never yields: it uses only handlers.
#ifndef WR_ENGINE_CLIENT_INDEX_RUNNER_H_
#define WR_ENGINE_CLIENT_INDEX_RUNNER_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/group.h"
#include "engine/client/operation.h"
#include "engine/client/query_runner.h"
#include "engine/query/index.h"

namespace wringer::client {

class IndexRunner final {
 public:
  // One line for each existing index, such as
  // "by_city on user:* field city   complete".
  using Done =
      absl::AnyInvocable<void(absl::StatusOr<std::vector<std::string>> lines)>;

  // `groups` must outlive the runner.
  IndexRunner(query::IndexCommand command, wire::WriteLevel level,
              GroupAccess* groups);

  // All operations use the id `op`, which must not be used elsewhere. `done` is
  // called once, in a later event, and may delete the runner. If the command
  // failed, the status is
  //   kAlreadyExists       another index has this name
  //   kNotFound            there is no index with this name
  //   kResourceExhausted   there are too many indexes
  //   kUnavailable         a group does not respond, or a disk is almost full
  //   kUnimplemented       the replication model has no indexes
  void Start(OpId op, Done done);
  void OnCompleted(const Completion& completion);

 private:
  void Send(GroupId group, const query::IndexCommand& command);
  void Finish(const absl::Status& status);
  std::vector<std::string> DescribeIndexes() const;

  query::IndexCommand command_;
  const wire::WriteLevel level_;
  GroupAccess* const groups_;
  OpId op_;
  Done done_;
  std::size_t unfinished_groups_ = 0;  // groups that have not finished
  bool any_group_executed_ = false;    // a group has executed the command
  // The indexes of each group.
  std::map<GroupId, std::vector<query::Index>> indexes_;
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_INDEX_RUNNER_H_
