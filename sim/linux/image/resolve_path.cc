#include "sim/linux/image/resolve_path.h"

#include <algorithm>
#include <filesystem>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace wringer::sim::image {

std::optional<std::string> ReadLinkTarget(const std::string& path) {
  std::error_code error;
  std::string target = std::filesystem::read_symlink(path, error);
  return error ? std::nullopt : std::optional(std::move(target));
}

absl::StatusOr<std::string> ResolvePath(Slice path, LinkReader read_link) {
  constexpr int kMaxLinks = 40;  // as in Linux
  constexpr std::ptrdiff_t kMaxDepth = 200;
  std::vector<std::string> pending;  // the next component is the last
  const auto prepend = [&pending](Slice more) {
    const std::vector<std::string> parts =
        absl::StrSplit(more, '/', absl::SkipEmpty());
    pending.insert(pending.end(), parts.rbegin(), parts.rend());
  };
  prepend(path);
  std::string resolved;
  for (int links = 0; !pending.empty();) {
    const std::string name = std::move(pending.back());
    pending.pop_back();
    if (name == ".") continue;
    if (name == "..") {
      resolved.resize(resolved.empty() ? 0 : resolved.rfind('/'));
      continue;
    }
    std::string next = absl::StrCat(resolved, "/", name);
    if (std::ranges::count(next, '/') > kMaxDepth) {
      return absl::InvalidArgumentError("the path is too deep");
    }
    const std::optional<std::string> target = read_link(next);
    if (!target) {
      resolved = std::move(next);
    } else if (++links > kMaxLinks) {
      return absl::InvalidArgumentError("too many levels of symbolic links");
    } else {
      if (target->starts_with('/')) resolved.clear();
      prepend(*target);
    }
  }
  return resolved;
}

absl::StatusOr<std::string> ResolveInRoot(const std::string& root, Slice path) {
  // The host would take the text only up to that byte.
  if (path.find('\0') != Slice::npos) {
    return absl::InvalidArgumentError("the path contains a NUL byte");
  }
  return ResolvePath(path, [&](const std::string& inner) {
    return ReadLinkTarget(root + inner);
  });
}

}  // namespace wringer::sim::image
