// Finding the functions of executable files. A wrong entry would put a
// breakpoint into the middle of an instruction, so each format has a test.
#include <elf.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "sim/linux/host/elf_file.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kText = 0x401000;
constexpr std::uint64_t kTextOffset = sizeof(Elf64_Ehdr);
constexpr std::uint64_t kTable = 0x500000;

template <typename T>
std::string Pack(std::initializer_list<T> items) {
  return {reinterpret_cast<const char*>(items.begin()),
          items.size() * sizeof(T)};
}
constexpr auto Words = Pack<std::uint64_t>;
constexpr auto Halves = Pack<std::uint32_t>;

struct Section {
  std::string name;
  std::string bytes;
  std::uint64_t address = 0;
  Elf64_Word type = SHT_PROGBITS;
  Elf64_Word link = 0;
};

// Section 0 has 256 bytes of code, and `sections` follow.
std::string MakeElf(std::vector<Section> sections) {
  sections.insert(sections.begin(), {".text", std::string(256, 0), kText});
  sections.push_back({".shstrtab", ""});
  std::string file(sizeof(Elf64_Ehdr), 0), table;
  for (Section& section : sections) {
    const auto name = Elf64_Word(sections.back().bytes.size());
    sections.back().bytes.append(section.name).push_back(0);
    const Elf64_Xword flags = section.name == ".text" ? SHF_EXECINSTR : 0;
    table += Pack(
        {Elf64_Shdr{name, section.type, flags, section.address, file.size(),
                    section.bytes.size(), section.link, 0, 0, 0}});
    file += section.bytes;
  }
  Elf64_Ehdr header{};
  std::memcpy(header.e_ident, ELFMAG "\2", SELFMAG + 1);
  header.e_shoff = file.size();
  header.e_shnum = Elf64_Half(sections.size());
  header.e_shstrndx = Elf64_Half(sections.size() - 1);
  return file.replace(0, sizeof header, Pack({header})) + table;
}

SymbolTable Parse(const std::string& bytes) {
  const std::string path =
      absl::StrCat(testing::TempDir(), "wringer-symbols-", ::getpid());
  EXPECT_TRUE(WriteText(path, bytes).ok());
  SymbolTable table(path);
  std::remove(path.c_str());
  return table;
}

// "name@position+size ...", with positions in the code.
std::string Listing(const std::vector<ElfFunction>& functions) {
  std::string text;
  for (const ElfFunction& one : functions) {
    absl::StrAppend(&text, text.empty() ? "" : " ", one.name, "@",
                    one.offset - kTextOffset, "+", one.size);
  }
  return text;
}
std::string FunctionsIn(std::vector<Section> sections) {
  return Listing(Parse(MakeElf(std::move(sections))).functions());
}

const std::string kGoNames("main.a\0main.b\0\0", 16);
constexpr char kGoFunctions[] = "main.a@16+32 main.b@48+16";

// The format of Go 1.18 and later. Entries are relative to `text`.
Section CompactGoTable(std::uint32_t magic, std::uint64_t text) {
  return {".gopclntab",
          Halves({magic, 0}) + Words({2, 0, text, 72, 0, 0, 0, 88}) + kGoNames +
              Halves({0, 20, 32, 28, 48}) + Halves({0, 0, 32, 7}),
          kTable};
}

TEST(GoSymbols, ParsesSymbolTableUpToGo115) {
  const std::string table =
      Halves({0xfffffffb, 0}) + Words({2, kText + 16, 56, kText + 48, 72}) +
      Words({kText + 64, kText + 16, 88, kText + 48, 95}) + kGoNames;
  EXPECT_EQ(FunctionsIn({{".gopclntab", table}}), kGoFunctions);
}

TEST(GoSymbols, ParsesSymbolTableOfGo116) {
  const std::string table =
      Halves({0xfffffffa, 0}) + Words({2, 0, 64, 0, 0, 0, 80}) + kGoNames +
      Words({kText + 16, 40, kText + 48, 56, kText + 64}) +
      Words({kText + 16, 0, kText + 48, 7});
  EXPECT_EQ(FunctionsIn({{".gopclntab", table}}), kGoFunctions);
}

TEST(GoSymbols, ParsesSymbolTablesOfGo118AndGo120) {
  for (const std::uint32_t magic : {0xfffffff0, 0xfffffff1}) {
    EXPECT_EQ(FunctionsIn({CompactGoTable(magic, kText + 16)}), kGoFunctions);
  }
}

TEST(GoSymbols, ReadsTextStartFromModuleDataInGo126) {
  const std::string module = Words({kTable, kTable + 72}) +
                             std::string(18 * 8, 0) + Words({kText + 16});
  EXPECT_EQ(
      FunctionsIn({CompactGoTable(0xfffffff1, 0), {".go.module", module}}),
      kGoFunctions);
}

