// Protects the data in a node's directory from settings with which it would be
// misread.
//
// The file `settings` has a line `KEY = VALUE` for the storage engine and, with
// the model "quorum", for the members, `n`, `w` and `versions`. Other files
// record the model, `split_at` and a witness (data_dir.h). All remaining
// settings may change, because the data files describe their own layout.
//
// Versions up to 0.4.0 neither write nor read the file. So it may be missing or
// outdated, and the engine is also recognized by the names of its files.
#ifndef WR_ENGINE_SERVER_DAEMON_STORED_SETTINGS_H_
#define WR_ENGINE_SERVER_DAEMON_STORED_SETTINGS_H_

#include "absl/status/status.h"
#include "engine/server/daemon/data_dir.h"
#include "engine/server/daemon/node_file.h"

namespace wringer::daemon {

// Returns kInvalidArgument, with the remedy, if the data in `dir` was written
// with settings that do not fit `file`. A node that has never served has no
// data, and accepts all settings. Writes nothing. Blocks on the disk.
absl::Status CheckStoredSettings(const DataDir& dir, const NodeFile& file);

// Durably records the settings of `file`. Call it after CheckStoredSettings,
// and before the node writes data. Blocks on the disk.
absl::Status StoreSettings(const DataDir& dir, const NodeFile& file);

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_STORED_SETTINGS_H_
