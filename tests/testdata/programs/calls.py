"""Changes files in all the ways that Linux offers, one way for each name.

Usage: calls.py NAME

The tracer must record each of them so well that the repeated operations give
the same folder, byte for byte.
"""
import ctypes
import mmap
import os
import signal
import socket
import sys
import threading
import time

LIBC = ctypes.CDLL(None, use_errno=True)
HERE = -100  # AT_FDCWD


def put(path, data, flags=os.O_CREAT | os.O_TRUNC):
    file = os.open(path, flags | os.O_RDWR, 0o640)
    os.write(file, data)
    return file


def checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), "a call failed")


def appends():
    """Two descriptors append in turns, and pwrite appends as well."""
    first = put("log", b"a" * 100, os.O_CREAT | os.O_APPEND)
    second = os.open("log", os.O_WRONLY | os.O_APPEND)
    for i in range(5):
        os.write(first, b"%d" % i * 1000)
        os.write(second, b"-" * i)
    os.pwrite(first, b"end", 0)


def offsets():
    file = put("f", b"x" * 10000)
    os.pwrite(file, b"in the middle", 5000)
    os.lseek(file, 20000, os.SEEK_SET)
    os.writev(file, [b"behind", b" a hole"])
    os.pwritev(file, [b"1", b"22"], 4095)
    other = os.dup(file)
    os.write(other, b"a shared offset")


def sizes():
    file = put("f", b"x" * 10000)
    os.ftruncate(file, 3000)
    os.truncate("f", 9000)
    os.posix_fallocate(file, 0, 50000)
    checked(LIBC.fallocate(file, 3, ctypes.c_long(100), ctypes.c_long(2000)))
    os.close(put("f", b"short"))


def names():
    os.mkdir("a")
    os.makedirs("b/c")
    os.close(put("a/f", b"1"))
    os.close(put("b/c/g", b"22"))
    os.link("a/f", "b/second")
    os.symlink("../a/f", "b/link")
    os.rename("b", "a/b")
    os.rename("a/b/c/g", "a/f")
    os.unlink("a/b/second")
    os.rmdir("a/b/c")
    os.chdir("a")
    os.rename("f", "../top")


def exchange():
    os.close(put("a", b"first"))
    os.mkdir("b")
    os.close(put("b/inside", b"second"))
    checked(LIBC.renameat2(HERE, b"a", HERE, b"b", 2))


def unnamed():
    """A file without a name is written, and then gets one."""
    file = os.open(".", os.O_TMPFILE | os.O_RDWR, 0o600)
    os.write(file, b"complete")
    follow = 0x400  # AT_SYMLINK_FOLLOW, which os.link does not pass on
    checked(LIBC.linkat(HERE, b"/proc/self/fd/%d" % file, HERE, b"f", follow))
    os.write(file, b", and more")
    gone = put("gone", b"x")
    os.unlink("gone")
    os.write(gone, b"nobody sees this")


def mapping():
    file = put("f", bytes(20000))
    with mmap.mmap(file, 20000) as memory:
        memory[0:5] = b"first"
        memory[12000:12003] = b"mid"
        memory.flush()
        memory[19990:] = b"the end..."


def copies():
    source = put("source", b"0123456789" * 2000)
    target = put("target", b"")
    os.lseek(source, 5, os.SEEK_SET)
    os.copy_file_range(source, target, 7000)
    os.copy_file_range(source, target, 100, 0, 15000)
    os.sendfile(target, source, 0, 3000)


def attributes():
    os.close(put("f", b"x"))
    os.chmod("f", 0o751)
    os.utime("f", ns=(1, 1_000_000_007))
    os.mkdir("d", 0o700)
    os.chmod("d", 0o711)
    os.symlink("nowhere", "l")
    try:
        os.setxattr("f", "user.note", b"\0:3")
        os.removexattr("f", "user.note")
    except OSError:
        pass  # not on every file system


def moves():
    """Files that come from outside the folder, and that leave it."""
    os.mkdir("../outside")
    os.close(put("../outside/in", b"from outside"))
    os.close(put("out", b"will leave"))
    os.mkdir("d")
    os.close(put("d/f", b"as well"))
    os.rename("../outside/in", "in")
    os.rename("out", "../outside/out")
    os.rename("d", "../outside/d")


def threads():
    """Eight threads write to one file, and children write to others."""
    file = put("shared", b"")

    def write(number):
        for i in range(20):
            os.pwrite(file, b"%d" % number * 500, (i * 8 + number) * 500)

    all_threads = [threading.Thread(target=write, args=(i,)) for i in range(8)]
    for thread in all_threads:
        thread.start()
    for i in range(4):
        if os.fork() == 0:
            os.write(put(f"child{i}", b"born"), b" and done")
            os._exit(0)
    for thread in all_threads:
        thread.join()
    for _ in range(4):
        os.wait()


