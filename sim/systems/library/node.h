// All that the code of a server or client sees of the world. The same code runs
// in the simulator and as a real process.
//
// It runs on fibers, one at a time, and they switch only in calls that "block".
// A crash unwinds their stacks, so do not use `catch (...)`, and do not block
// in a destructor or in a noexcept function. Times are in nanoseconds: write 20
// * kMillisecond.
//
// In the simulator, a node that uses a file, socket, monotonic clock, thread,
// contended lock or random source of the host fails the run. See OnHost.
#ifndef WR_SIM_SYSTEMS_LIBRARY_NODE_H_
#define WR_SIM_SYSTEMS_LIBRARY_NODE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <typeindex>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "sim/systems/library/model.h"

namespace wringer {

class Node;
class NodeHost;

struct Message {
  NodeId from;
  std::string bytes;
};

// One default-constructed object of each type that is asked for.
class SharedObjects {
 public:
  template <typename T>
  T& Get() {
    std::shared_ptr<void>& object = objects_[typeid(T)];
    if (object == nullptr) object = std::make_shared<T>();
    return *static_cast<T*>(object.get());
  }

 private:
  std::map<std::type_index, std::shared_ptr<void>> objects_;
};

// A file on the node's disk. Every call blocks, and throws std::runtime_error
// after an I/O error.
class DiskFile {
 public:
  std::string ReadAll();
  // The bytes survive a crash of the process at once, but a power loss only
  // after Sync. Until then, any part of them may be lost or read as zeros.
  void Append(Slice bytes);
  void Truncate(std::uint64_t size);
  void Sync();

 private:
  friend class Node;
  std::unique_ptr<env::File> file_;
  std::function<void(Slice call)> before_call_hook_;
};

// An operation of a client on a register, for the consistency checkers. End it
// by one call, when the response has arrived. If it is destroyed before, its
// outcome is unknown: it may take effect at any later time.
class Operation {
 public:
  ~Operation();
  Operation(const Operation&) = delete;
  Operation& operator=(const Operation&) = delete;

  // What a put or compare-and-set must write. No other write has this value.
  const std::string& value() const { return value_; }

  // The put or compare-and-set took effect.
  void Written();
  // The get returned `value`, or the compare-and-set found it and did nothing.
  // Empty: the key has no value.
  void Read(Slice value);
  // The operation has no effect, and never will have one.
  void Failed(Slice error);

 private:
  friend class Node;
  enum class Kind : std::uint8_t { kGet, kPut, kCas };
  Operation(Node* node, Kind kind, Slice key, Slice expected);
  // Returns the node that has answered. Throws std::logic_error on misuse.
  NodeId End(bool fits);

  Node* const node_;
  const Kind kind_;
  std::uint32_t number_ = 0;
  std::string value_;
  bool ended_ = false;
};

// A transaction of a client, for the isolation checker. It must not use a key
// that an Operation uses. If it is destroyed without an end, its outcome is
// unknown. Misuse throws std::logic_error.
class Transaction {
 public:
  ~Transaction();
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  // What it must write to each of its keys. No other write has this value.
  const std::string& value() const { return value_; }

  // It has read `value` from `key`, before it wrote that key. Empty: the key
  // has no value. Only the first read of a key counts.
  void Read(Slice key, Slice value);
  // It is about to write `key`. Call it before the request is sent.
  void Write(Slice key);
  // Its write replaced `value`. Without this call, the write must replace what
  // the transaction has read, so a write without a read needs it.
  void Replaced(Slice key, Slice value);

  void Committed();
  // It has no effect, and never will have one.
  void Aborted();

 private:
  friend class Node;
  explicit Transaction(Node* node);
  void End(bool committed);

  Node* const node_;
  std::size_t number_ = 0;
  std::string value_;
  std::set<std::string> written_;
  // Keys whose earlier value is known.
  std::set<std::string> keys_with_known_value_;
  bool ended_ = false;
};

// An operation of your own (model.h). End it by one call. If it is destroyed
// before, its outcome is unknown. Misuse throws std::logic_error.
class PendingCall {
 public:
  ~PendingCall();
  PendingCall(const PendingCall&) = delete;
  PendingCall& operator=(const PendingCall&) = delete;

