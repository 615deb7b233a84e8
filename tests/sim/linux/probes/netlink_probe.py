"""Netlink requests about the loopback interface, which every machine has."""
import os
import socket
import struct

from probe import outcome, run

HEADER = struct.Struct("IHHII")
REQUEST, MULTI, ACK, DUMP = 1, 2, 4, 0x300
ERROR, DONE = 2, 3
GET_LINK, GET_ADDRESS, GET_ROUTE = 18, 22, 26
IFLA_ADDRESS, IFLA_IFNAME = 1, 3
IFA_LOCAL, IFA_LABEL = 2, 3
RTA_DST, RTA_OIF = 1, 4
LOOPBACK = socket.inet_aton("127.0.0.1")


def attribute(kind, value):
    return struct.pack("HH", 4 + len(value), kind) + value + bytes(-len(value) % 4)


def attributes(data):
    found = {}
    while data:
        size, kind = struct.unpack_from("HH", data)
        found[kind] = data[4:size]
        data = data[size + -size % 4:]
    return found


def send(kind, flags, body):
    sock = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE)
    sock.send(HEADER.pack(HEADER.size + len(body), kind, REQUEST | flags, 77, 0) + body)
    return sock


def messages(sock):
    """Yields the type, flags and body of each message."""
    while True:
        data = sock.recv(1 << 16)
        while data:
            size, kind, flags, sequence, port = HEADER.unpack_from(data)
            assert (sequence, port) == (77, sock.getsockname()[0])
            yield kind, flags, data[HEADER.size:size]
            data = data[size + -size % 4:]


def dump(kind, body):
    for reply, flags, data in messages(send(kind, DUMP, body)):
        assert flags & MULTI
        if reply == DONE:
            return
        yield reply, data


def link_request(index=0):
    return struct.pack("BxHiII", 0, 0, index, 0, 0)


def describe_link(kind, data):
    _, hardware, index, flags, _ = struct.unpack_from("BxHiII", data)
    found = attributes(data[16:])
    return kind, hardware, index, hex(flags), found[IFLA_IFNAME], found[IFLA_ADDRESS]


def probe_dump_of_links():
    return describe_link(*next(dump(GET_LINK, link_request())))


def probe_dump_of_addresses_with_a_short_request_as_in_go():
    for kind, data in dump(GET_ADDRESS, bytes([socket.AF_INET])):
        found = attributes(data[8:])
        if found[IFA_LOCAL] == LOOPBACK:
            return kind, struct.unpack_from("BBBBI", data), found[IFA_LABEL]
    return None


def probe_link_by_index_and_by_name():
    replies = [next(messages(send(GET_LINK, 0, body)))
               for body in (link_request(1), link_request() + attribute(IFLA_IFNAME, b"lo\0"))]
    return [(flags, describe_link(kind, data)) for kind, flags, data in replies]


def probe_missing_link():
    kind, _, data = next(messages(send(GET_LINK, 0, link_request(99999))))
    return kind == ERROR, struct.unpack_from("i", data)


def probe_acknowledgement():
    replies = messages(send(GET_LINK, ACK, link_request(1)))
    next(replies)
    kind, _, data = next(replies)
    return kind == ERROR, struct.unpack_from("i", data)


def probe_route_to_an_address():
    request = struct.pack("8BI", socket.AF_INET, 32, 0, 0, 0, 0, 0, 0, 0) + attribute(RTA_DST, LOOPBACK)
    kind, _, data = next(messages(send(GET_ROUTE, 0, request)))
    found = attributes(data[12:])
    return kind, found[RTA_DST], found[RTA_OIF]


def probe_size_of_a_reply_as_iproute2_asks_for_it():
    sock = send(GET_LINK, 0, link_request(1))
    size = sock.recv_into(bytearray(1), 1, socket.MSG_PEEK | socket.MSG_TRUNC)
    data, sender = sock.recvfrom(1 << 16)
    return size == len(data), sender, outcome(sock.recv, 9, socket.MSG_DONTWAIT)


def probe_port_and_options():
    sock = socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM)
    sock.bind((0, 0))
    return (sock.getsockname() == (os.getpid(), 0), sock.getsockopt(socket.SOL_SOCKET, socket.SO_DOMAIN),
            outcome(sock.setsockopt, socket.IPPROTO_TCP, socket.TCP_NODELAY, 1), outcome(sock.listen))


def probe_library_functions():
    return socket.if_nameindex()[0], socket.if_nametoindex("lo")


run(globals())
