// This file must not be part of a unity build or of the `wringer` command,
// because it replaces functions of the C library in each program that links it.
#include "sim/systems/library/host_calls.h"

#include <dlfcn.h>
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"

// A sanitizer's runtime may call these functions before it is initialized.
// Also, they call each other through one generic type.
#ifdef __clang__
#define WR_NOT_INSTRUMENTED \
  __attribute__((disable_sanitizer_instrumentation, no_sanitize("undefined")))
#else
#define WR_NOT_INSTRUMENTED \
  __attribute__((no_sanitize("address", "thread", "undefined")))
#endif

namespace wringer::sim {
namespace {

constinit thread_local HostCallGuard* thread_host_call_guards = nullptr;

// On 64-bit Linux, integers and pointers are passed and returned alike, and a
// function ignores extra arguments. So one type can forward any such call.
using HostWord = long;
using HostFunction = HostWord(HostWord, HostWord, HostWord, HostWord, HostWord,
                              HostWord, HostWord);

enum class HostResource : std::uint8_t {
  kFile,
  kSocket,
  kClock,
  kSleep,
  kThread,
  kLock,
  kRandom
};

const char* ReplacementOf(HostResource resource) {
  switch (resource) {
    case HostResource::kFile:
      return "use Node::Open instead of the host's files";
    case HostResource::kSocket:
      return "use Node::Send and Node::Receive instead of the host's sockets";
    case HostResource::kClock:
      return "use Node::Now instead of the host's clocks, such as "
             "std::chrono::steady_clock";
    case HostResource::kSleep:
      return "use Node::Sleep instead of blocking the host's thread";
    case HostResource::kThread:
      return "use Node::Spawn instead of the host's threads and processes";
    case HostResource::kLock:
      return "use env::Mutex or env::WaitQueue instead of the host's locks, "
             "such as std::mutex, which block all nodes";
    case HostResource::kRandom:
      return "use Node::Random instead of the host's random numbers";
  }
  return "";
}

const void* ModuleOf(const void* address) {
  Dl_info info{};
  return dladdr(address, &info) != 0 ? info.dli_fbase : nullptr;
}

// jemalloc, mimalloc and the sanitizers read clocks and files inside malloc.
bool IsInSharedAllocator(const void* address) {
  const void* const module = ModuleOf(address);
  return module != ModuleOf(reinterpret_cast<const void*>(&ModuleOf)) &&
         module == ModuleOf(dlsym(RTLD_DEFAULT, "malloc"));
}

bool IsPathForLogging(std::string_view path) {
  constexpr std::string_view kPaths[] = {"/dev/stdout", "/dev/stderr",
                                         "/dev/null", "/etc/localtime",
                                         "/etc/timezone"};
  return std::ranges::count(kPaths, path) > 0 ||
         path.contains("/share/zoneinfo");
}

// One call from the code of a node. Each rule returns true if it has executed
// the call and set `result`, returns false if the call is to be forwarded, or
// fails.
struct HostCall {
  const char* name;
  HostResource resource;
  const void* caller;
  const env::Clock* clock;
  std::array<HostWord, 7> arguments{};
  HostWord result = 0;

  template <typename T>
  T* Pointer(std::size_t index) const {
    return reinterpret_cast<T*>(arguments[index]);
  }
  int Int(std::size_t index) const {
    return static_cast<int>(arguments[index]);
  }

  bool Always(const std::string& detail = "") const {
    if (IsInSharedAllocator(caller)) return false;
    thread_host_call_guards = nullptr;  // the report may write files
    FailCheck(__FILE__, __LINE__, absl::StrCat("a node called ", name).c_str(),
              absl::StrCat(detail, ReplacementOf(resource),
                           ", or test the program unchanged: see "
                           "docs/how-to/programs.md"));
  }

  bool Path(std::size_t index) const {
    const char* const path = Pointer<const char>(index);
    if (path == nullptr) return Always();
    if (IsPathForLogging(path) || IsInSharedAllocator(caller)) return false;
    return Always(absl::StrCat("the path is \"", path, "\"; "));
  }
  bool Descriptor(std::size_t index) const { return Uses(Int(index)); }
  bool Stream(std::size_t index) const {
    std::FILE* const stream = Pointer<std::FILE>(index);
    return stream != nullptr && Uses(fileno(stream));
  }
  // A stream in memory has the descriptor -1.
  bool Uses(int descriptor) const {
    if (descriptor < 0 || descriptor == STDOUT_FILENO ||
        descriptor == STDERR_FILENO || IsOpenForLogging(descriptor)) {
      return false;
    }
    return Always();
  }
  // True for a copy of stdout or stderr, and for the files that Path allows.
  static bool IsOpenForLogging(int descriptor);

  timespec WallTime() const {
    const Nanos now = std::max<Nanos>(clock->Wall(), 0);
    return {.tv_sec = now / kSecond, .tv_nsec = now % kSecond};
  }
  bool ReadsClock() {
    if (Int(0) != CLOCK_REALTIME && Int(0) != CLOCK_REALTIME_COARSE) {
      return Always();
    }
    *Pointer<timespec>(1) = WallTime();
    return true;
  }
  bool ReadsTimespec() {
    if (Int(1) != TIME_UTC) return Always();
    *Pointer<timespec>(0) = WallTime();
    result = TIME_UTC;
    return true;
  }
  bool ReadsTimeOfDay() {
    const timespec now = WallTime();
    if (auto* out = Pointer<timeval>(0))
      *out = {now.tv_sec, now.tv_nsec / 1000};
    if (auto* zone = Pointer<struct timezone>(1)) *zone = {};
    return true;
  }
  bool ReadsSeconds() {
    result = WallTime().tv_sec;
    if (auto* out = Pointer<time_t>(0)) *out = result;
    return true;
  }

