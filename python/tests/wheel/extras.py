"""Installs the wheel with each extra alone, and runs that extra's example from the documentation.

Unlike the other tests, these use the versions that pip resolves today, and the lowest versions
that pyproject.toml allows. They need PyPI, the Hugging Face hub and, for PyTorch, 7 GB of disk.

usage: GRADMILL_WHEEL=FILE build/venv/bin/python -m pytest python/tests/wheel/extras.py
"""

import os
import re
import shutil
import subprocess
import sys
import tomllib
from importlib.resources import files
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
from PIL import Image

pytestmark = pytest.mark.timeout(1800)

ROOT = Path(__file__).resolve().parents[3]
PHOTOS = files("sklearn.datasets.images")


class Installation:
    """A fresh virtual environment, and a working directory for a user of it."""

    def __init__(self, directory):
        self.directory = directory
        self.venv = directory / "venv"
        self.environment = {
            name: value
            for name, value in os.environ.items()
            if not name.startswith(("GRADMILL_", "PYTHON"))
        } | {
            "PATH": f"{self.venv}/bin:{os.environ['PATH']}",
            "GRADMILL_CACHE": str(directory / "cache"),
            "XDG_CONFIG_HOME": str(directory / "config"),
        }

    def install(self, extra, versions="newest"):
        wheel = Path(os.environ["GRADMILL_WHEEL"]).resolve()
        pins = lower_bounds(extra) if versions == "lowest" else []
        subprocess.run([sys.executable, "-m", "venv", self.venv], check=True)
        options = ["--quiet", "--no-compile", "--only-binary=:all:"]
        self.run("pip", "install", *options, f"{wheel}[{extra}]", *pins)

    def packages(self):
        return {line.partition("==")[0] for line in self.run("pip", "freeze").splitlines()}

    def run_example(self, page, phrase, without=None):
        """Run the gradmill commands of the one shell block in `page` that contains `phrase`."""
        blocks = re.findall(r"```sh\n(.*?)```", (ROOT / page).read_text(), re.DOTALL)
        (block,) = (block for block in blocks if phrase in block)
        commands = [line for line in block.splitlines() if line.startswith("gradmill ")]
        return [self.run("sh", "-c", line) for line in commands if without not in line.split()]

    def run(self, *command):
        print("$", *command)
        output = subprocess.check_output(
            command, cwd=self.directory, env=self.environment, text=True
        )
        print(output)
        return output


@pytest.fixture
def user(tmp_path):
    installation = Installation(tmp_path)
    yield installation
    installation.packages()  # Prints the versions, because a new release can cause a failure.
    shutil.rmtree(installation.venv)


def lower_bounds(extra):
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    requirements = project["dependencies"] + project["optional-dependencies"][extra]
    return [re.sub(r">=([\d.]+).*", r"==\1.*", requirement) for requirement in requirements]


def write_crops(photo, directory, count):
    directory.mkdir(parents=True)
    image, random = Image.open(photo), np.random.default_rng(0)
    corners = random.integers((100, 0), (240, 120), (count, 2)).tolist()
    for index, (left, top) in enumerate(corners):
        image.crop((left, top, left + 300, top + 300)).save(directory / f"{index}.jpg")


def tickets(subjects):
    openings = "Hello,", "Please help:", "Since Monday,", "I am writing because", "Once again"
    endings = "Thank you.", "What can I do?", "This is urgent.", "Call me back.", "Any advice?"
    return pd.DataFrame(
        {"message": f"{opening} {subject}. {ending}", "team": team}
        for opening in openings
        for ending in endings
        for team, subject in subjects
    )


@pytest.mark.parametrize("versions", ["newest", "lowest"])
def test_parquet(user, tmp_path, versions):
    distance = np.random.default_rng(0).uniform(0, 1000, 300).round(1)
    orders = pd.DataFrame({"distance": distance, "late": np.where(distance > 500, "yes", "no")})
    orders.to_parquet(tmp_path / "orders.parquet")
    new_orders = pd.DataFrame({"distance": [50, 950]})
    new_orders.to_excel(tmp_path / "new-orders.xlsx", sheet_name="March", index=False)

    user.install("parquet", versions)
    user.run("gradmill", "train", "orders.parquet", "--label=late")
    prediction = ["predict", "orders", "new-orders.xlsx", "--sheet=March"]
    user.run("gradmill", *prediction, "--output=predictions.parquet")
    assert list(pd.read_parquet(tmp_path / "predictions.parquet")["late"]) == ["no", "yes"]


@pytest.mark.parametrize("versions", ["newest", "lowest"])
def test_pretrained(user, tmp_path, versions):
    write_crops(PHOTOS / "flower.jpg", tmp_path / "flowers/train/dahlia", 12)
    write_crops(PHOTOS / "china.jpg", tmp_path / "flowers/train/pagoda", 12)
    shutil.copy(PHOTOS / "flower.jpg", tmp_path / "photo.jpg")
    subjects = [
        ("billing", "my invoice is too high"),
        ("billing", "you charged my card twice"),
        ("shipping", "my parcel has not arrived"),
        ("shipping", "the courier lost my delivery"),
    ]
    tickets(subjects).to_csv(tmp_path / "tickets.csv", index=False)
    new_subjects = [("billing", "the bill is wrong"), ("shipping", "a package is missing")]
    new_tickets = tickets(new_subjects)
    new_tickets[["message"]].to_csv(tmp_path / "new.csv", index=False)

    user.install("pretrained", versions)
    assert not user.packages() & {"torch", "transformers"}
    _, prediction, _ = user.run_example("README.md", "tickets.csv", without="--fine-tune")
    assert "dahlia" in prediction and "pagoda" not in prediction
    user.run("gradmill", "predict", "tickets", "new.csv", "--output", "teams.csv")
    assert (pd.read_csv(tmp_path / "teams.csv")["team"] == new_tickets["team"]).mean() > 0.9


def test_finetune(user, tmp_path):
    write_crops(PHOTOS / "flower.jpg", tmp_path / "flowers/dahlia", 12)
    write_crops(PHOTOS / "china.jpg", tmp_path / "flowers/pagoda", 12)

    user.install("finetune")
    assert "transformers" not in user.packages()
    user.run("gradmill", "train", "flowers", "--fine-tune", "--epochs=1", "--image-size=64")
    assert "dahlia" in user.run("gradmill", "predict", "flowers", PHOTOS / "flower.jpg")


def test_convert(user, tmp_path):
    shutil.copy(PHOTOS / "china.jpg", tmp_path / "photo.jpg")

    user.install("convert")
    user.run("gradmill", "model", "import", "hf:microsoft/resnet-50", "--model", "imagenet")
    classes = user.run("gradmill", "predict", "imagenet", "photo.jpg", "--top=5")
    assert re.search("palace|monastery|stupa", classes)
    # This extra resolves another version of tokenizers than `pretrained` does.
    _, sentiment = user.run_example("docs/how-to/pretrained.md", "we love you")
    assert "POSITIVE" in sentiment
