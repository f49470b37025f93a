"""IDX files as images, with a tiny frozen backbone."""

import gzip
import struct

import numpy as np
import pytest
from PIL import Image

from test_options import Interfaces

LABELS = np.uint8([3, 10] * 12)
# The width is not a multiple of 4, so BMP rows need padding.
PIXELS = np.random.default_rng(0).integers(0, 50, (24, 9, 7), np.uint8) + 20 * LABELS[:, None, None]
OPTIONS = "--backbone image --members 2 --epochs 40 --learning-rate 0.02"
TRAIN, TEST = "digits/train-images-idx3-ubyte", "digits/t10k-images-idx3-ubyte.gz"


def idx(array, shape=None):
    return (
        struct.pack(f">2xBB{array.ndim}I", 8, array.ndim, *shape or array.shape) + array.tobytes()
    )


@pytest.fixture
def place():
    with Interfaces() as started:
        root = started.directory
        (root / "digits").mkdir()
        (root / TRAIN).write_bytes(idx(PIXELS[4:]))
        (root / TEST).write_bytes(gzip.compress(idx(PIXELS[:4])))
        (root / "digits/train-labels-idx1-ubyte.gz").write_bytes(gzip.compress(idx(LABELS[4:])))
        (root / "digits/t10k-labels-idx1-ubyte").write_bytes(idx(np.uint8([3, 10, 3, 3])))
        yield started


def test_pixels_equal_those_of_an_image_file(place):
    Image.fromarray(PIXELS[3]).save(place.directory / "same.png")
    (place.directory / "digits/t10k-labels-idx1-ubyte").unlink()
    place.text(f"embed image {TEST} same.png --output features.npy")
    features = np.load(place.directory / "features.npy")
    assert (features == features[-1]).all(axis=1).tolist() == [False] * 3 + [True] * 2


def test_local_and_stored_files_train_the_same_model(place):
    log = place.text(f"train digits {OPTIONS}").stderr
    assert "files ignored" in log and "warning: files ignored" not in log
    rows = place.json(f"predict digits.safetensors {TEST}")["predictions"]
    assert [row["label"] for row in rows] == ["3", "10"] * 2
    local = place.json(f"train digits --validation {TEST} {OPTIONS}")
    assert local["validation_error"] == 0.25 and "files_ignored" not in str(local)

    place.serve()
    place.start_node()
    place.json("file put digits digits --recursive")
    options = {"backbone": "colours", "members": 2, "epochs": 40, "learning_rate": 0.02}
    for job in (
        place.rest(options | {"validation_id": f"store:{TEST}"}, "digits/"),
        place.json(f"train store:{TRAIN} --validation store:{TEST} {OPTIONS}"),
    ):
        assert job["parameters_sha256"] == local["parameters_sha256"]
    for data in TEST, f"store:{TEST}":
        assert "0.75" in str(place.json(f"job submit predict --model digits@1 --data {data}"))


def test_malformed_files_are_named(place):
    for content, message in [
        (idx(PIXELS), "one label for each of the 24 images"),
        (idx(PIXELS[4:])[:-1], "bytes"),
        (idx(PIXELS[:0], (20, 0, 7)), "no 8-bit images"),
        (idx(PIXELS, (1 << 31, 1, 1)), "at most"),
    ]:
        (place.directory / TRAIN).write_bytes(content)
        assert message in place.text(f"train digits {OPTIONS}", 2).stderr
    (place.directory / "digits/t10k-labels-idx1-ubyte").unlink()
    assert "no label file" in place.text(f"train {TEST} {OPTIONS}", 2).stderr
