#include "sim/world/disk/durable_image.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/hash.h"
#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kMultiplier = 0xd1342543de82ef95u;

}  // namespace

std::vector<std::string> DurableImage::Files() const {
  std::vector<std::string> paths;
  for (const auto& [path, contents] : files_) paths.push_back(path);
  return paths;
}

absl::StatusOr<std::string> DurableImage::Read(Slice path) const {
  const PageTable* bytes = Find(path);
  if (bytes == nullptr) {
    return absl::NotFoundError(absl::StrCat("not in the image: ", path));
  }
  std::string out;
  bytes->Read(0, bytes->size(), &out);
  return out;
}

absl::StatusOr<std::uint64_t> DurableImage::Size(Slice path) const {
  const PageTable* bytes = Find(path);
  if (bytes == nullptr) {
    return absl::NotFoundError(absl::StrCat("not in the image: ", path));
  }
  return bytes->size();
}

std::uint64_t DurableImage::Digest() const {
  std::uint64_t digest = 0;
  for (const std::string& path : directories_) digest = Hash64(path, digest);
  for (const auto& [path, contents] : files_) {
    digest = Hash64(path, digest);
    digest = MulFold(digest ^ contents_[contents].Digest(), kMultiplier);
  }
  for (const auto& [path, attributes] : attributes_) {
    digest = Hash64(attributes, Hash64(path, digest));
  }
  return digest;
}

std::string DurableImage::Attributes(Slice path) const {
  const auto found = attributes_.find(std::string(path));
  return found == attributes_.end() ? "" : found->second;
}

void DurableImage::SetAttributes(const std::string& path,
                                 const std::string& attributes) {
  if (!attributes.empty()) attributes_[path] = attributes;
}

void DurableImage::AddDirectory(std::string path) {
  directories_.push_back(std::move(path));
}

std::size_t DurableImage::AddContents(PageTable bytes) {
  contents_.push_back(std::move(bytes));
  return contents_.size() - 1;
}

void DurableImage::AddFile(std::string path, std::size_t contents) {
  WR_CHECK(contents < contents_.size());
  files_.emplace(std::move(path), contents);
}

const PageTable* DurableImage::Find(Slice path) const {
  const auto found = files_.find(std::string(path));
  return found == files_.end() ? nullptr : &contents_[found->second];
}

// ---------------------------------------------------- taking and restoring

namespace {

using EntriesFn = absl::FunctionRef<const DirectoryEntries&(const Inode&)>;
using AttributesFn = absl::FunctionRef<const std::string&(const Inode&)>;

// Walks one version of the tree: parents first, names sorted.
class ImageBuilder {
 public:
  using ContentsFn = absl::FunctionRef<PageTable(const Inode&)>;

  ImageBuilder(const FileTree& tree, EntriesFn entries, ContentsFn contents,
               AttributesFn attributes)
      : tree_(tree),
        entries_(entries),
        contents_(contents),
        attributes_(attributes) {}

  DurableImage Take() {
    image_.SetAttributes("/", attributes_(tree_.root()));
    Walk(tree_.root(), "");
    return std::move(image_);
  }

 private:
  void Walk(const Inode& directory, const std::string& path) {
    ancestors_.insert(directory.id);
    for (const auto& [name, id] : entries_(directory)) {
      // If a crash loses one of several renames, a directory may contain
      // itself. Like fsck, drop the name that closes the circle.
      if (ancestors_.contains(id)) continue;
      const Inode& inode = *tree_.Find(id);
      std::string child = absl::StrCat(path, "/", name);
      image_.SetAttributes(child, attributes_(inode));
      if (inode.is_directory) {
        image_.AddDirectory(child);
        Walk(inode, child);
        continue;
      }
      auto [at, is_new] = numbers_.emplace(id, 0);
      if (is_new) at->second = image_.AddContents(contents_(inode));
      image_.AddFile(std::move(child), at->second);
    }
    ancestors_.erase(directory.id);
  }

  const FileTree& tree_;
  EntriesFn entries_;
  ContentsFn contents_;
  AttributesFn attributes_;
  DurableImage image_;
  std::map<InodeId, std::size_t> numbers_;
  std::set<InodeId> ancestors_;  // the directories of the current path
};

// The names after a crash: the durable ones, with the pending changes that
// survive. Stores only directories that differ from the durable tree.
class NamesAfterCrash {
 public:
  explicit NamesAfterCrash(const FileTree& tree) : tree_(tree) {}

  void Apply(const NameUnit& unit) {
    if (unit.kind == NameUnit::Kind::kAttributes) {
      attributes_[unit.inode] = unit.name;
      return;
    }
    if (unit.kind == NameUnit::Kind::kRename) {
      Entries(unit.from_directory).erase(unit.from_name);
    }
    if (unit.kind == NameUnit::Kind::kExchange) {
      Entries(unit.from_directory)[unit.from_name] = unit.exchanged;
    }
    DirectoryEntries& entries = Entries(unit.directory);
    entries.erase(unit.name);
    if (unit.kind != NameUnit::Kind::kRemove) {
      entries.emplace(unit.name, unit.inode);
    }
  }
  const DirectoryEntries& EntriesOf(const Inode& directory) const {
    const auto changed = changed_.find(directory.id);
    return changed == changed_.end() ? directory.durable_entries
                                     : changed->second;
  }
  const std::string& AttributesOf(const Inode& inode) const {
    const auto changed = attributes_.find(inode.id);
    return changed == attributes_.end() ? inode.durable_attributes
                                        : changed->second;
  }

