"""The worker process: its operations, hostile input and its confinement."""

import io
import json
import resource
import subprocess
import sys
from pathlib import Path

import numpy as np
import onnx
import pytest
from PIL import ExifTags, Image

import tiny_networks as tiny
from gradmill._backbone import model_file
from gradmill._errors import InvalidInputError, blame_input
from gradmill.importer.__main__ import import_model
from worker_client import Worker

RED = tiny.image_bytes("red")


@pytest.fixture(scope="module")
def worker():
    with Worker() as process:
        yield process


@pytest.fixture
def images(worker, tmp_path):
    loaded = worker.load(tiny.image_model(tmp_path / "model"))
    assert loaded == {"input": "image", "features": 8, "classes": 3}
    return worker


def edited_model(directory, edit):
    """Return an image model whose first tensor was changed after the importer's checks."""
    path = tiny.image_model(directory / "edited")
    with path.open("rb") as file:
        backbone = model_file.read(file.fileno())
    graph = onnx.load_from_string(backbone.graph)
    edit(graph.graph.initializer[0])
    backbone.graph = graph.SerializeToString()
    with path.open("wb") as file:
        model_file.write(file, backbone, tiny.COLOURS)
    return path


def test_two_workers_agree_and_exit_with_their_parent(images, tmp_path):
    hello = images.request("hello").header
    assert hello["capabilities"] == ["pretrained"]
    assert hello["runtime"].startswith("onnxruntime ")
    with Worker(tmp_path / "model") as other:
        assert other.request("hello").header == hello
        assert other.embed(RED).tobytes() == images.embed(RED).tobytes()
        other.channel.close()
        assert other.process.wait(60) == 0


def test_a_lack_of_memory_is_not_blamed_on_the_input(tmp_path):
    image = Image.new("RGB", (2000, 2000))
    with Worker(tiny.image_model(tmp_path / "model")) as small:
        pages = int(Path(f"/proc/{small.process.pid}/statm").read_text().split()[5])
        # The pixels fit, but not the libraries' own buffers, which they report as corrupt data.
        limit = pages * resource.getpagesize() + (22 << 20)
        resource.prlimit(small.process.pid, resource.RLIMIT_DATA, (limit, limit))
        for name in "JPEG", "WEBP":
            file = io.BytesIO()
            image.save(file, name, progressive=True, subsampling=0, method=0)
            assert small.request("embed", file.getvalue()).header["kind"] == "memory"
    with pytest.raises(InvalidInputError, match="more than 2 GiB"), blame_input("a bomb"):
        bytearray(1 << 60)


def test_without_the_extra():
    with Worker(python_options=["-S"]) as bare:
        assert bare.request("hello").header["capabilities"] == []
        assert bare.request("hello").header["finetune_runtime"] == ""
        response = bare.request("thumbnail", RED).header
    assert response["kind"] == "unavailable"
    assert "scripts/install --extras pretrained" in response["error"]


@pytest.mark.parametrize("format", ["JPEG", "PNG", "WEBP", "GIF", "BMP", "TIFF", "AVIF"])
def test_formats(images, format):
    for index, colour in enumerate(tiny.COLOURS):
        probabilities = images.classify(tiny.image_bytes(colour, format=format))
        assert probabilities.argmax() == index
        assert probabilities.sum() == pytest.approx(1)


def test_heic_photographs(images):
    heif = pytest.importorskip("pillow_heif", reason="heic.sh installs the plugin")
    assert heif.__version__ in images.request("hello").header["runtime"]

    def encode(pixels, mode="RGB", **options):
        output = io.BytesIO()
        heif.encode(mode, pixels.shape[1::-1], pixels.tobytes(), output, **options)
        return output.getvalue()

    pixels = np.full((128, 256, 3), (200, 30, 30), np.uint8)
    expected = images.embed(tiny.encode(Image.fromarray(pixels)))
    exif = Image.Exif()
    exif[ExifTags.Base.Orientation] = 6
    portrait = encode(pixels, exif=exif.tobytes(), tile_size=64)
    ten_bits = encode(pixels.astype(np.uint16) * 257, "RGB;16")
    assert "error" in images.request("thumbnail", portrait[:-50], size=64).header
    for photo, size in (portrait, (32, 64)), (ten_bits, (64, 32)):
        np.testing.assert_allclose(images.embed(photo), expected, atol=0.1)
        thumbnail = images.request("thumbnail", photo, size=64).payload
        assert Image.open(io.BytesIO(thumbnail)).size == size


