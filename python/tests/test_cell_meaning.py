"""A value has one meaning in every format and interface, and codes keep their spelling."""

import csv
import json
import os
import uuid
from dataclasses import dataclass
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from random import Random

import hypothesis
import numpy as np
import onnxruntime
import openpyxl
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.feather
import pyarrow.parquet
import pytest
from hypothesis import strategies as st

import gradmill
from test_options import Interfaces

pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

QUICK = "--label y --members 2 --hidden 8 --epochs 10 --batch-size 16"
ROWS = 72
FORMATS = ["csv", "ssv", "jsonl", "parquet", "arrow", "xlsx"]  # ssv has ; and decimal commas.
CODES = ["3.1", "3.10", "007", "7", "02134", "1e5", "12E345", "5%", "1,234", "+1", "-0", "Ü 1"]
MOMENTS = st.integers(0, 10**8).map(lambda n: datetime(2020, 1, 1) + timedelta(seconds=n))
ZONE = timezone(timedelta(hours=-8))
DECIMALS = st.integers(-9999, 9999).map(lambda n: n / 100)
VALUES = {
    "number": DECIMALS,
    "integer": st.integers(-500, 500),
    "percentage": st.integers(0, 1000).map(lambda n: n / 1000),
    "quantity": DECIMALS,
    "code": st.sampled_from(CODES),
    "long": st.integers(8 * 10**18, 8 * 10**18 + 99),
    "flag": st.booleans(),
    "day": MOMENTS.map(datetime.date),
    "moment": MOMENTS,
    "zoned": MOMENTS.map(lambda moment: moment.replace(tzinfo=ZONE)),
    "text": st.lists(
        st.sampled_from(["100%", "007", "fine", "好", 'a "b"']), min_size=1, max_size=4
    ).map(" ".join),
}
DECLARED = {"code": "category", "long": "category", "text": "text"}


@dataclass
class TypedTable:
    """Columns that are named after their kind, followed by the label y. None is missing."""

    columns: dict

    def spelled(self, form):
        return {
            kind: [None if value is None else spell(kind, value, form) for value in values]
            for kind, values in self.columns.items()
        }

    def records(self, form):
        rows = zip(*self.spelled(form).values(), strict=True)
        return [dict(zip(self.columns, row, strict=True)) for row in rows]

    def write(self, path):
        form = path.suffix[1:]
        rows = [list(self.columns), *(list(row.values()) for row in self.records(form))]
        if form == "jsonl":
            path.write_text("".join(json.dumps(row) + "\n" for row in self.records(form)))
        elif form == "parquet":
            pyarrow.parquet.write_table(pa.table(self.spelled(form)), path)
        elif form == "arrow":
            pyarrow.feather.write_feather(pa.table(self.spelled(form)), path)
        elif form == "xlsx":
            workbook = openpyxl.Workbook()
            for row in rows:
                workbook.active.append(row)
            workbook.save(path)
        else:
            with path.open("w", newline="") as file:
                csv.writer(file, delimiter=";" if form == "ssv" else ",").writerows(rows)


def spell(kind, value, form):
    """Return the value as a user of the format would store it."""
    point = "," if form == "ssv" else "."
    is_text = form in ("csv", "ssv")
    if kind == "quantity":
        return f"{value} kg".replace(".", point)
    if kind == "percentage" and (is_text or form == "jsonl"):
        return f"{Decimal(str(value)).scaleb(2):f}%".replace(".", point)
    if isinstance(value, float) and is_text:
        return f"{value:.2f}".replace(".", point)
    if isinstance(value, date) and form == "jsonl":
        return value.isoformat()
    return str(value) if form == "xlsx" and kind in ("long", "zoned") else value


