// Quotes words for command lines that a shell reads.
#ifndef WR_ENGINE_SETTINGS_SHELL_QUOTED_H_
#define WR_ENGINE_SETTINGS_SHELL_QUOTED_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace wringer {

// Quotes `word` if a shell would otherwise split or expand it.
inline std::string ShellQuoted(const std::string& word) {
  // zsh expands a word that begins with "=".
  const bool plain = !word.empty() && word[0] != '=' &&
                     word.find_first_not_of(
                         "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUV"
                         "WXYZ0123456789_-+=./:,@%") == std::string::npos;
  if (plain) return word;
  return absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

}  // namespace wringer

#endif  // WR_ENGINE_SETTINGS_SHELL_QUOTED_H_
