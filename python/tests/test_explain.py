"""Importances, Shapley values and partial dependence, against scikit-learn and shap."""

import os
import subprocess
from math import comb
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
from harness import Deployment
from numpy.testing import assert_allclose
from sklearn.inspection import partial_dependence, permutation_importance

import gradmill
from gradmill import AutoClassifier, AutoRegressor

pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

ROOT = Path(__file__).resolve().parents[2]
PEERS_PYTHON = Path(os.environ.get("GRADMILL_PEERS", ROOT / "build/peers"), "bin/python")
SMALL = {"hidden_layer_sizes": 16, "n_estimators": 2, "epochs": 60, "n_jobs": 1}

RUN_SHAP = """
import os
os.environ["NUMBA_DISABLE_JIT"] = "1"  # Compiling takes much longer than it saves.
import gradmill, numpy as np, shap
X = np.load("X.npy")
explained = shap.ExactExplainer(gradmill.load("m.safetensors").predict_proba, X)(X[3:4])
np.savez("shap.npz", values=explained.values[0], base_values=explained.base_values[0])
"""


@pytest.fixture(scope="module")
def parcels():
    random = np.random.default_rng(1)
    X = pd.DataFrame(
        {
            "id": [f"A{n}" for n in random.permutation(300)],
            "noise": random.normal(size=300).round(2),
            "weight": random.normal(size=300).round(2),
            "zone": random.choice(["Island", "North", "South"], 300),
        }
    )
    delay = X.weight + 2 * (X.zone == "Island") - 2 * (X.zone == "North")
    X.loc[::20, "weight"] = np.nan
    return X, delay.rename("delay"), (delay > 0).map({False: "no", True: "yes"}).rename("late")


@pytest.fixture(scope="module")
def classifier(parcels):
    return AutoClassifier(**SMALL).fit(parcels[0], parcels[2])


@pytest.fixture(scope="module")
def regressor(parcels):
    return AutoRegressor(**SMALL).fit(parcels[0], parcels[1])


@pytest.fixture(scope="module", params=[5, 10], ids=["exact", "sampled"])
def interacting(request):
    """A classifier whose columns interact, and 12 rows."""
    X = np.random.default_rng(2).normal(size=(300, request.param))
    y = np.array([2, 10, 1])[np.digitize(X[:, 0] * X[:, 1] + X[:, 2:].sum(axis=1), [-1, 1])]
    return AutoClassifier(**SMALL).fit(X, y.astype(str)), X[:12]


@pytest.fixture(scope="module")
def cli(parcels, classifier, regressor):
    with Deployment() as started:
        classifier.save(started.directory / "late.safetensors")
        regressor.save(started.directory / "delay.safetensors")
        table = pd.concat(parcels, axis=1)
        for name, frame in {"all": table, "one": table[:1], "unlabelled": parcels[0]}.items():
            frame.to_csv(started.directory / f"{name}.csv", index=False)
        yield started


@pytest.mark.parametrize(
    ("metric", "scoring"),
    [(None, "neg_log_loss"), ("auc", "roc_auc"), (None, "neg_root_mean_squared_error")],
)
def test_importance_matches_scikit_learn(parcels, classifier, regressor, metric, scoring):
    X, delay, late = parcels
    model, y = (regressor, delay) if "squared" in scoring else (classifier, late)
    ours = model.permutation_importance(X, y, metric=metric, n_repeats=30)
    theirs = permutation_importance(model, X, y, scoring=scoring, n_repeats=30, random_state=0)
    standard_error = np.hypot(ours.importances_std, theirs.importances_std) / np.sqrt(30)
    assert np.all(np.abs(ours.importances_mean - theirs.importances_mean) <= 4 * standard_error)
    assert_allclose(ours.importances_std[2:], theirs.importances_std[2:], rtol=0.5)
    assert list(ours.feature_names[np.argsort(-ours.importances_mean)[:2]]) == ["zone", "weight"]


def test_samples_come_from_the_whole_table(parcels, regressor):
    X = parcels[0].sort_values("zone")
    y = parcels[1][X.index]
    whole = regressor.permutation_importance(X, y, n_repeats=20)
    sampled = regressor.permutation_importance(X, y, n_repeats=20, max_samples=60)
    assert_allclose(sampled.importances_mean[2:], whole.importances_mean[2:], rtol=0.15)
    assert np.all(sampled.importances_std[2:] > whole.importances_std[2:])


