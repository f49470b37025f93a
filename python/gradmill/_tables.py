"""Reads arrays, records, pandas frames and Arrow streams, without importing pandas or pyarrow."""

import os
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from typing import Any

import nanoarrow
import numpy as np
from numpy.typing import NDArray
from scipy import sparse
from sklearn.utils import check_array

from gradmill import _core
from gradmill._columns import EXACT_INTEGER_LIMIT, Column, add_column, has_long_integers

# Bounds the float64 copy of a frame's numeric columns.
_BLOCK_CELLS = 1 << 24

_ARROW_NUMBERS = {nanoarrow.Type.FLOAT, nanoarrow.Type.DOUBLE} | {
    nanoarrow.Type[f"{kind}{bits}"] for kind in ("INT", "UINT") for bits in (8, 16, 32, 64)
}


def is_path(value: Any) -> bool:
    """Return whether an argument names a file, a directory or a URL."""
    return isinstance(value, str | os.PathLike)


def is_record_list(value: Any) -> bool:
    """Return whether an argument has a dict per row."""
    return isinstance(value, Sequence) and len(value) > 0 and isinstance(value[0], Mapping)


def complete_records(records: Sequence[Any], model: _core.Model) -> list[Any]:
    """Give the records to predict every key that `model` reads, by the rule for JSON Lines.

    Raise ValueError if a record lacks a key that was never missing in training, or lacks one and
    has an unknown key, which may be a typo.
    """
    used, optional = set(model.used_input_names), set(model.optional_input_names)
    known = {*model.input_names, *model.target_names}
    completed = list(records)
    for index, given in enumerate(records):
        if not isinstance(given, Mapping) or used <= given.keys():
            continue
        completed[index] = record = _with_matched_keys(given, model)
        if absent := used - record.keys():
            unknown = next((key for key in record if key not in known), None)
            if unknown is not None or absent - optional:
                typo = "" if unknown is None else f", but the unknown key {unknown!r}"
                raise ValueError(
                    f"the row at index {index} has no key {min(absent - optional or absent)!r}"
                    f"{typo}; use None for a missing value"
                )
            completed[index] = {**record, **dict.fromkeys(sorted(absent))}
    return completed


def _with_matched_keys(record: Mapping[Any, Any], model: _core.Model) -> Mapping[Any, Any]:
    if not all(isinstance(key, str) for key in record):
        return record
    names = _core.match_column_names(list(record), model.input_names + model.target_names)
    return dict(zip(names, record.values(), strict=True))


