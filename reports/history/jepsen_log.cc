#include "reports/history/jepsen_log.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "reports/history/edn_reader.h"
#include "reports/history/op_pairing.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

constexpr Slice kOperationLoggers[] = {"jepsen.print", "jepsen.util"};

Slice ConsumeLogWord(Slice* text) {
  const Slice word = text->substr(0, text->find_first_of(" \t"));
  *text = absl::StripLeadingAsciiWhitespace(text->substr(word.size()));
  return word;
}

// The columns of an operation. Copying from a terminal turns tabs into spaces.
struct LoggedOperation {
  explicit LoggedOperation(Slice text)
      : rest(absl::StripAsciiWhitespace(text)),
        process(ConsumeLogWord(&rest)),
        type(ConsumeLogWord(&rest)),
        f(ConsumeLogWord(&rest)) {}

  bool HasClient() const {
    return !process.empty() && absl::c_all_of(process, absl::ascii_isdigit);
  }
  bool HasType() const {
    EventType parsed{};
    return absl::StartsWith(type, ":") &&
           ParseEventType(type.substr(1), &parsed);
  }
  // Also true for a malformed operation, which must not be skipped.
  bool IsOperation() const {
    return HasType() || (HasClient() && (type.empty() || type[0] == ':'));
  }

  Slice rest;  // the value and the error
  Slice process;
  Slice type;
  Slice f;
};

// The message of `line`, if it is from a logger that prints operations.
std::optional<Slice> OperationLoggerMessage(Slice line) {
  for (const Slice logger : kOperationLoggers) {
    const std::size_t at = line.find(logger);
    if (at == Slice::npos) continue;
    Slice message = line.substr(at + logger.size());
    if (!absl::ConsumePrefix(&message, ":")) {
      absl::ConsumePrefix(&message, " -");
    }
    if (absl::StartsWith(message, " ") || absl::StartsWith(message, "\t"))
      return message;
  }
  return std::nullopt;
}

bool IsBlankOrComment(Slice line) {
  line = absl::StripAsciiWhitespace(line);
  return line.empty() || line == "#" || absl::StartsWith(line, "# ");
}

// Empty if all lines are blank or comments.
Slice FirstContentLine(Slice text) {
  for (const Slice line : absl::StrSplit(text, '\n')) {
    if (!IsBlankOrComment(line)) return absl::StripAsciiWhitespace(line);
  }
  return "";
}

// True for a log. An error in history.txt may name Jepsen's classes too.
bool HasLogLayout(Slice text) {
  return !LoggedOperation(FirstContentLine(text)).IsOperation() &&
         absl::StrContains(text, "jepsen.");
}

class JepsenLogConverter {
 public:
  absl::StatusOr<std::string> Convert(Slice text) && {
    const bool is_log = HasLogLayout(text);
    for (const Slice line : absl::StrSplit(text, '\n')) {
      if (line_++ > 0) edn_ += '\n';
      final_value_ = "";
      if (IsBlankOrComment(line)) continue;
      const LoggedOperation op(
          is_log ? OperationLoggerMessage(line).value_or("") : line);
      if (op.IsOperation()) {
        if (absl::Status added = Add(op); !added.ok()) return added;
      } else if (!is_log && !in_error_) {
        return LineError(line_, "neither an operation nor a Jepsen log line");
      }
    }
    if (MayBeTruncated(text)) {
      return LineError(line_,
                       "the file may be truncated in its last value; add a "
                       "newline if the line is complete");
    }
    return std::move(edn_);
  }

 private:
  absl::Status Add(const LoggedOperation& op) {
    const bool nemesis = op.process == ":nemesis";
    if (!nemesis && !op.HasClient()) {
      return LineError(line_, "the process is not a number");
    }
    if (!op.HasType() || FirstEdnForm(op.f) != op.f || op.rest.empty()) {
      return LineError(line_, "expected process, :type, :f and value");
    }
    std::string value(FirstEdnForm(op.rest));
    const Slice error = op.rest.substr(value.size());
    in_error_ = !error.empty();
    // After a single space, the text may be the rest of a malformed value.
    const bool value_counts = op.type == ":invoke" || op.type == ":ok";
    const bool separated = error.empty() || absl::StartsWith(error, "\t") ||
                           absl::StartsWith(error, value_counts ? "  " : " ");
    if (value.empty() || !separated) {
      if (!nemesis) {
        return LineError(line_, "invalid value " + PrintableText(op.rest));
      }
      // A nemesis may return any Java object, and its value is only displayed.
      value = EdnText({.type = Edn::Type::kString,
                       .text = std::string(op.rest),
                       .items = {}});
    } else if (!nemesis && !absl::StrContains("])}\"", value.back())) {
      scalars_.push_back(op.rest.substr(0, value.size()));
      if (error.empty()) final_value_ = scalars_.back();
    }
    absl::StrAppend(&edn_, "{:process ", op.process, " :type ", op.type, " :f ",
                    op.f, " :value ", value, in_error_ ? " :error true}" : "}");
    return absl::OkStatus();
  }

  // True if the file ends in a value that is the beginning of another value.
  bool MayBeTruncated(Slice text) const {
    return !final_value_.empty() && absl::EndsWith(text, final_value_) &&
           absl::c_any_of(scalars_, [this](Slice value) {
             return value != final_value_ &&
                    absl::StartsWith(value, final_value_);
           });
  }

  std::string edn_;
  std::uint32_t line_ = 0;
  bool in_error_ = false;       // an error text may continue on further lines
  std::vector<Slice> scalars_;  // the values without a closing delimiter
  Slice final_value_;           // the scalar that ends the current line, if any
};

}  // namespace

bool IsJepsenLog(Slice start) {
  const Slice first = FirstContentLine(start);
  if (LoggedOperation(first).HasClient() ||
      absl::StartsWith(first, ":nemesis")) {
    return LoggedOperation(first).HasType();
  }
  if (const auto message = OperationLoggerMessage(first)) {
    if (LoggedOperation(*message).IsOperation()) return true;
  }
  // EDN has tags such as #jepsen.history.Op.
  return first.find_first_of("{[(#;") != 0 && HasLogLayout(start);
}

absl::StatusOr<std::string> JepsenLogAsEdn(Slice text) {
  return JepsenLogConverter().Convert(text);
}

}  // namespace wringer::reports
