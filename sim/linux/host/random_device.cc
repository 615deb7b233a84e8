#include "sim/linux/host/random_device.h"

#include "sim/linux/host/elf_file.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

constexpr char kRandomDeviceSymbol[] = "_ZNSt13random_device9_M_getvalEv";

std::optional<std::uint64_t> FindRandomDevice(const std::string& path) {
  const std::optional<ElfFunction> function =
      FindFunction(path, kRandomDeviceSymbol);
  if (!function || function->size < cpu::GetrandomStubCode().size_bytes())
    return std::nullopt;
  return function->offset;
}

}  // namespace

void RandomDevicePatcher::Patch(const Sandbox& sandbox, Tracee& tracee,
                                const CodeMapping& mapping,
                                const std::string& image) {
  const auto [known, is_new] =
      function_offset_by_file_.try_emplace(image + mapping.path);
  if (is_new) {
    const Descriptor file = sandbox.OpenRegular(mapping.path);
    known->second = FindRandomDevice(OwnDescriptorPath(file.get()));
  }
  if (!known->second || *known->second - mapping.offset >= mapping.size) return;
  std::uint64_t at = mapping.address + *known->second - mapping.offset;
  for (const std::uint64_t word : cpu::GetrandomStubCode()) {
    tracee.PatchWord(at, word);
    at += sizeof word;
  }
}

}  // namespace wringer::sim::guest
