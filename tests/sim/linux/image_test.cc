// Unpacking images and bundles, above all hostile and damaged ones.
#include "sim/linux/image/image.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>

#include "absl/strings/match.h"
#include "sim/linux/cpu/model.h"
#include "sim/linux/image/bundle.h"
#include "sim/linux/image/cache.h"
#include "sim/linux/image/resolve_path.h"
#include "sim/linux/image/tar_writer.h"
#include "sim/linux/tracer/host_io.h"
#include "tests/sim/linux/tar_builder.h"

namespace wringer::sim::image {
namespace {

namespace fs = std::filesystem;
using Entries = std::vector<TarEntry>;
using Names = std::vector<std::string>;
using enum TarEntry::Type;

#define EXPECT_ERROR(result, text)                       \
  do {                                                   \
    const std::string said((result).status().message()); \
    EXPECT_TRUE(absl::StrContains(said, text)) << said;  \
  } while (false)

Names FilesIn(const std::string& directory) {
  StringSet names;
  for (const auto& entry : fs::recursive_directory_iterator(directory)) {
    names.insert(entry.path().lexically_relative(directory));
  }
  return {names.begin(), names.end()};
}

struct stat StatOf(const std::string& path) {
  struct stat status{};
  EXPECT_EQ(::lstat(path.c_str(), &status), 0) << path;
  return status;
}

class Images : public testing::Test {
 protected:
  Images() {
    EXPECT_NE(::mkdtemp(top_.data()), nullptr);
    Write("outside/victim", "intact");
  }
  ~Images() override {
    EXPECT_EQ(FilesIn(Path("outside")), Names{"victim"});
    EXPECT_EQ(ReadText(Path("outside/victim")), "intact");
    EXPECT_EQ(StatOf(Path("outside/victim")).st_nlink, 1u);
    fs::remove_all(top_);
  }

  std::string Path(const std::string& name) const { return top_ + "/" + name; }
  std::string Write(const std::string& name, const std::string& text) {
    fs::create_directories(fs::path(Path(name)).parent_path());
    EXPECT_TRUE(WriteText(Path(name), text).ok());
    return Path(name);
  }
  absl::StatusOr<Image> LoadArchive(const std::string& bytes,
                                    ExtractOptions limits = {}) {
    return LoadImage(Write(absl::StrCat("image", ++archives_), bytes),
                     Path("cache"), limits);
  }
  absl::StatusOr<Image> Load(const std::vector<Entries>& entries,
                             const std::string& members = "") {
    Names layers;
    for (const Entries& layer : entries) layers.push_back(Tar(layer));
    return LoadArchive(Tar(DockerFiles(layers, ImageConfig(layers, members))));
  }
  // Adds a blob to the layout `oci`, and returns the start of its descriptor.
  std::string Blob(const std::string& bytes) {
    Write("oci/blobs/sha256/" + Sha256Of(bytes), bytes);
    return absl::StrCat(R"({"digest":"sha256:)", Sha256Of(bytes), "\"");
  }
  std::string OciManifest(const std::string& layer) {
    Write("oci/oci-layout", "{}");
    return Blob(absl::StrCat(R"({"config":)", Blob(ImageConfig({layer})),
                             R"(},"layers":[)", Blob(layer), "}]}"));
  }

  std::string top_ = "/tmp/wringer-image-XXXXXX";
  int archives_ = 0;
};

TEST(ResolvePath, NeverEscapesTheRootDirectory) {
  const StringMap<std::string> links = {{"/lib", "usr/lib"},
                                        {"/usr/up", "../../.."},
                                        {"/usr/absolute", "/etc"},
                                        {"/loop", "loop"}};
  const auto resolve = [&](Slice path) {
    return ResolvePath(path, [&](const std::string& step) {
      return links.contains(step) ? std::optional(links.at(step))
                                  : std::nullopt;
    });
  };
  EXPECT_EQ(*resolve("lib//./libc.so"), "/usr/lib/libc.so");
  EXPECT_EQ(*resolve("/lib/../bin"), "/usr/bin");
  EXPECT_EQ(*resolve("/usr/up/home"), "/home");
  EXPECT_EQ(*resolve("/usr/absolute/passwd"), "/etc/passwd");
  EXPECT_EQ(*resolve("/../.."), "");
  EXPECT_ERROR(resolve("/loop/file"), "too many levels");
  std::string deep;
  for (int i = 0; i < 300; ++i) deep += "/a";
  EXPECT_ERROR(resolve(deep), "too deep");
}

TEST_F(Images, ReadsTheConfiguration) {
  const auto image =
      Load({}, R"("config":{"Entrypoint":["run"],"Cmd":["a","b"],"Env":["A=1"],
      "User":"app","WorkingDir":"/srv","Volumes":{"/db":{}}},)");
  ASSERT_TRUE(image.ok()) << image.status();
  EXPECT_EQ(image->entrypoint, Names{"run"});
  EXPECT_EQ(image->command, (Names{"a", "b"}));
  EXPECT_EQ(image->environment, Names{"A=1"});
  EXPECT_EQ(image->volumes, Names{"/db"});
  EXPECT_EQ(image->user, "app");
  EXPECT_EQ(image->working_directory, "/srv");
  EXPECT_ERROR(
      Load({}, R"("os":"linux","architecture":"s390x",)"),
      absl::StrCat("--platform linux/", guest::cpu::kImageArchitecture));
}

