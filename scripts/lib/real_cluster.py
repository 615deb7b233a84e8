"""Real nodes on this machine, and a client that speaks RESP.

Used by scripts/checks/kill-test and tests/real. Everything is on 127.0.0.1 and in the
folder that the caller gives.
"""
import contextlib
import json
import os
import pathlib
import re
import select
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

import required_tools

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
SCENARIO = ROOT / "scenarios" / "deploy" / "three.toml"
LEADERLESS = ROOT / "scenarios" / "deploy" / "leaderless.toml"
START_S = 10
PATIENCE_S = 100  # for what takes a moment on an idle machine
GAP = 10  # between the ports for clients, peers and metrics
CLAIMS = []  # sockets whose names reserve ports until this process ends


def is_free(port):
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
            return True
        except OSError:
            return False


def free_ports(nodes=3):
    """A port from which on there is room for all addresses of a deployment."""
    # Below the range from which the system takes ports of outgoing connections.
    for base in range(10_000, 30_000, 3 * GAP):
        claim = socket.socket(socket.AF_UNIX)
        with contextlib.suppress(OSError):
            claim.bind(f"\0wringer-ports-{base}")
            if all(is_free(base + GAP * group + node)
                   for group in range(3) for node in range(nodes)):
                CLAIMS.append(claim)
                return base
        claim.close()
    raise RuntimeError("no free ports on this machine")


def wait_for(what, look):
    """The first true result of look()."""
    end = time.monotonic() + PATIENCE_S
    while not (result := look()):
        if time.monotonic() > end:
            raise AssertionError(f"waited in vain for {what}")
        time.sleep(0.02)
    return result


def end_process(pid, number=signal.SIGKILL):
    """Returns when its last thread has ended and its files are closed."""
    with contextlib.suppress(ProcessLookupError):
        process = os.pidfd_open(pid)
        try:
            signal.pidfd_send_signal(process, number)
            if not select.select([process], [], [], PATIENCE_S)[0]:
                raise RuntimeError(f"pid {pid} does not end")
        finally:
            os.close(process)


class Cluster:
    """The nodes of a scenario, by `wringer deploy`."""

    def __init__(self, wringer, folder, settings=(), scenario=SCENARIO):
        base = free_ports(nodes=GAP)
        self.wringer = str(wringer)
        self.scenario = str(scenario)
        self.folder = str(folder)
        self.base = base
        self.names = ["n1", "n2", "n3"]  # for clients
        self.ports = [self.port_of(node) for node in ("n1", "n2", "n3")]
        self.settings = [f'deployment.folder="{folder}"', *settings]
        for i, key in enumerate(("clients", "peers", "metrics")):
            self.settings.append(
                f'deployment.{key}="127.0.0.1:{base + i * GAP}"')

    def port_of(self, name):
        """The port for clients of a node, "n4"."""
        return self.base + int(name[1:]) - 1

    def command(self, verb, *words):
        line = [self.wringer, "deploy", verb, self.scenario, *words]
        for setting in self.settings:
            line += ["--set", setting]
        return line

    def deploy(self, verb, *words, check=True):
        """(exit code, stdout and stderr) of `wringer deploy VERB`."""
        done = subprocess.run(self.command(verb, *words), stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=1200,
                              check=False)
        if check and done.returncode != 0:
            raise RuntimeError(f"deploy {verb}: {done.stdout}")
        return done.returncode, done.stdout

    def status(self):
        """{"n1": {"state": "serving", "leads": True, "pid": 17, ...}, ...}"""
        text = self.deploy("status", "--json", check=False)[1]
        text = text[text.index('{"'):]  # warnings may come before
        return {node["node"]: node for node in json.loads(text)["nodes"]}

    def leader(self):
        """Name of the node that leads, or None."""
        return next((name for name, node in self.status().items()
                     if node["leads"]), None)

    def await_leader(self):
        return wait_for("a leader", self.leader)

    def page(self, name, path):
        """(HTTP status, text) of /health or /metrics of a running node."""
        url = f"http://127.0.0.1:{self.port_of(name) + 2 * GAP}{path}"
        try:
            answer = urllib.request.urlopen(url, timeout=PATIENCE_S)
        except urllib.error.HTTPError as error:
            answer = error
        with answer:
            return answer.status, answer.read().decode()

    def by_group(self, name, metric):
        """{2: 17, ...}: a metric of a running node."""
        found = re.findall(rf'wringer_{metric}{{group="(\d+)"}} (\d+)',
                           self.page(name, "/metrics")[1])
        return {int(group): int(value) for group, value in found}

    def await_copies(self):
        """Until every node has on disk, and has executed, what any node has
        executed now. Returns that place in the log of each group."""
        names = list(self.status())
        ends = {}
        for name in names:
            for group, index in self.by_group(name, "applied_index").items():
                ends[group] = max(index, ends.get(group, 0))
        wait_for("all copies", lambda: all(
            self.by_group(name, metric).get(group, 0) >= end
            for name in names for metric in ("durable_index", "applied_index")
            for group, end in ends.items()))
        return ends

    def kill(self, name, number=signal.SIGKILL):
        """Waits until the node has ended. False if it did not run."""
        pid = self.status()[name]["pid"]
        if pid:
            end_process(pid, number)
        return bool(pid)

    def end(self):
        """Kills every node that still runs, even if `status` misses it."""
        ours = b"\0run\0--data\0" + os.fsencode(self.folder) + b"/"
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                if ours in pathlib.Path("/proc", pid, "cmdline").read_bytes():
                    end_process(int(pid))


