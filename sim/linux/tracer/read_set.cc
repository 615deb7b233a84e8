#include "sim/linux/tracer/read_set.h"

#include "sim/linux/tracer/recording.h"

namespace wringer::sim {

ReadSet ReadSet::Everything() {
  ReadSet all;
  all.may_read_everything_ = true;
  return all;
}

void ReadSet::Add(Slice report) {
  for (std::size_t end; (end = report.find('\0')) != Slice::npos;
       report.remove_prefix(end + 1)) {
    if (end == 0) continue;
    const Slice path = report.substr(1, end - 1);
    switch (static_cast<AccessKind>(report.front())) {
      case AccessKind::kLookedUp:
        looked_up_paths_.emplace(path);
        break;
      case AccessKind::kOpened:
        opened_files_.emplace(path);
        break;
      case AccessKind::kListed:
        listed_directories_.emplace(path);
        break;
      case AccessKind::kOutside:
        outside_files_.emplace(path);
        break;
      default:
        may_read_everything_ = true;
    }
  }
}

bool ReadSet::DependsOnName(const std::string& path) const {
  return DependsOnStatus(path) ||
         listed_directories_.contains(ParentDirectoryOf(path));
}

bool ReadSet::DependsOnStatus(const std::string& path) const {
  return may_read_everything_ || looked_up_paths_.contains(path);
}

bool ReadSet::DependsOnBytes(const std::string& path) const {
  return may_read_everything_ || opened_files_.contains(path);
}

std::size_t ReadSet::size() const {
  if (may_read_everything_) return ~std::size_t{0};
  return looked_up_paths_.size() + opened_files_.size() +
         listed_directories_.size();
}

}  // namespace wringer::sim
