// The template of the HTML page that shows a run: HTML, style and script in one
// text, without the data of the run. Vite builds it from src/. The result,
// template.html, is in the repository, so that a C++ build needs no Node.js.
// `.ci/run` checks that template.html is up to date.
//
// reports/render/html.cc replaces two placeholders, which occur once each:
//   <!--wringer:title-->    the title
//   <!--wringer:report-->   the report as text, then its data
#ifndef WR_REPORTS_VIEWER_TEMPLATE_H_
#define WR_REPORTS_VIEWER_TEMPLATE_H_

#include "reports/history/slice.h"

namespace wringer::reports {

Slice PageTemplate();

}  // namespace wringer::reports

#endif  // WR_REPORTS_VIEWER_TEMPLATE_H_