TEST_F(Images, UnpackingPreservesFilesModesAndLinks) {
  const auto image = Load({{{"./", "", kDirectory},
                            {"bin/tool", "code", kFile, 04755},
                            {"bin/twin", "bin/tool", kHardLink},
                            {"bin/link", "tool", kSymlink},
                            {"locked/", "", kDirectory, 0500},
                            {"locked/shadow", "x", kFile, 0},
                            {"tmp/", "", kDirectory, 01777},
                            {"dev/null", "", kDevice},
                            {"fifo", "", kFifo},
                            {"/caf\xc3\xa9", std::string(2000, '\0')}}});
  ASSERT_TRUE(image.ok()) << image.status();
  const std::string root = image->root();
  EXPECT_EQ(FilesIn(root),
            (Names{"bin", "bin/link", "bin/tool", "bin/twin", "caf\xc3\xa9",
                   "dev", "locked", "locked/shadow", "tmp"}));
  EXPECT_EQ(StatOf(root + "/bin/tool").st_mode, S_IFREG | 0755u);
  EXPECT_EQ(StatOf(root + "/bin/tool").st_mtime, kTarTime);
  EXPECT_EQ(StatOf(root + "/bin/link").st_mtime, kTarTime);
  EXPECT_EQ(StatOf(root + "/bin/twin").st_ino,
            StatOf(root + "/bin/tool").st_ino);
  EXPECT_EQ(StatOf(root + "/tmp").st_mode, S_IFDIR | 01777u);
  EXPECT_EQ(StatOf(root + "/caf\xc3\xa9").st_size, 2000);
  EXPECT_EQ(ReadText(root + "/locked/shadow"), "x");
  EXPECT_EQ(StatOf(Path("cache/trees")).st_mode, S_IFDIR | 0700u);
}

TEST_F(Images, LaterLayersReplaceAndRemoveFiles) {
  const auto image = Load({{{"gone/deep/file"},
                            {"opaque/old"},
                            {"opaque/kept/old"},
                            {"was-file", "1"},
                            {"was-directory/file"},
                            {"changed", "old"},
                            {"twin", "changed", kHardLink},
                            {"usr/lib/", "", kDirectory},
                            {"lib", "/usr/lib", kSymlink}},
                           {{".wh.gone"},
                            {".wh.never-there"},
                            {"opaque/kept/new"},
                            {"opaque/.wh..wh..opq"},
                            {"opaque/later"},
                            {"was-file/", "", kDirectory},
                            {"was-directory", "2"},
                            {"changed", "new"},
                            {".wh.changed"},
                            {"lib/libc.so"}}});
  ASSERT_TRUE(image.ok()) << image.status();
  EXPECT_EQ(FilesIn(image->root()),
            (Names{"changed", "lib", "opaque", "opaque/kept", "opaque/kept/new",
                   "opaque/later", "twin", "usr", "usr/lib", "usr/lib/libc.so",
                   "was-directory", "was-file"}));
  EXPECT_EQ(ReadText(image->root() + "/changed"), "new");
  EXPECT_EQ(ReadText(image->root() + "/twin"), "old");
}

