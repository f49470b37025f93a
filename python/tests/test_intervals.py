"""Conformal prediction intervals, in every interface."""

import io
import json
import urllib.request
import zlib

import numpy as np
import pandas as pd
import pytest
from harness import Deployment

import gradmill

ENSEMBLE = ["--hidden", "16", "--members", "4", "--epochs", "30"]
ROUNDS = ["--hidden", "16", "--rounds", "3", "--validation", "held.csv"]


def sales(rows, seed=1):
    """The noise grows with the revenue, which is never negative."""
    random = np.random.default_rng(seed)
    area = random.uniform(0, 10, rows).round(3)
    return pd.DataFrame({"area": area, "revenue": area * random.uniform(5, 15, rows)})


def deliveries(rows, seed=1, sea_noise=10):
    """The route affects only the noise."""
    random = np.random.default_rng(seed)
    route = random.choice(["road", "rail", "sea"], rows, p=[0.5, 0.3, 0.2])
    size = random.uniform(0, 1, rows).round(3)
    hours = 100 + 20 * size + random.normal(0, np.where(route == "sea", sea_noise, 1))
    return pd.DataFrame({"route": route, "size": size, "hours": hours})


def http(cluster, path, body=None, accept="application/json"):
    url = f"http://127.0.0.1:{cluster.coordinators[0].http_port}/api/v1/{path}"
    request = urllib.request.Request(url, body, {"Content-Type": "text/csv", "Accept": accept})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        return io.BytesIO(response.read())


@pytest.fixture(scope="module")
def cluster():
    with Deployment() as started:
        started.add_coordinator("--state-dir", "state")
        started.add_node(task_delay=None)
        started.wait_for_nodes()
        sales(2000).to_csv(started.directory / "sales.csv", index=False)
        sales(50, seed=2).to_csv(started.directory / "held.csv", index=False)
        yield started


def train_locally(cluster, options):
    cluster.client("train", "sales.csv", *options, "--output", "local.safetensors", at="")
    return gradmill.load(cluster.directory / "local.safetensors")


def test_coverage_holds_for_small_and_large_values(cluster):
    model, test = train_locally(cluster, ENSEMBLE), sales(10_000, seed=3)
    for coverage in (0.5, 0.9):
        lower, upper = model.predict_interval(test[["area"]], coverage)
        by_size = test.revenue.between(lower, upper).groupby(test.area < 4).mean()
        np.testing.assert_allclose(by_size, coverage, atol=0.05)
        assert lower.min() >= 0


@pytest.mark.parametrize("options", [["--preset", "fast"], ["--hidden", "16", "--rounds", "20"]])
def test_a_feature_widens_the_intervals_in_every_interface(cluster, options):
    name, test = options[0].strip("-"), deliveries(3000, seed=2)
    deliveries(5000).to_csv(cluster.directory / "deliveries.csv", index=False)
    test.to_csv(cluster.directory / "new.csv", index=False)
    cluster.client("train", "deliveries.csv", *options, "--output", "local.safetensors", at="")
    expected = gradmill.load(cluster.directory / "local.safetensors").predict_interval(
        test.iloc[:, :2]
    )
    is_covered = test.hours.between(*expected)
    assert is_covered.mean() == pytest.approx(0.9, abs=0.03)
    assert is_covered.groupby(test.route).mean().min() > 0.8

    cluster.client("train", "deliveries.csv", *options, "--model", name)
    cluster.client("job", "submit", "predict", "--model", name, "--data", "new.csv", "--id", name)
    request = f"predictions?model={name}&interval=0.9", test.to_csv(index=False).encode()
    for output in (
        cluster.client("predict", f"{name}@1", "new.csv", "--interval", "0.9"),
        cluster.client("job", "output", name, "--interval", "0.9"),
        json.load(http(cluster, *request)),
        json.load(http(cluster, f"jobs/{name}/predictions?interval=0.9&rows_max=3000")),
    ):
        bounds = pd.DataFrame(output["predictions"])[["lower", "upper"]]
        np.testing.assert_array_equal(bounds.T, expected)
    appended = pd.read_csv(http(cluster, *request, accept="text/csv"))
    np.testing.assert_allclose(appended[["hours lower", "hours upper"]].T, expected)


