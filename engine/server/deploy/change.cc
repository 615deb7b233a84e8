// wringer deploy add, replace, remove: changes the nodes of a running cluster.
//
//   1. All nodes learn the address of the new node (node.toml and SIGHUP).
//   2. The new node starts like one that has lost its data. It joins as a
//      learner: it copies the data and has no vote.
//   3. When it has caught up, one membership change makes it a voter and
//      removes the leaving node. If that node is the leader, it first transfers
//      its leadership.
//   4. The node that left is stopped. Its directory stays.
//
// Every step checks the current state and does only the missing work, so the
// command can be interrupted anywhere and repeated.
#include <algorithm>
#include <functional>
#include <initializer_list>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/counted.h"
#include "engine/base/status_macros.h"
#include "engine/server/deploy/request.h"

namespace wringer::deploy {
namespace {

constexpr int kStepSeconds = 60;
constexpr int kCopySeconds = 3600;
// A node that is at most this many log entries behind has caught up.
constexpr std::uint64_t kMaxLagEntries = 100;

using Membership = DeployedNode::Membership;

class MembershipChanger {
 public:
  MembershipChanger(const Request& request, const Deployment& deployment)
      : request_(request), deployment_(deployment) {
    for (const DeployedNode& node : deployment.nodes) {
      if (node.membership == Membership::kJoining) joining_ = &node;
      if (node.membership == Membership::kLeaving) leaving_ = &node;
    }
  }

  absl::Status Run() {
    WR_RETURN_IF_ERROR(DistributeAddresses(deployment_));
    if (joining_ != nullptr) {
      WR_RETURN_IF_ERROR(StartJoining());
      WR_RETURN_IF_ERROR(CopyData());
    }
    // If the only voter is being replaced, it cannot hand its leadership to a
    // non-voter. So first make both nodes voters.
    const bool alone =
        std::all_of(deployment_.nodes.begin(), deployment_.nodes.end(),
                    [](const DeployedNode& node) {
                      return node.membership != Membership::kStable;
                    });
    if (alone) WR_RETURN_IF_ERROR(ChangeVoters(/*all=*/true));
    WR_RETURN_IF_ERROR(ChangeVoters(/*all=*/false));
    return leaving_ == nullptr ? absl::OkStatus() : StopLeaving();
  }

 private:
  // Polls the nodes until `done` returns true for all groups. `done` gets a
  // group and its leader, and may send commands to the leader.
  bool AwaitLeaders(
      int seconds,
      const std::function<bool(Slice group, const NodeState& leader,
                               const DeployedNode& node)>& done) {
    return WaitUntil(TimeoutWithElections(request_, seconds), [&] {
      states_ = deployment_.InspectAll();
      return ForEachLeader(states_, [&](Slice group, std::size_t leader) {
        return done(group, states_[leader], deployment_.nodes[leader]);
      });
    });
  }
  std::string SendCommand(const DeployedNode& node,
                          const std::string& request) const {
    const auto reply = deployment_.RunOn(node, "order", {request});
    return reply.ok() ? *reply : std::string(reply.status().message());
  }

  absl::Status StartJoining() {
    const std::size_t place = std::size_t(joining_ - deployment_.nodes.data());
    const NodeState state = deployment_.Inspect(place);
    if (!state.formatted ||
        (state.lacks_certificate && !deployment_.authority_dir.empty())) {
      states_ = deployment_.InspectAll();
      const auto like =
          std::find_if(states_.begin(), states_.end(),
                       [](const NodeState& one) { return one.pid != 0; });
      if (like == states_.end()) {
        return absl::UnavailableError("no node is running");
      }
      WR_RETURN_IF_ERROR(PrepareDataDir(
          deployment_, *joining_, state,
          &deployment_.nodes[std::size_t(like - states_.begin())],
          /*lost=*/true));
    }
    if (state.pid != 0) return absl::OkStatus();
    request_.print_progress(absl::StrCat("  ", joining_->name, " started   ",
                                         joining_->options.listen.clients,
                                         "\n"));
    return Start(deployment_, *joining_);
  }

