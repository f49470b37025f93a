"""Runs both variants of the container image with buildah."""

import json
import shutil
import sys
import tarfile
import tomllib

import pandas as pd
import pytest
from servers.process import ROOT, run

from artifacts import IMAGE, Buildah

TRAIN = ["train", "--preset=fast", "--format=json", "--output=letters.safetensors"]


@pytest.fixture
def buildah(tmp_path):
    yield Buildah(tmp_path / "buildah")
    shutil.rmtree(tmp_path / "buildah")


def test_size_above_the_base(image, capsys):
    with tarfile.open(image) as archive:
        _base, *layers = json.load(archive.extractfile("manifest.json"))[0]["Layers"]
        size = sum(archive.getmember(name).size for name in layers)
    with capsys.disabled():
        print(f" {size / 1e6:.1f} MB ", end="")
    assert layers and size <= 110e6


def test_trains_without_root_like_the_host(buildah, image, programs, tmp_path):
    container = buildah("from", f"docker-archive:{image}")
    assert buildah("run", container, "id", "-u") == "65532"
    buildah("copy", container, ROOT / "data/letters", "/letters")
    inside = json.loads(buildah("run", container, "gradmill", *TRAIN, "/letters"))
    outside = json.loads(run([programs / "gradmill", *TRAIN, ROOT / "data/letters"], cwd=tmp_path))
    assert inside["parameters_sha256"] == outside["parameters_sha256"]


@pytest.mark.timeout(1800)
def test_pretrained_variant_runs_a_model_and_reads_parquet_and_xlsx(buildah, deb, base_tree, tmp_path):
    # The host downloads the wheels, so that its pip configuration and the tests' pins apply.
    extras = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["optional-dependencies"]
    needed = [*extras["pretrained"], *extras["parquet"], "python-calamine"]
    (tmp_path / "pins.txt").write_text(run([sys.executable, "-m", "pip", "freeze"]))
    run([sys.executable, "-m", "pip", "download", "--constraint=pins.txt", "--dest=wheels", *needed], cwd=tmp_path)
    run([ROOT / "scripts/support/fetch-conda", "python-image", "python=3.14"], timeout=600)
    buildah.import_base((ROOT / "build/python-image").resolve(), "python", "/usr/local")
    buildah.build(deb, base_tree, "--target=pretrained", f"--volume={tmp_path}/wheels:/wheels", "--build-arg=PYTHON=localhost/python",
                  "--build-arg=PIP_OPTIONS=--no-index --find-links=/wheels")
    container = buildah("from", IMAGE)
    buildah("copy", container, ROOT / "python/tests/tiny_networks.py", "./")
    output = buildah("run", container, "sh", "-ec", """
        [ "$(id -u)" = 65532 ]
        $GRADMILL_PYTHON -c 'import tiny_networks; tiny_networks.text_source("source")'
        gradmill model import ./source --model sentiment >&2
        gradmill predict sentiment --text 'we love you' --format json""")
    assert json.loads(output)["predictions"][0]["label"] == "POSITIVE"

    table = pd.DataFrame({"weight": [1.5, 2.5, 4.0] * 10, "late": ["no", "yes"] * 15})
    table.to_parquet(tmp_path / "orders.parquet")
    table.to_excel(tmp_path / "orders.xlsx", index=False)
    for name in ("orders.parquet", "orders.xlsx"):
        buildah("copy", container, tmp_path / name, "./")
        assert json.loads(buildah("run", container, "gradmill", "describe", name, "--format=json"))["rows"] == 30