@st.composite
def typed_tables(draw):
    random = Random(draw(st.integers(0, 99)))
    omitted = draw(st.sets(st.sampled_from(sorted(VALUES.keys() - {"number", "code"}))))
    omitted |= set() if draw(st.booleans()) else {"text"}
    columns = {}
    for kind in (kind for kind in VALUES if kind not in omitted):
        size = 2 if kind == "flag" else 5
        values = draw(st.lists(VALUES[kind], min_size=size, max_size=size, unique=True))
        values += [None] * draw(st.integers(0, 1))
        columns[kind] = random.sample((values * ROWS)[:ROWS], ROWS)
    labels = draw(st.sampled_from([["3.1", "3.10", "007"], ["1.0", "0.0"], [0.25, 1.5, 2.75]]))
    return TypedTable(columns | {"y": random.choices(labels, k=ROWS)})


def onnx_outputs(path, table):
    def as_number(value):
        if isinstance(value, date):
            return pd.Timestamp(value).tz_localize(None).timestamp()
        return np.nan if value is None else value

    session = onnxruntime.InferenceSession(path)
    feed = {}
    for tensor in session.get_inputs():
        values = table.columns[tensor.name]
        if tensor.type == "tensor(string)":
            feed[tensor.name] = np.array([["" if v is None else str(v)] for v in values], object)
        else:
            dtype = np.float32 if tensor.type == "tensor(float)" else np.float64
            feed[tensor.name] = np.array([[as_number(v)] for v in values], dtype)
    return session.run(None, feed)[0]


def outputs_of(response):
    assert "predictions" in response, response
    return [row.get("probabilities") or {"": row["value"]} for row in response["predictions"]]


@pytest.fixture(scope="module")
def cluster():
    with Interfaces() as started:
        hypothesis.configuration.set_hypothesis_home_dir(started.directory / "hypothesis")
        started.serve()
        started.start_node()
        yield started


@hypothesis.settings(
    max_examples=40 // int(os.environ.get("GRADMILL_TEST_STRIDE", "5")),
    derandomize=True,
    deadline=None,
    phases=[hypothesis.Phase.generate],
    suppress_health_check=list(hypothesis.HealthCheck),
)
@hypothesis.given(table=typed_tables(), source=st.sampled_from(FORMATS))
def test_every_format_and_interface_predicts_alike(cluster, table, source):
    for form in FORMATS:
        table.write(cluster.directory / f"t.{form}")
    has_classes = isinstance(table.columns["y"][0], str)
    types = ",".join(f"{kind}={DECLARED[kind]}" for kind in table.columns if kind in DECLARED)
    name = f"typed-{uuid.uuid4().hex}"
    cluster.text(f"train t.{source} {QUICK} --as {types} --model {name} --output m.safetensors")
    expected = outputs_of(cluster.json(f"predict m.safetensors t.{source}"))
    assert set(expected[0]) == (set(table.columns["y"]) if has_classes else {""})
    assert any(row != expected[0] for row in expected)
    for form in FORMATS:
        assert outputs_of(cluster.json(f"predict m.safetensors t.{form}")) == expected, form
    request = {"model": f"{name}@1", "rows": table.records("jsonl")}
    assert outputs_of(cluster.http("/api/v1/predictions", request)) == expected

    def matrix(labels):
        return np.array([[row[str(label)] for label in labels] for row in expected])

    model = gradmill.load(cluster.directory / "m.safetensors")
    arrow = pa.table(table.spelled("arrow")).drop_columns("y")
    for X in (
        arrow,
        pl.from_arrow(arrow),
        arrow.to_pandas(types_mapper={pa.int64(): pd.Int64Dtype()}.get),
    ):
        found = model.predict_proba(X) if has_classes else model.predict(X)[:, None]
        np.testing.assert_allclose(found, matrix(model.classes_ if has_classes else [""]), 1e-6)
    if "text" not in table.columns:
        cluster.text("model export m.safetensors --output m.onnx")
        found = onnx_outputs(cluster.directory / "m.onnx", table)
        np.testing.assert_allclose(found, matrix(expected[0]), atol=1e-4)


def train_on(cluster, columns, options=""):
    """Train on a CSV file, and return the table and the messages."""
    table = TypedTable({name: (values * ROWS)[:ROWS] for name, values in columns.items()})
    table.write(cluster.directory / "t.csv")
    done = cluster.text(f"train t.csv --label y --preset fast --output m.safetensors {options}")
    return table, done.stderr