  absl::Status CopyData() {
    const std::string request = absl::StrCat(
        "GROUP MEMBERS ", Names({Membership::kStable, Membership::kLeaving}),
        " LEARNERS ", joining_->name);
    const std::size_t place = std::size_t(joining_ - deployment_.nodes.data());
    // systemd may start the node again, so wait a little for it.
    const auto runs = [&] {
      const NodeState state = deployment_.Inspect(place);
      return state.pid != 0 || !state.unreachable_reason.empty();
    };
    bool ended = false;
    const bool copied = AwaitLeaders(
        kCopySeconds,
        [&](Slice group, const NodeState& leader, const DeployedNode& node) {
          ended = ended || (states_[place].pid == 0 && !WaitUntil(5, runs));
          if (ended) return true;
          if (leader.RoleOf(joining_->name, group).empty()) {
            reply_ = SendCommand(node, request);
            return false;
          }
          return states_[place].is_serving() &&
                 states_[place].AppliedIndexIn(group) + kMaxLagEntries >=
                     leader.AppliedIndexIn(group);
        });
    if (ended) {
      return absl::UnavailableError(absl::StrCat(
          joining_->name, " exited: ", LastLogLine(deployment_, *joining_)));
    }
    if (!copied)
      return ReportStuck("the data has not been copied yet", *joining_);
    request_.print_progress(
        absl::StrCat("  ", joining_->name, " has caught up\n"));
    return absl::OkStatus();
  }

  // Gives a vote to the nodes that stay and join; with `all`, also to the one
  // that leaves.
  absl::Status ChangeVoters(bool all) {
    const std::string voters =
        Names({Membership::kStable, Membership::kJoining,
               all ? Membership::kLeaving : Membership::kJoining});
    struct Place {
      std::uint64_t term = 0;
      std::uint64_t index = 0;  // the change is at or before this log index
    };
    std::map<std::string, Place> places;  // by group
    bool repeated = false;
    const bool changed = AwaitLeaders(
        kStepSeconds,
        [&](Slice group, const NodeState& leader, const DeployedNode& node) {
          // An earlier, interrupted command has already removed the leaving
          // node, and may have stopped it. Do not make it a voter again.
          if (all && leader.RoleOf(leaving_->name, group).empty()) {
            repeated = true;
            return true;
          }
          Place& place = places[std::string(group)];
          if (!HasVoters(leader, group, all)) {
            place.index = 0;
            const bool hands_over =
                node.membership == Membership::kLeaving && !all;
            reply_ = SendCommand(
                node, hands_over ? "GROUP LEADER " + NextLeader(leader, group)
                                 : "GROUP MEMBERS " + voters);
            return false;
          }
          // Wait until the change is committed. Before that, it may be undone
          // if the leader dies.
          const std::uint64_t now = leader.GroupMetric(group, "term");
          if (place.index == 0 || now != place.term) {
            place = {.term = now,
                     .index = leader.GroupMetric(group, "log_index")};
          }
          return leader.AppliedIndexIn(group) >= place.index;
        });
    if (!changed) {
      return ReportStuck("it has not been committed yet",
                         joining_ != nullptr ? *joining_ : *leaving_);
    }
    if (!repeated)
      request_.print_progress(absl::StrCat("  voters: ", voters, "\n"));
    return absl::OkStatus();
  }

  // Returns the voter that has applied the most entries and is not leaving.
  std::string NextLeader(const NodeState& leader, Slice group) const {
    const DeployedNode* best = nullptr;
    std::uint64_t most = 0;
    for (std::size_t i = 0; i < states_.size(); ++i) {
      const DeployedNode& node = deployment_.nodes[i];
      const bool may_lead = node.membership != Membership::kLeaving &&
                            states_[i].is_serving() &&
                            leader.RoleOf(node.name, group) == "voter";
      if (!may_lead || states_[i].AppliedIndexIn(group) < most) continue;
      most = states_[i].AppliedIndexIn(group);
      best = &node;
    }
    return best == nullptr ? "" : best->name;
  }

  bool HasVoters(const NodeState& leader, Slice group, bool all) const {
    return std::all_of(deployment_.nodes.begin(), deployment_.nodes.end(),
                       [&leader, group, all](const DeployedNode& node) {
                         return leader.RoleOf(node.name, group) ==
                                (node.membership == Membership::kLeaving && !all
                                     ? ""
                                     : "voter");
                       });
  }

