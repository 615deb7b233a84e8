#include "sim/linux/image/image.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "reports/history/json_values.h"
#include "reports/history/utf8.h"
#include "sim/linux/cpu/model.h"
#include "sim/linux/image/cache.h"
#include "sim/linux/image/resolve_path.h"
#include "sim/linux/image/sha256.h"
#include "sim/linux/image/tar_writer.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::image {
namespace {

namespace fs = std::filesystem;
using reports::Json;
using reports::Member;
using reports::TextMember;

constexpr char kDigestPrefix[] = "sha256:";

template <typename... Parts>
absl::Status InvalidImageError(const Parts&... parts) {
  return absl::InvalidArgumentError(
      reports::PrintableText(absl::StrCat(parts...)));
}

bool Exists(const std::string& path) {
  std::error_code error;
  return fs::exists(fs::symlink_status(path, error));
}

// `docker save` links equal layers to each other.
absl::StatusOr<std::string> FindFile(const std::string& root, Slice name) {
  WR_ASSIGN_OR_RETURN(const std::string path, ResolveInRoot(root, name));
  std::error_code error;
  if (fs::is_regular_file(root + path, error)) return root + path;
  return InvalidImageError("missing file \"", name, "\"");
}

absl::StatusOr<std::string> ReadSmallFile(const std::string& root, Slice name) {
  constexpr std::uintmax_t kMaxBytes = 16 << 20;
  WR_ASSIGN_OR_RETURN(const std::string path, FindFile(root, name));
  std::error_code error;
  if (fs::file_size(path, error) > kMaxBytes)
    return InvalidImageError(name, " is too large");
  return ReadText(path);
}

absl::StatusOr<Json> ReadJsonFile(const std::string& root, Slice name) {
  WR_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(root, name));
  absl::StatusOr<Json> json = reports::ParseJson(text);
  if (!json.ok())
    return InvalidImageError(name, " is malformed: ", json.status().message());
  return json;
}

std::vector<std::string> StringsOf(const Json& list) {
  std::vector<std::string> texts;
  for (const Json& item : list.items) texts.push_back(item.text);
  return texts;
}

ImageHealthCheck HealthCheckIn(const Json& config) {
  const Json& check = Member(config, "Healthcheck");
  const auto number = [&check](Slice name) {
    return reports::IntegerMember(check, name).value_or(0);
  };
  return {.test = StringsOf(Member(check, "Test")),
          .interval_ns = number("Interval"),
          .timeout_ns = number("Timeout"),
          .start_period_ns = number("StartPeriod"),
          .start_interval_ns = number("StartInterval"),
          .retries = number("Retries")};
}

// ---- manifests ----

// The files of one image, relative to its layout.
struct Manifest {
  std::string config;
  std::vector<std::string> layers;
};

struct ImageCandidate {
  const Json* entry;
  std::vector<std::string> tags;
};

// Without what Docker and Podman add to a short name:
// "docker.io/library/redis:latest" becomes "redis".
Slice ShortImageName(Slice name) {
  absl::ConsumeSuffix(&name, ":latest");
  if (!absl::ConsumePrefix(&name, "localhost/")) {
    absl::ConsumePrefix(&name, "docker.io/");
    absl::ConsumePrefix(&name, "library/");
  }
  return name;
}

absl::StatusOr<const Json*> ChooseImage(const std::vector<ImageCandidate>& all,
                                        const std::string& tag) {
  if (all.empty())
    return InvalidImageError("no image for linux/",
                             guest::cpu::kImageArchitecture);
  if (tag.empty() && all.size() == 1) return all.front().entry;
  std::vector<std::string> tags;
  for (const ImageCandidate& candidate : all) {
    for (const std::string& known : candidate.tags) {
      if (known.empty()) continue;
      if (!tag.empty() && ShortImageName(known) == ShortImageName(tag))
        return candidate.entry;
      tags.push_back(known);
    }
  }
  return InvalidImageError(
      tag.empty() ? "the archive contains several images" : "tag not found",
      ". Use PATH:TAG with one of: ", absl::StrJoin(tags, ", "));
}

