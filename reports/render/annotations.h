// Annotations of GitHub Actions: lines on stdout that become notes on a commit.
//
// GitHub shows at most ten annotations of a kind in a step and silently drops
// the others. So at most eight are written, and a ninth says how many more
// there are.
#ifndef WR_REPORTS_RENDER_ANNOTATIONS_H_
#define WR_REPORTS_RENDER_ANNOTATIONS_H_

#include <string>
#include <string_view>
#include <vector>

namespace wringer::reports {

struct Annotation {
  std::string level = "error";  // error, warning or notice
  std::string title;
  std::string text;
  std::string file;  // empty: none
  int line = 0;      // 0: none
};

std::string GithubAnnotations(const std::vector<Annotation>& annotations);

// Returns other output in a form in which GitHub finds no command. It takes
// "::" at the start of a line, also after white space, and "##[" anywhere.
std::string WithoutGithubCommands(std::string_view text);
// The same for JSON, whose values stay as they are.
std::string JsonWithoutGithubCommands(std::string_view json);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_ANNOTATIONS_H_