// The fixture checks that the directory `outside` stays as it is.
TEST_F(Images, LinksCannotEscapeTheUnpackDirectory) {
  const std::string up = "../../../../../../../../.." + Path("outside");
  for (const std::string& target : {Path("outside"), up}) {
    const TarEntry door = {"door", target, kSymlink};
    const TarEntry victim = {"victim", target + "/victim", kSymlink};
    for (const Entries& attack : std::vector<Entries>{
             {door, {"door/victim", "overwritten"}},
             {door, {"door/new/", "", kDirectory}},
             {door, {"door/.wh.victim"}},
             {door, {"door/.wh..wh..opq"}},
             {door, {".wh.door"}},
             {door, {"door/", "", kDirectory, 0777}},
             {victim, {"victim", "overwritten"}},
             {victim, {"copy", "victim", kHardLink}, {"copy", "overwritten"}},
             {{Path("outside/victim"), "overwritten"}}}) {
      EXPECT_TRUE(Load({attack}).ok()) << attack.back().name;
      EXPECT_TRUE(
          Load({{attack.front()}, {attack.begin() + 1, attack.end()}}).ok());
    }
    EXPECT_ERROR(Load({{door, {"stolen", "door/victim", kHardLink}}}),
                 "cannot unpack \"stolen\"");
  }
}

TEST_F(Images, RejectsMaliciousEntryNames) {
  EXPECT_ERROR(Load({{{"../../../../../outside/victim", "x"}}}),
               "must not contain \"..\"");
  EXPECT_ERROR(Load({{{"a", "../outside/victim", kHardLink}}}),
               "must not contain \"..\"");
  EXPECT_ERROR(Load({{{"a/.wh..."}}}), "invalid whiteout entry");
  EXPECT_ERROR(Load({{{".wh."}}}), "invalid whiteout entry");
  EXPECT_ERROR(Load({{{"a", "a", kSymlink}, {"a/b"}}}), "too many levels");
  EXPECT_ERROR(Load({{{"a"}, {"a/b"}}}), "not a directory");
  EXPECT_ERROR(Load({{{".wringer", Path("outside"), kSymlink}}}),
               "/.wringer is reserved");
  EXPECT_ERROR(Load({{{"proc", Path("outside"), kSymlink}}}),
               "/proc is a symbolic link");
  EXPECT_EQ(FilesIn(Path("cache/trees")), Names{});
}

TEST_F(Images, ManifestCannotReferenceHostFiles) {
  const std::string layer = Tar({{"secret", "of the host"}});
  Entries files = DockerFiles({layer}, ImageConfig({layer}));
  files[1] = {files[1].name, Write("host.tar", layer), kSymlink};
  EXPECT_ERROR(LoadArchive(Tar(files)), "missing file \"1/layer.tar\"");
  // Docker itself links a layer that occurs twice.
  files[1].text = "../same.tar";
  files.push_back({"same.tar", layer});
  EXPECT_TRUE(LoadArchive(Tar(files)).ok());
}

TEST_F(Images, RejectsTruncatedArchivesAndLayers) {
  const std::string layer = Tar({{"a", std::string(700, 'a')}, {"b", "b"}});
  const std::string config = ImageConfig({layer});
  const std::string archive = Tar(DockerFiles({layer}, config));
  for (std::size_t size = 0; size < archive.find("\"]}]"); size += 256) {
    EXPECT_FALSE(LoadArchive(archive.substr(0, size)).ok()) << size;
  }
  for (std::size_t size = 0; size < layer.size(); size += 256) {
    EXPECT_ERROR(LoadArchive(Tar(DockerFiles({layer.substr(0, size)}, config))),
                 "layer 1");
  }
  EXPECT_EQ(FilesIn(Path("cache/trees")), Names{});
  EXPECT_ERROR(LoadArchive("no archive at all"), "not a tar archive");
  EXPECT_ERROR(LoadArchive(layer), "docker export");
}

TEST_F(Images, VerifiesLayerChecksums) {
  const std::string config = ImageConfig({Tar({{"a", "genuine"}})});
  EXPECT_ERROR(LoadArchive(Tar(DockerFiles({Tar({{"a", "forged!"}})}, config))),
               "layer 1 is corrupt");
  EXPECT_ERROR(LoadArchive(Tar(DockerFiles({}, config))),
               "list different layers");
}

TEST_F(Images, RejectsArchivesAboveSizeOrEntryLimits) {
  const std::string layer = Tar({{"a", std::string(9000, 'a')}});
  const std::string archive = Tar(DockerFiles({layer}, ImageConfig({layer})));
  EXPECT_ERROR(LoadArchive(archive, {.max_bytes = 8000}), "unreasonably large");
  EXPECT_ERROR(LoadArchive(archive, {.max_entries = 2}), "too many entries");
  EXPECT_TRUE(LoadArchive(archive, {.max_entries = 3}).ok());
}