 private:
  DirectoryEntries& Entries(InodeId directory) {
    const auto [at, is_new] = changed_.try_emplace(directory);
    const Inode* inode = tree_.Find(directory);
    if (is_new && inode != nullptr) at->second = inode->durable_entries;
    return at->second;
  }

  const FileTree& tree_;
  std::map<InodeId, DirectoryEntries> changed_;
  std::map<InodeId, std::string> attributes_;
};

}  // namespace

DurableImage SimDisk::ImageWithSurvivors(const std::vector<CrashUnit>& units) {
  ApplyCompletions();
  std::vector<CrashUnit> closed = units;
  DropUnitsWithoutPredecessors(options_.profile, &closed);
  NamesAfterCrash names(tree_);
  for (const NameUnit& unit : tree_.pending_units()) {
    const auto found = std::lower_bound(
        closed.begin(), closed.end(), unit.seq,
        [](const CrashUnit& u, UnitSeq seq) { return u.seq < seq; });
    WR_CHECK(found != closed.end() && found->seq == unit.seq);
    if (found->kept) names.Apply(unit);
  }
  const auto entries = [&](const Inode& directory) -> const DirectoryEntries& {
    return names.EntriesOf(directory);
  };
  const auto contents = [&](const Inode& file) {
    return ContentsAfterCrash(file, closed);
  };
  const auto attributes = [&](const Inode& inode) -> const std::string& {
    return names.AttributesOf(inode);
  };
  return ImageBuilder(tree_, entries, contents, attributes).Take();
}

std::string SimDisk::Describe(const CrashUnit& unit) const {
  const Inode* inode = tree_.Find(unit.inode);
  const std::string path = inode == nullptr ? "a removed file" : inode->path;
  switch (unit.kind) {
    case CrashUnit::Kind::kData:
      return absl::StrCat("bytes ", unit.low, " to ", unit.high, " of ", path);
    case CrashUnit::Kind::kExtend:
    case CrashUnit::Kind::kTruncate:
      return absl::StrCat("size ", unit.low, " of ", path);
    case CrashUnit::Kind::kName:
      break;
  }
  for (const NameUnit& name : tree_.pending_units()) {
    if (name.seq != unit.seq) continue;
    const Inode* directory = tree_.Find(name.directory);
    const std::string full = absl::StrCat(
        directory == nullptr ? "" : directory->path, "/", name.name);
    switch (name.kind) {
      case NameUnit::Kind::kAdd:
        return absl::StrCat("new name ", full);
      case NameUnit::Kind::kRemove:
        return absl::StrCat("removal of ", full);
      case NameUnit::Kind::kRename:
        return absl::StrCat("renaming of ", name.from_name, " to ", full);
      case NameUnit::Kind::kExchange:
        return absl::StrCat("exchange of ", name.from_name, " and ", full);
      case NameUnit::Kind::kAttributes:
        return absl::StrCat("mode, owner or times of ", path);
    }
  }
  return absl::StrCat("name of ", path);
}

DurableImage SimDisk::TakeImage(bool synced) {
  ApplyCompletions();
  const auto entries =
      [synced](const Inode& directory) -> const DirectoryEntries& {
    return synced ? directory.durable_entries : directory.entries;
  };
  const auto contents = [synced](const Inode& file) {
    PageTable bytes = file.bytes;
    if (synced) UndoAll(file, &bytes);
    return bytes;
  };
  const auto attributes = [synced](const Inode& inode) -> const std::string& {
    return synced ? inode.durable_attributes : inode.attributes;
  };
  return ImageBuilder(tree_, entries, contents, attributes).Take();
}

DurableImage SimDisk::SyncedImage() { return TakeImage(true); }
DurableImage SimDisk::VisibleImage() { return TakeImage(false); }

void SimDisk::Restore(const DurableImage& image) {
  tree_.set_on_free(nullptr, nullptr);
  tree_.pending_units().clear();
  tree_.root().durable_entries.clear();
  tree_.ResetToDurableTree();
  tree_.set_on_free(&SimDisk::OnFree, this);
  for (const std::string& path : image.directories()) {
    const FileTree::PathEntry place = tree_.ResolveEntry(path).value();
    Inode& inode = tree_.Create(true);
    inode.path = path;
    tree_.SetAttributes(inode, image.Attributes(path), 0);
    tree_.Add(*place.directory, place.name, inode, TakeSeq(1));
  }
  std::vector<Inode*> files(image.contents().size(), nullptr);
  for (const auto& [path, number] : image.files()) {
    const FileTree::PathEntry place = tree_.ResolveEntry(path).value();
    if (files[number] == nullptr) {
      files[number] = &tree_.Create(false);
      files[number]->bytes = image.contents()[number];
      files[number]->path = path;
      tree_.SetAttributes(*files[number], image.Attributes(path), 0);
    }
    tree_.Add(*place.directory, place.name, *files[number], TakeSeq(1));
  }
  tree_.MakeAllDurable();
  StartMount();
}

}  // namespace wringer::sim
