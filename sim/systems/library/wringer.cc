#include "sim/systems/library/wringer.h"

#include <utility>

namespace wringer {

Simulation& Simulation::Servers(std::uint32_t count, Body body) {
  parts_.servers = count;
  parts_.server = std::move(body);
  return *this;
}

Simulation& Simulation::Clients(std::uint32_t count, Body body) {
  parts_.clients = count;
  parts_.client = std::move(body);
  return *this;
}

Simulation& Simulation::StoreClients(std::uint32_t count, Connect connect) {
  parts_.clients = count;
  parts_.store = std::move(connect);
  return *this;
}

}  // namespace wringer
