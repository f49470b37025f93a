"""Derived columns, from the user's table to predictions, explanations, recipes and exports."""

import warnings

import numpy as np
import onnxruntime
import pandas as pd
import pytest
from harness import Deployment

import gradmill


def firms(rows, seed=1):
    """Neither amount says anything about the rating alone. The noise is 0.5."""
    random = np.random.default_rng(seed)
    revenue, margin = (10 ** random.uniform(4, 7, rows)).round(), random.uniform(0.8, 1, rows)
    return pd.DataFrame(
        {
            "revenue": revenue,
            "costs": (revenue * margin).round(),
            "age": random.normal(size=rows).round(2),
            "rating": 50 * (1 - margin) + random.normal(0, 0.5, rows),
        }
    )


def orders(rows, seed=1):
    """The cost follows from the days in transit, a price against its city's, and a ratio."""
    random = np.random.default_rng(seed)
    city, days = random.integers(0, 6, rows), random.integers(0, 20, rows)
    ordered = pd.Timestamp("2020-01-01") + pd.to_timedelta(random.integers(0, 1500, rows), "D")
    share = random.uniform(0.8, 1.2, rows)
    return firms(rows, seed + 1).assign(
        ordered=ordered,
        delivered=ordered + pd.to_timedelta(days, "D"),
        city=[f"c{n}" for n in city],
        price=(share * 10 * 2.0**city).round(2),
        rating=lambda table: table.rating + days / 2 + 8 * (abs(share - 1) > 0.1),
    )


def fit(table, label="rating", estimator=gradmill.AutoRegressor, **options):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return estimator(**options).fit(table.drop(columns=label), table[label])


def predict(model, table):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return model.predict(table.drop(columns="rating"))


def leaks(model):
    return [warning for warning in model.warnings_ if warning.code == "target_leakage"]


@pytest.fixture(scope="module")
def model():
    return fit(orders(1900), preset="fast")


@pytest.mark.parametrize(
    "options",
    [{"preset": "fast"}, {"learners": "trees"}, {"preset": "fast", "strategy": "rounds"}],
)
def test_networks_and_trees_learn_from_a_ratio(options):
    model = fit(firms(400), **options)
    assert model.derived_columns_[0] == "costs / revenue"
    rows = firms(500, seed=2)
    assert np.sqrt(np.mean((predict(model, rows) - rows.rating) ** 2)) < 1


def test_the_three_kinds_are_named_in_the_words_of_the_table(model):
    assert {"costs / revenue", "delivered - ordered", "price / mean(price) by city"} <= set(
        model.derived_columns_
    )


def test_onnx_runtime_agrees_on_zeros_gaps_and_unseen_categories(model, tmp_path):
    rows = orders(300, seed=5)
    rows.loc[:9, "city"] = "new"
    rows.loc[10:19, "revenue"] = [0, 1e-30] * 5
    rows.loc[18:29, "costs"] = 0
    rows.loc[30:39, "price"] = np.nan
    rows.loc[40:49, "ordered"] = pd.NaT
    expected = predict(model, rows)
    assert np.abs(expected).max() < 60
    np.testing.assert_array_equal(
        [predict(model, rows[n : n + 1])[0] for n in range(50)], expected[:50]
    )

    model.save(tmp_path / "m.onnx")
    session = onnxruntime.InferenceSession(tmp_path / "m.onnx")
    for name in ("ordered", "delivered"):
        rows[name] = (rows[name] - pd.Timestamp(0)).dt.total_seconds()
    types = {"tensor(string)": object, "tensor(float)": np.float32, "tensor(double)": np.float64}
    inputs = {x.name: rows[[x.name]].to_numpy(types[x.type]) for x in session.get_inputs()}
    np.testing.assert_allclose(session.run(None, inputs)[0][:, 0], expected, atol=2e-3)


def test_explanations_credit_the_operands():
    model = fit(firms(600), preset="fast")
    rows = firms(300, seed=2)
    shuffled = model.permutation_importance(rows.drop(columns="rating"), rows.rating)
    for revenue, costs, age in (shuffled.importances_mean, model.feature_importances_):
        assert min(revenue, costs) > 10 * abs(age)


