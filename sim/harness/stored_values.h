// What the servers of a black box have put on their disks. Each value of the
// workload names its write ("v17"), so the judge can look here for a lost write
// (sim/verdict/lost_values.h). All times are since the load began.
#ifndef WR_SIM_HARNESS_STORED_VALUES_H_
#define WR_SIM_HARNESS_STORED_VALUES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/base/types.h"
#include "reports/history/history.h"
#include "sim/world/disk/durable_image.h"

namespace wringer::sim {

// Smaller numbers also occur in version strings, and by chance.
inline constexpr reports::Tag kMinTraceableTag = 10;

// Calls `found` with the tag and the offset of each value in `bytes` (see
// CallRecorder::ValueOf). The byte after a value may be a digit by chance, so a
// number is cut where it would exceed `max_tag`.
void ForEachValue(Slice bytes, reports::Tag max_tag,
                  absl::FunctionRef<void(reports::Tag, std::size_t)> found);

// The files of a server at the moment when it was killed or exited.
struct DiskAtStop {
  NodeId node;
  Nanos at = 0;
  reports::Tag max_tag = 0;  // of the calls until then
  // What the server saw last. Unset if the stop changed no file.
  std::optional<DurableImage> image_before_stop{};
  DurableImage image_after_stop{};  // what its next start finds
  // The files that lost unsynced writes. Any other difference between
  // `image_before_stop` and `image_after_stop` is a change of a directory that
  // was undone.
  std::vector<std::string> files_with_lost_writes{};
};

class StoredValues {
 public:
  // `node` has written `bytes` to the file `path`. Misses a value that two
  // writes divide.
  void NoteWrite(NodeId node, Nanos at, const std::string& path, Slice bytes,
                 reports::Tag max_tag);
  void NoteRemoval(NodeId node, Nanos at, const std::string& path);
  // Only the latest stops are kept.
  void NoteStop(DiskAtStop stop);

  // The first file to which `node` wrote the value; null if it had not done so
  // by `until`.
  const std::string* FirstFileWithValue(NodeId node, reports::Tag tag,
                                        Nanos until) const;
  // When `node` deleted that file afterwards; nullopt if not by `until`.
  std::optional<Nanos> RemovalOfFirstFile(NodeId node, reports::Tag tag,
                                          Nanos until) const;
  bool WrittenByAnyNode(reports::Tag tag) const;
  const std::deque<DiskAtStop>& stops() const { return stops_; }  // by time

 private:
  struct FirstWrite {
    Nanos at = reports::kNeverNs;
    std::size_t file = 0;  // index in `files_`
  };
  std::map<NodeId, std::vector<FirstWrite>> first_writes_;  // indexed by tag
  std::vector<std::string> files_;
  std::map<std::pair<NodeId, std::string>, std::vector<Nanos>> removals_;
  std::deque<DiskAtStop> stops_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_STORED_VALUES_H_