  void Returned(Slice result = "");
  // It has no effect, and never will have one.
  void Failed(Slice error);

 private:
  friend class Node;
  PendingCall(Node* node, const Call& call);
  void End(const absl::StatusOr<std::string>& response);

  Node* const node_;
  std::size_t number_ = 0;
  bool ended_ = false;
};

class Node : private env::MessageReceiver, private env::TimerTarget {
 public:
  // Only the library creates nodes.
  Node(env::Env* env, NodeHost* host);
  ~Node() override;

  // ---- identity and peers ----
  NodeId id() const { return env_.self; }  // NodeName(id) gives "n1" or "c1"
  // n1, n2 ...; the first is NodeId(1).
  const std::vector<NodeId>& servers() const;

  // ---- messages: they may be lost, delayed, duplicated and reordered ----
  void Send(NodeId to, std::string bytes);
  // Blocks until a message has arrived.
  Message Receive();
  // Blocks for at most `timeout`.
  std::optional<Message> Receive(Nanos timeout);

  // ---- time and fibers ----
  // A monotonic clock, whose origin changes at each boot.
  Nanos Now() const { return env_.clock->Monotonic(); }
  // Since 1970. It may be wrong, and may jump.
  Nanos WallTime() const { return env_.clock->Wall(); }
  void Sleep(Nanos time) { env_.fibers->Sleep(time); }  // blocks
  // Starts `body` on a new fiber. An exception that leaves it is a finding.
  void Spawn(std::function<void()> body);
  // Calls `body` on a new fiber again and again, with a pause of `period`
  // before each call.
  void Every(Nanos period, std::function<void()> body);

  // A random number below `limit`, from the seed. REQUIRES: limit > 0.
  std::uint64_t Random(std::uint64_t limit) { return random_.Below(limit); }

  // ---- the disk, which outlives crashes ----
  // Opens a file, and creates it if necessary. Its name is durable on return.
  // Blocks, and throws like DiskFile.
  DiskFile Open(Slice name);
  // The lower-level interface: directories, renames, error codes, locks between
  // fibers.
  const env::Env& env() const { return env_; }

  // ---- what must hold; a name identifies an invariant across nodes ----
  // The run fails if `condition` is false. The report shows `detail`.
  void Always(bool condition, Slice name, Slice detail = "");
  // A sweep fails if `condition` is true in none of its runs.
  void Sometimes(bool condition, Slice name);
  // The simulator's own clock, the same on all nodes. Only for invariants: in a
  // real process it is WallTime().
  Nanos TrueTime() const;
  // An object that all nodes of a run share, and that no crash resets. Keep in
  // it only what invariants need. A real process has one of its own.
  template <typename T>
  T& Shared() {
    return shared().Get<T>();
  }

  // Each begins an operation. REQUIRES: this node is a client.
  Operation BeginGet(Slice key);
  Operation BeginPut(Slice key);
  // `expected`: a value that a read has returned, or "" for none.
  Operation BeginCompareAndSet(Slice key, Slice expected);
  Transaction BeginTransaction();
  PendingCall Begin(const Call& call) { return {this, call}; }

  // ---- diagnostics: both appear in the HTML report, and with -v ----
  void Log(Slice text);
  // Faults can aim at the states "leader" and "follower".
  void SetState(Slice state);

  // Calls `body`, which may use the host, for example to write a log file. No
  // fault reaches what it does, and the run must not depend on it.
  void OnHost(const std::function<void()>& body);

  // True if all its fibers have returned.
  bool finished() const { return live_fibers_ == 0; }

 private:
  friend class Operation;
  friend class PendingCall;
  friend class Transaction;
  void OnMessage(NodeId from, Slice bytes) override;
  void OnTimer(std::uint64_t) override { inbox_waiters_.WakeAll(); }
  Message PopMessage();
  SharedObjects& shared();

  const env::Env& env_;
  NodeHost* const host_;
  RandomStream random_;
  std::deque<Message> inbox_;
  env::WaitQueue inbox_waiters_;
  NodeId last_sender_;
  int live_fibers_ = 0;
};

}  // namespace wringer

#endif  // WR_SIM_SYSTEMS_LIBRARY_NODE_H_
