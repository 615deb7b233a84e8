// Finds the functions of a 64-bit ELF file: in its symbol tables, in the table
// that every Go program has, and in the unwind index, which survives `strip`.
#ifndef WR_SIM_LINUX_HOST_ELF_FILE_H_
#define WR_SIM_LINUX_HOST_ELF_FILE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "sim/linux/host/descriptor.h"

namespace wringer::sim::guest {

struct ElfFunction {
  std::string name{};        // mangled; empty if the file is stripped
  std::uint64_t offset = 0;  // in the file
  std::uint64_t size = 0;
  bool is_go = false;

  // Demangled, without parameters: "db::Log::Append", "main.(*Log).Append".
  std::string DisplayName() const;
  // The Go package, the outermost C++ namespace or class, or the Rust crate.
  // Empty for a C function.
  std::string Package() const;
};

// Returns nothing if `path` is not an ELF file with such a symbol.
std::optional<ElfFunction> FindFunction(const std::string& path, Slice name);

class SymbolTable {
 public:
  // The table is empty if `path` is not an ELF file.
  explicit SymbolTable(const std::string& path);

  // Sorted by offset, one for each offset.
  const std::vector<ElfFunction>& functions() const { return functions_; }
  // Further names of those functions.
  const std::vector<ElfFunction>& aliases() const { return aliases_; }
  // The function that contains this offset of the file, or null.
  const ElfFunction* FunctionAt(std::uint64_t offset) const;
  // True if the file has names for its exported functions only.
  bool stripped() const { return stripped_; }

 private:
  std::vector<ElfFunction> functions_;
  std::vector<ElfFunction> aliases_;
  bool stripped_ = true;
};

// Parses each file once, whichever path leads to it.
class SymbolCache {
 public:
  // The result lives as long as the cache.
  const SymbolTable& SymbolsOf(const Descriptor& file);

 private:
  StringMap<std::unique_ptr<SymbolTable>> tables_;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_ELF_FILE_H_
