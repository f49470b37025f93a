"""Importing from disk, without PyTorch. test_real_models.py covers the hub and conversion."""

import json
import os
import shutil
import socket
import sys

import numpy as np
import onnx
import pytest
from safetensors.numpy import load_file, save_file

import tiny_networks as tiny
from gradmill._backbone import model_file
from gradmill._backbone.network import Network
from gradmill._errors import InvalidInputError, UnavailableError
from gradmill.importer import __main__ as importer
from gradmill.importer.assembly import assemble
from worker_client import labels_of, run_importer


@pytest.fixture
def source(tmp_path):
    return tiny.image_source(tmp_path / "source")


def update(path, **fields):
    path.write_text(json.dumps(json.loads(path.read_text()) | fields))


def load(source):
    return Network(assemble(str(source), None)[0])


def test_command_line(source, tmp_path):
    (tmp_path / "labels").write_text("crane\ntree\ncrane\n")
    result = run_importer("--output", tmp_path / "model", "--labels", tmp_path / "labels", source)
    assert (result["input"], result["classes"], result["features"]) == ("image", 3, 8)
    assert labels_of(result["path"]) == ["crane (0)", "tree", "crane (2)"]


def test_only_a_cached_model_works_without_the_hub(tmp_path, monkeypatch):
    (tmp_path / "models").mkdir()
    cached = tiny.text_model(tmp_path / "models/owner%2Fname.safetensors")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        monkeypatch.setenv("HF_ENDPOINT", f"http://127.0.0.1:{closed.getsockname()[1]}")
        monkeypatch.setenv("NO_PROXY", "127.0.0.1")
        monkeypatch.setenv("GRADMILL_CACHE", str(tmp_path))
        assert run_importer("hf:owner/name")["path"] == str(cached)
        assert run_importer("hf:owner/name@other")["kind"] == "unavailable"


def test_the_cache_evicts_its_least_recently_used_models(tmp_path, monkeypatch):
    (cache := tmp_path / "models").mkdir()
    for seconds, name in enumerate(["foreign", "a%2Fused", "a%2Fold", "a%2Fnew"]):
        os.utime(path := tiny.text_model(cache / f"{name}.safetensors"), (seconds, seconds))
    monkeypatch.setenv("GRADMILL_CACHE", str(tmp_path))
    monkeypatch.setattr(importer, "CACHE_BYTES_MAX", 2 * path.stat().st_size)
    importer.import_model("hf:a/used")
    assert {path.stem for path in cache.iterdir()} == {"foreign", "a%2Fused", "a%2Fnew"}


def test_identity_is_stable_and_covers_preprocessing(source, tmp_path):
    first, second = (tiny.text_model(tmp_path / name).read_bytes() for name in "ab")
    assert first == second
    before = load(source).description["sha256"]
    update(source / "preprocessor_config.json", image_mean=[0, 0, 0])
    assert load(source).description["sha256"] != before


def test_graph_in_a_subdirectory_that_ends_in_softmax(source):
    item = tiny.image_bytes("blue")
    expected = load(source).classify(item).values
    model = onnx.load(source / "model.onnx")
    model.graph.node.append(onnx.helper.make_node("Softmax", ["logits"], ["probabilities"]))
    model.graph.output[0].name = "probabilities"
    (source / "onnx").mkdir()
    onnx.save(model, source / "onnx/other.onnx")
    assert np.array_equal(load(source / "onnx/other.onnx").classify(item).values, expected)


def test_bare_graph(source, tmp_path, capsys):
    backbone, labels = assemble(shutil.copy(source / "model.onnx", str(tmp_path)), None)
    assert labels == ["0", "1", "2"]
    assert Network(backbone).classify(tiny.image_bytes("green")).values.argmax() == 1
    assert "assuming ImageNet preprocessing" in capsys.readouterr().out


def test_sentence_transformers_settings(tmp_path):
    source = tiny.text_source(tmp_path, classes=False)
    (source / "modules.json").write_text('[{"type": "a.Transformer"}, {"type": "a.Pooling"}]')
    (source / "sentence_bert_config.json").write_text('{"max_seq_length": 2}')
    pooling = source / "1_Pooling/config.json"
    pooling.parent.mkdir()
    for mode, expected in ("mean_tokens", 0.5), ("cls_token", 0):
        pooling.write_text(json.dumps({f"pooling_mode_{mode}": True}))
        assert load(source).embed(b"good bad bad").values[0] == expected
    update(pooling, pooling_mode_max_tokens=True)
    with pytest.raises(InvalidInputError, match="pooling mode"):
        load(source)


