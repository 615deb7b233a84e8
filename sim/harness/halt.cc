#include "sim/harness/halt.h"

#include "absl/strings/str_cat.h"

namespace wringer::sim {

std::string ProcessExit::Text() const {
  const Code* const code = std::get_if<Code>(&status);
  return code != nullptr
             ? absl::StrCat(program, " exited with code ", code->value)
             : absl::StrCat(program, " died of ",
                            std::get<Signal>(status).name);
}

std::string Halt::Reason() const {
  if (!exit) return message;
  return absl::StrCat(exit->Text(),
                      message.empty() ? "" : " after printing: ", message);
}

std::string Halt::Text() const {
  std::string text = absl::StrCat(NodeName(node), ": ", Reason());
  for (const std::string& frame : stack)
    absl::StrAppend(&text, "\n  at ", frame);
  return text;
}

}  // namespace wringer::sim
