"""The options recipe_from, max_latency and monotone."""

import numpy as np
import onnxruntime
import pandas as pd
import pytest

import gradmill
from one_node import cluster_fixture  # noqa: F401

# The sweeps along a column are meant to leave the training data.
pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

FEATURES = ["area", "age", "floor", "district"]


def flats(rows, seed=1):
    """The rent wavers with the area, so a model without a constraint is not monotonic."""
    random = np.random.default_rng(seed)
    area, age = random.integers(20, 140, rows), random.uniform(0, 90, rows).round(1)
    floor, district = random.integers(0, 9, rows), random.integers(0, 40, rows)
    rent = area + 25 * np.sin(area / 4) - age / 2 + 20 * (district % 3) + random.normal(0, 9, rows)
    return pd.DataFrame(
        {
            "area": area,
            "age": np.where(random.random(rows) < 0.03, np.nan, age),
            "floor": floor,
            "district": [f"d{n}" for n in district],
            "rent": rent.round(2),
            "segment": np.where(rent > 110, "dear", "fair"),  # The first class is the positive one.
        }
    )


def train(cluster, table, *options, output="m.safetensors", at=""):
    """Returns the report and the model. By default, it trains without the cluster."""
    table.to_csv(cluster.directory / "t.csv", index=False)
    report = cluster.client("train", "t.csv", *options, "--output", output, at=at)
    return report, gradmill.load(cluster.directory / output)


def refusal(cluster, table, *options):
    table.to_csv(cluster.directory / "t.csv", index=False)
    done = cluster.run("gradmill", "train", "t.csv", *options)
    assert done.returncode == 2, done.stderr
    return done.stderr


@pytest.fixture(scope="module")
def original(cluster):
    """The model `flats`, which is registered, and saved as original.safetensors."""
    options = ["--label", "rent", "--ignore", "segment,floor", "--metric", "mae"]
    return train(
        cluster, flats(500), *options, "--model", "flats", output="original.safetensors", at=None
    )[1]


def test_a_recipe_repeats_the_options_and_the_weighted_candidates(cluster, original):
    _, repeated = train(cluster, flats(500), "--recipe-from", "original.safetensors")
    chosen = sorted(row["settings"] for row in original.leaderboard_ if row["weight"] > 0)
    assert len(chosen) < len(original.leaderboard_)
    assert sorted(row["settings"] for row in repeated.leaderboard_) == chosen
    assert repeated.leaderboard_.metric == "mae"
    assert repeated.leaderboard_.score == pytest.approx(original.leaderboard_.score, rel=0.02)
    rows = flats(50, seed=2)[["area", "age", "district"]]
    assert np.isfinite(repeated.predict(rows)).all()


def test_a_recipe_gives_one_model_in_every_interface(cluster, original):
    table = flats(400, seed=3)
    _, local = train(cluster, table, "--recipe-from", "original.safetensors")
    _, remote = train(cluster, table, "--recipe-from", "flats@1", output="r.safetensors", at=None)
    fitted = gradmill.AutoRegressor(recipe_from=cluster.directory / "original.safetensors")
    fitted.fit(table[FEATURES], table.rent)
    assert local.parameters_sha256_ == remote.parameters_sha256_ == fitted.parameters_sha256_


def test_a_recipe_keeps_its_crosses(cluster):
    random = np.random.default_rng(1)
    origin, destination = random.integers(0, 12, (2, 3000))
    fare = random.normal(0, 1, (12, 12))[origin, destination] + random.normal(0, 0.2, 3000)
    table = pd.DataFrame({"origin": origin, "destination": destination, "fare": fare})
    options = ["--as", "origin=category,destination=category", "--learners", "trees"]
    _, first = train(cluster, table, *options, "--members", 2)
    _, second = train(cluster, table, "--recipe-from", "m.safetensors")
    assert second.crosses_ == first.crosses_ == ["destination × origin"]


def test_a_recipe_reports_the_columns_that_changed(cluster, original):
    table = flats(300, seed=4).drop(columns="age").assign(lift=lambda t: t.floor % 2)
    table["area"] = np.where(table.area > 80, "large", "small")
    report, _ = train(cluster, table, "--recipe-from", "original.safetensors")
    changed = {w["column"] for w in report["table"]["warnings"] if w["code"] == "changed_column"}
    assert changed == {"age", "area"}
    assert [n["column"] for n in report["table"]["notes"] if n["code"] == "new_columns"] == ["lift"]


@pytest.mark.parametrize("value", [np.nan, 1.0])
def test_a_feature_outlasts_one_table_in_which_it_is_useless(cluster, original, value):
    table = flats(200, seed=4)
    report, _ = train(cluster, table.assign(area=value), "--recipe-from", "original.safetensors")
    assert [w["column"] for w in report["table"]["warnings"]] == ["area"]
    report, _ = train(cluster, table, "--recipe-from", "m.safetensors")
    assert "area" in [column["name"] for column in report["table"]["columns"] if column["used"]]


@pytest.mark.parametrize("value", [np.nan, 1.0])
def test_a_recipe_reconsiders_a_constant_column_unless_it_was_ignored(cluster, value):
    table = flats(300)[["area", "age", "floor", "rent"]]
    flat = table.assign(area=value, floor=value)
    train(cluster, flat, "--ignore", "floor", "--preset", "fast")
    report, _ = train(cluster, flat, "--recipe-from", "m.safetensors")
    assert "changed_column" not in [warning["code"] for warning in report["table"]["warnings"]]
    report, model = train(cluster, table, "--recipe-from", "m.safetensors")
    assert [c["name"] for c in report["table"]["columns"] if not c["used"]] == ["floor"]
    assert "reconsidered_column" in [note["code"] for note in report["table"]["notes"]]
    assert model.leaderboard_.score < 0.9 * model.leaderboard_.baseline


