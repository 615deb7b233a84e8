#include "sim/linux/host/elf_file.h"

#include <cxxabi.h>
#include <elf.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/hash.h"
#include "sim/linux/host/descriptor.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

// Both return zero or "" for a position outside `bytes`.
template <typename T>
T LoadAt(Slice bytes, std::uint64_t at) {
  T value{};
  if (at <= bytes.size() && sizeof value <= bytes.size() - at) {
    std::memcpy(&value, bytes.data() + at, sizeof value);
  }
  return value;
}
Slice TextAt(Slice bytes, std::uint64_t at) {
  if (at >= bytes.size()) return "";
  return bytes.substr(at, bytes.find('\0', at) - at);
}

class ElfFile {
 public:
  explicit ElfFile(const std::string& path)
      : file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
    struct stat status{};
    if (::fstat(file_.get(), &status) != 0) return;
    size_ = std::uint64_t(status.st_size);
    const auto header = LoadAt<Elf64_Ehdr>(Read(0, sizeof(Elf64_Ehdr)), 0);
    if (std::memcmp(header.e_ident, ELFMAG, SELFMAG) != 0 ||
        header.e_ident[EI_CLASS] != ELFCLASS64) {
      return;
    }
    const std::string table =
        Read(header.e_shoff, header.e_shnum * sizeof(Elf64_Shdr));
    for (std::size_t at = 0; at < table.size(); at += sizeof(Elf64_Shdr)) {
      sections_.push_back(LoadAt<Elf64_Shdr>(table, at));
    }
    section_names_ = Contents(header.e_shstrndx);
  }

  const std::vector<Elf64_Shdr>& sections() const { return sections_; }
  // The first section whose name ends with `suffix`, or null.
  const Elf64_Shdr* Find(Slice suffix) const {
    for (const Elf64_Shdr& section : sections_) {
      if (absl::EndsWith(TextAt(section_names_, section.sh_name), suffix)) {
        return &section;
      }
    }
    return nullptr;
  }
  std::string Contents(const Elf64_Shdr& section) const {
    return Read(section.sh_offset, section.sh_size);
  }
  std::string Contents(std::size_t section) const {
    return section < sections_.size() ? Contents(sections_[section]) : "";
  }
  // Adds the function at `address`, unless that is outside the file's code.
  void Add(ElfFunction function, std::uint64_t address,
           std::vector<ElfFunction>* functions) const {
    for (const Elf64_Shdr& section : sections_) {
      const std::uint64_t inside = address - section.sh_addr;
      if ((section.sh_flags & SHF_EXECINSTR) == 0 ||
          inside >= section.sh_size) {
        continue;
      }
      function.offset = section.sh_offset + inside;
      function.size = std::min(function.size, section.sh_size - inside);
      return functions->push_back(std::move(function));
    }
  }

 private:
  // Returns "" unless the file has all of these bytes.
  std::string Read(std::uint64_t offset, std::uint64_t n) const {
    if (n > size_) return "";
    std::string bytes(n, '\0');
    const ssize_t read = ::pread(file_.get(), bytes.data(), n, off_t(offset));
    return read == ssize_t(n) ? bytes : "";
  }

  Descriptor file_;
  std::uint64_t size_ = 0;
  std::vector<Elf64_Shdr> sections_;
  std::string section_names_;
};

// Adds the functions of .symtab and .dynsym; only those named `wanted`, unless
// that is empty.
void AddSymbols(const ElfFile& file, Slice wanted,
                std::vector<ElfFunction>* functions) {
  for (const Elf64_Shdr& table : file.sections()) {
    if (table.sh_type != SHT_DYNSYM && table.sh_type != SHT_SYMTAB) continue;
    const std::string names = file.Contents(table.sh_link);
    if (!absl::StrContains(names, wanted)) continue;
    const std::string symbols = file.Contents(table);
    for (std::size_t at = 0; at < symbols.size(); at += sizeof(Elf64_Sym)) {
      const auto symbol = LoadAt<Elf64_Sym>(symbols, at);
      const Slice name = TextAt(names, symbol.st_name);
      if (ELF64_ST_TYPE(symbol.st_info) == STT_FUNC && symbol.st_size > 0 &&
          symbol.st_shndx != SHN_UNDEF && (wanted.empty() || name == wanted)) {
        file.Add({.name = std::string(name), .size = symbol.st_size},
                 symbol.st_value, functions);
      }
    }
  }
}

