// Faults that wait for a program: a syscall, a log line or a mark of its own.
// The tests play the part of the deployment.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/sim/world/fault/fake_target.h"

namespace wringer::sim {
namespace {

using Kind = FaultTrigger::Kind;

// Records the actions that only guests have.
class GuestTarget : public FakeTarget {
 public:
  void Terminate(NodeId node) override { terminated.push_back(node); }
  std::uint64_t ResetConnections(NodeId node) override {
    return node == N(1) ? 3 : 0;
  }

  std::vector<NodeId> terminated;
};

// It hits the node of its trigger, for 10 ns.
FaultSpec OnText(Kind kind, std::string text, FaultKind what) {
  FaultSpec fault =
      Timed("f", what, 0, {Target::Of(Role::kTriggerNode)}, Nanos{10});
  fault.trigger.kind = kind;
  fault.trigger.text = std::move(text);
  return fault;
}

FaultSpec AtRename(FaultKind what) {
  FaultSpec fault = OnText(Kind::kCall, "rename", what);
  fault.trigger.file = "db/*.tmp";
  return fault;
}

class ProgramTriggers : public testing::Test {
 protected:
  void Plan(std::vector<FaultSpec> plan) {
    driver_.emplace(&cluster_, std::move(plan), FaultDriverOptions{});
  }
  void Start(std::vector<FaultSpec> plan) {
    Plan(std::move(plan));
    driver_->Start();
  }
  // Returns true if the thread must wait. `busy`: how far the node's CPU is
  // ahead of the world.
  bool Call(NodeId node, Slice call = "rename", Slice file = "db/7.tmp",
            Nanos busy = 0) {
    return driver_->OnCall(call, file, node, cluster_.world().now() + busy,
                           [this] { ++released_; });
  }
  const LedgerEntry& Entry(std::size_t index = 0) {
    return driver_->UpdateLedger().entries()[index];
  }

