// The story of a storage engine that returns a wrong old value to a write.
//
// A write removes the old version of its key from the digest of the replica,
// and adds the new one. So the change of the digest shows which old version the
// engine has returned, without a look into the engine.
#ifndef WR_SIM_SYSTEMS_KV_RECORD_ENGINE_STORY_H_
#define WR_SIM_SYSTEMS_KV_RECORD_ENGINE_STORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "engine/replica/contract/introspection.h"
#include "engine/wire/messages.h"
#include "sim/harness/record/story_recorder.h"

namespace wringer::sim {

class EngineStory {
 public:
  // Call it for each entry that a replica of one group applies. `write` is null
  // unless the entry is a put, cas or delete that has changed its key. `inert`:
  // it has certainly changed no key. `key` is the name of the key for people.
  void OnApplied(Nanos now, const replica::EntryApplied& applied,
                 const wire::CommandView* write, bool inert, Slice key);
  // The first wrong value; `text` says which, and `detail` which was right.
  const std::optional<NodeStep>& wrong_read() const { return wrong_read_; }

 private:
  struct Version {
    OpId tag;
    Nanos at = 0;
    bool tombstone = false;
    std::uint64_t digest = 0;  // of the key with this version
  };
  using Versions = std::map<LogIndex, Version>;
  // Replicas that diverge have stored different versions, so each has its own.
  struct State {
    LogIndex applied;
    std::uint64_t digest = 0;
    LogIndex unknown_until;  // entries up to here may have changed any keys
    std::map<std::string, Versions> keys;
  };

  // `removed` is the digest of the old version that the engine has returned.
  void Check(Nanos now, const replica::EntryApplied& applied, Slice key,
             const Versions& versions, std::uint64_t removed);

  std::map<NodeId, State> states_;
  std::optional<NodeStep> wrong_read_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RECORD_ENGINE_STORY_H_
