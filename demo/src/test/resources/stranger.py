"""Tries TCP ports as the user nobody, and prints what each gives away. Needs root. Usage: stranger.py HOST:PORT..."""
import os
import socket
import ssl
import struct
import sys

NOBODY = 65534
NBD_FIXED_NEWSTYLE, NBD_LIST, NBD_STARTTLS = 1, 3, 5
NBD_ACK, NBD_TLS_REQUIRED = 1, 0x80000005


def connect(address: tuple[str, int], user: int) -> socket.socket:
    os.seteuid(user)
    connection = socket.socket(socket.AF_INET6 if ":" in address[0] else socket.AF_INET)
    os.seteuid(0)
    connection.settimeout(60)
    connection.connect(address)
    return connection


def ends_in_silence(connection: socket.socket) -> bool:
    try:
        return connection.recv(1) == b""
    except (ConnectionResetError, ssl.SSLError):
        return True


def is_open(connection: socket.socket) -> bool:
    connection.setblocking(False)
    try:
        while connection.recv(4096):
            pass
        return False
    except BlockingIOError:
        return True


def tls_verdict(connection: socket.socket) -> str:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_alpn_protocols(["h2"])
    with context.wrap_socket(connection) as encrypted:
        return "needs a certificate" if ends_in_silence(encrypted) else "ANSWERS without a certificate"


def nbd_reply(connection: socket.socket, option: int) -> int:
    connection.sendall(struct.pack(">8sII", b"IHAVEOPT", option, 0))
    _, _, reply, length = struct.unpack(">QIII", connection.recv(20, socket.MSG_WAITALL))
    if length:
        connection.recv(length, socket.MSG_WAITALL)
    return reply


def verdict_of_greeter(connection: socket.socket) -> str:
    """NBD begins TLS only after a fixed greeting."""
    if not connection.recv(18, socket.MSG_WAITALL).startswith(b"NBDMAGIC"):
        return "GREETS a stranger"
    connection.sendall(struct.pack(">I", NBD_FIXED_NEWSTYLE))
    if nbd_reply(connection, NBD_LIST) != NBD_TLS_REQUIRED or nbd_reply(connection, NBD_STARTTLS) != NBD_ACK:
        return "LISTS its disks"
    return tls_verdict(connection)


def verdict(address: tuple[str, int]) -> str:
    try:
        return tls_verdict(connect(address, NOBODY))
    except OSError:
        pass
    # A server also closes silent connections, but the oldest first. So the owner's must outlive the stranger's.
    with connect(address, 0) as owners, connect(address, NOBODY) as strangers:
        if not ends_in_silence(strangers):
            return verdict_of_greeter(connect(address, NOBODY))
        return "admits only its owner" if is_open(owners) else "WAITS for a stranger"


for text in sys.argv[1:]:
    host, port = text.rsplit(":", 1)
    print(text, verdict((host.strip("[]").replace("*", "127.0.0.1"), int(port))), flush=True)
