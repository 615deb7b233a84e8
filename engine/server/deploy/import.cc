#include "engine/server/deploy/import.h"

#include <filesystem>
#include <fstream>
#include <numeric>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/counted.h"
#include "engine/base/status_macros.h"
#include "engine/posix/small_files.h"
#include "engine/server/deploy/local_state.h"
#include "engine/server/resp/parser.h"
#include "engine/server/resp/reply.h"

namespace wringer::deploy {

namespace {

// How long commands are repeated while the new cluster has no leader.
constexpr int kRetrySeconds = 30;
// How often the cluster is restarted for one piece of a file.
constexpr int kMaxRestarts = 3;
// A file is imported in pieces of about this size.
constexpr std::size_t kPieceBytes = 1 << 20;

using Words = std::vector<Slice>;

// Calls `take` for each command of the file, until it returns an error.
absl::Status ReadCommands(const std::string& file,
                          absl::FunctionRef<absl::Status(const Words&)> take) {
  using Result = resp::Parser::Result;
  std::ifstream in(file, std::ios::binary);
  resp::Parser parser;
  std::string bytes(kPieceBytes, '\0');
  Words words;
  for (Result next = Result::kIncomplete; next == Result::kIncomplete && in;) {
    in.read(bytes.data(), std::streamsize(bytes.size()));
    parser.Feed(Slice(bytes.data(), std::size_t(in.gcount())));
    while ((next = parser.Next()) == Result::kCommand && parser.size() > 1) {
      words.clear();
      for (std::size_t i = 0; i < parser.size(); ++i)
        words.push_back(parser[i]);
      WR_RETURN_IF_ERROR(take(words));
    }
  }
  if (in.eof() && parser.buffered_bytes() == 0 && parser.error().empty())
    return absl::OkStatus();
  return absl::DataLossError("cannot read all of " + file);
}

// Returns an error if the file has a command that a leaderless cluster refuses
// (gateway/leaderless_run.h).
absl::Status CheckForQuorum(const replication::QuorumOptions& quorum,
                            const std::string& file) {
  const bool has_times =
      quorum.versions == replication::VersionScheme::kLastWriterWins ||
      quorum.versions == replication::VersionScheme::kAbd;
  return ReadCommands(file, [&](const Words& words) {
    const bool hash = words[0] == "HSET";
    const bool expires = words[0] == "SET" && words.size() > 3;
    if (!hash && (has_times || !expires)) return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat(file, ": the key \"", absl::CHexEscape(words[1]), "\" ",
                     hash ? "is a hash" : "has a time to live",
                     ", which this leaderless cluster cannot store"));
  });
}

// Executes the commands, and returns their number. Repeats all of them after a
// failure that may pass.
absl::StatusOr<std::string> ImportPiece(const Request& request,
                                        const std::string& piece) {
  absl::StatusOr<std::string> done;
  const auto says = [&done](Slice error) {
    return absl::StrContains(done.status().message(), error);
  };
  const auto send = [&] {
    done = request.deployment.RunOn(request.deployment.nodes.front(), "import",
                                    {"/dev/stdin"}, piece);
    return !says("-TRYAGAIN");  // not executed, so it is safe to repeat
  };
  // After other failures, a command could still take effect and overwrite later
  // data. A restart of all nodes ends that: the command is then lost, or
  // ordered before all later ones, by the log or by its time. Other versions of
  // a leaderless cluster have no such order.
  const bool ordered = request.settings.model() == "raft" ||
                       request.settings.replication.quorum.versions ==
                           replication::VersionScheme::kLastWriterWins;
  // Without syncs, a crash may also have lost earlier pieces.
  const bool resumes = ordered && wal::SyncsBeforeAck(request.settings.wal);
  for (int restarts = 0;; ++restarts) {
    if (!send()) WaitUntil(TimeoutWithElections(request, kRetrySeconds), send);
    const bool refused = says("-ERR") || says("-MISCONF") || says("-WRONGTYPE");
    if (done.ok() || refused || !resumes || restarts == kMaxRestarts)
      return done;
    request.print_warning(absl::StrCat(
        "  retrying the import after a restart: ", done.status().message(),
        "\n"));
    if (Down(request) != Outcome::kDone || Up(request) != Outcome::kDone)
      return done;
  }
}

// Executes the Redis commands of the file, one piece after the other.
absl::Status Import(const Request& request, const CommandFile& commands) {
  std::string piece;
  StringSet hashes;  // the keys that the piece writes with HSET
  std::uint64_t executed = 0;
  const auto flush = [&]() -> absl::Status {
    if (piece.empty()) return absl::OkStatus();
    WR_ASSIGN_OR_RETURN(const std::string done, ImportPiece(request, piece));
    std::uint64_t count = 0;
    if (!absl::SimpleAtoi(done, &count)) return absl::UnavailableError(done);
    executed += count;
    piece.clear();
    hashes.clear();
    return absl::OkStatus();
  };
  const auto add = [&](const Words& words) {
    // A repeated HSET would fail if its piece has made the key a string.
    if (piece.size() >= kPieceBytes ||
        (words[0] == "SET" && hashes.contains(words[1]))) {
      WR_RETURN_IF_ERROR(flush());
    }
    if (words[0] == "HSET") hashes.emplace(words[1]);
    resp::AppendCommand(words, &piece);
    return absl::OkStatus();
  };
  WR_RETURN_IF_ERROR(ReadCommands(commands.file, add));
  WR_RETURN_IF_ERROR(flush());
  // A key may need several commands, so `executed` can be higher.
  if (executed >= commands.keys) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(
      "only ", executed, " of ", Pluralize(commands.keys, "key"), " imported"));
}

