#include "sim/crashcheck/program/file_times.h"

#include <string>
#include <vector>

namespace wringer::sim {

DurableImage WithTimes(const Recording& recording, std::size_t operation,
                       DurableImage state) {
  // Indexed by file number. 0: the time in the file's attributes is right.
  std::vector<std::int64_t> times;
  for (std::size_t i = recording.setup; i < operation; ++i) {
    const FileOperation& op = recording.operations[i];
    if (times.size() <= op.file) times.resize(op.file + 1);
    if (op.kind == FileOperation::Kind::kWrite) times[op.file] = op.modified;
    // A call such as utime overrides the time of the last write.
    if (op.kind == FileOperation::Kind::kAttributes) times[op.file] = 0;
  }
  const auto set = [&](const std::string& path) {
    const std::string packed = state.Attributes(path);
    if (packed.empty()) return;
    FileAttributes attributes = Unpack(packed);
    const std::int64_t time =
        attributes.file < times.size() ? times[attributes.file] : 0;
    if (time != 0) attributes.modified = time;
    attributes.file = 0;
    state.SetAttributes(path, Pack(attributes));
  };
  set("/");
  for (const std::string& path : state.directories()) set(path);
  for (const std::string& path : state.Files()) set(path);
  return state;
}

}  // namespace wringer::sim
