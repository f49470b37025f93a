"""Thresholds, promotions, leakage, drift and evaluation, where a mistake would go unnoticed."""

import json
from urllib.request import Request, urlopen

import numpy as np
import pandas as pd
import pytest

import gradmill
from one_node import cluster_fixture  # noqa: F401

FEATURES = ["debt", "income", "region"]


def loans(rows, seed=1, bias=0.0):
    random = np.random.default_rng(seed)
    debt, income = random.integers(0, 20, rows), random.normal(50, 10, rows).round(1)
    risk = (debt - 9.5) / 3 - (income - 50) / 20 + bias + random.logistic(size=rows)
    region = random.choice(["north", "south", "west"], rows)
    return pd.DataFrame({"debt": debt, "income": income, "region": region, "late": 1 * (risk > 0)})


def run(cluster, command, table, *options, at=""):
    """Returns the report of a command on a table. By default, it runs without the cluster."""
    table.to_csv(cluster.directory / "t.csv", index=False)
    return cluster.client(*command.split(), "t.csv", *options, at=at)


def train(cluster, table, *options, at=""):
    return run(cluster, "train", table, "--preset", "fast", *options, at=at)


def promote(cluster, *arguments):
    return cluster.run(
        "gradmill", "model", "promote", *arguments, GRADMILL_COORDINATOR=cluster.addresses
    )


def warned(report, code):
    """Returns the columns of the warnings with this code."""
    return [warning["column"] for warning in report["warnings"] if warning["code"] == code]


@pytest.mark.parametrize("labels", [(0, 1), (False, True), ("No", "Yes"), ("-1", "+1")])
def test_the_affirmative_class_is_positive_even_if_it_is_frequent(labels):
    table = loans(200, bias=1)
    model = gradmill.AutoClassifier(preset="fast").fit(table[FEATURES], np.take(labels, table.late))
    assert model.positive_class_ == labels[1]


@pytest.mark.parametrize("at", ["", None], ids=["file", "registry"])
def test_retraining_keeps_the_positive_class(cluster, at):
    def positive_class(bias, name):
        table = loans(300, bias=bias).replace({"late": {0: "paid", 1: "overdue"}})
        output = f"{name}{bias if at is None else ''}.safetensors"
        train(cluster, table, "--output", output, *(["--model", name] if at is None else []), at=at)
        return gradmill.load(cluster.directory / output).positive_class_

    assert positive_class(-1, "kept") == positive_class(1, "kept") == "overdue"
    assert positive_class(1, "fresh") == "paid"


def test_every_promotion_warns_if_the_positive_class_changes(cluster):
    table = loans(300).replace({"late": {0: "paid", 1: "overdue"}})
    for label in "paid", "overdue", "paid":
        train(cluster, table, "--model", "flipped", "--positive-class", label, at=None)
    loans(300, seed=2).replace({"late": {0: "paid", 1: "overdue"}}).to_csv(
        cluster.directory / "new.csv", index=False
    )
    for arguments in ["flipped@2", "--force"], ["flipped@3", "--validation", "new.csv"]:
        assert "the positive class changes" in promote(cluster, *arguments).stderr


def test_a_rare_event_is_promoted_by_the_metric_that_selected_it(cluster):
    table = loans(6000, bias=-5.5)
    table["income"] -= 12 * table.late  # A weaker signal, which the second version keeps.
    assert table.late.mean() < 0.03
    report = train(cluster, table, "--model", "rare", at=None)
    assert report["leaderboard"]["metric"] == "log_loss"
    train(cluster, table, "--model", "rare", "--ignore", "debt", at=None)
    loans(6000, seed=2, bias=-5.5).to_csv(cluster.directory / "new.csv", index=False)
    for options in [], ["--validation", "new.csv"]:
        done = promote(cluster, "rare@2", *options)
        assert (done.returncode, "log_loss" in done.stderr) == (2, True), done.stderr


