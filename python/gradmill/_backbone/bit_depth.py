"""Converts images with more than 8 bits per sample to 8 bits.

Files rarely declare their range: a 10-bit sensor's values are stored in 16 bits, and floats may be
fractions or temperatures. The range is therefore inferred from the values.
"""

from typing import Any

import numpy as np
from numpy.typing import NDArray
from PIL import Image, ImageFile

from gradmill._errors import InvalidInputError

_SENSOR_RANGES = (1 << 8, 1 << 10, 1 << 12, 1 << 14, 1 << 16)
_MIN_LEVELS = 32  # A standard range that leaves fewer of the 256 levels is not used.


def is_deep_colour(image: ImageFile.ImageFile) -> bool:
    """Return whether Pillow will keep only the high bytes of an image that is not yet loaded."""
    is_wide = any(f";16{order}" in str(tile.args) for tile in image.tile for order in "BLN")
    return is_wide and image.mode in ("RGB", "RGBA")


def reduce_depth(image: Image.Image, deep_colour: bool) -> tuple[Image.Image, str]:
    """Return an image that Pillow can convert to RGB, and a warning or an empty string."""
    if deep_colour:
        if np.asarray(image)[..., :3].max() >= 64:  # More than 14 bits are in use.
            return image, ""
        raise InvalidInputError("the image is too dark for 16-bit colour", "pixel_range")
    if not image.mode.startswith(("I", "F")):
        return image, ""

    values, is_16_bit = np.asarray(image), image.mode.startswith("I;16")
    black, width = _infer_range(*_value_range(values), image.mode == "F")
    if (black, width) == (0, 1 << 16 if is_16_bit else 1 << 8):
        return Image.fromarray((values >> 8).astype(np.uint8)) if is_16_bit else image, ""
    if not np.isfinite(width):
        raise InvalidInputError("the image has values that are not finite", "pixel_range")
    levels = np.subtract(values, black, dtype=np.float64)
    levels *= 256 / width
    return Image.fromarray(levels.clip(0, 255, out=levels).astype(np.uint8)), "rescaled"


def _value_range(values: NDArray[Any]) -> tuple[float, float]:
    """Return the extreme values, without hot pixels or no-data markers that would hide the rest."""
    lowest, highest = float(values.min()), float(values.max())
    if not np.isfinite(highest - lowest):
        return lowest, highest
    low, high = map(float, np.percentile(values, [0.5, 99.5], method="nearest"))
    return (low, high) if 0 < _MIN_LEVELS * (high - low) < highest - lowest else (lowest, highest)


def _infer_range(lowest: float, highest: float, is_float: bool) -> tuple[float, float]:
    """Return the start and width of the smallest standard range that fits, or of the values."""
    fitting = [1] if is_float and highest <= 1 else [r for r in _SENSOR_RANGES if highest < r]
    spread = highest - lowest
    if fitting and lowest >= 0 and (spread == 0 or spread * 256 / fitting[0] >= _MIN_LEVELS):
        return 0, fitting[0]
    return lowest, spread or 1
