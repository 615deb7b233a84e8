#include "reports/render/html.h"

#include "absl/strings/str_cat.h"
#include "reports/render/html_data.h"
#include "reports/render/html_text.h"
#include "reports/render/shorten.h"
#include "reports/viewer/template.h"

namespace wringer::reports {
namespace {

constexpr int kMaxShortenAttempts = 8;

std::string AssemblePage(const RunReport& report) {
  return FilledTemplate(PageTitle(report),
                        absl::StrCat(PageText(report), PageData(report)));
}

}  // namespace

std::string FilledTemplate(Slice title, Slice body) {
  constexpr char kTitle[] = "<!--wringer:title-->";
  constexpr char kBody[] = "<!--wringer:report-->";
  const Slice page = PageTemplate();
  const std::size_t title_at = page.find(kTitle);
  const std::size_t body_at = page.find(kBody, title_at);
  const std::size_t after_title = title_at + sizeof(kTitle) - 1;
  return absl::StrCat(page.substr(0, title_at), title,
                      page.substr(after_title, body_at - after_title), body,
                      page.substr(body_at + sizeof(kBody) - 1));
}

std::string RunPage(const RunReport& report, std::size_t max_bytes) {
  std::string page = AssemblePage(report);
  std::size_t operations = report.operations.size();
  std::size_t messages = report.scene.messages.size();
  for (int i = 0; i < kMaxShortenAttempts && page.size() > max_bytes; ++i) {
    // Drop messages first: they take the most space and are needed the least.
    // Remove more operations than the excess size suggests (factor 3/4),
    // because the rest of the page does not shrink.
    messages /= 4;
    if (i > 0) {
      operations = operations * max_bytes / page.size() * 3 / 4;
    }
    page = AssemblePage(ShortenReport(report, operations, messages));
  }
  return page;
}

}  // namespace wringer::reports
