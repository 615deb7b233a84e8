#include "sim/world/disk/file_tree.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/status_macros.h"

namespace wringer::sim {
namespace {

// Removes the first component from `*path` and returns it; empty at the end.
Slice NextComponent(Slice* path) {
  while (!path->empty() && path->front() == '/') path->remove_prefix(1);
  const std::size_t n = std::min(path->find('/'), path->size());
  const Slice component = path->substr(0, n);
  path->remove_prefix(n);
  return component;
}

absl::Status NotFound(Slice path) {
  return absl::NotFoundError(absl::StrCat("no such file: ", path));
}

}  // namespace

FileTree::FileTree() {
  inodes_.emplace_back();  // ids count from 1
  Inode& top = Create(true);
  top.link_count = top.durable_link_count = 1;
}

Inode* FileTree::Find(InodeId id) const {
  return id.value() < inodes_.size() ? inodes_[id.value()].get() : nullptr;
}

absl::StatusOr<Inode*> FileTree::Resolve(Slice path) const {
  if (path.empty() || path.front() != '/') {
    return absl::InvalidArgumentError(absl::StrCat("not absolute: ", path));
  }
  Inode* at = &root();
  Slice rest = path;
  for (Slice name = NextComponent(&rest); !name.empty();
       name = NextComponent(&rest)) {
    if (!at->is_directory) {
      return absl::InvalidArgumentError(
          absl::StrCat("a file is not a directory: ", path));
    }
    const auto found = at->entries.find(name);
    if (found == at->entries.end()) return NotFound(path);
    at = Find(found->second);
    WR_CHECK(at != nullptr);
  }
  return at;
}

absl::StatusOr<FileTree::PathEntry> FileTree::ResolveEntry(Slice path) const {
  while (path.size() > 1 && path.back() == '/') path.remove_suffix(1);
  const std::size_t slash = path.rfind('/');
  if (slash == Slice::npos || slash + 1 == path.size()) {
    return absl::InvalidArgumentError(absl::StrCat("names no file: ", path));
  }
  PathEntry place;
  WR_ASSIGN_OR_RETURN(place.directory,
                      Resolve(slash == 0 ? Slice("/") : path.substr(0, slash)));
  if (!place.directory->is_directory) {
    return absl::InvalidArgumentError(
        absl::StrCat("a file is not a directory: ", path));
  }
  place.name = std::string(path.substr(slash + 1));
  const auto found = place.directory->entries.find(place.name);
  if (found != place.directory->entries.end()) {
    place.target = Find(found->second);
  }
  return place;
}

bool FileTree::IsBelow(const Inode& directory, const Inode& inode) const {
  // After a crash, a directory may contain itself, so visit each only once.
  std::vector<const Inode*> found = {&inode};
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (found[i] == &directory) return true;
    for (const auto& [name, id] : found[i]->entries) {
      const Inode* child = Find(id);
      const bool known = std::ranges::find(found, child) != found.end();
      if (child->is_directory && !known) found.push_back(child);
    }
  }
  return false;
}

Inode& FileTree::Create(bool is_directory) {
  auto inode = std::make_unique<Inode>();
  inode->id = InodeId(static_cast<std::uint32_t>(inodes_.size()));
  inode->is_directory = is_directory;
  inodes_.push_back(std::move(inode));
  return *inodes_.back();
}

void FileTree::SetVisible(Inode& directory, const std::string& name,
                          Inode* inode) {
  const auto found = directory.entries.find(name);
  if (found != directory.entries.end()) {
    Inode* old = Find(found->second);
    directory.entries.erase(found);
    directory.name_bytes -= DirectoryEntryBytes(name);
    --old->link_count;
    FreeIfUnreferenced(*old);
  }
  if (inode != nullptr) {
    directory.entries.emplace(name, inode->id);
    directory.name_bytes += DirectoryEntryBytes(name);
    ++inode->link_count;
    UpdateSpaceUsage(*inode);
  }
  UpdateSpaceUsage(directory);
}

void FileTree::Add(Inode& directory, Slice name, Inode& inode, UnitSeq seq) {
  NameUnit& unit = pending_units_.emplace_back();
  unit.seq = seq;
  unit.kind = NameUnit::Kind::kAdd;
  unit.inode = inode.id;
  unit.directory = directory.id;
  unit.name = std::string(name);
  ++inode.pending_name_units;
  SetVisible(directory, unit.name, &inode);
}