def assert_shapley_values(model, X, contributions, base_values):
    ours = model.shapley_values(X, 3, n_repeats=30)
    assert_allclose(ours.base_values, base_values, atol=1e-6)
    assert_allclose(ours.contributions.sum(axis=0), contributions.sum(axis=0), atol=1e-6)
    assert np.all(np.abs(ours.contributions - contributions) < 4 * ours.standard_errors + 1e-6)
    assert ours.standard_errors.max() < 0.05 * np.abs(contributions).max()
    assert ours.standard_errors.any() == (X.shape[1] > 8)


def test_shapley_values_match_their_definition(interacting):
    model, X = interacting
    n = X.shape[1]
    members = (np.arange(2**n)[:, np.newaxis] >> np.arange(n)) & 1
    worth = np.mean([model.predict_proba(np.where(members, X[3], other)) for other in X], axis=0)
    expected = np.zeros((n, 3))
    for coalition, column in np.argwhere(members == 0).tolist():
        gain = worth[coalition + 2**column] - worth[coalition]
        expected[column] += gain / (n * comb(n - 1, coalition.bit_count()))
    assert_shapley_values(model, X, expected, worth[0])


@pytest.mark.slow
def test_shapley_values_match_shap(interacting, tmp_path):
    model, X = interacting
    model.save(tmp_path / "m.safetensors")
    np.save(tmp_path / "X.npy", X)
    subprocess.run([PEERS_PYTHON, "-c", RUN_SHAP], cwd=tmp_path, check=True)
    theirs = np.load(tmp_path / "shap.npz")
    loaded = gradmill.load(tmp_path / "m.safetensors")
    assert_shapley_values(loaded, X, theirs["values"], theirs["base_values"])


@pytest.mark.parametrize("estimator", [AutoClassifier, AutoRegressor])
def test_several_targets(parcels, estimator):
    X = parcels[0]
    y = np.column_stack([X.zone == "North", X.weight > 0]).astype(int)
    model = estimator(**SMALL).fit(X, y)
    result = model.shapley_values(X, 1)
    expected = getattr(model, "predict_proba", model.predict)(X)[1]
    assert_allclose(result.base_values + result.contributions.sum(axis=0), expected, atol=1e-6)
    assert np.abs(result.contributions).argmax(axis=0).tolist() == [3, 2]
    importances = model.permutation_importance(X.to_numpy(), y).importances_mean
    assert importances[2:].min() > 10 * abs(importances[1])


def test_the_command_agrees_with_python_on_other_threads(cli, parcels, classifier):
    X, _, y = parcels
    shown = cli.client("explain", "late", "all.csv", "--threads", 3, at="")["columns"]
    assert [entry["column"] for entry in shown] == ["zone", "weight", "noise"]
    expected = classifier.permutation_importance(X, y).importances_mean
    assert [entry["importance"] for entry in shown] == expected[:0:-1].tolist()

    command = ["explain", "late", "unlabelled.csv", "--row", 2, "--threads", 3]
    expected = classifier.shapley_values(X, 1).contributions
    for k, label in enumerate(classifier.classes_):
        [output] = cli.client(*command, "--class", label, at="")["outputs"]
        shown = {entry["column"]: entry["contribution"] for entry in output["columns"]}
        assert_allclose([shown.get(name, 0) for name in X], expected[:, k], atol=1e-7)
    text = cli.run("gradmill", *command).stdout
    assert text.startswith(f"probability of {classifier.predict(X)[1]}:")
    assert X.zone[1] in text


@pytest.mark.parametrize("column", ["weight", "zone"])
def test_partial_dependence_agrees_with_scikit_learn(parcels, classifier, regressor, column):
    X = parcels[0]
    for model in classifier, regressor:
        ours = model.partial_dependence(X, column)
        theirs = partial_dependence(
            model, X, [column], custom_values={column: ours.grid_values}, method="brute"
        )
        positive = ours.average[:, 1] if model is classifier else ours.average
        assert_allclose(positive, theirs.average[0], atol=1e-6)
        assert np.ptp(positive) > 0.2
    if column == "zone":
        assert list(ours.grid_values) == list(X.zone.value_counts().index)
    else:
        shares = np.linspace(0.05, 0.95, 20)
        assert_allclose(
            ours.grid_values, X.weight.quantile(shares, interpolation="lower"), atol=0.03
        )


