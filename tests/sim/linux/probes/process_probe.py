"""What a process can find out about itself and others in /proc, and its CPU clocks."""
import ctypes
import os
import resource
import signal
import socket
import struct
import threading
import time

from probe import outcome, run


def read(path):
    with open(path, "rb") as file:
        return file.read()


def stat_fields(path):
    """The fields of a stat file, numbered from 1 as in proc(5)."""
    head, _, tail = read(path).decode().rpartition(")")
    return [None, *head.split(" (", 1), *tail.split()]


def status(path):
    return dict(line.split(":\t", 1) for line in read(path).decode().splitlines() if ":\t" in line)


def probe_own_stat():
    fields = stat_fields("/proc/self/stat")
    ids = [int(fields[number]) for number in (1, 4, 5, 6)]
    return ids == [os.getpid(), os.getppid(), os.getpgrp(), os.getsid(0)], fields[2], fields[3], fields[20]


def probe_own_status():
    fields = status("/proc/self/status")
    return (fields["Name"], int(fields["Pid"]) == os.getpid(), int(fields["Uid"].split()[0]) == os.getuid(),
            fields["Threads"], fields["VmRSS"].endswith(" kB"))


def probe_threads():
    seen = []

    def look():
        own = threading.get_native_id()
        seen.extend([int(stat_fields("/proc/thread-self/stat")[1]) == own,
                     int(status(f"/proc/{os.getpid()}/task/{own}/status")["Tgid"]) == os.getpid(),
                     len(os.listdir("/proc/self/task"))])

    thread = threading.Thread(target=look)
    thread.start()
    thread.join()
    return seen


def probe_a_later_process_has_a_later_start_time():
    time.sleep(0.03)
    child = os.fork()
    if child == 0:
        signal.pause()
    later = int(stat_fields(f"/proc/{child}/stat")[22]) > int(stat_fields("/proc/self/stat")[22])
    listed = str(child) in os.listdir("/proc")
    os.kill(child, signal.SIGKILL)
    os.waitpid(child, 0)
    return later, listed, outcome(read, f"/proc/{child}/status")


def probe_descriptors():
    with open("file", "wb", buffering=0) as file:
        file.write(b"abc")
        position = status(f"/proc/self/fdinfo/{file.fileno()}")["pos"]
        reopened = read(f"/proc/self/fd/{file.fileno()}")
    reader, writer = os.pipe()
    links = {os.readlink(f"/proc/self/fd/{reader}"), os.readlink(f"/dev/fd/{writer}")}
    return position, reopened, links == {f"pipe:[{os.fstat(reader).st_ino}]"}, outcome(read, "/proc/self/fdinfo/999")


def probe_udp_socket_is_listed():
    sock = socket.socket(type=socket.SOCK_DGRAM)
    sock.bind(("127.0.0.1", 0))
    rows = [row.split() for row in read("/proc/net/udp").decode().splitlines()]
    row = next(row for row in rows if row[9] == str(os.fstat(sock.fileno()).st_ino))
    return row[1] == f"0100007F:{sock.getsockname()[1]:04X}", row[2], row[3]


def probe_the_auxiliary_vector_names_the_vdso_in_use():
    import ctypes
    at_sysinfo_ehdr = 33
    getauxval = ctypes.CDLL(None).getauxval
    getauxval.restype = ctypes.c_ulong
    return dict(struct.iter_unpack("QQ", read("/proc/self/auxv")))[at_sysinfo_ehdr] == getauxval(at_sysinfo_ehdr)


def probe_maps_cover_the_program():
    import ctypes
    address = ctypes.cast(ctypes.CDLL(None).getpid, ctypes.c_void_p).value
    for line in read("/proc/self/maps").decode().splitlines():
        span, permissions, *_, path = line.split()
        low, high = (int(number, 16) for number in span.split("-"))
        if low <= address < high:
            return permissions, os.path.basename(path)
    return None


def probe_mount_tables_agree():
    mounts = [line.split()[1] for line in read("/proc/mounts").splitlines()]
    detailed = [line.split()[4] for line in read("/proc/self/mountinfo").splitlines()]
    return b"/proc" in mounts, b"/proc" in detailed


def probe_a_generated_file_is_not_a_directory():
    return outcome(os.open, "/proc/self/stat", os.O_DIRECTORY), outcome(os.listdir, "/proc/uptime")


def probe_system_files():
    memory = {line.split(b":")[0] for line in read("/proc/meminfo").splitlines()}
    return (memory >= {b"MemTotal", b"MemAvailable", b"Buffers", b"Cached", b"SwapTotal"},
            len(read("/proc/loadavg").split()), len(read("/proc/stat").splitlines()[0].split()),
            read("/proc/sys/kernel/osrelease").decode().strip() == os.uname().release,
            read("/proc/sys/kernel/hostname").decode().strip() == socket.gethostname(),
            b" lo:" in read("/proc/net/dev"))


def probe_a_thread_has_its_own_cpu_clock():
    used = []

    def work():
        while time.thread_time() < 0.002:
            pass
        used.append(time.thread_time())

    before = time.process_time()
    thread = threading.Thread(target=work)
    thread.start()
    thread.join()
    return time.process_time() - before >= used[0] * 0.9


def probe_the_cpu_time_of_a_child_goes_to_its_parent():
    def children():
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    before = children()
    child = os.fork()
    if child == 0:
        while time.process_time() < 0.002:
            pass
        os._exit(0)
    os.waitpid(child, 0)
    return children() - before >= 0.001


def probe_the_nice_value_belongs_to_a_thread_and_is_inherited():
    seen = []

    def look():
        seen.extend([os.getpriority(os.PRIO_PROCESS, 0), stat_fields("/proc/thread-self/stat")[18:20]])

    def work():
        os.setpriority(os.PRIO_PROCESS, threading.get_native_id(), 99)
        child = threading.Thread(target=look)
        child.start()
        child.join()

    before = os.getpriority(os.PRIO_PROCESS, 0)
    thread = threading.Thread(target=work)
    thread.start()
    thread.join()
    return seen, os.getpriority(os.PRIO_PROCESS, 0) == before


def probe_priority_of_groups_and_invalid_targets():
    own = os.getpriority(os.PRIO_PROCESS, 0)
    return ([os.getpriority(which, 0) <= own for which in (os.PRIO_PGRP, os.PRIO_USER)],
            outcome(os.getpriority, 7, 0), outcome(os.setpriority, os.PRIO_PROCESS, 2**30, 1))


def probe_invalid_clocks_and_timers():
    return outcome(time.clock_gettime, 10), outcome(time.clock_getres, 999), outcome(signal.getitimer, 7)


def probe_cpu_timer_setting():
    signal.setitimer(signal.ITIMER_VIRTUAL, 1000, 2000)
    left, interval = signal.setitimer(signal.ITIMER_VIRTUAL, 0)
    return 900 < left < 1001, interval, signal.getitimer(signal.ITIMER_VIRTUAL)


def probe_a_subreaper_adopts_orphans():
    set_child_subreaper = 36
    results = []
    ctypes.CDLL(None).prctl(set_child_subreaper, 1, 0, 0, 0)
    for parent_lives, orphan_lives in (0, 0.05), (0.05, 0):
        child = os.fork()
        if child == 0:
            is_parent = os.fork() != 0
            time.sleep(parent_lives if is_parent else orphan_lives)
            os._exit(1 if is_parent else 2)
        results += [os.waitpid(child, 0)[1] >> 8, os.wait()[1] >> 8]
    ctypes.CDLL(None).prctl(set_child_subreaper, 0, 0, 0, 0)
    return results


run(globals())