void FileTree::Remove(Inode& directory, Slice name, UnitSeq seq) {
  const std::string key(name);
  const auto found = directory.entries.find(key);
  WR_CHECK(found != directory.entries.end());
  NameUnit& unit = pending_units_.emplace_back();
  unit.seq = seq;
  unit.kind = NameUnit::Kind::kRemove;
  unit.inode = found->second;
  unit.directory = directory.id;
  unit.name = key;
  ++Find(unit.inode)->pending_name_units;
  SetVisible(directory, key, nullptr);
}

void FileTree::Rename(const PathEntry& from, const PathEntry& to, UnitSeq seq) {
  NameUnit& unit = pending_units_.emplace_back();
  unit.seq = seq;
  unit.kind = NameUnit::Kind::kRename;
  unit.inode = from.target->id;
  unit.directory = to.directory->id;
  unit.name = to.name;
  unit.from_directory = from.directory->id;
  unit.from_name = from.name;
  ++from.target->pending_name_units;
  SetVisible(*to.directory, to.name, from.target);
  SetVisible(*from.directory, from.name, nullptr);
}

void FileTree::Exchange(const PathEntry& a, const PathEntry& b, UnitSeq seq) {
  NameUnit& unit = pending_units_.emplace_back();
  unit.seq = seq;
  unit.kind = NameUnit::Kind::kExchange;
  unit.inode = a.target->id;
  unit.directory = b.directory->id;
  unit.name = b.name;
  unit.from_directory = a.directory->id;
  unit.from_name = a.name;
  unit.exchanged = b.target->id;
  ++a.target->pending_name_units;
  ++b.target->pending_name_units;
  SetVisible(*b.directory, b.name, a.target);
  SetVisible(*a.directory, a.name, b.target);
}

bool FileTree::SetAttributes(Inode& inode, std::string attributes,
                             UnitSeq seq) {
  const bool first = inode.attributes.empty();
  inode.attributes = std::move(attributes);
  if (first) {
    inode.durable_attributes = inode.attributes;
    return false;
  }
  NameUnit& unit = pending_units_.emplace_back();
  unit.seq = seq;
  unit.kind = NameUnit::Kind::kAttributes;
  unit.inode = inode.id;
  unit.name = inode.attributes;
  ++inode.pending_name_units;
  return true;
}

void FileTree::SetDurable(Inode& directory, const std::string& name,
                          InodeId inode) {
  EraseDurable(directory, name);
  directory.durable_entries.emplace(name, inode);
  ++Find(inode)->durable_link_count;
}

void FileTree::EraseDurable(Inode& directory, const std::string& name) {
  const auto found = directory.durable_entries.find(name);
  if (found == directory.durable_entries.end()) return;
  Inode* old = Find(found->second);
  directory.durable_entries.erase(found);
  --old->durable_link_count;
  FreeIfUnreferenced(*old);
}

void FileTree::Apply(const NameUnit& unit) {
  if (unit.kind == NameUnit::Kind::kAttributes) {
    Find(unit.inode)->durable_attributes = unit.name;
    return;
  }
  // A directory that was freed has no names any more: skip changes in it.
  Inode* from = Find(unit.from_directory);
  if (from != nullptr && unit.kind == NameUnit::Kind::kRename) {
    EraseDurable(*from, unit.from_name);
  }
  if (from != nullptr && unit.kind == NameUnit::Kind::kExchange) {
    SetDurable(*from, unit.from_name, unit.exchanged);
  }
  Inode* directory = Find(unit.directory);
  if (directory == nullptr) return;
  if (unit.kind == NameUnit::Kind::kRemove) {
    EraseDurable(*directory, unit.name);
  } else {
    SetDurable(*directory, unit.name, unit.inode);
  }
}

