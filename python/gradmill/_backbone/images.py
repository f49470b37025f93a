"""Decodes untrusted images and prepares them for a network."""

import io
import warnings
from collections.abc import Sequence
from dataclasses import dataclass, replace
from importlib import import_module
from importlib.util import find_spec
from typing import Self

import numpy as np
from numpy.typing import NDArray
from PIL import AvifImagePlugin, Image, ImageFile, ImageOps, UnidentifiedImageError

from gradmill._backbone import HEIF_PLUGINS
from gradmill._backbone.bit_depth import is_deep_colour, reduce_depth
from gradmill._errors import InvalidInputError, blame_input

_FORMATS = ["JPEG", "PNG", "GIF", "BMP", "WEBP", "TIFF", "AVIF"]
_MAX_PIXELS = 100_000_000
_DECODER_BYTES_PER_PIXEL = 12  # A bound on the buffers of a decoding library.
_CORRUPT = "the image is corrupt"
_TOO_LARGE = f"the image exceeds the limit of {_MAX_PIXELS // 1_000_000} megapixels"

# Pillow refuses twice this number: the largest JPEG image that fits when its sides are halved.
Image.MAX_IMAGE_PIXELS = 2 * _MAX_PIXELS
AvifImagePlugin.DEFAULT_MAX_THREADS = 1  # A worker occupies one slot.
for _plugin in filter(find_spec, HEIF_PLUGINS):
    import_module(_plugin).register_heif_opener(decode_threads=1)
    _FORMATS.append("HEIF")


@dataclass(frozen=True)
class ImageTransform:
    """Resizing, a centre crop and normalisation. The defaults are the usual ones for ImageNet."""

    resize: Sequence[int] = (256,)
    """The length of the shorter side, or the height and the width."""
    crop: Sequence[int] = (224, 224)
    """The height and the width of the result."""
    round_crop: bool = True
    """Whether an odd margin is halved to the nearest even number (torchvision) or rounded down."""
    interpolation: str = "bilinear"
    scale: float = 1 / 255
    mean: Sequence[float] = (0.485, 0.456, 0.406)
    deviation: Sequence[float] = (0.229, 0.224, 0.225)

    @classmethod
    def for_training(cls, side: int) -> Self:
        """Return the geometry of the networks that gradmill trains."""
        return cls(resize=(side, side), crop=(side, side), interpolation="bicubic")

    def whole(self) -> Self:
        """Return the transform for trained heads, which keeps the edges.

        Stored heads and cached embeddings depend on its exact result.
        """
        return replace(self, resize=self.crop)

    def resize_and_crop(self, item: bytes) -> tuple[Image.Image, str]:
        """Return the part of an image file that a network sees, with the warning of `decode`."""
        image, warning = decode(item)
        image = image.resize(self._resized(image), Image.Resampling[self.interpolation.upper()])
        height, width = self.crop
        left, top = self._half(image.width - width), self._half(image.height - height)
        return image.crop((left, top, left + width, top + height)), warning

    def __call__(self, item: bytes) -> tuple[NDArray[np.float32], str]:
        """Convert an image file to a tensor [1, 3, height, width], with the warning of `decode`."""
        image, warning = self.resize_and_crop(item)
        pixels = np.asarray(image).transpose(2, 0, 1).astype(np.float32, order="C")
        pixels *= np.float32(self.scale)
        pixels -= np.array(self.mean, np.float32).reshape(-1, 1, 1)
        pixels /= np.array(self.deviation, np.float32).reshape(-1, 1, 1)
        return pixels[np.newaxis], warning

    def _resized(self, image: Image.Image) -> tuple[int, int]:
        if len(self.resize) == 2:
            return self.resize[1], self.resize[0]
        width, height = (side * self.resize[0] // min(image.size) for side in image.size)
        if width * height > _MAX_PIXELS:
            raise InvalidInputError("the image is too narrow to be resized", "too_large")
        return width, height

    def _half(self, margin: int) -> int:
        return round(margin / 2) if self.round_crop else margin // 2


def decode(item: bytes, draft_size: int | None = None) -> tuple[Image.Image, str]:
    """Return the first frame of an image file: upright, in RGB, and white where transparent.

    The second result is the warning of `reduce_depth`.
    With `draft_size`, a JPEG image is decoded faster, at a reduced size of at least that much.
    """
    if not item:
        raise InvalidInputError("the image file is empty")
    # Pillow warns about harmless defects of metadata, which would flood the parent's log.
    with warnings.catch_warnings(action="ignore"):
        image = _open(item, draft_size)
        with blame_input(_CORRUPT, _DECODER_BYTES_PER_PIXEL * image.width * image.height):
            deep_colour = is_deep_colour(image)
            image.load()
            ImageOps.exif_transpose(image, in_place=True)
            reduced, warning = reduce_depth(image, deep_colour)
            return _to_rgb(reduced), warning


def _open(item: bytes, draft_size: int | None) -> ImageFile.ImageFile:
    """Read the header of an image file, and check its size."""
    # libwebp allocates its buffers before it reveals the size.
    pixels = _MAX_PIXELS if item[8:12] == b"WEBP" else 0
    with blame_input(_CORRUPT, _DECODER_BYTES_PER_PIXEL * pixels):
        try:
            image = Image.open(io.BytesIO(item), formats=_FORMATS)
        except UnidentifiedImageError:
            raise InvalidInputError(f"the format is none of {', '.join(_FORMATS)}") from None
        except Image.DecompressionBombError:
            raise InvalidInputError(_TOO_LARGE, "too_large") from None
        if image.format == "HEIF" and _is_truncated_heif(item):
            raise InvalidInputError("the image file is truncated")
        if draft_size:
            image.draft(None, (draft_size, draft_size))
        elif image.width * image.height > _MAX_PIXELS:
            image.draft(None, (image.width // 2, image.height // 2))
        if image.width * image.height > _MAX_PIXELS:
            raise InvalidInputError(_TOO_LARGE, "too_large")
        return image


def thumbnail(item: bytes, size: int) -> bytes:
    """Return a JPEG image whose sides have at most `size` pixels."""
    image, _ = decode(item, draft_size=2 * size)
    image.thumbnail((size, size))
    output = io.BytesIO()
    image.save(output, "JPEG", quality=85)
    return output.getvalue()


def _is_truncated_heif(item: bytes) -> bool:
    """Return whether the file ends within its media box. libheif paints missing tiles green."""
    start = 0
    while size := int.from_bytes(item[start : start + 4]):
        if size == 1:  # A 64-bit size follows the type.
            size = int.from_bytes(item[start + 8 : start + 16])
        if start + size > len(item):
            return item[start + 4 : start + 8] == b"mdat"
        start += max(size, 8)
    return False


def _to_rgb(image: Image.Image) -> Image.Image:
    if image.has_transparency_data:
        image = Image.alpha_composite(Image.new("RGBA", image.size, "white"), image.convert("RGBA"))
    return image if image.mode == "RGB" else image.convert("RGB")
