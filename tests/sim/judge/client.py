"""The client of store.py: client.py SERVER... It tries the next server after an error."""
import json
import socket
import sys

servers, link = sys.argv[1:], None
for line in sys.stdin:
    op, sent = json.loads(line), False
    result = {"type": "ok", "node": servers[0]}
    try:
        link = link or socket.create_connection((servers[0], 7000), 3).makefile("rw")
        if op["op"] != "prepare":
            sent = True
            print(op["key"], op.get("value", ""), file=link, flush=True)
            response = link.readline()
            if not response:
                raise OSError("connection closed")
            result["value"] = response.strip() or None
            if response == "!\n":
                sent = False
                raise OSError("refused")
    except OSError as error:
        link, result = None, {"type": "unknown" if sent else "fail", "error": str(error)}
        servers.append(servers.pop(0))
    print(json.dumps(result), flush=True)