def predict(cluster, values, options=""):
    """Return the predictions for values of the column x, and the codes of the warnings."""
    TypedTable({"x": values, "other": ["a"] * len(values)}).write(cluster.directory / "new.csv")
    response = cluster.json(f"predict m.safetensors new.csv {options}")
    found = [row.get("label", row.get("value")) for row in response["predictions"]]
    return found, [warning["code"] for warning in response.get("warnings", [])]


def test_codes_stay_apart_and_come_back_as_written(cluster):
    accounts = [9 * 10**18 + n for n in range(4)]
    labels = ["2.1", "2.10", "04", "4"]
    train_on(cluster, {"x": accounts, "y": labels})
    assert predict(cluster, accounts) == (labels, [])
    assert predict(cluster, [accounts[0] + 9])[1] == ["unseen_values"]
    model = gradmill.AutoClassifier("fast").fit(np.array(accounts * 20)[:, None], labels * 20)
    assert list(model.predict(np.array(accounts)[:, None])) == labels


def test_a_code_that_lost_its_zeros_is_matched_with_a_warning(cluster):
    train_on(cluster, {"x": ["01067", "20095", "W1"], "y": ["a", "b", "c"]})
    assert predict(cluster, ["20095.0"]) == (["b"], [])
    assert predict(cluster, [1067]) == (["a"], ["respelled_category"])


def test_date_format_settles_the_order(cluster):
    columns = {"x": ["02/09/2021", "09/02/2021"], "y": ["autumn", "winter"]}
    with pytest.raises(AssertionError, match="could be 2021-02-09 or 2021-09-02; use --date-form"):
        train_on(cluster, columns)
    assert "ambiguous" not in train_on(cluster, columns, "--date-format %d/%m/%Y")[1]
    assert predict(cluster, ["2021-09-02", "02/09/2021"]) == (["autumn"] * 2, [])
    assert predict(cluster, ["02/09/2021"], "--date-format %m/%d/%Y") == (["winter"], [])
    assert "ambiguous_dates" in predict(cluster, ["02/09/2021", "02/19/2021"])[1]


@pytest.mark.parametrize(("trained", "other"), [("Z", "+02:00"), ("+02:00", "+00:00"), ("", "Z")])
def test_utc_on_one_side_gets_a_warning(cluster, trained, other):
    times = ["2022-05-01T06:00:00", "2022-05-01T18:00:00"]
    train_on(cluster, {"x": [time + trained for time in times], "y": ["early", "late"]})
    assert predict(cluster, [times[0] + trained])[1] == []
    assert predict(cluster, [times[0] + other])[1] == ["utc_offset"]


def test_features_and_targets_may_have_a_unit(cluster):
    sizes = range(20, 92)
    train_on(cluster, {"x": [f"{n} m2" for n in sizes], "y": [f"{n / 2} kW" for n in sizes]})
    found, warnings = predict(cluster, ["50.5 m2", "50.5"])
    assert found[0] == found[1] == pytest.approx(25.25, abs=2)
    assert warnings == []
    assert predict(cluster, ["50 m2", "500 ft2"])[0][1] is None


def test_onnx_and_python_apply_the_stored_markers(cluster):
    columns = {
        "x": [1.5, -99.9, 4.0],
        "land": ["NA", "01", "DE", None],
        "y": [0.5, 9.0, 2.0, 4.0, 7.0, 1.0],
    }
    table, _ = train_on(cluster, columns, "--na-values=-99.9")
    expected = [row[""] for row in outputs_of(cluster.json("predict m.safetensors t.csv"))]
    cluster.text("model export m.safetensors --output m.onnx")
    np.testing.assert_allclose(
        onnx_outputs(cluster.directory / "m.onnx", table)[:, 0], expected, atol=1e-4
    )
    model = gradmill.load(cluster.directory / "m.safetensors")
    np.testing.assert_allclose(model.predict(pa.table(table.columns).drop_columns("y")), expected)


def test_a_few_widely_spaced_integers_can_be_a_quantity(cluster):
    hours = [10, 20, 25, 30, 35, 40, 45, 50, 60] * 8
    pay = [n * 9.5 + row % 7 for row, n in enumerate(hours)]
    assert "treated as a quantity" in train_on(cluster, {"x": pay, "y": hours})[1]