@dataclass
class Table:
    """A table from the user. Its columns are decoded lazily, so it can be converted only once."""

    shape: tuple[int, int]
    # A transposed matrix, a sparse matrix, or a generator of columns and transposed matrices.
    columns: Any
    names: list[str] | None = None
    # The positions of categorical columns that would otherwise be taken for numbers.
    categorical: list[int] = field(default_factory=list)
    # Whether the values of the column with this name matter. If not, they may be nested.
    is_needed: Callable[[str], bool] = lambda _name: True

    @staticmethod
    def read(X: Any) -> Table:
        """Wrap two-dimensional data. Raise ValueError if it is empty."""
        pandas = sys.modules.get("pandas")
        if pandas is not None and isinstance(X, pandas.DataFrame):
            table = _read_pandas(X)  # Its Arrow stream needs pyarrow, and includes the index.
        elif hasattr(X, "__arrow_c_stream__") and len(getattr(X, "shape", ())) != 1:
            table = _read_arrow(X)
        elif sparse.issparse(X):
            table = _read_sparse(X)
        elif isinstance(X, dict):
            raise TypeError("X is a dict; pass a list with one dict per row, or a data frame")
        elif is_record_list(X):
            table = _read_records(X)
        else:
            if isinstance(X, np.ma.MaskedArray):
                missing: Any = np.nan if X.dtype.kind == "f" else None
                X = np.where(np.ma.getmaskarray(X), missing, X)
            matrix = check_array(X, dtype=None, ensure_all_finite=False, input_name="X")
            table = Table(matrix.shape, matrix.T)
        if 0 in table.shape:
            raise ValueError(
                f"X has the shape {table.shape}, but needs at least one row and column"
            )
        return table

    def numbers(self) -> NDArray[np.float64] | None:
        """Return the values as a dense matrix, if they are one block of exact numbers."""
        block = self.columns.toarray().T if sparse.issparse(self.columns) else self.columns
        return np.ascontiguousarray(block.T, dtype=np.float64) if _is_block(block) else None

    def to_dataset(self) -> _core.Dataset:
        """Copy the values into the engine's compressed table."""
        data = _core.Dataset()
        if sparse.issparse(self.columns):
            _add_sparse(data, self.columns)
        elif _is_block(self.columns) and self.names is None:
            dtype = np.float32 if np.can_cast(self.columns.dtype, np.float32) else np.float64
            matrix: Any = np.ascontiguousarray(self.columns.T, dtype=dtype)
            data.add_matrix(matrix)
        else:
            position = 0
            for part in [self.columns] if _is_block(self.columns) else self.columns:
                position += self._add_part(data, position, part)
        return data

    def _add_part(self, data: _core.Dataset, position: int, part: Column) -> int:
        """Append a column or a block, and return its number of columns."""
        if isinstance(part, np.ndarray) and part.ndim == 2:
            names = (self.names or [])[position : position + len(part)]
            data.add_block(names, np.ascontiguousarray(part, dtype=np.float64))
            return len(part)
        name = self.names[position] if self.names else ""
        try:
            add_column(data, name, part)
        except TypeError:
            if self.is_needed(name or str(position + 1)):
                raise
            add_column(data, name, np.full(self.shape[0], np.nan))
        return 1


def _is_block(columns: Any) -> bool:
    is_numeric = isinstance(columns, np.ndarray) and columns.dtype.kind in "biuf"
    return is_numeric and not has_long_integers(columns)


def _read_sparse(X: Any) -> Table:
    """Read a sparse matrix. An absent entry is zero, as in scikit-learn."""
    if X.format in ("csr", "csc") and X.ndim == 2 and X.dtype.kind == "f":
        return Table(X.shape, X)  # The checks would take longer than predicting a row.
    matrix = check_array(X, accept_sparse="csc", ensure_all_finite=False, input_name="X")
    if matrix.dtype != bool and not has_long_integers(matrix.data):
        return Table(matrix.shape, matrix)
    columns = (matrix[:, n : n + 1].toarray().ravel() for n in range(matrix.shape[1]))
    return Table(matrix.shape, columns)


def _add_sparse(data: _core.Dataset, given: Any) -> None:
    matrix = given.tocsc(copy=True)
    matrix.check_format()
    matrix.sum_duplicates()
    starts, rows = matrix.indptr.astype(np.int64), matrix.indices.astype(np.int64)
    data.add_sparse(matrix.shape[0], starts, rows, matrix.data.astype(np.float64))


def _read_records(records: Sequence[Any]) -> Table:
    """Read a dict per row. As in `pandas.DataFrame`, an absent key is a missing value."""
    if not all(isinstance(record, Mapping) for record in records):
        raise TypeError("X mixes records with other rows; pass one dict per row")
    names = list(dict.fromkeys(name for record in records for name in record))
    if not all(isinstance(name, str) for name in names):
        raise TypeError("the keys of records are column names, and must be strings")
    columns = (_record_column([record.get(name) for record in records]) for name in names)
    return Table((len(records), len(names)), columns, names)


def _record_column(values: list[Any]) -> Column:
    kinds = set(map(type, values)) - {type(None)}
    if all(kind in (int, float) or issubclass(kind, np.floating) for kind in kinds):
        numbers = np.array(values, dtype=np.float64)
        if not _may_be_rounded(numbers):
            return numbers
    return values


