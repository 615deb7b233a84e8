#include "sim/guest/host/random_device.h"

#include <elf.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <cstring>
#include <vector>

#include "sim/guest/host/descriptor.h"

namespace wringer::sim::guest {
namespace {

constexpr char kRandomDeviceSymbol[] = "_ZNSt13random_device9_M_getvalEv";

// push %rax; mov %rsp, %rdi; mov $4, %esi; xor %edx, %edx; mov $318, %eax;
// syscall; pop %rax; ret
constexpr std::uint64_t kCallOfGetrandom[] = {
    0x0000'04be'e789'4850, 0x0000'013e'b8d2'3100, 0xcccc'cccc'c358'050f};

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

std::optional<std::uint64_t> FindRandomDevice(const std::string& path) {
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
    const std::vector<char> names = file.Read<char>(sections[table.sh_link]);
    const std::size_t name =
        Slice(names.data(), names.size())
            .find(Slice(kRandomDeviceSymbol, sizeof kRandomDeviceSymbol));
    if (name == Slice::npos) continue;
    for (const Elf64_Sym& symbol : file.Read<Elf64_Sym>(table)) {
      if (symbol.st_name == name && symbol.st_shndx < sections.size() &&
          symbol.st_size >= sizeof kCallOfGetrandom) {
        const Elf64_Shdr& code = sections[symbol.st_shndx];
        return symbol.st_value - code.sh_addr + code.sh_offset;
      }
    }
  }
  return std::nullopt;
}

}  // namespace

void RandomDevicePatcher::Patch(Tracee& tracee, const CodeMapping& mapping) {
  const auto [known, is_new] = offsets_.try_emplace(mapping.path);
  if (is_new) {
    known->second = FindRandomDevice(tracee.ProcPath("root" + mapping.path));
  }
  if (!known->second || *known->second - mapping.offset >= mapping.size) return;
  std::uint64_t at = mapping.address + *known->second - mapping.offset;
  for (const std::uint64_t word : kCallOfGetrandom) {
    tracee.Patch(at, word);
    at += sizeof word;
  }
}

}  // namespace wringer::sim::guest
