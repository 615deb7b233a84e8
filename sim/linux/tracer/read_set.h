// What the runs of a check have read. Two crash states that differ only in
// other files get the same verdict, so only one of them must be checked.
#ifndef WR_SIM_LINUX_TRACER_READ_SET_H_
#define WR_SIM_LINUX_TRACER_READ_SET_H_

#include <cstddef>
#include <set>
#include <string>

#include "engine/base/slice.h"

namespace wringer::sim {

// Paths are within the tested directory, as in FileOperation: "/a/b".
class ReadSet {
 public:
  // ReadWatcher writes each read as one of these letters, a path and a zero
  // byte.
  enum class AccessKind : char {
    kLookedUp = 's',  // whether it exists; its size and attributes
    kOpened = 'o',    // its bytes
    kListed = 'l',    // the names in this directory
    kOutside = 'x',   // a regular file elsewhere, by its absolute path
    kUnknown = '?',   // a call that the watcher cannot follow
  };

  static ReadSet Everything();

  // Adds the reads that a ReadWatcher wrote. Ignores an incomplete last one.
  void Add(Slice report);

  bool DependsOnName(const std::string& path) const;
  bool DependsOnStatus(const std::string& path) const;
  bool DependsOnBytes(const std::string& path) const;
  // True if any file may have been read.
  bool may_read_everything() const { return may_read_everything_; }
  // Grows whenever the result of one of the queries above may have changed.
  std::size_t size() const;
  const std::set<std::string>& outside_files() const { return outside_files_; }

 private:
  bool may_read_everything_ = false;
  std::set<std::string> looked_up_paths_;
  std::set<std::string> opened_files_;
  std::set<std::string> listed_directories_;
  std::set<std::string> outside_files_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_READ_SET_H_