  absl::Status StopLeaving() {
    const std::size_t place = std::size_t(leaving_ - deployment_.nodes.data());
    const std::string away = deployment_.Inspect(place).unreachable_reason;
    if (!away.empty()) {
      request_.print_progress(absl::StrCat(
          "  ", leaving_->name, " removed, but not stopped: ", away, "\n"));
      return absl::OkStatus();
    }
    WR_RETURN_IF_ERROR(Stop(deployment_, *leaving_));
    request_.print_progress(
        absl::StrCat("  ", leaving_->name, " removed; its directory ",
                     leaving_->folder, " is no longer used\n"));
    return absl::OkStatus();
  }

  std::string Names(std::initializer_list<Membership> stays) const {
    std::vector<std::string> names;
    for (const DeployedNode& node : deployment_.nodes) {
      const bool named =
          std::find(stays.begin(), stays.end(), node.membership) != stays.end();
      if (named) names.push_back(node.name);
    }
    return absl::StrJoin(names, " ");
  }

  absl::Status ReportStuck(Slice what, const DeployedNode& node) const {
    return absl::UnavailableError(absl::StrCat(
        "the membership change for ", node.name, " is incomplete: ", what,
        reply_.empty() || reply_ == "+OK" ? "" : absl::StrCat(": ", reply_)));
  }

