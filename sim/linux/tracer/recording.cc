#include "sim/linux/tracer/recording.h"

#include <sys/stat.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"

namespace wringer::sim {
namespace {

using Kind = FileOperation::Kind;
using Type = FileAttributes::Type;

// Each field is written as its length, a colon, and its bytes.
void PutField(Slice field, std::string* out) {
  absl::StrAppend(out, field.size(), ":", field);
}

Slice TakeField(Slice* packed) {
  const std::size_t colon = packed->find(':');
  std::uint64_t length = 0;
  WR_CHECK(colon != Slice::npos &&
           absl::SimpleAtoi(packed->substr(0, colon), &length) &&
           colon + 1 + length <= packed->size());
  const Slice field = packed->substr(colon + 1, length);
  packed->remove_prefix(colon + 1 + length);
  return field;
}

template <typename T>
T TakeNumber(Slice* packed) {
  T number = 0;
  WR_CHECK(absl::SimpleAtoi(TakeField(packed), &number));
  return number;
}

}  // namespace

void ApplyEdit(RecordingEdit edit, Recording* recording) {
  if (edit.added.empty() && edit.removed.empty()) return;
  std::vector<FileOperation> old = std::exchange(recording->operations, {});
  std::vector<FileOperation>& all = recording->operations;
  std::vector<std::size_t> moved;  // the new index for each old one
  auto added = edit.added.begin();
  for (std::size_t i = 0; i <= old.size(); ++i) {
    for (; added != edit.added.end() && added->first == i; ++added) {
      added->second.covered_operations = all.size();
      all.push_back(std::move(added->second));
    }
    moved.push_back(all.size());
    if (i == old.size() || edit.removed.contains(i)) continue;
    old[i].covered_operations = moved[old[i].covered_operations];
    all.push_back(std::move(old[i]));
  }
  for (std::size_t& call : recording->allocating_syscalls) call = moved[call];
  for (std::size_t& call : recording->sync_syscalls) call = moved[call];
}

FileAttributes::Type TypeOfMode(std::uint32_t mode) {
  if (S_ISDIR(mode)) return Type::kDirectory;
  if (S_ISLNK(mode)) return Type::kLink;
  if (S_ISSOCK(mode)) return Type::kSocket;
  return S_ISFIFO(mode) ? Type::kPipe : Type::kFile;
}

std::string PackAttributes(const FileAttributes& attributes) {
  std::string out(1, static_cast<char>(attributes.type));
  PutField(absl::StrCat(attributes.mode), &out);
  PutField(absl::StrCat(attributes.user), &out);
  PutField(absl::StrCat(attributes.group), &out);
  PutField(absl::StrCat(attributes.modified_ns), &out);
  PutField(absl::StrCat(attributes.file), &out);
  PutField(absl::StrCat(attributes.change_count), &out);
  PutField(attributes.target, &out);
  for (const auto& [name, value] : attributes.xattrs) {
    PutField(name, &out);
    PutField(value, &out);
  }
  return out;
}

FileAttributes UnpackAttributes(Slice packed) {
  WR_CHECK(!packed.empty());
  FileAttributes out;
  out.type = static_cast<FileAttributes::Type>(packed.front());
  packed.remove_prefix(1);
  out.mode = TakeNumber<std::uint32_t>(&packed);
  out.user = TakeNumber<std::uint32_t>(&packed);
  out.group = TakeNumber<std::uint32_t>(&packed);
  out.modified_ns = TakeNumber<std::int64_t>(&packed);
  out.file = TakeNumber<FileNumber>(&packed);
  out.change_count = TakeNumber<std::uint64_t>(&packed);
  out.target = std::string(TakeField(&packed));
  while (!packed.empty()) {
    std::string name(TakeField(&packed));
    out.xattrs.emplace_back(std::move(name), TakeField(&packed));
  }
  return out;
}

std::string ParentDirectoryOf(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == 0 || slash == std::string::npos ? "/" : path.substr(0, slash);
}

std::string DisplayPath(const std::string& path) {
  if (path.empty()) return "an unnamed file";
  return path == "/" ? "$WRINGER_DIR" : path.substr(1);
}

std::string Describe(const FileOperation& op) {
  std::string path = DisplayPath(op.path);
  if (!op.synced_range.is_whole()) {
    path = absl::StrCat("bytes ", op.synced_range.low, " to ",
                        op.synced_range.high, " of ", path);
  }
  switch (op.kind) {
    case Kind::kCreate:
      return "creation of a file";
    case Kind::kMakeDirectory:
      return absl::StrCat("mkdir ", path);
    case Kind::kLink:
      if (op.moved_in)
        return absl::StrCat("move of a file from outside to ", path);
      return absl::StrCat(
          op.is_first_link ? "creation of " : "creation of the link ", path);
    case Kind::kRename:
      return absl::StrCat("rename of ", path, " to ", DisplayPath(op.new_path));
    case Kind::kExchange:
      return absl::StrCat("exchange of ", path, " and ",
                          DisplayPath(op.new_path));
    case Kind::kRemove:
      return absl::StrCat("removal of ", path);
    case Kind::kWrite:
      return absl::StrCat("write of ", op.data.size(), " bytes at ", op.offset,
                          " of ", path);
    case Kind::kResize:
      return absl::StrCat("truncation of ", path, " to ", op.offset, " bytes");
    case Kind::kAttributes:
      return absl::StrCat("change to the mode, owner or times of ", path);
    case Kind::kClose:
      return absl::StrCat("close of ", path);
    case Kind::kSync:
      return absl::StrCat("fsync of ", path);
    case Kind::kDataSync:
      return absl::StrCat("fdatasync of ", path);
    case Kind::kSyncDirectory:
      return absl::StrCat("fsync of the directory ", path);
    case Kind::kSyncAll:
      return "sync";
    case Kind::kFailedSync:
      return op.file == 0 ? "failed sync"
                          : absl::StrCat("failed fsync of ", path);
    case Kind::kAck:
      return absl::StrCat(op.is_backdated ? "response that led to the " : "",
                          "acknowledgement of \"", op.data, "\"");
  }
  return path;
}

}  // namespace wringer::sim
