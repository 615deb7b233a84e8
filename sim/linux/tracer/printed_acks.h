// An acknowledgement is a line in which the tested program says what must not
// be lost. This class collects the acknowledgements of a program that prints
// them instead of writing them to the file $WRINGER_ACKS.
#ifndef WR_SIM_LINUX_TRACER_PRINTED_ACKS_H_
#define WR_SIM_LINUX_TRACER_PRINTED_ACKS_H_

#include <regex.h>
#include <sys/stat.h>

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"

namespace wringer::sim {

class PrintedAckCollector {
 public:
  // The new object copies each complete line of the file `output` that matches
  // `pattern` to the end of the file `acks`. If the pattern has a group, only
  // the text of the first group is copied. Returns kInvalidArgument if
  // `pattern` is not a valid extended regular expression.
  static absl::StatusOr<std::unique_ptr<PrintedAckCollector>> Make(
      const std::string& pattern, int output, std::string acks);
  ~PrintedAckCollector() { ::regfree(&pattern_); }
  PrintedAckCollector(const PrintedAckCollector&) = delete;
  PrintedAckCollector& operator=(const PrintedAckCollector&) = delete;

  bool IsOutput(const struct stat& file) const {
    return file.st_ino == output_status_.st_ino &&
           file.st_dev == output_status_.st_dev;
  }
  // Copies the matching lines that were printed since the last CopyNewAcks.
  void CopyNewAcks();
  // Call it after the output may have been truncated ("> /dev/stdout").
  void NotePossibleTruncation();
  std::uint64_t bytes_read() const { return bytes_read_; }
  // True if the last line is an acknowledgement, but has no newline.
  bool EndsInAck() const {
    return !partial_line_.empty() &&
           ::regexec(&pattern_, partial_line_.c_str(), 0, nullptr, 0) == 0;
  }
  // True if the program seems to buffer its output, so that the tracer sees
  // acknowledgements too late. The signs are several acknowledgements in one
  // write, or one acknowledgement in a large write that ends in the middle of a
  // line.
  bool output_seems_buffered() const { return output_seems_buffered_; }

 private:
  PrintedAckCollector(int output, std::string acks)
      : output_descriptor_(output), acks_path_(std::move(acks)) {}
  // Copies the line and returns true if it is an acknowledgement.
  bool CopyIfAck(const std::string& line);

  const int output_descriptor_;
  const std::string acks_path_;
  struct stat output_status_{};
  regex_t pattern_{};
  std::uint64_t bytes_read_ = 0;
  bool output_seems_buffered_ = false;
  std::string partial_line_;  // the incomplete last line
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_PRINTED_ACKS_H_