  template <typename Lock>
  bool Acquires(int (*try_to_acquire)(Lock*)) const {
    return try_to_acquire(Pointer<Lock>(0)) == 0 || Always();
  }
  // A real thread, such as that of a logger, will release its mutex. Only a
  // fiber of this thread cannot.
  bool LocksMutex() const {
    const int owner = OwnerOf(Pointer<pthread_mutex_t>(0));
    return owner != 0 && owner == gettid() && Acquires(pthread_mutex_trylock);
  }
  WR_NOT_INSTRUMENTED static int OwnerOf(const pthread_mutex_t* mutex) {
    return __atomic_load_n(&mutex->__data.__owner, __ATOMIC_RELAXED);
  }

  // Atomic waits, futures and Abseil's locks block in a futex.
  bool Syscall() {
    const auto refuse = [this](const char* syscall_name, HostResource used) {
      name = syscall_name;
      resource = used;
      return Always();
    };
    switch (arguments[0]) {
      case SYS_futex: {
        const int command = Int(2) & FUTEX_CMD_MASK;
        return (command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET) &&
               refuse("futex", HostResource::kLock);
      }
      case SYS_getrandom:
        return refuse("getrandom", HostResource::kRandom);
      case SYS_socket:
        return refuse("socket", HostResource::kSocket);
      case SYS_openat:
        return Path(2);
      case SYS_io_uring_setup:
      case SYS_io_uring_enter:
        return refuse("io_uring", HostResource::kFile);
      default:
        return false;
    }
  }
};

bool HostCall::IsOpenForLogging(int descriptor) {
  HostCallGuard* const guards = std::exchange(thread_host_call_guards, nullptr);
  // It must not allocate, because the caller may be malloc.
  const auto path_of = [](int open) {
    std::array<char, 32> link{};
    std::array<char, 256> path{};
    std::snprintf(link.data(), link.size(), "/proc/self/fd/%d", open);
    if (readlink(link.data(), path.data(), path.size() - 1) < 0) path = {};
    return path;
  };
  const auto path = path_of(descriptor);
  const bool allowed =
      descriptor != STDIN_FILENO && path[0] != '\0' &&
      (IsPathForLogging(path.data()) || path == path_of(STDOUT_FILENO) ||
       path == path_of(STDERR_FILENO));
  thread_host_call_guards = guards;
  return allowed;
}

// The function that `name` would be without this file. `interceptor` is that of
// a sanitizer, or null.
WR_NOT_INSTRUMENTED HostFunction* NextHostFunction(HostFunction** cache,
                                                   HostFunction* interceptor,
                                                   const char* name) {
  if (interceptor != nullptr) return interceptor;
  HostFunction* next = __atomic_load_n(cache, __ATOMIC_RELAXED);
  if (next != nullptr) return next;
  // Before glibc 2.36, dlsym returns the obsolete condition variables of x86.
  void* found = __builtin_strncmp(name, "pthread_cond_", 13) == 0
                    ? dlvsym(RTLD_NEXT, name, "GLIBC_2.3.2")
                    : nullptr;
  if (found == nullptr) found = dlsym(RTLD_NEXT, name);
  next = reinterpret_cast<HostFunction*>(found);
  __atomic_store_n(cache, next, __ATOMIC_RELAXED);
  return next;
}

}  // namespace

HostCallGuard::HostCallGuard(Nodes* nodes)
    : nodes_(nodes), next_(std::exchange(thread_host_call_guards, this)) {}

HostCallGuard::~HostCallGuard() {
  HostCallGuard** link = &thread_host_call_guards;
  while (*link != this) link = &(*link)->next_;
  *link = next_;
}

const env::Clock* HostCallGuard::GuardedNodeClock() {
  for (HostCallGuard* guard = thread_host_call_guards; guard != nullptr;
       guard = guard->next_) {
    if (const env::Clock* clock = guard->nodes_->GuardedNodeClock())
      return clock;
  }
  return nullptr;
}

// The labels give the functions the C library's names without redeclaring them.
#define WR_GUARDED_FUNCTION(id, symbol, name, resource, rule)                  \
  [[gnu::weak]] HostFunction Interceptor_##id __asm__(                         \
      "__interceptor_" symbol);                                                \
  [[gnu::visibility("default")]] HostFunction Guarded_##id __asm__(symbol);    \
  WR_NOT_INSTRUMENTED HostWord Guarded_##id(                                   \
      HostWord a, HostWord b, HostWord c, HostWord d, HostWord e, HostWord f,  \
      HostWord g) {                                                            \
    if (thread_host_call_guards != nullptr) {                                  \
      HostCall call{name,                                                      \
                    HostResource::resource,                                    \
                    __builtin_return_address(0),                               \
                    HostCallGuard::GuardedNodeClock(),                         \
                    {a, b, c, d, e, f, g}};                                    \
      if (call.clock != nullptr && call.rule) return call.result;              \
    }                                                                          \
    static constinit HostFunction* next = nullptr;                             \
    return NextHostFunction(&next, Interceptor_##id, symbol)(a, b, c, d, e, f, \
                                                             g);               \
  }

#define WR_HOST_CALL(function, resource, rule) \
  WR_GUARDED_FUNCTION(function, #function, #function, resource, rule)
#include "sim/systems/library/host_calls.def"
#undef WR_HOST_CALL

// libstdc++ implements std::random_device with a CPU instruction. The symbol is
// weak, because a static libstdc++ defines it too.
[[gnu::weak]] HostFunction Guarded_random_device;
WR_GUARDED_FUNCTION(random_device, "_ZNSt13random_device9_M_getvalEv",
                    "std::random_device", kRandom, Always())

}  // namespace wringer::sim
