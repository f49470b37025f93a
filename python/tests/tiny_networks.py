"""Tiny ONNX networks with known behaviour, and images for them.

The image network recognises the dominant colour. The text network counts positive and negative
words. Both have 8 features. `python tiny_networks.py DIRECTORY` writes everything for other tests.
"""

import io
import json
import struct
import sys
import tempfile
import zlib
from pathlib import Path

import numpy as np
import onnx
from onnx import TensorProto, helper, numpy_helper
from PIL import Image

FEATURES = 8
COLOURS = ["red", "green", "blue"]
SENTIMENTS = {"bad": -1, "hate": -1, "awful": -1, "good": 1, "love": 1, "great": 1}
WORDS = ["[UNK]", "[CLS]", *SENTIMENTS, "we", "you", "it", "this", "is", "a", "the", "film"]
MAX_TOKENS = 32


def image_source(directory, classes=True):
    """Write a directory in the layout of transformers. Without `classes`, it holds an encoder."""
    projection = np.hstack([np.eye(3), np.random.default_rng(0).normal(size=(3, FEATURES - 3))])
    # The weights grow downwards, so that the features depend on the image's orientation.
    weights = {"rows": np.linspace(0.5, 1.5, 16).reshape(16, 1), "projection": projection}
    nodes = [
        helper.make_node("Mul", ["pixel_values", "rows"], ["weighted"]),
        helper.make_node("ReduceMean", ["weighted"], ["colour"], axes=[2, 3], keepdims=0),
        helper.make_node("MatMul", ["colour", "projection"], ["pooler_output"]),
    ]
    config = {"model_type": "tiny", "architectures": ["TinyModel"]}
    if classes:
        weights["head"] = 4 * np.eye(FEATURES, 3)
        nodes.append(helper.make_node("Gemm", ["pooler_output", "head"], ["logits"]))
        config.update(
            architectures=["TinyForImageClassification"], id2label=dict(enumerate(COLOURS))
        )
    pixels = helper.make_tensor_value_info("pixel_values", TensorProto.FLOAT, ["n", 3, 16, 16])
    directory = _write_source(directory, config, pixels, nodes, weights)
    processor = {
        "image_processor_type": "BitImageProcessor",
        "size": {"shortest_edge": 18},
        "crop_size": {"height": 16, "width": 16},
        "image_mean": [0.5] * 3,
        "image_std": [0.5] * 3,
    }
    (directory / "preprocessor_config.json").write_text(json.dumps(processor))
    return directory


def text_source(directory, classes=True):
    """Write a directory in the layout of transformers. Without `classes`, it holds an encoder."""
    table = np.random.default_rng(0).normal(scale=0.2, size=(len(WORDS), FEATURES))
    table[:, 0] = [SENTIMENTS.get(word, 0) for word in WORDS]
    weights = {"table": table}
    nodes = [helper.make_node("Gather", ["table", "input_ids"], ["last_hidden_state"])]
    config = {
        "model_type": "tiny",
        "architectures": ["TinyModel"],
        "max_position_embeddings": MAX_TOKENS,
    }
    if classes:
        weights["head"] = np.eye(FEATURES, 1) * [-8, 8]
        nodes += [
            helper.make_node("ReduceMean", ["last_hidden_state"], ["mean"], axes=[1], keepdims=0),
            helper.make_node("Gemm", ["mean", "head"], ["logits"]),
        ]
        config.update(
            architectures=["TinyForSequenceClassification"], id2label={0: "NEGATIVE", 1: "POSITIVE"}
        )
    tokens = helper.make_tensor_value_info("input_ids", TensorProto.INT64, ["n", "tokens"])
    directory = _write_source(directory, config, tokens, nodes, weights)
    (directory / "tokenizer.json").write_text(json.dumps(_tokenizer()))
    return directory


def image_model(path, classes=True):
    return _import(image_source, path, classes)


def text_model(path, classes=True):
    return _import(text_source, path, classes)


def encode(image, format="PNG", **options):
    output = io.BytesIO()
    image.save(output, format, **options)
    return output.getvalue()


def image_bytes(colour, seed=0, format="PNG"):
    """Return a noisy image file in which one of COLOURS dominates."""
    random = np.random.default_rng(seed)
    pixels = random.integers(0, 60, (24, 32, 3), np.uint8) + random.integers(0, 40, 3, np.uint8)
    pixels[..., COLOURS.index(colour)] += 150
    return encode(Image.fromarray(pixels), format)


