// Reads a document into structs, as the schema says, and reports every mistake
// that it finds.
#ifndef WR_ENGINE_SETTINGS_BINDER_H_
#define WR_ENGINE_SETTINGS_BINDER_H_

#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/settings/document.h"
#include "engine/settings/schema.h"

namespace wringer::settings {

// Reads `document` into `object`, which `top` describes. A member keeps its
// value if the document does not set it, or sets it wrongly. Exception: if a
// list of flags has unknown words, the member is set from the known words.
void Bind(const Table& top, const DocValue& document, void* object,
          DiagnosticLog* log);

// Reads one value into the member of `object` that `path` names. REQUIRES:
// FindField(top, path) is a field of form kValue.
void BindValue(const Table& top, Slice path, const DocValue& value,
               void* object, DiagnosticLog* log);

// Help text for a path that is not in the schema: the most similar path, or the
// paths that end in the same key.
std::string HelpForUnknownPath(const Table& top, Slice path);

// Returns the diagnostics of the file, sorted by line, then the diagnostics of
// `settings`, which are the arguments of --set.
std::vector<Diagnostic> DiagnosticsOf(
    const DiagnosticLog& log, Slice text, Slice file,
    const std::vector<std::string>& settings = {});

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_BINDER_H_