// Call before the import: without data, an index is complete at once. A failure
// is only a warning, because the data matters more.
void CreateIndexes(const Request& request,
                   const daemon::IndexCommands& indexes) {
  for (const std::string& index : indexes) {
    std::string reply;
    WaitUntil(TimeoutWithElections(request, kRetrySeconds), [&] {
      reply =
          request.deployment
              .RunOn(request.deployment.nodes.front(), "order",
                     {absl::StrCat("QUERY \"", absl::CHexEscape(index), "\"")})
              .value_or("");
      return !reply.empty() && !reply.starts_with("-TRYAGAIN") &&
             !reply.starts_with("-UNKNOWN");
    });
    const bool done = reply.starts_with("*");
    request.print_progress(
        absl::StrCat(done ? "  " : "  warning: failed: ", index, "\n"));
  }
}

// The new cluster uses the current voters, because the machines of replaced
// nodes may no longer exist. With too few voters, it uses the initial nodes.
Roster NewRoster(const Request& request) {
  Roster roster{.nodes = request.roster.Voters(),
                .next_node_number = request.roster.next_node_number};
  if (roster.nodes.size() < request.initial_node_count) {
    return FirstRoster(request.initial_node_count);
  }
  roster.nodes.resize(request.initial_node_count);
  return roster;
}

// Renames the directory of the deployment, and begins a new one with `roster`.
absl::Status ReplaceDeploymentDir(const Request& request, const Roster& roster,
                                  const std::vector<CommandFile>& files,
                                  Slice why) {
  std::vector<std::string> backups;
  for (const CommandFile& commands : files) {
    backups.push_back(std::filesystem::absolute(commands.file).parent_path());
  }
  // An interrupted command may have renamed the original directory already. In
  // this case, the current directory holds only an incomplete import.
  const std::optional<std::string> earlier = RecordedOldDir(request);
  WR_RETURN_IF_ERROR(RecordUnfinished(request, backups, earlier));
  WR_ASSIGN_OR_RETURN(const std::string moved,
                      RenameAside(OldAndNewNodes(request), request.spec.folder,
                                  earlier ? Slice("interrupted") : why));
  // Save the roster now, so that a repeated command uses the same machines.
  WR_RETURN_IF_ERROR(SaveRoster(request.spec.folder, roster));
  const std::string former = earlier.value_or(moved);
  if (!former.empty()) {
    request.print_progress(
        absl::StrCat("  the previous data was moved to ", former, "\n"));
  }
  if (earlier && !moved.empty()) {
    request.print_progress(absl::StrCat(
        "  the files of the interrupted command are in ", moved, "\n"));
  }
  return RecordUnfinished(request, backups, former);
}

}  // namespace

