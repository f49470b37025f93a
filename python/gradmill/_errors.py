"""The errors that the worker and the importer report to the C++ programs."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Literal


class InvalidInputError(Exception):
    """An item or a model is at fault, so a retry cannot succeed."""

    def __init__(
        self,
        message: str,
        reason: Literal["", "too_large", "not_finite", "pixel_range", "several_sheets"] = "",
    ) -> None:
        super().__init__(message)
        self.reason = reason


class UnavailableError(Exception):
    """A package is not installed, or the model hub cannot be reached."""


def one_line(error: Exception) -> str:
    """Return the message of `error` as a short line of printable characters."""
    printable = "".join(c if c.isprintable() else " " for c in str(error)[:500])
    return " ".join(printable.split()) or type(error).__name__


def error_response(error: Exception) -> dict[str, str]:
    """Return the JSON object that reports `error`."""
    if isinstance(error, InvalidInputError):
        return {"error": one_line(error), "kind": "invalid", "reason": error.reason}
    if isinstance(error, UnavailableError):
        return {"error": one_line(error), "kind": "unavailable"}
    if isinstance(error, MemoryError) or "can't allocate memory" in str(error):  # As in PyTorch.
        return {"error": "out of memory", "kind": "memory"}
    return {"error": f"{type(error).__name__}: {one_line(error)}", "kind": "internal"}


@contextmanager
def blame_input(context: str) -> Iterator[None]:
    """Report any exception as invalid input. Decoders raise many types, some only `Exception`."""
    try:
        yield
    except (InvalidInputError, UnavailableError):
        raise
    except Exception as error:
        raise InvalidInputError(f"{context}: {one_line(error)}") from error
