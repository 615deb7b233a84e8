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

absl::Status ErrorWithAdvice(Slice problem, Slice advice) {
  return absl::InvalidArgumentError(
      absl::StrCat(problem, guest::kAdvicePrefix, advice));
}

// Resolves a path at which something is mounted.
absl::StatusOr<std::string> MountPoint(const image::Image& image, Slice path) {
  WR_ASSIGN_OR_RETURN(std::string resolved,
                      image::ResolveInRoot(image.root(), path));
  if (CanBeMountPoint(resolved)) return resolved;
  return ErrorWithAdvice(absl::StrCat("invalid mount point \"", path, "\""),
                         "choose another directory");
}

// Until ArrangeDisks, `path_on_disk` has the volume's name or host path, or is
// empty.
absl::StatusOr<guest::Volume> VolumeOf(const Scenario& scenario, NodeId node,
                                       const image::Image& image,
                                       const VolumeSpec& spec) {
  guest::Volume volume{
      .path_on_disk = ExpandPlaceholders(scenario, node, spec.source),
      .read_only = spec.read_only};
  WR_ASSIGN_OR_RETURN(volume.target, MountPoint(image, spec.target));
  if (!spec.is_host_path()) {
    volume.source = image.root() + volume.target;
    return volume;
  }
  const guest::HostView view = HostViewOf(scenario);
  volume.path_on_disk = volume.host_path =
      GuestPathOf(scenario, volume.path_on_disk);
  volume.source = view.RealPath(volume.host_path);
  std::error_code error;
  if (std::filesystem::is_other(volume.source, error)) {
    return ErrorWithAdvice(
        view.PathForMessages(volume.host_path) + " is not a file or directory",
        "remove it from `volumes`");
  }
  if (volume.host_path == "/" ||
      guest::IsAtOrUnder(
          ProjectDirectory(scenario),
          guest::HostView{view.project_directory}.PathForMessages(
              volume.host_path))) {
    return ErrorWithAdvice(
        absl::StrCat(
            "the volume \"", spec.source,
            "\" contains the current directory, which changes with each run"),
        "name a subdirectory, or use `mounts` for read-only access");
  }
  return volume;
}

// Call it after the mounts are set. As in Docker, an image's VOLUME counts
// unless the scenario mounts something else there.
absl::Status AddVolumes(const Scenario& scenario, NodeId node,
                        const image::Image& image,
                        guest::Container* container) {
  const GuestSpec& group = GuestOf(scenario, node);
  StringSet targets;
  for (const guest::BindMount& mount : container->mounts)
    targets.insert(mount.target);
  const auto claim = [&](const std::string& target) {
    return targets.insert(target).second
               ? absl::OkStatus()
               : ErrorWithAdvice(
                     "two mounts at " + target,
                     "remove one from `volumes`, `mounts` or `tmpfs`");
  };
  for (const std::string& path : group.tmpfs) {
    WR_ASSIGN_OR_RETURN(const std::string target, MountPoint(image, path));
    WR_RETURN_IF_ERROR(claim(target));
    container->tmpfs.push_back(target);
  }
  for (const std::string& text : group.volumes) {
    WR_ASSIGN_OR_RETURN(guest::Volume volume,
                        VolumeOf(scenario, node, image, *ParseVolume(text)));
    WR_RETURN_IF_ERROR(claim(volume.target));
    container->volumes.push_back(std::move(volume));
  }
  for (const std::string& path : image.volumes) {
    WR_ASSIGN_OR_RETURN(guest::Volume volume,
                        VolumeOf(scenario, node, image, {"", path}));
    if (targets.insert(volume.target).second)
      container->volumes.push_back(std::move(volume));
  }
  return absl::OkStatus();
}

// True if the host has `inner` in the tree at `outer`. A link may leave it.
bool IsInTree(const guest::HostView& view, std::string inner, Slice outer) {
  if (!guest::IsAtOrUnder(inner, outer)) return false;
  for (; inner != outer; inner.resize(inner.rfind('/'))) {
    std::error_code error;
    if (std::filesystem::is_symlink(view.RealPath(inner, false), error))
      return false;
  }
  return true;
}

