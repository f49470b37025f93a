"""Reads Parquet and Arrow IPC files for src/table/read/formats/arrow_table.cc.

The first chunk holds two string lists: the column names, and their types. A type is "nested", or
else the result of `arrow_types.type_text`. The values of a nested column are all missing.

Each later chunk holds a row count and then every column: either 0 and one float64 per row (NaN if
missing), or 1, a string list and one index per row, or 2 and the same if the strings are exact
numbers. A string list is its length n, n + 1 offsets and the UTF-8 bytes. Integers have 32 bits.
"""

import math
import struct
import sys
from collections.abc import Iterator
from contextlib import suppress
from itertools import accumulate
from typing import Any, BinaryIO

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from gradmill._errors import blame_input
from gradmill.worker.arrow_types import HEX_PREFIX, TICKS_PER_SECOND, is_binary, type_text

_BATCH_ROWS = 1 << 15
_BATCH_CELLS = 1 << 22
_CHUNK_BYTES = 64 << 20
_integer = struct.Struct("=I").pack


def chunks(file: BinaryIO, wanted: range | None = None) -> Iterator[bytes]:
    """Yield the table in the layout above, and close `file`. `wanted` selects Parquet rows."""
    with file, blame_input("is truncated or corrupt; copy or export it again"):
        schema, batches = _open(file, wanted)
        positions = _column_order(schema)
        names = _string_list(pa.array([schema[n].name for n in positions], pa.string()))
        fields = [schema[n] for n in positions]
        kinds = ["nested" if _is_nested(field) else type_text(field.type) for field in fields]
        yield b"".join([*names, *_string_list(pa.array(kinds, pa.string()))])
        rows = _batch_rows(schema)
        for stored in batches:
            batch = _without_nested_values(stored, schema)
            for start in range(0, len(batch), rows):
                yield from _encode_batch(batch.select(positions).slice(start, rows))


