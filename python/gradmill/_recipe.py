"""The estimator parameters that configure the default training recipe."""

import os
from collections.abc import Mapping, Sequence
from numbers import Integral, Real
from typing import Any

import numpy as np
from sklearn.utils import check_random_state
from sklearn.utils._param_validation import Interval, StrOptions

from gradmill import _core
from gradmill._cluster import BaseClient

_UINT32_LIMIT = 2**32

# The engine's name for each numeric parameter.
_HYPERPARAMETERS = {
    "search": "search",
    "n_estimators": "members",
    "epochs": "epochs",
    "learning_rate": "learning_rate",
    "batch_size": "batch_size",
    "dropout": "dropout",
    "weight_decay": "weight_decay",
}

RECIPE_CONSTRAINTS: dict[str, Any] = {
    "backbone": [str, os.PathLike, None],
    "preset": [StrOptions({"auto", "fast", "accurate"})],
    "search": [Integral, None],
    "n_estimators": [Interval(Integral, 2, 64, closed="both"), None],
    "hidden_layer_sizes": ["array-like", Integral, None],
    "activation": [StrOptions({"relu", "tanh", "sigmoid"}), None],
    "epochs": [Integral, None],
    "learning_rate": [Real, None],
    "batch_size": [Integral, None],
    "dropout": [Real, None],
    "weight_decay": [Real, None],
    "metric": [str, None],
    "random_state": ["random_state"],
    "n_jobs": [Integral, None],
    "cluster": [str, BaseClient, None],
    "verbose": ["verbose", None],
}


def recipe_options(parameters: Mapping[str, Any]) -> _core.TrainOptions:
    """Translate the result of an estimator's `get_params`, which may lack optional parameters."""
    options = _core.TrainOptions()
    options.preset = parameters["preset"]
    options.backbone = os.fspath(parameters.get("backbone") or "")
    options.activation = parameters.get("activation") or ""
    options.metric = parameters.get("metric") or ""
    options.hidden = _check_layers(parameters.get("hidden_layer_sizes"))
    options.hyperparameters = {
        name: float(value)
        for parameter, name in _HYPERPARAMETERS.items()
        if (value := parameters.get(parameter)) is not None
    }
    options.seed = engine_seed(parameters["random_state"])
    return options


def engine_seed(random_state: int | np.random.RandomState | None) -> int:
    """Convert a `random_state`. An integer has the same effect as the command's --seed."""
    generator = check_random_state(random_state)
    if isinstance(random_state, (int, np.integer)):
        return int(random_state)
    return int(generator.randint(_UINT32_LIMIT))


def _check_layers(sizes: Sequence[int] | int | None) -> list[int]:
    if sizes is None:
        return []
    units = np.ravel(sizes)
    if units.dtype.kind not in "iu" or units.min() < 1 or units.max() >= _UINT32_LIMIT:
        raise ValueError(f"hidden_layer_sizes must be one or more positive integers, not {sizes!r}")
    return [int(size) for size in units]