def test_a_recipe_keeps_its_columns_without_a_search(model, tmp_path):
    model.save(tmp_path / "m.safetensors")
    noise = orders(200).assign(rating=np.random.default_rng(1).normal(size=200))
    again = fit(noise, recipe_from=tmp_path / "m.safetensors")
    assert again.derived_columns_ == model.derived_columns_
    without = fit(noise.drop(columns="city"), recipe_from=tmp_path / "m.safetensors")
    assert without.derived_columns_ == [n for n in model.derived_columns_ if "city" not in n]


def test_a_monotone_column_is_no_operand():
    table = firms(600).assign(rating=lambda rows: rows.rating + np.log(rows.revenue))
    model = fit(table, monotone={"revenue": 1})
    assert not [name for name in model.derived_columns_ if "revenue" in name]
    rising = table.iloc[[0] * 200].assign(revenue=np.geomspace(1e4, 1e7, 200))
    assert (np.diff(predict(model, rising)) >= 0).all()


def test_an_effect_must_carry_over_to_other_groups():
    subjects = firms(40).assign(rating=np.random.default_rng(3).normal(size=40), firm=range(40))
    table = subjects.loc[subjects.index.repeat(40)].assign(
        age=np.random.default_rng(4).normal(size=1600)
    )
    assert fit(table, preset="fast", epochs=1, group_column="firm").derived_columns_ == []


def test_an_effect_must_carry_over_to_later_rows():
    table = firms(1000).assign(year=np.arange(1000) // 50)
    assert fit(table, preset="fast", epochs=1, time_column="year").derived_columns_
    table["rating"] = np.where(
        table.year < 10, table.rating, 10 - table.rating.sample(frac=1, random_state=1).to_numpy()
    )
    assert fit(table, preset="fast", epochs=1, time_column="year").derived_columns_ == []


def test_a_price_that_is_the_sum_of_two_parts_is_a_leak():
    random = np.random.default_rng(1)
    table = pd.DataFrame(random.uniform(10, 90, (500, 3)).round(2), columns=["net", "tax", "size"])
    model = fit(table.assign(price=table.net + table.tax), "price", preset="fast", epochs=1)
    assert [message.split("'")[1] for message in leaks(model)] in (["net + tax"], ["tax + net"])
    assert not leaks(fit(firms(500), preset="fast", epochs=1))


def test_a_class_that_follows_from_two_dates_is_a_leak():
    table = orders(1000).drop(columns="rating")
    table["late"] = table.delivered - table.ordered > pd.Timedelta(days=12)
    model = fit(table, "late", gradmill.AutoClassifier, preset="fast", epochs=1)
    assert "'delivered - ordered'" in leaks(model)[0]


@pytest.mark.parametrize("seed", range(12))
def test_noise_keeps_nothing(seed):
    random = np.random.default_rng(seed)
    rows, columns = [(60, 8), (400, 30), (1500, 12), (150, 1000)][seed % 4]
    table = pd.DataFrame(random.lognormal(size=(rows, columns))).add_prefix("x")
    table["kind"] = random.choice(list("abcd"), rows)
    table["y"] = random.random(rows) < 0.15 if seed % 3 else random.standard_t(2, rows)
    estimator = gradmill.AutoClassifier if seed % 3 else gradmill.AutoRegressor
    assert (
        fit(
            table, "y", estimator, epochs=1, hidden_layer_sizes=(4,), n_estimators=2
        ).derived_columns_
        == []
    )


def test_a_cluster_derives_the_columns_of_a_stored_table_and_shows_them():
    with Deployment() as machine:
        orders(1000).to_csv(machine.directory / "t.csv", index=False)
        options = ["--label", "rating", "--preset", "fast", "--epochs", "5"]
        local = machine.client("train", "t.csv", *options, "--output", "m.safetensors", at="")
        machine.add_coordinator()
        machine.add_node(task_delay=None)
        machine.wait_for_nodes()
        machine.client("file", "put", "t.csv", "t.csv")
        remote = machine.client("train", "store:t.csv", *options, "--model", "orders")
        assert remote["parameters_sha256"] == local["parameters_sha256"]
        assert "costs / revenue" in machine.client("model", "show", "orders@1")["derived_columns"]
        assert "costs / revenue" in machine.run("gradmill", "model", "show", "m.safetensors").stdout
