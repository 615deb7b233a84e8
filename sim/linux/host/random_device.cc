#include "sim/linux/host/random_device.h"

#include "sim/linux/host/elf_file.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

constexpr char kRandomDeviceSymbol[] = "_ZNSt13random_device9_M_getvalEv";

// push %rax; mov %rsp, %rdi; mov $4, %esi; xor %edx, %edx; mov $318, %eax;
// syscall; pop %rax; ret
constexpr std::uint64_t kCallOfGetrandom[] = {
    0x0000'04be'e789'4850, 0x0000'013e'b8d2'3100, 0xcccc'cccc'c358'050f};

std::optional<std::uint64_t> FindRandomDevice(const std::string& path) {
  const std::optional<ElfFunction> function =
      FindFunction(path, kRandomDeviceSymbol);
  if (!function || function->size < sizeof kCallOfGetrandom)
    return std::nullopt;
  return function->offset;
}

}  // namespace

void RandomDevicePatcher::Patch(const Sandbox& sandbox, Tracee& tracee,
                                const CodeMapping& mapping,
                                const std::string& image) {
  const auto [known, is_new] = offsets_.try_emplace(image + mapping.path);
  if (is_new) {
    const Descriptor file = sandbox.OpenRegular(mapping.path);
    known->second = FindRandomDevice(OwnDescriptorPath(file.get()));
  }
  if (!known->second || *known->second - mapping.offset >= mapping.size) return;
  std::uint64_t at = mapping.address + *known->second - mapping.offset;
  for (const std::uint64_t word : kCallOfGetrandom) {
    tracee.Patch(at, word);
    at += sizeof word;
  }
}

}  // namespace wringer::sim::guest
