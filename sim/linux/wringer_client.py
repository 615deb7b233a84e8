"""The loop that most command clients need, and a helper for test drivers. Guests find this module in /files.

    from wringer_client import HttpClient, serve

    class Client(HttpClient):
        port = 8500
        def get(self, key): return self.request("GET", f"/v1/kv/{key}?raw&consistent")
        def put(self, key, value): self.request("PUT", f"/v1/kv/{key}", value)

    serve(Client)

Start it with `run = "exec python3 /files/client.py {servers}"`.
"""
import itertools
import json
import os
import sys
from _thread import get_ident


class NoEffect(Exception):
    """Raise this if the operation has not taken effect, and never will."""


class _ClientBug(Exception):
    """The client class does not fit the workload. That says nothing about the server."""


class Trimmed(list):
    """The entries of a log whose entries before the offset `start` were removed on purpose."""

    def __init__(self, start, entries):
        super().__init__(entries)
        self.start = start


class operation:
    """Logs one operation of a test driver for the checkers.

        with operation("enqueue", value=7): queue.put(7)
        with operation("dequeue") as op: op.value = queue.get()

    NoEffect logs a failure, and any other exception an unknown outcome. Both propagate.
    """

    def __init__(self, op, **arguments):
        self.invocation = dict(type="invoke", op=op, **arguments)
        self.value = None

    def log(self, fields):
        line = json.dumps(dict(fields, process=f"{os.getpid()}.{get_ident()}"))
        os.write(2, f"WRINGER {line}\n".encode())

    def __enter__(self):
        self.log(self.invocation)
        return self

    def __exit__(self, kind, error, traceback):
        if error is None:
            self.log({"type": "ok", "value": self.value})
        else:
            self.log({"type": "fail" if isinstance(error, NoEffect) else "unknown", "error": repr(error)})


def serve(connect, servers=None):
    """Executes the operations on stdin, and prints their results.

    `connect(server)` returns a client with one method for each operation, such as
    `get(key)`, `cas(key, expected, value)` and `set_add(key, value)`. A method gets the
    fields of the operation that it names as parameters; the field "from" is `offset`.
    It returns the value, if there is one; `cas` returns whether it has stored the
    value. `log_read` may return a Trimmed. `prepare` is optional.

    An exception from `connect` means that the operation has failed. After any other
    exception except NoEffect, its outcome is unknown. The next operation then connects
    to the next server. `servers` defaults to the command line arguments.

    A missing method, an unknown parameter, or a value that JSON cannot represent ends
    the run as an error in the scenario.
    """
    candidates = itertools.cycle(servers or sys.argv[1:])
    client = server = None
    for line in sys.stdin:
        try:
            if client is None:
                server = next(candidates)
                client = connect(server)
            result = _execute(client, json.loads(line))
        except _ClientBug as error:
            result = {"type": "fatal", "error": str(error)}
        except Exception as error:
            no_effect = client is None or isinstance(error, NoEffect)
            result = {"type": "fail" if no_effect else "unknown", "error": repr(error)[:200]}
            client = None
        print(json.dumps({**result, "node": server}), flush=True)


def _execute(client, operation):
    name = operation["op"].replace("-", "_")
    if "from" in operation:
        operation["offset"] = operation["from"]
    if name == "prepare" and not hasattr(client, name):
        return {"type": "ok"}
    title = f"{type(client).__name__}.{name}()"
    if not hasattr(client, name):
        raise _ClientBug(f"define {title}, or remove the operation from workload.mix")
    method = getattr(client, name)
    parameters = method.__code__.co_varnames[1:method.__code__.co_argcount]
    for required in parameters[:len(parameters) - len(method.__defaults__ or ())]:
        if required not in operation:
            raise _ClientBug(f"{title} has the parameter '{required}'; name its parameters after the operation's fields")
    value = method(**{field: operation[field] for field in parameters if field in operation})
    if name == "cas":
        return {"type": "ok" if value else "fail"}
    if name in ("prepare", "put", "delete", "begin", "commit", "set_add", "counter_add", "enqueue", "release"):
        return {"type": "ok"}  # whatever the client library has returned
    if isinstance(value, bytes):
        value = value.decode()
    try:
        json.dumps(value)
    except (TypeError, ValueError) as error:
        raise _ClientBug(f"{title} must return a string, number, list or None: {error}") from error
    if isinstance(value, Trimmed):
        return {"type": "ok", "value": value, "start": value.start}
    return {"type": "ok", "value": value}


class HttpClient:
    """One HTTP connection to `port`. It never repeats a request."""

    port = 80
    timeout = 1  # seconds; keep it below workload.timeout
    headers = {}

    def __init__(self, server):
        import http.client  # here, because the import costs more than the rest of the start
        self.connection = http.client.HTTPConnection(server, self.port, timeout=self.timeout)
        self.connection.connect()

    def request(self, method, path, body=None):
        """Returns the response's body, or None if a GET finds nothing. Raises on other errors."""
        self.connection.request(method, path, body, self.headers)
        response = self.connection.getresponse()
        text = response.read().decode()
        if response.status == 404 and method == "GET":
            return None
        if response.status >= 300:
            raise OSError(response.status, text)
        return text