def test_a_path_is_explained_and_evaluated_like_its_rows(parcels, tmp_path):
    X, path = parcels[0], tmp_path / "parcels.csv"
    y = (X.weight.fillna(0) * 2).rename("cost")
    X.assign(cost=y).to_csv(path, index=False)
    model = AutoRegressor(**SMALL).fit(path, "cost")
    assert_allclose(
        model.partial_dependence(path, "zone").average, model.partial_dependence(X, "zone").average
    )
    assert_allclose(
        model.shapley_values(path, 3).contributions, model.shapley_values(X, 3).contributions
    )
    expected = model.permutation_importance(X, y).importances_mean
    for label in None, "cost":
        assert_allclose(model.permutation_importance(path, label).importances_mean, expected)
        assert gradmill.evaluate(model, path, label, n_resamples=0)["rows"] == len(X)
    with pytest.raises(ValueError, match=r"\['cost'\]; omit y"):
        model.permutation_importance(path, "zone")


def test_partial_dependence_orders_dates_by_time():
    days = pd.date_range("2023-11-01", periods=200)
    X = pd.DataFrame({"day": days.strftime("%d/%m/%Y"), "noise": np.arange(200) % 7})
    result = AutoRegressor(**SMALL).fit(X, np.arange(200.0)).partial_dependence(X, 0)
    assert set(result.grid_values) < set(days.to_numpy().astype("datetime64[us]"))
    assert_allclose(result.average, (pd.DatetimeIndex(result.grid_values) - days[0]).days, atol=20)


def test_the_command_shows_the_partial_dependence(cli, parcels, classifier):
    command = ["explain", "late", "unlabelled.csv", "--column", "weight", "--points", 5]
    shown = cli.client(*command, "--threads", 3, at="")
    expected = classifier.partial_dependence(parcels[0], "weight", grid_resolution=5)
    assert shown["outputs"] == ["probability of yes"]
    assert shown["numbers"] == expected.grid_values.tolist()
    assert_allclose(shown["means"], expected.average[:, 1:], atol=1e-7)
    assert cli.run("gradmill", *command).stdout.split()[:4] == [
        "weight",
        "probability",
        "of",
        "yes",
    ]


def test_a_registered_model_and_a_stored_table(cli):
    cli.add_coordinator("--state-dir", "state")
    cli.client("model", "import", "delay.safetensors", "--model", "registered")
    cli.client("file", "put", "all.csv", "stored.csv")
    local = cli.client("explain", "delay", "all.csv", at="")
    assert cli.client("explain", "registered@1", "store:stored.csv") == local


def test_a_malformed_row_is_skipped_but_keeps_its_number(cli):
    lines = (cli.directory / "all.csv").read_text().splitlines(keepends=True)
    (cli.directory / "bad.csv").write_text("".join([*lines[:50], "A,1\n", *lines[50:]]))

    def explain(*arguments):
        return cli.client("explain", "delay", *arguments, at="")

    assert explain("bad.csv") == explain("all.csv")
    assert explain("bad.csv", "--row", 61) == explain("all.csv", "--row", 60)
    assert cli.run("gradmill", "explain", "delay", "bad.csv", "--row", 50).returncode == 2


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("late unlabelled.csv", "or use --row N"),
        ("late one.csv", "at least 2 labelled rows"),
        ("late one.csv --row 1", "add typical rows"),
        ("late all.csv --row 301", "the table has 300 rows"),
        ("late all.csv --row 0", "--row"),
        ("late all.csv --metric r2", "not available for classification"),
        ("late all.csv --metric auc --sample-size 2 --repeats 50", "auc is undefined"),
        ("late all.csv --class yes", "requires --row"),
        ("late all.csv --column id", "does not use a column 'id'"),
        ("late all.csv --column zone --row 1", "cannot be used with --row"),
        ("late all.csv --points 3", "requires --column"),
        ("late all.csv --row 1 --class maybe", "unknown label"),
        ("delay all.csv --row 1 --class yes", "requires a classifier"),
    ],
)
def test_bad_input(cli, arguments, message):
    done = cli.run("gradmill", "explain", *arguments.split())
    assert (done.returncode, done.stdout) == (2, "")
    assert message in done.stderr


def test_bad_arguments_in_python(parcels, classifier):
    X, _, y = parcels
    with pytest.raises(ValueError, match="the targets have the shape"):
        classifier.permutation_importance(X, y[1:])
    with pytest.raises(ValueError, match="n_repeats"):
        classifier.permutation_importance(X, y, n_repeats=1)
    with pytest.raises(ValueError, match="row"):
        classifier.shapley_values(X, -1)
