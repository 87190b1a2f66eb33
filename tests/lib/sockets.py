"""Ending a TCP connection with a reset, as a process that crashes or a proxy that gives up does."""

import socket
import struct


def reset_on_close(connection):
    """Its close then sends a reset instead of a FIN, and drops what is unsent."""
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
