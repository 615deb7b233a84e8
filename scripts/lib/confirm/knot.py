"""A bug in the journal of Knot DNS."""
import concurrent.futures
import signal
import socket

from confirm import dns
from confirm.native import free_port, server, wait_until


def is_closed(port):
    with socket.socket() as connection:
        return connection.connect_ex(("127.0.0.1", port)) != 0


def fill_journal(wire, name):
    """Returns for each update whether it was acknowledged."""
    return [dns.put(wire, f"{name}{i}", 200 * "v") for i in range(100)]


def full_journal(prefix, directory, fault):
    """The server is killed when a full journal has made it write the zone file. The control is killed after the updates."""
    port, zone = free_port(), directory / "test.zone"
    zone.write_text(dns.ZONE, encoding="utf-8")
    (directory / "conf").write_text(f"""
server:
  rundir: {directory}
  listen: 127.0.0.1@{port}
database:
  storage: {directory}
acl:
  - id: all
    address: 127.0.0.1
    action: update
zone:
  - domain: test
    storage: {directory}
    acl: all
    zonefile-sync: 1h
    journal-max-usage: 40K
""", encoding="utf-8")
    command = [prefix / "sbin/knotd", "-c", directory / "conf"]
    slow_rename = ["strace", "-f", "-qq", "-e", "trace=rename", "-e", "inject=rename:delay_exit=20s"] if fault else ()
    with concurrent.futures.ThreadPoolExecutor() as pool, server([*slow_rename, *command], port) as wire:
        wait_until(lambda: dns.put(wire, "k", "v"))
        updates = pool.submit(fill_journal, wire, "first")
        wait_until(lambda: zone.read_text(encoding="utf-8") != dns.ZONE if fault else updates.done())
    accepted = []
    for name in "second", "third":
        wait_until(lambda: is_closed(port))
        (directory / "knot.pid").unlink(missing_ok=True)  # the killed process may not have been reaped yet
        with server(command, port, signal.SIGTERM) as wire:
            assert not dns.loss_of(wire, "k")
            accepted += fill_journal(wire, name)
    return not any(accepted) and "the zone refuses all updates, also after a restart"
