"""Image classifiers as single ONNX graphs, run with the example in the documentation."""

import json
import re
import shutil
from pathlib import Path

import numpy as np
import onnx
import pytest
from harness import Deployment
from onnx import TensorProto, helper, numpy_helper
from servers.process import http_request

import gradmill
import tiny_networks as tiny
from gradmill._backbone import model_file

ROOT = Path(__file__).resolve().parents[2]
GUIDE = (ROOT / "docs/how-to/predict.md").read_text()
EXAMPLE = re.search(r"### Image classifiers.*?```python\n(.*?)```", GUIDE, re.DOTALL)[1]


@pytest.fixture(autouse=True)
def place(monkeypatch):
    with Deployment() as deployment:
        monkeypatch.chdir(deployment.directory)
        deployment.environment["GRADMILL_CACHE"] = str(deployment.directory / "cache")
        tiny.image_model("vision.safetensors")
        tiny.image_folders("photos", 6)
        for seed in 0, 1:  # Wrong labels keep the probabilities away from 0 and 1.
            shutil.move(f"photos/red/{seed}.png", f"photos/blue/red{seed}.png")
        yield deployment


def check_export(path):
    """Compare the export of a model file with gradmill, and return the predicted labels."""
    model = gradmill.load(path)
    model.save("flowers.onnx")
    onnx.checker.check_model("flowers.onnx", full_check=True)
    labels = []
    for colour in tiny.COLOURS:
        Path("photo.jpg").write_bytes(tiny.image_bytes(colour, 99, "JPEG"))
        result = {}
        exec(EXAMPLE, result)
        actual = dict(zip(result["labels"], result["probabilities"][0], strict=True))
        expected = dict(zip(model.classes_, model.predict_proba(["photo.jpg"])[0], strict=True))
        assert actual == pytest.approx(expected, rel=1e-3)
        assert result["label"].tolist() == model.predict(["photo.jpg"]).tolist()
        labels += result["label"].tolist()
    return labels


def train(place, output):
    place.client("train", "photos", "--backbone", "vision", "--output", output, at="")


def write_token_backbone(opset, **settings):
    """Replace the backbone's graph with one that has a subgraph, and names that exports use too."""

    def value(name, shape):
        return helper.make_tensor_value_info(name, TensorProto.FLOAT, shape)

    weights = {
        "mean": np.array([1, 2, 384]),
        "std": np.random.default_rng(0).normal(size=(384, tiny.FEATURES)).astype(np.float32),
        "always": np.array(True),
    }
    shape = [1, 2, tiny.FEATURES]
    product = helper.make_node("MatMul", ["label", "std"], ["features"])
    branch = helper.make_graph([product], "branch", [], [value("features", shape)])
    nodes = [
        helper.make_node("Reshape", ["image", "mean"], ["label"], name="class"),
        helper.make_node(
            "If", ["always"], ["probabilities"], then_branch=branch, else_branch=branch
        ),
    ]
    tensors = [numpy_helper.from_array(array, name) for name, array in weights.items()]
    inputs = [value("std", weights["std"].shape), value("image", [1, 3, 16, 16])]
    graph = helper.make_graph(nodes, "tokens", inputs, [value("probabilities", shape)], tensors)
    model = helper.make_model(graph, ir_version=10, opset_imports=[helper.make_opsetid("", opset)])
    with open("vision.safetensors", "rb") as file:
        description = model_file.read_description(file.fileno()) | {"classes": 0}
    description["preprocessing"].update(settings, features_output="probabilities", logits_output="")
    with open("vision.safetensors", "wb") as file:
        model_file.write(file, model_file.Backbone(description, model.SerializeToString()), [])


def test_an_imported_classifier():
    assert check_export("vision.safetensors") == tiny.COLOURS


def test_a_head_of_version_0_3():
    check_export(ROOT / "tests/data/models-0.3/images-head.safetensors")


@pytest.mark.parametrize(
    ("opset", "pooling", "normalize"), [(7, "mean", True), (17, "first", False), (22, "mean", True)]
)
def test_a_head_on_pooled_features(place, opset, pooling, normalize):
    write_token_backbone(opset, pooling=pooling, normalize=normalize)
    train(place, "head.safetensors")
    check_export("head.safetensors")


def test_the_label_follows_a_tuned_decision(place):
    train(place, "head.safetensors")
    with open("head.safetensors", "rb") as file:
        header, data = json.loads(file.read(int.from_bytes(file.read(8), "little"))), file.read()
    # That format has no checksum.
    header["__metadata__"] |= {"class_factors": "[1e-20,1,1e-20]", "format": "gradmill 6"}
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8)
    Path("tuned.safetensors").write_bytes(len(text).to_bytes(8, "little") + text + data)
    assert check_export("tuned.safetensors") == ["green"] * 3


def test_all_interfaces_export_the_same_graph(place):
    train(place, "head.safetensors")
    check_export("head.safetensors")
    train(place, "trained.onnx")
    assert onnx.load("trained.onnx").graph == onnx.load("flowers.onnx").graph

    port = place.add_coordinator().http_port
    place.client("model", "import", "head.safetensors", "--model", "m")
    place.client("model", "export", "m", "--output", "exported.onnx")
    expected = Path("flowers.onnx").read_bytes()
    assert Path("exported.onnx").read_bytes() == expected
    assert http_request(port, "/api/v1/models/m/file?format=onnx") == (200, expected)
