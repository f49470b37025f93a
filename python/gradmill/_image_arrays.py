"""Encodes arrays of pixels as PNG files. A cluster's client does not need Pillow for this."""

import struct
import zlib
from typing import Any

import numpy as np
from numpy.typing import NDArray

_PNG_COLOUR_TYPES = {1: 0, 3: 2, 4: 6}  # By the number of channels.


def check_batch_shape(shape: tuple[int, ...]) -> None:
    """Raise `ValueError` unless the first axis of an array clearly counts images."""
    if len(shape) not in (3, 4):
        raise ValueError(
            "an array of images must have the shape (n, height, width) or (n, height, width, "
            f"channels), not {shape}; reshape flattened images, and put a single image in a list"
        )
    if len(shape) == 3 and shape[2] in _PNG_COLOUR_TYPES:
        raise ValueError(
            f"the shape {shape} is ambiguous; pass [X] for a single image, "
            f"or list(X) for {shape[0]} greyscale images"
        )


def encode_array(image: Any) -> bytes:
    """Return the PNG file of a greyscale, RGB or RGBA image. Floats are rounded to 8 bits."""
    pixels = np.asarray(image)
    channels = pixels.shape[2] if pixels.ndim == 3 else 1
    if pixels.ndim not in (2, 3) or channels not in _PNG_COLOUR_TYPES or pixels.size == 0:
        raise ValueError(
            "an image must have the shape (height, width) or (height, width, channels), "
            f"with 1, 3 or 4 channels last, not {pixels.shape}"
        )
    height, width = pixels.shape[:2]
    rows = np.zeros((height, 1 + width * channels), np.uint8)  # Each row starts with filter type 0.
    rows[:, 1:] = _to_bytes(pixels).reshape(height, -1)
    header = struct.pack(">IIBBxxx", width, height, 8, _PNG_COLOUR_TYPES[channels])
    chunks = b"IHDR" + header, b"IDAT" + zlib.compress(rows.tobytes(), 1), b"IEND"
    return b"\x89PNG\r\n\x1a\n" + b"".join(
        (len(chunk) - 4).to_bytes(4) + chunk + zlib.crc32(chunk).to_bytes(4) for chunk in chunks
    )


def _to_bytes(pixels: NDArray[Any]) -> NDArray[Any]:
    if pixels.dtype == np.uint8:
        return pixels
    if pixels.dtype.kind != "f":
        raise TypeError(
            f"pixels must be uint8 or floats from 0 to 1, not {pixels.dtype}; "
            "divide them by the value of white"
        )
    levels: NDArray[Any] = np.rint(pixels.astype(np.float64) * 255)
    if not (levels.min() >= 0 and levels.max() <= 255):
        raise ValueError(
            "float pixels must be from 0 to 1, "
            f"but one image ranges from {pixels.min():g} to {pixels.max():g}; "
            "divide them by the value of white, such as 255, and do not standardise them"
        )
    return levels.astype(np.uint8)