// Since Go 1.26, only runtime.moduledata says where the code begins. That
// struct starts with the addresses of the function table and of its names.
// Returns the address of the first function, or 0.
std::uint64_t FirstGoFunction(const ElfFile& file, std::uint64_t table,
                              std::uint64_t names) {
  constexpr std::size_t kMinPcOffset = 20 * 8;
  for (const char* name : {".go.module", ".noptrdata"}) {
    const Elf64_Shdr* const section = file.Find(name);
    const std::string data = section ? file.Contents(*section) : "";
    for (std::size_t at = 0; at < data.size(); at += 8) {
      if (LoadAt<std::uint64_t>(data, at) == table &&
          LoadAt<std::uint64_t>(data, at + 8) == names) {
        return LoadAt<std::uint64_t>(data, at + kMinPcOffset);
      }
    }
  }
  return 0;
}

// The formats are those of debug/gosym/pclntab.go in Go's standard library.
void AddGoFunctions(const ElfFile& file, std::vector<ElfFunction>* functions) {
  constexpr std::uint32_t kGo12 = 0xfffffffb, kGo116 = 0xfffffffa;
  constexpr std::uint32_t kGo118 = 0xfffffff0, kGo120 = 0xfffffff1;
  const Elf64_Shdr* const section = file.Find(".gopclntab");
  if (section == nullptr) return;
  const std::string data = file.Contents(*section);
  const auto magic = LoadAt<std::uint32_t>(data, 0);
  const bool is_compact = magic == kGo118 || magic == kGo120;
  if (!is_compact && magic != kGo12 && magic != kGo116) return;
  const auto header = [&](std::size_t word) {
    return LoadAt<std::uint64_t>(data, 8 + 8 * word);
  };
  const std::uint64_t names = magic == kGo12 ? 0 : header(is_compact ? 3 : 2);
  const std::uint64_t records = magic == kGo12 ? 0 : header(is_compact ? 7 : 6);
  const std::uint64_t rows = magic == kGo12 ? 16 : records;
  // Each row has two fields: the entry, and where the function's record is.
  const std::uint64_t width = is_compact ? 4 : 8;
  const auto field = [&](std::uint64_t i) -> std::uint64_t {
    return is_compact ? LoadAt<std::uint32_t>(data, rows + 4 * i)
                      : LoadAt<std::uint64_t>(data, rows + 8 * i);
  };
  std::uint64_t text = is_compact ? header(2) : 0;
  if (is_compact && text == 0) {
    text = FirstGoFunction(file, section->sh_addr, section->sh_addr + names);
    if (text == 0) return;
    text -= field(0);
  }
  const std::uint64_t count = std::min(header(0), data.size() / (2 * width));
  for (std::uint64_t i = 0; i < count; ++i) {
    const auto name =
        LoadAt<std::uint32_t>(data, records + field(2 * i + 1) + width);
    file.Add({.name = std::string(TextAt(data, names + name)),
              .size = field(2 * i + 2) - field(2 * i),
              .is_go = true},
             text + field(2 * i), functions);
  }
}

// Adds a function without a name for each entry of .eh_frame_hdr.
void AddUnwindEntries(const ElfFile& file,
                      std::vector<ElfFunction>* functions) {
  constexpr char kUsualEncoding[] = "\x01\x1b\x03\x3b";
  const Elf64_Shdr* const section = file.Find(".eh_frame_hdr");
  const std::string data = section ? file.Contents(*section) : "";
  if (!data.starts_with(kUsualEncoding)) return;
  const std::size_t end = std::min(
      data.size(), 12 + 8 * std::size_t{LoadAt<std::uint32_t>(data, 8)});
  const auto address = [&](std::size_t at) {
    return section->sh_addr + std::uint64_t(LoadAt<std::int32_t>(data, at));
  };
  for (std::size_t at = 12; at < end; at += 8) {
    const std::uint64_t next = at + 8 < end ? address(at + 8) : ~0ul;
    file.Add({.size = next - address(at)}, address(at), functions);
  }
}

// Among several names of one function, the smallest key is shown.
auto SortKey(const ElfFunction& function) {
  return std::tuple(function.offset, !function.is_go, function.name.empty(),
                    function.name.find_first_not_of('_'), function.name.size(),
                    Slice(function.name));
}

Slice WithoutParameters(Slice name) {
  int depth = 0;
  for (std::size_t i = name.rfind(')') + 1; i-- > 0;) {
    depth += (name[i] == ')') - (name[i] == '(');
    if (depth == 0) return name.substr(0, i);
  }
  return name;
}

}  // namespace

