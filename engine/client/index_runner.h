// Gives one order for indexes (engine/query/index.h) to all groups. If it
// creates an index, the runner also builds it, step by step, in all groups at
// once. Clients read and write meanwhile.
//
// If the runner stops before the index is complete, each group builds its part
// to the end itself (engine/replica/index_builder.h).
//
// Handlers only, no fiber.
#ifndef WR_ENGINE_CLIENT_INDEX_RUNNER_H_
#define WR_ENGINE_CLIENT_INDEX_RUNNER_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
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
  // One line for each index that there is now, such as
  // "by_city on user:* field city   complete".
  using Done =
      absl::AnyInvocable<void(absl::StatusOr<std::vector<std::string>> lines)>;

  // `groups` must outlive the runner.
  IndexRunner(query::IndexOrder order, wire::WriteLevel level,
              QueryGroups* groups);

  // All operations get the number `op`, which nothing else uses. `done` is
  // called in a later event, once, and may delete the runner. If the order was
  // not carried out, the status is
  //   kAlreadyExists       another index has this name
  //   kNotFound            there is no index with this name
  //   kResourceExhausted   there are too many indexes
  //   kUnavailable         a group does not answer
  //   kUnimplemented       the replication model has no indexes
  void Start(OpId op, Done done);
  void OnCompleted(const Completion& completion);

 private:
  void Send(GroupId group, const query::IndexOrder& order);
  void Finish(const absl::Status& status);
  std::vector<std::string> Lines() const;

  query::IndexOrder order_;
  const wire::WriteLevel level_;
  QueryGroups* const groups_;
  OpId op_;
  Done done_;
  std::size_t open_ = 0;  // groups that have not finished
  bool found_ = false;    // a group has carried out the order
  // The indexes of each group.
  absl::btree_map<GroupId, std::vector<query::Index>> indexes_;
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_INDEX_RUNNER_H_