def image_folders(directory, per_class):
    for colour in COLOURS:
        Path(directory, colour).mkdir(parents=True, exist_ok=True)
        for seed in range(per_class):
            Path(directory, colour, f"{seed}.png").write_bytes(image_bytes(colour, seed))
    return Path(directory)


def oversized_png(side):
    """Return a valid, black PNG file of `side` x `side` pixels, without allocating them."""
    compressor, row = zlib.compressobj(1), bytes(1 + (side + 7) // 8)
    pixels = b"".join(compressor.compress(row) for _ in range(side)) + compressor.flush()
    return _png(side, 1, 0, pixels)


def deep_colour_png(value):
    """Return a grey pixel in 16-bit RGB, which Pillow cannot write."""
    return _png(1, 16, 2, zlib.compress(struct.pack(">B3H", 0, value, value, value)))


def _png(side, bits, colour_type, pixels):
    def chunk(data):
        return struct.pack(">I", len(data) - 4) + data + struct.pack(">I", zlib.crc32(data))

    header = struct.pack(">IIBBBBB", side, side, bits, colour_type, 0, 0, 0)
    return b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR" + header) + chunk(b"IDAT" + pixels) + chunk(b"IEND")


def bad_images():
    return {
        "empty.jpg": b"",
        "corrupt.jpg": b"This is not an image.",
        "truncated.jpg": image_bytes("red", format="JPEG")[:-100],
        "huge.png": oversized_png(30_000),
    }


def _tokenizer():
    """Return a tokenizer.json in the hub's format, which every version of tokenizers reads."""
    start, text = {"SpecialToken": {"id": "[CLS]", "type_id": 0}}, {"id": "A", "type_id": 0}
    return {
        "version": "1.0",
        "added_tokens": [],
        "normalizer": {"type": "Lowercase"},
        "pre_tokenizer": {"type": "Whitespace"},
        "model": {
            "type": "WordLevel",
            "vocab": {word: index for index, word in enumerate(WORDS)},
            "unk_token": "[UNK]",
        },
        "post_processor": {
            "type": "TemplateProcessing",
            "single": [start, {"Sequence": text}],
            "pair": [start, {"Sequence": text}, {"Sequence": {"id": "B", "type_id": 1}}],
            "special_tokens": {"[CLS]": {"id": "[CLS]", "ids": [1], "tokens": ["[CLS]"]}},
        },
        # As in MiniLM's file; gradmill must not pad.
        "padding": {
            "strategy": {"Fixed": MAX_TOKENS},
            "direction": "Right",
            "pad_id": 0,
            "pad_type_id": 0,
            "pad_token": "[UNK]",
        },
    }


def _write_source(directory, config, graph_input, nodes, weights):
    directory = Path(directory)
    directory.mkdir(parents=True, exist_ok=True)
    tensors = [numpy_helper.from_array(v.astype(np.float32), name) for name, v in weights.items()]
    output = helper.make_tensor_value_info(nodes[-1].output[0], TensorProto.FLOAT, None)
    graph = helper.make_graph(nodes, "tiny", [graph_input], [output], tensors)
    model = helper.make_model(graph, ir_version=8, opset_imports=[helper.make_opsetid("", 17)])
    onnx.save(model, directory / "model.onnx")
    (directory / "config.json").write_text(json.dumps(config))
    return directory


def _import(write_source, path, classes):
    from gradmill.importer.__main__ import import_model

    with tempfile.TemporaryDirectory() as directory:
        return import_model(str(write_source(Path(directory, "tiny"), classes)), Path(path))


def _write_all(directory):
    for kind, write_source in ("image", image_source), ("text", text_source):
        write_source(directory / f"{kind}-source")
        _import(write_source, directory / f"{kind}.safetensors", classes=True)
        _import(write_source, directory / f"{kind}-backbone.safetensors", classes=False)
    image_folders(directory / "images", 10)
    (directory / "bad").mkdir(exist_ok=True)
    for name, data in bad_images().items():
        (directory / "bad" / name).write_bytes(data)


if __name__ == "__main__":
    sys.dont_write_bytecode = True
    sys.path.append(str(Path(__file__).resolve().parents[1]))
    _write_all(Path(sys.argv[1]))
