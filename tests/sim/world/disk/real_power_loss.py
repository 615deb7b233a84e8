"""What do ext4, XFS and btrfs leave after a power loss?

Runs each sequence of tests/testdata/power_losses.txt on a small real file
system, copies the block device right after the last call, as a power loss would
leave it, and mounts the copy. It needs root, loop devices, FUSE and the mkfs
programs.

Usage: real_power_loss.py SEQUENCES OUTPUT [TEST...]

Writes the sequences with their results to OUTPUT, which may be SEQUENCES. Then
it runs TEST, which finds that file by $WRINGER_POWER_LOSSES. On a machine that
cannot mount file systems, TEST uses the results that were recorded before.
"""
import ctypes
import fcntl
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time

from late_disk import LateDisk

FILE_SYSTEMS = {
    # Without -b, a small ext4 gets smaller blocks than a real disk has.
    "ext4": (["mkfs.ext4", "-q", "-b", "4096"], 64),
    "xfs": (["mkfs.xfs", "-q"], 320),
    "btrfs": (["mkfs.btrfs", "-q"], 128),
}
RESULT = re.compile(r"  (%s): " % "|".join(FILE_SYSTEMS))


def content(word):
    return word[0].encode() * int(word[1:])


def put(path, data, flags, sync=False):
    file = os.open(path, flags | os.O_WRONLY, 0o644)
    os.write(file, data)
    if sync:
        os.fsync(file)
    os.close(file)


def sync_path(path):
    file = os.open(path, os.O_RDONLY)
    os.fsync(file)
    os.close(file)


def start_write_back(path):
    file = os.open(path, os.O_RDONLY)
    whole, only_start = ctypes.c_long(0), 2  # SYNC_FILE_RANGE_WRITE
    ctypes.CDLL(None).sync_file_range(file, whole, whole, only_start)
    os.close(file)
    time.sleep(0.2)  # for the writes that are not late


def commit_journal():
    """Makes names and sizes durable, and waits for no data of other files."""
    put("other", b"x", NEW, sync=True)
    folder = os.open(".", os.O_RDONLY)
    try:  # BTRFS_IOC_START_SYNC and BTRFS_IOC_WAIT_SYNC
        fcntl.ioctl(folder, 0x40089416, fcntl.ioctl(folder, 0x80089418, bytes(8)))
    except OSError:
        pass  # not btrfs: the fsync has committed the journal
    os.close(folder)


NEW = os.O_CREAT | os.O_TRUNC
CALLS = {
    "write": lambda path, data: put(path, content(data), NEW),
    "save": lambda path, data: put(path, content(data), NEW, sync=True),
    "append": lambda path, data: put(path, content(data), os.O_APPEND),
    "overwrite": lambda path, data: put(path, content(data), 0),
    "sync": sync_path,
    "commit": os.sync,
    "start": start_write_back,
    "journal": commit_journal,
    "rename": os.rename,
    "unlink": os.unlink,
    "link": os.link,
    "mkdir": os.mkdir,
    "rmdir": os.rmdir,
}


def shown(path):
    """'y5000', or '0' for an empty file; holes and zeros are '.'."""
    with open(path, "rb") as file:
        data = file.read()
    runs = re.findall(rb"(?s)(.)(\1*)", data)
    return "".join(f"{chr(first[0]) if first[0] else '.'}{len(rest) + 1}"
                   for first, rest in runs) or "0"


def tree(top):
    found = []
    for folder, folders, files in os.walk(top):
        inside = os.path.relpath(folder, top)
        found += [os.path.normpath(os.path.join(inside, f)) + "/"
                  for f in folders]
        found += [os.path.normpath(os.path.join(inside, f)) + "=" +
                  shown(os.path.join(folder, f)) for f in files]
    return " ".join(sorted(found))


def run(*command):
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


