"""One table gives one model, in whichever format, notation and encoding it is written."""

import csv
import io
import json
import os
import unicodedata
from datetime import datetime, timedelta, timezone
from random import Random

import openpyxl
import pandas as pd
import pyarrow as pa
import pyarrow.feather
import pyarrow.parquet
import pytest
from harness import Deployment

import gradmill

pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

ROWS = 80
SEEDS = range(10 // int(os.environ.get("GRADMILL_TEST_STRIDE", "5")))
OPTIONS = ["--label", "y", "--members", "2", "--hidden", "8", "--epochs", "3"]
FORMATS = ["csv", "ssv", "tsv", "jsonl", "parquet", "arrow", "xlsx", "frame", "records"]
TOWNS = ["Zürich", "Málaga", "Besançon", "Oslo"]


def continental(text):
    return text.translate(str.maketrans(".,", ",."))


def signed(value, negative, positive="{}"):
    return (negative if value < 0 else positive).format(f"{abs(value):,.2f}")


def in_zone(moment, hours):
    return moment.replace(tzinfo=timezone(timedelta(hours=hours)))


# The first notation of each column is the value itself, for the formats that have types.
NOTATIONS = {
    "amount": [
        lambda value: value,
        lambda value: f"{value:.2f}",
        lambda value: f"{value:,.2f}",
        lambda value: continental(f"{value:.2f}"),
        lambda value: continental(f"{value:,.2f}"),
        lambda value: continental(f"{value:,.2f}").replace(".", "\u00a0"),
        lambda value: signed(value, "{}-"),
        lambda value: continental(signed(value, "{}-")),
        lambda value: signed(value, "({})"),
        lambda value: signed(value, "-${}", "${}"),
        lambda value: signed(value, "{} CR", "{} DR"),
    ],
    "day": [
        datetime.date,
        lambda value: f"{value:%Y-%m-%d}",
        lambda value: f"{value:%d.%m.%Y}",
        lambda value: f"{value:%d/%m/%Y}",
        lambda value: f"{value:%m/%d/%Y}",
        lambda value: f"{value:%d %b %Y}",
        lambda value: f"{value:%B} {value.day}, {value.year}",
        lambda value: f"{value:%G-W%V-%u}",
    ],
    "moment": [
        lambda value: value,
        lambda value: f"{value:%Y-%m-%d %H:%M}",
        lambda value: f"{value:%Y-%m-%dT%H:%M:%S}",
        lambda value: f"{value:%d.%m.%Y %H:%M}" + (":00" if value.minute % 2 else ""),
        lambda value: f"{value:%m/%d/%Y %I:%M %p}",
        lambda value: in_zone(value, 9).isoformat(),
        lambda value: in_zone(value, 2 if 3 < value.month < 11 else 1).isoformat(),
    ],
    "town": [lambda value: value, lambda value: unicodedata.normalize("NFD", value)],
    "y": [lambda value: value, lambda value: unicodedata.normalize("NFD", value)],
}


def draw_table(random):
    def moments(step):
        start = datetime.fromisoformat("2021-01-01")
        return [start + random.randrange(timedelta(days=900) // step) * step for _ in range(ROWS)]

    return {
        "amount": [random.randint(-(10**7), 10**7) / 100 for _ in range(ROWS)],
        "day": moments(timedelta(days=1)),
        "moment": moments(timedelta(minutes=1)),
        "town": random.choices(TOWNS, k=ROWS),
        "y": random.choices(["café", "thé"], k=ROWS),
    }


def spell(table, form, random):
    spelled = {}
    for name, values in table.items():
        has_types = name in ("town", "y") or form in FORMATS[4:]
        notation = random.choice(NOTATIONS[name][0 if has_types else 1 :])
        spelled[name] = [notation(value) for value in values]
    return spelled


def rows_of(columns):
    return [list(row) for row in zip(*columns.values(), strict=True)]


def records_of(columns):
    return [dict(zip(columns, row, strict=True)) for row in rows_of(columns)]


def write(path, columns, random):
    form = path.suffix[1:]
    above = random.choice([[], [["Export of 3 May"]], [["Site", "Hill"], ["Height", "12"], []]])
    units = random.choice([[], [["[EUR]", "[day]", "[time]", "", ""]]])
    rows = [*above, list(columns), *units, *rows_of(columns)]
    if form == "jsonl":
        path.write_text("".join(json.dumps(record) + "\n" for record in records_of(columns)))
    elif form == "parquet":
        pyarrow.parquet.write_table(pa.table(columns), path)
    elif form == "arrow":
        pyarrow.feather.write_feather(pa.table(columns), path)
    elif form == "xlsx":
        workbook = openpyxl.Workbook()
        for row in rows:
            workbook.active.append(row)
        workbook.save(path)
    else:
        text = io.StringIO()
        csv.writer(text, delimiter={"csv": ",", "ssv": ";", "tsv": "\t"}[form]).writerows(rows)
        path.write_bytes(text.getvalue().encode(random.choice(["utf-8", "utf-8-sig", "utf-16"])))


def train(machine, form, columns, random):
    """Return the model, and its input in a form that it can predict."""
    if form in ("frame", "records"):
        features = {name: values for name, values in columns.items() if name != "y"}
        data = pd.DataFrame(features) if form == "frame" else records_of(features)
        model = gradmill.AutoClassifier(n_estimators=2, hidden_layer_sizes=(8,), epochs=3)
        return model.fit(data, columns["y"]), data
    path = machine.directory / f"t.{form}"
    write(path, columns, random)
    machine.client("train", path, *OPTIONS, "--output", "m.safetensors", at="")
    return gradmill.load(machine.directory / "m.safetensors"), path


@pytest.mark.parametrize("seed", SEEDS)
def test_all_formats_and_notations_give_one_model(seed):
    random = Random(seed)
    table = draw_table(random)
    plain = {name: list(map(NOTATIONS[name][0], values)) for name, values in table.items()}
    with Deployment() as machine:
        expected, data = train(machine, "frame", plain, random)
        probabilities = expected.predict_proba(data).tolist()
        for form in FORMATS:
            columns = spell(table, form, random)
            example = (form, rows_of(columns)[:3])
            model, written = train(machine, form, columns, random)
            assert model.parameters_sha256_ == expected.parameters_sha256_, example
            assert model.predict_proba(written).tolist() == probabilities, example
            assert model.predict_proba(data).tolist() == probabilities, example