absl::Status SaveUsers(const Deployment& deployment,
                       const std::vector<DeployedNode>& nodes,
                       const std::string& folder) {
  std::string newest;
  std::uint64_t highest = 0;
  for (const DeployedNode& node : nodes) {
    const absl::StatusOr<std::string> text = deployment.RunOn(node, "users");
    WR_RETURN_IF_ERROR(text.status());
    // The first line is "version N": see
    // engine/server/daemon/users/user_list.h.
    const Slice line = Slice(*text).substr(0, text->find('\n'));
    std::uint64_t version = 0;
    if (absl::SimpleAtoi(absl::StripPrefix(line, "version "), &version) &&
        version > highest) {
      highest = version;
      newest = *text;
    }
  }
  return newest.empty() ? absl::OkStatus()
                        : posix::ReplaceFile(folder + "/users", newest);
}

Deployment OldAndNewNodes(const Request& request) {
  Deployment all = request.deployment;
  for (const DeployedNode& node :
       NodesOf(request.spec, request.settings, NewRoster(request))) {
    if (!absl::c_linear_search(request.roster.nodes, node.number)) {
      all.nodes.push_back(node);
    }
  }
  return all;
}

Outcome CreateClusterFrom(const Request& request,
                          const std::vector<CommandFile>& files, Slice why) {
  for (const CommandFile& commands : files) {
    if (request.settings.model() == "raft") break;
    const absl::Status fits =
        CheckForQuorum(request.settings.replication.quorum, commands.file);
    if (fits.ok()) continue;
    return request.Refuse(
        fits.message(),
        "restore it into a cluster with replication.model = \"raft\"");
  }
  Request fresh = request;
  fresh.is_importing = true;
  const absl::StatusOr<std::string> users = posix::ReadFile(
      std::filesystem::path(files.back().file).replace_filename("users"));
  if (!users.ok() && !absl::IsNotFound(users.status()))
    return request.Fail(users.status());
  fresh.users = users.value_or("");
  fresh.roster = NewRoster(request);
  const absl::Status replaced =
      ReplaceDeploymentDir(request, fresh.roster, files, why);
  if (!replaced.ok()) return request.Fail(replaced);
  if (request.roster.Voters().size() > request.initial_node_count) {
    request.print_progress(absl::StrCat(
        "  ! the cluster had ",
        Pluralize(request.roster.Voters().size(), "node"), "; the new one has ",
        request.initial_node_count,
        " (cluster.nodes). To add a node: ", request.CommandFor("add"), "\n"));
  }
  fresh.deployment.nodes =
      NodesOf(request.spec, request.settings, fresh.roster);
  fresh.selected_nodes.resize(fresh.deployment.nodes.size());
  std::iota(fresh.selected_nodes.begin(), fresh.selected_nodes.end(),
            std::size_t{0});
  const bool up = Up(fresh) == Outcome::kDone;
  if (up) CreateIndexes(fresh, files.back().indexes);
  for (const CommandFile& commands : files) {
    const absl::Status done =
        up ? Import(fresh, commands)
           : absl::UnavailableError("the new cluster is not serving");
    if (!done.ok()) {
      request.PrintError(done.message());
      Down(fresh);  // clients must not see incomplete data
      RejectWhileUnfinished(request);
      return Outcome::kUnhealthy;
    }
    const bool first = &commands == &files.front();
    request.print_progress(
        absl::StrCat("  ", Pluralize(commands.keys, first ? "key" : "change"),
                     " imported\n"));
  }
  RecordFinished(request);
  for (const DeployedNode& node : fresh.deployment.nodes) {
    const auto opened = fresh.deployment.RunOn(node, "clients", {"on"});
    if (opened.ok()) continue;
    request.PrintError(opened.status().message(),
                       "the import is complete; to admit clients: " +
                           request.CommandFor("up"));
    return Outcome::kUnhealthy;
  }
  return Outcome::kDone;
}

}  // namespace wringer::deploy
