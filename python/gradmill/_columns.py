"""Converts a column to the numbers or the text that the engine reads.

Text is spelled as in `pandas.DataFrame.to_csv`, so that a frame and its CSV give the same model.
"""

from collections.abc import Collection
from datetime import datetime, timedelta
from typing import Any, Literal

import numpy as np
from numpy.typing import NDArray

from gradmill import _core

Column = NDArray[Any] | list[Any]

EXACT_INTEGER_LIMIT = 2**53

_PRINTED_MISSING_VALUES = {"nan", "NaT", "<NA>"}
_DATE_UNITS: tuple[Literal["D", "s", "ms", "us"], ...] = ("D", "s", "ms", "us")


def add_column(data: _core.Dataset, name: str, column: Column) -> None:
    """Append a column of any supported type, in which None, NaN and NaT are missing values."""
    if isinstance(column, list):
        _add_objects(data, name, column)
    elif column.dtype.kind in "iuf" and not has_long_integers(column):
        data.add_numbers(name, np.ascontiguousarray(column, dtype=np.float64))
    elif column.dtype.kind == "m":
        data.add_numbers(name, column / np.timedelta64(1, "s"))
    elif column.dtype.kind == "M":
        data.add_text(name, _format_datetimes(column), np.zeros(0, dtype=bool))
    else:
        _add_objects(data, name, column.tolist())


def has_long_integers(values: NDArray[Any]) -> bool:
    """Return whether `values` has integers that float64 would round, such as 19-digit IDs."""
    if values.dtype.kind not in "iu" or values.dtype.itemsize < 8:
        return False
    return max(int(values.max(initial=0)), -int(values.min(initial=0))) >= EXACT_INTEGER_LIMIT


def _add_objects(data: _core.Dataset, name: str, values: list[Any]) -> None:
    kinds = set(map(type, values))
    for kind in kinds:
        if issubclass(kind, (Collection, complex)) and not issubclass(kind, str):
            raise TypeError(
                f"column {name or len(data.column_names) + 1!r} contains {kind.__name__} objects; "
                "each value in the argument must be a string, a number or a date"
            )
    texts = [format_object(value) for value in values]
    if all(_is_naive_datetime(value) for value, text in zip(values, texts, strict=True) if text):
        texts = _format_datetimes(np.array(texts, dtype="datetime64[us]"))
    is_number = [not isinstance(value, str) for value in values] if kinds - {str} else []
    data.add_text(name, texts, np.array(is_number, dtype=bool))


def _is_naive_datetime(value: Any) -> bool:
    return isinstance(value, datetime) and value.tzinfo is None


def format_object(value: Any) -> str:
    """Spell a value as a CSV field, which is empty if the value is missing."""
    if isinstance(value, timedelta):
        return str(value.total_seconds())
    text = str(value)
    return "" if value is None or text in _PRINTED_MISSING_VALUES else text


def _format_datetimes(values: NDArray[np.datetime64]) -> list[str]:
    """Format timestamps with the coarsest unit that represents all of them exactly."""
    present = values[~np.isnat(values)]
    unit = next((u for u in _DATE_UNITS if (present.astype(f"M8[{u}]") == present).all()), None)
    texts = np.datetime_as_string(values, unit=unit).tolist()
    return ["" if text == "NaT" else text.replace("T", " ") for text in texts]
