"""Importing on first use. A tiny network in the cache stands in for ResNet-18."""

import shutil

import pytest

import gradmill
import tiny_networks
from test_pretrained_cli import Workspace

TRAIN = "train photos --backbone resnet18 --members 2 --epochs 2"
CACHED = "cache/models/timm%2Fresnet18.a1_in1k.safetensors"


@pytest.fixture
def place():
    with Workspace() as started:
        started.environment["HF_HUB_OFFLINE"] = "1"
        (started.directory / CACHED).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(started.directory / "image.safetensors", started.directory / CACHED)
        yield started


@pytest.mark.parametrize("on_cluster", [False, True])
def test_only_a_real_backbone_hides_a_short_name(place, on_cluster):
    if on_cluster:
        place.serve()
        place.start_node()
    (place.directory / "resnet18").mkdir()
    place.json(f"{TRAIN} --model resnet18")
    (place.directory / CACHED).unlink()
    assert "hf:timm/resnet18" in place.text(TRAIN, 1).stderr
    tiny_networks.image_source(place.directory / "resnet18")
    place.json(TRAIN)
    place.json("model import image.safetensors --model mobilenet")
    place.json(TRAIN.replace("resnet18", "mobilenet"))


def test_import_takes_a_short_name_but_prediction_does_not(place, monkeypatch):
    place.text("predict resnet18 photos", 6)
    for _ in range(2):
        place.json("model import resnet18")
    place.json("predict resnet18 photos")
    (place.directory / "resnet18.safetensors").write_text("something else")
    assert "already exists" in place.text("model import resnet18", 2).stderr

    monkeypatch.setenv("GRADMILL_CACHE", place.environment["GRADMILL_CACHE"])
    assert set(gradmill.import_model("resnet18").classes_) == set(tiny_networks.COLOURS)


def import_with(place, script, **variables):
    python = place.directory / "python"
    python.write_text(f"#!/bin/sh\n{script}\n")
    python.chmod(0o755)
    return place.run(
        "gradmill", "model", "import", "minilm", GRADMILL_PYTHON=str(python), **variables
    )


def test_the_importer_gets_no_secrets(place):
    secrets = dict.fromkeys(["AWS_SECRET_ACCESS_KEY", "PGPASSWORD", "GRADMILL_TOKEN"], "s3cret")
    import_with(place, "env >>seen", HF_TOKEN="hub", https_proxy="proxy", **secrets)
    seen = (place.directory / "seen").read_text()
    assert "HF_TOKEN=hub" in seen and "https_proxy=proxy" in seen and "s3cret" not in seen


def test_the_importer_has_a_deadline(place):
    assert "timed out" in import_with(place, "exec sleep 600", GRADMILL_IMPORT_TIMEOUT="0.2").stderr
