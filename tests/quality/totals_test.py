"""By default, predictions add up to the totals of the training rows, at every table size."""

import numpy as np
import pandas as pd
import pytest
from scoring import gradmill

pytestmark = pytest.mark.timeout(1800)

CASES = [
    (20_000, ""),
    (20_000, "--learners trees"),
    (20_000, "--preset fast"),
    (20_000, "--sample-weight exposure"),
    (150_000, "--sample-weight exposure"),
]


def policies(rows):
    """Few policies have a claim, and a few claims make most of the cost."""
    random = np.random.RandomState(0)
    table = pd.DataFrame(random.normal(size=(rows, 6)).round(3)).add_prefix("x")
    region = random.randint(60, size=rows)
    risk = np.exp(0.3 * table.x0 + random.normal(0, 0.3, 60)[region])
    claims = random.rand(rows) < 0.08 * risk
    cost = (claims * random.lognormal(6.2, 1.5, rows)).round(2)
    return table.assign(
        region=[f"r{number}" for number in region],
        exposure=(random.uniform(0.1, 1, rows) + 0.5 * claims).round(2),
        cost=cost,
        severity=np.array(["none", "small", "large"])[np.digitize(cost, [0.001, 2000])],
    )


@pytest.mark.parametrize(("rows", "options"), CASES)
@pytest.mark.parametrize("target", ["cost", "severity"])
def test_totals_match_the_training_rows(tmp_path, pytestconfig, target, rows, options):
    table = policies(rows)
    weights = table.exposure if "exposure" in options else None
    unused = ({"cost", "severity"} - {target}) | ({"exposure"} if weights is None else set())
    table.drop(columns=list(unused)).to_csv(tmp_path / "policies.csv", index=False)
    seed = pytestconfig.getoption("seed")
    gradmill(
        tmp_path, "train", "policies.csv", "--target", target, "--seed", seed, *options.split()
    )
    gradmill(tmp_path, "predict", "policies", "policies.csv", "--output", "predicted.csv")
    predicted = pd.read_csv(tmp_path / "predicted.csv")
    if target == "cost":
        actual, predicted = table.cost, predicted.cost
    else:
        actual = pd.get_dummies(table.severity)
        predicted = predicted[[f"probability of {label}" for label in actual.columns]]
    ratio = np.average(predicted, axis=0, weights=weights) / np.average(
        actual, axis=0, weights=weights
    )
    print(f"predicted over actual total: {ratio}")
    assert ratio == pytest.approx(1, abs=0.02)
