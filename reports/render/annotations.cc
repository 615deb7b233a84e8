#include "reports/render/annotations.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kMaxAnnotations = 8;

std::string EscapeMessage(const std::string& text) {
  return absl::StrReplaceAll(text,
                             {{"%", "%25"}, {"\r", "%0D"}, {"\n", "%0A"}});
}

// Escapes the value of a property, which must not contain the separators ':'
// and ','.
std::string EscapeProperty(const std::string& text) {
  return absl::StrReplaceAll(
      text,
      {{"%", "%25"}, {"\r", "%0D"}, {"\n", "%0A"}, {":", "%3A"}, {",", "%2C"}});
}

}  // namespace

std::string GithubAnnotations(const std::vector<Annotation>& annotations) {
  std::string out;
  const std::size_t shown = std::min(annotations.size(), kMaxAnnotations);
  for (std::size_t i = 0; i < shown; ++i) {
    const Annotation& a = annotations[i];
    absl::StrAppend(&out, "::", a.level, " title=", EscapeProperty(a.title));
    if (!a.file.empty())
      absl::StrAppend(&out, ",file=", EscapeProperty(a.file));
    if (a.line > 0) absl::StrAppend(&out, ",line=", a.line);
    absl::StrAppend(&out, "::", EscapeMessage(a.text), "\n");
  }
  if (annotations.size() > shown) {
    absl::StrAppend(&out, "::error title=wringer::and ",
                    annotations.size() - shown, " more\n");
  }
  return out;
}

std::string WithoutGithubCommands(std::string_view text) {
  std::string out;
  bool is_line_start = true;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const std::string_view rest = text.substr(i);
    out += text[i];
    if ((is_line_start && rest.starts_with("::")) || rest.starts_with("##["))
      out += ' ';
    // White space may be outside ASCII.
    if (text[i] > ' ' && text[i] <= '~') is_line_start = false;
    if (text[i] == '\n' || text[i] == '\r') is_line_start = true;
  }
  return out;
}

std::string JsonWithoutGithubCommands(std::string_view json) {
  return absl::StrReplaceAll(absl::string_view(json.data(), json.size()),
                             {{"##[", "#\\u0023["}});
}

}  // namespace wringer::reports