TEST(GoSymbols, IgnoresUnknownOrInconsistentSymbolTables) {
  EXPECT_EQ(FunctionsIn({CompactGoTable(0xfffffff1, 0)}), "");
  EXPECT_EQ(FunctionsIn({CompactGoTable(0xfffffff2, kText + 16)}), "");
  EXPECT_EQ(FunctionsIn({CompactGoTable(0xfffffff1, kText + 4096)}), "");
}

Elf64_Sym Symbol(Elf64_Word name, std::uint64_t position, std::uint64_t size,
                 unsigned char type = STT_FUNC) {
  return {name, type, 0, 1, kText + position, size};
}

std::vector<Section> CProgram() {
  const auto entry = [](std::uint64_t position) {
    return Halves({std::uint32_t(kText + position - kTable), 0});
  };
  return {{".dynstr", std::string("__write\0write\0table\0", 20)},
          {".dynsym",
           Pack({Symbol(0, 32, 16), Symbol(8, 32, 16),
                 Symbol(14, 128, 8, STT_OBJECT)}),
           0, SHT_DYNSYM, 1},
          {".eh_frame_hdr",
           "\x01\x1b\x03\x3b" + Halves({0, 4}) + entry(0) + entry(32) +
               entry(40) + entry(64),
           kTable}};
}

TEST(Symbols, UsesUnwindIndexToFindUnnamedFunctions) {
  const SymbolTable table = Parse(MakeElf(CProgram()));
  EXPECT_EQ(Listing(table.functions()), "@0+32 write@32+16 @64+192");
  EXPECT_EQ(Listing(table.aliases()), "__write@32+16");
  EXPECT_TRUE(table.stripped());
  EXPECT_EQ(table.FunctionAt(kTextOffset + 47)->name, "write");
  EXPECT_EQ(table.FunctionAt(kTextOffset + 48), nullptr);
}

TEST(Symbols, CorruptElfFilesYieldNoOutOfBoundsFunctions) {
  EXPECT_TRUE(SymbolTable("/no/such/file").functions().empty());
  EXPECT_TRUE(SymbolTable("/etc/passwd").functions().empty());
  std::vector<Section> sections = CProgram();
  sections.push_back(CompactGoTable(0xfffffff1, kText + 16));
  const std::string file = MakeElf(sections);
  EXPECT_TRUE(Parse(file.substr(0, file.size() - 1)).functions().empty());
  const std::size_t section_table = file.find(".shstrtab");
  for (std::size_t i = kTextOffset + 256; i < section_table; ++i) {
    std::string corrupt = file;
    corrupt[i] = char(~corrupt[i]);
    const SymbolTable table = Parse(corrupt);
    for (const ElfFunction& one : table.functions()) {
      EXPECT_LE(one.offset - kTextOffset + one.size, 256u) << i;
    }
  }
}

TEST(Symbols, DemanglesNamesAndExtractsPackages) {
  const struct {
    ElfFunction function;
    const char* name;
    const char* package;
  } cases[] = {
      {{"write"}, "write", ""},
      {{"_ZN2db3Log6AppendEPFviEi"}, "db::Log::Append", "db"},
      {{"_ZNK2db3Log4sizeEv"}, "db::Log::size", "db"},
      {{"_ZN12_GLOBAL__N_14HelpEv"}, "(anonymous namespace)::Help", ""},
      {{"_Z4Freei"}, "Free", ""},
      {{"_ZNSt6thread4joinEv"}, "std::thread::join", "std"},
      {{"_ZN4raft3log6append17h0123456789abcdefE"},
       "raft::log::append",
       "raft"},
      {{.name = "go.etcd.io/etcd/raft.(*raft).Step", .is_go = true},
       "go.etcd.io/etcd/raft.(*raft).Step",
       "go.etcd.io/etcd/raft"},
      {{.name = "slices.Sort[[]a.io/b.T]", .is_go = true},
       "slices.Sort[[]a.io/b.T]",
       "slices"},
      {{.name = "type:.eq.a.io/b.T", .is_go = true}, "type:.eq.a.io/b.T", ""}};
  for (const auto& [function, name, package] : cases) {
    EXPECT_EQ(function.DisplayName(), name);
    EXPECT_EQ(function.Package(), package) << name;
  }
}

TEST(Symbols, AStrippedProgramHasFunctionsWithoutNames) {
  const SymbolTable shell("/bin/sh");
  EXPECT_TRUE(shell.stripped());
  ASSERT_GT(shell.functions().size(), 100u);
  const ElfFunction& one = shell.functions()[50];
  EXPECT_EQ(shell.FunctionAt(one.offset + one.size - 1), &one);
  EXPECT_EQ(shell.FunctionAt(0), nullptr);
}

}  // namespace
}  // namespace wringer::sim::guest
