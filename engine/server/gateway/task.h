// A command that a connection waits for.
//
// A client may disconnect while its command is being executed. An operation of
// the cluster cannot be cancelled, so the task may outlive the connection. It
// deletes itself when it ends.
#ifndef WR_ENGINE_SERVER_GATEWAY_TASK_H_
#define WR_ENGINE_SERVER_GATEWAY_TASK_H_

#include <cstdint>
#include <string>
#include <utility>

#include "engine/wire/levels.h"

namespace wringer::gateway {

class TaskOwner {
 public:
  virtual ~TaskOwner() = default;
  // The task has ended. `replies` are the bytes for the client.
  virtual void OnTaskDone(const std::string& replies) = 0;
  // Delivers a part of the replies; more parts follow. Returns false if the
  // client must read first; the owner then calls Task::Resume later.
  virtual bool OnPartialReplies(const std::string& replies) = 0;
  // The task has ended in the middle of a reply, so the connection must be
  // closed.
  virtual void OnReplyTruncated() = 0;
};

// What a task must know about the connection that waits for it.
struct Caller {
  TaskOwner* owner = nullptr;
  int protocol = 2;
  std::uint64_t lane_hint = 0;  // the id of the connection
  wire::ReadLevel read_level;
  wire::WriteLevel write_level;
};

// NOLINTNEXTLINE(*-virtual-class-destructor): only a task may delete itself
class Task {
 public:
  Task(const Task&) = delete;
  Task& operator=(const Task&) = delete;
  // Detaches the owner, which is never called again. May delete the task.
  void Abandon() {
    owner_ = nullptr;
    if (paused_) delete this;
  }
  // Call when the client has read its replies. Does nothing unless the task is
  // waiting for that.
  void Resume() {
    if (std::exchange(paused_, false)) OnResume();
  }

 protected:
  explicit Task(TaskOwner* owner) : owner_(owner) {}
  virtual ~Task() = default;
  // True if the owner no longer waits for the replies.
  bool abandoned() const { return owner_ == nullptr; }
  // Gives a part of the replies to the owner. Returns false if the task must
  // wait until the client has read them; then OnResume is called later.
  // REQUIRES: not abandoned.
  bool DeliverPartialReplies(const std::string& replies) {
    paused_ = !owner_->OnPartialReplies(replies);
    return !paused_;
  }
  virtual void OnResume() {}
  // Deletes the task, and tells the owner to close the connection.
  void AbortConnection() {
    TaskOwner* const owner = owner_;
    delete this;
    if (owner != nullptr) owner->OnReplyTruncated();
  }
  // Deletes the task and calls the owner. Must not be called before the owner
  // has received the pointer to the task.
  void Finish(const std::string& replies) {
    TaskOwner* const owner = owner_;
    delete this;
    if (owner != nullptr) owner->OnTaskDone(replies);
  }

 private:
  TaskOwner* owner_;
  bool paused_ = false;
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_TASK_H_
