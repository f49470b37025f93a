"""Crosses of columns, from the user's table to predictions, explanations and exports."""

import warnings

import numpy as np
import onnxruntime
import pandas as pd
import pytest
from harness import Deployment

import gradmill

EFFECTS = np.random.default_rng(0).normal(size=(2, 60, 60))


def trips(rows, seed=1):
    """A trip's delay depends on its route, and on its origin at that hour. The noise is 0.3."""
    random = np.random.default_rng(seed)
    origin, destination = random.integers(0, 20, (2, rows))
    minutes = random.integers(0, 60 * 24 * 60, rows)
    effect = EFFECTS[0, origin, destination] + EFFECTS[1, origin, minutes // 60 % 24]
    return pd.DataFrame(
        {
            "origin": [f"a{n}" for n in origin],
            "destination": [f"a{n}" for n in destination],
            "departure": pd.Timestamp("2024-01-01") + pd.to_timedelta(minutes, "min"),
            "price": random.uniform(0, 100, rows).round(2),
            "delay": effect + random.normal(0, 0.3, rows),
        }
    )


def patients(count, seed=1):
    """Each has 20 consecutive rows, and a risk of which the pulse reveals only a part."""
    random = np.random.default_rng(seed)
    pulse = random.normal(size=count * 20)
    constant = {
        "age": random.integers(20, 90, count),
        "height": random.integers(150, 200, count),
        "ward": random.choice(list("abcd"), count),
        "risk": random.normal(0, 2, count),
    }
    table = pd.DataFrame({name: np.repeat(values, 20) for name, values in constant.items()})
    risk = table.pop("risk")
    return table.assign(pulse=pulse.round(2), score=risk + pulse)


def fit(table, label, estimator=gradmill.AutoRegressor, **options):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return estimator(**options).fit(table.drop(columns=label), table[label])


def rmse(model, table, label):
    return np.sqrt(np.mean((model.predict(table.drop(columns=label)) - table[label]) ** 2))


def codes(model):
    return {warning.code for warning in model.warnings_}


@pytest.fixture
def machine():
    with Deployment() as started:
        yield started


@pytest.fixture(scope="module")
def model():
    return fit(trips(8000), "delay", preset="fast")


@pytest.mark.parametrize("options", [{"preset": "fast"}, {"learners": "trees"}])
def test_networks_and_trees_learn_from_the_planted_crosses(options):
    model = fit(trips(8000), "delay", **options)
    assert {frozenset(name.split(" × ")) for name in model.crosses_} >= {
        frozenset({"origin", "destination"}),
        frozenset({"origin", "departure (hour)"}),
    }
    error = rmse(model, trips(2000, seed=2), "delay")
    assert error < 0.6
    assert model.metrics_["rmse"] == pytest.approx(error, rel=0.15)


def test_an_unknown_cell_gets_a_moderate_prediction(model):
    rows = trips(500, seed=3).assign(destination="new")
    with pytest.warns(UserWarning):
        assert rmse(model, rows, "delay") < 1.25


def test_explanations_credit_the_original_columns(model):
    rows = trips(500, seed=2)
    importance = model.permutation_importance(rows.drop(columns="delay"), rows.delay)
    mean = dict(zip(importance.feature_names, importance.importances_mean, strict=True))
    assert mean["origin"] > mean["destination"] > 20 * abs(mean["price"])
    assert mean["departure"] > 20 * abs(mean["price"])


def test_a_cluster_trains_the_local_model_and_onnx_runtime_agrees_with_it(machine):
    trips(4000).to_csv(machine.directory / "t.csv", index=False)
    train = ["train", "t.csv", "--label", "delay", "--strategy", "rounds"]
    train += ["--learners", "mlp,trees", "--members", "2", "--epochs", "4", "--hidden", "16"]
    local = machine.client(*train, "--output", "m.safetensors", at="")
    machine.add_coordinator()
    for _ in range(2):
        machine.add_node(task_delay=None, slots=1)
    machine.wait_for_nodes()
    remote = machine.client(*train, "--model", "trips")
    assert remote["parameters_sha256"] == local["parameters_sha256"]
    model = gradmill.load(machine.directory / "m.safetensors")
    assert model.crosses_
    assert machine.client("model", "show", "trips")["crosses"] == model.crosses_
    shown = machine.run("gradmill", "model", "show", "m.safetensors").stdout
    assert all(cross in shown for cross in model.crosses_)

    model.save(machine.directory / "m.onnx")
    session = onnxruntime.InferenceSession(machine.directory / "m.onnx")
    rows = trips(1000, seed=2).drop(columns="delay")
    rows.loc[:9, "origin"] = "new"
    columns = rows.assign(departure=(rows.departure - pd.Timestamp(0)).dt.total_seconds())
    types = {"tensor(string)": object, "tensor(float)": np.float32, "tensor(double)": np.float64}
    inputs = {x.name: columns[[x.name]].to_numpy(types[x.type]) for x in session.get_inputs()}
    expected = model.predict(rows)
    np.testing.assert_allclose(session.run(None, inputs)[0][:, 0], expected, atol=1e-4)


def test_shuffled_labels_give_no_crosses_and_no_skill():
    table = trips(4000).assign(user=lambda rows: [f"u{n % 50}" for n in range(len(rows))])
    table["delay"] = np.random.default_rng(5).permutation(table.delay)
    model = fit(table, "delay", learners="trees")
    assert model.crosses_ == []
    assert model.metrics_["r2"] < 0.005


def test_consecutive_rows_of_a_subject_get_a_warning_and_an_honest_score():
    model = fit(patients(200), "score", learners="trees")
    assert "hidden_subjects" in codes(model)
    assert model.crosses_ == []
    assert model.metrics_["rmse"] == pytest.approx(
        rmse(model, patients(400, seed=2), "score"), rel=0.15
    )


def with_hospitals(table):
    beds = np.random.default_rng(1).integers(1, 9, len(table) // 200) * 100
    return table.assign(beds=np.repeat(beds, 200))


def with_admission_dates(table):
    days = np.random.default_rng(1).integers(0, 1500, len(table) // 20)
    return table.assign(day=pd.Timestamp("2020-01-01") + pd.to_timedelta(np.repeat(days, 20), "D"))


def with_only_categories(table):
    return table.assign(age=table.age.map("a{}".format), height=table.height.map("h{}".format))


@pytest.mark.parametrize("layout", [with_hospitals, with_admission_dates, with_only_categories])
def test_subjects_are_found_beside_other_runs_and_without_numbers(layout):
    table = layout(patients(600))
    assert "hidden_subjects" in codes(fit(table, "score", preset="fast", epochs=1))


def test_subjects_that_a_sorted_column_numbers_are_not_hidden():
    table = patients(200).assign(member=np.arange(4000) // 20)
    assert "hidden_subjects" not in codes(fit(table, "score", preset="fast", epochs=1))


def test_a_table_that_is_sorted_by_two_categories_has_no_subjects():
    table = trips(4000).sort_values(["origin", "destination"])
    assert "hidden_subjects" not in codes(fit(table, "delay", preset="fast", epochs=1))


def test_a_quantity_that_drifts_along_the_table_is_no_subject():
    random = np.random.default_rng(1)
    level = np.repeat(np.cumsum(random.normal(size=400)), 10)
    table = pd.DataFrame({"level": level, "flow": level + random.normal(size=4000)})
    assert "hidden_subjects" not in codes(fit(table, "flow", preset="fast", epochs=1))


def test_a_cross_with_dates_suggests_a_split_by_time():
    random = np.random.default_rng(1)
    day, town = random.integers(0, 100, 30_000), random.integers(0, 12, 30_000)
    table = pd.DataFrame(
        {
            "day": pd.Timestamp("2020-01-01") + pd.to_timedelta(day, "D"),
            "town": [f"t{n}" for n in town],
            "rain": random.normal(size=(100, 12))[day, town] + random.normal(size=30_000),
        }
    )
    assert "time_split_suggested" in codes(fit(table, "rain", preset="fast", epochs=1))


def test_the_advice_to_shuffle_lets_a_model_learn_its_subjects():
    model = fit(patients(200).sample(frac=1, random_state=1), "score", learners="trees")
    assert "hidden_subjects" not in codes(model)
    assert model.metrics_["rmse"] < 1


def test_a_table_that_is_sorted_by_a_feature_has_no_subjects():
    table = patients(200).sample(frac=1, random_state=1).sort_values("age")
    assert "hidden_subjects" not in codes(fit(table, "score", preset="fast"))


def test_a_few_values_that_return_in_many_runs_are_no_subjects():
    table = patients(400).drop(columns=["height", "ward"])
    table["age"] //= 4
    assert "hidden_subjects" not in codes(fit(table, "score", preset="fast"))


def test_repeating_ids_get_no_advice_to_ignore_them():
    random = np.random.default_rng(1)
    table = pd.DataFrame({"user_id": random.integers(0, 60, 1500), "x": random.random(1500)})
    table["rating"] = EFFECTS[0, 0, table.user_id] + random.normal(0, 0.3, 1500)
    model = fit(table, "rating", preset="fast")
    assert "identifier_feature" not in codes(model)
    assert model.metrics_["rmse"] < 0.45


def test_ratings_get_no_advice_to_group_by_an_id():
    user, film = np.random.default_rng(1).integers(0, 60, (2, 1500))
    rating = EFFECTS[0, 0, user] + EFFECTS[1, 0, film]
    table = pd.DataFrame({"user_id": user, "film_id": film, "rating": rating})
    assert codes(fit(table, "rating", preset="fast")) == set()


def test_a_label_that_is_constant_in_every_cell_is_learned():
    table = trips(4000)
    route = table.origin.str[1:].astype(int), table.destination.str[1:].astype(int)
    table["delay"] = EFFECTS[0][route] > 0
    assert fit(table, "delay", gradmill.AutoClassifier, preset="fast").metrics_["accuracy"] > 0.97
