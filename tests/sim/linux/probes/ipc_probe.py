"""Signal-driven I/O, System V semaphores and FIFOs."""
import ctypes
import errno
import fcntl
import os
import signal
import socket
import struct
import termios
import time

from probe import outcome, run

IPC_NOWAIT, SEM_UNDO, IPC_RMID, GETVAL = 0o4000, 0x1000, 0, 12
libc = ctypes.CDLL(None, use_errno=True)


def soon(action):
    """Runs the action in a child, while the parent probably waits."""
    pid = os.fork()
    if pid == 0:
        time.sleep(0.02)
        action()
        os._exit(0)
    return pid


def interrupt(*_):
    raise InterruptedError(errno.EINTR, "")


def probe_sigio_interrupts_a_sleep():
    ours, theirs = socket.socketpair()
    signal.signal(signal.SIGIO, interrupt)
    fcntl.ioctl(ours, termios.FIOASYNC, struct.pack("i", 1))
    fcntl.fcntl(ours, fcntl.F_SETOWN, os.getpid())
    began = time.monotonic()
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
    sender = soon(lambda: (theirs.send(b"x"), time.sleep(60)))  # its exit would end the sleep too
    try:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGIO])
        time.sleep(60)
    except InterruptedError:
        signal.signal(signal.SIGIO, signal.SIG_IGN)
    os.kill(sender, signal.SIGKILL)
    return time.monotonic() - began < 30, os.wait()[1]


def probe_sigio_of_a_pipe_and_of_tcp():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
    listener = socket.create_server(("127.0.0.1", 0))
    client = socket.create_connection(listener.getsockname())
    results = []
    for reader, writer in os.pipe(), (listener.accept()[0].detach(), client.detach()):
        fcntl.fcntl(reader, fcntl.F_SETOWN, os.getpid())
        fcntl.fcntl(reader, fcntl.F_SETFL, os.O_ASYNC)
        results.append(signal.sigtimedwait([signal.SIGIO], 0))
        soon(lambda writer=writer: os.write(writer, b"x"))
        results += [signal.sigtimedwait([signal.SIGIO], 20).si_signo, os.wait()[1]]
        fcntl.fcntl(reader, fcntl.F_SETFL, 0)
    return results


def change(semaphore, amount, flags=0, nanoseconds=None):
    timeout = None if nanoseconds is None else struct.pack("qq", 0, nanoseconds)
    result = libc.semtimedop(semaphore, struct.pack("Hhh", 0, amount, flags), 1, timeout)
    return errno.errorcode[ctypes.get_errno()] if result < 0 else result


def probe_semaphores():
    semaphore = libc.semget(0, 1, 0o600)
    results = [change(semaphore, -1, IPC_NOWAIT), change(semaphore, -1, nanoseconds=1000000)]
    soon(lambda: change(semaphore, 2))
    results += [change(semaphore, -1), os.wait()[1], libc.semctl(semaphore, 0, GETVAL)]
    soon(lambda: change(semaphore, -1, SEM_UNDO))
    results += [os.wait()[1], libc.semctl(semaphore, 0, GETVAL)]
    soon(lambda: libc.semctl(semaphore, 0, IPC_RMID))
    # EINVAL if the child was faster.
    return results, change(semaphore, -2) in ("EIDRM", "EINVAL"), os.wait()[1]


def probe_opening_a_fifo_waits_for_the_other_end():
    os.mkfifo("fifo")
    results = [outcome(os.open, "fifo", os.O_WRONLY | os.O_NONBLOCK)]
    for text in b"abc", b"":
        soon(lambda text=text: os.write(os.open("fifo", os.O_WRONLY), text))
        with open("fifo", "rb") as reader:
            results += [os.get_blocking(reader.fileno()), reader.read(), os.wait()[1]]
    soon(lambda: os._exit(len(os.read(os.open("fifo", os.O_RDONLY), 9))))
    with open("fifo", "wb") as writer:
        writer.write(b"ab")
    return results, os.wait()[1]


def probe_a_signal_ends_the_wait_for_a_fifo():
    os.mkfifo("lonely")
    signal.signal(signal.SIGALRM, interrupt)
    results = []
    for mode in os.O_RDONLY, os.O_WRONLY:
        results.append(outcome(lambda mode=mode: (signal.setitimer(signal.ITIMER_REAL, 0.02), os.open("lonely", mode))))
    return results, outcome(os.open, "lonely", os.O_WRONLY | os.O_NONBLOCK)


run(globals())
