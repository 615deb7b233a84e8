// An Injector executes one fault. It begins and ends the fault, and can report
// the effect at any time.
//
// There is one file for each family: process.cc, cpu.cc, network.cc, clock.cc,
// disk.cc, old_disk.cc, unreadable_data.cc, config.cc. To add a kind, add its
// injector there and a line to NewInjector.
#ifndef WR_SIM_WORLD_FAULT_INJECTOR_H_
#define WR_SIM_WORLD_FAULT_INJECTOR_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "sim/world/fault/fault_target.h"
#include "sim/world/fault/ledger.h"
#include "sim/world/fault/node_faults.h"
#include "sim/world/fault/resolve.h"

namespace wringer::sim {

class Injector {
 public:
  virtual ~Injector() = default;
  // Acts on the cluster. Called once.
  virtual void Begin() = 0;
  // Ends lasting effects. Called at most once, after Begin.
  virtual void End() = 0;
  // A node has died after Begin, by any fault.
  virtual void OnNodeDown(NodeId /*node*/) {}
  // For an operator command. True if Begin has changed nothing, and the command
  // is still to be carried out.
  virtual bool refused() const { return false; }
  // For an operator command. Notes whether its goal holds now. Returns true if
  // it needs no further call.
  virtual bool CheckGoal() { return true; }
  // What the fault has done so far.
  virtual FaultEffect effect() const = 0;
  // Decides FaultEffect::missed. By default, a fault that had nothing to hit
  // has not happened. Override it if the goal can hold without an effect.
  virtual bool happened() const {
    const FaultEffect so_far = effect();
    return so_far.count > 0 || so_far.mask_reason.empty();
  }
  // For an operator command. True if only a part of it was accepted; Retry
  // resubmits the other parts.
  virtual bool partly_refused() const { return false; }
  virtual void Retry() {}

 protected:
  // Records why the fault could not hit `node`. `why` follows the node's name.
  void RecordMaskReason(NodeId node, Slice why) {
    absl::StrAppend(&mask_reason_, mask_reason_.empty() ? "" : ", ",
                    NodeName(node), why);
  }

  std::string mask_reason_;  // for FaultEffect::mask_reason
};

struct InjectorContext {
  FaultTarget* cluster = nullptr;
  const ResolvedFault* fault = nullptr;  // outlives the injector
  std::uint64_t random_key = 0;          // FaultKey of the fault
  // Shared by all injectors.
  std::map<NodeId, NodeFaults>* faults_by_node = nullptr;

  NodeFaults& FaultsOn(NodeId node) const { return (*faults_by_node)[node]; }
};

// Never null. REQUIRES: the kind is not kHeal; fault_driver.cc handles that.
std::unique_ptr<Injector> NewInjector(const InjectorContext& context);

std::unique_ptr<Injector> NewProcessInjector(const InjectorContext& context);
std::unique_ptr<Injector> NewCpuInjector(const InjectorContext& context);
std::unique_ptr<Injector> NewNetworkInjector(const InjectorContext& context);
std::unique_ptr<Injector> NewClockInjector(const InjectorContext& context);
std::unique_ptr<Injector> NewDiskInjector(const InjectorContext& context);
std::unique_ptr<Injector> NewOldDiskInjector(const InjectorContext& context);
std::unique_ptr<Injector> NewUnreadableDataInjector(
    const InjectorContext& context);
std::unique_ptr<Injector> NewConfigInjector(const InjectorContext& context);
// Does nothing. For the self-test of the ledger.
std::unique_ptr<Injector> NewInertInjector();

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_FAULT_INJECTOR_H_
