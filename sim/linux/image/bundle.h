// A bundle is one archive with a capsule and all the files that its run needs:
//
//   capsule.toml
//   contents.txt     the files of root/ that have their real contents
//   images/HASH/     each unpacked image, whole
//   root/            the part of the host that the guests have seen
//
// In root/, a file that the guests only listed or stat'ed is filled with zeros.
// So the same run finds all that it looks for, and nothing else is given away.
#ifndef WR_SIM_LINUX_IMAGE_BUNDLE_H_
#define WR_SIM_LINUX_IMAGE_BUNDLE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "sim/linux/host/node_files.h"
#include "sim/linux/image/image.h"

namespace wringer::sim::image {

struct BundleContents {
  // Sizes, by the guests' path of each file that has its contents.
  StringMap<std::uint64_t> file_sizes;
  std::uint64_t placeholder_count = 0;
  StringMap<std::uint64_t> image_sizes;  // sizes, by digest
};

// Writes the bundle to `path`. REQUIRES: `use` comes from an audited run.
absl::StatusOr<BundleContents> WriteBundle(const std::string& path,
                                           Slice capsule,
                                           const guest::HostUsage& use,
                                           const std::vector<Image>& images);

// True if the file begins like a bundle.
bool IsBundle(const std::string& path);
// Returns the directory in `cache` that has the bundle's files. A bundle cannot
// prove that its images are genuine, so no other scenario gets them.
absl::StatusOr<std::string> UnpackBundle(const std::string& path,
                                         const std::string& cache);
// Returns an image of an unpacked bundle.
absl::StatusOr<Image> OpenBundledImage(const std::string& bundle, Slice digest);

}  // namespace wringer::sim::image

#endif  // WR_SIM_LINUX_IMAGE_BUNDLE_H_
