"""The errors that the worker and the importer report to the C++ programs."""

import mmap
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Literal

_BLOCK_BYTES = 64 << 20  # More than a thread, a library or a small input needs.
_EXCESSIVE_BYTES = 2 << 30  # No input within the documented limits needs this much at once.
# The messages of PyTorch, ONNX Runtime, the C library and C++.
_ALLOCATION_FAILURES = "allocate memory", "bad_alloc"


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
    if _is_failed_allocation(error) or not _can_allocate(_BLOCK_BYTES):
        return {"error": "out of memory", "kind": "memory"}
    return {"error": f"{type(error).__name__}: {one_line(error)}", "kind": "internal"}


@contextmanager
def blame_input(context: str, needed_bytes: int = 0) -> Iterator[None]:
    """Report any exception as invalid input, or as `MemoryError` if this process lacks memory.

    Decoders raise many types, and several report a failed allocation as corrupt data. The input is
    therefore blamed only if `needed_bytes`, which suffice for a valid input, are available.
    """
    try:
        yield
    except InvalidInputError, UnavailableError:
        raise
    except Exception as error:
        wanted_memory = _is_failed_allocation(error)
        if not _can_allocate(_EXCESSIVE_BYTES if wanted_memory else _BLOCK_BYTES + needed_bytes):
            raise MemoryError from error
        if wanted_memory:
            message = f"needs more than {_EXCESSIVE_BYTES >> 30} GiB of memory at once"
            raise InvalidInputError(message, "too_large") from error
        raise InvalidInputError(f"{context}: {one_line(error)}") from error


def _is_failed_allocation(error: Exception) -> bool:
    return isinstance(error, MemoryError) or any(s in str(error) for s in _ALLOCATION_FAILURES)


def _can_allocate(count: int) -> bool:
    """Return whether this process may reserve `count` more bytes. Touches none of them."""
    try:
        with ExitStack() as blocks:  # Linux refuses one mapping that exceeds the machine's memory.
            for _ in range(0, count, _BLOCK_BYTES):
                blocks.enter_context(mmap.mmap(-1, _BLOCK_BYTES, mmap.MAP_PRIVATE))
    except OSError, MemoryError:
        return False
    return True