@pytest.mark.parametrize(
    ("mode", "value", "format", "rgb"),
    [
        ("L", 100, "JPEG", (100, 100, 100)),
        ("I;16", 100 * 257, "PNG", (100, 100, 100)),
        ("CMYK", (0, 255, 255, 0), "JPEG", (255, 0, 0)),
        ("RGBA", (0, 0, 255, 128), "PNG", (127, 127, 255)),
        ("LA", (0, 0), "PNG", (255, 255, 255)),
    ],
)
def test_colour_modes(images, mode, value, format, rgb):
    features = images.embed(tiny.encode(Image.new(mode, (20, 30), value), format))
    assert features[:3] == pytest.approx(np.array(rgb) / 127.5 - 1, abs=0.02)


def ramp(dtype, lowest, highest):
    values = np.tile(np.linspace(lowest, highest, 64)[:, None], 64)
    return tiny.encode(Image.fromarray(values.astype(dtype)), "TIFF")


@pytest.mark.parametrize(
    "values",
    [
        ("u2", 0, 1023),
        (">u2", 0, 4095),
        ("u2", 29_000, 30_000),
        ("i4", -1000, 3000),
        ("f4", 0, 1),
        ("f4", -1, 1),
        ("f4", 0, 1e-6),
    ],
)
def test_deep_images_keep_their_contrast(images, values):
    assert images.embed(ramp(*values)) == pytest.approx(images.embed(ramp("u1", 0, 255)), abs=0.03)
    assert images.request("embed", ramp(*values)).header == {"warning": "rescaled"}


def test_deep_images_that_cannot_be_converted(images):
    for item in ramp("f4", 0, np.nan), tiny.deep_colour_png(1023):
        assert images.request("embed", item).header["reason"] == "pixel_range"
    assert images.request("embed", tiny.deep_colour_png(40_000)).header == {}


def test_a_jpeg_image_of_108_megapixels(images):
    photo = tiny.encode(Image.new("L", (12_000, 9_000), 255), "JPEG")
    assert images.embed(photo)[:3] == pytest.approx(1)


def test_the_default_prompt_precedes_each_text(worker, tmp_path):
    source = tiny.text_source(tmp_path / "source", classes=False)
    worker.load(import_model(str(source), tmp_path / "plain"))
    expected = worker.embed(b"this is good")
    settings = {"prompts": {"other": "we ", "query": "this is "}, "default_prompt_name": "query"}
    (source / "config_sentence_transformers.json").write_text(json.dumps(settings))
    worker.load(import_model(str(source), tmp_path / "prompted"))
    assert np.array_equal(worker.embed(b"good"), expected)


def test_exif_rotation(images):
    upright = Image.linear_gradient("L").resize((40, 80))
    stored = upright.transpose(Image.Transpose.ROTATE_90)
    exif = Image.Exif()
    exif[ExifTags.Base.Orientation] = 6
    tagged = tiny.encode(stored, exif=exif)
    assert np.array_equal(images.embed(tagged), images.embed(tiny.encode(upright)))
    assert not np.allclose(images.embed(tagged), images.embed(tiny.encode(stored)))
    thumbnail = Image.open(io.BytesIO(images.request("thumbnail", tagged, size=20).payload))
    assert (thumbnail.format, thumbnail.size) == ("JPEG", (10, 20))