void FileTree::MakeDurable(absl::FunctionRef<bool(NameUnit&)> is) {
  if (pending_units_.empty()) return;
  std::vector<NameUnit> all = std::move(pending_units_);
  pending_units_.clear();
  std::size_t kept = 0;
  for (NameUnit& unit : all) {
    if (!is(unit)) {
      NameUnit& place = all[kept++];
      if (&place != &unit) place = std::move(unit);
      continue;
    }
    Apply(unit);
    for (const InodeId id : {unit.inode, unit.exchanged}) {
      Inode* inode = Find(id);
      if (inode == nullptr) continue;
      --inode->pending_name_units;
      FreeIfUnreferenced(*inode);
    }
  }
  WR_CHECK(pending_units_.empty());
  all.resize(kept);
  pending_units_ = std::move(all);
}

void FileTree::MarkReachable(Inode& directory,
                             std::vector<bool>* reached) const {
  (*reached)[directory.id.value()] = true;
  for (const auto& [name, id] : directory.durable_entries) {
    Inode* child = Find(id);
    if (child->is_directory && !(*reached)[id.value()])
      MarkReachable(*child, reached);
    (*reached)[id.value()] = true;
  }
}

void FileTree::ResetToDurableTree() {
  pending_units_.clear();
  std::vector<bool> reached(inodes_.size(), false);
  MarkReachable(root(), &reached);
  for (std::size_t i = 1; i < inodes_.size(); ++i) {
    if (inodes_[i] && !reached[i]) Free(*inodes_[i]);
  }
  for (const auto& inode : inodes_) {
    if (!inode) continue;
    inode->entries = inode->durable_entries;
    inode->attributes = inode->durable_attributes;
    inode->link_count = inode->durable_link_count =
        inode.get() == &root() ? 1 : 0;
    inode->pending_name_units = inode->open_count = 0;
  }
  for (const auto& inode : inodes_) {
    if (!inode) continue;
    inode->name_bytes = 0;
    for (const auto& [name, id] : inode->entries) {
      inode->name_bytes += DirectoryEntryBytes(name);
      ++Find(id)->link_count;
      ++Find(id)->durable_link_count;
    }
  }
  for (const auto& inode : inodes_) {
    if (inode) UpdateSpaceUsage(*inode);
  }
}

void FileTree::MakeAllDurable() {
  MakeDurable([](NameUnit&) { return true; });
}

void FileTree::RecomputePaths() {
  // After a crash, a directory may have two names and even contain itself.
  std::vector<bool> reached(inodes_.size(), false);
  std::vector<const Inode*> directories = {&root()};
  while (!directories.empty()) {
    const Inode& directory = *directories.back();
    directories.pop_back();
    for (const auto& [name, id] : directory.entries) {
      if (reached[id.value()]) continue;
      reached[id.value()] = true;
      Inode* child = Find(id);
      if (Resolve(child->path).value_or(nullptr) != child) {
        child->path = absl::StrCat(directory.path, "/", name);
      }
      if (child->is_directory) directories.push_back(child);
    }
  }
}

void FileTree::Open(Inode& inode) { ++inode.open_count; }

void FileTree::Close(Inode& inode) {
  WR_CHECK(inode.open_count > 0);
  --inode.open_count;
  FreeIfUnreferenced(inode);
}

void FileTree::FreeIfUnreferenced(Inode& inode) {
  UpdateSpaceUsage(inode);
  if (inode.link_count > 0 || inode.durable_link_count > 0) return;
  if (inode.pending_name_units > 0 || inode.open_count > 0) return;
  Free(inode);
}

void FileTree::Free(Inode& inode) {
  if (on_free_ != nullptr) on_free_(on_free_object_, inode);
  used_pages_ -= inode.charged_pages;
  // Take the inode out of the table before its children are released.
  const std::unique_ptr<Inode> gone = std::move(inodes_[inode.id.value()]);
  for (const auto& [name, id] : gone->durable_entries) {
    Inode* child = Find(id);
    if (child == nullptr || child->durable_link_count == 0) continue;
    --child->durable_link_count;
    FreeIfUnreferenced(*child);
  }
}

void FileTree::UpdateSpaceUsage(Inode& inode) {
  const bool visible = inode.link_count > 0 || inode.open_count > 0;
  const std::uint64_t pages =
      !visible ? 0
      : inode.is_directory
          ? inode.name_bytes / kPageBytes
          : PagesFor(std::max(inode.bytes.size(), inode.reserved_bytes));
  used_pages_ += pages - inode.charged_pages;
  peak_pages_ = std::max(peak_pages_, used_pages_);
  inode.charged_pages = pages;
}

}  // namespace wringer::sim