absl::StatusOr<Manifest> ReadDockerManifest(const std::string& layout,
                                            const std::string& tag) {
  WR_ASSIGN_OR_RETURN(const Json list, ReadJsonFile(layout, "manifest.json"));
  std::vector<ImageCandidate> all;
  for (const Json& entry : list.items) {
    all.push_back({&entry, StringsOf(Member(entry, "RepoTags"))});
  }
  WR_ASSIGN_OR_RETURN(const Json* const entry, ChooseImage(all, tag));
  return Manifest{std::string(TextMember(*entry, "Config")),
                  StringsOf(Member(*entry, "Layers"))};
}

std::string BlobPath(const Json& descriptor) {
  std::string digest(TextMember(descriptor, "digest"));
  std::ranges::replace(digest, ':', '/');
  return "blobs/" + digest;
}

bool IsForThisPlatform(const Json& platform) {
  const Slice os = TextMember(platform, "os");
  const Slice architecture = TextMember(platform, "architecture");
  return (os.empty() || os == "linux") &&
         (architecture.empty() ||
          architecture == guest::cpu::kImageArchitecture);
}

// An index lists images, or further indexes with an image for each platform.
absl::StatusOr<Manifest> ReadOciManifest(const std::string& layout,
                                         std::string tag) {
  constexpr int kMaxIndexes = 8;
  std::string path = "index.json";
  for (int depth = 0; depth < kMaxIndexes; ++depth) {
    WR_ASSIGN_OR_RETURN(const Json json, ReadJsonFile(layout, path));
    if (json.Find("manifests") == nullptr) {
      Manifest manifest{BlobPath(Member(json, "config")), {}};
      for (const Json& layer : Member(json, "layers").items) {
        manifest.layers.push_back(BlobPath(layer));
      }
      return manifest;
    }
    std::vector<ImageCandidate> all;
    for (const Json& entry : Member(json, "manifests").items) {
      if (!IsForThisPlatform(Member(entry, "platform"))) continue;
      const Json& notes = Member(entry, "annotations");
      all.push_back(
          {&entry,
           {std::string(TextMember(notes, "org.opencontainers.image.ref.name")),
            std::string(TextMember(notes, "io.containerd.image.name"))}});
    }
    if (depth > 0 && all.size() > 1) {
      // Of several variants of the CPU, every machine can run the lowest.
      all = {*std::ranges::min_element(all, {}, [](const ImageCandidate& one) {
        return TextMember(Member(*one.entry, "platform"), "variant");
      })};
    }
    WR_ASSIGN_OR_RETURN(const Json* const entry,
                        ChooseImage(all, std::exchange(tag, "")));
    path = BlobPath(*entry);
  }
  return InvalidImageError("the image indexes form a cycle");
}

// ---- unpacking; each function returns the hash of the configuration ----

bool IsImageLayout(const std::string& directory) {
  return Exists(directory + "/oci-layout") ||
         Exists(directory + "/manifest.json");
}

absl::StatusOr<std::string> SaveConfig(const std::string& result,
                                       Slice config) {
  WR_RETURN_IF_ERROR(WriteText(result + "/config.json", config));
  WR_RETURN_IF_ERROR(OpenUnpackedImage(result).status());
  return Sha256Of(config);
}

