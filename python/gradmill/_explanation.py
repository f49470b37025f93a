"""Converts the arguments and results of the engine's explanations."""

from collections.abc import Callable, Sequence
from numbers import Integral
from typing import Any

import numpy as np
from numpy.typing import NDArray
from sklearn.utils import Bunch, check_scalar

from gradmill import _core
from gradmill._recipe import engine_seed


def configure_sampling(
    options: _core.ImportanceOptions | _core.ShapleyOptions,
    n_repeats: int,
    max_samples: int,
    random_state: int | np.random.RandomState | None,
) -> None:
    """Validate the parameters and store them in `options`."""
    options.repeats = check_scalar(n_repeats, "n_repeats", Integral, min_val=2)
    options.sample_rows = check_scalar(max_samples, "max_samples", Integral, min_val=2)
    options.seed = engine_seed(random_state)


def importance_arrays(result: _core.ImportanceResult, names: Sequence[str]) -> Bunch:
    """Order the importances by `names`, with zeros for the columns that the model ignores."""
    used = {entry.column: (entry.mean, entry.standard_deviation) for entry in result.columns}
    means, deviations = np.array([used.get(name, (0, 0)) for name in names]).T
    return Bunch(
        feature_names=np.array(names, dtype=object),
        importances_mean=means,
        importances_std=deviations,
        metric=result.metric,
        baseline=result.baseline,
    )


def shapley_arrays(
    result: _core.ShapleyResult,
    names: Sequence[str],
    arrange: Callable[[NDArray[np.float64]], NDArray[Any]],
) -> Bunch:
    """Order the contributions like `importance_arrays`, and their outputs with `arrange`."""
    zeros = np.zeros((2, len(result.base_values)))
    used = {entry.column: (entry.contributions, entry.standard_errors) for entry in result.columns}
    contributions, errors = np.stack([used.get(name, zeros) for name in names], axis=1)
    # `arrange` may turn a probability p into 1 - p, which only negates a difference.
    offset = arrange(zeros)[0]
    return Bunch(
        feature_names=np.array(names, dtype=object),
        contributions=arrange(contributions) - offset,
        standard_errors=np.abs(arrange(errors) - offset),
        base_values=arrange(np.array([result.base_values]))[0],
    )


def grid_values(result: _core.DependenceResult) -> NDArray[Any]:
    """Return the values of a partial dependence as floats, times or strings."""
    if result.type == "category":
        return np.array(result.values, dtype=object)
    numbers = np.array(result.numbers)
    if result.type == "date":
        return (numbers * 1e6).round().astype(np.int64).astype("datetime64[us]")
    return numbers
