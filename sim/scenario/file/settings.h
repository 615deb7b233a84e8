// --set KEY=VALUE: changes a document before it is read.
#ifndef WR_SIM_SCENARIO_FILE_SETTINGS_H_
#define WR_SIM_SCENARIO_FILE_SETTINGS_H_

#include <cstdint>
#include <string>

#include "engine/base/slice.h"
#include "engine/settings/document.h"

namespace wringer::sim {

// Applies a setting of the command line to the document. KEY is a dotted path.
// A fault of the timeline is named by its id or its position:
// faults.timeline.cut.for=1s. If VALUE is a table, it replaces the whole fault,
// or adds the fault if the id is new. Otherwise VALUE is TOML, or plain text if
// the key takes a string. `source` (from 1) is stored in the spans. Later
// settings of the same key win. The value itself is checked when the document
// is read.
void ApplySetting(Slice setting, std::uint32_t source,
                  settings::DocValue* document, settings::DiagnosticLog* log);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_FILE_SETTINGS_H_
