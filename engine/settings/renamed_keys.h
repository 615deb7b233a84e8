// Keys that an earlier version spelled differently. The old names still load.
#ifndef WR_ENGINE_SETTINGS_RENAMED_KEYS_H_
#define WR_ENGINE_SETTINGS_RENAMED_KEYS_H_

#include <string>

#include "engine/base/slice.h"
#include "engine/settings/document.h"

namespace wringer::settings {

// Gives the keys of `document` their current names, with a warning for each. A
// table that has a key under both names is an error.
void RenameKeys(DocValue* document, DiagnosticLog* log);

// The current spelling of a dotted path, which may select rows:
// "guests.0.ready.says" gives "guests.0.ready.log".
std::string CurrentPath(Slice path);

// Like CurrentPath, but warns at `span` if the path has changed.
std::string RenamePath(Slice path, Span span, DiagnosticLog* log);

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_RENAMED_KEYS_H_
