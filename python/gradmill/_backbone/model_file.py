"""The part of a model file that holds a pretrained network; see docs/reference/model-files.md.

The safetensors library cannot read from a descriptor, and writes metadata in a random order.
"""

import hashlib
import json
import os
import struct
import zlib
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import IO, Any

from gradmill._errors import blame_input

MAX_GRAPH_BYTES = 1 << 30
FINE_TUNABLE = "resnet18", "resnet50", "mobilenetv2_100", "efficientnet_b0"
"""The timm architectures whose original weights an import keeps, and which workers may build."""

_FORMAT = "gradmill 8"
_CHECKSUM_PREFIX = b'{"__metadata__":{"checksum":"'
_CHECKSUM_DIGITS = 8
_GRAPH, _TOKENIZER, _WEIGHTS = "backbone.graph", "backbone.tokenizer", "backbone.weights"
_LENGTH = struct.Struct("<Q")
_MAX_HEADER_BYTES = 16 << 20
_MALFORMED = "the model file has no valid pretrained network"


@dataclass
class Backbone:
    """A pretrained network with everything that is needed to run it."""

    description: dict[str, Any]
    """The metadata value ``backbone``."""
    graph: bytes = field(repr=False)
    """The ONNX model."""
    tokenizer: bytes = field(default=b"", repr=False)
    """The JSON of the tokenizers library; empty for images."""
    weights: bytes = field(default=b"", repr=False)
    """The original safetensors file, if the network can be fine-tuned. `read` skips it."""


def network_digest(graph: bytes, tokenizer: bytes, preprocessing: dict[str, Any]) -> str:
    """Return the ``sha256`` of a description."""
    parts = graph, tokenizer, json.dumps(preprocessing, sort_keys=True).encode()
    return hashlib.sha256(b"".join(hashlib.sha256(part).digest() for part in parts)).hexdigest()


def write(file: IO[bytes], backbone: Backbone, labels: list[str]) -> None:
    """Write a model file. Equal arguments give equal bytes."""
    metadata = {"format": _FORMAT, "backbone": json.dumps(backbone.description, sort_keys=True)}
    if labels:
        metadata["labels"] = json.dumps(labels)
    header: dict[str, Any] = {"__metadata__": metadata}
    end = 0
    tensors = {_GRAPH: backbone.graph, _TOKENIZER: backbone.tokenizer, _WEIGHTS: backbone.weights}
    for name, data in tensors.items():
        if data:
            begin, end = end, end + len(data)
            header[name] = {"dtype": "U8", "shape": [len(data)], "data_offsets": [begin, end]}
    rest = b'",' + json.dumps(header).encode().removeprefix(b'{"__metadata__": {')
    start = len(_CHECKSUM_PREFIX) + _CHECKSUM_DIGITS
    rest += b" " * (-(start + len(rest)) % 8)
    covered = [rest, *tensors.values()]
    length = _LENGTH.pack(start + len(rest))
    file.writelines([length, _CHECKSUM_PREFIX, _checksum(covered), *covered])


def is_damaged(file: IO[bytes]) -> bool:
    """Return whether a file is damaged or outdated. Files of version 0.3 have no checksum."""
    try:
        header, _ = _read_header(file.fileno())
        file.seek(_LENGTH.size)
        if file.read(len(_CHECKSUM_PREFIX)) != _CHECKSUM_PREFIX:
            return bool(header["__metadata__"]["format"] != "gradmill 6")
    except KeyError, TypeError, ValueError, struct.error:
        return True
    return file.read(_CHECKSUM_DIGITS) != _checksum(iter(lambda: file.read(1 << 20), b""))


def read_description(descriptor: int) -> dict[str, Any]:
    """Read only the description of the backbone."""
    with blame_input(_MALFORMED):
        header, _ = _read_header(descriptor)
        return dict(json.loads(header["__metadata__"]["backbone"]))


def read(descriptor: int) -> Backbone:
    """Read the backbone, without moving the file offset, which the parent process shares.

    The parent has verified the checksum.
    """
    with blame_input(_MALFORMED):
        header, data_offset = _read_header(descriptor)

        def tensor(name: str) -> bytes:
            begin, end = header[name]["data_offsets"]
            return _read_range(descriptor, data_offset + begin, end - begin, MAX_GRAPH_BYTES)

        tokenizer = tensor(_TOKENIZER) if _TOKENIZER in header else b""
        return Backbone(read_description(descriptor), tensor(_GRAPH), tokenizer)


def _checksum(parts: Iterable[bytes]) -> bytes:
    crc = 0
    for part in parts:
        crc = zlib.crc32(part, crc)
    return b"%08x" % crc


def _read_header(descriptor: int) -> tuple[dict[str, Any], int]:
    """Return the safetensors header, and the offset at which the data begins."""
    (length,) = _LENGTH.unpack(os.pread(descriptor, _LENGTH.size, 0))
    text = _read_range(descriptor, _LENGTH.size, length, _MAX_HEADER_BYTES)
    return json.loads(text), _LENGTH.size + length


def _read_range(descriptor: int, offset: int, count: int, limit: int) -> bytes:
    if count > min(limit, os.fstat(descriptor).st_size - offset):
        raise ValueError("it is truncated or too large")
    return os.pread(descriptor, count, offset)
