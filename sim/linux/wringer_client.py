"""The loop that most command clients need, and a helper for test drivers. Guests find this module in /files.

    from wringer_client import HttpClient, serve

    class Client(HttpClient):
        port = 8500
        def get(self, key): return self.request("GET", f"/v1/kv/{key}?raw&consistent")
        def put(self, key, value): self.request("PUT", f"/v1/kv/{key}", value)

    serve(Client)

Start it with `run = "exec python3 /files/client.py {servers}"`.
"""
# A run starts dozens of clients. Importing json, socket and http.client takes four times as
# long as starting Python, so this module uses only the C modules behind them.
import _json
import _socket
import itertools
import os
import sys
import time
from _thread import get_ident


class _JsonOptions:
    strict, parse_int, parse_float, parse_constant = True, int, float, float

    def __getattr__(self, hook):
        return None  # which hooks the scanner asks for depends on the version of Python


def _loads(text):
    return _json.make_scanner(_JsonOptions())(text, 0)[0]


def _dumps(value):
    if value is None:
        return "null"
    if type(value) is int:
        return str(value)
    if isinstance(value, str):
        return _json.encode_basestring_ascii(value)
    if isinstance(value, (list, tuple)):
        return "[" + ", ".join(map(_dumps, value)) + "]"
    if isinstance(value, dict) and all(isinstance(key, str) for key in value):
        return "{" + ", ".join(f"{_dumps(key)}: {_dumps(item)}" for key, item in value.items()) + "}"
    import json
    return json.dumps(value)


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
        with operation("balance", account="a", read_only=True) as op: op.value = bank.balance("a")

    NoEffect logs a failure, and any other exception an unknown outcome. Both propagate.
    """

    def __init__(self, op, **arguments):
        self.invocation = dict(type="invoke", op=op, **arguments)
        self.value = None

    def log(self, fields):
        line = _dumps(dict(fields, process=f"{os.getpid()}.{get_ident()}"))
        os.write(2, f"WRINGER {line}\n".encode())

    def __enter__(self):
        self.log(self.invocation)
        return self

    def __exit__(self, kind, error, traceback):
        if error is None:
            self.log({"type": "ok", "value": self.value})
        else:
            self.log({"type": "fail" if isinstance(error, NoEffect) else "unknown", "error": repr(error)})


def faults_have_ended():
    """False during the faults. A load generator can loop until it is true."""
    return os.path.exists("/.wringer/exchange/faults-ended")


def wait_until_settled():
    """Blocks until run.settle has passed since the faults ended."""
    while not os.path.exists("/.wringer/exchange/settled"):
        time.sleep(0.05)


def quiet(seconds):
    """Ends all faults, and postpones new ones for this long. Does not block."""
    os.write(2, f"WRINGER quiet {round(seconds * 1000)}ms\n".encode())


def serve_model(initial, step, key=None, read_only=()):
    """Answers Wringer's questions about a model, for [model] or `wringer check --model-command`.

    `step(state, op)` returns the next state and the result that `op` must have. It gets
    its own copy of the state, which may consist of dicts, lists, sets, tuples and plain
    values. `op` is a dict with the name as "op", the logged arguments, and the logged
    "result" unless the outcome is unknown.

    `key(op)` splits the history into parts that never affect each other; each begins with
    `initial`. `read_only` names the operations that never change the state.
    """
    import json
    import pickle
    encode = json.JSONEncoder(sort_keys=True, default=sorted).encode
    states = {}

    def name(state):
        text = encode(state)
        if text not in states:
            states[text] = pickle.dumps(state)
        return text

    responses, sys.stdout = sys.stdout, sys.stderr  # so that the model may print
    for line in sys.stdin:
        request = json.loads(line)
        if request["type"] == "init":
            response = {"state": name(initial), "read_only": list(read_only), "split": key is not None}
        elif request["type"] == "key":
            response = {"key": key(request["op"])}
        else:
            state, result = step(pickle.loads(states[request["state"]]), request["op"])
            response = {"state": name(state), "result": result}
        responses.write(encode(response) + "\n")
        responses.flush()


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
            result = _execute(client, _loads(line))
        except _ClientBug as error:
            result = {"type": "fatal", "error": str(error)}
        except Exception as error:
            no_effect = client is None or isinstance(error, NoEffect)
            result = {"type": "fail" if no_effect else "unknown", "error": repr(error)[:200]}
            client = None
        print(_dumps({**result, "node": server}), flush=True)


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
        _dumps(value)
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
        self._server = server
        self._connect()

    def request(self, method, path, body=None):
        """Returns the response's body, or None if a GET finds nothing. Raises on other errors."""
        body = body.encode() if isinstance(body, str) else body or b""
        headers = {"host": f"{self._server}:{self.port}", "accept-encoding": "identity"}
        if body or method in ("POST", "PUT", "PATCH"):
            headers["content-length"] = len(body)
        headers.update((name.lower(), value) for name, value in self.headers.items())
        head = "".join(f"{name.title()}: {value}\r\n" for name, value in headers.items())
        if self._socket is None:
            self._connect()
        try:
            self._socket.sendall(f"{method} {path} HTTP/1.1\r\n{head}\r\n".encode() + body)
            status, content = self._read_response(method)
        except Exception:
            self._close()  # a late response must not pass for that of the next request
            raise
        if status == 404 and method == "GET":
            return None
        if status >= 300:
            raise OSError(status, content.decode())
        return content.decode()

    def _connect(self):
        # A name of type str would import the codec "idna".
        addresses = _socket.getaddrinfo(self._server.encode(), self.port, 0, _socket.SOCK_STREAM)
        for left, (family, kind, _, _, address) in enumerate(addresses, 1 - len(addresses)):
            self._socket, self._unread = _socket.socket(family, kind), b""
            try:
                self._socket.settimeout(self.timeout)
                self._socket.setsockopt(_socket.IPPROTO_TCP, _socket.TCP_NODELAY, 1)
                return self._socket.connect(address)
            except OSError:
                self._close()
                if left == 0:
                    raise

    def _close(self):
        self._socket.close()
        self._socket = None

    def _receive(self):
        """Returns False at the end of the stream."""
        data = self._socket.recv(65536)
        self._unread += data
        return bool(data)

    def _read(self, size=0, end=b""):
        """Returns at least `size` bytes, up to the next `end`, which it skips."""
        while (at := self._unread.find(end, size)) < 0:
            if not self._receive():
                raise OSError("the server closed the connection")
        data, self._unread = self._unread[:at], self._unread[at + len(end):]
        return data

    def _read_line(self):
        return self._read(end=b"\n").decode("latin-1").strip().lower()

    def _read_headers(self):
        return {name: value.strip() for name, _, value in (line.partition(":") for line in iter(self._read_line, ""))}

    def _read_response(self, method):
        status = 100
        while status < 200:
            version, code = self._read_line().split()[:2]
            status, headers = int(code), self._read_headers()
        connection = headers.get("connection", "close" if version == "http/1.0" else "")
        content = b""
        if method == "HEAD" or status in (204, 304):
            pass
        elif "chunked" in headers.get("transfer-encoding", ""):
            while size := int(self._read_line().partition(";")[0], 16):
                content += self._read(size, b"\r\n")
            self._read_headers()
        elif "content-length" in headers:
            content = self._read(int(headers["content-length"]))
        else:
            while self._receive():
                pass
            content, connection = self._unread, "close"
        if "close" in connection:
            self._close()
        return status, content
