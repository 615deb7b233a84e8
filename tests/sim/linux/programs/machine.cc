// What programs ask about their machine, and Linux AIO.
#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <linux/aio_abi.h>
#include <linux/capability.h>
#include <net/if.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timex.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>
#include <iterator>
#include <sstream>
#include <string>
#include <vector>

#include "tests/sim/linux/programs/programs.h"

namespace wringer::guest_programs {
namespace {

std::string TextOf(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

bool Has(const std::string& path, const std::string& part) {
  return TextOf(path).find(part) != std::string::npos;
}

std::vector<std::string> WordsOf(const std::string& path) {
  std::ifstream file(path);
  return {std::istream_iterator<std::string>(file), {}};
}

const char* TextOfAddress(const sockaddr* address) {
  sockaddr_in copy;
  std::memcpy(&copy, address, sizeof copy);
  return inet_ntoa(copy.sin_addr);
}

long NanosOf(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

class AioQueue {
 public:
  AioQueue() { Show("io_setup", syscall(SYS_io_setup, 4, &context_)); }
  ~AioQueue() { Show("io_destroy", syscall(SYS_io_destroy, context_)); }

  long Submit(int operation, int fd, const void* buffer = nullptr,
              std::size_t size = 0, long offset = 0) {
    block_.aio_data = 42;
    block_.aio_lio_opcode = std::uint16_t(operation);
    block_.aio_fildes = std::uint32_t(fd);
    block_.aio_buf = reinterpret_cast<std::uint64_t>(buffer);
    block_.aio_nbytes = size;
    block_.aio_offset = offset;
    block_.aio_flags = IOCB_FLAG_RESFD;
    block_.aio_resfd = std::uint32_t(completions);
    iocb* blocks[] = {&block_};
    return syscall(SYS_io_submit, context_, 1, blocks);
  }

  // Returns the result of the next request, or -1 after the timeout.
  long Await(const timespec* timeout = nullptr) {
    io_event event{};
    errno = ETIMEDOUT;
    if (syscall(SYS_io_getevents, context_, 1, 1, &event, timeout) != 1 ||
        event.data != 42) {
      return -1;
    }
    errno = int(-event.res);
    return event.res;
  }

  const int completions = eventfd(0, 0);

 private:
  aio_context_t context_ = 0;
  iocb block_{};
};

volatile sig_atomic_t cpu_timer_expired = 0;

}  // namespace

void Interfaces() {
  ifaddrs* list = nullptr;
  Show("getifaddrs", getifaddrs(&list));
  for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
    if ((entry->ifa_flags & IFF_LOOPBACK) == 0 || entry->ifa_addr == nullptr ||
        entry->ifa_addr->sa_family != AF_INET ||
        std::string(TextOfAddress(entry->ifa_addr)) != "127.0.0.1") {
      continue;
    }
    std::printf("%s %s\n", entry->ifa_name, TextOfAddress(entry->ifa_netmask));
  }
  freeifaddrs(list);
  char name[IF_NAMESIZE];
  Show(if_indextoname(1, name), if_nametoindex("lo"));
  const int fd = socket(AF_INET, SOCK_DGRAM, 0);
  ifreq request{};
  std::strcpy(request.ifr_name, "lo");
  Show("address", ioctl(fd, SIOCGIFADDR, &request));
  std::puts(TextOfAddress(&request.ifr_addr));
  std::strcpy(request.ifr_name, "missing");
  Show("no such interface", ioctl(fd, SIOCGIFFLAGS, &request));
  ifconf all{sizeof request, {reinterpret_cast<char*>(&request)}};
  Show("list", ioctl(fd, SIOCGIFCONF, &all));
  std::puts(request.ifr_name);
  Show("terminal", isatty(fd));
}

void ProcFiles() {
  Show("cpuinfo", Has("/proc/cpuinfo", "processor\t: 0"));
  Show("boot time", Has("/proc/stat", "\nbtime "));
  Show("uptime", long(WordsOf("/proc/uptime").size()));
  Show("mounts", Has("/proc/self/mountinfo", " /proc "));
  Show("boot id", long(TextOf("/proc/sys/kernel/random/boot_id").size()));
  Show("uuids differ", TextOf("/proc/sys/kernel/random/uuid") !=
                           TextOf("/proc/sys/kernel/random/uuid"));
  Show("status", Has("/proc/self/status", "State:\tR"));
  const pid_t child = fork();
  if (child == 0) pause();
  const std::string folder = "/proc/" + std::to_string(child);
  const std::vector<std::string> stat = WordsOf(folder + "/stat");
  Show(stat.at(1).c_str(), long(stat.size()));
  Show("parent", std::stoi(stat.at(3)) == getpid());
  Show("relative",
       openat(open(folder.c_str(), O_RDONLY), "statm", O_RDONLY) >= 0);
  kill(child, SIGKILL);
  waitpid(child, nullptr, 0);
  Show("gone", open((folder + "/stat").c_str(), O_RDONLY));

  // ss, lsof and psutil find the owner of a socket by its inode.
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  listen(listener, 1);
  struct stat status;
  fstat(listener, &status);
  const std::string inode = std::to_string(status.st_ino);
  char target[64] = {};
  (void)!readlink(("/proc/self/fd/" + std::to_string(listener)).c_str(), target,
                  63);
  Show("link", target == "socket:[" + inode + "]");
  Show("listed", Has("/proc/self/net/tcp", " " + inode + " "));
}

void Privileges() {
  // On the real kernel, the test may run as root.
  constexpr uid_t kNobody = 65534;
  if (geteuid() == 0 && (chmod(".", 0777) != 0 || setuid(kNobody) != 0)) return;
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct none[2] = {};
  Show("drop capabilities", syscall(SYS_capset, &header, none));
  timex clock{};
  Show("read clock state", adjtimex(&clock) >= 0);
  Show("chroot", chroot("/"));
  Show("sethostname", sethostname("x", 1));
  Show("setuid", setuid(0));
  close(creat("owned", 0600));
  Show("chown", chown("owned", 0, 0));
  Show("raw socket", socket(AF_INET, SOCK_RAW, IPPROTO_ICMP));
  Show("sysctl", open("/proc/sys/vm/swappiness", O_WRONLY) < 0);
}

void CpuClocks() {
  clockid_t own = 0;
  pthread_getcpuclockid(pthread_self(), &own);
  for (const clockid_t clock :
       {CLOCK_PROCESS_CPUTIME_ID, CLOCK_THREAD_CPUTIME_ID, own}) {
    const long before = NanosOf(clock);
    usleep(100'000);
    Show("sleeping is cheap", NanosOf(clock) - before < 90'000'000);
    while (NanosOf(clock) - before < 100'000) {
    }
  }
  rusage usage;
  getrusage(RUSAGE_SELF, &usage);
  Show("usage", timerisset(&usage.ru_utime) || timerisset(&usage.ru_stime));
  timespec time;
  Show("bad clock", clock_gettime(99, &time));
  signal(SIGPROF, [](int) { cpu_timer_expired = 1; });
  const itimerval once{{}, {0, 500}};
  setitimer(ITIMER_PROF, &once, nullptr);
  while (cpu_timer_expired == 0) getppid();
}

void Aio() {
  AioQueue queue;
  const int file = open("aio", O_RDWR | O_CREAT, 0600);
  const timespec brief{0, 1000};
  Show("nothing yet", queue.Await(&brief));
  Show("submit", queue.Submit(IOCB_CMD_PWRITE, file, "hello", 5, 2));
  eventfd_t count = 0;
  eventfd_read(queue.completions, &count);
  Show("completions", long(count));
  Show("written", queue.Await());
  queue.Submit(IOCB_CMD_FDSYNC, file);
  Show("synced", queue.Await());
  char first[3] = {}, rest[9] = {};
  const iovec parts[] = {{first, 2}, {rest, 8}};
  queue.Submit(IOCB_CMD_PREADV, file, parts, 2, 2);
  Show("read", queue.Await());
  std::printf("%s %s\n", first, rest);
  Show("bad file", queue.Submit(IOCB_CMD_PREAD, 999, rest, 1));
  Show("read-only",
       queue.Submit(IOCB_CMD_PWRITE, open("aio", O_RDONLY), "x", 1));
}

void DirectIo() {
  alignas(512) static char sector[512];
  const int file = open("direct", O_RDWR | O_CREAT, 0600);
  // Before Linux 6.6, tmpfs has no O_DIRECT.
  if (Show("O_DIRECT", fcntl(file, F_SETFL, O_DIRECT)) < 0) return;
  Show("short", write(file, sector, 3));
  Show("whole", write(file, sector, 512));
  Show("at an odd offset", pread(file, sector, 512, 1));
}

void AppendWithAio() {
  AioQueue queue;
  const int file = open("log", O_WRONLY | O_DSYNC);
  Show("submitted", queue.Submit(IOCB_CMD_PWRITE, file, "new\n", 4));
  Show("durable", queue.Await());
}

}  // namespace wringer::guest_programs
