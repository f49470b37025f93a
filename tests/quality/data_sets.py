"""The data sets of the quality suite. Their rows do not depend on the training seed."""
from pathlib import Path
from typing import NamedTuple

import numpy as np
import pandas as pd
from sklearn import datasets
from sklearn.model_selection import train_test_split

LETTERS = Path(__file__).resolve().parents[2] / "data/letters"
GENERATED_TRAINING_ROWS = 1500
GENERATED_TEST_ROWS = 10_000  # Enough that a few lucky rows cannot hide a regression.


class DataSet(NamedTuple):
    training: list  # The arguments of `gradmill train` that select the data.
    test_file: Path  # The features of the held-out rows.
    truth: np.ndarray
    is_regression: bool


def _split(directory, table, training_rows, is_regression):
    """Writes a table whose label is the column "target" as a training file and a test file."""
    train, test = train_test_split(table, train_size=training_rows, random_state=0,
                                   stratify=None if is_regression else table.target)
    train.to_csv(directory / "train.csv", index=False)
    test.drop(columns="target").to_csv(directory / "test.csv", index=False)
    task = "regression" if is_regression else "classification"
    return DataSet([directory / "train.csv", "--label", "target", "--task", task], directory / "test.csv",
                   test.target.to_numpy(), is_regression)


def letters(directory):
    """The split of bench/training/ensemble.py: 16,500 training rows, scored on the 3,500 validation rows.

    Ensembles choose their candidates and epochs on folds of the training rows. Round-based jobs keep the round with the
    lowest validation error, so their score is slightly optimistic.
    """
    rows = np.loadtxt(LETTERS / "validate_letters.txt", delimiter=",", dtype=int)
    np.savetxt(directory / "test.csv", rows[:, :-1], fmt="%d", delimiter=",")
    return DataSet([LETTERS], directory / "test.csv", rows[:, -1], is_regression=False)


def breast_cancer(directory):
    """A tiny binary classification table, which is easy to overfit."""
    return _split(directory, datasets.load_breast_cancer(as_frame=True).frame, 300, is_regression=False)


def diabetes(directory):
    """A tiny and noisy regression table."""
    return _split(directory, datasets.load_diabetes(as_frame=True, scaled=False).frame, 300, is_regression=True)


def friedman(directory):
    """A smooth, nonlinear regression with five irrelevant columns. The noise has an RMSE of 1."""
    features, target = datasets.make_friedman1(GENERATED_TRAINING_ROWS + GENERATED_TEST_ROWS, noise=1, random_state=0)
    table = pd.DataFrame(features).add_prefix("x").assign(target=target).round(4)
    return _split(directory, table, GENERATED_TRAINING_ROWS, is_regression=True)


def mixed(directory):
    """A binary classification that needs categories, a skewed number, an interaction and informative missing values."""
    rows = GENERATED_TRAINING_ROWS + GENERATED_TEST_ROWS
    random = np.random.RandomState(0)  # Unlike default_rng(), its stream is the same in all versions of NumPy.
    city, plan = random.randint(40, size=rows), random.randint(3, size=rows)
    age, log_income = random.uniform(18, 80, rows), random.normal(size=rows)
    hides_income = random.rand(rows) < 0.2
    logit = (random.normal(0, 1.5, 40)[city] + (plan - 1) * (age - 49) / 8 + 1.5 * (age < 30)
             + np.where(hides_income, -2.5, 1.5 * log_income))
    table = pd.DataFrame({
        "city": [f"city{number}" for number in city],
        "plan": np.array(["basic", "plus", "premium"])[plan],
        "age": age.round(),
        "income": np.where(hides_income, np.nan, np.exp(10 + log_income).round()),
        "colour": random.choice(["red", "green", "blue", ""], rows),
        "noise": random.normal(size=rows).round(3),
        "target": np.where(logit + random.logistic(size=rows) > 0, "yes", "no"),
    })
    table.loc[random.rand(rows) < 0.05, "city"] = None
    return _split(directory, table, GENERATED_TRAINING_ROWS, is_regression=False)
