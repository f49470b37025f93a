"""Reads lists of images or texts, without importing Pillow."""

import io
import os
import sys
from collections.abc import Sequence
from typing import Any

from gradmill import _core
from gradmill._columns import format_object
from gradmill._image_arrays import check_batch_shape, encode_array

_PNG_MODES = {"1", "L", "LA", "I;16", "P", "RGB", "RGBA"}
_TIFF_MODES = {"F", "I", "I;16B", "I;16L"}  # A conversion to RGB would clip their values.
_ORIENTATION_TAG = 274


def is_item_list(X: Any) -> bool:
    """Return whether `X` is a one-dimensional collection of images or texts, and not a table."""
    return (isinstance(X, Sequence) or _dimensions(X) == 1) and any(map(_is_item, X))


def has_image_arrays(X: Any) -> bool:
    """Return whether the elements of `X` are arrays with more dimensions than a table's rows."""
    is_list = isinstance(X, Sequence) or _dimensions(X) == 1
    return any(_dimensions(value) > 1 for value in X) if is_list else _dimensions(X) > 2


def read_items(X: Any, kind: _core.ModelInput) -> list[_core.InputItem]:
    """Convert images or, for any other kind of model, texts. Files are read later, on demand."""
    is_image = kind == _core.ModelInput.image
    if is_image and _dimensions(X) > 1:
        check_batch_shape(tuple(X.shape))
    elif _is_item(X) or _dimensions(X) > 1:
        expected = "paths, bytes, PIL images or arrays" if is_image else "strings"
        raise TypeError(f"X must be a list of {expected}, not {type(X).__name__}")
    return list(map(_image_item if is_image else _text_item, X))


def _dimensions(value: Any) -> int:
    return len(getattr(value, "shape", ()))


def _is_item(value: Any) -> bool:
    return isinstance(value, (str, bytes, os.PathLike)) or _is_pil_image(value)


def _is_pil_image(value: Any) -> bool:
    module = sys.modules.get("PIL.Image")
    return module is not None and isinstance(value, module.Image)


def _image_item(image: Any) -> _core.InputItem:
    if isinstance(image, (str, os.PathLike)):
        os.stat(image)  # Raises the OSError that Python users expect.
        return _core.InputItem.of_file(image)
    if isinstance(image, bytes):
        return _core.InputItem.of_bytes(image)
    if _dimensions(image) > 0:
        return _core.InputItem.of_bytes(encode_array(image))
    if not _is_pil_image(image):
        raise TypeError(
            f"an image must be a path, bytes, a PIL image or an array, not {type(image).__name__}"
        )
    # Lossless and with the EXIF rotation, so that an image gives the same result as its file.
    file = io.BytesIO()
    if image.mode in _TIFF_MODES:
        image.load()  # Loading a TIFF file applies its rotation and removes the tag.
        rotation = {_ORIENTATION_TAG: image.getexif().get(_ORIENTATION_TAG, 1)}
        image.save(file, "TIFF", tiffinfo=rotation)
    else:
        pixels = image if image.mode in _PNG_MODES else image.convert("RGB")
        pixels.save(file, "PNG", compress_level=1, exif=image.getexif())
    return _core.InputItem.of_bytes(file.getvalue())


def _text_item(text: Any) -> _core.InputItem:
    # As in a table, a missing value is an empty text.
    if not isinstance(text, str) and format_object(text):
        raise TypeError(f"a text must be a string, not {type(text).__name__}")
    return _core.InputItem.of_bytes(text.encode() if isinstance(text, str) else b"")
