// GROUP: commands for operators. `wringer deploy` sends them.
//
//   GROUP MEMBERS n1 n2 n4 [LEARNERS n5]   the nodes that vote from now on, and
//                                          those that only copy the data
//   GROUP LEADER [n2]                      transfers the leadership
//   GROUP BACKUP [place]                   writes all data to files in the
//                                          node's directory. With the log
//                                          position of an earlier backup as
//                                          `place`, it writes only the later
//                                          changes
//   GROUP RELOAD                           reads the secret and the
//                                          certificates again
//
// Only the leader accepts the first three. It replies when the work has
// started, not when it is finished.
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/server/gateway/connection.h"

namespace wringer::gateway {
namespace {

// The node with this name; 0 if the name is invalid.
NodeId NodeOfName(Slice name) {
  std::uint32_t number = 0;
  const bool valid = name.size() > 1 && name[0] == 'n' &&
                     absl::SimpleAtoi(name.substr(1), &number) &&
                     IsReplica(NodeId(number));
  return valid ? NodeId(number) : kNoNode;
}

}  // namespace

void Connection::HandleGroup(resp::Writer& out) const {
  if (!is_operator_) {
    return out.Error(
        "NOPERM GROUP requires a connection to admin.sock in the node's "
        "directory");
  }
  const std::string order = absl::AsciiStrToUpper(parser_[1]);
  std::vector<NodeId> nodes;
  std::vector<NodeId> learners;
  bool reads_learners = false;
  const bool backup = order == "BACKUP" && parser_.size() <= 3;
  for (std::size_t i = 2; i < parser_.size() && !backup; ++i) {
    if (order == "MEMBERS" && !reads_learners &&
        absl::AsciiStrToUpper(parser_[i]) == "LEARNERS") {
      reads_learners = true;
      continue;
    }
    const NodeId node = NodeOfName(parser_[i]);
    if (node == kNoNode) {
      return out.Error(absl::StrCat("ERR \"", parser_[i].substr(0, 128),
                                    "\" is not a node name; use n1, n2, ..."));
    }
    (reads_learners ? learners : nodes).push_back(node);
  }
  std::string refused;
  if (order == "MEMBERS" && !nodes.empty()) {
    refused =
        gateway_->host->ChangeMembers(std::move(nodes), std::move(learners));
  } else if (order == "LEADER" && nodes.size() <= 1) {
    refused =
        gateway_->host->TransferLeadership(nodes.empty() ? kNoNode : nodes[0]);
  } else if (order == "RELOAD" && parser_.size() == 2) {
    refused = gateway_->host->ReloadKeys();
  } else if (backup) {
    refused =
        gateway_->host->BackUp(parser_.size() == 3 ? parser_[2] : Slice());
  } else {
    return out.Error(
        "ERR usage: GROUP MEMBERS n1 n2 ... [LEARNERS n3 ...], GROUP LEADER "
        "[n1], GROUP BACKUP [place], or GROUP RELOAD");
  }
  if (refused.empty()) return out.Simple("OK");
  out.Error(absl::StrCat("REFUSED ", gateway_->options.node, " ", refused));
}

}  // namespace wringer::gateway