@pytest.mark.parametrize(
    ("file", "fields", "message"),
    [
        ("config.json", {"auto_map": {"AutoModel": "code.Model"}}, "remote code"),
        ("preprocessor_config.json", {"auto_map": {}}, "remote code"),
        ("preprocessor_config.json", {"image_processor_type": "New"}, "'New' is not supported"),
        ("config.json", {"architectures": ["DetrForObjectDetection"]}, "use a classifier"),
        ("config.json", {"problem_type": "multi_label_classification"}, "multi_label"),
        ("config.json", {"id2label": {0: "a", 1: "b"}}, "2 labels for 3 classes"),
    ],
)
def test_refuses_configuration(source, file, fields, message):
    update(source / file, **fields)
    with pytest.raises(InvalidInputError, match=message):
        load(source)


def test_refuses_pickled_weights(source):
    pickled = (source / "model.onnx").rename(source / "pytorch_model.bin")
    for path in source, pickled:
        with pytest.raises(InvalidInputError, match="pickled weights are refused"):
            load(path)


@pytest.mark.parametrize("in_attribute", [False, True])
def test_refuses_external_data(source, in_attribute):
    model = onnx.load(source / "model.onnx")
    tensor = model.graph.initializer[0]
    onnx.external_data_helper.set_external_data(tensor, "../node.key")
    if in_attribute:
        model.graph.node.insert(0, onnx.helper.make_node("Constant", [], ["rows"], value=tensor))
        del model.graph.initializer[0]
    (source / "model.onnx").write_bytes(model.SerializeToString())
    with pytest.raises(InvalidInputError, match="external data, which is refused"):
        load(source)


def test_conversion_names_its_extra(source, monkeypatch):
    monkeypatch.setitem(sys.modules, "torch", None)
    (source / "model.onnx").rename(source / "model.safetensors")
    with pytest.raises(UnavailableError, match="scripts/install --extras convert"):
        load(source)


@pytest.fixture
def timm(source):
    """A timm checkpoint that needs no conversion."""
    settings = {"input_size": [3, 16, 16], "crop_pct": 1, "interpolation": "bilinear"}
    settings |= {"mean": [0.5] * 3, "std": [0.5] * 3}
    config = {"architecture": "resnet18", "num_classes": 3, "pretrained_cfg": settings}
    (source / "config.json").write_text(json.dumps(config))
    (source / "model.safetensors").write_bytes(b"original")
    return source


@pytest.mark.parametrize("change", [{}, {"global_pool": "max"}, {"architecture": "inception_v3"}])
def test_only_listed_architectures_keep_their_weights(timm, tmp_path, change):
    update(timm / "config.json", **change)
    tensors = load_file(importer.import_model(str(timm), tmp_path / "model"))
    assert bytes(tensors.get("backbone.weights", b"")) == (b"" if change else b"original")


def test_a_cached_import_without_weights_is_refreshed_once(timm, tmp_path, monkeypatch):
    old, labels = assemble(str(timm), None)
    old.weights = b""
    del old.description["weights_sha256"]
    (tmp_path / "models").mkdir()
    with (tmp_path / "models/a%2Fb.safetensors").open("wb") as file:
        model_file.write(file, old, labels)
    downloads = [assemble(str(timm), None)]
    monkeypatch.setenv("GRADMILL_CACHE", str(tmp_path))
    monkeypatch.setattr(importer, "has_extra", lambda _: True)
    monkeypatch.setattr("gradmill.importer.assembly.assemble", lambda *_: downloads.pop())
    for _ in range(2):
        assert "backbone.weights" in load_file(importer.import_model("hf:a/b"))


