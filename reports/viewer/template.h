// The HTML page that shows a run, before the data of a run is put in: HTML,
// style and script in one text. Vite builds it from src/. The result,
// template.html, is in the repository, so that a C++ build needs no Node.
// `.ci/run` checks that it is up to date.
//
// It holds two placeholders, each once, that reports/render/html.cc replaces:
//   <!--wringer:title-->    the title
//   <!--wringer:report-->   the report as text, then its data
#ifndef WR_REPORTS_VIEWER_TEMPLATE_H_
#define WR_REPORTS_VIEWER_TEMPLATE_H_

#include "reports/history/slice.h"

namespace wringer::reports {

Slice PageTemplate();

}  // namespace wringer::reports

#endif  // WR_REPORTS_VIEWER_TEMPLATE_H_