def _read_pandas(frame: Any) -> Table:
    names = frame.columns.tolist()
    is_named = {issubclass(kind, str) for kind in set(map(type, names))}
    if len(is_named) > 1:
        raise TypeError("only some column names are strings; use X.columns = X.columns.astype(str)")
    table = Table(frame.shape, None, None if False in is_named else names)
    dtypes = frame.dtypes.tolist()
    if all(map(_is_plain_number, set(dtypes))) and frame.size <= _BLOCK_CELLS:
        table.columns = _pandas_block(frame, dtypes)
    if table.columns is None:
        table.columns = _pandas_parts(frame, dtypes)
        table.categorical = [
            position
            for position, dtype in enumerate(dtypes)
            if dtype.name == "category" and dtype.categories.dtype.kind in "iuf"
        ]
    return table


def _is_plain_number(dtype: Any) -> bool:
    return isinstance(dtype, np.dtype) and dtype.kind in "iuf"


def _pandas_block(frame: Any, dtypes: list[Any]) -> NDArray[np.float64] | None:
    """Return the transposed values of a numeric frame, unless that would round an integer."""
    block: NDArray[np.float64] = frame.to_numpy(dtype=np.float64).T
    has_integers = any(dtype.kind != "f" for dtype in set(dtypes))
    return None if has_integers and _may_be_rounded(block) else block


def _pandas_parts(frame: Any, dtypes: list[Any]) -> Iterator[Column]:
    """Yield each run of numeric columns as a block, and the other columns one by one."""
    width = _BLOCK_CELLS // len(frame) + 1
    runs = groupby(range(len(dtypes)), lambda n: (_is_plain_number(dtypes[n]), n // width))
    for (is_numeric, _), run in runs:
        positions = list(run)
        chosen = slice(positions[0], positions[-1] + 1)
        part = frame.iloc[:, chosen]
        if is_numeric and (block := _pandas_block(part, dtypes[chosen])) is not None:
            yield block
        else:
            yield from (_pandas_column(series) for _, series in part.items())


def _may_be_rounded(numbers: NDArray[Any]) -> bool:
    """Return whether a nullable column may have lost digits in its conversion to floats."""
    return bool((np.abs(numbers) >= float(EXACT_INTEGER_LIMIT)).any())


def _pandas_column(series: Any) -> Column:
    if isinstance(series.dtype, np.dtype):
        return np.asarray(series)
    if series.dtype.kind in "iuf":
        numbers = np.asarray(series.to_numpy(dtype=np.float64, na_value=np.nan))
        if not _may_be_rounded(numbers):
            return numbers
    return np.asarray(series.astype(object))


def _read_arrow(source: Any) -> Table:
    batches = nanoarrow.Array(nanoarrow.c_array_stream(source))
    if batches.schema.type != nanoarrow.Type.STRUCT:
        raise ValueError("X is a single Arrow column; pass a table")
    if any(len(column) != len(batches) for column in batches.iter_children()):
        raise ValueError("X is a slice of an Arrow struct column; pass a table")
    fields = list(batches.schema.fields)
    columns: Any = map(_arrow_column, batches.iter_children())
    if (
        hasattr(source, "__array__")
        and 0 < len(batches) * len(fields) <= _BLOCK_CELLS
        and all(column.type in _ARROW_NUMBERS for column in fields)
        and not _may_be_rounded(block := np.asarray(source, dtype=np.float64))
    ):
        columns = block.T
    return Table(
        (len(batches), len(fields)),
        columns,
        [column.name for column in fields],
        [
            position
            for position, column in enumerate(fields)
            if column.type == nanoarrow.Type.DICTIONARY and column.value_type.type in _ARROW_NUMBERS
        ],
    )


def _arrow_column(array: Any) -> Column:
    if array.schema.type == nanoarrow.Type.NULL:
        return np.full(len(array), np.nan)  # Polars adds a buffer that nanoarrow would reject.
    if array.schema.type in _ARROW_NUMBERS:
        nulls = nanoarrow.nulls_as_sentinel(np.float64("nan"))
        numbers = np.asarray(array.to_pysequence(handle_nulls=nulls))
        if not _may_be_rounded(numbers):
            return numbers
    return list(array.iter_py())
