"""Checks evaluations against scikit-learn and SciPy."""

import json
import re
import subprocess

import numpy as np
import pandas as pd
import pytest
from harness import BIN
from pytest import approx
from scipy import stats
from sklearn import metrics

from gradmill import AutoClassifier, AutoRegressor, DiagnosticWarning, evaluate

pytestmark = pytest.mark.filterwarnings("ignore::gradmill.DiagnosticWarning")

SMALL = {"n_estimators": 2, "hidden_layer_sizes": 8, "epochs": 15, "learning_rate": 0.02}


def table(rows, seed):
    random = np.random.default_rng(seed)
    data = pd.DataFrame(random.normal(size=(rows, 2)).round(3), columns=["a", "b"])
    price = (10 + data.a + 0.5 * data.b + random.normal(size=rows)).round(3)
    return data.assign(
        price=price,
        grade=np.array(["low", "mid", "top"])[np.digitize(price, [9.3, 10.7])],
        alarm=np.where(price > 11, "alarm", "calm"),
        shop=random.choice(["s2", "s10", "</script>\x1b"], rows),
        weight=random.integers(0, 4, rows),
    )


TRAIN, TEST = table(300, 1), table(400, 2)


def classifier(label, columns="ab", data=TRAIN, **options):
    return AutoClassifier(**SMALL, **options).fit(data[list(columns)], data[label])


def check(result, **expected):
    assert {name: result["metrics"][name]["value"] for name in expected} == approx(expected, 1e-5)


def check_classes(result, y, predicted, **options):
    expected = metrics.precision_recall_fscore_support(y, predicted, zero_division=0, **options)
    for name, values in zip(("precision", "recall", "f1"), expected, strict=False):
        assert [own[name] or 0 for own in result["classes"]] == approx(values)


@pytest.mark.parametrize("weights", [None, TEST.weight])
def test_two_classes_with_a_tuned_threshold(weights):
    model = classifier("alarm", metric="f1")
    report = evaluate(model, TEST, sample_weight=weights)
    [result], y, predicted = report["models"], TEST.alarm, model.predict(TEST)
    p, w = model.predict_proba(TEST)[:, 0], {"sample_weight": weights}
    assert result["threshold"] == model.metrics_["threshold"] != 0.5
    check(
        result,
        accuracy=metrics.accuracy_score(y, predicted, **w),
        balanced_accuracy=metrics.balanced_accuracy_score(y, predicted, **w),
        f1=metrics.f1_score(y, predicted, pos_label="alarm", **w),
        mcc=metrics.matthews_corrcoef(y, predicted, **w),
        auc=metrics.roc_auc_score(y == "alarm", p, **w),
        average_precision=metrics.average_precision_score(y == "alarm", p, **w),
        log_loss=metrics.log_loss(y == "alarm", p, **w),
    )
    check_classes(result, y, predicted, labels=report["labels"], **w)


def test_different_and_unknown_classes_by_group():
    models = [classifier("grade", data=TRAIN[TRAIN.grade != "low"]), classifier("grade")]
    data = TEST.assign(grade=[None, "new", *TEST.grade[2:]])
    with pytest.warns(DiagnosticWarning, match="unknown to model 1"):
        report = evaluate(models, data, by="shop", n_resamples=0)
    assert (report["rows"], report["labels"]) == (399, ["mid", "top", "low", "new"])
    assert [group["group"] for group in report["groups"]][1:] == ["s2", "s10"]
    assert "accuracy of model 2 by shop" in repr(report)
    data = data[1:]
    for part in [report, *report["groups"]]:
        rows = data if part is report else data[data.shop == part["group"]]
        for model, result in zip(models, part["models"], strict=True):
            y, predicted = rows.grade, model.predict(rows)
            check(
                result,
                f1_macro=metrics.f1_score(y, predicted, average="macro"),
                mcc=metrics.matthews_corrcoef(y, predicted),
            )
            check_classes(result, y, predicted, labels=[own["label"] for own in result["classes"]])
            matrix = np.zeros((4, 4))
            for cell in result["confusion"]["counts"]:
                matrix[cell["label"], cell["predicted"]] = cell["rows"]
            assert (matrix == metrics.confusion_matrix(y, predicted, labels=report["labels"])).all()
    auc = metrics.roc_auc_score(TEST.grade, models[1].predict_proba(TEST), multi_class="ovr")
    check(evaluate(models, TEST, n_resamples=0)["models"][1], auc=auc)


def test_several_labels():
    train, y = (np.c_[data.price > 10, data.b > 1].astype(int) for data in (TRAIN, TEST))
    model = AutoClassifier(**SMALL).fit(TRAIN[["a", "b"]].to_numpy(), train)
    X = TEST[["a", "b"]].to_numpy()
    [result], predicted = evaluate(model, X, y)["models"], model.predict(X)
    check(
        result,
        subset_accuracy=metrics.accuracy_score(y, predicted),
        hamming_loss=metrics.hamming_loss(y, predicted),
    )
    check_classes(result, y, predicted)
    errors = metrics.multilabel_confusion_matrix(y, predicted)[:, 0, 1]
    assert [own["false_positives"] for own in result["classes"]] == errors.tolist()


@pytest.fixture(scope="module")
def regressors():
    return [AutoRegressor(**SMALL).fit(TRAIN[list(names)], TRAIN.price) for names in ("a", "ab")]


