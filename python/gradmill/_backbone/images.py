"""Decodes untrusted images and prepares them for a network."""

import io
import warnings
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray
from PIL import Image, ImageOps, UnidentifiedImageError

from gradmill._errors import InvalidInputError, blame_input

_FORMATS = ("JPEG", "PNG", "GIF", "BMP", "WEBP", "TIFF")
_MAX_PIXELS = 100_000_000
_TOO_LARGE = f"the image exceeds the limit of {_MAX_PIXELS // 1_000_000} megapixels"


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

    def __call__(self, item: bytes) -> NDArray[np.float32]:
        """Convert an image file to a tensor of shape [1, 3, height, width]."""
        image = decode(item)
        image = image.resize(self._resized(image), Image.Resampling[self.interpolation.upper()])
        height, width = self.crop
        left, top = self._half(image.width - width), self._half(image.height - height)
        cropped = np.asarray(image.crop((left, top, left + width, top + height)))
        pixels = cropped.transpose(2, 0, 1).astype(np.float32, order="C")
        pixels *= np.float32(self.scale)
        pixels -= np.array(self.mean, np.float32).reshape(-1, 1, 1)
        pixels /= np.array(self.deviation, np.float32).reshape(-1, 1, 1)
        return pixels[np.newaxis]

    def _resized(self, image: Image.Image) -> tuple[int, int]:
        if len(self.resize) == 2:
            return self.resize[1], self.resize[0]
        width, height = (side * self.resize[0] // min(image.size) for side in image.size)
        if width * height > _MAX_PIXELS:
            raise InvalidInputError("the image is too narrow to be resized", "too_large")
        return width, height

    def _half(self, margin: int) -> int:
        return round(margin / 2) if self.round_crop else margin // 2


def decode(item: bytes, draft_size: int | None = None) -> Image.Image:
    """Return the first frame of an image file: upright, in RGB, and white where transparent.

    With `draft_size`, a JPEG image is decoded faster, at a reduced size of at least that much.
    """
    if not item:
        raise InvalidInputError("the image file is empty")
    # Pillow warns about harmless defects of metadata, which would flood the parent's log.
    with blame_input("the image is corrupt"), warnings.catch_warnings(action="ignore"):
        try:
            image = Image.open(io.BytesIO(item), formats=_FORMATS)
        except UnidentifiedImageError:
            raise InvalidInputError("not a JPEG, PNG, WebP, GIF, BMP or TIFF image") from None
        except Image.DecompressionBombError:
            raise InvalidInputError(_TOO_LARGE, "too_large") from None
        if image.width * image.height > _MAX_PIXELS:
            raise InvalidInputError(_TOO_LARGE, "too_large")
        if draft_size:
            image.draft(None, (draft_size, draft_size))
        image.load()
        ImageOps.exif_transpose(image, in_place=True)
        return _to_rgb(image)


def thumbnail(item: bytes, size: int) -> bytes:
    """Return a JPEG image whose sides have at most `size` pixels."""
    image = decode(item, draft_size=2 * size)
    image.thumbnail((size, size))
    output = io.BytesIO()
    image.save(output, "JPEG", quality=85)
    return output.getvalue()


def _to_rgb(image: Image.Image) -> Image.Image:
    if image.mode.startswith("I;16"):  # Pillow would clip these values instead of scaling them.
        image = Image.fromarray((np.asarray(image) >> 8).astype(np.uint8))
    if image.has_transparency_data:
        image = Image.alpha_composite(Image.new("RGBA", image.size, "white"), image.convert("RGBA"))
    return image if image.mode == "RGB" else image.convert("RGB")
