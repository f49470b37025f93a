"""Metrics agree with scikit-learn, and the chosen metric sets the loss and the decision."""

import json
import urllib.error
import urllib.request

import numpy as np
import onnxruntime
import pandas as pd
import pytest
from harness import Deployment
from sklearn import metrics

import gradmill
from gradmill import AutoClassifier, AutoRegressor

SMALL = {"hidden_layer_sizes": [16], "n_estimators": 3, "epochs": 15, "n_jobs": 1}
CLASS_SCORES = {
    "balanced_accuracy": metrics.balanced_accuracy_score,
    "mcc": metrics.matthews_corrcoef,
    "f1_macro": lambda *pair, **options: metrics.f1_score(*pair, average="macro", **options),
}
ERRORS = {
    "mae": metrics.mean_absolute_error,
    "rmsle": metrics.root_mean_squared_log_error,
    "mape": metrics.mean_absolute_percentage_error,
}


@pytest.fixture(scope="module")
def place():
    with Deployment() as started:
        started.add_coordinator("--state-dir", "state")
        started.add_node(task_delay=None)
        started.wait_for_nodes()
        yield started


def features(random):
    return pd.DataFrame(random.normal(size=(3000, 2)).round(1), columns=["a", "b"])


def patients(classes=2, seed=0):
    """The first label, "ill", is rare, and so is "worse". Many rows have equal features."""
    random = np.random.default_rng(seed)
    X = features(random)
    logits = np.c_[X.a - 2.5, 0 * X.a, X.b - 3] + random.gumbel(size=(len(X), 3))
    return X, np.array(["ill", "well", "worse"])[logits[:, :classes].argmax(axis=1)]


def prices(noise, slope=1, seed=0):
    random = np.random.default_rng(seed)
    X = features(random)
    return X, np.exp(8 + slope * X.a + np.sin(X.b) + random.normal(0, noise, len(X))).to_numpy()


def reported(place, model, X, y):
    model.save(place.directory / "m.safetensors")
    (target,) = model._model.target_names
    X.assign(**{target: y}).to_csv(place.directory / "test.csv", index=False)
    return place.client("predict", "m.safetensors", "test.csv", "--labelled", at="")["metrics"]


def exported(model, X, directory):
    model.save(directory / "m.onnx")
    session = onnxruntime.InferenceSession(directory / "m.onnx")
    return session.run(None, {"features": X.to_numpy(np.float32)})[-1].ravel()


@pytest.mark.parametrize(("classes", "positive"), [(2, None), (2, "well"), (3, None)])
def test_class_metrics_match_scikit_learn(place, classes, positive):
    model = AutoClassifier(metric="mcc", positive_class=positive, **SMALL).fit(*patients(classes))
    X, y = patients(classes, seed=1)
    predicted, probabilities = model.predict(X), model.predict_proba(X)
    expected = {name: score(y, predicted) for name, score in CLASS_SCORES.items()}
    chosen = [positive or "ill"] if classes == 2 else model.classes_
    expected["f1"] = metrics.f1_score(y, predicted, labels=chosen, average="macro")
    precisions = metrics.average_precision_score(
        y[:, np.newaxis] == model.classes_, probabilities, average=None
    )
    expected["average_precision"] = precisions[np.isin(model.classes_, chosen)].mean()
    actual = reported(place, model, X, y)
    assert {name: actual[name] for name in expected} == pytest.approx(expected)
    assert model.positive_class_ == (chosen[0] if classes == 2 else None)


@pytest.mark.parametrize("classes", [2, 3])
@pytest.mark.parametrize("metric", CLASS_SCORES)
def test_the_decision_is_tuned_and_the_probabilities_are_not(metric, classes, tmp_path):
    plain = AutoClassifier(**SMALL).fit(*patients(classes))
    tuned = AutoClassifier(metric=metric, **SMALL).fit(*patients(classes))
    X, y = patients(classes, seed=1)
    score = CLASS_SCORES[metric]
    assert score(y, tuned.predict(X)) > score(y, plain.predict(X)) + 0.05
    assert tuned.metrics_[metric] == pytest.approx(score(y, tuned.predict(X)), abs=0.06)
    np.testing.assert_array_equal(tuned.predict_proba(X), plain.predict_proba(X))
    np.testing.assert_array_equal(exported(tuned, X, tmp_path), tuned.predict(X))


