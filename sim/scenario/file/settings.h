// --set KEY=VALUE: changes the parsed TOML file (the "document") before it is
// converted to a scenario.
#ifndef WR_SIM_SCENARIO_FILE_SETTINGS_H_
#define WR_SIM_SCENARIO_FILE_SETTINGS_H_

#include <cstdint>
#include <string>

#include "engine/base/slice.h"
#include "engine/settings/document.h"
#include "engine/settings/schema.h"

namespace wringer::sim {

// Applies one command-line setting to the document. KEY is a dotted path. A
// fault of the timeline is named by its id or its position:
// faults.timeline.cut.for=1s. If KEY names a fault and VALUE is a table, the
// table replaces the fault, or is added if the id is new. VALUE is TOML, or
// plain text if the key takes a string. `source` numbers the settings from 1;
// with it, a diagnostic can show the setting that has the mistake. Later
// settings of the same key win. The value itself is checked when the document
// is read.
void ApplySetting(const settings::Table& top, Slice setting,
                  std::uint32_t source, settings::DocValue* document,
                  settings::DiagnosticLog* log);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_FILE_SETTINGS_H_
