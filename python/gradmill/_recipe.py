"""Estimator parameters that are derived from the engine's table of training options."""

import inspect
import os
import subprocess
from collections.abc import Callable, Mapping, Set
from datetime import timedelta
from numbers import Integral, Real
from typing import Any, TypeVar

import numpy as np
from sklearn.base import BaseEstimator
from sklearn.utils import check_random_state

from gradmill import _core
from gradmill._cluster import BaseClient
from gradmill._diagnostics import parameter_name
from gradmill._programs import program_path

_Estimator = TypeVar("_Estimator", bound=BaseEstimator)

# The estimator's class, the arguments of `fit` and the *_features parameters set these options.
_IMPLIED = {"label", "targets", "task", "objective", "sample_weight", "as"}
_OPTIONS = {
    parameter_name(option.name): option
    for option in _core.list_training_options()
    if option.name not in _IMPLIED
}

IMAGE_SCOPES = {"images", "fine-tuning and CNNs"}

# The description and the constraints of each type. The engine checks ranges and choices.
_TYPES: dict[_core.OptionType, tuple[str, list[Any]]] = {
    _core.OptionType.flag: ("bool", ["boolean"]),
    _core.OptionType.integer: ("int", [Integral]),
    _core.OptionType.number: ("float", [Real]),
    _core.OptionType.duration: ("str, timedelta or float (seconds)", [str, timedelta, Real]),
    _core.OptionType.choice: ("str", [str]),
    _core.OptionType.text: ("str", [str, os.PathLike]),
    _core.OptionType.text_list: ("sequence of str", ["array-like"]),
    _core.OptionType.integer_list: ("sequence of int", ["array-like", Integral]),
    _core.OptionType.mapping: ("dict or str", [Mapping, str]),
}

RECIPE_CONSTRAINTS: dict[str, Any] = {
    **{name: [*_TYPES[option.type][1], None] for name, option in _OPTIONS.items()},
    "learners": [str, "array-like", None],
    "positive_class": [str, Real, "boolean", None],
    "random_state": ["random_state"],
    "n_jobs": [Integral, None],
    "cluster": [str, BaseClient, None],
    "verbose": ["verbose", None],
}


def with_training_options(*, without: Set[str]) -> Callable[[type[_Estimator]], type[_Estimator]]:
    """Replace `**options` in an estimator's constructor with a parameter per training option.

    scikit-learn finds parameters in the signature, so they can be cloned, set and searched.
    Options that are restricted to a scope in `without`, such as "tables", are left out.
    """

    def decorate(estimator: type[_Estimator]) -> type[_Estimator]:
        original = estimator.__init__
        *declared, _ = inspect.signature(original).parameters.values()
        added = {
            name: option
            for name, option in _OPTIONS.items()
            if without.isdisjoint(option.scopes) and all(name != known.name for known in declared)
        }
        keyword = inspect.Parameter.KEYWORD_ONLY
        signature = inspect.Signature(
            declared + [inspect.Parameter(name, keyword, default=None) for name in added]
        )

        def initialize(self: _Estimator, *args: Any, **kwargs: Any) -> None:
            signature.bind(self, *args, **kwargs)  # Raises TypeError for an unknown parameter.
            original(self, *args, **dict.fromkeys(added) | kwargs)

        initialize.__signature__ = signature  # type: ignore[attr-defined]
        estimator.__init__ = initialize
        text = inspect.cleandoc(estimator.__doc__ or "")
        estimator.__doc__ = f"{text}\n\nOther Parameters\n----------------\n" + "".join(
            f"{name} : {_TYPES[option.type][0]}, default=None\n    {option.help}\n"
            for name, option in added.items()
            if f"\n{name} : " not in text
        )
        return estimator

    return decorate


def option_values(parameters: Mapping[str, Any]) -> dict[str, str]:
    """Convert the result of an estimator's `get_params` to the engine's options."""
    given = {**parameters, "random_state": engine_seed(parameters["random_state"])}
    if given["preset"] == "auto":
        del given["preset"]  # Naming a preset would change manually configured rounds.
    if isinstance(given.get("search"), bool):
        raise ValueError("search must be a number of candidates; for True, use preset='best'")
    if given.get("positive_class") is not None:
        given["positive_class"] = str(given["positive_class"])
    return {
        option.name: option_text(option.type, given[name])
        for name, option in _OPTIONS.items()
        if given.get(name) is not None
    }


def check_model_name(model: str | os.PathLike[str]) -> None:
    """Raise ValueError if a bare name could mean both a file and another registered model.

    A local fit knows no cluster, so it asks the command, which finds one as usual.
    """
    if isinstance(model, str) and os.sep not in model and not model.endswith(".safetensors"):
        command = [program_path("client"), "model", "show", "--", model]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if done.returncode in (2, 4):  # The name is ambiguous, or the cluster does not respond.
            raise ValueError("recipe_from: " + done.stderr.strip().partition(": ")[2])


def option_text(kind: _core.OptionType, value: Any) -> str:
    """Write a value in the engine's syntax."""
    if isinstance(value, (str, os.PathLike)):
        return os.fsdecode(value)
    match kind:
        case _core.OptionType.flag:
            return "true" if value else "false"
        case _core.OptionType.duration:
            return f"{value.total_seconds() if isinstance(value, timedelta) else value}s"
        case _core.OptionType.mapping:
            return _core.join_list([f"{key}={entry}" for key, entry in value.items()])
        case _core.OptionType.text_list | _core.OptionType.integer_list:
            return _core.join_list([str(element) for element in np.ravel(value)])
    return str(int(value) if isinstance(value, Integral) else float(value))


def engine_seed(random_state: int | np.random.RandomState | None) -> int:
    """Convert a `random_state`. An integer has the same effect as the command's --seed."""
    generator = check_random_state(random_state)
    if isinstance(random_state, (int, np.integer)):
        return int(random_state)
    return int(generator.randint(2**32))
