// Looks up functions in the symbol tables of an x86-64 ELF file.
#ifndef WR_SIM_LINUX_HOST_ELF_FILE_H_
#define WR_SIM_LINUX_HOST_ELF_FILE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/slice.h"
#include "sim/linux/host/tracee.h"

namespace wringer::sim::guest {

struct ElfFunction {
  std::string name{};        // mangled
  std::uint64_t offset = 0;  // in the file
  std::uint64_t size = 0;
};

// Returns nothing if `path` is not an ELF file with such a symbol.
std::optional<ElfFunction> FindFunction(const std::string& path, Slice name);

// Says where a stopped thread is, for a person: "function Wait() in
// /usr/bin/db", or "/usr/bin/db+0x1234" if the file has no symbol there.
std::string DescribeLocation(const Tracee& tracee);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_ELF_FILE_H_
