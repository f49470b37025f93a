"""Every kind of table gives the same model as its CSV file gives the gradmill command."""

import subprocess
from pathlib import Path

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pytest
from numpy.testing import assert_array_equal

import gradmill
from gradmill import AutoClassifier, AutoRegressor
from gradmill._programs import program_path

pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

SMALL = {"hidden_layer_sizes": (8,), "epochs": 3}
ROWS = 60


@pytest.fixture(scope="module")
def frame():
    random = np.random.default_rng(0)
    times = pd.to_datetime(random.integers(1.6e12, 1.7e12, ROWS), unit="ms")
    columns = {
        "real": random.normal(size=ROWS),
        "count": pd.array(random.integers(0, 9, ROWS), dtype="Int16"),
        "text": random.choice(["äpfel", "a, b", "too long for an inline string view"], ROWS),
        "category": pd.Categorical(random.choice(["x", "y", "z"], ROWS)),
        "flag": pd.array(random.random(ROWS) < 0.5, dtype="boolean"),
        "date": times.date,
        "midnight": times.normalize(),
        "instant": times,
        "zoned": times.floor("s").tz_localize("UTC").tz_convert("Europe/Berlin"),
    }
    table = pd.DataFrame(columns).mask(random.random((ROWS, len(columns))) < 0.1)
    return table.set_axis(random.permutation(ROWS))


@pytest.fixture(scope="module")
def labels(frame):
    return (frame["real"] > 0).map({True: "yes", False: "no"}).rename("outcome")


@pytest.fixture(scope="module")
def model(frame, labels):
    return AutoClassifier(**SMALL).fit(frame, labels)


@pytest.fixture
def cli(tmp_path, monkeypatch):
    """Return a function that runs the gradmill command in an empty working directory."""
    program = Path(program_path("client")).resolve()
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("GRADMILL_COORDINATOR", raising=False)
    return lambda arguments: subprocess.run([program, *arguments.split()], check=True)


def arrow(frame):
    return pa.Table.from_pandas(frame, preserve_index=False)


@pytest.mark.parametrize(
    "convert",
    [
        pytest.param(arrow, id="pyarrow"),
        pytest.param(lambda frame: arrow(frame).to_reader(max_chunksize=7), id="sliced stream"),
        pytest.param(lambda frame: pl.from_arrow(arrow(frame)), id="polars"),
        pytest.param(
            lambda frame: arrow(frame).to_pandas(types_mapper=pd.ArrowDtype), id="arrow dtypes"
        ),
        pytest.param(lambda frame: frame.to_numpy(), id="objects"),
    ],
)
def test_containers_are_equivalent(convert, frame, labels, model):
    other = AutoClassifier(**SMALL).fit(convert(frame), pl.Series(labels.tolist()))
    assert other.parameters_sha256_ == model.parameters_sha256_
    assert_array_equal(model.predict_proba(convert(frame)), model.predict_proba(frame))


@pytest.mark.parametrize(
    ("parameters", "options"),
    [
        ({}, ""),
        ({"preset": "fast", "search": 3, "random_state": 5}, "--preset fast --search 3 --seed 5"),
        (
            {"class_weight": "balanced", "categorical_features": [1], "n_estimators": 3},
            "--class-weight balanced --as count=category --members 3",
        ),
        (
            {"activation": "tanh", "batch_size": 9, "dropout": 0, "weight_decay": 0.1},
            "--activation tanh --batch-size 9 --dropout 0 --weight-decay 0.1",
        ),
    ],
)
def test_frame_and_csv_give_the_same_model(parameters, options, frame, labels, cli):
    frame.join(labels).to_csv("table.csv", index=False)
    cli(f"train table.csv --hidden 8 --epochs 3 {options}")
    loaded = gradmill.load("table.safetensors")
    fitted = AutoClassifier(**SMALL, **parameters).fit(frame, labels)
    assert loaded.parameters_sha256_ == fitted.parameters_sha256_
    assert list(loaded.feature_names_in_) == list(frame.columns)
    assert_array_equal(loaded.predict_proba(frame), fitted.predict_proba(frame))