def shared_offset():
    """Threads and children append through one descriptor, as server logs do."""
    file = os.open("log", os.O_CREAT | os.O_WRONLY)

    def write(letter):
        for _ in range(20):
            os.write(file, letter * 37)

    all_threads = [threading.Thread(target=write, args=(c,)) for c in
                   (b"a", b"b", b"c")]
    for thread in all_threads:
        thread.start()
    for letter in (b"d", b"e"):
        if os.fork() == 0:
            write(letter)
            os._exit(0)
    for thread in all_threads:
        thread.join()
    for _ in range(2):
        os.wait()


def overlapping():
    """Processes change the same names and the same bytes at the same time."""
    children = []
    for letter in (b"a", b"b", b"c"):
        children.append(os.fork())
        if children[-1] != 0:
            continue
        for i in range(30):
            try:
                file = put("f", letter * 3000)
                os.pwrite(file, letter, i)
                os.close(file)
                os.rename("f", "g")
                os.unlink("g")
            except FileNotFoundError:
                pass  # another process was faster
        os._exit(0)
    for child in children:
        os.waitpid(child, 0)
    os.close(put("end", b"x"))


def many_renames():
    """More renames than the tracer keeps removed files."""
    file = os.open("0", os.O_CREAT | os.O_WRONLY)
    for n in range(501):
        os.rename(str(n), str(n + 1))
        os.fsync(file)
    os.write(file, b"last")


def asynchronous():
    """Falls back to plain calls if there is no io_uring."""
    if LIBC.syscall(425, 4, ctypes.create_string_buffer(120)) < 0:
        os.close(put("f", b"x"))
        os.close(put("g", b"x"))


def only_asynchronous():
    checked(LIBC.syscall(425, 4, ctypes.create_string_buffer(120)))


def protected():
    """A mapping that can be written to only after a second call."""
    file = put("f", b"x" * 30000)
    LIBC.mmap.restype = ctypes.c_void_p
    start = LIBC.mmap(None, ctypes.c_size_t(30000), mmap.PROT_READ,
                      mmap.MAP_SHARED, file, ctypes.c_long(0))
    checked(LIBC.mprotect(ctypes.c_void_p(start), ctypes.c_size_t(30000), 3))
    ctypes.memset(start + 5, 66, 100)
    os.fsync(file)
    ctypes.memset(start + 20000, 67, 100)


def direct():
    file = os.open("f", os.O_CREAT | os.O_RDWR | os.O_DIRECT)
    memory = mmap.mmap(-1, 8192)
    memory.write(b"0123456789abcdef" * 512)
    os.write(file, memory)
    os.pwrite(file, memory, 4096)


def special():
    """A socket replaces a file, and a pipe is made."""
    os.close(put("f", b"x"))
    os.close(put("g", b"y"))
    with socket.socket(socket.AF_UNIX) as server:
        server.bind("socket")
    os.rename("socket", "f")
    os.mkfifo("pipe")


def killed():
    """Children are killed, perhaps within a call."""
    children = []
    for i in range(3):
        children.append(os.fork())
        if children[-1] == 0:
            while True:
                os.close(put(f"f{i}", b"x" * 5000, os.O_CREAT | os.O_APPEND))
                os.rename(f"f{i}", f"g{i}")
                os.rename(f"g{i}", f"f{i}")
    while len(os.listdir()) < 3:
        time.sleep(0.05)
    for child in children:
        os.kill(child, signal.SIGKILL)
        os.wait()


def killed_often():
    """Like killed(), but often enough to hit the moment at which a call has
    finished and the tracer has not yet read its result."""
    for i in range(300):
        ready, tell = os.pipe()
        child = os.fork()
        if child == 0:
            file = os.open(f"f{i}", os.O_CREAT | os.O_WRONLY)
            os.write(tell, b"!")
            for _ in range(50):
                os.write(file, b"x")
                if i % 3 == 1:
                    os.truncate(f"f{i}", 0)
                elif i % 3 == 2:
                    os.rename(f"f{i}", f"g{i}")
                    os.rename(f"g{i}", f"f{i}")
            os._exit(0)
        os.read(ready, 1)
        time.sleep(i % 7 / 20000)
        os.kill(child, signal.SIGKILL)
        os.wait()
        os.close(ready)
        os.close(tell)


if __name__ == "__main__":
    globals()[sys.argv[1]]()