def test_a_model_without_a_recipe_is_refused(cluster):
    table = flats(100)[["area", "rent"]]
    train(cluster, table, "--rounds", 1, output="single.safetensors")
    assert "has no recipe" in refusal(cluster, table, "--recipe-from", "single.safetensors")


def test_a_latency_limit_holds_and_reports_its_cost(cluster, original):
    limit = original.leaderboard_.latency / 3
    options = ["--ignore", "segment,floor", "--label", "rent"]
    options += ["--max-latency", f"{limit * 1e6:.3f}us"]
    _, local = train(cluster, flats(500), *options)
    board = local.leaderboard_
    assert board.latency <= limit < board.unlimited_latency
    assert 0 < board.loss_increase < 0.3
    _, remote = train(cluster, flats(500), *options, output="r.safetensors", at=None)
    assert remote.parameters_sha256_ == local.parameters_sha256_
    assert (
        "the limit raises the rmse by" in cluster.run("gradmill", "train", "t.csv", *options).stderr
    )


def test_a_latency_limit_shrinks_networks():
    table = flats(500)
    model = gradmill.AutoRegressor(learners="mlp", max_latency="1.5us")
    assert model.fit(table[FEATURES], table.rent).leaderboard_.latency <= 1.5e-6
    assert model.leaderboard_.score < model.leaderboard_.baseline / 2


def test_an_impossible_latency_limit_is_refused(cluster):
    options = ["--label", "rent", "--hidden", "512,512", "--max-latency", "2us"]
    assert "the fastest candidate needs" in refusal(cluster, flats(100), *options)


def steps_along(predict, column):
    """Returns the changes of the predictions of random rows as `column` rises, past its range."""
    rows = flats(40, seed=5)[FEATURES].astype({"area": float})
    rows.loc[0, "district"] = "unseen"
    grid = np.concatenate([[-1e6], np.arange(-10, 160, 0.5), [1e6]])
    swept = rows.loc[rows.index.repeat(len(grid))].assign(**{column: np.tile(grid, len(rows))})
    return np.diff(predict(swept).reshape(len(rows), len(grid)))


@pytest.mark.parametrize("strategy", ["ensemble", "rounds"])
@pytest.mark.parametrize("label", ["rent", "segment"])
def test_a_constraint_holds_exactly_for_the_model_and_its_export(cluster, label, strategy):
    constraints = ["--monotone", "area=increasing", "--monotone", "age=decreasing"]
    table = flats(2500)[[*FEATURES, label]]
    _, model = train(cluster, table, *constraints, "--strategy", strategy, "--members", 2)
    model.save(cluster.directory / "m.onnx")
    session = onnxruntime.InferenceSession(cluster.directory / "m.onnx")
    types = {"tensor(string)": object, "tensor(float)": np.float32}

    def exported(rows):
        feed = {x.name: rows[[x.name]].to_numpy(types[x.type]) for x in session.get_inputs()}
        return session.run(None, feed)[0][:, 0]

    def native(rows):
        return model.predict(rows) if label == "rent" else model.predict_proba(rows)[:, 0]

    for predict in native, exported:
        rising, falling = steps_along(predict, "area"), steps_along(predict, "age")
        assert rising.min() == 0 < rising.max()
        assert falling.min() < 0 == falling.max()


def test_a_constraint_against_the_data_is_refused(cluster):
    table = flats(400)
    said = refusal(cluster, table[[*FEATURES, "segment"]], "--monotone", "area=decreasing")
    assert "positive class 'dear'" in said and "--positive-class fair" in said
    said = refusal(cluster, table[[*FEATURES, "rent"]], "--monotone", "age=increasing")
    assert "'rent' clearly falls as column 'age' rises" in said
    copied = table[FEATURES].assign(feet=table.area * 10.76, rent=table.rent)
    assert "clearly rises" in refusal(cluster, copied, "--monotone", "area=decreasing")


@pytest.mark.parametrize("seed", range(6))
def test_a_constraint_is_judged_with_the_other_columns_fixed(seed):
    """Better hotels charge more and are fuller, although a higher price deters guests."""
    random = np.random.default_rng(seed)
    stars = random.integers(1, 6, 600)
    price = 20 * stars + random.normal(0, 8, 600)
    guests = 30 * stars - price + random.normal(0, 5, 600)
    table = pd.DataFrame({"stars": stars, "price": price, "noise": random.normal(size=600)})
    if seed % 2:
        table["stars"] = table.stars.map(dict(enumerate("-cadeb")))
    assert np.corrcoef(price, guests)[0, 1] > 0.3
    noise = 1 if seed < 3 else -1
    model = gradmill.AutoRegressor(n_estimators=2, monotone={"price": -1, "noise": noise})
    assert model.fit(table, guests).score(table, guests) > 0.8


def test_python_takes_a_constraint_as_scikit_learn_spells_it():
    table = flats(600)
    for monotone in None, {"area": 1, "age": 0}:
        model = gradmill.AutoRegressor(learners="trees", monotone=monotone)
        model.fit(table[FEATURES], table.rent)
        assert (steps_along(model.predict, "area").min() < 0) == (monotone is None)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--label rent --monotone district=increasing", "is not a numeric feature"),
        ("--label rent --monotone area=increasing,1=decreasing", "more than once"),
        ("--label rent --monotone area=upwards", "increasing"),
        ("--label rent --monotone area=increasing --learners mlp", "cannot guarantee"),
        ("--label district --monotone area=increasing", "regression or two classes"),
    ],
)
def test_a_constraint_is_never_ignored(cluster, options, message):
    assert message in refusal(cluster, flats(400), *options.split())
