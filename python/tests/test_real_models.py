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
import sys
from importlib.resources import files
from importlib.util import find_spec
from pathlib import Path

import numpy as np
import pytest

from worker_client import Worker, labels_of, run_importer

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]

ROOT = Path(__file__).resolve().parents[2]
PEERS_PYTHON = Path(os.environ.get("GRADMILL_PEERS", ROOT / "build/peers"), "bin/python")
TEMPLE, FLOWER = (files("sklearn.datasets.images") / name for name in ("china.jpg", "flower.jpg"))

CLASSIFY_IMAGES = """
import sys
from PIL import Image
from transformers import AutoImageProcessor, AutoModelForImageClassification

name, *paths = sys.argv[1:]
processor = AutoImageProcessor.from_pretrained(name, backend="pil")
inputs = processor([Image.open(path) for path in paths], return_tensors="pt")
print(AutoModelForImageClassification.from_pretrained(name)(**inputs).logits.softmax(1).tolist())
"""
EMBED_IMAGES = """
import sys
from PIL import Image
from transformers import AutoImageProcessor, AutoModel

name, *paths = sys.argv[1:]
processor = AutoImageProcessor.from_pretrained(name, backend="pil")
inputs = processor([Image.open(path) for path in paths], return_tensors="pt")
print(AutoModel.from_pretrained(name)(**inputs).pooler_output.tolist())
"""
EMBED_TEXTS = """
import sys
import torch
from transformers import AutoModel, AutoTokenizer

name, *texts = sys.argv[1:]
tokenizer, model = AutoTokenizer.from_pretrained(name), AutoModel.from_pretrained(name)
inputs = (tokenizer(text, truncation=True, return_tensors="pt") for text in texts)
means = torch.cat([model(**one).last_hidden_state.mean(1) for one in inputs])
print(torch.nn.functional.normalize(means).tolist())
"""
# Every size differs from DINOv2-small, and the crop is not square.
SAVE_RANDOM_DINOV2 = """
import sys
import torch
from transformers import BitImageProcessor, Dinov2Config, Dinov2Model

torch.manual_seed(0)
sizes = dict(hidden_size=24, num_hidden_layers=2, num_attention_heads=3, mlp_ratio=2, patch_size=8)
model = Dinov2Model(Dinov2Config(image_size=40, layer_norm_eps=0.01, **sizes))
for parameter in model.parameters():
    torch.nn.init.normal_(parameter, std=0.3)
model.save_pretrained(sys.argv[1])
crop = {"height": 32, "width": 56}
BitImageProcessor(size={"shortest_edge": 64}, crop_size=crop).save_pretrained(sys.argv[1])
"""
TEXTS = [
    "",
    "Naïve café-goers PAID $4.50!",
    " 東京\tｆｕｌｌ 🙂 [SEP]  x",
    "Too long to fit. " * 200,
]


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


def imported(name, python=PEERS_PYTHON):
    result = run_importer(f"hf:{name}", python=python)
    assert "error" not in result, result
    assert len(result["revision"]) == 40
    return result["path"]


def imported_without_pytorch(name):
    assert not find_spec("torch"), "run these tests in build/venv"
    return imported(name, sys.executable)


def run_transformers(script, *arguments):
    return json.loads(subprocess.check_output([PEERS_PYTHON, "-c", script, *arguments]))


def test_sentiment_matches_the_published_output():
    model = imported("distilbert/distilbert-base-uncased-finetuned-sst-2-english")
    assert labels_of(model) == ["NEGATIVE", "POSITIVE"]
    with Worker(model) as worker:
        assert worker.classify(b"we love you")[1] == pytest.approx(0.99987048, abs=1e-5)
        assert worker.classify(b"").sum() == pytest.approx(1)


@pytest.mark.parametrize(
    ("owner", "importer"),
    [("Xenova", imported_without_pytorch), ("sentence-transformers", imported)],
)
def test_minilm_matches_the_published_embedding(owner, importer):
    with Worker(importer(f"{owner}/all-MiniLM-L6-v2")) as worker:
        start = worker.embed(b"hello world")[:5]
    assert start == pytest.approx([-0.034478, 0.03102, 0.00673, 0.02611, -0.039362], abs=1e-4)


def test_resnet50_matches_transformers():
    name = "microsoft/resnet-50"
    with Worker(imported(name)) as worker:
        ours = [worker.classify(path.read_bytes()) for path in (TEMPLE, FLOWER)]
    theirs = run_transformers(CLASSIFY_IMAGES, name, TEMPLE, FLOWER)
    np.testing.assert_allclose(ours, theirs, rtol=0, atol=1e-4)


@pytest.mark.parametrize(
    ("name", "features"),
    [
        ("resnet18.a1_in1k", 512),
        ("resnet50.a1_in1k", 2048),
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


def assert_same_image_embeddings(model, original):
    with Worker(model) as worker:
        ours = [worker.embed(path.read_bytes()) for path in (TEMPLE, FLOWER)]
    theirs = run_transformers(EMBED_IMAGES, original, TEMPLE, FLOWER)
    np.testing.assert_allclose(ours, theirs, rtol=0, atol=1e-4 * np.abs(theirs).max())


def assert_same_text_embeddings(model, original):
    with Worker(model) as worker:
        ours = [worker.embed(text.encode()) for text in TEXTS]
    np.testing.assert_allclose(ours, run_transformers(EMBED_TEXTS, original, *TEXTS), atol=1e-4)


def test_default_image_backbone_matches_transformers():
    name = "facebook/dinov2-small"
    assert_same_image_embeddings(imported_without_pytorch(name), name)


def test_dinov2_of_other_sizes_matches_transformers(tmp_path):
    subprocess.run([PEERS_PYTHON, "-c", SAVE_RANDOM_DINOV2, tmp_path], check=True)
    result = run_importer("--output", tmp_path / "imported", tmp_path)
    assert "error" not in result, result
    assert_same_image_embeddings(result["path"], tmp_path)


def test_default_text_backbone_matches_transformers():
    model = imported_without_pytorch("Xenova/all-MiniLM-L6-v2")
    assert_same_text_embeddings(model, "sentence-transformers/all-MiniLM-L6-v2")


def test_albert_matches_transformers():
    name = "albert/albert-base-v2"
    assert_same_text_embeddings(imported(name), name)


def test_quickstart(monkeypatch):
    monkeypatch.setenv("GRADMILL_PYTHON", sys.executable)
    output = subprocess.check_output([ROOT / "scripts/quickstart", "--pretrained"], text=True)
    lines = output.splitlines()
    assert any("we love you" in line and "POSITIVE" in line for line in lines), output
    assert any(re.fullmatch(r"photos.flower.jpg\s+dahlia\s+[\d.]+", line) for line in lines), output
