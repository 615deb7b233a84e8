"""Bugs in the command with which Kea rewrites its lease file."""
import contextlib
import json
import signal
import urllib.request

from confirm.native import free_port, inject, server, wait_until

LEASE = {"ip-address": "11.0.0.1"}


class Kea:
    def __init__(self, prefix, directory):
        self.port, self.leases = free_port(), directory / "leases.csv"
        (directory / "conf").write_text(json.dumps({"Dhcp4": {
            "control-sockets": [{"socket-type": "http", "socket-address": "127.0.0.1", "socket-port": self.port}],
            "lease-database": {"type": "memfile", "name": str(self.leases), "lfc-interval": 0},
            "hooks-libraries": [{"library": "libdhcp_lease_cmds.so"}],
            "subnet4": [{"id": 1, "subnet": "11.0.0.0/8"}]}}), encoding="utf-8")
        self.conf = directory / "conf"
        self.command = ["env", f"KEA_DHCP_DATA_DIR={directory}", f"KEA_PIDFILE_DIR={directory}", "KEA_LOCKFILE_DIR=none",
                        f"KEA_HOOKS_PATH={prefix}/lib/x86_64-linux-gnu/kea/hooks", f"KEA_LFC_EXECUTABLE={prefix}/sbin/kea-lfc",
                        prefix / "sbin/kea-dhcp4", "-X", "-c", self.conf]

    def call(self, command, arguments):
        """Returns true if the command succeeded."""
        body = json.dumps({"command": command, "arguments": arguments}).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}", body, {"Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return json.load(response)[0]["result"] == 0

    def add_lease(self):
        assert self.call("lease4-add", LEASE | {"hw-address": "02:00:00:00:00:01"})

    def rewrite(self):
        assert self.call("lease4-write", {"filename": str(self.leases)})

    def has_lease_after_restart(self):
        for pid_file in self.conf.parent.glob("*.pid"):
            pid_file.unlink()  # a killed process may not have been reaped yet
        with server(self.command, self.port):
            return self.call("lease4-get", LEASE)


def crash_in_rewrite(prefix, directory, fault):
    kea = Kea(prefix, directory)
    with server(kea.command, kea.port, signal.SIGTERM):
        kea.add_lease()
    with server([*(inject("write", kea.leases, "signal=KILL") if fault else ()), *kea.command], kea.port), contextlib.suppress(OSError):
        kea.rewrite()
    return not kea.has_lease_after_restart() and "the server has no leases"


def rewrite_after_cleanup(prefix, directory, fault):
    """Nothing fails. The control does not rewrite the file."""
    kea = Kea(prefix, directory)
    kea.conf.write_text(kea.conf.read_text(encoding="utf-8").replace('"lfc-interval": 0', '"lfc-interval": 2'), encoding="utf-8")
    with server(kea.command, kea.port, signal.SIGTERM):
        kea.add_lease()
        wait_until((directory / "leases.csv.2").exists)
        assert kea.call("lease4-del", LEASE)
        if fault:
            kea.rewrite()
    return kea.has_lease_after_restart() and "a deleted lease is back after a clean restart"
