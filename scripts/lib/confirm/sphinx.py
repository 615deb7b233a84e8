"""A bug in the binlog of Sphinx's real-time indexes."""
from confirm.native import free_port, server


def read(wire):
    """Returns a packet of the MySQL protocol."""
    return wire.read(int.from_bytes(wire.read(4)[:3], "little"))


def call(wire, sequence, body):
    wire.write(len(body).to_bytes(3, "little") + bytes([sequence]) + body)
    return read(wire)


def insert(wire):
    """Logs in. Returns true if the document was new."""
    read(wire)
    call(wire, 1, b"\0\x82" + bytes(32))
    reply = call(wire, 0, b"\3INSERT INTO kv (id, k) VALUES (1, 'k')")
    assert reply[0] == 0 or b"duplicate" in reply, reply
    return reply[0] == 0


def strict_flush(prefix, directory, fault):
    """The control uses the weaker binlog_flush = 2."""
    port = free_port()
    (directory / "conf").write_text(f"""
index kv {{
  type = rt
  path = {directory}/kv
  rt_field = k
  rt_attr_uint = v
}}
searchd {{
  listen = 127.0.0.1:{port}:mysql41
  log = {directory}/log
  pid_file = {directory}/pid
  workers = threads
  binlog_path = {directory}
  binlog_flush = {1 if fault else 2}
}}
""", encoding="utf-8")
    command = [prefix / "bin/searchd", "--nodetach", "-c", directory / "conf"]
    with server(command, port) as wire:
        assert insert(wire)
    with server(command, port) as wire:
        return insert(wire) and "an acknowledged document is gone"
