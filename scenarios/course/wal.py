"""Step 5: a write-ahead log that survives a power loss. See docs/learn/course/5-wal.md."""
from node import Node, execute


class Log:
    """A file of records. You may find json, os and zlib.crc32 useful."""

    def __init__(self, path):
        """Opens or creates the file. `records` are those that it had."""
        raise NotImplementedError("open the file, and read self.records from it")

    def append(self, record):
        """Adds a record. A power loss may take it until the next sync."""
        raise NotImplementedError("write the record")

    def sync(self):
        """Returns when all records are on the disk."""
        raise NotImplementedError("wait for the disk")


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
