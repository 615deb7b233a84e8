#include "engine/posix/world.h"

#include <sys/random.h>

#include "engine/base/check.h"
#include "engine/base/status_macros.h"
#include "engine/posix/files.h"

namespace wringer::posix {

absl::StatusOr<std::unique_ptr<World>> World::Create(
    const WorldOptions& options) {
  std::unique_ptr<World> world(new World);
  const NetworkOptions& network = options.network;
  world->random_seed_ =
      RandomKey(network.cluster, PurposeId("posix.node"), network.self.value());
  WR_ASSIGN_OR_RETURN(world->loop_, Loop::Create());
  WR_ASSIGN_OR_RETURN(
      world->pool_, DiskPool::Create(world->loop_.get(), options.disk_threads));
  world->log_ =
      std::make_unique<LogTrace>(world->loop_.get(), NodeName(network.self));
  WR_ASSIGN_OR_RETURN(world->files_,
                      OpenFileSystem(options.folder, world->pool_.get()));
  WR_ASSIGN_OR_RETURN(world->network_,
                      Network::Create(network, world->loop_.get(),
                                      world->pool_.get(), world->log_.get()));
  return world;
}

World::~World() {
  if (loop_ != nullptr) Stop();
}

void World::Stop() {
  if (pool_ != nullptr) pool_->Stop();
  loop_->UnwindFibers();
}

env::Env World::EnvOf(NodeId endpoint, env::MessageBus* bus) {
  return {.self = endpoint,
          .clock = loop_.get(),
          .fibers = loop_.get(),
          .files = files_.get(),
          .bus = bus,
          .cpu = loop_.get(),
          .trace = log_.get(),
          .random_seed = random_seed_,
          .entropy = Entropy()};
}

std::uint64_t Entropy() {
  std::uint64_t bits = 0;
  WR_CHECK(::getrandom(&bits, sizeof bits, 0) == ssize_t{sizeof bits});
  return bits;
}

}  // namespace wringer::posix
