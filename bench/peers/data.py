"""The data that all peers train on, as float32 features and int64 labels."""
import functools
import re
from pathlib import Path
from typing import NamedTuple

import numpy as np

LETTERS = Path(__file__).resolve().parents[2] / "data" / "letters"


class Rows(NamedTuple):
    x: np.ndarray
    labels: np.ndarray


def _read(path: Path) -> Rows:
    table = np.loadtxt(path, delimiter=",", dtype=np.float32, ndmin=2)
    return Rows(np.ascontiguousarray(table[:, :-1]), table[:, -1].astype(np.int64))


def letters_shards(folder: Path = LETTERS) -> list[Rows]:
    """The training files in the natural order of their names."""
    def number(path: Path) -> int:
        return int(re.findall(r"\d+", path.stem)[-1])
    return [_read(path) for path in sorted(folder.glob("train_*.txt"), key=number)]


def letters_validation(folder: Path = LETTERS) -> Rows:
    return _read(next(folder.glob("validate_*.txt")))


def joined(shards: list[Rows]) -> Rows:
    return Rows(np.concatenate([s.x for s in shards]), np.concatenate([s.labels for s in shards]))


def standardized(rows: Rows, like: Rows) -> Rows:
    """Rows scaled by the mean and deviation of `like`."""
    mean = like.x.mean(axis=0, dtype=np.float64)
    deviation = like.x.std(axis=0, dtype=np.float64)
    deviation[deviation == 0] = 1
    return Rows(((rows.x - mean) / deviation).astype(np.float32), rows.labels)


@functools.cache
def letters1() -> Rows:
    """The first shard, without standardisation."""
    return _read(LETTERS / "train_letters1.txt")


@functools.cache
def letters1_standardized() -> Rows:
    rows = letters1()
    return standardized(rows, rows)


@functools.cache
def mnist_like(rows: int = 4096) -> Rows:
    """Random bytes in the shape of MNIST, four fifths of them 0, standardised."""
    draws = np.random.default_rng(1)
    x = draws.integers(0, 256, (rows, 784), dtype=np.uint8)
    x[draws.random(x.shape) < 0.8] = 0
    raw = Rows(x.astype(np.float32), draws.integers(0, 10, rows).astype(np.int64))
    return standardized(raw, raw)
