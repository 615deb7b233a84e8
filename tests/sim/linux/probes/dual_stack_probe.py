"""IPv6 sockets on IPv4. No probe needs an IPv6 address."""
import itertools
import socket
from socket import AF_INET, AF_INET6, IPPROTO_IPV6, IPV6_V6ONLY, SOCK_DGRAM, SOCK_STREAM

from probe import outcome, run

LOCAL = "127.0.0.1"
MAPPED = "::ffff:" + LOCAL


def bound(address, port=0, kind=SOCK_STREAM, only=0):
    sock = socket.socket(AF_INET6 if ":" in address else AF_INET, kind)
    if sock.family == AF_INET6:
        sock.setsockopt(IPPROTO_IPV6, IPV6_V6ONLY, only)
    sock.bind((address, port))
    return sock


def port_of(sock):
    return sock.getsockname()[1]


def probe_socket():
    return socket.socket(AF_INET6).getsockopt(socket.SOL_SOCKET, socket.SO_DOMAIN)


def probe_the_wildcard_accepts_ipv4():
    listener = bound("::")
    listener.listen()
    results = [listener.getsockname()[0]]
    for address in LOCAL, MAPPED:
        client = bound(address)
        client.connect((address, port_of(listener)))
        server, peer = listener.accept()
        client.send(b"x")
        results += [peer[0], server.getsockname()[0], server.family, client.getpeername()[0], server.recv(9)]
    return results


def probe_an_ipv6_only_socket_has_no_ipv4():
    listener = bound("::", only=1)
    listener.listen()
    other = bound(LOCAL, port_of(listener))  # keeps other programs from the port
    return (outcome(socket.socket().connect, other.getsockname()), outcome(bound, MAPPED, 0, SOCK_STREAM, 1),
            outcome(bound("::", only=1).connect, (MAPPED, 9)), outcome(listener.setsockopt, IPPROTO_IPV6, IPV6_V6ONLY, 0))


def probe_which_sockets_can_share_a_port():
    names = ("0.0.0.0", 0), (LOCAL, 0), ("::", 0), ("::", 1), (MAPPED, 0)
    results = ""
    for kind, (first, first_only), (second, only) in itertools.product((SOCK_STREAM, SOCK_DGRAM), names, names):
        with bound("::", kind=kind) as free:
            port = port_of(free)
        with bound(first, port, kind, first_only):
            results += "-" if outcome(bound, second, port, kind, only) == "EADDRINUSE" else "+"
    return results


def probe_datagrams():
    server, client = bound("::", kind=SOCK_DGRAM), bound(LOCAL, kind=SOCK_DGRAM)
    server.setsockopt(IPPROTO_IPV6, socket.IPV6_RECVPKTINFO, 1)
    client.sendto(b"ping", (LOCAL, port_of(server)))
    data, control, _, peer = server.recvmsg(9, 64)
    server.sendmsg([b"pong"], control, 0, peer)
    return data, control, peer[0], client.recv(9)


def probe_an_ipv4_socket_has_no_ipv6_options():
    return outcome(socket.socket().setsockopt, IPPROTO_IPV6, IPV6_V6ONLY, 1)


run(globals())
