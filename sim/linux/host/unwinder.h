// Reads the call stacks of a stopped process. libdw unwinds them with the
// program's unwind tables, or with frame pointers where there are none, as in
// stripped Go programs. Nothing in the process changes.
#ifndef WR_SIM_LINUX_HOST_UNWINDER_H_
#define WR_SIM_LINUX_HOST_UNWINDER_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/linux/host/elf_file.h"
#include "sim/linux/host/memory_map.h"
#include "sim/linux/host/sandbox.h"
#include "sim/linux/host/tracee.h"

struct Dwfl;

namespace wringer::sim::guest {

struct Frame {
  std::uint64_t address = 0;
  std::string function{};    // demangled; empty if it has no name
  std::string file{};        // empty for generated code or a bad address
  std::uint64_t offset = 0;  // of `address` in that file
  bool at_entry = false;     // of the function
  bool interrupted = false;  // by a signal, whose handler has the inner frames

  // The function; otherwise "libc.so.6+0x8aeec", or the address.
  std::string Name() const;
};

class Unwinder {
 public:
  // `thread` is any thread of the process. `sandbox` and `symbols` must outlive
  // this object.
  Unwinder(const Sandbox& sandbox, const Tracee& thread, SymbolCache* symbols);
  ~Unwinder();
  Unwinder(const Unwinder&) = delete;
  Unwinder& operator=(const Unwinder&) = delete;

  // The innermost frame comes first, and there is at least one. Very deep
  // stacks are cut off. REQUIRES: `thread` is stopped.
  std::vector<Frame> Stack(const Tracee& thread);

 private:
  // Appends the frames from `registers` outwards. If libdw cannot get past a
  // signal handler, returns the registers with which to continue.
  std::optional<cpu::Registers> AddFrames(const Tracee& thread,
                                          const cpu::Registers& registers,
                                          std::vector<Frame>* stack);
  const Mapping* CodeMappingAt(std::uint64_t address) const;
  Frame Symbolize(std::uint64_t address, bool is_return_address);

  SymbolCache& symbols_;
  const Sandbox& sandbox_;
  const std::vector<Mapping> mappings_;
  Dwfl* const dwfl_;
  struct CurrentThread {  // the thread that libdw is unwinding
    pid_t id = 0;
    cpu::Registers registers{};
  } current_thread_;
  StringMap<const SymbolTable*> symbol_tables_;  // by path
};

// The part of a crashed thread's stack that tells where the bug is: without a
// handler that has raised the signal again, and without the inside of abort().
std::span<const Frame> FramesOfCrash(std::span<const Frame> stack);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_UNWINDER_H_
