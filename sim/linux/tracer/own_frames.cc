#include "sim/linux/tracer/own_frames.h"

#include <algorithm>
#include <span>

#include "absl/strings/match.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kMaxOwnFrames = 3;

bool StartsWithOneOf(Slice text, std::span<const Slice> prefixes) {
  return std::ranges::any_of(prefixes, [text](Slice prefix) {
    return absl::StartsWith(text, prefix);
  });
}

bool DependsOnTheHost(Slice function, Slice file) {
  constexpr Slice kRuntimes[] = {"libc.so",    "libm.so",      "libpthread.so",
                                 "ld-linux",   "ld-musl",      "libstdc++.so",
                                 "libc++.so",  "libc++abi.so", "libgcc_s.so",
                                 "libasan.so", "libtsan.so",   "libubsan.so"};
  constexpr Slice kHostDirectories[] = {"/lib", "/usr/lib"};
  const Slice file_name = file.substr(file.rfind('/') + 1);
  if (StartsWithOneOf(file_name, kRuntimes)) return true;
  if (!function.empty()) return false;
  return file.empty() || (absl::StrContains(file_name, ".so") &&
                          StartsWithOneOf(file, kHostDirectories));
}

// A runtime that is linked statically has no file of its own. It has the names
// that C, C++, Rust and Go reserve for it.
bool IsReservedForTheRuntime(Slice function) {
  constexpr Slice kNamespaces[] = {
      "__", "std::", "core::", "alloc::", "runtime.", "panic_abort::"};
  constexpr Slice kFunctions[] = {"abort",      "raise",
                                  "gsignal",    "pthread_kill",
                                  "rust_panic", "rust_begin_unwind"};
  return std::ranges::find(kFunctions, function) != std::end(kFunctions) ||
         StartsWithOneOf(function, kNamespaces);
}

}  // namespace

void OwnFrames::Add(Slice function, Slice file, Slice name) {
  if (names_.size() == kMaxOwnFrames ||
      (!names_.empty() && names_.back() == "main")) {
    return;
  }
  if (DependsOnTheHost(function, file)) return;
  if (skips_runtime_ && IsReservedForTheRuntime(function)) return;
  skips_runtime_ = false;
  names_.emplace_back(name);
}

}  // namespace wringer::sim
