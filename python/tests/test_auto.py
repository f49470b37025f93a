"""The Auto estimators: scikit-learn's conventions, parameters, labels and diagnostics."""

import pickle
import resource
import signal
import sys
import threading
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
from numpy.testing import assert_array_equal
from sklearn.datasets import load_iris
from sklearn.model_selection import GridSearchCV
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
from sklearn.utils.estimator_checks import parametrize_with_checks

import gradmill
from gradmill import AutoClassifier, AutoRegressor, DiagnosticWarning

pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

SMALL = {"n_estimators": 2, "hidden_layer_sizes": (16,), "epochs": 20, "learning_rate": 0.02}
X, y = load_iris(return_X_y=True)

EXPECTED_FAILURES = {
    f"check_sample_weight_equivalence_on_{kind}_data": (
        "rows are sampled by weight, which equals repeating them only in expectation"
    )
    for kind in ("dense", "sparse")
}


def classifier(**parameters):
    return AutoClassifier(**SMALL | parameters)


@parametrize_with_checks(
    [classifier(), AutoRegressor(**SMALL)], expected_failed_checks=lambda _: EXPECTED_FAILURES
)
def test_scikit_learn_check(estimator, check):
    check(estimator)


def test_grid_search_over_a_pipeline():
    pipeline = make_pipeline(StandardScaler(), classifier())
    search = GridSearchCV(pipeline, {"autoclassifier__learning_rate": [1e-7, 0.02]}, cv=2).fit(X, y)
    assert search.best_index_ == 1
    assert search.best_score_ > 0.85
    assert_array_equal(pickle.loads(pickle.dumps(search)).predict_proba(X), search.predict_proba(X))


def test_weights_depend_on_the_seed_but_not_on_the_threads():
    def digest(**parameters):
        return classifier(**parameters).fit(X, y).parameters_sha256_

    assert digest(n_jobs=1) == digest(n_jobs=3) != digest(random_state=2)
    assert digest(random_state=None) != digest(random_state=None)


@pytest.mark.parametrize(
    "classes",
    [
        ["NA", "01", "1"],
        ["ä", "", " a,b"],
        [100000, -1, 9],
        [2.0, 10.0, 1.0],
        [True, False, False],
        [2**60, 2**60 + 1, 0],
    ],
)
def test_labels_survive_training_and_saving(classes, tmp_path):
    labels = np.array(classes)[y]
    model = classifier(class_weight={classes[0]: 1.5}).fit(X, labels)
    assert model.predict(X).dtype == labels.dtype
    model.save(tmp_path / "model.safetensors")
    for estimator in model, gradmill.load(tmp_path / "model.safetensors"):
        assert_array_equal(estimator.classes_, np.unique(labels))
        assert np.mean(estimator.predict(X) == labels) > 0.85
        assert_array_equal(
            estimator.classes_[estimator.predict_proba(X).argmax(1)], model.predict(X)
        )


def test_a_path_trains_the_model_of_its_frame(tmp_path):
    frame = pd.DataFrame({"a": np.arange(60) / 7, "id": range(60), "kind": ["x", "y", "y"] * 20})
    frame.to_csv(path := tmp_path / "table.csv", index=False, float_format="%.17g")
    options = {"hidden_layer_sizes": (4,), "epochs": 2, "ignored_features": ["id"]}
    model = AutoClassifier(**options).fit(path, "kind")
    expected = AutoClassifier(**options).fit(frame[["a", "id"]], frame["kind"])
    assert model.parameters_sha256_ == expected.parameters_sha256_
    np.testing.assert_array_equal(model.predict_proba(path), expected.predict_proba(frame))
    with pytest.raises(ValueError, match="the name of a column"):
        model.fit(path, frame["kind"])


def test_sample_weights_are_not_an_input_of_the_model(tmp_path):
    wide = np.column_stack([np.zeros(len(X)), X])  # The constant column is ignored.
    classifier().fit(wide, y, sample_weight=y != 2).save(tmp_path / "model.safetensors")
    model = gradmill.load(tmp_path / "model.safetensors")
    assert model.n_features_in_ == 5
    assert set(model.predict(wide)) == {0, 1}