@pytest.mark.parametrize(
    ("trained", "given"),
    [("{}", "50%"), ("{}%", "50"), ("${}", "€50"), ("{} kg", "50,125 kg")],
)
def test_another_notation_is_not_accepted_silently(cluster, trained, given):
    sizes = range(1, 73, 2)
    train_on(cluster, {"x": [trained.format(n) for n in sizes], "y": [n / 2 for n in sizes]})
    assert predict(cluster, [trained.format(50)])[1] == []
    assert predict(cluster, [trained.format(50), given])[1] != []


def test_a_date_that_lost_its_zero_keeps_its_day(cluster):
    train_on(cluster, {"x": ["030424", "300424"], "y": ["a", "b"]}, "--date-format %d%m%y")
    assert predict(cluster, [30424, 300424]) == (["a", "b"], [])


def predict_text(cluster, text):
    """Return the predicted value for a file with one row, and the codes of the warnings."""
    (cluster.directory / "new.csv").write_text(text)
    response = cluster.json("predict m.safetensors new.csv")
    codes = [warning["code"] for warning in response.get("warnings", [])]
    return response["predictions"][0]["value"], codes


def test_one_row_has_the_decimal_separators_of_training(cluster):
    rows = [f"{1 + n / 8};{n % 5},5;{n + n % 5},5\n" for n in range(ROWS)]
    (cluster.directory / "t.csv").write_text("a;b;y\n" + "".join(rows))
    cluster.text(f"train t.csv {QUICK} --output m.safetensors")
    for given, meant in [("2.125;1,5", "2.125,1.5"), ("2.25;1,125", "2.25,1.125")]:
        expected = predict_text(cluster, f"a,b\n{meant}\n")[0]
        assert predict_text(cluster, f"a;b\n{given}\n") == (expected, [])


@pytest.mark.parametrize("notation", ["{}%", "0.{}"])
def test_a_percentage_is_a_fraction_with_and_without_an_encoder(cluster, notation):
    rows = [f"{notation.format(n)},{n % 3},{n / 7}\n" for n in range(10, 90)]
    (cluster.directory / "t.csv").write_text("".join(rows))
    manual = "--optimizer gd --rounds 2 --epochs 5 --hidden 8 --learning-rate 0.0001"
    name = cluster.json(f"train t.csv {manual} --model plain --output m.safetensors")["registered"]
    expected = predict_text(cluster, "0.12,1\n")[0]
    assert predict_text(cluster, "12%,1\n") == (expected, [])
    assert cluster.json(f"predict {name} new.csv")["predictions"][0]["value"] == expected
    served = cluster.http("/api/v1/predictions", {"model": name, "rows": [["12%", 1], [0.12, 1]]})
    assert served["predictions"][0] == served["predictions"][1]


def test_python_reads_percentages_as_a_regression_target():
    X = np.arange(ROWS)[:, None] / 2
    model = gradmill.AutoRegressor("fast")
    expected = model.fit(X, np.arange(ROWS) / 100).predict(X)
    y = pd.Series([f"{n}%" for n in range(ROWS)])
    np.testing.assert_array_equal(model.fit(X, y).predict(X), expected)
    with pytest.raises(ValueError, match="not a number"):
        model.fit(X, ["low", "high"] * (ROWS // 2))


@pytest.mark.parametrize("row", ["{0},5;{0},25;{1}", "{0}.5,{0}.25, {1} "])
def test_codes_stay_apart_among_decimal_commas_and_spaces(cluster, row):
    codes = ["3.1", "3.10", "007"]
    lines = ["a;b;y" if ";" in row else "a,b,y"]
    lines += [row.format(n % 7, codes[n % 3]) for n in range(ROWS)]
    (cluster.directory / "codes.csv").write_text("\n".join(lines) + "\n")
    cluster.text(f"train codes.csv {QUICK} --model m{uuid.uuid4().hex} --output codes.safetensors")
    assert set(outputs_of(cluster.json("predict codes.safetensors codes.csv"))[0]) == set(codes)