class Node:
    """A single wringerd, on ports that the system chooses, and its log.

    By default its commands wait so long that a busy machine does not make them fail.
    """

    def __init__(self, wringerd, folder, command_timeout=f"{PATIENCE_S}s"):
        file = pathlib.Path(folder, "node.toml")
        if not file.exists():
            subprocess.run([wringerd, "format", "--data", folder], check=True,
                           capture_output=True, timeout=PATIENCE_S)
        others = re.sub(r"(?m)^command_timeout = .*\n", "", file.read_text(encoding="utf-8"))
        file.write_text(f'command_timeout = "{command_timeout}"\n{others}', encoding="utf-8")
        self.log = tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            [wringerd, "run", "--data", folder,
             "--clients", "127.0.0.1:0", "--metrics", "127.0.0.1:0"],
            stderr=self.log)
        end = time.monotonic() + PATIENCE_S
        ports = None
        while ports is None:
            ports = re.search(r"clients \S+:(\d+)   metrics \S+:(\d+)",
                              self.said())
            if self.process.poll() is not None or time.monotonic() > end:
                self.process.kill()
                self.process.wait()
                raise AssertionError("it does not start: " + self.said())
            time.sleep(0.02)
        self.port, self.metrics = ports.groups()
        try:
            wait_for("leaders of all groups", self.serves)
        except AssertionError:
            self.end(signal.SIGKILL)
            raise

    def serves(self):
        with contextlib.suppress(OSError), urllib.request.urlopen(
                f"http://127.0.0.1:{self.metrics}/health", timeout=PATIENCE_S):
            return True
        return False

    def said(self):
        # The node shares the position in this file, so a seek would make it
        # overwrite its earlier lines.
        file = self.log.fileno()
        return os.pread(file, os.fstat(file).st_size, 0).decode(errors="replace")

    def cli(self, *words, stdin=None):
        if not shutil.which("redis-cli"):
            required_tools.missing("redis-cli", "redis-tools")
        return subprocess.run(
            ["redis-cli", "-p", self.port, *words], capture_output=True,
            input=stdin,
            text=True, timeout=100, check=True).stdout.strip()

    def end(self, number):
        if self.process.poll() is None:
            self.process.send_signal(number)
        code = self.process.wait(PATIENCE_S)
        self.log.close()
        return code


class Disconnected(Exception):
    """The connection broke before the whole reply had arrived."""


class Client:
    """One connection. Replies are str, int, None, list or Error."""

    class Error(str):
        """An error reply, without the leading "-"."""

    def __init__(self, port, timeout=100):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout)
        self.replies = self.socket.makefile("rb")

    def ask(self, *words):
        parts = [f"*{len(words)}\r\n"]
        parts += [f"${len(word)}\r\n{word}\r\n" for word in words]
        try:
            self.socket.sendall("".join(parts).encode())
            return self.take()
        except OSError as broken:
            raise Disconnected(str(broken)) from broken

    def take(self):
        line = self.replies.readline()
        if not line.endswith(b"\r\n"):
            raise Disconnected("closed")
        kind, rest = line[:1], line[1:-2].decode()
        if kind == b"-":
            return Client.Error(rest)
        if kind == b":":
            return int(rest)
        if kind == b"*":
            return [self.take() for _ in range(int(rest))]
        if kind == b"$":
            if rest == "-1":
                return None
            body = self.replies.read(int(rest) + 2)
            if len(body) != int(rest) + 2:
                raise Disconnected("closed")
            return body[:-2].decode()
        return rest

    def close(self):
        self.replies.close()
        self.socket.close()
