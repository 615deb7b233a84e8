// Writes tar archives that keep all that guests can see of a file: its type,
// mode, size, hard links and exact modification time.
//
// The format is pax. libarchive's writer would link all its other formats, and
// its bytes, which name the image of a directory, depend on its version.
#ifndef WR_SIM_LINUX_IMAGE_TAR_WRITER_H_
#define WR_SIM_LINUX_IMAGE_TAR_WRITER_H_

#include <sys/stat.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "sim/linux/host/descriptor.h"

struct ZSTD_CCtx_s;

namespace wringer::sim::image {

// After an error, the functions do nothing, and Finish returns it.
class TarWriter {
 public:
  enum class Compression : std::uint8_t { kNone, kZstd };
  TarWriter(const std::string& path, Compression compression);

  void AddText(const std::string& name, Slice text);
  // Adds the file at `path`, whose lstat is `status`. Unless `with_contents`, a
  // regular file is filled with zeros. A directory is added empty. Other kinds
  // of files, such as sockets, are skipped.
  void AddFile(const std::string& name, const std::string& path,
               const struct stat& status, bool with_contents);
  // Adds a directory with everything in it, sorted. Returns its bytes.
  std::uint64_t AddTree(const std::string& name, const std::string& directory);
  absl::Status Finish();

 private:
  void Write(Slice bytes, bool is_last = false);
  void WritePadded(Slice bytes);
  // Writes the headers. `link` is the target of a link of either kind.
  void BeginEntry(char type, Slice name, const struct stat& status,
                  Slice link = {});
  // Writes zeros if `path` is empty.
  void CopyContents(const std::string& path, std::uint64_t size);

  absl::Status status_;
  const guest::Descriptor file_;
  const std::unique_ptr<ZSTD_CCtx_s, std::size_t (*)(ZSTD_CCtx_s*)> zstd_;
  std::string compressed_;
  std::map<std::pair<dev_t, ino_t>, std::string> hard_link_targets_;
};

}  // namespace wringer::sim::image

#endif  // WR_SIM_LINUX_IMAGE_TAR_WRITER_H_