def test_a_constant_is_refused_but_a_suspected_leak_is_not(cluster):
    train(cluster, loans(400), "--model", "gate", at=None)
    noise = loans(600, seed=2).assign(debt=lambda table: table.index % 2, income=1, region="west")
    train(cluster, noise.assign(late=noise.index // 2 % 2), "--model", "gate", at=None)
    done = promote(cluster, "gate@2")
    assert (done.returncode, "is no better than" in done.stderr) == (2, True), done.stderr

    table = loans(500, seed=3)
    report = train(cluster, table.assign(debt=table.late), "--model", "gate", at=None)
    assert warned(report["table"], "target_leakage") == ["debt"]
    assert promote(cluster, "gate@3").returncode == 0


def test_a_suspected_leak_does_not_excuse_a_poor_score(cluster):
    table, held = loans(400), loans(200, seed=2)
    held.assign(debt=1 - held.late).to_csv(cluster.directory / "held.csv", index=False)
    options = ["--validation", "held.csv", "--model", "excused"]
    assert not train(cluster, table.assign(debt=table.late), *options, at=None)["champion"]
    assert promote(cluster, "excused@1").returncode == 2


def test_leaks_are_found_by_values_and_by_missingness(cluster):
    table, random = loans(800), np.random.default_rng(2)
    days = pd.Timestamp("2025-01-01") + pd.to_timedelta(random.integers(0, 700, 800), unit="D")
    leaks = {
        "copy": table.late ^ (table.index == 7),
        "reminded_on": days.where(table.late == 1),
        "fee": (30 * table.late + random.normal(0, 4, 800)).round(2),
        "status": np.where(table.late, random.choice([*"ace"], 800), random.choice([*"bd"], 800)),
    }
    strong = (table.late + random.normal(0, 0.45, 800)).round(3)
    report = run(cluster, "describe", table.assign(**leaks, strong=strong), "--label", "late")
    assert set(warned(report, "target_leakage")) == set(leaks)


@pytest.mark.parametrize(
    ("label", "rows", "bias", "wrong", "missing"),
    [
        ("late", 50, 0, 1, 0),
        ("late", 1500, -6, 1, 0),
        ("late", 500, 0, 0, 150),
        ("income", 200, 0, 1, 0),
        ("income", 1000, 0, 5, 0),
        ("income", 1000, 0, 0, 50),
    ],
)
def test_a_copy_with_exceptions_is_a_leak(cluster, label, rows, bias, wrong, missing):
    table = loans(rows, bias=bias)
    copy = table[label].astype(float)
    copy[:wrong] = 1 - copy[:wrong]
    copy[rows - missing :] = np.nan
    report = run(cluster, "describe", table.assign(copy=copy), "--label", label)
    assert warned(report, "target_leakage") == ["copy"]


def post(server, body):
    headers = {"Content-Type": "application/json"}
    with urlopen(Request(server.url + "/predict", json.dumps(body).encode(), headers)) as response:
        return json.load(response)


def test_a_server_and_a_batch_notice_a_stuck_column(cluster):
    train(cluster, loans(2000), "--output", "loans.safetensors")
    usual = loans(600, seed=2)[FEATURES]
    drift = {("input_drift", "debt"), ("prediction_drift", "")}
    with gradmill.serve(cluster.directory / "loans.safetensors", port=0) as server:
        for rows, expected in (usual, set()), (usual.assign(debt=0), drift), (usual, set()):
            for first in range(0, len(rows), 20):
                post(server, rows[first : first + 20].to_dict("records"))
            with urlopen(server.url + "/statistics") as response:
                online = json.load(response)
            for report in online, run(cluster, "predict loans.safetensors", rows):
                assert {(w["code"], w["column"] or "") for w in report["warnings"]} == expected


def test_prediction_jobs_notice_drifting_predictions(cluster):
    train(cluster, loans(2000), "--model", "drifting", at=None)
    table = cluster.directory / "stuck.csv"
    loans(600, seed=2)[FEATURES].assign(debt=0).to_csv(table, index=False)
    client = gradmill.Client(cluster.addresses)
    with pytest.warns(gradmill.DiagnosticWarning, match="'debt'"):
        job = client.submit_prediction("drifting", table, "store:stuck-predictions.csv")
    assert warned(client.wait_for_job(job), "prediction_drift")
    command = ["gradmill", "job", "submit", "predict", "--model", "drifting", "--data", table]
    command += ["--output", "p.csv"]
    assert (
        "of the predictions" in cluster.run(*command, GRADMILL_COORDINATOR=cluster.addresses).stderr
    )


@pytest.mark.parametrize("regions", [4, 300])
def test_a_stuck_category_is_noticed(cluster, regions):
    def table(rows, seed):
        names = np.random.default_rng(seed + 9).integers(0, regions, rows)
        return loans(rows, seed).assign(region=[f"r{name}" for name in names])

    train(cluster, table(3000, 1), "--output", "regions.safetensors")
    assert not run(cluster, "predict regions.safetensors", table(500, 2))["warnings"]
    report = run(cluster, "predict regions.safetensors", table(500, 2).assign(region="r2"))
    assert "'region': 100% of the values" in report["warnings"][0]["message"]


def test_predict_warns_just_beyond_the_training_range(cluster):
    train(cluster, loans(500), "--output", "range.safetensors")
    rows = loans(60, seed=2).assign(debt=lambda table: 21 + table.debt // 4)
    assert warned(run(cluster, "predict range.safetensors", rows), "out_of_range") == ["debt"]


def test_a_server_takes_the_requests_of_mlflow():
    table = loans(200)
    model = gradmill.AutoClassifier(preset="fast").fit(table[FEATURES], table.late)
    rows = table[FEATURES][:5]
    with gradmill.serve(model, port=0) as server:
        expected = post(server, rows.to_dict("records"))["predictions"]
        for body in (
            {"dataframe_split": rows[FEATURES[::-1]].to_dict("split")},
            {"dataframe_records": rows.to_dict("records")},
            {"instances": rows.to_dict("records")},
            {"instances": rows.to_numpy().tolist()},
        ):
            assert post(server, body)["predictions"] == expected


def test_evaluate_resamples_whole_groups(cluster):
    def repeated(customers, seed):
        table = loans(customers, seed).assign(customer=lambda t: [f"c{seed}-{n}" for n in t.index])
        return table.loc[table.index.repeat(20)]

    def width(table):
        report = run(cluster, "evaluate groups.safetensors", table)
        accuracy = report["models"][0]["metrics"]["accuracy"]
        return accuracy["upper"] - accuracy["lower"]

    options = ["--label", "late", "--group", "customer", "--output", "groups.safetensors"]
    train(cluster, repeated(150, 1), *options)
    test = repeated(60, 2)
    assert width(test) == pytest.approx(width(test.drop_duplicates()), rel=0.2)
    assert warned(
        run(cluster, "evaluate groups.safetensors", test.drop(columns="customer")), "missing_groups"
    )


def test_no_value_lies_outside_its_interval(cluster):
    def products(rows, seed):
        random = np.random.default_rng(seed)
        kind = random.integers(0, 200, rows) ** 2 // 200
        return pd.DataFrame({"size": kind + random.normal(0, 3, rows), "kind": kind}).astype(
            {"kind": str}
        )

    train(cluster, products(1500, 1), "--task", "classification", "--output", "kinds.safetensors")
    metrics = run(cluster, "evaluate kinds.safetensors", products(300, 2))["models"][0]["metrics"]
    bounded = [metric for metric in metrics.values() if metric.get("lower") is not None]
    assert bounded
    assert all(metric["lower"] <= metric["value"] <= metric["upper"] for metric in bounded)


def test_evaluate_recognises_training_rows(cluster):
    known, new = loans(3000), loans(1000, seed=2)
    train(cluster, known, "--output", "known.safetensors")
    for table, expected in (known, 1), (pd.concat([new, known[:1000]]), 1), (new, 0):
        report = run(cluster, "evaluate known.safetensors", table[["late", *FEATURES]])
        assert len(warned(report, "training_rows")) == expected


def test_training_rows_are_recognised_in_another_format(cluster):
    table = loans(500).assign(day=pd.date_range("2024", periods=500))
    train(cluster, table, "--label", "late", "--output", "dated.safetensors")
    table.to_parquet(cluster.directory / "t.parquet")
    assert warned(cluster.client("evaluate", "dated", "t.parquet", at=""), "training_rows")


def test_an_interval_misses_a_skewed_target_equally_on_both_sides():
    random = np.random.default_rng(1)
    X = random.uniform(0, 2, (9000, 1))
    cost = np.exp(X[:, 0] + random.normal(0, 0.8, len(X)))
    model = gradmill.AutoRegressor(preset="fast").fit(X[:3000], cost[:3000])
    lower, upper = model.predict_interval(X[3000:], 0.9)
    assert lower.min() > 0
    assert 0.03 < np.mean(cost[3000:] < lower) < 0.07
    assert 0.03 < np.mean(cost[3000:] > upper) < 0.07
