#include "tests/sim/linux/guest_cluster.h"

#include <grp.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "sim/world/disk/world_binding.h"

namespace wringer::sim::guest {
namespace {

std::vector<NodeId> FirstNodes(std::size_t n) {
  std::vector<NodeId> ids;
  for (std::uint32_t i = 1; i <= n; ++i) ids.emplace_back(i);
  return ids;
}

}  // namespace

GuestCluster::GuestCluster(std::uint64_t seed, std::vector<GuestNode> nodes,
                           GuestOptions options)
    : parties_(FirstNodes(nodes.size())),
      world_({.seed = seed}),
      network_(&world_, {.servers = parties_, .clients = 1}),
      client_(&world_, kC1) {
  for (const NodeId id : parties_) {
    DiskOptions disk = MakeDiskOptions("ext4-ordered", "sata-ssd").value();
    disk.seed = seed;
    disk.disk_id = id.value();
    GuestNode& node = nodes[id.value() - 1];
    node.runtime =
        runtimes_.emplace_back(std::make_unique<NodeRuntime>(&world_, id))
            .get();
    node.disk = disks_.emplace_back(MakeDisk(&world_, disk)).get();
  }
  options.on_line = [this](const OutputLine& line) { lines.push_back(line); };
  options.on_exit = [this](const CommandExit& exit) {
    exits[exit.command.id] = exit;
  };
  guests_ = Guests::Create(&network_, nodes, std::move(options)).value();
  for (const NodeId id : parties_) Start(id);
  parties_.push_back(kC1);
  client_.Boot();
  client_network_ = std::make_unique<NetworkStack>(&network_, &client_);
}

GuestCluster::~GuestCluster() {
  client_.Fence();
  client_.UnwindFibers();
}

void GuestCluster::Start(NodeId node) {
  const absl::Status status = guests_->Start(node);
  WR_CHECK_MSG(status.ok(), status.ToString());
}

void GuestCluster::RunFor(Nanos time) {
  const Nanos end = world_.now() + time;
  // Without an event, the world would stop before that time.
  world_.Schedule({.at = end, .fn = [](void*, std::uint64_t) {}});
  world_.RunUntil(end);
}

void GuestCluster::RunUntil(const std::function<bool()>& done) {
  const Nanos end = world_.now() + 600 * kSecond;
  while (!done() && world_.now() < end && world_.RunOne()) {
  }
}

std::string GuestCluster::OutputOf(CommandId command) const {
  std::string output;
  for (const OutputLine& line : lines) {
    if (line.command.id == command) absl::StrAppend(&output, line.text, "\n");
  }
  return output;
}

std::string GuestCluster::Finish(CommandId command) {
  RunUntil([&] { return exits.contains(command); });
  const std::string output = OutputOf(command);
  if (!exits.contains(command)) return output + "no exit\n";
  const int code = exits[command].code;
  return code == 0 ? output : absl::StrCat(output, "exit ", code, "\n");
}

std::string GuestCluster::Shell(NodeId node, const std::string& command) {
  return Finish(guests_->RunCommand(node, command).value());
}

void GuestCluster::RunClient(std::function<void()> body) {
  bool done = false;
  client_.Spawn("client", [&] {
    body();
    done = true;
  });
  RunUntil([&] { return done; });
  WR_CHECK(done);
}

LinkFaultId GuestCluster::Isolate(const std::vector<NodeId>& side) {
  std::vector<LinkEnds> links;
  for (const NodeId inside : side) {
    for (const NodeId other : parties_) {
      if (std::count(side.begin(), side.end(), other) > 0) continue;
      links.insert(links.end(), {{inside, other}, {other, inside}});
    }
  }
  return network_.AddFault({}, links);
}

std::string AsPlainUser(const std::function<std::string()>& body) {
  constexpr unsigned kNobody = 65534;
  int ends[2];
  WR_CHECK(::pipe(ends) == 0);
  const pid_t child = ::fork();
  if (child == 0) {
    if (::geteuid() == 0) {
      WR_CHECK(::setgroups(0, nullptr) == 0 && ::setgid(kNobody) == 0 &&
               ::setuid(kNobody) == 0);
      ::prctl(PR_SET_DUMPABLE, 1);  // as after an execve
    }
    const std::string result = body();
    ::_exit(::write(ends[1], result.data(), result.size()) < 0);
  }
  ::close(ends[1]);
  std::string result;
  char bytes[4096];
  for (ssize_t n; (n = ::read(ends[0], bytes, sizeof bytes)) > 0;) {
    result.append(bytes, std::size_t(n));
  }
  ::close(ends[0]);
  ::waitpid(child, nullptr, 0);
  return result;
}

}  // namespace wringer::sim::guest
