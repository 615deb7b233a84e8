// Writes objects as TOML by walking their schema.
#ifndef WR_ENGINE_SETTINGS_DUMP_H_
#define WR_ENGINE_SETTINGS_DUMP_H_

#include <string>

#include "engine/settings/schema.h"

namespace wringer::settings {

// Writes every value that is set. Bind() reads the text back into an equal
// object.
std::string Dump(const Table& top, const void* object);

// Writes the values that differ from `standard`. Required keys, keys named "at"
// and arrays of tables that are not empty are written even if they are equal.
std::string DumpDifferences(const Table& top, const void* object,
                            const void* standard);

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_DUMP_H_