std::string ElfFunction::DisplayName() const {
  if (is_go || !name.starts_with("_Z")) return name;
  int status = 0;
  char* text = abi::__cxa_demangle(name.c_str(), nullptr, nullptr, &status);
  std::string plain(text == nullptr ? Slice(name) : WithoutParameters(text));
  std::free(text);
  // Rust appends "::h" and a hash of 16 hex digits.
  const std::size_t hash = plain.rfind("::h");
  if (hash != std::string::npos && plain.size() == hash + 19 &&
      plain.find_first_not_of("0123456789abcdef", hash + 3) ==
          std::string::npos) {
    plain.resize(hash);
  }
  return plain;
}

std::string ElfFunction::Package() const {
  Slice rest = name;
  if (is_go) {
    // The compiler's equality functions contain the path of their type.
    if (name.starts_with("type:") || name.starts_with("type..")) return "";
    rest = rest.substr(0, rest.find_first_of("(["));
    const std::size_t dot = rest.find('.', rest.rfind('/') + 1);
    return dot == Slice::npos ? "" : std::string(rest.substr(0, dot));
  }
  if (!absl::ConsumePrefix(&rest, "_Z")) return "";
  absl::ConsumePrefix(&rest, "Z");  // a lambda in the function that follows
  const bool is_nested = absl::ConsumePrefix(&rest, "N");
  rest.remove_prefix(std::min(rest.size(), rest.find_first_not_of("KVRO")));
  if (absl::StartsWith(rest, "S")) return "std";
  std::size_t length = 0;
  for (; !rest.empty() && absl::ascii_isdigit(std::uint8_t(rest[0]));
       rest.remove_prefix(1)) {
    length = 10 * length + std::size_t(rest[0] - '0');
  }
  rest = rest.substr(0, length);
  if (!is_nested || absl::StartsWith(rest, "_GLOBAL__N")) return "";
  // Rust writes <crate::Type as Trait> as _$LT$crate..Type$u20$as...
  absl::ConsumePrefix(&rest, "_$LT$");
  return std::string(rest.substr(0, rest.find_first_of(".$")));
}

std::optional<ElfFunction> FindFunction(const std::string& path, Slice name) {
  std::vector<ElfFunction> found;
  AddSymbols(ElfFile(path), name, &found);
  return found.empty() ? std::nullopt : std::optional(found[0]);
}

SymbolTable::SymbolTable(const std::string& path) {
  const ElfFile file(path);
  std::vector<ElfFunction> all;
  AddGoFunctions(file, &all);
  stripped_ = all.empty() && file.Find(".symtab") == nullptr;
  AddSymbols(file, "", &all);
  AddUnwindEntries(file, &all);
  std::ranges::sort(all, {}, SortKey);
  for (ElfFunction& function : all) {
    const ElfFunction* last = functions_.empty() ? nullptr : &functions_.back();
    if (last != nullptr && last->offset == function.offset) {
      if (function.name.empty() || function.name == last->name) continue;
      aliases_.push_back(std::move(function));
    } else if (last == nullptr || !function.name.empty() ||
               function.offset - last->offset >= last->size) {
      functions_.push_back(std::move(function));
    }
  }
}

const ElfFunction* SymbolTable::FunctionAt(std::uint64_t offset) const {
  auto next =
      std::ranges::upper_bound(functions_, offset, {}, &ElfFunction::offset);
  if (next == functions_.begin()) return nullptr;
  const ElfFunction& function = *--next;
  return offset - function.offset < function.size ? &function : nullptr;
}

const SymbolTable& SymbolCache::SymbolsOf(const Descriptor& file) {
  const std::string path = OwnDescriptorPath(file.get());
  struct stat status{};
  struct statfs file_system{};
  ::stat(path.c_str(), &status);
  ::statfs(path.c_str(), &file_system);
  // Each start of a node has new file systems in memory, whose device and inode
  // numbers repeat.
  const std::string key =
      file_system.f_type == TMPFS_MAGIC
          ? absl::StrCat(Hash64(ReadText(path)))
          : absl::StrCat(status.st_dev, " ", status.st_ino, " ", status.st_size,
                         " ", status.st_mtime);
  std::unique_ptr<SymbolTable>& table = tables_[key];
  if (table == nullptr) table = std::make_unique<SymbolTable>(path);
  return *table;
}

}  // namespace wringer::sim::guest
