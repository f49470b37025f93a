"""Tables as spreadsheets, databases and scikit-learn's transformers really write them."""

import datetime
import decimal

import numpy as np
import onnxruntime
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
import scipy.sparse
from harness import Deployment
from sklearn.feature_selection import SelectFromModel

import gradmill


@pytest.fixture
def machine():
    with Deployment() as started:
        yield started


def train(machine, table, *options):
    """Returns the report and the model."""
    table.to_csv(machine.directory / "t.csv", index=False)
    command = ["train", "t.csv", "--preset", "fast", *options, "--output", "m.safetensors"]
    return machine.client(*command, at=""), gradmill.load(machine.directory / "m.safetensors")


def test_rounded_salaries_are_a_quantity(machine):
    random = np.random.default_rng(1)
    years = random.integers(0, 30, 200)
    salary = np.exp(11 + years / 300 + random.normal(0, 0.2, 200)).round(-3).astype(int)
    _, model = train(machine, pd.DataFrame({"years": years, "salary": salary}))
    assert isinstance(model, gradmill.AutoRegressor)


def test_long_codes_are_classes(machine):
    random = np.random.default_rng(1)
    codes = random.choice(np.arange(100_000, 1_000_000), 130, replace=False)
    kind = np.arange(1300) % 130
    features = random.normal(size=(130, 3))[kind] + random.normal(0, 0.05, (1300, 3))
    table = pd.DataFrame(features, columns=[*"abc"]).assign(code=codes[kind])
    assert len(train(machine, table, "--epochs", 2)[1].classes_) == 130


@pytest.mark.parametrize("sign", ["$", "€", ""])
def test_abbreviated_amounts_are_numbers(machine, sign):
    thousands = np.random.default_rng(1).integers(1, 40, 200) * 100
    plain = pd.DataFrame({"funding": 1000 * thousands, "staff": np.sqrt(thousands).round(2)})
    short = [f"{sign}{n / 1000}M" if n >= 1000 else f"{sign}{n}K" for n in thousands]
    expected = train(machine, plain)[1].parameters_sha256_
    assert train(machine, plain.assign(funding=short))[1].parameters_sha256_ == expected


def test_repeated_names_are_numbered(machine):
    values = np.random.default_rng(1).normal(size=(300, 2))
    table = pd.DataFrame(np.c_[values, values @ [1, 5]], columns=["size", "size", "y"])
    report, model = train(machine, table)
    assert "repeated_column_name" in [note["code"] for note in report["table"]["notes"]]
    assert list(model.feature_names_in_) == ["size", "size.1"]
    predictions = machine.client("predict", "m.safetensors", "t.csv", at="")["predictions"]
    assert np.std([row["value"] for row in predictions] - table.y) < 0.5


def test_kept_parquet_columns_keep_their_types(machine):
    train(machine, pd.DataFrame({"x": np.arange(50) / 7, "y": np.arange(50) / 3}))
    noon = datetime.datetime(2025, 3, 1, 12, tzinfo=datetime.UTC)
    kept = {
        "day": pa.array([noon.date(), None]),
        "at": pa.array([noon, noon], pa.timestamp("ms", "Europe/Berlin")),
        "price": pa.array([decimal.Decimal("1.10"), None], pa.decimal128(9, 2)),
        "whole": pa.array([1.0, 2.0]),
        "small": pa.array([1, None], pa.int16()),
        "flag": pa.array([True, False]),
    }
    pq.write_table(pa.table({"x": [1.0, 2.0], **kept}), machine.directory / "in.parquet")
    options = ["--keep", ",".join(kept), "--output", "out.parquet"]
    done = machine.run("gradmill", "predict", "m.safetensors", "in.parquet", *options)
    assert done.returncode == 0, done.stderr
    assert pq.read_table(machine.directory / "out.parquet").select([*kept]) == pa.table(kept)


def test_an_export_treats_spaces_and_infinity_as_training_did(machine):
    random = np.random.default_rng(1)
    work, ratio = random.integers(0, 3, 300), random.normal(size=300).astype(np.float32)
    table = pd.DataFrame(
        {
            "work": np.take([" private", "state   ", " self employed "], work),
            "ratio": np.where(ratio > 1.3, np.inf, np.where(ratio < -1.3, -np.inf, ratio)),
            "y": 4 * work + ratio,
        }
    )
    _, model = train(machine, table)
    model.save(machine.directory / "m.onnx")
    feed = {"work": table[["work"]].to_numpy(object), "ratio": table[["ratio"]].to_numpy("f4")}
    exported = onnxruntime.InferenceSession(machine.directory / "m.onnx").run(None, feed)[0]
    np.testing.assert_allclose(exported[:, 0], model.predict(table[["work", "ratio"]]), atol=1e-4)


def test_sparse_input_and_importances_suit_a_pipeline():
    X = scipy.sparse.random_array((300, 6), density=0.4, rng=1, format="csr")
    y = X @ np.array([0, 5, 0, 0, 4, 0])
    selector = SelectFromModel(gradmill.AutoRegressor(preset="fast")).fit(X, y)
    assert selector.get_support(indices=True).tolist() == [1, 4]
    dense = gradmill.AutoRegressor(preset="fast").fit(X.toarray(), y)
    assert np.array_equal(selector.estimator_.predict(X), dense.predict(X.toarray()))


def test_thousands_with_a_small_k_are_numbers():
    thousands = np.arange(20, 220)
    model = gradmill.AutoRegressor(preset="fast")
    model.fit(pd.DataFrame({"mileage": [f"{n}k" for n in thousands]}), thousands)
    abbreviated, plain = model.predict(pd.DataFrame({"mileage": ["50k", "50000"]}))
    assert abbreviated == plain