  const Request& request_;
  const Deployment& deployment_;  // after the change
  const DeployedNode* joining_ = nullptr;
  const DeployedNode* leaving_ = nullptr;
  std::vector<NodeState> states_;
  std::string reply_;  // reply to the last command for the leader
};

// Returns a refusal if there is no leader to agree to the change. Waits a
// while, because right after a failure an election may still be running.
std::optional<Refusal> CheckLeader(const Request& request) {
  std::vector<std::string> down;
  bool serves = false;
  const auto has_leader = [&] {
    const std::vector<NodeState> states = request.deployment.InspectAll();
    down.clear();
    serves = false;
    for (std::size_t i = 0; i < states.size(); ++i) {
      serves |= states[i].is_serving();
      const bool runs = states[i].pid != 0 && !states[i].hangs;
      if (!runs) down.push_back(request.deployment.nodes[i].name);
    }
    return serves || down.size() > ToleratedFailures(request, states.size());
  };
  const bool decided =
      WaitUntil(TimeoutWithElections(request, kElectionSeconds), has_leader);
  // A joining node may have no vote yet, so the others can serve without it.
  if (serves && request.roster.joining != 0) return {};
  if (decided && down.size() <= ToleratedFailures(
                                    request, request.deployment.nodes.size())) {
    return {};
  }
  return Refusal{
      absl::StrCat("the cluster has no leader to commit the change",
                   down.empty() ? "" : "; down: ", absl::StrJoin(down, ", ")),
      absl::StrCat("start the stopped nodes: ", request.CommandFor("up"))};
}

// Checks that the running voters, counting the new node, are a majority of the
// changed cluster.
std::optional<Refusal> CheckMajority(const Request& request,
                                     const Deployment& after) {
  std::vector<std::string> down;
  std::size_t voters = 0;
  for (std::size_t i = 0; i < after.nodes.size(); ++i) {
    if (after.nodes[i].membership == Membership::kLeaving) continue;
    ++voters;
    if (after.nodes[i].membership == Membership::kJoining) continue;
    const NodeState state = after.Inspect(i);
    // A node that runs may be cut off, or may have lost its data.
    const auto votes = [&] {
      const NodeState now = after.Inspect(i);
      return now.is_serving() && !now.is_recovering();
    };
    if (state.pid == 0 || state.hangs ||
        (!request.change->adds_node &&
         !WaitUntil(TimeoutWithElections(request, kElectionSeconds), votes))) {
      down.push_back(after.nodes[i].name);
    }
  }
  if (down.size() <= ToleratedFailures(request, voters)) return {};
  return Refusal{
      absl::StrCat("after the change, only ", voters - down.size(), " of ",
                   voters,
                   " nodes would be serving, which is not a majority; down: ",
                   absl::StrJoin(down, ", ")),
      "start the stopped nodes with `up`, or replace them first"};
}

void ShowChange(const Request& request, const Deployment& after) {
  std::size_t voters = 0;
  std::string text;
  for (const DeployedNode& node : after.nodes) {
    if (node.membership != Membership::kLeaving) ++voters;
    if (node.membership == Membership::kJoining) {
      absl::StrAppend(&text, "  ", node.name, "   ",
                      node.options.listen.clients,
                      "   would be created, copy the data, and then vote\n");
    } else if (node.membership == Membership::kLeaving) {
      absl::StrAppend(&text, "  ", node.name, "   ",
                      node.options.listen.clients,
                      "   would lose its vote and be stopped; its directory "
                      "stays\n");
    }
  }
  const std::size_t spare = ToleratedFailures(request, voters);
  request.print_progress(absl::StrCat(
      request.name, "   then ", Pluralize(voters, "node"), "   tolerates ",
      Pluralize(spare, "node failure"), "\n", text));
}

// A new node gets the settings of the deployment file, so check that they match
// the data of the existing nodes.
std::optional<Refusal> CheckDataDirs(const Request& request) {
  const std::vector<NodeState> states = request.deployment.InspectAll();
  std::vector<DeployedNode> nodes = request.deployment.nodes;
  for (std::size_t i = 0; i < states.size(); ++i) {
    const std::optional<Refusal> refusal = CheckSplit(nodes[i], states[i]);
    if (refusal) return refusal;
    if (nodes[i].number == request.change->node_to_remove) {
      nodes[i].membership = DeployedNode::Membership::kLeaving;
    }
  }
  const std::optional<Refusal> wrong = CheckIdentities(nodes, states);
  return wrong ? wrong : CheckRunning(nodes, states);
}

}  // namespace

Outcome ChangeNodes(const Request& request) {
  if (request.settings.model() != "raft") {
    return request.Refuse(
        absl::StrCat("model \"",
                     request.deployment.nodes.front().options.model(),
                     "\" cannot add, replace or remove nodes while running"),
        absl::StrCat(
            "for a node that has lost its data, delete its directory: `",
            request.CommandFor("up"),
            "` creates it again. For other nodes, use model = "
            "\"raft\""));
  }
  if (request.settings.replication.raft.witness) {
    return request.Refuse(
        "the members of a cluster with a witness are fixed",
        absl::StrCat(
            "for a node that has lost its data, delete its directory: `",
            request.CommandFor("up"), "` creates it again"));
  }
  const std::string& folder = request.spec.folder;
  Roster roster = request.roster;
  std::optional<Refusal> refusal = BeginRosterChange(*request.change, &roster);
  Deployment after{.binary = request.deployment.binary,
                   .authority_dir = request.deployment.authority_dir,
                   .nodes = NodesOf(request.spec, request.settings, roster)};
  if (!refusal) refusal = CheckAddresses(after.nodes);
  if (!refusal && request.roster != roster) {
    refusal = CheckDataDirs(request);
    if (!refusal) refusal = CheckLeader(request);
    if (!refusal) refusal = CheckMajority(request, after);
  } else if (!refusal && !request.change->adds_node) {
    refusal = CheckMajority(request, after);  // a node may have failed since
  }
  if (refusal) return request.Refuse(refusal->what, refusal->remedy);
  if (request.dry_run) {
    ShowChange(request, after);
    return Outcome::kDone;
  }
  absl::Status done = SaveRoster(folder, roster);
  if (done.ok()) done = MembershipChanger(request, after).Run();
  if (!done.ok()) {
    request.PrintError(done.message(), "repeat the command to continue");
    return Outcome::kUnhealthy;
  }
  roster.nodes = roster.Voters();
  roster.joining = roster.leaving = 0;
  after.nodes = NodesOf(request.spec, request.settings, roster);
  done = DistributeAddresses(after);
  if (done.ok()) done = SaveRoster(folder, roster);
  return done.ok() ? Outcome::kDone : request.Fail(done);
}

}  // namespace wringer::deploy
