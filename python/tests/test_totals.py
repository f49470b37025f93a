"""A model's predictions add up to the totals of its training rows."""

import numpy as np
import onnxruntime
import pandas as pd
import pytest

import gradmill
from one_node import cluster_fixture  # noqa: F401

pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

FEATURES = ["age", "power", "density"]
SMALL = {"n_estimators": 2, "hidden_layer_sizes": (8,), "epochs": 3}


def policies(rows, seed):
    random = np.random.default_rng(seed)
    table = pd.DataFrame(random.normal(size=(rows, 3)).round(3), columns=FEATURES)
    claims = random.random(rows) < 0.1 * np.exp(0.4 * table.age)
    return table.assign(
        cost=(claims * random.lognormal(6, 1.5, rows)).round(2),
        margin=(table.power - random.exponential(3, rows)).round(3),
        claims=claims,
        renews=random.random(rows) < 0.8,
        tariff=np.digitize(table.density + random.normal(size=rows), [1, 2.5]),
        exposure=random.uniform(0.1, 1, rows).round(2) + claims,
    )


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("target", ["cost", "margin", "claims", "tariff"])
def test_the_weighted_mean_prediction_is_that_of_the_training_rows(target, seed):
    table = policies(1500, seed)
    weights = table.exposure if seed % 2 else None
    options = SMALL if seed < 2 else {"n_estimators": 2, "learners": "trees"}
    if target in ("cost", "margin"):
        model = gradmill.AutoRegressor(**options)
        predict, actual = model.predict, table[target]
    else:
        model = gradmill.AutoClassifier(**options)
        predict, actual = model.predict_proba, pd.get_dummies(table[target])
    model.fit(table[FEATURES], table[target], sample_weight=weights)
    predicted = np.average(predict(table[FEATURES]), axis=0, weights=weights)
    assert predicted == pytest.approx(np.average(actual, axis=0, weights=weights), rel=0.01)


def test_each_label_of_a_multi_label_model_has_its_share():
    table = policies(1500, 5)
    labels = table[["claims", "renews"]]
    model = gradmill.AutoClassifier(**SMALL).fit(table[FEATURES], labels)
    shares = model.predict_proba(table[FEATURES]).mean(axis=0)
    assert shares == pytest.approx(labels.mean().to_numpy(), rel=0.01)


def test_one_mistyped_target_does_not_shift_all_predictions():
    table = policies(400, 9)
    target = 50 + 10 * table.age
    model = gradmill.AutoRegressor(learners="trees", n_estimators=2)
    model.fit(table[FEATURES], target.mask(table.index == 7, 99_999))
    assert "target_outlier" in [warning.code for warning in model.warnings_]
    assert np.median(np.abs(model.predict(table[FEATURES]) - target)) < 125  # Half the shift.


def test_weights_and_metrics_that_ask_for_other_totals_get_them():
    table = policies(1500, 6)
    rows = table[FEATURES]
    weighted = gradmill.AutoClassifier(class_weight="balanced", **SMALL).fit(rows, table.claims)
    assert weighted.predict_proba(rows)[:, 1].mean() > 3 * table.claims.mean()
    median = gradmill.AutoRegressor(metric="mae", learners="trees", n_estimators=2)
    assert median.fit(rows, table.cost).predict(rows).mean() < table.cost.mean() / 2


@pytest.mark.parametrize("strategy", ["ensemble", "rounds"])
def test_a_cluster_and_an_export_have_the_same_totals_and_score(cluster, strategy):  # noqa: F811
    table = policies(6000, 7)[[*FEATURES, "cost"]]
    table.to_csv(cluster.directory / "policies.csv", index=False)
    held_out = policies(500, 8)[table.columns]
    held_out.to_csv(cluster.directory / "held_out.csv", index=False)
    command = ["train", "policies.csv", "--validation", "held_out.csv", "--strategy", strategy]
    command += ["--learners", "trees", "--members", 2, "--output", "cost.safetensors"]
    remote, local = cluster.client(*command), cluster.client(*command, at="")
    assert remote["validation_error"] == local["validation_error"]

    model = gradmill.load(cluster.directory / "cost.safetensors")
    errors = model.predict(held_out[FEATURES]) - held_out.cost
    assert local["validation_error"] == pytest.approx(np.sqrt((errors**2).mean()), rel=1e-6)
    model.save(cluster.directory / "cost.onnx")
    session = onnxruntime.InferenceSession(cluster.directory / "cost.onnx")
    feed = {"features": table[FEATURES].to_numpy(np.float32)}
    for predicted in model.predict(table[FEATURES]), session.run(None, feed)[0]:
        assert predicted.mean() == pytest.approx(table.cost.mean(), rel=0.03)
