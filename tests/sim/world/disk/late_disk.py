"""A disk that finishes writes out of order, for real_power_loss.py.

It shows an image file through FUSE. A write that contains a sector of bytes "L"
is not finished until release() is called; all other writes overtake it.
"""
import ctypes
import errno
import os
import signal
import struct

# Requests of <linux/fuse.h>.
GETATTR, OPEN, READ, WRITE, INIT = 3, 14, 15, 16, 26
ANSWERED_EMPTY = {18, 20, 25}  # RELEASE, FSYNC, FLUSH
NOT_ANSWERED = {2, 36, 42}  # FORGET, INTERRUPT, BATCH_FORGET
ASYNC_READ, BIG_WRITES, ASYNC_DIO = 1, 1 << 5, 1 << 15
WRITE_MAX = 128 << 10


def serve(fuse, image):
    held = []
    holding = True

    def answer(unique, body=b"", error=0):
        os.write(fuse, struct.pack("IiQ", 16 + len(body), -error, unique) + body)

    def write(unique, offset, data):
        answer(unique, struct.pack("II", os.pwrite(image, data, offset), 0))

    def release(*_):
        nonlocal holding
        holding = False
        while held:
            write(*held.pop())

    signal.signal(signal.SIGUSR1, release)
    while True:
        request = os.read(fuse, 2 * WRITE_MAX)
        kind, unique = struct.unpack_from("=IQ", request, 4)
        if kind == INIT:
            answer(unique, struct.pack("4I2HI", 7, 22, 0, ASYNC_READ | BIG_WRITES |
                                       ASYNC_DIO, 1024, 1024, WRITE_MAX))
        elif kind == GETATTR:
            answer(unique, struct.pack("Q2I6Q10I", 3600, 0, 0, 1, os.fstat(image).st_size,
                                       *[0] * 7, 0o100600, 1, *[0] * 5))
        elif kind == OPEN:
            answer(unique, bytes(16))
        elif kind in (READ, WRITE):
            offset, size = struct.unpack_from("QI", request, 48)
            if kind == READ:
                answer(unique, os.pread(image, size, offset))
            elif holding and b"L" * 512 in request:
                held.append((unique, offset, request[80:]))
            else:
                write(unique, offset, request[80:])
        elif kind in ANSWERED_EMPTY:
            answer(unique)
        elif kind not in NOT_ANSWERED:
            answer(unique, error=errno.ENOSYS)


class LateDisk:
    """Shows the file `image` at `path` until close()."""

    def __init__(self, image, path):
        self.path = path
        open(path, "wb").close()
        fuse = os.open("/dev/fuse", os.O_RDWR)
        options = f"fd={fuse},rootmode=100000,user_id=0,group_id=0"
        libc = ctypes.CDLL(None, use_errno=True)
        if libc.mount(b"late", path.encode(), b"fuse", 0, options.encode()) != 0:
            raise OSError(ctypes.get_errno(), "cannot mount FUSE")
        self.server = os.fork()
        if self.server == 0:
            try:
                libc.prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG
                serve(fuse, os.open(image, os.O_RDWR))
            finally:
                os._exit(0)
        os.close(fuse)

    def release(self):
        os.kill(self.server, signal.SIGUSR1)

    def close(self):
        ctypes.CDLL(None).umount2(self.path.encode(), 2)  # MNT_DETACH
        os.waitpid(self.server, 0)