def _batch_rows(schema: pa.Schema) -> int:
    return min(_BATCH_ROWS, _BATCH_CELLS // (len(schema) + 1) + 1)


def _parquet_batches(
    parquet: pq.ParquetFile, columns: list[str] | None, wanted: range
) -> Iterator[pa.RecordBatch]:
    groups = range(parquet.num_row_groups)
    starts = [0, *accumulate(parquet.metadata.row_group(n).num_rows for n in groups)]
    chosen = [n for n in groups if max(starts[n], wanted.start) < min(starts[n + 1], wanted.stop)]
    if not chosen:
        return
    row = starts[chosen[0]]
    size = _batch_rows(parquet.schema_arrow)
    for batch in parquet.iter_batches(size, chosen, columns, use_threads=False):
        if row + len(batch) > wanted.start:
            yield batch[max(0, wanted.start - row) : min(len(batch), wanted.stop - row)]
        row += len(batch)
        if row >= wanted.stop:
            return


def _open(file: BinaryIO, wanted: range | None) -> tuple[pa.Schema, Iterator[pa.RecordBatch]]:
    file.seek(0)
    magic = file.read(4)
    file.seek(0)
    if magic == b"PAR1":
        parquet = pq.ParquetFile(
            file,
            buffer_size=1 << 16,
            pre_buffer=False,
            page_checksum_verification=True,
            coerce_int96_timestamp_unit="us",  # Nanoseconds end in 2262, before Spark's 9999-12-31.
        )
        schema = parquet.schema_arrow
        flat = [field.name for field in schema if not _is_nested(field)]
        columns = flat if len(flat) < len(schema) else None
        rows = range(sys.maxsize) if wanted is None else wanted
        return schema, _parquet_batches(parquet, columns, rows)
    if magic == b"ARRO":
        reader = pa.ipc.open_file(file)
        batches = map(reader.get_batch, range(reader.num_record_batches))
    else:
        batches = reader = pa.ipc.open_stream(file)
    return reader.schema, map(_validated, batches)


def _validated(batch: pa.RecordBatch) -> pa.RecordBatch:
    batch.validate(full=True)  # The IPC reader trusts the offsets in the file.
    return batch


def _is_nested(field: pa.Field) -> bool:
    return bool(pa.types.is_nested(getattr(field.type, "storage_type", field.type)))


def _without_nested_values(batch: pa.RecordBatch, schema: pa.Schema) -> pa.RecordBatch:
    """Put nulls in the place of each nested column of `schema`, which `batch` may lack."""
    if not any(map(_is_nested, schema)):
        return batch
    nulls = pa.nulls(len(batch), pa.float64())
    columns = [nulls if _is_nested(field) else batch.column(field.name) for field in schema]
    return pa.record_batch(columns, names=schema.names)


def _column_order(schema: pa.Schema) -> list[int]:
    """Drop an unnamed pandas index and put a named one first, so that the label stays last."""
    index = (schema.pandas_metadata or {}).get("index_columns", [])
    names = schema.names
    kept = [n for n, name in enumerate(names) if not name.startswith("__index_level_")]
    return sorted(kept, key=lambda n: names[n] not in index)


def _encode_batch(batch: pa.RecordBatch) -> Iterator[bytes]:
    parts = [_integer(len(batch))]
    for name, column in zip(batch.schema.names, batch.columns, strict=True):
        with blame_input(f"column {name[:40]!r} has neither numbers nor text; remove it"):
            parts += _encode_column(_numbers_or_text(column), _holds_numbers(column.type))
    if sum(map(len, parts)) <= _CHUNK_BYTES or len(batch) == 1:
        yield b"".join(parts)
    else:
        parts.clear()
        yield from _encode_batch(batch[: len(batch) // 2])
        yield from _encode_batch(batch[len(batch) // 2 :])


def _holds_numbers(kind: pa.DataType) -> bool:
    if pa.types.is_dictionary(kind):
        return _holds_numbers(kind.value_type)
    return bool(pa.types.is_decimal(kind) or pa.types.is_integer(kind))


def _timestamp_text(column: pa.Array) -> pa.Array:
    """Format timestamps. One with a time zone gets its local time and its offset."""
    kind = column.type
    zone = "+00:00" if kind.tz in ("UTC", "Etc/UTC") else kind.tz  # An offset needs no database.
    column = column.view(pa.timestamp(kind.unit, zone))
    with suppress(pa.ArrowInvalid):
        column = column.cast(pa.timestamp("s", zone))
    if zone is None:
        return column.cast(pa.string())
    with blame_input(f"has times in {zone[:40]!r}; install the system's package tzdata"):
        return pc.strftime(column, "%Y-%m-%d %H:%M:%S%Ez")


def _binary_text(value: bytes | None) -> str | None:
    """Return bytes as their text, which older writers store like this, or else in hexadecimal."""
    if value is None:
        return None
    with suppress(UnicodeDecodeError):
        if not (text := value.decode()).startswith(HEX_PREFIX) and "\0" not in text:
            return text
    return HEX_PREFIX + value.hex()


def _numbers_or_text(column: pa.Array) -> pa.Array:
    """Convert a column to float64, or to the strings that a CSV file would hold."""
    kind = column.type
    if pa.types.is_dictionary(kind):
        return _numbers_or_text(column.dictionary).take(column.indices)
    if pa.types.is_floating(kind) or pa.types.is_integer(kind):
        with suppress(pa.ArrowInvalid):  # Identifiers above 2**53 keep their digits as text.
            return column.cast(pa.float64())
    elif pa.types.is_boolean(kind):
        return pc.if_else(column, "True", "False")
    elif pa.types.is_duration(kind):
        ticks = column.view(pa.int64()).cast(pa.float64(), safe=False)
        return pc.divide(ticks, TICKS_PER_SECOND[kind.unit])
    elif pa.types.is_timestamp(kind):
        return _timestamp_text(column)
    elif kind == pa.uuid():
        return pa.array([str(value or "") for value in column.to_pylist()], pa.string())
    elif is_binary(kind):
        return pa.array(map(_binary_text, column.to_pylist()), pa.string())
    return column.cast(pa.string())


def _encode_column(column: pa.Array, is_exact: bool) -> list[Any]:
    if column.type == pa.float64():
        return [_integer(0), _values(column.fill_null(math.nan) if column.null_count else column)]
    encoded = (column.fill_null("") if column.null_count else column).dictionary_encode()
    return [
        _integer(2 if is_exact else 1),
        *_string_list(encoded.dictionary),
        _values(encoded.indices),
    ]


def _values(array: pa.Array) -> pa.Buffer:
    width = array.type.byte_width
    return array.buffers()[1].slice(array.offset * width, len(array) * width)


def _string_list(strings: pa.Array) -> list[Any]:
    """Encode an array that is not a slice and has no nulls."""
    _, offsets, text = strings.buffers()
    (text_bytes,) = struct.unpack_from("=I", offsets, 4 * len(strings))
    return [_integer(len(strings)), offsets[: 4 * (len(strings) + 1)], text[:text_bytes]]
