#include "sim/linux/host/elf_file.h"

#include <cxxabi.h>
#include <elf.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <cstdlib>
#include <cstring>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/linux/host/descriptor.h"
#include "sim/linux/host/memory_map.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

class ElfFile {
 public:
  explicit ElfFile(const std::string& path)
      : file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
    struct stat status{};
    if (::fstat(file_.get(), &status) == 0)
      size_ = std::uint64_t(status.st_size);
  }

  // Returns nothing unless the file has all of these items.
  template <typename T>
  std::vector<T> Read(std::uint64_t offset, std::uint64_t bytes) const {
    if (bytes > size_) return {};
    std::vector<T> items(bytes / sizeof(T));
    const std::size_t n = items.size() * sizeof(T);
    if (::pread(file_.get(), items.data(), n, off_t(offset)) != ssize_t(n)) {
      return {};
    }
    return items;
  }
  template <typename T>
  std::vector<T> Read(const Elf64_Shdr& section) const {
    return Read<T>(section.sh_offset, section.sh_size);
  }

 private:
  Descriptor file_;
  std::uint64_t size_ = 0;
};

// Returns the first function for which `matches(name, offset, size)` holds.
// Tables whose names do not contain `needle` are skipped.
template <typename Predicate>
std::optional<ElfFunction> SearchSymbols(const std::string& path, Slice needle,
                                         Predicate matches) {
  const ElfFile file(path);
  const auto header = file.Read<Elf64_Ehdr>(0, sizeof(Elf64_Ehdr));
  if (header.empty() || std::memcmp(header[0].e_ident, ELFMAG, SELFMAG) != 0) {
    return std::nullopt;
  }
  const auto sections = file.Read<Elf64_Shdr>(
      header[0].e_shoff, header[0].e_shnum * sizeof(Elf64_Shdr));
  for (const Elf64_Shdr& table : sections) {
    if (table.sh_type != SHT_DYNSYM && table.sh_type != SHT_SYMTAB) continue;
    if (table.sh_link >= sections.size()) continue;
    std::vector<char> names = file.Read<char>(sections[table.sh_link]);
    if (Slice(names.data(), names.size()).find(needle) == Slice::npos) continue;
    names.push_back('\0');
    for (const Elf64_Sym& symbol : file.Read<Elf64_Sym>(table)) {
      if (ELF64_ST_TYPE(symbol.st_info) != STT_FUNC ||
          symbol.st_name >= names.size() || symbol.st_shndx == SHN_UNDEF ||
          symbol.st_shndx >= sections.size()) {
        continue;
      }
      const Elf64_Shdr& code = sections[symbol.st_shndx];
      const std::uint64_t offset =
          symbol.st_value - code.sh_addr + code.sh_offset;
      const char* name = &names[symbol.st_name];
      if (matches(name, offset, symbol.st_size)) {
        return ElfFunction{name, offset, symbol.st_size};
      }
    }
  }
  return std::nullopt;
}

std::string Demangled(const std::string& name) {
  int status = 0;
  char* text = abi::__cxa_demangle(name.c_str(), nullptr, nullptr, &status);
  const std::string result = text == nullptr ? name : text;
  std::free(text);
  return result;
}

}  // namespace

std::optional<ElfFunction> FindFunction(const std::string& path, Slice name) {
  return SearchSymbols(path, name,
                       [&](Slice symbol, std::uint64_t, std::uint64_t) {
                         return symbol == name;
                       });
}

std::string DescribeLocation(const Tracee& tracee) {
  const std::uint64_t address = tracee.registers().rip;
  for (const Mapping& mapping :
       ParseMemoryMap(ReadText(tracee.ProcPath("maps")))) {
    if (!mapping.contains(address) || !mapping.path.starts_with('/')) continue;
    const std::uint64_t wanted = address - mapping.low + mapping.offset;
    const std::optional<ElfFunction> function = SearchSymbols(
        tracee.ProcPath("root" + mapping.path), "",
        [&](const char*, std::uint64_t offset, std::uint64_t size) {
          return wanted - offset < size;
        });
    return function ? absl::StrCat("function ", Demangled(function->name),
                                   " in ", mapping.path)
                    : absl::StrCat(mapping.path, "+0x", absl::Hex(wanted));
  }
  return absl::StrCat("generated code at 0x", absl::Hex(address));
}

}  // namespace wringer::sim::guest