// Sets `path_on_disk` of each volume from the host to the outermost host path
// that contains it.
void JoinNestedSources(const guest::HostView& view,
                       std::vector<guest::GuestNode>* nodes) {
  std::vector<guest::Volume*> volumes;
  StringSet paths;  // a directory comes before its contents
  for (guest::GuestNode& node : *nodes) {
    if (!node.container) continue;
    for (guest::Volume& volume : node.container->volumes) {
      if (volume.host_path.empty()) continue;
      volumes.push_back(&volume);
      paths.insert(volume.host_path);
    }
  }
  for (guest::Volume* volume : volumes) {
    volume->path_on_disk =
        *std::ranges::find_if(paths, [&](const std::string& outer) {
          return IsInTree(view, volume->host_path, outer);
        });
  }
}

// Names the volumes of one disk. A single directory is the whole disk.
void NameVolumes(const std::vector<guest::Volume*>& volumes) {
  StringMap<std::string> by_source;
  StringSet names;
  std::vector<guest::Volume*> outermost;
  std::vector<guest::Volume*> nested;
  for (guest::Volume* volume : volumes) {
    const bool is_nested =
        volume->host_path.size() > volume->path_on_disk.size();
    (is_nested ? nested : outermost).push_back(volume);
  }
  for (guest::Volume* volume : outermost) {
    const std::string source = volume->path_on_disk;
    if (!source.empty() && by_source.contains(source)) {
      volume->path_on_disk = by_source[source];
      continue;
    }
    std::string name = source.empty() || source.starts_with('/')
                           ? volume->target.substr(1)
                           : source;
    std::ranges::replace(name, '/', '-');
    name = name.substr(0, 200);
    while (name == "." || name == ".." || !names.insert(name).second)
      name += "+";
    volume->path_on_disk = by_source[source] = "/" + name;
  }
  const auto is_file = [](const guest::Volume* volume) {
    std::error_code error;
    return std::filesystem::is_regular_file(volume->source, error);
  };
  if (names.size() == 1 && std::ranges::none_of(outermost, is_file)) {
    for (guest::Volume* volume : outermost) volume->path_on_disk = "";
    by_source.begin()->second = "";
  }
  for (guest::Volume* volume : nested) {
    volume->path_on_disk =
        by_source[volume->path_on_disk] +
        volume->host_path.substr(volume->path_on_disk.size());
  }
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
      return ErrorWithAdvice(
          absl::StrCat("file or directory not found: ",
                       HostViewOf(scenario).PathForMessages(mount.source)),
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

absl::Status ConfigureContainer(const Scenario& scenario,
                                const image::Image& image,
                                guest::GuestNode* node) {
  const NodeId id = node->runtime->id();
  const GuestSpec& group = GuestOf(scenario, id);
  WR_ASSIGN_OR_RETURN(const image::ImageUser user,
                      image::FindImageUser(
                          image, group.user.empty() ? image.user : group.user));
  guest::Container container{
      .root = image.root(), .user = user.id, .group = user.group};
  WR_ASSIGN_OR_RETURN(container.mounts, MountsOf(scenario, id, image));
  WR_RETURN_IF_ERROR(AddVolumes(scenario, id, image, &container));
  WR_ASSIGN_OR_RETURN(
      const std::string workdir,
      image::ResolveInRoot(
          image.root(), group.workdir.empty()
                            ? image.working_directory
                            : ExpandPlaceholders(scenario, id, group.workdir)));
  if (!workdir.empty()) container.working_directory = workdir;
  if (group.run.empty() && RoleOf(group) != NodeRole::kDriver) {
    node->arguments = ArgumentsOf(scenario, id, image);
    if (node->arguments.empty()) {
      return ErrorWithAdvice("the image has no ENTRYPOINT or CMD",
                             "add `command` or `run`, or role = \"driver\"");
    }
  }
  if (group.stop_signal.empty() && !image.stop_signal.empty()) {
    const std::optional<int> signal = ParseSignal(image.stop_signal);
    if (!signal) {
      return ErrorWithAdvice("unknown STOPSIGNAL " + image.stop_signal,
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
  return absl::StrReplaceAll(ExpandOptions(scenario, group.image),
                             {{"{variant}", ProgramsSpecOf(scenario).variant},
                              {"{here}", ProjectDirectory(scenario)}});
}

// The guest paths of what any node sees of the host.
std::vector<std::string> VisibleHostPaths(const Scenario& scenario) {
  const ProgramsSpec& spec = ProgramsSpecOf(scenario);
  StringSet paths = NamedHostPaths(scenario);
  bool mounts_system = spec.client && spec.client->protocol == "command";
  for (const GuestSpec& group : spec.guests)
    mounts_system |= group.image.empty();
  for (const char* path : guest::kSystemDirectories) {
    if (mounts_system) paths.emplace(path);
  }
  return {paths.begin(), paths.end()};
}

}  // namespace

StringSet NamedHostPaths(const Scenario& scenario) {
  const ProgramsSpec& spec = ProgramsSpecOf(scenario);
  std::vector<std::string> paths;
  if (spec.client) paths = spec.client->folders;
  for (const GuestSpec& group : spec.guests) {
    paths.insert(paths.end(), group.folders.begin(), group.folders.end());
    std::vector<std::string> sources;
    for (const std::string& mount : group.mounts)
      sources.push_back(mount.substr(0, mount.rfind(':')));
    for (const std::string& text : group.volumes) {
      const VolumeSpec volume = *ParseVolume(text);
      if (volume.is_host_path()) sources.push_back(volume.source);
    }
    for (const std::string& source : sources) {
      for (const std::string& name : group.nodes) {
        paths.push_back(
            ExpandPlaceholders(scenario, NodeNamed(scenario, name), source));
      }
    }
  }
  for (std::string& path : paths) path = GuestPathOf(scenario, path);
  return {paths.begin(), paths.end()};
}

std::vector<std::string> HostPathsOf(const Scenario& scenario) {
  const ProgramsSpec& spec = ProgramsSpecOf(scenario);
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
      RealPathsOf(VisibleHostPaths(scenario), HostViewOf(scenario));
  for (const GuestSpec& group : spec.guests) {
    if (!group.image.empty())
      paths.push_back(image::FileOfReference(ImageReference(scenario, group)));
  }
  return RealPathsOf(paths, {});
}

absl::StatusOr<const image::Image*> ImageStore::Get(const Scenario& scenario,
                                                    const GuestSpec& group) {
  const ProgramsSpec& spec = ProgramsSpecOf(scenario);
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
    return ErrorWithAdvice(
        absl::StrCat("cannot load the image \"", reference,
                     "\": ", loaded.status().message()),
        "`image` takes a `docker save` archive, an OCI layout or a directory");
  }
  return &images_.emplace(key, *std::move(loaded)).first->second;
}

absl::Status UseImage(const Scenario& scenario, const image::Image& image,
                      guest::GuestNode* node) {
  const absl::Status status = ConfigureContainer(scenario, image, node);
  if (status.ok()) return status;
  return absl::InvalidArgumentError(absl::StrCat(
      "the image of ", NodeName(node->runtime->id()), ": ", status.message()));
}

absl::StatusOr<std::map<NodeId, NodeId>> ArrangeDisks(
    const Scenario& scenario, std::vector<guest::GuestNode>* nodes) {
  JoinNestedSources(HostViewOf(scenario), nodes);
  std::vector<std::size_t> owners(nodes->size());  // indexes in `nodes`
  StringMap<std::size_t> first_users;
  for (std::size_t i = 0; i < nodes->size(); ++i) {
    owners[i] = i;
    if (!(*nodes)[i].container) continue;
    for (const guest::Volume& volume : (*nodes)[i].container->volumes) {
      if (volume.path_on_disk.empty()) continue;
      const std::size_t other =
          owners[first_users.emplace(volume.path_on_disk, i).first->second];
      const std::size_t own = owners[i];
      std::replace(owners.begin(), owners.begin() + std::ptrdiff_t(i) + 1,
                   std::max(own, other), std::min(own, other));
    }
  }
  std::map<NodeId, NodeId> shared;
  std::map<std::size_t, std::vector<guest::Volume*>> disks;
  for (std::size_t i = 0; i < nodes->size(); ++i) {
    guest::GuestNode& node = (*nodes)[i];
    if (!node.container) continue;
    for (guest::Volume& volume : node.container->volumes)
      disks[owners[i]].push_back(&volume);
    if (std::ranges::count(owners, owners[i]) == 1) continue;
    const NodeId id = node.runtime->id();
    if (const NodeRole role = RoleOf(GuestOf(scenario, id));
        role == NodeRole::kDriver || role == NodeRole::kExternal) {
      return ErrorWithAdvice(
          absl::StrCat(role == NodeRole::kDriver ? "the driver "
                                                 : "the external service ",
                       NodeName(id),
                       " shares a volume, so a power loss would stop it"),
          "remove the volume, and run the commands that need it on a server");
    }
    node.disk = (*nodes)[owners[i]].disk;
    if (owners[i] != i) shared[id] = (*nodes)[owners[i]].runtime->id();
  }
  for (const auto& [owner, volumes] : disks) NameVolumes(volumes);
  return shared;
}

}  // namespace wringer::sim