def test_a_single_network_of_plain_features_is_tuned_too(place):
    X, y = patients()
    X.assign(y=(y == "ill") * 1).to_csv(place.directory / "plain.csv", index=False, header=False)
    place.client("train", "plain.csv", "--rounds", 50, "--metric", "f1", "--model", "plain")
    assert place.client("predict", "plain@1", "plain.csv", "--labelled")["metrics"]["f1"] > 0.25


def test_class_weights_alone_do_not_tune_the_decision():
    assert AutoClassifier(class_weight="balanced", **SMALL).fit(*patients()).threshold_ == 0.5


@pytest.mark.parametrize("threshold", [None, 0.05])
def test_every_interface_applies_the_threshold(place, threshold):
    X, y = patients()
    X.assign(y=y).to_csv(place.directory / "train.csv", index=False)
    X.to_csv(place.directory / "new.csv", index=False)
    place.client("train", "train.csv", "--preset", "fast", "--metric", "f1", "--model", "clinic")
    client = gradmill.Client(place.addresses)
    model = client.load_model("clinic")
    shown = place.client("model", "show", "clinic@champion")
    assert (shown["positive_class"], shown["metrics"]["threshold"]) == ("ill", model.threshold_)
    assert 0.1 < model.threshold_ < 0.3
    is_ill = model.predict_proba(X)[:, 0] >= (threshold or model.threshold_)
    expected = np.where(is_ill, "ill", "well").tolist()

    assert model.predict(X, threshold=threshold and {"ill": threshold}).tolist() == expected
    assert client.predict("clinic", X, threshold=threshold).tolist() == expected
    option = ["--threshold", threshold] if threshold else []
    for command in (
        "predict clinic@champion new.csv",
        "job submit predict --model clinic --data new.csv",
    ):
        job = place.client(*command.split(), *option, "--output", "out.csv").get("job_id")
        assert pd.read_csv(place.directory / "out.csv").y.tolist() == expected

    def labels(path, body=None):
        url = f"http://127.0.0.1:{place.coordinators[0].http_port}/api/v1/{path}"
        request = urllib.request.Request(url, body, {"Content-Type": "text/csv"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as reply:
            return [row["label"] for row in json.load(reply)["predictions"]]

    query = f"&threshold={threshold}" if threshold else ""
    table = X.to_csv(index=False).encode()
    assert labels(f"predictions?model=clinic{query}", table) == expected
    assert labels(f"jobs/{job}/predictions?rows_max=3000{query}") == expected
    tensor = {
        "name": "features",
        "datatype": "FP64",
        "shape": X.shape,
        "data": X.to_numpy().tolist(),
    }
    body = {"inputs": [tensor], "parameters": {"threshold": threshold}}
    url = f"http://127.0.0.1:{place.coordinators[0].http_port}/v2/models/clinic/infer"
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(url, json.dumps(body).encode()) as reply:
        assert expected in [output["data"] for output in json.load(reply)["outputs"]]
    with pytest.raises(urllib.error.HTTPError, match="400") as refused:
        labels("predictions?model=clinic&threshold=2", table)
    refused.value.close()


@pytest.mark.parametrize(
    ("metric", "shift"), [("mae", 0), ("rmsle", 0), ("mape", 0), ("mae", -1e4)]
)
def test_regression_metrics_choose_their_loss(place, metric, shift, tmp_path):
    X, y = prices(noise=1, slope=0.5)
    plain = AutoRegressor(**SMALL).fit(X, y + shift)
    model = AutoRegressor(metric=metric, **SMALL).fit(X, y + shift)
    X, y = prices(noise=1, slope=0.5, seed=1)
    error = ERRORS[metric](y + shift, model.predict(X))
    assert error < 0.95 * ERRORS[metric](y + shift, plain.predict(X))
    assert reported(place, model, X, y + shift)[metric] == pytest.approx(error)
    assert exported(model, X, tmp_path) == pytest.approx(model.predict(X), rel=1e-4, abs=0.1)


def test_small_targets_are_right_when_targets_span_orders_of_magnitude():
    model = AutoRegressor(n_jobs=1).fit(*prices(noise=0.15, slope=2.5))
    X, y = prices(noise=0.15, slope=2.5, seed=1)
    assert np.mean(np.abs(np.log(model.predict(X) / y)) < np.log(1.5)) > 0.9
    assert any("rmsle" in str(note) for note in model.notes_)


def codes(diagnostics):
    return {diagnostic.code for diagnostic in diagnostics}


@pytest.mark.filterwarnings("ignore::UserWarning")
@pytest.mark.parametrize("learners", ["mlp", "trees"])
@pytest.mark.parametrize("level", [0, 100])
def test_outliers_do_not_affect_the_absolute_error(learners, level):
    X = features(np.random.default_rng(0))[:400]
    truth = level + 10 * X.a + X.b / 7
    model = AutoRegressor(metric="mae", preset="fast", learners=learners, n_jobs=1)
    model.fit(X, np.where(X.index % 100 == 5, 999_999, truth))
    assert metrics.mean_absolute_error(truth, model.predict(X)) < 1


@pytest.mark.filterwarnings("ignore::UserWarning")
@pytest.mark.parametrize(
    ("slope", "rows", "value", "is_wide"),
    [(0.5, 900, 0.01, False), (2, 240, 0, True), (2, 1, -5, True)],
)
def test_the_range_of_a_target_ignores_its_floor(slope, rows, value, is_wide):
    X, y = prices(noise=0.15, slope=slope)
    model = AutoRegressor(**SMALL).fit(X, np.where(X.index < rows, value, y))
    assert ("wide_target_range" in codes(model.notes_)) == is_wide
    assert any("prevent a log link" in str(note) for note in model.notes_) == (value < 0)


def test_naming_the_rmse_keeps_the_poisson_loss(tmp_path):
    model = AutoRegressor(metric="rmse", **SMALL).fit(*prices(noise=0.15, slope=2.5))
    model.save(tmp_path / "m.safetensors")
    assert b"gamma" not in (tmp_path / "m.safetensors").read_bytes()


@pytest.mark.filterwarnings("ignore::UserWarning")
def test_a_loss_that_differs_from_the_metric_is_reported():
    X, y = prices(noise=0.15)
    model = AutoRegressor(metric="mape", **SMALL).fit(X, -y)
    assert "loss_differs_from_metric" in codes(model.warnings_)


def test_class_offsets_follow_the_priors_and_survive_a_threshold(place):
    X, y = patients(3)
    model = AutoClassifier(metric="balanced_accuracy", **SMALL).fit(X, y)
    ratios = model.predict_proba(X) / np.unique(y, return_counts=True)[1]
    own = model.predict(X)
    assert np.mean(own == model.classes_[ratios.argmax(axis=1)]) > 0.999
    assert (model.predict(X, threshold={"ill": 1}) == own)[own != "ill"].all()
    model.save(place.directory / "m.safetensors")
    assert "class offsets" in place.run("gradmill", "model", "show", "m.safetensors").stdout


def test_unsuitable_options_are_rejected():
    X, y = patients(3)
    with pytest.raises(ValueError, match="requires two classes"):
        AutoClassifier(positive_class="ill").fit(X, y)
    with pytest.raises(ValueError, match="has 3 classes"):
        AutoClassifier(**SMALL).fit(X, y).predict(X, threshold=0.2)
    for metric, cause in ("rmsle", "negative targets"), ("mape", "targets of zero"):
        with pytest.raises(ValueError, match=cause):
            AutoRegressor(metric=metric).fit(X, X.a * X.b)