@pytest.mark.parametrize(("rows", "sea_noise"), [(700, 1), (100, 10)])
def test_even_noise_or_few_rows_give_one_width(rows, sea_noise):
    table = deliveries(rows, sea_noise=sea_noise)
    model = gradmill.AutoRegressor(preset="fast").fit(table.iloc[:, :2], table.hours)
    _, upper = model.predict_interval(table.iloc[:, :2])
    assert np.ptp(upper - model.predict(table.iloc[:, :2])) < 1e-9


def edit_model_file(file, old, new):
    """Replace some bytes and renew the checksum, so that the edit reaches the parser."""
    start, key, rest = file.read_bytes().replace(old, new).partition(b'"checksum":"')
    file.write_bytes(start + key + b"%08x" % zlib.crc32(rest[8:]) + rest[8:])


@pytest.mark.parametrize(
    ("old", "new"), [(b'columns\\":[1,0]', b'columns\\":[2,0]'), (b"powers", b"towers")]
)
def test_a_malformed_difficulty_model_is_refused(cluster, old, new):
    train_locally(cluster, ENSEMBLE)
    file = cluster.directory / "local.safetensors"
    edit_model_file(file, old, new)
    with pytest.raises(ValueError, match="difficulty is malformed"):
        gradmill.load(file)


def test_the_upper_bound_is_the_residual_of_conformal_rank(cluster):
    model, held = train_locally(cluster, ROUNDS), sales(50, seed=2)
    predicted = model.predict(held[["area"]])
    residuals = np.sort(np.maximum(held.revenue - predicted, 0))
    assert residuals[-1] > 0
    for coverage, rank in ((0.56, 40), (0.88, 48), (0.881, 49), (0.96, 50)):
        _, upper = model.predict_interval(held[["area"]], coverage)
        np.testing.assert_allclose(upper - predicted, residuals[rank - 1], rtol=1e-5)
    with pytest.raises(ValueError, match=r"too few held-out rows.*at most 0\.96"):
        model.predict_interval(held[["area"]], 0.97)
    for coverage in (0, 1, 90, np.nan):
        with pytest.raises(ValueError, match="must be above 0"):
            model.predict_interval(held[["area"]], coverage)


@pytest.mark.parametrize(("name", "options"), [("ensemble", ENSEMBLE), ("rounds", ROUNDS)])
def test_every_copy_of_a_model_gives_the_same_intervals(cluster, name, options):
    expected = train_locally(cluster, options).predict_interval(sales(50, seed=2)[["area"]])
    cluster.client("train", "sales.csv", *options, "--model", name, "--output", "sent.safetensors")
    cluster.client("job", "output", "latest", "--output", "fetched.safetensors")
    for model in ("local.safetensors", "sent.safetensors", "fetched.safetensors", f"{name}@1"):
        rows = cluster.client("predict", model, "held.csv", "--interval", "0.9")["predictions"]
        np.testing.assert_allclose(pd.DataFrame(rows)[["lower", "upper"]].T, expected, rtol=1e-6)


def test_each_target_has_its_own_intervals():
    train, test = sales(1000), sales(2000, seed=3)
    model = gradmill.AutoRegressor(preset="fast")
    model.fit(train[["area"]], np.outer(train.revenue, [1, -1000]))
    lower, upper = model.predict_interval(test[["area"]])
    actual = np.outer(test.revenue, [1, -1000])
    np.testing.assert_allclose(((lower <= actual) & (actual <= upper)).mean(axis=0), 0.9, atol=0.04)


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        (b"residual_quantiles", b"residual_something", "no held-out residuals"),
        (b'edges\\":[[]]', b'edges\\":[  ]', "malformed"),
    ],
)
def test_a_model_without_usable_residuals_is_refused(cluster, old, new, message):
    train_locally(cluster, ROUNDS)
    file = cluster.directory / "local.safetensors"
    edit_model_file(file, old, new)
    with pytest.raises(ValueError, match=message):
        gradmill.load(file).predict_interval(sales(5)[["area"]])


@pytest.mark.parametrize("label", ["rich", "rich,large"])
def test_a_classifier_is_refused(cluster, label):
    table = sales(100)
    table = table.assign(rich=table.revenue > 50, large=table.area > 5)
    table.to_csv(cluster.directory / "classes.csv", index=False)
    cluster.client(
        "train", "classes.csv", "--label", label, *ENSEMBLE, "--output", "c.safetensors", at=""
    )
    done = cluster.run("gradmill", "predict", "c.safetensors", "classes.csv", "--interval", "0.9")
    assert (done.returncode, done.stdout, done.stderr.count("\n")) == (2, "", 1)
    assert "regression" in done.stderr