absl::StatusOr<std::string> UnpackLayout(const std::string& layout,
                                         const std::string& tag,
                                         const std::string& result,
                                         const ExtractOptions& options) {
  if (!IsImageLayout(layout)) {
    return InvalidImageError(
        "no manifest.json or OCI layout found. The archive may be truncated, "
        "or come from `docker export` instead of `docker save`");
  }
  WR_ASSIGN_OR_RETURN(const Manifest manifest,
                      Exists(layout + "/manifest.json")
                          ? ReadDockerManifest(layout, tag)
                          : ReadOciManifest(layout, tag));
  WR_ASSIGN_OR_RETURN(const Json config, ReadJsonFile(layout, manifest.config));
  if (!IsForThisPlatform(config)) {
    return InvalidImageError("unsupported platform ", TextMember(config, "os"),
                             "/", TextMember(config, "architecture"),
                             ". Pull or build it with --platform linux/",
                             guest::cpu::kImageArchitecture);
  }
  const std::vector<std::string> expected =
      StringsOf(Member(Member(config, "rootfs"), "diff_ids"));
  if (expected.size() != manifest.layers.size()) {
    return InvalidImageError(
        "the manifest and the configuration list different layers");
  }
  for (std::size_t i = 0; i < expected.size(); ++i) {
    WR_ASSIGN_OR_RETURN(const std::string layer,
                        FindFile(layout, manifest.layers[i]));
    const auto hash = ExtractTar(layer, result + "/rootfs", options);
    if (!hash.ok())
      return InvalidImageError("layer ", i + 1, ": ", hash.status().message());
    if (kDigestPrefix + *hash != expected[i]) {
      return InvalidImageError("layer ", i + 1, " is corrupt: expected digest ",
                               expected[i]);
    }
  }
  WR_ASSIGN_OR_RETURN(const std::string text,
                      ReadSmallFile(layout, manifest.config));
  return SaveConfig(result, text);
}

// The overlay file system needs files that belong to this user and never
// change, so a directory is copied too.
absl::StatusOr<std::string> CopyRoot(const std::string& root,
                                     const std::string& result,
                                     const std::string& scratch,
                                     const ExtractOptions& options) {
  const std::string layer = scratch + "/layer.tar";
  TarWriter writer(layer, TarWriter::Compression::kNone);
  writer.AddTree(".", root);
  WR_RETURN_IF_ERROR(writer.Finish());
  WR_ASSIGN_OR_RETURN(const std::string hash,
                      ExtractTar(layer, result + "/rootfs", options));
  return SaveConfig(result,
                    absl::StrCat(R"({"rootfs":{"type":"layers","diff_ids":[")",
                                 kDigestPrefix, hash, "\"]}}"));
}

absl::StatusOr<std::string> VersionOfSource(const std::string& path) {
  WR_ASSIGN_OR_RETURN(std::string version, FileVersion(path));
  std::error_code error;
  if (!fs::is_directory(path, error)) return version;
  if (IsImageLayout(path)) {  // these name all other files by their hashes
    return ReadSmallFile(path, "index.json").value_or("") +
           ReadSmallFile(path, "manifest.json").value_or("");
  }
  StringSet files;
  for (fs::recursive_directory_iterator it(path, error), end;
       !error && it != end; it.increment(error)) {
    // A new link changes its directory, and its target is not ours to read.
    if (!it->is_symlink(error))
      files.insert(FileVersion(it->path()).value_or(""));
  }
  if (error)
    return absl::ErrnoToStatus(error.value(), "cannot list the directory");
  return version + absl::StrJoin(files, "");
}

absl::StatusOr<Image> Load(const std::string& path, const std::string& tag,
                           const std::string& cache,
                           const ExtractOptions& limits) {
  WR_ASSIGN_OR_RETURN(const std::string version, VersionOfSource(path));
  ExtractOptions as_layer = limits;
  as_layer.is_layer = true;
  const auto unpack =
      [&](const std::string& result,
          const std::string& scratch) -> absl::StatusOr<std::string> {
    std::error_code error;  // the first file reports it
    fs::create_directory(result + "/rootfs", error);
    fs::permissions(result + "/rootfs", fs::perms(0755), error);
    if (!fs::is_directory(path, error)) {
      WR_RETURN_IF_ERROR(ExtractTar(path, scratch, limits).status());
      return UnpackLayout(scratch, tag, result, as_layer);
    }
    return IsImageLayout(path) ? UnpackLayout(path, tag, result, as_layer)
                               : CopyRoot(path, result, scratch, as_layer);
  };
  WR_ASSIGN_OR_RETURN(
      const std::string directory,
      GetOrUnpack(cache, absl::StrCat("image ", tag, "\n", version), unpack));
  return OpenUnpackedImage(directory);
}