def test_metrics_come_from_the_validation_data():
    wrong = np.roll(y[1::2], 10)
    model = classifier().fit(X[::2], y[::2], np.ones(75), X_val=X[1::2], y_val=wrong)
    assert model.metrics_["accuracy"] == pytest.approx(model.score(X[1::2], wrong))


def test_several_regression_targets():
    frame = pd.DataFrame(X, columns=["a", "b", "c,d", "last"])
    features, targets = frame[["a", "b"]], frame[["c,d", "last"]] * [1, 1000]
    assert AutoRegressor(**SMALL).fit(features, targets).score(features, targets) > 0.6


@pytest.mark.parametrize("classes", [[0, 1], [False, True], ["no", "yes"], ["9", "10 or more"]])
def test_multi_label_classification(classes, tmp_path):
    targets = np.array(classes)[np.column_stack([y == 0, X[:, 1] > 3]).astype(int)]
    model = classifier().fit(X, targets)
    model.save(tmp_path / "model.safetensors")
    for estimator in model, gradmill.load(tmp_path / "model.safetensors"):
        assert_array_equal(estimator.classes_, [sorted(classes)] * 2)
        assert np.mean(estimator.predict(X) == targets) > 0.9
        assert_array_equal(estimator.predict_proba(X) > 0.5, estimator.predict(X) == max(classes))
    with pytest.raises(ValueError, match="exactly two values"):
        classifier().fit(X, np.column_stack([y, y]))


@pytest.mark.parametrize("dtype", [int, float, bool])
def test_label_columns_may_differ_in_type(dtype):
    targets = pd.DataFrame({"a": np.where(y == 0, "yes", "no"), "b": (X[:, 1] > 3).astype(dtype)})
    assert np.mean(classifier().fit(X, targets).predict(X) == targets.to_numpy()) > 0.9


def test_free_text_needs_no_backbone(tmp_path):
    words = np.array(["invoice", "parcel", "password"])[y]
    frame = pd.DataFrame({"message": [f"help with my {w} number {n}" for n, w in enumerate(words)]})
    model = classifier().fit(frame, y)
    assert list(model.predict(pd.DataFrame({"message": ["Passwords?", "lost parcel"]}))) == [2, 1]
    with pytest.raises(ValueError, match="text"):
        model.save(tmp_path / "model.onnx")


def test_a_group_column_exposes_a_model_that_only_recognises_subjects():
    random = np.random.default_rng(0)
    subject = np.repeat(np.arange(40), 8)
    markers = random.normal(size=(40, 6))[subject] + random.normal(0, 0.02, (len(subject), 6))
    frame = pd.DataFrame(markers).add_prefix("x").assign(patient=[f"p{n}" for n in subject])
    with pytest.warns(DiagnosticWarning, match="group_column='patient'"):
        assert classifier().fit(frame, subject < 20).metrics_["accuracy"] > 0.9
    model = classifier(group_column="patient").fit(frame, subject < 20)
    assert model.metrics_["accuracy"] < 0.75
    assert_array_equal(model.predict(frame.drop(columns="patient")), model.predict(frame))


def test_a_time_column_exposes_a_change_in_the_latest_rows():
    frame = pd.DataFrame({"day": pd.date_range("2024-01-01", periods=300)})
    sold = np.random.default_rng(0).normal(50, 1, 300) + np.arange(-240, 60).clip(0)
    with pytest.warns(DiagnosticWarning, match="time_column='day'"):
        optimistic = AutoRegressor(**SMALL).fit(frame, sold)
    honest = AutoRegressor(time_column=0, **SMALL).fit(frame, sold)
    assert honest.metrics_["rmse"] > 3 * optimistic.metrics_["rmse"]
    with pytest.raises(ValueError, match="group_column: conflicts .* or time_column"):
        honest.set_params(group_column="day").fit(frame, sold)


def test_a_leak_warning_is_saved_with_the_model(tmp_path):
    frame = pd.DataFrame({"width": X[:, 1], "leak": np.array(["a", "b", "c"])[y]})
    classifier().fit(frame, y).save(tmp_path / "model.safetensors")
    assert "'leak'" in gradmill.load(tmp_path / "model.safetensors").warnings_[0]


