"""Measures how much the store grows with each head that is retrained on the same backbone and images."""
import argparse
import contextlib
import sqlite3
from pathlib import Path

import numpy as np
from account import Account
from harness import BIN
from PIL import Image
from safetensors.numpy import load_file

from bench.common.measurement import report


def write_images(directory: Path) -> Path:
    """Writes five classes of tinted noise."""
    random = np.random.default_rng(1)
    for label in "abcde":
        (directory / label).mkdir(parents=True)
        tint = random.integers(64, size=3)
        for number in range(20):
            pixels = tint + random.integers(192, size=(64, 64, 3))
            Image.fromarray(pixels.astype(np.uint8)).save(directory / label / f"{number}.png")
    return directory


def stored_bytes(state: Path) -> int:
    """Counts the objects and the database's used pages. Free pages and the write-ahead log are reused."""
    with contextlib.closing(sqlite3.connect(f"file:{state}/gradmill.db?mode=ro", uri=True)) as database:
        pages, free, size = (database.execute(f"PRAGMA {name}").fetchone()[0]
                             for name in ("page_count", "freelist_count", "page_size"))
    return (pages - free) * size + sum(file.stat().st_size for file in state.glob("blobs/*/*"))


def main() -> None:
    parser = argparse.ArgumentParser("scripts/bench --workflow store_growth", description=__doc__)
    parser.add_argument("--bin", type=Path, default=BIN, metavar="DIR", help="programs to measure")
    parser.add_argument("--backbone", default="hf:timm/resnet18.a1_in1k", help="a name or an absolute path (default: ResNet-18)")
    parser.add_argument("--images", type=Path, metavar="DIR", help="one folder per class (default: generated)")
    parser.add_argument("--heads", type=int, default=3, help="heads to train after the first")
    options = parser.parse_args()
    with Account(options.bin.resolve()) as account:
        account.environment["GRADMILL_CACHE"] = str(account.directory / "cache")
        account.environment["GRADMILL_COORDINATOR"] = account.up_without_tls().address
        images = options.images or write_images(account.directory / "images")
        account.gradmill("file", "put", images.resolve(), "images", "--recursive")
        account.gradmill("model", "import", options.backbone, "--model", "backbone")
        account.gradmill("model", "export", "backbone", "--output", "exported.safetensors")
        backbone = load_file(account.directory / "exported.safetensors")["backbone.graph"].size
        heads, sizes = [], []
        for seed in range(options.heads + 1):
            model = account.directory / f"{seed}.safetensors"
            account.gradmill("train", "store:images/", "--backbone", "backbone", "--seed", seed, "--output", model)
            account.gradmill("gc")  # The jobs stay, and count towards the growth.
            heads.append(model.stat().st_size - backbone)
            sizes.append(stored_bytes(account.directory / "state"))
    head, growth = np.mean(heads[1:]), np.diff(sizes).mean()
    report("backbone", backbone / 1e6, "MB")
    report("head: the model file without the backbone", head / 1e6, "MB")
    report("growth of the store per head", growth / 1e6, "MB")
    report("growth over the head's size", growth / head)


if __name__ == "__main__":
    main()