  GuestTarget cluster_;
  std::optional<FaultDriver> driver_;
  int released_ = 0;
};

TEST_F(ProgramTriggers, MatchOnlyTheGivenSyscallAndFilePattern) {
  FaultSpec fault = AtRename(FaultKind::kCrash);
  fault.trigger.count = 2;
  Start({fault});
  EXPECT_FALSE(Call(N(2), "unlink"));
  EXPECT_FALSE(Call(N(2), "rename", "db/7.log"));
  EXPECT_FALSE(Call(N(2), "rename", "old/db/7.tmp"));
  EXPECT_FALSE(Call(N(2)));
  EXPECT_TRUE(Call(N(3)));
  EXPECT_FALSE(Call(N(4))) << "a fault holds one thread";
  cluster_.RunTo(1);
  EXPECT_TRUE(cluster_.Up(N(2)));
  EXPECT_FALSE(cluster_.Up(N(3)));
  EXPECT_EQ(Entry().interrupted_call, "rename db/7.tmp");
  EXPECT_EQ(Entry().fault.nodes, std::vector{Target::Node(N(3))});
}

TEST_F(ProgramTriggers, MatchAnyFileIfNoPatternIsGiven) {
  Start({OnText(Kind::kCall, "write", FaultKind::kCrash)});
  EXPECT_TRUE(Call(N(1), "write", "socket"));
}

TEST_F(ProgramTriggers, MatchOneConnectionOrAnySocket) {
  FaultSpec one = OnText(Kind::kCall, "write", FaultKind::kCrash);
  one.trigger.file = "socket to 5432";
  Start({one});
  EXPECT_FALSE(Call(N(1), "write", "socket on 80"));
  EXPECT_TRUE(Call(N(1), "write", "socket to 5432"));
  one.trigger.file = "socket";
  Start({one});
  EXPECT_FALSE(Call(N(1), "write", "socket.log"));
  EXPECT_TRUE(Call(N(1), "write", "socket on 80"));
}

TEST_F(ProgramTriggers, BlockTheThreadUntilTheFaultFires) {
  FaultSpec fault = AtRename(FaultKind::kPause);
  fault.trigger.after = 5;
  Start({fault});
  ASSERT_TRUE(Call(N(2), "rename", "db/7.tmp", /*busy=*/3));
  cluster_.RunTo(7);
  EXPECT_EQ(released_, 0);
  EXPECT_FALSE(cluster_.Paused(N(2)));
  cluster_.RunTo(8);
  EXPECT_EQ(released_, 1);
  EXPECT_TRUE(cluster_.Paused(N(2)));
  cluster_.RunTo(100);
  EXPECT_EQ(released_, 1);
}

TEST_F(ProgramTriggers, StallBlocksTheThreadForItsDuration) {
  Start({AtRename(FaultKind::kStall)});
  ASSERT_TRUE(Call(N(2)));
  cluster_.RunTo(9);
  EXPECT_EQ(released_, 0);
  cluster_.RunTo(10);
  EXPECT_EQ(released_, 1);
  EXPECT_EQ(Entry().verdict(), FaultVerdict::kEffective);
  EXPECT_EQ(Entry().target, "n2");
  // A capsule must stay valid, and a stall accepts no other target.
  EXPECT_EQ(Entry().fault.nodes, std::vector{Target::Of(Role::kTriggerNode)});
}

TEST_F(ProgramTriggers, FunctionBreakpointIsRemovedOnceTriggered) {
  FaultSpec fault = OnText(Kind::kFunction, "*.Apply", FaultKind::kStall);
  fault.trigger.count = 2;
  Start({fault});
  const auto enter = [this](Slice name) {
    return driver_->OnFunction(name, N(2), 0, [this] { ++released_; });
  };
  EXPECT_FALSE(driver_->WaitsForFunction("raft.ApplyAll"));
  EXPECT_FALSE(enter("raft.ApplyAll"));
  EXPECT_FALSE(Call(N(2), "*.Apply"));
  EXPECT_FALSE(enter("raft.Apply"));
  EXPECT_TRUE(driver_->WaitsForFunction("store.Apply"));
  EXPECT_TRUE(enter("store.Apply"));
  EXPECT_FALSE(driver_->WaitsForFunction("store.Apply"));
  cluster_.RunTo(9);
  EXPECT_EQ(released_, 0);
  cluster_.RunTo(10);
  EXPECT_EQ(released_, 1);
  EXPECT_EQ(Entry().interrupted_call, "store.Apply");
}

TEST_F(ProgramTriggers, HealingRemovesFunctionBreakpoints) {
  Start({OnText(Kind::kFunction, "Apply", FaultKind::kCrash)});
  EXPECT_TRUE(driver_->WaitsForFunction("Apply"));
  driver_->HealAll();
  EXPECT_FALSE(driver_->WaitsForFunction("Apply"));
}

TEST_F(ProgramTriggers, HealingReleasesAStalledThread) {
  Start({AtRename(FaultKind::kStall)});
  ASSERT_TRUE(Call(N(2)));
  cluster_.RunTo(1);
  driver_->HealAll();
  EXPECT_EQ(released_, 1);
  EXPECT_FALSE(Call(N(2)));
}

TEST_F(ProgramTriggers, AFaultThatIsCancelledReleasesItsThread) {
  FaultSpec first = AtRename(FaultKind::kCrash);
  first.trigger.after = kSecond;
  FaultSpec second = first;
  second.id = "g";
  Start({first, second});
  ASSERT_TRUE(Call(N(2)));
  ASSERT_TRUE(Call(N(3)));
  driver_->Withdraw({"f"});
  EXPECT_EQ(released_, 1);
  driver_->HealAll();
  EXPECT_EQ(released_, 2);
  cluster_.RunTo(2 * kSecond);
  EXPECT_FALSE(Entry(0).fired);
  EXPECT_FALSE(Entry(1).fired);
}

TEST_F(ProgramTriggers, StartTimeExcludesSyscallsDuringStartup) {
  FaultSpec of_load = AtRename(FaultKind::kCrash);
  of_load.trigger.from = 0;
  Plan({of_load});
  EXPECT_FALSE(Call(N(2)));
  driver_->Start();
  EXPECT_TRUE(Call(N(2)));
}

// n1 dies at 10, and the next write is acknowledged at 50.
class ServiceClockTest : public ProgramTriggers {
 protected:
  void StartWithOutage(FaultSpec fault, bool writes = true) {
    fault.trigger.service_clock = true;
    Plan({std::move(fault)});
    if (writes) driver_->OnEvent(FaultEvent::kWriteAcked, N(1));
    driver_->Start();
    cluster_.RunTo(10);
    driver_->OnEvent(FaultEvent::kNodeDown, N(1));
    cluster_.RunTo(50);
  }
  static FaultSpec PauseAt(Nanos at) {
    return Timed("f", FaultKind::kPause, at, {Target::Node(N(2))}, Nanos{5});
  }
};

TEST_F(ServiceClockTest, TimedFaultIsPostponedUntilWritesResume) {
  StartWithOutage(PauseAt(30));
  EXPECT_FALSE(Entry().fired);
  driver_->OnEvent(FaultEvent::kWriteAcked, N(2));
  cluster_.RunTo(100);
  EXPECT_EQ(Entry().fired_at, 70);
  EXPECT_EQ(Entry().fault.trigger, PauseAt(70).trigger);
}

TEST_F(ServiceClockTest, SyscallTriggerIsPostponedByAnOutage) {
  FaultSpec fault = AtRename(FaultKind::kCrash);
  fault.trigger.from = 30;
  StartWithOutage(fault);
  EXPECT_FALSE(Call(N(2)));
  driver_->OnEvent(FaultEvent::kWriteAcked, N(2));
  cluster_.RunTo(69);
  EXPECT_FALSE(Call(N(2)));
  cluster_.RunTo(70);
  EXPECT_TRUE(Call(N(2)));
  EXPECT_EQ(Entry().fault.trigger.from, 70);
}

TEST_F(ServiceClockTest, AlreadyArmedFaultFiresDuringRecovery) {
  FaultSpec fault = AtRename(FaultKind::kCrash);
  fault.trigger.from = 5;
  StartWithOutage(fault);
  EXPECT_TRUE(Call(N(2)));
}

TEST_F(ServiceClockTest, LateAckFromADeadServerDoesNotEndTheOutage) {
  StartWithOutage(PauseAt(30));
  cluster_.Kill(N(1), CrashType::kProcess, {});
  driver_->OnEvent(FaultEvent::kWriteAcked, N(1));
  cluster_.RunTo(100);
  EXPECT_FALSE(Entry().fired);
}

TEST_F(ServiceClockTest, FaultsAreNotPostponedWithoutWrites) {
  StartWithOutage(PauseAt(30), /*writes=*/false);
  EXPECT_EQ(Entry().fired_at, 30);
}

TEST_F(ServiceClockTest, NoFaultBecomesDueAfterHealing) {
  StartWithOutage(PauseAt(30));
  driver_->HealAll();
  driver_->OnEvent(FaultEvent::kWriteAcked, N(2));
  cluster_.RunTo(100);
  EXPECT_FALSE(Entry().fired);
  EXPECT_TRUE(Entry().fault.trigger.service_clock);
}

TEST_F(ProgramTriggers, LogsMatchBySubstringAndMarkersExactly) {
  FaultSpec mark = OnText(Kind::kUserMark, "snapshot", FaultKind::kCrash);
  mark.id = "mark";
  Start({OnText(Kind::kLog, "snapshot", FaultKind::kCrash), mark});
  driver_->OnText(Kind::kUserMark, "snapshot sent", N(1));
  driver_->OnText(Kind::kLog, "sending snapshot 7", N(2));
  cluster_.RunTo(1);
  EXPECT_EQ(Entry(0).target, "n2");
  EXPECT_FALSE(Entry(1).fired);
  driver_->OnText(Kind::kUserMark, "snapshot", N(4));
  cluster_.RunTo(2);
  EXPECT_EQ(Entry(1).target, "n4");
}

TEST_F(ProgramTriggers, PartitionCanIsolateTheTriggeringNode) {
  FaultSpec cut = OnText(Kind::kLog, "elected", FaultKind::kPartition);
  cut.partition.shape = PartitionShape::kIsolate;
  cut.partition.isolate = std::exchange(cut.nodes, {});
  Start({cut});
  driver_->OnText(Kind::kLog, "elected", N(5));
  cluster_.RunTo(1);
  EXPECT_EQ(Entry().fault.partition.isolate, std::vector{Target::Node(N(5))});
}

TEST_F(ProgramTriggers, ChainedFaultCanTargetTheSameNode) {
  FaultSpec again = OnText(Kind::kFaultEnd, "", FaultKind::kCrash);
  again.trigger.fault = "first";
  Start({Timed("first", FaultKind::kCrash, 1, {Target::Of(Role::kAny)}, 5),
         again});
  cluster_.RunTo(7);
  ASSERT_TRUE(Entry(1).fired);
  EXPECT_EQ(Entry(1).nodes, Entry(0).nodes);
}

TEST_F(ProgramTriggers, ShutdownSendsStopSignalThenRestarts) {
  Start({Timed("s", FaultKind::kShutdown, 1, {Target::Node(N(2))}, 10)});
  const Incarnation before = cluster_.Runtime(N(2))->incarnation();
  cluster_.RunTo(5);
  EXPECT_EQ(cluster_.terminated, std::vector{N(2)});
  EXPECT_TRUE(cluster_.Up(N(2)));
  cluster_.RunTo(11);
  EXPECT_TRUE(cluster_.Up(N(2)));
  EXPECT_NE(cluster_.Runtime(N(2))->incarnation(), before);
  EXPECT_EQ(Entry().effect.text, "the stop signal was sent");
}

TEST_F(ProgramTriggers, ShutdownOfACrashedNodeSendsNoSignal) {
  Start({Timed("c", FaultKind::kCrash, 1, {Target::Node(N(2))}, 50),
         Timed("s", FaultKind::kShutdown, 2, {Target::Node(N(2))}, 10)});
  cluster_.RunTo(20);
  EXPECT_TRUE(cluster_.terminated.empty());
  EXPECT_FALSE(cluster_.Up(N(2)));
  EXPECT_EQ(Entry(1).verdict(), FaultVerdict::kMasked);
}

TEST_F(ProgramTriggers, ResetFaultReportsNumberOfConnections) {
  Start({Timed("a", FaultKind::kResetConnections, 1, {Target::Node(N(1))}),
         Timed("b", FaultKind::kResetConnections, 1, {Target::Node(N(2))})});
  cluster_.RunTo(2);
  EXPECT_EQ(Entry(0).effect.text, "3 connections reset");
  EXPECT_EQ(Entry(1).effect.mask_reason, "n2 had no connections");
}

}  // namespace
}  // namespace wringer::sim
