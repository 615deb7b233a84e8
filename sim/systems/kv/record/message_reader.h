// Decodes messages of the simulated network for the scene (the animation of a
// run in a report).
#ifndef WR_SIM_SYSTEMS_KV_RECORD_MESSAGE_READER_H_
#define WR_SIM_SYSTEMS_KV_RECORD_MESSAGE_READER_H_

#include <cstdint>
#include <map>
#include <utility>

#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "reports/scene/scene.h"

namespace wringer::sim {

class MessageReader {
 public:
  // `model` is the name of a replication model, as in scenarios.
  explicit MessageReader(Slice model);

  // Sets the fields `kind`, `first` and `count` of `*message`. The kind is
  // kOther for a damaged message, and for a replication message of a group
  // other than `group`.
  void Read(Slice frame, GroupId group, reports::SceneMessage* message);

 private:
  void (*read_)(Slice bytes, reports::SceneMessage* message) = nullptr;
  // A reply names its request only by client and number.
  std::map<std::pair<ClientId, RequestSeq>, OpId> requests_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RECORD_MESSAGE_READER_H_