def test_a_bad_image_fails_alone(images):
    items = tiny.bad_images() | {
        "large.png": tiny.oversized_png(10_001),
        "narrow.png": tiny.encode(Image.new("1", (400_000, 1))),
        "script.eps": tiny.encode(Image.new("L", (8, 8)), "EPS"),
    }
    for name, item in items.items():
        response = images.request("classify", item).header
        reason = "too_large" if name.endswith(".png") else ""
        assert (response["kind"], response["reason"]) == ("invalid", reason), name
        assert images.classify(RED).argmax() == 0


def test_item_by_descriptor(images, tmp_path):
    (tmp_path / "red").write_bytes(RED)
    with open(tmp_path / "red", "rb") as file:
        response = images.request("embed", descriptor=file.fileno())
    assert response.payload == images.embed(RED).tobytes()


def test_text(worker, tmp_path):
    worker.load(tiny.text_model(tmp_path / "model"))
    assert worker.classify(b"We LOVE you")[1] == pytest.approx(1 / (1 + np.exp(-16 / 4)))
    assert worker.classify(b"").tolist() == [0.5, 0.5]
    assert worker.classify(b"bad " * tiny.MAX_TOKENS + b"good " * 1_000_000).argmax() == 0
    assert "UTF-8" in worker.request("classify", b"\xff").header["error"]

    worker.load(tiny.text_model(tmp_path / "encoder", classes=False))
    assert np.linalg.norm(worker.embed(b"good film")) == pytest.approx(1)
    assert "no classes" in worker.request("classify", b"good").header["error"]


def test_a_failed_load_leaves_no_model(images, tmp_path):
    (tmp_path / "cut").write_bytes((tmp_path / "model").read_bytes()[:-1])
    assert "truncated" in images.load(tmp_path / "cut")["error"]
    assert "no model" in images.request("classify", RED).header["error"]


def test_output_that_is_not_finite(worker, tmp_path):
    def poison(tensor):
        tensor.raw_data = np.full(tensor.dims, np.nan, np.float32).tobytes()

    worker.load(edited_model(tmp_path, poison))
    assert worker.request("embed", RED).header["reason"] == "not_finite"


def test_a_model_cannot_refer_to_other_files(worker, tmp_path):
    def redirect(tensor):  # To a file below the working directory that the sandbox allows.
        onnx.external_data_helper.set_external_data(tensor, "python/gradmill/__init__.py", 0, 64)
        tensor.ClearField("raw_data")

    assert worker.load(edited_model(tmp_path, redirect))["kind"] == "invalid"


ATTEMPT = """
import json, mmap, os, socket, sys
from gradmill.worker.sandbox import confine

def succeeds():
    try:
        exec(sys.argv[1])
    except OSError:
        return False
    return True

parent = os.getppid()
print(json.dumps([succeeds(), confine(), succeeds()]))
"""


@pytest.mark.parametrize(
    ("mechanism", "statement"),
    [
        ("limits", "[mmap.mmap(-1, 1 << 30, mmap.MAP_PRIVATE) for _ in range(5)]"),
        ("landlock", "open('node.key')"),
        ("landlock", "open(f'/proc/{parent}/environ')"),
        ("seccomp", "open('node.key', 'a')"),
        ("seccomp", "os.chmod('node.key', 0o644)"),
        ("seccomp", "socket.socket(socket.AF_INET, socket.SOCK_DGRAM)"),
        ("seccomp", "socket.socket(socket.AF_UNIX)"),
        ("seccomp", "os.kill(parent, 0)"),
        ("seccomp", "os.waitpid(os.fork() or os._exit(0), 0)"),
    ],
)
def test_confinement(tmp_path, mechanism, statement):
    (tmp_path / "node.key").write_text("secret")
    output = subprocess.check_output([sys.executable, "-P", "-c", ATTEMPT, statement], cwd=tmp_path)
    before, applied, after = json.loads(output)
    if mechanism == "landlock" and mechanism not in applied:
        pytest.skip("the kernel has no Landlock")
    assert (before, after) == (True, False)
