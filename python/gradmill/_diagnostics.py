"""Reports the engine's diagnostics as Python warnings."""

import re
import warnings
from collections.abc import Iterable, Iterator
from contextlib import contextmanager

# The engine's remedies name command-line options. These are their equivalents in Python.
_REMEDIES = {
    r"--as '?(.+?)'?=category": r"categorical_features=['\1']",
    r"--as '?(.+?)'?=number": r"numeric_features=['\1']",
    r"use --ignore .*?to exclude (\w+)": r"drop \1 from X",
    r"exclude it: --ignore .*": "drop it from X",
    r"; use --label NAME.*": "",
    r"--validation FILE": "X_val and y_val",
    r"--class-weight balanced": "class_weight='balanced'",
    r"--members N": "n_estimators",
    r"--learning-rate": "learning_rate",
    r"^--as: ": "",
    r"--metric": "metric",
}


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


@contextmanager
def errors_in_python_terms() -> Iterator[None]:
    """Apply `in_python_terms` to the message of a ValueError."""
    try:
        yield
    except ValueError as error:
        error.args = (in_python_terms(str(error)),)
        raise
