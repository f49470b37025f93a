"""MLPClassifier and MLPRegressor: agreement with scikit-learn, and what gradmill adds."""

import os
import pickle
import signal
import subprocess
import sys
import threading

import numpy as np
import pytest
from numpy.testing import assert_allclose, assert_array_equal
from scipy import sparse
from sklearn import neural_network
from sklearn.model_selection import GridSearchCV
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
from sklearn.utils import compute_sample_weight

import gradmill
from gradmill import MLPClassifier, MLPRegressor

pytestmark = pytest.mark.filterwarnings("ignore::sklearn.exceptions.ConvergenceWarning")

RNG = np.random.default_rng(0)
X = RNG.normal(size=(150, 37))
WEIGHTS = RNG.uniform(0, 2, size=len(X))
LABELS = X[:, :3].argmax(axis=1)
TASKS = {
    "binary": ("MLPClassifier", np.where(X[:, 0] > 0, "yes", "no"), {}),
    "multi-class": ("MLPClassifier", X.argmax(axis=1), {}),
    "multi-label": ("MLPClassifier", (X[:, :3] > 0).astype(int), {}),
    "regression": ("MLPRegressor", X[:, 0] * X[:, 1], {}),
    "multi-output": ("MLPRegressor", X[:, :35] ** 2, {}),
    "poisson": ("MLPRegressor", RNG.poisson(np.exp(X[:, 0])), {"loss": "poisson"}),
}
SETTINGS = {
    "adam": {"beta_1": 0.8, "beta_2": 0.9, "epsilon": 1e-3},
    "nesterov": {"solver": "sgd", "activation": "tanh", "learning_rate": "invscaling"},
    "momentum": {"solver": "sgd", "activation": "identity", "nesterovs_momentum": False},
    "adaptive": {"solver": "sgd", "learning_rate": "adaptive", "tol": 9, "n_iter_no_change": 1},
    "early-stopping": {"early_stopping": True, "batch_size": "auto", "activation": "logistic"},
}


def parameters(model):
    return np.concatenate([tensor.ravel() for tensor in model.coefs_ + model.intercepts_])


def both_models(task, **options):
    name, y, own = TASKS[task]
    options = (
        {
            "hidden_layer_sizes": (40, 9),
            "alpha": 0.1,
            "random_state": 0,
            "shuffle": False,
            "batch_size": 64,
            "max_iter": 15,
        }
        | own
        | options
    )
    return getattr(gradmill, name)(**options), getattr(neural_network, name)(**options), y


@pytest.mark.parametrize("setting", SETTINGS)
@pytest.mark.parametrize("task", TASKS)
def test_fit_and_warm_start_equal_scikit_learn(task, setting):
    ours, theirs, y = both_models(task, warm_start=True, **SETTINGS[setting])
    for weights in (WEIGHTS, None):
        ours.fit(X, y, weights)
        theirs.fit(X, y, weights)
        assert_allclose(parameters(ours), parameters(theirs), atol=1e-9)
        fitted = {name for name in vars(theirs) if name.endswith("_")}
        for name in fitted - {"coefs_", "intercepts_"}:
            assert getattr(ours, name) == pytest.approx(getattr(theirs, name)), name
    assert ours.predict(X).dtype == theirs.predict(X).dtype
    assert ours.score(X, y) == pytest.approx(theirs.score(X, y))
    if hasattr(theirs, "predict_proba"):
        assert_allclose(ours.predict_proba(X), theirs.predict_proba(X), atol=1e-9)


@pytest.mark.parametrize("task", [task for task in TASKS if task != "multi-output"])
def test_lbfgs_equals_scikit_learn(task):
    ours, theirs, y = both_models(task, solver="lbfgs", max_iter=5)
    assert_allclose(
        parameters(ours.fit(X, y, WEIGHTS)), parameters(theirs.fit(X, y, WEIGHTS)), atol=1e-7
    )
    assert ours.loss_ == pytest.approx(theirs.loss_)


def test_large_float32_batches_equal_scikit_learn():
    ours, theirs, y = both_models("multi-class", batch_size=1100, max_iter=3, solver="sgd")
    data = np.tile(X, (8, 1)).astype(np.float32), np.tile(y, 8)
    assert_allclose(parameters(ours.fit(*data)), parameters(theirs.fit(*data)), atol=1e-6)


@pytest.mark.parametrize("name", ["MLPClassifier", "MLPRegressor"])
def test_defaults_equal_scikit_learn(name):
    ours, theirs = getattr(gradmill, name)(), getattr(neural_network, name)()
    assert ours.get_params().items() >= theirs.get_params().items()


def test_partial_fit_keeps_the_optimiser_across_pickling():
    ours, theirs, y = both_models("regression")
    for _ in range(3):
        ours = pickle.loads(pickle.dumps(ours.partial_fit(X, y)))
        theirs.partial_fit(X, y)
    assert_allclose(parameters(ours), parameters(theirs), atol=1e-9)


@pytest.mark.parametrize(
    ("task", "class_weight"),
    [("multi-class", "balanced"), ("binary", {"yes": 5}), ("multi-label", "balanced")],
)
def test_class_weights_multiply_sample_weights(task, class_weight):
    model, _, y = both_models(task)
    expected = parameters(model.fit(X, y, WEIGHTS * compute_sample_weight(class_weight, y)))
    model.set_params(class_weight=class_weight)
    assert_allclose(parameters(model.fit(X, y, WEIGHTS)), expected)