def test_the_command_predicts_the_same_values(frame, model, cli):
    def predict(estimator):
        estimator.save("model.safetensors")
        cli("predict model.safetensors table.csv --output predicted.csv")
        return pd.read_csv("predicted.csv")

    frame.to_csv("table.csv", index=False)
    predicted = predict(model)
    assert_array_equal(predicted.pop("outcome"), model.predict(frame))
    assert_array_equal(predicted.to_numpy(np.float32), model.predict_proba(frame))
    regressor = AutoRegressor(**SMALL).fit(frame, np.linspace(0, 1, ROWS))
    assert_array_equal(predict(regressor)["target"], regressor.predict(frame))


def test_every_column_is_used(frame, model):
    for name in frame:
        shuffled = frame.assign(**{name: frame[name].array[::-1]})
        assert (model.predict_proba(shuffled) != model.predict_proba(frame)).any(), name


def test_columns_are_matched_by_name(frame, model):
    reordered = frame.assign(extra=1).iloc[:, ::-1]
    assert_array_equal(model.predict_proba(reordered), model.predict_proba(frame))
    with pytest.raises(ValueError, match="no column 'text'"):
        model.predict(frame.drop(columns="text"))


def test_a_boolean_frame_and_its_matrix_predict_the_same(frame, labels):
    dummies = pd.get_dummies(frame["category"])
    model = AutoClassifier(**SMALL).fit(dummies, labels)
    with pytest.warns(UserWarning, match="X does not have valid feature names"):
        by_position = model.predict_proba(dummies.to_numpy())
    assert_array_equal(by_position, model.predict_proba(dummies))


def test_untyped_nulls_are_missing_values(frame, model):
    first, *others = frame
    nulls = pl.DataFrame({first: [1.0]} | {name: [None] for name in others})
    nans = pd.DataFrame({first: [1.0]} | {name: [np.nan] for name in others})
    assert_array_equal(model.predict_proba(nulls), model.predict_proba(nans))


def test_timestamps_need_not_have_the_training_format(frame, labels):
    days = frame[["midnight"]]
    texts = days["midnight"].dt.strftime("%d.%m.%Y %H:%M").to_frame()
    model = AutoClassifier(**SMALL).fit(texts, labels)
    assert_array_equal(model.predict_proba(days), model.predict_proba(texts))


@pytest.mark.parametrize("convert", [pd.DataFrame, arrow])
def test_numeric_categories_and_durations(convert, labels):
    plain = pd.DataFrame({"code": np.arange(ROWS) % 5, "wait": np.arange(ROWS) / 2})
    typed = plain.astype({"code": "category"}).assign(wait=pd.to_timedelta(plain["wait"], unit="s"))
    expected = AutoClassifier(**SMALL, categorical_features=["code"]).fit(plain, labels)
    actual = AutoClassifier(**SMALL).fit(convert(typed), labels)
    assert actual.parameters_sha256_ == expected.parameters_sha256_


@pytest.mark.parametrize(
    ("table", "error", "message"),
    [
        (pa.table({"a": [[1], [2]]}), TypeError, "'a' contains list"),
        (pa.chunked_array([[1, 2]]), ValueError, "single Arrow column"),
        (pa.chunked_array([[{"a": 1}] * 3])[1:], ValueError, "slice of an Arrow struct"),
        (pd.Series([1, 2]), ValueError, "2-dimensional"),
        (pl.DataFrame({"a": []}), ValueError, "at least one row"),
        (pd.DataFrame(np.eye(2), columns=["a", "a"]), ValueError, "already has a column"),
        (pd.DataFrame(np.eye(2), columns=["a", 1]), TypeError, "column names"),
    ],
)
def test_unusable_table(table, error, message):
    with pytest.raises(error, match=message):
        AutoClassifier().fit(table, [0, 1])


def test_records_are_read_like_their_frame(frame):
    y = np.arange(ROWS) % 2
    records = frame.to_dict("records")
    expected = AutoClassifier(random_state=0, **SMALL).fit(frame, y).predict_proba(frame)
    model = AutoClassifier(random_state=0, **SMALL).fit(records, y)
    assert list(model.feature_names_in_) == list(frame.columns)
    sparse = [{k: v for k, v in reversed(row.items()) if not pd.isna(v)} for row in records]
    assert_array_equal(model.predict_proba(sparse), expected)
    for bad in (records[0], [records[0], [1, 2]]):
        with pytest.raises(TypeError, match="one dict per row"):
            model.predict(bad)