class Device:
    """A file system in a file. The directory `mounted` leads to it."""

    def __init__(self, scratch, name):
        self.make, self.megabytes = FILE_SYSTEMS[name]
        self.name = name
        self.image = os.path.join(scratch, name + ".image")
        self.copy = os.path.join(scratch, name + ".copy")
        self.mounted = os.path.join(scratch, "mounted")
        os.makedirs(self.mounted, exist_ok=True)

    def mount(self, image, options="loop"):
        if self.name == "btrfs":  # two devices with the same identity
            subprocess.run(["btrfs", "device", "scan", "--forget"], check=False,
                           capture_output=True)
        run("mount", "-o", options, image, self.mounted)

    def result_of(self, calls):
        # A new file: the kernel may still use the old one as a device.
        for old in (self.image, self.copy):
            if os.path.exists(old):
                os.unlink(old)
        with open(self.image, "wb") as file:
            file.truncate(self.megabytes << 20)
        run(*self.make, self.image)
        late = None
        if any(words[-1].startswith("L") for words in calls):
            late = LateDisk(self.image, self.image + ".late")
            # Without direct I/O, a loop device makes one write at a time.
            loop = subprocess.check_output(
                ["losetup", "--direct-io=on", "--find", "--show", late.path], text=True).strip()
            self.mount(loop, "defaults")
            run("losetup", "--detach", loop)  # takes effect at the umount
        else:
            self.mount(self.image)
        here = os.getcwd()
        os.chdir(self.mounted)
        for path in ("a", "b"):
            put(path, b"x" * 100, NEW)
        os.mkdir("d1")
        os.mkdir("d2")
        put("d1/x", b"x" * 100, NEW)
        os.sync()
        for call, *words in calls:
            CALLS[call](*words)
        run("cp", "--sparse=always", self.image, self.copy)
        os.chdir(here)
        if late:
            late.release()
        run("umount", self.mounted)
        if late:
            late.close()
        self.mount(self.copy)
        if os.path.isdir(os.path.join(self.mounted, "lost+found")):
            os.rmdir(os.path.join(self.mounted, "lost+found"))
        if os.path.exists(os.path.join(self.mounted, "other")):
            os.unlink(os.path.join(self.mounted, "other"))
        left = tree(self.mounted)
        run("umount", self.mounted)
        return left


def record(lines, scratch):
    """Yields all lines, with new results after each sequence."""
    calls = []
    for line in [*lines, ""]:
        if RESULT.match(line):
            continue
        if not line.strip() and calls:
            for name in FILE_SYSTEMS:
                yield f"  {name}: {Device(scratch, name).result_of(calls)}"
            calls = []
        if line.startswith("  "):
            calls.append(line.split())
        yield line


def own_mounts():
    """Whatever happens, the kernel removes our mounts with this process."""
    new_mounts = 0x20000  # CLONE_NEWNS
    return (ctypes.CDLL(None).unshare(new_mounts) == 0 and
            subprocess.run(["mount", "--make-rprivate", "/"], check=False,
                           capture_output=True).returncode == 0)


def can_mount():
    if os.geteuid() != 0 or not all(map(os.path.exists, ["/dev/loop-control", "/dev/fuse"])):
        return False
    if not own_mounts():
        return False
    if not all(shutil.which(make[0]) for make, _ in FILE_SYSTEMS.values()):
        return False
    return subprocess.run(["losetup", "-f"], check=False,
                          capture_output=True).returncode == 0


def main():
    source, target, *test = sys.argv[1:]
    fresh = can_mount()
    if fresh:
        with open(source, encoding="utf-8") as file:
            lines = file.read().splitlines()
        scratch = tempfile.mkdtemp(dir="/dev/shm")
        try:
            new = list(record(lines, scratch))
        finally:
            shutil.rmtree(scratch, ignore_errors=True)
        with open(target, "w", encoding="utf-8") as file:
            file.write("\n".join(new).rstrip("\n") + "\n")
    elif not test:
        sys.exit("this needs root, loop devices, FUSE and mkfs for all of: " +
                 ", ".join(FILE_SYSTEMS))
    if test:
        print("results are new" if fresh else
              "SKIPPED: the disk model was compared with recorded results only. Real file systems "
              "need FUSE and loop devices: run the test as root, outside a container", flush=True)
        if fresh:
            os.environ["WRINGER_POWER_LOSSES"] = target
        os.execv(test[0], test)


if __name__ == "__main__":
    main()
