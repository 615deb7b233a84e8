#include "sim/crashcheck/program/file_times.h"

#include <string>
#include <vector>

namespace wringer::sim {

DurableImage WithTimes(const Recording& recording, std::size_t operation,
                       DurableImage state) {
  struct Changes {
    std::uint64_t count = 0;
    std::int64_t last = 0;  // the time of the last one
  };
  std::vector<Changes> files;  // by file number
  for (std::size_t i = 0; i < operation; ++i) {
    using Kind = FileOperation::Kind;
    const FileOperation& op = recording.operations[i];
    if (op.kind != Kind::kWrite && op.kind != Kind::kResize) continue;
    if (files.size() <= op.file) files.resize(op.file + 1);
    files[op.file] = {files[op.file].count + 1, op.modified};
  }
  const auto set = [&](const std::string& path) {
    const std::string packed = state.Attributes(path);
    if (packed.empty()) return;
    FileAttributes attributes = Unpack(packed);
    // If the attributes that survived are newer than the last change, their
    // time is right: a call such as utime may have set it.
    if (attributes.file < files.size() &&
        files[attributes.file].count > attributes.changes) {
      attributes.modified = files[attributes.file].last;
    }
    attributes.file = 0;
    attributes.changes = 0;
    state.SetAttributes(path, Pack(attributes));
  };
  set("/");
  for (const std::string& path : state.directories()) set(path);
  for (const std::string& path : state.Files()) set(path);
  return state;
}

}  // namespace wringer::sim
