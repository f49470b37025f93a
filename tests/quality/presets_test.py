"""Accuracy bounds for every preset, on held-out rows.

usage: GRADMILL_BIN=DIR pytest tests/quality [--seed N] [-rP]      -rP prints the scores

Each bound is the worst score of version 0.2 with the seeds 1 to 3, plus a margin that exceeds the usual spread between
seeds. The slow cases (`auto` and `accurate` on the letters, and `search`) were measured with seed 1 only. After a change
that improves a score, measure it again with several seeds and record the worst.
"""
import functools
import re

import pytest

import data_sets
from scoring import gradmill, train_and_score

pytestmark = pytest.mark.timeout(1800)  # `accurate` needs three CPU minutes on the letters.

SETTINGS = {
    "fast": "--preset fast",
    "auto": "",
    "accurate": "--preset accurate",
    "best": "--preset best",
    "search": "--search 8",
    # With --rounds, a preset trains one network with its own fixed hyperparameters.
    "fast-rounds": "--preset fast --rounds 62",
    "accurate-rounds": "--preset accurate --rounds 160",
}

# Data set, metric, margin, and the worst measured score of each setting. The margins are wider for small test sets and
# for single networks, whose scores vary more.
MEASURED = [
    ("letters", "error", 0.10, {"fast": 0.0303, "auto": 0.0189, "accurate": 0.0194}),
    ("letters", "error", 0.10, {"fast-rounds": 0.0306, "accurate-rounds": 0.0163}),
    ("letters", "log_loss", 0.08, {"fast": 0.0843, "auto": 0.0587, "accurate": 0.0584}),
    ("letters", "log_loss", 0.08, {"fast-rounds": 0.1653, "accurate-rounds": 0.2012}),
    ("breast_cancer", "log_loss", 0.15, {"fast": 0.0746, "auto": 0.0719, "accurate": 0.0699}),
    ("breast_cancer", "log_loss", 0.25, {"fast-rounds": 0.1110, "accurate-rounds": 0.1525}),
    ("diabetes", "rmse", 0.03, {"fast": 58.25, "auto": 56.74, "accurate": 56.03}),
    ("diabetes", "rmse", 0.10, {"fast-rounds": 68.87, "accurate-rounds": 65.45}),
    ("friedman", "rmse", 0.02, {"fast": 1.1285, "auto": 1.1104, "accurate": 1.1091}),
    ("friedman", "rmse", 0.10, {"fast-rounds": 1.8197, "accurate-rounds": 1.6733}),
    ("mixed", "log_loss", 0.03, {"fast": 0.4169, "auto": 0.4128, "accurate": 0.4161, "search": 0.4086}),
    ("mixed", "error", 0.10, {"fast-rounds": 0.2575, "accurate-rounds": 0.2763}),
]
BOUNDS = [pytest.param(name, setting, metric, score * (1 + margin), id=f"{name}-{setting}-{metric}")
          for name, metric, margin, scores in MEASURED for setting, score in scores.items()]


@pytest.fixture(scope="module")
def scores(tmp_path_factory, pytestconfig):
    """A function that returns the metrics of a setting on a data set. It trains each model only once."""
    @functools.cache
    def measure(name, setting):
        directory = tmp_path_factory.mktemp(f"{name}-{setting}")
        options = [*SETTINGS[setting].split(), "--seed", pytestconfig.getoption("seed")]
        return train_and_score(directory, getattr(data_sets, name)(directory), options)

    return measure


@pytest.mark.parametrize("name, setting, metric, bound", BOUNDS)
def test_score_is_within_its_bound(scores, name, setting, metric, bound):
    score = scores(name, setting)[metric]
    print(f"{metric} {score:.4f}, bound {bound:.4f}")
    assert score <= bound


@pytest.mark.parametrize("name, metric", [("breast_cancer", "log_loss"), ("diabetes", "rmse")])
def test_best_is_about_as_good_as_accurate_on_tiny_tables(scores, name, metric):
    """Choosing among so many candidates on a few hundred rows must not overfit the validation."""
    assert scores(name, "best")[metric] <= 1.15 * scores(name, "accurate")[metric]
    assert scores(name, "best") != scores(name, "accurate")


def test_accurate_is_as_good_on_the_letters_as_in_version_0_1(scores):
    assert scores("letters", "accurate")["error"] <= 0.0165


def test_every_preset_has_bounds_on_every_data_set(tmp_path):
    listed = re.search(r"--preset NAME.*?: (.+) \(", gradmill(tmp_path, "train", "--help"))[1]
    presets = set(re.split(r",\s+|\s+or\s+", listed))
    for name in {name for name, *_ in MEASURED}:
        covered = {setting for other, _, _, scores in MEASURED if other == name for setting in scores}
        assert presets - {"best"} <= covered, name  # `best` takes minutes on all but the smallest tables.