@pytest.mark.parametrize("offset", [0, 28, 60, -1])
def test_a_damaged_cached_import_is_replaced(source, tmp_path, monkeypatch, offset):
    downloads = [assemble(str(source), None)] * 2
    monkeypatch.setenv("GRADMILL_CACHE", str(tmp_path))
    monkeypatch.setattr("gradmill.importer.assembly.assemble", lambda *_: downloads.pop())
    intact = (cached := importer.import_model("hf:a/b")).read_bytes()
    damaged = bytearray(intact)
    damaged[offset] ^= 0x40
    cached.write_bytes(damaged)
    for _ in range(2):
        assert importer.import_model("hf:a/b").read_bytes() == intact


def test_timm_needs_only_the_finetune_extra(timm, monkeypatch):
    monkeypatch.setitem(sys.modules, "torch", None)
    (timm / "model.onnx").unlink()
    with pytest.raises(UnavailableError, match="scripts/install --extras finetune"):
        load(timm)


@pytest.fixture
def dinov2(source, monkeypatch):
    """A DINOv2 checkpoint without layers, in an environment without PyTorch."""
    monkeypatch.setitem(sys.modules, "torch", None)
    (source / "model.onnx").unlink()
    config = {
        "architectures": ["Dinov2Model"],
        "model_type": "dinov2",
        "hidden_act": "gelu",
        "hidden_size": 2,
        "image_size": 8,
        "layer_norm_eps": 1e-6,
        "mlp_ratio": 4,
        "num_attention_heads": 1,
        "num_channels": 3,
        "num_hidden_layers": 0,
        "patch_size": 4,
        "qkv_bias": True,
        "use_swiglu_ffn": False,
    }
    (source / "config.json").write_text(json.dumps(config))
    save_file(DINOV2_WEIGHTS, source / "model.safetensors")
    return source


DINOV2_WEIGHTS = {
    "embeddings.cls_token": np.float32([[[0, 5]]]),
    "embeddings.mask_token": np.zeros((1, 2), np.float32),
    "embeddings.patch_embeddings.projection.bias": np.zeros(2, np.float32),
    "embeddings.patch_embeddings.projection.weight": np.ones((2, 3, 4, 4), np.float32),
    "embeddings.position_embeddings": np.ones((1, 5, 2), np.float32),
    "layernorm.bias": np.float32([10, 20]),
    "layernorm.weight": np.float32([2, 3]),
}


def test_dinov2_needs_no_pytorch(dinov2):
    assert load(dinov2).embed(tiny.image_bytes("red")).values == pytest.approx([10 - 2, 20 + 3])


@pytest.mark.parametrize(
    ("fields", "tensors", "message"),
    [
        ({"num_hidden_layers": 1}, {}, "encoder.layer.0.norm1.weight is missing"),
        ({"image_size": 12}, {}, r"is float32 \[1, 5, 2\] instead of float32 \[1, 10, 2\]"),
        ({}, {"layernorm.bias": np.float16([1, 2])}, "layernorm.bias is float16"),
        ({}, {"embeddings.register_tokens": np.float32([1])}, "register_tokens is not part"),
    ],
)
def test_dinov2_refuses_mismatching_weights(dinov2, fields, tensors, message):
    update(dinov2 / "config.json", **fields)
    save_file(DINOV2_WEIGHTS | tensors, dinov2 / "model.safetensors")
    with pytest.raises(InvalidInputError, match=f"does not match config.json: .*{message}"):
        load(dinov2)


@pytest.mark.parametrize(
    "damage",
    [lambda data: data[:100], lambda data: data[:-1], lambda data: data[:-8] + data[-16:]],
    ids=["truncated header", "truncated data", "repeated data"],
)
def test_dinov2_refuses_a_damaged_file(dinov2, damage):
    weights = dinov2 / "model.safetensors"
    weights.write_bytes(damage(weights.read_bytes()))
    with pytest.raises(InvalidInputError, match="cannot read model.safetensors"):
        load(dinov2)


@pytest.mark.parametrize(
    "fields",
    [
        {"use_swiglu_ffn": True},
        {"hidden_act": "relu"},
        {"dtype": "bfloat16"},
        {"patch_size": [4, 4]},
    ],
)
def test_other_variants_of_dinov2_are_left_to_pytorch(dinov2, fields):
    update(dinov2 / "config.json", **fields)
    with pytest.raises(UnavailableError, match="--extras convert"):
        load(dinov2)
