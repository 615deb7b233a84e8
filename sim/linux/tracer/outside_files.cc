#include "sim/linux/tracer/outside_files.h"

namespace wringer::sim {

void OutsideFiles::NoteWrite(const struct stat& file, bool synced) {
  // An empty file may be a new one with the inode number of a removed file.
  const bool empty = file.st_size == 0;
  if (empty) states_.erase(file.st_ino);
  const State state = StateOf(file);
  if (state == State::kSynced && !synced) {
    states_[file.st_ino] = empty ? State::kUnsynced : State::kPartlySynced;
  } else if (state == State::kUnsynced && synced) {
    states_[file.st_ino] = State::kPartlySynced;
  }
}

void OutsideFiles::NoteMapping(const struct stat& file) {
  states_[file.st_ino] = State::kMapped;
}

void OutsideFiles::NoteSync(const struct stat& file) {
  if (StateOf(file) != State::kMapped) states_.erase(file.st_ino);
}

void OutsideFiles::NoteSyncOfAll() {
  std::erase_if(states_,
                [](const auto& file) { return file.second != State::kMapped; });
}

OutsideFiles::State OutsideFiles::StateOf(const struct stat& file) const {
  const auto found = states_.find(file.st_ino);
  return found == states_.end() ? State::kSynced : found->second;
}

}  // namespace wringer::sim
