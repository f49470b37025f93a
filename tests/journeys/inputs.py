"""Small data sets that stand in for the files which the documentation names."""

import gzip
import struct
from importlib.resources import files
from pathlib import Path

import numpy as np
import pandas as pd
from PIL import Image

FASHION = Path("/usr/share/datasets/fashion-mnist")
PHOTOGRAPHS = {"dahlia": "flower.jpg", "pagoda": "china.jpg"}  # Part of scikit-learn.


def customers(rows=400, seed=0, label="Churn"):
    """Returns a table with an identifier, numbers, categories, a date and missing values. `label` may be None."""
    draw = np.random.default_rng(seed)
    table = pd.DataFrame({
        "customerID": [f"{number:04}-{seed}KQ" for number in draw.permutation(rows)],
        "Contract": draw.choice(["Monthly", "One year", "Two year"], rows),
        "region": draw.choice(["north", "east", "south", "west"], rows),
        "tenure": draw.integers(0, 72, rows),
        "MonthlyCharges": draw.uniform(20, 120, rows).round(2),
        "day": (pd.Timestamp("2024-01-01") + pd.to_timedelta(draw.integers(0, 700, rows), unit="D")).date,
    })
    risk = 2 * (table.Contract == "Monthly") - table.tenure / 15 + table.MonthlyCharges / 40 + draw.logistic(size=rows) / 2
    table.loc[draw.random(rows) < 0.05, "MonthlyCharges"] = np.nan
    return table.assign(**{label: np.where(risk > 1, "Yes", "No")}) if label else table


def write_customers(directory, **labels):
    """Writes NAME.csv with the given label column for each keyword."""
    for seed, (name, label) in enumerate(labels.items()):
        customers(seed=seed, label=label).to_csv(directory / f"{name}.csv", index=False)


def tickets(rows=80, seed=0):
    """Returns a table whose free text, `message`, determines its label, `team`."""
    draw = np.random.default_rng(seed)
    subjects = {"billing": ["my invoice is too high", "you charged my card twice", "the refund is missing"],
                "shipping": ["my parcel has not arrived", "the courier lost my delivery", "the box came damaged"]}
    openings = ["Hello,", "Please help:", "Since Monday,", "I am writing because", "Once again"]
    endings = ["Thank you.", "What can I do?", "This is urgent.", "Call me back.", "Any advice?"]
    teams = draw.choice(list(subjects), rows)
    return pd.DataFrame({
        "message": [f"{draw.choice(openings)} {draw.choice(subjects[team])}. {draw.choice(endings)}" for team in teams],
        "plan": draw.choice(["free", "pro"], rows), "age": draw.integers(18, 80, rows), "team": teams})


def write_photographs(directory, count, seed=0):
    """Writes a folder for each of two classes, with `count` crops of a photograph in each."""
    draw = np.random.default_rng(seed)
    for label, name in PHOTOGRAPHS.items():
        photograph = Image.open(files("sklearn.datasets.images") / name)
        (directory / label).mkdir(parents=True)
        for index, (left, top) in enumerate(draw.integers((100, 0), (240, 120), (count, 2)).tolist()):
            photograph.crop((left, top, left + 300, top + 300)).save(directory / label / f"{index}.jpg")


def write_flowers(directory):
    """Writes flowers/train, flowers/test and photo.jpg, which shows a dahlia."""
    write_photographs(directory / "flowers/train", 5)
    write_photographs(directory / "flowers/test", 2, seed=1)
    (directory / "photo.jpg").write_bytes((files("sklearn.datasets.images") / "flower.jpg").read_bytes())


def write_fashion_sample(directory, count):
    """Writes Fashion-MNIST's IDX files with only their first `count` images or labels."""
    directory.mkdir()
    for path in FASHION.glob("*.gz"):
        with gzip.open(path) as source, gzip.open(directory / path.name, "wb") as sample:
            magic, _ = struct.unpack(">II", source.read(8))
            sample.write(struct.pack(">II", magic, count) + source.read(8 + count * 28 * 28 if "images" in path.name else count))


def shrink_letters(directory):
    """Keeps a twentieth of the rows of data/letters."""
    for path in (directory / "data/letters").glob("*_letters*.txt"):
        path.write_text("".join(path.read_text().splitlines(keepends=True)[::20]))
