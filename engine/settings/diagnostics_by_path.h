// Collects the diagnostics of checks that involve several tables. A check names
// the position of a mistake by its dotted path. If the file does not contain
// the path, the nearest enclosing table is shown.
#ifndef WR_ENGINE_SETTINGS_DIAGNOSTICS_BY_PATH_H_
#define WR_ENGINE_SETTINGS_DIAGNOSTICS_BY_PATH_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/slice.h"
#include "engine/settings/document.h"
#include "engine/settings/units.h"

namespace wringer::settings {

class DiagnosticsByPath {
 public:
  // REQUIRES: `document` and `log` outlive this object.
  DiagnosticsByPath(const DocValue* document, DiagnosticLog* log)
      : document_(*document), log_(*log) {}

  // Drops all later reports about `path` and the values below it. Use it for
  // values whose mistakes were already reported.
  void Mute(std::string path) { muted_.push_back(std::move(path)); }
  void Unmute() { muted_.clear(); }

  void Error(Slice path, std::string message, std::string help) {
    if (IsMuted(path)) return;
    log_.Error(Locate(document_, path).span, std::move(message),
               std::move(help));
  }
  void ErrorUnlessOk(Slice path, InputError mistake) {
    if (mistake.ok()) return;
    Error(path, std::move(mistake.message), std::move(mistake.help));
  }
  void Warning(Slice path, std::string message, std::string help) {
    if (IsMuted(path)) return;
    log_.Warning(Locate(document_, path).span, std::move(message),
                 std::move(help));
  }
  // True iff the file or a --set contains the path.
  bool IsWritten(Slice path) const {
    return settings::IsWritten(document_, path);
  }
  // True iff a --set wrote the path.
  bool IsFromSetFlag(Slice path) const {
    return IsWritten(path) && Locate(document_, path).span.source != 0;
  }
  // The one-based line of a path, for references in messages.
  std::uint32_t LineOf(Slice path) const {
    return Locate(document_, path).span.line;
  }

 private:
  bool IsMuted(Slice path) const {
    return std::any_of(muted_.begin(), muted_.end(), [path](Slice muted) {
      return path.substr(0, muted.size()) == muted &&
             (path.size() == muted.size() || path[muted.size()] == '.');
    });
  }

  const DocValue& document_;
  DiagnosticLog& log_;
  std::vector<std::string> muted_;
};

}  // namespace wringer::settings

#endif  // WR_ENGINE_SETTINGS_DIAGNOSTICS_BY_PATH_H_
