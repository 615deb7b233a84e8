"""Step 5: a write-ahead log that survives a power loss, and a store that uses it."""
import json
import os
import zlib

from node import Node, execute


def checksum(payload):
    return b"%08x" % zlib.crc32(payload)


class Log:
    """A file of records. Each line has a checksum and a record as JSON."""

    def __init__(self, path):
        """Opens or creates the file. `records` are those that it had."""
        self.file = os.open(path, os.O_RDWR | os.O_CREAT | os.O_APPEND)
        self.records = []
        end = 0
        with open(path, "rb") as file:
            for line in file:
                if not line.endswith(b"\n") or line[:8] != checksum(line[8:-1]):
                    break  # torn by a power loss, so it was never acknowledged
                self.records.append(json.loads(line[8:]))
                end += len(line)
        os.ftruncate(self.file, end)
        # After a crash of the process, some of these records are not yet on the disk.
        os.fsync(self.file)
        folder = os.open(os.path.dirname(path) or ".", os.O_RDONLY)
        os.fsync(folder)  # the name of a new file
        os.close(folder)

    def append(self, record):
        """Adds a record. A power loss may take it until the next sync."""
        payload = json.dumps(record).encode()
        os.write(self.file, checksum(payload) + payload + b"\n")

    def sync(self):
        """Returns when all records are on the disk."""
        os.fdatasync(self.file)


def main():
    node = Node()
    log = Log("store.log")
    data = {}
    for request in log.records:
        execute(data, request)
    node.log(f"recovered {len(log.records)} records")

    @node.on("read", "write", "cas")
    def serve(request):
        if request["type"] != "read":
            log.append(request)
            log.sync()
        node.reply(request, **execute(data, request))

    node.run()


if __name__ == "__main__":
    main()
