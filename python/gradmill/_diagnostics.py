"""Reports the engine's diagnostics as Python warnings."""

import re
import warnings
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager

# The engine's remedies name command-line options. These are their equivalents in Python.
_REMEDIES = {
    r"--as '?(.+?)'?=category": r"categorical_features=['\1']",
    r"--as '?(.+?)'?=number": r"numeric_features=['\1']",
    r"--as '?(.+?)'?=text": r"text_features=['\1']",
    r"use --ignore .*?to exclude (\w+)": r"drop \1 from X",
    r"exclude it: --ignore .*": "drop it from X",
    r"; use --label NAME.*": "",
    r"use --(group|time) '?(.+?)'? to (keep|validate)": r"use \1_column='\2' to \3",
    r"--(group|time)\b": r"\1_column",
    r", or use --label NAME": "",
    r"--validation FILE": "X_val and y_val",
    r"--class-weight balanced": "class_weight='balanced'",
    r"--members N": "n_estimators",
    r"--learning-rate": "learning_rate",
    r"^--(as|label): ": "",
    r"--backbone": "backbone",
    r"--metric": "metric",
}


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


def parameter_name(option: str) -> str:
    """Return the estimator parameter that sets one of the engine's options."""
    return _PARAMETERS.get(option, option)


class DiagnosticWarning(UserWarning):
    """A likely problem with the data or the model, such as target leakage or unseen categories."""


def in_python_terms(message: str) -> str:
    """Replace the command-line options in a message with estimator parameters."""
    for pattern, replacement in _REMEDIES.items():
        message = re.sub(pattern, replacement, message)
    return message


def warn_all(messages: Iterable[str], stacklevel: int = 2) -> None:
    """Issue a warning per message. `stacklevel` counts as if the caller used `warnings.warn`."""
    for message in messages:
        warnings.warn(in_python_terms(message), DiagnosticWarning, stacklevel=stacklevel + 1)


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
        warn_all([message], stacklevel=3)


@contextmanager
def errors_in_python_terms() -> Iterator[None]:
    """Apply `in_python_terms` to the message of a ValueError."""
    try:
        yield
    except ValueError as error:
        error.args = (in_python_terms(str(error)),)
        raise
