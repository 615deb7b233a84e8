// Checks [matrix]: every key must exist, and every value must be valid for its
// key.
#include "absl/strings/str_cat.h"
#include "engine/settings/binder.h"
#include "sim/scenario/file/checks.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

bool CheckAxisKey(const Table& top, const DocEntry& entry, DiagnosticLog* log) {
  const Field* field = FindField(top, entry.key);
  if (field == nullptr) {
    log->Error(entry.span, absl::StrCat("unknown key `", entry.key, "`"),
               HelpForUnknownPath(top, entry.key));
    return false;
  }
  if (field->form != Field::Form::kValue) {
    log->Error(entry.span,
               absl::StrCat("`", entry.key, "` is not a single value"),
               "an axis varies one value, like \"replication.model\"");
    return false;
  }
  return true;
}

}  // namespace

void CheckMatrix(const Table& top, const DocValue& document,
                 DiagnosticLog* log) {
  const DocEntry* matrix = document.Find("matrix");
  if (matrix == nullptr) {
    return;
  }
  if (const DocEntry* axes = matrix->value.Find("axes")) {
    for (const DocEntry& axis : axes->value.entries) {
      if (!CheckAxisKey(top, axis, log)) {
        continue;
      }
      for (const DocValue& value : axis.value.items) {
        Scenario scratch;
        BindValue(top, axis.key, value, &scratch, log);
      }
    }
  }
  if (const DocEntry* baseline = matrix->value.Find("baseline")) {
    for (const DocEntry& entry : baseline->value.entries) {
      if (CheckAxisKey(top, entry, log)) {
        Scenario scratch;
        BindValue(top, entry.key, entry.value, &scratch, log);
      }
    }
  }
}

}  // namespace wringer::sim
