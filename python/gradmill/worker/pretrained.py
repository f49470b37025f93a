"""The operations on pretrained networks, images and text.

An item is the request's payload, or the file behind its descriptor. With ``sizes``, the payload is
a series of texts of those sizes. The libraries are imported on first use, so a worker also starts
without them.
"""

import ctypes
import hashlib
import io
import os
from importlib.metadata import version
from importlib.util import find_spec
from typing import TYPE_CHECKING

from gradmill._backbone import HEIF_PLUGINS, model_file
from gradmill._errors import InvalidInputError
from gradmill._extras import require_extra
from gradmill.worker.frames import Frame

if TYPE_CHECKING:
    from gradmill._backbone.network import Network, Output

_MAX_ITEM_BYTES = 64 << 20
_MAX_THUMBNAIL_SIZE = 1024
_CPU_TYPE_FIELDS = ("vendor_id", "cpu family", "model", "CPU implementer", "CPU part")
_VECTOR_EXTENSIONS = ("sse", "ssse", "avx", "fma", "f16c", "amx", "asimd", "sve", "sme")


class ModelOperations:
    """Holds the one network that a worker has loaded."""

    def __init__(self) -> None:
        self._network: Network | None = None

    def load(self, request: Frame) -> Frame:
        """Replace the network with the backbone of the model file behind the descriptor."""
        require_extra("pretrained", "running a pretrained model")
        from gradmill._backbone.network import Network

        if request.descriptor is None:
            raise InvalidInputError("the request has no model file")
        self._network = None
        self._network = Network(model_file.read(request.descriptor))
        # Loading frees several copies of the weights, which the allocator would otherwise keep.
        ctypes.CDLL(None).malloc_trim(0)
        description = self._network.description
        return Frame({key: description[key] for key in ("input", "features", "classes")})

    def group(self, request: Frame) -> Frame:
        """Return a uint32 for each text. Texts with equal numbers can share a request."""
        return Frame(payload=self._loaded().group(_items_of(request)).tobytes())

    def classify(self, request: Frame) -> Frame:
        """Return each item's class probabilities as float32."""
        return _frame_of(self._loaded().classify_batch(_items_of(request)))

    def embed(self, request: Frame) -> Frame:
        """Return each item's features as float32. With ``whole``, an image is not cropped."""
        whole = bool(request.header.get("whole"))
        return _frame_of(self._loaded().embed_batch(_items_of(request), whole))

    def _loaded(self) -> Network:
        if self._network is None:
            raise RuntimeError("no model is loaded")
        return self._network


def thumbnail(request: Frame) -> Frame:
    """Return the item as a JPEG image whose sides have at most ``size`` pixels."""
    require_extra("pretrained", "creating a thumbnail")
    from gradmill._backbone import images

    size = request.header.get("size", 160)
    if not 1 <= size <= _MAX_THUMBNAIL_SIZE:
        raise InvalidInputError(f"the thumbnail size must be from 1 to {_MAX_THUMBNAIL_SIZE}")
    return Frame(payload=images.thumbnail(_item_of(request), size))


def resize(request: Frame) -> Frame:
    """Return the item as bytes [``size``, ``size``, 3], for training a network."""
    from gradmill._backbone.images import ImageTransform

    transform = ImageTransform.for_training(request.header["size"])
    image, warning = transform.resize_and_crop(_item_of(request))
    return Frame({"warning": warning}, image.tobytes())


def runtime_fingerprint(*packages: str) -> str:
    """Describe the packages and the CPU type, which determine a result's bits. Imports nothing."""
    traits = set()
    with open("/proc/cpuinfo") as lines:
        for line in lines:
            key, _, value = (part.strip() for part in line.partition(":"))
            if key in _CPU_TYPE_FIELDS:
                traits.add(f"{key}={value}")
            elif key in ("flags", "Features"):
                traits.update(flag for flag in value.split() if flag.startswith(_VECTOR_EXTENSIONS))
    cpu = hashlib.sha256(" ".join(sorted(traits)).encode()).hexdigest()[:8]
    names = *packages, *filter(find_spec, HEIF_PLUGINS)
    libraries = (f"{name} {version(name)}" for name in names)
    return f"{', '.join(libraries)}, {os.uname().machine} {cpu}"


def _frame_of(outputs: list[Output]) -> Frame:
    warning = outputs[0].warning  # An item with a warning is alone in its request.
    payload = b"".join(output.values.tobytes() for output in outputs)
    return Frame({"warning": warning} if warning else {}, payload)


def _items_of(request: Frame) -> list[bytes]:
    if "sizes" not in request.header:
        return [_item_of(request)]
    return list(map(io.BytesIO(request.payload).read, request.header["sizes"]))


def _item_of(request: Frame) -> bytes:
    descriptor = request.descriptor
    size = len(request.payload) if descriptor is None else os.fstat(descriptor).st_size
    if size > _MAX_ITEM_BYTES:
        raise InvalidInputError(f"the item exceeds {_MAX_ITEM_BYTES >> 20} MiB", "too_large")
    return request.payload if descriptor is None else os.pread(descriptor, size, 0)
