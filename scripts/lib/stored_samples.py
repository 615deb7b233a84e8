"""What scripts/dist/samples, which writes the samples of a release, shares with
tests/real/stored_test.py, which opens them. See tests/testdata/stored/README.md.
"""
import contextlib
import functools
import os
import pathlib
import re
import signal
import subprocess
import tomllib
from collections.abc import Iterator, Sequence
from typing import Any

from real_cluster import GAP, PATIENCE_S, ROOT, Client, Disconnected, end_process, free_ports, wait_for

ARCHIVES = ROOT / "tests" / "testdata" / "stored"
CONTENTS = "contents.json"
Command = Sequence[str]
# A node gives these responses while it has no leader, or while the machine is busy.
TRANSIENT = ("TRYAGAIN", "UNKNOWN", "LOADING", "CLUSTERDOWN")


def current_version() -> str:
    text = (ROOT / "CMakeLists.txt").read_text(encoding="utf-8")
    return re.findall(r"^project\(wringer VERSION ([0-9.]+)", text, re.MULTILINE)[0]


@functools.cache
def first_port() -> int:
    """That of n1 for clients. The ports for peers and metrics follow at distances of GAP."""
    return int(free_ports(nodes=GAP))


def move_to_free_ports(directory: pathlib.Path, old_first_port: int) -> None:
    """Changes the addresses in all settings below `directory`."""
    def moved(address: re.Match[str]) -> str:
        offset = int(address[1]) - old_first_port
        if not 0 <= offset < 3 * GAP:
            raise ValueError(f"{address[0]} in {directory} is not an address of the samples")
        return f"127.0.0.1:{first_port() + offset}"

    for file in directory.rglob("*.toml"):
        text = file.read_text(encoding="utf-8")
        file.write_text(re.sub(r"(?m)(?:^#.*)|127\.0\.0\.1:(\d+)",
                               lambda found: moved(found) if found[1] else found[0], text),
                        encoding="utf-8")


def call(program: pathlib.Path, *words: str, cwd: pathlib.Path, codes: Sequence[int] = (0,)) -> str:
    """Returns the program's stdout. Raises AssertionError if its exit code is not in `codes`."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("WRINGER_")}
    environment |= {"WRINGER_ARGV0": "wringer", "WRINGER_CACHE": str(cwd / "cache")}
    done = subprocess.run([program, *words], cwd=cwd, env=environment, capture_output=True, text=True, check=False)
    if done.returncode not in codes:
        raise AssertionError(f"{program.name} {' '.join(words)} exited with {done.returncode}:\n"
                             f"{done.stdout[-4000:]}{done.stderr[-4000:]}")
    return done.stdout


def is_transient(reply: Any) -> bool:
    return isinstance(reply, Client.Error) and reply.startswith(TRANSIENT)


def pipeline(port: int, commands: Sequence[Command]) -> list[Any]:
    """Sends the commands on one connection, and returns their replies."""
    with contextlib.closing(Client(port)) as client:
        client.socket.sendall("".join(
            f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
            for words in commands).encode("ascii"))
        return [client.take() for _ in commands]


def try_commands(port: int, commands: Sequence[Command]) -> list[Any] | None:
    """Like pipeline, but returns None if the node is not serving yet."""
    try:
        replies = pipeline(port, commands)
    except (Disconnected, OSError):
        return None
    return None if any(map(is_transient, replies)) else replies


def read_back(port: int, commands: Sequence[Command]) -> list[Any]:
    """The replies to commands that may be repeated. Of an error, only the code is kept."""
    def comparable(command: Command, reply: Any) -> Any:
        if isinstance(reply, Client.Error):
            return {"error": reply.split()[0]}
        return sorted(reply) if command[0] == "KEYS" else reply

    replies = wait_for(f"the node on port {port}", lambda: try_commands(port, commands))
    return [comparable(*pair) for pair in zip(commands, replies, strict=True)]


def node_directories(directory: pathlib.Path) -> list[pathlib.Path]:
    return sorted(directory.glob("n[0-9]"))


def client_port(node: pathlib.Path) -> int:
    return first_port() + int(node.name[1:]) - 1


@contextlib.contextmanager
def running_nodes(wringerd: pathlib.Path, directory: pathlib.Path, stop: signal.Signals,
                  login: Sequence[Command] = ()) -> Iterator[list[int]]:
    """Runs the nodes in `directory`, and yields their ports for clients once they serve."""
    nodes = node_directories(directory)
    log = directory / "nodes.log"
    with log.open("wb") as stderr:
        processes = [subprocess.Popen([wringerd, "run", "--data", node], stderr=stderr) for node in nodes]

    def all_serve() -> bool:
        if any(process.poll() is not None for process in processes):
            raise AssertionError(f"a node of {directory.name} has exited:\n{log.read_text(encoding='utf-8')}")
        return all(try_commands(client_port(node), [*login, ("GET", "a")]) for node in nodes)

    try:
        wait_for(f"the nodes of {directory.name}", all_serve)
        yield [client_port(node) for node in nodes]
        for process in processes:
            process.send_signal(stop)
        for process in processes:
            if process.wait(PATIENCE_S) not in (0, -signal.SIGKILL):
                raise AssertionError(f"a node of {directory.name} has failed:\n{log.read_text(encoding='utf-8')}")
    finally:
        for process in processes:
            process.kill()
            process.wait()
        log.unlink()


def kill_deployed_nodes(directory: pathlib.Path) -> None:
    """Kills the nodes that `wringer deploy` has started below `directory`."""
    for lock in directory.rglob("lock"):
        pid = lock.read_text(encoding="utf-8").strip()
        # The number may be that of a process that ended long ago.
        with contextlib.suppress(OSError):
            if pid and os.fsencode(lock.parent) in pathlib.Path("/proc", pid, "cmdline").read_bytes():
                end_process(int(pid))


def flatten(value: Any, path: str = "") -> dict[str, Any]:
    """The values of a TOML document by their paths, such as "faults.timeline.0:crash.at"."""
    if isinstance(value, dict):
        parts = list(value.items())
    elif isinstance(value, list) and value and isinstance(value[0], dict):
        parts = [(f"{index}:{row.get('do', '')}", row) for index, row in enumerate(value)]
    else:
        return {path: value}
    return {full_path: leaf for key, part in parts
            for full_path, leaf in flatten(part, f"{path}.{key}" if path else key).items()}


def key_of(settings: dict[str, Any], path: str) -> str:
    """Names the key at a path regardless of its row, such as "kv faults.timeline.crash.at"."""
    return settings.get("system", "kv") + " " + re.sub(r"\.\d+:", ".", path).replace("..", ".")


def resolved_settings(wringer: pathlib.Path, file: pathlib.Path) -> dict[str, Any]:
    """What a scenario means to this program: all of its values, including the defaults."""
    return flatten(tomllib.loads(call(wringer, "scenario", "dump", file.name, cwd=file.parent)))


def history_facts(report: dict[str, Any]) -> dict[str, Any]:
    """The numbers and operations of `wringer check --json` for each check, without sentences."""
    return {check["name"]: {
        "passed": check["passed"],
        "operations": check["coverage"],
        "findings": [[{field: value for field, value in operation.items() if field != "text"}
                      for operation in finding["ops"]] for finding in check["findings"]],
    } for check in report["checks"]}
