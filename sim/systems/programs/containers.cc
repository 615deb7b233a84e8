#include "sim/systems/programs/containers.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "engine/base/status_macros.h"
#include "sim/linux/deployment/host_record.h"
#include "sim/linux/image/bundle.h"
#include "sim/linux/image/cache.h"
#include "sim/linux/image/resolve_path.h"

namespace wringer::sim {
namespace {

// The disk of a node whose image has no volume, but files in /data.
constexpr char kUnusedVolume[] = "/.wringer/disk";

absl::Status GroupError(Slice problem, Slice advice) {
  return absl::InvalidArgumentError(
      absl::StrCat(problem, guest::kAdvicePrefix, advice));
}

// Resolves a path at which something is mounted.
absl::StatusOr<std::string> MountPoint(const image::Image& image, Slice path) {
  WR_ASSIGN_OR_RETURN(std::string resolved,
                      image::ResolveInRoot(image.root(), path));
  for (const Slice own :
       {"/proc", "/sys", "/dev", "/files", "/.wringer", "/.host"}) {
    if (!resolved.empty() && !guest::IsAtOrUnder(resolved, own)) continue;
    return GroupError(absl::StrCat("invalid mount point \"", path, "\""),
                      "choose another directory");
  }
  return resolved;
}

absl::StatusOr<std::string> VolumeOf(const GuestSpec& group,
                                     const image::Image& image) {
  if (group.volume.empty() && image.volumes.size() > 1) {
    return GroupError(
        "a node has one disk, but the image has the volumes " +
            absl::StrJoin(image.volumes, ", "),
        "set `volume` to the one whose files must survive a crash");
  }
  if (group.volume.empty() && image.volumes.empty()) {
    WR_ASSIGN_OR_RETURN(const std::string data,
                        MountPoint(image, guest::kDataFolder));
    return HasFiles(image, data) ? kUnusedVolume : data;
  }
  return MountPoint(
      image, group.volume.empty() ? image.volumes.front() : group.volume);
}

absl::StatusOr<std::vector<guest::BindMount>> MountsOf(
    const Scenario& scenario, NodeId node, const image::Image& image) {
  const GuestSpec& group = GuestOf(scenario, node);
  std::vector<guest::BindMount> mounts;
  for (const std::string& folder : group.folders) {
    mounts.push_back(
        {GuestPathOf(scenario, folder), GuestPathOf(scenario, folder)});
  }
  for (const std::string& mount : group.mounts) {
    const std::size_t colon = mount.rfind(':');
    mounts.push_back(
        {GuestPathOf(scenario, ExpandPlaceholders(scenario, node,
                                                  mount.substr(0, colon))),
         mount.substr(colon + 1)});
  }
  for (guest::BindMount& mount : mounts) {
    WR_ASSIGN_OR_RETURN(mount.target, MountPoint(image, mount.target));
    const std::string real = HostViewOf(scenario).RealPath(mount.source);
    std::error_code error;
    if (!std::filesystem::is_directory(real, error) &&
        !std::filesystem::is_regular_file(real, error)) {
      return GroupError(
          absl::StrCat("file or directory not found: ",
                       HostViewOf(scenario).Location(mount.source)),
          "correct `mounts`; paths are relative to the current directory");
    }
  }
  std::ranges::stable_sort(mounts, {}, &guest::BindMount::target);
  return mounts;
}

std::vector<std::string> ArgumentsOf(const Scenario& scenario, NodeId node,
                                     const image::Image& image) {
  const GuestSpec& group = GuestOf(scenario, node);
  const auto filled = [&](std::vector<std::string> words) {
    for (std::string& word : words)
      word = ExpandPlaceholders(scenario, node, word);
    return words;
  };
  std::vector<std::string> all =
      group.entrypoint ? filled(*group.entrypoint) : image.entrypoint;
  const std::vector<std::string> rest = group.command ? filled(*group.command)
                                        : group.entrypoint
                                            ? std::vector<std::string>()
                                            : image.command;
  all.insert(all.end(), rest.begin(), rest.end());
  return all;
}

absl::Status Configure(const Scenario& scenario, const image::Image& image,
                       guest::GuestNode* node) {
  const NodeId id = node->runtime->id();
  const GuestSpec& group = GuestOf(scenario, id);
  WR_ASSIGN_OR_RETURN(const image::ImageUser user,
                      image::FindImageUser(
                          image, group.user.empty() ? image.user : group.user));
  guest::Container container{
      .root = image.root(), .user = user.id, .group = user.group};
  WR_ASSIGN_OR_RETURN(container.volume, VolumeOf(group, image));
  WR_ASSIGN_OR_RETURN(container.mounts, MountsOf(scenario, id, image));
  WR_ASSIGN_OR_RETURN(
      const std::string workdir,
      image::ResolveInRoot(
          image.root(), group.workdir.empty()
                            ? image.working_directory
                            : ExpandPlaceholders(scenario, id, group.workdir)));
  if (!workdir.empty()) container.working_directory = workdir;
  const std::string inside = container.volume + "/";
  if (workdir.starts_with(inside) ||
      std::ranges::any_of(container.mounts, [&](const guest::BindMount& mount) {
        return guest::IsAtOrUnder(mount.target, container.volume);
      })) {
    return GroupError(
        absl::StrCat("the disk at ", container.volume,
                     " would hide a mount or the working directory"),
        "change `volume`, `mounts` or `workdir`");
  }
  if (group.run.empty() && RoleOf(group) != NodeRole::kDriver) {
    node->arguments = ArgumentsOf(scenario, id, image);
    if (node->arguments.empty()) {
      return GroupError("the image has no ENTRYPOINT or CMD",
                        "add `command` or `run`, or role = \"driver\"");
    }
  }
  if (group.stop_signal.empty() && !image.stop_signal.empty()) {
    const std::optional<int> signal = ParseSignal(image.stop_signal);
    if (!signal) {
      return GroupError("unknown STOPSIGNAL " + image.stop_signal,
                        "set `stop_signal`");
    }
    node->stop_signal = *signal;
  }
  std::vector<std::string> environment = {"HOME=" + user.home,
                                          "HOSTNAME=" + NodeName(id)};
  for (const auto* more :
       {&image.environment, &std::as_const(node->environment)}) {
    environment.insert(environment.end(), more->begin(), more->end());
  }
  node->environment = std::move(environment);
  node->container = std::move(container);
  return absl::OkStatus();
}

std::string ImageReference(const Scenario& scenario, const GuestSpec& group) {
  return absl::StrReplaceAll(WithOptions(scenario, group.image),
                             {{"{variant}", Programs(scenario).variant},
                              {"{here}", ProjectDirectory(scenario)}});
}

// The guest paths of what any node sees of the host.
std::vector<std::string> ShownPaths(const Scenario& scenario) {
  const ProgramsSpec& spec = Programs(scenario);
  std::vector<std::string> paths;
  bool shows_system = spec.client && spec.client->protocol == "command";
  if (spec.client) paths = spec.client->folders;
  for (const GuestSpec& group : spec.guests) {
    shows_system |= group.image.empty();
    paths.insert(paths.end(), group.folders.begin(), group.folders.end());
    for (const std::string& mount : group.mounts) {
      for (const std::string& name : group.nodes) {
        paths.push_back(ExpandPlaceholders(scenario, NodeNamed(scenario, name),
                                           mount.substr(0, mount.rfind(':'))));
      }
    }
  }
  for (std::string& path : paths) path = GuestPathOf(scenario, path);
  for (const char* path : guest::kSystemDirectories) {
    if (shows_system) paths.emplace_back(path);
  }
  return paths;
}

}  // namespace

std::vector<std::string> HostPathsOf(const Scenario& scenario) {
  const ProgramsSpec& spec = Programs(scenario);
  if (spec.bundle) {
    // Any capsule can claim to be a bundle that is unpacked in "/".
    std::vector<std::string> paths = RealPathsOf({spec.bundle->directory}, {});
    const auto cache = RealPathsOf({image::DefaultCacheDirectory()}, {});
    std::erase_if(paths, [&](const std::string& path) {
      return !cache.empty() && guest::IsAtOrUnder(path, cache.front());
    });
    return paths;
  }
  std::vector<std::string> paths =
      RealPathsOf(ShownPaths(scenario), HostViewOf(scenario));
  for (const GuestSpec& group : spec.guests) {
    if (!group.image.empty())
      paths.push_back(image::FileOfReference(ImageReference(scenario, group)));
  }
  return RealPathsOf(paths, {});
}

bool HasFiles(const image::Image& image, const std::string& path) {
  std::error_code error;
  return !std::filesystem::is_empty(image.root() + path, error) && !error;
}

absl::StatusOr<const image::Image*> ImageStore::Get(const Scenario& scenario,
                                                    const GuestSpec& group) {
  const ProgramsSpec& spec = Programs(scenario);
  const std::string reference = ImageReference(scenario, group);
  const std::string key =
      spec.bundle ? spec.bundle->directory + group.image_digest : reference;
  if (const auto known = images_.find(key); known != images_.end())
    return &known->second;
  absl::StatusOr<image::Image> loaded =
      spec.bundle
          ? image::OpenBundledImage(spec.bundle->directory, group.image_digest)
          : image::LoadImage(reference, image::DefaultCacheDirectory());
  if (!loaded.ok()) {
    return GroupError(
        absl::StrCat("cannot load the image \"", reference,
                     "\": ", loaded.status().message()),
        "`image` takes a `docker save` archive, an OCI layout or a directory");
  }
  return &images_.emplace(key, *std::move(loaded)).first->second;
}

absl::Status UseImage(const Scenario& scenario, const image::Image& image,
                      guest::GuestNode* node) {
  const absl::Status status = Configure(scenario, image, node);
  if (status.ok()) return status;
  return absl::InvalidArgumentError(absl::StrCat(
      "the image of ", NodeName(node->runtime->id()), ": ", status.message()));
}

}  // namespace wringer::sim
