#include "sim/crashcheck/program/missing_sync.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/crashcheck/program/check_states.h"

namespace wringer::sim {
namespace {

using Op = FileOperation;

bool ChangesContents(const Op& op) {
  return op.kind == Op::Kind::kWrite || op.kind == Op::Kind::kResize;
}

// The path of the operation; for a rename or an exchange, its second path.
const std::string& NameOf(const Op& op) {
  return op.to.empty() ? op.path : op.to;
}

// Guesses whether the same code made both operations.
bool Similar(const Op& a, const Op& b) {
  return a.kind == b.kind && FolderOf(NameOf(a)) == FolderOf(NameOf(b)) &&
         KindOfMessage(NameOf(a)) == KindOfMessage(NameOf(b));
}

class SyncWriter {
 public:
  explicit SyncWriter(const Recording& recording) : recording_(recording) {}

  // Adds syncs that prevent the loss of operation `lost`, and returns a
  // description of them.
  std::string Repair(std::size_t lost) {
    const Op& op = recording_.operations[lost];
    return ChangesContents(op) ? SyncContents(lost) : SyncFolders(op);
  }

  Recording Take() {
    Recording out = recording_;
    out.operations.clear();
    std::vector<std::size_t> moved;  // new index of each old operation
    const auto& all = recording_.operations;
    for (std::size_t i = 0; i <= all.size(); ++i) {
      for (const auto& [path, sync] : added_[i]) {
        out.operations.push_back(sync);
        out.operations.back().covers = out.operations.size() - 1;
      }
      moved.push_back(out.operations.size());
      if (i == all.size()) break;
      out.operations.push_back(all[i]);
      Op& copy = out.operations.back();
      if (copy.covers > 0) copy.covers = moved[copy.covers];
    }
    return out;
  }

 private:
  // If the file of operation `lost` is renamed later, adds a sync before every
  // similar rename. Otherwise syncs the changed files with similar names before
  // each promise (a line in which the program says that its data is durable).
  std::string SyncContents(std::size_t lost) {
    const auto& all = recording_.operations;
    const Op& write = all[lost];
    const auto gets_name = [&](const Op& op) {
      return op.file == write.file &&
             (op.kind == Op::Kind::kRename || op.kind == Op::Kind::kExchange ||
              op.moved_in);
    };
    const auto renamed =
        std::find_if(all.begin() + std::ptrdiff_t(lost), all.end(), gets_name);
    if (renamed != all.end()) {
      for (std::size_t i = recording_.setup; i < all.size(); ++i) {
        if (Similar(all[i], *renamed)) AddFileSync(i, all[i]);
      }
      if (renamed->moved_in) {
        return absl::StrCat("sync the file before it is moved to ",
                            ShownPath(renamed->path));
      }
      return absl::StrCat("sync ", ShownPath(renamed->path),
                          " before it is renamed to ", ShownPath(renamed->to));
    }
    std::map<FileNumber, const Op*> written;
    for (std::size_t i = recording_.setup; i < all.size(); ++i) {
      const Op& op = all[i];
      if (ChangesContents(op) &&
          KindOfMessage(op.path) == KindOfMessage(write.path)) {
        written[op.file] = &op;
      }
      if (op.kind != Op::Kind::kPromise) continue;
      for (const auto& [file, last] : written) AddFileSync(i, *last);
      written.clear();
    }
    return absl::StrCat("sync ", ShownPath(write.path),
                        " after it is written, before anything is promised");
  }

  std::string SyncFolders(const Op& lost) {
    const auto& all = recording_.operations;
    for (std::size_t i = recording_.setup; i < all.size(); ++i) {
      if (!Similar(all[i], lost)) continue;
      Op sync;
      sync.kind = Op::Kind::kSyncFolder;
      sync.path = FolderOf(NameOf(all[i]));
      added_[i + 1][sync.path] = sync;
    }
    return absl::StrCat("sync the folder ", ShownPath(FolderOf(NameOf(lost))),
                        " after the ", Describe(lost));
  }

  void AddFileSync(std::size_t before, const Op& of) {
    Op sync;
    sync.kind = Op::Kind::kSync;
    sync.file = of.file;
    sync.path = of.path;
    added_[before][absl::StrCat(of.file)] = sync;
  }

  const Recording& recording_;
  // The added syncs, by the index of the next operation. The inner key prevents
  // duplicates.
  std::map<std::size_t, std::map<std::string, Op>> added_;
};

}  // namespace

std::optional<MissingSync> ProposeSync(const Recording& recording,
                                       const SmallestLoss& loss) {
  SyncWriter writer(recording);
  std::vector<std::string> repairs;
  for (const std::size_t lost : loss.lost) {
    const Op& op = recording.operations[lost];
    if (!ChangesContents(op) && !op.changes_name()) continue;
    const std::string repair = writer.Repair(lost);
    if (!absl::c_linear_search(repairs, repair)) {
      repairs.push_back(repair);
    }
  }
  if (repairs.empty()) return std::nullopt;
  return MissingSync{absl::StrJoin(repairs, "; "), writer.Take()};
}

}  // namespace wringer::sim
