// Reads the node.toml of the releases with log format 1, which had keys of
// their own and quoted every value.
#ifndef WR_ENGINE_SERVER_DAEMON_NODE_FILE_MIGRATION_H_
#define WR_ENGINE_SERVER_DAEMON_NODE_FILE_MIGRATION_H_

#include "engine/settings/document.h"

namespace wringer::daemon {

// Rewrites such a file in today's keys, and leaves any other unchanged. Values
// keep their positions, so the binder reports mistakes in the right place.
void MigrateNodeFile(settings::DocValue* document);

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_NODE_FILE_MIGRATION_H_
