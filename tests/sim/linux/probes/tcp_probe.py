"""Options, flags and ioctls of TCP sockets."""
import fcntl
import os
import select
import socket
import struct
import termios

from probe import outcome, run

LOCAL = "127.0.0.1"
SIOCATMARK = 0x8905


def connected_pair():
    with socket.create_server((LOCAL, 0)) as listener:
        return socket.create_connection(listener.getsockname()), listener.accept()[0]


def bound(address=(LOCAL, 0), option=None):
    sock = socket.socket()
    if option is not None:
        sock.setsockopt(socket.SOL_SOCKET, option, 1)
    sock.bind(address)
    return sock


def state(sock):
    return sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 8)[0]


def int_ioctl(sock, request):
    return struct.unpack("i", fcntl.ioctl(sock, request, bytes(4)))[0]


def wait_readable(sock):
    select.select([sock], [], [])


def probe_defaults():
    sock = socket.socket()
    return [sock.getsockopt(level, name) for level, name in (
        (socket.SOL_SOCKET, socket.SO_REUSEADDR), (socket.SOL_SOCKET, socket.SO_KEEPALIVE),
        (socket.SOL_SOCKET, socket.SO_RCVLOWAT), (socket.SOL_SOCKET, socket.SO_DOMAIN),
        (socket.SOL_SOCKET, socket.SO_PROTOCOL), (socket.SOL_SOCKET, socket.SO_ACCEPTCONN),
        (socket.IPPROTO_TCP, socket.TCP_NODELAY), (socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT))]


def probe_default_sizes():
    sock = socket.socket()
    return (sock.getsockopt(socket.SOL_SOCKET, socket.SO_LINGER, 64),
            sock.getsockopt(socket.IPPROTO_IP, socket.IP_OPTIONS, 64),
            len(sock.getsockopt(socket.SOL_SOCKET, socket.SO_TYPE, 64)))


def probe_unknown_options():
    sock = socket.socket()
    return (outcome(sock.setsockopt, socket.IPPROTO_TCP, 9999, 1),
            outcome(sock.getsockopt, socket.SOL_SOCKET, 9999),
            outcome(sock.setsockopt, socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1))


def probe_accepted_socket_inherits_options():
    listener = socket.create_server((LOCAL, 0))
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 17)
    with socket.create_connection(listener.getsockname()):
        accepted = listener.accept()[0]
        return (accepted.getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE),
                accepted.getsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE),
                accepted.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN))


def probe_states():
    client, server = connected_pair()
    states = [state(socket.socket()), state(socket.create_server((LOCAL, 0))), state(client)]
    client.shutdown(socket.SHUT_WR)
    wait_readable(server)
    return states + [state(server)]


def probe_queues():
    client, server = connected_pair()
    client.send(b"12345")
    wait_readable(server)
    return int_ioctl(server, termios.FIONREAD), int_ioctl(server, termios.TIOCOUTQ), int_ioctl(server, SIOCATMARK)


def probe_message_flags():
    client, server = connected_pair()
    client.send(b"abc", socket.MSG_EOR | socket.MSG_NOSIGNAL)
    wait_readable(server)
    return (outcome(server.recv, 9, socket.MSG_ERRQUEUE), server.recv(2, socket.MSG_PEEK),
            server.recvmsg(9, 64, socket.MSG_CMSG_CLOEXEC)[:2])


def probe_reuseaddr_allows_two_binds_but_one_listener():
    first = bound(option=socket.SO_REUSEADDR)
    second = bound(first.getsockname(), socket.SO_REUSEADDR)
    first.listen()
    return outcome(second.listen), outcome(bound, first.getsockname(), socket.SO_REUSEADDR)


def probe_wildcard_conflicts_with_a_specific_address():
    first = bound()
    port = first.getsockname()[1]
    return outcome(bound, ("0.0.0.0", port)), bound(("127.0.0.2", port)).getsockname()[0]


def probe_a_connection_holds_its_port():
    client, _server = connected_pair()
    return outcome(bound, client.getsockname(), socket.SO_REUSEADDR)


def probe_foreign_address():
    ip_freebind = 15
    sock = socket.socket()
    sock.setsockopt(socket.IPPROTO_IP, ip_freebind, 1)
    return outcome(sock.bind, ("192.0.2.1", 0))


def probe_nonblocking_connect_after_a_refusal():
    server = bound()
    client = socket.socket()
    client.setblocking(False)
    results = [client.connect_ex(server.getsockname())]
    select.select([], [client], [])
    results.append(client.connect_ex(server.getsockname()))
    server.listen()
    results.append(client.connect_ex(server.getsockname()))
    select.select([], [client], [])
    return results, client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR), os.get_blocking(client.fileno())


def probe_connect_twice():
    client, server = connected_pair()
    return outcome(client.connect, server.getsockname())


def probe_unknown_ioctl():
    with open("file", "w") as file:
        return outcome(fcntl.ioctl, file, 0x1234), outcome(fcntl.ioctl, 999, termios.FIONREAD, bytes(4))


run(globals())
