"""The messages between a worker and its parent.

A frame consists of the sizes of its header and its payload (little-endian, 32 bits each), the
header (a JSON object) and the payload. Its first byte may carry one file descriptor. A request
names its operation in ``op`` and gets one response, which has ``error`` and ``kind`` if it failed.
"""

import json
import socket
import struct
from dataclasses import dataclass, field
from typing import Any

_SIZES = struct.Struct("<II")
_MAX_HEADER_BYTES = 1 << 20
_MAX_PAYLOAD_BYTES = 256 << 20


@dataclass(frozen=True)
class Frame:
    """A request or a response. The receiver must close `descriptor`."""

    header: dict[str, Any] = field(default_factory=dict)
    payload: bytes = b""
    descriptor: int | None = None


def receive(channel: socket.socket) -> Frame:
    """Wait for a frame. Raises `EOFError` at the end of the stream."""
    sizes, descriptors, _, _ = socket.recv_fds(channel, _SIZES.size, 1)
    header_bytes, payload_bytes = _SIZES.unpack(sizes + _read(channel, _SIZES.size - len(sizes)))
    if header_bytes > _MAX_HEADER_BYTES or payload_bytes > _MAX_PAYLOAD_BYTES:
        raise ValueError("a frame exceeds the size limit")
    header = json.loads(_read(channel, header_bytes))
    return Frame(header, _read(channel, payload_bytes), descriptors[0] if descriptors else None)


def send(channel: socket.socket, frame: Frame) -> None:
    """Write a frame. Its descriptor stays open."""
    header = json.dumps(frame.header).encode()
    data = _SIZES.pack(len(header), len(frame.payload)) + header + frame.payload
    if frame.descriptor is not None:
        socket.send_fds(channel, [data[:1]], [frame.descriptor])
        data = data[1:]
    channel.sendall(data)


def _read(channel: socket.socket, count: int) -> bytes:
    chunks = []
    while count > 0:
        chunk = channel.recv(count, socket.MSG_WAITALL)
        if not chunk:
            raise EOFError
        chunks.append(chunk)
        count -= len(chunk)
    return b"".join(chunks)
