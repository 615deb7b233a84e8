#include "sim/linux/host/shared_page.h"

#include <elf.h>

#include <cstring>
#include <iterator>

// The code of the vDSO. It is data here, and is copied to kSyscallInstruction,
// which is 2048 bytes before the SharedPage. Function i begins at byte
// 128 * (i + 1).
asm(R"(
  .pushsection .rodata
  .balign 128
  .globl wringer_vdso_code
  .hidden wringer_vdso_code
wringer_vdso_code:
.Lwr_code:
  syscall
  ud2

# Reads clock %edi into %rax (seconds) and %rdx (nanoseconds), and sets the
# carry flag if the supervisor must do it: no readings are left, or the clock is
# one of CPU time (2, 3 or negative) or invalid (10, or above 11). Clocks 0, 5,
# 8 and 11 show the wall time.
.Lwr_read:
  mov $11, %ecx
  cmp %edi, %ecx
  jb 3f
  mov $0x40c, %ecx
  bt %edi, %ecx
  jc 3f
  lea .Lwr_code+2048(%rip), %r8
  cmpq $1, 16(%r8)
  jb 3f
  decq 16(%r8)
  addq $40, (%r8)
  mov $100, %eax
  sub 16(%r8), %eax
  xor %edx, %edx
  mov $7, %ecx
  div %ecx
  test %edx, %edx
  jnz 1f
  addq $2000, (%r8)
1:mov (%r8), %rax
  mov $0x921, %ecx
  bt %edi, %ecx
  jnc 2f
  add 8(%r8), %rax
2:xor %edx, %edx
  mov $1000000000, %ecx
  div %rcx
  clc
3:ret

  .balign 128  # clock_gettime
  call .Lwr_read
  jc 1f
  mov %rax, (%rsi)
  mov %rdx, 8(%rsi)
  xor %eax, %eax
  ret
1:mov $228, %eax
  syscall
  ret

  .balign 128  # gettimeofday
  mov %rdi, %r9
  test %rsi, %rsi
  jnz 1f
  test %rdi, %rdi
  jz 1f
  xor %edi, %edi
  call .Lwr_read
  jc 1f
  mov %rax, (%r9)
  mov %rdx, %rax
  xor %edx, %edx
  mov $1000, %ecx
  div %rcx
  mov %rax, 8(%r9)
  xor %eax, %eax
  ret
1:mov %r9, %rdi
  mov $96, %eax
  syscall
  ret

  .balign 128  # time
  mov %rdi, %r9
  xor %edi, %edi
  call .Lwr_read
  jc 1f
  test %r9, %r9
  jz 2f
  mov %rax, (%r9)
2:ret
1:mov %r9, %rdi
  mov $201, %eax
  syscall
  ret

  .balign 128  # getcpu
  xor %eax, %eax
  test %rdi, %rdi
  jz 1f
  mov %eax, (%rdi)
1:test %rsi, %rsi
  jz 2f
  mov %eax, (%rsi)
2:ret
  .balign 128
  .popsection
)");
extern "C" const char wringer_vdso_code[];

