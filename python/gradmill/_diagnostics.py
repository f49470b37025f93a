"""Reports the engine's diagnostics in Python's terms."""

import warnings
from collections.abc import Iterable, Mapping
from typing import Any

from gradmill import _core

# The options whose parameters follow scikit-learn's conventions instead of the engine's names.
_PARAMETERS = {
    "members": "n_estimators",
    "hidden": "hidden_layer_sizes",
    "seed": "random_state",
    "classes": "n_classes",
    "group": "group_column",
    "time": "time_column",
    "ignore": "ignored_features",
}
_TYPE_PARAMETERS = {
    "category": "categorical_features",
    "number": "numeric_features",
    "text": "text_features",
}
_OPTION_TYPES = {option.name: option.type for option in _core.list_training_options()}
# What stands for the options that are not parameters of an estimator.
_EQUIVALENTS = {
    ("task", "classification"): "AutoClassifier",
    ("task", "regression"): "AutoRegressor",
    ("validation", None): "X_val and y_val",
}


def parameter_name(option: str) -> str:
    """Return the estimator parameter that sets one of the engine's options."""
    return _PARAMETERS.get(option, option)


class Diagnostic(str):
    """The text of a note, a warning or an error, with its structure.

    It is an element of `notes_` and `warnings_`, and `args[0]` of the engine's warnings and errors.

    Attributes
    ----------
    code : str
        A stable identifier, such as "target_leakage"; empty if unclassified.
    column : str or None
        The column that it is about.
    remedy : dict
        The arguments of `set_params` that resolve it; empty if the user has to choose.
    """

    code: str
    column: str | None
    remedy: dict[str, Any]

    def __new__(cls, text: str, code: str = "", column: str | None = None) -> Diagnostic:
        """Create a diagnostic without a remedy."""
        self = super().__new__(cls, text)
        self.code, self.column, self.remedy = code, column, {}
        return self


class DiagnosticWarning(UserWarning):
    """A likely problem with the data or the model, such as target leakage or unseen categories."""


def in_python_terms(source: _core.Diagnostic) -> Diagnostic:
    """Spell the options of a diagnostic as parameters, and omit those that Python lacks."""
    text = source.message
    if _is_parameter(source.option) and source.option != "as":
        text = f"{parameter_name(source.option)}: {text}"
    option, value = source.remedy_option, source.remedy_value
    spelling = _EQUIVALENTS.get((option, value), "")
    remedy = {}
    if source.code == "promotion_refused":  # It names an argument of Client.promote_model.
        spelling = "force=True"
    elif _is_parameter(option) and value is None:
        spelling = parameter_name(option)
    elif _is_parameter(option) and value is not None:
        name, argument = _as_argument(option, value)
        spelling, remedy = f"{name}={argument!r}", {name: argument}
    if spelling:
        text += "; " + source.remedy_advice.replace("{}", spelling, 1)
    diagnostic = Diagnostic(text, source.code, source.column or None)
    diagnostic.remedy = remedy
    return diagnostic


def _is_parameter(option: str) -> bool:
    return option in _OPTION_TYPES and option not in ("label", "task")


def _as_argument(option: str, value: str) -> tuple[str, Any]:
    if option == "as":
        column, _, kind = value.rpartition("=")
        return _TYPE_PARAMETERS.get(kind, option), _core.split_list(column)
    parsers: dict[_core.OptionType, Any] = {
        _core.OptionType.integer: int,
        _core.OptionType.number: float,
        _core.OptionType.text_list: _core.split_list,
    }
    return parameter_name(option), parsers.get(_OPTION_TYPES[option], str)(value)


def warn_all(diagnostics: Iterable[_core.Diagnostic], stacklevel: int = 2) -> None:
    """Issue each as a warning. `stacklevel` counts as if the caller used `warnings.warn`."""
    for diagnostic in diagnostics:
        warnings.warn(DiagnosticWarning(in_python_terms(diagnostic)), stacklevel=stacklevel + 1)


def raise_row_error(errors: Mapping[int, str]) -> None:
    """Raise ValueError for the first row that has no prediction, if there is one."""
    if errors:
        row, reason = min(errors.items())
        raise ValueError(f"cannot predict the row at index {row}: {reason}")


def warn_row_errors(errors: Mapping[int, str]) -> None:
    """Warn the caller of a public method about the rows that are NaN, if there are any."""
    if errors:
        row, reason = min(errors.items())
        message = (
            f"the result is NaN for {len(errors)} of the inputs, first at index {row}: {reason}"
        )
        warnings.warn(DiagnosticWarning(Diagnostic(message, "unusable_rows")), stacklevel=3)