// The fields of the line of /etc/passwd or /etc/group that has this name or id.
std::vector<std::string> FindAccount(const Image& image, Slice file,
                                     Slice name) {
  const std::string text = ReadSmallFile(image.root(), file).value_or("");
  for (const Slice line : absl::StrSplit(text, '\n')) {
    const std::vector<std::string> fields = absl::StrSplit(line, ':');
    if (fields.size() > 2 && (fields[0] == name || fields[2] == name))
      return fields;
  }
  return {};
}

}  // namespace

std::string FileOfReference(const std::string& reference) {
  std::size_t end = reference.size();
  while (end != std::string::npos && end > 0 &&
         !Exists(reference.substr(0, end))) {
    end = reference.rfind(':', end - 1);
  }
  return end == std::string::npos ? "" : reference.substr(0, end);
}

absl::StatusOr<Image> LoadImage(const std::string& reference,
                                const std::string& cache,
                                ExtractOptions limits) {
  const std::size_t end = FileOfReference(reference).size();
  if (end == 0) {
    return absl::NotFoundError(
        "file not found. Wringer does not pull images; create the file with "
        "`docker save -o FILE IMAGE`");
  }
  std::error_code error;
  if (const fs::path path = reference.substr(0, end);
      !fs::is_directory(path, error) && !fs::is_regular_file(path, error)) {
    return absl::InvalidArgumentError("not a file or directory");
  }
  return Load(reference.substr(0, end),
              reference.substr(std::min(end + 1, reference.size())), cache,
              limits);
}

absl::StatusOr<Image> OpenUnpackedImage(const std::string& directory) {
  WR_ASSIGN_OR_RETURN(const std::string text,
                      ReadSmallFile(directory, "config.json"));
  WR_ASSIGN_OR_RETURN(const Json json, reports::ParseJson(text));
  const Json& config = Member(json, "config");
  Image image{
      .digest = kDigestPrefix + Sha256Of(text),
      .directory = directory,
      .entrypoint = StringsOf(Member(config, "Entrypoint")),
      .command = StringsOf(Member(config, "Cmd")),
      .environment = StringsOf(Member(config, "Env")),
      .volumes = Member(config, "Volumes").names,
      .user = std::string(TextMember(config, "User")),
      .working_directory = std::string(TextMember(config, "WorkingDir")),
      .stop_signal = std::string(TextMember(config, "StopSignal")),
      .health_check = HealthCheckIn(config)};
  // The node's own files are put there, and its root must be inside the image.
  for (const Slice path : {"", "/proc", "/sys", "/dev", "/files"}) {
    if (!ReadLinkTarget(absl::StrCat(image.root(), path))) continue;
    return InvalidImageError("the image's directory ",
                             path.empty() ? "/" : path, " is a symbolic link");
  }
  for (const char* path : {"/.wringer", "/.host"}) {
    if (Exists(image.root() + path))
      return InvalidImageError("the path ", path, " is reserved");
  }
  return image;
}

absl::StatusOr<ImageUser> FindImageUser(const Image& image, Slice user) {
  const std::pair<Slice, Slice> names =
      absl::StrSplit(user, absl::MaxSplits(':', 1));
  const Slice name = names.first.empty() ? "0" : names.first;
  ImageUser found;
  const std::vector<std::string> account =
      FindAccount(image, "/etc/passwd", name);
  if (!absl::SimpleAtoi(account.empty() ? name : account[2], &found.id)) {
    return InvalidImageError("the image's /etc/passwd has no user \"", name,
                             "\"");
  }
  if (account.size() > 5 && absl::SimpleAtoi(account[3], &found.group)) {
    found.home = account[5];
  }
  if (names.second.empty()) return found;
  const std::vector<std::string> group =
      FindAccount(image, "/etc/group", names.second);
  if (!absl::SimpleAtoi(group.empty() ? names.second : group[2],
                        &found.group)) {
    return InvalidImageError("the image's /etc/group has no group \"",
                             names.second, "\"");
  }
  return found;
}

}  // namespace wringer::sim::image