namespace wringer::sim::guest {
namespace {

constexpr const char* kVdsoFunctions[] = {"__vdso_clock_gettime",
                                          "__vdso_gettimeofday", "__vdso_time",
                                          "__vdso_getcpu"};
constexpr std::uint32_t kVdsoSymbols = std::size(kVdsoFunctions) + 1;
constexpr std::size_t kFunctionBytes = 128;
constexpr std::size_t kCodeOffset = kSyscallInstruction - kVdsoAddress;

// The least that glibc, musl and Go need to find a function in a vDSO.
struct VdsoHeaders {
  Elf64_Ehdr file;
  Elf64_Phdr segments[2];
  Elf64_Dyn dynamic[10];
  Elf64_Sym symbols[kVdsoSymbols];
  Elf64_Verdef version;
  Elf64_Verdaux version_name;
  Elf64_Versym versions_of_symbols[kVdsoSymbols];
  // DT_HASH, with one bucket.
  std::uint32_t buckets, chains, bucket, chain[kVdsoSymbols];
  char names[128];
};
static_assert(sizeof(VdsoHeaders) <= kCodeOffset);

void DescribeFile(VdsoHeaders* out) {
  Elf64_Ehdr& file = out->file;
  std::memcpy(file.e_ident, ELFMAG, SELFMAG);
  file.e_ident[EI_CLASS] = ELFCLASS64;
  file.e_ident[EI_DATA] = ELFDATA2LSB;
  file.e_ident[EI_VERSION] = EV_CURRENT;
  file.e_type = ET_DYN;
  file.e_machine = EM_X86_64;
  file.e_version = EV_CURRENT;
  file.e_phoff = offsetof(VdsoHeaders, segments);
  file.e_ehsize = sizeof file;
  file.e_phentsize = sizeof(Elf64_Phdr);
  file.e_phnum = 2;
  constexpr std::size_t kDynamic = offsetof(VdsoHeaders, dynamic);
  out->segments[0] = {PT_LOAD, PF_R | PF_X, 0,          0,
                      0,       kVdsoBytes,  kVdsoBytes, kVdsoBytes};
  out->segments[1] = {PT_DYNAMIC,
                      PF_R,
                      kDynamic,
                      kDynamic,
                      kDynamic,
                      sizeof out->dynamic,
                      sizeof out->dynamic,
                      8};
}

// Go crashes on a vDSO without versions.
void DescribeVersion(VdsoHeaders* out, std::string* names) {
  constexpr Elf64_Half kIndex = 2;
  constexpr Elf64_Word kHashOfName = 0x3ae75f6;
  out->version = {VER_DEF_CURRENT,      0, kIndex, 1, kHashOfName,
                  sizeof(Elf64_Verdef), 0};
  out->version_name = {std::uint32_t(names->size()), 0};
  names->append("LINUX_2.6").push_back('\0');
  for (Elf64_Versym& version : out->versions_of_symbols) version = kIndex;
  out->dynamic[6] = {DT_VERDEF, {offsetof(VdsoHeaders, version)}};
  out->dynamic[7] = {DT_VERDEFNUM, {1}};
  out->dynamic[8] = {DT_VERSYM, {offsetof(VdsoHeaders, versions_of_symbols)}};
}

void DescribeSymbols(VdsoHeaders* out) {
  std::string names(1, '\0');
  names.append("linux-vdso.so.1").push_back('\0');
  out->buckets = 1;
  out->chains = kVdsoSymbols;
  out->bucket = kVdsoSymbols - 1;
  for (std::uint32_t i = 1; i < kVdsoSymbols; ++i) {
    out->symbols[i] = {std::uint32_t(names.size()),
                       STB_GLOBAL << 4 | STT_FUNC,
                       STV_DEFAULT,
                       /*st_shndx=*/1,
                       kCodeOffset + i * kFunctionBytes,
                       kFunctionBytes};
    out->chain[i] = i - 1;
    names.append(kVdsoFunctions[i - 1]).push_back('\0');
  }
  DescribeVersion(out, &names);
  names.copy(out->names, sizeof out->names);
  out->dynamic[0] = {DT_SONAME, {1}};
  out->dynamic[1] = {DT_HASH, {offsetof(VdsoHeaders, buckets)}};
  out->dynamic[2] = {DT_SYMTAB, {offsetof(VdsoHeaders, symbols)}};
  out->dynamic[3] = {DT_SYMENT, {sizeof(Elf64_Sym)}};
  out->dynamic[4] = {DT_STRTAB, {offsetof(VdsoHeaders, names)}};
  out->dynamic[5] = {DT_STRSZ, {names.size()}};
}

}  // namespace

std::string MakeSharedImage() {
  VdsoHeaders headers{};
  DescribeFile(&headers);
  DescribeSymbols(&headers);
  std::string image(kSharedBytes, '\0');
  std::memcpy(image.data(), &headers, sizeof headers);
  std::memcpy(image.data() + kCodeOffset, wringer_vdso_code,
              kVdsoSymbols * kFunctionBytes);
  return image;
}

}  // namespace wringer::sim::guest
