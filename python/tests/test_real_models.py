"""Real models from the Hugging Face hub, against published values and the original libraries.

The importer itself compares each conversion with PyTorch. Converting all models takes minutes, so
the results stay in build/real-models until the importer's sources or the pinned packages change.
"""

import hashlib
import json
import os
import re
import shutil
import subprocess
from importlib.resources import files
from pathlib import Path

import numpy as np
import pytest
from PIL import Image, ImageOps

from tiny_networks import encode
from worker_client import Worker, labels_of, run_importer

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]

ROOT = Path(__file__).resolve().parents[2]
PEERS_PYTHON = Path(os.environ.get("GRADMILL_PEERS", ROOT / "build/peers"), "bin/python")
TEMPLE, FLOWER = (files("sklearn.datasets.images") / name for name in ("china.jpg", "flower.jpg"))

RUN_TRANSFORMERS = """
import sys
from PIL import Image
from transformers import AutoImageProcessor, AutoModelForImageClassification

name, *paths = sys.argv[1:]
processor = AutoImageProcessor.from_pretrained(name, backend="pil")
inputs = processor([Image.open(path) for path in paths], return_tensors="pt")
print(AutoModelForImageClassification.from_pretrained(name)(**inputs).logits.softmax(1).tolist())
"""


@pytest.fixture(autouse=True)
def model_cache(monkeypatch):
    package = ROOT / "python/gradmill"
    inputs = [
        *package.glob("importer/*.py"),
        *package.glob("_backbone/*.py"),
        ROOT / "bench/requirements.txt",
    ]
    digest = hashlib.sha256(b"".join(path.read_bytes() for path in sorted(inputs)))
    cache = ROOT / "build/real-models" / digest.hexdigest()[:16]
    for outdated in set(cache.parent.glob("*")) - {cache}:
        shutil.rmtree(outdated)
    monkeypatch.setenv("GRADMILL_CACHE", os.environ.get("GRADMILL_CACHE", str(cache)))
    monkeypatch.setenv("OMP_NUM_THREADS", "1")


def imported(name):
    result = run_importer(f"hf:{name}", python=PEERS_PYTHON)
    assert "error" not in result, result
    assert len(result["revision"]) == 40
    return result["path"]


def cosine(a, b):
    return a @ b / np.linalg.norm(a) / np.linalg.norm(b)


def test_sentiment_matches_the_published_output():
    model = imported("distilbert/distilbert-base-uncased-finetuned-sst-2-english")
    assert labels_of(model) == ["NEGATIVE", "POSITIVE"]
    with Worker(model) as worker:
        assert worker.classify(b"we love you")[1] == pytest.approx(0.99987048, abs=1e-5)
        assert worker.classify(b"").sum() == pytest.approx(1)


@pytest.mark.parametrize("owner", ["Xenova", "sentence-transformers"])
def test_minilm_matches_the_published_embedding(owner):
    with Worker(imported(f"{owner}/all-MiniLM-L6-v2")) as worker:
        start = worker.embed(b"hello world")[:5]
    assert start == pytest.approx([-0.034478, 0.03102, 0.00673, 0.02611, -0.039362], abs=1e-4)


def test_resnet50_matches_transformers():
    name = "microsoft/resnet-50"
    with Worker(imported(name)) as worker:
        ours = [worker.classify(path.read_bytes()) for path in (TEMPLE, FLOWER)]
    theirs = subprocess.check_output([PEERS_PYTHON, "-c", RUN_TRANSFORMERS, name, TEMPLE, FLOWER])
    np.testing.assert_allclose(ours, json.loads(theirs), rtol=0, atol=1e-4)


@pytest.mark.parametrize(
    ("name", "features"),
    [
        ("resnet18.a1_in1k", 512),
        ("inception_v3.tv_in1k", 2048),
        ("mobilenetv2_100.ra_in1k", 1280),
        ("efficientnet_b0.ra_in1k", 1280),
    ],
)
def test_timm_recognises_a_building(name, features):
    model = imported(f"timm/{name}")
    with Worker(model) as worker:
        best = worker.classify(TEMPLE.read_bytes()).argsort()[-5:]
        assert len(worker.embed(TEMPLE.read_bytes())) == features
    assert {"palace", "monastery", "stupa, tope"} & set(np.array(labels_of(model))[best])


def test_dinov2_recognises_a_mirrored_photograph():
    items = FLOWER.read_bytes(), encode(ImageOps.mirror(Image.open(FLOWER))), TEMPLE.read_bytes()
    with Worker(imported("facebook/dinov2-small")) as worker:
        flower, mirrored, temple = map(worker.embed, items)
    assert len(flower) == 384
    assert cosine(flower, mirrored) > 0.9
    assert cosine(flower, temple) < 0.5


def test_albert_recognises_a_paraphrase():
    texts = b"The cat sleeps on the sofa.", b"A kitten naps on the couch.", b"Interest rates rose."
    with Worker(imported("albert/albert-base-v2")) as worker:
        cat, kitten, rates = map(worker.embed, texts)
    assert cosine(cat, kitten) > cosine(cat, rates)


def test_quickstart(monkeypatch):
    monkeypatch.setenv("GRADMILL_PYTHON", str(PEERS_PYTHON))
    output = subprocess.check_output([ROOT / "scripts/quickstart", "--pretrained"], text=True)
    lines = output.splitlines()
    assert any("we love you" in line and "POSITIVE" in line for line in lines), output
    assert any(re.fullmatch(r"photos.flower.jpg\s+\w.*\s0\.\d+", line) for line in lines), output
