// Reads container images: the output of `docker save`, an OCI layout (as a
// directory or an archive), or a plain directory with a root file system. It
// needs no daemon, registry or privileges.
#ifndef WR_SIM_LINUX_IMAGE_IMAGE_H_
#define WR_SIM_LINUX_IMAGE_IMAGE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "sim/linux/image/tar_reader.h"

namespace wringer::sim::image {

struct Image {
  // "sha256:..." of its configuration, which Docker calls the image ID. It is
  // the same in all formats, and covers the contents of all layers.
  std::string digest{};
  std::string directory{};  // has config.json and rootfs/
  std::vector<std::string> entrypoint{};
  std::vector<std::string> command{};
  std::vector<std::string> environment{};
  std::vector<std::string> volumes{};
  std::string user{};
  std::string working_directory{};
  std::string stop_signal{};  // "SIGINT"; may be empty

  std::string root() const { return directory + "/rootfs"; }
};

// Unpacks the image into `cache` (cache.h), unless it is there. `reference` is
// a path, or PATH:TAG if there are several images. Each layer is verified.
absl::StatusOr<Image> LoadImage(const std::string& reference,
                                const std::string& cache,
                                ExtractOptions limits = {});
// The PATH of such a reference; "" if there is no such file.
std::string FileOfReference(const std::string& reference);
// Reads an Image::directory, or a copy of one.
absl::StatusOr<Image> OpenUnpackedImage(const std::string& directory);

struct ImageUser {
  std::uint32_t id = 0;
  std::uint32_t group = 0;
  std::string home = "/";
};
// Looks up "USER" or "USER:GROUP", each a name or a number, as Docker does.
// Empty means root.
absl::StatusOr<ImageUser> FindImageUser(const Image& image, Slice user);

}  // namespace wringer::sim::image

#endif  // WR_SIM_LINUX_IMAGE_IMAGE_H_
