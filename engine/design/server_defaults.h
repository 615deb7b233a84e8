// The default settings of wringerd, which has more memory than a simulated
// node. The swarm runs them too, so that it tests what the server ships.
#ifndef WR_ENGINE_DESIGN_SERVER_DEFAULTS_H_
#define WR_ENGINE_DESIGN_SERVER_DEFAULTS_H_

#include "engine/design/design.h"

namespace wringer::settings {

struct ServerDefaults {
  ServerDefaults();

  StorageSpec storage;
  wal::WalOptions wal;
  ReplicationSpec replication;
};

}  // namespace wringer::settings

#endif  // WR_ENGINE_DESIGN_SERVER_DEFAULTS_H_
