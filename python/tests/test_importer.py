"""Importing from disk, without PyTorch. test_real_models.py covers the hub and conversion."""

import json
import shutil
import socket
import sys

import numpy as np
import onnx
import pytest

import tiny_networks as tiny
from gradmill._backbone.network import Network
from gradmill._errors import InvalidInputError, UnavailableError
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


def test_identity_is_stable_and_covers_preprocessing(source, tmp_path):
    first, second = (tiny.text_model(tmp_path / name).read_bytes() for name in "ab")
    assert first == second
    before = load(source).description["sha256"]
    update(source / "preprocessor_config.json", image_mean=[0, 0, 0])
    assert load(source).description["sha256"] != before


def test_graph_in_a_subdirectory_that_ends_in_softmax(source):
    item = tiny.image_bytes("blue")
    expected = load(source).classify(item)
    model = onnx.load(source / "model.onnx")
    model.graph.node.append(onnx.helper.make_node("Softmax", ["logits"], ["probabilities"]))
    model.graph.output[0].name = "probabilities"
    (source / "onnx").mkdir()
    onnx.save(model, source / "onnx/other.onnx")
    assert np.array_equal(load(source / "onnx/other.onnx").classify(item), expected)


def test_bare_graph(source, tmp_path, capsys):
    backbone, labels = assemble(shutil.copy(source / "model.onnx", str(tmp_path)), None)
    assert labels == ["0", "1", "2"]
    assert Network(backbone).classify(tiny.image_bytes("green")).argmax() == 1
    assert "assuming ImageNet preprocessing" in capsys.readouterr().out


def test_sentence_transformers_settings(tmp_path):
    source = tiny.text_source(tmp_path, classes=False)
    (source / "modules.json").write_text('[{"type": "a.Transformer"}, {"type": "a.Pooling"}]')
    (source / "sentence_bert_config.json").write_text('{"max_seq_length": 2}')
    pooling = source / "1_Pooling/config.json"
    pooling.parent.mkdir()
    for mode, expected in ("mean_tokens", 0.5), ("cls_token", 0):
        pooling.write_text(json.dumps({f"pooling_mode_{mode}": True}))
        assert load(source).embed(b"good bad bad")[0] == expected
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
    with pytest.raises(UnavailableError, match=r"pip install '\.\[convert\]'"):
        load(source)
