#include <filesystem>

#include "engine/posix/world.h"
#include "tests/engine/env/env_worlds.h"
#include "tests/engine/posix/temporary_folder.h"

namespace wringer {
namespace {

class PosixWorld final : public EnvWorld {
 public:
  PosixWorld() {
    n1_.world->network().SetPeer(NodeId(2),
                                 n2_.world->network().listen_address());
    n2_.world->network().SetPeer(NodeId(1),
                                 n1_.world->network().listen_address());
  }

  env::Env& env(int node) override { return node == 1 ? n1_.env : n2_.env; }
  void Step() override {
    n1_.world->loop().Turn(kMillisecond);
    n2_.world->loop().Turn(0);
  }

 private:
  struct Node {
    explicit Node(NodeId id) {
      posix::WorldOptions options;
      options.folder = folder.path();
      options.disk_threads = 2;
      options.network = {
          .self = id, .cluster = 7, .listen_address = "127.0.0.1:0"};
      world = std::move(posix::World::Create(options)).value();
      bus = world->network().Join(id);
      env = world->EnvOf(id, bus.get());
    }
    ~Node() {
      world->Stop();
      bus.reset();
    }

    TemporaryFolder folder;
    std::unique_ptr<posix::World> world;
    std::unique_ptr<env::MessageBus> bus;
    env::Env env;
  };

  Node n1_{NodeId(1)};
  Node n2_{NodeId(2)};
};

}  // namespace

std::unique_ptr<EnvWorld> NewPosixWorld() {
  return std::make_unique<PosixWorld>();
}

}  // namespace wringer
