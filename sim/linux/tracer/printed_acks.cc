#include "sim/linux/tracer/printed_acks.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/slice.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim {

absl::StatusOr<std::unique_ptr<PrintedAckCollector>> PrintedAckCollector::Make(
    const std::string& pattern, int output, std::string acks) {
  if (absl::StrContains(pattern, "\\d")) {
    return absl::InvalidArgumentError(
        "--ack does not support \\d; write [0-9] instead");
  }
  std::unique_ptr<PrintedAckCollector> made(
      new PrintedAckCollector(output, std::move(acks)));
  const int error = ::regcomp(&made->pattern_, pattern.c_str(), REG_EXTENDED);
  if (error != 0) {
    char why[200];
    ::regerror(error, &made->pattern_, why, sizeof why);
    return absl::InvalidArgumentError(absl::StrCat(
        "\"", pattern, "\" is not a valid regular expression: ", why));
  }
  ::fstat(output, &made->output_status_);
  // The program may open the output a second time. Without O_APPEND, the first
  // descriptor would then write at its old position.
  ::fcntl(output, F_SETFL, O_APPEND);
  return made;
}

void PrintedAckCollector::NotePossibleTruncation() {
  ::fstat(output_descriptor_, &output_status_);
  bytes_read_ = std::min(bytes_read_, std::uint64_t(output_status_.st_size));
}

void PrintedAckCollector::CopyNewAcks() {
  constexpr std::uint64_t kStdioBuffer = 4096;
  const std::uint64_t from = bytes_read_;
  int acknowledgements = 0;
  char buffer[4096];
  ssize_t n = 0;
  while ((n = ::pread(output_descriptor_, buffer, sizeof buffer,
                      off_t(bytes_read_))) > 0) {
    bytes_read_ += std::uint64_t(n);
    for (const char c : Slice(buffer, std::size_t(n))) {
      if (c != '\n') {
        partial_line_ += c;
        continue;
      }
      acknowledgements += CopyIfAck(partial_line_);
      partial_line_.clear();
    }
  }
  const bool full_buffer =
      bytes_read_ - from >= kStdioBuffer && !partial_line_.empty();
  if (acknowledgements > 1 || (acknowledgements == 1 && full_buffer))
    output_seems_buffered_ = true;
}

bool PrintedAckCollector::CopyIfAck(const std::string& line) {
  regmatch_t found[2];
  if (::regexec(&pattern_, line.c_str(), 2, found, 0) != 0) return false;
  const regmatch_t& group = found[1];
  const std::string ack = absl::StrCat(
      group.rm_so < 0 ? line
                      : line.substr(std::size_t(group.rm_so),
                                    std::size_t(group.rm_eo - group.rm_so)),
      "\n");
  WriteText(acks_path_, ack, O_APPEND).IgnoreError();
  return true;
}

}  // namespace wringer::sim