TEST_F(Images, DigestIsIndependentOfArchiveFormat) {
  const std::string layer = Tar({{"a", "1"}});
  Write("oci/index.json",
        absl::StrCat(R"({"manifests":[)", OciManifest(layer), "}]}"));
  TarWriter packed(Path("oci.tar.zst"), TarWriter::Compression::kZstd);
  packed.AddTree(".", Path("oci"));
  ASSERT_TRUE(packed.Finish().ok());
  const std::string digest = "sha256:" + Sha256Of(ImageConfig({layer}));
  EXPECT_EQ(LoadImage(Path("oci"), Path("cache"))->digest, digest);
  EXPECT_EQ(LoadImage(Path("oci.tar.zst"), Path("cache"))->digest, digest);
  EXPECT_EQ(Load({{{"a", "1"}}})->digest, digest);
  EXPECT_EQ(std::ranges::distance(fs::directory_iterator(Path("cache/trees"))),
            1);
}

TEST_F(Images, ChoosesByTagAndPlatform) {
  const std::string platforms = Blob(
      absl::StrCat(R"({"manifests":[)", OciManifest(Tar({{"other"}})),
                   R"(,"platform":{"os":"linux","architecture":"s390x"}},)",
                   OciManifest(Tar({{"own"}})),
                   R"(,"platform":{"os":"linux","architecture":")",
                   guest::cpu::kImageArchitecture, R"("}}]})"));
  Write(
      "oci/index.json",
      absl::StrCat(
          R"({"manifests":[)", platforms,
          R"(,"annotations":{"io.containerd.image.name":"library/db:17"}},)",
          OciManifest(Tar({{"web"}})),
          R"(,"annotations":{"org.opencontainers.image.ref.name":"web:latest"}}]})"));
  const auto load = [&](const char* name) {
    return LoadImage(Path(name), Path("cache"));
  };
  EXPECT_EQ(FilesIn(load("oci:db:17")->root()), Names{"own"});
  EXPECT_EQ(FilesIn(load("oci:web")->root()), Names{"web"});
  EXPECT_ERROR(load("oci"), "one of: library/db:17, web:latest");
  EXPECT_ERROR(load("oci:b:17"), "tag not found");
  EXPECT_ERROR(load("postgres:17"), "docker save");
}

TEST_F(Images, ADirectoryIsCopiedAgainWhenItChanges) {
  Write("root/etc/motd", "one");
  const auto first = LoadImage(Path("root"), Path("cache"));
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_EQ(LoadImage(Path("root"), Path("other-cache"))->digest,
            first->digest);
  Write("root/etc/motd", "three");
  const auto second = LoadImage(Path("root"), Path("cache"));
  EXPECT_NE(second->digest, first->digest);
  EXPECT_EQ(ReadText(first->root() + "/etc/motd"), "one");
  EXPECT_EQ(ReadText(second->root() + "/etc/motd"), "three");
}

