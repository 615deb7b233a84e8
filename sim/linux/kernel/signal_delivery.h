// What the supervisor does when a thread stops because of a signal.
#ifndef WR_SIM_LINUX_KERNEL_SIGNAL_DELIVERY_H_
#define WR_SIM_LINUX_KERNEL_SIGNAL_DELIVERY_H_

#include "sim/linux/kernel/thread.h"

namespace wringer::sim::guest {

// Sets the action again after a trap of ours has made the kernel reset it.
void RestoreSignalAction(Thread& thread, int signal,
                         const SignalAction& action);

// Guests may not execute instructions that tell the real time or describe the
// real CPU. If the signal is the SIGSEGV of such an instruction, executes it.
cpu::InstructionEmulator::Kind EmulateInstruction(Thread& thread);

// Removes facts of the host and traces of the supervisor from a signal that a
// guest is about to see.
void NormalizeSignalInfo(siginfo_t* info);

// Applies NormalizeSignalInfo to the signal, and returns its number. Returns 0
// if it must not be delivered.
int SignalToDeliver(Thread& thread);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_KERNEL_SIGNAL_DELIVERY_H_
