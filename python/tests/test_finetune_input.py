"""The errors of fine-tuning that need no PyTorch. The suite integrations covers the rest."""

import shutil

import pytest
from harness import Deployment
from PIL import Image


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("pairs --fine-tune", "scripts/install --extras finetune"),
        ("pairs --architecture cnn", "scripts/install --extras finetune"),
        ("pairs --fine-tune --backbone dinov2", "resnet18"),
        ("pairs --fine-tune --architecture cnn", "conflicts with"),
        ("pairs --fine-tune --hidden 8", "does not apply to fine-tuning"),
        ("pairs --image-size 64", "applies only to fine-tuning and CNNs"),
        ("singles --fine-tune", "the class 'blue' has only one"),
        ("pairs --fine-tune --validation extra", "the class 'green' has only validation images"),
        ("data --fine-tune", "applies only to images"),
    ],
)
def test_bad_input_is_refused_at_once(arguments, message):
    with Deployment() as place:
        for colour in "blue", "red":
            for name, side in ("pairs", 8), ("pairs", 9), ("singles", 8):
                folder = place.directory / name / colour
                folder.mkdir(parents=True, exist_ok=True)
                Image.new("RGB", (side, side), colour).save(folder / f"{side}.png")
        shutil.copytree(place.directory / "singles", place.directory / "extra")
        (place.directory / "extra/red").rename(place.directory / "extra/green")
        done = place.run("gradmill", "train", *arguments.split())
    assert (done.returncode, message in done.stderr) == (2, True), done.stderr
