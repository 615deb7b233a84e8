#include "tests/bench/search/server/server.h"

#include <limits>
#include <map>
#include <optional>
#include <utility>

#include "tests/bench/search/server/raft.h"
#include "tests/bench/search/server/state_machine.h"

namespace raftkv {
namespace {

constexpr Index kEntriesPerSnapshot = 100;
constexpr Nanos kReadLifetime = 1000 * kMillisecond;
constexpr Nanos kRestartDelay = 500 * kMillisecond;

// Saves one snapshot at a time, on a fiber of its own.
class SnapshotWriter {
 public:
  explicit SnapshotWriter(const Process& process) : process_(process) {}

  bool writing() const { return writing_; }

  void Start(Snapshot snapshot) {
    writing_ = true;
    process_.node.Spawn(
        [this, shared = std::make_shared<Snapshot>(std::move(snapshot))] {
          try {
            SaveSnapshot(process_, *shared);
            saved_ = shared;
          } catch (const std::runtime_error& error) {
            error_ = error.what();
          }
          writing_ = false;
        });
  }

  // Returns null if no snapshot has been saved since the last call.
  SnapshotPtr TakeSaved() {
    if (error_) Exit("snap: cannot save: ", *error_);
    return std::exchange(saved_, nullptr);
  }

 private:
  const Process& process_;
  bool writing_ = false;
  SnapshotPtr saved_;
  std::optional<std::string> error_;
};

class Server {
 public:
  Server(const Process& process, SnapshotWriter* writer)
      : process_(process),
        node_(process.node),
        writer_(*writer),
        raft_(process),
        machine_(process),
        // The reply to a read of an earlier process may still arrive.
        next_read_(node_.Random(std::numeric_limits<std::int64_t>::max())) {}

  [[noreturn]] void Run() {
    Apply();
    process_.Info("server: ready, applied index is ", applied_);
    for (;;) {
      auto message = node_.Receive(raft_.deadline() - node_.Now());
      for (; message; message = node_.Receive(0)) Handle(*message);
      raft_.Tick();
      NoteLeader();
      raft_.Flush();
      Apply();
      ServeReads();
      TakeSnapshot();
    }
  }

 private:
  struct Caller {
    NodeId client;
    std::uint64_t sequence = 0;
  };
  struct Read {
    Caller caller;
    std::string key;
    Nanos arrived = 0;
    std::optional<Index> index{};
  };

  void Respond(const Caller& caller, Type type, bool ok, std::string data) {
    node_.Send(caller.client, Encode(Packet{.type = type,
                                            .id = caller.sequence,
                                            .ok = ok,
                                            .data = std::move(data)}));
  }

  void Handle(const wringer::Message& message) {
    Packet packet = DecodePacket(message.bytes);
    if (packet.type != Type::kRequest) return raft_.Step(message.from, packet);
    NoteLeader();
    Command command = DecodeCommand(packet.data);
    const Caller caller{message.from, command.sequence};
    if (command.key.empty()) {
      Respond(caller, Type::kRejection, false, "empty key");
    } else if (command.op == Op::kGet) {
      reads_[++next_read_] = {caller, std::move(command.key), node_.Now()};
      raft_.RequestReadIndex(next_read_);
    } else if (leader_ == kNoNode) {
      Respond(caller, Type::kResponse, false, "no leader");
    } else {
      writes_[command.session] = caller;
      raft_.Propose(std::move(packet.data));
    }
  }

  // A pending write may still be committed by the next leader.
  void NoteLeader() {
    if (leader_ == raft_.leader()) return;
    leader_ = raft_.leader();
    if (!writes_.empty()) {
      process_.Warn("server: leader changed with ", writes_.size(),
                    " writes pending");
    }
    const Type type = process_.Has(Bug::kPendingWriteRejected)
                          ? Type::kRejection
                          : Type::kResponse;
    for (const auto& [session, caller] : std::exchange(writes_, {})) {
      Respond(caller, type, false, "leader changed");
    }
    for (const auto& [id, read] : reads_) {
      if (!read.index) raft_.RequestReadIndex(id);
    }
  }

  void Apply() {
    if (const Snapshot& snapshot = raft_.snapshot();
        snapshot.index > applied_) {
      machine_.Restore(snapshot.state());
      applied_ = snapshot.index;
      process_.Info("server: restored the state at index ", applied_);
    }
    while (applied_ < raft_.commit()) {
      const Entry& entry = raft_.log().At(++applied_);
      if (entry.command.empty()) {
        machine_.BeginTerm();
        continue;
      }
      const Command command = DecodeCommand(entry.command);
      const std::string* const result = machine_.Apply(command);
      const auto write = writes_.find(command.session);
      if (result == nullptr || write == writes_.end() ||
          write->second.sequence != command.sequence) {
        continue;
      }
      Respond(write->second, Type::kResponse, true, *result);
      writes_.erase(write);
    }
  }

  void ServeReads() {
    for (const auto& [id, index] : raft_.TakeConfirmedReads()) {
      const auto read = reads_.find(id);
      if (read != reads_.end()) read->second.index = index;
    }
    std::erase_if(reads_, [this](const auto& item) {
      const Read& read = item.second;
      if (read.index && *read.index <= applied_) {
        Respond(read.caller, Type::kResponse, true, machine_.Get(read.key));
        return true;
      }
      return node_.Now() - read.arrived > kReadLifetime;
    });
  }

  void TakeSnapshot() {
    if (writer_.writing()) return;
    if (SnapshotPtr saved = writer_.TakeSaved()) {
      raft_.OnSnapshotSaved(std::move(saved));
    }
    if (applied_ < raft_.snapshot().index + kEntriesPerSnapshot) return;
    process_.Info("snap: taking snapshot at index ", applied_);
    writer_.Start(Snapshot::Of(applied_, raft_.log().TermAt(applied_),
                               machine_.Serialize()));
  }

  const Process& process_;
  Node& node_;
  SnapshotWriter& writer_;
  Raft raft_;
  StateMachine machine_;
  Index applied_ = 0;
  NodeId leader_ = kNoNode;
  std::map<std::uint64_t, Caller> writes_;  // by session
  std::map<std::uint64_t, Read> reads_;
  std::uint64_t next_read_;
};

}  // namespace

void Supervise(Node& node, Bug bug) {
  const Process process{node, bug};
  for (;;) {
    SnapshotWriter writer(process);
    try {
      process.Info("server: starting");
      Server(process, &writer).Run();
    } catch (const std::runtime_error& error) {
      node.Log(absl::StrCat("FATAL ", error.what()));
    } catch (const std::logic_error& error) {
      node.Log(error.what());
      node.Always(false, "the server does not panic", error.what());
    }
    node.SetState("exited");
    do {
      node.Sleep(kRestartDelay);
    } while (writer.writing());
    while (node.Receive(0)) {
    }
  }
}

}  // namespace raftkv
