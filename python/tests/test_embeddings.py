"""The counts of terms, the linear model of text, and the size of stored embeddings."""

import warnings

import numpy as np
import onnxruntime
import pandas as pd
import pytest

import gradmill


def fit(estimator, features, labels, **options):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return estimator(**options).fit(features, labels)


def reviews(rows, seed):
    """Each text has both words, and its label is the more frequent."""
    random = np.random.default_rng(seed)
    labels = random.choice(["good", "bad"], rows)
    words = [[label] * 7 + ["good", "bad", *random.choice(200, 30).astype(str)] for label in labels]
    return pd.DataFrame({"review": [" ".join(random.permutation(own)) for own in words]}), labels


def test_a_model_of_text_reads_counts_and_is_the_model_that_it_saves(tmp_path):
    model = fit(gradmill.AutoClassifier, *reviews(300, seed=1), text_features=["review"])
    texts, labels = reviews(200, seed=2)
    assert model.score(texts, labels) > 0.95
    assert any(entry["settings"].startswith("linear") for entry in model.leaderboard_)
    model.save(tmp_path / "m.safetensors")
    loaded = gradmill.load(tmp_path / "m.safetensors")
    np.testing.assert_array_equal(loaded.predict_proba(texts), model.predict_proba(texts))


def sales(rows, seed):
    """Half of the rows have one of 20 products, whose effect depends on the sign of `x`."""
    random = np.random.default_rng(seed)
    product = np.where(
        random.random(rows) < 0.5, np.arange(rows) % 20, random.integers(20, 9000, rows)
    )
    x = random.normal(size=rows)
    amount = np.where(product < 20, (product % 2 - 0.5) * 2 * np.sign(x), 0)
    return pd.DataFrame({"product": [f"p{n}" for n in product], "x": x}), amount


@pytest.mark.parametrize("strategy", ["ensemble", "rounds"])
def test_embeddings_take_a_byte_per_value(strategy, tmp_path):
    options = {"hidden_layer_sizes": (128,), "epochs": 8, "n_estimators": 4, "strategy": strategy}
    model = fit(gradmill.AutoRegressor, *sales(24_000, seed=1), **options)
    model.save(tmp_path / "m.safetensors")
    assert (tmp_path / "m.safetensors").stat().st_size < 4.5e6  # As floats, they have 13 MB.
    rows, amount = sales(2000, seed=2)
    predicted = gradmill.load(tmp_path / "m.safetensors").predict(rows)
    error = np.sqrt(np.mean((predicted - amount) ** 2))
    assert error < 0.5 * amount.std()
    assert model.metrics_["rmse"] == pytest.approx(error, rel=0.25)

    model.save(tmp_path / "m.onnx")
    inputs = {"product": rows[["product"]].to_numpy(object), "x": rows[["x"]].to_numpy(np.float32)}
    exported = onnxruntime.InferenceSession(tmp_path / "m.onnx").run(None, inputs)[0][:, 0]
    np.testing.assert_allclose(exported, predicted, atol=1e-4)
