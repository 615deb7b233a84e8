#include "sim/linux/cpu/cpu.h"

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

namespace wringer::sim::guest::cpu {

VdsoCode Vdso() {
  return {.bytes = {wringer_vdso_code, 5 * VdsoCode::kFunctionBytes},
          .functions = {"__vdso_clock_gettime", "__vdso_gettimeofday",
                        "__vdso_time", "__vdso_getcpu"},
          .version = "LINUX_2.6",
          .version_hash = 0x3ae75f6};
}

}  // namespace wringer::sim::guest::cpu