def test_partial_fit_accepts_weights_of_absent_classes():
    weighted = MLPClassifier(class_weight={1: 3, 3: 2}, random_state=0)
    weighted.partial_fit(X, LABELS, classes=range(4))
    plain = MLPClassifier(random_state=0)
    plain.partial_fit(X, LABELS, np.where(LABELS == 1, 3, 1), classes=range(4))
    assert_array_equal(parameters(weighted), parameters(plain))


def test_dropout_applies_only_in_training():
    plain, dropped = (
        MLPClassifier(dropout=rate, random_state=0).fit(X, LABELS) for rate in (0, 0.5)
    )
    assert dropped.loss_ > 2 * plain.loss_
    plain.coefs_, plain.intercepts_ = dropped.coefs_, dropped.intercepts_
    assert_array_equal(plain.predict_proba(X), dropped.predict_proba(X))


@pytest.mark.parametrize("convert", [sparse.csr_array, sparse.csc_matrix, np.asfortranarray])
def test_the_storage_format_does_not_matter(convert):
    dense = np.maximum(X, 0)
    model = MLPClassifier(max_iter=3, batch_size=32, random_state=0)
    expected = model.fit(dense, LABELS).predict_proba(dense)
    assert_array_equal(model.fit(convert(dense), LABELS).predict_proba(convert(dense)), expected)


@pytest.mark.parametrize("solver", ["adam", "lbfgs"])
def test_threads_and_batching_do_not_matter(solver):
    serial, parallel = (
        MLPClassifier((450, 450), solver=solver, max_iter=2, random_state=0, n_jobs=jobs).fit(
            X, LABELS
        )
        for jobs in (1, 3)
    )
    assert serial.loss_ == parallel.loss_
    assert_array_equal(serial.predict_proba(X), parallel.predict_proba(X))
    assert_array_equal(serial.predict_proba(X[7:8]), parallel.predict_proba(X)[7:8])


def test_the_instruction_set_does_not_matter():
    fits = [
        (
            both_models(task, **SETTINGS[setting] | {"max_iter": 2})[0],
            X.astype(dtype),
            TASKS[task][1],
        )
        for task in TASKS
        for setting in ("adam", "momentum")
        for dtype in "fd"
    ]
    script = (
        "import pickle, sys; fits = pickle.load(sys.stdin.buffer);"
        "pickle.dump([model.fit(X, y) for model, X, y in fits], sys.stdout.buffer)"
    )
    output = subprocess.check_output(
        [sys.executable, "-c", script],
        input=pickle.dumps(fits),
        env=os.environ | {"GRADMILL_KERNEL": "baseline"},
        timeout=120,
    )
    for (model, *data), baseline in zip(fits, pickle.loads(output), strict=True):
        assert_array_equal(parameters(model.fit(*data)), parameters(baseline))
        assert model.loss_curve_ == baseline.loss_curve_


def test_transposed_weights_are_rejected():
    model = MLPClassifier(max_iter=1).fit(X, LABELS)
    model.coefs_[1] = model.coefs_[1].T
    with pytest.raises(ValueError, match="coefs_ has the shapes"):
        model.predict(X)


def test_grid_search_over_a_pipeline():
    pipeline = make_pipeline(StandardScaler(), MLPClassifier(random_state=0))
    search = GridSearchCV(pipeline, {"mlpclassifier__alpha": [1e4, 1]}, cv=2).fit(X[:, :3], LABELS)
    assert search.best_params_ == {"mlpclassifier__alpha": 1}
    assert search.best_score_ > 0.85


def test_ctrl_c_stops_a_fit_and_keeps_its_weights(monkeypatch):
    started = threading.Event()

    def interrupt():
        started.wait()
        os.kill(os.getpid(), signal.SIGINT)

    monkeypatch.setattr("builtins.print", lambda *_: started.set())
    model = MLPRegressor(max_iter=10**6, n_iter_no_change=np.inf, verbose=True)
    threading.Thread(target=interrupt, daemon=True).start()
    with pytest.raises(KeyboardInterrupt):
        model.fit(X, X[:, 0])
    assert 0 < model.n_iter_ < model.max_iter
    assert np.mean((model.predict(X) - X[:, 0]) ** 2) / 2 < model.loss_curve_[0]


@pytest.mark.parametrize(
    ("options", "weights", "message"),
    [
        ({"hidden_layer_sizes": (5, -1)}, None, "hidden_layer_sizes"),
        ({"hidden_layer_sizes": 70_000}, None, "units per layer"),
        ({"dropout": 1}, None, "dropout"),
        ({"dropout": 0.1, "solver": "lbfgs"}, None, "dropout"),
        ({"n_jobs": 0}, None, "n_jobs"),
        ({"loss": "poisson"}, None, "non-negative targets"),
        ({}, -WEIGHTS, "non-negative"),
    ],
)
def test_bad_arguments_raise_value_error(options, weights, message):
    with pytest.raises(ValueError, match=message):
        MLPRegressor(**options).fit(X, X[:, 0], weights)
