// The string view used in reports/.
#ifndef WR_REPORTS_HISTORY_SLICE_H_
#define WR_REPORTS_HISTORY_SLICE_H_

#include "absl/strings/string_view.h"

namespace wringer::reports {

using Slice = absl::string_view;

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_SLICE_H_
