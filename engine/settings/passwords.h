// Keeps passwords out of diagnostics, which often end up in logs.
#ifndef WR_ENGINE_SETTINGS_PASSWORDS_H_
#define WR_ENGINE_SETTINGS_PASSWORDS_H_

#include <vector>

#include "engine/base/slice.h"
#include "engine/settings/diagnostic.h"

namespace wringer::settings {

// Hides each line that may contain a password. `malformed` means that the file
// has syntax or schema errors. Then the message and the help for such a line
// may quote it, so they are replaced too. `place` tells the user where
// passwords belong, such as "in [deployment]".
void HidePasswords(bool malformed, Slice place,
                   std::vector<Diagnostic>* mistakes);

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_PASSWORDS_H_
