"""Progress bars, as a user sees them in a terminal."""

import os
import re
import sys
from contextlib import closing

import pytest
import tqdm.auto
from sklearn.datasets import load_iris
from terminal import Terminal

from gradmill import AutoClassifier

DEFAULTS = """
from sklearn import datasets
from gradmill import AutoClassifier, _progress

_progress._AUTOMATIC_DELAY_SECONDS = 0  # A fast machine would show no bar.
AutoClassifier().fit(*datasets.load_{table}(return_X_y=True))
"""


# The second table is large enough for idle threads to start fits that the job may never need.
@pytest.mark.parametrize("table", ["iris", pytest.param("breast_cancer", marks=pytest.mark.slow)])
def test_the_defaults_train_in_a_terminal(table, tmp_path):
    (tmp_path / "train.py").write_text(DEFAULTS.format(table=table))
    with closing(Terminal(tmp_path, dict(os.environ))) as terminal:
        output = terminal.run(f'"{sys.executable}" train.py')
    percentages = [int(number) for number in re.findall(r"(\d+)%\|", output)]
    assert percentages == sorted(percentages)
    assert 0 < percentages[-1] <= 100


@pytest.mark.parametrize("method", ["__init__", "update", "close"])
def test_a_failing_bar_does_not_end_the_training(method, monkeypatch):
    def fail(*arguments, **options):
        monkeypatch.undo()
        raise OSError("the terminal is gone")

    monkeypatch.setattr(tqdm.auto.tqdm, method, fail)
    X, y = load_iris(return_X_y=True)
    model = AutoClassifier(n_estimators=2, hidden_layer_sizes=(8,), verbose=True).fit(X, y)
    assert len(model.predict(X)) == len(y)
