"""Trained table models in each file format and in the registry."""

import csv
import json
import pickle
import shlex

import numpy as np
import onnxruntime
import pytest
from harness import Deployment
from numpy.testing import assert_allclose

import gradmill
import tiny_networks

LABELS = ("price", "kind", "grade", "heavy", "late")


def sales(count=600):
    """Returns rows with every kind of feature but text, and every kind of label."""
    random = np.random.default_rng(1)
    effects = random.normal(size=50)
    rows = []
    for n in range(count):
        shop, area, day = random.integers(0, [50, 40, 30])
        size = round(random.normal(), 3)
        score = size + effects[shop] + effects[area] + random.normal() / 2
        kind = "high" if score > 0 else "low"
        rows.append(
            {
                "size": size if n % 17 else "",
                "shop": f"s{shop}",
                "area": 10_000 + 7 * area,
                "day": f"2024-03-{day + 1:02}",
                "colour": ("red", "green", "blue")[n % 3],
                "price": round(np.exp(score / 2), 3),
                "kind": kind,
                "grade": "top" if score > 1.5 else kind,
                "heavy": "yes" if size + random.normal() / 4 > 0 else "no",
                "late": "yes" if score > 1 else "no",
            }
        )
    return rows


class Workspace(Deployment):
    """Commands run locally until a coordinator is added."""

    def command(self, line, code=0):
        done = self.run("gradmill", *shlex.split(line), GRADMILL_COORDINATOR=self.addresses)
        assert done.returncode == code, done.stderr
        return done

    def json(self, line):
        return json.loads(self.command(f"{line} --format json").stdout)

    def write(self, name, rows, label):
        columns = [column for column in rows[0] if column not in LABELS] + label.split(",")
        with (self.directory / name).open("w") as file:
            writer = csv.DictWriter(file, columns, extrasaction="ignore")
            writer.writeheader()
            writer.writerows(rows)

    def outputs(self, model, data):
        rows = self.json(f"predict {model} {data}")["predictions"]
        if "probabilities" in rows[0]:
            return np.array([list(row["probabilities"].values()) for row in rows])
        return np.array([row.get("values") or [row["value"]] for row in rows])


@pytest.fixture
def workspace():
    with Workspace() as started:
        yield started


def onnx_outputs(path, rows):
    session = onnxruntime.InferenceSession(path)
    feeds = {}
    for column in session.get_inputs():
        cells = np.array([[str(row[column.name])] for row in rows])
        if column.name == "day":
            cells = cells.astype("datetime64[s]").astype(np.float64)
        elif column.type != "tensor(string)":
            dtype = np.float32 if column.type == "tensor(float)" else np.float64
            cells = np.where(cells == "", "nan", cells).astype(dtype)
        feeds[column.name] = cells
    return session.run(None, feeds)[0]


@pytest.mark.parametrize("label", ["price", "grade", "heavy,late"])
def test_all_formats_predict_alike(workspace, label):
    rows = sales()
    workspace.write("train.csv", rows, label)
    job = workspace.json(f"train train.csv --label {label} --preset fast --output m.safetensors")
    unseen = {"shop": "new", "area": 10_007.5, "day": "2024-05-01", "colour": "", "size": 1e9}
    rows = [*rows[:50], rows[0] | unseen, rows[1] | {"area": ""}]
    workspace.write("new.csv", rows, label)
    expected = workspace.outputs("m.safetensors", "new.csv")
    assert expected.min() >= 0

    assert workspace.json("model show m")["parameters_sha256"] == job["parameters_sha256"]
    workspace.command("model export m.safetensors --output m.onnx")
    actual = onnx_outputs(workspace.directory / "m.onnx", rows)
    assert_allclose(actual, expected, rtol=1e-4, atol=1e-5)


def test_every_interface_refuses_a_damaged_file(workspace):
    workspace.write("t.csv", sales(60), "kind")
    workspace.command("train t.csv --members 2 --hidden 4 --epochs 1")
    path = workspace.directory / "t.safetensors"
    pickled = pickle.dumps(gradmill.load(path))
    path.write_bytes(path.read_bytes().replace(b"green", b"greed"))
    backbone = tiny_networks.image_model(workspace.directory / "resnet18.safetensors")
    backbone.write_bytes(backbone.read_bytes()[:-8] + b"damaged!")
    tiny_networks.image_folders(workspace.directory / "images", 2)
    for line in (
        "predict t t.csv",
        "evaluate t t.csv",
        "explain t t.csv",
        "serve t --port 0",
        "model show t",
        "model export t --output t.onnx",
        "model import t.safetensors --model copy",
        "predict resnet18 images",
        "train images --backbone resnet18",
    ):
        assert "is damaged" in workspace.command(line, code=2).stderr, line
    with pytest.raises(ValueError, match=r"t\.safetensors: is damaged.*intact copy"):
        gradmill.load(path)
    with pytest.raises(ValueError, match="is damaged"):
        pickle.loads(pickled.replace(b"green", b"greed"))


def test_onnx_export_refuses_text(workspace):
    note = "the {colour} one from {shop} has size {size}"
    rows = [row | {"note": note.format(**row)} for row in sales(200)]
    workspace.write("notes.csv", rows, "kind")
    train = "train notes.csv --members 2 --epochs 1 --hidden 8 --output"
    workspace.command(f"{train} m.safetensors")
    for line in (f"{train} m.onnx", "model export m.safetensors --output m.onnx"):
        assert "free text in column 'note'" in workspace.command(line, code=2).stderr


def test_a_leak_warning_stays_with_the_model(workspace):
    workspace.add_coordinator("--state-dir", "state")
    workspace.add_node()
    workspace.write("d.csv", [row | {"refund": row["kind"][0]} for row in sales()], "kind")
    train = "train d.csv --model m --members 2 --epochs 20 --hidden 16"
    job = workspace.json(train)
    workspace.command("model export m@1 --output m.safetensors")
    workspace.command("model import m.safetensors --model copy")
    for model in ("m@1", "m.safetensors", "copy@1"):
        shown = workspace.json(f"model show {model}")
        assert shown["parameters_sha256"] == job["parameters_sha256"]
        assert "--ignore refund" in workspace.command(f"model show {model}").stdout
    assert (workspace.outputs("m@1", "d.csv") == workspace.outputs("m.safetensors", "d.csv")).all()

    workspace.command(f"{train} --ignore refund")
    assert "target leak" in workspace.command("model promote m@2").stderr
    assert "leaks the label" in workspace.command("model promote m@1").stderr
