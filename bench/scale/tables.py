"""Real tables from a directory, and synthetic tables of any size, whose sizes are samples of one distribution."""
import io
import itertools
from pathlib import Path
from typing import Iterator, NamedTuple

import numpy as np
import pandas as pd
import polars
from numpy.random import Generator, default_rng

from bench.common.processes import ROOT

BLOCK_ROWS = 100_000
TEST_ROWS = 100_000


class Table(NamedTuple):
    name: str
    train: Path
    test: Path
    label: str
    is_regression: bool
    categories: tuple[str, ...] = ()  # Only the peers are told which numeric columns are categories.
    time: str = ""  # The column by which the test rows are the latest.


# In each generator, `fixed` draws the distribution's parameters, and `random` draws the rows.

def _entities(fixed: Generator, random: Generator, rows: int, count: int) -> tuple[np.ndarray, np.ndarray]:
    """Returns IDs whose popularity follows a power law, and a standard normal effect for each."""
    popularity = np.arange(1, count + 1) ** -0.5
    chosen = random.choice(count, rows, p=popularity / popularity.sum())
    return 100_000 + fixed.choice(900_000, count, replace=False)[chosen], fixed.standard_normal(count)[chosen]


def _labels(random: Generator, logits: np.ndarray) -> np.ndarray:
    return (random.logistic(size=len(logits)) < logits).astype(int)


def _columns(values: np.ndarray) -> dict[str, np.ndarray]:
    return {f"x{index}": column for index, column in enumerate(values)}


def clicks(fixed: Generator, random: Generator, rows: int) -> dict[str, np.ndarray]:
    """Noisy binary labels that depend mostly on two string IDs and a numeric code."""
    visitor, interest = _entities(fixed, random, rows, 50_000)
    advert, appeal = _entities(fixed, random, rows, 5_000)
    region, demand = _entities(fixed, random, rows, 3_000)
    x = random.standard_normal((8, rows)).round(3)
    context = 0.6 * x[0] * np.tanh(x[1]) + 0.9 * (x[2] < -0.8) + 0.5 * np.cos(2.5 * x[3])
    return {"visitor": np.char.add("v", visitor.astype(str)), "advert": np.char.add("a", advert.astype(str)),
            "region": region, **_columns(x),
            "y": _labels(random, 0.5 * interest + 0.8 * appeal + 0.7 * demand + context - 2)}


def sales(fixed: Generator, random: Generator, rows: int) -> dict[str, np.ndarray]:
    """A skewed regression target with multiplicative effects of two numeric codes."""
    store, size = _entities(fixed, random, rows, 1_000)
    article, price = _entities(fixed, random, rows, 4_000)
    month, day = random.integers(1, 13, rows), random.integers(7, size=rows)
    rebate, temperature = 5 * random.poisson(2, rows), random.normal(14, 8, rows).round(1)
    season = 0.25 * np.sin(np.pi * month / 6) + 0.35 * ((day >= 5) & (temperature > 18))
    return {"store": store, "article": article, "month": month, "day": day,
            "rebate": rebate, "temperature": temperature,
            "y": random.lognormal(3 + 0.4 * size + 0.5 * price + season + 0.015 * rebate, 0.25).round(2)}


def terrain(fixed: Generator, random: Generator, rows: int) -> dict[str, np.ndarray]:
    """A wave on each pair of six columns, and six useless columns. It rewards capacity and epochs."""
    x = random.uniform(-1, 1, (12, rows)).round(4)
    waves = (np.cos(fixed.normal(0, 6) * x[first] + fixed.normal(0, 6) * x[second] + fixed.uniform(0, 2 * np.pi))
             for first in range(6) for second in range(first))
    return {**_columns(x), "y": _labels(random, 2 * sum(waves))}


def numbers(_fixed: Generator, random: Generator, rows: int) -> dict[str, np.ndarray]:
    """28 numeric columns. The first hardly repeats, which is the worst case for memory."""
    x = random.random((28, rows))
    return {**_columns(x.round(5)), "x0": x[0].round(13),
            "y": _labels(random, 3 * np.sin(9 * x[1]) + 24 * (x[2] - 0.5) * (x[3] - 0.5))}


GENERATORS = {"clicks": clicks, "sales": sales, "terrain": terrain, "numbers": numbers}
SCORED = ("clicks", "sales", "terrain")


def _blocks(name: str, rows: int, seed: int) -> Iterator[polars.DataFrame]:
    random = default_rng(seed)
    for first in range(0, rows, BLOCK_ROWS):
        yield polars.DataFrame(GENERATORS[name](default_rng(0), random, min(BLOCK_ROWS, rows - first)))


def _write(name: str, rows: int, seed: int, directory: Path) -> Path:
    path = directory / f"{name}-{rows}-{seed}.csv"
    if not path.exists():
        with path.open("wb") as stream:
            for number, block in enumerate(_blocks(name, rows, seed)):
                block.write_csv(stream, include_header=number == 0)
    return path


def parquet_parts(name: str, rows: int) -> Iterator[bytes]:
    """Yields the training rows of synthetic() as Parquet files of a million rows."""
    blocks = _blocks(name, rows, 1)
    while part := list(itertools.islice(blocks, 1_000_000 // BLOCK_ROWS)):
        polars.concat(part).write_parquet(file := io.BytesIO(), row_group_size=BLOCK_ROWS)
        yield file.getvalue()


def synthetic(name: str, rows: int, directory: Path) -> Table:
    """Writes a table unless `directory` has it. All sizes share the test rows."""
    return Table(name, _write(name, rows, 1, directory), _write(name, TEST_ROWS, 2, directory), "y", name == "sales")


def letters(directory: Path) -> Table:
    """Joins the training files of the letters."""
    source, path = ROOT / "data" / "letters", directory / "letters.csv"
    path.write_text("".join(part.read_text() for part in sorted(source.glob("train_letters*.txt"))))
    return Table("letters", path, source / "validate_letters.txt", "17", False)


def listed(directory: Path) -> list[Table]:
    """Returns the tables of a directory with an index.tsv, as for scripts/bench --tables. They may be Parquet files."""
    def file(name: str, part: str) -> Path:
        paths = [directory.resolve() / name / f"{part}.{suffix}" for suffix in ("parquet", "csv", "csv.gz")]
        return next(filter(Path.exists, paths), paths[-1]).resolve(strict=True)

    return [Table(row["name"], file(row["name"], "train"), file(row["name"], "test"), row["label"],
                  row["task"] == "regression", tuple(str(row.get("categories", "")).split(",")),
                  row["time"] if row.get("split") == "time" else "")
            for row in pd.read_csv(directory / "index.tsv", sep="\t").to_dict("records")]


def read(table: Table, path: Path) -> tuple[pd.DataFrame, pd.Series]:
    """Returns the features and the labels. Classes are strings."""
    types = {table.label: float if table.is_regression else str}
    features = pd.read_parquet(path).astype(types) if path.suffix == ".parquet" else pd.read_csv(path, dtype=types)
    return features, features.pop(table.label)


def loss(table: Table, predictions: pd.DataFrame) -> float:
    """Returns the RMSE or log loss of test predictions with the columns of `gradmill predict`."""
    _, truth = read(table, table.test)
    if table.is_regression:
        return float(np.sqrt(np.mean((predictions[table.label] - truth) ** 2)))
    likelihood = sum(predictions.get(f"probability of {label}", 0) * (truth == label) for label in truth.unique())
    return float(-np.log(likelihood.clip(lower=1e-15)).mean())
