// A report as HTML text. The page shows this text before any script has run.
// Screen readers, searches and `grep` find only this part of the page.
//
// Scripts find elements by these CSS selectors:
//   #picture           the script draws the time line here
//   details.story      one story, in the order of `stories` in the JSON data
//   [data-step]        a step of its story, by index
//   [data-evidence]    a reason to trust the run, by index
//   [data-fault]       a row of the table of faults, by index
//   #command           the command that repeats the run; the script puts a
//                      button for copying after it
//   figure.anomaly     the transactions of a story (figures/txn_figure.h)
//   #curves            the script draws throughput and latency here
#ifndef WR_REPORTS_RENDER_HTML_TEXT_H_
#define WR_REPORTS_RENDER_HTML_TEXT_H_

#include <string>

#include "reports/history/slice.h"
#include "reports/history/utf8.h"
#include "reports/report/run_report.h"

namespace wringer::reports {

// Returns <tag>text</tag>, with `text` escaped.
std::string InTag(Slice tag, Slice text);

// <script id="data"> with a JSON document for the scripts of the page.
std::string DataElement(Slice json);

// The headline as a sentence, with what expects or permits the violation.
std::string PageHeading(const RunReport& report);
std::string PageTitle(const RunReport& report);
std::string PageText(const RunReport& report);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_HTML_TEXT_H_