TEST_F(Images, TarArchivesRoundTrip) {
  const std::string deep =
      "tree/" + std::string(120, 'd') + "/caf\xc3\xa9 \xff\n";
  std::string large(300'001, 'x');
  large.replace(1000, 200'000, 200'000, '\0');
  Write(deep, large);
  // The length of a pax record gains a digit at one of these names.
  for (std::size_t size = 80; size < 100; ++size)
    Write("tree/" + std::string(size, 'n'), "");
  fs::create_symlink(std::string(300, 't'), Path("tree/link"));
  fs::create_hard_link(Path(deep), Path("tree/twin"));
  fs::permissions(Path(deep), fs::perms(0750));
  for (const auto compression :
       {TarWriter::Compression::kNone, TarWriter::Compression::kZstd}) {
    TarWriter writer(Path("archive"), compression);
    writer.AddTree("tree", Path("tree"));
    ASSERT_TRUE(writer.Finish().ok());
    fs::create_directory(Path("copy"));
    ASSERT_TRUE(ExtractTar(Path("archive"), Path("copy"), {}).ok());
    EXPECT_EQ(FilesIn(Path("copy/tree")), FilesIn(Path("tree")));
    EXPECT_EQ(ReadText(Path("copy/" + deep)), large);
    EXPECT_EQ(StatOf(Path("copy/tree/twin")).st_mode, S_IFREG | 0750u);
    EXPECT_EQ(StatOf(Path("copy/tree/twin")).st_nlink, 2u);
    EXPECT_EQ(fs::read_symlink(Path("copy/tree/link")), std::string(300, 't'));
    EXPECT_EQ(fs::last_write_time(Path("copy/" + deep)),
              fs::last_write_time(Path(deep)));
    fs::remove_all(Path("copy"));
  }
  TarWriter full("/dev/full", TarWriter::Compression::kNone);
  full.AddText("a", "b");
  EXPECT_FALSE(full.Finish().ok());
}

TEST_F(Images, ConcurrentProcessesUnpackAnImageOnlyOnce) {
  const auto get = [&](bool dies) {
    return GetOrUnpack(
        Path("cache"), "source",
        [&](const std::string& result, const std::string&) {
          WriteText(Path("attempts"), "x", O_CREAT | O_APPEND).IgnoreError();
          WriteText(result + (dies ? "/half" : "/whole"), "").IgnoreError();
          if (dies) ::_exit(0);
          return absl::StatusOr<std::string>("name");
        });
  };
  if (::fork() == 0) get(/*dies=*/true).IgnoreError();
  ::wait(nullptr);
  for (int i = 0; i < 4; ++i) {
    if (::fork() == 0) ::_exit(FilesIn(*get(false)) == Names{"whole"} ? 0 : 1);
  }
  for (int status = 0; ::wait(&status) > 0;) EXPECT_EQ(status, 0);
  EXPECT_EQ(ReadText(Path("attempts")), "xx");
}

TEST_F(Images, ResolvesUsersAndGroupsLikeDocker) {
  const Image image =
      *Load({{{"etc/passwd",
               "root:x:0:0::/root:/bin/sh\napp:x:70:71::/srv:/bin/sh\n"},
              {"etc/group", "staff:x:50:\n"}}});
  const auto find = [&](Slice name) {
    const ImageUser user = *FindImageUser(image, name);
    return absl::StrCat(user.id, " ", user.group, " ", user.home);
  };
  EXPECT_EQ(find(""), "0 0 /root");
  EXPECT_EQ(find("app"), "70 71 /srv");
  EXPECT_EQ(find("70:staff"), "70 50 /srv");
  EXPECT_EQ(find("1234"), "1234 0 /");
  EXPECT_EQ(find("1234:5"), "1234 5 /");
  EXPECT_ERROR(FindImageUser(image, "nobody"), "no user \"nobody\"");
  EXPECT_ERROR(FindImageUser(image, "app:wheel"), "no group \"wheel\"");
}

TEST_F(Images, BundleContainsOnlyFilesThatTheRunUsed) {
  Write("project/app/main", "#!/project/app/shell -e\n");
  Write("project/app/bin/shell", "never opened");
  Write("project/app/lib/.env", "SECRET=1");
  Write("project/app/private/key", "never seen");
  Write("project/hidden", "not shown");
  fs::create_symlink("bin/shell", Path("project/app/shell"));
  const guest::HostUsage use{
      .view = {Path("project")},
      .exposed_paths = {"/project/app"},
      .opened_files = {"/project/app/main"},
      .listed_directories = {"/project/app/lib"},
      .looked_up_paths = {"/project/hidden", "/project/app/absent"}};
  const Image image = *Load({{{"a", "1"}}});
  const auto contents =
      WriteBundle(Path("bundle"), "capsule", use, {image, image});
  ASSERT_TRUE(contents.ok()) << contents.status();
  EXPECT_EQ(contents->file_sizes,
            (StringMap<std::uint64_t>{{"/project/app/main", 24}}));
  EXPECT_EQ(contents->placeholder_count, 2u);
  EXPECT_TRUE(IsBundle(Path("bundle")));
  EXPECT_FALSE(IsBundle(Path("project/hidden")));

  const std::string bundle = *UnpackBundle(Path("bundle"), Path("cache"));
  const std::string app = bundle + "/root/project/app";
  EXPECT_EQ(FilesIn(bundle + "/root/project"),
            (Names{"app", "app/bin", "app/bin/shell", "app/lib", "app/lib/.env",
                   "app/main", "app/shell"}));
  EXPECT_EQ(ReadText(app + "/lib/.env"), std::string(8, '\0'));
  EXPECT_EQ(fs::last_write_time(app + "/main"),
            fs::last_write_time(Path("project/app/main")));
  EXPECT_EQ(ReadText(OpenBundledImage(bundle, image.digest)->root() + "/a"),
            "1");
  EXPECT_FALSE(
      OpenBundledImage(bundle, "../../" + image.digest.substr(7)).ok());

  const std::string bytes = ReadText(Path("bundle"));
  EXPECT_FALSE(UnpackBundle(Write("half", bytes.substr(0, bytes.size() / 2)),
                            Path("cache"))
                   .ok());
}

}  // namespace
}  // namespace wringer::sim::image