def test_diagnostics_are_warnings_in_python_terms():
    frame = pd.DataFrame({"row": range(len(y)), "leak": np.array(["a", "b", "c"])[y]})
    with pytest.warns(DiagnosticWarning, match="'leak'.*ignored_features") as at_fit:
        model = classifier().fit(frame, y)
    leak = at_fit[0].message.args[0]
    assert (leak.code, leak.column) == ("target_leakage", "leak")
    assert leak.remedy == model.warnings_[0].remedy == {"ignored_features": ["leak"]}
    assert "numeric_features=['row']" in model.notes_[0]
    with pytest.warns(DiagnosticWarning, match="not seen in training") as at_predict:
        model.predict(frame.assign(leak="d"))
    assert at_fit[0].filename == at_predict[0].filename == __file__

    with pytest.raises(ValueError, match=r"numeric_features=\['row'\]"):
        classifier().fit(frame[["row"]], y)
    assert classifier(numeric_features=["row"]).fit(frame[["row"]], y).metrics_["accuracy"] > 0.8


@pytest.mark.parametrize(
    ("verbose", "is_terminal", "is_shown"),
    [(True, False, True), (False, True, False), (None, True, True), (None, False, False)],
)
def test_progress_bar(verbose, is_terminal, is_shown, capsys, monkeypatch):
    monkeypatch.setattr(sys.stderr, "isatty", lambda: is_terminal)
    monkeypatch.setattr("gradmill._progress._AUTOMATIC_DELAY_SECONDS", 0)
    classifier(verbose=verbose).fit(X, y)
    assert ("%|" in capsys.readouterr().err) == is_shown


@pytest.mark.parametrize(
    ("name", "value", "message"),
    [
        ("preset", "finest", "preset"),
        ("search", -1, "search"),
        ("n_estimators", 1, "n_estimators"),
        ("hidden_layer_sizes", (8, -1), "hidden_layer_sizes"),
        ("hidden_layer_sizes", 10**9, "hidden"),
        ("epochs", 0, "epochs"),
        ("learning_rate", np.nan, "learning_rate"),
        ("dropout", 1, "dropout"),
        ("categorical_features", [4], "no column 4"),
        ("group_column", "id", "no column 'id'"),
        ("class_weight", {7: 2}, "not in y"),
        ("class_weight", {0: -1}, "positive"),
        ("metric", "rmse", "metric"),
        ("n_jobs", 0, "n_jobs"),
    ],
)
def test_invalid_parameter(name, value, message):
    with pytest.raises(ValueError, match=message):
        classifier(**{name: value}).fit(X, y)


def test_lack_of_memory_names_a_remedy():
    previous = resource.getrlimit(resource.RLIMIT_AS)
    size = int(Path("/proc/self/statm").read_text().split()[0]) * resource.getpagesize()
    resource.setrlimit(resource.RLIMIT_AS, (size + (200 << 20), previous[1]))
    try:
        with pytest.raises(MemoryError, match="give the process more memory"):
            classifier(hidden_layer_sizes=(6000, 6000), n_estimators=2, n_jobs=1).fit(X, y)
    finally:
        resource.setrlimit(resource.RLIMIT_AS, previous)


def test_ctrl_c_stops_a_fit_and_keeps_the_model_so_far():
    # The timer can only fire if the fit releases the GIL. Uninterrupted, the fit takes hours.
    model = classifier(epochs=100_000, hidden_layer_sizes=(256, 256), n_estimators=64)
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    timer = threading.Timer(3, signal.raise_signal, [signal.SIGINT])
    try:
        with pytest.raises(KeyboardInterrupt):
            timer.start()
            model.fit(X, y)
    finally:
        timer.cancel()
        signal.signal(signal.SIGINT, previous)
    assert set(model.predict(X)) <= set(y)


def test_search_is_not_a_flag():
    with pytest.raises(ValueError, match="preset='best'"):
        classifier(search=True).fit(X, y)


def test_missing_label():
    with pytest.raises(ValueError, match="label is missing"):
        classifier().fit(X, pd.Series(["a", "b", None] * 50))


def test_load_rejects_other_files(tmp_path):
    with pytest.raises(FileNotFoundError):
        gradmill.load(tmp_path / "absent")
    with pytest.raises(ValueError, match="model"):
        gradmill.load(__file__)