def test_weighted_regression(regressors):
    [result] = evaluate(regressors[1], TEST, sample_weight="weight")["models"]
    rows = TEST.loc[TEST.index.repeat(TEST.weight)]
    y, predicted = rows.price.to_numpy(), regressors[1].predict(rows)
    check(
        result,
        rmse=metrics.root_mean_squared_error(y, predicted),
        mae=metrics.mean_absolute_error(y, predicted),
        r2=metrics.r2_score(y, predicted),
        rmsle=metrics.root_mean_squared_log_error(y, predicted),
        mape=metrics.mean_absolute_percentage_error(y, predicted),
    )
    errors = y - predicted
    quantiles = np.quantile(errors, [0, 0.05, 0.5, 0.95, 1], method="inverted_cdf")
    expected = ["price", errors.mean(), errors.std(), *quantiles]
    assert list(result["residuals"][0].values()) == approx(expected, abs=1e-6)


def test_intervals_are_those_of_a_paired_bootstrap(regressors):
    result = evaluate(regressors, TEST, n_resamples=4000)["models"][1]
    first, second = (abs(TEST.price - model.predict(TEST)) for model in regressors)
    for kind, losses in ("metrics", second), ("difference", second - first):
        expected = stats.bootstrap([losses], np.mean, method="percentile", random_state=1)
        value, *bounds = result[kind]["mae"].values()
        assert value == approx(losses.mean())
        assert bounds == approx(expected.confidence_interval, abs=0.15 * expected.standard_error)
    serial = evaluate(regressors, TEST, n_jobs=1)
    assert serial == evaluate(regressors, TEST, n_jobs=3)
    assert serial != evaluate(regressors, TEST, random_state=2)


def test_large_data_gets_smaller_resamples(regressors):
    data = table(400_000, 3)[["a", "price"]]
    report = evaluate(regressors[0], data)
    assert (report["resamples"], report["resample_rows"]) == (200, 100_000)
    value, lower, upper = report["models"][0]["metrics"]["mae"].values()
    error = stats.sem(abs(data.price - regressors[0].predict(data)))
    assert [value - lower, upper - value] == approx([1.96 * error] * 2, 0.3)


def test_sampled_residuals_include_the_extremes_in_means_of_three(tmp_path):
    data = table(3000, 4)[["a", "price"]]
    data.loc[[1001, 2002], "price"] += [900, -700]  # An evenly spaced sample has neither row.
    model = AutoRegressor(**SMALL).fit(data[["a"]], data.price)
    errors = np.sort(data.price - model.predict(data))
    sample = evaluate(model, data, n_resamples=0)["models"][0]["residual_sample"]
    shown = np.sort(np.subtract(sample["actual"], sample["predicted"]))
    assert shown[[0, -1]] / errors[[0, -1]] == approx([0.27, 0.27], abs=0.09)  # 3 to 5 rows each
    assert (len(shown), sample["rows"], sample["has_extremes"]) == (770 // 3, 3000, True)


def test_stored_residuals_are_too_coarse_to_identify_rows(regressors, tmp_path):
    regressors[1].save(tmp_path / "m.safetensors")
    file = (tmp_path / "m.safetensors").read_bytes()
    header = json.loads(file[8 : 8 + int.from_bytes(file[:8], "little")])
    predicted = json.loads(header["__metadata__"]["plots"])["residuals"][::2]
    assert len(set(predicted)) < len(predicted) == len(TRAIN) // 3


def test_invalid_input(regressors):
    other = AutoRegressor(**SMALL).fit(TRAIN[["a"]], TRAIN.b)
    for models, options, message in [
        ([regressors[0], other], {}, "different targets"),
        ([regressors[0], classifier("alarm")], {}, "different targets"),
        ([classifier("grade"), classifier("alarm")], {}, "different targets"),
        (regressors, {"by": "a"}, "more than 100 groups"),
        (regressors, {"by": "town"}, "no column 'town'"),
        (regressors, {"by": [1, 2]}, "2 groups or weights for 400 rows"),
        (regressors, {"sample_weight": -TEST.weight}, "non-negative"),
        (regressors, {"n_resamples": 1}, "from 100"),
        ([], {}, "no model"),
    ]:
        with pytest.raises(ValueError, match=message):
            evaluate(models, TEST, **options)


def test_the_command_and_its_report(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    TEST.to_csv("test.csv", index=False)
    files = ["b.safetensors", "ab.safetensors"]
    for file in files:
        classifier("grade", file.split(".")[0]).save(file)
    command = [BIN / "gradmill", "evaluate", *files, "test.csv", "--by", "shop"]
    expected = evaluate(files, "test.csv", by="shop")
    assert json.loads(subprocess.check_output([*command, "--format", "json"])) == expected
    text = subprocess.check_output([*command, "--output", "cli.html"], text=True)
    assert re.search(r"\nlog_loss .* better\n", text)
    assert "\x1b" not in text
    assert max(map(len, text.splitlines())) <= 100
    expected.save_html("python.html")
    for name in ("cli.html", "python.html"):
        embedded = re.search('id="content"[^>]*>([^<]*)</script>', (tmp_path / name).read_text())
        assert json.loads(embedded[1]) == expected
