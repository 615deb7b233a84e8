#include "sim/linux/host/unwinder.h"

#include <elfutils/libdwfl.h>
#include <sys/mman.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/linux/host/shared_page.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

constexpr std::size_t kMaxFrames = 128;

// Separate debug files are not used, because libdw may ask a server for them.
constexpr Dwfl_Callbacks kNoDebugFileCallbacks = {
    [](auto...) { return -1; }, [](auto...) { return -1; }, nullptr, nullptr};

struct RawFrame {
  Dwarf_Addr address = 0;
  // It is that of the next instruction to execute, not a return address.
  bool is_exact = false;
  Dwarf_Word sp = 0;
};

int AddFrame(Dwfl_Frame* frame, void* out) {
  auto& frames = *static_cast<std::vector<RawFrame>*>(out);
  RawFrame raw;
  if (!dwfl_frame_pc(frame, &raw.address, &raw.is_exact)) return DWARF_CB_ABORT;
  dwfl_frame_reg(frame, cpu::kDwarfStackPointer, &raw.sp);
  frames.push_back(raw);
  return frames.size() < kMaxFrames ? DWARF_CB_OK : DWARF_CB_ABORT;
}

}  // namespace

std::string Frame::Name() const {
  if (!function.empty()) return function;
  if (file.empty()) return absl::StrCat("0x", absl::Hex(address));
  return absl::StrCat(file.substr(file.rfind('/') + 1), "+0x",
                      absl::Hex(offset));
}

Unwinder::Unwinder(const Sandbox& sandbox, const Tracee& thread,
                   SymbolCache* symbols)
    : symbols_(*symbols),
      sandbox_(sandbox),
      mappings_(ParseMemoryMap(ReadText(thread.ProcPath("maps")))),
      dwfl_(dwfl_begin(&kNoDebugFileCallbacks)) {
  const Mapping* first = nullptr;  // of the file that is mapped here
  for (const Mapping& mapping : mappings_) {
    if (!mapping.path.starts_with('/')) continue;
    const bool is_code = (mapping.protection() & PROT_EXEC) != 0;
    const bool continues = first != nullptr && first->path == mapping.path;
    // lld does not pad segments, so code may start in the file's first page.
    if (mapping.offset == 0 && !(is_code && continues)) first = &mapping;
    if (!is_code || first == nullptr || first->path != mapping.path) continue;
    const Descriptor file = sandbox.OpenRegular(mapping.path);
    dwfl_report_elf(dwfl_, mapping.path.c_str(),
                    OwnDescriptorPath(file.get()).c_str(), -1,
                    std::exchange(first, nullptr)->low, false);
  }
  dwfl_report_end(dwfl_, nullptr, nullptr);

  static constexpr Dwfl_Thread_Callbacks kCallbacks = {
      .next_thread = [](Dwfl*, void*, void**) { return pid_t{0}; },
      .get_thread =
          [](Dwfl*, pid_t, void* current, void** argument) {
            *argument = current;
            return true;
          },
      .memory_read =
          [](Dwfl*, Dwarf_Addr address, Dwarf_Word* word, void* current) {
            return ReadMemory(static_cast<CurrentThread*>(current)->id, address,
                              word, sizeof *word) == sizeof *word;
          },
      .set_initial_registers =
          [](Dwfl_Thread* out, void* current) {
            const cpu::Registers& registers =
                static_cast<CurrentThread*>(current)->registers;
            const std::vector<std::uint64_t> values = registers.ToDwarfLayout();
            dwfl_thread_state_register_pc(out, registers.pc());
            return dwfl_thread_state_registers(out, 0, unsigned(values.size()),
                                               values.data());
          },
      .detach = nullptr,
      .thread_detach = nullptr};
  dwfl_attach_state(dwfl_, nullptr, thread.id(), &kCallbacks, &current_thread_);
}

Unwinder::~Unwinder() { dwfl_end(dwfl_); }

const Mapping* Unwinder::CodeMappingAt(std::uint64_t address) const {
  for (const Mapping& mapping : mappings_) {
    if (mapping.contains(address) && (mapping.protection() & PROT_EXEC) != 0) {
      return &mapping;
    }
  }
  return nullptr;
}

Frame Unwinder::Symbolize(std::uint64_t address, bool is_return_address) {
  Frame frame{.address = address};
  if (address - kVdsoAddress < kVdsoBytes) {
    frame.function = "[vdso]";
    return frame;
  }
  const Mapping* const code = CodeMappingAt(address);
  if (code == nullptr || !code->path.starts_with('/')) return frame;
  frame.file = code->path;
  frame.offset = address - code->low + code->offset;
  const SymbolTable*& table = symbol_tables_[code->path];
  if (table == nullptr)
    table = &symbols_.SymbolsOf(sandbox_.OpenRegular(code->path));
  // A call may be the last instruction of its function.
  if (const ElfFunction* function =
          table->FunctionAt(frame.offset - is_return_address)) {
    frame.function = function->DisplayName();
    frame.at_entry = function->offset == frame.offset;
  }
  return frame;
}

std::optional<cpu::Registers> Unwinder::AddFrames(
    const Tracee& thread, const cpu::Registers& registers,
    std::vector<Frame>* stack) {
  const auto read_word = [&](std::uint64_t address) {
    return thread.Read<std::uint64_t>(address);
  };
  current_thread_ = {thread.id(), registers};
  const std::uint64_t pc = registers.pc();
  stack->push_back(Symbolize(pc, false));
  stack->back().interrupted = stack->size() > 1;
  cpu::Registers caller = registers;
  const std::uint64_t return_address = caller.ReturnFromFunction(read_word);
  // In these cases there may be no unwind table, and the frame pointer is still
  // the caller's.
  const bool has_no_frame =
      (stack->back().at_entry && CodeMappingAt(return_address) != nullptr) ||
      CodeMappingAt(pc) == nullptr || pc - kVdsoAddress < kVdsoBytes;
  if (has_no_frame) {
    stack->push_back(Symbolize(return_address, true));
    caller.set_pc(return_address - 1);
    current_thread_.registers = caller;
  }
  std::vector<RawFrame> raw;
  dwfl_getthread_frames(dwfl_, thread.id(), AddFrame, &raw);
  for (std::size_t i = 1; i < raw.size(); ++i) {
    const auto [address, is_exact, sp] = raw[i];
    // Following frame pointers may end in garbage.
    if (!is_exact && CodeMappingAt(address) == nullptr) break;
    stack->push_back(Symbolize(address, !is_exact));
    // libdw also calls the address of the signal trampoline exact.
    stack->back().interrupted = is_exact && i > 1 && raw[i - 1].is_exact;
    if (auto before = cpu::Registers::FromSignalFrame(address, sp, read_word)) {
      return before;
    }
  }
  return std::nullopt;
}

std::vector<Frame> Unwinder::Stack(const Tracee& thread) {
  Tracee copy = thread;  // the registers that `thread` remembers must stay
  copy.LoadRegisters();
  std::vector<Frame> stack;
  for (std::optional<cpu::Registers> next = copy.registers();
       next && stack.size() < kMaxFrames;) {
    next = AddFrames(copy, *next, &stack);
  }
  return stack;
}

std::span<const Frame> FramesOfCrash(std::span<const Frame> stack) {
  std::size_t first = 0;
  for (std::size_t i = 0; i < stack.size(); ++i) {
    if (stack[i].interrupted || stack[i].function == "abort") first = i;
  }
  return stack.subspan(first);
}

}  // namespace wringer::sim::guest
